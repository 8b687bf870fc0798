-- The workers, what their code says about each kind, and what they have done.
--
-- Limits and retry policies are written in the workers' code. During a deployment, old and new
-- workers may disagree. So each declares its own, and functions derive what holds for all of them:
-- the declared rows of `limits`, the names in `kind_state`, and `policy`.

-- The live workers. Neither claims nor the recovery of jobs read it: only leases decide there.
-- An old snapshot keeps a version of a worker's row for each heartbeat. Only the next heartbeat of
-- that worker reads them all, and rare statements such as a declaration.
CREATE TABLE {schema}.worker (
  -- As in `live.claimed_by`.
  name       text        COLLATE "C" NOT NULL,
  version    text        NOT NULL,
  -- With their former names.
  kinds      text[]      COLLATE "C" NOT NULL,
  -- How many jobs it runs at once.
  slots      int,
  started_at timestamptz NOT NULL DEFAULT now(),
  seen_at    timestamptz NOT NULL DEFAULT now(),
  -- Each heartbeat renews it. -infinity: the worker has stopped.
  expires_at timestamptz NOT NULL,
  -- The end of a grace period, which begins when another worker finds the row expired. So an
  -- outage of the server does not lift the limits of workers that are alive.
  remove_at  timestamptz,
  -- The schedules in its code, by name: the hash of each definition, its kind and its lane.
  -- NULL: it has not said yet.
  schedules  jsonb,
  CONSTRAINT worker_pkey PRIMARY KEY (name)
) WITH (fillfactor = 50);

COMMENT ON TABLE {schema}.worker IS
  'The live workers. Leases alone decide about the recovery of their jobs.';

-- What the code of one worker says about one kind. It counts while the worker has its row.
CREATE TABLE {schema}.declaration (
  kind        text             COLLATE "C" NOT NULL,
  worker      text             COLLATE "C" NOT NULL,
  -- All names that the kind has in this code, the current one first. Each has a row.
  names       text[]           COLLATE "C" NOT NULL,
  -- As in `limits`.
  per_lane    int,
  in_all      int,
  lane_starts int,
  lane_period double precision,
  lane_burst  int              NOT NULL DEFAULT 1,
  kind_starts int,
  kind_period double precision,
  kind_burst  int              NOT NULL DEFAULT 1,
  ordered     boolean          NOT NULL DEFAULT false,
  stops       boolean          NOT NULL DEFAULT false,
  -- As in `policy`. Without `delays`, the kind has the default policy.
  attempts    int,
  delays      double precision[],
  least_delay double precision,
  jitter      double precision,
  follow_up   text,
  on_cancel   boolean,
  in_a_row    boolean          NOT NULL DEFAULT false,
  replaces    boolean,
  needs_key   boolean,
  is_unique   boolean,
  -- The worker deletes old jobs of this kind. Only the doctor reads it.
  retains     boolean,
  expires     double precision,
  CONSTRAINT declaration_pkey PRIMARY KEY (kind, worker)
);

COMMENT ON TABLE {schema}.declaration IS
  'The limits in the code of a worker, for each name of its kinds. They count while the worker has a row.';

-- What happens to the failed jobs of a kind. A program without the kind's code needs it when it
-- takes back an expired claim or cancels a job. So the row stays when no worker runs.
CREATE TABLE {schema}.policy (
  kind        text               COLLATE "C" NOT NULL,
  -- A job is dead after so many failures. NULL: never.
  attempts    int,
  -- The seconds after the first failure, the second and so on. The last one repeats.
  delays      double precision[] NOT NULL,
  -- A job whose claim was lost waits at least so many seconds.
  least_delay double precision   NOT NULL,
  -- The share by which each delay varies.
  jitter      double precision   NOT NULL,
  -- The kind of the job that is enqueued when a job dies,
  follow_up   text,
  -- and whether that also happens when it is cancelled.
  on_cancel   boolean            NOT NULL,
  -- A worker of the kind has gone, so the next heartbeat of another one derives the row again.
  is_in_doubt boolean            NOT NULL DEFAULT false,
  -- A run that stores a new step or pauses resets the failures of its job.
  in_a_row    boolean            NOT NULL DEFAULT false,
  -- A task makes the earlier ones with its dedup key obsolete. NULL: no worker has said so.
  replaces    boolean,
  -- It replaces, and its code gives each task a dedup key.
  needs_key   boolean,
  -- Its code gives each task a unique key.
  is_unique   boolean,
  -- No run begins so many seconds after a job was due. See functions/enqueue/expiry.sql.
  expires     double precision,
  CONSTRAINT policy_pkey PRIMARY KEY (kind)
);

COMMENT ON TABLE {schema}.policy IS
  'What happens to failed jobs of a kind, derived from the declarations. It stays when no worker runs. A kind with the defaults has no row.';

-- The runs of the last day, for the dashboard and for metrics. Workers count in memory and add their
-- sums from time to time, so no job writes here.
CREATE TABLE {schema}.throughput (
  minute              timestamptz NOT NULL,
  kind                text        COLLATE "C" NOT NULL,
  completed           bigint      NOT NULL,
  retried             bigint      NOT NULL,
  dead                bigint      NOT NULL,
  -- Histograms of how long jobs have run, and have waited for their start. Element 1 counts those
  -- below 1 ms, and element n those from 2 ^ ((n - 2) / 4) ms.
  run_times           int[],
  waits               int[],
  -- In each fifth minute: a part of the sums of its half hour.
  half_hour_run_times int[],
  half_hour_waits     int[],
  -- When the workers have started that report this kind for the first time.
  worker_starts       timestamptz[],
  CONSTRAINT throughput_pkey PRIMARY KEY (minute, kind)
) WITH (fillfactor = 50, autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000);

COMMENT ON TABLE {schema}.throughput IS
  'How many runs of each kind ended in each minute. Workers count them. Rows of more than a day ago are deleted.';

-- Where retention goes on beside an old snapshot. functions/retention.sql explains it.
CREATE TABLE {schema}.cleanup_position (
  -- When it was stored. It grows, so a scan from the end finds the row before deleted ones.
  at         timestamptz NOT NULL,
  -- The rows before this time have been read.
  until      timestamptz NOT NULL,
  -- It counts while a snapshot is open that is older than this transaction, which was the next one
  -- at this time.
  held_xid   bigint      NOT NULL,
  held_since timestamptz NOT NULL,
  -- What is deleted.
  part       text        COLLATE "C" NOT NULL,
  CONSTRAINT cleanup_position_pkey PRIMARY KEY (part, at)
) WITH (vacuum_truncate = off);

COMMENT ON TABLE {schema}.cleanup_position IS
  'How far the retention of workers has come beside an old snapshot. Deleting a row is safe.';
