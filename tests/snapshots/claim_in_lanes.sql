-- claim_in_lanes: take up to `want` ready jobs, where some kinds have lanes or limits. migrations/functions/lanes/claim.sql does it.
--   $7 spare int  $11 start text  $12 survey_lasts float8   as in claim_request and claim_by_turns
--   $13 floor int  $14 passed_at timestamptz   as in claim_favour
--   $15 lingers text   as rate_in_claim reads it. The claim takes its worker from `s`, so the setting is made first
--   $1 worker text  $2 leases float8[]  $3 kinds text[]  $4 room int[]  $5 floor int  $6 want int  $8 look_back float8
--   $9 skip bigint[]  $10 suspect bool   as claim.sql. Names may share a room, as place_of_room says
-- Rows: those of claim_by_turns, with `batch_limit` and `stale` as in claim.sql.
-- Locks: as choose_by_turns. It waits for other claims of a kind that has a limit or a rate in all.
-- Index: turn_due, turn_pkey, lane_change_pkey, live_pkey, live_lanes, live_ready, live_begun, live_shared, finished_stops, and the keys of limits.
SELECT c.*,
  -- It is no field of claim_row, because a change of that type would fail the prepared claims of running workers.
  CASE WHEN c.failure_count > 0 THEN (SELECT l.batch_limit FROM "venturi".live l WHERE l.id = c.id) END AS batch_limit,
  -- In the first row only:
  --   limited_kinds   the kinds that have limits or cool down
  --   places          for each of them, how many of its jobs may run at once. 1 if it has several names. NULL: any number
  --   gaps            for each of them, the seconds between two starts under its rate in all, unless lanes have one. Only beside `free_in`
  --   waiting_kinds   those that `free_in` and `busy` are about, or that a limit in all may hold back (NULL: all)
  -- Trap: a subquery costs its setup in each claim, even if it does not run. So those that a backlog does not need are in functions.
  CASE WHEN c.id IS NULL THEN ARRAY(
    SELECT p.kind FROM "venturi".kind_state p WHERE p.needs = 1 AND p.kind = ANY ($3::text[]) ORDER BY p.kind) END AS limited_kinds,
  CASE WHEN c.id IS NULL THEN ARRAY(
    SELECT CASE WHEN p.names IS NOT NULL THEN 1 ELSE (
      SELECT min(l.in_all) FROM "venturi".limits l WHERE l.kind = p.kind AND l.lane = '') END
    FROM "venturi".kind_state p WHERE p.needs = 1 AND p.kind = ANY ($3::text[]) ORDER BY p.kind) END AS places,
  CASE WHEN c.free_in IS NOT NULL THEN "venturi".gaps_between_starts($3::text[]) END AS gaps,
  CASE WHEN c.id IS NOT NULL THEN NULL
       WHEN (c.busy OR c.free_in IS NOT NULL) AND cardinality($3::text[]) > 1
         OR c.served AND NOT c.more AND c.run_count < $6::int AND "venturi".has_limit_in_all($3::text[])
       THEN "venturi".waiting_kinds(($3::text[], $4::int[], $5::int, $6::int, $7::int, $9::bigint[], $10::bool), c.reached) END AS waiting_kinds,
  (SELECT EXISTS (
    SELECT 1 FROM "venturi".live s
    WHERE s.state = 2 AND s.claim_expires_at < now()
      AND s.claim_expires_at >= coalesce(now() - make_interval(secs => $8::float8), '-infinity')
      AND s.claimed_by <> $1::text)) AS stale
FROM (SELECT $1::text AS worker, set_config('venturi.lingers', $15::text, true)) s,
  "venturi".claim_by_turns(s.worker, $2::float8[], ($3::text[], $4::int[], $5::int, $6::int, $7::int, $9::bigint[], $10::bool),
                          $11::text, $11::text IS NOT NULL, NULL, NULL, $12::float8, ($13::int, $14::timestamptz)) c
