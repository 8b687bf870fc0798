-- any_startable: does a job wait for nothing but a worker? Locks count as no reason to wait.
--
-- A drain ends when no job may start, but an empty claim does not prove that. If 3 jobs are left
-- and their kind is paused, the drain is over. If another transaction only has their rows locked
-- for 50 ms, it has to go on. So before it ends, it asks `waits_for` about a few jobs.
--
--   $1 kinds text[]    all names of the worker's kinds
--   $2 skip bigint[]   jobs to leave alone
-- Rows: one: found bool.
-- Locks: none.
-- Index: turn_due, lane_change_pkey, live_lanes, live_ready, live_scheduled, wake_order.
WITH marked AS MATERIALIZED (SELECT {schema}.complete_mark() AS known)
SELECT EXISTS (
  SELECT
  FROM marked, unnest($1::text[]) asked (kind)
  -- It asks about one job after another, until one gives an answer for the whole kind.
  WHERE 'free worker' = (
    SELECT waits.reason
    FROM (
      -- For each priority, the oldest ready job of each lane that may not be blocked.
      (SELECT oldest.id
       FROM generate_series(0, 2) each_of (priority)
       CROSS JOIN LATERAL (
         -- Its turn is due, or is only put off a little because a claim has missed its jobs.
         SELECT turn.lane
         FROM {schema}.time_ranges(marked.known, 'turn', asked.kind, each_of.priority) span
         CROSS JOIN LATERAL (
           SELECT turn.lane
           FROM {schema}.turn turn, {hint.in_index_order}
           WHERE turn.kind = asked.kind
             AND turn.priority = each_of.priority
             AND turn.due BETWEEN span.first_at AND least(span.last_at, now() + interval '2 s')
             AND (turn.due <= now() OR turn.misses > 0)
           ORDER BY turn.due
           {hint.keep_subquery}) turn
         UNION
         -- Or it has changed since a claim has looked at it. A change of priority 0 may stand for
         -- all priorities. A shared lane has an empty kind.
         SELECT change.lane
         FROM (
           VALUES (asked.kind, each_of.priority), (asked.kind, 0), ('', 0)) queue (kind, priority)
         CROSS JOIN LATERAL
           {schema}.xid_ranges(marked.known, 'change', queue.kind, queue.priority) span
         CROSS JOIN LATERAL (
           SELECT change.lane
           FROM {schema}.lane_change change
           WHERE change.kind = queue.kind
             AND change.priority = queue.priority
             AND change.xid BETWEEN span.first_xid AND span.last_xid
           {hint.keep_subquery}) change) unblocked
       CROSS JOIN LATERAL {schema}.ready_since(ARRAY[asked.kind], unblocked.lane) bound (since)
       CROSS JOIN LATERAL (
         SELECT job.id
         FROM {schema}.live job
         WHERE job.state = {state.ready_in_lane}
           AND job.kind = asked.kind
           AND job.priority = each_of.priority
           AND job.lane = unblocked.lane
           AND job.created_at >= bound.since
           AND job.id <> ALL ($2::bigint[])
         ORDER BY job.created_at, job.id
         LIMIT 1) oldest)
      UNION ALL
      -- The first ready job without a lane.
      (SELECT job.id
       FROM generate_series(0, 2) each_of (priority)
       CROSS JOIN LATERAL
         {schema}.time_ranges(marked.known, 'ready', asked.kind, each_of.priority) span
       CROSS JOIN LATERAL (
         {scan_span job}
         SELECT job.id
         FROM {schema}.live job
         WHERE job.state = {state.ready}
           AND job.kind = asked.kind
           AND job.priority = each_of.priority
           AND {in_span}
           AND job.id <> ALL ($2::bigint[])
         ORDER BY job.created_at, job.id
         LIMIT 1
         {end_scan}) job
       LIMIT 1)
      UNION ALL
      -- For each lane, the oldest job that is due, but not promoted yet.
      (SELECT DISTINCT ON (job.lane) job.id
       FROM {schema}.time_ranges(marked.known, 'scheduled', asked.kind) span
       CROSS JOIN LATERAL (
         SELECT job.id, job.lane, job.created_at
         FROM {schema}.live job
         WHERE job.state = {state.scheduled}
           AND job.kind = asked.kind
           AND job.visible_at BETWEEN span.first_at AND least(span.last_at, now())
           AND job.id <> ALL ($2::bigint[])
         {hint.keep_subquery}) job
       ORDER BY job.lane, job.created_at, job.id)) sample
    CROSS JOIN LATERAL {schema}.waits_for(sample.id) waits
    -- These reasons say nothing about other lanes.
    WHERE waits.reason NOT IN (
      'cooldown of lane', 'full lane', 'rate of lane', 'earlier job', 'dead job', 'abandoned job')
    LIMIT 1))
OR EXISTS (
  -- A job whose wait may be over.
  SELECT
  FROM marked
  CROSS JOIN LATERAL {schema}.xid_ranges(marked.known, 'wake') span
  CROSS JOIN LATERAL (
    SELECT wake.job_id, wake.cancels
    FROM {schema}.wake wake, {hint.in_index_order}
    WHERE wake.xid BETWEEN span.first_xid AND span.last_xid
    ORDER BY wake.xid
    {hint.keep_subquery}) wake
  CROSS JOIN LATERAL (
    SELECT job.kind
    FROM {schema}.live job
    WHERE job.id = wake.job_id
      AND job.state {hint.no_index} = {state.scheduled}
      AND job.visible_at > now()
    {hint.keep_subquery}) job
  WHERE NOT wake.cancels
    AND job.kind = ANY ($1::text[])
    AND wake.job_id <> ALL ($2::bigint[])) AS found
