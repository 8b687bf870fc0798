-- The progress of a job whose children do its work. Readers count the children, so the end of a
-- child writes nothing for the progress.
--
-- `done` and `total` are what the handler has reported, or NULL. The children do the rest of the
-- work. Without a total, each child is one unit of work.
--
-- The two functions that the view `jobs` calls have the privileges of their owner, because a role
-- may have no privilege but that on the view.

-- The ranges of IDs in which a job has enqueued children, and how many children each range has.
CREATE OR REPLACE FUNCTION {schema}.child_ranges(job bigint)
RETURNS TABLE (first bigint, last bigint, children bigint)
LANGUAGE sql STABLE
AS $venturi_child_ranges$
  SELECT
    (entry.attachment ->> 0)::bigint,
    (entry.attachment ->> 1)::bigint,
    (entry.attachment ->> 2)::bigint
  FROM journal entry, {hint.in_index_order}
  WHERE entry.job_id = job
    AND entry.event > {event.before_steps}
    AND entry.event {hint.no_index} = {event.children}
  ORDER BY entry.note
  LIMIT {hint.all_rows}
$venturi_child_ranges$;

-- How many of a job's children are unfinished, dead or cancelled. A large number is an estimate, so
-- the cost has a bound.
CREATE OR REPLACE FUNCTION {schema}.incomplete_children(job bigint, children bigint) RETURNS bigint
LANGUAGE plpgsql STABLE
AS $venturi_incomplete_children$
DECLARE
  most   CONSTANT int := 1000;
  -- Each estimate looks at the same 200 children, so it falls only when one of them completes.
  stride CONSTANT bigint := greatest(children / 200, 1);
  jobs   bigint;
BEGIN
  -- BETWEEN, unlike =, keeps `parent` in the order, and so selects `live_children`.
  SELECT count(*) INTO jobs
  FROM (
    SELECT
    FROM child_ranges(job) id_range
    CROSS JOIN LATERAL (
      (SELECT child.id
       FROM live child, {hint.in_index_order}
       WHERE child.parent BETWEEN job AND job
         AND child.id BETWEEN id_range.first AND id_range.last
       ORDER BY child.parent DESC, child.id DESC
       LIMIT most)
      UNION ALL
      (SELECT child.id
       FROM finished child, {hint.in_index_order}
       WHERE child.status > {status.completed}
         AND child.id BETWEEN id_range.first AND id_range.last
         AND child.parent {hint.no_index} = job
       ORDER BY child.id
       LIMIT most)) in_range
    LIMIT most) incomplete;
  IF jobs < most THEN
    RETURN least(jobs, children);
  END IF;

  -- The sample is the IDs that are multiples of `stride`.
  SELECT count(*) INTO jobs
  FROM child_ranges(job) id_range,
    generate_series((id_range.first + stride - 1) / stride * stride, id_range.last, stride)
      sample (id)
  WHERE
    EXISTS (
      SELECT FROM live child
      WHERE child.id = sample.id AND child.parent {hint.no_index} = job
      {hint.keep_subquery})
    OR EXISTS (
      SELECT FROM finished child
      WHERE child.id = sample.id
        AND child.status > {status.completed}
        AND child.parent {hint.no_index} = job
      {hint.keep_subquery});
  RETURN least(greatest(jobs * stride, most), children);
END
$venturi_incomplete_children$;

-- The work that is done, with that of the completed children.
CREATE OR REPLACE FUNCTION {schema}.done_with_children(job bigint, done bigint, total bigint)
RETURNS bigint
LANGUAGE plpgsql STABLE SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET plan_cache_mode = force_generic_plan
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_done_with_children$
DECLARE
  children CONSTANT bigint := (SELECT sum(id_range.children) FROM child_ranges(job) id_range);
  rest     CONSTANT numeric := CASE WHEN total > 0 THEN greatest(total - done, 0) ELSE children END;
BEGIN
  IF coalesce(children, 0) = 0 THEN
    RETURN done;
  END IF;
  RETURN least(
    coalesce(done, 0) + div(rest * (children - incomplete_children(job, children)), children),
    9223372036854775807);  -- the largest bigint
END
$venturi_done_with_children$;

-- All work, with that of the children.
CREATE OR REPLACE FUNCTION {schema}.total_with_children(job bigint, done bigint, total bigint)
RETURNS bigint
LANGUAGE plpgsql STABLE SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET plan_cache_mode = force_generic_plan
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_total_with_children$
BEGIN
  IF total > 0 THEN
    RETURN total;
  END IF;
  RETURN coalesce(
    (SELECT least(
       coalesce(done, 0) + sum(id_range.children),
       9223372036854775807)  -- the largest bigint
     FROM child_ranges(job) id_range
     HAVING sum(id_range.children) > 0),
    total);
END
$venturi_total_with_children$;
