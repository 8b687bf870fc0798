-- Finds the running jobs of a kind for `in_all`, also while an old snapshot keeps an entry in `live_begun` for each job that has ended.
--
-- Such a kind gets a run list: the jobs that may be running. A count checks each of them in `live`, so the end of a job writes nothing here.
-- No running job may be missing. So each claim through lanes either adds its jobs under the exclusive lock of the list, or drops the
-- list under the shared lock. This does not depend on the limits, on the other names of the kind, or on a clock.

-- The row of a kind in `run_list`, if it has one. A dropped list keeps its row, because a search for none would read all old versions.
CREATE OR REPLACE FUNCTION {schema}.run_list_of(of_kind text)
RETURNS TABLE (tid tid, version bigint, first_version bigint, job_ids bigint[], job_tids tid[])
LANGUAGE sql STABLE
AS $venturi_run_list_of$
  SELECT l.ctid, l.version, l.first_version, l.job_ids, l.job_tids FROM run_list l WHERE l.kind = of_kind ORDER BY l.version DESC LIMIT 1
$venturi_run_list_of$;

-- The running jobs of one name that `in_all` counts.
--   wants_list   the name has a run list, or the index has returned more than `most_ended` entries of jobs that don't run
CREATE OR REPLACE FUNCTION {schema}.runs_of_kind(of_kind text, most_ended int, OUT ids bigint[], OUT tids tid[], OUT wants_list boolean)
LANGUAGE plpgsql STABLE
AS $venturi_runs_of_kind$
DECLARE
  begun   CONSTANT regclass := to_regclass('live_begun');
  entries CONSTANT bigint := pg_stat_get_xact_tuples_returned(begun);
BEGIN
  SELECT l.job_ids, l.job_tids INTO ids, tids FROM run_list_of(of_kind) l;
  IF ids IS NULL THEN
    SELECT coalesce(array_agg(j.id), '{}'), array_agg(j.ctid) INTO ids, tids FROM live j
    WHERE j.kind = of_kind AND j.state > {state.ready} AND j.state = (SELECT {state.claimed}) AND j.lane IS NOT NULL AND j.run_count > 0;
    wants_list := pg_stat_get_xact_tuples_returned(begun) - entries - cardinality(ids) > most_ended;
  ELSE
    -- The TID is only a hint. It comes first, because the primary key has an entry for each renewal of the job's lease.
    SELECT coalesce(array_agg(r.id), '{}'), array_agg(j.ctid) INTO ids, tids
    FROM unnest(ids, tids) r (id, tid) CROSS JOIN LATERAL (
      SELECT j.ctid, j.state, j.kind, j.lane FROM live j WHERE j.ctid = r.tid AND j.id {hint.no_index} = r.id
      UNION ALL
      SELECT j.ctid, j.state, j.kind, j.lane FROM live j WHERE j.id = r.id
      LIMIT 1) j
    WHERE j.state = {state.claimed} AND j.kind = of_kind AND j.lane IS NOT NULL;
    wants_list := true;
  END IF;
END
$venturi_runs_of_kind$;

-- Lets counts read the index again. No claim can begin a new list until this transaction ends.
-- The lock of a list has the complement of the empty lane's key, because sweeps lock that lane.
CREATE OR REPLACE FUNCTION {schema}.drop_run_list(of_kind text) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_drop_run_list$
DECLARE
  -- An assignment costs much less than PERFORM.
  ignored CONSTANT text := pg_advisory_xact_lock_shared(~lane_key(of_kind, ''));
  listed  CONSTANT tid := (SELECT l.tid FROM run_list_of(of_kind) l WHERE l.job_ids IS NOT NULL);
BEGIN
  IF listed IS NOT NULL THEN
    UPDATE run_list l SET job_ids = NULL, job_tids = NULL WHERE l.ctid = listed;
  END IF;
END
$venturi_drop_run_list$;

-- Adds jobs that are about to start to the run list of their kind, if room_under_names has asked for a list. Otherwise drops the list.
-- Locks: it may wait for another claim while limits or names change. So a claim calls it after hold_kind, and in the order of the kinds.
CREATE OR REPLACE FUNCTION {schema}.list_runs(of_kind text, starting bigint[]) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_list_runs$
DECLARE
  keeps   boolean := of_kind = ANY (nullif(current_setting('venturi.listed', true), '')::text[]);
  list    record;
  runs    record;
  entries bigint;
  ignored text;
BEGIN
  IF keeps THEN
    SELECT * INTO list FROM run_list_of(of_kind);
    IF list.job_ids IS NULL THEN
      keeps := pg_try_advisory_xact_lock(~lane_key(of_kind, ''));
    ELSE
      ignored := pg_advisory_xact_lock(~lane_key(of_kind, ''));
      -- The old snapshot has ended when the index no longer returns the first version of the list.
      entries := pg_stat_get_xact_tuples_returned(to_regclass('run_list_pkey'));
      PERFORM FROM run_list l WHERE l.kind = of_kind AND l.version = list.first_version;
      keeps := pg_stat_get_xact_tuples_returned(to_regclass('run_list_pkey')) > entries;
    END IF;
  END IF;
  IF keeps IS NOT TRUE THEN
    ignored := drop_run_list(of_kind);
    RETURN;
  END IF;
  -- Both are read under the lock, because another claim may have committed since the count.
  SELECT * INTO list FROM run_list_of(of_kind);
  runs         := runs_of_kind(of_kind, NULL);
  list.version := coalesce(list.version, 0) + 1;
  WITH replaced AS (DELETE FROM run_list l WHERE l.ctid = list.tid)
  INSERT INTO run_list (version, first_version, kind, job_ids, job_tids)
  VALUES (list.version, CASE WHEN list.job_ids IS NULL THEN list.version ELSE list.first_version END, of_kind, runs.ids || starting, runs.tids);
END
$venturi_list_runs$;
