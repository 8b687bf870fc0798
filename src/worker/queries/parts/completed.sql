-- Stores the jobs that a worker has completed.
--   $4 noted bigint[]   those of the ids that have a note or an attachment (fewer are less work)
--   $5 notes text[]     $6 attachments json[]   in the order of $4
--   $7 slot_waits float8[]   as in settle.sql, in the order of $2
gone AS (
  DELETE FROM {schema}.live j
  WHERE j.ctid = ANY (
    {claimed_rows})
  RETURNING id, created_at, visible_at, run_count, failure_count, priority, claimed_by, carry,
    start_by, {kept_columns},
    CASE WHEN $7::float8[] IS NULL THEN claimed_at
      ELSE claimed_at + make_interval(secs => ($7::float8[])[width_bucket(id, $2::bigint[])])
    END AS claimed_at,
    array_position($4::bigint[], id) AS noted),
-- Not parts/finish.sql, whose care for rows that were written by hand would slow each settlement.
done AS (
  INSERT INTO {schema}.finished (id, created_at, visible_at, run_count, failure_count, priority, status, outcome,
    claimed_by, claimed_at, carry, note, attachment, start_by, {kept_columns})
  SELECT id, created_at, visible_at, run_count, failure_count, priority, {status.completed}, {event.completed},
    claimed_by, claimed_at, carry, ($5::text[])[noted], ($6::json[])[noted],
    start_by, {kept_columns}
  FROM gone
  RETURNING id, run_count, kind, lane)
