-- run_schedule: store a job of a schedule now. Its times and its pause don't matter.
--   $1 name text   $2 at timestamptz   the time that the job is for (NULL: now)
-- Rows: none if there is no such schedule. Otherwise one: id bigint.
-- A pending job with the same dedup key and payload stands for the new one.
-- Locks: the row; as enqueue_keyed.  Index: schedule_pkey; as enqueue_keyed.
WITH held AS MATERIALIZED (
  SELECT s.* FROM {schema}.schedule s
  WHERE s.name = $1::text AND s.retired_at IS NULL
  FOR NO KEY UPDATE),
stored AS MATERIALIZED (
  SELECT h.name, e.id
  FROM held h
  CROSS JOIN LATERAL {schema}.enqueue_keyed(
    h.kind, h.payload, h.priority, 0, NULL, h.dedup_key, 'occurrence', '*', NULL, NULL, true, true,
    h.trace, h.start_within, NULL, NULL, $2::timestamptz, h.lane) e)
UPDATE {schema}.schedule s SET last_at = coalesce($2::timestamptz, now()), last_job = n.id,
  earlier_jobs = ARRAY(
    SELECT j.id FROM unnest(s.earlier_jobs || s.last_job) j (id)
    WHERE j.id <> n.id AND (EXISTS (SELECT 1 FROM {schema}.live l WHERE l.id = j.id OFFSET 0)
      -- Jobs that were stored after this statement's snapshot only seem to have ended.
      OR s.last_job IS DISTINCT FROM (SELECT o.last_job FROM {schema}.schedule o WHERE o.name = $1::text)))
FROM stored n
WHERE s.name = $1::text
RETURNING n.id
