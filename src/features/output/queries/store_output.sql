-- store_output: store the items and the progress of runs that still have their jobs, and delete their oldest items. It may be sent again.
--   $1 worker text  $2 ids bigint[]  $3 runs int[] (run_count as claimed)
--   $4 lasts bigint[] (the number of the last item; NULL: only progress)  $5 counts bigint[]  $6 items json[]  $7 steps json[]
--   $8 done bigint[] (NULL: the progress stays)  $9 totals bigint[]  $10 kept bigint (the bytes that a job keeps)
--   $11 with_children bool[]
-- Rows: id, run_count of the runs whose jobs another transaction has locked. Nothing was stored for them.
-- Locks: FOR KEY SHARE SKIP LOCKED on the jobs, so that no job ends before the commit.  Index: live_pkey, output_pkey, output_bytes.
-- Trap: in a handler's SERIALIZABLE transaction it could make the commit fail. There it reads nothing, and returns all runs.
WITH isolation AS (SELECT current_setting('transaction_isolation') = 'serializable' AS is_serializable),
asked AS MATERIALIZED (
  SELECT a.*, h.kind, h.lane, h.origins, h.id IS NOT NULL AS is_held
  FROM unnest($2::bigint[], $3::int[], $4::bigint[], $5::bigint[], $6::json[], $7::json[], $8::bigint[], $9::bigint[], $11::bool[])
    a (id, run, last_no, count, items, steps, done, total, with_children)
  LEFT JOIN LATERAL (
    SELECT l.id, l.kind, l.lane, l.origins FROM {schema}.live l
    WHERE l.id = a.id AND l.run_count = a.run AND l.claimed_by = $1::text AND l.state + 0 = {state.claimed}
      AND NOT (TABLE isolation)
    FOR KEY SHARE SKIP LOCKED) h ON true),
held AS MATERIALIZED (
  -- The 100 bytes are for the row itself.
  SELECT a.*, p.run_no AS previous_run, p.last_no AS previous_no, coalesce(p.bytes_so_far, 0) AS bytes_before,
    octet_length(a.items::text) + octet_length(a.steps::text) + 100 AS bytes
  FROM asked a
  LEFT JOIN LATERAL (
    SELECT o.run_no, o.last_no, o.bytes_so_far FROM {schema}.output o
    WHERE o.job_id = a.id ORDER BY o.run_no DESC, o.last_no DESC LIMIT 1) p ON true
  WHERE a.is_held),
heads AS (
  INSERT INTO {schema}.output (job_id, run_no, last_no, done, total, with_children, check_at, kind, origins)
  SELECT h.id, 0, 0, h.done, h.total, h.with_children, now() + interval '10 minutes', h.kind, {schema}.with_origin(h.origins, h.kind, h.lane)
  FROM held h WHERE h.done IS NOT NULL OR h.previous_run IS NULL
  ON CONFLICT (job_id, run_no, last_no) DO UPDATE SET done = excluded.done, total = excluded.total, with_children = excluded.with_children),
stored AS (
  INSERT INTO {schema}.output (job_id, run_no, last_no, after_run, after_no, bytes, bytes_so_far, items, steps)
  SELECT h.id, h.run, h.last_no,
    CASE WHEN h.last_no > h.count THEN h.run ELSE coalesce(h.previous_run, 0) END,
    CASE WHEN h.last_no > h.count THEN h.last_no - h.count ELSE coalesce(h.previous_no, 0) END,
    h.bytes, h.bytes_before + h.bytes, h.items, h.steps
  FROM held h WHERE h.last_no IS NOT NULL
  ON CONFLICT DO NOTHING
  RETURNING job_id, bytes, bytes_so_far),
-- The lower bound steps over the rows that earlier statements have deleted.
trimmed AS (
  DELETE FROM {schema}.output o WHERE o.ctid = ANY (ARRAY(
    SELECT e.ctid FROM stored s
    CROSS JOIN LATERAL (
      SELECT e.ctid FROM {schema}.output e
      WHERE e.job_id + 0 = s.job_id AND e.bytes_so_far BETWEEN s.bytes_so_far - s.bytes - $10::bigint AND s.bytes_so_far - $10::bigint
      OFFSET 0) e
    WHERE s.bytes_so_far > $10::bigint)))
SELECT a.id, a.run AS run_count FROM asked a
WHERE (TABLE isolation) OR NOT a.is_held AND EXISTS (
  SELECT FROM {schema}.live l
  WHERE l.id = a.id AND l.run_count = a.run AND l.claimed_by = $1::text AND l.state + 0 = {state.claimed} OFFSET 0)
