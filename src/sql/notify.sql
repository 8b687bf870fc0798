-- notify: tell listening workers that there may be something for them, if a worker listens for it.
--   $1 channel text (at most 63 bytes)  $2 payload text (less than 8000 bytes)
--   $3 keys bigint[]   the interests that it concerns (none: all workers)
--   $4 has_lot bool    add a lot, as src/sql/notification.rs describes it
-- Rows: one: told bool (whether it was sent).  Index: none.
-- Locks: advisory, on the keys that no other session holds, to the end of the transaction; never waits. If it is sent, also the
-- database-wide notification lock, while its transaction commits.
-- Each notification costs each listening session a transaction, whatever it is about. So it is not sent where no worker waits
-- for it. A worker holds a shared lock on the key of each kind that it listens for (interest), and that refuses the key to all
-- others. A session's own locks refuse it nothing, and it need not be told. Two sessions that try a key at the same moment refuse
-- each other, and notify without need.
-- No worker misses a job if the job was committed before, in a transaction of its own. A worker takes its locks, listens, and then
-- looks. Either the locks are refused here, or that look comes after the commit. So never call this in the job's transaction.
-- It does not wait until its own commit is on disk. The job is there already, and after a crash no session listens.
-- OFFSET 0, so that the locks are tried once.
SELECT set_config('synchronous_commit', 'off', true), t.told,
  CASE WHEN t.told
    THEN pg_notify(
      $1::text, concat($2::text, CASE WHEN $4::bool THEN ';lot=' || txid_current() END))
  END
FROM (SELECT (SELECT bool_and(pg_try_advisory_xact_lock(key)) FROM unnest($3::bigint[]) key) IS NOT TRUE AS told
      OFFSET 0) t
