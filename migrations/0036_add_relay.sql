-- Safe before the new code. Only functions use these tables, with the privileges of their owner.

CREATE TABLE {schema}.outbox (
  xid  bigint NOT NULL,
  nth  int NOT NULL,
  job  bigint,
  news text NOT NULL,
  PRIMARY KEY (xid, nth)
) WITH (vacuum_truncate = false);
COMMENT ON TABLE {schema}.outbox IS 'Notifications that a worker sends for the transactions that have stored them';

CREATE TABLE {schema}.relay (
  open_until timestamptz PRIMARY KEY,
  next_xid   bigint NOT NULL,
  is_over    boolean NOT NULL,
  open_xids  bigint[] NOT NULL
) WITH (vacuum_truncate = false);
COMMENT ON TABLE {schema}.relay IS 'One row: until when transactions may use the outbox, and which of them may still have rows there';
