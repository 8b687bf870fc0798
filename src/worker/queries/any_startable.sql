-- any_startable: does a job wait for nothing but a worker? Locks count as no reason.
--   $1 kinds text[]  $2 skip bigint[]
-- Rows: one: found bool.  Locks: none.  Index: turn_due, lane_change_pkey, live_lanes, live_ready, live_scheduled, wake_pkey.
-- It asks for the oldest job of each lane that may not be blocked, until one gives an answer for the whole kind.
SELECT EXISTS (
  SELECT FROM unnest($1::text[]) k (kind)
  WHERE 'free worker' = (
    SELECT w.reason FROM (
      (SELECT j.id FROM generate_series(0, 2) p (priority)
       CROSS JOIN LATERAL (
         SELECT t.lane FROM {schema}.turn t
         WHERE t.kind = k.kind AND t.priority = p.priority AND t.due < now() + interval '2 s' AND (t.due <= now() OR t.misses > 0)
         UNION
         SELECT c.lane FROM {schema}.lane_change c WHERE c.kind IN (k.kind, '')) l
       CROSS JOIN LATERAL (
         SELECT j.id FROM {schema}.live j
         WHERE j.state = {state.ready_in_lane} AND j.kind = k.kind AND j.priority = p.priority AND j.lane = l.lane AND j.id <> ALL ($2::bigint[])
         ORDER BY j.created_at, j.id LIMIT 1) j)
      UNION ALL
      (SELECT j.id FROM {schema}.live j WHERE j.state = {state.ready} AND j.kind = k.kind AND j.id <> ALL ($2::bigint[])
       ORDER BY j.kind, j.priority, j.created_at, j.id LIMIT 1)
      UNION ALL
      (SELECT DISTINCT ON (j.lane) j.id FROM {schema}.live j
       WHERE j.state = {state.scheduled} AND j.kind = k.kind AND j.visible_at <= now() AND j.id <> ALL ($2::bigint[])
       ORDER BY j.lane, j.created_at, j.id)) j
    CROSS JOIN LATERAL {schema}.waits_for(j.id) w
    WHERE w.reason NOT IN ('cooldown of lane', 'full lane', 'rate of lane', 'earlier job', 'dead job', 'abandoned job')
    LIMIT 1))
OR EXISTS (
  -- A job whose wait may be over.
  SELECT FROM {schema}.wake w
  CROSS JOIN LATERAL (SELECT j.kind FROM {schema}.live j WHERE j.id = w.job_id AND j.state {hint.no_index} = {state.scheduled} AND j.visible_at > now() {hint.keep_subquery}) j
  WHERE NOT w.cancels AND j.kind = ANY ($1::text[]) AND w.job_id <> ALL ($2::bigint[])) AS found
