-- cool_down: let kinds and lanes start no job for some time. No cooldown becomes shorter, so it may be sent again.
--   $1 kinds text[]  $2 lanes text[] (NULL: the whole kind, under all its names)  $3 seconds float8[]
--   $4 worker text  $5 ids bigint[]  $6 runs int[]   the runs that have asked (NULL: not checked)
-- A run must still have its job, or have ended it itself. A worker that thaws after an erasure
-- would otherwise store the name of the lane again.
-- Rows: is_stored, in the order of the input.
-- Locks: the rows of the kinds and lanes, in their order; it waits for claims that count a rate.
-- Index: kind_state_pkey, lane_pkey, live_pkey; finished_pkey and journal_run for an ended run.
WITH asked AS MATERIALIZED (
  SELECT run.nth, run.kind, run.lane,
    clock_timestamp() + make_interval(secs => run.seconds) AS until,
    run.id IS NULL
      OR EXISTS (
        SELECT FROM {schema}.live job
        WHERE job.id = run.id AND job.run_count = run.run_count AND job.claimed_by = $4::text
          AND job.state {hint.no_index} = {state.claimed}
        {hint.keep_subquery})
      OR EXISTS (
        SELECT FROM {schema}.finished ended
        WHERE ended.id = run.id AND ended.run_count = run.run_count AND ended.claimed_by = $4::text
          AND ended.outcome <> {event.stale_recovered}
        {hint.keep_subquery})
      OR EXISTS (
        SELECT FROM {schema}.journal entry
        WHERE entry.job_id = run.id AND entry.run_no = run.run_count AND entry.claimed_by = $4::text
          AND entry.event BETWEEN {event.completed} AND {event.released}
        {hint.keep_subquery}) AS is_stored
  FROM unnest($1::text[], $2::text[], $3::float8[], $5::bigint[], $6::int[])
    WITH ORDINALITY run (kind, lane, seconds, id, run_count, nth)),
given AS (SELECT * FROM asked WHERE asked.is_stored),
kinds AS (
  INSERT INTO {schema}.kind_state AS s (kind, cools_until)
  SELECT n.kind, max(g.until)
  FROM given g, unnest({schema}.hold_names(g.kind)) n (kind)
  WHERE g.lane IS NULL GROUP BY 1 ORDER BY 1
  ON CONFLICT (kind) DO UPDATE SET cools_until = greatest(s.cools_until, excluded.cools_until)),
lanes AS (
  INSERT INTO {schema}.lane AS s (kind, lane, cools_until, next_start)
  SELECT CASE WHEN g.lane ^@ '/' THEN '' ELSE g.kind END, g.lane, max(g.until), max(g.until)
  FROM given g WHERE g.lane IS NOT NULL GROUP BY 1, 2 ORDER BY 1, 2
  ON CONFLICT (kind, lane) DO UPDATE
  SET cools_until = greatest(s.cools_until, excluded.cools_until),
    next_start = greatest(s.next_start, excluded.next_start))
SELECT asked.is_stored FROM asked ORDER BY asked.nth
