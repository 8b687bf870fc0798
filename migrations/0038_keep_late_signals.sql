-- Safe before the new code. Older workers pass over a signal that comes after a timeout, and leave the new column empty.

ALTER TABLE {schema}.output ADD kind text COLLATE "C";
COMMENT ON COLUMN {schema}.output.kind IS 'In the head row: the kind of the job, because output may outlast its job';

DROP FUNCTION IF EXISTS {schema}.signal_timeout(bigint, text);
DROP FUNCTION IF EXISTS {schema}.signal_timeout_on_node(bigint, text);
