-- search: the jobs whose keys, lane, trace or payload fit a regular expression, among the newest below an id.
--   $1 regex text  $2 in_payloads bool  $3 before bigint
--   $4 look int       how many jobs to read, at most
--   $5 bytes bigint   after so many bytes of payloads, no further job is read
--   $6 most int       how many jobs to return, at most
--   $7 in_traces bool
-- Locks: none.  Index: live_pkey, finished_pkey, payload_pkey.
-- Trap: the sum is computed row by row, so LIMIT 1 keeps it from reading the payloads behind the edge.
WITH asked (most, content, preview, room) AS (SELECT $6::int, false, $2::bool, $5::bigint),
look AS MATERIALIZED (
  (SELECT l.id, 1 AS part, l.dedup_key, l.unique_key, l.lane, l.trace, l.payload FROM "venturi".live l
   WHERE l.id < $3::bigint ORDER BY l.id DESC LIMIT $4::int)
  UNION ALL
  (SELECT f.id, 2, f.dedup_key, f.unique_key, f.lane, f.trace, f.payload FROM "venturi".finished f
   WHERE f.id < $3::bigint ORDER BY f.id DESC LIMIT $4::int)
  ORDER BY id DESC LIMIT $4::int),
floor AS MATERIALIZED (
  SELECT coalesce(
    (SELECT s.id FROM (
       SELECT l.id, sum(octet_length(coalesce(l.payload, (SELECT p.body FROM "venturi".payload p WHERE p.job_id = l.id))::text))
         OVER (ORDER BY l.id DESC ROWS UNBOUNDED PRECEDING) AS bytes
       FROM look l WHERE $2::bool) s
     WHERE s.bytes > $5::bigint LIMIT 1),
    (SELECT min(l.id) FROM look l HAVING count(*) >= $4::int)) AS id),
page AS MATERIALIZED (
  SELECT l.id, min(l.part) AS part FROM look l
  WHERE CASE WHEN l.id < (SELECT f.id FROM floor f) THEN false
    WHEN l.dedup_key ~ $1::text OR l.unique_key ~ $1::text OR l.lane ~ $1::text THEN true
    WHEN $7::bool AND l.trace COLLATE "C" ~ $1::text THEN true
    WHEN $2::bool THEN coalesce(l.payload, (SELECT p.body FROM "venturi".payload p WHERE p.job_id = l.id))::text COLLATE "C" ~ $1::text END
  GROUP BY l.id
  ORDER BY l.id DESC LIMIT $6::int),
-- The end of a list. It reads the jobs of `page`, and says from which id on the next list goes on.
--   asked: most int, content bool, preview bool, room bigint   page: id, part (1: live)   floor: id, below which nothing was read
-- Rows: the jobs, highest id first, with the columns of the view jobs, pending_state, error, preview, and
--   floor bigint   jobs below this id were not read, or did not fit into the answer (NULL: there are none). Without a job, one row
--                  has only this.
job AS MATERIALIZED (
  SELECT j.id, j.kind, j.priority, j.status, j.created_at, j.visible_at, j.claim_expires_at, j.cancel_requested_at,
    j.finished_at, j.claimed_by, j.run_count, j.failure_count, j.dedup_key, j.outcome, j.note, j.trace, j.start_by, j.claimed_at, j.lane,
    NULL::text AS waits_for, NULL::timestamptz AS waits_until, j.waits, j.parent, j.children, r.pending_state, r.error,
    j.once_key, j.progress_done, j.progress_total,
    CASE WHEN a.content THEN j.payload END AS payload, CASE WHEN a.content THEN j.carry END AS carry,
    CASE WHEN a.content THEN j.attachment END AS attachment, CASE WHEN a.preview THEN left(j.payload::text, 200) END AS preview
  FROM asked a, page p
  JOIN LATERAL (SELECT j.* FROM "venturi".jobs j WHERE j.id = p.id OFFSET 0) j ON (j.finished_at IS NULL) = (p.part = 1)
  LEFT JOIN LATERAL (
    -- One row about the unfinished job `j`: its pending_state, its error and its failed step if it is retrying, and the note of its last run.
    -- Index: journal_run; journal_pkey for the error of a step.
    SELECT s.pending_state, e.note, e.step, CASE WHEN s.pending_state = 'retrying' THEN coalesce((
        SELECT a.attachment -> 'failed' ->> 2 FROM "venturi".journal a, generate_series(1, (SELECT 1)) in_order
        WHERE e.step IS NOT NULL AND a.job_id = j.id AND CASE WHEN a.part_of = e.step THEN a.attachment::text ^@ '{"failed"' END
        ORDER BY a.id DESC LIMIT 1), e.note, '') END AS error
    FROM (SELECT) one
    LEFT JOIN LATERAL (
      SELECT e.event, e.note, e.waits, jsonb_path_query_first(e.waits, '$[*] ? (@.for == "attempt").name') #>> '{}' AS step
      FROM "venturi".journal e, generate_series(1, (SELECT 1)) in_order
      WHERE j.run_count > 0 AND e.job_id = j.id AND e.claimed_by IS NOT NULL ORDER BY e.run_no DESC LIMIT 1) e ON true
    CROSS JOIN LATERAL (
      SELECT CASE WHEN e.event IN (6, 9) AND j.failure_count > 0 OR e.step IS NOT NULL THEN 'retrying'
                  WHEN j.visible_at <= clock_timestamp() THEN 'ready'
                  WHEN e.waits @> '[{"for": "signal"}]' OR e.waits @> '[{"for": "children"}]' THEN 'waiting'
                  WHEN e.waits <> '[]' THEN 'sleeping'
                  ELSE 'delayed' END AS pending_state) s
    WHERE j.status = 'pending' OFFSET 0) r ON true),
found AS (
  SELECT j.id, -j.id AS place, a.room, coalesce(octet_length(j.note), 0)
    + coalesce(octet_length(j.payload::text), 0) + coalesce(octet_length(j.carry::text), 0)
    + coalesce(octet_length(j.attachment::text), 0) AS bytes
  FROM job j, asked a),
-- Says which rows of `found` fit into an answer of `room` bytes. `place` is a row's place in the order, and `bytes` is what it takes
-- (NULL: nothing). The first row with bytes always fits. Count and sum only grow, so the rows that fit are a prefix.
sized AS (
  SELECT f.*, count(f.bytes) OVER earlier <= 1 OR sum(f.bytes) OVER earlier <= f.room AS has_room
  FROM found f
  WINDOW earlier AS (ORDER BY f.place ROWS UNBOUNDED PRECEDING))
SELECT j.*, coalesce(
  (SELECT max(s.id) + 1 FROM sized s WHERE NOT s.has_room),
  (SELECT min(p.id) FROM page p HAVING count(*) >= (SELECT a.most FROM asked a)), f.id) AS floor
FROM floor f
LEFT JOIN sized s ON s.has_room
LEFT JOIN job j ON j.id = s.id
ORDER BY j.id DESC
