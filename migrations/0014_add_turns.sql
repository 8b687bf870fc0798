-- Safe before the new code. Triggers see the writes of older code, and its claims go through the same turns.

CREATE TABLE {schema}.turn (
  due           timestamptz,
  since         timestamptz,
  running_since timestamptz NOT NULL,
  checked_at    timestamptz NOT NULL,
  priority      smallint    NOT NULL,
  misses        smallint    NOT NULL,
  kind          text        COLLATE "C" NOT NULL,
  lane          text        COLLATE "C" NOT NULL,
  -- With the time, so that a scan from the end finds the row before its deleted versions.
  CONSTRAINT turn_pkey PRIMARY KEY (lane, kind, priority, checked_at)
) WITH (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 5000, autovacuum_vacuum_cost_delay = 0,
        vacuum_index_cleanup = on, vacuum_truncate = off);
CREATE INDEX turn_due  ON {schema}.turn (kind, priority, due) WHERE due IS NOT NULL;
CREATE INDEX turn_idle ON {schema}.turn (checked_at) WHERE since IS NULL;

COMMENT ON TABLE {schema}.turn IS 'The place of each lane in the round of a kind and priority. Claims maintain it. Never change it.';
COMMENT ON COLUMN {schema}.turn.due IS 'The earliest turn goes first. In the future: it waits for a rate. NULL: it is blocked or empty';
COMMENT ON COLUMN {schema}.turn.since IS 'The created_at of its oldest ready job. NULL: it is empty';
COMMENT ON COLUMN {schema}.turn.running_since IS 'No running job of the lane was claimed before this time';
COMMENT ON COLUMN {schema}.turn.misses IS 'How many claims in a row could take none of its jobs, as when they are locked';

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
COMMENT ON COLUMN {schema}.lane_change.since IS 'The created_at of the oldest ready job that has come or gone. NULL: the lane may have more room';
COMMENT ON COLUMN {schema}.lane_change.sweeps IS 'True: it stands for all lanes behind this one';
COMMENT ON COLUMN {schema}.lane_change.kind IS 'Empty: all kinds that share the lane';

-- With the time of the claim, so that a count can step over the runs that have ended.
DROP INDEX IF EXISTS {schema}.live_begun;
DROP INDEX IF EXISTS {schema}.live_shared;
CREATE INDEX live_begun  ON {schema}.live (kind, state, lane, claimed_at) WHERE lane IS NOT NULL AND state > 0 AND run_count > 0;
CREATE INDEX live_shared ON {schema}.live (lane, claimed_at) WHERE state = 2 AND lane >= '/' AND lane < '0';

ALTER TABLE {schema}.kind_state ADD COLUMN unmarked boolean;
COMMENT ON COLUMN {schema}.kind_state.unmarked IS 'True: jobs may run that were claimed before its first limits, and are not counted yet';

ALTER TABLE {schema}.lane
  ADD COLUMN debt double precision, ADD COLUMN memory double precision, ADD COLUMN times timestamptz[], ADD COLUMN starts int[];

COMMENT ON COLUMN {schema}.lane.next_start IS 'From this time on, no rate needs the row';
COMMENT ON COLUMN {schema}.lane.debt IS 'By how many starts the lane was ahead of an even pace at its last start';
COMMENT ON COLUMN {schema}.lane.memory IS 'The seconds for which starts are remembered: the longest period that has counted any';
COMMENT ON COLUMN {schema}.lane.times IS 'The last start in each slice of the period, the latest first';
COMMENT ON COLUMN {schema}.lane.starts IS 'The number of starts in each slice';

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

CREATE INDEX lane_age ON {schema}.lane ((coalesce(next_start, released_at, '-infinity')));

-- The values that the functions in lanes/ pass to each other.

CREATE TYPE {schema}.rate AS (starts int, period double precision, burst int);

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
  rate          {schema}.rate);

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

-- lanes/changes.sql replaces these.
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
