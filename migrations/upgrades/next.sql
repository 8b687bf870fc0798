-- The upgrade of the next release begins with these statements. They drop what the last upgrade has
-- left in the database for the programs of schema 51. A new schema has none of it.
--
-- src/schema/leftovers.rs reads this file, so that the doctor takes nothing here for a foreign
-- object. So write the types of parameters as src/schema/inventory.txt does.

-- A call that has waited for the upgrade goes on with its old body, which may call these.
DROP FUNCTION IF EXISTS
  {schema}.awaits_new_workers(text),
  {schema}.awaits_new_workers_on_node(text),
  {schema}.insert_next_jobs(json),
  {schema}.insert_next_jobs_on_node(json),
  {schema}.would_waste_start(text, text[]),
  {schema}.would_waste_start_on_node(text, text[]);

-- Their claim through lanes.
DROP FUNCTION IF EXISTS
  {schema}.accept_offers(
    {schema}.claim_request, {schema}.claim_offer[], boolean, {schema}.held_kind[]),
  {schema}.accept_offers_on_node(
    {schema}.claim_request, {schema}.claim_offer[], boolean, {schema}.held_kind[]),
  {schema}.capacity_of_lane(text[], text, timestamp with time zone),
  {schema}.capacity_of_lane_on_node(text[], text, timestamp with time zone),
  {schema}.changed_lanes({schema}.mark, text[]),
  {schema}.changed_lanes_on_node({schema}.mark, text[]),
  {schema}.changes_that_matter({schema}.held_lane[]),
  {schema}.changes_that_matter_on_node({schema}.held_lane[]),
  {schema}.choose_by_turns(
    {schema}.claim_request, {schema}.claim_favour, {schema}.held_lane[], {schema}.claim_cursor),
  {schema}.choose_by_turns_on_node(
    {schema}.claim_request, {schema}.claim_favour, {schema}.held_lane[], {schema}.claim_cursor),
  {schema}.claim_by_turns(
    text, double precision[], {schema}.claim_request, text, boolean, text[], text[],
    double precision, {schema}.claim_favour, boolean),
  {schema}.claim_by_turns_on_node(
    text, double precision[], {schema}.claim_request, text, boolean, text[], text[],
    double precision, {schema}.claim_favour, boolean),
  {schema}.drop_run_list(text),
  {schema}.drop_run_list_on_node(text),
  {schema}.due_turns(text, smallint, timestamp with time zone, timestamp with time zone),
  {schema}.due_turns_on_node(text, smallint, timestamp with time zone, timestamp with time zone),
  {schema}.find_old_lanes(
    {schema}.claim_cursor, {schema}.claim_queue[], integer, timestamp with time zone),
  {schema}.find_old_lanes_on_node(
    {schema}.claim_cursor, {schema}.claim_queue[], integer, timestamp with time zone),
  {schema}.fits(integer, bigint[], bigint),
  {schema}.fits_on_node(integer, bigint[], bigint),
  {schema}.has_changes({schema}.claim_queue[], txid_snapshot),
  {schema}.has_changes_on_node({schema}.claim_queue[], txid_snapshot),
  {schema}.has_limit_in_all(text[]),
  {schema}.has_limit_in_all_on_node(text[]),
  {schema}.has_room_to_spare(text, text, timestamp with time zone, integer),
  {schema}.has_room_to_spare_on_node(text, text, timestamp with time zone, integer),
  {schema}.hold_kind(text[], boolean, timestamp with time zone, boolean),
  {schema}.hold_kind_on_node(text[], boolean, timestamp with time zone, boolean),
  {schema}.jobs_of_turn(
    text, smallint, text, timestamp with time zone, bigint[], timestamp with time zone[]),
  {schema}.jobs_of_turn_on_node(
    text, smallint, text, timestamp with time zone, bigint[], timestamp with time zone[]),
  {schema}.join_turns(
    {schema}.claim_queue, {schema}.held_lane[], integer, timestamp with time zone),
  {schema}.join_turns_on_node(
    {schema}.claim_queue, {schema}.held_lane[], integer, timestamp with time zone),
  {schema}.list_runs(text, bigint[]),
  {schema}.list_runs_on_node(text, bigint[]),
  {schema}.look_ahead(
    {schema}.claim_request, {schema}.claim_queue[], integer[], {schema}.held_kind[],
    {schema}.claim_offer[], timestamp with time zone),
  {schema}.look_ahead_on_node(
    {schema}.claim_request, {schema}.claim_queue[], integer[], {schema}.held_kind[],
    {schema}.claim_offer[], timestamp with time zone),
  {schema}.lowest_id(timestamp with time zone, bigint),
  {schema}.lowest_id_on_node(timestamp with time zone, bigint),
  {schema}.may_go_on(
    {schema}.claim_request, {schema}.lane_backlog, double precision, timestamp with time zone),
  {schema}.may_go_on_on_node(
    {schema}.claim_request, {schema}.lane_backlog, double precision, timestamp with time zone),
  {schema}.next_after_promotion(text[], text, boolean, timestamp with time zone),
  {schema}.next_after_promotion_on_node(text[], text, boolean, timestamp with time zone),
  {schema}.offer_jobs(
    {schema}.claim_request, {schema}.claim_favour, {schema}.lane_visit[], integer[],
    timestamp with time zone[], timestamp with time zone),
  {schema}.offer_jobs_on_node(
    {schema}.claim_request, {schema}.claim_favour, {schema}.lane_visit[], integer[],
    timestamp with time zone[], timestamp with time zone),
  {schema}.only_queue({schema}.claim_queue[]),
  {schema}.only_queue_on_node({schema}.claim_queue[]),
  {schema}.open_queues(
    {schema}.claim_request, {schema}.claim_favour, {schema}.claim_queue[], {schema}.claim_cursor,
    timestamp with time zone, integer[], {schema}.held_lane[]),
  {schema}.open_queues_on_node(
    {schema}.claim_request, {schema}.claim_favour, {schema}.claim_queue[], {schema}.claim_cursor,
    timestamp with time zone, integer[], {schema}.held_lane[]),
  {schema}.pay_rates(
    {schema}.claim_offer[], {schema}.lane_visit[], {schema}.held_kind[], timestamp with time zone),
  {schema}.pay_rates_on_node(
    {schema}.claim_offer[], {schema}.lane_visit[], {schema}.held_kind[], timestamp with time zone),
  {schema}.propose_jobs({schema}.claim_request, {schema}.claim_cursor),
  {schema}.propose_jobs_on_node({schema}.claim_request, {schema}.claim_cursor),
  {schema}.rank_queues(
    {schema}.claim_favour, {schema}.claim_queue[], {schema}.claim_cursor,
    timestamp with time zone),
  {schema}.rank_queues_on_node(
    {schema}.claim_favour, {schema}.claim_queue[], {schema}.claim_cursor,
    timestamp with time zone),
  {schema}.rate_in_claim(text, {schema}.rate),
  {schema}.rate_in_claim_on_node(text, {schema}.rate),
  {schema}.recall_future_turns({schema}.claim_queue[], timestamp with time zone),
  {schema}.recall_future_turns_on_node({schema}.claim_queue[], timestamp with time zone),
  {schema}.recall_passed_lanes({schema}.claim_request),
  {schema}.recall_passed_lanes_on_node({schema}.claim_request),
  {schema}.room_in_lane(text[], text, timestamp with time zone),
  {schema}.room_in_lane_on_node(text[], text, timestamp with time zone),
  {schema}.room_under_names(
    text[], {schema}.limits, timestamp with time zone, timestamp with time zone),
  {schema}.room_under_names_on_node(
    text[], {schema}.limits, timestamp with time zone, timestamp with time zone),
  {schema}.run_list_of(text),
  {schema}.run_list_of_on_node(text),
  {schema}.runs_of_kind(text, integer),
  {schema}.runs_of_kind_on_node(text, integer),
  {schema}.serve_laneless({schema}.claim_request, {schema}.claim_queue),
  {schema}.serve_laneless_on_node({schema}.claim_request, {schema}.claim_queue),
  {schema}.serve_lanes(
    {schema}.claim_request, {schema}.claim_favour, {schema}.lane_visit[], integer[],
    timestamp with time zone[], boolean, {schema}.held_kind[], {schema}.claim_cursor),
  {schema}.serve_lanes_on_node(
    {schema}.claim_request, {schema}.claim_favour, {schema}.lane_visit[], integer[],
    timestamp with time zone[], boolean, {schema}.held_kind[], {schema}.claim_cursor),
  {schema}.serve_round(
    {schema}.claim_request, {schema}.lane_backlog, {schema}.held_lane[], integer,
    timestamp with time zone),
  {schema}.serve_round_on_node(
    {schema}.claim_request, {schema}.lane_backlog, {schema}.held_lane[], integer,
    timestamp with time zone),
  {schema}.serve_short_round(
    {schema}.claim_request, {schema}.claim_queue, integer, timestamp with time zone,
    timestamp with time zone),
  {schema}.serve_short_round_on_node(
    {schema}.claim_request, {schema}.claim_queue, integer, timestamp with time zone,
    timestamp with time zone),
  {schema}.store_turns(
    {schema}.lane_visit[], bigint[], bigint[], integer[], integer[], integer[],
    timestamp with time zone),
  {schema}.store_turns_on_node(
    {schema}.lane_visit[], bigint[], bigint[], integer[], integer[], integer[],
    timestamp with time zone),
  {schema}.survey_queues({schema}.claim_request, timestamp with time zone),
  {schema}.survey_queues_on_node({schema}.claim_request, timestamp with time zone),
  {schema}.take_all_changes({schema}.mark, {schema}.claim_queue[], {schema}.held_lane[]),
  {schema}.take_all_changes_on_node({schema}.mark, {schema}.claim_queue[], {schema}.held_lane[]),
  {schema}.take_changes({schema}.mark, {schema}.claim_queue, integer),
  {schema}.take_changes_on_node({schema}.mark, {schema}.claim_queue, integer),
  {schema}.take_lanes_with_kept_places(
    {schema}.claim_request, {schema}.claim_queue[], timestamp with time zone),
  {schema}.take_lanes_with_kept_places_on_node(
    {schema}.claim_request, {schema}.claim_queue[], timestamp with time zone),
  {schema}.take_turns({schema}.claim_queue, integer, timestamp with time zone),
  {schema}.take_turns_on_node({schema}.claim_queue, integer, timestamp with time zone),
  {schema}.take_vacated_beside({schema}.lane_backlog, text[], text[]),
  {schema}.take_vacated_beside_on_node({schema}.lane_backlog, text[], text[]),
  {schema}.times_to_read(text, timestamp with time zone, text, integer),
  {schema}.times_to_read_on_node(text, timestamp with time zone, text, integer),
  {schema}.turns_of_lanes({schema}.held_lane[]),
  {schema}.turns_of_lanes_on_node({schema}.held_lane[]),
  {schema}.unlocked_visit(
    {schema}.claim_queue, text, timestamp with time zone, timestamp with time zone, bigint),
  {schema}.unlocked_visit_on_node(
    {schema}.claim_queue, text, timestamp with time zone, timestamp with time zone, bigint),
  {schema}.urgency({schema}.claim_favour, smallint, timestamp with time zone),
  {schema}.urgency_on_node({schema}.claim_favour, smallint, timestamp with time zone),
  {schema}.visit_lanes({schema}.held_lane[], text[], timestamp with time zone),
  {schema}.visit_lanes_on_node({schema}.held_lane[], text[], timestamp with time zone),
  {schema}.waiting_kinds({schema}.claim_request, text),
  {schema}.waiting_kinds_on_node({schema}.claim_request, text),
  {schema}.was_lost(bigint),
  {schema}.was_lost_on_node(bigint);
DROP TYPE IF EXISTS
  {schema}.claim_cursor, {schema}.claim_favour, {schema}.claim_offer, {schema}.claim_queue,
  {schema}.claim_request, {schema}.claim_row, {schema}.lane_backlog, {schema}.lane_visit;

-- Their plain claim, their claim by ID, their linger and their outbox.
DROP FUNCTION IF EXISTS
  {schema}.announce_ids(text, bigint[]),
  {schema}.announce_ids_on_node(text, bigint[]),
  {schema}.announce_wanted({schema}.new_task),
  {schema}.announce_wanted_on_node({schema}.new_task),
  {schema}.check_lane({schema}.named_job, bigint[], boolean, timestamp with time zone, boolean),
  {schema}.check_lane_on_node(
    {schema}.named_job, bigint[], boolean, timestamp with time zone, boolean),
  {schema}.choose_named(bigint[], text[], integer[], integer, bigint[], text[], boolean),
  {schema}.choose_named_on_node(bigint[], text[], integer[], integer, bigint[], text[], boolean),
  {schema}.claim_named(
    text, double precision[], text[], integer[], integer, bigint[], bigint[], boolean, text[],
    bigint[]),
  {schema}.claim_named_on_node(
    text, double precision[], text[], integer[], integer, bigint[], bigint[], boolean, text[],
    bigint[]),
  {schema}.count_named(bigint[], text[], {schema}.held_kind[]),
  {schema}.count_named_on_node(bigint[], text[], {schema}.held_kind[]),
  {schema}.enter_lane({schema}.named_job, {schema}.named_job[], boolean, boolean),
  {schema}.enter_lane_on_node({schema}.named_job, {schema}.named_job[], boolean, boolean),
  {schema}.gaps_between_starts(text[]),
  {schema}.gaps_between_starts_on_node(text[]),
  {schema}.has_lingered_in_shared_lane(text[], integer, double precision, bigint[]),
  {schema}.has_lingered_in_shared_lane_on_node(text[], integer, double precision, bigint[]),
  {schema}.hash_of_rules(text[], boolean),
  {schema}.hash_of_rules_on_node(text[], boolean),
  {schema}.insert_jobs(
    text, boolean, text[], smallint[], json[], text[], double precision[],
    timestamp with time zone[], text[], double precision[], text[]),
  {schema}.insert_jobs_on_node(
    text, boolean, text[], smallint[], json[], text[], double precision[],
    timestamp with time zone[], text[], double precision[], text[]),
  {schema}.is_first_in_lane({schema}.mark, {schema}.named_job, bigint[]),
  {schema}.is_first_in_lane_on_node({schema}.mark, {schema}.named_job, bigint[]),
  {schema}.is_next_in_order(
    {schema}.mark, {schema}.named_job, boolean, timestamp with time zone, timestamp with time zone),
  {schema}.is_next_in_order_on_node(
    {schema}.mark, {schema}.named_job, boolean, timestamp with time zone, timestamp with time zone),
  {schema}.kinds_with_work_in_lanes({schema}.mark, text[]),
  {schema}.kinds_with_work_in_lanes_on_node({schema}.mark, text[]),
  {schema}.lane_entries_read(),
  {schema}.lane_entries_read_on_node(),
  {schema}.lock_named({schema}.named_job),
  {schema}.lock_named_on_node({schema}.named_job),
  {schema}.named_jobs(bigint[], text[]),
  {schema}.named_jobs_on_node(bigint[], text[]),
  {schema}.next_batch(text[], integer, double precision, bigint[]),
  {schema}.next_batch_on_node(text[], integer, double precision, bigint[]),
  {schema}.next_in_order({schema}.mark, text[], text, boolean, timestamp with time zone),
  {schema}.next_in_order_on_node({schema}.mark, text[], text, boolean, timestamp with time zone),
  {schema}.outbox_key(text),
  {schema}.outbox_key_on_node(text),
  {schema}.relay_notifications(boolean),
  {schema}.relay_notifications_on_node(boolean),
  {schema}.room_for_named({schema}.named_job, boolean),
  {schema}.room_for_named_on_node({schema}.named_job, boolean),
  {schema}.send_notifications(bigint[], text[], bigint[]),
  {schema}.send_notifications_on_node(bigint[], text[], bigint[]),
  {schema}.start_in_lanes({schema}.named_job[], {schema}.rate[], tid[], timestamp with time zone),
  {schema}.start_in_lanes_on_node(
    {schema}.named_job[], {schema}.rate[], tid[], timestamp with time zone),
  {schema}.store_bound({schema}.named_job, timestamp with time zone, bigint),
  {schema}.store_bound_on_node({schema}.named_job, timestamp with time zone, bigint),
  {schema}.take_notifications(boolean),
  {schema}.take_notifications_on_node(boolean),
  {schema}.take_notifications_at_home(boolean),
  {schema}.take_notifications_at_home_on_node(boolean),
  {schema}.turn_of(text, text, smallint),
  {schema}.turn_of_on_node(text, text, smallint),
  {schema}.turns_in_lane(text, text),
  {schema}.turns_in_lane_on_node(text, text);
DROP TYPE IF EXISTS {schema}.named_job;

-- A column stays if something of the user's depends on it, such as a view with SELECT *.
DO LANGUAGE plpgsql $venturi_columns$
DECLARE
  home    CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  command text;
BEGIN
  FOR command IN
    SELECT pg_catalog.format('ALTER TABLE %s DROP COLUMN %I', own.oid::regclass, unused.column_name)
    FROM (VALUES
      ('schedule', 'confirmed_at'),
      ('turn', 'job_ages'),
      ('turn', 'next_by'),
      ('turn', 'rules_hash'),
      ('turn', 'running_since')) unused (table_name, column_name)
    JOIN pg_catalog.pg_class own
      ON own.relnamespace = home AND own.relname = unused.table_name
    JOIN pg_catalog.pg_attribute field
      ON field.attrelid = own.oid AND field.attname = unused.column_name
    WHERE NOT EXISTS (
      SELECT FROM pg_catalog.pg_depend need
      WHERE need.refclassid = 'pg_catalog.pg_class'::regclass
        AND need.refobjid = own.oid
        AND need.refobjsubid = field.attnum
        AND need.classid <> 'pg_catalog.pg_attrdef'::regclass)
  LOOP
    EXECUTE command;
  END LOOP;
END
$venturi_columns$;
