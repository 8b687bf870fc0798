-- enqueue: insert jobs.
--   $1 channel text        the schema, to notify workers when the transaction commits (NULL: the caller notifies them)
--   $2 news text           the notification, without the times
--   $3 kinds text[]  $4 priorities smallint[] (0 high, 1 normal, 2 low)  $5 payloads json[]
--   $6 dedup_keys text[]   (NULL: none; this statement does not look for duplicates)
--   $7 delays float8[]     seconds from now (<= 0: ready)
--   $8 due timestamptz[]   instead of a delay (NULL: none; past: now, so ready)
--   $9 traces text[]       the context of each job's trace (NULL: the one that the transaction has set, if any)
--   $10 start_within float8[]  seconds from the due time until the job has to start (NULL: no deadline)
--   $11 lanes text[]       (NULL: none)
-- Rows: id, due_in (seconds; NULL: at once), in the order of the input.  Locks: none on other rows.
-- Index: writes live_*, payload_pkey.
-- A payload of more than 1024 bytes goes to a table of its own, which no claim and no settlement rewrites.
-- It takes clock_timestamp(), because in a long transaction of the caller now() would be its beginning.
WITH given AS MATERIALIZED (
  SELECT nextval(E'"venturi".job_id'::regclass) AS id, clock_timestamp() AS at,
         octet_length(t.payload::text) > 1024 AS large, t.*
  FROM unnest($3::text[], $4::smallint[], $5::json[], $6::text[], $7::float8[], $8::timestamptz[], $9::text[], $10::float8[],
              $11::text[])
    t (kind, priority, payload, dedup_key, delay, due, trace, start_within, lane)),
apart AS (
  INSERT INTO "venturi".payload (job_id, body) SELECT id, payload FROM given WHERE large)
INSERT INTO "venturi".live (id, created_at, visible_at, state, lane, kind, priority, dedup_key, payload, trace, start_by)
SELECT id, at, visible_at, CASE WHEN coalesce(due > at, delay > 0) THEN 1 ELSE CASE WHEN lane > '' THEN -1 ELSE 0 END END, lane,
       kind, priority, dedup_key, CASE WHEN NOT large THEN payload END,
       coalesce(trace, (SELECT "venturi".current_trace())), visible_at + make_interval(secs => start_within)
FROM given
CROSS JOIN LATERAL (
  SELECT CASE WHEN due IS NULL THEN at + make_interval(secs => greatest(delay, 0)) ELSE greatest(due, at) END AS visible_at) v
RETURNING id, CASE WHEN visible_at <> created_at THEN extract(epoch FROM visible_at - created_at)::float8 END AS due_in,
  -- One notification for the ready jobs, and one for the first of the others.
  (SELECT count("venturi".announce_jobs(news, NULL))
   FROM (SELECT format('%s;%s%s', $2::text, ceil(1000 * min(wait))::bigint,
           CASE WHEN min(wait) > 0 THEN format(';at=%s', ceil(1000 * min(extract(epoch FROM at) + wait))::bigint) END) AS news
         FROM (SELECT at, greatest(CASE WHEN due IS NULL THEN delay ELSE extract(epoch FROM due - at) END, 0) AS wait FROM given) g
         WHERE $1::text IS NOT NULL
         GROUP BY wait > 0 ORDER BY wait > 0) n)
