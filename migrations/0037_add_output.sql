-- Safe before the new code. Older workers use nothing of it.

-- A row has consecutive items of one run. Each job also has a head row, with 0 as run_no and last_no, for its progress.
CREATE TABLE {schema}.output (
  job_id       bigint NOT NULL,
  last_no      bigint NOT NULL,
  at           timestamptz NOT NULL DEFAULT now(),
  after_no     bigint,
  bytes_so_far bigint,
  done         bigint,
  total        bigint,
  check_at     timestamptz,
  run_no       int NOT NULL,
  after_run    int,
  bytes        int,
  items        json,
  steps        json,
  PRIMARY KEY (job_id, run_no, last_no)
) WITH (fillfactor = 90, vacuum_truncate = false);
-- With "+ 0", the planner never takes this index for the primary key, or the other way round.
CREATE INDEX output_bytes ON {schema}.output ((job_id + 0), bytes_so_far) WHERE bytes_so_far IS NOT NULL;
CREATE INDEX output_check ON {schema}.output (check_at) WHERE check_at IS NOT NULL;
COMMENT ON TABLE {schema}.output IS 'The progress and the live output of jobs. Read them in the views jobs and output_items.';
COMMENT ON COLUMN {schema}.output.after_no IS 'With after_run: the item before those of this row. A reader who has not seen it has a gap.';
COMMENT ON COLUMN {schema}.output.check_at IS 'When a worker checks next whether the job still exists';

CREATE VIEW {schema}.output_items AS
  SELECT o.job_id, o.run_no, CASE o.after_run WHEN o.run_no THEN o.after_no ELSE 0 END + i.nth AS item_no, o.at, i.step, i.value
  FROM {schema}.output o,
    ROWS FROM (json_array_elements(o.items), json_array_elements_text(o.steps)) WITH ORDINALITY i (value, step, nth);
COMMENT ON VIEW {schema}.output_items IS 'What jobs have emitted. Each run numbers its items from 1, so a missing number is a gap.';

CREATE INDEX once_job ON {schema}.once (job_id);

ALTER TABLE {schema}.kind_state ADD laneless_job bigint, ADD laneless_at timestamptz;
COMMENT ON COLUMN {schema}.kind_state.laneless_job IS 'A job that has run without the lane of its task, for the doctor';

-- The last three columns are new. A key that begins with chr(1) is the mark of a requeue, and no once key.
CREATE OR REPLACE VIEW {schema}.jobs AS
  SELECT l.id, l.kind, l.priority, CASE l.state WHEN 2 THEN 'claimed' ELSE 'pending' END AS status,
         l.created_at, l.visible_at, l.claim_expires_at, l.cancel_requested_at, NULL::timestamptz AS finished_at,
         l.claimed_by, l.run_count, l.failure_count, l.dedup_key,
         coalesce(l.payload, (SELECT p.body FROM {schema}.payload p WHERE p.job_id = l.id)) AS payload,
         l.carry, NULL::text AS outcome,
         CASE WHEN l.run_count > 0 THEN (
           SELECT e.note FROM {schema}.journal e WHERE e.job_id = l.id AND e.claimed_by IS NOT NULL
           ORDER BY e.run_no DESC LIMIT 1) END AS note,
         NULL::json AS attachment, l.trace, CASE l.state WHEN 2 THEN l.claimed_at END AS claimed_at, l.start_by,
         nullif(l.lane, '') AS lane,
         coalesce(CASE WHEN l.state = 1 AND l.run_count > 0 AND l.visible_at > statement_timestamp() THEN (
           SELECT nullif(nullif(e.waits -> 0 ->> 'for', 'timeout'), 'attempt')
           FROM {schema}.journal e WHERE e.job_id = l.id AND e.claimed_by IS NOT NULL ORDER BY e.run_no DESC LIMIT 1) END,
           ({schema}.waits_for(l.id)).reason) AS waits_for,
         CASE WHEN l.state <> 1 OR l.run_count = 0 OR (
           SELECT e.waits = '[]' OR e.waits @? '$[*].seconds'
           FROM {schema}.journal e WHERE e.job_id = l.id AND e.claimed_by IS NOT NULL ORDER BY e.run_no DESC LIMIT 1) IS NOT FALSE
           THEN ({schema}.waits_for(l.id)).until END AS waits_until,
         CASE WHEN l.state = 1 AND l.run_count > 0 AND l.visible_at > statement_timestamp() THEN (
           SELECT nullif(e.waits, '[]')
           FROM {schema}.journal e WHERE e.job_id = l.id AND e.claimed_by IS NOT NULL ORDER BY e.run_no DESC LIMIT 1) END AS waits,
         l.parent,
         CASE WHEN l.run_count > 0 THEN (
           SELECT coalesce(sum((e.attachment ->> 2)::bigint), 0)::bigint
           FROM {schema}.journal e WHERE e.job_id = l.id AND e.event = 15) ELSE 0 END AS children,
         (SELECT o.key FROM {schema}.once o, generate_series(1, (SELECT 1)) in_order
          WHERE o.job_id BETWEEN l.id AND l.id AND ascii(o.key) > 1 ORDER BY o.job_id LIMIT 1) AS once_key,
         (SELECT o.done FROM {schema}.output o, generate_series(1, (SELECT 1)) in_order
          WHERE o.job_id = l.id AND o.run_no = 0 ORDER BY o.last_no LIMIT 1) AS progress_done,
         (SELECT o.total FROM {schema}.output o, generate_series(1, (SELECT 1)) in_order
          WHERE o.job_id = l.id AND o.run_no = 0 ORDER BY o.last_no LIMIT 1) AS progress_total
  FROM {schema}.live l
  UNION ALL
  SELECT f.id, f.kind, f.priority, CASE f.status WHEN 3 THEN 'completed' WHEN 4 THEN 'dead' ELSE 'cancelled' END,
         f.created_at, f.visible_at, NULL, NULL, f.finished_at,
         f.claimed_by, f.run_count, f.failure_count, f.dedup_key,
         coalesce(f.payload, (SELECT p.body FROM {schema}.payload p WHERE p.job_id = f.id)),
         f.carry, CASE f.outcome WHEN 3 THEN 'completed' WHEN 4 THEN 'dead' WHEN 5 THEN 'cancelled' ELSE 'stale-recovered' END,
         f.note, f.attachment, f.trace, NULL, NULL, nullif(f.lane, ''), NULL, NULL, NULL, f.parent,
         (SELECT coalesce(sum((e.attachment ->> 2)::bigint), 0)::bigint FROM {schema}.journal e WHERE e.job_id = f.id AND e.event = 15),
         (SELECT o.key FROM {schema}.once o, generate_series(1, (SELECT 1)) in_order
          WHERE o.job_id BETWEEN f.id AND f.id AND ascii(o.key) > 1 ORDER BY o.job_id LIMIT 1) AS once_key,
         (SELECT o.done FROM {schema}.output o, generate_series(1, (SELECT 1)) in_order
          WHERE o.job_id = f.id AND o.run_no = 0 ORDER BY o.last_no LIMIT 1) AS progress_done,
         (SELECT o.total FROM {schema}.output o, generate_series(1, (SELECT 1)) in_order
          WHERE o.job_id = f.id AND o.run_no = 0 ORDER BY o.last_no LIMIT 1) AS progress_total
  FROM {schema}.finished f;

-- Output is a part of its job. A role may do with it what it may do with finished jobs, and a reader of the view jobs may read it.
DO LANGUAGE plpgsql $venturi_roles$
DECLARE
  home CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  held record;
BEGIN
  FOR held IN
    SELECT a.privilege_type AS what, m.heir, coalesce(nullif(a.grantee, 0)::regrole::text, 'PUBLIC') AS who
    FROM (VALUES ('finished', 'output'), ('jobs', 'output_items')) m (model, heir), pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
    WHERE c.relnamespace = home AND c.relname = m.model AND a.grantee <> c.relowner
  LOOP
    EXECUTE format('GRANT %s ON %s.%I TO %s', held.what, home, held.heir, held.who);
  END LOOP;
END
$venturi_roles$;
