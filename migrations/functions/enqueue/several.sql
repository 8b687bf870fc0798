-- Several jobs with one call. src/queue/queries/ explains the parameters.

-- Stores jobs without looking for duplicates. Returns their IDs, and the seconds until each is due.
--   news   the notification without its times. NULL: the caller notifies the workers
CREATE OR REPLACE FUNCTION {schema}.insert_jobs(
  news text, kinds text[], priorities smallint[], payloads json[], dedup_keys text[],
  delays double precision[], due_times timestamptz[], traces text[],
  starts_within double precision[], lanes text[],
  OUT ids bigint[], OUT due_in double precision[])
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
SET plan_cache_mode = force_generic_plan
AS $venturi_insert_jobs$
DECLARE
  own_trace CONSTANT text := current_trace();
  ready     bigint;
  soonest   interval;
  first_due timestamptz;
BEGIN
  WITH given AS MATERIALIZED (
    SELECT nextval('job_id') AS id,
      -- In a long transaction of the caller, now() would be its beginning.
      clock_timestamp() AS at,
      octet_length(task.payload::text) > 1024 AS is_large,
      task.*
    FROM unnest(
        kinds, priorities, payloads, dedup_keys, delays, due_times, traces, starts_within, lanes)
      task (kind, priority, payload, dedup_key, delay, due, trace, start_within, lane)),

  -- A payload of more than 1024 bytes goes to a table of its own, which no claim and no settlement
  -- rewrites.
  apart AS (
    INSERT INTO payload (job_id, body)
    SELECT id, given.payload FROM given WHERE is_large),

  stored AS (
    INSERT INTO live (
      id, created_at, visible_at, state, lane, kind, priority, dedup_key, payload, trace, start_by)
    SELECT id, at, visible_at,
      CASE
        WHEN visible_at > at THEN {state.scheduled}
        WHEN lane > '' THEN {state.ready_in_lane}
        ELSE {state.ready}
      END,
      lane, kind, priority, dedup_key,
      CASE WHEN NOT is_large THEN payload END,
      coalesce(trace, own_trace),
      visible_at + make_interval(secs => start_within)
    FROM given
    CROSS JOIN LATERAL (
      SELECT greatest(coalesce(due, at + make_interval(secs => greatest(delay, 0))), at)
        AS visible_at) times
    RETURNING id, visible_at, nullif(visible_at - created_at, '0') AS wait)

  SELECT array_agg(id),
    array_agg(date_part('epoch', wait)),
    count(*) FILTER (WHERE wait IS NULL),
    min(wait),
    min(visible_at) FILTER (WHERE wait IS NOT NULL)
  INTO ids, due_in, ready, soonest, first_due
  FROM stored;

  IF news IS NOT NULL AND ready > 0 THEN
    PERFORM announce_jobs(news || ';0', jobs => ready);
  END IF;
  IF news IS NOT NULL AND first_due IS NOT NULL THEN
    PERFORM announce_jobs(
      format('%s;%s;at=%s',
        news,
        ceil(1000 * extract(epoch FROM soonest)),
        ceil(1000 * extract(epoch FROM first_due))),
      jobs => cardinality(ids) - ready);
  END IF;
END
$venturi_insert_jobs$;

-- New IDs in ascending order, for jobs that come by COPY.
CREATE OR REPLACE FUNCTION {schema}.reserve_ids(how_many int) RETURNS bigint[]
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_reserve_ids$
  SELECT array_agg(nextval('job_id')) FROM generate_series(1, how_many)
$venturi_reserve_ids$;

-- One round of store_keyed for each job.
--   room   how many bytes of candidates to return, at most. The first one always comes
CREATE OR REPLACE FUNCTION {schema}.store_all_keyed(
  decisions text[], expected text[], carries json[], skips text[], wait boolean, notify boolean,
  room bigint, once_keys text[], once_for double precision[], kinds text[], priorities smallint[],
  payloads json[], dedup_keys text[], delays double precision[], due_times timestamptz[],
  traces text[], starts_within double precision[], lanes text[],
  debounce_at_most double precision[], until_ended boolean[], formerly text[], is_chain boolean)
RETURNS TABLE (
  answer text, id bigint, version text, due_in double precision, wakes boolean,
  found_payload json, found_carry json, found_priority int, found_created_at timestamptz,
  found_visible_at timestamptz, found_run_count int, found_failure_count int)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
SET plan_cache_mode = force_generic_plan
AS $venturi_store_all_keyed$
DECLARE
  only_looks boolean := false;
  bytes      bigint;
  used       bigint := 0;
BEGIN
  FOR nth IN 1 .. cardinality(kinds) LOOP
    SELECT *
    INTO answer, id, version, due_in, wakes, found_payload, found_carry, found_priority,
      found_created_at, found_visible_at, found_run_count, found_failure_count
    FROM store_keyed(
      kinds[nth], payloads[nth], priorities[nth], delays[nth], due_times[nth], dedup_keys[nth],
      decision         => CASE WHEN only_looks THEN 'keep' ELSE decisions[nth] END,
      expected         => CASE WHEN only_looks THEN 'look' ELSE expected[nth] END,
      carry            => carries[nth],
      skip             => skips[nth]::bigint[],
      wait             => wait,
      notify           => notify,
      trace            => traces[nth],
      start_within     => starts_within[nth],
      once_key         => once_keys[nth],
      once_for         => once_for[nth],
      created_at       => NULL,
      lane             => lanes[nth],
      debounce_at_most => debounce_at_most[nth],
      until_ended      => until_ended[nth],
      formerly         => string_to_array(formerly[nth], chr(10)));
    only_looks := only_looks OR is_chain AND answer IN ('changed', 'busy');

    -- A round without a candidate may have stored its job, so its answer always comes.
    bytes := octet_length(found_payload::text) + coalesce(octet_length(found_carry::text), 0);
    IF used > 0 AND used + bytes > room THEN
      answer        := 'busy';
      found_payload := NULL;
      found_carry   := NULL;
    END IF;
    used := used + coalesce(bytes, 0);
    RETURN NEXT;
  END LOOP;
END
$venturi_store_all_keyed$;
