-- One row about the unfinished job `j`: its pending_state, its error and its failed step if it is retrying, and the note of its last run.
-- Index: journal_run; journal_pkey for the error of a step; live_pkey for a retry without
--   failures.
SELECT s.pending_state, e.note, e.step, CASE WHEN s.pending_state = 'retrying' THEN coalesce((
    SELECT a.attachment -> 'failed' ->> 2 FROM {schema}.journal a, generate_series(1, (SELECT 1)) in_order
    WHERE e.step IS NOT NULL AND a.job_id = j.id AND CASE WHEN a.part_of = e.step THEN a.attachment::text ^@ '{"failed"' END
    ORDER BY a.id DESC LIMIT 1), e.note, '') END AS error
FROM (SELECT) one
LEFT JOIN LATERAL (
  SELECT e.event, e.note, e.waits, jsonb_path_query_first(e.waits, '$[*] ? (@.for == "attempt").name') #>> '{}' AS step
  FROM {schema}.journal e, generate_series(1, (SELECT 1)) in_order
  WHERE j.run_count > 0 AND e.job_id = j.id AND e.claimed_by IS NOT NULL ORDER BY e.run_no DESC LIMIT 1) e ON true
CROSS JOIN LATERAL (
  SELECT CASE WHEN e.event IN ({event.retried}, {event.stale_recovered}) AND j.failure_count > 0 OR e.step IS NOT NULL THEN 'retrying'
              -- A job that no worker could read has used no attempt.
              WHEN e.event = {event.retried} AND (
                SELECT own.unreadable_until = own.visible_at FROM {schema}.live own
                WHERE own.id = j.id) THEN 'retrying'
              WHEN j.visible_at <= clock_timestamp() THEN 'ready'
              WHEN e.waits @> '[{"for": "signal"}]' OR e.waits @> '[{"for": "children"}]' THEN 'waiting'
              WHEN e.waits <> '[]' THEN 'sleeping'
              ELSE 'delayed' END AS pending_state) s
