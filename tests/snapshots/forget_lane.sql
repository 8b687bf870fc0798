-- forget_lane: delete the limits and cooldowns of a lane, and what claims and requeues remember of it.
--   $1 lane text  $2 kinds text[] (empty: all)
-- Rows: one, as lane_rules.  Locks: those of the function.  Index: those of limits, lane, rate_state, requeue_marker and lane_change, all of them; turn_pkey.
SELECT 0::bigint AS schedules, '{}'::text[] AS declared, f.limits_gone AS limits, f.cooldowns_gone AS cooldowns
FROM "venturi".forget_lane($1::text, -- The kinds whose lane is erased, under all their names. NULL means all kinds.  $2 kinds text[]: as the caller has named them
(SELECT array_agg(n.kind) FROM unnest($2::text[]) k (kind),
   unnest(coalesce((SELECT s.names FROM "venturi".kind_state s WHERE s.kind = k.kind), ARRAY[k.kind])) n (kind))) f
