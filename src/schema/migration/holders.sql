-- holders: which transactions use a table that the migration changes, or keep it from using another one.
-- Rows: transaction text, which names it as long as it lasts; who text.
-- Locks: none.  Index: none.  The time is not shown of other roles' transactions, unless the role has pg_read_all_stats.
SELECT h.transaction, coalesce(
    'process ' || h.pid || ' (' || a.application_name || ')'
      || coalesce(', in a transaction for ' || round(extract(epoch FROM clock_timestamp() - a.xact_start)) || ' s', ''),
    'a prepared transaction (see pg_prepared_xacts)') AS who
FROM (
  SELECT DISTINCT l.virtualtransaction AS transaction, l.pid
  FROM pg_catalog.pg_locks l JOIN pg_catalog.pg_class c ON c.oid = l.relation
  WHERE l.granted AND l.pid IS DISTINCT FROM pg_catalog.pg_backend_pid()
    AND l.database = (SELECT d.oid FROM pg_catalog.pg_database d WHERE d.datname = current_database())
    AND (c.relname = ANY ('{{tables}}') OR l.mode IN ('ShareLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock'))
    AND c.relnamespace = pg_catalog.to_regnamespace(E'{schema_in_text}')) h
LEFT JOIN pg_catalog.pg_stat_activity a ON a.pid = h.pid
ORDER BY a.xact_start
