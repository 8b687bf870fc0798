-- The IDs of jobs and journal entries on Citus. A single server takes them from its sequences instead.
--
-- Each node has its own `journal_id_seq`. It stays behind when the schema moves, and restarts when Citus synchronises the node's metadata.
-- But the table `id_range` moves with the schema. An ID is the start of the newest range, plus a count from the node's sequence.
-- A range has one source, and any other source begins the next range. So IDs always rise, even if their jobs were deleted.
DO LANGUAGE plpgsql $venturi_citus$
BEGIN
  IF NOT EXISTS (SELECT FROM {schema}.list_shards()) THEN
    RETURN;
  END IF;

  -- The position in its range for a number of a node's sequence. Citus keeps the node's group above
  -- the lower 48 bits.
  CREATE OR REPLACE FUNCTION {schema}.place_in_id_range(drawn bigint) RETURNS bigint
  LANGUAGE sql IMMUTABLE
  AS $node$ SELECT drawn % (1::bigint << 48) % id_range_size() $node$;

  -- The range for a number of this node's sequence. `is_new` means that the table doesn't have it yet.
  -- The source changes with the node, with each new copy of the table or the sequence, and when a range is used up.
  CREATE OR REPLACE FUNCTION {schema}.id_range_for(drawn bigint) RETURNS TABLE (first bigint, source text, is_new boolean)
  LANGUAGE sql STABLE
  AS $node$
    SELECT CASE WHEN r.source = s.source THEN r.first ELSE r.first + id_range_size() END, s.source, r.source IS DISTINCT FROM s.source
    -- If two sources have begun a range at the same moment, the earlier one has it.
    FROM (SELECT r.first, r.source, r.tableoid AS copy FROM id_range r ORDER BY r.first DESC, r.drawn LIMIT 1) r,
      format('%s %s %s', r.copy, to_regclass('journal_id_seq')::oid, id_range_for.drawn - place_in_id_range(id_range_for.drawn)) s (source)
  $node$;

  -- Returns a new ID. It has the privileges of its owner, so that roles need the same grants as on a single server.
  -- It never waits: after a move, all transactions find the same next range, and each stores a row of its own for it until one has
  -- committed. So a committed ID always has a committed range.
  CREATE OR REPLACE FUNCTION {schema}.take_id() RETURNS bigint
  LANGUAGE plpgsql VOLATILE SECURITY DEFINER
  SET search_path = pg_catalog, {schema}, pg_temp
  -- Under a caller's `enable_seqscan = off`, the scan of the sequence looks worth compiling.
  SET jit = off
  AS $node$
  DECLARE
    -- The FROM waits while Citus replaces the sequence, and then finds the new one. nextval alone would fail.
    number CONSTANT bigint := (SELECT nextval(s.tableoid) FROM journal_id_seq s);
    range  record;
  BEGIN
    PERFORM refuse_beside_clone();
    SELECT * INTO range FROM id_range_for(number);
    IF NOT FOUND AND current_setting('transaction_isolation') IN ('repeatable read', 'serializable') THEN
      RAISE EXCEPTION 'venturi: the schema has come to this node after the transaction began' USING ERRCODE = '40001';
    ELSIF NOT FOUND THEN
      RAISE EXCEPTION 'venturi: the table id_range is empty, as after a TRUNCATE; call repair() as the owner of the tables'
        USING ERRCODE = '55000';
    ELSIF range.is_new THEN
      INSERT INTO id_range (first, drawn, source) VALUES (range.first, number, range.source);
    END IF;
    RETURN range.first + place_in_id_range(number);
  END
  $node$;

  -- The ID that take_id gives next. Without a range it is 0.
  CREATE OR REPLACE FUNCTION {schema}.peek_id() RETURNS numeric
  LANGUAGE plpgsql VOLATILE
  AS $node$
  DECLARE
    number CONSTANT bigint := next_id('journal_id_seq');
  BEGIN
    RETURN coalesce((SELECT r.first + place_in_id_range(number) FROM id_range_for(number) r), 0);
  END
  $node$;

  -- Lets the IDs go on behind `highest`, and at least so many ranges behind the newest one.
  CREATE OR REPLACE FUNCTION {schema}.skip_ids(highest bigint, ranges int) RETURNS void
  LANGUAGE plpgsql VOLATILE
  AS $node$
  DECLARE
    newest CONSTANT bigint := (SELECT max(r.first) FROM id_range r);
    closed CONSTANT bigint := greatest(highest - highest % id_range_size(), newest + ranges * id_range_size(), 0);
  BEGIN
    INSERT INTO id_range (first, drawn) VALUES (closed, 0);
  END
  $node$;
END
$venturi_citus$;
