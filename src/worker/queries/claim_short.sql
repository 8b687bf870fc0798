-- claim_short: take all ready jobs of the given kinds, if the worker has a slot for each. That is the usual claim of a worker that
-- keeps up. It need not choose by priority or age, so it costs the server about two thirds of `claim`.
--   $3 kinds text[]   $4 most int   $5 skip bigint[]   jobs to leave alone
-- Rows: the claimed jobs as in `claim`, or one row without a job. Each has
--   declined bool   it took nothing, and `claim` has to decide. There are more than `most` jobs or a suspect, or a kind is paused, or
--                   has limits or jobs in lanes
-- Locks: FOR NO KEY UPDATE SKIP LOCKED; never waits.
-- Index: live_ready and live_lanes (one probe per kind), then TIDs; payload_pkey for large payloads only; kind_state_pkey.
WITH
seen AS MATERIALIZED (
  SELECT s.*, s.is_special OR cardinality(s.tids) > $4::int OR array_position(s.tids, NULL) IS NOT NULL AS declined
  FROM (
    SELECT
      EXISTS (SELECT FROM {schema}.kind_state p WHERE p.kind = ANY ($3::text[]) AND (p.paused_at IS NOT NULL OR p.needs > 0))
        OR EXISTS (SELECT FROM {schema}.live w WHERE w.state = {state.ready_in_lane} AND w.kind = ANY ($3::text[])) AS is_special,
      clock_timestamp() AS began,
      ARRAY(
        SELECT CASE WHEN r.losses < 2 THEN r.ctid END FROM {schema}.live r
        WHERE r.state = {state.ready} AND r.kind = ANY ($3::text[]) AND r.id <> ALL ($5::bigint[])
        LIMIT $4::int + 1) AS tids,
      clock_timestamp() AS ended) s),
taken AS (
  {mark_claimed})
SELECT t.*, s.declined, cardinality(s.tids)::bigint AS looked, date_part('epoch', s.ended - s.began) AS looked_for
FROM seen s LEFT JOIN taken t ON true
