-- The IDs that senders give to pushed signals. The journal of a job has those of its own signals.
--
-- When a job hands over or closes a series, its IDs must also count for the next job with its once
-- key. A copy in that job's journal would make each replay longer than the last. So they go to the
-- table `kept_signal_id`. The same happens when a dead or cancelled job loses its key, or is
-- deleted.
--
-- The IDs of any other job that completes are kept, too, but don't bind the next job. They tell a
-- sender that its event has come before, and a later job with that key may use them again.

-- The note of the entry for an ID.
CREATE OR REPLACE FUNCTION {schema}.signal_id_note(name text, signal_id text) RETURNS text
LANGUAGE sql STABLE
AS $venturi_signal_id_note$
  SELECT format('%s (id %s)', name, to_json(signal_id))
$venturi_signal_id_note$;

-- What `kept_signal_id` stores for such an entry. A control character separates the key from the
-- note, because no key has one.
CREATE OR REPLACE FUNCTION {schema}.signal_id_digest(once_key text, note text) RETURNS bytea
LANGUAGE sql STABLE
AS $venturi_signal_id_digest$
  SELECT sha256(convert_to(once_key || chr(1) || note, 'UTF8'))
$venturi_signal_id_digest$;

-- The once keys of a job, or else the first ID of its chain as a key without a kind.
CREATE OR REPLACE FUNCTION {schema}.keys_for_signal_ids(job bigint)
RETURNS TABLE (kind text, key text)
LANGUAGE plpgsql STABLE ROWS 1
AS $venturi_keys_for_signal_ids$
BEGIN
  RETURN QUERY
  SELECT own.kind COLLATE "default", own.key COLLATE "default"
  FROM once own
  WHERE own.job_id = job;

  IF NOT FOUND THEN
    -- BETWEEN, unlike =, keeps `job_id` in the order, and so selects the primary key.
    RETURN QUERY
    SELECT '', member.first_id::text
    FROM chain_link member, {hint.in_index_order}
    WHERE member.job_id BETWEEN job AND job
    ORDER BY member.job_id
    LIMIT 1;
  END IF;
END
$venturi_keys_for_signal_ids$;

-- Keeps the IDs of a job's signals under each of its once keys.
--   series  the name of the signals. NULL means all names
CREATE OR REPLACE FUNCTION {schema}.remember_signal_ids(
  job bigint, series text, binds_next_job boolean) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_remember_signal_ids$
#variable_conflict use_variable
DECLARE
  -- Webhooks are repeated for some days, and by hand for up to a month.
  -- 30 days. In hours, because the length of a day depends on the session's time zone.
  period CONSTANT interval := '720 h';
BEGIN
  INSERT INTO kept_signal_id AS kept (kind, digest, binds_next_job, expires_at)
  SELECT own.kind, signal_id_digest(own.key, sent.note), binds_next_job, now() + period
  FROM keys_for_signal_ids(job) own
  CROSS JOIN LATERAL (
    SELECT entry.note
    FROM journal entry, {hint.in_index_order}
    WHERE entry.job_id = job
      AND entry.event > {event.before_steps}
      AND entry.event {hint.no_index} = {event.step}
      AND entry.part_of = coalesce(series, entry.part_of)
      AND CASE
        WHEN entry.note ^@ (entry.part_of || ' (id "') THEN entry.attachment::text = '{"sent":true}'
      END
    ORDER BY entry.note
    LIMIT {hint.all_rows}) sent
  ON CONFLICT (kind, digest) DO UPDATE
  SET expires_at = excluded.expires_at, binds_next_job = excluded.binds_next_job
  WHERE NOT kept.binds_next_job;
END
$venturi_remember_signal_ids$;

-- True if an earlier job has had a signal with this ID, under the given once key or else under one
-- of this job. If the job can take no signal, its own IDs count as well.
CREATE OR REPLACE FUNCTION {schema}.is_signal_id_remembered(
  job bigint, takes_signals boolean, kinds text[], once_key text, id_note text) RETURNS boolean
LANGUAGE plpgsql STABLE
AS $venturi_is_signal_id_remembered$
BEGIN
  IF NOT takes_signals AND (named_entry(job, id_note, is_signal => false)).id IS NOT NULL THEN
    RETURN true;
  END IF;

  RETURN EXISTS (
    SELECT
    FROM (
      SELECT given.kind COLLATE "C", once_key COLLATE "C"
      FROM unnest(kinds) given (kind)
      WHERE once_key IS NOT NULL
      UNION ALL
      SELECT own.kind, own.key
      FROM keys_for_signal_ids(job) own
      WHERE once_key IS NULL) address (kind, key)
    CROSS JOIN LATERAL (
      SELECT kept.binds_next_job
      FROM kept_signal_id kept
      WHERE kept.kind = address.kind AND kept.digest = signal_id_digest(address.key, id_note)
      {hint.keep_subquery}) earlier
    WHERE earlier.binds_next_job OR NOT takes_signals);
END
$venturi_is_signal_id_remembered$;
