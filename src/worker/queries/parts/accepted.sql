-- One row about the completed jobs `done`, as settle_completed returns it.
-- Trap: the setting keeps the trigger job_removed from storing changes, because leave_lanes decides
--   about them. It has to be made before `done` is read.
SELECT array_agg(id) AS ids, array_agg(run_count) AS runs,
  {schema}.leave_lanes(
    array_agg(kind) FILTER (WHERE lane > ''),
    array_agg(lane) FILTER (WHERE lane > '')) AS freed_kinds,
  {unread} AS unread
FROM done
WHERE (SELECT set_config('venturi.exchange', 'on', true)) = 'on'
