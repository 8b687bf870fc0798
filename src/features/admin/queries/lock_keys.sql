-- lock_keys: lock the dedup keys and unique keys of finished jobs, as enqueueing does. The first half of requeue.
--   $1 ids bigint[]
-- Rows: one, without a meaning. The setting venturi.locked keeps the ids whose keys are locked, for requeue.
-- Locks: advisory, on schema, kind and key, to the end of the transaction; never waits.  Index: finished_pkey.
-- A statement of its own, because the next one must see what the last holder of a lock has committed.
SELECT set_config('venturi.locked', coalesce(array_agg(k.id) FILTER (WHERE k.locked), '{}')::text, true)
FROM (
  SELECT f.id, NOT EXISTS (
      SELECT FROM unnest(array_remove(ARRAY['once ' || f.unique_key, f.dedup_key], NULL)) k (key)
      WHERE NOT pg_try_advisory_xact_lock(hashtextextended(
        format('venturi %s %s %s', (parse_ident(E'{schema_in_text}'))[1], f.kind, k.key), 0))) AS locked
  FROM {schema}.finished f
  WHERE f.id = ANY ($1::bigint[])
  OFFSET 0) k
