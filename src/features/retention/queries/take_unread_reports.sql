-- take_unread_reports: delete and return reports about the unread signals of jobs that have not completed.
--   $1 kinds text[]  $2 most int
-- Rows, oldest job first: job_id bigint, run_no int, kind text, signals bigint.
-- Locks: FOR UPDATE SKIP LOCKED; never waits.  Index: unread_report_pkey, then TIDs.
WITH taken AS (
  DELETE FROM {schema}.unread_report report
  WHERE report.ctid = ANY (ARRAY(
    SELECT own.ctid FROM {schema}.unread_report own
    WHERE own.kind = ANY ($1::text[])
    LIMIT $2::int
    FOR UPDATE SKIP LOCKED))
  RETURNING report.*)
SELECT taken.job_id, taken.run_no, taken.kind, taken.signals FROM taken ORDER BY taken.job_id
