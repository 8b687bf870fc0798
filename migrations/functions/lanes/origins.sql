-- Which jobs belong to a lane, for its erasure. `kinds` limits whose lanes count, and NULL means all kinds.
--
-- A job belongs to a lane if it has that lane, or if its parent belongs to it, or the job that it follows. Those may be deleted first, so
-- the column `origins` has their lanes. The jobs themselves are asked, too, because a chain may get its lane only with a successor, and
-- workers of schema 37 neither write nor keep that column.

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
    SELECT own.kind, own.lane, own.origins, own.parent, own.follows, false AS has_completed INTO it
    FROM live own
    WHERE own.id = job;
    IF NOT FOUND THEN
      SELECT own.kind, own.lane, own.origins, own.parent, own.follows,
        own.status = {status.completed} AS has_completed
      INTO it
      FROM finished own
      WHERE own.id = job;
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
      job        := CASE
        WHEN it.parent IS NOT NULL THEN it.parent
        WHEN it.origins IS NULL AND coalesce(it.lane, '') = ''
          THEN coalesce(it.follows, followed_job(job))
      END;
    END IF;
  END LOOP;
END
$venturi_family_in_lane$;
