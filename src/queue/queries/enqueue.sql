-- enqueue: insert jobs.
--   $1 notification text   for the commit, without the times (NULL: the caller notifies workers)
--   $2 kinds text[]  $3 priorities smallint[] (0 high, 1 normal, 2 low)  $4 payloads json[]
--   $5 dedup_keys text[]   (NULL: none; this statement does not look for duplicates)
--   $6 delays float8[]     seconds from now (<= 0: ready)
--   $7 due timestamptz[]   instead of a delay (NULL: none; past: now, so ready)
--   $8 traces text[]       the context of each job's trace (NULL: that of the transaction, if any)
--   $9 start_within float8[]  seconds from the due time until the job has to start (NULL: no limit)
--   $10 lanes text[]       (NULL: none)
-- Rows: one: ids bigint[], due_in float8[] (seconds; NULL: at once), in the order of the input.
-- Locks: none on other rows.  Index: writes live_*, payload_pkey.
SELECT * FROM {schema}.insert_jobs(
  $1::text, $2::text[], $3::smallint[], $4::json[], $5::text[], $6::float8[],
  $7::timestamptz[], $8::text[], $9::float8[], $10::text[])
