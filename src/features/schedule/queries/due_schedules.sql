-- due_schedules: find schedules whose next job is due, or whose next time has to be calculated.
--   $1 most int   $2 skip text[]   names to leave alone
-- Rows: one for each. If there is none, one row without a name. They have the columns of the table, and these:
--   at timestamptz     now
--   next_in float8     seconds until the next one of the others is due (NULL: none)
-- Locks: none.  Index: schedule_next (two probes).
SELECT s.*, now() AS at,
  (SELECT extract(epoch FROM n.next_at - now())::float8 FROM {schema}.schedule n
   WHERE n.paused_at IS NULL AND coalesce(n.next_at, '-infinity') > now() AND n.next_at < 'infinity'
   ORDER BY coalesce(n.next_at, '-infinity') LIMIT 1) AS next_in
FROM (VALUES (1)) one (row)
LEFT JOIN LATERAL (
  SELECT d.name, d.times, d.zone, d.missed, d.overlap, d.dedup_key, d.counts_from, d.next_at
  FROM {schema}.schedule d
  WHERE d.paused_at IS NULL AND coalesce(d.next_at, '-infinity') <= now() AND d.name <> ALL ($2::text[])
  ORDER BY coalesce(d.next_at, '-infinity')
  LIMIT $1::int) s ON true
