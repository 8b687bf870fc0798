-- Workflows: jobs with steps, signals, children and successors.
--
-- A workflow is an ordinary job. Its handler runs again after each wait, and gets the stored result
-- of each step that it has done. Steps and signals are entries of `journal`. A waiting workflow is
-- a scheduled row of `live`, whose last entry in `journal` says what it waits for.
--
-- A child is an ordinary job, too, with the workflow as its `parent`. A successor is the new job
-- to which a workflow hands over, so that its journal stays short. Together they form a chain.

-- Each name is used once by a step, and once by a signal. So no step is stored twice.
CREATE UNIQUE INDEX journal_step ON {schema}.journal (job_id, note, (event = 14))
  WHERE event > 12;

-- The children of a job, for its wait, its cancel and its progress.
CREATE INDEX live_children ON {schema}.live (parent, id)
  WHERE parent IS NOT NULL;

CREATE INDEX finished_children ON {schema}.finished (parent, id)
  WHERE parent IS NOT NULL;

-- Finds a dead child among many completed ones. With "+ 0", no plan mistakes this index for
-- `finished_children` or `finished_failed`.
CREATE INDEX finished_dead_children ON {schema}.finished ((parent + 0), id)
  WHERE status + 0 = 4 AND parent + 0 IS NOT NULL;

-- Workflows whose wait may be over. A worker deletes the row, checks the wait, and makes the job
-- ready. The row commits with its cause, so no crash can lose the wake.
CREATE TABLE {schema}.wake (
  job_id       bigint      NOT NULL,
  -- The writer's transaction, so that no writer waits for another one.
  xid          bigint      NOT NULL,
  at           timestamptz NOT NULL,
  -- True: a cancel has found the job locked, so a worker has to cancel it.
  cancels      boolean     NOT NULL,
  -- The user who has asked for that, for the journal.
  cancelled_by text,
  CONSTRAINT wake_pkey PRIMARY KEY (job_id, cancels, xid)
) WITH (
  autovacuum_vacuum_scale_factor = 0,
  autovacuum_vacuum_threshold = 5000,
  autovacuum_vacuum_cost_delay = 0,
  vacuum_index_cleanup = on,
  vacuum_truncate = off);

COMMENT ON TABLE {schema}.wake IS
  'Jobs whose wait may be over, or that a cancel could not lock. Workers delete the rows. Never change it.';

-- Workers read all rows from their mark on.
CREATE INDEX wake_order ON {schema}.wake (xid);

-- Stores a wake for a signal, and for a pause, whose signal or children may have come meanwhile.
-- It also refuses new children of a job that is cancelled.
CREATE TRIGGER entry_added BEFORE INSERT ON {schema}.journal
  FOR EACH ROW
  WHEN (NEW.event > 13 OR NEW.event = 7 AND NEW.waits IS DISTINCT FROM '[]')
  EXECUTE FUNCTION {schema}.entry_added();

-- Stores a wake for the parent of a job that has ended.
CREATE TRIGGER child_ended AFTER INSERT ON {schema}.finished
  FOR EACH ROW
  WHEN (NEW.parent IS NOT NULL)
  EXECUTE FUNCTION {schema}.child_ended();

-- The jobs of each chain. With these rows, the ID that the application has stored leads to the
-- current job, also when retention has deleted the jobs in between.
CREATE TABLE {schema}.chain_link (
  -- IDs rise along a chain, so the highest one is its current job.
  job_id          bigint      NOT NULL,
  -- The ID that the enqueue has returned.
  first_id        bigint      NOT NULL,
  stored_at       timestamptz NOT NULL,
  -- When a worker deletes the row, if its job is gone.
  check_at        timestamptz NOT NULL,
  -- The job has left descendants that may still run, so a cancel of the chain looks for them.
  has_open_family boolean     NOT NULL DEFAULT false,
  CONSTRAINT chain_link_pkey PRIMARY KEY (job_id)
);

COMMENT ON TABLE {schema}.chain_link IS
  'The jobs that have handed over, and their successors. The highest ID of a chain is its current job.';

-- Finds the current job of a chain.
CREATE INDEX chain_link_order ON {schema}.chain_link (first_id, job_id);

-- For a cancel. With "+ 0", no plan takes `chain_link_order` instead, and reads a whole chain.
CREATE INDEX chain_link_open ON {schema}.chain_link ((first_id + 0))
  WHERE has_open_family;

-- For retention.
CREATE INDEX chain_link_check ON {schema}.chain_link (check_at);

-- The IDs that senders gave to the signals of earlier jobs, so that a webhook that comes again is
-- recognised. While a job takes signals, their IDs are in its journal. They come here when it hands
-- over, completes or is deleted, and stay for 30 days. That needs a once key or a chain, because
-- a signal can't reach another job otherwise.
CREATE TABLE {schema}.kept_signal_id (
  expires_at     timestamptz NOT NULL,
  -- True: the ID also counts for the next job with the key. False: that job may use it again.
  binds_next_job boolean     NOT NULL,
  -- The kind of the once key. Empty: the chain has no key, and its first ID stands for one.
  kind           text        COLLATE "C" NOT NULL,
  -- A hash of the key, the signal's name and its ID. So an erased customer leaves no text here.
  digest         bytea       NOT NULL,
  CONSTRAINT kept_signal_id_pkey PRIMARY KEY (kind, digest)
);

COMMENT ON TABLE {schema}.kept_signal_id IS
  'The IDs of the signals that earlier jobs have had, so that a repeated one is recognised.';

-- For retention.
CREATE INDEX kept_signal_id_age ON {schema}.kept_signal_id (expires_at);

-- Jobs that have died, or were cancelled or deleted, with signals that they have not read. Any
-- program may end a job, but only workers report events. One of the kind does, and deletes the row.
CREATE TABLE {schema}.unread_report (
  job_id  bigint NOT NULL,
  -- How many are unread.
  signals bigint NOT NULL,
  run_no  int    NOT NULL,
  kind    text   COLLATE "C" NOT NULL,
  CONSTRAINT unread_report_pkey PRIMARY KEY (kind, job_id)
);

COMMENT ON TABLE {schema}.unread_report IS
  'Jobs that died, or were cancelled or deleted, with unread signals. A worker reports and deletes them.';
