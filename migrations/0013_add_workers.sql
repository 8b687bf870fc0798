-- Safe before the new code. Workers of versions 10 and 11 write their limits as before, and triggers turn that into declarations.

-- First, because its lock keeps the limits as they are until the new triggers exist.
DROP TRIGGER keep_held_limits ON {schema}.limits;
DROP FUNCTION {schema}.keep_held_limits();
COMMENT ON COLUMN {schema}.limits.declared IS 'True: the strictest of what workers declare. It counts where there is no other row';
COMMENT ON COLUMN {schema}.limits.held_until IS 'Only for the statements of workers of version 11';

ALTER TABLE {schema}.kind_state ADD COLUMN names text[] COLLATE "C";
COMMENT ON COLUMN {schema}.kind_state.names IS 'All names of the kind, the current one first. Each has the same array. NULL: it has one name';

CREATE TABLE {schema}.worker (
  name        text        COLLATE "C" NOT NULL,
  version     text        NOT NULL,
  kinds       text[]      COLLATE "C" NOT NULL,
  slots       int,
  started_at  timestamptz NOT NULL DEFAULT now(),
  seen_at     timestamptz NOT NULL DEFAULT now(),
  expires_at  timestamptz NOT NULL,
  remove_at   timestamptz,
  CONSTRAINT worker_pkey PRIMARY KEY (name)
) WITH (fillfactor = 50);

COMMENT ON TABLE {schema}.worker IS 'The live workers. Leases alone decide about the recovery of their jobs.';
COMMENT ON COLUMN {schema}.worker.kinds IS 'With their former names';
COMMENT ON COLUMN {schema}.worker.slots IS 'NULL: the row is a placeholder for workers of version 10 or 11';
COMMENT ON COLUMN {schema}.worker.expires_at IS 'Each heartbeat renews it. -infinity: the worker has stopped';
COMMENT ON COLUMN {schema}.worker.remove_at IS 'The end of the grace period, which begins when another worker finds the row expired';

CREATE TABLE {schema}.declaration (
  kind          text    COLLATE "C" NOT NULL,
  worker        text    COLLATE "C" NOT NULL,
  names         text[]  COLLATE "C" NOT NULL,
  per_lane      int,
  in_all        int,
  lane_starts   int,
  lane_period   double precision,
  lane_burst    int     NOT NULL DEFAULT 1,
  kind_starts   int,
  kind_period   double precision,
  kind_burst    int     NOT NULL DEFAULT 1,
  ordered       boolean NOT NULL DEFAULT false,
  stops         boolean NOT NULL DEFAULT false,
  CONSTRAINT declaration_pkey PRIMARY KEY (kind, worker)
);

COMMENT ON TABLE {schema}.declaration IS 'The limits in the code of a worker, for each name of its kinds. They count while the worker has a row.';
COMMENT ON COLUMN {schema}.declaration.names IS 'All names that the kind has in this code, the current one first';

-- The workers that have stored today's limits may still run. It is a loop, because Citus fails on such an INSERT ... SELECT.
DO LANGUAGE plpgsql $venturi_older$
DECLARE
  l record;
BEGIN
  FOR l IN SELECT *, CASE WHEN held_until IS NULL THEN 'schema 10' ELSE 'schema 11' END AS version FROM {schema}.limits
           WHERE declared AND coalesce(held_until > now(), true) LOOP
    INSERT INTO {schema}.worker (name, version, kinds, expires_at)
      VALUES (l.version || ': ' || l.kind, l.version, ARRAY[l.kind], coalesce(l.held_until, now() + interval '90 seconds'));
    INSERT INTO {schema}.declaration
      VALUES (l.kind, l.version || ': ' || l.kind, ARRAY[l.kind], l.per_lane, l.in_all, l.lane_starts, l.lane_period, l.lane_burst,
              l.kind_starts, l.kind_period, l.kind_burst, l.ordered, l.stops);
  END LOOP;
END
$venturi_older$;

-- worker_functions.sql replaces these two.
CREATE FUNCTION {schema}.older_worker_declares() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN coalesce(NEW, OLD); END';
CREATE FUNCTION {schema}.older_worker_declared() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
CREATE TRIGGER older_worker_declares BEFORE INSERT OR DELETE ON {schema}.limits
  FOR EACH ROW EXECUTE FUNCTION {schema}.older_worker_declares();
CREATE TRIGGER older_worker_declared AFTER INSERT OR DELETE ON {schema}.limits
  FOR EACH STATEMENT EXECUTE FUNCTION {schema}.older_worker_declared();

-- A role may do with the new tables what it may do with `limits`.
DO LANGUAGE plpgsql $venturi_workers$
DECLARE
  home CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  what text;
  who  text;
BEGIN
  FOR what, who IN
    SELECT a.privilege_type, coalesce(nullif(a.grantee, 0)::regrole::text, 'PUBLIC')
    FROM pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
    WHERE c.relnamespace = home AND c.relname = 'limits' AND a.grantee <> c.relowner
  LOOP
    EXECUTE format('GRANT %s ON %s.worker, %s.declaration TO %s', what, home, home, who);
  END LOOP;
END
$venturi_workers$;
