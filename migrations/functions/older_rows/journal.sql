-- Workers of older releases write some entries of the journal in another form. The trigger
-- `entry_added` calls these functions for them, so that their workflows wake like all others.

-- The wait that a worker of schema 10 writes into the note of a pause.
-- `seconds` is the length of that pause, if it is known. A wait with "old" takes its length from the handler.
CREATE OR REPLACE FUNCTION {schema}.waits_in_note(note text, seconds numeric) RETURNS jsonb
LANGUAGE plpgsql STABLE
AS $venturi_waits_in_note$
DECLARE
  wait CONSTANT jsonb := CASE left(note, greatest(strpos(note, ': ') - 1, 0))
    WHEN 'sleeps' THEN CASE WHEN seconds IS NULL THEN '{"for": "sleep", "old": true}'
      ELSE jsonb_build_object('for', 'sleep', 'seconds', least(greatest(seconds, 0), 3153600000)) END
    -- Such a pause lasts an hour at most, so only the handler knows the timeout.
    WHEN 'waits for signal' THEN '{"for": "signal", "old": true}'
    WHEN 'waits for children' THEN '{"for": "children"}'
    WHEN 'waits for children or a dead one' THEN '{"for": "children", "or_dead": true}' END;
BEGIN
  RETURN CASE WHEN wait IS NOT NULL THEN jsonb_build_array(wait || jsonb_build_object('name', substr(note, strpos(note, ': ') + 2))) END;
END
$venturi_waits_in_note$;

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
