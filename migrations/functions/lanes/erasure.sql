-- Erasing a lane: which jobs belong to it, and what it leaves besides them. src/features/erasure/ has the order of the work.
--
-- A job belongs to a lane if it has that lane, or if its parent does, or the job that it follows. `kinds` limits which kinds' lanes count,
-- and NULL means all.

-- A job and its ancestors, as an array of `[kind, lane]`. It leaves out those without a lane. A follow-up keeps this, so it is still found when
-- its job is deleted.
CREATE OR REPLACE FUNCTION {schema}.lanes_of_family(of_kind text, of_lane text, parent_id bigint) RETURNS json
LANGUAGE plpgsql STABLE
AS $venturi_lanes_of_family$
BEGIN
  RETURN (
    WITH RECURSIVE family (kind, lane, parent) AS (
      SELECT of_kind COLLATE "C", of_lane COLLATE "C", parent_id
      UNION
      SELECT p.kind, p.lane, p.parent FROM family c CROSS JOIN LATERAL (
        (SELECT l.kind, l.lane, l.parent FROM live l WHERE l.id = c.parent OFFSET 0)
        UNION ALL
        (SELECT f.kind, f.lane, f.parent FROM finished f WHERE f.id = c.parent OFFSET 0)) p)
    SELECT array_to_json(array_agg(DISTINCT ARRAY[f.kind, f.lane])) FROM family f WHERE f.lane > '');
END
$venturi_lanes_of_family$;

-- If this job is a follow-up: the job that it follows, and the text of its lanes. Else NULL. `inline` is its column `payload`.
-- Trap: the operators of json fail on a NUL anywhere in a value. So the payload is read as text.
CREATE OR REPLACE FUNCTION {schema}.followed_job(job bigint, inline json, OUT id bigint, OUT lanes text)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
AS $venturi_followed_job$
DECLARE
  body  CONSTANT text COLLATE "C" := coalesce(inline, (SELECT p.body FROM payload p WHERE p.job_id = job));
  start CONSTANT text COLLATE "C" := split_part(left(body, 10000), ', "error" : ', 1);
BEGIN
  IF start ^@ '{"job" : ' THEN
    id    := substring(start FROM '^[{]"job" : ([0-9]{1,18}), "cancelled" : ');
    lanes := CASE WHEN id IS NOT NULL THEN split_part(start, ', "lanes" : ', 2) END;
  END IF;
END
$venturi_followed_job$;

-- True if this job belongs to the lane.
CREATE OR REPLACE FUNCTION {schema}.belongs_to_lane(job bigint, of_lane text, kinds text[]) RETURNS boolean
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
AS $venturi_belongs_to_lane$
DECLARE
  ending   CONSTANT text := ',' || to_json(of_lane) || ']';
  seen     bigint[] := '{}';
  it       record;
  followed record;
BEGIN
  -- Parents that were written by hand may form a circle.
  WHILE job <> ALL (seen) LOOP
    seen := seen || job;
    SELECT l.kind, l.lane, l.parent, l.payload INTO it FROM live l WHERE l.id = job;
    IF NOT FOUND THEN
      SELECT f.kind, f.lane, f.parent, f.payload INTO it FROM finished f WHERE f.id = job;
    END IF;
    EXIT WHEN NOT FOUND;
    IF it.lane = of_lane AND (kinds IS NULL OR it.kind = ANY (kinds)) THEN
      RETURN true;
    ELSIF it.parent IS NOT NULL THEN
      job := it.parent;
      CONTINUE;
    END IF;
    EXIT WHEN it.lane > '';
    followed := followed_job(job, it.payload);
    IF strpos(followed.lanes, ending) > 0 AND (
         kinds IS NULL OR EXISTS (SELECT FROM unnest(kinds) k (kind) WHERE strpos(followed.lanes, '[' || to_json(k.kind) || ending) > 0)) THEN
      RETURN true;
    END IF;
    -- The follow-ups of schema 37 have no lanes, and neither has that of a follow-up.
    job := followed.id;
  END LOOP;
  RETURN false;
END
$venturi_belongs_to_lane$;

-- True if an erasure has cancelled this job. It gets no follow-up then, which would run or not by chance before it is erased.
CREATE OR REPLACE FUNCTION {schema}.is_being_erased(job bigint, run int, its_note text) RETURNS boolean
LANGUAGE plpgsql STABLE
AS $venturi_is_being_erased$
DECLARE
  mark CONSTANT text := 'by erase_lane';
BEGIN
  RETURN its_note IS NOT DISTINCT FROM mark OR EXISTS (
    SELECT FROM journal e WHERE e.job_id = job AND e.run_no + 0 = run AND e.event + 0 = {event.cancel_requested} AND e.note || '' = mark);
END
$venturi_is_being_erased$;

-- Deletes the limits and cooldowns of a lane, and what claims remember of it. Returns how many limits and cooldowns were in force.
-- Locks: advisory, on the lane, to the end of the transaction. It waits for claims, which never wait for a lane.
CREATE OR REPLACE FUNCTION {schema}.forget_lane(of_lane text, kinds text[], OUT limits_gone bigint, OUT cooldowns_gone bigint)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
SET jit = off
AS $venturi_forget_lane$
DECLARE
  -- No index of these tables but that of `turn` begins with the lane.
  names CONSTANT text[] := ARRAY(
    SELECT n.kind FROM (
      SELECT t.kind FROM turn t WHERE t.lane = of_lane
      UNION SELECT c.kind FROM lane_change c WHERE c.lane = of_lane
      UNION SELECT l.kind FROM limits l WHERE l.lane = of_lane
      UNION SELECT s.kind FROM lane s WHERE s.lane = of_lane
      UNION SELECT r.kind FROM rate_state r WHERE r.lane = of_lane
      UNION SELECT r.kind FROM shared_rule r WHERE r.lane = of_lane) n
    WHERE kinds IS NULL OR n.kind = ANY (kinds));
  all_names CONSTANT text[] := ARRAY(SELECT DISTINCT unnest(names_of(n.kind)) FROM unnest(names) n (kind) ORDER BY 1);
BEGIN
  PERFORM pg_advisory_xact_lock(lane_key(n.kind, of_lane)) FROM unnest(all_names) n (kind);
  WITH gone AS (DELETE FROM limits l WHERE l.kind = ANY (all_names) AND l.lane = of_lane RETURNING 1)
  SELECT count(*) INTO limits_gone FROM gone;
  WITH gone AS (DELETE FROM lane s WHERE s.kind = ANY (all_names) AND s.lane = of_lane RETURNING s.cools_until)
  SELECT count(*) INTO cooldowns_gone FROM gone g WHERE g.cools_until > now();
  DELETE FROM rate_state r WHERE r.kind = ANY (all_names) AND r.lane = of_lane;
  DELETE FROM shared_rule r WHERE r.kind = ANY (all_names) AND r.lane = of_lane;
  -- A job that has come since the erasure needs its change or its turn. One statement sees the job if it sees the change.
  WITH idle AS MATERIALIZED (
    SELECT WHERE NOT EXISTS (
      SELECT FROM unnest(coalesce(kinds, kinds_with_pending_jobs(NULL))) k (kind), unnest('{0,1,2}'::smallint[]) p (priority)
      CROSS JOIN LATERAL (
        SELECT FROM live j WHERE j.state = {state.ready_in_lane} AND j.kind = k.kind AND j.priority = p.priority AND j.lane = of_lane
        ORDER BY j.created_at LIMIT 1) j)),
  turns AS (
    DELETE FROM turn t WHERE t.lane = of_lane AND t.kind = ANY (all_names) AND EXISTS (TABLE idle))
  -- A sweep only names the lane at which it goes on.
  DELETE FROM lane_change c WHERE c.kind = ANY (all_names) AND c.lane = of_lane AND NOT c.sweeps AND EXISTS (TABLE idle);
END
$venturi_forget_lane$;
