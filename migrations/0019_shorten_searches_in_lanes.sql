-- Safe before the new code. Only the functions in lanes/ use the column.

ALTER TABLE {schema}.turn ADD COLUMN next_by timestamptz;
COMMENT ON COLUMN {schema}.turn.next_by IS 'A guess at the latest created_at of its second job. A good one shortens the search for it';
