-- schedules: list all schedules, by name.
-- Rows: one per schedule, with the columns of the table.  Locks: none.  Index: schedule_pkey.
SELECT s.name, s.kind, s.payload, s.priority::int AS priority, s.dedup_key, s.trace, s.start_within, s.lane,
  s.times, s.zone, s.missed, s.overlap, s.paused_at, s.counts_from,
  nullif(s.next_at, 'infinity') AS next_at, s.next_at = 'infinity' AS is_over, s.last_at, s.last_job, s.problem, s.revision,
  s.declared_at
FROM {schema}.schedule s
ORDER BY s.name
