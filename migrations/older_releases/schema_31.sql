-- For workers and queues of schema 31.

-- Stores a signal that is not pushed, for queues of schema 31.
CREATE OR REPLACE FUNCTION {schema}.store_signal(
  id bigint, kinds text[], key text, name text, value json, OUT answer text, OUT job bigint, OUT kind text)
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_store_first_signal$ SELECT * FROM store_signal(id, kinds, key, name, value, false, NULL) $venturi_store_first_signal$;

-- A worker of schema 31 reads only the first signal of a name. If it can't decode that one, it moves it to a note that ends
-- with "(refused, entry 7)". Then it gets a copy of the next value that it has not refused, as a newer worker would take that one.
CREATE OR REPLACE FUNCTION {schema}.replace_refused_signal(job bigint, run int, name text, refused json) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_replace_refused_signal$
DECLARE
  nth  int := 2;
  next record;
BEGIN
  LOOP
    next := named_entry(job, signal_note(name, nth), true);
    IF next.value IS NULL OR next.is_pushed THEN
      RETURN;
    END IF;
    EXIT WHEN next.value::text <> refused::text AND NOT EXISTS (
      SELECT FROM journal e
      WHERE e.job_id = job AND e.event + 0 = {event.signal} AND e.note ^@ (name || ' (refused, entry ') AND e.attachment::text = next.value::text);
    nth := nth + 1;
  END LOOP;
  INSERT INTO journal (job_id, run_no, event, at, note, attachment) VALUES (job, run, {event.signal}, next.at, name, next.value)
    ON CONFLICT DO NOTHING;
END
$venturi_replace_refused_signal$;

-- Tells the statement `limits_for` of version 31 that each stored rule applies.
CREATE OR REPLACE FUNCTION {schema}.is_undone_copy(kind text, lane text, changed_at timestamptz, cools_until timestamptz) RETURNS boolean
LANGUAGE sql STABLE
AS $venturi_is_undone_copy$ SELECT false $venturi_is_undone_copy$;

-- Does nothing. A reset or a lift that waits for the upgrade from version 31 goes on with its old body, which calls this.
CREATE OR REPLACE FUNCTION {schema}.mark_undone(of_kind text, of_lane text, is_limit boolean) RETURNS void
LANGUAGE plpgsql
AS $venturi_mark_undone$ BEGIN END $venturi_mark_undone$;

-- Does nothing, and exists for the same reason as mark_undone.
CREATE OR REPLACE FUNCTION {schema}.lock_cooldowns(all_names text[]) RETURNS void
LANGUAGE plpgsql
AS $venturi_lock_cooldowns$ BEGIN END $venturi_lock_cooldowns$;
