-- cleanup_count: how many jobs would a cleanup of these ages delete?
--   $1 statuses smallint[] (3 completed, 4 dead, 5 cancelled)  $2 ages float8[]  seconds since the end, at least
-- Rows: one per status: status smallint, jobs bigint.
-- Locks: none.  Index: finished_age, all of it that is old enough: some 0.1 ms per 1,000 jobs.
SELECT a.status, (
    SELECT count(*) FROM "venturi".finished f
    WHERE f.status = a.status AND f.finished_at < now() - make_interval(secs => a.age)
      -- A parent may still read the results of its children, also after a requeue. A dead job stops its lane until an operator decides about it.
      AND (f.parent IS NULL OR NOT EXISTS (SELECT 1 FROM "venturi".live p WHERE p.id = f.parent OFFSET 0)
        AND NOT EXISTS (SELECT 1 FROM "venturi".finished p WHERE p.id = f.parent AND p.status + 0 > 3 OFFSET 0))
      AND CASE WHEN f.status = 4 AND f.lane > '' AND f.cancel_requested_at IS NULL
        THEN NOT "venturi".stops_lane(f.kind, f.lane, f.finished_at) ELSE true END) AS jobs
FROM unnest($1::smallint[], $2::float8[]) a (status, age)
