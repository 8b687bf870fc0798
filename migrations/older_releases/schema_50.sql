-- For workers of schema 50 and older.

-- The large payload of a job that is fetched ahead, or NULL if the claim has enough of them.
CREATE OR REPLACE FUNCTION {schema}.payload_within_budget(job bigint, OUT body json)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_payload_within_budget$
BEGIN
  IF is_within_budget(job, carry => NULL) THEN
    SELECT large.body INTO body FROM payload large WHERE large.job_id = job;
  END IF;
END
$venturi_payload_within_budget$;

-- Completes jobs, and leaves the timeouts of the transaction alone.
CREATE OR REPLACE FUNCTION {schema}.complete_jobs(
  worker text, ids bigint[], runs int[], last_note text, attachments json[],
  slot_wait double precision, OUT answer smallint)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_complete_jobs$
BEGIN
  answer := complete_jobs(worker, ids, runs, last_note, attachments, slot_wait, lease => NULL);
END
$venturi_complete_jobs$;

-- Stores a step, and leaves the timeouts of the transaction alone.
CREATE OR REPLACE FUNCTION {schema}.store_step_inside(
  worker text, job bigint, run int, name text, result json, began timestamptz,
  OUT answer smallint, OUT xid bigint, OUT row_xid bigint)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_store_step_inside$
BEGIN
  SELECT stored.* INTO answer, xid, row_xid
  FROM store_step_inside(worker, job, run, name, result, began, lease => NULL) stored;
END
$venturi_store_step_inside$;
