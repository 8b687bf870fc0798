-- A poller enqueues its own next round, and a cancel has to stop it for good.
--
-- * A cancelled run stores no further job of its kind. It may still complete, with its effects and
--   with jobs of other kinds, because its work may be done, such as a charge.
-- * A run takes a lock, and then looks for a cancel. A cancel is committed, and then waits for that
--   lock, and looks for the round. So one of the two sees the other.
-- * A next round names the first job of its line. So `cancel_all` tells it from the other jobs that
--   have come since the call, or since its question.
-- * Kinds may take turns. So a job names its causes, the latest job of each kind in its line. If
--   one of them was cancelled, a new job of that kind is stored as cancelled. An error would punish
--   a run that nobody has cancelled. After a cancel of all kinds, that holds for each job which the
--   cancelled run enqueues in its lane.
--
-- The library names the jobs whose handler enqueues. SQL can't, so a call from there belongs to the
-- jobs that its transaction completes. Either may come first, so both leave IDs in a setting. The
-- completion also refuses a round that was stored before the cancel.

-- A job that enqueues, or has enqueued. The transaction of a handler has moved it already.
CREATE OR REPLACE FUNCTION {schema}.round_of(job bigint)
RETURNS TABLE (
  kind text, lane text, run_count int, first_round bigint, first_cause bigint, causes bigint[],
  cancels_all_kinds boolean)
LANGUAGE sql STABLE
AS $venturi_round_of$
  SELECT own.kind, own.lane, own.run_count, own.first_round, own.first_cause, own.causes,
    own.cancels_all_kinds
  FROM live own
  WHERE own.id = job
  UNION ALL
  SELECT own.kind, own.lane, own.run_count, own.first_round, own.first_cause, own.causes,
    own.cancels_all_kinds
  FROM finished own
  WHERE own.id = job
  LIMIT 1
$venturi_round_of$;

-- A completed job has its cancel only in the journal. And a thread may outlast its timeout or its
-- lease, so its job may have been cancelled while it was pending.
CREATE OR REPLACE FUNCTION {schema}.is_cancelled_run(job bigint, run int) RETURNS boolean
LANGUAGE plpgsql STABLE
AS $venturi_is_cancelled_run$
BEGIN
  RETURN EXISTS (
    SELECT FROM journal entry
    WHERE entry.job_id = job
      AND entry.run_no {hint.no_index} = run
      AND entry.event {hint.no_index} = {event.cancel_requested}
    UNION ALL
    SELECT FROM finished ended
    WHERE ended.id = job AND ended.status {hint.no_index} = {status.cancelled}
    {hint.keep_subquery});
END
$venturi_is_cancelled_run$;

-- Lets new jobs continue the line of an earlier one, if they have its kind or its lane. Any other
-- job is no round of it, and a filter for the one need not have matched the other.
-- It then cancels each new job that would bring back a kind which was cancelled in that line.
CREATE OR REPLACE FUNCTION {schema}.link_rounds(earlier bigint, jobs bigint[]) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_link_rounds$
DECLARE
  line       record;
  cause      record;
  its_causes bigint[] := ARRAY[earlier];
BEGIN
  SELECT own.*, with_declared_names(ARRAY[own.kind]) AS names INTO line FROM round_of(earlier) own;

  IF line.causes <> '{}' THEN
    its_causes := its_causes || ARRAY(
      SELECT given.id
      FROM unnest(line.causes) given (id), round_of(given.id) own
      WHERE own.kind <> ALL (line.names COLLATE "C")
        -- If a job was cancelled and then retried, its line begins again.
        AND NOT EXISTS (
          SELECT FROM journal entry
          WHERE entry.job_id = earlier AND entry.event {hint.no_index} = {event.cancelled}
          {hint.keep_subquery}));
  END IF;

  UPDATE live job
  SET causes = its_causes,
    first_cause = coalesce(line.first_cause, earlier),
    first_round = CASE
      WHEN job.kind = ANY (line.names COLLATE "C") THEN coalesce(line.first_round, earlier)
    END
  WHERE job.id = ANY (jobs)
    AND job.first_cause IS NULL
    AND (job.kind = ANY (line.names COLLATE "C")
      OR nullif(job.lane, '') IS NOT DISTINCT FROM nullif(line.lane, ''));

  FOR cause IN
    SELECT given.id, with_declared_names(ARRAY[own.kind]) AS names,
      given.id = earlier AND own.cancels_all_kinds AS takes_all
    FROM unnest(its_causes) given (id), round_of(given.id) own
    WHERE is_cancelled_run(given.id, own.run_count)
  LOOP
    PERFORM cancel_chains(
      ARRAY(
        SELECT job.id
        FROM live job
        WHERE job.id = ANY (jobs)
          AND cause.id = ANY (job.causes)
          AND (cause.takes_all OR job.kind = ANY (cause.names COLLATE "C"))),
      pending => true, claimed => false, by_user => 'the cancel of job ' || cause.id,
      are_alone => false);
  END LOOP;
END
$venturi_link_rounds$;

-- Those of the callers whose line this job may continue. In a batch, its key, its lane or its
-- payload tells.
CREATE OR REPLACE FUNCTION {schema}.earlier_rounds(job bigint, callers bigint[])
RETURNS TABLE (id bigint, run_count int, has_its_kind boolean)
LANGUAGE sql STABLE
AS $venturi_earlier_rounds$
  SELECT caller.id, caller.run_count, caller.kind = ANY (round.names COLLATE "C") AS has_its_kind
  FROM (
    SELECT with_declared_names(ARRAY[own.kind]) AS names, own.unique_key, own.dedup_key, own.lane,
      own.payload
    FROM live own
    WHERE own.id = job
    {hint.keep_subquery}) round
  CROSS JOIN unnest(callers) given (id)
  CROSS JOIN LATERAL (
    SELECT own.id, own.run_count, own.kind, own.unique_key, own.dedup_key, own.lane, own.payload
    FROM live own
    WHERE own.id = given.id AND own.state {hint.no_index} = {state.claimed}
    UNION ALL
    SELECT own.id, own.run_count, own.kind, own.unique_key, own.dedup_key, own.lane, own.payload
    FROM finished own
    WHERE own.id = given.id AND own.run_count > 0
    LIMIT 1) caller
  WHERE caller.kind = ANY (round.names COLLATE "C")
    OR nullif(caller.lane, '') IS NOT DISTINCT FROM nullif(round.lane, '')
  ORDER BY
    has_its_kind DESC,
    (caller.unique_key = round.unique_key OR caller.dedup_key = round.dedup_key) IS TRUE DESC,
    (caller.lane = round.lane) IS TRUE DESC,
    (caller.payload::text = round.payload::text) IS TRUE DESC
  FETCH FIRST ROW WITH TIES
$venturi_earlier_rounds$;

-- Checks a job that these callers have stored.
--   is_new      false: the task has joined the job of another call
--   cancelled   a cancelled caller whose next round it may be, or NULL
--   is_certain  no other caller comes into question
CREATE OR REPLACE FUNCTION {schema}.check_round(
  job bigint, callers bigint[], is_new boolean, OUT cancelled bigint, OUT is_certain boolean)
LANGUAGE plpgsql VOLATILE
AS $venturi_check_round$
DECLARE
  -- The server has room for only a few thousand locks.
  most_locks CONSTANT int := 100;
  ids        bigint[];
  runs       int[];
  is_round   boolean;
  going_on   bigint;
BEGIN
  SELECT array_agg(earlier.id), array_agg(earlier.run_count), bool_or(earlier.has_its_kind)
  INTO ids, runs, is_round
  FROM earlier_rounds(job, callers) earlier;
  IF ids IS NULL THEN
    RETURN;
  END IF;

  -- No cancel waits for a job of another kind, because its line ends before the kind comes again.
  IF is_round THEN
    -- Unlike a lock on the row, it holds up neither a renewal nor the handler's own statements.
    PERFORM pg_advisory_xact_lock_shared(key_lock_id('rounds of ' || caller.id))
    FROM unnest(ids[:most_locks]) caller (id);
  END IF;

  SELECT min(caller.id) FILTER (WHERE is_cancelled AND is_round),
    min(caller.id) FILTER (WHERE NOT is_cancelled)
  INTO cancelled, going_on
  FROM unnest(ids, runs) caller (id, run_count),
    is_cancelled_run(caller.id, caller.run_count) is_cancelled;
  is_certain := cancelled IS NOT NULL AND going_on IS NULL;

  -- In doubt, it belongs to a caller that goes on, because that loses no job.
  IF cancelled IS NULL AND is_new THEN
    PERFORM link_rounds(coalesce(going_on, ids[1]), ARRAY[job]);
  END IF;
END
$venturi_check_round$;

-- store_keyed has stored a task as this job. It fails if that is the next round of a cancelled one.
--   callers          the jobs whose handler has enqueued it, if the library knows them
--   in_transaction   the transaction is the application's, and so may complete a job
CREATE OR REPLACE FUNCTION {schema}.note_round(
  job bigint, kind text, is_new boolean, callers bigint[], in_transaction boolean)
RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_note_round$
DECLARE
  -- A trigger may enqueue a million jobs. After so many, only the first of each kind is noted.
  most_noted CONSTANT int := 100;
  of_jobs    CONSTANT text := setting_of_schema('stored_jobs');
  of_kinds   CONSTANT text := of_jobs || '_kinds';
  jobs       bigint[];
  kinds      text[];
  checked    record;
  ignored    text;
BEGIN
  IF in_transaction THEN
    jobs  := nullif(current_setting(of_jobs, true), '');
    kinds := nullif(current_setting(of_kinds, true), '');
    IF is_new AND (cardinality(jobs) >= most_noted AND kind = ANY (kinds)) IS NOT TRUE THEN
      ignored := set_config(of_jobs, (jobs || job)::text, true);
      ignored := set_config(of_kinds, (array_remove(kinds, kind) || kind)::text, true);
    END IF;
    callers := coalesce(
      nullif(callers, '{}'),
      nullif(current_setting(setting_of_schema('completed_jobs'), true), '')::bigint[]);
  END IF;
  IF (callers <> '{}') IS NOT TRUE THEN
    RETURN;
  END IF;

  checked := check_round(job, callers, is_new);
  IF checked.is_certain THEN
    RAISE EXCEPTION 'venturi: job % was cancelled, so it enqueues no further job of its kind',
      checked.cancelled
      USING ERRCODE = 'VT004';
  ELSIF checked.cancelled IS NOT NULL THEN
    RAISE EXCEPTION 'venturi: job % of this batch was cancelled, and this may be its next round; %',
      checked.cancelled, 'return the error, or call context.enqueue for each job'
      USING ERRCODE = '22023';
  END IF;
END
$venturi_note_round$;

-- This transaction is about to complete these jobs. Returns false if it has stored the next round
-- of a cancelled one.
CREATE OR REPLACE FUNCTION {schema}.check_stored_rounds(ids bigint[]) RETURNS boolean
LANGUAGE plpgsql VOLATILE
AS $venturi_check_stored_rounds$
DECLARE
  noted   CONSTANT bigint[] := nullif(current_setting(setting_of_schema('stored_jobs'), true), '');
  job     bigint;
  ignored text;
BEGIN
  FOREACH job IN ARRAY coalesce(noted, '{}') LOOP
    IF (check_round(job, ids, is_new => true)).cancelled IS NOT NULL THEN
      RETURN false;
    END IF;
  END LOOP;
  ignored := set_config(setting_of_schema('completed_jobs'), ids::text, true);
  RETURN true;
END
$venturi_check_stored_rounds$;

-- True if an open transaction has stored a next round of this job.
CREATE OR REPLACE FUNCTION {schema}.has_open_round(job bigint) RETURNS boolean
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_has_open_round$
  SELECT NOT pg_try_advisory_xact_lock(key_lock_id('rounds of ' || job))
$venturi_has_open_round$;
