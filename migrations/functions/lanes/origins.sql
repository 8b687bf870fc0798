-- Which jobs belong to a lane, for its erasure. `kinds` limits whose lanes count, and NULL means all kinds.
--
-- A job belongs to a lane if it has that lane, or if its parent belongs to it, or the job that it follows. Those may be deleted first, so
-- the column `origins` has their lanes. Workers of schema 37 neither write nor keep that column, so the jobs themselves are asked, too.

-- The origins of what a job causes: its own ones, and its lane if it has one.
CREATE OR REPLACE FUNCTION {schema}.with_origin(origins text[], kind text, lane text) RETURNS text[]
LANGUAGE plpgsql IMMUTABLE
AS $venturi_with_origin$
BEGIN
  IF coalesce(lane, '') = '' OR EXISTS (SELECT FROM generate_subscripts(origins, 1) n WHERE origins[n][1] = kind AND origins[n][2] = lane) THEN
    RETURN origins;
  END IF;
  RETURN origins || ARRAY[ARRAY[kind, lane]];
END
$venturi_with_origin$;

-- True if these origins have the lane.
CREATE OR REPLACE FUNCTION {schema}.has_origin(origins text[], of_lane text, kinds text[]) RETURNS boolean
LANGUAGE plpgsql IMMUTABLE
AS $venturi_has_origin$
BEGIN
  RETURN EXISTS (SELECT FROM generate_subscripts(origins, 1) n WHERE origins[n][2] = of_lane AND (kinds IS NULL OR origins[n][1] = ANY (kinds)));
END
$venturi_has_origin$;

-- The job that this one follows. NULL means that it is no follow-up.
-- Trap: the operators of json fail on a NUL anywhere in a value. So the payload is read as text.
CREATE OR REPLACE FUNCTION {schema}.followed_job(job bigint) RETURNS bigint
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
AS $venturi_followed_job$
DECLARE
  body CONSTANT text COLLATE "C" := coalesce(
    (SELECT l.payload FROM live l WHERE l.id = job), (SELECT f.payload FROM finished f WHERE f.id = job),
    (SELECT p.body FROM payload p WHERE p.job_id = job));
BEGIN
  RETURN substring(left(body, 50) FROM '^[{]"job" : ([0-9]{1,18}), "cancelled" : ');
END
$venturi_followed_job$;

-- Whether a job belongs to the lane. It also finds the nearest job outside the lane, among this one and its ancestors, and returns it as
-- `needed_by` unless it has completed. Such a job may be the parent of several customers' jobs, and may still read how they have ended.
CREATE OR REPLACE FUNCTION {schema}.family_in_lane(job bigint, of_lane text, kinds text[], OUT belongs boolean, OUT needed_by bigint)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
AS $venturi_family_in_lane$
DECLARE
  seen       bigint[] := '{}';
  is_outside boolean := false;
  it         record;
BEGIN
  belongs := false;
  -- Parents that were written by hand may form a circle.
  WHILE job <> ALL (seen) LOOP
    seen := seen || job;
    SELECT l.kind, l.lane, l.origins, l.parent, false AS has_completed INTO it FROM live l WHERE l.id = job;
    IF NOT FOUND THEN
      SELECT f.kind, f.lane, f.origins, f.parent, f.status = {status.completed} AS has_completed INTO it FROM finished f WHERE f.id = job;
    END IF;
    EXIT WHEN NOT FOUND;
    IF it.lane = of_lane AND (kinds IS NULL OR it.kind = ANY (kinds)) OR of_lane = ANY (it.origins) AND has_origin(it.origins, of_lane, kinds) THEN
      belongs    := true;
      is_outside := false;
      needed_by  := NULL;
      job        := it.parent;
    ELSE
      IF NOT is_outside AND NOT it.has_completed THEN
        needed_by := job;
      END IF;
      is_outside := true;
      job        := coalesce(it.parent, CASE WHEN it.origins IS NULL AND coalesce(it.lane, '') = '' THEN followed_job(job) END);
    END IF;
  END LOOP;
END
$venturi_family_in_lane$;
