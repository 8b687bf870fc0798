-- steps: what a replay needs of a job's journal: its steps, signals and waits, and where it has completed or was requeued.
--   $1 id bigint         the job
--   $2 after bigint      the entry after which to go on (0: begin)
--   $3 max_bytes bigint  no further entry comes after so many bytes
-- Rows, in the order of entry: entry bigint, event smallint, name text, result json, at timestamptz, part_of text, waits json,
--   began_at timestamptz, more bool (max_bytes is reached).
-- Locks: none.  Index: journal_pkey.
-- Each row finds the next one, so a page reads nothing of the later ones. An entry counts 200 bytes beside its result.
WITH RECURSIVE page (entry, event, name, result, at, part_of, waits, began_at, bytes) AS (
  SELECT $2::bigint, NULL::smallint, NULL::text, NULL::json, NULL::timestamptz, NULL::text, NULL::json, NULL::timestamptz, 0::bigint
  UNION ALL
  SELECT e.id, e.event, e.note, e.result, e.at, e.part_of, e.waits::json, e.began_at,
    p.bytes + 200 + coalesce(octet_length(e.result::text), 0)
  FROM page p
  CROSS JOIN LATERAL (
    SELECT e.id, e.event, e.note, CASE WHEN e.event > {event.before_steps} THEN e.attachment END AS result, e.at, e.part_of, e.waits,
      CASE WHEN e.event IN ({event.step}, {event.children}) THEN e.claimed_at END AS began_at
    FROM {schema}.journal e, generate_series(1, (SELECT 1)) in_order
    WHERE e.job_id = $1::bigint AND e.id > p.entry
      AND (e.event + 0 IN ({event.completed}, {event.requeued}, {event.step}, {event.signal}, {event.children}) OR e.waits <> '[]')
    ORDER BY e.id LIMIT 1) e
  WHERE p.bytes < $3::bigint)
SELECT p.entry, p.event, p.name, p.result, p.at, p.part_of, p.waits, p.began_at, p.bytes >= $3::bigint AS more
FROM page p
WHERE p.event IS NOT NULL
ORDER BY p.entry
