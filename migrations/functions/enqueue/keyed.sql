-- The enqueue for clients that decide themselves how to merge a job with a pending one.
--
-- A job with a dedup key has to be looked for, decided upon and written under one lock. A plain
-- statement cannot do that, because its snapshot is older than the lock that it waits for.
--
-- The functions run with the caller's rights (docs/operate/security.md). They find these tables
-- whatever the caller's search_path is:
--   live         SELECT, INSERT, UPDATE
--   payload      SELECT, INSERT, UPDATE, DELETE
--   journal      SELECT, INSERT
--   wanted_job   SELECT
--   once         SELECT, INSERT, UPDATE, only for a once key
--
-- SQLSTATEs of our own:
--   22023   an argument makes no sense, and the message says which and why
--   VT001   a key was given above READ COMMITTED
--   VT004   the task is the next round of a cancelled job (next_rounds.sql)
-- From the server:
--   55P03   another transaction had the key for too long (see `wait`)
--   40P01   two transactions wanted two keys in opposite orders

-- The trace context that the transaction has set for its jobs:
--
--   SET LOCAL venturi.trace = '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01';
--
-- A setting, so that triggers and other languages can hand it on, and nothing is left behind in a
-- session. NULL means that there is none, or that it is too long or has control characters.
CREATE OR REPLACE FUNCTION {schema}.current_trace() RETURNS text
LANGUAGE sql STABLE PARALLEL SAFE
RETURN CASE
  WHEN octet_length(current_setting('venturi.trace', true)) BETWEEN 1 AND 512
    AND current_setting('venturi.trace', true) COLLATE "C" !~ E'[\\u0001-\\u001f\\u007f-\\u009f]'
  THEN current_setting('venturi.trace', true)
END;

COMMENT ON FUNCTION {schema}.current_trace() IS
  'The setting venturi.trace, where it is at most 512 bytes without control characters: what a '
  'job that is enqueued without a trace context gets.';

-- The notification for a job that is due in so many seconds, in the format that workers parse.
CREATE OR REPLACE FUNCTION {schema}.news_of_kind(
  kind text, due_in double precision, due timestamptz)
RETURNS text
LANGUAGE sql STABLE
AS $venturi_news_of_kind$
  SELECT format('v1;%s;%s%s',
    CASE WHEN kind COLLATE "C" ~ '[,;]' THEN '*' ELSE kind END,
    ceil(due_in * 1000)::bigint,
    CASE WHEN due_in > 0 THEN format(';at=%s', ceil(extract(epoch FROM due) * 1000)::bigint) END)
$venturi_news_of_kind$;

-- One round of an enqueue. The *candidate* is the newest job of this kind with this key, if it is
-- pending.
--
--   kind, payload     of the row to write
--   priority          0 high, 1 normal, 2 low
--   delay             seconds from now. 0 or less means ready at once. At most 100 years.
--   due_at            the time itself. If it is given, delay is ignored. The past means now; the
--                     latest is the end of 9999.
--   dedup_key         NULL means none. Then the job is inserted at once, and of what follows only
--                     notify and trace count.
--   decision          what to do with the candidate. NULL means not decided yet.
--                       'keep'         leave it as it is
--                       'replace'      give it this payload and priority, and remove its carry.
--                                      With the same payload it keeps its failures, and a more
--                                      urgent priority
--                       'with'         give it this payload, which was made of both, and this
--                                      carry; keep the more urgent priority
--                       'independent'  leave it as it is, and insert this job beside it
--                       'auto'         'replace' if the kind replaces, or else insert this job.
--                                      It refuses a job that lacks a key (missing_key)
--                       'occurrence'   of a schedule: 'keep' for the same payload, or else 'auto'
--                       'coalesce'     without a dedup key: see coalesce.sql
--                     'replace' and 'with' keep the earlier due time, but 'replace' takes a
--                     due_at. They never end a time that an error has named, nor the backoff of
--                     failures that they keep.
--   expected          the candidate that the decision is about: the `version` from an earlier
--                     answer.
--                       NULL    there is none
--                       '*'     any or none. It does not go with 'with'
--                       'look'  matches nothing, even without a dedup key. So the call takes the
--                               keys and describes the candidate, but never writes
--   carry             for 'with'. NULL keeps the stored one.
--   skip              IDs of jobs that cannot stand for the task, because the caller cannot read
--                     them, or is their handler. NULL means none.
--   wait              false: answer 'busy' instead of waiting for another transaction. true: wait
--                     for up to 5 seconds, or for the session's lock_timeout if it has one.
--   notify            wake workers when the transaction commits, if there is a reason
--   trace             the context of the trace that the job belongs to. Empty means none, and NULL
--                     that of current_trace. 'replace' and 'with' give it to the candidate, if
--                     there is one. 'keep' leaves the candidate's.
--   start_within      seconds from the due time. A job that has not started by then is cancelled.
--                     NULL means no deadline. 'replace' gives the deadline to the candidate. With
--                     'keep' and 'with' the later one applies, or else this task could be lost with
--                     an older one. At most 100 years.
--   once_key          NULL means none. Otherwise the answer is the job of an earlier call of this
--                     kind with the same key.
--   once_for          seconds for which this call is remembered, if it is the first. At most 100
--                     years.
--   created_at        when the job was meant to be stored, for the job of a schedule. NULL means
--                     now.
--   lane              the customer, account or API key that the job belongs to. NULL or empty means
--                     none. 'replace' and 'with' give it to the candidate, if there is one.
--   debounce_at_most  NULL means no debounce. Otherwise the candidate is postponed by `delay`, up
--                     to so many seconds from its first call.
--   until_ended       the once key also counts for as long as its job has not ended
--   formerly          former names of the kind. Its keys also count under these, and under
--                     those that workers declare.
--
-- Returns one row, whose `answer` is one of these:
--   'inserted', 'kept', 'replaced', or 'merged' (by 'with')
--               Done. `id` is the job that now stands for the task. `due_in` is the seconds until
--               it is due. `wakes` says whether to tell waiting workers, because the job is new,
--               due earlier, more urgent than before or in another lane.
--   'repeated'  Nothing was written, because `id` is the job of an earlier call with this once key.
--               It may have ended, or be the first of a chain.
--   'changed'   Nothing was written, because the candidate is not the expected one. The columns id,
--               version, due_in and found_* describe it. Decide and call again. If id is NULL,
--               there is no candidate any more. Then call again with expected NULL and the task's
--               own payload.
--   'busy'      Nothing was written, because another transaction has the key or the candidate. Call
--               again later.
--
-- Locks: an advisory lock on schema, kind and each key to the end of the transaction, then the
--   candidate. Take several keys in the order of (kind, once_key, dedup_key) COLLATE "C", or two
--   transactions may wait for each other.
-- Index: live_dedup, live_pkey, once_pkey. Without the settings below the planner might read an
--   empty table as a whole, and keep that plan.
CREATE OR REPLACE FUNCTION {schema}.store_keyed(
  kind text, payload json, priority int, delay double precision, due_at timestamptz, dedup_key text,
  decision text, expected text, carry json, skip bigint[], wait boolean, notify boolean,
  trace text,
  start_within double precision DEFAULT NULL,
  once_key text DEFAULT NULL,
  once_for double precision DEFAULT NULL,
  created_at timestamptz DEFAULT NULL,
  lane text DEFAULT NULL,
  debounce_at_most double precision DEFAULT NULL,
  until_ended boolean DEFAULT false,
  formerly text[] DEFAULT NULL,
  OUT answer text, OUT id bigint, OUT version text, OUT due_in double precision, OUT wakes boolean,
  OUT found_payload json, OUT found_carry json, OUT found_priority int,
  OUT found_created_at timestamptz, OUT found_visible_at timestamptz,
  OUT found_run_count int, OUT found_failure_count int)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET plan_cache_mode = force_generic_plan
AS $venturi_store_keyed$
DECLARE
  task    new_task := (
    kind, payload, priority, delay, due_at, dedup_key, carry,
    nullif(coalesce(trace, current_trace()), ''),
    start_within, once_key, once_for, nullif(lane, ''), debounce_at_most, until_ended);
  names   text[];
  missing text;
  met     record;
  pending merge_candidate;
  stored  stored_task;
  at      timestamptz;
  entries bigint := key_entries_read();
  -- An assignment costs much less than PERFORM.
  ignored text := check_task(task, decision, expected);
BEGIN
  IF once_key IS NOT NULL OR dedup_key IS NOT NULL THEN
    names   := CASE WHEN once_key IS NOT NULL THEN with_declared_names(kind || formerly) END;
    met     := meet_keys(task, names, expected, skip, wait);
    answer  := met.answer;
    pending := met.pending;
    IF answer = 'repeated' THEN
      id     := first_job(met.earlier_job);
      due_in := 0;
      wakes  := false;
    ELSIF answer = 'changed' THEN
      id                  := pending.id;
      version             := pending.version;
      -- Subtracted as numbers, because an infinite time in one row must not fail the other jobs.
      due_in              := extract(epoch FROM pending.visible_at)
                             - extract(epoch FROM clock_timestamp());
      found_payload       := pending.payload;
      found_carry         := pending.carry;
      found_priority      := pending.priority;
      found_created_at    := pending.created_at;
      found_visible_at    := pending.visible_at;
      found_run_count     := pending.run_count;
      found_failure_count := pending.failure_count;
    END IF;
  END IF;
  answer := coalesce(answer, CASE WHEN expected = 'look' THEN 'changed' END);
  IF answer IS NOT NULL THEN
    RETURN;
  END IF;

  -- Not now(), which is when the transaction began.
  at := coalesce(created_at, clock_timestamp());
  IF decision = 'auto' THEN
    missing := missing_key(
      kind, has_dedup_key => dedup_key IS NOT NULL, has_once_key => once_key IS NOT NULL);
    IF missing IS NOT NULL THEN
      RAISE EXCEPTION 'venturi: each task of the kind % has a % key, but this job has none',
        quote_literal(kind), missing
        USING ERRCODE = '22023', HINT = format(
          'Pass %s. To do without it, pass on_duplicate => ''independent''.',
          CASE missing WHEN 'dedup' THEN 'dedup_key' ELSE 'once_key, and until_ended => true' END);
    END IF;
  END IF;

  IF decision = 'coalesce' THEN
    stored := coalesce_task(task, at);
  ELSIF dedup_key IS NULL OR decision = 'independent' THEN
    stored := insert_task(task, at, replaces_earlier => false);
  ELSE
    stored := store_with_key(task, pending, decision, formerly, at);
  END IF;
  IF once_key IS NOT NULL THEN
    ignored := store_once_key(
      task, stored.id, at, used_names => CASE WHEN met.earlier_job IS NOT NULL THEN names END);
  END IF;

  ignored := note_round(
    stored.id, kind, is_new => stored.answer = 'inserted', callers => skip, in_transaction => wait);

  answer := stored.answer;
  id     := stored.id;
  wakes  := stored.wakes;
  due_in := greatest(extract(epoch FROM stored.due) - extract(epoch FROM at), 0);
  IF dedup_key IS NOT NULL THEN
    ignored := review_key_marks(kind || formerly, dedup_key, read_before => entries);
  END IF;
  IF notify AND wakes THEN
    ignored := announce_jobs(news_of_kind(kind, due_in, stored.due), jobs => 1);
  END IF;
END
$venturi_store_keyed$;

-- The same for callers that know no former names.
CREATE OR REPLACE FUNCTION {schema}.enqueue_keyed(
  kind text, payload json, priority int, delay double precision, due_at timestamptz, dedup_key text,
  decision text, expected text, carry json, skip bigint[], wait boolean, notify boolean,
  trace text DEFAULT {schema}.current_trace(),
  start_within double precision DEFAULT NULL,
  once_key text DEFAULT NULL,
  once_for double precision DEFAULT NULL,
  created_at timestamptz DEFAULT NULL,
  lane text DEFAULT NULL,
  debounce_at_most double precision DEFAULT NULL,
  until_ended boolean DEFAULT false,
  OUT answer text, OUT id bigint, OUT version text, OUT due_in double precision, OUT wakes boolean,
  OUT found_payload json, OUT found_carry json, OUT found_priority int,
  OUT found_created_at timestamptz, OUT found_visible_at timestamptz,
  OUT found_run_count int, OUT found_failure_count int)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_enqueue_keyed$
BEGIN
  SELECT stored.*
  INTO answer, id, version, due_in, wakes, found_payload, found_carry, found_priority,
    found_created_at, found_visible_at, found_run_count, found_failure_count
  FROM store_keyed(
    kind, payload, priority, delay, due_at, dedup_key, decision, expected, carry, skip, wait,
    notify, coalesce(trace, ''), start_within, once_key, once_for, created_at, lane,
    debounce_at_most, until_ended) stored;
END
$venturi_enqueue_keyed$;

COMMENT ON FUNCTION {schema}.enqueue_keyed(
  text, json, int, double precision, timestamptz, text, text, text, json, bigint[], boolean,
  boolean, text, double precision, text, double precision, timestamptz, text, double precision,
  boolean) IS
  'One round of an enqueue whose caller decides how it is merged with a pending job that has the '
  'same dedup key.';
