-- due_schedules: find schedules whose next job is due, or whose next time has to be calculated.
--   $1 most int   $2 skip text[]   names to leave alone
-- Rows: one for each. If there is none, one row without a name. They have the columns of the table, and these:
--   at timestamptz     now
--   next_in float8     seconds until the next one of the others is due (NULL: none)
-- Schedules that only an older worker has stopped count with the next time that they had.
-- Locks: none.  Index: schedule_due (two probes).
SELECT s.*, now() AS at,
  (SELECT extract(epoch FROM coalesce(n.resume_at, n.next_at) - now())::float8 FROM {schema}.schedule n
   WHERE num_nonnulls(n.paused_at) = 0 AND coalesce(n.resume_at, n.next_at, '-infinity') > now()
     AND coalesce(n.resume_at, n.next_at, '-infinity') < 'infinity'
   ORDER BY coalesce(n.resume_at, n.next_at, '-infinity') LIMIT 1) AS next_in
FROM (VALUES (1)) one (row)
LEFT JOIN LATERAL (
  SELECT d.name, d.times, d.zone, d.missed, d.overlap, d.dedup_key, d.counts_from,
    nullif(coalesce(d.resume_at, d.next_at), '-infinity') AS next_at
  FROM {schema}.schedule d
  WHERE num_nonnulls(d.paused_at) = 0 AND coalesce(d.resume_at, d.next_at, '-infinity') <= now()
    AND d.name NOT IN (SELECT unnest($2::text[]))
  ORDER BY coalesce(d.resume_at, d.next_at, '-infinity')
  LIMIT $1::int) s ON true
