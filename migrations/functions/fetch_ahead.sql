-- What the claims of a worker with `fetch_ahead` also find out.
--
-- Such a worker claims jobs before slots are free for them, and the claim sets `live.ahead_run`. If
-- it is lost with 8 running jobs and 200 waiting ones, nobody knows which 8 of the 208 have begun.
-- So recovery treats all marked jobs as if they had not: it counts no failure, and keeps their
-- deadlines.
--
-- That would be wrong for a job that has begun and has a deadline. And a job that ends each of its
-- workers would never fail. So a job with a deadline, and one that was lost before, *needs a
-- record*: its worker removes the mark before it starts the handler (record_starts.sql).

-- Those of the kinds that have a rate or an order, under any of their names and in any lane. A rate
-- counts claims, so jobs that wait in a worker could start closer together than it allows.
CREATE OR REPLACE FUNCTION {schema}.kinds_with_rate_or_order(kinds text[]) RETURNS text[]
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_kinds_with_rate_or_order$
BEGIN
  RETURN ARRAY(
    SELECT own.kind
    FROM kind_state own
    WHERE own.kind = ANY (kinds)
      AND EXISTS (
        SELECT FROM limits rule
        WHERE rule.kind = ANY (coalesce(own.names, ARRAY[own.kind]))
          AND (rule.ordered OR rule.lane_starts IS NOT NULL OR rule.kind_starts IS NOT NULL)
        {hint.keep_subquery}));
END
$venturi_kinds_with_rate_or_order$;

-- False once this transaction has returned 16 MB of carries and large payloads.
--
-- A worker sizes its claims by the jobs that it has seen. If a thousand jobs of 1 MB follow small
-- ones, this keeps them out of its memory. It gives the jobs without a payload back.
--
-- A claim asks for the carry and for the payload of a job. Both get the same answer, because a job
-- that came with only its payload would run without its carry.
CREATE OR REPLACE FUNCTION {schema}.is_within_budget(job bigint, carry json) RETURNS boolean
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_is_within_budget$
DECLARE
  budget CONSTANT bigint := 16000000;
  spent  bigint := coalesce(nullif(current_setting('venturi.fetched', true), ''), '0');
BEGIN
  IF current_setting('venturi.fetched_job', true) = job::text THEN
    RETURN true;
  ELSIF spent >= budget THEN
    RETURN false;
  END IF;

  spent := spent + coalesce(octet_length(carry::text), 0) + coalesce(
    (SELECT octet_length(large.body::text) FROM payload large WHERE large.job_id = job), 0);
  PERFORM set_config('venturi.fetched', spent::text, true),
    set_config('venturi.fetched_job', job::text, true);
  RETURN true;
END
$venturi_is_within_budget$;
