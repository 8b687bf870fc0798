-- forget_lane: delete the limits and cooldowns of a lane, and what claims and requeues remember of
-- it.
--   $1 lane text
--   $2 kinds text[]   empty: all
-- Rows: one, as lane_rules.
-- Locks: those of the function.
-- Index: those of limits, lane, rate_state, requeue_marker and lane_change, all of them; turn_pkey.
SELECT 0::bigint AS schedules,
  '{}'::text[] AS declared,
  forgotten.limits_gone AS limits,
  forgotten.cooldowns_gone AS cooldowns
FROM {schema}.forget_lane(
  $1::text,
  {erased_kinds}) forgotten
