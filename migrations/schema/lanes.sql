-- Lanes, limits and cooldowns.
--
-- A lane is the customer or account that a job belongs to: the column `live.lane`. Lanes take turns,
-- and each can have limits. Each kind has its own lanes, unless the name begins with a slash: all
-- kinds share such a lane. Nothing has to create a lane. When one has been quiet for a while,
-- workers delete its rows.
--
-- Why no limit is exceeded, with `per_lane` as the example:
--
--   1. A claim takes an advisory lock on the lane, which it holds until its commit. If another
--      claim has the lock, it does not wait, and starts no job of that lane.
--   2. In a later statement, it counts the rows of the lane that are claimed in `live`. Workers
--      set READ COMMITTED for their own sessions, whatever the default is. So this count sees all
--      that the last holder of the lock has committed.
--   3. It marks only as many jobs as claimed as the limit allows, in the same transaction.
--
-- No table has a counter that a crash could leave wrong. The jobs of a dead worker count until
-- another worker takes them back. `in_all` is counted in the same way, under a lock on the kind.
--
-- Why no job is forgotten: each ready job in a lane is covered by a row of `lane_change` or `turn`.

-- The ready jobs of each lane, in the order in which they start.
CREATE INDEX live_lanes ON {schema}.live (kind, priority, lane, created_at, id)
  WHERE state = -1;

-- Jobs that have begun. Limits count the running ones, and those that wait for their next try hold
-- up an ordered lane. The time is the one for which the mark has ranges, so a scan can step over
-- the entries that an old snapshot keeps. Statements write it as `begun_key`.
-- A claim gives a job without a lane the empty one, so that an ordered lane finds it.
CREATE INDEX live_begun ON {schema}.live (
  kind, state, lane, (CASE WHEN state = 1 THEN visible_at ELSE claimed_at END))
  WHERE lane IS NOT NULL AND state > 0 AND (run_count > 0 OR keeps_place);

-- Counts the running jobs of a shared lane, in all kinds. The range has the names with a slash.
CREATE INDEX live_shared ON {schema}.live (lane, claimed_at)
  WHERE state = 2 AND lane >= '/' AND lane < '0';

-- An ordered lane waits for its delayed jobs that are due, but not ready yet. The condition avoids
-- `state = 1`, so that no plan mistakes this index for `live_scheduled`.
CREATE INDEX live_delayed ON {schema}.live (kind, lane, visible_at, id)
  WHERE state > 0 AND run_count = 0 AND lane > '';

-- The dead jobs that may stop an ordered lane.
CREATE INDEX finished_stops ON {schema}.finished (kind, lane, finished_at)
  WHERE status = 4 AND lane > '';

-- The limits that claims obey. A declared row stays when no worker runs, and changes when workers
-- declare other limits. A job without a lane has only those of its kind.
CREATE TABLE {schema}.limits (
  kind         text             COLLATE "C" NOT NULL,
  -- Empty: the limits of the kind. Otherwise this lane has its own `per_lane` and rate.
  lane         text             COLLATE "C" NOT NULL DEFAULT '',
  -- True: the strictest limits in `declaration`, which a function derives. False: those of an
  -- operator. That row overrides only what it names, so NULL and false in it change nothing.
  declared     boolean          NOT NULL DEFAULT false,
  -- So many jobs may run at once in each lane.
  per_lane     int,
  -- So many jobs of the kind may run at once.
  in_all       int,
  -- The rate of each lane: so many starts in so many seconds, and so many of them at once.
  lane_starts  int,
  lane_period  double precision,
  lane_burst   int              NOT NULL DEFAULT 1,
  -- The rate of the whole kind.
  kind_starts  int,
  kind_period  double precision,
  kind_burst   int              NOT NULL DEFAULT 1,
  -- The jobs of a lane run one after the other, in their order.
  ordered      boolean          NOT NULL DEFAULT false,
  -- A dead job stops its ordered lane until somebody decides about it.
  stops        boolean          NOT NULL DEFAULT false,
  -- If several names of a renamed kind have limits of operators, the latest ones count.
  changed_at   timestamptz      NOT NULL DEFAULT now(),
  -- Further rates as pairs of starts and seconds, while workers declare different ones.
  lane_windows double precision[],
  kind_windows double precision[],
  -- With these, an operator switches off `ordered` and `stops` of the declared row.
  unordered    boolean          NOT NULL DEFAULT false,
  goes_on      boolean          NOT NULL DEFAULT false,
  -- If this row makes dead jobs stop their lanes: jobs that have died before this time stop none.
  stops_since  timestamptz      NOT NULL DEFAULT now(),
  CONSTRAINT limits_pkey PRIMARY KEY (kind, lane, declared),
  CONSTRAINT limits_valid CHECK (
    octet_length(kind) BETWEEN 1 AND 100
    AND per_lane >= 0
    AND in_all >= 0
    AND (lane_starts IS NULL) = (lane_period IS NULL)
    AND lane_burst BETWEEN 1 AND coalesce(lane_starts, 1)
    AND (kind_starts IS NULL) = (kind_period IS NULL)
    AND kind_burst BETWEEN 1 AND coalesce(kind_starts, 1)
    AND lane_period > 0
    AND kind_period > 0
    AND (ordered OR NOT stops OR NOT declared)
    AND (lane = '' OR NOT declared AND in_all IS NULL AND kind_starts IS NULL
      AND NOT (ordered OR unordered OR stops OR goes_on))),
  CONSTRAINT limits_windows CHECK (declared OR coalesce(lane_windows, kind_windows) IS NULL)
);

COMMENT ON TABLE {schema}.limits IS
  'How many jobs of a kind may run or start. You may change the rows with declared = false. Workers follow at once.';

-- What claims have to know about a whole kind. A kind that uses none of this needs no row.
-- Nothing deletes the row of a kind that is no longer used.
CREATE TABLE {schema}.kind_state (
  kind         text        COLLATE "C" NOT NULL,
  -- An operator has paused the kind, so its jobs stay pending.
  paused_at    timestamptz,
  -- 1: the kind has limits or cools down. More: it uses a feature of a newer release, so these
  -- workers leave its jobs alone, and go on with all other kinds.
  needs        int         NOT NULL DEFAULT 0,
  -- All names of a renamed kind, the current one first. They share their limits and their order.
  -- Each name has a row with the same array. NULL: the kind has one name.
  names        text[]      COLLATE "C",
  -- True: jobs may run that were claimed before the kind's first limits. Only the claims of
  -- schema 51 read it.
  unmarked     boolean,
  -- No job of the kind starts before this time, because a handler has reported a rate limit.
  cools_until  timestamptz,
  -- A former name is withdrawn, and stays until its limits and cooldowns have moved.
  is_parting   boolean     NOT NULL DEFAULT false,
  -- The kind whose workers last had this one as a former name.
  declared_by  text        COLLATE "C",
  -- For completed, dead and cancelled jobs: the retention of this kind has read those that have
  -- ended before this time. It is only stored behind very many jobs of other kinds, so that a new
  -- worker need not read them again.
  swept_until  timestamptz[],
  CONSTRAINT kind_state_pkey PRIMARY KEY (kind)
);

COMMENT ON TABLE {schema}.kind_state IS
  'What workers have to know about a kind before they claim its jobs. Most kinds have no row.';

-- The few lanes that cool down, or that an operator has resumed. This is no list of all lanes.
CREATE TABLE {schema}.lane (
  -- Empty: all kinds share the lane.
  kind        text        COLLATE "C" NOT NULL,
  lane        text        COLLATE "C" NOT NULL,
  -- From this time on, no cooldown needs the row, and workers may delete it.
  next_start  timestamptz,
  -- Jobs that have died before this time don't stop the lane.
  released_at timestamptz,
  -- No job of the lane starts before this time.
  cools_until timestamptz,
  CONSTRAINT lane_pkey PRIMARY KEY (kind, lane)
) WITH (fillfactor = 50, autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000);

COMMENT ON TABLE {schema}.lane IS
  'Lanes that cool down, or that go on after a dead job. Old rows are deleted.';

-- For retention.
CREATE INDEX lane_age ON {schema}.lane ((coalesce(next_start, released_at, '-infinity')));

-- Lists the cooldowns.
CREATE INDEX lane_cooling ON {schema}.lane (kind, cools_until)
  WHERE cools_until IS NOT NULL;

-- A change is a note that a lane may have a new job, or more capacity. Writers only insert these,
-- so they never wait for a claim or for each other. A claim deletes them under the lock of the
-- lane. The writers are the triggers below, the end of a job, and claims that leave work for the
-- next one.
CREATE TABLE {schema}.lane_change (
  -- The writer's transaction. It has one change for each lane, however many jobs it writes.
  xid      bigint      NOT NULL,
  at       timestamptz NOT NULL,
  -- The age of the oldest ready job that has come or gone. NULL: the lane may have more capacity.
  since    timestamptz,
  priority smallint    NOT NULL,
  -- True: it stands for all lanes behind this one. But if `since` is 'infinity', it stands for new
  -- rules: those of this lane, or of all lanes if that is empty.
  sweeps   boolean     NOT NULL,
  -- Empty: all kinds that share the lane.
  kind     text        COLLATE "C" NOT NULL,
  lane     text        COLLATE "C" NOT NULL,
  CONSTRAINT lane_change_pkey PRIMARY KEY (kind, priority, xid, lane, sweeps)
) WITH (
  autovacuum_vacuum_scale_factor = 0,
  autovacuum_vacuum_threshold = 5000,
  autovacuum_vacuum_cost_delay = 0,
  vacuum_index_cleanup = on,
  vacuum_truncate = off);

COMMENT ON TABLE {schema}.lane_change IS
  'Lanes that a claim has to check. Triggers add the rows, and claims delete them. Never change it.';

-- A turn is the position of a lane in the round-robin of its kind and priority. Only lanes in which
-- jobs wait need one. The holder of the lane's lock replaces it, and workers delete the idle ones.
CREATE TABLE {schema}.turn (
  -- The earliest turn goes first. In the future: the lane waits for its rate or cools down.
  -- NULL: it is full or empty, so no claim reads it until a change comes.
  due           timestamptz,
  -- The age of its oldest ready job. NULL: it is empty.
  since         timestamptz,
  checked_at    timestamptz NOT NULL,
  priority      smallint    NOT NULL,
  -- How many claims in a row could take none of its jobs, as when those are locked.
  misses        smallint    NOT NULL,
  kind          text        COLLATE "C" NOT NULL,
  lane          text        COLLATE "C" NOT NULL,
  -- Its first element is the oldest ready job, from which a claim reads the lane.
  job_ids       bigint[],
  -- Its position in the round-robin, kept for a claim that may take a suspect.
  passed_at     timestamptz,
  -- Its position in the round-robin, kept while another priority uses up the lane's capacity.
  kept_at       timestamptz,
  -- It ends with the time, so that a scan from the end finds the row before its deleted versions.
  -- The planner may read it whole for any of its columns. So scans of the other indexes need the
  -- hint `in_index_order`.
  CONSTRAINT turn_pkey PRIMARY KEY (lane, kind, priority, checked_at) WITH (deduplicate_items = off)
) WITH (
  autovacuum_vacuum_scale_factor = 0,
  autovacuum_vacuum_threshold = 5000,
  autovacuum_vacuum_cost_delay = 0,
  vacuum_index_cleanup = on,
  vacuum_truncate = off);

COMMENT ON TABLE {schema}.turn IS
  'The place of each lane in the round of a kind and priority. Claims maintain it. Never change it.';

-- The round itself. No two turns have the same key, so looking for duplicates would be wasted.
CREATE INDEX turn_due ON {schema}.turn (kind, priority, due) WITH (deduplicate_items = off)
  WHERE due IS NOT NULL;

-- The lanes that wait for a claim that may take a suspect.
CREATE INDEX turn_passed ON {schema}.turn (kind, checked_at)
  WHERE passed_at IS NOT NULL;

-- The lanes whose jobs wait for capacity.
CREATE INDEX turn_blocked ON {schema}.turn (kind, checked_at)
  WHERE due IS NULL AND since IS NOT NULL;

-- For retention.
CREATE INDEX turn_idle ON {schema}.turn (checked_at)
  WHERE since IS NULL;

-- The recent starts under a rate. A claim writes them under the lock of the lane or the kind.
CREATE TABLE {schema}.rate_state (
  -- It grows, so that a scan from the end finds the current row before the versions that an old
  -- snapshot keeps.
  version    bigint           NOT NULL,
  -- Only each eighth update raises `version`, so that the others touch no index.
  updates    bigint           NOT NULL DEFAULT 0,
  -- From this time on, no rate needs the row, and workers may delete it.
  expires_at timestamptz      NOT NULL,
  -- By how many starts the lane was ahead of an even pace at its last start.
  debt       double precision,
  -- The seconds for which starts are remembered: the longest period that has counted any.
  memory     double precision,
  -- Empty: all kinds share the lane.
  kind       text             COLLATE "C" NOT NULL,
  -- Empty: the rate of the whole kind.
  lane       text             COLLATE "C" NOT NULL,
  -- The last start in each bucket of the period, the latest first, and the starts in each bucket.
  times      timestamptz[],
  starts     int[],
  CONSTRAINT rate_state_pkey PRIMARY KEY (kind, lane, version)
) WITH (
  fillfactor = 50,
  autovacuum_vacuum_scale_factor = 0,
  autovacuum_vacuum_threshold = 1000,
  vacuum_truncate = false);

COMMENT ON TABLE {schema}.rate_state IS 'The recent starts under a rate.';

-- For retention.
CREATE INDEX rate_state_age ON {schema}.rate_state (expires_at);

-- Only the claims of schema 51 read it, and it stays empty.
CREATE TABLE {schema}.run_list (
  -- As in `rate_state`.
  version       bigint NOT NULL,
  -- When the server has discarded this version of the list, the snapshot has ended.
  first_version bigint NOT NULL,
  kind          text   COLLATE "C" NOT NULL,
  -- NULL: the kind has no list now.
  job_ids       bigint[],
  -- Where the rows of the first of these jobs were last seen.
  job_tids      tid[],
  CONSTRAINT run_list_pkey PRIMARY KEY (kind, version)
) WITH (vacuum_truncate = false);

COMMENT ON TABLE {schema}.run_list IS
  'The jobs of a kind with in_all that may be running, while an old snapshot is open. Claims maintain it.';

-- Each write that may let a job of a lane start stores a change. Triggers do it, so that it also
-- holds for rows that are written by hand. A job without a lane calls none of these functions.

-- A ready job has come into a lane.
CREATE TRIGGER job_added AFTER INSERT ON {schema}.live
  FOR EACH ROW
  WHEN (NEW.state < 0)
  EXECUTE FUNCTION {schema}.job_changed();

-- A job has become ready, has changed its position, or has stopped running. A claim does not
-- fire it.
CREATE TRIGGER job_moved AFTER UPDATE OF state, lane, kind, priority, created_at ON {schema}.live
  FOR EACH ROW
  WHEN (NEW.state < 2 AND greatest(OLD.lane, NEW.lane) > '')
  EXECUTE FUNCTION {schema}.job_changed();

-- A job has left its lane. A worker that stores outcomes sets `venturi.exchange` to skip this. It
-- calls `leave_lanes` instead, which stores a change only if a job may wait for that capacity.
CREATE TRIGGER job_removed AFTER DELETE ON {schema}.live
  FOR EACH ROW
  WHEN (OLD.lane > '' AND current_setting('venturi.exchange', true) IS DISTINCT FROM 'on')
  EXECUTE FUNCTION {schema}.job_changed();

-- A dead job no longer stops its lane, because it was retried or deleted,
CREATE TRIGGER dead_job_removed AFTER DELETE ON {schema}.finished
  FOR EACH ROW
  WHEN (OLD.status = 4 AND OLD.lane > '')
  EXECUTE FUNCTION {schema}.lane_freed();

-- or cancelled,
CREATE TRIGGER dead_job_cancelled AFTER UPDATE OF cancel_requested_at ON {schema}.finished
  FOR EACH ROW
  WHEN (OLD.cancel_requested_at IS NULL AND NEW.cancel_requested_at IS NOT NULL AND NEW.lane > '')
  EXECUTE FUNCTION {schema}.lane_freed();

-- or because an operator has resumed the lane.
CREATE TRIGGER lane_resumed AFTER INSERT OR UPDATE OF released_at ON {schema}.lane
  FOR EACH ROW
  WHEN (NEW.released_at IS NOT NULL)
  EXECUTE FUNCTION {schema}.lane_freed();

-- The cooldown of a lane may end early.
CREATE TRIGGER cooldown_lifted AFTER UPDATE OF cools_until OR DELETE ON {schema}.lane
  FOR EACH ROW
  WHEN (OLD.cools_until IS NOT NULL)
  EXECUTE FUNCTION {schema}.cooldown_lifted();

-- New limits may leave more capacity in any lane of their kind,
CREATE TRIGGER rules_changed AFTER INSERT OR UPDATE OR DELETE ON {schema}.limits
  FOR EACH ROW
  EXECUTE FUNCTION {schema}.rules_changed();

-- and so may other names.
CREATE TRIGGER names_changed AFTER INSERT OR UPDATE OF names OR DELETE ON {schema}.kind_state
  FOR EACH ROW
  EXECUTE FUNCTION {schema}.rules_changed();

-- The next four keep `kind_state.needs` true to the limits and the cooldown of a kind, and notify
-- its workers.
CREATE TRIGGER limits_changed AFTER INSERT OR UPDATE OR DELETE ON {schema}.limits
  FOR EACH ROW
  EXECUTE FUNCTION {schema}.limits_changed();

CREATE TRIGGER limits_deleted AFTER DELETE ON {schema}.limits
  FOR EACH STATEMENT
  EXECUTE FUNCTION {schema}.limits_changed();

CREATE TRIGGER cooldown_added AFTER INSERT ON {schema}.kind_state
  FOR EACH ROW
  WHEN (NEW.cools_until IS NOT NULL)
  EXECUTE FUNCTION {schema}.limits_changed();

CREATE TRIGGER cooldown_changed AFTER UPDATE OF cools_until ON {schema}.kind_state
  FOR EACH ROW
  WHEN (num_nulls(OLD.cools_until, NEW.cools_until) = 1 OR NEW.cools_until < OLD.cools_until)
  EXECUTE FUNCTION {schema}.limits_changed();
