-- Safe before the new code: code of version 4 names none of the new columns.
--
-- A schema of version 4 takes this step instead of 0005_create_queue.sql, and then all later ones. finish.sql runs last.

ALTER TABLE {schema}.live ADD COLUMN IF NOT EXISTS losses smallint NOT NULL DEFAULT 0;
ALTER TABLE {schema}.kind_state ADD COLUMN needs int NOT NULL DEFAULT 0;

COMMENT ON COLUMN {schema}.live.losses IS
  'How often in a row the job was lost with its worker. From 2 on a worker runs one such job at a time.';
COMMENT ON TABLE {schema}.kind_state IS 'What workers have to know about a kind before they claim its jobs. Most kinds have no row.';
COMMENT ON COLUMN {schema}.kind_state.paused_at IS 'Since when the kind is paused: its jobs stay pending. NULL: not paused';
COMMENT ON COLUMN {schema}.kind_state.needs IS
  'What a worker has to know to run this kind. Workers whose code knows less leave its jobs alone. 0: every worker may';

-- The next step drops functions of these names. That would lose their privileges, and fail if an object of the user depends on one.
ALTER FUNCTION {schema}.enqueue(text, json, int, double precision, text, text, timestamptz, boolean) RENAME TO enqueue_4;
ALTER FUNCTION {schema}.enqueue_keyed(text, json, int, double precision, timestamptz, text, text, text, json, bigint[], boolean, boolean, text)
  RENAME TO enqueue_keyed_4;
-- The function of functions.sql takes these calls, because its parameter `trace` has a default.
DROP FUNCTION {schema}.enqueue_keyed(text, json, int, double precision, timestamptz, text, text, text, json, bigint[], boolean, boolean);
