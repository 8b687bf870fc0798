-- Keys, with which a call that comes twice has its effect once.
--
--   dedup key  merges a task into the pending job that has the same key. It is only a column of
--              `live`. A task that comes during a run becomes a second job.
--   once key   lets repeated calls return the first one's job, for a period or until that job has
--              ended. Signals find a workflow by it. It has a row in `once`.
--
-- An enqueue takes an advisory lock on its key, and then looks for the job.
--
-- `key_mark` keeps searches cheap beside an old snapshot. But these costs grow with the age
-- of that snapshot, because they come from the versions of one row:
--
--   * A row of `once` gets a version with each job that takes the key. The next call that takes the
--     key reads them all, and so does a signal or a cancel by that key. A repeated call does not.
--   * A row of `requeue_marker` gets one with each job of the key that dies, is cancelled or is
--     replaced after a run. The next write of that row reads them all.
--   * A pending job gets one with each merge that rewrites it. Each search for its key reads them
--     all, until the job has ended.

-- Finds the jobs of a dedup key, of which one may run while a newer one waits. A task that
-- coalesces uses a hash of itself as the key. With the time, it steps over the entries of ended
-- jobs that an old snapshot keeps.
CREATE INDEX live_dedup ON {schema}.live (kind, dedup_key, created_at)
  WHERE dedup_key IS NOT NULL;

-- Ends a job that is pending again, if a later one replaces it. Each end of a run sets
-- `failure_count`, and neither a claim nor a renewal does, so those don't pay for the trigger.
CREATE TRIGGER keyed_run_ended AFTER UPDATE OF failure_count ON {schema}.live
  FOR EACH ROW
  WHEN (NEW.dedup_key IS NOT NULL AND OLD.state = 2 AND NEW.state < 2)
  EXECUTE FUNCTION {schema}.keyed_run_ended();

-- The marks of dedup keys whose searches have read many entries, as they do beside an old snapshot.
-- functions/enqueue/key_marks.sql explains them. Workers delete one after a day.
CREATE TABLE {schema}.key_mark (
  -- The transaction that has stored it. It grows, so a scan from the end finds the current mark.
  xid        bigint         NOT NULL,
  -- When that transaction began.
  at         timestamptz    NOT NULL,
  -- A hash of the kind and the key.
  digest     bytea          NOT NULL,
  -- When its unfinished jobs can have been created.
  times      tstzmultirange NOT NULL,
  -- The earlier transactions that were open, and the earliest time that each may have written.
  open_xids  bigint[]       NOT NULL,
  open_since timestamptz[]  NOT NULL,
  CONSTRAINT key_mark_pkey PRIMARY KEY (digest, xid)
) WITH (vacuum_truncate = off);

COMMENT ON TABLE {schema}.key_mark IS
  'Where the unfinished jobs of a busy dedup key are in its index. Deleting a row is safe.';

-- For retention.
CREATE INDEX key_mark_age ON {schema}.key_mark (at);

-- The jobs with a dedup key that were older than half a second when they were written.
CREATE TABLE {schema}.late_dedup (
  -- The writer's transaction.
  xid        bigint      NOT NULL,
  job_id     bigint      NOT NULL,
  created_at timestamptz NOT NULL,
  -- Workers delete the row then, unless its job is unfinished.
  check_at   timestamptz NOT NULL,
  -- As in `key_mark`.
  digest     bytea       NOT NULL,
  CONSTRAINT late_dedup_pkey PRIMARY KEY (digest, xid, job_id, created_at)
) WITH (vacuum_truncate = off);

COMMENT ON TABLE {schema}.late_dedup IS
  'Jobs that the mark of their dedup key may lack. Triggers add the rows. Never change it.';

-- For retention.
CREATE INDEX late_dedup_check ON {schema}.late_dedup (check_at);

CREATE TRIGGER late_dedup_added AFTER INSERT ON {schema}.live
  FOR EACH ROW
  WHEN (NEW.dedup_key IS NOT NULL AND NEW.created_at < clock_timestamp() - interval '0.5 s')
  EXECUTE FUNCTION {schema}.note_late_dedup();

-- An update by hand, or a merge that makes a job a microsecond older.
CREATE TRIGGER late_dedup_moved AFTER UPDATE OF kind, dedup_key, created_at ON {schema}.live
  FOR EACH ROW
  WHEN (NEW.dedup_key IS NOT NULL AND (NEW.kind, NEW.dedup_key, NEW.created_at)
    IS DISTINCT FROM (OLD.kind, OLD.dedup_key, OLD.created_at))
  EXECUTE FUNCTION {schema}.note_late_dedup();

-- Once keys. A row may outlast its job, and the end of a job writes nothing here.
CREATE TABLE {schema}.once (
  kind       text        COLLATE "C" NOT NULL,
  key        text        COLLATE "C" NOT NULL,
  job_id     bigint      NOT NULL,
  -- Workers delete the row then, unless its job is unfinished or may still be retried. In that
  -- case they set `is_over`, and move this time to their next check.
  expires_at timestamptz NOT NULL,
  -- True: the period is over. The row stays only so that signals find its job.
  is_over    boolean,
  -- The lane of the job, because its erasure may come when the job is gone.
  lane       text        COLLATE "C",
  -- Earlier jobs with the key that had not completed when it was taken, for a cancel by key.
  former_jobs bigint[],
  CONSTRAINT once_pkey PRIMARY KEY (kind, key)
);

COMMENT ON TABLE {schema}.once IS
  'Jobs that stand for repeated calls until expires_at, even after their end. Deleting a row lets the next call enqueue again.';

-- For retention.
CREATE INDEX once_age ON {schema}.once (expires_at);

-- The keys of a job, for the view `jobs`, for its successor and for its erasure.
CREATE INDEX once_job ON {schema}.once (job_id);

-- An enqueue locks the pending job of its key until it commits, and claims skip locked rows. So a
-- key that all requests share could keep its job from ever starting. A claim that finds the job
-- locked notes it here, and later enqueues pass over it. Workers delete the row after its start.
CREATE TABLE {schema}.wanted_job (
  job_id bigint NOT NULL,
  -- The transaction of the claim, so that no two claims wait for each other.
  xid    bigint NOT NULL,
  -- The row counts while the job has this `run_count`.
  run_no int    NOT NULL,
  CONSTRAINT wanted_job_pkey PRIMARY KEY (job_id, xid)
);

COMMENT ON TABLE {schema}.wanted_job IS
  'Pending jobs that a worker could not claim, because an enqueue held them. They take no further task.';

-- Signals and enqueues that overlap could keep a row or a key locked for ever. Whoever needs it
-- says so here, and they wait for a moment. functions/giving_way.sql writes the rows.
CREATE TABLE {schema}.wanted_lock (
  -- The row counts until then. It comes first in the key, so that readers skip all old rows.
  until     timestamptz NOT NULL,
  -- A hash of the job or the key.
  lock_id   bigint      NOT NULL,
  -- The time and the transaction of the first miss, if there were several in a row.
  since     timestamptz NOT NULL,
  since_xid bigint      NOT NULL,
  CONSTRAINT wanted_lock_pkey PRIMARY KEY (until, lock_id)
);

COMMENT ON TABLE {schema}.wanted_lock IS
  'Rows and keys that a worker or a queue could not lock. Signals and enqueues give way.';

-- The newest task of each dedup key that has a dead or cancelled job. In a kind that replaces, only
-- that task may be retried. The history has no index by key, and the newer job may be deleted, so a
-- retry learns here that an older job has to stay. Workers delete a row two years after its task.
CREATE TABLE {schema}.requeue_marker (
  job_id    bigint      NOT NULL,
  -- When the job was enqueued, or a task was last merged into it.
  task_at   timestamptz NOT NULL,
  kind      text        COLLATE "C" NOT NULL,
  dedup_key text        COLLATE "C" NOT NULL,
  -- The lane of the job, because its erasure may come when the job is gone.
  lane      text        COLLATE "C",
  CONSTRAINT requeue_marker_pkey PRIMARY KEY (kind, dedup_key)
);

COMMENT ON TABLE {schema}.requeue_marker IS
  'The newest job of each dedup key that a bulk requeue has brought back. No older one follows it.';

-- For retention.
CREATE INDEX requeue_marker_age ON {schema}.requeue_marker (task_at);

-- For the erasure of a job.
CREATE INDEX requeue_marker_job ON {schema}.requeue_marker (job_id);

-- The forms that the dashboard has got, so that a reload or a double click enqueues no second job.
CREATE TABLE {schema}.form_token (
  -- A week after its use. Workers delete the row then.
  expires_at  timestamptz NOT NULL,
  token       text        COLLATE "C" NOT NULL,
  -- The outcome of the form, or how far a change that works in parts has come.
  progress    text,
  -- A random number of the thread that works on it, and the end of that thread's lease.
  holder      bigint,
  held_until  timestamptz,
  -- A user has asked that thread to stop.
  is_stopping boolean     NOT NULL DEFAULT false,
  CONSTRAINT form_token_pkey PRIMARY KEY (token)
);

COMMENT ON TABLE {schema}.form_token IS
  'The forms that the dashboard has got, so that none has its effect twice.';

-- For retention.
CREATE INDEX form_token_age ON {schema}.form_token (expires_at);
