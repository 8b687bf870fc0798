-- Lets choose_jobs choose and lock the jobs.
--   $7 after text[]   for each kind, the lane where the last claim ended (NULL: no lanes are known)
--   $11 hints text    those of earlier claims
--   $3 kinds text[]  $4 room int[]  $5 floor int  $6 want int  $9 skip bigint[]  $10 suspect bool   as claim.sql
chosen AS MATERIALIZED (
  SELECT * FROM {schema}.choose_jobs($3::text[], $4::int[], $7::text[], $5::int, {want}, $9::bigint[], $10::bool, $11::text::jsonb)),
candidates AS MATERIALIZED (SELECT c.tid, c.is_suspect, c.at FROM chosen c WHERE c.tid IS NOT NULL)
