-- lock_keys: lock the dedup keys and unique keys of finished jobs, as enqueueing does. The first half of requeue.
--   $1 ids bigint[]  $2 is_bulk bool
-- Rows: one, without a meaning. The setting venturi.locked keeps the ids whose keys are locked, for requeue.
-- Locks: advisory, on schema, kind and key, to the end of the transaction.  Index: finished_pkey.
-- It waits only for a batch of another bulk call. If two of them shared their jobs, the later ones of a lane could be committed first.
-- A statement of its own, because the next one must see what the last holder of a lock has committed.
SELECT set_config('venturi.locked', coalesce(array_agg(k.id) FILTER (WHERE k.locked), '{}')::text, true)
FROM (
  SELECT f.id, NOT EXISTS (
      SELECT FROM unnest(array_remove(ARRAY['once ' || f.unique_key, f.dedup_key], NULL)) k (key)
      WHERE NOT pg_try_advisory_xact_lock(hashtextextended(
        format('venturi %s %s %s', (parse_ident(E'{schema_in_text}'))[1], f.kind, k.key), 0))) AS locked
  FROM {schema}.finished f
  WHERE f.id = ANY ($1::bigint[])
    AND (SELECT count(pg_advisory_xact_lock(hashtextextended(E'venturi requeue {schema_in_text}', 0))::text)
         WHERE $2::bool) >= 0
  OFFSET 0) k
