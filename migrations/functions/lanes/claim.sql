-- A claim through lanes: the search for jobs when some of a worker's kinds have lanes or limits.
--
-- A plain claim takes the oldest jobs. If customer A imports 100,000 jobs and customer B then adds
-- one, B waits for the whole import. And if A may run only 2 jobs at once, each claim has to step
-- over the rest of A's jobs. So this claim serves the lanes (here the customers) round-robin, and
-- does not read a blocked lane until something changes in it. Its cost depends on its kinds, the
-- jobs that it takes and the changes since the last claim, but not on the number of lanes. It also
-- takes the jobs that have no lane.
--
--   queue   the jobs of one kind and priority
--   change  a row of `lane_change`: a note that a lane may have a new job or more capacity
--   turn    a row of `turn`: the entry of a lane in the round-robin of a queue
--   visit   a turn that this claim checks, with the capacity of its lane
--   offer   a job that this claim has locked, and may take
--   cursor  what a worker passes from one claim to the next, for fair shares
--
-- Workers call claim_by_turns. The steps of a claim, most of them in choose_by_turns:
--
--   1. Read the head of each queue.                         queues.sql
--   2. Lock the lanes that have changes.                    take_changes.sql
--   3. If only one queue has work, try a fast path.         backlog.sql, short_round.sql
--   4. Rank the queues, and lock the lanes at their front.  old_lanes.sql, queues.sql
--   5. Count the capacity of the locked lanes.              visits.sql
--   6. Lock jobs, and choose among them.                    choice.sql
--   7. Move the served lanes to the end of the round.       turns.sql
--   8. If slots stay free, say when to claim again.         look_ahead.sql
--
-- Arrays with an element for each queue are indexed by `queue_index`. The nth kind of the claim has
-- the indexes 3n - 2, 3n - 1 and 3n, for the priorities 0 (high), 1 and 2 (low). So
-- `(queue_index + 2) / 3` is n, and `(queue_index - 1) % 3` is the priority: 5 is the second kind,
-- priority 1. migrations/schema/types.sql describes the fields of all composite values.
--
-- README.md explains the terms and the names that all files of this folder use.

-- Claims jobs for a worker. The first row reports on the claim: it has what choose_by_turns
-- returns, and the number of jobs as `run_count`. Each further row is a job.
--   leases        seconds, one for each kind
--   start         `reached` of the worker's last claim: its cursor, and perhaps two slashes and
--                 the backlog that the fast path is serving
--   bounded       true: the fast path may go on with that backlog
--   vacated_*     the kinds and lanes of the jobs that this statement has ended without a change
--   survey_lasts  for how many seconds after a read of all queues the fast path may go on
--   favour        the less urgent jobs that get a priority boost in this claim
--   is_ahead      the jobs are fetched ahead of free slots, as fetch_ahead.sql says
-- The function marks the jobs as claimed itself, because the snapshot of the calling statement may
-- be too old to see one of them.
CREATE OR REPLACE FUNCTION {schema}.claim_by_turns(
  worker text, leases double precision[], claim {schema}.claim_request, start text, bounded boolean,
  vacated_kinds text[], vacated_lanes text[], survey_lasts double precision,
  favour {schema}.claim_favour, is_ahead boolean)
RETURNS SETOF {schema}.claim_row
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_claim_by_turns$
#variable_conflict use_variable
DECLARE
  backlog CONSTANT lane_backlog := nullif(split_part(start, '/', 3), '')::lane_backlog;
  vacated CONSTANT held_lane[] := CASE
    WHEN vacated_lanes IS NULL THEN '{}'
    ELSE take_vacated_beside(backlog, vacated_kinds, vacated_lanes)
  END;
  reached claim_cursor;
  choice  record;
  report  claim_row;
  tids    tid[];
  at      timestamptz := clock_timestamp();
  -- An assignment costs much less than PERFORM.
  ignored text;
BEGIN
  -- The fast path goes on with the backlog of the last claim. If it can't, `tids` stays NULL.
  IF bounded AND may_go_on(claim, backlog, survey_lasts, at) THEN
    choice := serve_round(claim, backlog, vacated, jobs => claim.want, at => at);
    tids   := choice.tids;
  END IF;

  IF tids IS NOT NULL THEN
    report.more    := cardinality(tids) < claim.want;
    report.busy    := false;
    report.limited := backlog.limited;
    report.served  := true;
    report.reached := split_part(start, '/', 1) || '//' || choice.backlog::text;
  ELSE
    ignored := set_config('venturi.reader', worker, true);  -- for unreadable.sql
    reached := split_part(start, '/', 1)::claim_cursor;
    reached := (
      NULL, NULL, NULL, NULL,  -- changes, open, turns, jobs: only older workers fill these
      reached.laneless, reached.old_ages, reached.old_turns, reached.unpaid);

    choice         := choose_by_turns(claim, favour, vacated, reached);
    tids           := choice.tids;
    at             := choice.at;
    report.more    := choice.more;
    report.busy    := choice.busy;
    report.free_in := choice.free_in;
    report.limited := choice.limited;
    report.served  := choice.served;
    report.wakes   := choice.wakes;
    report.took    := choice.took;
    report.reached := choice.reached::text || coalesce('//' || choice.backlog::text, '');
  END IF;
  report.run_count := cardinality(tids);
  RETURN NEXT report;

  IF tids <> '{}' THEN
    RETURN QUERY
    UPDATE live job
    SET state = {state.claimed}, claimed_by = worker, claimed_at = at,
      -- A job without a lane gets the empty one, so that `in_all` counts it while it runs.
      lane = coalesce(job.lane, ''),
      claim_expires_at = at + make_interval(secs => leases[array_position(claim.kinds, job.kind)]),
      -- The count stops at the largest integer instead of overflowing.
      run_count = least(job.run_count, 2147483646) + 1,
      ahead_run = CASE WHEN is_ahead THEN least(job.run_count, 2147483646) + 1 END
    WHERE job.ctid = ANY (tids)
    RETURNING
      job.id, job.run_count, job.kind, job.priority, job.created_at, job.visible_at, job.claimed_at,
      (job.start_by < job.claimed_at) IS TRUE,  -- too_late
      job.start_by, job.failure_count,
      CASE
        WHEN NOT is_ahead OR job.carry IS NULL OR is_within_budget(job.id, job.carry) THEN job.carry
      END,
      job.trace, job.lane, job.parent,
      job.losses >= {losses.of_suspect},        -- suspect
      -- A large payload is in a table of its own.
      CASE
        WHEN NOT is_ahead OR job.payload IS NOT NULL AND job.carry IS NULL
          OR is_within_budget(job.id, job.carry)
        THEN coalesce(
          job.payload, (SELECT large.body FROM payload large WHERE large.job_id = job.id))
      END,
      -- The columns that only the first row has, from `more` to `reached`.
      NULL::boolean, NULL::boolean, NULL::double precision, NULL::boolean, NULL::boolean,
      NULL::text[], NULL::double precision, NULL::text;
  END IF;
END
$venturi_claim_by_turns$;

-- Chooses and locks the jobs that a worker may start now, and moves the turns of their lanes.
-- The caller has to mark the jobs as claimed.
--   vacated  the locked lanes in which this transaction has ended jobs, from take_vacated
--   reached  the cursor, before and after this claim
-- Returns
--   tids     the rows of the jobs
--   at       when the jobs start
--   more     another claim should follow at once
--   busy     other transactions hold the work that this claim has left
--   free_in  seconds until a claim may find more
--   limited  some of the kinds have limits
--   served   the claim has met work in kinds with lanes or limits
--   wakes    the kinds whose workers should hear of new turns. '*' stands for all kinds
--   took     0 if there is a `backlog`, and otherwise NULL
--   backlog  where the next claim can go on, if all work is in the lanes of one queue
-- Locks, until the end of the transaction: advisory ones on the kinds and lanes that it checks, and
-- the rows of the offered jobs.
CREATE OR REPLACE FUNCTION {schema}.choose_by_turns(
  claim {schema}.claim_request, favour {schema}.claim_favour, vacated {schema}.held_lane[],
  INOUT reached {schema}.claim_cursor,
  OUT tids tid[], OUT at timestamptz, OUT more boolean, OUT busy boolean,
  OUT free_in double precision, OUT limited boolean, OUT served boolean, OUT wakes text[],
  OUT took double precision, OUT backlog {schema}.lane_backlog)
LANGUAGE plpgsql VOLATILE
AS $venturi_choose_by_turns$
DECLARE
  -- A transaction that has written before its claim has stored the results of jobs.
  settles CONSTANT boolean := txid_current_if_assigned() IS NOT NULL;
  began   timestamptz;
  heads   record;
  changed record;
  round   record;
  opened  record;
  result  record;
  queue   claim_queue;
  visits  lane_visit[];
  jobs    int;
BEGIN
  -- The worker may take a suspected poison job, so the lanes that wait for that come back first.
  IF claim.suspect THEN
    PERFORM recall_passed_lanes(claim);
  END IF;

  -- Step 1: read the head of each queue.
  began := clock_timestamp();
  heads := survey_queues(claim, at => began);

  -- Some turn is not due yet, perhaps only because the server's clock was ahead.
  IF heads.opens_at IS NOT NULL AND recall_future_turns(heads.queues, at => began) THEN
    heads := survey_queues(claim, at => began);
  END IF;

  -- Step 2: lock the lanes that have changes.
  changed := take_all_changes(heads.known, heads.queues, lanes => vacated);
  limited := heads.limited;
  -- `has_kin`: a renamed kind shares its limits with a name that only other workers have. The jobs
  -- that have just ended may have freed capacity for that name.
  wakes   := CASE WHEN settles AND heads.has_kin THEN '{*}' ELSE changed.wakes END;
  served  := heads.in_lanes;
  busy    := false;
  more    := false;
  -- The worker needs this even after a full claim, because its next ones may not go through lanes.
  IF heads.opens_at IS NOT NULL THEN
    free_in := date_part('epoch', heads.opens_at) - date_part('epoch', began);
  END IF;

  IF heads.queues = '{}' AND changed.lanes = '{}' THEN
    tids := '{}';
    at   := began;
    RETURN;
  END IF;

  -- Step 3: the fast paths. They need a single queue with work, and no changed lane to check.
  -- Otherwise `queue` is NULL, and neither branch is taken.
  queue := CASE WHEN changed.lanes = '{}' THEN only_queue(heads.queues) END;
  IF queue.first_job IS NULL AND heads.room[queue.queue_index] > 0 THEN
    -- It has no first job without a lane, so all are in lanes.
    -- Each job may need the lock of a lane, hence the maximum.
    at   := clock_timestamp();
    jobs := least(heads.room[queue.queue_index], 100);
    tids := serve_short_round(claim, queue, jobs, surveyed_at => began, at => at);
    IF tids IS NULL THEN
      backlog := (
        queue.queue_index,
        limited,
        date_part('epoch', began),             -- surveyed_at
        date_part('epoch', queue.first_turn),
        NULL);                                 -- served_at
      round   := serve_round(claim, backlog, vacated => '{}', jobs => jobs, at => at);
      tids    := round.tids;
      -- The next claims may skip the read of all queues if this one is full and saw nothing else.
      backlog := CASE
        WHEN cardinality(tids) = claim.want
          AND cardinality(heads.queues) = 1
          AND queue.first_change IS NULL
          AND heads.has_kin IS NOT TRUE
        THEN round.backlog
      END;
    END IF;
    -- A reply with a backlog and without `took` means that the read of all queues was skipped.
    took := CASE WHEN backlog.queue_index > 0 THEN 0 END;
  ELSIF heads.room[queue.queue_index] = claim.want THEN
    -- None of its jobs is in a lane, and the queue may fill all slots.
    tids := serve_laneless(claim, queue);
    at   := clock_timestamp();
  END IF;
  IF tids IS NOT NULL THEN
    more := cardinality(tids) < claim.want;
    RETURN;
  END IF;

  -- Step 4: rank the queues, and lock the lanes at their front.
  IF cardinality(heads.queues) > 1 THEN
    -- Queues compete by their oldest jobs, which may be in lanes further back (old_lanes.sql).
    reached := find_old_lanes(reached, heads.queues, claim.want, at => began);
  END IF;
  IF claim.floor > 0 THEN
    -- This claim is for less urgent jobs. Add the lanes in which urgent ones keep overtaking those.
    changed.lanes := changed.lanes || take_lanes_with_kept_places(claim, heads.queues, at => began);
  END IF;
  opened := open_queues(
    claim, favour, heads.queues, reached,
    at => began, quotas => heads.room, lanes => changed.lanes);

  -- Step 5: count the capacity of the locked lanes. The visits without a lock follow theirs.
  visits := CASE
    WHEN opened.lanes <> '{}'
    THEN visit_lanes(opened.lanes, claim.kinds, clock_timestamp())
  END || opened.visits;

  -- Steps 6 and 7: choose the jobs, and move the turns.
  result := serve_lanes(
    claim, favour, visits, opened.quotas, opened.crowded, opened.holds_kind, opened.kinds, reached);
  reached := result.reached;
  tids    := result.tids;
  at      := result.at;
  wakes   := wakes || result.wakes;
  served  := served OR result.moved;

  -- Step 8: slots stay free, so find out whether and when another claim is worthwhile.
  IF cardinality(tids) < claim.want THEN
    IF cardinality(heads.queues) > 1 THEN
      -- `unpaid` is a debt that rations the searches of find_old_lanes: the next one waits until
      -- claims have paid for the turns that the last one has read. This claim has paid 10 turns for
      -- each of up to 50 slots in advance. So add the debt back for the slots that stay free, or a
      -- kind that a limit holds back would search in each claim. With 16 slots and 3 jobs, that is
      -- 130. One slot always pays, so that the next search comes at last.
      reached.unpaid := reached.unpaid
        + 10 * greatest(least(claim.want, 50) - greatest(cardinality(tids), 1), 0);
    END IF;

    -- For now, `more` says whether this claim has made progress. If so, the heads are outdated.
    more := result.moved OR tids <> '{}' OR changed.has_taken;
    IF more THEN
      -- The chosen jobs are not marked as claimed yet.
      claim.skip := claim.skip || result.ids;
      heads      := survey_queues(claim, at => at);
    END IF;

    -- If work is left although the claim has made no progress, other transactions hold that work.
    SELECT ahead.has_rest AND more,
      ahead.has_rest AND NOT more,
      date_part('epoch', least(ahead.free_at, heads.opens_at))
        - date_part('epoch', clock_timestamp())
    INTO more, busy, free_in
    FROM look_ahead(claim, heads.queues, heads.room, result.kinds, result.taken, at) ahead;
  END IF;
END
$venturi_choose_by_turns$;

-- Takes jobs from the visited lanes, and stores what follows from that: the starts under rates, the
-- next turns, and the cursor.
--   quotas      for each queue, how many jobs it should offer
--   crowded     marks the queues that have more due lanes than were locked, as in open_queues
--   holds_kind  the claim has the lock of a kind, for a limit in all
--   kinds       the capacity of each kind
-- Returns
--   taken, ids, tids  the chosen jobs, the last one first
--   at                when they start
--   moved, wakes      as store_turns returns them
CREATE OR REPLACE FUNCTION {schema}.serve_lanes(
  claim {schema}.claim_request, favour {schema}.claim_favour, visits {schema}.lane_visit[],
  quotas int[], crowded timestamptz[], holds_kind boolean,
  INOUT kinds {schema}.held_kind[], INOUT reached {schema}.claim_cursor,
  OUT taken {schema}.claim_offer[], OUT ids bigint[], OUT tids tid[], OUT at timestamptz,
  OUT moved boolean, OUT wakes text[])
LANGUAGE plpgsql VOLATILE
AS $venturi_serve_lanes$
DECLARE
  offered   record;
  accepted  record;
  stored    record;
  job       claim_offer;
  -- For each taken job: the key of its lane's lock if that is held, and the index of its visit.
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

  -- A run list has to have each running job of its kind. list_runs may wait for a lock, so all
  -- claims call it in the same order of kinds. `(queue_index + 2) / 3` is the index of a queue's
  -- kind.
  IF taken <> '{}' THEN
    PERFORM list_runs(starting.kind, array_agg(starting.id))
    FROM (
      SELECT claim.kinds[(offer.queue_index + 2) / 3] COLLATE "C", offer.id
      FROM unnest(taken) offer) starting (kind, id)
    GROUP BY starting.kind
    ORDER BY starting.kind;
  END IF;

  -- The time is read after the last lock, so that rates count starts in the order of their times.
  at := clock_timestamp();
  FOREACH job IN ARRAY taken LOOP
    ids       := array_append(ids, job.id);
    tids      := array_append(tids, job.tid);
    scopes    := array_append(scopes, job.scope);
    served    := array_append(served, job.visit);
    has_rates := has_rates
      OR coalesce(job.starts, (kinds[(job.queue_index + 2) / 3]).starts) IS NOT NULL;
    -- The jobs without a lane have no row in `turn`. The cursor has their position in the round.
    IF job.scope IS NULL AND (visits[job.visit]).lane = '' THEN
      reached.laneless[job.queue_index] := date_part('epoch', at);
    END IF;
  END LOOP;
  IF has_rates THEN
    PERFORM pay_rates(taken, visits, kinds, at);
  END IF;

  -- Only the turns of locked lanes move. Their visits come first, so the first visit tells.
  IF (visits[1]).scope IS NOT NULL THEN
    -- If the claim could take no suspect, a lane without an offer may have one, and keeps its turn.
    stored := store_turns(
      visits, ids, scopes, served, offered.missed,
      passed => CASE WHEN NOT claim.suspect THEN offered.missed END, at => at);
    moved  := stored.moved;
    wakes  := stored.wakes;
  END IF;
END
$venturi_serve_lanes$;

-- Makes the choice of choose_by_turns for a caller that claims the jobs itself, or only asks which
-- job is next. The first row has no job, so that there is always a row for the other columns.
CREATE OR REPLACE FUNCTION {schema}.propose_jobs(
  claim {schema}.claim_request, start {schema}.claim_cursor)
RETURNS TABLE (
  tid tid, id bigint, at timestamptz, more boolean, free_in double precision, limited boolean,
  served boolean)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_propose_jobs$
DECLARE
  choice CONSTANT record :=
    choose_by_turns(claim, favour => NULL, vacated => '{}', reached => start);
BEGIN
  -- The turns have moved past these jobs. If the caller does not claim them, only a change makes
  -- a later claim check their lanes again.
  PERFORM note_change(job.kind, job.priority, job.lane, since => job.created_at)
  FROM live job
  WHERE job.ctid = ANY (choice.tids) AND job.lane > '';

  -- The result has no `wakes`. So announce the turns for which the caller lacks the kind or a slot.
  PERFORM wake_workers(waiting.kind)
  FROM unnest(choice.wakes) waiting (kind)
  WHERE waiting.kind <> ALL (claim.kinds) OR cardinality(choice.tids) >= claim.want;

  RETURN QUERY
  SELECT chosen.tid,
    (SELECT job.id FROM live job WHERE job.ctid = chosen.tid),
    choice.at,
    choice.more OR choice.busy,                            -- more
    CASE WHEN choice.more THEN 0 ELSE choice.free_in END,  -- free_in
    choice.limited,
    choice.served AND choice.tids <> '{}'                  -- served
  FROM unnest(NULL::tid || choice.tids) chosen (tid);
END
$venturi_propose_jobs$;
