-- For workers of schema 46 and older, which fetch nothing ahead.

-- A claim through lanes for free slots.
CREATE OR REPLACE FUNCTION {schema}.claim_by_turns(
  worker text, leases double precision[], claim {schema}.claim_request, start text, bounded boolean,
  vacated_kinds text[], vacated_lanes text[], survey_lasts double precision,
  favour {schema}.claim_favour)
RETURNS SETOF {schema}.claim_row
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_claim_by_turns$
BEGIN
  RETURN QUERY
  SELECT *
  FROM claim_by_turns(
    worker, leases, claim, start, bounded, vacated_kinds, vacated_lanes, survey_lasts, favour,
    is_ahead => false);
END
$venturi_claim_by_turns$;

-- Completes jobs that have begun with their claims.
CREATE OR REPLACE FUNCTION {schema}.complete_jobs(
  worker text, ids bigint[], runs int[], last_note text, attachments json[], OUT answer smallint)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_complete_jobs$
BEGIN
  answer := complete_jobs(worker, ids, runs, last_note, attachments, slot_wait => 0);
END
$venturi_complete_jobs$;
