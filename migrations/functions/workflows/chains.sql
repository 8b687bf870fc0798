-- A chain is a job with its successors. `chain_link` stores the chain's first ID with each of its
-- jobs, so that ID leads to the current job without any job in between. IDs rise along a chain.
--
-- `chain_link` is a table of its own, because an upgrade can't give `finished` a new index.

-- The first job of a chain. A job outside of a chain is its own first one.
CREATE OR REPLACE FUNCTION {schema}.first_job(job bigint) RETURNS bigint
LANGUAGE plpgsql STABLE STRICT
AS $venturi_first_job$
BEGIN
  -- BETWEEN, unlike =, keeps `job_id` in the order, and so selects the primary key.
  RETURN coalesce(
    (SELECT member.first_id
     FROM chain_link member, {hint.in_index_order}
     WHERE member.job_id BETWEEN job AND job
     ORDER BY member.job_id
     LIMIT 1),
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
    (SELECT member.job_id
     FROM chain_link member, {hint.in_index_order}
     WHERE (member.first_id, member.job_id) > (first, job)
       AND member.first_id <= first
     ORDER BY member.first_id, member.job_id
     LIMIT 1),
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
  -- Further rounds are only for a chain that the upgrade from schema 42 has not entered in
  -- `chain_link`.
  LOOP
    first := first_job(later);
    -- BETWEEN, unlike =, keeps `first_id` in the order, and so selects `chain_link_order`.
    job := coalesce(
      (SELECT member.job_id
       FROM chain_link member, {hint.in_index_order}
       WHERE member.first_id BETWEEN first AND first
       ORDER BY member.first_id DESC, member.job_id DESC
       LIMIT 1),
      later);
    later := noted_successor(job);
    EXIT WHEN (later > job) IS NOT TRUE;
  END LOOP;
  RETURN job;
END
$venturi_current_job$;

-- Adds a successor to the chain of a job. The job's ID leads to that chain for another day at
-- least, because callers may be waiting for the job.
CREATE OR REPLACE FUNCTION {schema}.link_successor(job bigint, successor bigint) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_link_successor$
DECLARE
  first   CONSTANT bigint := first_job(job);
  at      CONSTANT timestamptz := clock_timestamp();
  -- True if a finished child is dead or cancelled, or has children of its own.
  -- BETWEEN, unlike =, keeps `parent` in the order, and so selects `finished_children`.
  is_open CONSTANT boolean := (
    SELECT true
    FROM finished child, {hint.in_index_order}
    WHERE child.parent BETWEEN job AND job
      AND (child.status {hint.no_index} > {status.completed}
        OR EXISTS (
          SELECT FROM journal entry
          WHERE entry.job_id = child.id AND entry.event = {event.children}
          {hint.keep_subquery}))
    ORDER BY child.parent, child.id
    LIMIT 1) IS NOT NULL;
BEGIN
  INSERT INTO chain_link (job_id, first_id, stored_at, check_at, has_open_family)
  VALUES (job, first, at, at + interval '24 h', is_open),
         (successor, first, at, at + interval '24 h', false)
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
      -- The condition on `first_id` is the expression of the index `chain_link_open`.
      SELECT member.job_id
      FROM chain_link member
      WHERE first.id <> job.id
        AND member.first_id {hint.expression_index} = first.id
        AND member.has_open_family
      {hint.keep_subquery}) earlier
    WHERE earlier.job_id < job.id);
END
$venturi_open_families$;

-- Deletes the rows of `chain_link` whose jobs are gone, and returns how many rows it has checked.
-- A row that stays is checked again at four times its age, so the cost does not grow with the
-- history.
--   since  it leaves the rows that were due before this time
CREATE OR REPLACE FUNCTION {schema}.forget_links(most int, since timestamptz) RETURNS bigint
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
    SELECT member.ctid AS tid,
      EXISTS (SELECT FROM live job WHERE job.id = member.job_id {hint.keep_subquery})
      OR EXISTS (SELECT FROM finished job WHERE job.id = member.job_id {hint.keep_subquery})
      OR member.has_open_family AND (
        EXISTS (SELECT FROM live child WHERE child.parent = member.job_id {hint.keep_subquery})
        OR EXISTS (
          SELECT FROM finished child WHERE child.parent = member.job_id {hint.keep_subquery})
      ) AS stays
    FROM chain_link member
    WHERE member.check_at >= since AND member.check_at < now()
    ORDER BY member.check_at
    LIMIT most
    FOR UPDATE OF member SKIP LOCKED),

  postponed AS (
    UPDATE chain_link member
    SET check_at = now() + greatest(3 * (now() - member.stored_at), interval '1 day')
    WHERE member.ctid = ANY (ARRAY(SELECT due.tid FROM due WHERE due.stays))),

  gone AS (
    DELETE FROM chain_link member
    WHERE member.ctid = ANY (ARRAY(SELECT due.tid FROM due WHERE NOT due.stays)))

  SELECT count(*) INTO checked FROM due;
  RETURN checked;
END
$venturi_forget_links$;
