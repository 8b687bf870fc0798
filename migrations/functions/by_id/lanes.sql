-- The rules of a lane, in a claim by ID.
--
-- Most lanes are empty when a job arrives, and a search through all lanes would be wasted on it. So
-- an announced job starts at once if its lane has capacity, and no job is ahead of it. Say the lane
-- `acme` may run 2 jobs, and runs 1. The new job 4711 starts, unless job 4700 still waits there.
--
-- As in a search, the claim locks the lane first, and counts in a later statement. Otherwise two
-- workers could each count 1 running job, and each start another.

-- Tries to lock the lane of a job, and finds out if the job may start.
--   starting     the jobs in lanes that this claim has chosen so far
--   is_tidy      few rows are dead
--   lacks_lanes  some job of the kind lacks its lane. NULL: this claim has not looked yet
--   left_as      why it may not, as in src/sql/code.rs
--   rate         the rate of the lane
CREATE OR REPLACE FUNCTION {schema}.enter_lane(
  job {schema}.named_job, starting {schema}.named_job[], is_tidy boolean,
  INOUT lacks_lanes boolean, OUT left_as int, OUT rate {schema}.rate)
LANGUAGE plpgsql VOLATILE
AS $venturi_enter_lane$
DECLARE
  -- Even without an old snapshot, an index returns the entries of the last few jobs.
  most_ended CONSTANT int := 5;
  entries    CONSTANT bigint := lane_entries_read();
  other      named_job;
  beside     bigint[] := '{}';
  checked    record;
BEGIN
  IF NOT lock_lane(job.kind, NULL, job.lane) THEN
    -- The lock usually ends with the next commit. If it lasts, a search knows how to back off.
    left_as := CASE
      WHEN job.visible_at BETWEEN now() - interval '0.1 s' AND now() THEN {left.lane_locked}
      ELSE {left.needs_lanes}
    END;
    RETURN;
  END IF;
  FOREACH other IN ARRAY coalesce(starting, '{}') LOOP
    IF other.lane = job.lane AND (other.kind = job.kind OR job.lane ^@ '/') THEN
      beside := beside || other.id;
    END IF;
  END LOOP;
  checked     := check_lane(job, beside, is_tidy, clock_timestamp(), lacks_lanes);
  lacks_lanes := checked.lacks_lanes;
  left_as     := checked.left_as;
  rate        := checked.rate;
  IF left_as IS NULL AND lane_entries_read() - entries > checked.rows_read + most_ended THEN
    PERFORM store_bound(job, checked.running_since, checked.rules_hash);
  END IF;
  IF (checked.known).at > clock_timestamp() THEN
    PERFORM replace_future_mark(checked.known);
  END IF;
END
$venturi_enter_lane$;

-- Checks the rules of a locked lane. It is STABLE, so all its reads share one snapshot, and it
-- misses no job that changes its state meanwhile.
--   beside                     the jobs that this claim starts in the same lane
--   running_since, rules_hash  as a new turn would have them
--   rows_read                  how many current turns and jobs it has read, in the usual case
--   known                      the mark, if it has needed one
CREATE OR REPLACE FUNCTION {schema}.check_lane(
  job {schema}.named_job, beside bigint[], is_tidy boolean, at timestamptz,
  INOUT lacks_lanes boolean, OUT left_as int, OUT rate {schema}.rate,
  OUT running_since timestamptz, OUT rules_hash bigint, OUT rows_read int,
  OUT known {schema}.mark)
LANGUAGE plpgsql STABLE
AS $venturi_check_lane$
DECLARE
  names        CONSTANT text[] := ARRAY[job.kind];
  rule         record;
  own          record;
  claims       timestamptz[] := '{}';
  run_times    tstzmultirange := '{[-infinity,infinity]}';
  has_capacity boolean;
  is_quiet     boolean := true;
  is_queued    boolean := false;
BEGIN
  SELECT limited.*, cooldown.cools_until INTO rule
  FROM rules_of_lane(names, job.lane) limited
  LEFT JOIN lane cooldown
    ON cooldown.kind = CASE WHEN job.lane ^@ '/' THEN '' ELSE job.kind END
    AND cooldown.lane = job.lane;
  rate          := rule.rate;
  rules_hash    := hash_of_rules(names, rule.ordered);
  running_since := '-infinity';
  rows_read     := 0;

  FOR own IN SELECT * FROM turns_in_lane(job.kind, job.lane) LOOP
    -- In a shared lane, finding its kind reads a turn once more.
    rows_read := rows_read + 2;
    -- A later bound is from before the clock was set back. It would hide this job from counts.
    is_quiet  := is_quiet AND own.since IS NULL AND own.running_since <= at;
    IF (own.kind, own.priority) = (job.kind, job.priority) AND own.since <= job.created_at THEN
      is_queued := coalesce(own.due > at, true);
    END IF;
    IF own.rules_hash IS NOT DISTINCT FROM rules_hash THEN
      running_since := greatest(running_since, own.running_since);
    END IF;
  END LOOP;

  -- While few rows are dead, the mark would cost more than it saves. But not in a lane that is so
  -- busy that it has a turn, nor in an ordered one, which also reads other jobs of its kind.
  IF rule.ordered THEN
    known := complete_mark();
  ELSIF NOT is_tidy OR rows_read > 0 THEN
    known := current_mark();
  END IF;
  IF NOT is_tidy AND known.pages_left IS NULL AND rule.most IS NOT NULL THEN
    run_times := possible_times(known, 'running', '', 0);
  END IF;
  -- The job itself, and those beside it.
  rows_read := rows_read + 1 + cardinality(beside);

  has_capacity := (rule.cools_until > at) IS NOT TRUE;
  IF has_capacity AND rule.most IS NOT NULL THEN
    SELECT runs.claims INTO claims
    FROM runs_in_lane(names, job.lane, running_since, run_times) runs;
    has_capacity := cardinality(claims) + cardinality(beside) < rule.most;
    rows_read    := rows_read + cardinality(claims);
  END IF;
  IF has_capacity AND rate.starts IS NOT NULL THEN
    has_capacity :=
      cardinality(beside) < (room_in_rate(names, job.lane, rate, job.created_at, at)).room;
  END IF;

  -- A search finds out whether a job that lacks its lane is ahead.
  IF rule.ordered AND has_capacity AND is_quiet AND lacks_lanes IS NULL THEN
    SELECT least(missing.created_at, missing.due_at) < 'infinity' INTO lacks_lanes
    FROM first_missing_lanes(known, names) missing;
  END IF;

  left_as := CASE
    WHEN NOT has_capacity AND is_queued THEN {left.queued_in_lane}
    WHEN NOT has_capacity OR NOT is_quiet OR lacks_lanes THEN {left.needs_lanes}
    -- Without limits it is NULL, which would not spare the call.
    WHEN rule.ordered IS TRUE AND is_next_in_order(known, job, rule.stops, running_since, at)
      THEN NULL
    WHEN rule.ordered OR NOT is_first_in_lane(known, job, beside) THEN {left.needs_lanes}
  END;
  IF rule.most IS NOT NULL THEN
    running_since := least(claims[1], at);
  END IF;
END
$venturi_check_lane$;

-- True if a lane without an order has no more urgent ready job, and no older one of that priority.
-- The turns of the lane cover no job. So each has a change, which says how far back to read.
--   known  NULL: read the lane from its beginning
CREATE OR REPLACE FUNCTION {schema}.is_first_in_lane(
  known {schema}.mark, job {schema}.named_job, beside bigint[]) RETURNS boolean
LANGUAGE plpgsql STABLE
AS $venturi_is_first_in_lane$
DECLARE
  priorities smallint[] := ('{0,1,2}'::smallint[])[:job.priority + 1];
  since      timestamptz := '-infinity';
BEGIN
  IF bounds_changes(known, ARRAY[job.kind]) THEN
    SELECT array_agg(level.priority), min(change.since) INTO priorities, since
    FROM (SELECT unnest(priorities)) level (priority),
      xid_ranges(known, 'change', job.kind, level.priority) span,
      LATERAL (
        SELECT change.since
        FROM lane_change change
        WHERE change.kind = job.kind AND change.priority = level.priority
          AND change.xid BETWEEN span.first_xid AND span.last_xid
          AND change.lane = job.lane
        {hint.keep_subquery}) change;
  END IF;

  -- One scan for each priority. With `= ANY`, the server may read the lanes of the whole kind.
  PERFORM
  FROM (SELECT unnest(priorities)) level (priority)
  CROSS JOIN LATERAL (
    SELECT
    FROM live other
    WHERE other.state = {state.ready_in_lane}
      AND other.kind = job.kind
      AND other.priority = level.priority
      AND other.lane = job.lane
      AND other.created_at >= since
      AND other.id <> ALL (beside)
      -- IS TRUE hides this condition from the indexes.
      AND ((other.priority, other.created_at, other.id)
        < (job.priority, job.created_at, job.id)) IS TRUE
    ORDER BY other.created_at, other.id
    LIMIT 1) other
  LIMIT 1;
  RETURN NOT FOUND;
END
$venturi_is_first_in_lane$;

-- True if a job is the next of an ordered lane whose turns cover no job. Each ready job of such a
-- lane has a change, so the changes say how far back to read.
CREATE OR REPLACE FUNCTION {schema}.is_next_in_order(
  known {schema}.mark, job {schema}.named_job, stops boolean, running_since timestamptz,
  at timestamptz) RETURNS boolean
LANGUAGE plpgsql STABLE
AS $venturi_is_next_in_order$
DECLARE
  names  CONSTANT text[] := ARRAY[job.kind];
  oldest CONSTANT timestamptz := changed_since(known, names, job.lane);
BEGIN
  -- A delayed job may be due before its transaction commits.
  RETURN (next_in_order(known, names, job.lane, stops, oldest)).id IS NOT DISTINCT FROM job.id
    AND (overdue_in_lane(known, names, job.lane, running_since - interval '10 s', at, most => 1)).id
      IS NULL;
END
$venturi_is_next_in_order$;

-- How many entries of turns and of jobs in lanes this session has read lately.
CREATE OR REPLACE FUNCTION {schema}.lane_entries_read() RETURNS bigint
LANGUAGE plpgsql VOLATILE
AS $venturi_lane_entries_read$
BEGIN
  RETURN pg_stat_get_xact_tuples_returned('turn_pkey'::regclass)
    + pg_stat_get_xact_tuples_returned('live_lanes'::regclass)
    + pg_stat_get_xact_tuples_returned('live_begun'::regclass)
    + pg_stat_get_xact_tuples_returned('live_shared'::regclass);
END
$venturi_lane_entries_read$;

-- Gives a locked lane in which no job waits a turn without jobs. Its bound lets later counts step
-- over the runs that have ended, whose rows an old snapshot keeps. And check_lane reads a lane that
-- has a turn with the mark.
CREATE OR REPLACE FUNCTION {schema}.store_bound(
  job {schema}.named_job, running_since timestamptz, rules_hash bigint) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_store_bound$
#variable_conflict use_variable
DECLARE
  old record;
BEGIN
  -- In a shared lane, the turn of any kind will do. Each further one would have to be read, too.
  SELECT own.tid, own.kind, own.priority INTO old
  FROM turns_in_lane(job.kind, job.lane) own
  WHERE (own.kind, own.priority) = (job.kind, job.priority)
    OR own.kind <> job.kind AND own.rules_hash IS NULL AND rules_hash IS NULL
  ORDER BY own.running_since DESC
  LIMIT 1;
  DELETE FROM turn own WHERE own.ctid = old.tid;
  INSERT INTO turn (lane, kind, priority, checked_at, running_since, rules_hash, misses)
  VALUES (job.lane, coalesce(old.kind, job.kind), coalesce(old.priority, job.priority),
          clock_timestamp(), running_since, rules_hash, 0);
END
$venturi_store_bound$;

-- Counts the starts of jobs for the rates of their lanes, and deletes the changes that cover no
-- other job. A change that stays only costs a later search some time.
--   tids   the locked rows of all jobs that start
CREATE OR REPLACE FUNCTION {schema}.start_in_lanes(
  jobs {schema}.named_job[], rates {schema}.rate[], tids tid[], at timestamptz) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_start_in_lanes$
#variable_conflict use_variable
DECLARE
  -- A job's row has the xid of its change, or a slightly higher one after a savepoint.
  xids_back CONSTANT int := 100;
  job       named_job;
  -- An assignment costs much less than PERFORM.
  ignored   text;
BEGIN
  FOR nth IN 1 .. cardinality(jobs) LOOP
    CONTINUE WHEN (rates[nth]).starts IS NULL;
    job     := jobs[nth];
    ignored := count_starts(
      ARRAY[job.kind], job.lane, rates[nth], jobs => 1, since => job.created_at, at => at);
  END LOOP;

  DELETE FROM lane_change taken
  WHERE taken.ctid = ANY (ARRAY(
    SELECT change.ctid
    FROM live run
    CROSS JOIN LATERAL (
      SELECT change.ctid, change.since
      FROM lane_change change
      WHERE change.kind = run.kind AND change.priority = run.priority AND change.lane = run.lane
        AND change.xid >= txid_current() - age(run.xmin) - xids_back
        AND change.xid <= txid_current() - age(run.xmin)
        AND NOT change.sweeps
      {hint.keep_subquery}) change
    WHERE run.ctid = ANY (tids)
      AND run.state {hint.no_index} = {state.ready_in_lane}
      AND NOT EXISTS (
        SELECT FROM live other
        WHERE other.state = {state.ready_in_lane}
          AND other.kind = run.kind AND other.priority = run.priority AND other.lane = run.lane
          AND other.created_at >= change.since
          AND other.ctid <> ALL (tids)
        {hint.keep_subquery})));
END
$venturi_start_in_lanes$;
