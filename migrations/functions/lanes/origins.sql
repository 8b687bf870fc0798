-- Which jobs belong to a lane, for its erasure (erasure.sql).
--
-- The jobs that have the lane are not enough. Example: job 1 in the lane '42' starts the child 2,
-- which has no lane, but has the customer's data in its payload. So a job also belongs to a lane if
-- its parent does, or the job that it follows.
--
-- Retention may delete job 1 first. So job 2 stores its origins: the kinds and lanes of the jobs
-- that have caused it, as pairs such as {{"sync", "42"}}. An erasure still asks those jobs, too,
-- because a chain may get its lane only with a successor, and because the jobs that schema 37 has
-- stored have no `origins`.
--
-- In these functions, `kinds` says whose lanes count. NULL means all kinds.
--
-- README.md explains the terms and the names that all files of this folder use.

-- The origins of what a job causes: the job's own `origins`, and its kind and lane if it has a lane
-- and that pair is new.
CREATE OR REPLACE FUNCTION {schema}.with_origin(origins text[], kind text, lane text) RETURNS text[]
LANGUAGE plpgsql IMMUTABLE
AS $venturi_with_origin$
BEGIN
  IF coalesce(lane, '') = ''
    OR EXISTS (
      SELECT FROM generate_subscripts(origins, 1) nth
      WHERE origins[nth][1] = kind AND origins[nth][2] = lane)
  THEN
    RETURN origins;
  END IF;
  RETURN origins || ARRAY[ARRAY[kind, lane]];
END
$venturi_with_origin$;

-- True if these origins have the lane, under one of the `kinds`.
CREATE OR REPLACE FUNCTION {schema}.has_origin(origins text[], of_lane text, kinds text[])
RETURNS boolean
LANGUAGE plpgsql IMMUTABLE
AS $venturi_has_origin$
BEGIN
  RETURN EXISTS (
    SELECT FROM generate_subscripts(origins, 1) nth
    WHERE origins[nth][2] = of_lane AND (kinds IS NULL OR origins[nth][1] = ANY (kinds)));
END
$venturi_has_origin$;

-- Walks from a job up through its ancestors.
--   belongs    the job belongs to the lane
--   needed_by  the nearest job outside the lane, among this job and its ancestors. NULL if there is
--              none, or if it has completed
-- Such a job may be a billing run with a child for each customer. It may still read how its
-- children have ended, so an erasure leaves them alone.
CREATE OR REPLACE FUNCTION {schema}.family_in_lane(
  job bigint, of_lane text, kinds text[], OUT belongs boolean, OUT needed_by bigint)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
AS $venturi_family_in_lane$
DECLARE
  seen       bigint[] := '{}';
  -- The walk has already passed the nearest job outside the lane.
  is_outside boolean := false;
  member     record;
BEGIN
  belongs := false;

  -- `job` moves upwards, and is NULL at the top. Parents that were written by hand may form a
  -- cycle, so the walk also ends at a job that it has seen.
  WHILE job <> ALL (seen) LOOP
    seen := seen || job;

    SELECT own.kind, own.lane, own.origins, own.parent, own.follows, false AS has_completed
    INTO member
    FROM live own
    WHERE own.id = job;
    IF NOT FOUND THEN
      SELECT own.kind, own.lane, own.origins, own.parent, own.follows,
        own.status = {status.completed} AS has_completed
      INTO member
      FROM finished own
      WHERE own.id = job;
    END IF;
    EXIT WHEN NOT FOUND;

    IF member.lane = of_lane AND (kinds IS NULL OR member.kind = ANY (kinds))
      -- `= ANY` is a cheap first check, which does not tell kinds from lanes.
      OR of_lane = ANY (member.origins) AND has_origin(member.origins, of_lane, kinds)
    THEN
      -- All jobs below this one belong to the lane, even those that seemed to be outside.
      belongs    := true;
      is_outside := false;
      needed_by  := NULL;
      job        := member.parent;
    ELSE
      IF NOT is_outside AND NOT member.has_completed THEN
        needed_by := job;
      END IF;
      is_outside := true;
      job        := CASE
        WHEN member.parent IS NOT NULL THEN member.parent
        -- It has neither origins nor a lane to go by, so ask the job that it follows, if any.
        WHEN member.origins IS NULL AND coalesce(member.lane, '') = ''
          THEN coalesce(member.follows, followed_job(job))
      END;
    END IF;
  END LOOP;
END
$venturi_family_in_lane$;
