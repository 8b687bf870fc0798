-- A once key counts under all names of its kind, so that a rename makes no second job.

-- These names of a kind, with those that workers declare for it. Keys are locked in this order.
CREATE OR REPLACE FUNCTION {schema}.with_declared_names(kinds text[]) RETURNS text[]
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_with_declared_names$
BEGIN
  RETURN ARRAY(
    SELECT DISTINCT known.name COLLATE "C"
    FROM unnest(kinds) given (name),
      unnest(names_of(given.name) || given.name) known (name)
    ORDER BY 1);
END
$venturi_with_declared_names$;

-- The jobs that have a key under these names: unfinished ones first, and then the newest. There are
-- several only if they were enqueued before the names were known to belong together.
CREATE OR REPLACE FUNCTION {schema}.key_holders(names text[], once_key text) RETURNS bigint[]
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_key_holders$
BEGIN
  RETURN ARRAY(
    SELECT holder.job_id
    FROM unnest(names) kind (name)
    CROSS JOIN LATERAL (
      SELECT call.job_id
      FROM once call
      WHERE call.kind = kind.name COLLATE "C" AND call.key = once_key COLLATE "C"
      {hint.keep_subquery}) holder
    GROUP BY holder.job_id
    ORDER BY EXISTS (SELECT FROM live job WHERE job.id = holder.job_id {hint.keep_subquery}) DESC,
      holder.job_id DESC);
END
$venturi_key_holders$;

-- Takes a key from the jobs that had it, and gives it to this one. The caller has locked the key.
CREATE OR REPLACE FUNCTION {schema}.take_key(names text[], once_key text, job bigint, its_lane text)
RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_take_key$
BEGIN
  PERFORM remember_signal_ids(earlier.id, series => NULL, binds_next_job => true)
  FROM unnest(key_holders(names, once_key)) earlier (id)
  -- A completed job has left the IDs of its signals already.
  WHERE EXISTS (
      SELECT FROM finished ended
      WHERE ended.id = earlier.id AND ended.status {hint.no_index} > {status.completed}
      {hint.keep_subquery})
    OR EXISTS (
      SELECT FROM live ending
      WHERE ending.id = earlier.id AND ending.cancel_requested_at IS NOT NULL
      {hint.keep_subquery});

  UPDATE once call
  SET job_id = job, lane = its_lane, is_over = true
  WHERE call.kind = ANY (names COLLATE "C") AND call.key = once_key COLLATE "C";
END
$venturi_take_key$;

-- The job that has taken the unique key of this failed job, or of the failed job that its family
-- began with. NULL means that there is none, and 0 that it is forgotten.
CREATE OR REPLACE FUNCTION {schema}.superseded_by(job bigint) RETURNS bigint
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_superseded_by$
DECLARE
  -- Parents that were written by hand may form a circle.
  seen  bigint[] := '{}';
  ended record;
BEGIN
  WHILE job <> ALL (seen) LOOP
    seen := seen || job;
    SELECT own.kind, own.unique_key, own.parent, own.status INTO ended
    FROM finished own
    WHERE own.id = job;

    IF ended.unique_key IS NOT NULL AND ended.status > {status.completed} THEN
      RETURN nullif(
        coalesce(
          (key_holders(with_declared_names(ARRAY[ended.kind]), ended.unique_key))[1],
          0),
        job);
    END IF;
    job := ended.parent;
  END LOOP;
  RETURN NULL;
END
$venturi_superseded_by$;
