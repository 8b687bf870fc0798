-- The values that the functions pass to each other. No table stores any of them.
--
-- An enqueue with a key and a claim each consist of many small functions. Without these types, each
-- would need dozens of parameters, or a temporary table, which every call would have to write. So
-- the functions pass rows, and arrays of rows.
--
-- They build most rows by position, as in `(starts, period, burst, windows)::rate`. So the order of
-- the fields matters, and a new field goes at the end, where an upgrade can add it.

-- Enqueues with a key

-- What an enqueue with a key wants to store. The function `store_keyed` explains the fields.
CREATE TYPE {schema}.new_task AS (
  kind             text COLLATE "C",
  payload          json,
  priority         int,
  delay            double precision,
  due_at           timestamptz,
  dedup_key        text COLLATE "C",
  carry            json,
  trace            text,
  start_within     double precision,
  once_key         text COLLATE "C",
  once_for         double precision,
  lane             text COLLATE "C",
  debounce_at_most double precision,
  until_ended      boolean
);

-- The pending job that such a task meets.
CREATE TYPE {schema}.merge_candidate AS (
  id            bigint,
  version       text,       -- changes with each write
  state         smallint,
  priority      smallint,
  lane          text COLLATE "C",
  payload       json,
  is_large      boolean,    -- its payload is in the table `payload`
  carry         json,
  created_at    timestamptz,
  visible_at    timestamptz,
  start_by      timestamptz,
  run_count     int,
  failure_count int,
  is_deferred   boolean     -- an error has named its due time
);

-- What has become of the task.
CREATE TYPE {schema}.stored_task AS (
  answer text,         -- as `store_keyed` returns it
  id     bigint,       -- the job that stands for the task now
  due    timestamptz,
  wakes  boolean       -- workers have to hear of it
);

-- Limits
--
-- Two numbers say how many more jobs of a kind or a lane may start. *Permits* are what a
-- concurrency limit leaves, and *starts* what a rate allows now. With `in_all(10)`, 7 running jobs
-- and a rate that allows 2 starts, a kind has 3 permits and 2 starts, so a claim takes 2 jobs.

-- A rate, as in the table `limits`.
CREATE TYPE {schema}.rate AS (
  starts  int,
  period  double precision,
  burst   int,
  windows double precision[]
);

-- What a rate has to know of a lane or a kind: its starts, as in `rate_state`, and its cooldown.
CREATE TYPE {schema}.recent_starts AS (
  debt        double precision,
  memory      double precision,
  times       timestamptz[],
  starts      int[],
  cools_until timestamptz
);

-- The capacity of a whole kind. NULL means any number.
CREATE TYPE {schema}.held_kind AS (
  names   text[] COLLATE "C",
  key     bigint,       -- of its lock. NULL: it needs none
  permits int,
  starts  int,
  free_at timestamptz,  -- when to try again
  rate    {schema}.rate
);

-- The claim (functions/claim/README.md)
--
-- Say a worker asks for 2 jobs of the kinds `mail` and `sync` (claim_terms). Only `sync` has jobs,
-- of normal priority (queue_head), and it has no limit in all (kind_room). The claim locks its lane
-- `acme` (held_lane), which has `per_lane(3)` and 2 running jobs, and so 1 permit (visit). It reads
-- the oldest job there (offer), takes it, and returns it (claim_reply).

-- A lane that the claim has locked.
CREATE TYPE {schema}.held_lane AS (
  kind     text COLLATE "C",
  names    text[] COLLATE "C",
  lane     text COLLATE "C",
  priority smallint,
  since    timestamptz,  -- as in `lane_change`
  at       timestamptz   -- when it has changed. NULL: it has its turn
);

-- What the worker asks for. The function `claim_jobs` explains the fields.
CREATE TYPE {schema}.claim_terms AS (
  worker         text,
  kinds          text[],
  capacities     int[],
  want           int,
  priority_floor int,
  boost_floor    int,
  passed_at      timestamptz,
  draw           bigint,
  spare          int,
  skip           bigint[],
  takes_suspect  boolean,
  lingers        json
);

-- A queue that has work, and where each sort of its work begins.
CREATE TYPE {schema}.queue_head AS (
  kind         text COLLATE "C",
  priority     smallint,
  names        text[] COLLATE "C",  -- NULL: the kind has one name
  is_limited   boolean,             -- the kind has limits, or cools down
  is_open      boolean,             -- the worker asks for its jobs
  first_change bigint,
  first_turn   timestamptz,
  due_until    timestamptz,         -- the turns up to this time are due. NULL: none is
  turn_age     timestamptz,         -- of the oldest job of the first turn
  first_job    timestamptz          -- the age of the first job without a lane
);

-- The room of a kind under one of its names. NULL means any number.
CREATE TYPE {schema}.kind_room AS (
  kind     text COLLATE "C",
  names    text[] COLLATE "C",
  cap      int,  -- the same for all names that share the worker's capacity
  capacity int,
  permits  int,
  starts   int,
  opens_at timestamptz,
  rate     {schema}.rate
);

-- A turn, and the room of its lane. `turns_to_visit` and `room_of` explain the fields.
CREATE TYPE {schema}.visit AS (
  kind      text COLLATE "C",
  names     text[] COLLATE "C",
  lane      text COLLATE "C",
  priority  smallint,
  scope     bigint,  -- the key of the lane's lock, which is the same for all that share its room
  is_locked boolean,
  tid       tid,
  place     timestamptz,
  since     timestamptz,
  since_id  bigint,
  misses    smallint,
  permits   int,
  starts    int,
  opens_at  timestamptz,
  rate      {schema}.rate,
  next_at   timestamptz,
  next_id   bigint
);

-- A job that the claim may take.
CREATE TYPE {schema}.offer AS (
  id         bigint,
  tid        tid,
  kind       text COLLATE "C",
  name       text COLLATE "C",  -- the current name of its kind
  lane       text COLLATE "C",  -- empty: it has none
  priority   smallint,
  created_at timestamptz,
  urgency    int,
  place      int,               -- among the offers of that urgency with a lane, or those without
  cap        int,
  visit      int,               -- the index of its visit, from which it has the next three
  scope      bigint,
  permits    int,
  starts     int,
  is_suspect boolean,
  is_late    boolean,           -- it is only claimed to be cancelled
  is_cut     boolean            -- further jobs of its priority could start, which were not read
);

-- A row of the reply of `claim_jobs`: a claimed job, or in the last row what is left.
CREATE TYPE {schema}.claim_reply AS (
  id            bigint,
  run_count     int,
  kind          text,
  priority      smallint,
  created_at    timestamptz,
  visible_at    timestamptz,
  claimed_at    timestamptz,
  too_late      boolean,           -- it should have started earlier, and must not start any more
  needs_record  boolean,           -- if it is fetched ahead, its start has to be stored first
  suspect       boolean,
  has_key       boolean,
  fills_limit   boolean,           -- it has taken the last permit of its lane or its kind
  batch_limit   int,               -- the most jobs in its batch. NULL: any number
  failure_count int,
  trace         text,
  lane          text,
  parent        bigint,
  carry         json,
  payload       json,
  -- What is left, as find_rest says. A kind may be in several lists, and an empty one is NULL.
  ready_kinds   text[],
  are_locked    boolean,           -- other transactions hold the work of the ready kinds
  full_kinds    text[],
  timed_kinds   text[],
  opens_in      double precision[],
  gaps          double precision[],
  moved_turns   boolean,
  used_rates    boolean,           -- some of the jobs have counted for a rate
  wakes         text[]             -- the kinds whose workers should hear of new turns. '*': all
);
