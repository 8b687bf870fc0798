-- The schedule `own` has waited for longer than its fleet needs to start, and is not marked yet.
(own.paused_at IS NULL AND NOT own.is_passed_over
  AND coalesce(own.next_at, own.counts_from) < now() - interval '5 minutes')
