-- lock_follow_ups: lock the unfinished follow-ups of the jobs that a requeue will bring back.
--
-- A job must not come back unless withdraw_follow_ups.sql can cancel its follow-up. So this takes
-- each job whose follow-up is busy out of the setting venturi.locked, which lock_keys.sql has made.
-- The requeue then says that the job is busy.
--
-- Rows: one, without a meaning.
-- Locks: FOR UPDATE SKIP LOCKED; never waits.
-- Index: live_follow_ups, live_pkey.
SELECT set_config('venturi.locked', coalesce(array_agg(ended.id), '{}')::text, true)
FROM unnest(nullif(current_setting('venturi.locked', true), '')::bigint[]) ended (id)
WHERE NOT EXISTS (
  SELECT FROM {schema}.live follow_up
  WHERE follow_up.follows = ended.id
    AND NOT EXISTS (
      SELECT FROM {schema}.live held
      WHERE held.id = follow_up.id
      FOR UPDATE SKIP LOCKED)
  {hint.keep_subquery})
