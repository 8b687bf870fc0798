-- Which job of an ordered lane is next.
--
-- An ordered lane runs one job at a time, in the order of (`created_at`, `id`), whatever their
-- priorities. To take the oldest ready job is not enough, because an earlier job may not be ready.
--
-- Example: a lane has the payments 1, 2 and 3. Payment 2 is ready, but has to wait in these cases:
--
--   * Payment 1 has failed and waits for its retry, or an operator has postponed it when it was
--     due. next_in_lane reports 'earlier job'.
--   * Payment 1 is dead, and the kind has `stops`. next_in_lane reports 'dead job', until somebody
--     retries, cancels or deletes that job, or resumes the lane.
--   * Payment 1 was delayed and is due, but no worker has made it ready yet. overdue_in_lane finds
--     it. A delayed job that is not due holds up nothing.
--   * Payment 1 was stored without its lane, and has not got it yet (missing_lanes.sql).
--
-- While payment 1 runs, the lane's limit of 1 holds the others back (rules_of_lane).
--
-- README.md explains the terms and the names that all files of this folder use.

-- Since when the code or an operator has asked that dead jobs stop the lanes of a kind. NULL: no
-- row asks for that. Earlier deaths stop nothing, because their lanes have gone on long ago. A row
-- that begins to ask takes this time over, so that a lane stays stopped when the other row goes.
CREATE OR REPLACE FUNCTION {schema}.stopping_since(names text[]) RETURNS timestamptz
LANGUAGE plpgsql STABLE
AS $venturi_stopping_since$
BEGIN
  RETURN (
    SELECT min(rule.stops_since)
    FROM unnest(names) own (kind)
    CROSS JOIN LATERAL (
      SELECT rule.stops_since
      FROM limits rule
      WHERE rule.kind = own.kind AND rule.lane = ''
        -- An order that an operator sets stops by default.
        AND (rule.stops OR rule.ordered AND NOT rule.declared AND NOT rule.goes_on)
      {hint.keep_subquery}) rule);
END
$venturi_stopping_since$;

-- When an operator has last resumed a lane, under any name of its kind, or when the kind has begun
-- to stop if that is later. Only jobs that have died after this time stop the lane.
CREATE OR REPLACE FUNCTION {schema}.resumed_at(names text[], lane text) RETURNS timestamptz
LANGUAGE plpgsql STABLE
AS $venturi_resumed_at$
#variable_conflict use_variable
BEGIN
  RETURN (
    SELECT greatest(max(resumed.released_at), stopping_since(names), '-infinity')
    FROM unnest(names) own (kind)
    CROSS JOIN LATERAL (
      SELECT resumed.released_at
      FROM lane resumed
      WHERE resumed.kind = own.kind AND resumed.lane = lane
      {hint.keep_subquery}) resumed);
END
$venturi_resumed_at$;

-- When the last dead job of a lane has ended, or NULL. Dead jobs that were cancelled don't count.
CREATE OR REPLACE FUNCTION {schema}.last_death(names text[], lane text) RETURNS timestamptz
LANGUAGE plpgsql STABLE STRICT
AS $venturi_last_death$
#variable_conflict use_variable
BEGIN
  RETURN (
    SELECT max(dead.finished_at)
    FROM unnest(names) own (kind)
    CROSS JOIN LATERAL (
      SELECT dead.finished_at
      FROM finished dead, {hint.in_index_order}
      WHERE dead.kind = own.kind
        -- Unlike `=`, BETWEEN keeps the lane in the order, which only `finished_stops` has.
        AND dead.lane BETWEEN lane AND lane
        AND dead.status = {status.dead} AND dead.lane > ''  -- the condition of that index
        AND dead.cancel_requested_at IS NULL
      ORDER BY dead.lane DESC, dead.finished_at DESC
      LIMIT 1) dead);
END
$venturi_last_death$;

-- last_death and resumed_at of a lane, for statements. Those two set no `search_path`.
CREATE OR REPLACE FUNCTION {schema}.deaths_in_lane(
  kind text, lane text, OUT last timestamptz, OUT resumed timestamptz)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_deaths_in_lane$
BEGIN
  last    := last_death(names_of(kind), lane);
  resumed := resumed_at(names_of(kind), lane);
END
$venturi_deaths_in_lane$;

-- True if the jobs of this lane run in their order.
CREATE OR REPLACE FUNCTION {schema}.is_ordered_lane(kind text, lane text) RETURNS boolean
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_is_ordered_lane$
DECLARE
  names CONSTANT text[] := names_of(kind);
BEGIN
  RETURN EXISTS (SELECT FROM rules_of_lane(names, lane) rule WHERE rule.ordered);
END
$venturi_is_ordered_lane$;

-- True if a job that has died at `finished_at` stops its lane: its kind has `stops`, and nobody has
-- resumed the lane since then.
CREATE OR REPLACE FUNCTION {schema}.stops_lane(kind text, lane text, finished_at timestamptz)
RETURNS boolean
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_stops_lane$
#variable_conflict use_variable
DECLARE
  names CONSTANT text[] := names_of(kind);
BEGIN
  RETURN EXISTS (SELECT FROM limits_of(names, of_lane => '') rule WHERE rule.stops)
    AND finished_at > resumed_at(names, lane);
END
$venturi_stops_lane$;

-- The lanes that dead jobs with this name have stopped, each with the last of these jobs.
CREATE OR REPLACE FUNCTION {schema}.stopped_lanes(of_kind text)
RETURNS TABLE (lane text, job bigint)
LANGUAGE plpgsql STABLE STRICT
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET jit = off
AS $venturi_stopped_lanes$
DECLARE
  names CONSTANT text[] := names_of(of_kind);
  since CONSTANT timestamptz := stopping_since(names);
BEGIN
  IF NOT EXISTS (SELECT FROM limits_of(names, of_lane => '') rule WHERE rule.stops) THEN
    RETURN;
  END IF;
  RETURN QUERY
  SELECT latest.lane, latest.id
  FROM (
    SELECT DISTINCT ON (dead.lane) dead.lane, dead.id, dead.finished_at
    FROM finished dead
    WHERE dead.kind = of_kind
      AND dead.status = {status.dead} AND dead.lane > ''  -- the condition of `finished_stops`
      AND dead.finished_at > since
      AND dead.cancel_requested_at IS NULL
    ORDER BY dead.lane DESC, dead.finished_at DESC) latest
  WHERE latest.finished_at > resumed_at(names, latest.lane);
END
$venturi_stopped_lanes$;

-- The scheduled jobs of a lane that keep their position in it: retries, waits and postponed jobs.
CREATE OR REPLACE FUNCTION {schema}.paused_in_lane(known {schema}.mark, names text[], of_lane text)
RETURNS TABLE (created_at timestamptz, id bigint, visible_at timestamptz)
LANGUAGE sql STABLE
AS $venturi_paused_in_lane$
  SELECT waiting.*
  FROM (SELECT unnest(names)) own (kind),
    LATERAL (SELECT unnest(possible_times(known, 'scheduled', own.kind, 0))) span (times),
    LATERAL (
      SELECT waiting.created_at, waiting.id, waiting.visible_at
      FROM live waiting
      WHERE waiting.kind = own.kind
        -- This selects the index `live_begun`. The subquery hides the state from `live_scheduled`.
        AND waiting.state > {state.ready}
        AND waiting.state = (SELECT {state.scheduled})
        AND waiting.lane = of_lane
        AND (waiting.run_count > 0 OR waiting.keeps_place)
        AND begun_key(waiting.state, waiting.visible_at, waiting.claimed_at)
          BETWEEN lower(span.times) AND upper(span.times)
      {hint.keep_subquery}) waiting
$venturi_paused_in_lane$;

-- The job of an ordered lane that is next, whether or not a worker has made it ready yet.
--   known           from complete_mark
--   since           the age of the oldest job whose change the caller has deleted
--   most_overdue    as in overdue_in_lane
--   reason          'earlier job' if that job is not due yet, or 'dead job'. The rest is then NULL
--   kind, priority  NULL unless the job is ready
CREATE OR REPLACE FUNCTION {schema}.next_in_lane(
  known {schema}.mark, names text[], lane text, stops boolean, since timestamptz, at timestamptz,
  most_overdue int,
  OUT reason text, OUT kind text, OUT priority smallint, OUT created_at timestamptz, OUT id bigint)
LANGUAGE plpgsql STABLE
AS $venturi_next_in_lane$
#variable_conflict use_variable
DECLARE
  oldest  CONSTANT timestamptz := least(since, ready_since(names, lane));
  overdue CONSTANT record := overdue_in_lane(known, names, lane, '-infinity', at, most_overdue);
  next    record;
BEGIN
  SELECT * INTO next
  FROM (
    -- The index has the ready jobs of each name and priority apart.
    SELECT job.*
    FROM (SELECT unnest(names)) own (kind),
      (VALUES (0::smallint), (1::smallint), (2::smallint)) level (priority)
    CROSS JOIN LATERAL (
      SELECT job.created_at, job.id, job.visible_at, job.kind, job.priority
      FROM live job
      WHERE job.state = {state.ready_in_lane}
        AND job.kind = own.kind AND job.priority = level.priority AND job.lane = lane
        AND job.created_at >= oldest
      ORDER BY job.created_at, job.id
      LIMIT 1) job
    UNION ALL
    SELECT waiting.*, NULL, NULL FROM paused_in_lane(known, names, lane) waiting) job
  ORDER BY job.created_at, job.id
  LIMIT 1;

  -- If the list of overdue jobs is cut short, it may lack an older one. Those that became due after
  -- a ready job don't count, because a stream of them would hold up the lane for ever.
  IF overdue.id IS NOT NULL
    AND (overdue.is_cut OR next.id IS NULL
      OR (overdue.created_at, overdue.id) < (next.created_at, next.id))
    AND (next.kind IS NULL OR overdue.first_due <= next.visible_at)
  THEN
    -- With '-infinity', no claim finds the job, even if it has just become ready.
    next.created_at := CASE WHEN overdue.is_cut THEN '-infinity' ELSE overdue.created_at END;
    next.id         := overdue.id;
    next.visible_at := overdue.first_due;
    next.kind       := NULL;
    next.priority   := NULL;
  END IF;

  IF next.kind IS NULL AND next.visible_at > at THEN
    reason := 'earlier job';
  ELSIF stops AND last_death(names, lane) > resumed_at(names, lane) THEN
    reason := 'dead job';
  ELSE
    kind       := next.kind;
    priority   := next.priority;
    created_at := next.created_at;
    id         := next.id;
  END IF;
END
$venturi_next_in_lane$;

-- The oldest delayed job of a lane that is due, although no worker has made it ready yet. Workers
-- make jobs ready in no particular order, so the lane has to wait for such a job.
--   known      from complete_mark
--   since, at  it reads the jobs that became due between these times,
--   most       and of those only so many for each name, by their due times
--   first_due  when the first of them became due
--   is_cut     it has read `most` jobs. There may be more, and so an older one
CREATE OR REPLACE FUNCTION {schema}.overdue_in_lane(
  known {schema}.mark, names text[], lane text, since timestamptz, at timestamptz,
  most int DEFAULT 1000,
  OUT created_at timestamptz, OUT id bigint, OUT first_due timestamptz, OUT is_cut boolean)
LANGUAGE plpgsql STABLE STRICT
AS $venturi_overdue_in_lane$
#variable_conflict use_variable
BEGIN
  SELECT job.created_at, job.id, min(job.visible_at) OVER (), count(*) OVER () >= most
  INTO created_at, id, first_due, is_cut
  FROM unnest(names) own (kind), LATERAL (
    SELECT job.*
    FROM (SELECT unnest(possible_times(known, 'scheduled', own.kind, 0))) span (times)
    CROSS JOIN LATERAL (
      SELECT job.created_at, job.id, job.visible_at
      FROM live job
      WHERE job.kind = own.kind AND job.lane = lane
        AND job.visible_at
          BETWEEN greatest(lower(span.times), since) AND least(upper(span.times), at)
        -- Not ready, and has never run. This is the condition of the partial index `live_delayed`.
        AND job.state > {state.ready} AND job.run_count = 0 AND job.lane > ''
      ORDER BY job.visible_at, job.id
      LIMIT most) job
    WHERE upper(span.times) >= since
    LIMIT most) job
  ORDER BY job.created_at, job.id
  LIMIT 1;
END
$venturi_overdue_in_lane$;

-- Fails if one of the new children of a job could never run. A job that waits for its children
-- holds up its ordered lane, so none of its descendants may come behind it. Other limits are no
-- obstacle, because they only count running jobs.
--   kinds, lanes  the kind and the lane of each child, at the same index
CREATE OR REPLACE FUNCTION {schema}.refuse_blocked_children(job bigint, kinds text[], lanes text[])
RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_refuse_blocked_children$
DECLARE
  seen     bigint[] := '{}';
  -- Those of the job and its ancestors that hold up an ordered lane.
  holders  bigint[];
  holder   bigint;
  ancestor record;
BEGIN
  -- `job` moves upwards. Parents that were written by hand may form a cycle.
  WHILE job <> ALL (seen) LOOP
    seen := seen || job;
    SELECT own.kind, own.lane, own.parent INTO ancestor FROM live own WHERE own.id = job;
    EXIT WHEN NOT FOUND;

    IF ancestor.lane > '' AND is_ordered_lane(ancestor.kind, ancestor.lane) THEN
      holders := holders || job;
    END IF;
    IF job = ANY (holders)
      AND EXISTS (
        SELECT FROM unnest(kinds, lanes) child (kind, lane)
        WHERE child.lane = ancestor.lane AND child.kind = ANY (names_of(ancestor.kind)))
    THEN
      RAISE invalid_parameter_value USING MESSAGE = format(
        'a child could never run in the ordered lane "%s" of %s, because it would be behind '
        'job %s, which waits for it; give the child another kind or lane, or use a step',
        ancestor.lane, ancestor.kind, job);
    END IF;
    job := ancestor.parent;
  END LOOP;
  IF holders IS NULL THEN
    RETURN;
  END IF;

  -- Two transfers in opposite directions would each put a child behind the other one. With the
  -- lock, the second of them sees the children of the first.
  PERFORM pg_advisory_xact_lock(key_lock_id('children in ordered lanes'));
  WITH RECURSIVE needed (id, kind, lane) AS (
    SELECT NULL::bigint, child.kind COLLATE "C", child.lane COLLATE "C"
    FROM unnest(kinds, lanes) child (kind, lane)
    UNION
    SELECT next.*
    FROM needed
    CROSS JOIN LATERAL (
      -- A job waits for the one that has begun in its ordered lane,
      (SELECT begun.id, begun.kind, begun.lane
       FROM unnest(names_of(needed.kind)) known (name)
       CROSS JOIN LATERAL (
         SELECT {state.claimed}::smallint, unnest(possible_times(complete_mark(), 'running', '', 0))
         UNION ALL
         SELECT {state.scheduled}::smallint,
           unnest(possible_times(complete_mark(), 'scheduled', known.name, 0))
         {hint.keep_subquery}) span (state, times)
       CROSS JOIN LATERAL (
         SELECT own.id, own.kind, own.lane
         FROM live own
         WHERE own.kind = known.name COLLATE "C"
           AND own.state > {state.ready} AND own.run_count > 0  -- the condition of `live_begun`
           AND own.state = span.state
           AND own.lane = needed.lane
           AND begun_key(own.state, own.visible_at, own.claimed_at)
             BETWEEN lower(span.times) AND upper(span.times)
         {hint.keep_subquery}) begun
       WHERE needed.lane > '' AND is_ordered_lane(needed.kind, needed.lane))
      UNION ALL
      -- and for its children.
      (SELECT child.id, child.kind, child.lane
       FROM live child, {hint.in_index_order}
       WHERE child.parent BETWEEN needed.id AND needed.id
       ORDER BY child.parent, child.id
       LIMIT {hint.all_rows})) next)
  SELECT needed.id INTO holder FROM needed WHERE needed.id = ANY (holders) LIMIT 1;
  IF FOUND THEN
    RAISE invalid_parameter_value USING MESSAGE = format(
      'a child could never run, because its ordered lane waits for a job in the lane of job %s, '
      'which waits for the child; use a step, or a kind without an order', holder);
  END IF;
END
$venturi_refuse_blocked_children$;
