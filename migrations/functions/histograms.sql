-- Adds two histograms of the table `throughput`. NULL stands for an empty one.
CREATE OR REPLACE FUNCTION {schema}.add_histograms(one int[], other int[]) RETURNS int[]
LANGUAGE plpgsql IMMUTABLE
AS $venturi_add_histograms$
BEGIN
  IF one IS NULL OR other IS NULL THEN
    RETURN coalesce(one, other);
  END IF;
  RETURN ARRAY(SELECT coalesce(b.one, 0) + coalesce(b.other, 0) FROM unnest(one, other) b (one, other));
END
$venturi_add_histograms$;
