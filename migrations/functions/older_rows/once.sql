-- Schema 42 and older keep other things than once keys in the table `once`. Their programs go on
-- doing so after an upgrade, and so does a call that has waited for it. Each such row counts until it
-- expires, and then workers delete it like any key. Today's code writes none.
--
--   what            kind        key                            job_id         its table today
--   successor       empty       chr(1), "after " and the job   the successor  chain_link
--   signal ID       of the key  chr(1) twice, and a hash       0              kept_signal_id
--   requeue marker  of the job  chr(1) and the dedup key       the job        requeue_marker
--   form token      empty       chr(1) and the token           0              form_token

-- False for these rows. No once key has a control character.
CREATE OR REPLACE FUNCTION {schema}.is_once_key(key text) RETURNS boolean
LANGUAGE sql IMMUTABLE PARALLEL SAFE
RETURN pg_catalog.ascii(key) > 1;

-- The key under which a job that was discarded names its successor.
CREATE OR REPLACE FUNCTION {schema}.successor_key(job bigint) RETURNS text
LANGUAGE sql IMMUTABLE
AS $venturi_successor_key$
  SELECT chr(1) || 'after ' || job::text
$venturi_successor_key$;

-- The successor that the job's own rows name. For a chain of schema 42, these rows may be the
-- only record of it.
CREATE OR REPLACE FUNCTION {schema}.noted_successor(job bigint) RETURNS bigint
LANGUAGE plpgsql STABLE STRICT
AS $venturi_noted_successor$
DECLARE
  entry CONSTANT record := named_entry(job, 'continue_as (successor)', is_signal => false);
BEGIN
  RETURN coalesce(
    substring(entry.value::text FROM '^[{]"successor" : ([0-9]{1,18}),')::bigint,
    (SELECT noted.job_id FROM once noted WHERE noted.kind = '' AND noted.key = successor_key(job)));
END
$venturi_noted_successor$;

-- The key of a signal's ID.
CREATE OR REPLACE FUNCTION {schema}.signal_id_key(once_key text, note text) RETURNS text
LANGUAGE sql STABLE
AS $venturi_signal_id_key$
  SELECT chr(1) || chr(1) || encode(signal_id_digest(once_key, note), 'base64')
$venturi_signal_id_key$;

-- A signal's ID, as `kept_signal_id` would have it.
CREATE OR REPLACE FUNCTION {schema}.signal_id_in_once(of_kind text, once_key text, note text)
RETURNS TABLE (binds_next_job boolean)
LANGUAGE sql STABLE
AS $venturi_signal_id_in_once$
  SELECT kept.is_over IS NULL
  FROM once kept
  WHERE kept.kind = of_kind AND kept.key = signal_id_key(once_key, note)
$venturi_signal_id_in_once$;

-- The marker of a dedup key, as `requeue_marker` would have it. It expires two years after its task.
CREATE OR REPLACE FUNCTION {schema}.requeue_marker_in_once(of_kind text, dedup_key text)
RETURNS TABLE (job_id bigint, task_at timestamptz)
LANGUAGE plpgsql STABLE STRICT ROWS 1
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
AS $venturi_requeue_marker_in_once$
BEGIN
  RETURN QUERY
  SELECT marker.job_id, marker.expires_at - interval '17520 hours'
  FROM once marker
  WHERE marker.kind = of_kind COLLATE "C" AND marker.key = chr(1) || dedup_key COLLATE "C";
END
$venturi_requeue_marker_in_once$;

-- True if a dashboard has got the form with this token.
CREATE OR REPLACE FUNCTION {schema}.has_form_token_in_once(token text) RETURNS boolean
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
AS $venturi_has_form_token_in_once$
BEGIN
  RETURN EXISTS (
    SELECT FROM once used
    WHERE used.kind = '' AND used.key = chr(1) || token COLLATE "C");
END
$venturi_has_form_token_in_once$;
