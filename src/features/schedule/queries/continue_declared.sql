-- continue_declared: move schedules to the retired rows of their new names, with all they have.
--   $1 names text[]  $2 counts_from timestamptz[]  $3 declared text[]   as they were read
--   $4 new_names text[]
-- The row of the old name stays, so that a rollback finds it.
-- Rows: one for each that was moved: name. A row that is locked or has changed is left out.
-- Locks: FOR NO KEY UPDATE SKIP LOCKED; never waits.  Index: schedule_pkey.
WITH held AS MATERIALIZED (
  SELECT source.*, given.new_name
  FROM unnest($1::text[], $2::timestamptz[], $3::text[], $4::text[])
    given (name, counts_from, declared, new_name)
  CROSS JOIN LATERAL (
    SELECT * FROM {schema}.schedule stored
    WHERE stored.name = given.name
      AND stored.counts_from = given.counts_from
      AND stored.declared IS NOT DISTINCT FROM given.declared
      AND stored.retired_at IS DISTINCT FROM '-infinity'
    FOR NO KEY UPDATE SKIP LOCKED) source
  CROSS JOIN LATERAL (
    SELECT FROM {schema}.schedule stored
    WHERE stored.name = given.new_name AND stored.retired_at IS NOT NULL
    FOR NO KEY UPDATE SKIP LOCKED) target),

left_behind AS (
  UPDATE {schema}.schedule own
  SET retired_at = '-infinity', paused_at = NULL, last_job = NULL, earlier_jobs = NULL,
    is_made_by_hand = false
  FROM held
  WHERE own.name = ANY (ARRAY[held.name]))

UPDATE {schema}.schedule own
SET kind = held.kind, payload = held.payload, priority = held.priority,
  dedup_key = held.dedup_key, trace = held.trace, start_within = held.start_within,
  times = held.times, zone = held.zone, missed = held.missed, overlap = held.overlap,
  lane = held.lane, paused_at = held.paused_at, retired_at = held.retired_at,
  -- The trigger takes a row as it is if this column changes. It may be equal in both rows.
  counts_from = held.counts_from
    + CASE WHEN held.counts_from = own.counts_from THEN interval '1 microsecond' ELSE '0' END,
  next_at = held.next_at, problem = held.problem,
  former_times = held.former_times, former_from = held.former_from, gap_from = held.gap_from,
  last_at = held.last_at, last_job = held.last_job, earlier_jobs = held.earlier_jobs,
  skips_since = held.skips_since, revision = held.revision, declared = held.declared,
  replaced = held.replaced, is_made_by_hand = held.is_made_by_hand,
  declared_at = now()
FROM held
WHERE own.name = ANY (ARRAY[held.new_name])
RETURNING own.name
