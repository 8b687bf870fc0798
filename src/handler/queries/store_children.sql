-- store_children: enqueue the children of a running job, once. It may be sent again.
--   $1 worker text  $2 id bigint  $3 run int (run_count as claimed)  $4 name text   the step
--   The jobs, as in enqueue: $5 kinds text[]  $6 priorities smallint[]  $7 payloads json[]
--     $8 delays float8[]  $9 due timestamptz[]  $10 traces text[]  $11 start_within float8[]  $12 lanes text[]
--   $13 began timestamptz (as store_steps)
--   $14 note text  $15 fingerprints json   the entry about the tasks, stored only with the children
-- Rows: one: answer, result (as store_steps), ids bigint[] in the order of the input, if this call has stored them.
-- Locks: as store_steps.  Index: live_pkey, journal_step.  Writes live, payload and journal.
WITH stored AS MATERIALIZED (
  SELECT * FROM {schema}.store_children(
    $1::text, $2::bigint, $3::int, $4::text, $5::text[], $6::smallint[], $7::json[], $8::float8[],
    $9::timestamptz[], $10::text[], $11::float8[], $12::text[], $13::timestamptz)),
-- A fingerprint tells of its task, so `copies_children` lets the erasure of a child delete it.
fingerprints AS (
  INSERT INTO {schema}.journal (job_id, run_no, event, note, attachment, part_of, copies_children)
  SELECT $2::bigint, $3::int, {event.step}, $14::text, $15::json, $4::text, true
  FROM stored
  WHERE stored.answer = {step.stored}
  ON CONFLICT DO NOTHING)
SELECT * FROM stored
