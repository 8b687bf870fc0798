-- run_now: make jobs ready that wait for their due time or their next try.
--   $1 ids bigint[]
--   $2 ends_sleeps bool   false leaves a job alone that waits for a sleep, a signal or children
--   $3 replays bool       takes only jobs that have paused in a wait, and ends none of their waits
--   $4 runs int[]         for each id: the job is left alone unless it has had so many (NULL or none: any)
--   $5 may_touch bool     false leaves all jobs alone
-- A job keeps its age, priority, carry and failures. Its deadline moves with its first due time.
-- Rows: one per id: job, kind, answer
--   0 ready now   1 ready already   2 claimed   3 finished   4 not there
--   5 busy: another transaction holds the row, or has just changed it; try again later
--   6 left alone   7 past its deadline
-- Locks: FOR NO KEY UPDATE SKIP LOCKED in the order of the ids; never waits.  Index: live_pkey, finished_pkey, journal_run.
-- Writes journal: the end of each sleep, and of the backoff of each step.
-- Trap: "state + 0" keeps the planner off live_scheduled.
WITH asked AS MATERIALIZED (
  SELECT i.id, l.run_count, p.waits,
    ({schema}.next_deadline(l.kind, l.start_by, l.visible_at, has_begun => false)
      < clock_timestamp()) IS TRUE AS has_expired,
    $5::bool AND l.run_count = coalesce(i.runs, l.run_count) AND
    CASE WHEN $3::bool THEN coalesce(p.waits <> '[]', false)
         ELSE $2::bool OR coalesce(p.waits = '[]' OR p.waits @? '$[*].for ? (@ == "attempt")', true) END AS is_meant
  FROM (SELECT DISTINCT i.id, i.runs FROM unnest($1::bigint[], $4::int[]) i (id, runs)) i
  LEFT JOIN LATERAL (SELECT l.* FROM {schema}.live l WHERE l.id = i.id OFFSET 0) l ON true
  LEFT JOIN LATERAL (
    SELECT p.waits FROM {schema}.journal p, generate_series(1, (SELECT 1)) in_order
    WHERE p.job_id = i.id AND p.run_no BETWEEN l.run_count AND l.run_count AND p.claimed_by IS NOT NULL ORDER BY p.run_no LIMIT 1) p ON true
  ORDER BY i.id),
held AS MATERIALIZED (
  SELECT l.id, l.run_count, a.waits, key.obstacle, key.replaced
  FROM asked a
  CROSS JOIN LATERAL (
    SELECT l.* FROM {schema}.live l
    WHERE l.id = a.id AND a.is_meant AND NOT a.has_expired
      AND l.run_count = a.run_count AND l.state + 0 = {state.scheduled}
    FOR NO KEY UPDATE SKIP LOCKED) l
  LEFT JOIN LATERAL (
    SELECT * FROM {schema}.take_over_key(l.id)
    WHERE l.replaces_earlier
    {hint.keep_subquery}) key ON true),
waits AS MATERIALIZED (
  SELECT h.id, h.run_count, w.wait ->> 'for' AS cause, w.wait ->> 'name' AS name
  FROM held h, jsonb_array_elements(h.waits) w (wait) WHERE NOT $3::bool),
ended AS (
  INSERT INTO {schema}.journal (job_id, run_no, event, note, attachment, part_of)
  SELECT w.id, w.run_count, {event.step}, w.name, 'null'::json, NULL FROM waits w WHERE $2::bool AND w.cause = 'sleep'
  UNION ALL
  SELECT w.id, w.run_count, {event.step}, format('%s (due, run %s)', w.name, w.run_count), json_build_object('due', true), w.name
  FROM waits w WHERE w.cause = 'attempt'
  ON CONFLICT DO NOTHING),
woken AS (
  UPDATE {schema}.live j
  -- A job that waits for an earlier one with its dedup key only becomes due.
  SET state = CASE WHEN j.id IN (SELECT h.id FROM held h WHERE h.obstacle IS NULL) THEN {ready}
                   ELSE j.state END,
    visible_at = least(j.visible_at, now()),
    start_by = {schema}.deadline_from_now(j.kind, j.start_by, j.visible_at, j.run_count)
  WHERE j.id = ANY (ARRAY(
    SELECT h.id FROM held h
    WHERE h.obstacle IS DISTINCT FROM h.id
      AND h.id NOT IN (SELECT unnest(later.replaced) FROM held later))))
SELECT a.id AS job, l.kind,
  CASE WHEN h.id IS NOT NULL THEN {run_now.ready}
       WHEN l.state < {state.scheduled} THEN {run_now.already_ready}
       WHEN l.state = {state.claimed} THEN {run_now.running}
       WHEN l.state = {state.scheduled} THEN
         CASE WHEN a.is_meant IS NOT TRUE THEN {run_now.other_status}
              WHEN a.has_expired THEN {run_now.expired}
              ELSE {schema}.want_job(a.id, {run_now.busy}) END
       WHEN EXISTS (SELECT 1 FROM {schema}.finished f WHERE f.id = a.id OFFSET 0) THEN {run_now.already_finished}
       ELSE {run_now.not_found} END::smallint AS answer
FROM asked a
LEFT JOIN held h ON h.id = a.id
LEFT JOIN LATERAL (SELECT l.* FROM {schema}.live l WHERE l.id = a.id OFFSET 0) l ON true
