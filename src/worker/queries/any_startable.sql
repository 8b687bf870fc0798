-- any_startable: does a job wait for nothing but a worker? Locks count as no reason.
--   $1 kinds text[]  $2 skip bigint[]
-- Rows: one: found bool.  Locks: none.  Index: turn_due, lane_change_pkey, live_lanes, live_ready, live_scheduled.
-- It asks for the oldest job of each lane that may not be blocked. 1,000 are enough, because most of these are blocked only if their kind is.
SELECT EXISTS (
  SELECT FROM unnest($1::text[]) k (kind)
  CROSS JOIN LATERAL (
    (SELECT j.id FROM generate_series(0, 2) p (priority)
     CROSS JOIN LATERAL (
       SELECT t.lane FROM {schema}.turn t
       WHERE t.kind = k.kind AND t.priority = p.priority AND t.due < now() + interval '2 s' AND (t.due <= now() OR t.misses > 0)
       UNION
       SELECT c.lane FROM {schema}.lane_change c WHERE c.kind IN (k.kind, '')) l
     CROSS JOIN LATERAL (
       SELECT j.id FROM {schema}.live j
       WHERE j.state = -1 AND j.kind = k.kind AND j.priority = p.priority AND j.lane = l.lane AND j.id <> ALL ($2::bigint[])
       ORDER BY j.created_at, j.id LIMIT 1) j
     LIMIT 1000)
    UNION ALL
    (SELECT j.id FROM {schema}.live j WHERE j.state = 0 AND j.kind = k.kind AND j.id <> ALL ($2::bigint[])
     ORDER BY j.kind, j.priority, j.created_at, j.id LIMIT 1)
    UNION ALL
    (SELECT DISTINCT ON (j.lane) j.id FROM {schema}.live j
     WHERE j.state = 1 AND j.kind = k.kind AND j.visible_at <= now() AND j.id <> ALL ($2::bigint[])
     ORDER BY j.lane, j.created_at, j.id LIMIT 1000)) j
  WHERE ({schema}.waits_for(j.id)).reason = 'free worker') AS found
