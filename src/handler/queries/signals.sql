-- signals: the signals of a job that have these notes.
--   $1 id bigint  $2 notes text[]
-- Rows: as steps.sql.  Locks: none.  Index: journal_step.
SELECT e.id AS entry, e.event, e.note AS name, e.attachment AS result, e.at, e.part_of, NULL::json AS waits
FROM unnest($2::text[]) n (name)
CROSS JOIN LATERAL (
  SELECT e.* FROM {schema}.journal e, generate_series(1, (SELECT 1)) in_order
  WHERE e.job_id = $1::bigint AND e.note BETWEEN n.name AND n.name AND e.event > {event.before_steps} AND (e.event = {event.signal}) = true
  ORDER BY e.note LIMIT 1) e
