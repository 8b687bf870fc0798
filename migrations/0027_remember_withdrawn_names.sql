-- Safe before the new code. Only the functions use the columns.

ALTER TABLE {schema}.kind_state
  ADD COLUMN parted_from text[] COLLATE "C", ADD COLUMN parted_at timestamptz, ADD COLUMN shared_cooldown timestamptz;
ALTER TABLE {schema}.lane ADD COLUMN shared_cooldown timestamptz;
COMMENT ON COLUMN {schema}.kind_state.parted_from IS 'The names of its kind before one was last withdrawn';
COMMENT ON COLUMN {schema}.kind_state.parted_at IS 'When that was';
COMMENT ON COLUMN {schema}.kind_state.shared_cooldown IS 'cools_until at that time';
COMMENT ON COLUMN {schema}.lane.shared_cooldown IS 'cools_until when a former name of its kind was last withdrawn';

DROP FUNCTION IF EXISTS {schema}.look_ahead({schema}.claim_queue[], int[], {schema}.held_kind[], {schema}.claim_offer[], timestamptz);
DROP FUNCTION IF EXISTS {schema}.look_ahead_on_node({schema}.claim_queue[], int[], {schema}.held_kind[], {schema}.claim_offer[], timestamptz);
