-- A poller enqueues its own next round, and a cancel has to stop it for good.
--
-- * A cancelled run stores no further job of its kind. It may still complete, with its effects and
--   with jobs of other kinds, because its work may be done, such as a charge.
-- * A run takes a lock, and then looks for a cancel. A cancel is committed, and then waits for that
--   lock, and looks for the round. So one of the two sees the other.
-- * A next round names the first job of its line. So `cancel_all` tells it from the other jobs that
--   have come since the call, or since its question.
--
-- The library names the jobs whose handler enqueues. SQL can't, so a call from there belongs to the
-- jobs that its transaction completes. Either may come first, so both leave IDs in a setting. The
-- completion also refuses a round that was stored before the cancel.

-- Lets new jobs continue the line of an earlier one, if they have its kind or its lane. Any other
-- job is no round of it, and a filter for the one need not have matched the other.
CREATE OR REPLACE FUNCTION {schema}.link_rounds(earlier bigint, jobs bigint[]) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_link_rounds$
DECLARE
  line record;
BEGIN
  -- The transaction of a handler has moved the job already.
  SELECT with_declared_names(ARRAY[own.kind]) AS names, nullif(own.lane, '') AS lane,
    coalesce(own.first_round, earlier) AS first_round,
    coalesce(own.first_cause, earlier) AS first_cause
  INTO line
  FROM (
    SELECT job.kind, job.lane, job.first_round, job.first_cause
    FROM live job
    WHERE job.id = earlier
    UNION ALL
    SELECT job.kind, job.lane, job.first_round, job.first_cause
    FROM finished job
    WHERE job.id = earlier
    LIMIT 1) own;

  UPDATE live job
  SET first_round = CASE WHEN job.kind = ANY (line.names COLLATE "C") THEN line.first_round END,
    first_cause = line.first_cause
  WHERE job.id = ANY (jobs)
    AND job.first_cause IS NULL
    AND (job.kind = ANY (line.names COLLATE "C")
      OR nullif(job.lane, '') IS NOT DISTINCT FROM line.lane);
END
$venturi_link_rounds$;

-- Those of the callers whose next round this job may be. In a batch, its key, its lane or its
-- payload tells.
CREATE OR REPLACE FUNCTION {schema}.earlier_rounds(job bigint, callers bigint[])
RETURNS TABLE (id bigint, run_count int)
LANGUAGE sql STABLE
AS $venturi_earlier_rounds$
  SELECT caller.id, caller.run_count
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
  ORDER BY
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
BEGIN
  SELECT array_agg(earlier.id), array_agg(earlier.run_count) INTO ids, runs
  FROM earlier_rounds(job, callers) earlier;
  IF ids IS NULL THEN
    RETURN;
  END IF;

  -- Unlike a lock on the row, it holds up neither a renewal nor the handler's own statements.
  PERFORM pg_advisory_xact_lock_shared(key_lock_id('rounds of ' || caller.id))
  FROM unnest(ids[:most_locks]) caller (id);

  -- A completed job has its cancel only in the journal. And a thread may outlast its timeout or its
  -- lease, so its job may have been cancelled while it was pending.
  SELECT min(caller.id), count(*) = cardinality(ids) INTO cancelled, is_certain
  FROM unnest(ids, runs) caller (id, run_count)
  WHERE EXISTS (
    SELECT FROM journal entry
    WHERE entry.job_id = caller.id
      AND entry.run_no {hint.no_index} = caller.run_count
      AND entry.event {hint.no_index} = {event.cancel_requested}
    UNION ALL
    SELECT FROM finished ended
    WHERE ended.id = caller.id AND ended.status {hint.no_index} = {status.cancelled}
    {hint.keep_subquery});

  IF cancelled IS NULL AND is_new THEN
    PERFORM link_rounds(ids[1], ARRAY[job]);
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
    IF (cardinality(jobs) >= most_noted AND kind = ANY (kinds)) IS NOT TRUE THEN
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
