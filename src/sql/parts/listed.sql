-- The end of a list. It reads the jobs of `page`, and says from which id on the next list goes on.
--   asked: most int, content bool, preview bool, max_bytes bigint
--   page: id, part (1: live)
--   lower_bound: id, below which nothing was read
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
  JOIN LATERAL (SELECT j.* FROM {schema}.jobs j WHERE j.id = p.id OFFSET 0) j ON (j.finished_at IS NULL) = (p.part = 1)
  LEFT JOIN LATERAL (
    {last_run}
    WHERE j.status = 'pending' OFFSET 0) r ON true),
found AS (
  SELECT j.id, -j.id AS sort_key, a.max_bytes, coalesce(octet_length(j.note), 0)
    + coalesce(octet_length(j.payload::text), 0) + coalesce(octet_length(j.carry::text), 0)
    + coalesce(octet_length(j.attachment::text), 0) AS bytes
  FROM job j, asked a),
{sized}
SELECT j.*, coalesce(
  (SELECT max(s.id) + 1 FROM sized s WHERE NOT s.has_room),
  (SELECT min(p.id) FROM page p HAVING count(*) >= (SELECT a.most FROM asked a)), f.id) AS floor
FROM lower_bound f
LEFT JOIN sized s ON s.has_room
LEFT JOIN job j ON j.id = s.id
ORDER BY j.id DESC
