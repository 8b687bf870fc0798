-- note_missing_lane: remember that a job has run without the lane of its task.
--   $1 kind text  $2 job bigint
-- Rows: none.  Locks: the row of the kind.  Index: kind_state_pkey.
INSERT INTO {schema}.kind_state (kind, laneless_job, laneless_at) VALUES ($1::text, $2::bigint, now())
ON CONFLICT (kind) DO UPDATE SET laneless_job = excluded.laneless_job, laneless_at = excluded.laneless_at
