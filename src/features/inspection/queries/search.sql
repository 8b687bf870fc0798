-- search: the jobs whose keys, lane, trace or payload fit a regular expression, among the newest below an id.
--   $1 regex text  $2 in_payloads bool  $3 before bigint
--   $4 look int       how many jobs to read, at most
--   $5 bytes bigint   after so many bytes of payloads, no further job is read
--   $6 most int       how many jobs to return, at most
--   $7 in_traces bool
-- Locks: none.  Index: live_pkey, finished_pkey, payload_pkey.
-- Trap: the sum is computed row by row, so LIMIT 1 keeps it from reading the payloads behind the edge.
WITH asked (most, content, preview, max_bytes) AS (SELECT $6::int, false, $2::bool, $5::bigint),
few AS MATERIALIZED (SELECT {schema}.few_unfinished_jobs(with_pending => true) AS ids),
look AS MATERIALIZED (
  (SELECT l.id, 1 AS part, l.dedup_key, l.unique_key, l.lane, l.trace, l.payload FROM {schema}.live l
   WHERE l.id < $3::bigint AND (SELECT few.ids IS NULL FROM few) ORDER BY l.id DESC LIMIT $4::int)
  UNION ALL
  (SELECT l.id, 1, l.dedup_key, l.unique_key, l.lane, l.trace, l.payload
   FROM (
     SELECT own.id FROM few, unnest(few.ids) own (id)
     WHERE own.id < $3::bigint ORDER BY own.id DESC LIMIT $4::int) own
   CROSS JOIN LATERAL (SELECT l.* FROM {schema}.live l WHERE l.id = own.id {hint.keep_subquery}) l
   ORDER BY l.id DESC)
  UNION ALL
  (SELECT f.id, 2, f.dedup_key, f.unique_key, f.lane, f.trace, f.payload FROM {schema}.finished f
   WHERE f.id < $3::bigint ORDER BY f.id DESC LIMIT $4::int)
  ORDER BY id DESC LIMIT $4::int),
lower_bound AS MATERIALIZED (
  SELECT coalesce(
    (SELECT s.id FROM (
       SELECT l.id, sum(octet_length(coalesce(l.payload, (SELECT p.body FROM {schema}.payload p WHERE p.job_id = l.id))::text))
         OVER (ORDER BY l.id DESC ROWS UNBOUNDED PRECEDING) AS bytes
       FROM look l WHERE $2::bool) s
     WHERE s.bytes > $5::bigint LIMIT 1),
    (SELECT min(l.id) FROM look l HAVING count(*) >= $4::int)) AS id),
page AS MATERIALIZED (
  SELECT l.id, min(l.part) AS part FROM look l
  WHERE CASE WHEN l.id < (SELECT f.id FROM lower_bound f) THEN false
    WHEN l.dedup_key ~ $1::text OR l.unique_key ~ $1::text OR l.lane ~ $1::text THEN true
    WHEN $7::bool AND l.trace COLLATE "C" ~ $1::text THEN true
    WHEN $2::bool THEN coalesce(l.payload, (SELECT p.body FROM {schema}.payload p WHERE p.job_id = l.id))::text COLLATE "C" ~ $1::text END
  GROUP BY l.id
  ORDER BY l.id DESC LIMIT $6::int),
{listed}
