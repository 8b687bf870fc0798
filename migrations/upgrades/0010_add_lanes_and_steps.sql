-- From schema 4. It reads all jobs, including the finished ones, and the journal.

ALTER TABLE {schema}.live ADD COLUMN IF NOT EXISTS losses smallint NOT NULL DEFAULT 0;
ALTER TABLE {schema}.kind_state ADD COLUMN needs int NOT NULL DEFAULT 0;
COMMENT ON TABLE {schema}.kind_state IS 'What workers have to know about a kind before they claim its jobs. Most kinds have no row.';

-- The other function of this name takes these calls, because its parameter `trace` has a default.
DROP FUNCTION {schema}.enqueue_keyed(text, json, int, double precision, timestamptz, text, text, text, json, bigint[], boolean, boolean);

-- Deadlines and once keys

ALTER TABLE {schema}.live ADD COLUMN claimed_at timestamptz, ADD COLUMN start_by timestamptz;

CREATE TABLE {schema}.once (
  kind       text        COLLATE "C" NOT NULL,
  key        text        COLLATE "C" NOT NULL,
  job_id     bigint      NOT NULL,
  expires_at timestamptz NOT NULL,
  CONSTRAINT once_pkey PRIMARY KEY (kind, key)
);
CREATE INDEX once_age ON {schema}.once (expires_at);

COMMENT ON TABLE {schema}.once IS
  'Jobs that stand for repeated calls until expires_at, even after their end. Deleting a row lets the next call enqueue again.';

-- Schedules

CREATE TABLE {schema}.schedule (
  name         text        COLLATE "C" NOT NULL,
  kind         text        COLLATE "C" NOT NULL,
  payload      json        NOT NULL DEFAULT 'null',
  priority     smallint    NOT NULL DEFAULT 1,
  dedup_key    text        COLLATE "C",
  trace        text        COLLATE "C",
  start_within double precision,
  times        text        NOT NULL,
  zone         text        NOT NULL DEFAULT 'UTC',
  missed       text        NOT NULL DEFAULT 'once',
  overlap      boolean     NOT NULL DEFAULT true,
  paused_at    timestamptz,
  counts_from  timestamptz NOT NULL DEFAULT now(),
  next_at      timestamptz,
  last_at      timestamptz,
  last_job     bigint,
  problem      text,
  revision     int,
  declared     text,
  declared_at  timestamptz,
  conflict_at  timestamptz,
  CONSTRAINT schedule_pkey PRIMARY KEY (name),
  CONSTRAINT schedule_valid CHECK (
    octet_length(name) BETWEEN 1 AND 100 AND octet_length(kind) BETWEEN 1 AND 100 AND priority BETWEEN 0 AND 2
    AND coalesce(octet_length(dedup_key) BETWEEN 1 AND 200, true) AND coalesce(start_within >= 0, true))
);

COMMENT ON TABLE {schema}.schedule IS
  'Jobs that are stored again and again. You may change the columns from kind to paused_at. Workers follow at once.';

-- It gets its body with the other functions.
CREATE FUNCTION {schema}.schedule_changed() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE TRIGGER schedule_changed BEFORE INSERT OR UPDATE OF times, zone, paused_at ON {schema}.schedule
  FOR EACH ROW EXECUTE FUNCTION {schema}.schedule_changed();

-- Lanes and limits

-- Ready jobs with a lane have a state of their own, -1. So claims without lanes never read them, and claims through lanes never
-- read anything else.

-- Citus takes a constraint only in a command of its own.
ALTER TABLE {schema}.live ADD COLUMN lane text COLLATE "C";
ALTER TABLE {schema}.live DROP CONSTRAINT live_valid;
ALTER TABLE {schema}.live ADD CONSTRAINT live_valid CHECK (
  priority BETWEEN 0 AND 2 AND state BETWEEN -1 AND 2 AND octet_length(kind) BETWEEN 1 AND 100
  AND failure_count BETWEEN 0 AND run_count AND (state >= 0 OR coalesce(lane, '') > '')
  AND CASE WHEN state = 2 THEN run_count > 0 AND claimed_by IS NOT NULL AND claim_expires_at IS NOT NULL
           ELSE coalesce(claim_expires_at, cancel_requested_at) IS NULL AND claimed_by IS NULL END);
ALTER TABLE {schema}.finished ADD COLUMN lane text COLLATE "C";
ALTER TABLE {schema}.schedule ADD COLUMN lane text COLLATE "C";

-- The jobs of a lane, in the order in which they start.
CREATE INDEX live_lanes ON {schema}.live (kind, priority, lane, created_at, id) WHERE state = -1;
-- Jobs that an older worker has made ready without regard to their lanes.
CREATE INDEX live_astray ON {schema}.live (id) WHERE state = 0 AND lane > '';
CREATE INDEX finished_stops ON {schema}.finished (kind, lane, finished_at) WHERE status = 4 AND lane > '';

COMMENT ON COLUMN {schema}.live.state IS
  '-1 ready in a lane, 0 ready, 1 scheduled (visible_at lies ahead; a worker makes it ready when due), 2 claimed';

CREATE TABLE {schema}.limits (
  kind          text        COLLATE "C" NOT NULL,
  lane          text        COLLATE "C" NOT NULL DEFAULT '',
  declared      boolean     NOT NULL DEFAULT false,
  per_lane      int,
  in_all        int,
  lane_starts   int,
  lane_period   double precision,
  lane_burst    int         NOT NULL DEFAULT 1,
  kind_starts   int,
  kind_period   double precision,
  kind_burst    int         NOT NULL DEFAULT 1,
  ordered       boolean     NOT NULL DEFAULT false,
  stops         boolean     NOT NULL DEFAULT false,
  changed_at    timestamptz NOT NULL DEFAULT now(),
  CONSTRAINT limits_pkey PRIMARY KEY (kind, lane, declared),
  CONSTRAINT limits_valid CHECK (
    octet_length(kind) BETWEEN 1 AND 100 AND per_lane >= 0 AND in_all >= 0
    AND (lane_starts IS NULL) = (lane_period IS NULL) AND lane_burst BETWEEN 1 AND coalesce(lane_starts, 1)
    AND (kind_starts IS NULL) = (kind_period IS NULL) AND kind_burst BETWEEN 1 AND coalesce(kind_starts, 1)
    AND lane_period > 0 AND kind_period > 0 AND (ordered OR NOT stops)
    AND (lane = '' OR NOT declared AND in_all IS NULL AND kind_starts IS NULL AND NOT ordered))
);

COMMENT ON TABLE {schema}.limits IS
  'How many jobs of a kind may run or start. You may change the rows with declared = false. Workers follow at once.';

CREATE TABLE {schema}.lane (
  kind        text        COLLATE "C" NOT NULL,
  lane        text        COLLATE "C" NOT NULL,
  next_start  timestamptz,
  released_at timestamptz,
  CONSTRAINT lane_pkey PRIMARY KEY (kind, lane)
) WITH (fillfactor = 50, autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000);

-- They get their bodies with the other functions.
CREATE FUNCTION {schema}.waits_for(job_id bigint, OUT reason text, OUT until timestamptz)
  LANGUAGE plpgsql STABLE AS 'BEGIN END';
CREATE FUNCTION {schema}.limits_changed() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
CREATE TRIGGER limits_changed AFTER INSERT OR UPDATE OR DELETE ON {schema}.limits
  FOR EACH ROW EXECUTE FUNCTION {schema}.limits_changed();

-- Throughput

CREATE TABLE {schema}.throughput (
  minute    timestamptz NOT NULL,
  kind      text        COLLATE "C" NOT NULL,
  completed bigint      NOT NULL,
  retried   bigint      NOT NULL,
  dead      bigint      NOT NULL,
  CONSTRAINT throughput_pkey PRIMARY KEY (minute, kind)
) WITH (fillfactor = 50, autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000);

-- Steps, signals and children

-- A job can have children. They are ordinary jobs that name it.
ALTER TABLE {schema}.live ADD COLUMN parent bigint;
ALTER TABLE {schema}.finished ADD COLUMN parent bigint;
CREATE INDEX live_children ON {schema}.live (parent, id) WHERE parent IS NOT NULL;
CREATE INDEX finished_children ON {schema}.finished (parent, id) WHERE parent IS NOT NULL;

-- The steps of a job and the signals for it are entries of its journal. Each name is used once by a step, and once by a signal.
ALTER TABLE {schema}.journal DROP CONSTRAINT journal_valid;
ALTER TABLE {schema}.journal ADD CONSTRAINT journal_valid CHECK (
  event BETWEEN 3 AND 15 AND run_no >= 0
  AND CASE WHEN event > 9 THEN claimed_by IS NULL ELSE claimed_by IS NOT NULL OR event = 5 END) NOT VALID;
CREATE UNIQUE INDEX journal_step ON {schema}.journal (job_id, note, (event = 14)) WHERE event > 12;

COMMENT ON COLUMN {schema}.journal.event IS
  '3 completed, 4 dead, 5 cancelled, 6 retried, 7 paused, 8 released, 9 stale-recovered, 10 merged, 11 requeued, 12 cancel-requested, 13 step, 14 signal, 15 children';

CREATE OR REPLACE VIEW {schema}.journal_entries AS
  SELECT j.job_id, j.run_no,
         ('{completed,dead,cancelled,retried,paused,released,stale-recovered,merged,requeued,cancel-requested,step,signal,children}'::text[])
           [j.event - 2] AS event,
         j.at, j.claimed_by, j.note, j.attachment, j.id
  FROM {schema}.journal j
  UNION ALL
  SELECT f.id, f.run_count,
         CASE f.outcome WHEN 3 THEN 'completed' WHEN 4 THEN 'dead' WHEN 5 THEN 'cancelled' ELSE 'stale-recovered' END,
         f.finished_at, f.claimed_by, f.note, f.attachment, NULL
  FROM {schema}.finished f;

-- The same work needs more privileges now. Each role is recognised by some that it has.
DO LANGUAGE plpgsql $venturi_roles$
DECLARE
  home    CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  command text;
BEGIN
  FOR command IN
    WITH rule (has, gets) AS (VALUES
      -- SQL callers and producers
      (ARRAY['INSERT live', 'INSERT journal'],
       ARRAY['SELECT,INSERT,UPDATE once', 'SELECT journal']),
      -- Producers
      (ARRAY['INSERT live', 'INSERT journal', 'DELETE finished'], ARRAY['DELETE journal']),
      -- Workers
      (ARRAY['UPDATE live', 'DELETE live', 'INSERT finished', 'DELETE journal', 'SELECT kind_state'],
       ARRAY['INSERT live', 'INSERT payload', 'INSERT,UPDATE kind_state',
             'SELECT,INSERT,UPDATE schedule', 'SELECT,INSERT,UPDATE,DELETE once',
             'SELECT,INSERT,UPDATE,DELETE limits', 'SELECT,INSERT,UPDATE,DELETE lane',
             'SELECT,INSERT,UPDATE,DELETE throughput']),
      -- All who read the view. Its column waits_for reads these tables with the caller's privileges.
      (ARRAY['SELECT jobs'],
       ARRAY['SELECT live', 'SELECT finished', 'SELECT kind_state', 'SELECT limits',
             'SELECT lane']),
      -- Readers
      (ARRAY['SELECT jobs', 'SELECT kind_state'], ARRAY['SELECT schedule', 'SELECT throughput']),
      -- Operators
      (ARRAY['INSERT kind_state', 'UPDATE kind_state', 'DELETE kind_state'],
       ARRAY['INSERT,UPDATE,DELETE schedule', 'INSERT,UPDATE,DELETE limits',
             'INSERT,UPDATE,DELETE lane'])
    ), held AS (
      SELECT a.grantee, array_agg(a.privilege_type || ' ' || c.relname) COLLATE "default" AS privileges
      FROM pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
      WHERE c.relnamespace = home AND a.grantee <> c.relowner
      GROUP BY a.grantee)
    SELECT format('GRANT %s ON %s.%I TO %s', split_part(g.it, ' ', 1), home, split_part(g.it, ' ', 2),
                  coalesce(nullif(h.grantee, 0)::regrole::text, 'PUBLIC'))
    FROM held h JOIN rule r ON h.privileges @> r.has, unnest(r.gets) g (it)
  LOOP
    EXECUTE command;
  END LOOP;
END
$venturi_roles$;
