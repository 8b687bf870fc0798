-- ends: how jobs have ended, for callers that wait for them.
--   $1 ids bigint[]
--   $2 max_bytes bigint  how many bytes of notes and attachments to return, at most. The first job
--                        always comes.
-- Rows: one for each id: id; created_at float8, in seconds (NULL: there is no such job); is_live bool (it has not ended);
--   kinds text[] (its kind, and then all names that workers declare for that; NULL: neither the job nor its output is there);
--   status smallint; note text; attachment json; successor bigint (the job as which it has continued); current_id bigint (the last of its chain);
--   has_room bool (false: the job has ended, but its note and attachment did not fit, so ask again).
-- Locks: none.  Index: live_pkey, finished_pkey, output_pkey, kind_state_pkey, chain_link_pkey, chain_link_order, journal_step, once_pkey.
-- A person may have written an id into both tables. Then the job has not ended, because it may still run.
WITH found AS (
  SELECT w.id, w.id AS sort_key, $2::bigint AS max_bytes,
    coalesce(l.created_at, f.created_at) AS created_at, l.id IS NOT NULL AS is_live,
    coalesce(l.kind, f.kind, (SELECT o.kind FROM {schema}.output o WHERE o.job_id = w.id AND o.run_no = 0 AND o.last_no = 0)) AS kind,
    f.status, f.note, f.attachment, coalesce(octet_length(f.note), 0) + coalesce(octet_length(f.attachment::text), 0) AS bytes
  FROM unnest($1::bigint[]) AS w (id)
  LEFT JOIN LATERAL (SELECT l.id, l.kind, l.created_at FROM {schema}.live l WHERE l.id = w.id OFFSET 0) l ON true
  LEFT JOIN LATERAL (SELECT f.* FROM {schema}.finished f WHERE l.id IS NULL AND f.id = w.id OFFSET 0) f ON true),
{sized}
SELECT s.id, extract(epoch FROM s.created_at)::float8 AS created_at, s.is_live, s.status, s.has_room,
  CASE WHEN NOT s.is_live THEN {schema}.successor_of(s.id) END AS successor,
  CASE WHEN NOT s.is_live THEN {schema}.current_job(s.id) END AS current_id,
  CASE WHEN s.kind IS NOT NULL THEN s.kind || (SELECT k.names FROM {schema}.kind_state k WHERE k.kind = s.kind) END AS kinds,
  CASE WHEN s.has_room THEN s.note END AS note, CASE WHEN s.has_room THEN s.attachment END AS attachment
FROM sized s
