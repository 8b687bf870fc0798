-- The progress of a job whose children move it. Readers count the children, so their ends write nothing for it.
--
-- `done` and `total` are what the handler has reported, or NULL. The children do the rest. Without a total, each is one unit of work.
-- The two functions of the view `jobs` have the privileges of their owner, because a role may have none but that on the view.

-- The ranges of IDs in which a job has enqueued children, and their numbers.
CREATE OR REPLACE FUNCTION {schema}.child_ranges(job bigint) RETURNS TABLE (first bigint, last bigint, children bigint)
LANGUAGE sql STABLE
AS $venturi_child_ranges$
  SELECT (e.attachment ->> 0)::bigint, (e.attachment ->> 1)::bigint, (e.attachment ->> 2)::bigint
  FROM journal e, {hint.in_index_order}
  WHERE e.job_id = job AND e.event > {event.before_steps} AND e.event {hint.no_index} = {event.children}
  ORDER BY e.note LIMIT {hint.all_rows}
$venturi_child_ranges$;

-- How many of a job's children are unfinished, dead or cancelled. A large number is an estimate, so the cost has a bound.
CREATE OR REPLACE FUNCTION {schema}.incomplete_children(job bigint, children bigint) RETURNS bigint
LANGUAGE plpgsql STABLE
AS $venturi_incomplete_children$
DECLARE
  most   CONSTANT int := 1000;
  -- Each estimate looks at the same 200 children, so it falls only when one of them completes.
  stride CONSTANT bigint := greatest(children / 200, 1);
  jobs   bigint;
BEGIN
  SELECT count(*) INTO jobs FROM (
    SELECT FROM child_ranges(job) r CROSS JOIN LATERAL (
      (SELECT c.id FROM live c, {hint.in_index_order}
       WHERE c.parent BETWEEN job AND job AND c.id BETWEEN r.first AND r.last ORDER BY c.parent DESC, c.id DESC LIMIT most)
      UNION ALL
      (SELECT c.id FROM finished c, {hint.in_index_order}
       WHERE c.status > {status.completed} AND c.id BETWEEN r.first AND r.last AND c.parent {hint.no_index} = job ORDER BY c.id LIMIT most)) c
    LIMIT most) c;
  IF jobs < most THEN
    RETURN least(jobs, children);
  END IF;
  SELECT count(*) INTO jobs
  FROM child_ranges(job) r, generate_series((r.first + stride - 1) / stride * stride, r.last, stride) s (id)
  WHERE EXISTS (SELECT FROM live c WHERE c.id = s.id AND c.parent {hint.no_index} = job {hint.keep_subquery})
     OR EXISTS (SELECT FROM finished c WHERE c.id = s.id AND c.status > {status.completed} AND c.parent {hint.no_index} = job {hint.keep_subquery});
  RETURN least(greatest(jobs * stride, most), children);
END
$venturi_incomplete_children$;

-- The work that is done, with that of the completed children.
CREATE OR REPLACE FUNCTION {schema}.done_with_children(job bigint, done bigint, total bigint) RETURNS bigint
LANGUAGE plpgsql STABLE SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET plan_cache_mode = force_generic_plan
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_done_with_children$
DECLARE
  children CONSTANT bigint := (SELECT sum(r.children) FROM child_ranges(job) r);
  rest     CONSTANT numeric := CASE WHEN total > 0 THEN greatest(total - done, 0) ELSE children END;
BEGIN
  IF coalesce(children, 0) = 0 THEN
    RETURN done;
  END IF;
  RETURN least(coalesce(done, 0) + div(rest * (children - incomplete_children(job, children)), children), 9223372036854775807);
END
$venturi_done_with_children$;

-- All work, with that of the children.
CREATE OR REPLACE FUNCTION {schema}.total_with_children(job bigint, done bigint, total bigint) RETURNS bigint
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
    (SELECT least(coalesce(done, 0) + sum(r.children), 9223372036854775807) FROM child_ranges(job) r HAVING sum(r.children) > 0), total);
END
$venturi_total_with_children$;
