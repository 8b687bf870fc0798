-- store_children: enqueue the children of a running job, once. It may be sent again.
--   $1 worker text  $2 id bigint  $3 run int (run_count as claimed)  $4 name text   the step
--   The jobs, as in enqueue: $5 kinds text[]  $6 priorities smallint[]  $7 payloads json[]  $8 dedup_keys text[] (not stored)
--     $9 delays float8[]  $10 due timestamptz[]  $11 traces text[]  $12 start_within float8[]  $13 lanes text[]
--   $14 began timestamptz (as store_steps)
-- Rows: one: answer, result, xid, row_xid (as store_steps), kinds text[] of the new jobs.
-- Locks: as store_steps.  Index: live_pkey, journal_step.  Writes live, payload and journal.
-- The result of the step has the lowest and the highest id of the children, and their number. Other jobs may have ids between them.
-- A child without a trace context inherits that of its parent.
WITH held AS MATERIALIZED (
  SELECT l.id, l.run_count, l.trace, "venturi".with_origin(l.origins, l.kind, l.lane) AS origins
  FROM "venturi".live l
  WHERE l.id = $2::bigint AND l.run_count = $3::int AND l.claimed_by = $1::text AND l.state + 0 = 2
    -- The trigger entry_added checks this again, under a stronger lock.
    AND l.cancel_requested_at IS NULL
  FOR KEY SHARE OF l),
given AS MATERIALIZED (
  SELECT nextval(E'"venturi".job_id'::regclass) AS id, now() AS at, octet_length(t.payload::text) > 1024 AS large, t.*
  FROM unnest($5::text[], $6::smallint[], $7::json[], $8::text[], $9::float8[], $10::timestamptz[], $11::text[], $12::float8[],
              $13::text[])
    t (kind, priority, payload, dedup_key, delay, due, trace, start_within, lane)),
stored AS (
  INSERT INTO "venturi".journal (job_id, run_no, event, note, claimed_at, attachment)
  SELECT h.id, h.run_count, 15, $4::text, $14::timestamptz,
    (SELECT json_build_array(coalesce(min(g.id), 0), coalesce(max(g.id), 0), count(*)) FROM given g)
  FROM held h
  ON CONFLICT DO NOTHING
  RETURNING job_id, attachment),
apart AS (
  INSERT INTO "venturi".payload (job_id, body) SELECT g.id, g.payload FROM given g, stored WHERE g.large),
born AS (
  INSERT INTO "venturi".live (id, created_at, visible_at, state, lane, kind, priority, payload, trace, start_by, parent, origins)
  SELECT id, at, visible_at, CASE WHEN coalesce(due > at, delay > 0) THEN 1 ELSE CASE WHEN lane > '' THEN -1 ELSE 0 END END, lane,
         kind, priority, CASE WHEN NOT large THEN payload END, coalesce(trace, (SELECT h.trace FROM held h)),
         visible_at + make_interval(secs => start_within), job_id, (SELECT h.origins FROM held h)
  FROM given
  CROSS JOIN stored
  CROSS JOIN LATERAL (
    SELECT CASE WHEN due IS NULL THEN at + make_interval(secs => greatest(delay, 0)) ELSE greatest(due, at) END AS visible_at) v
  RETURNING kind)
SELECT CASE WHEN s.job_id IS NOT NULL THEN 0
            WHEN h.id IS NULL THEN 2
            WHEN e.id IS NOT NULL THEN 1
            ELSE 3 END::smallint AS answer,
  coalesce(s.attachment, e.attachment) AS result, txid_current() AS xid, txid_current() AS row_xid,
  ARRAY(SELECT DISTINCT b.kind FROM born b) AS kinds
FROM (SELECT 1) one
LEFT JOIN held h ON true
LEFT JOIN stored s ON true
LEFT JOIN LATERAL (
  SELECT e.* FROM "venturi".journal e
  WHERE s.job_id IS NULL AND e.job_id = $2::bigint AND e.note = $4::text AND e.event > 12 AND (e.event = 14) = false
  OFFSET 0) e ON true
