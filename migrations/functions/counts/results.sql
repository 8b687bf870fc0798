-- What the statements of counts, lists and the doctor call. Each takes `mark_for_counts()`, and
-- reads with the functions of scans.sql. A `most` that is NULL means no limit.

-- The kinds that may have pending jobs: those of the mark, and up to `most` others that have some.
-- The others have no worker, and so few dead entries. A loose index scan finds them in the gaps
-- between the kinds of the mark.
CREATE OR REPLACE FUNCTION {schema}.kinds_to_count(known {schema}.mark, most int) RETURNS text[]
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
SET plan_cache_mode = force_generic_plan
SET enable_seqscan = off
SET enable_bitmapscan = off
SET enable_sort = off
SET jit = off
AS $venturi_kinds_to_count$
DECLARE
  others text[] := '{}';
  -- The bounds of a gap, both exclusive.
  low    text COLLATE "C" := '';
  high   text COLLATE "C";
BEGIN
  -- The NULL stands for the gap behind the last kind.
  FOREACH high IN ARRAY ARRAY(SELECT unnest(known.kinds) COLLATE "C" ORDER BY 1) || NULL::text LOOP
    WHILE (cardinality(others) >= most) IS NOT TRUE LOOP
      IF high IS NULL THEN
        low := least(
          (SELECT job.kind FROM live job WHERE job.state = {state.ready} AND job.kind > low
           ORDER BY job.kind, job.priority LIMIT 1),
          (SELECT job.kind FROM live job WHERE job.state = {state.ready_in_lane} AND job.kind > low
           ORDER BY job.kind, job.priority LIMIT 1),
          (SELECT job.kind FROM live job WHERE job.state = {state.scheduled} AND job.kind > low
           ORDER BY job.kind, job.visible_at LIMIT 1));
      ELSE
        low := least(
          (SELECT job.kind FROM live job
           WHERE job.state = {state.ready} AND job.kind > low AND job.kind < high
           ORDER BY job.kind, job.priority LIMIT 1),
          (SELECT job.kind FROM live job
           WHERE job.state = {state.ready_in_lane} AND job.kind > low AND job.kind < high
           ORDER BY job.kind, job.priority LIMIT 1),
          (SELECT job.kind FROM live job
           WHERE job.state = {state.scheduled} AND job.kind > low AND job.kind < high
           ORDER BY job.kind, job.visible_at LIMIT 1));
      END IF;
      EXIT WHEN low IS NULL;
      others := others || low;
    END LOOP;
    low := high;
  END LOOP;
  RETURN others || known.kinds;
END
$venturi_kinds_to_count$;

-- How far counts read the two sorts of entries that have no ranges: those of `live_again`, and
-- those of `live_scheduled` in the future. A wait that ends early leaves a dead entry in both, and
-- the living ones lie anywhere among these. So beside very many, only a part is counted.
--   is_cut             the bounds leave out some jobs
--   first_id, last_id  of the jobs that have ended a run
--   last_due           of the jobs that are due later, if the mark has their kind
-- It has the privileges of its owner, because readers have none on the sequence.
CREATE OR REPLACE FUNCTION {schema}.bounds_of_counts(
  known {schema}.mark,
  OUT is_cut boolean, OUT first_id bigint, OUT last_id bigint, OUT last_due timestamptz)
LANGUAGE plpgsql STABLE SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_bounds_of_counts$
DECLARE
  -- About 50,000 entries. A queue with few retries and waits stays below, and is counted in full.
  large_index    CONSTANT bigint := 1500000;
  -- About 100,000 entries. Delayed jobs that were cancelled are in this index alone.
  large_schedule CONSTANT bigint := 4000000;
BEGIN
  is_cut := keeps_many_dead_rows(known)
    AND (pg_relation_size('live_again') > large_index
      OR pg_relation_size('live_scheduled') > large_schedule);
  IF is_cut THEN
    last_id  := next_id('job_id') - 1;
    first_id := last_id - 9999;
    last_due := now() + interval '5 minutes';
  ELSE
    first_id := -9223372036854775808;
    last_id  := 9223372036854775807;
    last_due := 'infinity';
  END IF;
END
$venturi_bounds_of_counts$;

-- How many pending jobs a kind has. It stops at `most` in each scan.
--   ready, since  those that are due, promoted or not, and the earliest due time among them
--   scheduled     those that are due later, up to `last_due`
CREATE OR REPLACE FUNCTION {schema}.count_pending(
  known {schema}.mark, of_kind text, last_due timestamptz, most int,
  OUT ready bigint, OUT since timestamptz, OUT scheduled bigint)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
SET plan_cache_mode = force_generic_plan
SET enable_seqscan = off
SET enable_bitmapscan = off
SET enable_sort = off
SET jit = off
AS $venturi_count_pending$
BEGIN
  SELECT count(*), min(due.visible_at) INTO ready, since
  FROM (
    SELECT job.visible_at FROM scan_ready(known, of_kind, most) job
    UNION ALL
    SELECT job.visible_at FROM scan_ready_in_lanes(known, of_kind, most) job
    UNION ALL
    (SELECT job.visible_at FROM scan_scheduled(known, of_kind, '-infinity', now()) job LIMIT most)
  ) due;

  SELECT count(*) INTO scheduled
  FROM (
    SELECT FROM scan_scheduled(known, of_kind, now() + interval '1 us', last_due) LIMIT most) later;
END
$venturi_count_pending$;

-- The jobs that `count_pending` counts as ready.
CREATE OR REPLACE FUNCTION {schema}.first_due_now(known {schema}.mark, of_kind text, most int)
RETURNS TABLE (id bigint, visible_at timestamptz)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
SET plan_cache_mode = force_generic_plan
SET enable_seqscan = off
SET enable_bitmapscan = off
SET enable_sort = off
SET jit = off
AS $venturi_first_due_now$
BEGIN
  RETURN QUERY
  SELECT job.id, job.visible_at FROM scan_ready(known, of_kind, most) job
  UNION ALL
  SELECT job.id, job.visible_at FROM scan_ready_in_lanes(known, of_kind, most) job
  UNION ALL
  (SELECT job.id, job.visible_at
   FROM scan_scheduled(known, of_kind, '-infinity', now()) job
   LIMIT most);
END
$venturi_first_due_now$;

-- The jobs that `count_pending` counts as scheduled.
CREATE OR REPLACE FUNCTION {schema}.first_due_later(
  known {schema}.mark, of_kind text, last_due timestamptz, most int)
RETURNS TABLE (
  id bigint, visible_at timestamptz, claimed_at timestamptz, run_count int, failure_count int)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
SET plan_cache_mode = force_generic_plan
SET enable_seqscan = off
SET enable_bitmapscan = off
SET enable_sort = off
SET jit = off
AS $venturi_first_due_later$
BEGIN
  RETURN QUERY
  SELECT job.id, job.visible_at, job.claimed_at, job.run_count, job.failure_count
  FROM scan_scheduled(known, of_kind, now() + interval '1 us', last_due) job
  LIMIT most;
END
$venturi_first_due_later$;

-- The IDs of all unfinished jobs, if they are few among very many dead rows. A list then looks them
-- up. NULL: it has to read the primary key, where it finds its jobs soon enough.
--   with_pending  false: only those of the running jobs
CREATE OR REPLACE FUNCTION {schema}.few_unfinished_jobs(with_pending boolean) RETURNS bigint[]
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
SET plan_cache_mode = force_generic_plan
SET enable_seqscan = off
SET enable_bitmapscan = off
SET enable_sort = off
SET jit = off
AS $venturi_few_unfinished_jobs$
DECLARE
  most  CONSTANT int := 20000;
  known CONSTANT mark := mark_for_counts();
  ids   bigint[];
BEGIN
  -- A list must miss no job, because cancels and retries of many jobs go through it.
  IF known.pages_left IS NOT NULL OR NOT keeps_many_dead_rows(known) THEN
    RETURN NULL;
  END IF;

  ids := ARRAY(
    SELECT run.id FROM scan_running(known) run
    UNION ALL
    SELECT job.id
    FROM unnest(CASE WHEN with_pending THEN kinds_to_count(known, most => NULL) END) own (kind)
    CROSS JOIN LATERAL (
      SELECT job.id FROM scan_ready(known, own.kind, most) job
      UNION ALL
      SELECT job.id FROM scan_ready_in_lanes(known, own.kind, most) job
      UNION ALL
      SELECT job.id FROM scan_scheduled(known, own.kind, '-infinity', 'infinity') job) job
    LIMIT most);
  RETURN CASE WHEN cardinality(ids) < most THEN ids END;
END
$venturi_few_unfinished_jobs$;
