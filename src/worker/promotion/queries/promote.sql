-- promote: make scheduled jobs ready when they are due, and say when the next one is due.
--   $1 kinds text[]
--   $2 horizon float8         seconds: jobs that are due later are not read
--   $3 most int               for each kind, it takes so many jobs in the order of their due times
--   $4 most_beside int        if that is not enough, also about so many of each priority from all
--                             lanes: see migrations/functions/due_together.sql
--   $5 worker text
--   $6 most_untried int       it also takes so many jobs before their time that other workers could
--                             not read, and this one has not tried,
--   $7 untried_within float8  if they were left within so many seconds. NULL: at any time
-- Rows: one:
--   ids bigint[], kinds text[]  the jobs that are ready now
--   untried bigint[]   those of them that other workers could not read
--   earlier bigint[]   the earlier jobs for which due ones with their dedup keys wait
--   more_due bool      a due job is left: above the limit (ask again at once), or locked by another
--                      transaction (within 1 s)
--   more_untried bool  a job is left that this worker has not tried
--   next_due float8    seconds from now until the next one is due. NULL: none within the horizon
-- Locks: FOR NO KEY UPDATE SKIP LOCKED; never waits. Locked rows do not count, so they hide no
--   later ones.
-- Index: live_scheduled and live_unreadable (for each kind one probe in each range of the mark, and
--   two more if it has such jobs), live_pkey; behind a crowd also live_due_groups.
WITH current AS MATERIALIZED (SELECT {schema}.current_mark() AS known),

-- Usually one kind of twenty has a due job. For the others, this is the only scan.
-- Each scan has one upper bound, because PostgreSQL 18 and later may end it at the weaker of two.
occupied_spans AS MATERIALIZED (
  SELECT asked.kind, span.*, first.visible_at
  FROM current, unnest($1::text[]) asked (kind),
    (SELECT now() + make_interval(secs => $2::float8)) horizon (at),
    {schema}.time_ranges(current.known, 'scheduled', asked.kind) span
  CROSS JOIN LATERAL (
    SELECT job.visible_at
    FROM {schema}.live job
    WHERE job.state = {state.scheduled}
      AND job.kind = asked.kind
      AND (job.visible_at, job.id) >= (span.first_at, span.first_id)
      -- No mark helps here. Each wait that has ended early leaves a dead entry at its timeout.
      AND (job.visible_at, job.id) <= (
        least(span.last_at, horizon.at),
        CASE WHEN span.last_at > horizon.at THEN 9223372036854775807 ELSE span.last_id END)
    ORDER BY job.kind, job.visible_at, job.id
    LIMIT 1) first),
due_spans AS MATERIALIZED (
  SELECT span.kind, span.first_at, span.first_id, least(span.last_at, now()) AS last_at,
    CASE WHEN span.last_at > now() THEN 9223372036854775807 ELSE span.last_id END AS last_id
  FROM occupied_spans span
  WHERE span.visible_at <= now()),
due_kinds AS MATERIALIZED (
  SELECT asked.kind
  FROM unnest($1::text[]) asked (kind)
  WHERE asked.kind = ANY (ARRAY(SELECT kind FROM due_spans))),

unreadable_spans AS MATERIALIZED (
  SELECT span.*
  FROM (SELECT $5::text) reader (name), (
    SELECT asked.kind, span.first_at, span.last_at
    FROM current, unnest($1::text[]) asked (kind),
      {schema}.time_ranges(current.known, 'unreadable', asked.kind) span
    WHERE $7::float8 IS NULL
    UNION ALL
    SELECT unnest($1::text[]), now() - make_interval(secs => $7::float8), 'infinity'
    WHERE $7::float8 IS NOT NULL) span
  CROSS JOIN LATERAL (SELECT span.kind) asked
  CROSS JOIN LATERAL (
    SELECT 1
    {untried}
    ORDER BY untried.kind, untried.unreadable_at
    LIMIT 1) first),

-- Such a job has been due since the first worker has left it.
offered AS MATERIALIZED (
  SELECT job.*
  FROM (SELECT $5::text) reader (name), unreadable_spans span
  CROSS JOIN LATERAL (SELECT span.kind) asked
  CROSS JOIN LATERAL (
    SELECT untried.id, untried.replaces_earlier
    {untried}
    ORDER BY untried.kind, untried.unreadable_at
    LIMIT $6::int
    FOR NO KEY UPDATE OF untried SKIP LOCKED) job
  LIMIT $6::int),

in_turn AS MATERIALIZED (
  SELECT asked.kind, job.*
  FROM due_kinds asked
  CROSS JOIN LATERAL (
    SELECT job.*
    FROM due_spans span
    CROSS JOIN LATERAL (
      SELECT job.id, job.visible_at, job.replaces_earlier
      FROM {schema}.live job
      WHERE job.state = {state.scheduled}
        AND job.kind = span.kind
        AND (job.visible_at, job.id) >= (span.first_at, span.first_id)
        AND (job.visible_at, job.id) <= (span.last_at, span.last_id)
        AND (job.xmax = 0
          OR NOT {schema}.may_be_held(job.id, job.dedup_key)
          OR {schema}.lock_or_want(job.id))
      ORDER BY job.kind, job.visible_at, job.id
      LIMIT $3::int
      FOR NO KEY UPDATE OF job SKIP LOCKED) job
    WHERE span.kind = asked.kind
    LIMIT $3::int) job),

-- The last of those jobs in each kind that may have more.
crowded AS (
  SELECT in_turn.kind, max(in_turn.visible_at) AS visible_at,
    (array_agg(in_turn.id ORDER BY in_turn.visible_at DESC, in_turn.id DESC))[1] AS id
  FROM in_turn
  GROUP BY in_turn.kind
  HAVING count(*) = $3::int),
beside AS MATERIALIZED (
  SELECT job.*
  FROM current, crowded,
    {schema}.due_beside_crowd(current.known, crowded.kind, crowded.visible_at, crowded.id, $4::int)
      chosen (id)
  CROSS JOIN LATERAL (
    SELECT job.id, job.replaces_earlier
    FROM {schema}.live job
    WHERE job.id = chosen.id
      -- Another transaction may have changed it meanwhile. IS TRUE hides this from the indexes.
      AND (job.state = {state.scheduled} AND job.visible_at <= now()) IS TRUE
      AND (job.xmax = 0
        OR NOT {schema}.may_be_held(job.id, job.dedup_key)
        OR {schema}.lock_or_want(job.id))
    FOR NO KEY UPDATE OF job SKIP LOCKED) job),

-- migrations/functions/enqueue/replacing.sql says why such a job may have to wait.
decided AS MATERIALIZED (
  SELECT due.id, key.obstacle, key.replaced
  FROM (
    SELECT id, replaces_earlier FROM in_turn
    UNION ALL
    SELECT id, replaces_earlier FROM beside
    UNION ALL
    SELECT id, replaces_earlier FROM offered) due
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

  EXISTS (
    SELECT 1
    FROM due_spans span
    CROSS JOIN LATERAL (
      SELECT 1
      FROM {schema}.live job
      WHERE job.state = {state.scheduled}
        AND job.kind = span.kind
        AND (job.visible_at, job.id) >= (span.first_at, span.first_id)
        AND (job.visible_at, job.id) <= (span.last_at, span.last_id)
        AND job.id NOT IN (SELECT d.id FROM decided d WHERE d.obstacle IS DISTINCT FROM d.id)
      ORDER BY job.kind, job.visible_at, job.id
      LIMIT 1) job) AS more_due,

  EXISTS (
    SELECT 1
    FROM (SELECT $5::text) reader (name), unreadable_spans span
    CROSS JOIN LATERAL (SELECT span.kind) asked
    CROSS JOIN LATERAL (
      SELECT 1
      {untried}
        AND untried.id NOT IN (SELECT id FROM offered)
      ORDER BY untried.kind, untried.unreadable_at
      LIMIT 1) job) AS more_untried,

  (SELECT min(extract(epoch FROM upcoming.visible_at) - extract(epoch FROM now()))::float8
   FROM (
     SELECT visible_at FROM occupied_spans WHERE visible_at > now()
     UNION ALL
     SELECT behind.visible_at
     FROM due_kinds asked
     CROSS JOIN LATERAL (
       SELECT job.visible_at
       FROM {schema}.live job
       WHERE job.state = {state.scheduled}
         AND job.kind = asked.kind
         AND job.visible_at > now()
         AND job.visible_at <= now() + make_interval(secs => $2::float8)
       ORDER BY job.kind, job.visible_at
       LIMIT 1) behind) upcoming) AS next_due
