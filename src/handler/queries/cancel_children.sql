-- cancel_children: cancel the children that a running job no longer wants, with their descendants.
--   $1 worker text  $2 id bigint  $3 run int (run_count as claimed)  $4 children bigint[]
-- A run that has lost its job cancels nothing, because the next run may still want the children.
-- Rows: as wake.sql.  Locks: SKIP LOCKED; never waits.  Index: as cancel.sql.
SELECT CASE WHEN c.answer <> {cancel.cancelled} THEN c.job END AS job,
  CASE c.answer WHEN {cancel.cancelled} THEN {wake.may_start}
                WHEN {cancel.requested} THEN {wake.cancel_requested}
                ELSE {wake.ask_again} END AS answer, c.held_up AS kind
FROM {schema}.cancel_jobs(
  ARRAY(
    SELECT unnest($4::bigint[])
    FROM {schema}.live job
    WHERE job.id = $2::bigint AND job.run_count = $3::int AND job.claimed_by = $1::text
      AND job.state {hint.no_index} = {state.claimed}),
  true, true, NULL, true) c
WHERE c.answer IN ({cancel.requested}, {cancel.busy_descendant}, {cancel.has_descendants_left}) OR c.held_up IS NOT NULL
