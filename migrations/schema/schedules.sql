-- Schedules. There is no leader: the worker that locks a due row enqueues its job, and moves
-- `next_at` in the same transaction.

CREATE TABLE {schema}.schedule (
  name         text             COLLATE "C" NOT NULL,
  -- Its job, as in `live`.
  kind         text             COLLATE "C" NOT NULL,
  payload      json             NOT NULL DEFAULT 'null',
  priority     smallint         NOT NULL DEFAULT 1,
  dedup_key    text             COLLATE "C",
  trace        text             COLLATE "C",
  -- The seconds within which the job has to start.
  start_within double precision,
  -- A cron expression such as "0 7 * * mon-fri", or an interval such as "every 15m".
  times        text             NOT NULL,
  zone         text             NOT NULL DEFAULT 'UTC',
  -- What happens to the times at which no worker ran: "once", "skip", or for example "each 4".
  missed       text             NOT NULL DEFAULT 'once',
  -- False: there is no job while the last one has not ended.
  overlap      boolean          NOT NULL DEFAULT true,
  paused_at    timestamptz,
  -- Its times apply from then on.
  counts_from  timestamptz      NOT NULL DEFAULT now(),
  -- The next time that has a job. NULL: a worker has to calculate it. Infinity: there is none.
  next_at      timestamptz,
  last_at      timestamptz,
  last_job     bigint,
  -- Why workers can't use the row, or could not store its job.
  problem      text,
  -- Of a schedule in the workers' code: its revision, its definition, and when it was last
  -- declared.
  revision     int,
  declared     text,
  declared_at  timestamptz,
  -- The lane of its job.
  lane         text             COLLATE "C",
  -- Jobs that may have been unfinished when one that an operator has started became `last_job`.
  earlier_jobs bigint[],
  -- The kinds of the worker that has declared it last. They tell its program from other services.
  declarer_kinds text[]         COLLATE "C",
  -- What operators had made of the definition before this one, so that a rollback restores it.
  replaced     text,
  -- An operator has stored it, so it is never retired, even if code has declared it.
  is_made_by_hand boolean       NOT NULL DEFAULT false,
  -- Since when its program runs without it. -infinity: it runs under another name. A retired row
  -- is also paused, since 1970 unless an operator has paused it, so that nothing fires it.
  retired_at   timestamptz,
  -- It is overdue, and workers run that don't declare it. So it does not help to start just any.
  is_passed_over boolean        NOT NULL DEFAULT false,
  -- The times that applied before `counts_from`, with their zone, and since when. They are kept
  -- until their occurrences have jobs. It was retired from `gap_from` until `counts_from`.
  former_times text,
  former_from  timestamptz,
  gap_from     timestamptz,
  -- The first occurrence since its last new job for which an earlier job was in the way.
  skips_since  timestamptz,
  -- When `next_at` or `counts_from` got its value. If that lies ahead, the clock was wrong.
  calculated_at timestamptz     NOT NULL DEFAULT now(),
  CONSTRAINT schedule_pkey PRIMARY KEY (name),
  CONSTRAINT schedule_valid CHECK (
    octet_length(name) BETWEEN 1 AND 100
    AND octet_length(kind) BETWEEN 1 AND 100
    AND priority BETWEEN 0 AND 2
    AND coalesce(octet_length(dedup_key) BETWEEN 1 AND 1000, true)
    AND coalesce(start_within >= 0, true))
);

COMMENT ON TABLE {schema}.schedule IS
  'Jobs that are stored again and again. You may change the columns from kind to paused_at. Workers follow at once.';

-- Finds the schedules that are due.
CREATE INDEX schedule_due ON {schema}.schedule (coalesce(next_at, '-infinity'))
  WHERE num_nonnulls(paused_at) = 0;

-- Finds the schedules whose times are from a clock that was ahead.
CREATE INDEX schedule_calculated ON {schema}.schedule (calculated_at);

-- Finds the schedules that code has declared, among the many that operators may have stored.
CREATE INDEX schedule_declared ON {schema}.schedule (name)
  WHERE declared IS NOT NULL;

-- Finds the schedule of a job that hands over, so that its successor counts as an overlap.
CREATE INDEX schedule_jobs ON {schema}.schedule USING gin ((earlier_jobs || last_job))
  WITH (fastupdate = off);

-- Lets a changed schedule count from now, and notifies the workers. So you may edit rows by hand.
CREATE TRIGGER schedule_changed BEFORE INSERT OR UPDATE ON {schema}.schedule
  FOR EACH ROW
  EXECUTE FUNCTION {schema}.schedule_changed();
