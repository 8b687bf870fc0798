-- find: the newest jobs that fit, among the `look` newest rows of each table below an id.
--   $1 statuses smallint[]      0 pending, 2 claimed, 3 completed, 4 dead, 5 cancelled
--   $2 before bigint            only jobs with a smaller id
--   $3 kind text                NULL: any. With a key, its other names fit, too
--   $4 dedup_key text           NULL: any or none
--   $5 created_from float8  $6 created_until float8    seconds since 1970, without the end itself; infinite: no bound
--   $7 finished_from float8  $8 finished_until float8  likewise; with a bound only finished jobs fit
--   $9 look int                 how many rows of each table to read, at most
--   $10 most int                how many jobs to return, at most
--   $11 content bool            with payload, carry and attachment
--   $12 room bigint             how many bytes of these and of notes to return, at most. The first job always comes.
--   $13 lane text               NULL: any or none
--   $14 note text               a part of the note or the error, in upper or lower case (NULL: any)
--   $15 parent bigint           NULL: any or none
--   $16 states text[]           of pending jobs (empty: any)
--   $17 error text              for LIKE (NULL: any or none)
--   $18 has_run bool            no job fits that has not ended a run
--   $19 preview bool            with the beginning of the payload
--   $20 unchanged_since float8  no job fits that has ended, or has ended a run, since then (NULL: any)
--   $21 key text                a dedup key or a once key (NULL: any or none)
--   $22 from bigint             no job with a smaller id
--   $23 chains bigint[]         also the current jobs of these chains, even if their ids are smaller than `from`
--   $24 may_go_on bool          no job fits that was cancelled, unless it may come back with its parent
-- Locks: none.  Index: live_pkey, or live_again with has_run; finished_pkey, or finished_failed when no completed jobs are wanted;
--   payload_pkey, journal_run.  With a parent: live_children, finished_children.  With a key: once_pkey, twice for each kind.
-- A person may have written an id into both tables. Then it is listed once, and as live if that fits.
-- The order is that of the ids, because a job keeps its id. So pages neither skip nor repeat a job that moves between tables.
WITH asked (most, content, preview, room) AS (SELECT $10::int, $11::bool, $19::bool, $12::bigint),
latest AS MATERIALIZED (
  SELECT job.id FROM unnest($23::bigint[]) chain (id), "venturi".current_job(chain.id) job (id)
  WHERE job.id < $2::bigint AND $15::bigint IS NULL),
look AS MATERIALIZED (
  SELECT j.id, j.part, j.scan,
    CASE WHEN (j.status = ANY ($1::smallint[])
        AND (j.kind = coalesce($3::text, j.kind)
             OR $21::text IS NOT NULL AND j.kind = ANY ((SELECT "venturi".with_declared_names(ARRAY[$3::text]))::text[]))
        AND ($4::text IS NULL OR j.dedup_key = $4::text) AND ($13::text IS NULL OR j.lane = $13::text)
        AND ($21::text IS NULL OR j.dedup_key = $21::text OR j.id = ANY (ARRAY(
          WITH RECURSIVE with_once (kind) AS (
            (SELECT o.kind FROM "venturi".once o ORDER BY o.kind, o.key LIMIT 1)
            UNION ALL
            SELECT (SELECT o.kind FROM "venturi".once o WHERE o.kind > k.kind ORDER BY o.kind, o.key LIMIT 1)
            FROM with_once k WHERE k.kind IS NOT NULL)
          SELECT o.job_id FROM with_once k
          CROSS JOIN LATERAL (SELECT o.job_id FROM "venturi".once o WHERE o.kind = k.kind AND o.key = $21::text OFFSET 0) o
          WHERE "venturi".is_once_key($21::text))))
        AND ($5::float8 = '-Infinity' OR j.created_at >= to_timestamp($5::float8))
        AND ($6::float8 = 'Infinity' OR j.created_at < to_timestamp($6::float8))
        AND ($7::float8 = '-Infinity' OR j.finished_at >= to_timestamp($7::float8))
        AND ($8::float8 = 'Infinity' OR j.finished_at < to_timestamp($8::float8))) IS NOT TRUE THEN false
      WHEN $24::bool AND j.part > 1 AND NOT (
        SELECT f.status = 4 AND f.cancel_requested_at IS NULL
          OR f.parent IS NOT NULL AND f.is_cancelled_alone IS NOT TRUE AND coalesce(
            (SELECT p.cancel_requested_at IS NULL FROM "venturi".live p WHERE p.id = f.parent),
            (SELECT p.status = 4 AND p.cancel_requested_at IS NULL
             FROM "venturi".finished p WHERE p.id = f.parent),
            false)
        FROM "venturi".finished f WHERE f.id = j.id) THEN false
      WHEN $20::float8 IS NOT NULL AND to_timestamp($20::float8) <= coalesce(j.finished_at, (
        SELECT e.at FROM "venturi".journal e, generate_series(1, (SELECT 1)) in_order
        WHERE j.run_count > 0 AND e.job_id = j.id AND e.claimed_by IS NOT NULL ORDER BY e.run_no DESC LIMIT 1)) THEN false
      WHEN $14::text IS NULL AND $17::text IS NULL AND cardinality($16::text[]) = 0 THEN true
      WHEN j.part > 1 THEN ($14::text IS NULL OR strpos(lower(j.note), lower($14::text)) > 0)
        AND ($17::text IS NULL OR coalesce(j.note, '') LIKE $17::text)
      ELSE (
        SELECT ($14::text IS NULL OR strpos(lower(concat_ws(E'\n', r.note, nullif(r.error, r.note))), lower($14::text)) > 0)
          AND ($17::text IS NULL OR r.error LIKE $17::text) AND (cardinality($16::text[]) = 0 OR r.pending_state = ANY ($16::text[]))
        FROM (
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
          OFFSET 0) r) END AS fits
  FROM (
    SELECT l.id, 1 AS part, l.scan, CASE l.state WHEN 2 THEN 2 ELSE 0 END AS status,
      l.kind, l.dedup_key, l.lane, l.created_at,
      NULL::timestamptz AS finished_at, NULL::text AS note, l.run_count, l.failure_count, l.visible_at
    FROM (
      (SELECT l.*, 0 AS scan FROM "venturi".live l
       WHERE $1::smallint[] && '{0,2}' AND $15::bigint IS NULL
         AND NOT $18::bool AND l.id >= $22::bigint AND l.id < $2::bigint
       ORDER BY l.id DESC LIMIT $9::int)
      UNION ALL
      SELECT l.*, p.has_failed::int FROM (VALUES (true), (false)) p (has_failed) CROSS JOIN LATERAL (
        SELECT l.*
        -- The rows of live that have ended a run: those with failures if `p.has_failed`, else the others.
        -- Order them by both columns of live_again, or the planner may take live_pkey.
        FROM "venturi".live l, generate_series(1, (SELECT 1)) in_order
        WHERE l.run_count > (l.state = 2)::int AND (l.failure_count > 0) BETWEEN p.has_failed AND p.has_failed
          AND $1::smallint[] && '{0,2}' AND $15::bigint IS NULL
         AND $18::bool AND l.id >= $22::bigint AND l.id < $2::bigint
        ORDER BY l.failure_count > 0 DESC, l.id DESC LIMIT $9::int) l
      UNION ALL
      (SELECT l.*, 0 FROM "venturi".live l, generate_series(1, (SELECT 1)) in_order
       WHERE $15::bigint IS NOT NULL
         AND l.parent BETWEEN $15::bigint AND $15::bigint AND l.id >= $22::bigint AND l.id < $2::bigint
       ORDER BY l.parent DESC, l.id DESC LIMIT $9::int)
      UNION ALL
      SELECT l.*, 0 FROM latest
      CROSS JOIN LATERAL (SELECT l.* FROM "venturi".live l WHERE l.id = latest.id OFFSET 0) l) l
    UNION ALL
    SELECT f.id, 2, 2, f.status, f.kind, f.dedup_key, f.lane, f.created_at, f.finished_at, f.note, NULL, NULL, NULL
    FROM (
      (SELECT f.* FROM "venturi".finished f
       WHERE $1::smallint[] && '{3}' AND $15::bigint IS NULL
         AND f.id >= $22::bigint AND f.id < $2::bigint
       ORDER BY f.id DESC LIMIT $9::int)
      UNION ALL
      (SELECT f.* FROM "venturi".finished f, generate_series(1, (SELECT 1)) in_order
       WHERE $1::smallint[] && '{4,5}' AND NOT $1::smallint[] && '{3}'
         AND $15::bigint IS NULL
         AND f.status > 3 AND f.id >= $22::bigint AND f.id < $2::bigint
       ORDER BY f.id DESC LIMIT $9::int)
      UNION ALL
      (SELECT f.* FROM "venturi".finished f, generate_series(1, (SELECT 1)) in_order
       WHERE $15::bigint IS NOT NULL
         AND f.parent BETWEEN $15::bigint AND $15::bigint AND f.id >= $22::bigint AND f.id < $2::bigint
       ORDER BY f.parent DESC, f.id DESC LIMIT $9::int)
      UNION ALL
      SELECT f.* FROM latest
      CROSS JOIN LATERAL (SELECT f.* FROM "venturi".finished f WHERE f.id = latest.id OFFSET 0) f) f) j),
floor AS MATERIALIZED (
  SELECT max(p.lowest) AS id
  FROM (SELECT min(l.id) AS lowest FROM look l GROUP BY l.scan HAVING count(*) >= $9::int) p),
page AS MATERIALIZED (
  SELECT l.id, min(l.part) AS part FROM look l WHERE l.fits AND l.id >= coalesce((SELECT f.id FROM floor f), l.id)
  GROUP BY l.id
  ORDER BY l.id DESC LIMIT $10::int),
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
