-- How an erasure divides the IDs of all jobs into steps of a bounded size.
--
-- A step usually ends behind so many rows. But an old snapshot may keep millions of deleted ones
-- between them, and no LIMIT counts those. So it first reads a narrow range of IDs, and widens that
-- only while it meets few entries. The functions that erase are in lanes/erasure.sql.

-- How many entries of the primary keys of jobs this session has read lately.
CREATE OR REPLACE FUNCTION {schema}.job_entries_read() RETURNS bigint
LANGUAGE sql VOLATILE
AS $venturi_job_entries_read$
  SELECT pg_stat_get_xact_tuples_returned('live_pkey'::regclass)
    + pg_stat_get_xact_tuples_returned('finished_pkey'::regclass)
$venturi_job_entries_read$;

-- The lowest ID of the next step. The table with the densest IDs decides, so that the step reads
-- about `look` rows of each table at most. The arguments are those of find_of_lane.
-- It has the privileges of its owner, because readers have none on the sequence.
CREATE OR REPLACE FUNCTION {schema}.end_of_erasure_step(
  first bigint, below bigint, with_history boolean, look int) RETURNS bigint
LANGUAGE plpgsql STABLE SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_end_of_erasure_step$
#variable_conflict use_variable
DECLARE
  lowest CONSTANT bigint := greatest(first, 1);
  top    CONSTANT bigint := least(below, next_id('job_id'));
  width  numeric := 10 * greatest(look, 1)::numeric;
  before bigint;
  low    bigint;
  bound  bigint;
BEGIN
  LOOP
    before := job_entries_read();
    low    := greatest(lowest, top - width);
    -- Each table is read only as far as those before it allow.
    IF with_history THEN
      bound := (
        SELECT job.id
        FROM finished job
        WHERE job.id >= low AND job.id < below
        ORDER BY job.id DESC
        OFFSET look LIMIT 1);
      bound := greatest(bound, (
        SELECT call.job_id
        FROM once call
        WHERE call.job_id >= greatest(bound, low) AND call.job_id < below
        ORDER BY call.job_id DESC
        OFFSET look LIMIT 1));
      bound := greatest(bound, (
        SELECT written.job_id
        FROM output written
        WHERE written.job_id >= greatest(bound, low) AND written.job_id < below
        ORDER BY written.job_id DESC
        OFFSET look LIMIT 1));
    END IF;
    bound := greatest(bound, (
      SELECT job.id
      FROM live job
      WHERE job.id >= greatest(bound, low) AND job.id < below
      ORDER BY job.id DESC
      OFFSET look LIMIT 1));

    -- Living rows explain only twice `look` of the entries.
    EXIT WHEN bound IS NOT NULL OR low = lowest
      OR job_entries_read() - before > 4::bigint * look + 100;
    width := 4 * width;
  END LOOP;
  RETURN coalesce(bound, low);
END
$venturi_end_of_erasure_step$;
