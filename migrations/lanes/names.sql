-- Joins the names of a kind, and parts them again. apply_declarations does that under its lock.

-- All names that declarations connect with this one, the current name first. NULL: no worker declares it.
CREATE OR REPLACE FUNCTION {schema}.declared_names(kind text) RETURNS text[]
LANGUAGE plpgsql
AS $venturi_declared_names$
#variable_conflict use_variable
BEGIN
  RETURN (
    WITH RECURSIVE reached (name, nth) AS (
      SELECT kind COLLATE "C", 0::bigint
      UNION
      SELECT n.name, n.nth FROM reached r
      CROSS JOIN LATERAL (
        SELECT DISTINCT d.names FROM declaration d
        WHERE d.kind = r.name AND EXISTS (SELECT FROM worker w WHERE w.name = d.worker OFFSET 0)) d
      CROSS JOIN unnest(d.names) WITH ORDINALITY n (name, nth))
    SELECT array_agg(n.name ORDER BY n.nth, n.name)
    FROM (SELECT r.name, max(r.nth) AS nth FROM reached r WHERE r.nth > 0 GROUP BY r.name) n);
END
$venturi_declared_names$;

-- Copies what counts for all these names to each of them: the limits of operators, and the cooldowns of lanes.
-- Nothing changes while the names belong together, so the triggers on `limits` do nothing.
CREATE OR REPLACE FUNCTION {schema}.inherit_rules(names text[]) RETURNS void
LANGUAGE plpgsql
AS $venturi_inherit_rules$
BEGIN
  PERFORM set_config('venturi.declaring', 'inherited', true);
  INSERT INTO limits AS l (kind, lane, per_lane, in_all, lane_starts, lane_period, lane_burst,
                           kind_starts, kind_period, kind_burst, ordered, stops, changed_at)
  SELECT n.kind, r.lane, r.per_lane, r.in_all, r.lane_starts, r.lane_period, r.lane_burst,
         r.kind_starts, r.kind_period, r.kind_burst, r.ordered, r.stops, r.changed_at
  FROM (SELECT DISTINCT ON (o.lane) o.* FROM limits o WHERE o.kind = ANY (names) AND NOT o.declared
        ORDER BY o.lane, o.changed_at DESC, array_position(names, o.kind)) r,
    unnest(array_remove(names, r.kind)) n (kind)
  ON CONFLICT (kind, lane, declared) DO UPDATE
  SET per_lane = excluded.per_lane, in_all = excluded.in_all, lane_starts = excluded.lane_starts, lane_period = excluded.lane_period,
      lane_burst = excluded.lane_burst, kind_starts = excluded.kind_starts, kind_period = excluded.kind_period,
      kind_burst = excluded.kind_burst, ordered = excluded.ordered, stops = excluded.stops, changed_at = excluded.changed_at
  WHERE l.changed_at < excluded.changed_at;
  PERFORM set_config('venturi.declaring', '', true);
  INSERT INTO lane AS s (kind, lane, cools_until, next_start)
  SELECT n.kind, c.lane, max(c.cools_until), max(c.cools_until) FROM lane c, unnest(array_remove(names, c.kind)) n (kind)
  WHERE c.kind = ANY (names) AND c.cools_until > now() GROUP BY 1, 2 ORDER BY 1, 2
  ON CONFLICT (kind, lane) DO UPDATE
  SET cools_until = greatest(s.cools_until, excluded.cools_until), next_start = greatest(s.next_start, excluded.next_start);
END
$venturi_inherit_rules$;

-- The advisory lock of a name. hold_names shares it, and store_kind_names takes it alone.
CREATE OR REPLACE FUNCTION {schema}.name_key(kind text) RETURNS bigint
LANGUAGE sql STABLE
AS $venturi_name_key$
  SELECT hashtextextended(format('venturi name %L %L', (current_schemas(false))[2], kind), 0)
$venturi_name_key$;

-- Waits until a change of the kind's names has committed, and returns them. They stay the same to the end of the transaction.
CREATE OR REPLACE FUNCTION {schema}.hold_names(kind text) RETURNS text[]
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_hold_names$
BEGIN
  PERFORM pg_advisory_xact_lock_shared(name_key(kind));
  RETURN names_of(kind);
END
$venturi_hold_names$;

-- Stores that these are all names of one kind. A name that no longer belongs to it becomes a kind of its own.
CREATE OR REPLACE FUNCTION {schema}.store_kind_names(all_names text[]) RETURNS void
LANGUAGE plpgsql
AS $venturi_store_kind_names$
BEGIN
  IF names_of(all_names[1]) <> all_names THEN
    PERFORM pg_advisory_xact_lock(name_key(n.name)) FROM unnest(all_names) a (name), unnest(names_of(a.name)) n (name);
  END IF;
  PERFORM inherit_rules(s.names), remember_rules(s.names)
  FROM kind_state s WHERE s.kind = ANY (all_names) AND NOT s.names <@ all_names GROUP BY s.names;
  IF NOT names_of(all_names[1]) @> all_names AND EXISTS (SELECT FROM kind_state s WHERE s.kind = ANY (all_names) AND s.used_at IS NOT NULL) THEN
    PERFORM drop_undone_rules(all_names);
  END IF;
  UPDATE kind_state s SET names = NULL, used_at = coalesce(s.used_at, '-infinity')
  WHERE s.kind = ANY (ARRAY(SELECT unnest(o.names) FROM kind_state o WHERE o.kind = ANY (all_names)))
    AND (s.kind <> ALL (all_names) OR cardinality(all_names) = 1);
  INSERT INTO kind_state (kind, names)
  SELECT n.name, all_names FROM unnest(all_names) n (name)
  WHERE cardinality(all_names) > 1 AND NOT EXISTS (SELECT FROM kind_state s WHERE s.kind = n.name AND s.names = all_names OFFSET 0)
  ON CONFLICT (kind) DO UPDATE SET names = excluded.names;
  UPDATE kind_state s SET cools_until = c.until
  FROM (SELECT max(k.cools_until) FROM kind_state k WHERE k.kind = ANY (all_names)) c (until)
  WHERE s.kind = ANY (all_names) AND c.until > coalesce(s.cools_until, now());
END
$venturi_store_kind_names$;
