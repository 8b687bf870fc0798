-- complete_all: as complete, for the jobs of a batch.
--   $1 worker text  $2 ids bigint[] ascending  $3 runs int[]  $4 note text  $5 attachments json[]
-- Rows: one: missed, the lowest id that these runs no longer have, or NULL. With one, nothing is written, and complete says why.
-- Locks: the rows in the order of their ids, to the end of the transaction.  Index: live_pkey.
WITH held AS MATERIALIZED (
  SELECT l.id FROM unnest($2::bigint[], $3::int[]) r (id, run_count)
  CROSS JOIN LATERAL (
    SELECT l.id FROM {schema}.live l, generate_series(1, (SELECT 1)) in_order
    WHERE l.id BETWEEN r.id AND r.id AND l.run_count = r.run_count AND l.claimed_by = $1::text AND l.state + 0 = {state.claimed}
    ORDER BY l.id LIMIT 1 FOR UPDATE OF l) l),
gone AS MATERIALIZED (
  SELECT j.*, {status.completed} AS status, {event.completed} AS outcome, 0 AS failed, NULL::json AS new_carry, $4::text AS note,
    ($5::json[])[width_bucket(j.id, $2::bigint[])] AS attachment
  FROM {schema}.delete_locked((SELECT array_agg(h.id) FROM held h HAVING count(*) = cardinality($2::bigint[]))) j),
stored AS (
  {finish}
  ON CONFLICT DO NOTHING
  RETURNING id),
noted AS (
  INSERT INTO {schema}.journal (job_id, run_no, event, claimed_by, claimed_at, note, attachment)
  SELECT id, greatest(run_count, 0), {event.completed}, $1::text, claimed_at, note, attachment FROM gone WHERE id NOT IN (SELECT id FROM stored)
  ON CONFLICT DO NOTHING)
SELECT min(m.id) AS missed FROM (SELECT unnest($2::bigint[]) EXCEPT SELECT id FROM held) m (id)
