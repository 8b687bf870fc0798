-- read_output: the progress of jobs, and their items behind the cursors of their readers.
--   $1 ids bigint[]  $2 runs int[]  $3 numbers bigint[]   one of each for a reader
--   $4 most bigint       rows of items for each reader
--   $5 max_bytes bigint  bytes for all. The first row always comes.
-- Rows: reader bigint (from 1), and the columns of the table output. Each reader's are in order, and begin with a row for the progress.
--   has_room bool (false: its items did not fit, so ask again).
-- Locks: none.  Index: output_pkey, live_children, finished_children; for a parent, those of done_with_children.
WITH found AS (
  SELECT r.reader, o.*, ARRAY[r.reader, o.run_no, o.last_no] AS sort_key, $5::bigint AS max_bytes
  FROM unnest($1::bigint[], $2::int[], $3::bigint[]) WITH ORDINALITY r (id, run, number, reader)
  CROSS JOIN LATERAL (
    SELECT r.id AS job_id, 0 AS run_no, 0::bigint AS last_no, NULL::int AS after_run, NULL::bigint AS after_no, now() AS at,
      coalesce(p.done, o.done) AS done, coalesce(p.total, o.total) AS total, NULL::int AS bytes, NULL::json AS items, NULL::json AS steps
    FROM (SELECT) one
    LEFT JOIN LATERAL (SELECT o.* FROM {schema}.output o WHERE o.job_id = r.id AND o.run_no = 0 AND o.last_no = 0 OFFSET 0) o ON true
    LEFT JOIN LATERAL (
      SELECT {schema}.done_with_children(r.id, o.done, o.total) AS done, {schema}.total_with_children(r.id, o.done, o.total) AS total
      -- Two probes spare the other jobs a look at their journals.
      WHERE (o.done IS NULL OR o.with_children) AND coalesce(
        (SELECT c.id FROM {schema}.live c, generate_series(1, (SELECT 1)) in_order
         WHERE c.parent BETWEEN r.id AND r.id ORDER BY c.parent DESC, c.id DESC LIMIT 1),
        (SELECT c.id FROM {schema}.finished c, generate_series(1, (SELECT 1)) in_order
         WHERE c.parent BETWEEN r.id AND r.id ORDER BY c.parent DESC, c.id DESC LIMIT 1)) IS NOT NULL
      OFFSET 0) p ON true
    UNION ALL
    -- With job_id outside of the comparison of rows, the scan would begin at the first row of the run.
    (SELECT o.job_id, o.run_no, o.last_no, o.after_run, o.after_no, o.at, o.done, o.total, o.bytes, o.items, o.steps
     FROM {schema}.output o WHERE (o.job_id, o.run_no, o.last_no) > (r.id, r.run, r.number) AND o.job_id <= r.id
     ORDER BY o.job_id, o.run_no, o.last_no LIMIT $4::bigint)) o),
{sized}
SELECT s.reader, s.job_id, s.run_no, s.last_no, s.after_run, s.after_no, s.at, s.done AS progress_done, s.total AS progress_total, s.has_room,
  CASE WHEN s.has_room THEN s.items END AS items, CASE WHEN s.has_room THEN s.steps END AS steps
FROM sized s
ORDER BY s.sort_key
