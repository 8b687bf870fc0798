-- enqueue_keyed: one round of an enqueue for each of several jobs with dedup keys or once keys. migrations/functions/enqueue/keyed.sql says
-- what a round is.
--   $1 decisions text[] (NULL: none yet)  $2 expected text[] (NULL: no pending job)  $3 carries json[]
--   $4 skips text[]        each the text of a bigint[]
--   $5 wait bool           wait for transactions that have a key; else the answer is 'busy'
--   $6 notify bool         notify workers with the commit; else the caller does it
--   $7 max_bytes bigint    how many bytes of candidates to return, at most. The first one always
--                          comes. For one that does not fit the answer is 'busy'.
--   $8 once_keys text[]  $9 once_for float8[]  (NULL: none)
--   $10 kinds text[]  $11 priorities smallint[]  $12 payloads json[]  $13 dedup_keys text[]  $14 delays float8[]
--   $15 due timestamptz[]  $16 traces text[]  $17 start_within float8[]  $18 lanes text[]   as enqueue.sql
--   $19 debounce_at_most float8[]  $20 until_ended bool[]  $21 formerly text[]  the former names of each kind, one on a line
--   $22 is_chain bool      no job is stored before those in front of it, and a job needs no key. Behind the first one that is
--                          not stored, each round only looks. So the caller can decide about all candidates at once.
-- Rows: the function's, one per job, in the order of the input.
-- Locks: as the function.  Index: as the function.
SELECT * FROM {schema}.store_all_keyed(
  $1::text[], $2::text[], $3::json[], $4::text[], $5::bool, $6::bool, $7::bigint, $8::text[],
  $9::float8[], $10::text[], $11::smallint[], $12::json[], $13::text[], $14::float8[],
  $15::timestamptz[], $16::text[], $17::float8[], $18::text[], $19::float8[], $20::bool[],
  $21::text[], $22::bool)
