-- sweep: delete the old jobs of a worker's kinds that have one status, the oldest first, with their
--   payloads and journals.
--
-- No index has kinds and ages, because each settlement would pay for it. So it reads the jobs of
-- other programs, too, but only a limited number of them, and says how far it has come.
--
--   $1 status smallint  $2 age float8  $3 from float8  $4 most int   as cleanup
--   $5 kinds text[]     with their former names
--   $6 most_read int    it reads so many jobs of any kind, and those that ended with the last one
--   $7 resumes bool     skip what other workers have read for all these kinds, and tell them how
--                       far it has come. `from` must then have no unread jobs before it
-- Rows: one: deleted bigint, reached float8 (`from` for the next batch; NULL: it has read nothing),
--   is_cut bool (it has stopped at `most_read`), position timestamptz, which is not read.
-- Locks: FOR UPDATE SKIP LOCKED; waits only for the rows of kind_state that it writes.
-- Index: finished_age, then finished_pkey, payload_pkey, journal_pkey; kind_state_pkey.
WITH
-- The names of its position beside an old snapshot: for these kinds, and for any.
parts AS MATERIALIZED (
  SELECT ARRAY[
    format('jobs %s %s', $1::smallint, sum(hashtext(own.kind))),
    format('jobs %s', $1::smallint)] AS names
  FROM unnest($5::text[]) own (kind)),
start AS MATERIALIZED (
  SELECT greatest(
    to_timestamp($3::float8),
    min(coalesce(stored.until, '-infinity')),
    {schema}.cleanup_start((TABLE parts))) AS at
  FROM unnest($5::text[]) own (kind)
  LEFT JOIN LATERAL (
    SELECT state.swept_until[$1::smallint - {status.completed} + 1] AS until
    FROM {schema}.kind_state state
    WHERE $7::bool AND state.kind = own.kind
    {hint.keep_subquery}) stored ON true),
-- The server reads only as many of these as `chosen` needs.
seen AS MATERIALIZED (
  SELECT job.id, job.kind, job.finished_at
  FROM {schema}.finished job
  WHERE job.status = $1::smallint
    AND job.finished_at >= (SELECT at FROM start)
    AND job.finished_at < now() - make_interval(secs => $2::float8)
  ORDER BY job.status, job.finished_at
  FETCH FIRST ($6::int) ROWS WITH TIES),
chosen AS MATERIALIZED (
  SELECT locked.*
  FROM seen
  CROSS JOIN LATERAL (
    SELECT f.id, f.status
    FROM {schema}.finished f
    WHERE f.id = seen.id
      -- It may have been retried, and have ended again.
      AND f.finished_at - seen.finished_at = interval '0'
      {deletable}
    FOR UPDATE SKIP LOCKED) locked
  WHERE seen.kind = ANY ($5::text[])
  LIMIT $4::int),
{concluded},
{deleted},
-- It has no row if the batch is full, because `seen` is not read to its end then.
passed AS MATERIALIZED (
  SELECT max(seen.finished_at) + interval '1 microsecond' AS until, count(*) >= $6::int AS is_cut
  FROM seen
  HAVING (SELECT count(*) FROM chosen) < $4::int),
-- Each claim reads kind_state, so a write has to be worth it.
noted AS (
  INSERT INTO {schema}.kind_state AS state (kind, swept_until)
  SELECT own.kind, ARRAY(
    SELECT CASE ended.status WHEN $1::smallint THEN passed.until END
    FROM generate_series({status.completed}, {status.cancelled}) ended (status))
  FROM passed, unnest($5::text[]) own (kind)
  WHERE $7::bool AND passed.is_cut
  ORDER BY own.kind COLLATE "C"
  ON CONFLICT (kind) DO UPDATE
  SET swept_until = ARRAY[
    greatest(state.swept_until[1], excluded.swept_until[1]),
    greatest(state.swept_until[2], excluded.swept_until[2]),
    greatest(state.swept_until[3], excluded.swept_until[3])])
SELECT count(*) AS deleted,
  extract(epoch FROM coalesce((SELECT until FROM passed), max(gone.finished_at)))::float8
    AS reached,
  coalesce((SELECT is_cut FROM passed), false) AS is_cut,
  {schema}.store_cleanup_position(
    (TABLE parts),
    coalesce(
      (SELECT CASE WHEN is_cut THEN until ELSE now() - make_interval(secs => $2::float8) END
       FROM passed),
      max(gone.finished_at))) AS position
FROM gone
