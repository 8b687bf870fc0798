-- Waits for the transactions that still use a schema, so that none can commit a row later.
DO $$
BEGIN
  SET LOCAL lock_timeout = '1s';
  EXECUTE (
    SELECT 'LOCK TABLE ' || string_agg(c.oid::regclass::text, ', ')
    FROM pg_class c
    WHERE c.oid = ANY ('{members}'::oid[]) AND c.relkind = 'r');
END $$
