-- declared_schedules: read the schedules that code has declared, and the code of the live workers.
--   $1 worker text   $2 names text[]   also read these rows, which an operator may have stored
-- Rows: first one with the columns of parts/fleet_state.sql, and with
--   peers text   a JSON array of each distinct code: its kinds, and the hash of each schedule
-- Then one for each schedule, with the columns of the table, and these:
--   kinds text[]              all names of its kind
--   hash bigint               as in announce_schedules.sql
--   is_retired_by_code bool   false: it runs under another name. NULL: it is not retired
--   is_overdue bool           it has waited for minutes, and is not marked as passed over
--   due_in float8             seconds until it is due (NULL: it is paused, or has a problem)
-- It is one statement, so that no row is newer than the list of the workers.
-- Locks: none.  Index: schedule_declared and worker_pkey, all of them; schedule_pkey.
WITH state AS MATERIALIZED (
  {fleet_state}),

peers AS MATERIALIZED (
  SELECT coalesce(jsonb_agg(code), '[]')::text AS peers
  FROM (
    SELECT DISTINCT alive.kinds,
      (SELECT coalesce(jsonb_object_agg(own.key, own.value -> 'hash'), '{}')
       FROM jsonb_each(alive.schedules) own) AS schedules
    FROM (SELECT * FROM {schema}.worker listed ORDER BY listed.name) alive
    WHERE coalesce(alive.remove_at > now(), true)) code),

wanted AS MATERIALIZED (
  (SELECT own.name FROM {schema}.schedule own WHERE own.declared IS NOT NULL ORDER BY own.name)
  UNION
  SELECT unnest($2::text[]) COLLATE "C"
  UNION
  SELECT NULL)

SELECT state.*, CASE WHEN wanted.name IS NULL THEN peers.peers END AS peers,
  own.name, own.kind, own.payload::text AS payload, own.priority, own.dedup_key, own.trace,
  own.start_within, own.times, own.zone, own.missed, own.overlap, own.lane, own.counts_from,
  own.revision, own.declared, own.replaced, own.declarer_kinds, own.is_made_by_hand,
  coalesce(
    (SELECT known.names FROM {schema}.kind_state known WHERE known.kind = own.kind),
    ARRAY[own.kind]) AS kinds,
  hashtextextended(own.declared, own.revision) AS hash,
  isfinite(own.retired_at) AS is_retired_by_code,
  {is_overdue} AS is_overdue,
  CASE WHEN own.paused_at IS NULL AND own.problem IS NULL THEN
    extract(epoch FROM coalesce(own.next_at, own.counts_from))::float8
      - extract(epoch FROM now())::float8 END AS due_in
FROM state, peers, wanted
LEFT JOIN LATERAL (
  SELECT * FROM {schema}.schedule stored WHERE stored.name = wanted.name {hint.keep_subquery}) own
  ON true
WHERE wanted.name IS NULL OR own.name IS NOT NULL
ORDER BY wanted.name NULLS FIRST
