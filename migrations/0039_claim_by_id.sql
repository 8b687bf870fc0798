-- Safe before the new code. Older workers relay and claim as before.

ALTER TABLE {schema}.relay ADD commits int NOT NULL DEFAULT 0;
COMMENT ON COLUMN {schema}.relay.commits IS 'The transactions that have used the outbox since this row was stored, up to the number that keeps it open';
