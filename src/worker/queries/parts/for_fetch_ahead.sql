-- Two columns for a worker that claims jobs before it has slots for them. Only such a worker pays
-- for the calls. migrations/functions/fetch_ahead.sql has the rules.
--   $15 is_ahead bool   the jobs may have to wait for slots
--   $16 is_probe bool   an ordinary claim that also finds out which kinds may be fetched ahead

-- The start of this job has to be stored first (record_starts.sql), because it has a deadline or
-- was lost before. Otherwise a job that crashes 10 workers in a row would still have 0 failures.
claim.start_by IS NOT NULL
  OR CASE
    -- A job in its first run can't have been lost.
    WHEN ($15::bool OR $16::bool) AND claim.id IS NOT NULL AND claim.run_count > 1
      THEN {schema}.was_lost(claim.id)
    ELSE false
  END AS needs_record,

-- In the first row of a probe: the kinds that must not be fetched ahead. Jobs that a rate lets be
-- claimed 1 s apart could wait in the worker, and then start at the same moment.
CASE WHEN $16::bool AND claim.id IS NULL
  THEN {schema}.kinds_with_rate_or_order($3::text[])
END AS with_rate_or_order
