-- Safe before the new code. Only the functions use the columns, the index and the types.

-- The expressions keep the planner from confusing it with finished_children or finished_failed.
CREATE INDEX finished_dead_children ON {schema}.finished ((parent + 0), id) WHERE status + 0 = 4 AND parent + 0 IS NOT NULL;

-- The jobs that a claim takes before more urgent ones: those of the priority `floor` or a lower one that are older than `passed_at`.
-- A floor of 0 or NULL favours none.
CREATE TYPE {schema}.claim_favour AS (floor int, passed_at timestamptz);

-- A window is a further rate without a pace: its starts and its period. The shortest period comes first.
ALTER TABLE {schema}.limits ADD COLUMN lane_windows double precision[], ADD COLUMN kind_windows double precision[];
ALTER TABLE {schema}.limits ADD CONSTRAINT limits_windows CHECK (declared OR coalesce(lane_windows, kind_windows) IS NULL);
COMMENT ON COLUMN {schema}.limits.lane_windows IS 'Starts and seconds of the rates that other workers declare. Only in declared rows';
COMMENT ON COLUMN {schema}.limits.kind_windows IS 'The same for the whole kind';
ALTER TYPE {schema}.rate ADD ATTRIBUTE windows double precision[];

DROP FUNCTION IF EXISTS {schema}.rate_of(int, double precision, int);
DROP FUNCTION IF EXISTS {schema}.rate_of_on_node(int, double precision, int);
DROP FUNCTION IF EXISTS {schema}.choose_by_turns({schema}.claim_request, {schema}.held_lane[], {schema}.claim_cursor);
DROP FUNCTION IF EXISTS {schema}.choose_by_turns_on_node({schema}.claim_request, {schema}.held_lane[], {schema}.claim_cursor);
DROP FUNCTION IF EXISTS {schema}.rank_queues({schema}.claim_queue[], {schema}.claim_cursor, timestamptz);
DROP FUNCTION IF EXISTS {schema}.rank_queues_on_node({schema}.claim_queue[], {schema}.claim_cursor, timestamptz);
DROP FUNCTION IF EXISTS {schema}.offer_jobs({schema}.claim_request, {schema}.lane_visit[], int[], timestamptz[], timestamptz);
DROP FUNCTION IF EXISTS {schema}.offer_jobs_on_node({schema}.claim_request, {schema}.lane_visit[], int[], timestamptz[], timestamptz);
DROP FUNCTION IF EXISTS {schema}.open_queues(
  {schema}.claim_request, {schema}.claim_queue[], {schema}.claim_cursor, timestamptz, int[], {schema}.held_lane[]);
DROP FUNCTION IF EXISTS {schema}.open_queues_on_node(
  {schema}.claim_request, {schema}.claim_queue[], {schema}.claim_cursor, timestamptz, int[], {schema}.held_lane[]);
DROP FUNCTION IF EXISTS {schema}.serve_lanes(
  {schema}.claim_request, {schema}.lane_visit[], int[], timestamptz[], boolean, {schema}.held_kind[], {schema}.claim_cursor);
DROP FUNCTION IF EXISTS {schema}.serve_lanes_on_node(
  {schema}.claim_request, {schema}.lane_visit[], int[], timestamptz[], boolean, {schema}.held_kind[], {schema}.claim_cursor);
