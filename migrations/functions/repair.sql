-- What a restore, a move or a bulk load may leave behind, and its repair.

-- True for the time of a row that an earlier transaction wrote. venturi inserts no such row, so it comes from a restore. It has had
-- its effects, and a trigger must neither change it nor repeat them.
CREATE OR REPLACE FUNCTION {schema}.is_restored(written_at timestamptz) RETURNS boolean
LANGUAGE sql STABLE
AS $venturi_is_restored$
  SELECT written_at < least(now(), statement_timestamp())
$venturi_is_restored$;

-- True in the session of a restore, because each script of pg_dump begins with this setting. A role may have it too, so this is
-- only a hint, for rows whose time does not tell enough.
CREATE OR REPLACE FUNCTION {schema}.is_loading_dump() RETURNS boolean
LANGUAGE sql STABLE
AS $venturi_is_loading_dump$
  SELECT NOT current_setting('check_function_bodies')::boolean
$venturi_is_loading_dump$;

-- The id that a sequence gives next. pg_sequence_last_value would not know it after a RESTART.
CREATE OR REPLACE FUNCTION {schema}.next_id(sequence regclass) RETURNS numeric
LANGUAGE plpgsql VOLATILE
AS $venturi_next_id$
DECLARE
  id numeric;
BEGIN
  EXECUTE format('SELECT s.last_value::numeric + s.is_called::int FROM %s s', sequence) INTO id;
  RETURN id;
END
$venturi_next_id$;

-- The highest id of a job, if it is at least `least_id`. That bound keeps the search away from deleted rows.
CREATE OR REPLACE FUNCTION {schema}.highest_job(least_id numeric) RETURNS bigint
LANGUAGE plpgsql VOLATILE
AS $venturi_highest_job$
DECLARE
  bound CONSTANT bigint := least(least_id, 9223372036854775807);
BEGIN
  RETURN greatest((SELECT l.id FROM live l WHERE l.id >= bound ORDER BY l.id DESC LIMIT 1),
                  (SELECT f.id FROM finished f WHERE f.id >= bound ORDER BY f.id DESC LIMIT 1));
END
$venturi_highest_job$;

-- The lowest ID that an unfinished job shares with a finished one, among the likely IDs. A sequence
-- that was behind begins with low IDs, and has caught up when it has given the highest ones again.
--   depth         as in setup_problems
--   first_recent  NULL: few rows are dead. Otherwise only the lowest IDs and those from this one on
--                 are read, because any number of dead rows may lie before the oldest job
CREATE OR REPLACE FUNCTION {schema}.reused_id(depth int, first_recent bigint) RETURNS bigint
LANGUAGE plpgsql VOLATILE
AS $venturi_reused_id$
BEGIN
  RETURN (
    SELECT min(likely.id)
    FROM (
      (SELECT job.id FROM live job WHERE first_recent IS NULL ORDER BY job.id LIMIT depth)
      UNION ALL
      (SELECT job.id FROM live job
       WHERE first_recent IS NOT NULL AND job.id BETWEEN 1 AND depth
       ORDER BY job.id LIMIT depth)
      UNION ALL
      (SELECT job.id FROM live job WHERE job.id >= first_recent ORDER BY job.id LIMIT depth)
      UNION ALL
      (SELECT ended.id FROM finished ended
       WHERE ended.id >= coalesce(first_recent, -9223372036854775808)
       ORDER BY ended.id DESC LIMIT 20)) likely
    WHERE EXISTS (SELECT FROM finished ended WHERE ended.id = likely.id {hint.keep_subquery})
      AND EXISTS (SELECT FROM live job WHERE job.id = likely.id {hint.keep_subquery}));
END
$venturi_reused_id$;

-- The reasons why jobs must not be stored or run now. Workers, queues and the doctor ask. It has the rights of its owner, because
-- their roles may not read the sequences.
--   depth   how many of the oldest unfinished jobs and of the newest journal entries to check. With 0 it only makes a few probes.
--
-- One further row has the code `version`, and as its evidence the newest `version` and
-- `compatible_from` of the table `migration`, such as '51 50'. So a running program notices an
-- upgrade without a further round trip. Each later release has to keep that row true, or omit it.
CREATE OR REPLACE FUNCTION {schema}.setup_problems(depth int) RETURNS TABLE (code text, evidence text)
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_setup_problems$
DECLARE
  entry_ids    CONSTANT regclass := pg_get_serial_sequence('journal', 'id');
  highest      bigint;
  reused       bigint;
  first_recent bigint;
BEGIN
  IF current_setting('session_replication_role') = 'replica' THEN
    RETURN QUERY VALUES ('replication_role', 'session_replication_role is replica and switches off the triggers');
  END IF;
  IF is_misplaced() THEN
    RETURN QUERY VALUES ('misplaced', 'the functions of the schema don''t fit the shards that Citus has for it');
    RETURN;
  -- In the copy for the node both names mean the same function. So this is a client that has not passed the call on.
  ELSIF to_regprocedure('setup_problems(int)') <> to_regproc('setup_problems_on_node') THEN
    RETURN QUERY VALUES ('misplaced', 'Citus has distributed the schema since this program has connected');
    RETURN;
  END IF;
  RETURN QUERY
  SELECT 'version', format('%s %s', newest.version, newest.compatible_from)
  FROM migration newest
  ORDER BY newest.version DESC
  LIMIT 1;
  -- Each sequence is read after the rows, because others take ids meanwhile.
  highest := highest_job(next_id('job_id'));
  IF highest >= next_id('job_id') THEN
    RETURN QUERY VALUES ('sequence_behind',
      format('the sequence job_id gives %s next, and there are jobs up to id %s', next_id('job_id'), highest));
  END IF;
  -- A LIMIT does not count dead rows, so beside many of them a range of IDs has to end each scan.
  -- It needs no mark, because a worker asks before it stores its first one.
  IF NOT has_few_dead_rows() THEN
    first_recent := next_id('job_id') - greatest(depth, 20);
  END IF;
  highest := (
    SELECT max(newest.id)
    FROM (
      SELECT entry.id
      FROM journal entry
      WHERE entry.job_id >= coalesce(first_recent, -9223372036854775808)
      ORDER BY entry.job_id DESC
      LIMIT depth) newest);
  IF highest >= next_id(entry_ids) THEN
    RETURN QUERY VALUES ('sequence_behind',
      format('the sequence of the journal gives %s next, and there are entries up to id %s', next_id(entry_ids), highest));
  END IF;
  reused := reused_id(depth, first_recent);
  IF reused IS NOT NULL THEN
    RETURN QUERY VALUES ('id_reused', format('an unfinished job has the id %s, which belongs to a finished one', reused));
  END IF;
END
$venturi_setup_problems$;

-- Gives a new id to an unfinished job that has the id of a finished one, and to its payload and journal entries.
CREATE OR REPLACE FUNCTION {schema}.renumber_job(old_id bigint) RETURNS bigint
LANGUAGE plpgsql VOLATILE
AS $venturi_renumber_job$
DECLARE
  new_id  CONSTANT bigint := nextval('job_id');
  job     record;
  earlier record;
BEGIN
  SELECT l.created_at, l.payload IS NULL AS is_large INTO job FROM live l WHERE l.id = old_id;
  SELECT f.finished_at, f.payload IS NULL AS is_large INTO earlier FROM finished f WHERE f.id = old_id;
  IF job.is_large THEN
    INSERT INTO payload (job_id, body) SELECT new_id, p.body FROM payload p WHERE p.job_id = old_id;
    DELETE FROM payload p WHERE p.job_id = old_id AND NOT earlier.is_large;
  END IF;
  UPDATE journal e SET job_id = new_id WHERE e.job_id = old_id AND e.at >= job.created_at AND e.at > earlier.finished_at;
  UPDATE chain_link chained SET job_id = new_id
  WHERE chained.job_id = old_id
    AND (named_entry(new_id, 'continue_as (predecessor)', false)).id IS NOT NULL;
  UPDATE live l SET id = new_id WHERE l.id = old_id;
  RETURN new_id;
END
$venturi_renumber_job$;

-- Renumbers all such jobs, and moves their once keys.
CREATE OR REPLACE FUNCTION {schema}.renumber_jobs() RETURNS TABLE (old_id bigint, new_id bigint)
LANGUAGE plpgsql VOLATILE
AS $venturi_renumber_jobs$
#variable_conflict use_column
BEGIN
  RETURN QUERY
  WITH moved AS MATERIALIZED (
    SELECT c.*, renumber_job(c.id) AS new_id
    FROM (SELECT l.id, l.xmin AS writer, l.kind, l.kind = f.kind AS has_same_kind FROM live l JOIN finished f ON f.id = l.id
          ORDER BY l.id OFFSET 0) c),
  keys AS (
    -- Among jobs of one kind, only the transaction that stored a key tells whose it is.
    UPDATE once o SET job_id = m.new_id FROM moved m
    WHERE o.job_id = m.id AND o.kind = m.kind AND (NOT m.has_same_kind OR o.xmin = m.writer))
  SELECT m.id, m.new_id FROM moved m ORDER BY m.id;
END
$venturi_renumber_jobs$;

-- Does again what triggers do for lanes, limits and waits, in case that they did not fire.
CREATE OR REPLACE FUNCTION {schema}.recheck_all() RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_recheck_all$
BEGIN
  PERFORM mark_limited(names_of(k.kind))
  FROM (SELECT l.kind FROM limits l UNION SELECT s.kind FROM kind_state s WHERE s.cools_until IS NOT NULL ORDER BY 1) k;
  DELETE FROM mark;
  DELETE FROM key_mark;
  PERFORM note_rules(k.kind, '') FROM (SELECT DISTINCT l.kind FROM live l WHERE l.state = {state.ready_in_lane}) k;
  PERFORM note_wake(l.id) FROM live l WHERE l.state = {state.scheduled} AND l.run_count > 0;
  PERFORM wake_workers('*');
END
$venturi_recheck_all$;

-- Repairs the sequences, the IDs, and what triggers have missed.
-- For the owner of the tables. It reads all of `journal` and `once` first. Then it locks out enqueues and claims, so that no job with
-- a used id is on its way, and reads all of `live`.
CREATE OR REPLACE FUNCTION {schema}.repair() RETURNS TABLE (old_id bigint, new_id bigint)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_repair$
DECLARE
  entry_ids     CONSTANT regclass := pg_get_serial_sequence('journal', 'id');
  highest_entry CONSTANT bigint := (SELECT max(e.id) FROM journal e);
  -- A key, output or a row of `chain_link` may outlast its job.
  highest       bigint := greatest((SELECT max(o.job_id) FROM once o), (SELECT max(o.job_id) FROM output o),
                                   (SELECT max(chained.job_id) FROM chain_link chained));
BEGIN
  IF current_setting('session_replication_role') = 'replica' THEN
    RAISE EXCEPTION 'venturi: session_replication_role is replica; reset it first' USING ERRCODE = '55000';
  ELSIF current_setting('transaction_isolation') NOT IN ('read committed', 'read uncommitted') THEN
    RAISE EXCEPTION 'venturi: a repair needs a transaction that is READ COMMITTED' USING ERRCODE = 'VT001';
  END IF;
  PERFORM refuse_if_misplaced();
  LOCK live IN EXCLUSIVE MODE;
  IF to_regproc('repair_from_coordinator') IS NOT NULL THEN
    -- citus/passing_on.sql makes these, because on Citus the tables are on another server.
    PERFORM lock_from_coordinator('live', 'EXCLUSIVE');
    highest := greatest(highest, highest_job(0));
    PERFORM skip_ids(greatest(highest, highest_entry), 1);
    RETURN QUERY SELECT * FROM repair_from_coordinator();
    RETURN;
  END IF;
  -- A schema that comes from Citus may have used all of its last range.
  highest := greatest(highest, highest_job(0), (SELECT max(r.first) + id_range_size() FROM id_range r));
  PERFORM setval('job_id', highest) WHERE highest >= next_id('job_id');
  PERFORM setval(entry_ids, highest_entry) WHERE highest_entry >= next_id(entry_ids);
  RETURN QUERY SELECT * FROM renumber_jobs();
  PERFORM recheck_all();
END
$venturi_repair$;

COMMENT ON FUNCTION {schema}.repair() IS
  'Call it after a move, a restore of data alone, or writes without triggers. It sets the sequences behind all ids, and lets workers check lanes, limits and waits again. It returns the jobs that had the id of a finished one, with their new ids.';
