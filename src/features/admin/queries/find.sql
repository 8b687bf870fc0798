-- find: the newest jobs that fit, among the `look` newest rows of each table below an id.
--   $1 statuses smallint[]      0 pending, 2 claimed, 3 completed, 4 dead, 5 cancelled
--   $2 before bigint            only jobs with a smaller id
--   $3 kind text                NULL: any
--   $4 dedup_key text           NULL: any or none
--   $5 created_from float8  $6 created_until float8    seconds since 1970, without the end itself; infinite: no bound
--   $7 finished_from float8  $8 finished_until float8  likewise; with a bound only finished jobs fit
--   $9 look int                 how many rows of each table to read, at most
--   $10 most int                how many jobs to return, at most
--   $11 content bool            with payload, carry and attachment
--   $12 room bigint             how many bytes of these and of notes to return, at most. The first job always comes.
--   $13 lane text               NULL: any or none
--   $14 note text               a part of the note of a finished job, in upper or lower case (NULL: any).
--   $15 parent bigint           NULL: any or none
-- Rows: the jobs that fit, highest id first, with the columns of the view jobs, and
--   floor bigint   jobs below this id were not read, or did not fit into the answer (NULL: there are none). If no job fits, one row
--                  has only this.
-- Locks: none.  Index: live_pkey; finished_pkey, or finished_failed when no completed jobs are wanted; payload_pkey.
--   With a parent: live_children, finished_children.
-- A person may have written an id into both tables. Then it is listed once, and as live if that fits.
-- The order is that of the ids, because a job keeps its id. So pages neither skip nor repeat a job that moves between tables.
WITH look AS MATERIALIZED (
  SELECT w.id, w.part,
    w.status = ANY ($1::smallint[]) AND w.kind = coalesce($3::text, w.kind)
    AND ($4::text IS NULL OR w.dedup_key = $4::text) AND ($13::text IS NULL OR w.lane = $13::text)
    AND ($14::text IS NULL OR strpos(lower(w.note), lower($14::text)) > 0)
    AND ($5::float8 = '-Infinity' OR w.created_at >= to_timestamp($5::float8))
    AND ($6::float8 = 'Infinity' OR w.created_at < to_timestamp($6::float8))
    AND ($7::float8 = '-Infinity' OR w.finished_at >= to_timestamp($7::float8))
    AND ($8::float8 = 'Infinity' OR w.finished_at < to_timestamp($8::float8)) IS TRUE AS fits
  FROM (
    (SELECT l.id, 1 AS part, CASE l.state WHEN 2 THEN 2 ELSE 0 END AS status, l.kind, l.dedup_key, l.lane, l.created_at,
            NULL::timestamptz AS finished_at, NULL::text AS note
     FROM {schema}.live l
     WHERE $1::smallint[] && '{0,2}' AND $15::bigint IS NULL AND l.id < $2::bigint
     ORDER BY l.id DESC LIMIT $9::int)
    UNION ALL
    (SELECT f.id, 2, f.status, f.kind, f.dedup_key, f.lane, f.created_at, f.finished_at, f.note
     FROM {schema}.finished f
     WHERE $1::smallint[] && '{3}' AND $15::bigint IS NULL AND f.id < $2::bigint
     ORDER BY f.id DESC LIMIT $9::int)
    UNION ALL
    (SELECT f.id, 3, f.status, f.kind, f.dedup_key, f.lane, f.created_at, f.finished_at, f.note
     FROM {schema}.finished f, generate_series(1, (SELECT 1)) in_order
     WHERE $1::smallint[] && '{4,5}' AND NOT $1::smallint[] && '{3}' AND $15::bigint IS NULL AND f.status > 3 AND f.id < $2::bigint
     ORDER BY f.id DESC LIMIT $9::int)
    UNION ALL
    (SELECT l.id, 1, CASE l.state WHEN 2 THEN 2 ELSE 0 END, l.kind, l.dedup_key, l.lane, l.created_at, NULL, NULL
     FROM {schema}.live l, generate_series(1, (SELECT 1)) in_order
     WHERE $15::bigint IS NOT NULL AND l.parent BETWEEN $15::bigint AND $15::bigint AND l.id < $2::bigint
     ORDER BY l.parent DESC, l.id DESC LIMIT $9::int)
    UNION ALL
    (SELECT f.id, 2, f.status, f.kind, f.dedup_key, f.lane, f.created_at, f.finished_at, f.note
     FROM {schema}.finished f, generate_series(1, (SELECT 1)) in_order
     WHERE $15::bigint IS NOT NULL AND f.parent BETWEEN $15::bigint AND $15::bigint AND f.id < $2::bigint
     ORDER BY f.parent DESC, f.id DESC LIMIT $9::int)) w),
floor AS MATERIALIZED (
  SELECT max(p.lowest) AS id
  FROM (SELECT min(l.id) AS lowest FROM look l GROUP BY l.part HAVING count(*) >= $9::int) p),
page AS MATERIALIZED (
  SELECT l.id, min(l.part) AS part FROM look l WHERE l.fits AND l.id >= coalesce((SELECT f.id FROM floor f), l.id)
  GROUP BY l.id
  ORDER BY l.id DESC LIMIT $10::int),
job AS MATERIALIZED (
  SELECT j.id, j.kind, j.priority, j.status, j.created_at, j.visible_at, j.claim_expires_at, j.cancel_requested_at,
    j.finished_at, j.claimed_by, j.run_count, j.failure_count, j.dedup_key, j.outcome, j.note, j.trace, j.start_by, j.claimed_at, j.lane,
    NULL::text AS waits_for, NULL::timestamptz AS waits_until, j.waits, j.parent, j.children,
    CASE WHEN $11::bool THEN j.payload END AS payload, CASE WHEN $11::bool THEN j.carry END AS carry,
    CASE WHEN $11::bool THEN j.attachment END AS attachment
  FROM page p
  JOIN LATERAL (SELECT j.* FROM {schema}.jobs j WHERE j.id = p.id OFFSET 0) j ON (j.finished_at IS NULL) = (p.part = 1)),
found AS (
  SELECT j.id, -j.id AS place, $12::bigint AS room, coalesce(octet_length(j.note), 0)
    + coalesce(octet_length(j.payload::text), 0) + coalesce(octet_length(j.carry::text), 0)
    + coalesce(octet_length(j.attachment::text), 0) AS bytes
  FROM job j),
{sized}
SELECT j.*, coalesce(
  (SELECT max(s.id) + 1 FROM sized s WHERE NOT s.has_room),
  (SELECT min(p.id) FROM page p HAVING count(*) >= $10::int), f.id) AS floor
FROM floor f
LEFT JOIN sized s ON s.has_room
LEFT JOIN job j ON j.id = s.id
ORDER BY j.id DESC
