-- Keeps the count for `in_all` cheap while an old snapshot is open, such as that of pg_dump.
--
-- A claim usually counts the running jobs of a kind in the index `live_begun`. An old snapshot
-- keeps an entry there for each job that has ended. Example: with `in_all = 40` and 100 jobs a
-- second, after 10 minutes each claim would read 60,000 entries to find 40 jobs, under the lock of
-- the kind. A lower bound in time would not help, because one job may run all that time.
--
-- So such a kind gets a run list: the IDs of the jobs that may be running, in the table `run_list`.
--
--   1. A count that has read too many entries of ended jobs asks for a list.
--   2. Later counts look up only the listed jobs in `live`. So the end of a job writes nothing
--      here. Each claim stores a new version, with its own jobs and without the ended ones.
--   3. When the snapshot has ended, a claim drops the list.
--
-- No running job may be missing from a list, or the limit would be exceeded. A readers-writer lock
-- ensures that. Each claim through lanes either adds its jobs under the exclusive lock, or drops
-- the list under the shared lock. This does not depend on the limits, on the other names of the
-- kind, or on a clock.
--
-- Plain claims start jobs only while a kind has no limits, so the first count under new limits
-- drops the list, too. So does `repair()`, which is needed after a job was made a running one by
-- hand while its kind had a list.
--
-- README.md explains the terms and the names that all files of this folder use.

-- The current row of a kind in `run_list`, if it has one. A dropped list keeps its row, with NULL
-- as `job_ids`, because a search that finds no row would read all old versions.
CREATE OR REPLACE FUNCTION {schema}.run_list_of(of_kind text)
RETURNS TABLE (tid tid, version bigint, first_version bigint, job_ids bigint[], job_tids tid[])
LANGUAGE sql STABLE
AS $venturi_run_list_of$
  SELECT list.ctid, list.version, list.first_version, list.job_ids, list.job_tids
  FROM run_list list
  WHERE list.kind = of_kind
  ORDER BY list.version DESC
  LIMIT 1
$venturi_run_list_of$;

-- The running jobs of one name that `in_all` counts, from its run list or else from the index.
--   tids        where their rows are
--   wants_list  the name has a run list, or the index has returned more than `most_ended` entries
--               of jobs that don't run
CREATE OR REPLACE FUNCTION {schema}.runs_of_kind(
  of_kind text, most_ended int, OUT ids bigint[], OUT tids tid[], OUT wants_list boolean)
LANGUAGE plpgsql STABLE
AS $venturi_runs_of_kind$
DECLARE
  begun   CONSTANT regclass := to_regclass('live_begun');
  running CONSTANT regclass := to_regclass('live_running');
  -- The server counts the index entries that a session reads, also those of deleted rows.
  entries CONSTANT bigint := pg_stat_get_xact_tuples_returned(begun);
  known   mark;
  ended   bigint;
BEGIN
  SELECT list.job_ids, list.job_tids INTO ids, tids FROM run_list_of(of_kind) list;

  IF ids IS NULL AND NOT has_few_dead_rows() THEN
    known := complete_mark();
  END IF;

  IF NOT lower_inf(known.times) THEN
    -- `live_begun` may have the entries of a whole night. The running jobs of all kinds are fewer.
    ended := -pg_stat_get_xact_tuples_returned(running);
    SELECT coalesce(array_agg(run.id) FILTER (WHERE own.counts), '{}'),
      array_agg(run.tid) FILTER (WHERE own.counts),
      ended - count(*)
    INTO ids, tids, ended
    FROM runs_within(known) run,
      LATERAL (
        SELECT run.kind = of_kind AND run.lane IS NOT NULL AND run.run_count > 0) own (counts);
    wants_list := ended + pg_stat_get_xact_tuples_returned(running) > most_ended;
  ELSIF ids IS NULL THEN
    SELECT coalesce(array_agg(run.id), '{}'), array_agg(run.ctid) INTO ids, tids
    FROM live run
    WHERE run.kind = of_kind
      -- These select `live_begun`. The subquery hides the state from the other partial indexes.
      AND run.state > {state.ready}
      AND run.state = (SELECT {state.claimed})
      AND run.lane IS NOT NULL
      AND run.run_count > 0;
    wants_list := pg_stat_get_xact_tuples_returned(begun) - entries - cardinality(ids) > most_ended;
  ELSE
    SELECT coalesce(array_agg(listed.id), '{}'), array_agg(job.ctid) INTO ids, tids
    FROM unnest(ids, tids) listed (id, tid)
    CROSS JOIN LATERAL (
      -- The TID is only a hint, because an update moves the row. It is tried first, because the
      -- primary key has an entry for each renewal of the job's lease.
      SELECT job.ctid, job.state, job.kind, job.lane
      FROM live job
      WHERE job.ctid = listed.tid AND job.id {hint.no_index} = listed.id
      UNION ALL
      SELECT job.ctid, job.state, job.kind, job.lane
      FROM live job
      WHERE job.id = listed.id
      LIMIT 1) job
    WHERE job.state = {state.claimed} AND job.kind = of_kind AND job.lane IS NOT NULL;
    wants_list := true;
  END IF;
END
$venturi_runs_of_kind$;

-- Drops the run list of a kind, if it has one, so that counts read the index again.
-- Locks: the list's lock, shared. So no claim can begin a new list until this transaction ends.
CREATE OR REPLACE FUNCTION {schema}.drop_run_list(of_kind text) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_drop_run_list$
DECLARE
  -- The list's key is the complement of the empty lane's key, because sweeps (changes.sql) lock
  -- that lane itself. An assignment costs much less than PERFORM.
  ignored CONSTANT text := pg_advisory_xact_lock_shared(~lane_key(of_kind, lane => ''));
  listed  CONSTANT tid := (
    SELECT list.tid FROM run_list_of(of_kind) list WHERE list.job_ids IS NOT NULL);
BEGIN
  IF listed IS NOT NULL THEN
    UPDATE run_list list
    SET job_ids = NULL, job_tids = NULL
    WHERE list.ctid = listed;
  END IF;
END
$venturi_drop_run_list$;

-- Adds the jobs that are `starting` to the run list of their kind, if room_under_names has asked
-- for a list in this transaction. Otherwise it drops the list.
-- Locks: it may wait for another claim while limits or names change. So a claim calls it after
-- hold_kind, and in the order of the kinds.
CREATE OR REPLACE FUNCTION {schema}.list_runs(of_kind text, starting bigint[]) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_list_runs$
DECLARE
  keeps   boolean := of_kind = ANY (nullif(current_setting('venturi.listed', true), '')::text[]);
  list    record;
  runs    record;
  entries bigint;
  -- An assignment costs much less than PERFORM.
  ignored text;
BEGIN
  IF keeps THEN
    SELECT * INTO list FROM run_list_of(of_kind);
    IF list.job_ids IS NULL THEN
      -- A new list can't begin while another claim holds the lock and starts jobs that it lacks.
      keeps := pg_try_advisory_xact_lock(~lane_key(of_kind, lane => ''));
    ELSE
      ignored := pg_advisory_xact_lock(~lane_key(of_kind, lane => ''));
      -- The old snapshot also keeps the first version of the list, although that is deleted. So
      -- the snapshot has ended when a lookup of that version reads no index entry.
      entries := pg_stat_get_xact_tuples_returned(to_regclass('run_list_pkey'));
      PERFORM
      FROM run_list stored
      WHERE stored.kind = of_kind AND stored.version = list.first_version;
      keeps := pg_stat_get_xact_tuples_returned(to_regclass('run_list_pkey')) > entries;
    END IF;
  END IF;

  IF keeps IS NOT TRUE THEN
    ignored := drop_run_list(of_kind);
    RETURN;
  END IF;

  -- Read both again under the lock, because another claim may have committed since the count.
  SELECT * INTO list FROM run_list_of(of_kind);
  runs := runs_of_kind(of_kind, most_ended => NULL);

  list.version := coalesce(list.version, 0) + 1;
  WITH replaced AS (DELETE FROM run_list stored WHERE stored.ctid = list.tid)
  INSERT INTO run_list (version, first_version, kind, job_ids, job_tids)
  VALUES (
    list.version,
    CASE WHEN list.job_ids IS NULL THEN list.version ELSE list.first_version END,
    of_kind,
    runs.ids || starting,
    runs.tids);  -- the starting jobs get no TID, because the claim is about to move their rows
END
$venturi_list_runs$;
