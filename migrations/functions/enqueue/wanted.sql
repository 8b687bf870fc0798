-- An enqueue holds the job that takes its task until the commit, and claims skip locked rows. So
-- transactions that follow each other closely would keep the job from ever starting.
--
-- A claim that finds such a job notes it in `wanted_job`. Enqueues then treat it as if it had
-- started, and store a new job. So the first one is free as soon as its holder commits.
--
-- The claim decides this, because only it knows that the job could have started. So a job behind a
-- full lane, or deep in a backlog, goes on taking tasks.

-- Lets claims tell an enqueue's lock on this job from each other's. It is only a hint, so nobody
-- waits for it. Jobs share 256 keys, because the server has few locks.
CREATE OR REPLACE FUNCTION {schema}.show_hold(job bigint) RETURNS boolean
LANGUAGE sql VOLATILE
AS $venturi_show_hold$
  SELECT pg_try_advisory_xact_lock(hashtextextended('venturi hold', job % 256))
$venturi_show_hold$;

-- True if a claim has missed this job since its last run.
CREATE OR REPLACE FUNCTION {schema}.is_wanted(job bigint, run_count int) RETURNS boolean
LANGUAGE plpgsql STABLE
AS $venturi_is_wanted$
BEGIN
  RETURN EXISTS (
    SELECT FROM wanted_job wanted
    WHERE wanted.job_id = job AND wanted.run_no = run_count);
END
$venturi_is_wanted$;

-- True if a claim should call lock_or_want, because show_hold may have been called for this job.
-- A claim tries 16 jobs at most, because an import may hold any number.
CREATE OR REPLACE FUNCTION {schema}.may_be_held(job bigint, dedup_key text) RETURNS boolean
LANGUAGE sql VOLATILE
AS $venturi_may_be_held$
  SELECT CASE
    WHEN dedup_key IS NULL OR current_setting('venturi.tried_jobs', true) = '16' THEN false
    ELSE NOT pg_try_advisory_xact_lock_shared(hashtextextended('venturi hold', job % 256))
  END
$venturi_may_be_held$;

-- Locks a pending job, and returns true. If another transaction has it, notes it as wanted.
CREATE OR REPLACE FUNCTION {schema}.lock_or_want(job bigint) RETURNS boolean
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_lock_or_want$
DECLARE
  tried CONSTANT int := coalesce(nullif(current_setting('venturi.tried_jobs', true), '')::int, 0);
BEGIN
  PERFORM set_config('venturi.tried_jobs', (tried + 1)::text, true);
  PERFORM FROM live own
  WHERE own.id = job AND own.state {hint.no_index} < {state.claimed}
  FOR NO KEY UPDATE SKIP LOCKED;
  IF FOUND THEN
    RETURN true;
  END IF;

  INSERT INTO wanted_job (job_id, xid, run_no)
  SELECT own.id, txid_current(), own.run_count
  FROM live own
  WHERE own.id = job
    AND own.state {hint.no_index} < {state.claimed}
    -- A key that is not busy is free at the next try. IS TRUE hides this from the indexes.
    AND (own.visible_at < clock_timestamp() - interval '0.5 s') IS TRUE
    -- One job at a time, or a key would get more and more of them while workers prefer other work.
    AND NOT EXISTS (
      SELECT FROM jobs_with_key(ARRAY[own.kind], own.dedup_key) other
      WHERE other.state < {state.claimed}
        AND coalesce(other.lane, '') = coalesce(own.lane, '')
        AND other.priority <= own.priority
        AND other.visible_at < clock_timestamp()
        AND is_wanted(other.id, other.run_count)
      {hint.keep_subquery})
  ON CONFLICT DO NOTHING;
  RETURN false;
END
$venturi_lock_or_want$;
