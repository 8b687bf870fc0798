-- enqueue_keyed: one round of an enqueue for each of several jobs with dedup keys or once keys. migrations/functions/enqueue/keyed.sql says
-- what a round is.
--   $1 decisions text[] (NULL: none yet)  $2 expected text[] (NULL: no pending job)  $3 carries json[]
--   $4 skips text[]        each the text of a bigint[]
--   $5 wait bool           wait for transactions that have a key; else the answer is 'busy'
--   $6 notify bool         notify workers with the commit; else the caller does it
--   $7 room bigint         how many bytes of candidates to return, at most. The first one always comes. For one that does not fit
--                          the answer is 'busy'.
--   $8 once_keys text[]  $9 once_for float8[]  (NULL: none)
--   $10 kinds text[]  $11 priorities smallint[]  $12 payloads json[]  $13 dedup_keys text[]  $14 delays float8[]
--   $15 due timestamptz[]  $16 traces text[]  $17 start_within float8[]  $18 lanes text[]   as enqueue.sql
--   $19 debounce_at_most float8[]  $20 until_ended bool[]  $21 formerly text[]  the former names of each kind, one on a line
-- Rows: the function's, one per job, in the order of the input.
-- Locks: as the function.  Index: as the function.
WITH found AS MATERIALIZED (
  SELECT e.*, t.nth AS place, $7::bigint AS room, CASE WHEN e.found_payload IS NOT NULL THEN
    octet_length(e.found_payload::text) + coalesce(octet_length(e.found_carry::text), 0) END AS bytes
  FROM unnest($1::text[], $2::text[], $3::json[], $4::text[], $8::text[], $9::float8[], $10::text[], $11::smallint[],
              $12::json[], $13::text[], $14::float8[], $15::timestamptz[], $16::text[], $17::float8[], $18::text[], $19::float8[], $20::bool[],
              $21::text[])
    WITH ORDINALITY t (decision, expected, carry, skip, once_key, once_for, kind, priority, payload, dedup_key, delay, due_at,
                       trace, start_within, lane, debounce_at_most, until_ended, formerly, nth)
  CROSS JOIN LATERAL {schema}.store_keyed(
    t.kind, t.payload, t.priority, t.delay, t.due_at, t.dedup_key, t.decision, t.expected, t.carry, t.skip::bigint[],
    $5::bool, $6::bool, coalesce(t.trace, {schema}.current_trace()), t.start_within, t.once_key, t.once_for,
    NULL, t.lane, t.debounce_at_most, t.until_ended, string_to_array(t.formerly, chr(10))) e),
{sized}
-- A round without a candidate may have stored its job, so its answer always comes.
SELECT CASE WHEN s.has_room OR s.bytes IS NULL THEN s.answer ELSE 'busy' END AS answer, s.id, s.version, s.due_in, s.wakes,
  CASE WHEN s.has_room THEN s.found_payload END AS found_payload, CASE WHEN s.has_room THEN s.found_carry END AS found_carry,
  s.found_priority, s.found_created_at, s.found_visible_at, s.found_run_count, s.found_failure_count
FROM sized s
ORDER BY s.place
