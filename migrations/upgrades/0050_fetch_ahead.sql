-- From schema 46. It reads no job, and rewrites no page.

-- Keys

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

-- Fetching ahead

ALTER TABLE {schema}.live ADD ahead_run int;

ALTER TABLE {schema}.live SET (fillfactor = 45);

ALTER INDEX {schema}.live_pkey SET (fillfactor = 45);

-- Failed steps

ALTER TABLE {schema}.finished ADD failed_step text;

ALTER TABLE {schema}.journal ADD failed_step text;
