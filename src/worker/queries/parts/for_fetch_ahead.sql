-- Only a worker that fetches ahead pays for these. migrations/functions/fetch_ahead.sql has more.
--   $16 is_ahead bool   $17 is_probe bool
--   needs_record          as in claim.sql
--   with_rate_or_order    in the first row of a probe: the kinds that must not be fetched ahead
c.start_by IS NOT NULL
  OR CASE WHEN ($16::bool OR $17::bool) AND c.id IS NOT NULL AND c.run_count > 1
    THEN {schema}.was_lost(c.id) ELSE false END AS needs_record,
CASE WHEN $17::bool AND c.id IS NULL
  THEN {schema}.kinds_with_rate_or_order($3::text[]) END AS with_rate_or_order
