-- The ranges of the indexes that the functions of lanes read.
--
-- While an old snapshot is open, such as that of pg_dump, the indexes keep the entries of all rows
-- that have gone since. The mark says where the living ones can be (../marks/README.md).
--
-- Most scans here have a lower bound of their own, such as the first turn of a queue, or the oldest
-- run of a lane. That is enough while the bound is recent. But a job that has been running for
-- three hours is followed by three hours of dead entries, and only the mark can step over those.
--
-- The STABLE functions read the mark in the snapshot of the statement that calls them. So a count
-- that follows a lock misses nothing that the last holder of the lock has committed.
--
-- Where the scans begin:
--
--   * Changes, due turns and jobs without a lane: in the ranges of the mark. So do the retries and
--     the delayed jobs of an ordered lane.
--   * The ready jobs of a lane: at the oldest age that its changes and turns name (coverage.sql). A
--     turn also has the ID of its first job, because the jobs of an import have one age.
--   * The running jobs of a lane or a kind: in the ranges of the mark.
--   * The lanes that wait for a claim that may take a suspect: at the misses of the last minute.
--
-- README.md explains the terms and the names that all files of this folder use.

-- Replaces a mark that was stored before the server's clock was set back. The keys that a claim
-- writes now are on time, and yet lie behind that mark. Once the clock has caught up, nothing would
-- show that the mark lacks them, and a count would miss the jobs of this claim.
CREATE OR REPLACE FUNCTION {schema}.replace_future_mark(INOUT known {schema}.mark)
LANGUAGE plpgsql VOLATILE
AS $venturi_replace_future_mark$
DECLARE
  durability text;
BEGIN
  IF known.at > clock_timestamp() THEN
    -- A crash may lose the commit of a mark, but not that of a claim.
    durability := current_setting('synchronous_commit');
    PERFORM advance_mark(known.kinds, rereads => false, restarts => true);
    PERFORM set_config('synchronous_commit', durability, true);
    known := current_mark();
  END IF;
END
$venturi_replace_future_mark$;

-- The current mark, for a reader that must miss no entry. During a census, it has all keys.
CREATE OR REPLACE FUNCTION {schema}.complete_mark(OUT known {schema}.mark)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_complete_mark$
BEGIN
  known := current_mark();
  IF known.pages_left IS NOT NULL THEN
    known.times := '{(,)}';
    known.xids  := '{(,)}';
  END IF;
END
$venturi_complete_mark$;

-- The times that living entries may have in one part of an index. Each range includes both ends.
CREATE OR REPLACE FUNCTION {schema}.possible_times(
  known {schema}.mark, index text, kind text, priority int) RETURNS tstzmultirange
LANGUAGE plpgsql STABLE
AS $venturi_possible_times$
DECLARE
  -- Each range costs a lookup in each lane. So those that are closer than this are joined.
  least_gap CONSTANT interval := '10 s';
  keys      CONSTANT nummultirange := possible_keys(known, known.times, index, kind, priority);
BEGIN
  -- Usually there is one range, and an expression costs much less than a query.
  IF range_merge(keys) <@ keys THEN
    RETURN multirange(
      tstzrange(coalesce(time_of_key(lower(keys)), '-infinity'), 'infinity', '[]'));
  END IF;

  RETURN (
    SELECT range_agg(tstzrange(lower(joined.times), upper(joined.times) - least_gap, '[]'))
    FROM (
      SELECT unnest(range_agg(tstzrange(span.first_at, span.last_at + least_gap, '[]')))
      FROM time_ranges(known, index, kind, priority) span) joined (times));
END
$venturi_possible_times$;

-- The ranges of `live_ready` that have the jobs of a queue, from the age `since` on. The jobs of
-- one import have the same age, so only their IDs can tell the ended ones from the rest.
--   known  NULL: it reads the mark itself, if it needs one
CREATE OR REPLACE FUNCTION {schema}.ready_ranges(
  known {schema}.mark, kind text, priority int, since timestamptz)
RETURNS TABLE (first_at timestamptz, first_id bigint, last_at timestamptz, last_id bigint)
LANGUAGE plpgsql STABLE
AS $venturi_ready_ranges$
DECLARE
  lowest CONSTANT bigint := -9223372036854775808;
BEGIN
  -- No mark has passed such a recent job.
  IF since > clock_timestamp() - interval '0.5 s' THEN
    RETURN QUERY SELECT since, lowest, timestamptz 'infinity', 9223372036854775807;
    RETURN;
  END IF;

  IF known.kinds IS NULL THEN
    known := current_mark();
  END IF;
  RETURN QUERY
  SELECT CASE WHEN is_cut THEN since ELSE span.first_at END,
    CASE WHEN is_cut THEN lowest ELSE span.first_id END,
    span.last_at, span.last_id
  FROM time_ranges(known, 'ready', kind, priority) span,
    -- A range with one time may be read in the primary key, so it must not begin at the lowest ID.
    LATERAL (SELECT span.first_at < since AND since < span.last_at) cut (is_cut)
  WHERE span.last_at >= since;
END
$venturi_ready_ranges$;

-- The running jobs of all kinds, the oldest first.
CREATE OR REPLACE FUNCTION {schema}.runs_within(known {schema}.mark)
RETURNS TABLE (tid tid, id bigint, kind text, lane text, run_count int, claimed_by text)
LANGUAGE sql STABLE
AS $venturi_runs_within$
  SELECT run.*
  FROM time_ranges(known, 'running') span
  CROSS JOIN LATERAL (
    SELECT run.ctid, run.id, run.kind, run.lane, run.run_count, run.claimed_by
    FROM live run
    WHERE run.state = {state.claimed}
      AND (coalesce(run.claimed_at, '-infinity'), run.id) >= (span.first_at, span.first_id)
      AND (coalesce(run.claimed_at, '-infinity'), run.id) <= (span.last_at, span.last_id)
    ORDER BY coalesce(run.claimed_at, '-infinity'), run.id
    {hint.keep_subquery}) run
$venturi_runs_within$;

-- The scheduled jobs of a kind that are due, although no worker has made them ready yet. They come
-- in the order of their due times.
CREATE OR REPLACE FUNCTION {schema}.overdue_jobs(known {schema}.mark, of_kind text)
RETURNS TABLE (id bigint, lane text, run_count int, created_at timestamptz, visible_at timestamptz)
LANGUAGE sql STABLE
AS $venturi_overdue_jobs$
  SELECT job.*
  FROM time_ranges(known, 'scheduled', of_kind) span
  CROSS JOIN LATERAL (
    SELECT job.id, job.lane, job.run_count, job.created_at, job.visible_at
    FROM live job
    WHERE job.state = {state.scheduled} AND job.kind = of_kind
      AND (job.visible_at, job.id) >= (span.first_at, span.first_id)
      AND (job.visible_at, job.id) <= (
        least(span.last_at, now()),
        CASE WHEN span.last_at > now() THEN 9223372036854775807 ELSE span.last_id END)
    ORDER BY job.visible_at, job.id
    LIMIT {hint.all_rows}) job
$venturi_overdue_jobs$;

-- The first ready jobs of a queue that have no lane.
CREATE OR REPLACE FUNCTION {schema}.first_without_lane(
  known {schema}.mark, of_kind text, of_priority int, most int)
RETURNS TABLE (
  id bigint, state smallint, created_at timestamptz, visible_at timestamptz, start_by timestamptz,
  losses smallint)
LANGUAGE sql STABLE
AS $venturi_first_without_lane$
  SELECT job.*
  FROM time_ranges(known, 'ready', of_kind, of_priority) span
  CROSS JOIN LATERAL (
    {scan_span job}
    SELECT job.id, job.state, job.created_at, job.visible_at, job.start_by, job.losses
    FROM live job, {hint.in_index_order}
    WHERE job.state = {state.ready}
      AND job.kind = of_kind AND job.priority = of_priority
      AND {in_span}
    ORDER BY job.created_at, job.id
    LIMIT most
    {end_scan}) job
  LIMIT most
$venturi_first_without_lane$;
