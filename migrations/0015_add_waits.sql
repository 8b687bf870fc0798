-- Safe before the new code. Triggers turn the pauses of older workers into waits, and see their signals and children.

ALTER TABLE {schema}.journal ADD COLUMN waits jsonb, ADD COLUMN part_of text;
COMMENT ON COLUMN {schema}.journal.waits IS
  'Of a pause: what the job waits for. Each element has "for", "name" and perhaps "seconds", which count from `at`';
COMMENT ON COLUMN {schema}.journal.part_of IS 'The step or wait that this entry belongs to, if venturi has written it instead of the handler';

ALTER TABLE {schema}.once ADD COLUMN is_over boolean;
COMMENT ON COLUMN {schema}.once.is_over IS 'Its period is over. It stays until expires_at, so that signals still find its job';

CREATE TABLE {schema}.wake (
  job_id       bigint      NOT NULL,
  xid          bigint      NOT NULL,
  at           timestamptz NOT NULL,
  cancels      boolean     NOT NULL,
  cancelled_by text,
  -- With the transaction, so that no writer waits for another one.
  CONSTRAINT wake_pkey PRIMARY KEY (job_id, cancels, xid)
) WITH (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 5000, autovacuum_vacuum_cost_delay = 0,
        vacuum_index_cleanup = on, vacuum_truncate = off);
COMMENT ON TABLE {schema}.wake IS 'Jobs whose wait may be over, or that a cancel could not lock. Workers delete the rows. Never change it.';

-- The wait of a worker of version 14 or older, which wrote it into the note of a pause.
-- `seconds` is the length of that pause, if it is known. A wait with "old" takes its length from the handler.
CREATE FUNCTION {schema}.waits_in_note(note text, seconds numeric) RETURNS jsonb
LANGUAGE plpgsql STABLE
AS $venturi_waits_in_note$
DECLARE
  wait CONSTANT jsonb := CASE left(note, greatest(strpos(note, ': ') - 1, 0))
    WHEN 'sleeps' THEN CASE WHEN seconds IS NULL THEN '{"for": "sleep", "old": true}'
      ELSE jsonb_build_object('for', 'sleep', 'seconds', least(greatest(seconds, 0), 3153600000)) END
    -- Such a pause lasts an hour at most, so only the handler knows the timeout.
    WHEN 'waits for signal' THEN '{"for": "signal", "old": true}'
    WHEN 'waits for children' THEN '{"for": "children"}'
    WHEN 'waits for children or a dead one' THEN '{"for": "children", "or_dead": true}' END;
BEGIN
  RETURN CASE WHEN wait IS NOT NULL THEN jsonb_build_array(wait || jsonb_build_object('name', substr(note, strpos(note, ': ') + 2))) END;
END
$venturi_waits_in_note$;

-- workflows/wakes.sql replaces these.
CREATE FUNCTION {schema}.entry_added() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE FUNCTION {schema}.child_ended() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';

CREATE TRIGGER entry_added BEFORE INSERT ON {schema}.journal
  FOR EACH ROW WHEN (NEW.event > 13 OR NEW.event = 7 AND NEW.waits IS DISTINCT FROM '[]') EXECUTE FUNCTION {schema}.entry_added();
CREATE TRIGGER child_ended AFTER INSERT ON {schema}.finished
  FOR EACH ROW WHEN (NEW.parent IS NOT NULL) EXECUTE FUNCTION {schema}.child_ended();

-- Jobs that may run again keep their waits. The first pause says when a wait began, and the last one what the job waits for now.
DO LANGUAGE plpgsql $venturi_waits$
DECLARE
  pause record;
  data  jsonb;
BEGIN
  FOR pause IN
    SELECT p.*, EXISTS (SELECT FROM {schema}.journal r WHERE r.job_id = p.job_id AND r.id > p.id AND r.event = 11) AS is_requeued
    FROM (
      SELECT e.job_id, e.id, e.note, e.run_no = j.run_count AS is_last, e.at, j.visible_at,
        row_number() OVER (PARTITION BY e.job_id, e.note ORDER BY e.id) AS nth
      FROM (SELECT l.id, l.run_count, l.visible_at FROM {schema}.live l WHERE l.run_count > 0
            UNION ALL
            SELECT f.id, f.run_count, f.visible_at FROM {schema}.finished f WHERE f.status > 3) j
      JOIN {schema}.journal e ON e.job_id = j.id
      WHERE e.event = 7 AND e.note ~ '^(sleeps: |waits for )'
        AND NOT EXISTS (SELECT FROM {schema}.journal c WHERE c.job_id = e.job_id AND c.id > e.id AND c.event = 3)) p
    WHERE p.nth = 1 OR p.is_last
  LOOP
    -- A later run has gone past a sleep. A requeue has overwritten its end.
    data := {schema}.waits_in_note(pause.note, CASE WHEN NOT pause.is_last THEN 0
      WHEN NOT pause.is_requeued THEN extract(epoch FROM pause.visible_at) - extract(epoch FROM pause.at) END);
    UPDATE {schema}.journal SET waits = data WHERE job_id = pause.job_id AND id = pause.id;
    -- An older process may have stored the signal or the last child, and died before it woke the job.
    IF pause.is_last AND data -> 0 ->> 'for' <> 'sleep' THEN
      INSERT INTO {schema}.wake (job_id, xid, at, cancels) VALUES (pause.job_id, 0, pause.at, false) ON CONFLICT DO NOTHING;
    END IF;
  END LOOP;
END
$venturi_waits$;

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
           FROM {schema}.journal e WHERE e.job_id = l.id AND e.event = 15) ELSE 0 END AS children
  FROM {schema}.live l
  UNION ALL
  SELECT f.id, f.kind, f.priority, CASE f.status WHEN 3 THEN 'completed' WHEN 4 THEN 'dead' ELSE 'cancelled' END,
         f.created_at, f.visible_at, NULL, NULL, f.finished_at,
         f.claimed_by, f.run_count, f.failure_count, f.dedup_key,
         coalesce(f.payload, (SELECT p.body FROM {schema}.payload p WHERE p.job_id = f.id)),
         f.carry, CASE f.outcome WHEN 3 THEN 'completed' WHEN 4 THEN 'dead' WHEN 5 THEN 'cancelled' ELSE 'stale-recovered' END,
         f.note, f.attachment, f.trace, NULL, NULL, nullif(f.lane, ''), NULL, NULL, NULL, f.parent,
         (SELECT coalesce(sum((e.attachment ->> 2)::bigint), 0)::bigint FROM {schema}.journal e WHERE e.job_id = f.id AND e.event = 15)
  FROM {schema}.finished f;

COMMENT ON VIEW {schema}.jobs IS
  'All jobs. status: pending, claimed, completed, dead, cancelled. priority: 0 high, 1 normal, 2 low. note: how the last run that ended did so. waits_for: why a pending job does not run yet. waits: its sleeps, signals and children. children: how many it has enqueued.';

-- Each role that could end jobs still can. Each one that could call `enqueue` can call `signal`.
DO LANGUAGE plpgsql $venturi_roles$
DECLARE
  home CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  role record;
BEGIN
  FOR role IN
    SELECT coalesce(nullif(a.grantee, 0)::regrole::text, 'PUBLIC') AS name, array_agg(a.privilege_type || ' ' || c.relname) AS has
    FROM pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
    WHERE c.relnamespace = home AND a.grantee <> c.relowner
    GROUP BY a.grantee
  LOOP
    IF role.has @> ARRAY['DELETE live'] THEN
      EXECUTE format('GRANT SELECT, INSERT, UPDATE, DELETE ON %s.wake TO %s', home, role.name);
    END IF;
    IF role.has @> ARRAY['UPDATE live', 'INSERT journal'] AND NOT role.has @> ARRAY['SELECT finished'] THEN
      EXECUTE format('GRANT SELECT (id) ON %s.finished TO %s', home, role.name);
    END IF;
  END LOOP;
END
$venturi_roles$;
