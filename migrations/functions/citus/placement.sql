-- On Citus, the functions for the node name its tables, such as live_102008. A table keeps that name when its schema moves.
-- But it gets another one in a restore, and its first one when its schema is distributed by hand. `migrate` then makes the functions anew.
--
-- A single server has the functions of this file, too, because they notice that a schema has come to Citus, or has left it.

-- The tables of the schema with their names on the node. There are none unless Citus has distributed the schema.
CREATE OR REPLACE FUNCTION {schema}.list_shards() RETURNS TABLE (table_name text, shard_name text)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_list_shards$
BEGIN
  IF to_regclass('pg_catalog.pg_dist_shard') IS NULL THEN
    RETURN;
  ELSIF EXISTS (SELECT FROM pg_dist_shard s WHERE s.logicalrelid = to_regclass('live')) THEN
    RETURN QUERY
    SELECT c.relname::text, c.relname || '_' || s.shardid
    FROM pg_dist_shard s JOIN pg_class c ON c.oid = s.logicalrelid JOIN pg_namespace n ON n.oid = c.relnamespace
    WHERE n.nspname = (current_schemas(false))[2];
  END IF;
END
$venturi_list_shards$;

-- True if the functions were made for other tables than the schema has now. copies.sql makes `installed_shards`.
CREATE OR REPLACE FUNCTION {schema}.is_misplaced() RETURNS boolean
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_is_misplaced$
DECLARE
  shards CONSTANT text[] := ARRAY(SELECT s.shard_name FROM list_shards() s);
BEGIN
  IF to_regproc('installed_shards') IS NULL THEN
    RETURN shards <> '{}';
  END IF;
  RETURN NOT shards @> installed_shards();
END
$venturi_is_misplaced$;

-- Fails a call that needs the functions for the node, if they don't fit.
CREATE OR REPLACE FUNCTION {schema}.refuse_if_misplaced() RETURNS void
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_refuse_if_misplaced$
BEGIN
  IF is_misplaced() THEN
    RAISE EXCEPTION 'venturi: the functions were made for other shards of Citus, as before a restore; run `migrate`'
      USING ERRCODE = '55000';
  END IF;
END
$venturi_refuse_if_misplaced$;

-- How many IDs a range of ids.sql has. After a move away from Citus, `repair` skips the last one.
-- 90,000 ranges fit below 2^53, up to which JavaScript reads numbers exactly.
CREATE OR REPLACE FUNCTION {schema}.id_range_size() RETURNS bigint
LANGUAGE sql IMMUTABLE
AS $venturi_id_range_size$ SELECT 100000000000 $venturi_id_range_size$;
