-- In the first row only:
--   limited_kinds   the kinds that have limits or cool down
--   places          for each of them, how many of its jobs may run at once. 1 if it has several names. NULL: any number
--   gaps            for each of them, the seconds between two starts under its rate in all, unless lanes have one. Only beside `free_in`
--   waiting_kinds   those that `free_in` and `busy` are about, or that a limit in all may hold back (NULL: all)
-- Trap: a subquery costs its setup in each claim, even if it does not run. So those that a backlog does not need are in functions.
CASE WHEN c.id IS NULL THEN ARRAY(
  SELECT p.kind FROM {schema}.kind_state p WHERE p.needs = {needs.limits} AND p.kind = ANY ($3::text[]) ORDER BY p.kind) END AS limited_kinds,
CASE WHEN c.id IS NULL THEN ARRAY(
  SELECT CASE WHEN p.names IS NOT NULL THEN 1 ELSE (
    SELECT min(l.in_all) FROM {schema}.limits l WHERE l.kind = p.kind AND l.lane = '') END
  FROM {schema}.kind_state p WHERE p.needs = {needs.limits} AND p.kind = ANY ($3::text[]) ORDER BY p.kind) END AS places,
CASE WHEN c.free_in IS NOT NULL THEN {schema}.gaps_between_starts($3::text[]) END AS gaps,
CASE WHEN c.id IS NOT NULL THEN NULL
     WHEN (c.busy OR c.free_in IS NOT NULL) AND cardinality($3::text[]) > 1
       OR c.served AND NOT c.more AND c.run_count < $6::int AND {schema}.has_limit_in_all($3::text[])
     THEN {schema}.waiting_kinds(($3::text[], $4::int[], $5::int, $6::int, $7::int, $9::bigint[], $10::bool), c.reached) END AS waiting_kinds
