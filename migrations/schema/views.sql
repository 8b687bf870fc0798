-- The interface for queries. Unlike the tables, these views keep their columns in later releases.
-- docs/reference/sql.md explains each column.
--
-- Whatever is not in a job's own row is a subquery, so a query pays only for the columns it reads.
-- `generate_series(1, (SELECT 1))` is one row, which the planner takes for 1,000. Under a LIMIT, it
-- then prefers the index that has the order, even if its statistics are of an empty table.

-- All jobs: those of `live`, and those of `finished`.
CREATE VIEW {schema}.jobs AS
  SELECT
    job.id,
    job.kind,
    job.priority,
    CASE job.state WHEN 2 THEN 'claimed' ELSE 'pending' END AS status,
    job.created_at,
    job.visible_at,
    job.claim_expires_at,
    job.cancel_requested_at,
    NULL::timestamptz AS finished_at,
    job.claimed_by,
    job.run_count,
    job.failure_count,
    job.dedup_key,
    coalesce(
      job.payload,
      (SELECT large.body FROM {schema}.payload large WHERE large.job_id = job.id)) AS payload,
    job.carry,
    NULL::text AS outcome,
    CASE WHEN job.run_count > 0 THEN (
      SELECT entry.note
      FROM {schema}.journal entry
      WHERE entry.job_id = job.id AND entry.claimed_by IS NOT NULL
      ORDER BY entry.run_no DESC
      LIMIT 1)
    END AS note,
    NULL::json AS attachment,
    job.trace,
    CASE job.state WHEN 2 THEN job.claimed_at END AS claimed_at,
    job.start_by,
    nullif(job.lane, '') AS lane,
    coalesce(
      CASE WHEN job.state = 1 AND job.run_count > 0 AND job.visible_at > statement_timestamp() THEN (
        SELECT nullif(nullif(entry.waits -> 0 ->> 'for', 'timeout'), 'attempt')
        FROM {schema}.journal entry
        WHERE entry.job_id = job.id AND entry.claimed_by IS NOT NULL
        ORDER BY entry.run_no DESC
        LIMIT 1)
      END,
      ({schema}.waits_for(job.id)).reason) AS waits_for,
    CASE
      WHEN job.state <> 1 OR job.run_count = 0 OR (
        SELECT entry.waits = '[]' OR entry.waits @? '$[*].seconds'
        FROM {schema}.journal entry
        WHERE entry.job_id = job.id AND entry.claimed_by IS NOT NULL
        ORDER BY entry.run_no DESC
        LIMIT 1) IS NOT FALSE
      THEN ({schema}.waits_for(job.id)).until
    END AS waits_until,
    CASE WHEN job.state = 1 AND job.run_count > 0 AND job.visible_at > statement_timestamp() THEN (
      SELECT nullif(entry.waits, '[]')
      FROM {schema}.journal entry
      WHERE entry.job_id = job.id AND entry.claimed_by IS NOT NULL
      ORDER BY entry.run_no DESC
      LIMIT 1)
    END AS waits,
    job.parent,
    CASE
      WHEN job.run_count > 0 THEN (
        SELECT coalesce(sum((entry.attachment ->> 2)::bigint), 0)::bigint
        FROM {schema}.journal entry
        WHERE entry.job_id = job.id AND entry.event = 15)
      ELSE 0
    END AS children,
    (SELECT own.key
     FROM {schema}.once own, generate_series(1, (SELECT 1)) in_order
     WHERE own.job_id BETWEEN job.id AND job.id
     ORDER BY own.job_id
     LIMIT 1) AS once_key,
    (SELECT CASE
       WHEN (head.done IS NULL OR head.with_children) AND job.run_count > 0 AND EXISTS (
         SELECT FROM {schema}.journal entry
         WHERE entry.job_id = job.id AND entry.event = 15
         OFFSET 0)
       THEN {schema}.done_with_children(job.id, head.done, head.total)
       ELSE head.done
     END
     FROM (SELECT) one
     LEFT JOIN LATERAL (
       SELECT own.done, own.total, own.with_children
       FROM {schema}.output own, generate_series(1, (SELECT 1)) in_order
       WHERE own.job_id = job.id AND own.run_no = 0
       ORDER BY own.last_no
       LIMIT 1) head ON true) AS progress_done,
    (SELECT CASE
       WHEN (head.done IS NULL OR head.with_children) AND job.run_count > 0 AND EXISTS (
         SELECT FROM {schema}.journal entry
         WHERE entry.job_id = job.id AND entry.event = 15
         OFFSET 0)
       THEN {schema}.total_with_children(job.id, head.done, head.total)
       ELSE head.total
     END
     FROM (SELECT) one
     LEFT JOIN LATERAL (
       SELECT own.done, own.total, own.with_children
       FROM {schema}.output own, generate_series(1, (SELECT 1)) in_order
       WHERE own.job_id = job.id AND own.run_no = 0
       ORDER BY own.last_no
       LIMIT 1) head ON true) AS progress_total,
    job.visible_at AS due_at
  FROM {schema}.live job
  UNION ALL
  SELECT
    job.id,
    job.kind,
    job.priority,
    CASE job.status WHEN 3 THEN 'completed' WHEN 4 THEN 'dead' ELSE 'cancelled' END AS status,
    job.created_at,
    job.visible_at,
    NULL AS claim_expires_at,
    job.cancel_requested_at,
    job.finished_at,
    job.claimed_by,
    job.run_count,
    job.failure_count,
    job.dedup_key,
    coalesce(
      job.payload,
      (SELECT large.body FROM {schema}.payload large WHERE large.job_id = job.id)) AS payload,
    job.carry,
    CASE job.outcome
      WHEN 3 THEN 'completed'
      WHEN 4 THEN 'dead'
      WHEN 5 THEN 'cancelled'
      ELSE 'stale-recovered'
    END AS outcome,
    job.note,
    job.attachment,
    job.trace,
    NULL AS claimed_at,
    NULL AS start_by,
    nullif(job.lane, '') AS lane,
    NULL AS waits_for,
    NULL AS waits_until,
    NULL AS waits,
    job.parent,
    (SELECT coalesce(sum((entry.attachment ->> 2)::bigint), 0)::bigint
     FROM {schema}.journal entry
     WHERE entry.job_id = job.id AND entry.event = 15) AS children,
    (SELECT own.key
     FROM {schema}.once own, generate_series(1, (SELECT 1)) in_order
     WHERE own.job_id BETWEEN job.id AND job.id
     ORDER BY own.job_id
     LIMIT 1) AS once_key,
    (SELECT CASE
       WHEN (head.done IS NULL OR head.with_children) AND EXISTS (
         SELECT FROM {schema}.journal entry
         WHERE entry.job_id = job.id AND entry.event = 15
         OFFSET 0)
       THEN {schema}.done_with_children(job.id, head.done, head.total)
       ELSE head.done
     END
     FROM (SELECT) one
     LEFT JOIN LATERAL (
       SELECT own.done, own.total, own.with_children
       FROM {schema}.output own, generate_series(1, (SELECT 1)) in_order
       WHERE own.job_id = job.id AND own.run_no = 0
       ORDER BY own.last_no
       LIMIT 1) head ON true) AS progress_done,
    (SELECT CASE
       WHEN (head.done IS NULL OR head.with_children) AND EXISTS (
         SELECT FROM {schema}.journal entry
         WHERE entry.job_id = job.id AND entry.event = 15
         OFFSET 0)
       THEN {schema}.total_with_children(job.id, head.done, head.total)
       ELSE head.total
     END
     FROM (SELECT) one
     LEFT JOIN LATERAL (
       SELECT own.done, own.total, own.with_children
       FROM {schema}.output own, generate_series(1, (SELECT 1)) in_order
       WHERE own.job_id = job.id AND own.run_no = 0
       ORDER BY own.last_no
       LIMIT 1) head ON true) AS progress_total,
    job.visible_at AS due_at
  FROM {schema}.finished job;

COMMENT ON VIEW {schema}.jobs IS
  'All jobs. status: pending, claimed, completed, dead, cancelled. priority: 0 high, 1 normal, 2 low. note: how the last run that ended did so. waits_for: why a pending job does not run yet. waits: its sleeps, signals and children. children: how many it has enqueued.';

-- The whole history of each job: its entries in `journal`, and its end in `finished`.
CREATE VIEW {schema}.journal_entries AS
  SELECT
    entry.job_id,
    entry.run_no,
    ('{completed,dead,cancelled,retried,paused,released,stale-recovered,
       merged,requeued,cancel-requested,step,signal,children}'::text[])[entry.event - 2] AS event,
    entry.at,
    entry.claimed_by,
    entry.note,
    entry.attachment,
    entry.id
  FROM {schema}.journal entry
  UNION ALL
  SELECT
    job.id,
    job.run_count,
    CASE job.outcome
      WHEN 3 THEN 'completed'
      WHEN 4 THEN 'dead'
      WHEN 5 THEN 'cancelled'
      ELSE 'stale-recovered'
    END,
    job.finished_at,
    job.claimed_by,
    job.note,
    job.attachment,
    NULL
  FROM {schema}.finished job;

COMMENT ON VIEW {schema}.journal_entries IS
  'The history of all jobs; in order of time: ORDER BY job_id, at, id. run_no is the run that the entry ended, or the last one before it.';

-- The live output of jobs, with one row for each item.
CREATE VIEW {schema}.output_items AS
  SELECT
    chunk.job_id,
    chunk.run_no,
    CASE chunk.after_run WHEN chunk.run_no THEN chunk.after_no ELSE 0 END + item.nth AS item_no,
    chunk.at,
    item.step,
    item.value
  FROM {schema}.output chunk,
    ROWS FROM (json_array_elements(chunk.items), json_array_elements_text(chunk.steps))
      WITH ORDINALITY item (value, step, nth);

COMMENT ON VIEW {schema}.output_items IS
  'What jobs have emitted. Each run numbers its items from 1, so a missing number is a gap.';
