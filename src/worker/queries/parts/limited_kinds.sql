-- What the worker has to know about limits to plan its next claim. Only the last row has it.
-- A claim for 10 slots comes back with 3 jobs. Is the queue empty, or does a limit hold jobs back?
-- Without these columns, the worker could not tell which kinds to search again.
-- Trap: a subquery costs its setup in each claim, even if it does not run. So those that a backlog
-- does not need are in functions.

-- Those of the claim's kinds that have limits or cool down.
CASE WHEN claim.id IS NULL THEN ARRAY(
  SELECT own.kind
  FROM {schema}.kind_state own
  WHERE own.needs = {needs.limits} AND own.kind = ANY ($3::text[])
  ORDER BY own.kind)
END AS limited_kinds,

-- For each of them, its permits: how many of its jobs may run at once. 1 if it has several names.
-- NULL: any number.
CASE WHEN claim.id IS NULL THEN ARRAY(
  SELECT CASE
    WHEN own.names IS NOT NULL THEN 1
    ELSE (
      SELECT min(rule.in_all)
      FROM {schema}.limits rule
      WHERE rule.kind = own.kind AND rule.lane = '')
  END
  FROM {schema}.kind_state own
  WHERE own.needs = {needs.limits} AND own.kind = ANY ($3::text[])
  ORDER BY own.kind)
END AS permits,

-- For each of them, the seconds between two starts under its rate in all, unless lanes have a rate.
-- Only together with `free_in`, the seconds until a claim may find more.
CASE WHEN claim.free_in IS NOT NULL THEN {schema}.gaps_between_starts($3::text[]) END AS gaps,

-- In a probe ($15): the kinds that must not be fetched ahead. Jobs that a rate lets be claimed 1 s
-- apart could wait in the worker, and then start at the same moment.
CASE WHEN $15::bool AND claim.id IS NULL
  THEN {schema}.kinds_with_rate_or_order($3::text[])
END AS with_rate_or_order
