-- How workers hear of new jobs.
--
-- An enqueue usually sends a NOTIFY. But that holds one lock of the whole server until its commit
-- is on disk, so such commits share no flush. While they are frequent, workers declare their kinds
-- busy, and claim them without being told (functions/enqueue/busy_kinds.sql).
--
-- A notification only makes a job start sooner. Workers find each job at their next poll without it.

-- One row at most. Workers replace it, and its key lets enqueues pass the versions that an old
-- snapshot keeps.
CREATE TABLE {schema}.busy_kinds (
  written_at timestamptz   NOT NULL,
  -- The kinds that may have silent enqueues which are not committed yet.
  kinds      text[]        COLLATE "C" NOT NULL,
  -- For each of them, the time until which new enqueues are silent.
  until      timestamptz[] NOT NULL,
  CONSTRAINT busy_kinds_pkey PRIMARY KEY (written_at)
) WITH (vacuum_truncate = false);

COMMENT ON TABLE {schema}.busy_kinds IS
  'One row: the kinds whose enqueues send no notification, because workers look for them anyway';

-- Only Citus uses this table and the next: a session from another server can't notify, and stores
-- its notifications here (functions/citus/outbox.sql). Workers delete a row as they read it.
CREATE TABLE {schema}.outbox (
  -- The transaction of the enqueue, and the number of the row within it.
  xid  bigint NOT NULL,
  nth  int    NOT NULL,
  -- Only the programs of schema 51 use it.
  job  bigint,
  -- The text of the notification.
  news text   NOT NULL,
  CONSTRAINT outbox_pkey PRIMARY KEY (xid, nth)
) WITH (vacuum_truncate = false);

COMMENT ON TABLE {schema}.outbox IS
  'Notifications that a worker sends for the transactions that have stored them';

-- The state of the outbox, in one row at most. Enqueues read it, and only workers write it.
CREATE TABLE {schema}.relay (
  -- When a worker has stored this row. Sessions use the outbox for a minute from then.
  open_until timestamptz NOT NULL,
  -- The rows of earlier transactions have been read, apart from those of `open_xids`.
  next_xid   bigint      NOT NULL,
  -- True: the outbox is closed, and each transaction that has used it has ended.
  is_over    boolean     NOT NULL,
  -- The transactions that had not ended at the last reading.
  open_xids  bigint[]    NOT NULL,
  -- Only the programs of schema 51 use it.
  commits    int         NOT NULL DEFAULT 0,
  CONSTRAINT relay_pkey PRIMARY KEY (open_until)
) WITH (vacuum_truncate = false);

COMMENT ON TABLE {schema}.relay IS
  'One row: until when transactions may use the outbox, and which of them may still have rows there';
