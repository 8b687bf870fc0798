-- job: one job, pending, claimed or finished.
--   $1 id bigint
-- Rows: at most one, with the columns of the view jobs, pending_state and error.
-- Locks: none.  Index: live_pkey, finished_pkey, payload_pkey.
-- A person may have written an id into both tables. Then this returns the job that may still run.
SELECT j.*, r.pending_state, r.error
FROM (SELECT j.* FROM "venturi".jobs j WHERE j.id = $1::bigint ORDER BY j.finished_at NULLS FIRST LIMIT 1) j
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
  WHERE j.status = 'pending' OFFSET 0) r ON true
