-- The keys of index entries, as numbers. So a multirange can hold a set of them, and merge sets.
--
-- The key of a time and an ID has the microseconds since 1970 before its point, and the ID behind
-- it. The jobs of one import have the same time, so only their IDs can tell the ended ones from the
-- rest. The key of a transaction is its ID.

-- Times and IDs that only a hand would write get the nearest usual key. The functions below widen
-- that one again, so that a range still has them.
CREATE OR REPLACE FUNCTION {schema}.key_of(at timestamptz, id bigint) RETURNS numeric
LANGUAGE sql STABLE
AS $venturi_key_of$
  SELECT CASE
    WHEN at > '2200-01-01Z' THEN 1e16
    WHEN at > 'epoch' THEN trunc(extract(epoch FROM at) * 1000000) + greatest(id, 0) * 1e-19
    ELSE 0
  END
$venturi_key_of$;

-- NULL for the keys that stand for many times, and for the missing end of a range.
CREATE OR REPLACE FUNCTION {schema}.time_of_key(key numeric) RETURNS timestamptz
LANGUAGE sql STABLE
AS $venturi_time_of_key$
  SELECT CASE
    WHEN key >= 1 AND key < 9e15 THEN timestamptz 'epoch' + trunc(key)::bigint * interval '1 us'
  END
$venturi_time_of_key$;

-- The entries that a range of such keys stands for. Both ends belong to it.
CREATE OR REPLACE FUNCTION {schema}.entries_between(keys numrange)
RETURNS TABLE (first_at timestamptz, first_id bigint, last_at timestamptz, last_id bigint)
LANGUAGE sql STABLE
AS $venturi_entries_between$
  SELECT
    {entries_between}
$venturi_entries_between$;

-- The name of the part of an index that has one kind and priority, such as 'ready 1 mail'.
CREATE OR REPLACE FUNCTION {schema}.part_of_index(index text, kind text, priority int) RETURNS text
LANGUAGE sql IMMUTABLE
AS $venturi_part_of_index$
  SELECT {part_of_index}
$venturi_part_of_index$;
