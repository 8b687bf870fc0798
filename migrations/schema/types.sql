-- The values that the functions pass to each other. No table stores any of them.
--
-- An enqueue with a key and a claim through lanes each consist of many small functions. Without
-- these types, each would need dozens of parameters, or a temporary table, which every call would
-- have to write. So the functions pass rows, and arrays of rows.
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

-- All claims
--
-- Two numbers say how many more jobs of a kind or a lane may start. *Permits* are what a
-- concurrency limit leaves, and *starts* what a rate allows now. With `in_all(10)`, 7 running jobs
-- and a rate that allows 2 starts, a kind has 3 permits and 2 starts, so a claim takes 2 jobs.

-- An announced job: a ready job that a claim by ID has been told of.
CREATE TYPE {schema}.named_job AS (
  id           bigint,
  kind         text COLLATE "C",
  priority     smallint,
  lane         text COLLATE "C",  -- NULL: it is in none
  created_at   timestamptz,
  visible_at   timestamptz,
  is_limited   boolean,           -- its kind has limits, or cools down
  needs_search boolean            -- whatever capacity there is
);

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

-- Searches through lanes (functions/lanes/claim.sql)
--
-- A *queue* is the ready jobs of one kind and priority. The queues of the nth kind of a claim have
-- the `queue_index` 3n - 2 to 3n, so that plain arrays can hold a value for each queue.
--
-- Say a worker asks for 2 jobs of the kinds `mail` and `sync` (claim_request). Only `sync` has
-- jobs, of normal priority, so one queue is found, with the index 5 (claim_queue). The claim locks
-- its lane `acme` (held_lane), which has `per_lane(3)` and 2 running jobs, and so 1 permit
-- (lane_visit). It locks the oldest job there (claim_offer), takes it, and returns it (claim_row).
-- The worker keeps where the claim has ended, for its next one (claim_cursor, lane_backlog).

-- What the worker asks for.
CREATE TYPE {schema}.claim_request AS (
  kinds   text[],
  room    int[],     -- the capacity: how many more of each kind the worker may take
  floor   int,       -- the priority floor: 0 any priority, 1 normal or lower, 2 only low
  want    int,       -- free slots
  spare   int,       -- how much further to search, because the last claims came back short
  skip    bigint[],  -- jobs to leave alone
  suspect boolean    -- take one job that was lost with its worker twice in a row
);

-- The jobs that a claim takes before more urgent ones: those of the priority `floor` or a lower one
-- that are older than `passed_at`. A priority floor of 0 or NULL favours none.
CREATE TYPE {schema}.claim_favour AS (
  floor     int,
  passed_at timestamptz
);

-- What a worker passes from one claim to the next, so that queues and lanes get their shares. Times
-- are seconds since 1970. The arrays have one element for each queue.
CREATE TYPE {schema}.claim_cursor AS (
  -- These four are always NULL. Released workers read and write the fields by their positions.
  changes   bigint[],
  open      bigint[],
  turns     double precision[],
  jobs      double precision[],
  laneless  double precision[],  -- when the jobs without a lane were last served
  old_ages  double precision[],  -- the age of the oldest lane, if it waits behind younger ones
  old_turns double precision[],  -- its turn
  unpaid    int                  -- the turns read to find those, less what slots have paid since
);

-- A queue that has work, and where each sort of its work begins.
CREATE TYPE {schema}.claim_queue AS (
  queue_index  int,
  kind         text COLLATE "C",
  priority     smallint,
  names        text[] COLLATE "C",  -- NULL: the kind has one name
  limited      boolean,
  first_change bigint,
  first_turn   timestamptz,
  first_job    timestamptz,         -- of those without a lane
  age          timestamptz          -- of the job that is next. NULL: this claim can take none
);

-- A backlog in the lanes of one queue, which claims serve without a look at the other queues. Times
-- are seconds since 1970.
CREATE TYPE {schema}.lane_backlog AS (
  queue_index int,
  limited     boolean,           -- some of the worker's kinds have limits
  surveyed_at double precision,  -- when a claim last read all queues
  first_turn  double precision,
  served_at   double precision   -- the turns of the last claim are due just before this time
);

-- A lane that the claim has locked.
CREATE TYPE {schema}.held_lane AS (
  kind     text COLLATE "C",
  names    text[] COLLATE "C",
  lane     text COLLATE "C",
  priority smallint,
  since    timestamptz,  -- as in `lane_change`
  at       timestamptz   -- when it has changed. NULL: it has its turn
);

-- A turn, and the capacity of its lane.
CREATE TYPE {schema}.lane_visit AS (
  scope         bigint,       -- the same for all turns that share this capacity. NULL: not locked
  was_due       timestamptz,
  due           timestamptz,
  since         timestamptz,
  running_since timestamptz,
  first_at      timestamptz,  -- in an ordered lane, the only job that may start
  first_id      bigint,       -- without `first_at`: no job of the age `since` has a lower ID
  queue_index   int,          -- NULL: the worker does not have the kind
  permits       int,
  starts        int,          -- NULL: the lane has no rate
  tid           tid,          -- of its row in `turn`
  priority      smallint,
  misses        smallint,
  kind          text COLLATE "C",
  lane          text COLLATE "C",
  names         text[] COLLATE "C",
  rate          {schema}.rate,
  rules_hash    bigint
);

-- A job that the claim has locked, and may take.
CREATE TYPE {schema}.claim_offer AS (
  id          bigint,
  created_at  timestamptz,
  scope       bigint,
  visit       int,      -- the index of its lane_visit, which gives it scope, permits and starts
  queue_index int,
  permits     int,
  starts      int,
  tid         tid,      -- of its row in `live`
  is_suspect  boolean,
  is_late     boolean,  -- it is only claimed to be cancelled
  is_cut      boolean,  -- its lane may have more
  is_last     boolean   -- of its queue
);

-- A row of the reply of `claim_by_turns`: a claimed job, or in the first row what else it has found.
-- The comment on `choose_by_turns` explains the fields from `more` on.
CREATE TYPE {schema}.claim_row AS (
  id            bigint,
  run_count     int,
  kind          text,
  priority      smallint,
  created_at    timestamptz,
  visible_at    timestamptz,
  claimed_at    timestamptz,
  too_late      boolean,
  start_by      timestamptz,
  failure_count int,
  carry         json,
  trace         text,
  lane          text,
  parent        bigint,
  suspect       boolean,
  payload       json,
  more          boolean,
  busy          boolean,
  free_in       double precision,
  limited       boolean,
  served        boolean,
  wakes         text[],
  took          double precision,
  reached       text
);
