-- Keeps `lane_change` from growing for kinds that have no worker.
--
-- A change is a note that a lane may have a new job or more capacity. Each transaction that writes
-- to a lane adds one, and only a claim of that kind deletes it. So the changes of a kind without
-- workers would stay forever.
--
-- Example: a rename from `mail` to `send_email` is rolled back. The two names stay joined
-- (names.sql), so each job of `mail` that ends also adds a change under `send_email`. At 10 jobs a
-- second, that is up to 864,000 rows a day.
--
-- So retention checks these lanes as a claim does, but starts no job. That replaces all changes of
-- a lane with its turn: its entry in the round-robin, where a later worker finds it.
--
-- README.md explains the terms and the names that all files of this folder use.

-- The first `most` kinds that have changes, but no worker.
-- It is a loose index scan, which jumps from one kind to the next. It reads only the gaps between
-- the kinds that have workers or are in the mark, because their changes begin with many deleted
-- rows.
CREATE OR REPLACE FUNCTION {schema}.unserved_with_changes(most int) RETURNS text[]
LANGUAGE plpgsql STABLE
AS $venturi_unserved_with_changes$
DECLARE
  known  CONSTANT mark := current_mark();
  served CONSTANT text[] := ARRAY(
    SELECT DISTINCT unnest(listed.kinds)
    FROM (SELECT listed.kinds FROM worker listed ORDER BY listed.name) listed);
  -- It begins with the kinds of the mark whose workers have gone.
  kinds  text[] := ARRAY(
    SELECT own.kind
    FROM unnest(known.kinds) own (kind)
    WHERE own.kind <> ALL (served)
      AND EXISTS (
        SELECT
        FROM unnest('{0,1,2}'::smallint[]) level (priority),
          changes_of_queue(known, own.kind, level.priority)
        {hint.keep_subquery})
    LIMIT most);
  -- The bounds of a gap, both exclusive. So the empty kind of shared lanes is left out.
  low    text COLLATE "C" := '';
  high   text COLLATE "C";
BEGIN
  -- Each of these kinds ends a gap. The NULL stands for the gap behind the last of them.
  FOREACH high IN ARRAY
    ARRAY(SELECT DISTINCT unnest(served || known.kinds) COLLATE "C" ORDER BY 1) || NULL::text
  LOOP
    WHILE cardinality(kinds) < most LOOP
      IF high IS NULL THEN
        SELECT change.kind INTO low
        FROM lane_change change
        WHERE change.kind > low
        ORDER BY change.kind
        LIMIT 1;
      ELSE
        SELECT change.kind INTO low
        FROM lane_change change
        WHERE change.kind > low AND change.kind < high
        ORDER BY change.kind
        LIMIT 1;
      END IF;
      EXIT WHEN NOT FOUND;
      kinds := kinds || low;
    END LOOP;
    low := high;
  END LOOP;
  RETURN kinds;
END
$venturi_unserved_with_changes$;

-- True if this transaction has left changes in these queues. Changes that came after the snapshot
-- `before` don't count, because a busy queue always has some.
CREATE OR REPLACE FUNCTION {schema}.has_left_changes(
  queues {schema}.queue_head[], before txid_snapshot)
RETURNS boolean
LANGUAGE plpgsql VOLATILE
AS $venturi_has_left_changes$
BEGIN
  RETURN EXISTS (
    SELECT
    FROM current_mark() known, unnest(queues) queue, LATERAL (
      SELECT change.xid
      FROM changes_of_queue(known, queue.kind, queue.priority) change
      LIMIT 1) oldest
    WHERE txid_visible_in_snapshot(oldest.xid, before)
      -- A sweep is one change for many lanes. This transaction stores its rest as a new change.
      OR oldest.xid = txid_current_if_assigned());
END
$venturi_has_left_changes$;

-- Replaces some changes of the kinds without workers with turns. Returns true if more may be left.
-- Locks: advisory, on the lanes that it checks, to the end of the transaction.
CREATE OR REPLACE FUNCTION {schema}.check_unserved_lanes() RETURNS boolean
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_check_unserved_lanes$
DECLARE
  most_kinds CONSTANT int := 20;
  kinds      CONSTANT text[] := unserved_with_changes(most_kinds);
  before     CONSTANT txid_snapshot := txid_current_snapshot();
  -- It checks the lanes as a claim does that has no free slot.
  claim      CONSTANT claim_terms := terms_for(kinds, capacity => 0);
  known      mark;
  queues     queue_head[];
  changed    record;
  visits     visit[];
BEGIN
  IF kinds = '{}' THEN
    RETURN false;
  END IF;

  -- Leave out the changes of shared lanes, which have the empty kind. Each worker takes those.
  known  := replace_future_mark(current_mark());
  queues := ARRAY(
    SELECT head
    FROM find_heads(claim, kinds, known, clock_timestamp()) heads, unnest(heads.queues) head
    WHERE head.kind > '');
  changed := collect_changes(queues, known);
  visits  := (visit_turns(claim, changed.lanes, '{}', NULL, clock_timestamp())).visits;

  -- Through a shared lane or another name, a kind that has workers may get a turn, too. Those
  -- workers have to hear of it.
  PERFORM wake_workers(woken.kind)
  FROM move_turns(claim, visits, taken => NULL, missed => NULL, at => clock_timestamp()) turns,
    LATERAL (SELECT DISTINCT unnest(turns.wakes)) woken (kind)
  WHERE woken.kind <> ALL (kinds);

  -- If it could take nothing, as when the lanes are locked, another call at once would not help.
  RETURN changed.has_taken
    AND (cardinality(kinds) = most_kinds OR has_left_changes(queues, before));
END
$venturi_check_unserved_lanes$;
