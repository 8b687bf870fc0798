-- A claim for kinds with and without lanes. Its cost depends on the jobs that it takes and on the changes since the last one.

-- Where the next claim can begin to read. The indexes begin with deleted rows, for as long as an old snapshot may need them.
-- No change can hide behind the cursor, because `before` has the transactions that the survey may have missed. A turn or a job
-- can. So the worker makes a claim without the cursor from time to time.
CREATE OR REPLACE FUNCTION {schema}.advance_cursor(
  INOUT reached {schema}.claim_cursor, places int, queues {schema}.claim_queue[], before txid_snapshot, at timestamptz)
LANGUAGE plpgsql VOLATILE
AS $venturi_advance_cursor$
DECLARE
  open    CONSTANT bigint[] := ARRAY(SELECT txid_snapshot_xip(before) LIMIT 4);
  horizon CONSTANT bigint := least(open[4], txid_snapshot_xmax(before), txid_current_if_assigned());
  -- Most transactions commit within this time.
  recent  CONSTANT double precision := date_part('epoch', at) - 0.05;
  changes bigint[]           := array_fill(horizon, ARRAY[places]);
  turns   double precision[] := array_fill(recent, ARRAY[places]);
  jobs    double precision[] := turns;
  queue   claim_queue;
BEGIN
  FOREACH queue IN ARRAY queues LOOP
    changes[queue.place] := least(horizon, queue.first_change);
    turns[queue.place]   := least(recent, date_part('epoch', queue.first_turn));
    jobs[queue.place]    := least(recent, date_part('epoch', queue.first_job));
  END LOOP;
  reached := (changes, open[:3], turns, jobs, reached.laneless, reached.old_ages, reached.old_turns, reached.unpaid);
END
$venturi_advance_cursor$;

-- Locks the lanes that have changed, in all queues. Each queue gets a few, so the locks and the time stay limited.
--   quotas   returned as given. A claim that waits for the upgrade from version 31 goes on with its old body, which reads them
CREATE OR REPLACE FUNCTION {schema}.take_all_changes(
  queues {schema}.claim_queue[], INOUT quotas int[], INOUT lanes {schema}.held_lane[], OUT has_taken boolean, OUT wakes text[])
LANGUAGE plpgsql VOLATILE
AS $venturi_take_all_changes$
DECLARE
  queue   claim_queue;
  changes record;
  most    int;
BEGIN
  has_taken := false;
  FOREACH queue IN ARRAY queues LOOP
    CONTINUE WHEN queue.first_change IS NULL;
    -- The second pass takes what a sweep has stored.
    FOR pass IN 1 .. 2 LOOP
      most      := greatest(100 - cardinality(lanes) / 3, 2);
      changes   := take_changes(queue, most);
      lanes     := lanes || changes.lanes;
      has_taken := has_taken OR coalesce(changes.lanes, changes.sweeps) IS NOT NULL;
      EXIT WHEN changes.sweeps IS NULL;
      PERFORM sweep_lanes(unnest(changes.sweeps), greatest(most / cardinality(changes.sweeps), 1));
    END LOOP;
    IF queue.kind = '' THEN
      -- Any kind may wait in a shared lane that this claim did not get.
      wakes := ARRAY(SELECT '*' FROM changes_behind('', queue.priority, queue.first_change, NULL) LIMIT 1);
    END IF;
  END LOOP;
  IF lanes <> '{}' THEN
    lanes := changes_that_matter(lanes);
  END IF;
END
$venturi_take_all_changes$;

-- The work that a short claim has left behind.
--   has_rest   there are changes, or jobs that may start
--   free_at    when a rate allows the next start, or a lane is tried again
CREATE OR REPLACE FUNCTION {schema}.look_ahead(
  claim {schema}.claim_request, queues {schema}.claim_queue[], room int[], kinds {schema}.held_kind[], taken {schema}.claim_offer[],
  at timestamptz, OUT has_rest boolean, OUT free_at timestamptz)
LANGUAGE plpgsql VOLATILE
AS $venturi_look_ahead$
DECLARE
  queue claim_queue;
  kind  held_kind;
  jobs  int;
  opens timestamptz;
BEGIN
  has_rest := false;
  FOREACH queue IN ARRAY queues LOOP
    has_rest := has_rest OR queue.first_change IS NOT NULL;
    -- A job that has come during this claim will be announced. Otherwise a steady stream would never let the searches end.
    CONTINUE WHEN queue.first_turn IS NULL AND (queue.first_job NOT BETWEEN statement_timestamp() AND clock_timestamp()) IS NOT TRUE;
    kind := kinds[(queue.place + 2) / 3];
    jobs := (SELECT count(*) FROM unnest(taken) t
             WHERE place_of_room(claim.room, (t.place + 2) / 3) = place_of_room(claim.room, (queue.place + 2) / 3));
    IF least(room[queue.place], kind.places) <= jobs THEN
      free_at := least(free_at, kind.free_at);
    ELSE
      opens    := CASE WHEN kind.starts IS NOT NULL THEN (room_in_rate(kind.names, '', kind.rate, at, at)).free_at END;
      has_rest := has_rest OR opens IS NULL AND queue.age IS NOT NULL;
      -- Without an age, the turn was not due at the survey. It may be by now.
      free_at  := least(free_at, greatest(opens, CASE WHEN queue.age IS NULL OR opens IS NULL AND queue.first_turn > at THEN queue.first_turn END));
    END IF;
  END LOOP;
END
$venturi_look_ahead$;

-- Chooses and locks the jobs that a worker may start now, and moves the turns of their lanes. The caller has to claim them.
--   vacated   the lanes of take_vacated
-- Returns
--   at        when the jobs start
--   more      another claim should follow at once
--   busy      other transactions hold what this claim has left
--   free_in   seconds until a claim may find more
--   limited   some of the kinds have limits
--   served    it has met work in kinds with lanes or limits
--   wakes     kinds whose workers should hear of new turns
--   took      seconds of the search, if deleted rows have made it slow
--   backlog   where the next claim can go on, if all work is in the lanes of one queue.
-- Locks: advisory, on the kinds and lanes that it checks, and the rows of the offered jobs, to the end of the transaction.
CREATE OR REPLACE FUNCTION {schema}.choose_by_turns(
  claim {schema}.claim_request, favour {schema}.claim_favour, vacated {schema}.held_lane[], INOUT reached {schema}.claim_cursor,
  OUT tids tid[], OUT at timestamptz, OUT more boolean, OUT busy boolean, OUT free_in double precision, OUT limited boolean,
  OUT served boolean, OUT wakes text[], OUT took double precision, OUT backlog {schema}.lane_backlog)
LANGUAGE plpgsql VOLATILE
AS $venturi_choose_by_turns$
DECLARE
  before  CONSTANT txid_snapshot := txid_current_snapshot();
  settles CONSTANT boolean := txid_current_if_assigned() IS NOT NULL;
  began   timestamptz;
  survey  record;
  changed record;
  round   record;
  opened  record;
  result  record;
  queue   claim_queue;
  visits  lane_visit[];
  jobs    int;
BEGIN
  IF claim.suspect THEN
    reached := recall_passed_lanes(reached, claim);
  END IF;
  began  := clock_timestamp();
  survey := survey_queues(claim, reached, began);
  took   := date_part('epoch', clock_timestamp() - began);
  IF reached.changes IS NOT NULL OR took > 0.0002 + 0.00005 * cardinality(claim.kinds) THEN
    reached := advance_cursor(reached, cardinality(survey.room), survey.queues, before, began);
  ELSE
    took := NULL;
  END IF;
  changed := take_all_changes(survey.queues, survey.room, vacated);
  limited := survey.limited;
  wakes   := CASE WHEN settles AND survey.has_kin THEN '{*}' ELSE changed.wakes END;
  served  := survey.in_lanes;
  busy    := false;
  more    := false;
  -- Even after a full claim, because the next ones may not go through lanes.
  IF survey.opens_at IS NOT NULL THEN
    free_in := date_part('epoch', survey.opens_at) - date_part('epoch', began);
  END IF;

  IF survey.queues = '{}' AND changed.lanes = '{}' THEN
    tids := '{}';
    at   := began;
    RETURN;
  END IF;

  queue := CASE WHEN changed.lanes = '{}' THEN only_queue(survey.queues) END;
  IF queue.first_job IS NULL AND survey.room[queue.place] > 0 THEN
    at   := clock_timestamp();
    jobs := least(survey.room[queue.place], 100);
    tids := serve_short_round(claim, queue, jobs, surveyed_at => began, at => at);
    IF tids IS NULL THEN
      backlog := (queue.place, limited, date_part('epoch', began), date_part('epoch', queue.first_turn), NULL);
      round   := serve_round(claim, backlog, '{}', jobs, at);
      tids    := round.tids;
      backlog := CASE WHEN cardinality(tids) = claim.want AND cardinality(survey.queues) = 1 AND queue.first_change IS NULL
                        AND survey.has_kin IS NOT TRUE THEN round.backlog END;
    END IF;
    -- Only a worker that has got this time lets its next claims begin at the cursor.
    took    := coalesce(took, CASE WHEN backlog.place > 0 THEN 0 END);
  ELSIF survey.room[queue.place] = claim.want THEN
    tids := serve_laneless(claim, queue);
    at   := clock_timestamp();
  END IF;
  IF tids IS NOT NULL THEN
    more := cardinality(tids) < claim.want;
    RETURN;
  END IF;

  IF cardinality(survey.queues) > 1 THEN
    reached := find_old_lanes(reached, survey.queues, claim.want, began);
  END IF;
  IF claim.floor > 0 THEN
    changed.lanes := changed.lanes || take_lanes_with_kept_places(claim, survey.queues, began);
  END IF;
  opened  := open_queues(claim, favour, survey.queues, reached, began, survey.room, changed.lanes);
  visits  := CASE WHEN opened.lanes <> '{}' THEN visit_lanes(opened.lanes, claim.kinds, reached, clock_timestamp()) END || opened.visits;
  result  := serve_lanes(claim, favour, visits, opened.quotas, opened.crowded, opened.holds_kind, opened.kinds, reached);

  reached := result.reached;
  tids    := result.tids;
  at      := result.at;
  wakes   := wakes || result.wakes;
  served  := served OR result.moved;
  IF cardinality(tids) < claim.want THEN
    IF cardinality(survey.queues) > 1 THEN
      -- Slots that stay free don't pay for find_old_lanes, except for the first one.
      reached.unpaid := reached.unpaid + 10 * greatest(least(claim.want, 50) - greatest(cardinality(tids), 1), 0);
    END IF;
    more := result.moved OR tids <> '{}' OR changed.has_taken;
    IF more THEN
      claim.skip := claim.skip || result.ids;
      survey     := survey_queues(claim, reached, at);
    END IF;
    SELECT a.has_rest AND more, a.has_rest AND NOT more,
      date_part('epoch', least(a.free_at, survey.opens_at)) - date_part('epoch', clock_timestamp())
    INTO more, busy, free_in
    FROM look_ahead(claim, survey.queues, survey.room, result.kinds, result.taken, at) a;
  END IF;
END
$venturi_choose_by_turns$;

-- Takes jobs from the visited lanes, and stores what follows from that: starts, turns and the cursor.
CREATE OR REPLACE FUNCTION {schema}.serve_lanes(
  claim {schema}.claim_request, favour {schema}.claim_favour, visits {schema}.lane_visit[], quotas int[], crowded timestamptz[],
  holds_kind boolean, INOUT kinds {schema}.held_kind[], INOUT reached {schema}.claim_cursor,
  OUT taken {schema}.claim_offer[], OUT ids bigint[], OUT tids tid[], OUT at timestamptz, OUT moved boolean, OUT wakes text[])
LANGUAGE plpgsql VOLATILE
AS $venturi_serve_lanes$
DECLARE
  offered   record;
  accepted  record;
  stored    record;
  job       claim_offer;
  scopes    bigint[] := '{}';
  served    int[];
  has_rates boolean;
BEGIN
  ids   := '{}';
  tids  := '{}';
  moved := false;
  at    := clock_timestamp();
  IF visits[1] IS NULL THEN
    RETURN;
  END IF;
  offered  := offer_jobs(claim, favour, visits, quotas, crowded, at);
  accepted := accept_offers(claim, coalesce(offered.offers, '{}'), holds_kind, kinds);
  kinds    := accepted.kinds;
  taken    := coalesce(accepted.taken, '{}');
  IF taken <> '{}' THEN
    PERFORM list_runs(t.kind, array_agg(t.id))
    FROM (SELECT claim.kinds[(t.place + 2) / 3] COLLATE "C", t.id FROM unnest(taken) t) t (kind, id)
    GROUP BY t.kind ORDER BY t.kind;
  END IF;
  -- After the last lock, so that starts are counted in the order of their times.
  at := clock_timestamp();
  FOREACH job IN ARRAY taken LOOP
    ids       := array_append(ids, job.id);
    tids      := array_append(tids, job.tid);
    scopes    := array_append(scopes, job.scope);
    served    := array_append(served, job.visit);
    has_rates := has_rates OR coalesce(job.starts, (kinds[(job.place + 2) / 3]).starts) IS NOT NULL;
    IF job.scope IS NULL AND (visits[job.visit]).lane = '' THEN
      reached.laneless[job.place] := date_part('epoch', at);
    END IF;
  END LOOP;
  IF has_rates THEN
    PERFORM pay_rates(taken, visits, kinds, at);
  END IF;
  -- The visits with locks come first.
  IF (visits[1]).scope IS NOT NULL THEN
    stored := store_turns(visits, ids, scopes, served, offered.missed, NOT claim.suspect, at);
    moved  := stored.moved;
    wakes  := stored.wakes;
    IF reached.turns IS NOT NULL AND stored.earliest IS NOT NULL THEN
      reached.turns := ARRAY(SELECT least(unnest(reached.turns), date_part('epoch', stored.earliest)));
    END IF;
  END IF;
END
$venturi_serve_lanes$;

-- Claims jobs for a worker. The first row has what choose_by_turns returns, and as `run_count` the number of jobs. Each other one has a job.
--   leases     seconds, one for each kind
--   start      `reached` of the last claim: its cursor, and after two slashes perhaps its backlog.
--   bounded    begin to read there
--   vacated_*  the kinds and lanes of jobs that this statement has ended without a change
--   survey_lasts  seconds after a survey in which it may go on with the backlog.
--   is_ahead   the jobs are fetched ahead of free slots, as fetch_ahead.sql says
-- The function writes the claims itself, because the snapshot of its caller may be too old for a job. Jobs without a lane get an empty
-- one, which counts them while they run.
CREATE OR REPLACE FUNCTION {schema}.claim_by_turns(
  worker text, leases double precision[], claim {schema}.claim_request, start text, bounded boolean, vacated_kinds text[], vacated_lanes text[],
  survey_lasts double precision, favour {schema}.claim_favour, is_ahead boolean)
RETURNS SETOF {schema}.claim_row
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_claim_by_turns$
#variable_conflict use_variable
DECLARE
  backlog CONSTANT lane_backlog := nullif(split_part(start, '/', 3), '')::lane_backlog;
  vacated CONSTANT held_lane[] :=
    CASE WHEN vacated_lanes IS NULL THEN '{}' ELSE take_vacated_beside(backlog, vacated_kinds, vacated_lanes) END;
  known   claim_cursor;
  choice  record;
  seen    claim_row;
  tids    tid[];
  at      timestamptz := clock_timestamp();
BEGIN
  IF bounded AND may_go_on(claim, backlog, survey_lasts, at) THEN
    choice := serve_round(claim, backlog, vacated, claim.want, at);
    tids   := choice.tids;
  END IF;
  IF tids IS NOT NULL THEN
    seen.more    := cardinality(tids) < claim.want;
    seen.busy    := false;
    seen.limited := backlog.limited;
    seen.served  := true;
    seen.reached := split_part(start, '/', 1) || '//' || choice.backlog::text;
  ELSE
    known := split_part(start, '/', 1)::claim_cursor;
    -- After a move or a failover, the cursor may have the higher transaction IDs of another server.
    IF NOT bounded OR txid_snapshot_xmax(txid_current_snapshot()) < ANY (known.changes) THEN
      known := (NULL, NULL, NULL, NULL, known.laneless, known.old_ages, known.old_turns, known.unpaid);
    END IF;
    choice       := choose_by_turns(claim, favour, vacated, known);
    tids         := choice.tids;
    at           := choice.at;
    seen.more    := choice.more;
    seen.busy    := choice.busy;
    seen.free_in := choice.free_in;
    seen.limited := choice.limited;
    seen.served  := choice.served;
    seen.wakes   := choice.wakes;
    seen.took    := choice.took;
    seen.reached := choice.reached::text || coalesce('//' || choice.backlog::text, '');
  END IF;
  seen.run_count := cardinality(tids);
  RETURN NEXT seen;
  IF tids <> '{}' THEN
    RETURN QUERY
    UPDATE live j SET state = {state.claimed}, claimed_by = worker, claimed_at = at, lane = coalesce(j.lane, ''),
      claim_expires_at = at + make_interval(secs => leases[array_position(claim.kinds, j.kind)]),
      run_count = least(j.run_count, 2147483646) + 1,
      ahead_run = CASE WHEN is_ahead THEN least(j.run_count, 2147483646) + 1 END
    WHERE j.ctid = ANY (tids)
    RETURNING j.id, j.run_count, j.kind, j.priority, j.created_at, j.visible_at, j.claimed_at, (j.start_by < j.claimed_at) IS TRUE, j.start_by,
      j.failure_count, j.carry, j.trace, j.lane, j.parent, j.losses >= {losses.of_suspect},
      coalesce(j.payload, CASE
        WHEN is_ahead THEN payload_within_budget(j.id)
        ELSE (SELECT p.body FROM payload p WHERE p.job_id = j.id)
      END),
      NULL::boolean, NULL::boolean, NULL::double precision, NULL::boolean, NULL::boolean, NULL::text[], NULL::double precision, NULL::text;
  END IF;
END
$venturi_claim_by_turns$;

-- The same choice, for a caller that may not claim the jobs. So their lanes are checked again.
CREATE OR REPLACE FUNCTION {schema}.propose_jobs(claim {schema}.claim_request, start {schema}.claim_cursor)
RETURNS TABLE (tid tid, id bigint, at timestamptz, more boolean, free_in double precision, limited boolean, served boolean)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_propose_jobs$
DECLARE
  choice CONSTANT record := choose_by_turns(claim, NULL, '{}', start);
BEGIN
  PERFORM note_change(j.kind, j.priority, j.lane, j.created_at) FROM live j WHERE j.ctid = ANY (choice.tids) AND j.lane > '';
  PERFORM wake_workers(w.kind) FROM unnest(choice.wakes) w (kind)
  WHERE w.kind <> ALL (claim.kinds) OR cardinality(choice.tids) >= claim.want;
  RETURN QUERY
  SELECT t.tid, (SELECT j.id FROM live j WHERE j.ctid = t.tid), choice.at, choice.more OR choice.busy,
    CASE WHEN choice.more THEN 0 ELSE choice.free_in END, choice.limited, choice.served AND choice.tids <> '{}'
  FROM unnest(NULL::tid || choice.tids) t (tid);
END
$venturi_propose_jobs$;
