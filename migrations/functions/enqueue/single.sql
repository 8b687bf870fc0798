-- Stores one job, as insert_jobs stores several, but at less cost.
--   news   the notification without its times. NULL: the caller notifies the workers
CREATE OR REPLACE FUNCTION {schema}.insert_job(
  news text, kind text, priority smallint, payload json, dedup_key text, delay double precision,
  due timestamptz, trace text, start_within double precision, lane text,
  OUT id bigint, OUT due_in double precision)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_insert_job$
#variable_conflict use_variable
DECLARE
  at      CONSTANT timestamptz := clock_timestamp();
  visible CONSTANT timestamptz :=
    greatest(coalesce(due, at + make_interval(secs => greatest(delay, 0))), at);
  large   CONSTANT boolean := octet_length(payload::text) > 1024;
  state   CONSTANT smallint := CASE
    WHEN visible > at THEN {state.scheduled}
    WHEN lane > '' THEN {state.ready_in_lane}
    ELSE {state.ready}
  END;
  late    CONSTANT timestamptz := visible + make_interval(secs => start_within);
  -- An assignment costs much less than PERFORM.
  ignored text;
BEGIN
  INSERT INTO live AS job (
    created_at, visible_at, state, lane, kind, priority, dedup_key,
    payload, trace, start_by)
  VALUES (
    at, visible, state, lane, kind, priority, dedup_key,
    CASE WHEN NOT large THEN payload END, coalesce(trace, current_trace()), late)
  RETURNING job.id INTO id;
  IF large THEN
    INSERT INTO payload (job_id, body) VALUES (id, payload);
  END IF;

  due_in := nullif(date_part('epoch', visible - at), 0);
  IF news IS NOT NULL AND due_in IS NULL THEN
    ignored := announce_jobs(news || ';0', jobs => 1);
  ELSIF news IS NOT NULL THEN
    ignored := announce_jobs(
      format('%s;%s;at=%s',
        news,
        ceil(1000 * extract(epoch FROM visible - at)),
        ceil(1000 * extract(epoch FROM visible))),
      jobs => 1);
  END IF;
END
$venturi_insert_job$;
