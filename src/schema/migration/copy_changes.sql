-- On Citus, the changed functions need new copies for the node: see citus/copies.sql.
DO LANGUAGE plpgsql $venturi_citus$
BEGIN
  IF EXISTS (SELECT FROM {schema}.list_shards()) THEN
    PERFORM {schema}.copy_for_node(
      signatures => ARRAY[{functions}],
      tables => ARRAY[{relations}]);
  END IF;
END
$venturi_citus$;
