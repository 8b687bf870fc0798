-- The horizon is the oldest transaction whose view vacuum has to keep. Dead rows behind it stay.

-- How far the horizon of this database lies back.
--   transactions  how many have begun to write since. Each role sees all that this needs
--   seconds       the age of the oldest transaction that holds it, among those that the role may
--                 see. A replication slot or a standby has no such time
CREATE OR REPLACE FUNCTION {schema}.horizon_age(OUT transactions bigint, OUT seconds float8)
LANGUAGE sql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_horizon_age$
  SELECT greatest(max(age(holder.xid)), 0)::bigint,
    greatest(extract(epoch FROM statement_timestamp() - min(holder.began)), 0)::float8
  FROM (
    -- A snapshot counts in its own database. The server does not say which one a standby is for.
    SELECT session.backend_xmin, session.xact_start
    FROM pg_stat_activity session
    WHERE coalesce(session.datname = current_database(), true)
      -- Vacuum ignores the snapshots of other vacuums. Those of autovacuum have no user.
      AND session.usesysid IS NOT NULL
      AND session.pid NOT IN (SELECT cleaner.pid FROM pg_stat_progress_vacuum cleaner)
    UNION ALL
    -- A transaction that has written is part of each later snapshot, in all databases.
    SELECT session.backend_xid, session.xact_start FROM pg_stat_activity session
    UNION ALL
    SELECT waiting.transaction, waiting.prepared FROM pg_prepared_xacts waiting
    UNION ALL
    SELECT slot.xmin, NULL FROM pg_replication_slots slot) holder (xid, began)
  WHERE holder.xid IS NOT NULL
$venturi_horizon_age$;

-- True if `live` has very many dead rows, and vacuum can't remove them. A busy queue may have as
-- many between two vacuums, but then no horizon is older than the last two marks.
-- It is false on a standby, which does not count dead rows.
CREATE OR REPLACE FUNCTION {schema}.keeps_many_dead_rows(known {schema}.mark) RETURNS boolean
LANGUAGE plpgsql STABLE
AS $venturi_keeps_many_dead_rows$
DECLARE
  -- Reading so many takes a tenth of a second.
  many CONSTANT bigint := 200000;
BEGIN
  IF lower_inf(known.xids) OR many > (
    SELECT pg_stat_get_dead_tuples(own.indrelid)
    FROM pg_index own
    WHERE own.indexrelid = 'live_pkey'::regclass)
  THEN
    RETURN false;
  END IF;
  -- The type xid has only the lower 32 bits.
  RETURN (horizon_age()).transactions > age((lower(known.xids)::bigint % 4294967296)::text::xid);
END
$venturi_keeps_many_dead_rows$;
