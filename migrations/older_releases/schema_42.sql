-- The calls of workers and queues of schema 42. Those of schema 37 make the last two as well.

-- Their claim by ID. They get no job in a lane, because only a search tells them that
-- another job may wait for its end.
CREATE OR REPLACE FUNCTION {schema}.claim_named(
  worker text, leases double precision[], kinds text[], room int[], want int, ids bigint[],
  skip bigint[], is_beat boolean, unblocked text[])
RETURNS TABLE (
  id bigint, run_count int, kind text, priority smallint, created_at timestamptz,
  visible_at timestamptz, claimed_at timestamptz, too_late boolean, batch_limit int,
  failure_count int, carry json, trace text, lane text, parent bigint, suspect boolean,
  payload json, left_as int, is_untold boolean, outbox_state text)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_claim_named$
BEGIN
  RETURN QUERY
  SELECT * FROM claim_named(worker, leases, kinds, room, want, ids, skip, is_beat, unblocked, NULL);
END
$venturi_claim_named$;

-- Their handover, which gives a successor no lane of its own.
CREATE OR REPLACE FUNCTION {schema}.hand_over(job bigint, next_kind text, next_payload json, is_discarded boolean)
RETURNS bigint
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_hand_over$
  SELECT hand_over(job, next_kind, next_payload, is_discarded, NULL)
$venturi_hand_over$;

-- Deletes the rows of jobs, and returns them. The caller has locked them under the fence of their claims.
-- Handlers complete jobs with it.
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

-- As announce_ids, for one job or NULL.
CREATE OR REPLACE FUNCTION {schema}.announce_jobs(news text, job bigint) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_announce_jobs$
BEGIN
  PERFORM announce_ids(news, ARRAY[job]);
END
$venturi_announce_jobs$;
