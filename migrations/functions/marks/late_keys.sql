-- How writers report the keys that may lie behind the mark.
--
-- A retry of a job that was enqueued three hours ago has an index entry among those of that time.
-- Nobody reads there any more. So its transaction also stores the key in `late_key`.
--
-- The triggers run with the rights of their owner, so writers need none on that table.

-- Stores a late key. After the first few of a transaction, it stores a range around the key. So a
-- statement that writes a million rows stores few ranges, and their readers scan few.
CREATE OR REPLACE FUNCTION {schema}.note_late_key(part text, key numeric) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_note_late_key$
#variable_conflict use_variable
DECLARE
  most_single CONSTANT int := 16;
  setting     CONSTANT text := setting_of_schema('late');
  -- How many keys this transaction has stored, and the last key, range and part. The part is in
  -- JSON, because a kind that was written by hand may have a line break.
  last        CONSTANT text[] := string_to_array(current_setting(setting, true), E'\n');
  stored      CONSTANT int := coalesce(last[1]::int, 0);
  keys        numrange;
BEGIN
  IF last[4] = to_json(part)::text AND key <@ last[3]::numrange THEN
    RETURN;
  END IF;

  keys := CASE
    WHEN stored < most_single THEN numrange(key, key, '[]')
    -- Due times. No reader has to step over dead entries in the future, so one range does for all.
    WHEN key > key_of(now(), 0) THEN numrange(key_of(now(), 0), key_of('infinity', 0), '[]')
    -- The jobs of one import: 10,000 of their IDs.
    WHEN trunc(key) = trunc(last[2]::numeric)
    THEN numrange(trunc(key, 15), trunc(key, 15) + 1e-15, '[]')
    -- The same second.
    ELSE numrange(trunc(key, -6), trunc(key, -6) + 1e6, '[]')
  END;
  INSERT INTO late_key (xid, part, keys) VALUES (txid_current(), part, keys) ON CONFLICT DO NOTHING;
  PERFORM set_config(setting, concat_ws(E'\n', stored + 1, key, keys, to_json(part)), true);
END
$venturi_note_late_key$;

-- A trigger on `live`: a job is ready, scheduled or running, and its key is not on time.
CREATE OR REPLACE FUNCTION {schema}.late_job() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_late_job$
DECLARE
  -- An assignment costs much less than PERFORM.
  ignored text;
BEGIN
  IF TG_TABLE_SCHEMA <> (current_schemas(false))[2] THEN
    PERFORM refuse_foreign_table();
  END IF;

  IF NEW.state = {state.ready} THEN
    ignored := note_late_key(
      part_of_index('ready', NEW.kind, NEW.priority), key_of(NEW.created_at, NEW.id));
  ELSIF NEW.state = {state.scheduled} THEN
    -- No mark will ever pass the end of a wait without a timeout.
    IF NEW.visible_at < 'infinity' THEN
      ignored := note_late_key(
        part_of_index('scheduled', NEW.kind, 0), key_of(NEW.visible_at, NEW.id));
    END IF;
    -- The trigger leaves out such a job only if it is due within seconds, and any worker takes it.
    IF NEW.unreadable_until = NEW.visible_at AND NEW.unreadable_at IS NOT NULL THEN
      ignored := note_late_key(
        part_of_index('unreadable', NEW.kind, 0), key_of(NEW.unreadable_at, 0));
    END IF;
  ELSE
    ignored := note_late_key(part_of_index('running', '', 0), key_of(NEW.claimed_at, NEW.id));
  END IF;
  RETURN NULL;
END
$venturi_late_job$;

-- A trigger on `turn`: a lane has a position in the round, or was blocked at a time, that is not
-- on time.
CREATE OR REPLACE FUNCTION {schema}.late_turn() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_late_turn$
DECLARE
  -- An assignment costs much less than PERFORM.
  ignored text;
BEGIN
  IF TG_TABLE_SCHEMA <> (current_schemas(false))[2] THEN
    PERFORM refuse_foreign_table();
  END IF;

  IF NEW.due IS NULL THEN
    ignored := note_late_key(part_of_index('blocked', NEW.kind, 0), key_of(NEW.checked_at, 0));
  ELSE
    ignored := note_late_key(part_of_index('turn', NEW.kind, NEW.priority), key_of(NEW.due, 0));
  END IF;
  RETURN NULL;
END
$venturi_late_turn$;
