-- True if the lease of another worker has run out, so that recovery will find something.
-- A worker dies, and its leases end at 12:00:30. The next claim of any other worker notices that
-- with one probe of live_lease, and needs no statement of its own for the question.
--   $8 look_back float8   only leases that have ended within so many seconds. NULL: all
(SELECT EXISTS (
  SELECT 1
  FROM {schema}.live run
  WHERE run.state = {state.claimed}
    AND run.claim_expires_at < now()
    AND run.claim_expires_at >= coalesce(now() - make_interval(secs => $8::float8), '-infinity')
    AND run.claimed_by <> $1::text)) AS stale
