-- A summary of the live workers and the declared schedules.  $1 worker text: the one that asks
--   digest text         changes with all that decides which schedules run
--   is_listed bool      the worker has a row that names its schedules
--   has_declared bool   code has declared any schedule
SELECT concat_ws(' ', workers.digest, workers.is_listed, schedules.digest) AS digest,
  coalesce(workers.is_listed, false) AS is_listed,
  schedules.digest IS NOT NULL AS has_declared
FROM (
  SELECT sum(DISTINCT hashtext(concat(alive.kinds, alive.schedules))) AS digest,
    bool_or(alive.schedules IS NOT NULL) FILTER (WHERE alive.name = $1::text) AS is_listed
  FROM {schema}.listed_workers() alive
  WHERE coalesce(alive.remove_at > now(), true)) workers, (
  SELECT sum(hashtext(concat_ws(' ', own.name, own.declared, own.revision,
    isfinite(own.retired_at)::text, {is_overdue}))) AS digest
  FROM (
    SELECT * FROM {schema}.schedule stored
    WHERE stored.declared IS NOT NULL
    ORDER BY stored.name) own) schedules
