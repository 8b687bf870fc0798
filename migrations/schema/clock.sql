-- What the heartbeats of workers have seen of the server's clock. With it, they tell a clock that
-- has come back from one that is behind. functions/clock/watching.sql explains how.

CREATE TABLE {schema}.clock_state (
  -- The latest time that the clock has shown, to about a minute.
  seen_at      timestamptz NOT NULL,
  -- The times that its last leap forward has left out. A night without workers looks the same.
  skipped      tstzrange,
  -- Since when it has shown a time before `seen_at`.
  behind_since timestamptz,
  -- When it was last found to have come back. The wrong times of jobs count from then.
  back_at      timestamptz,
  -- The jobs up to this ID may still have wrong times. NULL: none does.
  last_job     bigint,
  -- Always true, so that there is one row.
  is_current   boolean     NOT NULL DEFAULT true,
  CONSTRAINT clock_state_pkey PRIMARY KEY (is_current)
) WITH (vacuum_truncate = off);

COMMENT ON TABLE {schema}.clock_state IS
  'One row: the latest time that workers have seen on the server. Deleting it is safe.';
