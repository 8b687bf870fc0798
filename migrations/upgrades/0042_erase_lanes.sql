-- From schema 37. It reads no job.

ALTER TABLE {schema}.output ADD kind text COLLATE "C";

DROP FUNCTION IF EXISTS {schema}.signal_timeout(bigint, text);
DROP FUNCTION IF EXISTS {schema}.signal_timeout_on_node(bigint, text);

-- The outbox

ALTER TABLE {schema}.relay ADD commits int NOT NULL DEFAULT 0;

-- Handovers

ALTER TABLE {schema}.declaration ADD in_a_row boolean NOT NULL DEFAULT false;
ALTER TABLE {schema}.policy ADD in_a_row boolean NOT NULL DEFAULT false;

-- A worker that hands a job over stores rows in `once`, and moves signals in `journal`. Only workers could delete rows of `once`.
DO LANGUAGE plpgsql $venturi_roles$
DECLARE
  home CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  who  text;
BEGIN
  FOR who IN
    SELECT coalesce(nullif(a.grantee, 0)::regrole::text, 'PUBLIC')
    FROM pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
    WHERE c.relnamespace = home AND c.relname = 'once' AND a.grantee <> c.relowner AND a.privilege_type = 'DELETE'
  LOOP
    EXECUTE format('GRANT INSERT ON %s.once TO %s', home, who);
    EXECUTE format('GRANT UPDATE ON %s.journal TO %s', home, who);
  END LOOP;
END
$venturi_roles$;

-- Erasure, progress and times

-- Children, follow-ups, once keys and output may outlast their job. Then only these columns say whose they are.
ALTER TABLE {schema}.live ADD origins text[] COLLATE "C";
ALTER TABLE {schema}.finished ADD origins text[] COLLATE "C";
ALTER TABLE {schema}.once ADD lane text COLLATE "C";
ALTER TABLE {schema}.output ADD origins text[] COLLATE "C", ADD with_children boolean NOT NULL DEFAULT false;

ALTER TABLE {schema}.throughput
  ADD run_times int[], ADD waits int[], ADD half_hour_run_times int[], ADD half_hour_waits int[], ADD worker_starts timestamptz[];

-- The view needs them. Their bodies follow with the other functions.
CREATE FUNCTION {schema}.done_with_children(job bigint, done bigint, total bigint) RETURNS bigint
  LANGUAGE plpgsql STABLE AS 'BEGIN RETURN done; END';
CREATE FUNCTION {schema}.total_with_children(job bigint, done bigint, total bigint) RETURNS bigint
  LANGUAGE plpgsql STABLE AS 'BEGIN RETURN total; END';

-- Operators erase lanes. Only they can delete schedules.
DO LANGUAGE plpgsql $venturi_roles$
DECLARE
  home CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  who  text;
BEGIN
  FOR who IN
    SELECT coalesce(nullif(a.grantee, 0)::regrole::text, 'PUBLIC')
    FROM pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
    WHERE c.relnamespace = home AND c.relname = 'schedule' AND a.grantee <> c.relowner AND a.privilege_type = 'DELETE'
  LOOP
    EXECUTE format('GRANT SELECT, DELETE ON %1$s.once, %1$s.turn, %1$s.lane_change TO %2$s', home, who);
  END LOOP;
END
$venturi_roles$;

-- IDs on Citus

CREATE TABLE {schema}.id_range (
  first    bigint      NOT NULL,
  drawn    bigint      NOT NULL,
  begun_at timestamptz NOT NULL DEFAULT now(),
  source   text        COLLATE "C",
  CONSTRAINT id_range_pkey PRIMARY KEY (first, drawn, begun_at)
);

COMMENT ON TABLE {schema}.id_range IS 'On Citus: where the IDs of jobs and journal entries go on. It stays empty on a single server.';
