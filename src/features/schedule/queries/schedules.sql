-- schedules: list the schedules that are not retired, by name.
-- Rows: one per schedule, with the columns of the table, and these:
--   is_over bool       it has no next time (NULL: no worker has calculated that yet)
--   skips_for bigint   the job for which it skips its occurrences (NULL: none)
-- Locks: none.  Index: schedule_pkey; live_pkey.
SELECT own.name, own.kind, own.payload, own.priority::int AS priority, own.dedup_key, own.trace,
  own.start_within, own.lane, own.times, own.zone, own.missed, own.overlap, own.paused_at,
  own.counts_from, own.former_times, own.former_from, own.gap_from,
  nullif(own.next_at, 'infinity') AS next_at, own.next_at = 'infinity' AS is_over,
  own.last_at, own.last_job, own.problem, own.revision, own.declared_at,
  own.is_passed_over AND own.paused_at IS NULL AS is_passed_over,
  skipped.id AS skips_for
FROM {schema}.schedule own
LEFT JOIN LATERAL (
  {skipped_for}) skipped ON true
WHERE own.retired_at IS NULL
ORDER BY own.name
