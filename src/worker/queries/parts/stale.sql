(SELECT EXISTS (
  SELECT 1 FROM {schema}.live s
  WHERE s.state = {state.claimed} AND s.claim_expires_at < now()
    AND s.claim_expires_at >= coalesce(now() - make_interval(secs => $8::float8), '-infinity')
    AND s.claimed_by <> $1::text)) AS stale
