-- declared_schedules: say that the code of a worker still has these schedules, and how the stored ones differ from it.
--   $1 names text[]  $2 kinds text[]  $3 revisions int[]  $4 definitions text[]
-- Rows: one per schedule that needs a word: name text, kind text (the stored one), and
--   answer smallint   1 replaced just now, although the revision is the same   2 it belongs to another kind
--                     3 the stored one has a higher revision
--                     4 no live worker has its kind, as far as the table says
-- Locks: FOR NO KEY UPDATE SKIP LOCKED; never waits.  Index: schedule_pkey.
WITH given AS MATERIALIZED (
  SELECT g.* FROM unnest($1::text[], $2::text[], $3::int[], $4::text[]) g (name, kind, revision, declared)),
held AS MATERIALIZED (
  SELECT s.name, s.kind <> g.kind AS is_other, g.revision, g.declared
  FROM given g
  CROSS JOIN LATERAL (
    SELECT s.* FROM {schema}.schedule s
    WHERE s.name = g.name AND (coalesce(s.declared, g.declared) = g.declared AND coalesce(s.declared_at < now(), true)
      OR s.kind <> g.kind AND coalesce(s.revision, 1) = g.revision)
    FOR NO KEY UPDATE SKIP LOCKED) s),
touched AS (
  UPDATE {schema}.schedule s
  SET declared_at = CASE WHEN h.is_other THEN s.declared_at ELSE now() END,
      declared = CASE WHEN h.is_other THEN s.declared ELSE h.declared END,
      revision = CASE WHEN h.is_other THEN s.revision ELSE greatest(s.revision, h.revision) END,
      conflict_at = CASE WHEN h.is_other THEN now() ELSE s.conflict_at END
  FROM held h
  WHERE s.name = ANY (ARRAY[h.name]))
SELECT s.name, s.kind, a.answer::smallint
FROM given g
CROSS JOIN LATERAL (SELECT s.* FROM {schema}.schedule s WHERE s.name = g.name OFFSET 0) s
CROSS JOIN LATERAL (
  SELECT CASE WHEN s.conflict_at = now() THEN {schedule.replaced}
              WHEN s.kind <> g.kind AND coalesce(s.revision, 1) <= g.revision THEN {schedule.other_kind}
              WHEN s.revision > g.revision AND s.declared <> g.declared THEN {schedule.older}
              WHEN NOT EXISTS (
                SELECT FROM {schema}.worker w
                WHERE w.expires_at > now()
                  AND g.kind COLLATE "C" = ANY (w.kinds))
                THEN {schedule.no_worker} END AS answer) a
WHERE a.answer IS NOT NULL
