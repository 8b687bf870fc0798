-- A chain is a job with its successors. `chain_link` has the first ID with each of them, so that ID
-- leads to the current job without any job in between. IDs rise along a chain.

-- The first job of a chain. A job outside of a chain is its own first one.
CREATE OR REPLACE FUNCTION {schema}.first_job(job bigint) RETURNS bigint
LANGUAGE plpgsql STABLE STRICT
AS $venturi_first_job$
BEGIN
  RETURN coalesce(
    (SELECT link.first_id FROM chain_link link, {hint.in_index_order}
     WHERE link.job_id BETWEEN job AND job
     ORDER BY link.job_id LIMIT 1),
    job);
END
$venturi_first_job$;

-- The next job of the chain that is still known. NULL means that this one has not handed over.
CREATE OR REPLACE FUNCTION {schema}.successor_of(job bigint) RETURNS bigint
LANGUAGE plpgsql STABLE STRICT
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_successor_of$
DECLARE
  first CONSTANT bigint := first_job(job);
BEGIN
  RETURN coalesce(
    (SELECT link.job_id FROM chain_link link, {hint.in_index_order}
     WHERE (link.first_id, link.job_id) > (first, job) AND link.first_id <= first
     ORDER BY link.first_id, link.job_id LIMIT 1),
    noted_successor(job));
END
$venturi_successor_of$;

-- The last job of the chain that this one belongs to. It may have ended, or be gone.
CREATE OR REPLACE FUNCTION {schema}.current_job(job bigint) RETURNS bigint
LANGUAGE plpgsql STABLE STRICT
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_current_job$
DECLARE
  first bigint;
  later bigint := job;
BEGIN
  -- Only a chain that the upgrade from schema 42 has not linked takes further rounds.
  LOOP
    first := first_job(later);
    job := coalesce(
      (SELECT link.job_id FROM chain_link link, {hint.in_index_order}
       WHERE link.first_id BETWEEN first AND first
       ORDER BY link.first_id DESC, link.job_id DESC LIMIT 1),
      later);
    later := noted_successor(job);
    EXIT WHEN (later > job) IS NOT TRUE;
  END LOOP;
  RETURN job;
END
$venturi_current_job$;

-- Adds a successor to the chain of a job. The job's ID leads there for another day at least, because
-- callers may be waiting for it.
CREATE OR REPLACE FUNCTION {schema}.link_successor(job bigint, successor bigint) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_link_successor$
DECLARE
  first   CONSTANT bigint := first_job(job);
  at      CONSTANT timestamptz := clock_timestamp();
  is_open CONSTANT boolean := (
    SELECT true FROM finished child, {hint.in_index_order}
    WHERE child.parent BETWEEN job AND job
      AND (child.status {hint.no_index} > {status.completed} OR EXISTS (
        SELECT FROM journal e WHERE e.job_id = child.id AND e.event = {event.children} {hint.keep_subquery}))
    ORDER BY child.parent, child.id LIMIT 1) IS NOT NULL;
BEGIN
  INSERT INTO chain_link (job_id, first_id, stored_at, check_at, has_open_family)
  VALUES (job, first, at, at + interval '1 day', is_open),
         (successor, first, at, at + interval '1 day', false)
  ON CONFLICT (job_id) DO UPDATE
  SET first_id = first, check_at = excluded.check_at, has_open_family = excluded.has_open_family;
END
$venturi_link_successor$;

-- The earlier jobs of these chains whose descendants may still run, or be retried.
CREATE OR REPLACE FUNCTION {schema}.open_families(jobs bigint[]) RETURNS bigint[]
LANGUAGE plpgsql STABLE
AS $venturi_open_families$
BEGIN
  RETURN ARRAY(
    SELECT earlier.job_id
    FROM unnest(jobs) job (id)
    CROSS JOIN LATERAL first_job(job.id) first (id)
    CROSS JOIN LATERAL (
      SELECT link.job_id FROM chain_link link
      WHERE first.id <> job.id AND link.first_id {hint.no_index} = first.id AND link.has_open_family
      {hint.keep_subquery}) earlier
    WHERE earlier.job_id < job.id);
END
$venturi_open_families$;

-- Deletes links whose jobs are gone, and returns how many it has checked. Each check of a link comes
-- at four times the age of the last, so the cost does not grow with the history.
CREATE OR REPLACE FUNCTION {schema}.forget_links(most int) RETURNS bigint
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_forget_links$
DECLARE
  checked bigint;
BEGIN
  WITH due AS MATERIALIZED (
    SELECT link.ctid AS tid,
      EXISTS (SELECT FROM live l WHERE l.id = link.job_id {hint.keep_subquery})
      OR EXISTS (SELECT FROM finished f WHERE f.id = link.job_id {hint.keep_subquery})
      OR link.has_open_family AND (
        EXISTS (SELECT FROM live child WHERE child.parent = link.job_id {hint.keep_subquery})
        OR EXISTS (SELECT FROM finished child WHERE child.parent = link.job_id {hint.keep_subquery})) AS stays
    FROM chain_link link
    WHERE link.check_at < now()
    ORDER BY link.check_at LIMIT most
    FOR UPDATE OF link SKIP LOCKED),
  postponed AS (
    UPDATE chain_link link
    SET check_at = now() + greatest(3 * (now() - link.stored_at), interval '1 day')
    WHERE link.ctid = ANY (ARRAY(SELECT due.tid FROM due WHERE due.stays))),
  gone AS (
    DELETE FROM chain_link link
    WHERE link.ctid = ANY (ARRAY(SELECT due.tid FROM due WHERE NOT due.stays)))
  SELECT count(*) INTO checked FROM due;
  RETURN checked;
END
$venturi_forget_links$;
