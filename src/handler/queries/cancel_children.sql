-- cancel_children: cancel the children that a running job no longer wants, with their descendants.
--   $1 ids bigint[]
-- Rows: as wake.sql.  Locks: SKIP LOCKED; never waits.  Index: as cancel.sql.
SELECT CASE WHEN c.answer <> {cancel.cancelled} THEN c.job END AS job,
  CASE c.answer WHEN {cancel.cancelled} THEN {wake.may_start}
                WHEN {cancel.requested} THEN {wake.cancel_requested}
                ELSE {wake.ask_again} END AS answer, c.held_up AS kind
FROM {schema}.cancel_jobs($1::bigint[], true, true, NULL, true) c
WHERE c.answer IN ({cancel.requested}, {cancel.busy_descendant}, {cancel.has_descendants_left}) OR c.held_up IS NOT NULL
