-- Moves back the times that were stored while the server's clock was ahead (watching.sql).
--
-- What seems to have happened in the future counts as having happened at `back_at`, when the clock
-- was found to be back. A time that was counted from it moves along. So a backoff of 10 minutes
-- ends 10 minutes after `back_at`, which is a little late, and never early.
--
-- Rates, turns, marks, busy kinds and `wanted_lock` need none of this, because their readers leave
-- out the times that lie in the future. The other times only keep a row for longer.

-- Corrects all but the unfinished jobs.
--   wrong  the times that the clock has shown while it was ahead
CREATE OR REPLACE FUNCTION {schema}.correct_times(wrong tstzrange, back_at timestamptz)
RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_correct_times$
#variable_conflict use_variable
DECLARE
  future    CONSTANT timestamptz := back_at + interval '1 min';
  -- In seconds, because the length of a day depends on the session's time zone.
  error     CONSTANT interval := make_interval(secs => extract(epoch FROM upper(wrong) - back_at));
  -- Leases and cooldowns don't say when they began. Those that end here are taken for wrong. One
  -- that ends later is longer than the error, so it lasts at most twice as long as it should.
  first_end CONSTANT timestamptz := greatest(lower(wrong) - interval '2 min', future);
  last_end  CONSTANT timestamptz := upper(wrong) + error;
BEGIN
  UPDATE schedule own
  SET counts_from = back_at,
    calculated_at = back_at,
    next_at = CASE WHEN own.next_at <= back_at THEN own.next_at END,
    former_times = CASE WHEN own.next_at <= back_at THEN own.former_times END,
    problem = NULL
  WHERE own.calculated_at > future;
  IF FOUND THEN
    PERFORM pg_notify((current_schemas(false))[2], 'v1;*;{notification.never};schedules');
  END IF;

  -- A worker that has sent a heartbeat since renews its leases itself.
  UPDATE live run
  SET claim_expires_at = run.claim_expires_at - error
  WHERE run.id = ANY (ARRAY(
    SELECT held.id
    FROM live held
    WHERE held.state = {state.claimed}
      AND held.claim_expires_at BETWEEN first_end AND last_end
      AND NOT EXISTS (
        SELECT FROM worker holder
        WHERE holder.name = held.claimed_by
          AND holder.seen_at BETWEEN back_at - interval '1 s' AND future
        {hint.keep_subquery})
    FOR NO KEY UPDATE OF held SKIP LOCKED));

  UPDATE worker own
  SET started_at = least(own.started_at, back_at),
    seen_at = least(own.seen_at, back_at),
    expires_at = own.expires_at - greatest(own.seen_at - back_at, '0'),
    -- The grace period begins again.
    remove_at = CASE WHEN NOT isfinite(own.remove_at) THEN own.remove_at END
  WHERE greatest(own.started_at, own.seen_at, own.remove_at) > future;

  UPDATE kind_state state
  SET cools_until = state.cools_until - error
  WHERE state.cools_until BETWEEN first_end AND last_end;
  UPDATE lane own
  SET cools_until = own.cools_until - error, next_start = own.next_start - error
  WHERE own.cools_until BETWEEN first_end AND last_end;

  -- The period of a once key begins with its job. The upper bound keeps it from moving twice.
  UPDATE once call
  SET expires_at = call.expires_at - (job.created_at - back_at)
  FROM once early
  CROSS JOIN LATERAL (
    SELECT own.created_at FROM live own WHERE own.id = early.job_id
    UNION ALL
    SELECT own.created_at FROM finished own WHERE own.id = early.job_id
    LIMIT 1) job
  WHERE early.expires_at BETWEEN first_end AND last_end
    AND early.is_over IS NULL
    AND job.created_at BETWEEN future AND early.expires_at
    AND early.expires_at - job.created_at < job.created_at - back_at
    AND (call.kind, call.key) = (early.kind, early.key);

  -- A retry of many jobs leaves out those that end after its start. And a dead job stops its lane
  -- only if it has ended after `stops_since` and `released_at`.
  UPDATE finished job
  SET finished_at = back_at
  WHERE job.status IN ({status.dead}, {status.cancelled}) AND job.finished_at > future;
  -- Otherwise a task from then would seem newer than all later ones with its dedup key.
  UPDATE requeue_marker marker SET task_at = back_at WHERE marker.task_at > future;
  UPDATE lane own SET released_at = back_at WHERE own.released_at > future;
  UPDATE limits rule
  SET changed_at = least(rule.changed_at, back_at),
    stops_since = least(rule.stops_since, back_at - interval '1 microsecond')
  WHERE greatest(rule.changed_at, rule.stops_since) > future;

  -- Retention has read up to the wrong time less the age of the jobs, which may be any time.
  UPDATE kind_state state SET swept_until = NULL WHERE state.swept_until IS NOT NULL;
  UPDATE form_token form SET held_until = back_at WHERE form.held_until >= first_end;
  DELETE FROM throughput sums WHERE sums.minute > future;
END
$venturi_correct_times$;

-- True if so many seconds are a duration that a caller has given. Nothing stores whether a job got
-- a delay or an instant, which must not move. But the server's times have microseconds, so an
-- instant lies whole seconds after one of them only once in a million times.
CREATE OR REPLACE FUNCTION {schema}.is_given_duration(seconds numeric) RETURNS boolean
LANGUAGE sql IMMUTABLE
AS $venturi_is_given_duration$
  SELECT seconds >= 0 AND seconds = round(seconds, CASE WHEN seconds < 10 THEN 3 ELSE 0 END)
$venturi_is_given_duration$;

-- The time from which the due time of a pending job was counted. NULL: it may be an instant.
CREATE OR REPLACE FUNCTION {schema}.start_of_wait(job bigint) RETURNS timestamptz
LANGUAGE plpgsql STABLE
AS $venturi_start_of_wait$
DECLARE
  own record;
BEGIN
  SELECT pending.state, pending.run_count, pending.created_at, pending.visible_at INTO own
  FROM live pending
  WHERE pending.id = job;
  IF NOT isfinite(own.visible_at) THEN
    RETURN NULL;
  ELSIF own.state <> {state.scheduled} THEN
    RETURN own.visible_at;
  END IF;

  RETURN greatest(
    CASE WHEN own.run_count = 0 AND is_given_duration(
      extract(epoch FROM own.visible_at) - extract(epoch FROM own.created_at))
    THEN own.created_at END,
    (SELECT max(entry.at)
     FROM journal entry
     WHERE entry.job_id = job AND entry.run_no {hint.no_index} = own.run_count AND CASE
       WHEN entry.event = {event.merged}
         THEN is_given_duration(extract(epoch FROM own.visible_at - entry.at))
       -- A run ends with a duration, unless a later task has given the job its own time. A workflow
       -- that sleeps until an instant merely wakes, and goes on sleeping.
       ELSE entry.claimed_by IS NOT NULL AND NOT EXISTS (
         SELECT FROM journal later
         WHERE later.job_id = job AND later.id > entry.id
           AND later.event {hint.no_index} = {event.merged} AND later.note <> 'kept')
     END));
END
$venturi_start_of_wait$;

-- Corrects a pending job and its journal. Returns false if it is locked, or pending no more.
CREATE OR REPLACE FUNCTION {schema}.correct_job(job bigint, back_at timestamptz) RETURNS boolean
LANGUAGE plpgsql VOLATILE
AS $venturi_correct_job$
DECLARE
  future CONSTANT timestamptz := clock_timestamp() + interval '1 min';
  began  timestamptz;
  error  interval := '0';
BEGIN
  PERFORM FROM live own
  WHERE own.id = job AND own.state {hint.no_index} < {state.claimed}
  FOR NO KEY UPDATE SKIP LOCKED;
  IF NOT FOUND THEN
    RETURN false;
  END IF;

  began := start_of_wait(job);
  IF began > future THEN
    error := make_interval(secs => extract(epoch FROM began - back_at));
  END IF;
  UPDATE live own
  SET visible_at = own.visible_at - error,
    start_by = CASE WHEN own.start_by >= began THEN own.start_by - error ELSE own.start_by END,
    -- After a run, the idempotency key depends on it.
    created_at = CASE
      WHEN own.run_count = 0 AND own.created_at > future THEN back_at
      ELSE own.created_at
    END,
    unreadable_until = own.unreadable_until - error,
    unreadable_at = CASE WHEN own.unreadable_at > future THEN back_at ELSE own.unreadable_at END,
    unreadable_since =
      CASE WHEN own.unreadable_since > future THEN back_at ELSE own.unreadable_since END
  WHERE own.id = job;

  -- The waits of a pause count from its entry, so those that end at an instant become longer.
  UPDATE journal entry
  SET at = back_at,
    claimed_at = CASE WHEN entry.claimed_at > back_at THEN back_at ELSE entry.claimed_at END,
    waits = coalesce(
      (SELECT jsonb_agg(
         CASE
           WHEN listed.wait ->> 'for' <> 'attempt' AND NOT is_given_duration(given.seconds)
           THEN listed.wait || jsonb_build_object(
             'seconds', given.seconds + extract(epoch FROM entry.at - back_at))
           ELSE listed.wait
         END
         ORDER BY listed.nth)
       FROM jsonb_array_elements(entry.waits) WITH ORDINALITY listed (wait, nth),
         LATERAL (SELECT (listed.wait ->> 'seconds')::numeric) given (seconds)),
      entry.waits)
  WHERE entry.job_id = job AND entry.at > future AND isfinite(entry.at);
  RETURN true;
END
$venturi_correct_job$;

-- Corrects the pending ones among the next jobs, from this ID downwards, because the newest are the
-- likeliest to be wrong. Returns the ID with which to go on, or NULL at the end.
CREATE OR REPLACE FUNCTION {schema}.correct_jobs(last_job bigint, back_at timestamptz)
RETURNS bigint
LANGUAGE plpgsql VOLATILE
AS $venturi_correct_jobs$
DECLARE
  -- Either takes a few tenths of a second, for which the heartbeat has its connection.
  most_read    CONSTANT int := 10000;
  most_changed CONSTANT int := 1000;
  future       CONSTANT timestamptz := clock_timestamp() + interval '1 min';
  -- The age of such a job is its occurrence, which its handler reads. If it is ready, it stays.
  occurrences  CONSTANT bigint[] := ARRAY(
    SELECT unnest(own.earlier_jobs || own.last_job) FROM schedule own WHERE own.last_at > future);
  job          record;
  read         int := 0;
  changed      int := 0;
  skipped      bigint;
BEGIN
  FOR job IN
    SELECT own.id,
      own.state < {state.claimed} AND (
        own.run_count = 0 AND own.created_at > future
          AND (own.state = {state.scheduled} OR array_position(occurrences, own.id) IS NULL)
        OR own.visible_at > future AND EXISTS (
          SELECT FROM journal entry
          WHERE entry.job_id = own.id AND entry.at > future
          {hint.keep_subquery})) AS is_wrong
    FROM live own
    WHERE own.id <= last_job
    ORDER BY own.id DESC
    LIMIT most_read
  LOOP
    read := read + 1;
    IF job.is_wrong THEN
      IF correct_job(job.id, back_at) THEN
        changed := changed + 1;
      ELSE
        skipped := greatest(skipped, job.id);
      END IF;
    END IF;
    IF read = most_read OR changed = most_changed THEN
      RETURN coalesce(skipped, job.id);
    END IF;
  END LOOP;
  RETURN skipped;
END
$venturi_correct_jobs$;
