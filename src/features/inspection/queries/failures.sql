-- failures: the retrying and the dead jobs, by kind and error.
--   $1 most int        how many of the newest rows to read: of the dead, of those with failures,
--                      and of the others that have run
--   $2 length int      the characters of an error that count
--   $3 older int       among so many older rows of each unfinished part, it reads an even sample
--                      of about `most`
--   $4 older_dead int  the same for the dead
-- Rows: kind text (its current name), error text, is_dead bool, jobs, newest bigint,
--   at timestamptz (the first next try, or the last death),
--   weight bigint      for how many jobs each of these stands
--   lanes text[]       one for each job that has a lane
--   is_exact bool      all such jobs were read
--   is_covered bool    the sample is taken from all such jobs
--   Without any jobs, one row has only is_dead, is_exact and is_covered.
-- Locks: none.
-- Index: live_again, finished_age, finished_failed, finished_pkey, journal_run, kind_state_pkey.
WITH bounds AS MATERIALIZED (SELECT * FROM {schema}.bounds_of_counts({schema}.mark_for_counts())),
begun AS MATERIALIZED (
  SELECT l.*, p.has_failed FROM bounds, (VALUES (true), (false)) p (has_failed) CROSS JOIN LATERAL (
    SELECT l.*, row_number() OVER () > $1::int AS is_older
    FROM (
      SELECT l.id, l.kind, l.lane, l.state, l.run_count, l.failure_count, l.visible_at
      {again}
        AND l.id BETWEEN bounds.first_id AND bounds.last_id
      ORDER BY l.failure_count > 0 DESC, l.id DESC LIMIT $1::int::bigint + $3::int) l) l),
latest AS MATERIALIZED (
  SELECT f.id, f.kind, f.lane, left(coalesce(f.note, ''), $2::int) AS error, f.finished_at
  FROM {schema}.finished f, {hint.in_index_order}
  WHERE f.status BETWEEN (SELECT {status.dead}::smallint) AND (SELECT {status.dead}::smallint)
  ORDER BY f.status DESC, f.finished_at DESC LIMIT $1::int),
-- The index alone has these IDs, so they cost little.
deaths AS MATERIALIZED (
  SELECT f.id
  FROM {schema}.finished f, {hint.in_index_order}
  WHERE $4::int > 0 AND (SELECT count(*) FROM latest) = $1::int
    AND f.status > {status.completed} AND f.status {hint.no_index} = {status.dead}
  ORDER BY f.id DESC LIMIT $1::int::bigint + $4::int),
-- Of the older rows of a part, one in `stride` is read.
part AS MATERIALIZED (
  SELECT p.is_dead, p.has_failed,
    p.jobs < $1::int::bigint + p.older AND (p.is_dead OR NOT bounds.is_cut) AS is_covered,
    greatest((p.jobs - 1) / $1::int, 1) AS stride
  FROM bounds, (VALUES
    (false, true, $3::int, (SELECT count(*) FROM begun l WHERE l.has_failed)),
    (false, false, $3::int, (SELECT count(*) FROM begun l WHERE NOT l.has_failed)),
    (true, NULL, $4::int, greatest((SELECT count(*) FROM latest), (SELECT count(*) FROM deaths))))
    p (is_dead, has_failed, older, jobs)),
again AS MATERIALIZED (
  SELECT l.*, CASE WHEN l.is_older THEN p.stride ELSE 1 END AS weight
  FROM begun l JOIN part p ON p.has_failed = l.has_failed
  WHERE NOT l.is_older OR hashint8(l.id) % p.stride = 0),
failed AS MATERIALIZED (
  SELECT false AS is_dead, j.id, j.kind, j.lane, left(r.error, $2::int) AS error,
    j.visible_at AS at, j.weight
  FROM again j CROSS JOIN LATERAL (
    {last_run}
    {hint.keep_subquery}) r
  WHERE j.state < {state.claimed} AND r.error IS NOT NULL
  UNION ALL
  SELECT true, f.id, f.kind, f.lane, f.error, f.finished_at, 1 FROM latest f
  UNION ALL
  SELECT true, f.id, f.kind, f.lane, left(coalesce(f.note, ''), $2::int), f.finished_at, p.stride
  FROM part p
  CROSS JOIN LATERAL (
    SELECT d.id FROM deaths d WHERE hashint8(d.id) % p.stride = 0
    EXCEPT
    SELECT f.id FROM latest f) sample
  CROSS JOIN LATERAL (
    SELECT f.id, f.kind, f.lane, f.note, f.finished_at
    FROM {schema}.finished f
    WHERE f.id = sample.id
    {hint.keep_subquery}) f
  WHERE p.is_dead),
whole AS (
  SELECT p.is_dead, bool_and(p.is_covered) AS is_covered,
    bool_and(p.is_covered AND p.stride = 1) AS is_exact
  FROM part p
  GROUP BY p.is_dead)
SELECT w.is_dead, w.is_exact, w.is_covered,
  -- A filter for the current name also has the jobs of former ones, so they are one group.
  coalesce(
    (SELECT state.names[1] FROM {schema}.kind_state state WHERE state.kind = f.kind),
    f.kind) AS kind,
  f.error, f.weight, count(f.id) AS jobs,
  max(f.id) AS newest, coalesce(array_agg(f.lane) FILTER (WHERE f.lane > ''), '{}') AS lanes,
  least(
    greatest(CASE WHEN w.is_dead THEN max(f.at) ELSE min(f.at) END, 'epoch'),
    '9999-01-01 00:00+00') AS at
FROM whole w LEFT JOIN failed f ON f.is_dead = w.is_dead
GROUP BY w.is_dead, w.is_exact, w.is_covered, f.kind, f.error, f.weight
