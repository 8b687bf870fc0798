-- cleanup_kind_count: how many jobs would cleanup_kind delete, among those with these ids?
--   $1 kind text  $2 statuses smallint[]  $3 ages float8[]  $4 first bigint  $5 last bigint  as cleanup_kind
-- Rows: as cleanup_kind.  Locks: none.  Index: finished_pkey.
WITH old AS MATERIALIZED (
  SELECT f.status
  FROM "venturi".finished f
  WHERE f.id BETWEEN $4::bigint AND $5::bigint AND f.kind = $1::text
    AND f.finished_at < now() - make_interval(secs => ($3::float8[])[array_position($2::smallint[], f.status)])
    -- A parent may still read the results of its children, also after a requeue. A dead job stops its lane until an operator decides about it.
    AND (f.parent IS NULL OR NOT EXISTS (SELECT 1 FROM "venturi".live p WHERE p.id = f.parent OFFSET 0)
      AND NOT EXISTS (SELECT 1 FROM "venturi".finished p WHERE p.id = f.parent AND p.status + 0 > 3 OFFSET 0))
    AND CASE WHEN f.status = 4 AND f.lane > '' AND f.cancel_requested_at IS NULL
      THEN NOT "venturi".stops_lane(f.kind, f.lane, f.finished_at) ELSE true END)
SELECT s.status, (SELECT count(*) FROM old o WHERE o.status = s.status) AS jobs,
  (SELECT n.id FROM "venturi".finished n WHERE n.id > $5::bigint ORDER BY n.id LIMIT 1) AS next
FROM unnest($2::smallint[]) s (status)
