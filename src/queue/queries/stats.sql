-- stats: how many jobs of each kind are there, at one instant?
-- Rows: one per kind that has any of these: kind text, ready, scheduled, claimed, abandoned,
--   dead bigint, retrying bigint (as parts/retrying.sql),
--   finished bigint       ended within the last minute, with any outcome
--   is_estimate bool      `finished` may be wrong, which it never is here
--   waits float8          seconds for which the longest waiting ready job has been claimable (NULL: none is ready)
--   waits_for_worker float8   the same among the jobs that nothing else holds back
--   stopped_lanes bigint  ordered lanes that a dead job has stopped
--   paused bool
--   lacks_older bool      the mark is incomplete, so any unfinished jobs may be missing
--   lacks_later bool      `scheduled` and `retrying` may be too low: see bounds_of_counts
--   at timestamptz        the instant
--   One more row has the kind '', which no job has. So there is an instant even when there is no job.
-- Locks: none.  Index: live_ready, live_lanes, live_scheduled, live_running and finished_failed,
--   all of them; finished_age for the last minute; kind_state_pkey.
-- So the cost grows with live, dead, cancelled and recent jobs, not with the history.
-- Due jobs count as ready, promoted or not.
WITH
{known},
{counted_kinds},
{running},
{claims},
{retrying}
SELECT s.kind, sum(s.ready)::bigint AS ready, sum(s.scheduled)::bigint AS scheduled, sum(s.claimed)::bigint AS claimed,
  sum(s.dead)::bigint AS dead, sum(s.finished)::bigint AS finished, false AS is_estimate,
  (extract(epoch FROM now()) - min(extract(epoch FROM s.ready_since)))::float8 AS waits, bool_or(s.paused) AS paused,
  (extract(epoch FROM now()) - extract(epoch FROM {schema}.needs_worker_since(s.kind, min(s.ready_since))))::float8 AS waits_for_worker,
  coalesce((SELECT c.abandoned FROM claims c WHERE c.kind = s.kind), 0)::bigint AS abandoned,
  coalesce((SELECT r.jobs FROM retrying r WHERE r.kind = s.kind), 0) AS retrying,
  -- The function is STRICT, so a kind without dead jobs skips it.
  (SELECT count(*) FROM {schema}.stopped_lanes(CASE WHEN sum(s.dead) > 0 THEN s.kind END))
    AS stopped_lanes,
  (SELECT (known.mark).pages_left IS NOT NULL FROM known) AS lacks_older,
  (SELECT bounds.is_cut FROM bounds) AS lacks_later,
  now() AS at
FROM (
  SELECT kinds.kind, pending.ready, pending.scheduled, 0 AS claimed, 0 AS dead, 0 AS finished,
    pending.since AS ready_since, false AS paused
  FROM known, kinds,
    {schema}.count_pending(known.mark, kinds.kind, kinds.last_due, most => NULL) pending
  UNION ALL
  SELECT c.kind, 0, 0, c.jobs, 0, 0, NULL, false FROM claims c
  UNION ALL
  SELECT d.kind, 0, 0, 0, count(*) FILTER (WHERE d.status = {status.dead}), 0, NULL, false
  FROM {schema}.finished d WHERE d.status > {status.completed} GROUP BY d.kind
  UNION ALL
  SELECT f.kind, 0, 0, 0, 0, count(*), NULL, false
  FROM unnest('{{status.completed},{status.dead},{status.cancelled}}'::smallint[]) e (status)
  CROSS JOIN LATERAL (
    SELECT f.kind FROM {schema}.finished f WHERE f.status = e.status AND f.finished_at > now() - interval '1 minute' OFFSET 0) f
  GROUP BY f.kind
  UNION ALL
  SELECT p.kind, 0, 0, 0, 0, 0, NULL, true FROM {schema}.kind_state p
  WHERE p.kind > '' AND p.paused_at IS NOT NULL
  UNION ALL
  SELECT '', 0, 0, 0, 0, 0, NULL, false) s
GROUP BY s.kind
ORDER BY s.kind
