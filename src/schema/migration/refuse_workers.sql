-- Fails while a worker runs that could not go on after the upgrade. Nothing else would stop it,
-- because older releases check the version of the schema only at their start.
DO LANGUAGE plpgsql $venturi_workers$
DECLARE
  names    text[];
  last_end timestamptz;
BEGIN
  SELECT pg_catalog.array_agg(old.name ORDER BY old.name), pg_catalog.max(old.expires_at)
  INTO names, last_end
  FROM ({old_workers}) old (name, expires_at)
  WHERE old.expires_at > pg_catalog.statement_timestamp();
  IF names IS NOT NULL THEN
    RAISE EXCEPTION USING ERRCODE = '55000', MESSAGE = pg_catalog.format(
      'venturi: stop the workers that are too old for this upgrade, and migrate again; '
      'it sees %s: %s; if they were killed, they count for another %s s{sooner}',
      pg_catalog.cardinality(names), pg_catalog.array_to_string(names[:10], ', '),
      ceil(extract(epoch FROM last_end) - extract(epoch FROM pg_catalog.statement_timestamp())));
  END IF;
END
$venturi_workers$;
