-- The claim: which jobs a worker may start now. README.md explains its steps and its terms.

-- Claims jobs for a worker. It never waits for a lock.
--   worker          unique for each start of a worker
--   kinds           the kinds to claim, under each of their names
--   leases          seconds, one for each name
--   capacities      how many more of each the worker may take, as place_of_room reads them
--   want            how many jobs in all
--   priority_floor  0 any priority, 1 normal or lower, 2 only low
--   boost_floor     jobs of this priority or a lower one go before more urgent ones,
--   passed_at       if they are older than this
--   draw            decides which kinds go first. It should differ from claim to claim
--   spare           how much further to search, because the last claims have started nothing
--   skip            jobs to leave alone
--   takes_suspect   take one suspect at most, or none
--   lingers         the size and the linger of the kinds whose batches wait: {"mail": [100, 0.5]}
--   is_ahead        the jobs are fetched ahead of free slots, as ../fetch_ahead.sql says
--   vacated_*       the kinds and lanes of the jobs that this statement has ended without a change
-- It returns a row for each job, and then one that says what is left. The type describes them.
-- Locks, to the end of the transaction: advisory ones on the kinds and lanes that it checks, and
-- the rows of its jobs.
CREATE OR REPLACE FUNCTION {schema}.claim_jobs(
  worker text, kinds text[], leases double precision[], capacities int[], want int,
  priority_floor int DEFAULT 0, boost_floor int DEFAULT NULL, passed_at timestamptz DEFAULT NULL,
  draw bigint DEFAULT 0, spare int DEFAULT 0, skip bigint[] DEFAULT '{}',
  takes_suspect boolean DEFAULT true, lingers json DEFAULT NULL, is_ahead boolean DEFAULT false,
  vacated_kinds text[] DEFAULT NULL, vacated_lanes text[] DEFAULT NULL)
RETURNS SETOF {schema}.claim_reply
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_claim_jobs$
#variable_conflict use_variable
DECLARE
  claim    CONSTANT claim_terms := (
    worker, kinds, capacities, want, priority_floor, boost_floor, passed_at, draw, spare, skip,
    takes_suspect, lingers);
  -- A transaction that has written before its claim has stored the results of jobs.
  settles  CONSTANT boolean := txid_current_if_assigned() IS NOT NULL;
  vacated  held_lane[];
  choice   record;
  turns    record;
  queues   queue_head[];
  rest     record;
  report   claim_reply;
  -- The kinds in which work may be left, and those whose visited lanes are still in the round.
  unsure   text[];
  in_round text[];
  -- This claim has changed nothing.
  in_vain  boolean;
  at       timestamptz;
  -- An assignment costs much less than PERFORM.
  ignored  text;
BEGIN
  IF vacated_lanes IS NOT NULL THEN
    vacated := take_vacated(vacated_kinds, vacated_lanes, most => 100, at => clock_timestamp());
  END IF;
  choice := choose_jobs(claim, vacated);

  -- The time is read after the last lock, so that rates count starts in the order of their times.
  at := clock_timestamp();
  IF choice.tids IS NOT NULL THEN
    RETURN QUERY
    UPDATE live job
    SET state = {state.claimed}, claimed_by = worker, claimed_at = at,
      -- With the empty lane, an ordered lane finds a job whose task may turn out to belong to it.
      lane = coalesce(job.lane, ''),
      claim_expires_at = at + make_interval(secs => leases[array_position(kinds, job.kind)]),
      -- The count stops at the largest integer instead of overflowing.
      run_count = least(job.run_count, 2147483646) + 1,
      ahead_run = CASE WHEN is_ahead THEN least(job.run_count, 2147483646) + 1 END
    WHERE job.ctid = ANY (choice.tids)
    RETURNING
      job.id, job.run_count, job.kind, job.priority, job.created_at, job.visible_at, job.claimed_at,
      (job.start_by < job.claimed_at) IS TRUE,     -- too_late
      job.start_by IS NOT NULL OR job.losses > 0,  -- needs_record
      job.losses >= {losses.of_suspect},           -- suspect
      job.dedup_key IS NOT NULL,                   -- has_key
      (job.id = ANY (choice.filling)) IS TRUE,     -- fills_limit
      job.batch_limit, job.failure_count, job.trace, job.lane, job.parent,
      CASE
        WHEN NOT is_ahead OR job.carry IS NULL OR is_within_budget(job.id, job.carry) THEN job.carry
      END,
      -- A large payload is in a table of its own.
      CASE
        WHEN NOT is_ahead OR job.payload IS NOT NULL AND job.carry IS NULL
          OR is_within_budget(job.id, job.carry)
        THEN coalesce(
          job.payload, (SELECT large.body FROM payload large WHERE large.job_id = job.id))
      END,
      -- The columns that only the last row has.
      NULL::text[], NULL::boolean, NULL::text[], NULL::text[], NULL::double precision[],
      NULL::double precision[], NULL::boolean, NULL::boolean, NULL::text[];
  END IF;
  report.used_rates := choice.has_rates;
  IF choice.has_rates THEN
    ignored := count_in_rates(choice.taken, choice.visits, choice.rooms, at);
  END IF;

  -- The end of a job may free a permit for a name that only other workers have.
  report.full_kinds := choice.with_other_names;
  IF settles AND choice.with_other_names IS NOT NULL THEN
    report.wakes := '{*}';
  END IF;

  unsure  := choice.unsure;
  in_vain := choice.tids IS NULL AND NOT choice.has_taken_changes;
  IF choice.visits <> '{}' THEN
    turns              := move_turns(claim, choice.visits, choice.taken, choice.missed, at);
    report.moved_turns := turns.has_moved;
    report.wakes       := report.wakes || turns.wakes;
    report.full_kinds  := report.full_kinds || turns.blocked;
    in_round           := turns.in_round;
    in_vain            := in_vain AND NOT turns.has_moved;
  END IF;

  IF cardinality(choice.tids) = want THEN
    -- The worker claims again anyway, so what this claim has read at its start is exact enough.
    queues             := choice.queues;
    report.ready_kinds := in_round;
  ELSIF unsure || in_round <> '{}' THEN
    unsure := unsure || in_round;
    -- The mark is read again, because the turns of this claim may lie behind the first one.
    queues := (find_heads(claim, unsure, current_mark(), at)).queues;
  END IF;
  IF queues IS NOT NULL AND unsure <> '{}' THEN
    rest               := find_rest(queues, unsure, choice.rooms, choice.taken, at);
    report.ready_kinds := report.ready_kinds || rest.ready_kinds;
    -- If work is left although the claim has changed nothing, other transactions hold that work.
    report.are_locked  := in_vain;
    report.full_kinds  := report.full_kinds || rest.full_kinds;
    report.timed_kinds := rest.timed_kinds;
    report.opens_in    := rest.opens_in;
    report.gaps        := rest.gaps;
  END IF;
  RETURN NEXT report;
END
$venturi_claim_jobs$;

-- Steps 1 to 6: chooses the jobs, and locks their rows. The caller has to pass the visits to
-- move_turns, because their changes are deleted.
--   lanes              the lanes that the caller has locked
-- Returns
--   taken, tids        the chosen jobs in their order, and their rows. NULL: there are none
--   visits, missed     the turns that it has checked, and the indexes of those that had a miss
--   rooms              the room that the kinds had
--   unsure             the kinds in which work may be left, apart from the visited turns
--   the others         as in find_heads, collect_changes and take_offers
CREATE OR REPLACE FUNCTION {schema}.choose_jobs(
  claim {schema}.claim_terms, lanes {schema}.held_lane[],
  OUT taken {schema}.offer[], OUT tids tid[], OUT visits {schema}.visit[], OUT missed int[],
  OUT rooms {schema}.kind_room[], OUT has_rates boolean, OUT filling bigint[], OUT unsure text[],
  OUT queues {schema}.queue_head[], OUT has_taken_changes boolean, OUT with_other_names text[])
LANGUAGE plpgsql VOLATILE
AS $venturi_choose_jobs$
DECLARE
  known    CONSTANT mark := replace_future_mark(current_mark());
  at       timestamptz := clock_timestamp();
  heads    record;
  step     record;
  unlocked bigint[] := '{}';
  crowded  smallint[] := '{}';
  offers   offer[];
BEGIN
  -- 1. Find the queues that have work.
  heads             := find_heads(claim, claim.kinds, known, at);
  unsure            := heads.with_turns || heads.with_jobs;
  queues            := heads.queues;
  with_other_names  := heads.with_other_names;
  has_taken_changes := false;

  -- 2. Lock the lanes that have changes.
  IF heads.with_changes IS NOT NULL THEN
    step              := collect_changes(queues, known);
    lanes             := lanes || step.lanes;
    has_taken_changes := step.has_taken;
    IF step.has_left THEN
      unsure := unsure || heads.with_changes;
    END IF;
  END IF;

  -- 3. Lock the lanes whose turn it is, as far as their kinds have room.
  IF heads.open_kinds IS NOT NULL THEN
    rooms := lock_kinds(claim, heads.open_kinds, heads.open_ages);
  END IF;
  IF heads.has_due_turns THEN
    step     := lock_due_lanes(claim, queues, rooms, known, at);
    lanes    := lanes || step.lanes;
    unlocked := step.unlocked;
    crowded  := step.crowded;
  END IF;
  IF heads.with_turns IS NOT NULL AND claim.takes_suspect THEN
    lanes := lanes || lock_passed_lanes(claim, queues, at);
  END IF;

  -- 4. Count the room of these lanes. The call has a snapshot from after the locks.
  IF lanes <> '{}' THEN
    at     := clock_timestamp();
    step   := visit_turns(claim, lanes, unlocked, counted => heads.open_kinds, at => at);
    visits := step.visits;
    IF step.open_kinds IS NOT NULL THEN
      rooms := rooms || lock_kinds(claim, step.open_kinds, step.open_ages);
    END IF;

    -- 5. Read the first jobs of the lanes that have room,
    IF step.has_room THEN
      step   := offers_in_lanes(claim, visits, rooms, crowded, at);
      offers := step.offers;
      missed := step.missed;
    END IF;
  END IF;
  -- and the first ones without a lane.
  IF heads.with_jobs IS NOT NULL THEN
    offers := offers || offers_without_lane(claim, queues, rooms, known, at);
  END IF;

  -- 6. Take those that all limits allow.
  IF offers <> '{}' THEN
    step      := take_offers(claim, offers, rooms);
    taken     := step.taken;
    tids      := step.tids;
    has_rates := step.has_rates;
    filling   := step.filling;
  END IF;
END
$venturi_choose_jobs$;

-- The job that a claim of one would take, or NULL. A worker whose claims fail finds the cause with
-- it. The arguments are those of claim_jobs.
CREATE OR REPLACE FUNCTION {schema}.propose_job(
  worker text, kinds text[], priority_floor int, draw bigint, skip bigint[], takes_suspect boolean)
RETURNS bigint
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_propose_job$
DECLARE
  claim  claim_terms := terms_for(kinds, capacity => 1);
  choice record;
BEGIN
  claim.worker         := worker;
  claim.priority_floor := priority_floor;
  claim.draw           := draw;
  claim.skip           := skip;
  claim.takes_suspect  := takes_suspect;
  choice               := choose_jobs(claim, lanes => NULL);

  PERFORM wake_workers(woken.kind)
  FROM move_turns(claim, choice.visits, NULL, choice.missed, clock_timestamp()) turns,
    LATERAL (SELECT DISTINCT unnest(turns.wakes)) woken (kind);
  RETURN (choice.taken[1]).id;
END
$venturi_propose_job$;

-- The terms of a claim that takes so many jobs, of any of these kinds and any priority.
CREATE OR REPLACE FUNCTION {schema}.terms_for(
  kinds text[], capacity int, OUT claim {schema}.claim_terms)
LANGUAGE plpgsql IMMUTABLE
AS $venturi_terms_for$
BEGIN
  claim.kinds          := kinds;
  claim.capacities     := array_fill(capacity, ARRAY[cardinality(kinds)]);
  claim.want           := capacity;
  claim.priority_floor := 0;
  claim.draw           := 0;
  claim.spare          := 0;
  claim.skip           := '{}';
  claim.takes_suspect  := false;
END
$venturi_terms_for$;
