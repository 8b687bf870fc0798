-- Safe before the new code. It changes no table, only the functions in lanes/.

DROP FUNCTION IF EXISTS {schema}.overdue_in_lane(text[], text, timestamptz, timestamptz);
