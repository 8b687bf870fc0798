-- How the living entries are found without a mark, as after the upgrade or for a new kind.
--
-- Usually few rows are dead, and a scan of each index from its beginning does it. Late in a long
-- transaction that scan would take minutes, and nothing can limit the dead entries that it reads.
-- A census reads the tables instead, a few pages with each mark, and the newest first. Meanwhile
-- the mark has all that is written, so new jobs start as usual.

-- How many pages the table with this primary key has. The names of keys also work on Citus.
CREATE OR REPLACE FUNCTION {schema}.pages_of_table(key regclass) RETURNS bigint
LANGUAGE sql VOLATILE
AS $venturi_pages_of_table$
  SELECT pg_relation_size(own.indrelid) / current_setting('block_size')::int
  FROM pg_index own
  WHERE own.indexrelid = key
$venturi_pages_of_table$;

-- How many pages a census has to read.
CREATE OR REPLACE FUNCTION {schema}.pages_of_census() RETURNS bigint
LANGUAGE sql VOLATILE
AS $venturi_pages_of_census$
  SELECT max(pages_of_table(key))
  FROM unnest(ARRAY['live_pkey', 'turn_pkey', 'lane_change_pkey', 'wake_pkey']::regclass[]) key
$venturi_pages_of_census$;

-- True if a scan of the indexes from their beginning is quick. Claims ask this, and the server
-- would plan a function in SQL again for each of them.
CREATE OR REPLACE FUNCTION {schema}.has_few_dead_rows() RETURNS boolean
LANGUAGE plpgsql VOLATILE
AS $venturi_has_few_dead_rows$
DECLARE
  jobs CONSTANT oid := (
    SELECT own.indrelid FROM pg_index own WHERE own.indexrelid = 'live_pkey'::regclass);
BEGIN
  RETURN pg_stat_get_dead_tuples(jobs) < 50000
    -- A crash resets the counts. Those that can't explain the size of the table are not trusted.
    AND pg_stat_get_tuples_inserted(jobs) + 2000
      > pg_relation_size(jobs) / current_setting('block_size')::int;
END
$venturi_has_few_dead_rows$;

-- The keys of the living rows in these pages of each table, by the parts of their indexes.
CREATE OR REPLACE FUNCTION {schema}.census_pages(first_page bigint, end_page bigint)
RETURNS TABLE (part text, keys nummultirange)
LANGUAGE plpgsql STABLE
SET enable_indexscan = off
SET enable_tidscan = on
AS $venturi_census_pages$
DECLARE
  first  CONSTANT tid := format('(%s,0)', first_page);
  behind CONSTANT tid := format('(%s,0)', end_page);
BEGIN
  RETURN QUERY
  SELECT cell.name, range_agg(cell.span)
  FROM (
    -- One range for each second, or for each 100 transactions.
    SELECT entry.name, numrange(min(entry.key), max(entry.key), '[]') AS span
    FROM (
      SELECT
        CASE job.state
          WHEN {state.ready} THEN part_of_index('ready', job.kind, job.priority)
          WHEN {state.scheduled} THEN part_of_index('scheduled', job.kind, 0)
          ELSE part_of_index('running', '', 0)
        END,
        key_of(
          CASE job.state
            WHEN {state.ready} THEN job.created_at
            WHEN {state.scheduled} THEN job.visible_at
            ELSE job.claimed_at
          END,
          job.id),
        -6
      FROM live job
      WHERE job.ctid >= first AND job.ctid < behind
        AND job.state {hint.no_index} <> {state.ready_in_lane}
      UNION ALL
      SELECT part_of_index('unreadable', job.kind, 0), key_of(job.unreadable_at, 0), -6
      FROM live job
      WHERE job.ctid >= first AND job.ctid < behind
        AND (job.unreadable_until = job.visible_at) IS TRUE
      UNION ALL
      SELECT part_of_index('turn', own.kind, own.priority), key_of(own.due, 0), -6
      FROM turn own
      WHERE own.ctid >= first AND own.ctid < behind AND num_nulls(own.due) = 0
      UNION ALL
      SELECT part_of_index('blocked', own.kind, 0), key_of(own.checked_at, 0), -6
      FROM turn own
      WHERE own.ctid >= first AND own.ctid < behind
        AND num_nulls(own.due) = 1 AND num_nulls(own.since) = 0
      UNION ALL
      SELECT part_of_index('change', change.kind, change.priority), change.xid, -2
      FROM lane_change change
      WHERE change.ctid >= first AND change.ctid < behind
      UNION ALL
      SELECT part_of_index('wake', '', 0), noted.xid, -2
      FROM wake noted
      WHERE noted.ctid >= first AND noted.ctid < behind) entry (name, key, digits)
    GROUP BY entry.name, trunc(entry.key, entry.digits)) cell
  GROUP BY cell.name;
END
$venturi_census_pages$;

-- Takes the next step of a census, and adds what it finds to the mark.
CREATE OR REPLACE FUNCTION {schema}.go_on_with_census(
  INOUT known {schema}.mark, OUT has_found boolean)
LANGUAGE plpgsql STABLE
AS $venturi_go_on_with_census$
DECLARE
  -- 32 MB of each table
  first_page CONSTANT bigint := greatest(known.pages_left - 4000, 0);
  entries    record;
  before     nummultirange;
BEGIN
  has_found := false;
  FOR entries IN SELECT * FROM census_pages(first_page, known.pages_left) LOOP
    before      := coalesce(known.older ->> entries.part, '{}');
    has_found   := has_found OR NOT entries.keys <@ (before + known.times);
    known.older := known.older || jsonb_build_object(entries.part, (before + entries.keys)::text);
  END LOOP;
  known.pages_left := nullif(first_page, 0);
END
$venturi_go_on_with_census$;
