-- Checks for the functions that have the privileges of their owner. Any role that may use the schema may be able to call those.

-- True if the session's role may insert into this table. In a function with the privileges of its owner, `current_user` is the owner.
CREATE OR REPLACE FUNCTION {schema}.session_may_insert(table_name text) RETURNS boolean
LANGUAGE sql STABLE
AS $venturi_session_may_insert$
  SELECT has_table_privilege(coalesce(nullif(current_setting('role'), 'none')::name, session_user), table_name, 'INSERT')
$venturi_session_may_insert$;

-- Fails a trigger with the privileges of its owner that some role has attached to a table of its own.
CREATE OR REPLACE FUNCTION {schema}.refuse_foreign_table() RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_refuse_foreign_table$
BEGIN
  RAISE EXCEPTION 'venturi: this trigger is only for the tables of its own schema' USING ERRCODE = '42501';
END
$venturi_refuse_foreign_table$;
