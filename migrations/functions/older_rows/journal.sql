-- Schema 42 has stored chains only in the journal. Its upgrade has entered those that could still
-- run in `chain_link`, but to find the others it would have had to read the whole history.

-- The successor that the job's own journal names.
CREATE OR REPLACE FUNCTION {schema}.noted_successor(job bigint) RETURNS bigint
LANGUAGE plpgsql STABLE STRICT
AS $venturi_noted_successor$
DECLARE
  entry CONSTANT record := named_entry(job, 'continue_as (successor)', is_signal => false);
BEGIN
  RETURN substring(entry.value::text FROM '^[{]"successor" : ([0-9]{1,18}),')::bigint;
END
$venturi_noted_successor$;
