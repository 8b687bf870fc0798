-- No claim takes the changes of a kind that has no worker. They would stay forever, and under a name that was rolled back, each job
-- of the kind would add one. So retention checks these lanes, as a claim does.

-- The first kinds that have changes, but no worker. It reads only between the others, whose changes begin with many deleted rows.
CREATE OR REPLACE FUNCTION {schema}.unserved_with_changes(most int) RETURNS text[]
LANGUAGE plpgsql STABLE
AS $venturi_unserved_with_changes$
DECLARE
  kinds text[] := '{}';
  low   text COLLATE "C" := '';
  high  text COLLATE "C";
BEGIN
  FOREACH high IN ARRAY ARRAY(SELECT DISTINCT unnest(w.kinds) COLLATE "C" FROM (SELECT w.kinds FROM worker w ORDER BY w.name) w ORDER BY 1) || NULL::text LOOP
    WHILE cardinality(kinds) < most LOOP
      IF high IS NULL THEN
        SELECT c.kind INTO low FROM lane_change c WHERE c.kind > low ORDER BY c.kind LIMIT 1;
      ELSE
        SELECT c.kind INTO low FROM lane_change c WHERE c.kind > low AND c.kind < high ORDER BY c.kind LIMIT 1;
      END IF;
      EXIT WHEN NOT FOUND;
      kinds := kinds || low;
    END LOOP;
    low := high;
  END LOOP;
  RETURN kinds;
END
$venturi_unserved_with_changes$;

-- True if this transaction has left changes in these queues. Those that came after its snapshot don't count, because a busy queue always has some.
CREATE OR REPLACE FUNCTION {schema}.has_changes(queues {schema}.claim_queue[], before txid_snapshot) RETURNS boolean
LANGUAGE plpgsql VOLATILE
AS $venturi_has_changes$
BEGIN
  RETURN EXISTS (
    SELECT FROM unnest(queues) q, LATERAL (
      SELECT c.xid FROM lane_change c WHERE c.kind = q.kind AND c.priority = q.priority AND c.xid >= q.first_change
      ORDER BY c.xid LIMIT 1) c
    -- The rest of a sweep is a change of this transaction.
    WHERE txid_visible_in_snapshot(c.xid, before) OR c.xid = txid_current_if_assigned());
END
$venturi_has_changes$;

-- Turns some changes of the kinds without workers into turns. Returns true if more may be left.
-- Locks: advisory, on the lanes that it checks, to the end of the transaction.
CREATE OR REPLACE FUNCTION {schema}.check_unserved_lanes() RETURNS boolean
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_check_unserved_lanes$
DECLARE
  most    CONSTANT int := 20;
  kinds   CONSTANT text[] := unserved_with_changes(most);
  before  CONSTANT txid_snapshot := txid_current_snapshot();
  survey  record;
  queues  claim_queue[];
  changed record;
BEGIN
  IF kinds = '{}' THEN
    RETURN false;
  END IF;
  survey  := survey_queues((kinds, array_fill(0, ARRAY[cardinality(kinds)]), 0, 0, 0, '{}', false), NULL, clock_timestamp());
  -- Each worker takes the changes of shared lanes.
  queues  := ARRAY(SELECT q FROM unnest(survey.queues) q WHERE q.kind > '');
  changed := take_all_changes(queues, survey.room, '{}');
  IF changed.lanes <> '{}' THEN
    PERFORM wake_workers(w.kind)
    FROM store_turns(visit_lanes(changed.lanes, kinds, NULL, clock_timestamp()), '{}', '{}', '{}', NULL, false, clock_timestamp()) s,
      LATERAL (SELECT DISTINCT unnest(s.wakes)) w (kind)
    WHERE w.kind <> ALL (kinds);
  END IF;
  RETURN changed.has_taken AND (cardinality(kinds) = most OR has_changes(queues, before));
END
$venturi_check_unserved_lanes$;
