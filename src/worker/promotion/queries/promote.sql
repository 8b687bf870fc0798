-- promote: make scheduled jobs ready when they are due, and say when the next one is due.
--   $1 kinds text[]  $2 look_back float8 seconds (as stale.sql)  $3 most int  rows per kind and pass
--   $4 worker text  $5 most_untried int   it also takes so many jobs before their time that other
--                      workers could not read, and this one has not tried
-- Rows: one:
--   ids bigint[], kinds text[]   the jobs that are ready now
--   untried bigint[]   those of them that other workers could not read
--   earlier bigint[]   the earlier jobs for which due ones with their dedup keys wait
--   overdue float8     for how many seconds the first of those waiting jobs has been due
--   more_due bool      a due job is left: above the limit (ask again at once), or locked by another transaction (within 1 s)
--   more_untried bool  the same for such a job
--   next_due float8    seconds from now until the next one is due (NULL: none)
-- Locks: FOR NO KEY UPDATE SKIP LOCKED; never waits. Locked rows do not count, so they hide no later ones.
-- Index: live_scheduled (three probes per kind), live_unreadable (two), live_pkey.
-- Trap: the times are subtracted as numbers, because a visible_at of 'infinity' must not fail the statement for all jobs.
WITH reader AS (
  SELECT $4::text AS name,
    coalesce(now() - make_interval(secs => $2::float8), '-infinity') AS since),
-- Such a job has been due since the first worker has left it.
offered AS MATERIALIZED (
  SELECT job.*
  FROM reader, unnest($1::text[]) asked (kind)
  CROSS JOIN LATERAL (
    SELECT untried.id, untried.unreadable_since AS visible_at, untried.replaces_earlier
    {untried}
    ORDER BY untried.kind, untried.unreadable_at
    LIMIT $5::int
    FOR NO KEY UPDATE OF untried SKIP LOCKED) job
  LIMIT $5::int),
due AS MATERIALIZED (
  SELECT d.*
  FROM unnest($1::text[]) k (kind)
  CROSS JOIN LATERAL (
    SELECT s.id, s.visible_at, s.replaces_earlier FROM {schema}.live s
    WHERE s.state = {state.scheduled} AND s.kind = k.kind
      AND s.visible_at >= coalesce(now() - make_interval(secs => $2::float8), '-infinity') AND s.visible_at <= now()
      AND (s.xmax = 0 OR NOT {schema}.may_be_held(s.id, s.dedup_key) OR {schema}.lock_or_want(s.id))
    ORDER BY s.kind, s.visible_at
    LIMIT $3::int
    FOR NO KEY UPDATE OF s SKIP LOCKED) d),
-- migrations/functions/enqueue/replacing.sql says why such a job may have to wait.
decided AS MATERIALIZED (
  SELECT due.id, due.visible_at, key.obstacle, key.replaced
  FROM (SELECT * FROM due UNION ALL SELECT * FROM offered) due
  LEFT JOIN LATERAL (
    SELECT * FROM {schema}.take_over_key(due.id)
    WHERE due.replaces_earlier
    {hint.keep_subquery}) key ON true),
promoted AS (
  UPDATE {schema}.live j
  SET state = {ready},
    visible_at = CASE
      WHEN j.unreadable_until = j.visible_at AND j.visible_at > now() THEN j.unreadable_since
      ELSE j.visible_at
    END
  WHERE j.id = ANY (ARRAY(
      SELECT d.id FROM decided d
      WHERE d.obstacle IS NULL AND d.id NOT IN (SELECT unnest(later.replaced) FROM decided later)))
    AND j.state + 0 = {state.scheduled}
  RETURNING j.id, j.kind)
SELECT ARRAY(SELECT p.id FROM promoted p) AS ids, ARRAY(SELECT p.kind FROM promoted p) AS kinds,
       ARRAY(SELECT id FROM offered) AS untried,
       ARRAY(SELECT d.obstacle FROM decided d WHERE d.obstacle <> d.id) AS earlier,
       (SELECT extract(epoch FROM now()) - extract(epoch FROM min(d.visible_at))
        FROM decided d WHERE d.obstacle <> d.id)::float8 AS overdue,
       EXISTS (
         SELECT 1 FROM unnest($1::text[]) k (kind)
         CROSS JOIN LATERAL (
           SELECT 1 FROM {schema}.live m
           WHERE m.state = {state.scheduled} AND m.kind = k.kind
             AND m.visible_at >= coalesce(now() - make_interval(secs => $2::float8), '-infinity') AND m.visible_at <= now()
             AND m.id NOT IN (SELECT d.id FROM decided d WHERE d.obstacle IS DISTINCT FROM d.id)
           ORDER BY m.kind, m.visible_at LIMIT 1) m) AS more_due,
       EXISTS (
         SELECT 1 FROM reader, unnest($1::text[]) asked (kind)
         CROSS JOIN LATERAL (
           SELECT 1
           {untried}
             AND untried.id NOT IN (SELECT id FROM offered)
           ORDER BY untried.kind, untried.unreadable_at
           LIMIT 1) job) AS more_untried,
       (SELECT min(extract(epoch FROM n.visible_at) - extract(epoch FROM now()))::float8 FROM unnest($1::text[]) k (kind)
        CROSS JOIN LATERAL (
          SELECT s.visible_at FROM {schema}.live s WHERE s.state = {state.scheduled} AND s.kind = k.kind AND s.visible_at > now()
          ORDER BY s.kind, s.visible_at LIMIT 1) n) AS next_due
