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

-- True if this transaction has left changes in these queues, each of which is a kind and priority.
-- Changes that came after the snapshot `before` don't count, because a busy queue always has some.
CREATE OR REPLACE FUNCTION {schema}.has_changes(queues {schema}.claim_queue[], before txid_snapshot)
RETURNS boolean
LANGUAGE plpgsql VOLATILE
AS $venturi_has_changes$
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
$venturi_has_changes$;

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
  all_queues record;
  queues     claim_queue[];
  changed    record;
BEGIN
  IF kinds = '{}' THEN
    RETURN false;
  END IF;

  -- Read the queues as a claim does that has no free slot.
  all_queues := survey_queues(
    claim => (
      kinds,
      array_fill(0, ARRAY[cardinality(kinds)]),  -- room: no capacity for any kind
      0,                                         -- floor: any priority
      0,                                         -- want: no free slot
      0,                                         -- spare: search no further
      '{}',                                      -- skip: no job
      false),                                    -- suspect: take none
    at => clock_timestamp());

  -- Leave out the changes of shared lanes, which have the empty kind. Each worker takes those.
  queues  := ARRAY(SELECT queue FROM unnest(all_queues.queues) queue WHERE queue.kind > '');
  changed := take_all_changes(all_queues.known, queues, lanes => '{}');

  -- Store the turns. Through a shared lane or another name, a kind that has workers may get a
  -- turn, too. Those workers have to hear of it.
  IF changed.lanes <> '{}' THEN
    PERFORM wake_workers(woken.kind)
    FROM
      store_turns(
        visit_lanes(changed.lanes, kinds, at => clock_timestamp()),
        ids => '{}', scopes => '{}', served => '{}', missed => NULL, passed => NULL,
        at => clock_timestamp()) stored,
      LATERAL (SELECT DISTINCT unnest(stored.wakes)) woken (kind)
    WHERE woken.kind <> ALL (kinds);
  END IF;

  -- If it could take nothing, as when the lanes are locked, another call at once would not help.
  RETURN changed.has_taken AND (cardinality(kinds) = most_kinds OR has_changes(queues, before));
END
$venturi_check_unserved_lanes$;
