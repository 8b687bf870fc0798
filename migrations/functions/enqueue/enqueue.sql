-- The enqueue for people, triggers and other languages:
--
--   SELECT venturi.enqueue('send_email', '{"to":"ada"}');
--
-- keyed.sql lists the privileges that it needs, and its errors.

-- Fails if a caller from SQL gives a payload or a lane that the library would refuse.
CREATE OR REPLACE FUNCTION {schema}.check_new_job(payload json, lane text) RETURNS void
LANGUAGE plpgsql STABLE
AS $venturi_check_new_job$
DECLARE
  problem CONSTANT text := problem_of_json(what => 'payload', given => payload);
BEGIN
  IF octet_length(payload::text) > 1000000 THEN
    RAISE EXCEPTION 'venturi: %', problem
      USING ERRCODE = '22023', HINT = 'Store the data elsewhere and enqueue its name.';
  ELSIF problem IS NOT NULL THEN
    RAISE EXCEPTION 'venturi: %', problem USING ERRCODE = '22023';
  END IF;

  -- Not in store_keyed, because stored schedules may have such lanes.
  IF lane COLLATE "C" ~ '^(/([^/]*/)?)?$' THEN
    RAISE EXCEPTION 'venturi: the lane % has no name; NULL means none',
      quote_literal(left(lane, 200))
      USING ERRCODE = '22023';
  END IF;
END
$venturi_check_new_job$;

-- Enqueues a job, and returns the id of the job that stands for it. Workers hear of it when the
-- transaction commits. With notify => false they find it when they poll. Then PREPARE TRANSACTION
-- works.
--
--   on_duplicate      what to do if a job of this kind with this dedup_key is pending. A task's own
--                     `merge` is Rust, so it does not run here.
--                       'auto'         'replace' if its workers declare that the kind replaces.
--                                      Otherwise another job, so that no task is lost.
--                                      It refuses a job without the dedup_key that they declare
--                       'replace'      its payload and priority. The earlier due time stays,
--                                      unless there is a due_at
--                       'keep'         leave it as it is
--                       'independent'  insert another job beside it
--                       'coalesce'     takes no dedup_key. Drop the job if an equal one is pending
--   start_within      seconds from the due time. If the job has not started by then, it is
--                     cancelled.
--   once_key,         for once_for seconds, a repeated call with the same kind and once_key returns
--   once_for          the first job, even if that has ended.
--   until_ended       a repeated call with the same kind and once_key returns the first job until
--                     that has ended. It needs no once_for.
--   debounce,         instead of a delay, with a dedup_key. The job is due `debounce` seconds after
--   debounce_at_most  the last call, but at most debounce_at_most seconds after the first.
--   lane              the customer, account or API key that the job belongs to. A lane that begins
--                     with a slash belongs to all kinds. NULL means none. '' and '/customer/' are
--                     refused, because the job would escape the limits of its customer.
--
-- As the body of a trigger:
--
--   PERFORM venturi.enqueue('index_page', to_json(NEW), dedup_key => NEW.id::text);
--
-- Cast jsonb: to_jsonb(NEW)::json. A second function for jsonb would make every call with a plain
-- literal ambiguous.
CREATE OR REPLACE FUNCTION {schema}.enqueue(
  kind             text,
  payload          json             DEFAULT 'null',
  priority         int              DEFAULT 1,
  delay            double precision DEFAULT 0,
  dedup_key        text             DEFAULT NULL,
  on_duplicate     text             DEFAULT 'auto',
  due_at           timestamptz      DEFAULT NULL,
  notify           boolean          DEFAULT true,
  start_within     double precision DEFAULT NULL,
  once_key         text             DEFAULT NULL,
  once_for         double precision DEFAULT NULL,
  lane             text             DEFAULT NULL,
  debounce         double precision DEFAULT NULL,
  debounce_at_most double precision DEFAULT NULL,
  until_ended      boolean          DEFAULT false)
RETURNS bigint
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_enqueue$
BEGIN
  PERFORM check_new_job(payload, lane);
  IF on_duplicate IS NULL OR on_duplicate IN ('with', 'occurrence') THEN
    RAISE EXCEPTION 'venturi: on_duplicate is %, not auto, keep, replace, independent or coalesce',
      coalesce(quote_literal(left(on_duplicate, 200)), 'NULL')
      USING ERRCODE = '22023';
  END IF;

  -- Without a key there is nothing to keep or replace, and 'auto' checks that none is needed.
  IF dedup_key IS NULL AND on_duplicate IN ('keep', 'replace') THEN
    on_duplicate := 'auto';
  END IF;

  IF num_nonnulls(debounce, debounce_at_most) > 0 OR until_ended THEN
    IF until_ended AND once_key IS NULL THEN
      RAISE EXCEPTION 'venturi: until_ended needs a once_key' USING ERRCODE = '22023';
    ELSIF num_nonnulls(debounce, debounce_at_most) = 1 THEN
      RAISE EXCEPTION 'venturi: debounce needs debounce_at_most, and the other way round'
        USING ERRCODE = '22023';
    ELSIF debounce IS NOT NULL AND dedup_key IS NULL THEN
      RAISE EXCEPTION 'venturi: debounce needs a dedup_key, which says what belongs together'
        USING ERRCODE = '22023';
    ELSIF debounce IS NOT NULL AND (delay <> 0 OR due_at IS NOT NULL) THEN
      RAISE EXCEPTION 'venturi: debounce sets the due time, so leave out delay and due_at'
        USING ERRCODE = '22023';
    ELSIF debounce NOT BETWEEN 0 AND debounce_at_most OR debounce_at_most = 'NaN' THEN
      RAISE EXCEPTION
        'venturi: debounce is % seconds, but it has to lie between 0 and debounce_at_most, '
        'which is %', debounce, debounce_at_most
        USING ERRCODE = '22023';
    END IF;
    delay    := coalesce(debounce, delay);
    once_for := coalesce(once_for, CASE WHEN until_ended THEN 0 END);
  END IF;

  IF to_regproc('enqueue_from_coordinator') IS NOT NULL THEN
    -- citus/passing_on.sql makes it, because on Citus the tables are on another server.
    RETURN enqueue_from_coordinator(
      kind, payload, priority, delay, dedup_key, on_duplicate, due_at, notify, start_within,
      once_key, once_for, lane, debounce_at_most, until_ended);
  END IF;

  RETURN (
    SELECT stored.id
    FROM store_keyed(
      kind, payload, priority, delay, due_at, dedup_key,
      decision         => on_duplicate,
      expected         => '*',  -- any candidate, or none
      carry            => NULL,
      skip             => NULL,
      wait             => true,
      notify           => coalesce(notify, true),
      trace            => NULL,
      start_within     => start_within,
      once_key         => once_key,
      once_for         => once_for,
      created_at       => NULL,
      lane             => lane,
      debounce_at_most => debounce_at_most,
      until_ended      => until_ended) stored);
END
$venturi_enqueue$;

COMMENT ON FUNCTION {schema}.enqueue(
  text, json, int, double precision, text, text, timestamptz, boolean, double precision, text,
  double precision, text, double precision, double precision, boolean) IS
  'Enqueues a job and returns its number. payload: json; cast jsonb with ::json. priority: 0 '
  'high, 1 normal, 2 low. delay: seconds. due_at: instead of a delay; past: now. on_duplicate: '
  'replace, keep or independent, when a job of the kind with the same dedup_key is pending; auto '
  'replaces if the kind does so, and otherwise stores another job; or '
  'coalesce, without a key, to drop the job if an equal one is pending. notify: false for a '
  'transaction that is to be prepared. start_within: seconds from the due time; if it has not '
  'started by then, it is cancelled. once_key: for once_for seconds, a call with the same kind '
  'and once_key returns this job. until_ended: it does so until the job has ended. debounce: '
  'seconds from the last call with the dedup_key, but at most debounce_at_most from the first. '
  'lane: the customer, account or API key that the job belongs to.';
