-- How workers hear of new jobs.
--
-- An enqueue usually sends a NOTIFY with the IDs of its jobs. But NOTIFY holds one lock of the whole
-- server until its commit is on disk, so such commits share no flush. While they are frequent, a
-- worker opens the outbox. Transactions then store their notifications, and workers fetch them.
--
-- A notification only makes a job start sooner. Workers find each job at their next poll without it.

-- The stored notifications. Workers delete a row as they read it.
CREATE TABLE {schema}.outbox (
  -- The transaction of the enqueue, and the number of the row within it.
  xid  bigint NOT NULL,
  nth  int    NOT NULL,
  -- The new job. NULL: workers have to search its kind.
  job  bigint,
  -- The text of the notification.
  news text   NOT NULL,
  CONSTRAINT outbox_pkey PRIMARY KEY (xid, nth)
) WITH (vacuum_truncate = false);

COMMENT ON TABLE {schema}.outbox IS
  'Notifications that a worker sends for the transactions that have stored them';

-- The state of the outbox, in one row at most. Enqueues read it, and only workers write it.
CREATE TABLE {schema}.relay (
  -- Transactions may use the outbox until then. A worker opens it for a second at a time.
  open_until timestamptz NOT NULL,
  -- The rows of earlier transactions have been read, apart from those of `open_xids`.
  next_xid   bigint      NOT NULL,
  -- True: the outbox is closed, and each transaction that has used it has ended.
  is_over    boolean     NOT NULL,
  -- The transactions that had not ended at the last reading.
  open_xids  bigint[]    NOT NULL,
  -- How many transactions have used the outbox since this row was stored. Enough keep it open.
  commits    int         NOT NULL DEFAULT 0,
  CONSTRAINT relay_pkey PRIMARY KEY (open_until)
) WITH (vacuum_truncate = false);

COMMENT ON TABLE {schema}.relay IS
  'One row: until when transactions may use the outbox, and which of them may still have rows there';
