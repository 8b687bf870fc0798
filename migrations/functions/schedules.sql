-- The trigger of the table `schedule`.

-- Keeps the next time of a schedule right when its row changes, and notifies the workers when the
-- transaction commits.
--
-- New times or a new zone count from now. The former ones are kept while they have occurrences
-- without a job. The same goes for a retired schedule that comes back. After a pause, nothing is
-- made up. A schedule with a problem starts again after any change of its definition. If only its
-- job was rejected, it keeps its time.
CREATE OR REPLACE FUNCTION {schema}.schedule_changed() RETURNS trigger
LANGUAGE plpgsql
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_schedule_changed$
DECLARE
  is_changed CONSTANT boolean :=
    (NEW.kind, NEW.payload::text, NEW.priority, NEW.dedup_key, NEW.trace, NEW.start_within, NEW.lane, NEW.missed, NEW.overlap)
    IS DISTINCT FROM
    (OLD.kind, OLD.payload::text, OLD.priority, OLD.dedup_key, OLD.trace, OLD.start_within, OLD.lane, OLD.missed, OLD.overlap);
  has_new_times CONSTANT boolean := (NEW.times, NEW.zone) IS DISTINCT FROM (OLD.times, OLD.zone);
  -- The `paused_at` of a schedule that is paused only because it is retired.
  by_retirement CONSTANT timestamptz := 'epoch';
  changed_at    CONSTANT timestamptz := clock_timestamp();
  news          CONSTANT text := 'v1;*;{notification.never};schedules';
  is_back       boolean;
  refusal       text;
BEGIN
  IF TG_OP = 'INSERT' AND is_restored(NEW.counts_from) THEN
    RETURN NEW;
  END IF;

  -- The row takes over the schedule of another name, with all its times.
  IF OLD.retired_at IS NOT NULL AND NEW.counts_from <> OLD.counts_from THEN
    PERFORM pg_notify(TG_TABLE_SCHEMA, news);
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

  is_back := OLD.retired_at IS NOT NULL AND NEW.retired_at IS NULL;
  IF NEW.retired_at IS NOT NULL THEN
    NEW.paused_at := coalesce(NEW.paused_at, by_retirement);
  ELSIF is_back THEN
    NEW.paused_at := nullif(NEW.paused_at, by_retirement);
  END IF;

  IF TG_OP = 'INSERT'
    OR nullif(NEW.paused_at, by_retirement) IS DISTINCT FROM nullif(OLD.paused_at, by_retirement)
    OR is_changed AND OLD.problem IS NOT NULL AND OLD.next_at = 'infinity'
    OR is_back AND NOT isfinite(OLD.retired_at)
    OR has_new_times AND OLD.next_at > changed_at
  THEN
    NEW.counts_from  := changed_at;
    NEW.next_at      := NULL;
    NEW.problem      := NULL;
    NEW.former_times := NULL;
    PERFORM pg_notify(TG_TABLE_SCHEMA, news);
  ELSIF has_new_times OR is_back AND coalesce(OLD.next_at <= changed_at, true) THEN
    -- After several changes, no worker has seen the times in between. So the first ones count.
    NEW.former_times := coalesce(OLD.former_times, CASE
      WHEN OLD.times ~ '^[[:space:]]*(CRON_)?TZ=' THEN OLD.times
      ELSE format('CRON_TZ=%s %s', OLD.zone, OLD.times) END);
    NEW.former_from := coalesce(OLD.former_from, OLD.counts_from);
    NEW.gap_from    := coalesce(OLD.gap_from, OLD.retired_at);
    NEW.counts_from := changed_at;
    NEW.problem     := NULL;
    PERFORM pg_notify(TG_TABLE_SCHEMA, news);
  ELSIF is_changed OR is_back OR OLD.retired_at IS NULL AND NEW.retired_at IS NOT NULL THEN
    -- A worker may be about to write what it has decided for the old row. Its statement does
    -- nothing if this column has changed.
    NEW.counts_from := NEW.counts_from + interval '1 microsecond';
    NEW.problem     := CASE WHEN NOT is_changed THEN NEW.problem END;
    PERFORM pg_notify(TG_TABLE_SCHEMA, news);
  END IF;

  IF NEW.former_times IS NULL OR NEW.next_at > NEW.counts_from THEN
    NEW.former_times := NULL;
    NEW.former_from  := NULL;
    NEW.gap_from     := NULL;
  END IF;

  -- Times that follow from a wrong `counts_from` are wrong, too.
  NEW.calculated_at := greatest(
    NEW.counts_from,
    CASE WHEN NEW.next_at IS DISTINCT FROM OLD.next_at THEN changed_at ELSE NEW.calculated_at END);

  -- A worker has fired it.
  IF NEW.next_at > coalesce(OLD.next_at, '-infinity') THEN
    NEW.is_passed_over := false;
  END IF;
  RETURN NEW;
END
$venturi_schedule_changed$;
