-- Safe before the new code. Only the functions in lanes/ use the column and the type.

ALTER TABLE {schema}.turn ADD COLUMN rules_hash bigint;
COMMENT ON COLUMN {schema}.turn.rules_hash IS 'Of the names and the order for which running_since holds. NULL: one name, and no order';
ALTER TYPE {schema}.lane_visit ADD ATTRIBUTE rules_hash bigint;

DROP FUNCTION IF EXISTS {schema}.overdue_in_lane(text[], text, timestamptz, timestamptz);
DROP FUNCTION IF EXISTS {schema}.overdue_in_lane_on_node(text[], text, timestamptz, timestamptz);
DROP FUNCTION IF EXISTS {schema}.turns_of_lanes({schema}.held_lane[]);
DROP FUNCTION IF EXISTS {schema}.turns_of_lanes_on_node({schema}.held_lane[]);
