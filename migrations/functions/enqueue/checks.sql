-- The checks of store_keyed for its arguments.

-- Why this name, key or lane can't be stored. NULL means that it can, or that there is none.
CREATE OR REPLACE FUNCTION {schema}.problem_of_text(what text, given text, most int)
RETURNS text
LANGUAGE plpgsql STABLE STRICT
AS $venturi_problem_of_text$
BEGIN
  IF octet_length(given) > most THEN
    RETURN format('the %s has %s bytes, at most %s are stored', what, octet_length(given), most);
  ELSIF given COLLATE "C" ~ E'[\\u0001-\\u001f\\u007f-\\u009f]' THEN
    RETURN format('the %s has a control character', what);
  END IF;
  RETURN NULL;
END
$venturi_problem_of_text$;

-- Why no handler could read this payload or signal. NULL means that one could. JSON's grammar
-- allows some texts that serde_json refuses. src/text/untyped.rs checks the same.
CREATE OR REPLACE FUNCTION {schema}.problem_of_json(what text, given json)
RETURNS text
LANGUAGE plpgsql STABLE STRICT
AS $venturi_problem_of_json$
DECLARE
  plain  text := given::text;
  parsed jsonb;
BEGIN
  IF octet_length(plain) > 1000000 THEN
    RETURN format('the %s has %s bytes, at most 1000000 are stored', what, octet_length(plain));
  END IF;

  IF strpos(plain, E'\\u') > 0 THEN
    -- Without the escaped backslashes, each backslash begins an escape.
    plain := replace(plain, E'\\\\', '__');
    -- Escapes from D800 to DFFF are halves. A whole character has a low one behind a high one.
    IF regexp_replace(plain COLLATE "C", E'\\\\ud[89ab]..\\\\ud[c-f]..', '_', 'gi')
      ~* E'\\\\ud[89a-f]'
    THEN
      RETURN format(
        E'the %s has half of a character, such as \\ud83d; cut texts only between characters',
        what);
    END IF;
    -- `jsonb` would refuse NUL, and the characters that the database's encoding lacks.
    plain := replace(plain, E'\\u', '_u');
  END IF;

  -- Most values are too short and too simple for the other faults, and need not be parsed.
  IF octet_length(plain) < 256 AND plain COLLATE "C" !~ '[0-9][eE][+]?[0-9]{2}' THEN
    RETURN NULL;
  END IF;
  parsed := plain::jsonb;
  IF parsed @? 'strict $.**{127} ? (@.type() == "array" || @.type() == "object")' THEN
    RETURN format('the %s has more than 127 levels of arrays and objects', what);
  ELSIF parsed @? 'strict $.** ? (@.type() == "number") ? (@.abs() > 1.7976931348623158e308)' THEN
    RETURN format('the %s has a number that is too large for a float', what);
  END IF;
  RETURN NULL;
END
$venturi_problem_of_json$;

-- Fails if an argument makes no sense, and says which and why.
CREATE OR REPLACE FUNCTION {schema}.check_task(
  task {schema}.new_task, decision text, expected text)
RETURNS void
LANGUAGE plpgsql STABLE
AS $venturi_check_task$
DECLARE
  problem CONSTANT text := CASE
    WHEN task.kind IS NULL OR task.kind = '' THEN
      'the kind is empty'
    WHEN task.payload IS NULL THEN
      'the payload is NULL; a task without data has the payload ''null'''
    WHEN task.priority IS NULL OR task.priority NOT BETWEEN 0 AND 2 THEN
      format('the priority is %s, not 0 (high), 1 (normal) or 2 (low)',
        coalesce(task.priority::text, '<NULL>'))
    WHEN task.delay = 'NaN' THEN
      'the delay is not a number'
    WHEN task.dedup_key = '' THEN
      'the dedup key is empty; NULL means none'
    WHEN task.start_within = 'NaN' THEN
      'start_within is not a number'
    WHEN task.once_key = '' THEN
      'the once key is empty; NULL means none'
    WHEN task.once_for = 'NaN' OR (task.once_key IS NULL) <> (task.once_for IS NULL) THEN
      'once_key needs once_for, a number of seconds, and the other way round'
    WHEN decision NOT IN (
      'keep', 'replace', 'with', 'independent', 'auto', 'occurrence', 'coalesce') THEN
      format(
        'the decision about a duplicate is %L, not auto, keep, replace, independent or coalesce',
        left(decision, 200))
    WHEN decision = 'coalesce' AND task.dedup_key IS NOT NULL THEN
      'a job that coalesces has its payload as its key; leave out dedup_key'
    WHEN decision IS NULL AND expected IS NOT NULL
      OR decision = 'with' AND coalesce(expected, '*') = '*' THEN
      'the decision and what it is about do not fit together'
    ELSE coalesce(
      problem_of_text(what => 'kind', given => task.kind, most => 100),
      problem_of_text(what => 'dedup key', given => task.dedup_key, most => 1000),
      problem_of_text(what => 'once key', given => task.once_key, most => 1000),
      problem_of_text(what => 'trace context', given => task.trace, most => 512),
      problem_of_text(what => 'lane', given => task.lane, most => 1000))
  END;
BEGIN
  IF problem IS NOT NULL THEN
    RAISE EXCEPTION 'venturi: %', problem USING ERRCODE = '22023';
  END IF;
END
$venturi_check_task$;
