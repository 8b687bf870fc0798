-- From schema 10. It reads all jobs, including the finished ones.

-- Children

-- Workers need these privileges for the children of a job, and docs/security.md of version 10 did not name them.
DO LANGUAGE plpgsql $venturi_workers$
DECLARE
  home CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  who  text;
BEGIN
  FOR who IN
    SELECT coalesce(nullif(a.grantee, 0)::regrole::text, 'PUBLIC')
    FROM pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
    WHERE c.relnamespace = home AND a.grantee <> c.relowner
    GROUP BY a.grantee
    HAVING array_agg(a.privilege_type || ' ' || c.relname)
      @> ARRAY['UPDATE live', 'DELETE live', 'INSERT finished', 'DELETE journal', 'SELECT kind_state']
  LOOP
    EXECUTE format('GRANT SELECT ON %s.jobs TO %s', home, who);
    EXECUTE format('GRANT USAGE ON SEQUENCE %s.job_id TO %s', home, who);
  END LOOP;
END
$venturi_workers$;

-- Schedules

ALTER TABLE {schema}.schedule ADD COLUMN earlier_jobs bigint[];
ALTER TABLE {schema}.schedule ADD COLUMN resume_at timestamptz;

CREATE INDEX schedule_due ON {schema}.schedule (coalesce(resume_at, next_at, '-infinity')) WHERE num_nonnulls(paused_at) = 0;

-- These may have been repaired, or have an expression that is valid now.
UPDATE {schema}.schedule SET counts_from = now(), next_at = NULL, problem = NULL WHERE problem IS NOT NULL;

CREATE OR REPLACE TRIGGER schedule_changed BEFORE INSERT OR UPDATE ON {schema}.schedule
  FOR EACH ROW EXECUTE FUNCTION {schema}.schedule_changed();

-- Workers and their declarations

ALTER TABLE {schema}.kind_state ADD COLUMN names text[] COLLATE "C";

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

-- They get their bodies with the other functions.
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

-- Turns and rates

CREATE TABLE {schema}.turn (
  due           timestamptz,
  since         timestamptz,
  running_since timestamptz NOT NULL,
  checked_at    timestamptz NOT NULL,
  priority      smallint    NOT NULL,
  misses        smallint    NOT NULL,
  kind          text        COLLATE "C" NOT NULL,
  lane          text        COLLATE "C" NOT NULL,
  next_by       timestamptz,
  rules_hash    bigint,
  job_ids       bigint[],
  job_ages      timestamptz[],
  passed_at     timestamptz,
  kept_at       timestamptz,
  -- With the time, so that a scan from the end finds the row before its deleted versions.
  CONSTRAINT turn_pkey PRIMARY KEY (lane, kind, priority, checked_at)
) WITH (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 5000, autovacuum_vacuum_cost_delay = 0,
        vacuum_index_cleanup = on, vacuum_truncate = off);
CREATE INDEX turn_due  ON {schema}.turn (kind, priority, due) WHERE due IS NOT NULL;
CREATE INDEX turn_idle ON {schema}.turn (checked_at) WHERE since IS NULL;
CREATE INDEX turn_passed ON {schema}.turn (kind, priority, passed_at) WHERE passed_at IS NOT NULL;

-- No two turns have the same key.
ALTER INDEX {schema}.turn_pkey SET (deduplicate_items = off);
ALTER INDEX {schema}.turn_due SET (deduplicate_items = off);

COMMENT ON TABLE {schema}.turn IS 'The place of each lane in the round of a kind and priority. Claims maintain it. Never change it.';

CREATE TABLE {schema}.lane_change (
  xid      bigint      NOT NULL,
  at       timestamptz NOT NULL,
  since    timestamptz,
  priority smallint    NOT NULL,
  sweeps   boolean     NOT NULL,
  kind     text        COLLATE "C" NOT NULL,
  lane     text        COLLATE "C" NOT NULL,
  -- With the transaction, so that no writer waits for another one.
  CONSTRAINT lane_change_pkey PRIMARY KEY (kind, priority, xid, lane, sweeps)
) WITH (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 5000, autovacuum_vacuum_cost_delay = 0,
        vacuum_index_cleanup = on, vacuum_truncate = off);

COMMENT ON TABLE {schema}.lane_change IS 'Lanes that a claim has to check. Triggers add the rows, and claims delete them. Never change it.';

-- With the time of the claim, so that a count can step over the runs that have ended.
DROP INDEX IF EXISTS {schema}.live_shared;
CREATE INDEX live_shared ON {schema}.live (lane, claimed_at) WHERE state = 2 AND lane >= '/' AND lane < '0';

ALTER TABLE {schema}.kind_state ADD COLUMN unmarked boolean;

ALTER TABLE {schema}.lane
  ADD COLUMN debt double precision, ADD COLUMN memory double precision, ADD COLUMN times timestamptz[], ADD COLUMN starts int[];

-- Earlier starts were not stored. But the nth last one was at least n gaps before next_start.
UPDATE {schema}.lane u SET debt = c.debt, memory = c.memory, times = c.times, starts = c.starts, next_start = c.next_start
FROM {schema}.lane s, LATERAL (
  SELECT greatest(date_part('epoch', s.next_start - now()) / r.gap, 1), r.period,
    array_agg(least(s.next_start - make_interval(secs => n * r.gap), now()) ORDER BY n),
    array_agg(least(r.step, r.starts - n + 1)::int ORDER BY n), now() + make_interval(secs => r.period)
  FROM (
    SELECT v.starts, v.period, v.period / (v.starts - v.burst + 1) AS gap, v.starts / 50 + 1 AS step
    FROM unnest(CASE WHEN s.kind = '' THEN ARRAY(SELECT DISTINCT k.kind FROM {schema}.limits k) ELSE ARRAY[s.kind] END) k (kind),
      LATERAL (SELECT * FROM {schema}.limits l WHERE l.kind = k.kind AND l.lane IN ('', s.lane) OFFSET 0) l,
      LATERAL (SELECT l.kind_starts, l.kind_period, l.kind_burst WHERE s.lane = ''
               UNION ALL SELECT l.lane_starts, l.lane_period, l.lane_burst WHERE s.lane > '') v (starts, period, burst)
    WHERE v.period BETWEEN 0.000001 AND 3153600000
    ORDER BY l.lane DESC, l.declared, v.period DESC LIMIT 1) r,
    generate_series(1, r.starts::bigint, r.step) n
  GROUP BY r.gap, r.period) c (debt, memory, times, starts, next_start)
WHERE isfinite(s.next_start) AND u.kind = s.kind AND u.lane = s.lane;

-- That has converted the state of a shared lane with the rate of any kind. So it is converted
-- again, with the rate of a kind that uses the lane. Unfinished jobs count first.
UPDATE {schema}.lane u SET debt = c.debt, memory = c.memory, times = c.times, starts = c.starts, next_start = c.next_start
FROM (
  WITH rate AS (
    SELECT s.lane, s.debt, s.times[1] AS last, l.kind, l.lane_starts AS starts, l.lane_period AS period,
      l.lane_period / (l.lane_starts - l.lane_burst + 1) AS gap, l.lane_starts / 50 + 1 AS step,
      row_number() OVER (PARTITION BY s.lane ORDER BY l.lane DESC, l.declared, l.lane_period DESC) AS nth,
      l.lane_period = s.memory AND l.lane_starts = (SELECT sum(n) FROM unnest(s.starts) n) AS was_used
    FROM {schema}.lane s CROSS JOIN (SELECT DISTINCT k.kind FROM {schema}.limits k) k
    CROSS JOIN LATERAL (SELECT * FROM {schema}.limits l WHERE l.kind = k.kind AND l.lane IN ('', s.lane) OFFSET 0) l
    WHERE s.kind = '' AND s.next_start = now() + make_interval(secs => s.memory) AND l.lane_period BETWEEN 0.000001 AND 3153600000),
  users AS (
    SELECT j.kind, j.lane, false AS has_ended FROM {schema}.live j WHERE EXISTS (TABLE rate) AND j.lane ^@ '/'
    UNION
    SELECT f.kind, f.lane, true FROM {schema}.finished f WHERE EXISTS (TABLE rate) AND f.lane ^@ '/'),
  old AS (SELECT DISTINCT ON (r.lane) r.lane, r.last + make_interval(secs => r.debt * r.gap) AS next_start FROM rate r WHERE r.was_used ORDER BY r.lane, r.nth),
  own AS (SELECT DISTINCT ON (r.lane) r.* FROM rate r JOIN users j USING (kind, lane) ORDER BY r.lane, j.has_ended, r.nth)
  SELECT r.lane, greatest(date_part('epoch', s.next_start - now()) / r.gap, 1), r.period,
    array_agg(least(s.next_start - make_interval(secs => n * r.gap), now()) ORDER BY n),
    array_agg(least(r.step, r.starts - n + 1)::int ORDER BY n), now() + make_interval(secs => r.period)
  FROM old s JOIN own r USING (lane), generate_series(1, r.starts::bigint, r.step) n
  GROUP BY r.lane, r.gap, r.period, s.next_start) c (lane, debt, memory, times, starts, next_start)
WHERE u.kind = '' AND u.lane = c.lane;

CREATE INDEX lane_age ON {schema}.lane ((coalesce(next_start, released_at, '-infinity')));

-- The values that the functions in lanes/ pass to each other.

CREATE TYPE {schema}.rate AS (
  starts int, period double precision, burst int, windows double precision[]);

CREATE TYPE {schema}.claim_request AS (
  kinds   text[],
  room    int[],     -- how many more of each kind the worker may take
  floor   int,       -- 0 any priority, 1 Normal or lower, 2 Low only
  want    int,       -- free slots
  spare   int,       -- how much further to search, because the last claims came back short
  skip    bigint[],  -- jobs to leave alone
  suspect boolean    -- take one job that was lost with its worker twice in a row
);

-- Where the next claim of a worker can begin to read. Times are seconds since 1970. All arrays but `open` are indexed by queue.
CREATE TYPE {schema}.claim_cursor AS (
  changes   bigint[],            -- all changes of earlier transactions are gone,
  open      bigint[],            -- except for those of these transactions
  turns     double precision[],
  jobs      double precision[],  -- the jobs without a lane
  laneless  double precision[],  -- when those last had their turn
  old_ages  double precision[],  -- the age of the oldest lane, if it waits behind younger ones
  old_turns double precision[],  -- its turn
  unpaid    int                  -- the turns that were read to find those, less what slots have paid since
);

-- The jobs of one kind and priority. The queues of the nth kind have the places from 3n - 2 to 3n.
CREATE TYPE {schema}.claim_queue AS (
  place        int,
  kind         text COLLATE "C",
  priority     smallint,
  names        text[] COLLATE "C",  -- NULL: the kind has one name
  limited      boolean,
  first_change bigint,
  first_turn   timestamptz,
  first_job    timestamptz,         -- of those without a lane
  age          timestamptz          -- of the job that is next. NULL: this claim can take none
);

-- The room in a whole kind. NULL means any number.
CREATE TYPE {schema}.held_kind AS (
  names   text[] COLLATE "C",
  key     bigint,        -- of its lock. NULL: it needs none
  places  int,
  starts  int,
  free_at timestamptz,   -- when to try again
  rate    {schema}.rate);

-- A lane that the claim has locked.
CREATE TYPE {schema}.held_lane AS (
  kind     text COLLATE "C",
  names    text[] COLLATE "C",
  lane     text COLLATE "C",
  priority smallint,
  since    timestamptz,   -- as in lane_change
  at       timestamptz    -- when it has changed. NULL: it has its turn
);

-- A turn, and the room in its lane.
CREATE TYPE {schema}.lane_visit AS (
  scope         bigint,        -- the same for all turns that share this room. NULL: the lane is not locked, so the turn stays
  was_due       timestamptz,
  due           timestamptz,
  since         timestamptz,
  running_since timestamptz,
  first_at      timestamptz,   -- in an ordered lane, the only job that may start
  first_id      bigint,
  place         int,           -- of its queue. NULL: the worker does not have the kind
  places        int,           -- how many more jobs may run
  starts        int,           -- how many may start under the rate. NULL: there is none
  tid           tid,
  priority      smallint,
  misses        smallint,
  kind          text COLLATE "C",
  lane          text COLLATE "C",
  names         text[] COLLATE "C",
  rate          {schema}.rate,
  rules_hash    bigint);

-- A job that the claim has locked, and may take.
CREATE TYPE {schema}.claim_offer AS (
  id         bigint,
  created_at timestamptz,
  scope      bigint,
  visit      int,
  place      int,
  places     int,
  starts     int,
  tid        tid,
  is_suspect boolean,
  is_late    boolean,   -- it is only claimed to be cancelled
  is_cut     boolean,   -- its lane may have more
  is_last    boolean    -- of its queue
);

-- They get their bodies with the other functions.
CREATE FUNCTION {schema}.job_changed() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
CREATE FUNCTION {schema}.lane_freed() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
CREATE FUNCTION {schema}.rules_changed() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';

CREATE TRIGGER job_added AFTER INSERT ON {schema}.live
  FOR EACH ROW WHEN (NEW.state < 0) EXECUTE FUNCTION {schema}.job_changed();
CREATE TRIGGER job_moved AFTER UPDATE OF state, lane, kind, priority, created_at ON {schema}.live
  FOR EACH ROW WHEN (NEW.state < 2 AND greatest(OLD.lane, NEW.lane) > '') EXECUTE FUNCTION {schema}.job_changed();
-- An exchange hands the lanes of its completed jobs to its own claim, which costs much less.
CREATE TRIGGER job_removed AFTER DELETE ON {schema}.live
  FOR EACH ROW WHEN (OLD.lane > '' AND current_setting('venturi.exchange', true) IS DISTINCT FROM 'on')
  EXECUTE FUNCTION {schema}.job_changed();
CREATE TRIGGER dead_job_removed AFTER DELETE ON {schema}.finished
  FOR EACH ROW WHEN (OLD.status = 4 AND OLD.lane > '') EXECUTE FUNCTION {schema}.lane_freed();
CREATE TRIGGER lane_resumed AFTER INSERT OR UPDATE OF released_at ON {schema}.lane
  FOR EACH ROW WHEN (NEW.released_at IS NOT NULL) EXECUTE FUNCTION {schema}.lane_freed();
CREATE TRIGGER rules_changed AFTER INSERT OR UPDATE OR DELETE ON {schema}.limits
  FOR EACH ROW EXECUTE FUNCTION {schema}.rules_changed();
CREATE TRIGGER names_changed AFTER INSERT OR UPDATE OF names OR DELETE ON {schema}.kind_state
  FOR EACH ROW EXECUTE FUNCTION {schema}.rules_changed();

-- The first claims give turns to the lanes that have jobs.
DO LANGUAGE plpgsql $venturi_sweeps$
DECLARE
  queue record;
BEGIN
  FOR queue IN SELECT DISTINCT j.kind, j.priority FROM {schema}.live j WHERE j.state = -1 LOOP
    INSERT INTO {schema}.lane_change (xid, at, priority, sweeps, kind, lane) VALUES (0, now(), queue.priority, true, queue.kind, '');
  END LOOP;
END
$venturi_sweeps$;

-- Each role that could claim jobs still can. Operators may call recheck_lanes.
DO LANGUAGE plpgsql $venturi_workers$
DECLARE
  home CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  who  text;
BEGIN
  FOR who IN
    SELECT coalesce(nullif(a.grantee, 0)::regrole::text, 'PUBLIC')
    FROM pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
    WHERE c.relnamespace = home AND a.grantee <> c.relowner
    GROUP BY a.grantee
    HAVING array_agg(a.privilege_type || ' ' || c.relname) @> ARRAY['UPDATE live', 'UPDATE lane']
  LOOP
    EXECUTE format('GRANT SELECT, INSERT, UPDATE, DELETE ON %1$s.turn, %1$s.lane_change TO %2$s', home, who);
  END LOOP;
  FOR who IN
    SELECT coalesce(nullif(a.grantee, 0)::regrole::text, 'PUBLIC')
    FROM pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
    WHERE c.relnamespace = home AND a.grantee <> c.relowner AND c.relname = 'kind_state' AND a.privilege_type = 'DELETE'
  LOOP
    EXECUTE format('GRANT SELECT, INSERT, UPDATE ON %s.lane_change TO %s', home, who);
  END LOOP;
END
$venturi_workers$;

-- Waits

ALTER TABLE {schema}.journal ADD COLUMN waits jsonb, ADD COLUMN part_of text;

ALTER TABLE {schema}.once ADD COLUMN is_over boolean;

CREATE TABLE {schema}.wake (
  job_id       bigint      NOT NULL,
  xid          bigint      NOT NULL,
  at           timestamptz NOT NULL,
  cancels      boolean     NOT NULL,
  cancelled_by text,
  -- With the transaction, so that no writer waits for another one.
  CONSTRAINT wake_pkey PRIMARY KEY (job_id, cancels, xid)
) WITH (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 5000, autovacuum_vacuum_cost_delay = 0,
        vacuum_index_cleanup = on, vacuum_truncate = off);
COMMENT ON TABLE {schema}.wake IS 'Jobs whose wait may be over, or that a cancel could not lock. Workers delete the rows. Never change it.';

-- The wait of a worker of version 14 or older, which wrote it into the note of a pause.
-- `seconds` is the length of that pause, if it is known. A wait with "old" takes its length from the handler.
CREATE FUNCTION {schema}.waits_in_note(note text, seconds numeric) RETURNS jsonb
LANGUAGE plpgsql STABLE
AS $venturi_waits_in_note$
DECLARE
  wait CONSTANT jsonb := CASE left(note, greatest(strpos(note, ': ') - 1, 0))
    WHEN 'sleeps' THEN CASE WHEN seconds IS NULL THEN '{"for": "sleep", "old": true}'
      ELSE jsonb_build_object('for', 'sleep', 'seconds', least(greatest(seconds, 0), 3153600000)) END
    -- Such a pause lasts an hour at most, so only the handler knows the timeout.
    WHEN 'waits for signal' THEN '{"for": "signal", "old": true}'
    WHEN 'waits for children' THEN '{"for": "children"}'
    WHEN 'waits for children or a dead one' THEN '{"for": "children", "or_dead": true}' END;
BEGIN
  RETURN CASE WHEN wait IS NOT NULL THEN jsonb_build_array(wait || jsonb_build_object('name', substr(note, strpos(note, ': ') + 2))) END;
END
$venturi_waits_in_note$;

-- They get their bodies with the other functions.
CREATE FUNCTION {schema}.entry_added() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE FUNCTION {schema}.child_ended() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';

CREATE TRIGGER entry_added BEFORE INSERT ON {schema}.journal
  FOR EACH ROW WHEN (NEW.event > 13 OR NEW.event = 7 AND NEW.waits IS DISTINCT FROM '[]') EXECUTE FUNCTION {schema}.entry_added();
CREATE TRIGGER child_ended AFTER INSERT ON {schema}.finished
  FOR EACH ROW WHEN (NEW.parent IS NOT NULL) EXECUTE FUNCTION {schema}.child_ended();

-- Jobs that may run again keep their waits. The first pause says when a wait began, and the last one what the job waits for now.
DO LANGUAGE plpgsql $venturi_waits$
DECLARE
  pause record;
  data  jsonb;
BEGIN
  FOR pause IN
    SELECT p.*, EXISTS (SELECT FROM {schema}.journal r WHERE r.job_id = p.job_id AND r.id > p.id AND r.event = 11) AS is_requeued
    FROM (
      SELECT e.job_id, e.id, e.note, e.run_no = j.run_count AS is_last, e.at, j.visible_at,
        row_number() OVER (PARTITION BY e.job_id, e.note ORDER BY e.id) AS nth
      FROM (SELECT l.id, l.run_count, l.visible_at FROM {schema}.live l WHERE l.run_count > 0
            UNION ALL
            SELECT f.id, f.run_count, f.visible_at FROM {schema}.finished f WHERE f.status > 3) j
      JOIN {schema}.journal e ON e.job_id = j.id
      WHERE e.event = 7 AND e.note ~ '^(sleeps: |waits for )'
        AND NOT EXISTS (SELECT FROM {schema}.journal c WHERE c.job_id = e.job_id AND c.id > e.id AND c.event = 3)) p
    WHERE p.nth = 1 OR p.is_last
  LOOP
    -- A later run has gone past a sleep. A requeue has overwritten its end.
    data := {schema}.waits_in_note(pause.note, CASE WHEN NOT pause.is_last THEN 0
      WHEN NOT pause.is_requeued THEN extract(epoch FROM pause.visible_at) - extract(epoch FROM pause.at) END);
    UPDATE {schema}.journal SET waits = data WHERE job_id = pause.job_id AND id = pause.id;
    -- An older process may have stored the signal or the last child, and died before it woke the job.
    IF pause.is_last AND data -> 0 ->> 'for' <> 'sleep' THEN
      INSERT INTO {schema}.wake (job_id, xid, at, cancels) VALUES (pause.job_id, 0, pause.at, false) ON CONFLICT DO NOTHING;
    END IF;
  END LOOP;
END
$venturi_waits$;

COMMENT ON VIEW {schema}.jobs IS
  'All jobs. status: pending, claimed, completed, dead, cancelled. priority: 0 high, 1 normal, 2 low. note: how the last run that ended did so. waits_for: why a pending job does not run yet. waits: its sleeps, signals and children. children: how many it has enqueued.';

-- Each role that could end jobs still can. Each one that could call `enqueue` can call `signal`.
DO LANGUAGE plpgsql $venturi_roles$
DECLARE
  home CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  role record;
BEGIN
  FOR role IN
    SELECT coalesce(nullif(a.grantee, 0)::regrole::text, 'PUBLIC') AS name, array_agg(a.privilege_type || ' ' || c.relname) AS has
    FROM pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
    WHERE c.relnamespace = home AND a.grantee <> c.relowner
    GROUP BY a.grantee
  LOOP
    IF role.has @> ARRAY['DELETE live'] THEN
      EXECUTE format('GRANT SELECT, INSERT, UPDATE, DELETE ON %s.wake TO %s', home, role.name);
    END IF;
    IF role.has @> ARRAY['UPDATE live', 'INSERT journal'] AND NOT role.has @> ARRAY['SELECT finished'] THEN
      EXECUTE format('GRANT SELECT (id) ON %s.finished TO %s', home, role.name);
    END IF;
  END LOOP;
END
$venturi_roles$;

-- Policies

ALTER TABLE {schema}.declaration
  ADD COLUMN attempts int, ADD COLUMN delays double precision[], ADD COLUMN least_delay double precision,
  ADD COLUMN jitter double precision, ADD COLUMN follow_up text, ADD COLUMN on_cancel boolean;

CREATE TABLE {schema}.policy (
  kind        text               COLLATE "C" NOT NULL,
  attempts    int,
  delays      double precision[] NOT NULL,
  least_delay double precision   NOT NULL,
  jitter      double precision   NOT NULL,
  follow_up   text,
  on_cancel   boolean            NOT NULL,
  is_in_doubt boolean            NOT NULL DEFAULT false,
  CONSTRAINT policy_pkey PRIMARY KEY (kind)
);

COMMENT ON TABLE {schema}.policy IS
  'What happens to failed jobs of a kind, derived from the declarations. It stays when no worker runs. A kind with the defaults has no row.';

-- It gets its body with the other functions.
CREATE FUNCTION {schema}.job_given_up() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
CREATE TRIGGER job_given_up AFTER INSERT ON {schema}.finished
  FOR EACH ROW WHEN (NEW.status > 3) EXECUTE FUNCTION {schema}.job_given_up();

-- A role may do with the new table what it may do with `declaration`. Each one that could recover jobs still can.
DO LANGUAGE plpgsql $venturi_roles$
DECLARE
  home CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  what text;
  who  text;
BEGIN
  FOR what, who IN
    SELECT CASE c.relname WHEN 'live' THEN 'SELECT' ELSE a.privilege_type END, coalesce(nullif(a.grantee, 0)::regrole::text, 'PUBLIC')
    FROM pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
    WHERE c.relnamespace = home AND a.grantee <> c.relowner
      AND (c.relname = 'declaration' OR c.relname = 'live' AND a.privilege_type = 'DELETE')
  LOOP
    EXECUTE format('GRANT %s ON %s.policy TO %s', what, home, who);
  END LOOP;
END
$venturi_roles$;

-- Cooldowns and unique jobs

ALTER TABLE {schema}.live ADD COLUMN unique_key text COLLATE "C";
ALTER TABLE {schema}.finished ADD COLUMN unique_key text COLLATE "C";

ALTER TABLE {schema}.kind_state ADD COLUMN cools_until timestamptz;
ALTER TABLE {schema}.lane ADD COLUMN cools_until timestamptz;
CREATE INDEX lane_cooling ON {schema}.lane (kind, cools_until) WHERE cools_until IS NOT NULL;

-- It gets its body with the other functions.
CREATE FUNCTION {schema}.cooldown_lifted() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';

CREATE TRIGGER cooldown_lifted AFTER UPDATE OF cools_until OR DELETE ON {schema}.lane
  FOR EACH ROW WHEN (OLD.cools_until IS NOT NULL) EXECUTE FUNCTION {schema}.cooldown_lifted();
-- A kind that cools down counts as one with limits.
CREATE TRIGGER cooldown_added AFTER INSERT ON {schema}.kind_state
  FOR EACH ROW WHEN (NEW.cools_until IS NOT NULL) EXECUTE FUNCTION {schema}.limits_changed();
CREATE TRIGGER cooldown_changed AFTER UPDATE OF cools_until ON {schema}.kind_state
  FOR EACH ROW WHEN (num_nulls(OLD.cools_until, NEW.cools_until) = 1 OR NEW.cools_until < OLD.cools_until)
  EXECUTE FUNCTION {schema}.limits_changed();

-- A backlog in the lanes of one queue, which claims serve without a survey. Times are seconds since 1970.
CREATE TYPE {schema}.lane_backlog AS (
  place       int,               -- of its queue
  limited     boolean,           -- some of the worker's kinds have limits
  surveyed_at double precision,
  first_turn  double precision,
  served_at   double precision
);

-- These two of Citus get more parameters.
DROP FUNCTION IF EXISTS {schema}.enqueue_keyed_on_node(
  text, json, int, double precision, timestamptz, text, text, text, json, bigint[], boolean, boolean, text, double precision, text,
  double precision, timestamptz, text);
DROP FUNCTION IF EXISTS {schema}.enqueue_from_coordinator(
  text, json, int, double precision, text, text, timestamptz, boolean, double precision, text, double precision, text);

-- `enqueue` and `enqueue_keyed` get more parameters. The old functions stay under other names, and call the new ones. A DROP would fail
-- each call that waits for this transaction. Also, a view, a rule or an SQL-standard body is bound to the function itself, not to its name.
DO LANGUAGE plpgsql $venturi_enqueue$
DECLARE
  home    CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  -- The parameters that schema 4 lacks beside those that schema 10 lacks.
  keys    CONSTANT text := 'start_within double precision DEFAULT NULL, '
    'once_key text DEFAULT NULL, once_for double precision DEFAULT NULL, ';
  lane    CONSTANT text := 'lane text DEFAULT NULL, ';
  -- Those that both lack.
  delay   CONSTANT text := 'debounce double precision DEFAULT NULL, ';
  ends    CONSTANT text :=
    'debounce_at_most double precision DEFAULT NULL, until_ended boolean DEFAULT false';
  -- The types of the parameters in schema 4.
  plain   CONSTANT text :=
    'text, json, integer, double precision, text, text, timestamp with time zone, boolean';
  keyed   CONSTANT text := 'text, json, integer, double precision, timestamp with time zone, '
    'text, text, text, json, bigint[], boolean, boolean, text';
  old     record;
  command text;
BEGIN
  FOR old IN
    SELECT p.oid, p.proname AS name, w.version, w.types, w.more,
      pg_catalog.pg_get_function_arguments(p.oid) AS arguments,
      pg_catalog.pg_get_function_result(p.oid) AS result,
      (SELECT string_agg('$' || n, ', ' ORDER BY n) FROM generate_series(1, p.pronargs) n) AS passed
    FROM (VALUES
      ('enqueue', 4, plain, keys || lane || delay || ends),
      ('enqueue', 16, plain || ', double precision, text, double precision, text', delay || ends),
      ('enqueue_keyed', 4, keyed, keys || 'created_at timestamptz DEFAULT NULL, ' || lane || ends),
      ('enqueue_keyed', 16,
       keyed || ', double precision, text, double precision, timestamp with time zone, text', ends)
    ) w (name, version, types, more)
    JOIN pg_catalog.pg_proc p ON p.pronamespace = home AND p.proname = w.name AND pg_catalog.oidvectortypes(p.proargtypes) = w.types
  LOOP
    EXECUTE format('ALTER FUNCTION %s.%s(%s) RENAME TO %2$s_%4$s',
                   home, old.name, old.types, old.version);
    -- The new one gets its body with the other functions.
    EXECUTE format('CREATE FUNCTION %s.%s(%s) RETURNS %s LANGUAGE plpgsql AS ''BEGIN END''',
                   home, old.name, regexp_replace(old.arguments, '(?=, OUT |$)', ', ' || old.more), old.result);
    EXECUTE format(
      'CREATE OR REPLACE FUNCTION %s.%s_%s(%s) RETURNS %s LANGUAGE sql RETURN %1$s.%2$s(%6$s)',
      home, old.name, old.version, old.arguments, old.result, old.passed);
    EXECUTE format('COMMENT ON FUNCTION %s IS %L', old.oid::regprocedure, format(
      'The function %s of version %s. You may drop it if nothing depends on it.',
      old.name, old.version));
    -- The new one gets the privileges of the old one, and no others.
    FOR command IN
      WITH acl AS (
        SELECT p.oid::regprocedure AS function, a.grantee = p.proowner AS is_owner, a.is_grantable,
          coalesce(nullif(a.grantee, 0)::regrole::text, 'PUBLIC') AS who
        FROM pg_catalog.pg_proc p, pg_catalog.aclexplode(coalesce(p.proacl, pg_catalog.acldefault('f', p.proowner))) a
        WHERE p.oid = old.oid OR p.pronamespace = home AND p.proname = old.name
          AND pg_catalog.oidvectortypes(p.proargtypes) LIKE old.types || ', %double precision, boolean')
      SELECT c.command FROM (
        SELECT 1, format('REVOKE ALL ON FUNCTION %s FROM %s', n.function, n.who) FROM acl n WHERE n.function <> old.oid AND NOT n.is_owner
        UNION
        SELECT 2, format('GRANT EXECUTE ON FUNCTION %s TO %s%s', n.function, o.who, CASE WHEN o.is_grantable THEN ' WITH GRANT OPTION' END)
        FROM acl n, acl o WHERE n.function <> old.oid AND o.function = old.oid) c (turn, command)
      ORDER BY c.turn
    LOOP
      EXECUTE command;
    END LOOP;
  END LOOP;
END
$venturi_enqueue$;

-- Run times

ALTER TABLE {schema}.journal ADD COLUMN claimed_at timestamptz;
ALTER TABLE {schema}.finished ADD COLUMN claimed_at timestamptz;
COMMENT ON TABLE {schema}.throughput IS
  'How many runs of each kind ended in each minute. Workers count them. Rows of more than a day ago are deleted.';

-- Jobs that have ended a run, so a backlog hides no retry and no wait. A first claim adds no entry.
CREATE INDEX live_again ON {schema}.live ((failure_count > 0), id) WHERE run_count > (state = 2)::int;

-- A search finds jobs by their once keys.
DO LANGUAGE plpgsql $venturi_roles$
DECLARE
  home CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  who  text;
BEGIN
  FOR who IN
    SELECT coalesce(nullif(a.grantee, 0)::regrole::text, 'PUBLIC')
    FROM pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
    WHERE c.relnamespace = home AND c.relname = 'live' AND a.grantee <> c.relowner AND a.privilege_type = 'SELECT'
  LOOP
    EXECUTE format('GRANT SELECT ON %s.once TO %s', home, who);
  END LOOP;
END
$venturi_roles$;

-- Order, favours and windows

-- Delayed jobs that have not run yet. Without `state = 1`, so that no statement can mistake it for live_scheduled.
CREATE INDEX live_delayed ON {schema}.live (kind, lane, visible_at, id) WHERE state > 0 AND run_count = 0 AND lane > '';

-- A row of a claim's reply.
CREATE TYPE {schema}.claim_row AS (
  id bigint, run_count int, kind text, priority smallint, created_at timestamptz, visible_at timestamptz, claimed_at timestamptz,
  too_late boolean, start_by timestamptz, failure_count int, carry json, trace text, lane text, parent bigint, suspect boolean, payload json,
  more boolean, busy boolean, free_in double precision, limited boolean, served boolean, wakes text[], took double precision, reached text);

-- The expressions keep the planner from confusing it with finished_children or finished_failed.
CREATE INDEX finished_dead_children ON {schema}.finished ((parent + 0), id) WHERE status + 0 = 4 AND parent + 0 IS NOT NULL;

-- The jobs that a claim takes before more urgent ones: those of the priority `floor` or a lower one that are older than `passed_at`.
-- A floor of 0 or NULL favours none.
CREATE TYPE {schema}.claim_favour AS (floor int, passed_at timestamptz);

-- A window is a further rate without a pace: its starts and its period. The shortest period comes first.
ALTER TABLE {schema}.limits ADD COLUMN lane_windows double precision[], ADD COLUMN kind_windows double precision[];
ALTER TABLE {schema}.limits ADD CONSTRAINT limits_windows CHECK (declared OR coalesce(lane_windows, kind_windows) IS NULL);

-- Former names

CREATE TABLE {schema}.shared_rule (
  kind        text COLLATE "C" NOT NULL,
  lane        text COLLATE "C" NOT NULL,
  changed_at  timestamptz NOT NULL,
  cools_until timestamptz NOT NULL,
  is_undone   boolean NOT NULL,
  PRIMARY KEY (kind, lane, changed_at, cools_until)
);

ALTER TABLE {schema}.kind_state
  ADD used_at     timestamptz,
  ADD relatives   text[] COLLATE "C",
  ADD is_parting  boolean NOT NULL DEFAULT false,
  ADD next_names  text[] COLLATE "C",
  ADD next_lane   text COLLATE "C",
  ADD walked_at   timestamptz,
  ADD declared_by text COLLATE "C";

CREATE TRIGGER limits_deleted AFTER DELETE ON {schema}.limits FOR EACH STATEMENT EXECUTE FUNCTION {schema}.limits_changed();

-- A role may do with the new table what it may do with `declaration`.
DO LANGUAGE plpgsql $venturi_roles$
DECLARE
  home CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  what text;
  who  text;
BEGIN
  FOR what, who IN
    SELECT a.privilege_type, coalesce(nullif(a.grantee, 0)::regrole::text, 'PUBLIC')
    FROM pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
    WHERE c.relnamespace = home AND c.relname = 'declaration' AND a.grantee <> c.relowner
  LOOP
    EXECUTE format('GRANT %s ON %s.shared_rule TO %s', what, home, who);
  END LOOP;
END
$venturi_roles$;
