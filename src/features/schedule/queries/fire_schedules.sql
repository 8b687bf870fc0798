-- fire_schedules: store the jobs of schedules whose time has come, and each schedule's next time. Both happen, or neither.
--   $1 names text[]  $2 counts_from timestamptz[]  $3 next_at timestamptz[]   as they were read: only the first worker that comes
--                    with them does this. Each change of a schedule moves counts_from
--   $4 following timestamptz[]  the next time (infinity: none)  $5 problems text[] (NULL: none)
--   $6 of text[]  $7 times timestamptz[]   the schedule and the time of each job
-- Workers are notified with the commit.
-- Rows: one per job: schedule text, id bigint, kind text.
-- A pending job with the same dedup key and payload stands for the new one.
-- A schedule is left for later if another transaction holds its row or its dedup key.
-- Locks: FOR NO KEY UPDATE SKIP LOCKED; never waits.  Index: schedule_pkey; as enqueue_keyed.
WITH held AS MATERIALIZED (
  SELECT s.*, g.following, g.trouble,
    ARRAY(SELECT j.id FROM unnest(s.earlier_jobs || s.last_job) j (id)
          WHERE EXISTS (
            SELECT 1 FROM {schema}.live l
            WHERE l.id = j.id AND CASE
              WHEN l.state = {state.claimed} THEN true
              -- A job of a replaced definition may wait for code that never comes back.
              WHEN l.kind <> s.kind AND NOT EXISTS (
                SELECT FROM (SELECT * FROM {schema}.worker listed ORDER BY listed.name) alive
                WHERE l.kind = ANY (alive.kinds)) THEN false
              WHEN l.unreadable_by IS NOT NULL THEN s.payload::text = coalesce(l.payload, (
                SELECT large.body FROM {schema}.payload large WHERE large.job_id = l.id))::text
              ELSE true END
            OFFSET 0)) AS unfinished
  FROM unnest($1::text[], $2::timestamptz[], $3::timestamptz[], $4::timestamptz[], $5::text[])
    g (name, counts_from, next_at, following, trouble)
  CROSS JOIN LATERAL (
    SELECT s.* FROM {schema}.schedule s
    WHERE s.name = g.name AND s.counts_from = g.counts_from AND num_nulls(s.paused_at) = 1
      AND coalesce(s.next_at, '-infinity') = coalesce(g.next_at, '-infinity')
      -- A job that was stored after this statement's snapshot would seem to have ended.
      AND s.last_job IS NOT DISTINCT FROM (SELECT o.last_job FROM {schema}.schedule o WHERE o.name = g.name)
    FOR NO KEY UPDATE SKIP LOCKED) s),
-- A part of its own, so that the function is called only for jobs that are wanted.
wanted AS MATERIALIZED (
  SELECT h.*, t.at
  FROM held h
  JOIN unnest($6::text[], $7::timestamptz[]) t (name, at) ON t.name = h.name
  WHERE h.overlap OR h.unfinished = '{}'
  ORDER BY t.at),
stored AS MATERIALIZED (
  SELECT w.name, w.kind, w.at, e.id, e.answer
  FROM wanted w
  CROSS JOIN LATERAL {schema}.enqueue_keyed(
    w.kind, w.payload, w.priority, 0, NULL, w.dedup_key, 'occurrence', '*', NULL, NULL, false, true,
    w.trace, w.start_within, NULL, NULL, w.at, w.lane) e),
moved AS (
  UPDATE {schema}.schedule s
  SET next_at = h.following,
      -- The problem of a rejected job stays until a job is stored.
      problem = coalesce(h.trouble, CASE WHEN n.id IS NULL AND h.next_at < 'infinity' THEN h.problem END),
      -- Overlap may be forbidden later. The oldest jobs of a long backlog may be stuck, and the newest end last.
      earlier_jobs = CASE WHEN n.id IS NULL OR cardinality(e.jobs) <= 100 THEN e.jobs
                          ELSE e.jobs[:50] || e.jobs[cardinality(e.jobs) - 49:] END,
      skips_since = CASE WHEN n.answer <> 'kept' THEN NULL ELSE coalesce(s.skips_since, (
        SELECT min(t.at) FROM unnest($6::text[], $7::timestamptz[]) t (name, at)
        WHERE t.name = h.name)) END,
      last_at = coalesce(n.at, s.last_at), last_job = coalesce(n.id, s.last_job)
  FROM held h
  LEFT JOIN LATERAL (
    SELECT j.at, j.id, j.answer FROM stored j WHERE j.name = h.name
    ORDER BY j.at DESC LIMIT 1) n ON true
  CROSS JOIN LATERAL (
    SELECT array_remove(h.unfinished || array_agg(j.id ORDER BY j.at), coalesce(n.id, h.last_job)) AS jobs
    FROM stored j WHERE j.name = h.name) e
  WHERE s.name = ANY (ARRAY[h.name]) AND NOT EXISTS (SELECT 1 FROM stored b WHERE b.name = h.name AND b.answer = 'busy'))
SELECT j.name AS schedule, j.id, j.kind
FROM stored j
WHERE j.answer <> 'busy'
