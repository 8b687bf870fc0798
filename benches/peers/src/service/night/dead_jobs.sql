-- Leaves the rows that the jobs `first` to `last` of a night leave, all deleted. Triggers are off.
-- The kinds and lanes are those of `Work::EventfulInLanes`. The history gets no rows.
--   jobs   how many the whole night has
--   base   the ID of its first job
--   dusk   the time of that job
--   pause  the time between two jobs
CREATE FUNCTION pg_temp.bury(
  first bigint, last bigint, jobs bigint, base bigint, dusk timestamptz, pause interval)
RETURNS void
LANGUAGE plpgsql
AS $$
DECLARE
  workflow   CONSTANT int := 16;
  first_id   CONSTANT bigint := base + first;
  last_id    CONSTANT bigint := base + last;
  -- The transactions of the night lie before the forgotten one, so that no mark has them as recent.
  -- The server has had few, so many jobs share one.
  xids       CONSTANT bigint := txid_snapshot_xmin(txid_current_snapshot());
  added      tid[];
BEGIN
  -- One job in 20 is delayed.
  INSERT INTO venturi.live (id, kind, lane, state, payload, trace, created_at, visible_at)
  SELECT base + n, 'kind_' || n % 21, own.lane,
    CASE WHEN n % 20 = 0 THEN 1 WHEN own.lane IS NULL THEN 0 ELSE -1 END, '{}', NULL, own.at, own.at
  FROM generate_series(first, last) n,
    LATERAL (SELECT CASE WHEN n % 21 % 2 = 0 THEN (n / 21 % 100)::text END, dusk + pause * n)
      own (lane, at);

  UPDATE venturi.live
  SET state = -(lane IS NOT NULL)::int
  WHERE id BETWEEN first_id AND last_id AND state + 0 = 1;

  -- Each job in a lane has left a change. Its lane is made unique, which its transaction would be.
  WITH changes AS (
    INSERT INTO venturi.lane_change (xid, at, since, priority, sweeps, kind, lane)
    SELECT xids * (id - base) / jobs, created_at, created_at, 1, false, kind, lane || ' ' || id
    FROM venturi.live
    WHERE id BETWEEN first_id AND last_id AND lane IS NOT NULL
    RETURNING ctid)
  SELECT array_agg(ctid) INTO added FROM changes;
  DELETE FROM venturi.lane_change WHERE ctid = ANY (added);

  -- Some of them have waited, so their lane has had a turn, and then an idle one.
  WITH turns AS (
    INSERT INTO venturi.turn (due, since, checked_at, priority, misses, kind, lane)
    SELECT own.due, own.due, own.checked_at, 1, 0, kind, lane
    FROM venturi.live,
      LATERAL (VALUES (created_at, created_at), (NULL, created_at + pause)) own (due, checked_at)
    WHERE id BETWEEN first_id AND last_id AND lane IS NOT NULL AND id % 11 = 0
    RETURNING ctid)
  SELECT array_agg(ctid) INTO added FROM turns;
  DELETE FROM venturi.turn WHERE ctid = ANY (added);

  UPDATE venturi.live
  SET state = 2, run_count = 1, claimed_by = 'gone', claimed_at = created_at,
    claim_expires_at = created_at + interval '15 min'
  WHERE id BETWEEN first_id AND last_id;

  -- Each workflow sleeps, and one other job in 19 fails. Both run again.
  UPDATE venturi.live
  SET state = 1, failure_count = (kind <> 'kind_' || workflow)::int, claimed_by = NULL,
    claim_expires_at = NULL, visible_at = created_at + interval '1 s'
  WHERE id BETWEEN first_id AND last_id AND ((id - base) % 21 = workflow OR id % 19 = 0);

  WITH wakes AS (
    INSERT INTO venturi.wake (job_id, xid, at, cancels)
    SELECT id, xids * (id - base) / jobs, created_at, false
    FROM venturi.live
    WHERE id BETWEEN first_id AND last_id AND (id - base) % 21 = workflow
    RETURNING ctid)
  SELECT array_agg(ctid) INTO added FROM wakes;
  DELETE FROM venturi.wake WHERE ctid = ANY (added);

  UPDATE venturi.live
  SET state = -(lane IS NOT NULL)::int
  WHERE id BETWEEN first_id AND last_id AND state + 0 = 1;

  UPDATE venturi.live
  SET state = 2, run_count = 2, claimed_by = 'gone', claimed_at = visible_at,
    claim_expires_at = visible_at + interval '15 min'
  WHERE id BETWEEN first_id AND last_id AND state + 0 < 2;

  DELETE FROM venturi.live WHERE id BETWEEN first_id AND last_id;
END
$$;

-- A baseline with schema 51 needs a value in this column.
DO $$
BEGIN
  ALTER TABLE venturi.turn ALTER running_since SET DEFAULT '-infinity';
EXCEPTION WHEN undefined_column THEN
  NULL;
END
$$;
