-- The progress and the live output of jobs. Only a job whose handler reports any has rows here,
-- or one that was lost with its worker, because recovery stores a gap.

-- A job has one head row for its progress, with 0 as `run_no` and `last_no`. Each further row has
-- consecutive items of one run. The oldest ones are deleted when a job has more than about 1 MB.
CREATE TABLE {schema}.output (
  job_id        bigint      NOT NULL,
  -- The number of the last item in this row. Each run counts from 1.
  last_no       bigint      NOT NULL,
  at            timestamptz NOT NULL DEFAULT now(),
  -- With `after_run`: the item before those of this row. A reader who has not seen it has a gap.
  after_no      bigint,
  -- The size of all the job's items up to here.
  bytes_so_far  bigint,
  -- In the head row: the progress.
  done          bigint,
  total         bigint,
  -- In the head row: when a worker checks next whether the job still exists. The output of a job
  -- that leaves no row in `finished` stays for a while, so that its readers get all of it.
  check_at      timestamptz,
  run_no        int         NOT NULL,
  after_run     int,
  bytes         int,
  -- The items, and for each the step that has emitted it.
  items         json,
  steps         json,
  -- In the head row: the job's kind, and its `origins` with its own lane, for when it is gone.
  kind          text        COLLATE "C",
  origins       text[]      COLLATE "C",
  -- In the head row: the children of the job move its progress from `done` to `total`.
  with_children boolean     NOT NULL DEFAULT false,
  CONSTRAINT output_pkey PRIMARY KEY (job_id, run_no, last_no)
) WITH (fillfactor = 90, vacuum_truncate = false);

COMMENT ON TABLE {schema}.output IS
  'The progress and the live output of jobs. Read them in the views jobs and output_items.';

-- Finds the oldest rows of a job that has too much output. With "+ 0", no plan mistakes this index
-- for the primary key, or the other way round.
CREATE INDEX output_bytes ON {schema}.output ((job_id + 0), bytes_so_far)
  WHERE bytes_so_far IS NOT NULL;

-- For retention.
CREATE INDEX output_check ON {schema}.output (check_at)
  WHERE check_at IS NOT NULL;
