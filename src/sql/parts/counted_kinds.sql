-- The kinds that may have pending jobs, and how far to count: see functions/counts/results.sql.
-- It needs the mark of parts/known.sql.
bounds AS MATERIALIZED (
  SELECT bounds.* FROM known, {schema}.bounds_of_counts(known.mark) bounds),
kinds AS MATERIALIZED (
  SELECT own.kind COLLATE "C" AS kind,
    CASE WHEN own.kind = ANY ((known.mark).kinds) THEN bounds.last_due ELSE 'infinity' END
      AS last_due
  FROM known, bounds, unnest({schema}.kinds_to_count(known.mark, most => NULL)) own (kind))
