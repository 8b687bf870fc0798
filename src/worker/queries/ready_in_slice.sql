-- ready_in_slice: count the ready jobs that were created in a span of time.
--   $1 kinds text[]  $2 skip bigint[]  $3 suspect bool (the last two as claim.sql)
--   $4 until timestamptz   where the slice ends. NULL: now, but later jobs count too
--   $5 width float8        seconds. NULL: the slice begins at the beginning of the index
--   $6 most int            stop counting a kind and priority here
-- Rows: one: jobs int[]    three per kind, for High, Normal and Low
--   begins timestamptz     NULL: at the beginning
--   took float8            seconds
-- Locks: none.  Index: live_ready (three ranges per kind), kind_state_pkey.
SELECT coalesce(array_agg(c.jobs ORDER BY k.nth, p.priority), '{}') AS jobs,
       coalesce($4::timestamptz, now()) - make_interval(secs => $5::float8) AS begins,
       extract(epoch FROM clock_timestamp() - statement_timestamp())::float8 AS took
FROM unnest($1::text[]) WITH ORDINALITY k (kind, nth)
CROSS JOIN generate_series(0, 2) p (priority)
CROSS JOIN LATERAL (
  SELECT count(*)::int AS jobs FROM (
    SELECT FROM {schema}.live r
    WHERE r.state = {state.ready} AND r.kind = k.kind AND r.priority = p.priority
      AND r.created_at >= coalesce(coalesce($4::timestamptz, now()) - make_interval(secs => $5::float8), '-infinity')
      AND r.created_at <= coalesce($4::timestamptz - interval '1 microsecond', 'infinity')
      AND r.id <> ALL ($2::bigint[]) AND ($3::bool OR r.losses < 2)
      AND k.kind <> ALL (
        {closed_kinds})
    ORDER BY r.kind, r.priority, r.created_at, r.id
    LIMIT $6::int) r) c
