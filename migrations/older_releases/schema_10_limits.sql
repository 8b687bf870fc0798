-- Turns the limits that workers of schema 10 write into declarations.
--
-- These workers have no rows in `worker`. For each kind, a placeholder named "schema 10: KIND" stands
-- for them, with the limits that were written last. Their claims renew it. Its declaration stays after
-- it has expired, so that a claim can revive it.

-- Stores a declaration instead of the write. A DELETE declares that the kind has no limits: all fields of NEW are NULL.
CREATE OR REPLACE FUNCTION {schema}.older_worker_declares() RETURNS trigger
LANGUAGE plpgsql
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
AS $venturi_older_worker_declares$
DECLARE
  of_kind CONSTANT text := coalesce(NEW.kind, OLD.kind);
  who     CONSTANT text := 'schema 10: ' || of_kind;
BEGIN
  IF NOT coalesce(NEW.declared, OLD.declared) OR NEW.lane <> '' OR current_setting('venturi.declaring', true) = 'derived'
      OR is_restored(NEW.changed_at) THEN
    RETURN coalesce(NEW, OLD);
  END IF;
  PERFORM renew_older_worker(who, of_kind, held_until => NULL);
  DELETE FROM declaration d WHERE d.kind = of_kind AND d.worker = who;
  INSERT INTO declaration VALUES (
    of_kind, who, ARRAY[of_kind], NEW.per_lane, NEW.in_all, NEW.lane_starts, NEW.lane_period, coalesce(NEW.lane_burst, 1),
    NEW.kind_starts, NEW.kind_period, coalesce(NEW.kind_burst, 1), NEW.ordered IS TRUE, NEW.stops IS TRUE);
  PERFORM set_config('venturi.declaring', 'older', true);
  RETURN NULL;
END
$venturi_older_worker_declares$;

-- Applies these declarations. It runs after the statement, because a trigger must not change rows that its statement has yet to reach.
CREATE OR REPLACE FUNCTION {schema}.older_worker_declared() RETURNS trigger
LANGUAGE plpgsql
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_older_worker_declared$
BEGIN
  IF current_setting('venturi.declaring', true) = 'older' THEN
    PERFORM set_config('venturi.declaring', '', true);
    PERFORM apply_declarations(ARRAY(SELECT w.kinds[1] FROM worker w WHERE w.slots IS NULL AND w.seen_at = now() ORDER BY w.name));
    PERFORM expire_workers(false);
  END IF;
  RETURN NULL;
END
$venturi_older_worker_declared$;

-- Renews or revives the declarations of version 10 for these kinds, at most every 30 seconds. Call it before the limits are read.
-- Locks: it gives up on any lock after the shortest time-out there is. The next claim then tries again.
CREATE OR REPLACE FUNCTION {schema}.older_worker_claims(kinds text[]) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET lock_timeout = 1
AS $venturi_older_worker_claims$
#variable_conflict use_variable
BEGIN
  kinds := ARRAY(
    SELECT k.kind FROM unnest(kinds) k (kind)
    WHERE EXISTS (
      SELECT FROM declaration d WHERE d.kind = k.kind AND d.worker = 'schema 10: ' || k.kind
        AND NOT EXISTS (SELECT FROM worker w WHERE w.name = d.worker AND w.seen_at > now() - interval '30 seconds' OFFSET 0)
      OFFSET 0));
  IF kinds <> '{}' THEN
    PERFORM renew_older_worker('schema 10: ' || k.kind, k.kind, NULL) FROM unnest(kinds) k (kind);
    PERFORM apply_declarations(kinds);
    PERFORM expire_workers(false);
  END IF;
EXCEPTION WHEN lock_not_available THEN
  RETURN;
END
$venturi_older_worker_claims$;
