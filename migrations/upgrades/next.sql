-- The upgrade of the next release begins with these statements. They drop what the last upgrade has
-- left in the database for the programs of schema 50. A new schema has none of it.
--
-- src/schema/leftovers.rs reads this file, so that the doctor takes nothing here for a foreign
-- object. So write the types of parameters as src/schema/inventory.txt does.

DROP TRIGGER IF EXISTS schedule_50 ON {schema}.schedule;
DROP FUNCTION IF EXISTS {schema}.schedule_50();
DROP INDEX IF EXISTS {schema}.schedule_due_50;
DROP INDEX IF EXISTS {schema}.live_astray;

-- Their statements lead to these.
DROP FUNCTION IF EXISTS
  {schema}.complete_jobs(text, bigint[], integer[], text, json[], double precision),
  {schema}.complete_jobs_on_node(text, bigint[], integer[], text, json[], double precision),
  {schema}.store_step_inside(text, bigint, integer, text, json, timestamp with time zone),
  {schema}.store_step_inside_on_node(text, bigint, integer, text, json, timestamp with time zone),
  {schema}.payload_within_budget(bigint),
  {schema}.payload_within_budget_on_node(bigint),
  {schema}.has_form_token_in_once(text),
  {schema}.has_form_token_in_once_on_node(text),
  {schema}.requeue_marker_in_once(text, text),
  {schema}.requeue_marker_in_once_on_node(text, text),
  {schema}.is_once_key(text),
  {schema}.is_once_key_on_node(text),
  {schema}.relay_news(bigint, boolean),
  {schema}.relay_news_on_node(bigint, boolean),
  {schema}.send_news(bigint[], text[], bigint[]),
  {schema}.send_news_on_node(bigint[], text[], bigint[]),
  {schema}.take_news(boolean),
  {schema}.take_news_on_node(boolean),
  {schema}.take_news_at_home(boolean),
  {schema}.take_news_at_home_on_node(boolean);

-- A call that has waited for the upgrade goes on with its old body. It may be in one of these, or
-- call it.
DROP FUNCTION IF EXISTS
  {schema}.check_lane({schema}.named_job, bigint[], bigint, timestamp with time zone),
  {schema}.check_lane_on_node({schema}.named_job, bigint[], bigint, timestamp with time zone),
  {schema}.enter_lane({schema}.named_job, {schema}.named_job[], bigint),
  {schema}.enter_lane_on_node({schema}.named_job, {schema}.named_job[], bigint),
  {schema}.insert_task({schema}.new_task, timestamp with time zone),
  {schema}.insert_task_on_node({schema}.new_task, timestamp with time zone),
  {schema}.take_all_changes({schema}.claim_queue[], integer[], {schema}.held_lane[]),
  {schema}.take_all_changes_on_node({schema}.claim_queue[], integer[], {schema}.held_lane[]),
  {schema}.passed_over(text, text, bigint[], boolean, boolean),
  {schema}.passed_over_on_node(text, text, bigint[], boolean, boolean),
  {schema}.send_signal(bigint, text[], text, text, json, boolean),
  {schema}.send_signal_on_node(bigint, text[], text, text, json, boolean),
  {schema}.signal_id_in_once(text, text, text),
  {schema}.signal_id_in_once_on_node(text, text, text),
  {schema}.signal_id_key(text, text),
  {schema}.signal_id_key_on_node(text, text),
  {schema}.successor_key(bigint),
  {schema}.successor_key_on_node(bigint);

-- A column stays if something of the user's depends on it, such as a view with SELECT *.
DO LANGUAGE plpgsql $venturi_columns$
DECLARE
  home    CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  command text;
BEGIN
  FOR command IN
    SELECT pg_catalog.format('ALTER TABLE %s DROP COLUMN %I', own.oid::regclass, unused.column_name)
    FROM (VALUES
      ('kind_state', 'laneless_at'),
      ('kind_state', 'laneless_job'),
      ('kind_state', 'next_lane'),
      ('lane', 'debt'),
      ('lane', 'memory'),
      ('lane', 'starts'),
      ('lane', 'times'),
      ('schedule', 'conflict_at'),
      ('schedule', 'resume_at')) unused (table_name, column_name)
    JOIN pg_catalog.pg_class own
      ON own.relnamespace = home AND own.relname = unused.table_name
    JOIN pg_catalog.pg_attribute field
      ON field.attrelid = own.oid AND field.attname = unused.column_name
    WHERE NOT EXISTS (
      SELECT FROM pg_catalog.pg_depend need
      WHERE need.refclassid = 'pg_catalog.pg_class'::regclass
        AND need.refobjid = own.oid
        AND need.refobjsubid = field.attnum)
  LOOP
    EXECUTE command;
  END LOOP;
END
$venturi_columns$;
