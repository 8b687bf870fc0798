-- How jobs get past a crowd of others that have fallen due together.
--
-- Claims see only ready jobs, and promotion goes by due time and ID, 500 jobs at a time. Behind a
-- newsletter of a million jobs, a password reset would wait for a quarter of an hour, whatever its
-- priority and its lane are.
--
-- So if a kind has more due jobs than one scan takes, the scan also takes the first jobs of each
-- *group*: the jobs with the same priority, due time and lane. The index `live_due_groups` gets
-- from one group to the next with one probe, however large they are.
--
-- Ordered lanes need no care here, because they wait for their due jobs (lanes/order.sql).

-- The groups of one priority that come before a position in the index, from there backwards.
--   times  the due times to read
CREATE OR REPLACE FUNCTION {schema}.due_groups_before(
  kind text, priority int, times tstzmultirange, before_at timestamptz, before_hash bigint,
  most int)
RETURNS TABLE (due_at timestamptz, lane_hash bigint)
LANGUAGE plpgsql STABLE
AS $venturi_due_groups_before$
#variable_conflict use_variable
DECLARE
  last_hash CONSTANT bigint := 9223372036854775807;
  span      tstzrange;
BEGIN
  FOR span IN
    SELECT unnest(times * tstzmultirange(tstzrange(NULL, before_at, '(]'))) ORDER BY 1 DESC
  LOOP
    due_at    := upper(span);
    lane_hash := CASE WHEN due_at = before_at THEN before_hash ELSE last_hash END;
    WHILE most > 0 LOOP
      SELECT job.visible_at, hashtextextended(coalesce(job.lane, ''), 0)
      INTO due_at, lane_hash
      FROM live job
      WHERE job.state - {state.scheduled} = 0
        AND job.kind = kind
        AND job.priority = priority
        AND job.visible_at >= lower(span)
        AND (job.visible_at, hashtextextended(coalesce(job.lane, ''), 0)) < (due_at, lane_hash)
      ORDER BY 1 DESC, 2 DESC
      LIMIT 1;
      EXIT WHEN NOT FOUND;
      RETURN NEXT;
      most := most - 1;
    END LOOP;
  END LOOP;
END
$venturi_due_groups_before$;

-- The due jobs of a kind that are promoted ahead of their turn. It locks none.
--   after_at, after_id  the last job that the scan has taken in its turn
--   most                the groups of each priority share so many jobs, but each gets at least one
CREATE OR REPLACE FUNCTION {schema}.due_beside_crowd(
  known {schema}.mark, kind text, after_at timestamptz, after_id bigint, most int)
RETURNS SETOF bigint
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
SET plan_cache_mode = force_generic_plan
AS $venturi_due_beside_crowd$
#variable_conflict use_variable
DECLARE
  times CONSTANT tstzmultirange := (
    SELECT range_agg(tstzrange(span.first_at, span.last_at, '[]'))
      * tstzmultirange(tstzrange(after_at, now(), '[]'))
    FROM time_ranges(known, 'scheduled', kind) span);
BEGIN
  RETURN QUERY
  SELECT job.id
  FROM (
    SELECT found.*, count(*) OVER (PARTITION BY found.priority) AS groups
    FROM (
      SELECT DISTINCT level.priority, own.due_at, own.lane_hash
      FROM generate_series(0, 2) level (priority),
        (VALUES
          -- The latest groups, because most of the other jobs become due after the crowd.
          (now(), 9223372036854775807),
          -- A crowd may have more lanes than a scan reads, so each scan begins at another one.
          (after_at, hashtextextended(now()::text, 0))) start (at, lane_hash),
        due_groups_before(kind, level.priority, times, start.at, start.lane_hash, most) own) found
    ) due
  CROSS JOIN LATERAL (
    SELECT job.id
    FROM live job
    WHERE job.state - {state.scheduled} = 0
      AND job.kind = kind
      AND job.priority = due.priority
      AND job.visible_at = due.due_at
      AND hashtextextended(coalesce(job.lane, ''), 0) = due.lane_hash
      AND job.id {hint.expression_index}
        > CASE WHEN due.due_at = after_at THEN after_id ELSE -9223372036854775808 END
    ORDER BY job.id {hint.expression_index}
    LIMIT greatest(most / due.groups, 1)) job;
END
$venturi_due_beside_crowd$;
