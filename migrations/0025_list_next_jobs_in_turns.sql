-- Safe before the new code. Only the functions in lanes/ use the columns, the index and the types.

ALTER TABLE {schema}.turn ADD COLUMN job_ids bigint[], ADD COLUMN job_ages timestamptz[];
COMMENT ON COLUMN {schema}.turn.job_ids IS 'Its oldest ready jobs, in their order. A claim checks each one before it starts it';
COMMENT ON COLUMN {schema}.turn.job_ages IS 'Their created_at. NULL: no claim has read past the first one';
COMMENT ON COLUMN {schema}.turn.next_by IS 'The last of job_ages. A change up to this time outdates the list';

ALTER TABLE {schema}.turn ADD COLUMN passed_at timestamptz;
COMMENT ON COLUMN {schema}.turn.passed_at IS 'Its place in the round, before a claim that could take no suspect found no job in it';
CREATE INDEX turn_passed ON {schema}.turn (kind, priority, passed_at) WHERE passed_at IS NOT NULL;

-- The turns that the last claim has stored are due just before this time.
ALTER TYPE {schema}.lane_backlog DROP ATTRIBUTE turns, ADD ATTRIBUTE served_at double precision;

-- A row of a claim's reply.
CREATE TYPE {schema}.claim_row AS (
  id bigint, run_count int, kind text, priority smallint, created_at timestamptz, visible_at timestamptz, claimed_at timestamptz,
  too_late boolean, start_by timestamptz, failure_count int, carry json, trace text, lane text, parent bigint, suspect boolean, payload json,
  more boolean, busy boolean, free_in double precision, limited boolean, served boolean, wakes text[], took double precision, reached text);

DROP FUNCTION IF EXISTS {schema}.take_vacated_beside(tid[], text[], text[]);
DROP FUNCTION IF EXISTS {schema}.take_vacated_beside_on_node(tid[], text[], text[]);
DROP FUNCTION IF EXISTS {schema}.turn_of(text, text, smallint);
DROP FUNCTION IF EXISTS {schema}.turn_of_on_node(text, text, smallint);
DROP FUNCTION IF EXISTS {schema}.turns_of_lanes({schema}.held_lane[]);
DROP FUNCTION IF EXISTS {schema}.turns_of_lanes_on_node({schema}.held_lane[]);
DROP FUNCTION IF EXISTS {schema}.store_turns({schema}.lane_visit[], bigint[], bigint[], int[], int[], timestamptz);
DROP FUNCTION IF EXISTS {schema}.store_turns_on_node({schema}.lane_visit[], bigint[], bigint[], int[], int[], timestamptz);
DROP FUNCTION IF EXISTS {schema}.may_go_on({schema}.claim_request, {schema}.lane_backlog, timestamptz);
DROP FUNCTION IF EXISTS {schema}.may_go_on_on_node({schema}.claim_request, {schema}.lane_backlog, timestamptz);
