-- complete_all: as complete, for the jobs of a batch.
--   $1 worker text  $2 ids bigint[] ascending  $3 runs int[]  $4 note text  $5 attachments json[]
-- Rows: one: missed, the lowest id that these runs no longer have, or NULL. With one, nothing is written, and complete says why.
-- Locks: the rows in the order of their ids, to the end of the transaction.  Index: live_pkey.
WITH held AS MATERIALIZED (
  SELECT l.id FROM unnest($2::bigint[], $3::int[]) r (id, run_count)
  CROSS JOIN LATERAL (
    SELECT l.id FROM "venturi".live l, generate_series(1, (SELECT 1)) in_order
    WHERE l.id BETWEEN r.id AND r.id AND l.run_count = r.run_count AND l.claimed_by = $1::text AND l.state + 0 = 2
    ORDER BY l.id LIMIT 1 FOR UPDATE OF l) l),
gone AS MATERIALIZED (
  SELECT j.*, 3 AS status, 3 AS outcome, 0 AS failed, NULL::json AS new_carry, $4::text AS note,
    ($5::json[])[width_bucket(j.id, $2::bigint[])] AS attachment
  FROM "venturi".delete_locked((SELECT array_agg(h.id) FROM held h HAVING count(*) = cardinality($2::bigint[]))) j),
stored AS (
  -- Stores the jobs that `gone` has taken out of live. Beside their columns it has these:
  --   status, outcome      as in finished
  --   failed int           1 if this end is a failure
  --   new_carry json       NULL: the carry stays
  --   note, attachment     of the last run
  -- kind, dedup_key, payload, trace, lane, parent, unique_key, origins are the columns that a job takes along as they are, from live to finished and back.
  -- Rows that were written by hand may have more failures than runs, or values that no CHECK lets in. Such a job fails no other,
  -- because of least(), greatest() and coalesce().
  -- It takes statement_timestamp(), because in a long transaction of the caller now() would be its beginning.
  INSERT INTO "venturi".finished (id, created_at, visible_at, finished_at, run_count, failure_count,
    priority, status, outcome, claimed_by, claimed_at, carry, note, attachment, is_cancelled_alone, kind, dedup_key, payload, trace, lane, parent, unique_key, origins)
  SELECT id, coalesce(created_at, now()), coalesce(visible_at, now()), statement_timestamp(), greatest(run_count, failed),
    greatest(least(failure_count, run_count - failed), 0) + failed,
    greatest(least(priority, 2), 0), status, outcome, claimed_by, claimed_at, coalesce(new_carry, carry), note, attachment,
    is_cancelled_alone, kind, dedup_key, payload, trace, lane, parent, unique_key, origins
  FROM gone
  ON CONFLICT DO NOTHING
  RETURNING id),
noted AS (
  INSERT INTO "venturi".journal (job_id, run_no, event, claimed_by, claimed_at, note, attachment)
  SELECT id, greatest(run_count, 0), 3, $1::text, claimed_at, note, attachment FROM gone WHERE id NOT IN (SELECT id FROM stored)
  ON CONFLICT DO NOTHING)
SELECT min(m.id) AS missed FROM (SELECT unnest($2::bigint[]) EXCEPT SELECT id FROM held) m (id)
