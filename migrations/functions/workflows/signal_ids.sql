-- The IDs that senders give to pushed signals. The journal of a job has those of its own signals.
--
-- When a job hands over or closes a series, its IDs must also count for the next job with its once key. A copy in that job's journal
-- would make each replay longer than the last. So they become rows of `once` without a job, which workers delete when they expire.
--
-- The same happens when a dead or cancelled job loses its key, or is deleted. A chain without a key has its first ID in place of one.
--
-- The IDs of any other job that completes are kept in the same way, with `is_over`. They tell a sender that its event has come before,
-- but a later job with that key may use them again.

-- The note of the entry for an ID.
CREATE OR REPLACE FUNCTION {schema}.signal_id_note(name text, signal_id text) RETURNS text
LANGUAGE sql STABLE
AS $venturi_signal_id_note$
  SELECT format('%s (id %s)', name, to_json(signal_id))
$venturi_signal_id_note$;

-- The key in `once` for such an entry. No once key and no dedup key has a control character, so none can meet it.
CREATE OR REPLACE FUNCTION {schema}.signal_id_key(once_key text, note text) RETURNS text
LANGUAGE sql STABLE
AS $venturi_signal_id_key$
  SELECT chr(1) || chr(1) || encode(sha256(convert_to(once_key || chr(1) || note, 'UTF8')), 'base64')
$venturi_signal_id_key$;

-- The once keys of a job, or else the first ID of its chain as a key without a kind.
CREATE OR REPLACE FUNCTION {schema}.keys_for_signal_ids(job bigint) RETURNS TABLE (kind text, key text)
LANGUAGE plpgsql STABLE ROWS 1
AS $venturi_keys_for_signal_ids$
BEGIN
  RETURN QUERY
  SELECT o.kind COLLATE "default", o.key COLLATE "default"
  FROM once o WHERE o.job_id = job AND ascii(o.key) > 1;
  IF NOT FOUND THEN
    RETURN QUERY
    SELECT '', link.first_id::text
    FROM chain_link link, generate_series(1, (SELECT 1)) in_order
    WHERE link.job_id BETWEEN job AND job
    ORDER BY link.job_id LIMIT 1;
  END IF;
END
$venturi_keys_for_signal_ids$;

-- Remembers the IDs of a job's signals under each of its once keys. `series` is their name. NULL means all names.
CREATE OR REPLACE FUNCTION {schema}.remember_signal_ids(job bigint, series text, binds_next_job boolean) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_remember_signal_ids$
DECLARE
  -- Webhooks are repeated for some days, and by hand for up to a month.
  period CONSTANT interval := '30 days';
BEGIN
  INSERT INTO once AS r (kind, key, job_id, expires_at, is_over)
  SELECT o.kind, signal_id_key(o.key, e.note), 0, now() + period, nullif(NOT binds_next_job, false)
  FROM keys_for_signal_ids(job) o
  CROSS JOIN LATERAL (
    SELECT e.note FROM journal e, generate_series(1, (SELECT 1)) in_order
    WHERE e.job_id = job AND e.event > {event.before_steps} AND e.event + 0 = {event.step} AND e.part_of = coalesce(series, e.part_of)
      AND CASE WHEN e.note ^@ (e.part_of || ' (id "') THEN e.attachment::text = '{"sent":true}' END
    ORDER BY e.note LIMIT (SELECT NULL::int)) e
  ON CONFLICT (kind, key) DO UPDATE SET expires_at = excluded.expires_at, is_over = excluded.is_over WHERE r.is_over;
END
$venturi_remember_signal_ids$;

-- True if an earlier job has had a signal with this ID, under the given once key or else under one of this job.
-- If the job can take no signal, its own IDs count as well.
CREATE OR REPLACE FUNCTION {schema}.is_signal_id_remembered(job bigint, takes_signals boolean, kinds text[], once_key text, id_note text)
RETURNS boolean
LANGUAGE plpgsql STABLE
AS $venturi_is_signal_id_remembered$
BEGIN
  RETURN NOT takes_signals AND (named_entry(job, id_note, false)).id IS NOT NULL OR EXISTS (
    SELECT FROM (
      SELECT k.kind COLLATE "C", once_key COLLATE "C" FROM unnest(kinds) k (kind) WHERE once_key IS NOT NULL
      UNION ALL
      SELECT o.kind, o.key FROM keys_for_signal_ids(job) o WHERE once_key IS NULL) k (kind, key)
    CROSS JOIN LATERAL (SELECT r.is_over FROM once r WHERE r.kind = k.kind AND r.key = signal_id_key(k.key, id_note) OFFSET 0) r
    WHERE r.is_over IS NULL OR NOT takes_signals);
END
$venturi_is_signal_id_remembered$;
