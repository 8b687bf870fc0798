-- enqueue: insert jobs.
--   $1 notification text   for the commit, without the times (NULL: the caller notifies workers)
--   $2 keeps_ids bool      leave the IDs in the session, for notify.sql
--   $3 kinds text[]  $4 priorities smallint[] (0 high, 1 normal, 2 low)  $5 payloads json[]
--   $6 dedup_keys text[]   (NULL: none; this statement does not look for duplicates)
--   $7 delays float8[]     seconds from now (<= 0: ready)
--   $8 due timestamptz[]   instead of a delay (NULL: none; past: now, so ready)
--   $9 traces text[]       the context of each job's trace (NULL: the one that the transaction has set, if any)
--   $10 start_within float8[]  seconds from the due time until the job has to start (NULL: no deadline)
--   $11 lanes text[]       (NULL: none)
-- Rows: one: ids bigint[], due_in float8[] (seconds; NULL: at once), in the order of the input.
-- Locks: none on other rows.  Index: writes live_*, payload_pkey.
SELECT * FROM {schema}.insert_jobs(
  $1::text, $2::bool, $3::text[], $4::smallint[], $5::json[], $6::text[], $7::float8[],
  $8::timestamptz[], $9::text[], $10::float8[], $11::text[])
