-- missing_lanes: the kinds of which a job has run without the lane of its task, within the last day.
-- Rows: kind text, job bigint; 20 at most.  Locks: none.  Index: kind_state_pkey, all of it.
SELECT s.kind, s.laneless_job AS job FROM {schema}.kind_state s WHERE s.laneless_at > now() - interval '1 day' ORDER BY s.kind LIMIT 20
