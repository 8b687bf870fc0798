-- exchange_in_lanes: settle runs that all completed, and claim through lanes, in one statement.
--   $1 $2 $3 $4 $5 $6 $7 $8 $9 $10 $11 $12 $13 $14 $15 $16 $17   as claim_in_lanes. Those of the settlement follow, without the worker.
-- Rows: those of claim_in_lanes. The first also has the columns of settle_completed.
-- Locks: as settle_completed and claim_in_lanes.  Index: as these.
-- Trap: the setting keeps the trigger job_removed from storing changes, because the claim gets the lanes. It has to be made before
--   `done` is read. The statements of the function see what this one has written by then.
WITH
{settled}
SELECT CASE WHEN c.id IS NULL THEN d.ids END AS ids, CASE WHEN c.id IS NULL THEN d.runs END AS runs, d.unread, d.freed_kinds, c.*,
  {batch_limit},
  {limited_kinds},
  {for_fetch_ahead},
  {stale}
FROM (
  SELECT set_config('venturi.lingers', $15::text, true), array_agg(id) AS ids, array_agg(run_count) AS runs,
    array_agg(kind) FILTER (WHERE lane > '' AND kind = ANY ($3::text[])) AS kinds,
    array_agg(lane) FILTER (WHERE lane > '' AND kind = ANY ($3::text[])) AS lanes,
    {schema}.leave_lanes(
      array_agg(kind) FILTER (WHERE lane > '' AND kind <> ALL ($3::text[])),
      array_agg(lane) FILTER (WHERE lane > '' AND kind <> ALL ($3::text[]))) AS freed_kinds,
    {unread} AS unread
  FROM done WHERE (SELECT set_config('venturi.exchange', 'on', true)) = 'on') d,
  {schema}.claim_by_turns($1::text, $2::float8[], ($3::text[], $4::int[], $5::int, $6::int, $7::int, $9::bigint[], $10::bool),
                          $11::text, $11::text IS NOT NULL, d.kinds, d.lanes, $12::float8, ($13::int, $14::timestamptz),
                          $16::bool) c
