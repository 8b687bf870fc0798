-- due_schedules: find schedules whose next job is due, or whose next time has to be calculated.
--   $1 worker text   $2 most int   $3 skip text[]   names to leave alone
--   $4 served text[]   the declared schedules that this worker fires. Any worker fires the others.
-- Rows: one for each. If there is none, one row without a name. They have the columns of the table,
-- those of parts/fleet_state.sql, and these:
--   at timestamptz     now
--   next_in float8     seconds until the next one of the others is due (NULL: none)
-- Locks: none.  Index: schedule_due (two probes); schedule_declared and worker_pkey, all of them.
WITH state AS MATERIALIZED (
  {fleet_state})

SELECT due.*, state.*, now() AS at, (
  SELECT extract(epoch FROM later.next_at - now())::float8
  FROM {schema}.schedule later
  WHERE num_nonnulls(later.paused_at) = 0
    AND coalesce(later.next_at, '-infinity') > now()
    AND coalesce(later.next_at, '-infinity') < 'infinity'
    AND (later.declared IS NULL
      OR later.is_made_by_hand
      OR later.name IN (SELECT unnest($4::text[])))
  ORDER BY coalesce(later.next_at, '-infinity')
  LIMIT 1) AS next_in
FROM state
LEFT JOIN LATERAL (
  SELECT own.name, own.times, own.zone, own.missed, own.overlap, own.dedup_key, own.counts_from,
    own.former_times, own.former_from, own.gap_from,
    CASE WHEN isfinite(own.last_at) THEN own.last_at END AS last_at,
    nullif(own.next_at, '-infinity') AS next_at
  FROM {schema}.schedule own
  WHERE num_nonnulls(own.paused_at) = 0
    AND coalesce(own.next_at, '-infinity') <= now()
    AND own.name NOT IN (SELECT unnest($3::text[]))
    AND (own.declared IS NULL OR own.is_made_by_hand OR own.name IN (SELECT unnest($4::text[])))
  ORDER BY coalesce(own.next_at, '-infinity')
  LIMIT $2::int) due ON true
