-- Safe while workers and queues run. It reads no job.
--
-- The files in schema/ explain the new table and column.

CREATE TABLE {schema}.wanted_lock (
  until     timestamptz NOT NULL,
  lock_id   bigint      NOT NULL,
  since     timestamptz NOT NULL,
  since_xid bigint      NOT NULL,
  CONSTRAINT wanted_lock_pkey PRIMARY KEY (until, lock_id)
);

COMMENT ON TABLE {schema}.wanted_lock IS
  'Rows and keys that a worker or a queue could not lock. Signals and enqueues give way.';

ALTER TABLE {schema}.once ADD former_jobs bigint[];
