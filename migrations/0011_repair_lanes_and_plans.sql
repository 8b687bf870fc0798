-- Safe before the new code. Workers of version 10 store their limits as before, but can't remove those that a newer worker holds.

ALTER TABLE {schema}.limits ADD COLUMN held_until timestamptz;
COMMENT ON COLUMN {schema}.limits.held_until IS
  'Workers that declare these limits renew this time. Until then a DELETE leaves the row alone. NULL: none holds it';

-- lane_functions.sql replaces it.
CREATE FUNCTION {schema}.keep_held_limits() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN OLD; END';
CREATE TRIGGER keep_held_limits BEFORE DELETE ON {schema}.limits
  FOR EACH ROW EXECUTE FUNCTION {schema}.keep_held_limits();
