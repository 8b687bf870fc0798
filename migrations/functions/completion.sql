-- Completing jobs in a transaction of their handler.

-- Deletes the rows of jobs, and returns them. The caller has locked them under the fence of their claims.
-- A handler's transaction completes jobs with it. That transaction lacks our settings, so a plain DELETE would read a small table as
-- a whole. Under SERIALIZABLE it would then conflict with every other completion.
-- Index: live_pkey.
CREATE OR REPLACE FUNCTION {schema}.delete_locked(ids bigint[]) RETURNS SETOF {schema}.live
LANGUAGE plpgsql VOLATILE STRICT ROWS 1
SET search_path = pg_catalog, {schema}, pg_temp
SET plan_cache_mode = force_generic_plan
SET enable_seqscan = off
SET enable_bitmapscan = off
AS $venturi_delete_locked$
BEGIN
  RETURN QUERY DELETE FROM live j WHERE j.id = ANY (ids) RETURNING j.*;
END
$venturi_delete_locked$;
