-- Counts jobs that are about to start for the limits of their kinds, as serve_lanes does. Returns the time at which they start.
--   held   from hold_kind, in the order of `kinds`
CREATE OR REPLACE FUNCTION {schema}.count_named(ids bigint[], kinds text[], held {schema}.held_kind[], OUT at timestamptz)
LANGUAGE plpgsql VOLATILE
AS $venturi_count_named$
DECLARE
  jobs record;
  kind held_kind;
  -- An assignment costs much less than PERFORM.
  ignored text;
BEGIN
  -- The caller has the locks of the kinds, so starts are counted in the order of their times.
  at := clock_timestamp();
  FOR jobs IN
    SELECT j.kind, array_agg(j.id) AS ids, min(j.created_at) AS since FROM live j WHERE j.id = ANY (ids) GROUP BY j.kind ORDER BY j.kind
  LOOP
    kind    := held[array_position(kinds, jobs.kind)];
    ignored := list_runs(jobs.kind, jobs.ids);
    IF kind.starts IS NOT NULL THEN
      ignored := count_starts(kind.names, '', kind.rate, cardinality(jobs.ids), jobs.since, at);
    END IF;
  END LOOP;
END
$venturi_count_named$;

-- Claims jobs by their IDs, by priority and age. That reads no index entries of other jobs, so an old snapshot does not slow it.
--   leases    seconds, one for each kind
--   is_beat   also empty the outbox, and take the jobs that it names. The other workers hear of those that this one has no slot for
--   unblocked the kinds with limits in which the worker knows of no waiting job. Their jobs start if the limits have room
-- Any other job with a limit needs a search, and so does a job in a lane or a suspect. A slot stays free for it, so that no less urgent
-- job overtakes it.
-- Rows:
--   the first has only `outbox_state`, as take_news returns it
--   each claimed job has the columns of claim.sql
--   each ready job that is left has its id, kind and created_at, and
--     left_as     why, as in src/sql/code.rs
--     is_untold   its notification was not sent, so only this worker knows of it
CREATE OR REPLACE FUNCTION {schema}.claim_named(
  worker text, leases double precision[], kinds text[], room int[], want int, ids bigint[], skip bigint[], is_beat boolean,
  unblocked text[])
RETURNS TABLE (
  id bigint, run_count int, kind text, priority smallint, created_at timestamptz, visible_at timestamptz, claimed_at timestamptz,
  too_late boolean, batch_limit int, failure_count int, carry json, trace text, lane text, parent bigint, suspect boolean, payload json,
  left_as int, is_untold boolean, outbox_state text)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_claim_named$
#variable_conflict use_variable
DECLARE
  taken   record;
  job     record;
  nth     int;
  own     int;
  fits    boolean;
  tid     tid;
  tids    tid[];
  relayed bigint[];
  kept    bigint[] := '{}';
  room_of held_kind;
  held    held_kind[];
  counted bigint[];
  at      timestamptz;
BEGIN
  IF is_beat THEN
    taken        := take_news(false);
    relayed      := taken.jobs;
    outbox_state := coalesce(taken.state, 'open');
  END IF;
  RETURN NEXT;

  FOR job IN
    SELECT j.id, j.kind, j.created_at, j.losses, (s.needs = 1) IS TRUE AS is_limited,
      j.state = {state.ready_in_lane}
        -- A search knows about former names and cooldowns, and that a late job needs no start.
        OR (s.needs = 1 AND (j.lane > '' OR s.names IS NOT NULL OR s.cools_until > now() OR j.start_by < clock_timestamp())) IS TRUE AS needs_lanes
    FROM live j LEFT JOIN LATERAL (SELECT s.needs, s.paused_at, s.names, s.cools_until FROM kind_state s WHERE s.kind = j.kind OFFSET 0) s ON true
    WHERE j.id = ANY (ids || relayed) AND j.state + 0 IN ({state.ready}, {state.ready_in_lane}) AND array_position(kinds, j.kind) > 0
      AND j.priority + 0 BETWEEN 0 AND 2 AND s.paused_at IS NULL AND coalesce(s.needs, 0) <= 1
    ORDER BY j.priority, j.created_at, j.id
  LOOP
    nth     := array_position(kinds, job.kind);
    own     := place_of_room(room, nth);
    fits    := want > 0 AND room[own] > 0 AND job.id <> ALL (skip);
    left_as := CASE WHEN job.needs_lanes THEN {left.needs_lanes} WHEN job.losses > 1 OR NOT fits THEN {left.needs_search} END;
    IF job.is_limited THEN
      room_of := held[nth];
      IF left_as IS NULL AND job.kind = ANY (unblocked) AND room_of.names IS NULL THEN
        room_of := hold_kind(ARRAY[job.kind], true, job.created_at, false);
      END IF;
      IF left_as IS NOT NULL OR job.kind <> ALL (unblocked) OR least(room_of.places, room_of.starts) <= 0 THEN
        left_as   := {left.needs_lanes};
        unblocked := array_remove(unblocked, job.kind);
      END IF;
    END IF;
    IF left_as IS NULL THEN
      SELECT j.ctid INTO tid FROM live j WHERE j.id = job.id AND j.state + 0 = {state.ready} AND j.losses < 2 FOR NO KEY UPDATE SKIP LOCKED;
      fits    := FOUND;
      left_as := CASE WHEN NOT FOUND THEN {left.locked} END;
    END IF;
    IF left_as IS NULL AND job.is_limited THEN
      room_of.places := room_of.places - 1;
      room_of.starts := room_of.starts - 1;
      held[nth]      := room_of;
      counted        := counted || job.id;
    END IF;
    IF fits THEN
      want      := want - 1;
      room[own] := room[own] - 1;
      kept      := kept || job.id;
    END IF;
    IF left_as IS NULL THEN
      tids := tids || tid;
    ELSE
      id         := job.id;
      kind       := job.kind;
      created_at := CASE WHEN isfinite(job.created_at) THEN job.created_at END;
      is_untold  := fits AND (job.id = ANY (relayed)) IS TRUE;
      RETURN NEXT;
    END IF;
  END LOOP;

  IF NOT relayed <@ kept THEN
    PERFORM send_news(taken.jobs, taken.news, kept);
  END IF;
  IF tids IS NOT NULL THEN
    at := CASE WHEN counted IS NULL THEN clock_timestamp() ELSE count_named(counted, kinds, held) END;
    RETURN QUERY
    UPDATE live j SET state = {state.claimed}, claimed_by = worker, claimed_at = at,
      lane = CASE WHEN j.id = ANY (counted) THEN '' ELSE j.lane END,
      claim_expires_at = at + make_interval(secs => leases[array_position(kinds, j.kind)]),
      run_count = least(j.run_count, 2147483646) + 1
    WHERE j.ctid = ANY (tids)
    RETURNING j.id, j.run_count, j.kind, j.priority, j.created_at, j.visible_at, j.claimed_at, (j.start_by < j.claimed_at) IS TRUE,
      CASE WHEN j.failure_count > 0 THEN j.batch_limit END, j.failure_count, j.carry, j.trace, j.lane, j.parent, false,
      coalesce(j.payload, (SELECT p.body FROM payload p WHERE p.job_id = j.id)), NULL::int, NULL::boolean, NULL::text;
  END IF;
END
$venturi_claim_named$;
