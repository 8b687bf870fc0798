-- Claims by ID.
--
-- A search begins at the start of an index, where an old snapshot may keep the entries of 200,000
-- jobs that are gone. But a notification has usually announced the job. A claim for the IDs 4711
-- and 4712 reads those two rows, and next to no rows of other jobs, so neither a backlog nor an old
-- snapshot slows it. If 4712 may not simply start, the reply says why, so the worker can search.
--
-- In the names of these functions and types, "named" means announced with its ID.

-- Those of the jobs that are ready and whose kinds are not paused, the most urgent first.
CREATE OR REPLACE FUNCTION {schema}.named_jobs(ids bigint[], kinds text[])
RETURNS SETOF {schema}.named_job
LANGUAGE sql STABLE
AS $venturi_named_jobs$
  SELECT job.id, job.kind, job.priority,
    CASE WHEN job.state = {state.ready_in_lane} THEN job.lane END,
    job.created_at, job.visible_at,
    (own.needs = {needs.limits}) IS TRUE,  -- is_limited
    -- needs_search: only a search knows about suspected poison jobs, unreadable jobs, former names
    -- and the cooldown of a kind, and that a late job needs no start.
    (job.losses >= {losses.of_suspect}
      OR job.visible_at = job.unreadable_since
      OR own.names IS NOT NULL AND (own.needs = {needs.limits} OR job.lane > '')
      OR own.needs = {needs.limits} AND (
        own.cools_until > now()
        OR job.start_by < now()
        OR job.state = {state.ready} AND job.lane > '')) IS TRUE
  FROM live job
  LEFT JOIN LATERAL (
    SELECT own.needs, own.paused_at, own.names, own.cools_until
    FROM kind_state own
    WHERE own.kind = job.kind
    {hint.keep_subquery}) own ON true
  WHERE job.id = ANY (ids)
    AND job.state {hint.no_index} IN ({state.ready}, {state.ready_in_lane})
    AND job.priority {hint.no_index} BETWEEN 0 AND 2
    -- Unlike `= ANY`, this is no condition for an index.
    AND array_position(kinds, job.kind) > 0
    AND own.paused_at IS NULL
    AND coalesce(own.needs, 0) <= 1
  ORDER BY job.priority, job.created_at, job.id
$venturi_named_jobs$;

-- Locks the row of a job, if it is still as named_jobs has read it. It never waits.
CREATE OR REPLACE FUNCTION {schema}.lock_named(job {schema}.named_job, OUT tid tid)
LANGUAGE plpgsql VOLATILE
AS $venturi_lock_named$
BEGIN
  SELECT stored.ctid INTO tid
  FROM live stored
  WHERE stored.id = job.id
    AND stored.losses < {losses.of_suspect}
    AND CASE stored.state
      WHEN {state.ready} THEN job.lane IS NULL
      WHEN {state.ready_in_lane} THEN (stored.lane, stored.created_at) = (job.lane, job.created_at)
    END
  FOR NO KEY UPDATE SKIP LOCKED;

  -- An enqueue that holds the row is asked to leave it alone next time.
  IF NOT FOUND THEN
    PERFORM lock_or_want(stored.id)
    FROM live stored
    WHERE stored.id = job.id AND may_be_held(stored.id, stored.dedup_key);
  END IF;
END
$venturi_lock_named$;

-- Chooses and locks the announced jobs that may start, and counts them for their limits. The
-- parameters are those of claim_named. A slot stays free for a job that needs a search, so that no
-- less urgent one overtakes it.
--   takes_lanes  false: claim no job in a lane
-- Returns
--   tids, at   the jobs to start, and when they do
--   counted    those of them whose kinds have limits
--   kept       the jobs of which no other worker has to hear
--   left_jobs  the ready jobs that don't start, each with its entry in `reasons`
CREATE OR REPLACE FUNCTION {schema}.choose_named(
  ids bigint[], kinds text[], room int[], want int, skip bigint[], unblocked text[],
  takes_lanes boolean,
  OUT tids tid[], OUT at timestamptz, OUT counted bigint[], OUT kept bigint[],
  OUT left_jobs {schema}.named_job[], OUT reasons int[])
LANGUAGE plpgsql VOLATILE
AS $venturi_choose_named$
DECLARE
  job      named_job;
  nth      int;
  own      int;
  has_slot boolean;
  left_as  int;
  tid      tid;
  kind     held_kind;
  held     held_kind[];
  lane     record;
  lacking  boolean[];  -- for each kind, `lacks_lanes` of enter_lane
  is_tidy  boolean;
  in_lanes named_job[];
  rates    rate[];
  -- An assignment costs much less than PERFORM.
  ignored  text;
BEGIN
  kept := '{}';
  FOR job IN SELECT * FROM named_jobs(ids, kinds) LOOP
    nth      := array_position(kinds, job.kind);
    own      := place_of_room(room, nth);
    has_slot := want > 0 AND room[own] > 0 AND job.id <> ALL (skip);
    left_as  := CASE
      WHEN job.lane IS NOT NULL AND NOT takes_lanes THEN {left.needs_lanes}
      WHEN has_slot AND NOT job.needs_search THEN NULL
      WHEN job.lane IS NOT NULL OR job.is_limited THEN {left.needs_lanes}
      ELSE {left.needs_search}
    END;

    -- The job has to get past the limits of its kind, the rules of its lane, and the row lock.
    IF left_as IS NULL AND job.is_limited THEN
      kind    := coalesce(
        held[nth], room_for_named(job, is_unblocked => job.kind = ANY (unblocked)));
      left_as := CASE
        WHEN least(kind.permits, kind.starts) <= 0
          OR kind.key IS NOT NULL AND job.kind <> ALL (unblocked) THEN {left.needs_lanes}
      END;
      held[nth] := kind;
    END IF;
    IF left_as IS NULL AND job.lane IS NOT NULL THEN
      is_tidy      := coalesce(is_tidy, has_few_dead_rows());
      lane         := enter_lane(job, in_lanes, is_tidy, lacking[nth]);
      left_as      := lane.left_as;
      lacking[nth] := lane.lacks_lanes;
    END IF;
    IF left_as IS NULL THEN
      tid     := lock_named(job);
      left_as := CASE WHEN tid IS NULL THEN {left.locked} END;
    END IF;

    IF left_as = {left.queued_in_lane} THEN
      kept := kept || job.id;
    ELSIF has_slot AND left_as IS DISTINCT FROM {left.locked} THEN
      kept      := kept || job.id;
      want      := want - 1;
      room[own] := room[own] - 1;
    END IF;
    IF left_as IS NOT NULL THEN
      left_jobs := left_jobs || job;
      reasons   := reasons || left_as;
      IF left_as = {left.needs_lanes} THEN
        unblocked := array_remove(unblocked, job.kind);
      END IF;
      CONTINUE;
    END IF;

    -- The job starts.
    tids := tids || tid;
    IF job.is_limited THEN
      kind.permits := kind.permits - 1;
      kind.starts  := kind.starts - 1;
      held[nth]   := kind;
      counted     := counted || job.id;
    END IF;
    IF job.lane IS NOT NULL THEN
      in_lanes := in_lanes || job;
      rates    := array_append(rates, lane.rate);
    END IF;
  END LOOP;

  at := CASE WHEN counted IS NULL THEN clock_timestamp() ELSE count_named(counted, kinds, held) END;
  IF in_lanes IS NOT NULL THEN
    ignored := start_in_lanes(in_lanes, rates, tids, at);
  END IF;
END
$venturi_choose_named$;

-- Claims jobs by their IDs, by priority and age.
--   leases         seconds, one for each kind
--   room           the worker's capacity for each kind, as place_of_room reads it
--   is_beat        also empty the outbox, and take the jobs that it announces. The other workers
--                  hear of those that this one has no slot for
--   unblocked      the kinds with limits in which the worker knows of no waiting job
--   first_changes  NULL: claim no job in a lane. Its elements are not used
-- Rows:
--   the first has only `outbox_state`, as take_notifications returns it
--   each claimed job has the columns of src/worker/queries/claim.sql
--   each ready job that is left has its id, kind and created_at, and
--     left_as     why, as in src/sql/code.rs
--     is_untold   its notification was not sent, so only this worker knows of it
CREATE OR REPLACE FUNCTION {schema}.claim_named(
  worker text, leases double precision[], kinds text[], room int[], want int, ids bigint[],
  skip bigint[], is_beat boolean, unblocked text[], first_changes bigint[])
RETURNS TABLE (
  id bigint, run_count int, kind text, priority smallint, created_at timestamptz,
  visible_at timestamptz, claimed_at timestamptz, too_late boolean, batch_limit int,
  failure_count int, carry json, trace text, lane text, parent bigint, suspect boolean,
  payload json, left_as int, is_untold boolean, outbox_state text)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_claim_named$
#variable_conflict use_variable
DECLARE
  taken   record;
  relayed bigint[];
  choice  record;
  job     named_job;
BEGIN
  IF is_beat THEN
    taken        := take_notifications(opens => false);
    relayed      := taken.jobs;
    outbox_state := coalesce(taken.state, 'open');
  END IF;
  RETURN NEXT;

  choice := choose_named(
    ids || relayed, kinds, room, want, skip, unblocked, takes_lanes => first_changes IS NOT NULL);
  IF NOT relayed <@ choice.kept THEN
    PERFORM send_notifications(taken.jobs, taken.notifications, choice.kept);
  END IF;

  FOR nth IN 1 .. coalesce(cardinality(choice.left_jobs), 0) LOOP
    job        := choice.left_jobs[nth];
    id         := job.id;
    kind       := job.kind;
    created_at := CASE WHEN isfinite(job.created_at) THEN job.created_at END;
    left_as    := choice.reasons[nth];
    is_untold  := (job.id = ANY (choice.kept) AND job.id = ANY (relayed)) IS TRUE;
    RETURN NEXT;
  END LOOP;

  IF choice.tids IS NOT NULL THEN
    RETURN QUERY
    UPDATE live run
    SET state = {state.claimed},
      claimed_by = worker,
      claimed_at = choice.at,
      claim_expires_at = choice.at + make_interval(secs => leases[array_position(kinds, run.kind)]),
      -- A count that was written by hand must not overflow, and so fail the whole claim.
      run_count = least(run.run_count, 2147483646) + 1,
      -- An empty lane lets `in_all` count it.
      lane = coalesce(run.lane, CASE WHEN run.id = ANY (choice.counted) THEN '' END)
    WHERE run.ctid = ANY (choice.tids)
    RETURNING run.id, run.run_count, run.kind, run.priority, run.created_at, run.visible_at,
      run.claimed_at,
      (run.start_by < run.claimed_at) IS TRUE,  -- too_late
      run.batch_limit,
      run.failure_count, run.carry, run.trace, run.lane, run.parent,
      false,  -- suspect
      coalesce(run.payload, (SELECT large.body FROM payload large WHERE large.job_id = run.id)),
      NULL::int, NULL::boolean, NULL::text;  -- left_as, is_untold, outbox_state
  END IF;
END
$venturi_claim_named$;
