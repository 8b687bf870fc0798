-- Steps in a transaction of their handler.
--
-- Trap: under SERIALIZABLE, a scan of all of `live` or any read of the journal would conflict with
-- the steps of other jobs.

-- What this server adds to the IDs of transactions that a run remembers. Each node of Citus counts
-- its own, and the schema may move during the run. So the bits above the lower 48 name the node.
CREATE OR REPLACE FUNCTION {schema}.xid_offset() RETURNS bigint
LANGUAGE plpgsql STABLE
AS $venturi_xid_offset$
BEGIN
  IF to_regclass('pg_catalog.pg_dist_local_group') IS NULL THEN
    RETURN 0;
  END IF;
  RETURN coalesce((SELECT own.groupid::bigint << 48 FROM pg_dist_local_group own), 0);
END
$venturi_xid_offset$;

-- Stores the result of a step, if its run still has the job.
--   lease    the seconds for which the transaction may be silent from now on (silence.sql)
--   xid      the ID of this transaction, plus `xid_offset`
--   row_xid  the ID of its savepoint, if it has one
CREATE OR REPLACE FUNCTION {schema}.store_step_inside(
  worker text, job bigint, run int, name text, result json, began timestamptz,
  lease double precision, OUT answer smallint, OUT xid bigint, OUT row_xid bigint)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
SET plan_cache_mode = force_generic_plan
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_store_step_inside$
DECLARE
  ignored int := limit_silence(lease);
BEGIN
  PERFORM
  FROM live held
  WHERE held.id = job
    AND held.run_count = run
    AND held.claimed_by = worker
    AND held.state {hint.no_index} = {state.claimed}
  FOR KEY SHARE;
  IF NOT FOUND THEN
    answer := {step.lost};
    RETURN;
  END IF;

  xid := txid_current() + xid_offset();
  INSERT INTO journal AS entry (job_id, run_no, event, at, note, attachment, claimed_at)
  VALUES (job, run, {event.step}, statement_timestamp(), name, result, began)
  ON CONFLICT DO NOTHING
  -- xmin has only the lower 32 bits.
  RETURNING xid + ((entry.xmin::text::bigint - xid) & 4294967295) INTO row_xid;
  answer := CASE WHEN FOUND THEN {step.stored} ELSE {step.again} END;
END
$venturi_store_step_inside$;

-- Says whether such steps are stored. The answer comes from the status of the transaction that has
-- written the step, unless `reads_journal` is set.
--   xids, row_xids  as `store_step_inside` has returned them
--   is_open         the step's transaction has not ended, and has not rolled the step back
CREATE OR REPLACE FUNCTION {schema}.find_steps(
  job bigint, names text[], xids bigint[], row_xids bigint[], reads_journal boolean)
RETURNS TABLE (name text, is_there boolean, is_open boolean)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
SET plan_cache_mode = force_generic_plan
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_find_steps$
DECLARE
  here CONSTANT bigint := xid_offset();
BEGIN
  RETURN QUERY
  SELECT step.name,
    CASE
      WHEN step.is_from_other_node
        THEN entry_of_step(job, step.name, is_signal => false) IS NOT NULL
      WHEN step.xid = txid_current_if_assigned() THEN txid_status(step.row_xid) = 'in progress'
      WHEN NOT reads_journal THEN txid_status(step.row_xid) = 'committed'
      ELSE entry_of_step(job, step.name, is_signal => false) IS NOT NULL
    END IS TRUE,
    CASE
      -- The move of the schema to this node has waited for the end of that transaction.
      WHEN step.is_from_other_node THEN false
      -- A snapshot may count its own transaction as ended.
      WHEN step.xid IS DISTINCT FROM txid_current_if_assigned()
        AND txid_visible_in_snapshot(step.xid, txid_current_snapshot()) THEN false
      ELSE txid_status(step.row_xid) IS DISTINCT FROM 'aborted'
    END
  FROM (
    SELECT given.name,
      given.xid - here AS xid,
      given.row_xid - here AS row_xid,
      given.xid >> 48 <> here >> 48 AS is_from_other_node
    FROM unnest(names, xids, row_xids) given (name, xid, row_xid)) step;
END
$venturi_find_steps$;
