-- Why a pending job does not run, as `venturi jobs show` and the view `jobs` report it.
--
-- Claims store no reason when they pass over a job. So this function asks room_of, as they do.
-- It only reads, and needs no rights on the table `turn`.
--
-- Example: a job has been due for 10 minutes, and its kind has `per_lane = 3`. If 3 jobs of its
-- lane run, it waits for a 'full lane'. If one of those belongs to a killed worker, it waits for an
-- 'abandoned job', until that job's lease ends. If only 2 run, it waits for a 'free worker'.
--
-- README.md explains the terms and the names that all files of this folder use.

-- Why a pending job does not run yet, and until when if that is known. NULL: it is not pending.
-- docs/operate/troubleshooting.md explains the reasons. They are checked in this order:
--
--   the job    due time, earlier job (with its dedup key)
--   its kind   paused kind, newer worker, cooldown of kind, full kind, rate of kind
--   its lane   cooldown of lane, full lane, earlier job (not due), dead job, rate of lane,
--              earlier job (ready)
--   otherwise  free worker
--
-- 'abandoned job' replaces 'full kind' or 'full lane' if the limit is reached only because of jobs
-- whose workers are no longer live.
CREATE OR REPLACE FUNCTION {schema}.waits_for(job_id bigint, OUT reason text, OUT until timestamptz)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_waits_for$
#variable_conflict use_variable
DECLARE
  at      CONSTANT timestamptz := clock_timestamp();
  job     live;
  names   text[];
  -- The room of its kind, and then of its lane.
  room    record;
  lease   timestamptz;
BEGIN
  SELECT * INTO job FROM live asked WHERE asked.id = job_id;
  IF coalesce(job.state, {state.claimed}) = {state.claimed} THEN
    -- It runs, or it is not in `live`.
    RETURN;
  ELSIF job.state = {state.scheduled} AND job.visible_at > at THEN
    reason := 'due time';
    until  := job.visible_at;
    RETURN;
  ELSIF job.state = {state.scheduled} AND job.replaces_earlier THEN
    IF kind_replaces(job.kind)
      AND earlier_run(job.id, with_declared_names(ARRAY[job.kind]), job.dedup_key) IS NOT NULL
    THEN
      reason := 'earlier job';
      RETURN;
    END IF;
  END IF;

  names := names_of(job.kind);
  room  := room_at(job.kind, of_lane => '', at => at);
  IF room.reason IS NULL AND job.lane > '' THEN
    room := room_at(job.kind, job.lane, at);
  END IF;
  reason := room.reason;
  until  := room.opens_at;

  -- An ordered lane may be open, but for another job.
  IF reason IS NULL AND room.next_id IS NOT NULL THEN
    SELECT 'earlier job' INTO reason
    FROM first_missing_lanes(complete_mark(), names) missing
    WHERE room.next_id <> job.id AND (room.next_at, room.next_id) < (job.created_at, job.id)
      OR missing.created_at <= job.created_at
      OR missing.due_at <= job.visible_at;
  END IF;

  IF reason IN ('full kind', 'full lane') THEN
    lease := abandoned_until(
      counted_runs(names, of_lane => CASE reason WHEN 'full lane' THEN job.lane END), room.most);
  END IF;
  IF lease IS NOT NULL THEN
    reason := 'abandoned job';
    until  := lease;
  END IF;

  reason := coalesce(reason, 'free worker');
END
$venturi_waits_for$;
