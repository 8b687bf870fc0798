-- Safe before the new code. Older workers use these tables only through functions.

-- The functions that use the first two tables have the privileges of their owner.

CREATE TABLE {schema}.outbox (
  xid  bigint NOT NULL,
  nth  int NOT NULL,
  job  bigint,
  news text NOT NULL,
  PRIMARY KEY (xid, nth)
) WITH (vacuum_truncate = false);
COMMENT ON TABLE {schema}.outbox IS 'Notifications that a worker sends for the transactions that have stored them';

CREATE TABLE {schema}.relay (
  open_until timestamptz PRIMARY KEY,
  next_xid   bigint NOT NULL,
  is_over    boolean NOT NULL,
  open_xids  bigint[] NOT NULL
) WITH (vacuum_truncate = false);
COMMENT ON TABLE {schema}.relay IS 'One row: until when transactions may use the outbox, and which of them may still have rows there';

-- The next two keys end in a growing version, so that a scan from the end finds a row before the versions that an old snapshot keeps.

CREATE TABLE {schema}.run_list (
  version       bigint NOT NULL,
  first_version bigint NOT NULL,
  kind          text COLLATE "C" NOT NULL,
  job_ids       bigint[],
  job_tids      tid[],
  PRIMARY KEY (kind, version)
) WITH (vacuum_truncate = false);
COMMENT ON TABLE {schema}.run_list IS 'The jobs of a kind with in_all that may be running, while an old snapshot is open. Claims maintain it.';
COMMENT ON COLUMN {schema}.run_list.job_ids IS 'NULL: the kind has no list now';
COMMENT ON COLUMN {schema}.run_list.job_tids IS 'Where the rows of the first of these jobs were last seen';

CREATE TABLE {schema}.rate_state (
  version    bigint NOT NULL,
  updates    bigint NOT NULL DEFAULT 0,
  expires_at timestamptz NOT NULL,
  debt       double precision,
  memory     double precision,
  kind       text COLLATE "C" NOT NULL,
  lane       text COLLATE "C" NOT NULL,
  times      timestamptz[],
  starts     int[],
  PRIMARY KEY (kind, lane, version)
) WITH (fillfactor = 50, autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000, vacuum_truncate = false);
CREATE INDEX rate_state_age ON {schema}.rate_state (expires_at);
COMMENT ON TABLE {schema}.rate_state IS 'The recent starts under a rate. They take precedence over the same columns of the table lane.';

-- A role may do with these two tables what it may do with `lane`.
DO LANGUAGE plpgsql $venturi_roles$
DECLARE
  home CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  what text;
  who  text;
BEGIN
  FOR what, who IN
    SELECT a.privilege_type, coalesce(nullif(a.grantee, 0)::regrole::text, 'PUBLIC')
    FROM pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
    WHERE c.relnamespace = home AND c.relname = 'lane' AND a.grantee <> c.relowner
  LOOP
    EXECUTE format('GRANT %s ON %s.run_list, %s.rate_state TO %s', what, home, home, who);
  END LOOP;
END
$venturi_roles$;
