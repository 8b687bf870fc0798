-- timeline: one page of a job's journal, with the times of the claims around each entry.
--   $1 id bigint  $2 after bigint (the last entry of the page before)  $3 most int
--   $4 default_attempts int  those of a kind that is declared without a policy
--   $5 families int          so many steps with children get some of them, the last ones first
--   $6 children int          so many for each of these steps, the unfinished ones first
-- Rows, in order: the fields of Entry in timeline.rs. The first ones are up to ten entries before the page.
-- The last one may be the job's end, or its run that goes on.
-- Locks: none.  Index: journal_pkey, journal_run, live_pkey, finished_pkey, live_children,
--   finished_children, declaration_pkey, policy_pkey.
WITH job AS MATERIALIZED (
  SELECT l.run_count, NULL::smallint AS outcome, clock_timestamp() AS at, l.claimed_at, l.claimed_by, NULL::text AS note,
    NULL::json AS attachment, l.state < {state.claimed} AS is_pending, NULL::smallint AS status,
    l.kind, NULL::text AS failed_step
  FROM {schema}.live l WHERE l.id = $1::bigint
  UNION ALL
  SELECT f.run_count, f.outcome, f.finished_at, f.claimed_at, f.claimed_by, f.note, f.attachment,
    false, f.status, f.kind, f.failed_step
  FROM {schema}.finished f WHERE f.id = $1::bigint
  ORDER BY outcome NULLS FIRST LIMIT 1),
stored AS MATERIALIZED (
  (SELECT e.id AS entry, e.run_no, e.event, e.at, e.claimed_by, e.note, e.attachment, e.waits,
     e.part_of, e.claimed_at, e.failed_step
   FROM {schema}.journal e WHERE e.job_id = $1::bigint AND e.id <= $2::bigint
   ORDER BY e.job_id DESC, e.id DESC LIMIT 10)
  UNION ALL
  (SELECT e.id, e.run_no, e.event, e.at, e.claimed_by, e.note, e.attachment, e.waits,
     e.part_of, e.claimed_at, e.failed_step
   FROM {schema}.journal e WHERE e.job_id = $1::bigint AND e.id > $2::bigint ORDER BY e.job_id, e.id LIMIT $3::int)
  UNION ALL
  SELECT NULL, j.run_count, j.outcome, j.at, j.claimed_by, j.note, j.attachment, NULL,
    NULL, NULL, j.failed_step
  FROM job j
  WHERE NOT j.is_pending
  ORDER BY entry LIMIT $3::int),
-- A repair wraps each entry that the job forgets, and keeps its note in `part_of`. This unwraps it.
-- The JSON is cut as text, because the operators fail if a result has a NUL character.
entry AS MATERIALIZED (
  SELECT e.entry, e.run_no, e.at, e.claimed_by, e.waits, e.claimed_at, e.failed_step,
    was.json IS NOT NULL AS is_forgotten,
    -- A repair by schema 50 has not kept the event, so each of its entries counts as a step.
    coalesce(was.event, e.event) AS event,
    CASE WHEN was.json IS NULL THEN e.note ELSE e.part_of END AS note,
    CASE WHEN was.json IS NULL THEN e.attachment ELSE nullif(was.json, 'null')::json END
      AS attachment,
    CASE
      WHEN was.json IS NULL THEN e.part_of
      -- The tags of `Part`, whose note is its step with a remark in parentheses.
      WHEN substring(left(was.json, 20) FROM '^[{]"([a-z]+)"') IN (
        'tasks', 'ends', 'failed', 'turn', 'reopened', 'due', 'took', 'ahead', 'carried', 'within',
        'unreadable', 'changed', 'forgotten')
      THEN substring(e.part_of FROM '^(.*) [(][^()]*[)]$')
    END AS part_of
  FROM stored e
  LEFT JOIN LATERAL (
    SELECT left(substr(e.attachment::text, mark.length + length(', "was" : ') + 1), -1) AS json,
      substring(left(e.attachment::text, mark.length) FROM '"was_event" : ([0-9]{1,2})$')::smallint
        AS event
    FROM (
      SELECT CASE WHEN e.note ^@ (e.part_of || ' (forgotten, entry ')
        THEN strpos(e.attachment::text, ', "was" : ') - 1 END) mark (length)
    WHERE mark.length > 0
    {hint.keep_subquery}) was ON true),
run AS MATERIALIZED (
  SELECT r.run_no, coalesce((
      SELECT e.claimed_at FROM {schema}.journal e, {hint.in_index_order}
      WHERE e.job_id = $1::bigint AND e.run_no BETWEEN r.run_no AND r.run_no AND e.claimed_by IS NOT NULL ORDER BY e.run_no LIMIT 1),
    (SELECT j.claimed_at FROM job j WHERE j.run_count = r.run_no)) AS claimed_at
  FROM (SELECT e.run_no::bigint FROM entry e UNION SELECT e.run_no::bigint + 1 FROM entry e) r),
-- The worker that runs a job applies its own attempts. So they are known only if all agree.
attempts AS (
  SELECT CASE WHEN count(a.most) = count(*) AND min(a.most) = max(a.most)
    THEN min(a.most) END AS most
  FROM (
    SELECT CASE WHEN d.delays IS NULL THEN $4::int ELSE d.attempts END AS most
    FROM {schema}.declaration d WHERE d.kind = (SELECT j.kind FROM job j)
    UNION ALL
    SELECT p.attempts FROM {schema}.policy p WHERE p.kind = (SELECT j.kind FROM job j)) a),
family AS MATERIALIZED (
  SELECT e.entry, (e.attachment ->> 0)::bigint AS first_id, (e.attachment ->> 1)::bigint AS last_id
  FROM entry e
  WHERE e.event = {event.children} AND e.entry > $2::bigint
    AND e.attachment::text ~ '^[[][0-9]{1,18}, ?[0-9]{1,18},'
  ORDER BY e.entry DESC LIMIT $5::int)
SELECT e.entry, e.run_no, e.event, e.at, e.claimed_by, left(e.note, 2000) AS note, e.waits, e.part_of,
  e.is_forgotten,
  CASE WHEN e.part_of IS NULL OR e.event = {event.signal} THEN left(e.attachment::text, 2000) END
    AS result,
  CASE WHEN e.part_of IS NOT NULL AND e.attachment::text ^@ '{"failed"' THEN left(e.attachment -> 'failed' ->> 2, 2000) END AS error,
  CASE WHEN e.part_of IS NOT NULL AND e.event = {event.step}
    AND (e.attachment::text ^@ ANY (ARRAY['{"changed"', '{"successor"', '{"predecessor"']) OR e.note = e.part_of || ' (set aside)')
    THEN left(e.attachment::text, 2000) END AS mark,
  e.claimed_at IS NOT NULL AND e.event = {event.signal} AS is_too_late,
  e.claimed_at AS step_began, CASE WHEN e.entry IS NULL THEN nullif(j.status, j.outcome) END AS ended_as,
  own.claimed_at AS run_began, CASE WHEN e.run_no < j.run_count THEN next.claimed_at ELSE j.at END AS wait_ended,
  e.run_no = j.run_count AND j.is_pending AS still_waits,
  (SELECT a.most FROM attempts a) AS most_attempts,
  e.failed_step,
  CASE WHEN e.part_of IS NOT NULL AND e.attachment::text ^@ '{"failed"'
    THEN left(e.attachment -> 'failed' ->> 0, 20) END AS attempt,
  CASE WHEN e.event = {event.children} THEN (
    SELECT json_agg(json_build_array(c.id, c.kind, c.state, extract(epoch FROM c.created_at),
        extract(epoch FROM c.claimed_at), extract(epoch FROM c.until)) ORDER BY c.id)::text
    FROM family m CROSS JOIN LATERAL (
      SELECT c.* FROM (
        SELECT j.id, j.kind, j.created_at,
          CASE WHEN j.state = {state.claimed} THEN j.claimed_at END AS claimed_at,
          clock_timestamp() AS until, false AS is_finished,
          CASE WHEN j.state = {state.claimed} THEN 'claimed' ELSE r.pending_state END AS state
        FROM (
          SELECT l.id, l.kind, l.state, l.created_at, l.claimed_at, l.run_count, l.failure_count,
            l.visible_at
          FROM {schema}.live l, {hint.in_index_order}
          WHERE (l.parent, l.id) >= ($1::bigint, m.first_id) AND l.parent <= $1::bigint
          ORDER BY l.parent, l.id LIMIT $6::int) j
        CROSS JOIN LATERAL (
          {last_run}
          {hint.keep_subquery}) r
        UNION ALL
        (SELECT f.id, f.kind, f.created_at, f.claimed_at, f.finished_at, true,
           CASE f.status WHEN {status.completed} THEN 'completed' WHEN {status.dead} THEN 'dead'
             ELSE 'cancelled' END
         FROM {schema}.finished f, {hint.in_index_order}
         WHERE (f.parent, f.id) >= ($1::bigint, m.first_id) AND f.parent <= $1::bigint
         ORDER BY f.parent, f.id LIMIT $6::int)) c
      WHERE c.id <= m.last_id
      ORDER BY c.is_finished, c.id LIMIT $6::int) c
    WHERE m.entry = e.entry) END AS children
FROM entry e
CROSS JOIN job j
JOIN run own ON own.run_no = e.run_no
JOIN run next ON next.run_no = e.run_no::bigint + 1
ORDER BY e.entry
