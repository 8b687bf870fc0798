-- signals: the signals of a job that have these notes, and the marks that set them aside.
--   $1 id bigint  $2 notes text[]
-- Rows: as steps.sql.  Locks: none.  Index: journal_step.
SELECT e.id AS entry, e.event, e.note AS name, e.attachment AS result, e.at, e.part_of, NULL::json AS waits, NULL::timestamptz AS began_at
FROM unnest($2::text[]) s (name)
CROSS JOIN LATERAL (VALUES (s.name, true), (s.name || ' (set aside)', false)) n (name, is_signal)
CROSS JOIN LATERAL (
  SELECT e.* FROM {schema}.journal e, generate_series(1, (SELECT 1)) in_order
  WHERE e.job_id = $1::bigint AND e.note BETWEEN n.name AND n.name AND e.event > {event.before_steps} AND (e.event = {event.signal}) = n.is_signal
  ORDER BY e.note LIMIT 1) e
