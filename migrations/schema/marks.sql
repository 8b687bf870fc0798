-- Marks, with which statements step over the index entries of rows that are gone.
--
-- While any transaction holds an old snapshot, no vacuum may remove the entries of the jobs that
-- have ended since. After a night they are millions, and lie before the first living entry. So a
-- mark says in which ranges of each index living entries can be, and statements read only those.
--
-- Why no entry is missed. Each key that is written
--
--   * is on time: at most half a second old, and at most ten seconds after the beginning of its
--     transaction. A mark has all times from half a second before it was stored. For a transaction
--     that stays open, it keeps the times that were on time for it, and they count from its commit.
--   * or is late, as that of a retry, which keeps its age. A trigger then stores it in `late_key`,
--     in the same transaction, and it counts as a part of the mark.
--
-- The keys of `lane_change` and `wake` are transaction IDs, so none of them is late.
-- functions/marks/README.md says how to read with a mark.

-- The current mark, in one row. A worker replaces it after some hundred jobs.
CREATE TABLE {schema}.mark (
  -- The transaction that has stored it. A row that a restore has copied has another one as its
  -- `xmin`, and does not count. It grows, so a scan from the end finds the row before deleted ones.
  xid          bigint        NOT NULL,
  at           timestamptz   NOT NULL,
  -- It says nothing about other kinds, so their entries may be anywhere.
  kinds        text[]        COLLATE "C" NOT NULL,
  -- Where recent entries may be: in each index that is ordered by time, and in each that is ordered
  -- by transaction.
  times        nummultirange NOT NULL,
  xids         nummultirange NOT NULL,
  -- For each part of an index that has further living entries, the ranges of their keys.
  older        jsonb         NOT NULL,
  -- The open transactions before `xids`, and the times that were on time for each.
  open_xids    bigint[]      NOT NULL,
  open_times   numrange[]    NOT NULL,
  -- Not NULL: the mark is incomplete, until a census has read so many more pages of each table.
  pages_left   bigint,
  -- Earlier transactions have written before there was a mark, so the end of one needs a census.
  covers_from  bigint        NOT NULL,
  CONSTRAINT mark_pkey PRIMARY KEY (xid)
) WITH (
  autovacuum_vacuum_scale_factor = 0,
  autovacuum_vacuum_threshold = 1000,
  vacuum_truncate = off);

COMMENT ON TABLE {schema}.mark IS
  'One row: where the living entries of the indexes are. Workers maintain it. Deleting it is safe.';

-- The late keys since the current mark. The next one takes them over.
CREATE TABLE {schema}.late_key (
  -- The writer's transaction, so that no writer waits for another one.
  xid  bigint   NOT NULL,
  -- The part of an index, as in `mark.older`.
  part text     COLLATE "C" NOT NULL,
  keys numrange NOT NULL,
  CONSTRAINT late_key_pkey PRIMARY KEY (xid, part, keys)
) WITH (
  autovacuum_vacuum_scale_factor = 0,
  autovacuum_vacuum_threshold = 5000,
  autovacuum_vacuum_cost_delay = 0,
  vacuum_index_cleanup = on,
  vacuum_truncate = off);

COMMENT ON TABLE {schema}.late_key IS
  'Index entries that the mark may lack. Triggers add rows, workers delete them. Never change it.';

-- These also fire if an update leaves the key as it is. The row may then have moved to a page that
-- a census has read already.
CREATE TRIGGER late_job AFTER INSERT OR UPDATE ON {schema}.live
  FOR EACH ROW
  WHEN (NEW.state >= 0 AND (
    CASE NEW.state WHEN 0 THEN NEW.created_at WHEN 1 THEN NEW.visible_at ELSE NEW.claimed_at END
      BETWEEN clock_timestamp() - interval '0.5 s' AND now() + interval '10 s') IS NOT TRUE)
  EXECUTE FUNCTION {schema}.late_job();

CREATE TRIGGER late_turn AFTER INSERT OR UPDATE ON {schema}.turn
  FOR EACH ROW
  WHEN (coalesce(NEW.due, CASE WHEN NEW.since IS NOT NULL THEN NEW.checked_at END)
    NOT BETWEEN clock_timestamp() - interval '0.5 s' AND now() + interval '10 s')
  EXECUTE FUNCTION {schema}.late_turn();
