-- For workers of schema 37.

-- When the next batch of a kind with a linger is due.
CREATE OR REPLACE FUNCTION {schema}.batch_due(kinds text[], size int, linger double precision, OUT due timestamptz, OUT has_rate boolean)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_batch_due$
BEGIN
  SELECT b.due, b.has_rate INTO due, has_rate FROM next_batch(kinds, size, linger, NULL) b;
END
$venturi_batch_due$;
