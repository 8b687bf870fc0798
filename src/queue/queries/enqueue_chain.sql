-- enqueue_chain: as enqueue_keyed, but no job is stored before those in front of it.
-- Behind the first job that is not stored, each round only looks. So the caller can decide about all candidates at once.
--   $1 decisions  $2 expected  $3 carries  $4 skips  $5 wait  $6 notify  $7 room  $8 once_keys  $9 once_for  $10 kinds
--   $11 priorities  $12 payloads  $13 dedup_keys  $14 delays  $15 due  $16 traces  $17 start_within  $18 lanes
--   $19 debounce_at_most  $20 until_ended  $21 formerly   as enqueue_keyed.sql, but a job needs no key
-- Rows: the function's, one per job, in the order of the input.
-- Locks: as the function.  Index: as the function.
WITH RECURSIVE given AS MATERIALIZED (
  SELECT t.*
  FROM unnest($1::text[], $2::text[], $3::json[], $4::text[], $8::text[], $9::float8[], $10::text[], $11::smallint[],
              $12::json[], $13::text[], $14::float8[], $15::timestamptz[], $16::text[], $17::float8[], $18::text[], $19::float8[], $20::bool[],
              $21::text[])
    WITH ORDINALITY t (decision, expected, carry, skip, once_key, once_for, kind, priority, payload, dedup_key, delay, due_at,
                       trace, start_within, lane, debounce_at_most, until_ended, formerly, nth)),
rounds AS (
  SELECT e.*, t.nth AS place, true AS may_write
  FROM (SELECT g.* FROM given g WHERE g.nth = 1 LIMIT 1) t
  CROSS JOIN LATERAL {schema}.store_keyed(
    t.kind, t.payload, t.priority, t.delay, t.due_at, t.dedup_key, t.decision, t.expected, t.carry, t.skip::bigint[],
    $5::bool, $6::bool, coalesce(t.trace, {schema}.current_trace()), t.start_within, t.once_key, t.once_for,
    NULL, t.lane, t.debounce_at_most, t.until_ended, string_to_array(t.formerly, chr(10))) e
  UNION ALL
  SELECT e.*, t.nth, t.may_write
  FROM rounds r
  CROSS JOIN LATERAL (
    SELECT g.*, r.may_write AND r.answer NOT IN ('changed', 'busy') AS may_write FROM given g WHERE g.nth = r.place + 1 LIMIT 1) t
  CROSS JOIN LATERAL {schema}.store_keyed(
    t.kind, t.payload, t.priority, t.delay, t.due_at, t.dedup_key, CASE WHEN t.may_write THEN t.decision ELSE 'keep' END,
    CASE WHEN t.may_write THEN t.expected ELSE 'look' END, t.carry, t.skip::bigint[],
    $5::bool, $6::bool, coalesce(t.trace, {schema}.current_trace()), t.start_within, t.once_key, t.once_for,
    NULL, t.lane, t.debounce_at_most, t.until_ended, string_to_array(t.formerly, chr(10))) e),
found AS (
  SELECT r.*, $7::bigint AS room, octet_length(r.found_payload::text) + coalesce(octet_length(r.found_carry::text), 0) AS bytes
  FROM rounds r),
{sized}
-- A round without a candidate may have stored its job, so its answer always comes.
SELECT CASE WHEN s.has_room OR s.bytes IS NULL THEN s.answer ELSE 'busy' END AS answer, s.id, s.version, s.due_in, s.wakes,
  CASE WHEN s.has_room THEN s.found_payload END AS found_payload, CASE WHEN s.has_room THEN s.found_carry END AS found_carry,
  s.found_priority, s.found_created_at, s.found_visible_at, s.found_run_count, s.found_failure_count
FROM sized s
ORDER BY s.place
