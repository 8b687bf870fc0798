-- The trigger of the table `schedule`.

-- Resets the next time of a schedule that has changed.
-- Each change of a schedule's times, zone or pause counts from now, so that it never makes up for times before it. A worker then
-- calculates the next time. The notification wakes workers when the transaction commits, in the format that they parse.
-- A schedule with a problem starts again after any change of its definition. If only its job was rejected, it keeps its time.
CREATE OR REPLACE FUNCTION {schema}.schedule_changed() RETURNS trigger
LANGUAGE plpgsql
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_schedule_changed$
DECLARE
  is_changed CONSTANT boolean :=
    (NEW.kind, NEW.payload::text, NEW.priority, NEW.dedup_key, NEW.trace, NEW.start_within, NEW.lane, NEW.missed, NEW.overlap)
    IS DISTINCT FROM
    (OLD.kind, OLD.payload::text, OLD.priority, OLD.dedup_key, OLD.trace, OLD.start_within, OLD.lane, OLD.missed, OLD.overlap);
  refusal text;
BEGIN
  IF TG_OP = 'INSERT' AND is_restored(NEW.counts_from) THEN
    RETURN NEW;
  END IF;

  IF NEW.lane IS DISTINCT FROM OLD.lane AND NEW.lane ~ '^(/([^/]*/)?)?$' THEN
    RAISE EXCEPTION 'venturi: the lane % has no name; NULL means none',
      quote_literal(left(NEW.lane, 200))
      USING ERRCODE = '22023';
  END IF;

  -- Only a new payload is checked, so that a worker can still move a schedule with an old one.
  IF NEW.payload::text IS DISTINCT FROM OLD.payload::text THEN
    refusal := problem_of_json(what => 'payload', given => NEW.payload);
    IF refusal IS NOT NULL THEN
      RAISE EXCEPTION 'venturi: %', refusal USING ERRCODE = '22023';
    END IF;
  END IF;

  IF TG_OP = 'INSERT' OR (NEW.times, NEW.zone, NEW.paused_at) IS DISTINCT FROM (OLD.times, OLD.zone, OLD.paused_at)
    OR is_changed AND OLD.problem IS NOT NULL AND OLD.next_at = 'infinity'
  THEN
    NEW.counts_from := clock_timestamp();
    NEW.next_at     := NULL;
    NEW.problem     := NULL;
    PERFORM pg_notify(TG_TABLE_SCHEMA, 'v1;*;3153600000000;schedules');
  ELSIF is_changed THEN
    -- A worker may be about to store a problem of the old definition. Its statement does nothing if this column has changed.
    NEW.counts_from := NEW.counts_from + interval '1 microsecond';
    NEW.problem     := NULL;
    PERFORM pg_notify(TG_TABLE_SCHEMA, 'v1;*;3153600000000;schedules');
  END IF;

  IF NEW.next_at IS DISTINCT FROM 'infinity' THEN
    NEW.resume_at := NULL;
  ELSIF NEW.resume_at IS NULL AND NEW.problem IS NOT NULL AND NEW.last_at IS NOT DISTINCT FROM OLD.last_at THEN
    -- A worker of schema 10 stops the schedule without a job. A newer one may understand the expression.
    NEW.resume_at := coalesce(OLD.next_at, '-infinity');
  END IF;
  RETURN NEW;
END
$venturi_schedule_changed$;
