-- promote: make scheduled jobs ready when they are due, and say when the next one is due.
--   $1 kinds text[]  $2 look_back float8 seconds (as stale.sql)  $3 most int  rows per kind and pass
-- Rows: one:
--   ids bigint[], kinds text[]   the jobs that are ready now
--   more_due bool      a due job is left: above the limit (ask again at once), or locked by another transaction (within 1 s)
--   next_due float8    seconds from now until the next one is due (NULL: none)
-- Locks: FOR NO KEY UPDATE SKIP LOCKED; never waits. Locked rows do not count, so they hide no later ones.
-- Index: live_scheduled (three probes per kind), live_pkey, live_astray.
-- Trap: the times are subtracted as numbers, because a visible_at of 'infinity' must not fail the statement for all jobs.
WITH due AS MATERIALIZED (
  SELECT d.id
  FROM unnest($1::text[]) k (kind)
  CROSS JOIN LATERAL (
    SELECT s.id FROM "venturi".live s
    WHERE s.state = 1 AND s.kind = k.kind
      AND s.visible_at >= coalesce(now() - make_interval(secs => $2::float8), '-infinity') AND s.visible_at <= now()
      AND (s.xmax = 0 OR NOT "venturi".may_be_held(s.id, s.dedup_key) OR "venturi".lock_or_want(s.id))
    ORDER BY s.kind, s.visible_at
    LIMIT $3::int
    FOR NO KEY UPDATE OF s SKIP LOCKED) d),
promoted AS (
  UPDATE "venturi".live j SET state = CASE WHEN lane > '' THEN -1 ELSE 0 END
  WHERE j.id = ANY (ARRAY(SELECT d.id FROM due d)) AND j.state + 0 = 1
  RETURNING j.id, j.kind),
-- Workers of version 7 make jobs ready without regard to their lanes.
astray AS (
  UPDATE "venturi".live j SET state = -1
  WHERE j.id = ANY (ARRAY(
    SELECT s.id FROM "venturi".live s, generate_series(1, (SELECT 1)) in_order
    WHERE s.state = 0 AND s.lane > '' ORDER BY s.id LIMIT $3::int FOR NO KEY UPDATE OF s SKIP LOCKED)))
SELECT ARRAY(SELECT p.id FROM promoted p) AS ids, ARRAY(SELECT p.kind FROM promoted p) AS kinds,
       EXISTS (
         SELECT 1 FROM unnest($1::text[]) k (kind)
         CROSS JOIN LATERAL (
           SELECT 1 FROM "venturi".live m
           WHERE m.state = 1 AND m.kind = k.kind
             AND m.visible_at >= coalesce(now() - make_interval(secs => $2::float8), '-infinity') AND m.visible_at <= now()
             AND m.id NOT IN (SELECT p.id FROM promoted p)
           ORDER BY m.kind, m.visible_at LIMIT 1) m) AS more_due,
       (SELECT min(extract(epoch FROM n.visible_at) - extract(epoch FROM now()))::float8 FROM unnest($1::text[]) k (kind)
        CROSS JOIN LATERAL (
          SELECT s.visible_at FROM "venturi".live s WHERE s.state = 1 AND s.kind = k.kind AND s.visible_at > now()
          ORDER BY s.kind, s.visible_at LIMIT 1) n) AS next_due
