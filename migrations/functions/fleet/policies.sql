-- The policy of a kind holds in each program that ends its jobs, also one without its code.

-- The kinds of the worker whose declaration or heartbeat this transaction is.
CREATE OR REPLACE FUNCTION {schema}.kinds_of_caller() RETURNS text[]
LANGUAGE plpgsql
AS $venturi_kinds_of_caller$
BEGIN
  RETURN ARRAY(SELECT unnest(w.kinds) FROM worker w WHERE w.seen_at = now() ORDER BY w.name);
END
$venturi_kinds_of_caller$;

-- Stores the policy for each name of a kind. While workers disagree, the newest one counts that has a follow-up, or else the newest one
-- that does not have the defaults. It writes no row that is right.
--
-- The workers that are left when one goes may be dead or stopping, too. So only a declaration or a heartbeat changes a policy.
CREATE OR REPLACE FUNCTION {schema}.store_policy(all_names text[]) RETURNS void
LANGUAGE plpgsql
AS $venturi_store_policy$
DECLARE
  r            record;
  all_replace  boolean;
  all_need_key boolean;
  all_unique   boolean;
  all_expire   double precision;
BEGIN
  IF NOT all_names && kinds_of_caller() THEN
    UPDATE policy p SET is_in_doubt = true WHERE p.kind = ANY (all_names) AND NOT p.is_in_doubt;
    RETURN;
  END IF;
  SELECT d.* INTO r
  FROM declaration d CROSS JOIN LATERAL (SELECT w.started_at FROM worker w WHERE w.name = d.worker OFFSET 0) w
  WHERE d.kind = ANY (all_names) AND d.delays IS NOT NULL
  ORDER BY d.follow_up IS NULL, d.on_cancel DESC, w.started_at DESC, d.worker LIMIT 1;
  IF NOT FOUND THEN
    DELETE FROM policy p WHERE p.kind = ANY (all_names);
    RETURN;
  END IF;
  -- While workers disagree, the kind combines and expires last, because that loses no task.
  SELECT bool_and(d.replaces), bool_and(d.needs_key), bool_and(d.is_unique),
    nullif(max(coalesce(d.expires, 'infinity')), 'infinity')
  INTO all_replace, all_need_key, all_unique, all_expire
  FROM declaration d
  WHERE d.kind = ANY (all_names)
    AND EXISTS (SELECT FROM worker w WHERE w.name = d.worker {hint.keep_subquery});

  INSERT INTO policy (
    kind, attempts, delays, least_delay, jitter, follow_up, on_cancel, in_a_row, replaces,
    needs_key, is_unique, expires)
  SELECT n.name, r.attempts, r.delays, r.least_delay, r.jitter, r.follow_up, r.on_cancel,
    r.in_a_row, all_replace, all_need_key, all_unique, all_expire
  FROM unnest(all_names) n (name)
  WHERE NOT EXISTS (
    SELECT FROM policy p WHERE p.kind = n.name AND NOT p.is_in_doubt
      AND (p.replaces, p.needs_key, p.is_unique, p.expires)
        IS NOT DISTINCT FROM (all_replace, all_need_key, all_unique, all_expire)
      AND (p.attempts, p.delays, p.least_delay, p.jitter, p.follow_up, p.on_cancel, p.in_a_row)
        IS NOT DISTINCT FROM (r.attempts, r.delays, r.least_delay, r.jitter, r.follow_up, r.on_cancel, r.in_a_row)
    OFFSET 0)
  ON CONFLICT (kind) DO UPDATE
  SET attempts = r.attempts, delays = r.delays, least_delay = r.least_delay, jitter = r.jitter, follow_up = r.follow_up, on_cancel = r.on_cancel,
    in_a_row = r.in_a_row, replaces = all_replace, needs_key = all_need_key,
    is_unique = all_unique, expires = all_expire, is_in_doubt = false;
END
$venturi_store_policy$;

-- Derives those policies of the caller's kinds again that are in doubt. If it meets a lock, it leaves them to the next heartbeat.
CREATE OR REPLACE FUNCTION {schema}.confirm_policies() RETURNS void
LANGUAGE plpgsql
AS $venturi_confirm_policies$
DECLARE
  own   CONSTANT text[] := kinds_of_caller();
  kinds CONSTANT text[] := ARRAY(SELECT p.kind FROM policy p WHERE p.kind = ANY (own) AND p.is_in_doubt);
BEGIN
  IF kinds <> '{}' THEN
    BEGIN
      PERFORM apply_declarations(kinds);
    EXCEPTION WHEN lock_not_available THEN
      RETURN;
    END;
  END IF;
END
$venturi_confirm_policies$;

-- True if this job has not run since its retry, and the follow-up of the end before has completed.
-- A follow-up that is gone counts as completed, because a worker may discard those at once.
CREATE OR REPLACE FUNCTION {schema}.is_followed_up(job bigint, follow_up_job bigint) RETURNS boolean
LANGUAGE plpgsql STABLE
AS $venturi_is_followed_up$
DECLARE
  latest CONSTANT bigint := coalesce(current_job(follow_up_job), follow_up_job);
BEGIN
  PERFORM FROM live unfinished WHERE unfinished.id = latest
  UNION ALL
  SELECT FROM finished ended
  WHERE ended.id = latest AND ended.status {hint.no_index} <> {status.completed};

  RETURN NOT FOUND AND (
    SELECT max(entry.id) FILTER (WHERE entry.event = {event.requeued})
      > coalesce(max(entry.id) FILTER (WHERE entry.claimed_by IS NOT NULL), 0)
    FROM journal entry
    WHERE entry.job_id = job) IS TRUE;
END
$venturi_is_followed_up$;

-- A job is dead or cancelled. A trigger stores its follow-up and reports its unread signals, so that no way to end a job can miss that,
-- not even one of older code. The payload is a `DeadJob`.
CREATE OR REPLACE FUNCTION {schema}.job_given_up() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
AS $venturi_job_given_up$
DECLARE
  is_cancelled CONSTANT boolean := NEW.status = {status.cancelled};
  next_kind    CONSTANT text := (SELECT p.follow_up FROM policy p WHERE p.kind = NEW.kind AND (NOT is_cancelled OR p.on_cancel));
  next_job     bigint;
BEGIN
  IF TG_TABLE_SCHEMA <> (current_schemas(false))[2] THEN
    PERFORM refuse_foreign_table();
  END IF;
  IF is_restored(NEW.finished_at) THEN
    RETURN NULL;
  END IF;
  PERFORM report_unread(NEW.id, NEW.kind, NEW.run_count, NEW.note);
  -- A later task with its dedup key has to find it. Who ends a pending job sets the marker itself.
  IF NOT starts_with(NEW.dedup_key, 'equal:') AND NEW.claimed_by IS NOT NULL THEN
    PERFORM mark_newest_tasks(ARRAY[NEW.id]);
  END IF;

  IF next_kind IS NULL THEN
    RETURN NULL;
  -- Nobody has given up on the work of a replaced job: the later job does it.
  ELSIF NEW.claimed_by IS NULL AND starts_with(NEW.note, 'replaced by job ') THEN
    RETURN NULL;
  ELSIF is_cancelled AND is_being_erased(NEW.id, NEW.run_count, NEW.note) THEN
    RETURN NULL;
  -- A retry came shortly before the deadline, and has had no effect. Nothing is left to refund.
  ELSIF is_cancelled AND NEW.note = 'expired' AND NEW.follow_up IS NOT NULL
    AND is_followed_up(NEW.id, NEW.follow_up)
  THEN
    RETURN NULL;
  END IF;
  SELECT e.id INTO next_job FROM enqueue_keyed(
    next_kind,
    json_build_object('job', NEW.id, 'cancelled', is_cancelled, 'error', NEW.note,
                      'task', coalesce(NEW.payload, (SELECT p.body FROM payload p WHERE p.job_id = NEW.id))),
    NEW.priority, 0, NULL, NULL, 'independent', '*', NULL, NULL, false, true, NEW.trace) e;
  UPDATE live stored
  SET follows = NEW.id, origins = with_origin(NEW.origins, NEW.kind, NEW.lane)
  WHERE stored.id = next_job;
  UPDATE finished ended SET follow_up = next_job WHERE ended.id = NEW.id;
  RETURN NULL;
END
$venturi_job_given_up$;
