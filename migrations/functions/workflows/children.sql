-- Enqueues the children of a running job, once. src/handler/queries/store_children.sql explains the
-- parameters. A child without a trace context inherits that of its parent.
--
-- The result of the step has the lowest and the highest ID of the children, and their number. Other
-- jobs may have IDs between them.
CREATE OR REPLACE FUNCTION {schema}.store_children(
  worker text, job bigint, run int, name text,
  kinds text[], priorities smallint[], payloads json[], delays double precision[],
  due_times timestamptz[], traces text[], starts_within double precision[], lanes text[],
  began timestamptz,
  OUT answer smallint, OUT result json, OUT ids bigint[])
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
SET plan_cache_mode = force_generic_plan
SET lock_timeout = '25ms'
AS $venturi_store_children$
DECLARE
  held    record;
  new_ids bigint[] := '{}';
BEGIN
  SELECT own.trace, with_origin(own.origins, own.kind, own.lane) AS origins INTO held
  FROM live own
  WHERE own.id = job
    AND own.run_count = run
    AND own.claimed_by = worker
    AND own.state {hint.no_index} = {state.claimed}
    -- The trigger `entry_added` checks this again, under a stronger lock.
    AND own.cancel_requested_at IS NULL
  FOR KEY SHARE;
  IF NOT FOUND THEN
    answer := {step.lost};
    RETURN;
  END IF;

  FOR nth IN 1 .. cardinality(kinds) LOOP
    new_ids[nth] := nextval('job_id');
  END LOOP;
  result := json_build_array(
    coalesce(new_ids[1], 0), coalesce(new_ids[cardinality(kinds)], 0), cardinality(kinds));

  INSERT INTO journal (job_id, run_no, event, note, claimed_at, attachment)
  VALUES (job, run, {event.children}, name, began, result)
  ON CONFLICT DO NOTHING;
  IF NOT FOUND THEN
    SELECT * INTO answer, result FROM earlier_step(job, name, is_signal => false);
    RETURN;
  END IF;

  IF array_remove(lanes, NULL) <> '{}' THEN
    PERFORM refuse_blocked_children(job, kinds, lanes);
  END IF;

  WITH given AS (
    SELECT nth,
      octet_length(payloads[nth]::text) > 1024 AS is_large,
      greatest(
        coalesce(due_times[nth], now() + make_interval(secs => greatest(delays[nth], 0))),
        now()) AS due
    FROM generate_series(1, cardinality(kinds)) nth),

  large_payloads AS (
    INSERT INTO payload (job_id, body)
    SELECT new_ids[nth], payloads[nth]
    FROM given
    WHERE is_large)

  INSERT INTO live (
    id, created_at, visible_at, state, lane, kind, priority, payload, trace, start_by,
    parent, origins)
  SELECT new_ids[nth], now(), due,
    CASE
      WHEN due > now() THEN {state.scheduled}
      WHEN lanes[nth] > '' THEN {state.ready_in_lane}
      ELSE {state.ready}
    END,
    lanes[nth], kinds[nth], priorities[nth],
    CASE WHEN NOT is_large THEN payloads[nth] END,
    coalesce(traces[nth], held.trace),
    due + make_interval(secs => starts_within[nth]),
    job, held.origins
  FROM given;

  answer := {step.stored};
  ids    := new_ids;
END
$venturi_store_children$;
