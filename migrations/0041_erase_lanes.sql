-- Safe before the new code. Older workers report no times, and drop the origins of the jobs that they end.

-- Children, follow-ups, once keys and output may outlast their job. Then only these columns say whose they are.
ALTER TABLE {schema}.live ADD origins text[] COLLATE "C";
ALTER TABLE {schema}.finished ADD origins text[] COLLATE "C";
ALTER TABLE {schema}.once ADD lane text COLLATE "C";
ALTER TABLE {schema}.output ADD origins text[] COLLATE "C", ADD with_children boolean NOT NULL DEFAULT false;
COMMENT ON COLUMN {schema}.live.origins IS 'The pairs of kind and lane of its ancestors, and of the jobs that it or they follow';
COMMENT ON COLUMN {schema}.output.origins IS 'In the head row: those of its job, and the job''s own kind and lane';
COMMENT ON COLUMN {schema}.output.with_children IS 'True: the children of the job move its progress from done to total';

ALTER TABLE {schema}.throughput
  ADD run_times int[], ADD waits int[], ADD half_hour_run_times int[], ADD half_hour_waits int[], ADD worker_starts timestamptz[];
COMMENT ON COLUMN {schema}.throughput.run_times IS
  'A histogram. Element 1 counts the runs below 1 ms, and element n those from 2 ^ ((n - 2) / 4) ms.';
COMMENT ON COLUMN {schema}.throughput.half_hour_run_times IS 'In the first minute of a half hour: the sum of all its minutes';
COMMENT ON COLUMN {schema}.throughput.worker_starts IS 'When the workers have started that reported this kind for the first time';

-- The view needs them. Their bodies follow with the other functions.
CREATE FUNCTION {schema}.done_with_children(job bigint, done bigint, total bigint) RETURNS bigint
  LANGUAGE plpgsql STABLE AS 'BEGIN RETURN done; END';
CREATE FUNCTION {schema}.total_with_children(job bigint, done bigint, total bigint) RETURNS bigint
  LANGUAGE plpgsql STABLE AS 'BEGIN RETURN total; END';

-- Only the progress differs from before.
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
         (SELECT CASE WHEN (o.done IS NULL OR o.with_children) AND l.run_count > 0 AND EXISTS (
                   SELECT FROM {schema}.journal e WHERE e.job_id = l.id AND e.event = 15 OFFSET 0)
                 THEN {schema}.done_with_children(l.id, o.done, o.total) ELSE o.done END
          FROM (SELECT) one LEFT JOIN LATERAL (
            SELECT o.* FROM {schema}.output o, generate_series(1, (SELECT 1)) in_order
            WHERE o.job_id = l.id AND o.run_no = 0 ORDER BY o.last_no LIMIT 1) o ON true) AS progress_done,
         (SELECT CASE WHEN (o.done IS NULL OR o.with_children) AND l.run_count > 0 AND EXISTS (
                   SELECT FROM {schema}.journal e WHERE e.job_id = l.id AND e.event = 15 OFFSET 0)
                 THEN {schema}.total_with_children(l.id, o.done, o.total) ELSE o.total END
          FROM (SELECT) one LEFT JOIN LATERAL (
            SELECT o.* FROM {schema}.output o, generate_series(1, (SELECT 1)) in_order
            WHERE o.job_id = l.id AND o.run_no = 0 ORDER BY o.last_no LIMIT 1) o ON true) AS progress_total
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
         (SELECT CASE WHEN (o.done IS NULL OR o.with_children) AND EXISTS (
                   SELECT FROM {schema}.journal e WHERE e.job_id = f.id AND e.event = 15 OFFSET 0)
                 THEN {schema}.done_with_children(f.id, o.done, o.total) ELSE o.done END
          FROM (SELECT) one LEFT JOIN LATERAL (
            SELECT o.* FROM {schema}.output o, generate_series(1, (SELECT 1)) in_order
            WHERE o.job_id = f.id AND o.run_no = 0 ORDER BY o.last_no LIMIT 1) o ON true) AS progress_done,
         (SELECT CASE WHEN (o.done IS NULL OR o.with_children) AND EXISTS (
                   SELECT FROM {schema}.journal e WHERE e.job_id = f.id AND e.event = 15 OFFSET 0)
                 THEN {schema}.total_with_children(f.id, o.done, o.total) ELSE o.total END
          FROM (SELECT) one LEFT JOIN LATERAL (
            SELECT o.* FROM {schema}.output o, generate_series(1, (SELECT 1)) in_order
            WHERE o.job_id = f.id AND o.run_no = 0 ORDER BY o.last_no LIMIT 1) o ON true) AS progress_total
  FROM {schema}.finished f;

-- Operators erase lanes. Only they can delete schedules.
DO LANGUAGE plpgsql $venturi_roles$
DECLARE
  home CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  who  text;
BEGIN
  FOR who IN
    SELECT coalesce(nullif(a.grantee, 0)::regrole::text, 'PUBLIC')
    FROM pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
    WHERE c.relnamespace = home AND c.relname = 'schedule' AND a.grantee <> c.relowner AND a.privilege_type = 'DELETE'
  LOOP
    EXECUTE format('GRANT SELECT, DELETE ON %1$s.once, %1$s.turn, %1$s.lane_change TO %2$s', home, who);
  END LOOP;
END
$venturi_roles$;
