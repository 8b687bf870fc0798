-- Citus can make a new node of a standby, which it calls a clone. While it promotes one, it locks
-- the shards only on the coordinator. A write that begins on any other server gets past that lock,
-- and goes to tables that are about to be left behind.
--
-- So from `citus_add_clone_node` until the promotion, no server counts as the schema's node, and
-- the schema takes writes only through the coordinator.
DO LANGUAGE plpgsql $venturi_citus$
BEGIN
  IF NOT EXISTS (SELECT FROM {schema}.list_shards()) THEN
    RETURN;
  END IF;

  -- True if the node with this group has a clone. The coordinator takes the lock itself.
  CREATE OR REPLACE FUNCTION {schema}.has_clone(node_group int) RETURNS boolean
  LANGUAGE plpgsql STABLE
  SET search_path = pg_catalog, pg_temp
  SET jit = off
  AS $node$
  BEGIN
    RETURN EXISTS (
      SELECT FROM pg_dist_node clone
      WHERE NOT clone.isactive
        -- The column is new in Citus 13.2.
        AND (to_jsonb(clone) ->> 'nodeprimarynodeid')::int IN (
          SELECT origin.nodeid
          FROM pg_dist_node origin
          WHERE origin.groupid = node_group
            AND origin.groupid <> 0));
  END
  $node$;

  -- False if a write of this session could be lost, because the schema's node has a clone.
  CREATE OR REPLACE FUNCTION {schema}.may_pass_on() RETURNS boolean
  LANGUAGE plpgsql STABLE
  SET search_path = pg_catalog, {schema}, pg_temp
  SET jit = off
  AS $node$
  DECLARE
    began_on int;
  BEGIN
    -- A dump may have brought this function to a single server.
    IF to_regclass('pg_catalog.pg_dist_node') IS NULL THEN
      RETURN true;
    -- This quick check spares all other clusters the rest.
    ELSIF NOT EXISTS (SELECT FROM pg_dist_node node WHERE NOT node.isactive) THEN
      RETURN true;
    ELSIF NOT EXISTS (
      SELECT FROM pg_dist_placement placement
      WHERE placement.shardid = home_shard()
        AND has_clone(placement.groupid))
    THEN
      RETURN true;
    ELSIF NOT is_visitor() THEN
      RETURN (SELECT own.groupid = 0 FROM pg_dist_local_group own);
    END IF;
    -- A coordinator need not be in the list of nodes.
    began_on := citus_nodeid_for_gpid(citus_backend_gpid());
    RETURN NOT EXISTS (
      SELECT FROM pg_dist_node node
      WHERE node.nodeid = began_on
        AND node.groupid <> 0);
  END
  $node$;

  -- The guard of each statement that is passed on, and of each new ID.
  CREATE OR REPLACE FUNCTION {schema}.refuse_beside_clone() RETURNS void
  LANGUAGE plpgsql STABLE
  SET search_path = pg_catalog, {schema}, pg_temp
  AS $node$
  BEGIN
    IF NOT may_pass_on() THEN
      RAISE EXCEPTION 'venturi: the node of the schema has a clone; %',
        'connect to the coordinator until that is promoted or removed'
        USING ERRCODE = 'VT002';
    END IF;
  END
  $node$;
END
$venturi_citus$;
