-- Written by scripts/release/freeze-release 335ff77b. Never edit it.

SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

CREATE TYPE frozen_schema.claim_cursor AS (
	changes bigint[],
	open bigint[],
	turns double precision[],
	jobs double precision[],
	laneless double precision[],
	old_ages double precision[],
	old_turns double precision[],
	unpaid integer
);

CREATE TYPE frozen_schema.claim_favour AS (
	floor integer,
	passed_at timestamp with time zone
);

CREATE TYPE frozen_schema.claim_offer AS (
	id bigint,
	created_at timestamp with time zone,
	scope bigint,
	visit integer,
	queue_index integer,
	permits integer,
	starts integer,
	tid tid,
	is_suspect boolean,
	is_late boolean,
	is_cut boolean,
	is_last boolean
);

CREATE TYPE frozen_schema.claim_queue AS (
	queue_index integer,
	kind text COLLATE pg_catalog."C",
	priority smallint,
	names text[] COLLATE pg_catalog."C",
	limited boolean,
	first_change bigint,
	first_turn timestamp with time zone,
	first_job timestamp with time zone,
	age timestamp with time zone
);

CREATE TYPE frozen_schema.claim_request AS (
	kinds text[],
	room integer[],
	floor integer,
	want integer,
	spare integer,
	skip bigint[],
	suspect boolean
);

CREATE TYPE frozen_schema.claim_row AS (
	id bigint,
	run_count integer,
	kind text,
	priority smallint,
	created_at timestamp with time zone,
	visible_at timestamp with time zone,
	claimed_at timestamp with time zone,
	too_late boolean,
	start_by timestamp with time zone,
	failure_count integer,
	carry json,
	trace text,
	lane text,
	parent bigint,
	suspect boolean,
	payload json,
	more boolean,
	busy boolean,
	free_in double precision,
	limited boolean,
	served boolean,
	wakes text[],
	took double precision,
	reached text
);

CREATE TYPE frozen_schema.rate AS (
	starts integer,
	period double precision,
	burst integer,
	windows double precision[]
);

CREATE TYPE frozen_schema.held_kind AS (
	names text[] COLLATE pg_catalog."C",
	key bigint,
	permits integer,
	starts integer,
	free_at timestamp with time zone,
	rate frozen_schema.rate
);

CREATE TYPE frozen_schema.held_lane AS (
	kind text COLLATE pg_catalog."C",
	names text[] COLLATE pg_catalog."C",
	lane text COLLATE pg_catalog."C",
	priority smallint,
	since timestamp with time zone,
	at timestamp with time zone
);

CREATE TYPE frozen_schema.lane_backlog AS (
	queue_index integer,
	limited boolean,
	surveyed_at double precision,
	first_turn double precision,
	served_at double precision
);

CREATE TYPE frozen_schema.lane_visit AS (
	scope bigint,
	was_due timestamp with time zone,
	due timestamp with time zone,
	since timestamp with time zone,
	running_since timestamp with time zone,
	first_at timestamp with time zone,
	first_id bigint,
	queue_index integer,
	permits integer,
	starts integer,
	tid tid,
	priority smallint,
	misses smallint,
	kind text COLLATE pg_catalog."C",
	lane text COLLATE pg_catalog."C",
	names text[] COLLATE pg_catalog."C",
	rate frozen_schema.rate,
	rules_hash bigint
);

CREATE TYPE frozen_schema.merge_candidate AS (
	id bigint,
	version text,
	state smallint,
	priority smallint,
	lane text COLLATE pg_catalog."C",
	payload json,
	is_large boolean,
	carry json,
	created_at timestamp with time zone,
	visible_at timestamp with time zone,
	start_by timestamp with time zone,
	run_count integer,
	failure_count integer,
	is_deferred boolean
);

CREATE TYPE frozen_schema.named_job AS (
	id bigint,
	kind text COLLATE pg_catalog."C",
	priority smallint,
	lane text COLLATE pg_catalog."C",
	created_at timestamp with time zone,
	visible_at timestamp with time zone,
	is_limited boolean,
	needs_search boolean
);

CREATE TYPE frozen_schema.new_task AS (
	kind text COLLATE pg_catalog."C",
	payload json,
	priority integer,
	delay double precision,
	due_at timestamp with time zone,
	dedup_key text COLLATE pg_catalog."C",
	carry json,
	trace text,
	start_within double precision,
	once_key text COLLATE pg_catalog."C",
	once_for double precision,
	lane text COLLATE pg_catalog."C",
	debounce_at_most double precision,
	until_ended boolean
);

CREATE TYPE frozen_schema.recent_starts AS (
	debt double precision,
	memory double precision,
	times timestamp with time zone[],
	starts integer[],
	cools_until timestamp with time zone
);

CREATE TYPE frozen_schema.stored_task AS (
	answer text,
	id bigint,
	due timestamp with time zone,
	wakes boolean
);

CREATE FUNCTION frozen_schema.abandoned_until(runs bigint[], most integer) RETURNS timestamp with time zone
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  RETURN (
    SELECT min(run.claim_expires_at)
    FROM live run
    -- The test for an empty array is for the planner, as in `mark_runs`.
    WHERE runs <> '{}' AND run.id = ANY (runs) AND NOT is_live_worker(run.claimed_by)
    HAVING cardinality(runs) - count(*) < most);
END
$$;

CREATE FUNCTION frozen_schema.accept_offers(claim frozen_schema.claim_request, offers frozen_schema.claim_offer[], holds_kind boolean, INOUT kinds frozen_schema.held_kind[], OUT taken frozen_schema.claim_offer[]) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
  offer      claim_offer;
  kind       held_kind;
  -- The index of the offer's kind in `kinds`, and in `capacities`.
  nth        int;
  own        int;
  -- How many more jobs of each kind the worker may take.
  capacities int[]    := claim.room;
  -- The worker may still take a suspected poison job. A claim takes one at most.
  suspect    boolean  := claim.suspect;
  -- For each queue: a job was taken from a lane that may have more than it has offered.
  cut        boolean[];
  -- Each taken job adds the lock keys of its lane (`scope`) and of its kind, for `fits` to count:
  -- in `runs` for the concurrency limits, and in `starts` for the rates.
  runs       bigint[] := '{}';
  starts     bigint[] := '{}';
BEGIN
  FOREACH offer IN ARRAY offers LOOP
    -- Each kind has three queues, so `(queue_index + 2) / 3` is the index of the kind.
    IF nth IS DISTINCT FROM (offer.queue_index + 2) / 3 THEN
      nth  := (offer.queue_index + 2) / 3;
      own  := place_of_room(claim.room, nth);
      kind := kinds[nth];
      -- open_queues has not counted this kind, as when the lane was locked only for a change.
      IF kind.names IS NULL THEN
        kind := hold_kind(
          names_of(claim.kinds[nth]),
          limited => true, since => offer.created_at, waits => NOT holds_kind);
        kinds[nth] := kind;
        holds_kind := holds_kind OR kind.key IS NOT NULL;
      END IF;
    END IF;

    IF capacities[own] > 0
      AND (suspect OR NOT offer.is_suspect)
      AND fits(offer.permits, runs, offer.scope)
      AND fits(kind.permits, runs, kind.key)
      -- A late job is only claimed to be cancelled, so no rate applies to it.
      AND (offer.is_late
        OR fits(offer.starts, starts, offer.scope) AND fits(kind.starts, starts, kind.key))
    THEN
      taken := array_prepend(offer, taken);
      EXIT WHEN cardinality(taken) = claim.want;

      capacities[own] := capacities[own] - 1;
      suspect         := suspect AND NOT offer.is_suspect;
      runs            := runs || ARRAY[offer.scope, kind.key];
      IF NOT offer.is_late AND coalesce(offer.starts, kind.starts) IS NOT NULL THEN
        starts := starts || ARRAY[offer.scope, kind.key];
      END IF;
      cut[offer.queue_index] := cut[offer.queue_index] OR offer.is_cut;
    END IF;

    -- The queue has run out of offers, but perhaps not of jobs. If its kind could start more, stop
    -- here and leave the slots to the next claim, because later offers would overtake those jobs.
    IF offer.is_last AND cut[offer.queue_index] THEN
      EXIT WHEN capacities[own] > 0
        AND fits(kind.permits, runs, kind.key)
        AND fits(kind.starts, starts, kind.key);
    END IF;
  END LOOP;
END
$$;

CREATE FUNCTION frozen_schema.add_histograms(one integer[], other integer[]) RETURNS integer[]
    LANGUAGE plpgsql IMMUTABLE
    AS $$
BEGIN
  IF one IS NULL OR other IS NULL THEN
    RETURN coalesce(one, other);
  END IF;
  RETURN ARRAY(SELECT coalesce(b.one, 0) + coalesce(b.other, 0) FROM unnest(one, other) b (one, other));
END
$$;

CREATE FUNCTION frozen_schema.add_signal(job bigint, run integer, name text, value json, is_pushed boolean, signal_id text) RETURNS text
    LANGUAGE plpgsql
    AS $$
#variable_conflict use_variable
DECLARE
  stored   int;
  answer   text;
  is_value boolean;
BEGIN
  LOOP
    stored := count_signals(job, name);
    -- This check comes after the count. So another sender with this ID is either seen here, or has
    -- taken the next number, and then the INSERT conflicts.
    IF signal_id IS NOT NULL
      AND (named_entry(job, signal_id_note(name, signal_id), is_signal => false)).id IS NOT NULL
    THEN
      RETURN 'not needed';
    ELSIF stored > 0 AND (
      SELECT latest.is_pushed AND latest.value IS NULL
      FROM named_entry(job, signal_note(name, stored), is_signal => true) latest)
    THEN
      RETURN 'already finished';
    END IF;

    answer := CASE
      WHEN is_pushed OR stored = 0 THEN 'sent'
      ELSE answer_to_repeated_signal(job, name, value, stored)
    END;
    IF answer IS NULL THEN
      RETURN 'not needed';
    END IF;

    -- The trigger `entry_added` stores a timeout in place of a late first value. The next round
    -- then stores the value behind that timeout.
    INSERT INTO journal AS entry (
      job_id, run_no, event, at, note, attachment, part_of, waits, claimed_at)
    VALUES (
      job, run, 14, clock_timestamp(), signal_note(name, stored + 1), value,
      CASE WHEN is_pushed THEN name END,
      '[]',
      CASE answer WHEN 'too late' THEN clock_timestamp() END)
    ON CONFLICT (job_id, note, (event = 14)) WHERE event > 12
      DO NOTHING
    RETURNING entry.attachment IS NOT NULL INTO is_value;
    EXIT WHEN is_value;
  END LOOP;

  IF signal_id IS NOT NULL THEN
    INSERT INTO journal (job_id, run_no, event, at, note, attachment, part_of)
    VALUES (job, run, 13, clock_timestamp(), signal_id_note(name, signal_id),
            '{"sent":true}', name);
  END IF;
  RETURN CASE answer WHEN 'sent' THEN 'sent' ELSE 'not needed' END;
END
$$;

CREATE FUNCTION frozen_schema.advance_mark(kinds text[], rereads boolean, restarts boolean, OUT goes_on boolean) RETURNS boolean
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET lock_timeout TO '250ms'
    AS $$
#variable_conflict use_variable
DECLARE
  shortest_pause CONSTANT interval := '0.25 s';
  -- Workers store a mark each minute at least. Older releases store none, however many jobs end.
  longest_pause  CONSTANT interval := '5 min';
  lock_key       CONSTANT bigint :=
    hashtextextended('venturi mark ' || (current_schemas(false))[2], 0);
  is_enough      boolean;
  last           mark;
  next           mark;
  result         record;
BEGIN
  IF NOT session_may_insert(table_name => 'turn') THEN
    RAISE EXCEPTION 'venturi: only the role of a worker may store a mark' USING ERRCODE = '42501';
  END IF;

  -- If the stored mark will do, the worker neither waits for another one nor repeats its work.
  SELECT * INTO last FROM stored_mark();
  is_enough := kinds <@ last.kinds
    AND NOT restarts
    AND last.at BETWEEN now() - longest_pause AND clock_timestamp();
  goes_on   := false;
  IF is_enough IS NOT TRUE THEN
    PERFORM pg_advisory_xact_lock(lock_key);
  ELSIF last.at > now() - shortest_pause
    AND NOT (rereads OR last.pages_left IS NOT NULL OR lower_inf(last.times))
  THEN
    RETURN;
  ELSIF NOT pg_try_advisory_xact_lock(lock_key) THEN
    RETURN;
  END IF;

  SELECT * INTO last FROM stored_mark();
  IF last.xid IS NULL OR restarts
    -- The clock was set back.
    OR last.at > clock_timestamp()
    OR last.at < now() - longest_pause AND NOT has_few_dead_rows()
  THEN
    next := first_mark(
      ARRAY(SELECT DISTINCT unnest(last.kinds || kinds) ORDER BY 1), txid_current());
    -- Without a valid mark, the table may have any rows of another server.
    DELETE FROM mark own WHERE own.xid >= coalesce(last.xid, 0);
  ELSE
    -- One statement, so that it deletes exactly the late keys that the mark has taken over.
    WITH step AS MATERIALIZED (SELECT * FROM next_mark(last, kinds, rereads, txid_current())),
    gone AS (
      DELETE FROM late_key own
      WHERE own.ctid = ANY (ARRAY(
        SELECT noted.ctid
        FROM (SELECT unnest(step.taken) FROM step) writers (xids)
        CROSS JOIN LATERAL (
          SELECT noted.ctid
          FROM late_key noted
          WHERE noted.xid BETWEEN coalesce(lower(writers.xids)::bigint, 0)
            AND coalesce(upper(writers.xids)::bigint, 9223372036854775807)
          OFFSET 0) noted)))
    SELECT * INTO result FROM step;

    next := result.next;
    DELETE FROM mark own WHERE own.xid = last.xid;
    IF NOT FOUND THEN
      -- A repair has deleted it meanwhile, so what follows from it is wrong, too.
      goes_on := true;
      RETURN;
    ELSIF result.has_found THEN
      PERFORM wake_workers('*');
    END IF;
  END IF;

  INSERT INTO mark SELECT next.*;
  goes_on := next.pages_left IS NOT NULL OR lower_inf(next.times);
  -- A crash may lose this commit, because the last mark and its late keys are then back, too.
  PERFORM set_config('synchronous_commit', 'off', true);
END
$$;

CREATE FUNCTION frozen_schema.age_of_successor(kind text, lane text, age timestamp with time zone, is_of_schedule boolean) RETURNS timestamp with time zone
    LANGUAGE plpgsql STABLE
    AS $$
#variable_conflict use_variable
BEGIN
  -- The job of a schedule has the time of its occurrence, which its successors keep.
  IF coalesce(lane, '') = '' OR NOT is_ordered_lane(kind, lane) THEN
    RETURN CASE WHEN is_of_schedule THEN age ELSE now() END;
  END IF;

  -- That time changes only if it must, because another schedule has the same occurrence and lane.
  IF is_of_schedule
    AND (next_in_order(
      complete_mark(), names_of(kind), lane, stops => false, since => age)).created_at
      IS DISTINCT FROM age
  THEN
    RETURN age;
  END IF;
  RETURN age - interval '1 microsecond';
END
$$;

CREATE FUNCTION frozen_schema.announce_ids(news text, jobs bigint[]) RETURNS void
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    AS $$
DECLARE
  -- NOTIFY takes less than 8,000 bytes, and the IDs are still to be added.
  most_bytes CONSTANT int := 7000;
  ids        CONSTANT bigint[] :=
    CASE WHEN cardinality(jobs) <= 16 THEN jobs ELSE ARRAY[NULL::bigint] END;
  -- The jobs of this transaction's earlier calls. Only a setting can count them without a write,
  -- and is undone by a rollback.
  earlier    CONSTANT bigint :=
    coalesce(nullif(current_setting('venturi.announced', true), '')::bigint, 0);
  total      CONSTANT bigint :=
    set_config('venturi.announced', (earlier + cardinality(ids))::text, true);
  began      CONSTANT timestamptz := clock_timestamp();
BEGIN
  -- Without IDs, the notifications of an import are equal, and the server merges them. A text that
  -- may be too long must fail here, and not in the worker that sends it.
  IF total > 16 OR octet_length(news) > most_bytes THEN
    PERFORM pg_notify((current_schemas(false))[2], news);
    RETURN;
  END IF;

  IF has_table_privilege('outbox', 'INSERT') THEN
    FOR nth_id IN 1 .. cardinality(ids) LOOP
      INSERT INTO outbox (xid, nth, job, news)
      SELECT txid_current(), earlier + nth_id, ids[nth_id], announce_ids.news
      FROM relay opening
      -- A later time is from a clock that was set back.
      WHERE opening.open_until BETWEEN began AND began + interval '2 s'
        AND CASE
          WHEN opening.is_over THEN false
          -- The lock comes before the look at the clock. So a worker that gets the lock after
          -- `open_until` knows that no row will follow.
          WHEN pg_try_advisory_xact_lock_shared(outbox_key(purpose => 'write'))
            THEN clock_timestamp() < opening.open_until
        END
      ON CONFLICT DO NOTHING;
      EXIT WHEN NOT FOUND;
      IF nth_id = cardinality(ids) THEN
        RETURN;
      END IF;
    END LOOP;
  END IF;

  -- The outbox is closed. Workers count the commits, to know when to open it.
  PERFORM pg_notify((current_schemas(false))[2], concat(
    news,
    ';job=' || nullif(array_to_string(ids, ','), ''),
    CASE WHEN earlier = 0 THEN ';commits=1' END));
END
$$;

CREATE FUNCTION frozen_schema.announce_wake(kind text, job bigint) RETURNS void
    LANGUAGE sql
    AS $$
  SELECT pg_notify(
    (current_schemas(false))[2],
    format(
      'v1;%s;3153600000000;wake=%s',
      CASE WHEN kind COLLATE "C" ~ '[,;]' THEN '*' ELSE kind END,
      job))
$$;

CREATE FUNCTION frozen_schema.announce_wanted(task frozen_schema.new_task) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
  PERFORM announce_ids(news_of_kind(task.kind, due_in => 0, due => NULL), jobs => NULL)
  FROM jobs_with_key(ARRAY[task.kind], task.dedup_key) job
  WHERE job.state < 2
    AND is_wanted(job.id, job.run_count)
  LIMIT 1;
END
$$;

CREATE FUNCTION frozen_schema.answer_to_repeated_signal(job bigint, name text, value json, stored integer) RETURNS text
    LANGUAGE plpgsql STABLE
    AS $$
#variable_conflict use_variable
DECLARE
  most_kept CONSTANT int := 10;
  last      record := named_entry(job, signal_note(name, stored), is_signal => true);
  earlier   record;
  waits     record;
  is_needed boolean;
BEGIN
  IF last.is_pushed
    OR (named_entry(job, name || ' (taken)', is_signal => false)).value -> 'took' ->> 0 IS NOT NULL
  THEN
    RETURN NULL;
  END IF;

  SELECT bool_or(entry.is_pushed OR entry.value::text = value::text) AS makes_it_needless,
    bool_or(entry.value IS NULL) AS has_timeout
  INTO earlier
  FROM generate_series(1, stored) numbers (nth),
    named_entry(job, signal_note(name, numbers.nth), is_signal => true) entry
  WHERE NOT is_set_aside(job, name, numbers.nth);

  -- The job needs this value if the last entry is a timeout, is set aside, or is unreadable.
  is_needed := last.value IS NULL
    OR is_set_aside(job, name, stored)
    OR (named_entry(job, signal_note(name, stored) || ' (unreadable)', is_signal => false)).id
      IS NOT NULL;
  IF earlier.makes_it_needless OR NOT is_needed AND stored >= most_kept THEN
    RETURN NULL;
  END IF;

  SELECT min(wait.timeout) AS timeout, bool_or(wait.is_in_first_of) AS has_first_of INTO waits
  FROM signal_waits(job, name) wait;
  IF (earlier.has_timeout OR waits.timeout < clock_timestamp())
    AND waits.has_first_of IS NOT TRUE
  THEN
    RETURN 'too late';
  END IF;
  RETURN CASE WHEN is_needed THEN 'sent' ELSE 'not needed' END;
END
$$;

CREATE FUNCTION frozen_schema.apply_declarations(kinds text[]) RETURNS void
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    AS $$
DECLARE
  single record;
BEGIN
  -- A kind without limits, former names and a policy of its own has nothing to derive, so its
  -- workers start without the lock.
  kinds := ARRAY(
    SELECT asked.kind
    FROM (SELECT DISTINCT unnest(kinds)) asked (kind)
    WHERE EXISTS (
        SELECT FROM limits stored
        WHERE stored.kind = asked.kind AND stored.lane = '' AND stored.declared
        OFFSET 0)
      OR EXISTS (
        SELECT FROM kind_state own
        WHERE own.kind = asked.kind AND own.names IS NOT NULL OFFSET 0)
      OR EXISTS (SELECT FROM policy stored WHERE stored.kind = asked.kind OFFSET 0)
      OR EXISTS (
        SELECT FROM declaration said
        WHERE said.kind = asked.kind
          AND (said.delays IS NOT NULL
            OR coalesce(said.per_lane, said.in_all, said.lane_starts, said.kind_starts) IS NOT NULL
            OR said.ordered
            OR cardinality(said.names) > 1)
        OFFSET 0));
  IF kinds = '{}' THEN
    RETURN;
  END IF;
  PERFORM pg_advisory_xact_lock(
    hashtextextended('venturi declarations ' || (current_schemas(false))[2], 0));

  -- Most kinds have never had another name. To compile and plan the functions that find the names
  -- of a kind would be most of what it costs to start their worker.
  IF NOT EXISTS (SELECT FROM kind_state own WHERE own.kind = ANY (kinds) AND own.names IS NOT NULL)
    AND NOT EXISTS (
      SELECT FROM declaration said WHERE said.kind = ANY (kinds) AND cardinality(said.names) > 1)
  THEN
    FOR single IN
      SELECT ARRAY[said.kind] AS names,
        bool_or(
          coalesce(said.per_lane, said.in_all, said.lane_starts, said.kind_starts) IS NOT NULL)
          OR bool_or(said.ordered)
          -- Limits that the code no longer has must be deleted.
          OR EXISTS (
            SELECT FROM limits stored
            WHERE stored.kind = said.kind AND stored.lane = '' AND stored.declared
            OFFSET 0)
          AS has_limits
      FROM declaration said
      WHERE said.kind = ANY (kinds)
        AND EXISTS (SELECT FROM worker member WHERE member.name = said.worker OFFSET 0)
      GROUP BY said.kind
      ORDER BY said.kind
    LOOP
      IF single.has_limits THEN
        PERFORM store_strictest_limits(single.names);
      END IF;
      PERFORM store_policy(single.names);
    END LOOP;
    RETURN;
  END IF;

  -- The names come first, because the limits of a renamed kind are the strictest of all its names.
  kinds := current_names_of(ARRAY(
    SELECT unnest(kinds)
    UNION
    SELECT unnest(own.names) FROM kind_state own WHERE own.kind = ANY (kinds)));
  PERFORM derive_names(kinds);
  PERFORM store_strictest_limits(joined.names)
  FROM (
    SELECT DISTINCT names_of(known.name)
    FROM unnest(kinds) asked (kind), unnest(declared_names(asked.kind)) known (name)
    ORDER BY 1) joined (names);
  PERFORM store_policy(wanted_names(asked.kind)) FROM unnest(kinds) asked (kind);
END
$$;

CREATE FUNCTION frozen_schema.awaits_new_workers(kind text) RETURNS boolean
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    AS $$
#variable_conflict use_variable
BEGIN
  RETURN (
    SELECT coalesce(bool_and(declared.replaces IS NULL), false)
    FROM declaration declared
    WHERE declared.kind = kind COLLATE "C");
END
$$;

CREATE FUNCTION frozen_schema.begun_key(state smallint, visible_at timestamp with time zone, claimed_at timestamp with time zone) RETURNS timestamp with time zone
    LANGUAGE sql IMMUTABLE
    AS $$
  SELECT CASE WHEN state = 1 THEN visible_at ELSE claimed_at END
$$;

CREATE FUNCTION frozen_schema.blocked_kinds(kind text, lane text, OUT kinds text[]) RETURNS text[]
    LANGUAGE plpgsql STABLE
    AS $$
#variable_conflict use_variable
BEGIN
  SELECT array_agg(own.kind) INTO kinds
  FROM turns_in_lane(kind, lane) own
  -- `since` is the age of its oldest ready job.
  WHERE own.since IS NOT NULL AND own.due IS NULL;
END
$$;

SET default_tablespace = '';

SET default_table_access_method = heap;

CREATE TABLE frozen_schema.mark (
    xid bigint NOT NULL,
    at timestamp with time zone NOT NULL,
    kinds text[] NOT NULL COLLATE pg_catalog."C",
    times nummultirange NOT NULL,
    xids nummultirange NOT NULL,
    older jsonb NOT NULL,
    open_xids bigint[] NOT NULL,
    open_times numrange[] NOT NULL,
    pages_left bigint,
    covers_from bigint NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='1000', vacuum_truncate=off);

CREATE FUNCTION frozen_schema.bounds_changes(known frozen_schema.mark, kinds text[]) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $$
  SELECT (kinds <@ known.kinds AND NOT lower_inf(known.xids)) IS TRUE
$$;

CREATE FUNCTION frozen_schema.bounds_of_counts(known frozen_schema.mark, OUT is_cut boolean, OUT first_id bigint, OUT last_id bigint, OUT last_due timestamp with time zone) RETURNS record
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
DECLARE
  -- About 50,000 entries. A queue with few retries and waits stays below, and is counted in full.
  large_index    CONSTANT bigint := 1500000;
  -- About 100,000 entries. Delayed jobs that were cancelled are in this index alone.
  large_schedule CONSTANT bigint := 4000000;
BEGIN
  is_cut := keeps_many_dead_rows(known)
    AND (pg_relation_size('live_again') > large_index
      OR pg_relation_size('live_scheduled') > large_schedule);
  IF is_cut THEN
    last_id  := next_id('job_id') - 1;
    first_id := last_id - 9999;
    last_due := now() + interval '5 minutes';
  ELSE
    first_id := -9223372036854775808;
    last_id  := 9223372036854775807;
    last_due := 'infinity';
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.burst_of_batches(rate frozen_schema.rate, size integer, linger double precision) RETURNS integer
    LANGUAGE sql IMMUTABLE
    AS $$
  SELECT greatest(
    rate.burst,
    least(
      rate.starts,
      starts_in_linger(rate, size, linger) + floor(0.1 * rate.starts / rate.period)))::int
$$;

CREATE FUNCTION frozen_schema.cancel_chains(ids bigint[], pending boolean, claimed boolean, by_user text, are_alone boolean) RETURNS TABLE(job bigint, answer integer, held_up text, parent bigint, generation integer)
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
#variable_conflict use_column
DECLARE
  latest    bigint;
  moved_on  bigint[];
  cancelled bigint[] := '{}';
BEGIN
  WHILE ids <> '{}' LOOP
    moved_on := '{}';
    FOR job, answer, held_up, parent, generation IN
      SELECT * FROM cancel_jobs(ids, pending, claimed, by_user, are_descendants => false)
    LOOP
      -- If the job has handed over, the next round cancels the current job of its chain.
      IF generation = 0 AND answer IN (2, 3) THEN
        latest := current_job(job);
        IF latest <> job THEN
          moved_on := moved_on || latest;
          CONTINUE;
        END IF;
      END IF;

      IF generation = 0 AND answer <= 2 THEN
        cancelled := cancelled || job;
      END IF;
      RETURN NEXT;
    END LOOP;
    ids := moved_on;
  END LOOP;

  PERFORM mark_newest_tasks(cancelled);
  IF NOT are_alone THEN
    RETURN;
  END IF;

  -- `num_nonnulls` says IS NOT NULL in a way that hides it from the indexes on `parent`.
  UPDATE live child
  SET is_cancelled_alone = true
  WHERE child.id = ANY (cancelled)
    AND num_nonnulls(child.parent, child.cancel_requested_at) = 2;

  UPDATE finished child
  SET is_cancelled_alone = true
  WHERE child.id = ANY (cancelled)
    AND num_nonnulls(child.parent) = 1
    AND (child.cancel_requested_at IS NOT NULL
      OR child.status + 0 = 5);
END
$$;

CREATE FUNCTION frozen_schema.cancel_dead_job(job bigint, by_user text) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
DECLARE
  dead record;
BEGIN
  SELECT ended.kind, ended.run_count INTO dead
  FROM finished ended
  WHERE ended.id = job
    AND ended.status + 0 = 4
    AND ended.cancel_requested_at IS NULL
  FOR UPDATE SKIP LOCKED;

  IF NOT FOUND THEN
    -- The job is in `live` if it was requeued, and still dead if its row was skipped as locked.
    PERFORM
    FROM live requeued
    WHERE requeued.id = job
    UNION ALL
    SELECT
    FROM finished ended
    WHERE ended.id = job
      AND ended.status + 0 = 4
      AND ended.cancel_requested_at IS NULL;
    RETURN nullif(FOUND, true);
  END IF;

  UPDATE finished ended
  SET cancel_requested_at = clock_timestamp()
  WHERE ended.id = job;
  INSERT INTO journal (job_id, run_no, event, at, note)
  VALUES (job, dead.run_count, 12, clock_timestamp(), 'by ' || by_user);
  PERFORM report_unread(job, dead.kind, dead.run_count, its_note => NULL);
  RETURN true;
END
$$;

CREATE FUNCTION frozen_schema.cancel_jobs(ids bigint[], pending boolean, claimed boolean, by_user text, are_descendants boolean) RETURNS TABLE(job bigint, answer integer, held_up text, parent bigint, generation integer)
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
#variable_conflict use_column
DECLARE
  -- Each job has one parent, so a cycle that was written by hand leads back to one of these.
  roots          bigint[];
  -- The jobs whose children are read next.
  parents        bigint[] := '{}';
  parents_of_ids bigint[];
  is_descendant  boolean := are_descendants;
  -- How many more descendants this call takes. 20,000 take about a second.
  remaining      int := 20000;
  -- A slow server takes fewer, but at least one chunk. If it ran into the statement's timeout
  -- instead, it would have cancelled none.
  chunk          CONSTANT int := 100;
  size           int;
  began          timestamptz;
  has_cancelled  boolean := false;
  is_recorded    boolean;
BEGIN
  generation := 0;
  <<generations>>
  LOOP
    -- Cancel this generation, which is in `ids`.
    WHILE ids <> '{}' LOOP
      IF has_cancelled AND clock_timestamp() > began + interval '3 s' THEN
        parents := ARRAY(SELECT DISTINCT unnest(parents || parents_of_ids));
        EXIT generations;
      END IF;

      size := CASE generation WHEN 0 THEN cardinality(ids) ELSE chunk END;
      FOR job, answer, held_up, parent IN
        SELECT *
        FROM cancel_rows(ids[:size], pending OR is_descendant, claimed OR is_descendant, by_user)
      LOOP
        is_recorded := CASE answer
          WHEN 2 THEN cancel_dead_job(job, by_user)
          ELSE false
        END;
        IF is_recorded IS NULL THEN
          answer := 4;
        END IF;

        IF answer = 4 THEN
          PERFORM want_job(job);
        END IF;
        IF answer = 4 AND is_descendant THEN
          answer := 7;
          PERFORM note_wake(job, cancels => true, cancelled_by => by_user),
            CASE WHEN NOT are_descendants THEN announce_wake(kind => '*', job => job) END;
        END IF;

        -- A job that has ended or is deleted may have left descendants, too.
        IF answer <= 3 OR is_descendant THEN
          parents := parents || job;
        END IF;
        -- Running and busy jobs are no progress, because the next call meets them again.
        has_cancelled := has_cancelled
          OR generation > 0 AND (answer = 0 OR is_recorded IS TRUE);
        RETURN NEXT;
      END LOOP;
      ids := ids[size + 1:];
    END LOOP;

    IF generation = 0 THEN
      parents := parents || open_families(parents);
    END IF;
    -- The clock starts only here, so that the wait for a table's lock does not count.
    began          := coalesce(began, clock_timestamp());
    roots          := coalesce(roots, parents);
    parents_of_ids := parents;
    EXIT WHEN remaining < 0;

    -- Read the next generation: the children that are unfinished, or dead and not yet cancelled.
    -- BETWEEN, unlike =, keeps `parent` in the order, and so selects the index that has this order.
    ids := ARRAY(
      SELECT children.id
      FROM unnest(parents) elder (id)
      CROSS JOIN LATERAL (
        (SELECT child.id
         FROM live child, generate_series(1, (SELECT 1)) in_order
         WHERE child.parent BETWEEN elder.id AND elder.id
         ORDER BY child.parent, child.id
         LIMIT (SELECT NULL::int))
        UNION ALL
        -- These are the expressions of the index `finished_dead_children`.
        (SELECT child.id
         FROM finished child, generate_series(1, (SELECT 1)) in_order
         WHERE child.parent + 0 BETWEEN elder.id AND elder.id
           AND child.parent + 0 IS NOT NULL
           AND child.status + 0 = 4
           AND child.cancel_requested_at IS NULL
         ORDER BY child.parent + 0, child.id
         LIMIT (SELECT NULL::int))) children
      WHERE children.id NOT IN (SELECT unnest(roots))
      LIMIT remaining + 1);
    remaining := remaining - cardinality(ids);

    -- If the limit has cut the generation short, `parents` stays, so that they get rows in `wake`.
    IF remaining >= 0 THEN
      -- A child that has ended may have left children.
      parents := ARRAY(
        SELECT children.id
        FROM unnest(parents) elder (id)
        CROSS JOIN LATERAL (
          SELECT child.id
          FROM finished child, generate_series(1, (SELECT 1)) in_order
          WHERE child.parent BETWEEN elder.id AND elder.id
            AND child.run_count > 0
          ORDER BY child.parent, child.id
          LIMIT (SELECT NULL::int)) children
        WHERE children.id NOT IN (SELECT unnest(roots || ids)));
    END IF;
    EXIT WHEN ids = '{}' AND parents = '{}';

    generation    := generation + 1;
    is_descendant := true;
  END LOOP;

  -- Jobs are left in `parents` only if the call has reached one of its limits.
  FOR job, answer, held_up, parent IN
    SELECT elder.id, 8, NULL, NULL
    FROM unnest(parents) elder (id)
    WHERE EXISTS (
      SELECT FROM journal entry
      WHERE entry.job_id = elder.id AND entry.event = 15
      OFFSET 0)
  LOOP
    PERFORM note_wake(job, cancels => true, cancelled_by => by_user),
      CASE WHEN NOT are_descendants THEN announce_wake(kind => '*', job => job) END;
    RETURN NEXT;
  END LOOP;
END
$$;

CREATE FUNCTION frozen_schema.cancel_rows(ids bigint[], pending boolean, claimed boolean, by_user text) RETURNS TABLE(job bigint, answer integer, held_up text, parent bigint)
    LANGUAGE plpgsql
    AS $$
#variable_conflict use_column
BEGIN
  RETURN QUERY
  WITH asked AS MATERIALIZED (
    SELECT DISTINCT given.id
    FROM unnest(ids) given (id)
    ORDER BY given.id),

  gone AS (
    DELETE FROM live target
    WHERE target.id = ANY (ARRAY(
      SELECT locked.id
      FROM asked
      CROSS JOIN LATERAL (
        SELECT candidate.id
        FROM live candidate
        WHERE candidate.id = asked.id
          AND pending
          AND candidate.state + 0 < 2
        FOR UPDATE SKIP LOCKED) locked))
    RETURNING target.*),

  -- A row that was written by hand may have invalid values. As in src/sql/parts/finish.sql, they
  -- are corrected here, so that the row does not make the cancel of the other jobs fail.
  stored AS (
    INSERT INTO finished (
      id, created_at, visible_at, finished_at,
      run_count, failure_count,
      priority, status, outcome,
      claimed_by, carry, note,
      kind, dedup_key, payload, trace, lane, parent, unique_key, origins, follows)
    SELECT id, coalesce(created_at, now()), coalesce(visible_at, now()), statement_timestamp(),
      greatest(run_count, 0), greatest(least(failure_count, run_count), 0),
      greatest(least(priority, 2), 0), 5, 5,
      claimed_by, carry, 'by ' || by_user,
      kind, dedup_key, payload, trace, lane, parent, unique_key, origins, follows
    FROM gone
    ON CONFLICT DO NOTHING
    RETURNING id),

  -- A claimed row gets the weaker lock, so the open transaction of a step is not in the way.
  running AS MATERIALIZED (
    SELECT locked.id
    FROM asked
    CROSS JOIN LATERAL (
      SELECT candidate.id
      FROM live candidate
      WHERE candidate.id = asked.id
        AND claimed
        AND candidate.state + 0 = 2
      FOR NO KEY UPDATE SKIP LOCKED) locked),

  -- Trap: a job may be claimed between the snapshot and the lock. The UPDATE first checks the
  -- constraint `live_valid` on the version in the snapshot, so what it sets has to be valid for
  -- both versions. That is the reason for the CASE.
  noted AS (
    UPDATE live target
    SET cancel_requested_at = CASE target.state WHEN 2 THEN clock_timestamp() END
    WHERE target.id = ANY (ARRAY(SELECT running.id FROM running))
      AND target.cancel_requested_at IS NULL
    RETURNING target.id, target.run_count),

  entered AS (
    INSERT INTO journal (job_id, run_no, event, note)
    SELECT gone.id, greatest(gone.run_count, 0), 5, NULL
    FROM gone
    WHERE gone.id NOT IN (SELECT stored.id FROM stored)
    UNION ALL
    SELECT noted.id, noted.run_count, 12, 'by ' || by_user
    FROM noted)

  SELECT gone.id, 0,
    CASE
      WHEN gone.lane > '' AND (names_of(gone.kind))[2] IS NOT NULL THEN '*'
      WHEN gone.lane > ''
        AND (gone.state = -1 OR gone.run_count > 0 OR gone.keeps_place)
        THEN gone.kind
    END COLLATE "default",
    gone.parent
  FROM gone
  UNION ALL
  SELECT running.id, 1, NULL, NULL
  FROM running
  UNION ALL
  -- Trap: a job may move to `finished` between the snapshot and the lock. The snapshot still shows
  -- its old row in `live`, so the answer is `busy`.
  SELECT untouched.id,
    coalesce(
      (SELECT
         CASE
           WHEN CASE unfinished.state WHEN 2 THEN claimed ELSE pending END
             THEN 4
           ELSE 5
         END
       FROM live unfinished
       WHERE unfinished.id = untouched.id),
      (SELECT 2 FROM finished ended WHERE ended.id = untouched.id),
      3),
    NULL, NULL
  FROM (
    SELECT asked.id FROM asked
    EXCEPT
    SELECT gone.id FROM gone
    EXCEPT
    SELECT running.id FROM running) untouched;
END
$$;

CREATE FUNCTION frozen_schema.capacity_of_lane(names text[], of_lane text, horizon timestamp with time zone) RETURNS TABLE(most integer)
    LANGUAGE sql STABLE
    AS $$
  SELECT CASE
    WHEN of_lane = '' THEN NULL
    WHEN EXISTS (SELECT FROM cooling_lanes(names || ''::text, horizon)) AND cooldown_of(names, of_lane, horizon) IS NOT NULL THEN 0
    WHEN r.ordered IS NOT TRUE THEN r.most
    WHEN (r.stops AND EXISTS (
            SELECT FROM finished f WHERE f.kind = ANY (names) AND f.lane = of_lane AND f.status = 4 AND f.lane > ''
            ORDER BY f.kind OFFSET 0)
          OR EXISTS (
            SELECT FROM live j
            WHERE j.kind = ANY (names) AND j.state > 0 AND j.state = (SELECT 1)
              AND j.lane = of_lane AND (j.run_count > 0 OR j.keeps_place)
            ORDER BY j.kind OFFSET 0))
      AND (next_after_promotion(names, of_lane, r.stops, horizon)).reason IS NOT NULL THEN 0
    ELSE r.most END
  FROM rules_of_lane(names, of_lane) r
  OFFSET 0
$$;

CREATE FUNCTION frozen_schema.census_pages(first_page bigint, end_page bigint) RETURNS TABLE(part text, keys nummultirange)
    LANGUAGE plpgsql STABLE
    SET enable_indexscan TO 'off'
    SET enable_tidscan TO 'on'
    AS $$
DECLARE
  first  CONSTANT tid := format('(%s,0)', first_page);
  behind CONSTANT tid := format('(%s,0)', end_page);
BEGIN
  RETURN QUERY
  SELECT cell.name, range_agg(cell.span)
  FROM (
    -- One range for each second, or for each 100 transactions.
    SELECT entry.name, numrange(min(entry.key), max(entry.key), '[]') AS span
    FROM (
      SELECT
        CASE job.state
          WHEN 0 THEN part_of_index('ready', job.kind, job.priority)
          WHEN 1 THEN part_of_index('scheduled', job.kind, 0)
          ELSE part_of_index('running', '', 0)
        END,
        key_of(
          CASE job.state
            WHEN 0 THEN job.created_at
            WHEN 1 THEN job.visible_at
            ELSE job.claimed_at
          END,
          job.id),
        -6
      FROM live job
      WHERE job.ctid >= first AND job.ctid < behind
        AND job.state + 0 <> -1
      UNION ALL
      SELECT part_of_index('unreadable', job.kind, 0), key_of(job.unreadable_at, 0), -6
      FROM live job
      WHERE job.ctid >= first AND job.ctid < behind
        AND (job.unreadable_until = job.visible_at) IS TRUE
      UNION ALL
      SELECT part_of_index('turn', own.kind, own.priority), key_of(own.due, 0), -6
      FROM turn own
      WHERE own.ctid >= first AND own.ctid < behind AND num_nulls(own.due) = 0
      UNION ALL
      SELECT part_of_index('blocked', own.kind, 0), key_of(own.checked_at, 0), -6
      FROM turn own
      WHERE own.ctid >= first AND own.ctid < behind
        AND num_nulls(own.due) = 1 AND num_nulls(own.since) = 0
      UNION ALL
      SELECT part_of_index('change', change.kind, change.priority), change.xid, -2
      FROM lane_change change
      WHERE change.ctid >= first AND change.ctid < behind
      UNION ALL
      SELECT part_of_index('wake', '', 0), noted.xid, -2
      FROM wake noted
      WHERE noted.ctid >= first AND noted.ctid < behind) entry (name, key, digits)
    GROUP BY entry.name, trunc(entry.key, entry.digits)) cell
  GROUP BY cell.name;
END
$$;

CREATE FUNCTION frozen_schema.chain_goes_on(job bigint) RETURNS boolean
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
  latest CONSTANT bigint := current_job(job);
BEGIN
  RETURN coalesce(
    (SELECT own.cancel_requested_at IS NULL
     FROM live own
     WHERE own.id = latest),
    (SELECT own.status = 4 AND own.cancel_requested_at IS NULL
     FROM finished own
     WHERE own.id = latest
       AND own.status + 0 > 3));
END
$$;

CREATE FUNCTION frozen_schema.changed_lanes(known frozen_schema.mark, kinds text[]) RETURNS text[]
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  IF NOT bounds_changes(known, kinds) THEN
    RETURN NULL;
  END IF;
  RETURN (
    SELECT coalesce(array_agg(untaken.lane), '{}')
    FROM (
      SELECT change.*
      FROM unnest(kinds) own (kind),
        unnest('{0,1,2}'::smallint[]) level (priority),
        changes_of_queue(known, own.kind, level.priority) change
      LIMIT 500) untaken
    HAVING count(*) < 500 AND bool_or(is_walk(untaken.sweeps, untaken.since)) IS NOT TRUE);
END
$$;

CREATE FUNCTION frozen_schema.changed_since(known frozen_schema.mark, names text[], of_lane text) RETURNS timestamp with time zone
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  IF NOT bounds_changes(known, names) THEN
    RETURN '-infinity';
  END IF;
  RETURN (
    SELECT coalesce(min(found.since), 'infinity')
    FROM (SELECT unnest(names)) own (kind),
      (SELECT unnest('{0,1,2}'::smallint[])) level (priority),
      xid_ranges(known, 'change', own.kind, level.priority) span,
      -- Two scans, so that the index decides both conditions, and no other row is fetched.
      LATERAL (
        SELECT change.since
        FROM lane_change change
        WHERE change.kind = own.kind AND change.priority = level.priority
          AND change.xid BETWEEN span.first_xid AND span.last_xid
          AND change.lane = of_lane
        UNION ALL
        SELECT '-infinity'
        FROM lane_change change
        WHERE change.kind = own.kind AND change.priority = level.priority
          AND change.xid BETWEEN span.first_xid AND span.last_xid
          AND change.sweeps AND is_walk(change.sweeps, change.since)
        OFFSET 0) found);
END
$$;

CREATE FUNCTION frozen_schema.changes_of_queue(known frozen_schema.mark, of_kind text, of_priority smallint) RETURNS TABLE(tid tid, xid bigint, lane text, sweeps boolean, since timestamp with time zone, at timestamp with time zone)
    LANGUAGE sql STABLE
    AS $$
  SELECT change.*
  FROM xid_ranges(known, 'change', of_kind, of_priority) span
  CROSS JOIN LATERAL (
    SELECT change.ctid, change.xid, change.lane, change.sweeps, change.since, change.at
    FROM lane_change change
    WHERE change.kind = of_kind
      AND change.priority = of_priority
      AND change.xid BETWEEN span.first_xid AND span.last_xid
    ORDER BY change.xid
    OFFSET 0) change
$$;

CREATE FUNCTION frozen_schema.changes_that_matter(held frozen_schema.held_lane[]) RETURNS frozen_schema.held_lane[]
    LANGUAGE plpgsql
    AS $$
BEGIN
  RETURN ARRAY(
    SELECT change
    FROM unnest(held) change
    -- Under several names or in a shared lane, the turns of one kind don't tell.
    WHERE change.names IS NOT NULL
      OR change.lane ^@ '/'
      -- A job has come or gone. That matters, unless the lane is in the round, the job is younger
      -- than all that the turn lists, and the lane is not backing off.
      OR change.since IS NOT NULL AND (
        SELECT own.due IS NOT NULL
          AND greatest(own.since, own.next_by) < change.since
          AND own.misses = 0
        FROM turn_of(change.kind, change.lane, change.priority) own) IS NOT TRUE
      -- A change of priority 0 may also stand for more capacity. That matters if the lane has jobs
      -- and is out of the round. If any priority is in the round, the others don't wait for
      -- capacity. So the first turn with jobs decides, and the default priority is tried first.
      OR change.priority = 0 AND (
        SELECT own.due IS NULL
        FROM unnest('{1,0,2}'::smallint[]) level (priority),
          turn_of(change.kind, change.lane, level.priority) own
        WHERE own.since IS NOT NULL
        LIMIT 1));
END
$$;

CREATE FUNCTION frozen_schema.check_dropped_task(job bigint, once_key text, callers bigint[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
  noted CONSTANT bigint[] := nullif(current_setting('venturi.repeated_runs', true), '');
BEGIN
  IF job = ANY (callers) THEN
    RAISE EXCEPTION 'venturi: job % enqueues a task with its own once key %, which would drop it',
      job, quote_literal(once_key)
      USING ERRCODE = '22023', HINT = 'Give the task another key, or continue the job as it.';
  ELSIF (job = ANY (noted)) IS NOT TRUE AND EXISTS (
    SELECT FROM live own WHERE own.id = job AND own.state + 0 = 2)
  THEN
    PERFORM set_config('venturi.repeated_runs', (noted || job)::text, true);
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.check_lane(job frozen_schema.named_job, beside bigint[], is_tidy boolean, at timestamp with time zone, INOUT lacks_lanes boolean, OUT left_as integer, OUT rate frozen_schema.rate, OUT running_since timestamp with time zone, OUT rules_hash bigint, OUT rows_read integer, OUT known frozen_schema.mark) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  names        CONSTANT text[] := ARRAY[job.kind];
  rule         record;
  own          record;
  claims       timestamptz[] := '{}';
  run_times    tstzmultirange := '{[-infinity,infinity]}';
  has_capacity boolean;
  is_quiet     boolean := true;
  is_queued    boolean := false;
BEGIN
  SELECT limited.*, cooldown.cools_until INTO rule
  FROM rules_of_lane(names, job.lane) limited
  LEFT JOIN lane cooldown
    ON cooldown.kind = CASE WHEN job.lane ^@ '/' THEN '' ELSE job.kind END
    AND cooldown.lane = job.lane;
  rate          := rule.rate;
  rules_hash    := hash_of_rules(names, rule.ordered);
  running_since := '-infinity';
  rows_read     := 0;

  FOR own IN SELECT * FROM turns_in_lane(job.kind, job.lane) LOOP
    -- In a shared lane, finding its kind reads a turn once more.
    rows_read := rows_read + 2;
    -- A later bound is from before the clock was set back. It would hide this job from counts.
    is_quiet  := is_quiet AND own.since IS NULL AND own.running_since <= at;
    IF (own.kind, own.priority) = (job.kind, job.priority) AND own.since <= job.created_at THEN
      is_queued := coalesce(own.due > at, true);
    END IF;
    IF own.rules_hash IS NOT DISTINCT FROM rules_hash THEN
      running_since := greatest(running_since, own.running_since);
    END IF;
  END LOOP;

  -- While few rows are dead, the mark would cost more than it saves. But not in a lane that is so
  -- busy that it has a turn, nor in an ordered one, which also reads other jobs of its kind.
  IF rule.ordered THEN
    known := complete_mark();
  ELSIF NOT is_tidy OR rows_read > 0 THEN
    known := current_mark();
  END IF;
  IF NOT is_tidy AND known.pages_left IS NULL AND rule.most IS NOT NULL THEN
    run_times := possible_times(known, 'running', '', 0);
  END IF;
  -- The job itself, and those beside it.
  rows_read := rows_read + 1 + cardinality(beside);

  has_capacity := (rule.cools_until > at) IS NOT TRUE;
  IF has_capacity AND rule.most IS NOT NULL THEN
    SELECT runs.claims INTO claims
    FROM runs_in_lane(names, job.lane, running_since, run_times) runs;
    has_capacity := cardinality(claims) + cardinality(beside) < rule.most;
    rows_read    := rows_read + cardinality(claims);
  END IF;
  IF has_capacity AND rate.starts IS NOT NULL THEN
    has_capacity :=
      cardinality(beside) < (room_in_rate(names, job.lane, rate, job.created_at, at)).room;
  END IF;

  -- A search finds out whether a job that lacks its lane is ahead.
  IF rule.ordered AND has_capacity AND is_quiet AND lacks_lanes IS NULL THEN
    SELECT least(missing.created_at, missing.due_at) < 'infinity' INTO lacks_lanes
    FROM first_missing_lanes(known, names) missing;
  END IF;

  left_as := CASE
    WHEN NOT has_capacity AND is_queued THEN 3
    WHEN NOT has_capacity OR NOT is_quiet OR lacks_lanes THEN 2
    -- Without limits it is NULL, which would not spare the call.
    WHEN rule.ordered IS TRUE AND is_next_in_order(known, job, rule.stops, running_since, at)
      THEN NULL
    WHEN rule.ordered OR NOT is_first_in_lane(known, job, beside) THEN 2
  END;
  IF rule.most IS NOT NULL THEN
    running_since := least(claims[1], at);
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.check_new_job(payload json, lane text) RETURNS void
    LANGUAGE plpgsql STABLE
    AS $_$
DECLARE
  problem CONSTANT text := problem_of_json(what => 'payload', given => payload);
BEGIN
  IF octet_length(payload::text) > 1000000 THEN
    RAISE EXCEPTION 'venturi: %', problem
      USING ERRCODE = '22023', HINT = 'Store the data elsewhere and enqueue its name.';
  ELSIF problem IS NOT NULL THEN
    RAISE EXCEPTION 'venturi: %', problem USING ERRCODE = '22023';
  END IF;

  -- Not in store_keyed, because stored schedules may have such lanes.
  IF lane COLLATE "C" ~ '^(/([^/]*/)?)?$' THEN
    RAISE EXCEPTION 'venturi: the lane % has no name; NULL means none',
      quote_literal(left(lane, 200))
      USING ERRCODE = '22023';
  END IF;
END
$_$;

CREATE FUNCTION frozen_schema.check_signal(name text, value json, signal_id text) RETURNS void
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  problem CONSTANT text := CASE
    WHEN name IS NULL OR name = ''
      THEN 'the name of the signal is empty'
    WHEN octet_length(name) > 200
      THEN format('the name of the signal has %s bytes, at most 200 are stored', octet_length(name))
    WHEN name COLLATE "C" ~ E'[\\u0001-\\u001f\\u007f-\\u009f]'
      THEN 'the name of the signal has a control character'
    WHEN signal_id = ''
      THEN 'the ID of the signal is empty; a signal without one has the ID NULL'
    WHEN octet_length(signal_id) > 200
      THEN format('the ID of the signal has %s bytes, at most 200 are stored',
                  octet_length(signal_id))
    WHEN signal_id COLLATE "C" ~ E'[\\u0001-\\u001f\\u007f-\\u009f]'
      THEN 'the ID of the signal has a control character'
    WHEN value IS NULL
      THEN 'the value is NULL; a signal without data has the value ''null'''
    ELSE problem_of_json(what => 'value', given => value)
  END;
BEGIN
  IF problem IS NOT NULL THEN
    RAISE EXCEPTION 'venturi: %', problem USING ERRCODE = '22023';
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.check_task(task frozen_schema.new_task, decision text, expected text) RETURNS void
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  problem CONSTANT text := CASE
    WHEN task.kind IS NULL OR task.kind = '' THEN
      'the kind is empty'
    WHEN task.payload IS NULL THEN
      'the payload is NULL; a task without data has the payload ''null'''
    WHEN task.priority IS NULL OR task.priority NOT BETWEEN 0 AND 2 THEN
      format('the priority is %s, not 0 (high), 1 (normal) or 2 (low)',
        coalesce(task.priority::text, '<NULL>'))
    WHEN task.delay = 'NaN' THEN
      'the delay is not a number'
    WHEN task.dedup_key = '' THEN
      'the dedup key is empty; NULL means none'
    WHEN task.start_within = 'NaN' THEN
      'start_within is not a number'
    WHEN task.once_key = '' THEN
      'the once key is empty; NULL means none'
    WHEN task.once_for = 'NaN' OR (task.once_key IS NULL) <> (task.once_for IS NULL) THEN
      'once_key needs once_for, a number of seconds, and the other way round'
    WHEN decision NOT IN (
      'keep', 'replace', 'with', 'independent', 'auto', 'occurrence', 'coalesce') THEN
      format(
        'the decision about a duplicate is %L, not auto, keep, replace, independent or coalesce',
        left(decision, 200))
    WHEN decision = 'coalesce' AND task.dedup_key IS NOT NULL THEN
      'a job that coalesces has its payload as its key; leave out dedup_key'
    WHEN decision IS NULL AND expected IS NOT NULL
      OR decision = 'with' AND coalesce(expected, '*') = '*' THEN
      'the decision and what it is about do not fit together'
    ELSE coalesce(
      problem_of_text(what => 'kind', given => task.kind, most => 100),
      problem_of_text(what => 'dedup key', given => task.dedup_key, most => 200),
      problem_of_text(what => 'once key', given => task.once_key, most => 200),
      problem_of_text(what => 'trace context', given => task.trace, most => 512),
      problem_of_text(what => 'lane', given => task.lane, most => 200))
  END;
BEGIN
  IF problem IS NOT NULL THEN
    RAISE EXCEPTION 'venturi: %', problem USING ERRCODE = '22023';
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.check_unserved_lanes() RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
DECLARE
  most_kinds CONSTANT int := 20;
  kinds      CONSTANT text[] := unserved_with_changes(most_kinds);
  before     CONSTANT txid_snapshot := txid_current_snapshot();
  all_queues record;
  queues     claim_queue[];
  changed    record;
BEGIN
  IF kinds = '{}' THEN
    RETURN false;
  END IF;

  -- Read the queues as a claim does that has no free slot.
  all_queues := survey_queues(
    claim => (
      kinds,
      array_fill(0, ARRAY[cardinality(kinds)]),  -- room: no capacity for any kind
      0,                                         -- floor: any priority
      0,                                         -- want: no free slot
      0,                                         -- spare: search no further
      '{}',                                      -- skip: no job
      false),                                    -- suspect: take none
    at => clock_timestamp());

  -- Leave out the changes of shared lanes, which have the empty kind. Each worker takes those.
  queues  := ARRAY(SELECT queue FROM unnest(all_queues.queues) queue WHERE queue.kind > '');
  changed := take_all_changes(all_queues.known, queues, lanes => '{}');

  -- Store the turns. Through a shared lane or another name, a kind that has workers may get a
  -- turn, too. Those workers have to hear of it.
  IF changed.lanes <> '{}' THEN
    PERFORM wake_workers(woken.kind)
    FROM
      store_turns(
        visit_lanes(changed.lanes, kinds, at => clock_timestamp()),
        ids => '{}', scopes => '{}', served => '{}', missed => NULL, passed => NULL,
        at => clock_timestamp()) stored,
      LATERAL (SELECT DISTINCT unnest(stored.wakes)) woken (kind)
    WHERE woken.kind <> ALL (kinds);
  END IF;

  -- If it could take nothing, as when the lanes are locked, another call at once would not help.
  RETURN changed.has_taken AND (cardinality(kinds) = most_kinds OR has_changes(queues, before));
END
$$;

CREATE FUNCTION frozen_schema.child_ended() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
DECLARE
  -- An assignment costs much less than PERFORM.
  ignored text;
BEGIN
  IF TG_TABLE_SCHEMA <> (current_schemas(false))[2] THEN
    PERFORM refuse_foreign_table();
  END IF;

  IF NOT is_restored(NEW.finished_at) THEN
    ignored := note_wake(NEW.parent);
  END IF;
  RETURN NULL;
END
$$;

CREATE FUNCTION frozen_schema.child_ranges(job bigint) RETURNS TABLE(first bigint, last bigint, children bigint)
    LANGUAGE sql STABLE
    AS $$
  SELECT
    (entry.attachment ->> 0)::bigint,
    (entry.attachment ->> 1)::bigint,
    (entry.attachment ->> 2)::bigint
  FROM journal entry, generate_series(1, (SELECT 1)) in_order
  WHERE entry.job_id = job
    AND entry.event > 12
    AND entry.event + 0 = 15
  ORDER BY entry.note
  LIMIT (SELECT NULL::int)
$$;

CREATE FUNCTION frozen_schema.choose_by_turns(claim frozen_schema.claim_request, favour frozen_schema.claim_favour, vacated frozen_schema.held_lane[], INOUT reached frozen_schema.claim_cursor, OUT tids tid[], OUT at timestamp with time zone, OUT more boolean, OUT busy boolean, OUT free_in double precision, OUT limited boolean, OUT served boolean, OUT wakes text[], OUT took double precision, OUT backlog frozen_schema.lane_backlog) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
  -- A transaction that has written before its claim has stored the results of jobs.
  settles CONSTANT boolean := txid_current_if_assigned() IS NOT NULL;
  began   timestamptz;
  heads   record;
  changed record;
  round   record;
  opened  record;
  result  record;
  queue   claim_queue;
  visits  lane_visit[];
  jobs    int;
BEGIN
  -- The worker may take a suspected poison job, so the lanes that wait for that come back first.
  IF claim.suspect THEN
    PERFORM recall_passed_lanes(claim);
  END IF;

  -- Step 1: read the head of each queue.
  began := clock_timestamp();
  heads := survey_queues(claim, at => began);

  -- Some turn is not due yet, perhaps only because the server's clock was ahead.
  IF heads.opens_at IS NOT NULL AND recall_future_turns(heads.queues, at => began) THEN
    heads := survey_queues(claim, at => began);
  END IF;

  -- Step 2: lock the lanes that have changes.
  changed := take_all_changes(heads.known, heads.queues, lanes => vacated);
  limited := heads.limited;
  -- `has_kin`: a renamed kind shares its limits with a name that only other workers have. The jobs
  -- that have just ended may have freed capacity for that name.
  wakes   := CASE WHEN settles AND heads.has_kin THEN '{*}' ELSE changed.wakes END;
  served  := heads.in_lanes;
  busy    := false;
  more    := false;
  -- The worker needs this even after a full claim, because its next ones may not go through lanes.
  IF heads.opens_at IS NOT NULL THEN
    free_in := date_part('epoch', heads.opens_at) - date_part('epoch', began);
  END IF;

  IF heads.queues = '{}' AND changed.lanes = '{}' THEN
    tids := '{}';
    at   := began;
    RETURN;
  END IF;

  -- Step 3: the fast paths. They need a single queue with work, and no changed lane to check.
  -- Otherwise `queue` is NULL, and neither branch is taken.
  queue := CASE WHEN changed.lanes = '{}' THEN only_queue(heads.queues) END;
  IF queue.first_job IS NULL AND heads.room[queue.queue_index] > 0 THEN
    -- It has no first job without a lane, so all are in lanes.
    -- Each job may need the lock of a lane, hence the maximum.
    at   := clock_timestamp();
    jobs := least(heads.room[queue.queue_index], 100);
    tids := serve_short_round(claim, queue, jobs, surveyed_at => began, at => at);
    IF tids IS NULL THEN
      backlog := (
        queue.queue_index,
        limited,
        date_part('epoch', began),             -- surveyed_at
        date_part('epoch', queue.first_turn),
        NULL);                                 -- served_at
      round   := serve_round(claim, backlog, vacated => '{}', jobs => jobs, at => at);
      tids    := round.tids;
      -- The next claims may skip the read of all queues if this one is full and saw nothing else.
      backlog := CASE
        WHEN cardinality(tids) = claim.want
          AND cardinality(heads.queues) = 1
          AND queue.first_change IS NULL
          AND heads.has_kin IS NOT TRUE
        THEN round.backlog
      END;
    END IF;
    -- A reply with a backlog and without `took` means that the read of all queues was skipped.
    took := CASE WHEN backlog.queue_index > 0 THEN 0 END;
  ELSIF heads.room[queue.queue_index] = claim.want THEN
    -- None of its jobs is in a lane, and the queue may fill all slots.
    tids := serve_laneless(claim, queue);
    at   := clock_timestamp();
  END IF;
  IF tids IS NOT NULL THEN
    more := cardinality(tids) < claim.want;
    RETURN;
  END IF;

  -- Step 4: rank the queues, and lock the lanes at their front.
  IF cardinality(heads.queues) > 1 THEN
    -- Queues compete by their oldest jobs, which may be in lanes further back (old_lanes.sql).
    reached := find_old_lanes(reached, heads.queues, claim.want, at => began);
  END IF;
  IF claim.floor > 0 THEN
    -- This claim is for less urgent jobs. Add the lanes in which urgent ones keep overtaking those.
    changed.lanes := changed.lanes || take_lanes_with_kept_places(claim, heads.queues, at => began);
  END IF;
  opened := open_queues(
    claim, favour, heads.queues, reached,
    at => began, quotas => heads.room, lanes => changed.lanes);

  -- Step 5: count the capacity of the locked lanes. The visits without a lock follow theirs.
  visits := CASE
    WHEN opened.lanes <> '{}'
    THEN visit_lanes(opened.lanes, claim.kinds, clock_timestamp())
  END || opened.visits;

  -- Steps 6 and 7: choose the jobs, and move the turns.
  result := serve_lanes(
    claim, favour, visits, opened.quotas, opened.crowded, opened.holds_kind, opened.kinds, reached);
  reached := result.reached;
  tids    := result.tids;
  at      := result.at;
  wakes   := wakes || result.wakes;
  served  := served OR result.moved;

  -- Step 8: slots stay free, so find out whether and when another claim is worthwhile.
  IF cardinality(tids) < claim.want THEN
    IF cardinality(heads.queues) > 1 THEN
      -- `unpaid` is a debt that rations the searches of find_old_lanes: the next one waits until
      -- claims have paid for the turns that the last one has read. This claim has paid 10 turns for
      -- each of up to 50 slots in advance. So add the debt back for the slots that stay free, or a
      -- kind that a limit holds back would search in each claim. With 16 slots and 3 jobs, that is
      -- 130. One slot always pays, so that the next search comes at last.
      reached.unpaid := reached.unpaid
        + 10 * greatest(least(claim.want, 50) - greatest(cardinality(tids), 1), 0);
    END IF;

    -- For now, `more` says whether this claim has made progress. If so, the heads are outdated.
    more := result.moved OR tids <> '{}' OR changed.has_taken;
    IF more THEN
      -- The chosen jobs are not marked as claimed yet.
      claim.skip := claim.skip || result.ids;
      heads      := survey_queues(claim, at => at);
    END IF;

    -- If work is left although the claim has made no progress, other transactions hold that work.
    SELECT ahead.has_rest AND more,
      ahead.has_rest AND NOT more,
      date_part('epoch', least(ahead.free_at, heads.opens_at))
        - date_part('epoch', clock_timestamp())
    INTO more, busy, free_in
    FROM look_ahead(claim, heads.queues, heads.room, result.kinds, result.taken, at) ahead;
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.choose_named(ids bigint[], kinds text[], room integer[], want integer, skip bigint[], unblocked text[], takes_lanes boolean, OUT tids tid[], OUT at timestamp with time zone, OUT counted bigint[], OUT kept bigint[], OUT left_jobs frozen_schema.named_job[], OUT reasons integer[]) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
  job      named_job;
  nth      int;
  own      int;
  has_slot boolean;
  left_as  int;
  tid      tid;
  kind     held_kind;
  held     held_kind[];
  lane     record;
  lacking  boolean[];  -- for each kind, `lacks_lanes` of enter_lane
  is_tidy  boolean;
  in_lanes named_job[];
  rates    rate[];
  -- An assignment costs much less than PERFORM.
  ignored  text;
BEGIN
  kept := '{}';
  FOR job IN SELECT * FROM named_jobs(ids, kinds) LOOP
    nth      := array_position(kinds, job.kind);
    own      := place_of_room(room, nth);
    has_slot := want > 0 AND room[own] > 0 AND job.id <> ALL (skip);
    left_as  := CASE
      WHEN job.lane IS NOT NULL AND NOT takes_lanes THEN 2
      WHEN has_slot AND NOT job.needs_search THEN NULL
      WHEN job.lane IS NOT NULL OR job.is_limited THEN 2
      ELSE 1
    END;

    -- The job has to get past the limits of its kind, the rules of its lane, and the row lock.
    IF left_as IS NULL AND job.is_limited THEN
      kind    := coalesce(
        held[nth], room_for_named(job, is_unblocked => job.kind = ANY (unblocked)));
      left_as := CASE
        WHEN least(kind.permits, kind.starts) <= 0
          OR kind.key IS NOT NULL AND job.kind <> ALL (unblocked) THEN 2
      END;
      held[nth] := kind;
    END IF;
    IF left_as IS NULL AND job.lane IS NOT NULL THEN
      is_tidy      := coalesce(is_tidy, has_few_dead_rows());
      lane         := enter_lane(job, in_lanes, is_tidy, lacking[nth]);
      left_as      := lane.left_as;
      lacking[nth] := lane.lacks_lanes;
    END IF;
    IF left_as IS NULL THEN
      tid     := lock_named(job);
      left_as := CASE WHEN tid IS NULL THEN 0 END;
    END IF;

    IF left_as = 3 THEN
      kept := kept || job.id;
    ELSIF has_slot AND left_as IS DISTINCT FROM 0 THEN
      kept      := kept || job.id;
      want      := want - 1;
      room[own] := room[own] - 1;
    END IF;
    IF left_as IS NOT NULL THEN
      left_jobs := left_jobs || job;
      reasons   := reasons || left_as;
      IF left_as = 2 THEN
        unblocked := array_remove(unblocked, job.kind);
      END IF;
      CONTINUE;
    END IF;

    -- The job starts.
    tids := tids || tid;
    IF job.is_limited THEN
      kind.permits := kind.permits - 1;
      kind.starts  := kind.starts - 1;
      held[nth]   := kind;
      counted     := counted || job.id;
    END IF;
    IF job.lane IS NOT NULL THEN
      in_lanes := in_lanes || job;
      rates    := array_append(rates, lane.rate);
    END IF;
  END LOOP;

  at := CASE WHEN counted IS NULL THEN clock_timestamp() ELSE count_named(counted, kinds, held) END;
  IF in_lanes IS NOT NULL THEN
    ignored := start_in_lanes(in_lanes, rates, tids, at);
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.claim_by_turns(worker text, leases double precision[], claim frozen_schema.claim_request, start text, bounded boolean, vacated_kinds text[], vacated_lanes text[], survey_lasts double precision, favour frozen_schema.claim_favour, is_ahead boolean) RETURNS SETOF frozen_schema.claim_row
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
#variable_conflict use_variable
DECLARE
  backlog CONSTANT lane_backlog := nullif(split_part(start, '/', 3), '')::lane_backlog;
  vacated CONSTANT held_lane[] := CASE
    WHEN vacated_lanes IS NULL THEN '{}'
    ELSE take_vacated_beside(backlog, vacated_kinds, vacated_lanes)
  END;
  reached claim_cursor;
  choice  record;
  report  claim_row;
  tids    tid[];
  at      timestamptz := clock_timestamp();
  -- An assignment costs much less than PERFORM.
  ignored text;
BEGIN
  -- The fast path goes on with the backlog of the last claim. If it can't, `tids` stays NULL.
  IF bounded AND may_go_on(claim, backlog, survey_lasts, at) THEN
    choice := serve_round(claim, backlog, vacated, jobs => claim.want, at => at);
    tids   := choice.tids;
  END IF;

  IF tids IS NOT NULL THEN
    report.more    := cardinality(tids) < claim.want;
    report.busy    := false;
    report.limited := backlog.limited;
    report.served  := true;
    report.reached := split_part(start, '/', 1) || '//' || choice.backlog::text;
  ELSE
    ignored := set_config('venturi.reader', worker, true);  -- for unreadable.sql
    reached := split_part(start, '/', 1)::claim_cursor;
    reached := (
      NULL, NULL, NULL, NULL,  -- changes, open, turns, jobs: only older workers fill these
      reached.laneless, reached.old_ages, reached.old_turns, reached.unpaid);

    choice         := choose_by_turns(claim, favour, vacated, reached);
    tids           := choice.tids;
    at             := choice.at;
    report.more    := choice.more;
    report.busy    := choice.busy;
    report.free_in := choice.free_in;
    report.limited := choice.limited;
    report.served  := choice.served;
    report.wakes   := choice.wakes;
    report.took    := choice.took;
    report.reached := choice.reached::text || coalesce('//' || choice.backlog::text, '');
  END IF;
  report.run_count := cardinality(tids);
  RETURN NEXT report;

  IF tids <> '{}' THEN
    RETURN QUERY
    UPDATE live job
    SET state = 2, claimed_by = worker, claimed_at = at,
      -- A job without a lane gets the empty one, so that `in_all` counts it while it runs.
      lane = coalesce(job.lane, ''),
      claim_expires_at = at + make_interval(secs => leases[array_position(claim.kinds, job.kind)]),
      -- The count stops at the largest integer instead of overflowing.
      run_count = least(job.run_count, 2147483646) + 1,
      ahead_run = CASE WHEN is_ahead THEN least(job.run_count, 2147483646) + 1 END
    WHERE job.ctid = ANY (tids)
    RETURNING
      job.id, job.run_count, job.kind, job.priority, job.created_at, job.visible_at, job.claimed_at,
      (job.start_by < job.claimed_at) IS TRUE,  -- too_late
      job.start_by, job.failure_count,
      CASE
        WHEN NOT is_ahead OR job.carry IS NULL OR is_within_budget(job.id, job.carry) THEN job.carry
      END,
      job.trace, job.lane, job.parent,
      job.losses >= 2,        -- suspect
      -- A large payload is in a table of its own.
      CASE
        WHEN NOT is_ahead OR job.payload IS NOT NULL AND job.carry IS NULL
          OR is_within_budget(job.id, job.carry)
        THEN coalesce(
          job.payload, (SELECT large.body FROM payload large WHERE large.job_id = job.id))
      END,
      -- The columns that only the first row has, from `more` to `reached`.
      NULL::boolean, NULL::boolean, NULL::double precision, NULL::boolean, NULL::boolean,
      NULL::text[], NULL::double precision, NULL::text;
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.claim_named(worker text, leases double precision[], kinds text[], room integer[], want integer, ids bigint[], skip bigint[], is_beat boolean, unblocked text[], first_changes bigint[]) RETURNS TABLE(id bigint, run_count integer, kind text, priority smallint, created_at timestamp with time zone, visible_at timestamp with time zone, claimed_at timestamp with time zone, too_late boolean, batch_limit integer, failure_count integer, carry json, trace text, lane text, parent bigint, suspect boolean, payload json, left_as integer, is_untold boolean, outbox_state text)
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
#variable_conflict use_variable
DECLARE
  taken   record;
  relayed bigint[];
  choice  record;
  job     named_job;
BEGIN
  IF is_beat THEN
    taken        := take_notifications(opens => false);
    relayed      := taken.jobs;
    outbox_state := coalesce(taken.state, 'open');
  END IF;
  RETURN NEXT;

  choice := choose_named(
    ids || relayed, kinds, room, want, skip, unblocked, takes_lanes => first_changes IS NOT NULL);
  IF NOT relayed <@ choice.kept THEN
    PERFORM send_notifications(taken.jobs, taken.notifications, choice.kept);
  END IF;

  FOR nth IN 1 .. coalesce(cardinality(choice.left_jobs), 0) LOOP
    job        := choice.left_jobs[nth];
    id         := job.id;
    kind       := job.kind;
    created_at := CASE WHEN isfinite(job.created_at) THEN job.created_at END;
    left_as    := choice.reasons[nth];
    is_untold  := (job.id = ANY (choice.kept) AND job.id = ANY (relayed)) IS TRUE;
    RETURN NEXT;
  END LOOP;

  IF choice.tids IS NOT NULL THEN
    RETURN QUERY
    UPDATE live run
    SET state = 2,
      claimed_by = worker,
      claimed_at = choice.at,
      claim_expires_at = choice.at + make_interval(secs => leases[array_position(kinds, run.kind)]),
      -- A count that was written by hand must not overflow, and so fail the whole claim.
      run_count = least(run.run_count, 2147483646) + 1,
      -- An empty lane lets `in_all` count it.
      lane = coalesce(run.lane, CASE WHEN run.id = ANY (choice.counted) THEN '' END)
    WHERE run.ctid = ANY (choice.tids)
    RETURNING run.id, run.run_count, run.kind, run.priority, run.created_at, run.visible_at,
      run.claimed_at,
      (run.start_by < run.claimed_at) IS TRUE,  -- too_late
      run.batch_limit,
      run.failure_count, run.carry, run.trace, run.lane, run.parent,
      false,  -- suspect
      coalesce(run.payload, (SELECT large.body FROM payload large WHERE large.job_id = run.id)),
      NULL::int, NULL::boolean, NULL::text;  -- left_as, is_untold, outbox_state
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.cleanup_start(parts text[]) RETURNS timestamp with time zone
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
  -- Longer than the rest between two rounds. So one begins at the oldest row whenever a snapshot
  -- has ended, even if the next one is open by then.
  patience    CONSTANT interval := '2 min';
  oldest_kept CONSTANT bigint := oldest_kept_xid();
BEGIN
  RETURN coalesce(
    (SELECT held.until
     FROM held_position(parts, oldest_kept) held
     WHERE held.held_since < now() - patience),
    '-infinity');
END
$$;

CREATE FUNCTION frozen_schema.close_small_gaps(keys nummultirange, index text, most integer) RETURNS nummultirange
    LANGUAGE plpgsql IMMUTABLE
    AS $$
DECLARE
  whole      CONSTANT nummultirange := multirange(range_merge(keys));
  has_xids   CONSTANT boolean := index IN ('change', 'wake');
  -- 100 transactions, or a tenth of a second.
  least_gap  CONSTANT numeric := CASE WHEN has_xids THEN 100 ELSE 100000 END;
  long_gap   CONSTANT numeric := 100 * least_gap;
  most_short CONSTANT int := CASE WHEN index = 'running' THEN most ELSE 8 END;
BEGIN
  RETURN whole - (
    SELECT coalesce(range_agg(wide.gap), '{}')
    FROM (
      SELECT sized.gap
      FROM (
        SELECT gap, size.width, row_number() OVER (ORDER BY size.width DESC) AS nth
        FROM unnest(whole - keys) gap, LATERAL (SELECT upper(gap) - lower(gap)) size (width)) sized
      WHERE sized.width > long_gap
        OR sized.width > least_gap AND sized.nth <= most_short
        -- 100 IDs of one import.
        OR NOT has_xids AND sized.width > 100e-19 AND sized.width < 0.5
      ORDER BY sized.width DESC
      LIMIT most) wide);
END
$$;

CREATE FUNCTION frozen_schema.coalesce_task(task frozen_schema.new_task, at timestamp with time zone) RETURNS frozen_schema.stored_task
    LANGUAGE plpgsql
    AS $$
DECLARE
  read_before CONSTANT bigint := key_entries_read();
  pending     merge_candidate;
  stored      stored_task;
  -- An assignment costs much less than PERFORM.
  ignored     text;
BEGIN
  task.dedup_key := coalescing_key(task, at);
  -- With an older snapshot, the lock would fail the transaction if the job has started since.
  IF sees_new_commits() THEN
    SELECT job.id, job.priority, job.visible_at, job.start_by
    INTO pending.id, pending.priority, pending.visible_at, pending.start_by
    FROM key_ranges(task.kind, task.dedup_key) span
    CROSS JOIN LATERAL (
      SELECT job.id, job.priority, job.visible_at, job.start_by
      FROM live job
      WHERE job.kind = task.kind
        AND job.dedup_key = task.dedup_key
        AND job.state < 2
        AND job.created_at BETWEEN span.first_at AND span.last_at
        AND job.cancel_requested_at IS NULL
        -- An operator may have postponed it.
        AND (job.run_count > 0
          OR job.visible_at <= due_time(task, clock_timestamp(), job => NULL, keeps => false))
        AND (job.unique_key IS NULL OR task.until_ended IS NOT TRUE)
        -- With a carry, it would skip a part of the work.
        AND coalesce(job.carry::text, 'null') = 'null'
        AND takes_tasks(job.id, job.run_count)
        -- This call never waits, so it gives way by storing a job.
        AND NOT is_lock_wanted(job.id, key_lock => NULL)
        AND (task.lane IS NULL OR NOT is_followed_in_order(job.id))
        -- A repair may have changed the payload.
        AND is_same_json(task.payload,
          coalesce(
            job.payload, (SELECT large.body FROM payload large WHERE large.job_id = job.id)))
      -- The newest, so that the older ones are free for the workers.
      ORDER BY job.created_at DESC
      LIMIT 1
      FOR UPDATE OF job SKIP LOCKED) job
    LIMIT 1;
    ignored := review_key_marks(ARRAY[task.kind], task.dedup_key, read_before);
  END IF;

  -- A run may have come and stored a step between the snapshot and the lock.
  IF pending.id IS NULL OR NOT takes_tasks(pending.id, run_count => NULL) THEN
    RETURN insert_task(task, at, replaces_earlier => false);
  END IF;

  PERFORM show_hold(pending.id);
  stored := keep_job(task, pending, at);
  IF task.priority < pending.priority THEN
    UPDATE live job SET priority = task.priority WHERE job.id = pending.id;
    stored.wakes := true;
  END IF;
  RETURN stored;
END
$$;

CREATE FUNCTION frozen_schema.coalescing_key(task frozen_schema.new_task, at timestamp with time zone) RETURNS text
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  timing  CONSTANT text := CASE
    WHEN task.due_at > at THEN 'at ' || extract(epoch FROM task.due_at)
    WHEN task.due_at IS NULL AND task.delay > 0 THEN 'in ' || task.delay::numeric
  END;
  content text;
BEGIN
  BEGIN
    content := task.payload::jsonb;
  EXCEPTION WHEN data_exception OR feature_not_supported THEN
    -- As in is_same_json.
    content := task.payload;
  END;

  content := concat(task.lane, chr(10), timing, chr(10), content);
  RETURN 'equal:' || left(encode(sha256(convert_to(content, getdatabaseencoding())), 'hex'), 32);
END
$$;

CREATE FUNCTION frozen_schema.complete_jobs(worker text, ids bigint[], runs integer[], last_note text, attachments json[], slot_wait double precision, lease double precision, next_jobs json[], OUT answer smallint) RETURNS smallint
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
  twin    record;
  -- It comes first, because a batch that is refused has locked some of its rows, too.
  ignored int := limit_silence(lease);
BEGIN
  -- See check_dropped_task.
  IF ids && nullif(current_setting('venturi.repeated_runs', true), '')::bigint[] THEN
    RAISE EXCEPTION
      'venturi: the job has enqueued a task with its own once key, which has dropped that task'
      USING ERRCODE = '22023', HINT = 'Complete a unique job first, and then enqueue the task.';
  END IF;

  FOR nth IN 1 .. cardinality(ids) LOOP
    PERFORM FROM live job
    WHERE job.id = ids[nth] AND job.run_count = runs[nth]
      AND job.claimed_by = worker AND job.state + 0 = 2
    FOR UPDATE SKIP LOCKED;
    IF NOT FOUND THEN
      -- The server lets new senders of signals pass a waiting lock. This one makes them give way.
      PERFORM pg_advisory_xact_lock(row_lock_id(ids[nth], runs[nth]));
      PERFORM FROM live job
      WHERE job.id = ids[nth] AND job.run_count = runs[nth]
        AND job.claimed_by = worker AND job.state + 0 = 2
      FOR UPDATE;
    END IF;
    IF NOT FOUND THEN
      answer := CASE WHEN has_completed(worker, ids[nth], runs[nth])
                     THEN 4 ELSE 1 END;
      RETURN;
    END IF;

    -- As in a settlement. Otherwise no cancel could end a job that enqueues its own rest.
    IF next_jobs[nth] IS NOT NULL THEN
      IF (SELECT job.cancel_requested_at IS NOT NULL FROM live job WHERE job.id = ids[nth]) THEN
        answer := 1;
        RETURN;
      END IF;
    END IF;
  END LOOP;

  -- A row that was written by hand may have an ID that is in finished already. Its end goes to the journal.
  FOR twin IN
    WITH gone AS (
      DELETE FROM live job
      WHERE job.id = ANY (ids)
      RETURNING id, created_at, visible_at, run_count, failure_count, priority, claimed_by, carry,
        is_cancelled_alone, kind, dedup_key, payload, trace, lane, parent, unique_key, origins, follows,
        claimed_at + make_interval(secs => slot_wait) AS claimed_at,
        3 AS status, 3 AS outcome, 0 AS failed,
        NULL::text AS failed_step,
        NULL::json AS new_carry, last_note AS note, attachments[width_bucket(job.id, ids)] AS attachment),
    stored AS (
      -- Stores the jobs that `gone` has taken out of live. Beside their columns it has these:
      --   status, outcome      as in finished
      --   failed int           1 if this end is a failure
      --   new_carry json       NULL: the carry stays
      --   note, attachment     of the last run
      --   failed_step text     the step whose error is in the note
      -- kind, dedup_key, payload, trace, lane, parent, unique_key, origins, follows are the columns that a job takes along as they are, from live to finished and back.
      -- Rows that were written by hand may have more failures than runs, or values that no CHECK lets in. Such a job fails no other,
      -- because of least(), greatest() and coalesce().
      -- It takes statement_timestamp(), because in a long transaction of the caller now() would be its beginning.
      INSERT INTO finished (id, created_at, visible_at, finished_at, run_count, failure_count,
        priority, status, outcome, claimed_by, claimed_at, carry, note, attachment,
        failed_step, is_cancelled_alone, kind, dedup_key, payload, trace, lane, parent, unique_key, origins, follows)
      SELECT id, coalesce(created_at, now()), coalesce(visible_at, now()), statement_timestamp(), greatest(run_count, failed),
        greatest(least(failure_count, run_count - failed), 0) + failed,
        greatest(least(priority, 2), 0), status, outcome, claimed_by, claimed_at, coalesce(new_carry, carry), note, attachment,
        failed_step, is_cancelled_alone, kind, dedup_key, payload, trace, lane, parent, unique_key, origins, follows
      FROM gone
      ON CONFLICT DO NOTHING
      RETURNING id)
    SELECT gone.id, gone.run_count, gone.claimed_at, gone.attachment
    FROM gone
    WHERE gone.id NOT IN (SELECT stored.id FROM stored)
  LOOP
    INSERT INTO journal (job_id, run_no, event, claimed_by, claimed_at, note, attachment)
    VALUES (twin.id, greatest(twin.run_count, 0), 3, worker, twin.claimed_at,
            last_note, twin.attachment)
    ON CONFLICT DO NOTHING;
  END LOOP;

  FOR nth IN 1 .. cardinality(ids) LOOP
    CONTINUE WHEN next_jobs[nth] IS NULL;
    PERFORM lock_next_jobs(ids[nth], next_jobs[nth], wait => true);
    PERFORM store_next_jobs(ids[nth], next_jobs[nth], wait => true);
  END LOOP;
  answer := 0;
END
$$;

CREATE FUNCTION frozen_schema.complete_mark(OUT known frozen_schema.mark) RETURNS frozen_schema.mark
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  known := current_mark();
  IF known.pages_left IS NOT NULL THEN
    known.times := '{(,)}';
    known.xids  := '{(,)}';
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.conclude_failed_job(job bigint) RETURNS bigint
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  IF has_signals(job) THEN
    PERFORM remember_signal_ids(job, series => NULL, binds_next_job => true);
    PERFORM report_unread(job, dead.kind, dead.run_count, its_note => NULL)
    FROM finished dead
    WHERE dead.id = job
      AND dead.status + 0 = 4
      AND dead.cancel_requested_at IS NULL;
  END IF;
  RETURN job;
END
$$;

CREATE FUNCTION frozen_schema.conclude_signals(jobs bigint[]) RETURNS bigint[]
    LANGUAGE plpgsql STRICT
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
DECLARE
  job    bigint;
  unread bigint;
  counts bigint[];
BEGIN
  FOR job IN
    SELECT given.id
    FROM unnest(jobs) given (id)
    WHERE (
      -- Only the index `journal_step` has this order. It leaves out the runs, of which a job
      -- without signals may have very many.
      SELECT true
      FROM journal entry, generate_series(1, (SELECT 1)) in_order
      WHERE entry.job_id = given.id
        AND entry.event > 12
        AND entry.event + 0 = 14
      ORDER BY entry.note
      LIMIT 1)
  LOOP
    PERFORM remember_signal_ids(job, series => NULL, binds_next_job => false);

    unread := (SELECT count(*) FROM unread_signals(job));
    IF unread > 0 THEN
      counts := counts || ARRAY[job, unread];
    END IF;
  END LOOP;
  RETURN counts;
END
$$;

CREATE FUNCTION frozen_schema.confirm_policies() RETURNS void
    LANGUAGE plpgsql
    AS $$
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
$$;

CREATE FUNCTION frozen_schema.continue_moves(kinds text[]) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET lock_timeout TO '25'
    AS $$
DECLARE
  -- Many kinds must not make the heartbeat time out.
  deadline CONSTANT timestamptz := clock_timestamp() + interval '500 ms';
  joined   text[];
BEGIN
  FOR joined IN
    SELECT DISTINCT state.names
    FROM kind_state state
    WHERE state.kind = ANY (kinds) AND state.is_parting
    ORDER BY 1
  LOOP
    BEGIN
      PERFORM part_names(joined, kinds_of_worker => kinds);
    EXCEPTION WHEN lock_not_available THEN
      -- The heartbeat itself must not fail. The next one tries again.
      NULL;
    END;
    EXIT WHEN clock_timestamp() > deadline;
  END LOOP;

  -- FOUND: the loop has met a parting kind. One that waits for another version is no work for now.
  RETURN FOUND AND EXISTS (
    SELECT
    FROM (
      SELECT state.names
      FROM kind_state state
      WHERE state.kind = ANY (kinds) AND state.is_parting
      OFFSET 0) parting
    WHERE NOT has_other_version(parting.names, kept_names(parting.names)));
END
$$;

CREATE FUNCTION frozen_schema.cooldown_lifted() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    AS $$
BEGIN
  -- The cooldown is no shorter or was over anyway, or move_rules only gives it to another name.
  IF OLD.cools_until <= greatest(NEW.cools_until, clock_timestamp())
    OR current_setting('venturi.declaring', true) = 'inherited'
  THEN
    RETURN NULL;
  ELSIF OLD.kind = '' THEN
    -- Any kind may wait in a shared lane, and one change covers them all.
    PERFORM note_room(OLD.kind, OLD.lane), wake_workers(kind => '*');
  ELSE
    -- This stores a change for each name and priority of the kind.
    PERFORM note_new_rules(OLD.kind, OLD.lane);
    PERFORM wake_workers(unnest(names_of(OLD.kind)));
  END IF;
  RETURN NULL;
END
$$;

CREATE FUNCTION frozen_schema.cooldown_of(names text[], lane text, at timestamp with time zone) RETURNS timestamp with time zone
    LANGUAGE plpgsql STABLE
    AS $$
#variable_conflict use_variable
BEGIN
  RETURN (
    SELECT max(cooldown.cools_until)
    -- A shared lane is stored under the empty kind.
    FROM unnest(CASE WHEN lane ^@ '/' THEN '{""}' ELSE names END) own (kind)
    CROSS JOIN LATERAL (
      SELECT cooldown.cools_until
      FROM lane cooldown
      WHERE cooldown.kind = own.kind AND cooldown.lane = lane
      OFFSET 0) cooldown
    WHERE cooldown.cools_until > at);
END
$$;

CREATE FUNCTION frozen_schema.cooling_lanes(kinds text[], at timestamp with time zone) RETURNS TABLE(kind text)
    LANGUAGE sql STABLE
    AS $$
  SELECT cooldown.kind
  FROM lane cooldown
  WHERE cooldown.kind = ANY (kinds) AND cooldown.cools_until > at
  ORDER BY cooldown.kind, cooldown.cools_until  -- the order of the index `lane_cooling`
  LIMIT 1
$$;

CREATE FUNCTION frozen_schema.count_named(ids bigint[], kinds text[], held frozen_schema.held_kind[], OUT at timestamp with time zone) RETURNS timestamp with time zone
    LANGUAGE plpgsql
    AS $$
DECLARE
  jobs record;
  kind held_kind;
  -- An assignment costs much less than PERFORM.
  ignored text;
BEGIN
  -- The caller has the locks of the kinds, so starts are counted in the order of their times.
  at := clock_timestamp();

  FOR jobs IN
    SELECT job.kind, array_agg(job.id) AS ids, min(job.created_at) AS since
    FROM live job
    WHERE job.id = ANY (ids)
    GROUP BY job.kind
    ORDER BY job.kind
  LOOP
    kind    := held[array_position(kinds, jobs.kind)];
    ignored := list_runs(jobs.kind, jobs.ids);
    IF kind.starts IS NOT NULL THEN
      ignored := count_starts(
        kind.names, lane => '', rate => kind.rate, jobs => cardinality(jobs.ids),
        since => jobs.since, at => at);
    END IF;
  END LOOP;
END
$$;

CREATE FUNCTION frozen_schema.count_pending(known frozen_schema.mark, of_kind text, last_due timestamp with time zone, most integer, OUT ready bigint, OUT since timestamp with time zone, OUT scheduled bigint) RETURNS record
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    AS $$
BEGIN
  SELECT count(*), min(due.visible_at) INTO ready, since
  FROM (
    SELECT job.visible_at FROM scan_ready(known, of_kind, most) job
    UNION ALL
    SELECT job.visible_at FROM scan_ready_in_lanes(known, of_kind, most) job
    UNION ALL
    (SELECT job.visible_at FROM scan_scheduled(known, of_kind, '-infinity', now()) job LIMIT most)
  ) due;

  SELECT count(*) INTO scheduled
  FROM (
    SELECT FROM scan_scheduled(known, of_kind, now() + interval '1 us', last_due) LIMIT most) later;
END
$$;

CREATE FUNCTION frozen_schema.count_signals(job bigint, name text) RETURNS integer
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  stored  int := 0;
  missing int;
  nth     int;
BEGIN
  WHILE missing IS NULL OR missing > stored + 1 LOOP
    -- Double the number until one is missing, and then halve the gap.
    nth := coalesce((stored + missing) / 2, 2 * stored + 1);
    IF (named_entry(job, signal_note(name, nth), is_signal => true)).id IS NULL THEN
      missing := nth;
    ELSE
      stored := nth;
    END IF;
  END LOOP;
  RETURN stored;
END
$$;

CREATE FUNCTION frozen_schema.count_starts(names text[], lane text, rate frozen_schema.rate, jobs integer, since timestamp with time zone, at timestamp with time zone) RETURNS void
    LANGUAGE plpgsql
    AS $$
#variable_conflict use_variable
DECLARE
  name    CONSTANT text := CASE WHEN lane ^@ '/' THEN '' ELSE names[1] END;
  pace    CONSTANT rate := rate_in_claim(names[1], rate);
  period  CONSTANT interval := make_interval(secs => rate.period);
  state   recent_starts;
  stored  tid;
  expires timestamptz;
BEGIN
  SELECT latest.tid, latest.debt, latest.memory, latest.times, latest.starts
  INTO stored, state.debt, state.memory, state.times, state.starts
  FROM stored_starts(name, lane) latest;

  IF state.times[1] > clock_timestamp() + interval '5 s' THEN
    state.times := ARRAY(SELECT least(bucket.last, at) FROM unnest(state.times) bucket (last));
    state.debt  := debt_of(starts_of(names, lane), pace, since, at) + jobs;
  -- The buckets belong to one name, but the debt to all names together.
  ELSIF names[2] IS NULL THEN
    state.debt := debt_of(state, pace, since, at) + jobs;
  ELSE
    state.debt := debt_of(starts_of(names, lane), pace, since, at) + jobs;
  END IF;

  -- Starts are kept for the longest period that has counted any, because the kinds of a shared lane
  -- may have different periods. The last window is the longest.
  state.memory := greatest(
    state.memory, rate.period, rate.windows[array_length(rate.windows, 1)][2]);

  -- Add the new starts, drop those that are too old, and group the rest into buckets again.
  SELECT
    array_agg(merged.last ORDER BY merged.last DESC),
    array_agg(merged.jobs ORDER BY merged.last DESC)
  INTO state.times, state.starts
  FROM (
    SELECT max(bucket.last) AS last, least(sum(bucket.jobs), 2147483647)::int AS jobs
    FROM unnest(at || state.times, jobs || state.starts) bucket (last, jobs)
    WHERE bucket.last >= at - make_interval(secs => state.memory)
    -- A bucket is 1/50 of the shortest period that still covers its starts: that of the rate, of a
    -- window, or else the longest one. So older starts move into coarser buckets.
    GROUP BY floor(date_part('epoch', bucket.last) * 50 / least(
      CASE WHEN bucket.last > at - period THEN rate.period ELSE state.memory END,
      CASE WHEN rate.windows <> '{}' THEN (
        SELECT min(other.period)
        FROM unnest(rate.windows[:][2:2]) other (period)
        WHERE bucket.last > at - make_interval(secs => other.period))
      END))) merged;

  -- Most updates should touch no index. So the expiry is rounded up to a whole minute, and only
  -- each eighth update changes the key. A read then meets eight row versions at most.
  expires := date_bin('1 min', at + make_interval(secs => state.memory + 60), 'epoch');
  UPDATE rate_state latest
  SET version = latest.version + (latest.updates % 8 = 7)::int,
    updates = latest.updates + 1,
    expires_at = expires,
    debt = state.debt, memory = state.memory, times = state.times, starts = state.starts
  WHERE latest.ctid = stored;

  IF NOT FOUND THEN
    -- The first version comes from the clock, so that it is above the versions of an earlier row
    -- that retention has deleted.
    INSERT INTO rate_state (version, expires_at, debt, memory, kind, lane, times, starts)
    VALUES (
      date_part('epoch', clock_timestamp()) * 1000000, expires, state.debt, state.memory,
      name, lane, state.times, state.starts)
    ON CONFLICT DO NOTHING;
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.counted_runs(names text[], of_lane text) RETURNS bigint[]
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  IF of_lane IS NULL THEN
    RETURN ARRAY(SELECT unnest(runs.ids) FROM unnest(names) own (kind), runs_of_kind(own.kind, 0) runs);
  END IF;

  -- The indexes by lane have no ranges, and so would read each run that an old snapshot keeps.
  RETURN ARRAY(
    SELECT run.id
    FROM complete_mark() known, runs_within(known) run
    WHERE run.lane = of_lane AND (of_lane ^@ '/' OR run.kind = ANY (names)));
END
$$;

CREATE FUNCTION frozen_schema.current_job(job bigint) RETURNS bigint
    LANGUAGE plpgsql STABLE STRICT
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
  first bigint;
  later bigint := job;
BEGIN
  -- Further rounds are only for a chain that the upgrade from schema 42 has not entered in
  -- `chain_link`.
  LOOP
    first := first_job(later);
    -- BETWEEN, unlike =, keeps `first_id` in the order, and so selects `chain_link_order`.
    job := coalesce(
      (SELECT member.job_id
       FROM chain_link member, generate_series(1, (SELECT 1)) in_order
       WHERE member.first_id BETWEEN first AND first
       ORDER BY member.first_id DESC, member.job_id DESC
       LIMIT 1),
      later);
    later := noted_successor(job);
    EXIT WHEN (later > job) IS NOT TRUE;
  END LOOP;
  RETURN job;
END
$$;

CREATE FUNCTION frozen_schema.current_mark(OUT known frozen_schema.mark) RETURNS frozen_schema.mark
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
  late jsonb;
BEGIN
  SELECT * INTO known FROM stored_mark();
  IF NOT FOUND THEN
    known.kinds := '{}';
    known.times := '{(,)}';
    known.xids  := '{(,)}';
    known.older := '{}';
    RETURN;
  END IF;

  FOR nth IN 1 .. cardinality(known.open_xids) LOOP
    CONTINUE WHEN NOT txid_visible_in_snapshot(known.open_xids[nth], txid_current_snapshot());
    known.times := known.times + multirange(known.open_times[nth]);
    known.xids  := known.xids + multirange(
      numrange(known.open_xids[nth], known.open_xids[nth], '[]'));
  END LOOP;

  -- The clock was set back, so keys that are on time now may lie anywhere behind the mark. It is
  -- incomplete until a worker has noticed that.
  IF known.at > clock_timestamp() THEN
    known.times      := known.times + multirange(numrange(key_of(now() - interval '1 s', 0), NULL));
    known.pages_left := coalesce(known.pages_left, 0);
  END IF;

  SELECT jsonb_object_agg(
    noted.part, (noted.keys + coalesce(known.older ->> noted.part, '{}')::nummultirange)::text)
  INTO late
  FROM (
    SELECT own.part, range_agg(own.keys) AS keys
    FROM (SELECT unnest(known.xids)) writers (xids)
    CROSS JOIN LATERAL (
      SELECT own.part, own.keys
      FROM late_key own
      WHERE own.xid BETWEEN coalesce(lower(writers.xids)::bigint, 0)
          AND coalesce(upper(writers.xids)::bigint, 9223372036854775807)
        -- Most due times are still to come.
        AND NOT own.keys <@ known.times
      OFFSET 0) own
    GROUP BY own.part) noted;
  IF late IS NOT NULL THEN
    known.older := known.older || late;
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.current_names_of(any_names text[]) RETURNS text[]
    LANGUAGE plpgsql
    AS $$
DECLARE
  one_name    text;
  declared    text[];
  seen        text[] := '{}';
  found_names text[] := '{}';
BEGIN
  FOREACH one_name IN ARRAY any_names LOOP
    -- declared_names is costly, and returns the same for each name of a kind.
    CONTINUE WHEN one_name = ANY (seen);
    declared := declared_names(one_name);
    CONTINUE WHEN declared IS NULL;
    seen := seen || declared;
    found_names := found_names || declared[1];
  END LOOP;

  RETURN ARRAY(SELECT unnest(found_names) ORDER BY 1);
END
$$;

CREATE FUNCTION frozen_schema.current_run(job bigint) RETURNS integer
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  RETURN (
    SELECT own.run_count
    FROM live own
    WHERE own.id = job
      AND own.state + 0 = 2);
END
$$;

CREATE FUNCTION frozen_schema.current_trace() RETURNS text
    LANGUAGE sql STABLE PARALLEL SAFE
    RETURN CASE WHEN (((octet_length(current_setting('venturi.trace'::text, true)) >= 1) AND (octet_length(current_setting('venturi.trace'::text, true)) <= 512)) AND ((current_setting('venturi.trace'::text, true) COLLATE "C") !~ '[\u0001-\u001f\u007f-\u009f]'::text)) THEN current_setting('venturi.trace'::text, true) ELSE NULL::text END;

CREATE FUNCTION frozen_schema.deadline_of_task(task frozen_schema.new_task, due timestamp with time zone) RETURNS timestamp with time zone
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  -- Without its own deadline, a task from SQL would expire with the age of that job.
  RETURN seconds_after(due, coalesce(task.start_within, kind_expires(task.kind)));
END
$$;

CREATE FUNCTION frozen_schema.deaths_in_lane(kind text, lane text, OUT last timestamp with time zone, OUT resumed timestamp with time zone) RETURNS record
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  last    := last_death(names_of(kind), lane);
  resumed := resumed_at(names_of(kind), lane);
END
$$;

CREATE FUNCTION frozen_schema.debounced_due(job bigint, keeps boolean, quiet double precision, at_most double precision, at timestamp with time zone) RETURNS timestamp with time zone
    LANGUAGE plpgsql STABLE
    AS $$
#variable_conflict use_variable
DECLARE
  century CONSTANT double precision := 3153600000;
  pending record;
  first   timestamptz;
BEGIN
  SELECT own.created_at, own.visible_at, own.run_count INTO pending
  FROM live own
  WHERE own.id = job;

  IF pending.run_count = 0 THEN
    first := pending.created_at;
  ELSIF pending.run_count > 0 THEN
    -- The first call that was merged into the job after its last run.
    SELECT entry.at INTO first
    FROM journal entry
    WHERE entry.job_id = job
      AND entry.event = 10
      AND entry.id > coalesce(
        (SELECT run.id
         FROM journal run
         WHERE run.job_id = job AND run.claimed_by IS NOT NULL
         ORDER BY run.run_no DESC
         LIMIT 1),
        0)
    ORDER BY entry.id
    LIMIT 1;
  END IF;

  RETURN greatest(
    least(
      at + make_interval(secs => least(quiet, century)),
      coalesce(first, at) + make_interval(secs => least(at_most, century))),
    CASE WHEN keeps OR pending.visible_at <= at THEN pending.visible_at ELSE at END);
END
$$;

CREATE FUNCTION frozen_schema.debt_of(state frozen_schema.recent_starts, rate frozen_schema.rate, since timestamp with time zone, at timestamp with time zone) RETURNS double precision
    LANGUAGE sql STABLE
    AS $$
  SELECT greatest(
    -- The debt of the last start, less the tokens gained since then. The stored debt is capped at
    -- the burst, which may have been larger then.
    coalesce(
      least(state.debt, rate.burst)
        - date_part('epoch', at - state.times[1]) * rate.starts / rate.period,
      0),
    -- Its lower bound. The tokens are at most the burst, or if that is more, one token and those
    -- gained during the wait.
    least(
      0,
      rate.burst - 1
        - date_part('epoch', at - least(at, greatest(since, at - interval '0.1 s')))
          * rate.starts / rate.period))
$$;

CREATE FUNCTION frozen_schema.declared_names(kind text) RETURNS text[]
    LANGUAGE plpgsql
    AS $$
#variable_conflict use_variable
BEGIN
  RETURN (
    -- `nth` is the position of a name in a declaration. It is 0 in the row that starts the search.
    WITH RECURSIVE reached (name, nth) AS (
      SELECT kind COLLATE "C", 0::bigint
      UNION
      SELECT other.name, other.nth
      FROM reached known
      CROSS JOIN LATERAL (
        SELECT declared.names, array_agg(declared.worker) AS workers
        FROM declaration declared
        WHERE declared.kind = known.name
        GROUP BY declared.names) declared
      CROSS JOIN unnest(declared.names) WITH ORDINALITY other (name, nth)
      -- Workers with the same code declare the same names, and it is enough that one of them runs.
      WHERE EXISTS (
        SELECT
        FROM unnest(declared.workers) declarer (name)
        WHERE EXISTS (
          SELECT FROM worker listed WHERE listed.name = declarer.name OFFSET 0)
        OFFSET 0))
    -- The highest position counts, so a name that any worker has as a former one comes later.
    SELECT array_agg(ranked.name ORDER BY ranked.nth, ranked.name)
    FROM (
      SELECT known.name, max(known.nth) AS nth
      FROM reached known
      WHERE known.nth > 0
      GROUP BY known.name) ranked);
END
$$;

CREATE FUNCTION frozen_schema.demand(kinds text[] DEFAULT NULL::text[], up_to integer DEFAULT 1000, ahead double precision DEFAULT 60) RETURNS integer
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
DECLARE
  -- A hundred years, as for a job.
  longest_delay CONSTANT double precision := 3153600000;
  horizon       timestamptz;
BEGIN
  up_to := coalesce(up_to, 1000);
  ahead := coalesce(ahead, 60);
  IF up_to < 1 THEN
    RAISE EXCEPTION 'venturi: up_to is %, but it has to be at least 1', up_to USING ERRCODE = '22023';
  ELSIF ahead < 0 OR ahead = 'NaN' THEN
    RAISE EXCEPTION 'venturi: ahead is %, but it has to be at least 0 seconds', ahead USING ERRCODE = '22023';
  END IF;
  horizon := statement_timestamp() + make_interval(secs => least(ahead, longest_delay));
  IF to_regproc('demand_from_coordinator') IS NOT NULL THEN
    -- citus/passing_on.sql makes it, because on Citus the tables are on another server.
    RETURN demand_from_coordinator(kinds, up_to, horizon);
  END IF;
  RETURN estimate_demand(kinds, up_to, horizon);
END
$$;

CREATE FUNCTION frozen_schema.derive_names(kinds text[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
  joined text[];
  parts  boolean;
BEGIN
  -- Mark the joined names of which some are withdrawn. Remove the mark if none is any longer.
  FOR joined IN
    SELECT DISTINCT names_of(declared.kind)
    FROM unnest(kinds) given (kind), unnest(declared_names(given.kind)) declared (kind)
    ORDER BY 1
  LOOP
    CONTINUE WHEN cardinality(joined) = 1;
    parts := kept_names(joined) <> joined;
    CONTINUE WHEN NOT EXISTS (
      SELECT FROM kind_state state WHERE state.kind = ANY (joined) AND state.is_parting <> parts);
    PERFORM lock_names(joined);
    UPDATE kind_state state SET is_parting = parts WHERE state.kind = ANY (joined);
  END LOOP;

  -- Join the names that belong together.
  PERFORM join_names(wanted.names)
  FROM unnest(kinds) given (kind), wanted_names(given.kind) wanted (names)
  WHERE cardinality(wanted.names) > 1;

  -- Remember which name declares each former name. wanted_names and kept_names need that when the
  -- declaration has gone.
  UPDATE kind_state state
  SET declared_by = declarer.name
  FROM unnest(kinds) given (kind),
    unnest(declared_names(given.kind)) declared (kind),
    LATERAL (
      SELECT min(own.names[1])
      FROM declaration own
      WHERE own.kind = declared.kind AND own.names[1] <> own.kind) declarer (name)
  WHERE state.kind = ANY (ARRAY[declared.kind])  -- unlike `=`, this can only be a lookup by key
    AND coalesce(state.declared_by, '') <> declarer.name;
END
$$;

CREATE FUNCTION frozen_schema.digest_of_key(kind text, dedup_key text) RETURNS bytea
    LANGUAGE sql STABLE
    AS $$
  SELECT substr(sha256(convert_to(kind || chr(10) || dedup_key, getdatabaseencoding())), 1, 16)
$$;

CREATE FUNCTION frozen_schema.done_with_children(job bigint, done bigint, total bigint) RETURNS bigint
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
  children CONSTANT bigint := (SELECT sum(id_range.children) FROM child_ranges(job) id_range);
  rest     CONSTANT numeric := CASE WHEN total > 0 THEN greatest(total - done, 0) ELSE children END;
BEGIN
  IF coalesce(children, 0) = 0 THEN
    RETURN done;
  END IF;
  RETURN least(
    coalesce(done, 0) + div(rest * (children - incomplete_children(job, children)), children),
    9223372036854775807);  -- the largest bigint
END
$$;

CREATE FUNCTION frozen_schema.drop_run_list(of_kind text) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
  -- The list's key is the complement of the empty lane's key, because sweeps (changes.sql) lock
  -- that lane itself. An assignment costs much less than PERFORM.
  ignored CONSTANT text := pg_advisory_xact_lock_shared(~lane_key(of_kind, lane => ''));
  listed  CONSTANT tid := (
    SELECT list.tid FROM run_list_of(of_kind) list WHERE list.job_ids IS NOT NULL);
BEGIN
  IF listed IS NOT NULL THEN
    UPDATE run_list list
    SET job_ids = NULL, job_tids = NULL
    WHERE list.ctid = listed;
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.due_beside_crowd(known frozen_schema.mark, kind text, after_at timestamp with time zone, after_id bigint, most integer) RETURNS SETOF bigint
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
#variable_conflict use_variable
DECLARE
  times CONSTANT tstzmultirange := (
    SELECT range_agg(tstzrange(span.first_at, span.last_at, '[]'))
      * tstzmultirange(tstzrange(after_at, now(), '[]'))
    FROM time_ranges(known, 'scheduled', kind) span);
BEGIN
  RETURN QUERY
  SELECT job.id
  FROM (
    SELECT found.*, count(*) OVER (PARTITION BY found.priority) AS groups
    FROM (
      SELECT DISTINCT level.priority, own.due_at, own.lane_hash
      FROM generate_series(0, 2) level (priority),
        (VALUES
          -- The latest groups, because most of the other jobs become due after the crowd.
          (now(), 9223372036854775807),
          -- A crowd may have more lanes than a scan reads, so each scan begins at another one.
          (after_at, hashtextextended(now()::text, 0))) start (at, lane_hash),
        due_groups_before(kind, level.priority, times, start.at, start.lane_hash, most) own) found
    ) due
  CROSS JOIN LATERAL (
    SELECT job.id
    FROM live job
    WHERE job.state - 1 = 0
      AND job.kind = kind
      AND job.priority = due.priority
      AND job.visible_at = due.due_at
      AND hashtextextended(coalesce(job.lane, ''), 0) = due.lane_hash
      AND job.id + 0
        > CASE WHEN due.due_at = after_at THEN after_id ELSE -9223372036854775808 END
    ORDER BY job.id + 0
    LIMIT greatest(most / due.groups, 1)) job;
END
$$;

CREATE FUNCTION frozen_schema.due_groups_before(kind text, priority integer, times tstzmultirange, before_at timestamp with time zone, before_hash bigint, most integer) RETURNS TABLE(due_at timestamp with time zone, lane_hash bigint)
    LANGUAGE plpgsql STABLE
    AS $$
#variable_conflict use_variable
DECLARE
  last_hash CONSTANT bigint := 9223372036854775807;
  span      tstzrange;
BEGIN
  FOR span IN
    SELECT unnest(times * tstzmultirange(tstzrange(NULL, before_at, '(]'))) ORDER BY 1 DESC
  LOOP
    due_at    := upper(span);
    lane_hash := CASE WHEN due_at = before_at THEN before_hash ELSE last_hash END;
    WHILE most > 0 LOOP
      SELECT job.visible_at, hashtextextended(coalesce(job.lane, ''), 0)
      INTO due_at, lane_hash
      FROM live job
      WHERE job.state - 1 = 0
        AND job.kind = kind
        AND job.priority = priority
        AND job.visible_at >= lower(span)
        AND (job.visible_at, hashtextextended(coalesce(job.lane, ''), 0)) < (due_at, lane_hash)
      ORDER BY 1 DESC, 2 DESC
      LIMIT 1;
      EXIT WHEN NOT FOUND;
      RETURN NEXT;
      most := most - 1;
    END LOOP;
  END LOOP;
END
$$;

CREATE FUNCTION frozen_schema.due_lanes(of_kind text, most integer) RETURNS TABLE(lane text, since timestamp with time zone)
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  known  CONSTANT mark := current_mark();
  listed CONSTANT bigint[] := jobs_in_waiting_lanes(ARRAY[of_kind], most, each_most => 1);
BEGIN
  RETURN QUERY
  SELECT due.lane COLLATE "default", min(due.since)
  FROM (
    -- Ready jobs without a lane.
    SELECT '' COLLATE "C", job.visible_at
    FROM unnest('{0,1,2}'::smallint[]) level (priority),
      first_without_lane(known, of_kind, level.priority, most) job
    UNION ALL
    -- The first ready job of each lane and priority: either those that are listed,
    SELECT job.lane, job.visible_at
    FROM live job
    WHERE job.id = ANY (listed)
    UNION ALL
    -- or those that the index has.
    SELECT waiting.lane COLLATE "C", job.visible_at
    FROM (SELECT waiting.lane FROM lanes_with_ready_jobs(of_kind) waiting LIMIT most) waiting,
      unnest('{0,1,2}'::smallint[]) level (priority)
    CROSS JOIN LATERAL (
      SELECT job.visible_at
      FROM live job
      WHERE job.state = -1
        AND job.kind = of_kind AND job.priority = level.priority AND job.lane = waiting.lane
      ORDER BY job.created_at
      LIMIT 1) job
    WHERE listed IS NULL
    UNION ALL
    -- Jobs that are due, but that no worker has made ready yet.
    (SELECT coalesce(job.lane, ''), job.visible_at
     FROM overdue_jobs(known, of_kind) job
     LIMIT most)) due (lane, since)
  GROUP BY due.lane;
END
$$;

CREATE FUNCTION frozen_schema.due_time(task frozen_schema.new_task, at timestamp with time zone, job bigint, keeps boolean) RETURNS timestamp with time zone
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  IF task.debounce_at_most IS NOT NULL THEN
    RETURN debounced_due(job, keeps, task.delay, task.debounce_at_most, at);
  ELSIF task.due_at IS NULL THEN
    RETURN seconds_after(at, coalesce(task.delay, 0));
  END IF;
  RETURN least(greatest(task.due_at, at), to_timestamp(253402300799));
END
$$;

CREATE FUNCTION frozen_schema.due_turns(of_kind text, of_priority smallint, first timestamp with time zone, last timestamp with time zone) RETURNS TABLE(tid tid, mover xid, lane text, due timestamp with time zone, since timestamp with time zone, checked_at timestamp with time zone, running_since timestamp with time zone, misses smallint, first_id bigint)
    LANGUAGE sql STABLE
    AS $$
  SELECT own.*
  FROM (SELECT unnest(times_to_read('turn', first, of_kind, of_priority))) span (times)
  CROSS JOIN LATERAL (
    SELECT own.ctid, own.xmax, own.lane, own.due, own.since, own.checked_at, own.running_since,
      own.misses, own.job_ids[1]
    FROM turn own, generate_series(1, (SELECT 1)) in_order
    WHERE own.kind = of_kind
      AND own.priority = of_priority
      AND own.due BETWEEN lower(span.times) AND least(upper(span.times), last)
    ORDER BY own.due
    LIMIT (SELECT NULL::int)) own
$$;

CREATE FUNCTION frozen_schema.earlier_run(job bigint, names text[], of_key text) RETURNS bigint
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  RETURN (
    SELECT other.id
    FROM jobs_with_key(names, of_key) other
    WHERE CASE
      WHEN other.id >= job THEN false
      WHEN other.state = 2
        OR other.visible_at <= clock_timestamp() AND is_wanted(other.id, other.run_count)
        THEN is_replaceable(other.id, other.kind, of_key, other.lane, other.run_count)
    END
    LIMIT 1);
END
$$;

CREATE FUNCTION frozen_schema.earlier_step(job bigint, name text, is_signal boolean, OUT answer smallint, OUT result json) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  earlier CONSTANT bigint := entry_of_step(job, name, is_signal);
BEGIN
  SELECT entry.attachment INTO result
  FROM journal entry
  WHERE entry.job_id = job AND entry.id = earlier;
  answer := CASE WHEN FOUND THEN 1 ELSE 3 END;
END
$$;

CREATE FUNCTION frozen_schema.end_of_erasure_step(first bigint, below bigint, with_history boolean, look integer) RETURNS bigint
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
#variable_conflict use_variable
DECLARE
  lowest CONSTANT bigint := greatest(first, 1);
  top    CONSTANT bigint := least(below, next_id('job_id'));
  width  numeric := 10 * greatest(look, 1)::numeric;
  before bigint;
  low    bigint;
  bound  bigint;
BEGIN
  LOOP
    before := job_entries_read();
    low    := greatest(lowest, top - width);
    -- Each table is read only as far as those before it allow.
    IF with_history THEN
      bound := (
        SELECT job.id
        FROM finished job
        WHERE job.id >= low AND job.id < below
        ORDER BY job.id DESC
        OFFSET look LIMIT 1);
      bound := greatest(bound, (
        SELECT call.job_id
        FROM once call
        WHERE call.job_id >= greatest(bound, low) AND call.job_id < below
        ORDER BY call.job_id DESC
        OFFSET look LIMIT 1));
      bound := greatest(bound, (
        SELECT written.job_id
        FROM output written
        WHERE written.job_id >= greatest(bound, low) AND written.job_id < below
        ORDER BY written.job_id DESC
        OFFSET look LIMIT 1));
    END IF;
    bound := greatest(bound, (
      SELECT job.id
      FROM live job
      WHERE job.id >= greatest(bound, low) AND job.id < below
      ORDER BY job.id DESC
      OFFSET look LIMIT 1));

    -- Living rows explain only twice `look` of the entries.
    EXIT WHEN bound IS NOT NULL OR low = lowest
      OR job_entries_read() - before > 4::bigint * look + 100;
    width := 4 * width;
  END LOOP;
  RETURN coalesce(bound, low);
END
$$;

CREATE FUNCTION frozen_schema.enqueue(kind text, payload json DEFAULT 'null'::json, priority integer DEFAULT 1, delay double precision DEFAULT 0, dedup_key text DEFAULT NULL::text, on_duplicate text DEFAULT 'auto'::text, due_at timestamp with time zone DEFAULT NULL::timestamp with time zone, notify boolean DEFAULT true, start_within double precision DEFAULT NULL::double precision, once_key text DEFAULT NULL::text, once_for double precision DEFAULT NULL::double precision, lane text DEFAULT NULL::text, debounce double precision DEFAULT NULL::double precision, debounce_at_most double precision DEFAULT NULL::double precision, until_ended boolean DEFAULT false) RETURNS bigint
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  PERFORM check_new_job(payload, lane);
  IF on_duplicate IS NULL OR on_duplicate IN ('with', 'occurrence') THEN
    RAISE EXCEPTION 'venturi: on_duplicate is %, not auto, keep, replace, independent or coalesce',
      coalesce(quote_literal(left(on_duplicate, 200)), 'NULL')
      USING ERRCODE = '22023';
  END IF;

  -- Without a key there is nothing to keep or replace, and 'auto' checks that none is needed.
  IF dedup_key IS NULL AND on_duplicate IN ('keep', 'replace') THEN
    on_duplicate := 'auto';
  END IF;

  IF num_nonnulls(debounce, debounce_at_most) > 0 OR until_ended THEN
    IF until_ended AND once_key IS NULL THEN
      RAISE EXCEPTION 'venturi: until_ended needs a once_key' USING ERRCODE = '22023';
    ELSIF num_nonnulls(debounce, debounce_at_most) = 1 THEN
      RAISE EXCEPTION 'venturi: debounce needs debounce_at_most, and the other way round'
        USING ERRCODE = '22023';
    ELSIF debounce IS NOT NULL AND dedup_key IS NULL THEN
      RAISE EXCEPTION 'venturi: debounce needs a dedup_key, which says what belongs together'
        USING ERRCODE = '22023';
    ELSIF debounce IS NOT NULL AND (delay <> 0 OR due_at IS NOT NULL) THEN
      RAISE EXCEPTION 'venturi: debounce sets the due time, so leave out delay and due_at'
        USING ERRCODE = '22023';
    ELSIF debounce NOT BETWEEN 0 AND debounce_at_most OR debounce_at_most = 'NaN' THEN
      RAISE EXCEPTION
        'venturi: debounce is % seconds, but it has to lie between 0 and debounce_at_most, '
        'which is %', debounce, debounce_at_most
        USING ERRCODE = '22023';
    END IF;
    delay    := coalesce(debounce, delay);
    once_for := coalesce(once_for, CASE WHEN until_ended THEN 0 END);
  END IF;

  IF to_regproc('enqueue_from_coordinator') IS NOT NULL THEN
    -- citus/passing_on.sql makes it, because on Citus the tables are on another server.
    RETURN enqueue_from_coordinator(
      kind, payload, priority, delay, dedup_key, on_duplicate, due_at, notify, start_within,
      once_key, once_for, lane, debounce_at_most, until_ended);
  END IF;

  RETURN (
    SELECT stored.id
    FROM store_keyed(
      kind, payload, priority, delay, due_at, dedup_key,
      decision         => on_duplicate,
      expected         => '*',  -- any candidate, or none
      carry            => NULL,
      skip             => NULL,
      wait             => true,
      notify           => coalesce(notify, true),
      trace            => NULL,
      start_within     => start_within,
      once_key         => once_key,
      once_for         => once_for,
      created_at       => NULL,
      lane             => lane,
      debounce_at_most => debounce_at_most,
      until_ended      => until_ended) stored);
END
$$;

CREATE FUNCTION frozen_schema.enqueue_keyed(kind text, payload json, priority integer, delay double precision, due_at timestamp with time zone, dedup_key text, decision text, expected text, carry json, skip bigint[], wait boolean, notify boolean, trace text DEFAULT frozen_schema.current_trace(), start_within double precision DEFAULT NULL::double precision, once_key text DEFAULT NULL::text, once_for double precision DEFAULT NULL::double precision, created_at timestamp with time zone DEFAULT NULL::timestamp with time zone, lane text DEFAULT NULL::text, debounce_at_most double precision DEFAULT NULL::double precision, until_ended boolean DEFAULT false, OUT answer text, OUT id bigint, OUT version text, OUT due_in double precision, OUT wakes boolean, OUT found_payload json, OUT found_carry json, OUT found_priority integer, OUT found_created_at timestamp with time zone, OUT found_visible_at timestamp with time zone, OUT found_run_count integer, OUT found_failure_count integer) RETURNS record
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  SELECT stored.*
  INTO answer, id, version, due_in, wakes, found_payload, found_carry, found_priority,
    found_created_at, found_visible_at, found_run_count, found_failure_count
  FROM store_keyed(
    kind, payload, priority, delay, due_at, dedup_key, decision, expected, carry, skip, wait,
    notify, coalesce(trace, ''), start_within, once_key, once_for, created_at, lane,
    debounce_at_most, until_ended) stored;
END
$$;

CREATE FUNCTION frozen_schema.enter_lane(job frozen_schema.named_job, starting frozen_schema.named_job[], is_tidy boolean, INOUT lacks_lanes boolean, OUT left_as integer, OUT rate frozen_schema.rate) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
  -- Even without an old snapshot, an index returns the entries of the last few jobs.
  most_ended CONSTANT int := 5;
  entries    CONSTANT bigint := lane_entries_read();
  other      named_job;
  beside     bigint[] := '{}';
  checked    record;
BEGIN
  IF NOT lock_lane(job.kind, NULL, job.lane) THEN
    -- The lock usually ends with the next commit. If it lasts, a search knows how to back off.
    left_as := CASE
      WHEN job.visible_at BETWEEN now() - interval '0.1 s' AND now() THEN 4
      ELSE 2
    END;
    RETURN;
  END IF;
  FOREACH other IN ARRAY coalesce(starting, '{}') LOOP
    IF other.lane = job.lane AND (other.kind = job.kind OR job.lane ^@ '/') THEN
      beside := beside || other.id;
    END IF;
  END LOOP;
  checked     := check_lane(job, beside, is_tidy, clock_timestamp(), lacks_lanes);
  lacks_lanes := checked.lacks_lanes;
  left_as     := checked.left_as;
  rate        := checked.rate;
  IF left_as IS NULL AND lane_entries_read() - entries > checked.rows_read + most_ended THEN
    PERFORM store_bound(job, checked.running_since, checked.rules_hash);
  END IF;
  IF (checked.known).at > clock_timestamp() THEN
    PERFORM replace_future_mark(checked.known);
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.entries_between(keys numrange) RETURNS TABLE(first_at timestamp with time zone, first_id bigint, last_at timestamp with time zone, last_id bigint)
    LANGUAGE sql STABLE
    AS $$
  SELECT
    CASE
      WHEN lower(keys) >= 9e15 THEN timestamptz '2200-01-01Z'
      WHEN lower(keys) >= 1 THEN timestamptz 'epoch' + trunc(lower(keys))::bigint * interval '1 us'
      ELSE '-infinity'
    END,
    coalesce(nullif((lower(keys) % 1 * 1e19)::bigint, 0), -9223372036854775808),
    CASE
      WHEN upper(keys) < 1 THEN timestamptz 'epoch'
      WHEN upper(keys) < 9e15 THEN timestamptz 'epoch' + trunc(upper(keys))::bigint * interval '1 us'
      ELSE 'infinity'
    END,
    CASE
      WHEN upper(keys) >= 1 AND upper(keys) < 9e15
      THEN least(upper(keys) % 1 * 1e19, 9223372036854775807)::bigint
      ELSE 9223372036854775807
    END
$$;

CREATE FUNCTION frozen_schema.entry_added() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $_$
BEGIN
  IF TG_TABLE_SCHEMA <> (current_schemas(false))[2] THEN
    PERFORM refuse_foreign_table();
  END IF;

  IF is_restored(NEW.at) THEN
    RETURN NEW;

  ELSIF NEW.event = 7 THEN
    IF NEW.waits @? '$[*].until' THEN
      -- The pause may have taken long to reach the server, and that must not move a known end of a
      -- wait. So `until` becomes the seconds from this entry, at most a hundred years.
      NEW.waits := (
        SELECT jsonb_agg(
          CASE
            WHEN listed.wait ? 'until' THEN listed.wait - 'until' || jsonb_build_object(
              'seconds',
              least((listed.wait ->> 'until')::numeric - extract(epoch FROM NEW.at), 3153600000))
            ELSE listed.wait
          END
          ORDER BY listed.nth)
        FROM jsonb_array_elements(NEW.waits) WITH ORDINALITY listed (wait, nth));
    END IF;
    IF NEW.waits @> '[{"for": "signal"}]' OR NEW.waits @> '[{"for": "children"}]' THEN
      PERFORM note_wake(NEW.job_id);
    END IF;

  ELSIF NEW.event = 15 THEN
    -- A cancelled job gets no children. A cancel that comes later finds the job locked, or sees the
    -- children.
    IF (SELECT job.cancel_requested_at FROM live job WHERE job.id = NEW.job_id FOR SHARE)
      IS NOT NULL
    THEN
      RETURN NULL;
    END IF;

  ELSIF NEW.attachment IS NOT NULL THEN
    -- A signal. If it is late, the timeout of the wait is stored instead, although no worker has
    -- noticed that timeout yet. A pushed signal stays for the next wait.
    IF NEW.part_of IS NULL
      AND (SELECT min(wait.timeout) FROM signal_waits(NEW.job_id, NEW.note) wait) < NEW.at
    THEN
      NEW.attachment := NULL;
    END IF;
    PERFORM note_wake(NEW.job_id);

  ELSIF NEW.part_of IS NOT NULL THEN
    -- A wait closes its series. From now on, senders reach the next job with the key.
    PERFORM remember_signal_ids(NEW.job_id, series => NEW.part_of, binds_next_job => true);
  END IF;
  RETURN NEW;
END
$_$;

CREATE FUNCTION frozen_schema.entry_of_step(job bigint, name text, is_signal boolean, OUT id bigint) RETURNS bigint
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  -- BETWEEN, unlike =, keeps `note` in the order, and so selects the index `journal_step`.
  SELECT entry.id INTO id
  FROM journal entry, generate_series(1, (SELECT 1)) in_order
  WHERE entry.job_id = job
    AND entry.note BETWEEN name AND name
    AND entry.event > 12
    AND (entry.event = 14) = is_signal
  ORDER BY entry.note
  LIMIT 1;
END
$$;

CREATE FUNCTION frozen_schema.estimate_demand(kinds text[], up_to integer, horizon timestamp with time zone) RETURNS integer
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
  runnable  CONSTANT int := runnable_jobs(kinds, up_to, statement_timestamp());
  all_names CONSTANT text[] := CASE WHEN kinds IS NOT NULL THEN ARRAY(SELECT unnest(names_of(k.kind)) FROM unnest(kinds) k (kind)) END;
BEGIN
  IF runnable > 0 THEN
    RETURN runnable;
  END IF;
  RETURN (needs_a_worker(all_names, horizon) OR runnable_jobs(kinds, 1, horizon) > 0)::int;
END
$$;

CREATE FUNCTION frozen_schema.expire_workers(after_outage boolean) RETURNS double precision
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
  grace   CONSTANT interval := '45 seconds';
  expired CONSTANT text[] := ARRAY(
    SELECT member.name
    FROM listed_workers() member
    WHERE member.expires_at <= now()
    ORDER BY member.name);
  -- This is seldom true, so most workers start and stop without compiling the functions for it.
  has_doubts_or_names CONSTANT boolean := EXISTS (
    SELECT
    FROM listed_workers() caller, unnest(caller.kinds) served (kind)
    -- The caller's statement has just written its row, and now() is the same in a transaction.
    WHERE caller.seen_at = now()
      AND (EXISTS (
          SELECT FROM policy stored
          WHERE stored.kind = served.kind AND stored.is_in_doubt OFFSET 0)
        OR EXISTS (
          SELECT FROM kind_state own
          WHERE own.kind = served.kind AND own.names IS NOT NULL OFFSET 0)));
BEGIN
  IF has_doubts_or_names THEN
    PERFORM confirm_policies();
  END IF;

  IF expired <> '{}' THEN
    UPDATE worker silent
    SET remove_at = now() + grace
    WHERE silent.name = ANY (ARRAY(
      SELECT member.name
      FROM worker member
      WHERE member.name = ANY (expired) AND member.expires_at <= now()
        -- A worker that has stopped has -infinity there, and needs no grace.
        AND (member.remove_at IS NULL OR after_outage AND isfinite(member.remove_at))
      FOR UPDATE SKIP LOCKED));
    PERFORM remove_workers();
  END IF;

  IF has_doubts_or_names THEN
    IF continue_moves(kinds_of_caller()) THEN
      RETURN 0;
    END IF;
  END IF;

  IF expired = '{}' THEN
    RETURN NULL;
  END IF;
  RETURN (
    SELECT min(extract(epoch FROM greatest(member.remove_at, now()) - now()))
    FROM worker member
    WHERE member.name = ANY (expired));
END
$$;

CREATE FUNCTION frozen_schema.family_in_lane(job bigint, of_lane text, kinds text[], OUT belongs boolean, OUT needed_by bigint) RETURNS record
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    AS $$
DECLARE
  seen       bigint[] := '{}';
  -- The walk has already passed the nearest job outside the lane.
  is_outside boolean := false;
  member     record;
BEGIN
  belongs := false;

  -- `job` moves upwards, and is NULL at the top. Parents that were written by hand may form a
  -- cycle, so the walk also ends at a job that it has seen.
  WHILE job <> ALL (seen) LOOP
    seen := seen || job;

    SELECT own.kind, own.lane, own.origins, own.parent, own.follows, false AS has_completed
    INTO member
    FROM live own
    WHERE own.id = job;
    IF NOT FOUND THEN
      SELECT own.kind, own.lane, own.origins, own.parent, own.follows,
        own.status = 3 AS has_completed
      INTO member
      FROM finished own
      WHERE own.id = job;
    END IF;
    EXIT WHEN NOT FOUND;

    IF member.lane = of_lane AND (kinds IS NULL OR member.kind = ANY (kinds))
      -- `= ANY` is a cheap first check, which does not tell kinds from lanes.
      OR of_lane = ANY (member.origins) AND has_origin(member.origins, of_lane, kinds)
    THEN
      -- All jobs below this one belong to the lane, even those that seemed to be outside.
      belongs    := true;
      is_outside := false;
      needed_by  := NULL;
      job        := member.parent;
    ELSE
      IF NOT is_outside AND NOT member.has_completed THEN
        needed_by := job;
      END IF;
      is_outside := true;
      job        := CASE
        WHEN member.parent IS NOT NULL THEN member.parent
        -- It has neither origins nor a lane to go by, so ask the job that it follows, if any.
        WHEN member.origins IS NULL AND coalesce(member.lane, '') = ''
          THEN coalesce(member.follows, followed_job(job))
      END;
    END IF;
  END LOOP;
END
$$;

CREATE FUNCTION frozen_schema.few_unfinished_jobs(with_pending boolean) RETURNS bigint[]
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
  most  CONSTANT int := 20000;
  known CONSTANT mark := mark_for_counts();
  ids   bigint[];
BEGIN
  -- A list must miss no job, because cancels and retries of many jobs go through it.
  IF known.pages_left IS NOT NULL OR NOT keeps_many_dead_rows(known) THEN
    RETURN NULL;
  END IF;

  ids := ARRAY(
    SELECT run.id FROM scan_running(known) run
    UNION ALL
    SELECT job.id
    FROM unnest(CASE WHEN with_pending THEN kinds_to_count(known, most => NULL) END) own (kind)
    CROSS JOIN LATERAL (
      SELECT job.id FROM scan_ready(known, own.kind, most) job
      UNION ALL
      SELECT job.id FROM scan_ready_in_lanes(known, own.kind, most) job
      UNION ALL
      SELECT job.id FROM scan_scheduled(known, own.kind, '-infinity', 'infinity') job) job
    LIMIT most);
  RETURN CASE WHEN cardinality(ids) < most THEN ids END;
END
$$;

CREATE FUNCTION frozen_schema.find_candidate(task frozen_schema.new_task, skip bigint[]) RETURNS frozen_schema.merge_candidate
    LANGUAGE plpgsql
    AS $$
DECLARE
  pending merge_candidate;
  nobody  merge_candidate;
  span    tstzrange;
BEGIN
  -- A loop costs less than a join with key_ranges.
  FOREACH span IN ARRAY times_of_key(task.kind, task.dedup_key) LOOP
    SELECT
      CASE
        WHEN job.state < 2
          AND job.id <> ALL (coalesce(skip, '{}'))
          -- A job has only one unique key.
          AND (job.unique_key IS NULL OR task.until_ended IS NOT TRUE)
          AND takes_tasks(job.id, job.run_count)
        THEN job.id
      END,
      -- The version. One transaction never gives two versions of a row the same ctid.
      format('%s.%s.%s.%s', job.id, job.run_count, job.xmin, job.ctid),
      job.state, job.priority, job.lane,
      coalesce(job.payload, (SELECT large.body FROM payload large WHERE large.job_id = job.id)),
      job.payload IS NULL,  -- is_large
      job.carry, job.created_at, job.visible_at, job.start_by, job.run_count, job.failure_count,
      job.deferred_run = job.run_count  -- is_deferred
    INTO pending
    FROM (
      SELECT newest.*, newest.xmin, newest.ctid
      FROM live newest, generate_series(1, (SELECT 1)) in_order
      WHERE newest.kind = task.kind AND newest.dedup_key = task.dedup_key
        AND newest.created_at BETWEEN lower(span) AND upper(span)
      ORDER BY newest.created_at DESC, newest.id DESC
      LIMIT 1) job;
    EXIT WHEN FOUND;
  END LOOP;

  IF pending.id IS NULL THEN
    nobody.state := pending.state;
    RETURN nobody;
  END IF;
  RETURN pending;
END
$$;

CREATE FUNCTION frozen_schema.find_old_lanes(INOUT reached frozen_schema.claim_cursor, queues frozen_schema.claim_queue[], want integer, at timestamp with time zone) RETURNS frozen_schema.claim_cursor
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  oldest record;
BEGIN
  IF coalesce(reached.unpaid, 0) <= 0 THEN
    reached.unpaid    := 0;
    reached.old_ages  := NULL;
    reached.old_turns := NULL;

    FOR oldest IN
      SELECT queue.queue_index, queue.age, best.*
      FROM unnest(queues) queue,
        LATERAL (
          SELECT ahead.since, ahead.due, count(*) OVER () AS turns
          FROM (
            SELECT own.since, own.due
            FROM due_turns(queue.kind, queue.priority, queue.first_turn, at) own
            LIMIT 500 / cardinality(queues)) ahead
          -- Of lanes with the same age, take the last. The age then applies until all are served.
          ORDER BY ahead.since, ahead.due DESC
          LIMIT 1) best
      WHERE queue.age IS NOT NULL
    LOOP
      reached.unpaid := reached.unpaid + oldest.turns;
      IF oldest.since < oldest.age THEN
        reached.old_ages[oldest.queue_index]  := date_part('epoch', oldest.since);
        reached.old_turns[oldest.queue_index] := date_part('epoch', oldest.due);
      END IF;
    END LOOP;
  END IF;

  -- 50 slots pay for the longest search. choose_by_turns corrects this for slots that get no job.
  reached.unpaid := reached.unpaid - 10 * least(want, 50);
END
$$;

CREATE FUNCTION frozen_schema.find_steps(job bigint, names text[], xids bigint[], row_xids bigint[], reads_journal boolean) RETURNS TABLE(name text, is_there boolean, is_open boolean)
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
  here CONSTANT bigint := xid_offset();
BEGIN
  RETURN QUERY
  SELECT step.name,
    CASE
      WHEN step.is_from_other_node
        THEN entry_of_step(job, step.name, is_signal => false) IS NOT NULL
      WHEN step.xid = txid_current_if_assigned() THEN txid_status(step.row_xid) = 'in progress'
      WHEN NOT reads_journal THEN txid_status(step.row_xid) = 'committed'
      ELSE entry_of_step(job, step.name, is_signal => false) IS NOT NULL
    END IS TRUE,
    CASE
      -- The move of the schema to this node has waited for the end of that transaction.
      WHEN step.is_from_other_node THEN false
      -- A snapshot may count its own transaction as ended.
      WHEN step.xid IS DISTINCT FROM txid_current_if_assigned()
        AND txid_visible_in_snapshot(step.xid, txid_current_snapshot()) THEN false
      ELSE txid_status(step.row_xid) IS DISTINCT FROM 'aborted'
    END
  FROM (
    SELECT given.name,
      given.xid - here AS xid,
      given.row_xid - here AS row_xid,
      given.xid >> 48 <> here >> 48 AS is_from_other_node
    FROM unnest(names, xids, row_xids) given (name, xid, row_xid)) step;
END
$$;

CREATE FUNCTION frozen_schema.first_due_later(known frozen_schema.mark, of_kind text, last_due timestamp with time zone, most integer) RETURNS TABLE(id bigint, visible_at timestamp with time zone, claimed_at timestamp with time zone, run_count integer, failure_count integer)
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    AS $$
BEGIN
  RETURN QUERY
  SELECT job.id, job.visible_at, job.claimed_at, job.run_count, job.failure_count
  FROM scan_scheduled(known, of_kind, now() + interval '1 us', last_due) job
  LIMIT most;
END
$$;

CREATE FUNCTION frozen_schema.first_due_now(known frozen_schema.mark, of_kind text, most integer) RETURNS TABLE(id bigint, visible_at timestamp with time zone)
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    AS $$
BEGIN
  RETURN QUERY
  SELECT job.id, job.visible_at FROM scan_ready(known, of_kind, most) job
  UNION ALL
  SELECT job.id, job.visible_at FROM scan_ready_in_lanes(known, of_kind, most) job
  UNION ALL
  (SELECT job.id, job.visible_at
   FROM scan_scheduled(known, of_kind, '-infinity', now()) job
   LIMIT most);
END
$$;

CREATE FUNCTION frozen_schema.first_job(job bigint) RETURNS bigint
    LANGUAGE plpgsql STABLE STRICT
    AS $$
BEGIN
  -- BETWEEN, unlike =, keeps `job_id` in the order, and so selects the primary key.
  RETURN coalesce(
    (SELECT member.first_id
     FROM chain_link member, generate_series(1, (SELECT 1)) in_order
     WHERE member.job_id BETWEEN job AND job
     ORDER BY member.job_id
     LIMIT 1),
    job);
END
$$;

CREATE FUNCTION frozen_schema.first_keys(index text, kind text, priority integer, keys numrange, most integer) RETURNS numeric[]
    LANGUAGE plpgsql STABLE
    AS $$
#variable_conflict use_variable
DECLARE
  first_xid bigint;
  last_xid  bigint;
  span      record;
BEGIN
  IF index IN ('change', 'wake') THEN
    first_xid := coalesce(lower(keys), 0);
    last_xid  := upper(keys);
  ELSE
    SELECT * INTO span FROM entries_between(keys);
  END IF;

  CASE index
  WHEN 'ready' THEN
    RETURN ARRAY(
      SELECT * FROM (
      SELECT key_of(job.created_at, job.id)
      FROM live job
      WHERE job.state = 0 AND job.kind = kind AND job.priority = priority
        AND span.first_at < span.last_at AND (job.created_at, job.id) >= (span.first_at, span.first_id) AND (job.created_at, job.id) <= (span.last_at, span.last_id)
      ORDER BY job.created_at, job.id
      LIMIT most
      ) several_times UNION ALL SELECT * FROM (
      SELECT key_of(job.created_at, job.id)
      FROM live job
      WHERE job.state = 0 AND job.kind = kind AND job.priority = priority
        AND span.first_at >= span.last_at AND job.created_at = span.last_at AND job.id BETWEEN span.first_id AND span.last_id
      ORDER BY job.created_at, job.id
      LIMIT most
      ) one_time);
  WHEN 'scheduled' THEN
    RETURN ARRAY(
      SELECT key_of(job.visible_at, job.id)
      FROM live job
      WHERE job.state = 1 AND job.kind = kind
        AND (job.visible_at, job.id) >= (span.first_at, span.first_id)
        AND (job.visible_at, job.id) <= (span.last_at, span.last_id)
      ORDER BY job.visible_at, job.id
      LIMIT most);
  WHEN 'unreadable' THEN
    RETURN ARRAY(
      SELECT key_of(job.unreadable_at, 0)
      FROM live job
      WHERE job.unreadable_until = job.visible_at AND job.kind = kind
        AND job.unreadable_at BETWEEN span.first_at AND span.last_at
      ORDER BY job.unreadable_at
      LIMIT most);
  WHEN 'running' THEN
    RETURN ARRAY(
      SELECT key_of(run.claimed_at, run.id)
      FROM live run
      WHERE run.state = 2
        AND (coalesce(run.claimed_at, '-infinity'), run.id) >= (span.first_at, span.first_id)
        AND (coalesce(run.claimed_at, '-infinity'), run.id) <= (span.last_at, span.last_id)
      ORDER BY coalesce(run.claimed_at, '-infinity'), run.id
      LIMIT most);
  WHEN 'turn' THEN
    RETURN ARRAY(
      SELECT key_of(own.due, 0)
      FROM turn own, generate_series(1, (SELECT 1)) in_order
      WHERE own.kind = kind AND own.priority = priority
        AND own.due BETWEEN span.first_at AND span.last_at
      ORDER BY own.due
      LIMIT most);
  WHEN 'blocked' THEN
    RETURN ARRAY(
      SELECT key_of(own.checked_at, 0)
      FROM turn own, generate_series(1, (SELECT 1)) in_order
      WHERE own.kind = kind AND own.due IS NULL AND own.since IS NOT NULL
        AND own.checked_at BETWEEN span.first_at AND span.last_at
      ORDER BY own.checked_at
      LIMIT most);
  WHEN 'change' THEN
    RETURN ARRAY(
      SELECT change.xid::numeric
      FROM lane_change change
      WHERE change.kind = kind AND change.priority = priority
        AND change.xid BETWEEN first_xid AND last_xid
      ORDER BY change.xid
      LIMIT most);
  WHEN 'wake' THEN
    RETURN ARRAY(
      SELECT noted.xid::numeric
      FROM wake noted, generate_series(1, (SELECT 1)) in_order
      WHERE noted.xid BETWEEN first_xid AND last_xid
      ORDER BY noted.xid
      LIMIT most);
  END CASE;
END
$$;

CREATE FUNCTION frozen_schema.first_mark(kinds text[], own_xid bigint, OUT next frozen_schema.mark) RETURNS frozen_schema.mark
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  next := (own_xid, now(), kinds, '{(,)}', '{(,)}', '{}', '{}', '{}', NULL, 0);
  IF NOT has_few_dead_rows() THEN
    next.times       := multirange(numrange(on_time_from(now()), NULL));
    next.xids        := multirange(numrange(own_xid, NULL));
    next.pages_left  := pages_of_census() + 1;
    next.covers_from := own_xid;
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.first_missing_lanes(known frozen_schema.mark, names text[], OUT created_at timestamp with time zone, OUT due_at timestamp with time zone) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  -- The index has the delayed jobs in lanes, too, and very many may be due at once.
  most_due    CONSTANT int := 100;
  reader_wait CONSTANT interval := '1 min';
BEGIN
  SELECT coalesce(min(unread.created_at), 'infinity'), coalesce(min(unread.due_at), 'infinity')
  INTO created_at, due_at
  FROM unnest(names) name (kind)
  CROSS JOIN LATERAL (
    -- The ready jobs,
    SELECT ready.created_at, NULL::timestamptz AS due_at
    FROM (VALUES (0::smallint), (1::smallint), (2::smallint)) level (priority)
    CROSS JOIN LATERAL (
      SELECT other.created_at
      FROM time_ranges(known, 'ready', name.kind, level.priority) span
      CROSS JOIN LATERAL (
        SELECT * FROM (
        SELECT other.created_at
        FROM live other
        WHERE other.state = 0
          AND other.kind = name.kind AND other.priority = level.priority
          AND span.first_at < span.last_at AND (other.created_at, other.id) >= (span.first_at, span.first_id) AND (other.created_at, other.id) <= (span.last_at, span.last_id)
          AND other.has_no_lane IS NULL
        ORDER BY other.created_at, other.id
        LIMIT 1
        ) several_times UNION ALL SELECT * FROM (
        SELECT other.created_at
        FROM live other
        WHERE other.state = 0
          AND other.kind = name.kind AND other.priority = level.priority
          AND span.first_at >= span.last_at AND other.created_at = span.last_at AND other.id BETWEEN span.first_id AND span.last_id
          AND other.has_no_lane IS NULL
        ORDER BY other.created_at, other.id
        LIMIT 1
        ) one_time) other
      LIMIT 1) ready
    UNION ALL
    -- the claimed ones, those whose worker was lost meanwhile, and those that wait for a reader.
    -- Any other failed job was read. A suspect may end its worker before it is marked.
    SELECT other.created_at, NULL
    FROM (
      SELECT 2::smallint, unnest(possible_times(known, 'running', '', 0))
      UNION ALL
      SELECT 1::smallint, unnest(possible_times(known, 'scheduled', name.kind, 0))
      OFFSET 0) span (state, times)
    CROSS JOIN LATERAL (
      SELECT other.created_at
      FROM live other
      WHERE other.kind = name.kind
        AND other.state > 0 AND other.run_count > 0  -- the condition of `live_begun`
        AND other.state = span.state
        AND other.lane = ''
        AND begun_key(other.state, other.visible_at, other.claimed_at)
          BETWEEN lower(span.times) AND upper(span.times)
        AND other.has_no_lane IS NULL
        AND (other.state + 0 = 2
          OR other.losses BETWEEN 1 AND 2 - 1
          OR other.unreadable_since > now() - reader_wait)
      OFFSET 0) other
    UNION ALL
    -- and the delayed ones that are due.
    SELECT NULL, due.visible_at
    FROM (SELECT * FROM overdue_jobs(known, name.kind) LIMIT most_due) due
    WHERE due.lane IS NULL AND due.run_count = 0
    OFFSET 0) unread
  -- Only a worker whose code has the order sets `has_no_lane`.
  WHERE EXISTS (
    SELECT
    FROM unnest(names) own (kind)
    CROSS JOIN LATERAL (
      SELECT FROM limits rule
      WHERE rule.kind = own.kind AND rule.lane = '' AND rule.declared AND rule.ordered
      OFFSET 0) rule);
END
$$;

CREATE FUNCTION frozen_schema.first_ready_jobs(known frozen_schema.mark, of_kind text, of_priority integer, of_lane text, since timestamp with time zone, size integer) RETURNS TABLE(id bigint, state smallint, created_at timestamp with time zone, visible_at timestamp with time zone, start_by timestamp with time zone, losses smallint)
    LANGUAGE sql STABLE
    AS $$
  -- Without a lane.
  SELECT * FROM first_without_lane(known, of_kind, of_priority, size) WHERE of_lane = ''
  UNION ALL
  -- All lanes. These are not the oldest jobs, but if any is left out, there are `size` jobs anyway.
  (SELECT job.id, job.state, job.created_at, job.visible_at, job.start_by, job.losses
   FROM live job, generate_series(1, (SELECT 1)) in_order
   WHERE of_lane IS NULL
     AND job.state = -1
     AND job.kind = of_kind AND job.priority = of_priority
   ORDER BY job.lane, job.created_at, job.id
   LIMIT size)
  UNION ALL
  -- One lane.
  (SELECT job.id, job.state, job.created_at, job.visible_at, job.start_by, job.losses
   FROM live job, generate_series(1, (SELECT 1)) in_order
   WHERE of_lane > ''
     AND job.state = -1
     AND job.kind = of_kind AND job.priority = of_priority AND job.lane = of_lane
     AND job.created_at >= since
   ORDER BY job.created_at, job.id
   LIMIT size)
$$;

CREATE FUNCTION frozen_schema.first_without_lane(known frozen_schema.mark, of_kind text, of_priority integer, most integer) RETURNS TABLE(id bigint, state smallint, created_at timestamp with time zone, visible_at timestamp with time zone, start_by timestamp with time zone, losses smallint)
    LANGUAGE sql STABLE
    AS $$
  SELECT job.*
  FROM time_ranges(known, 'ready', of_kind, of_priority) span
  CROSS JOIN LATERAL (
    SELECT * FROM (
    SELECT job.id, job.state, job.created_at, job.visible_at, job.start_by, job.losses
    FROM live job, generate_series(1, (SELECT 1)) in_order
    WHERE job.state = 0
      AND job.kind = of_kind AND job.priority = of_priority
      AND span.first_at < span.last_at AND (job.created_at, job.id) >= (span.first_at, span.first_id) AND (job.created_at, job.id) <= (span.last_at, span.last_id)
    ORDER BY job.created_at, job.id
    LIMIT most
    ) several_times UNION ALL SELECT * FROM (
    SELECT job.id, job.state, job.created_at, job.visible_at, job.start_by, job.losses
    FROM live job, generate_series(1, (SELECT 1)) in_order
    WHERE job.state = 0
      AND job.kind = of_kind AND job.priority = of_priority
      AND span.first_at >= span.last_at AND job.created_at = span.last_at AND job.id BETWEEN span.first_id AND span.last_id
    ORDER BY job.created_at, job.id
    LIMIT most
    ) one_time) job
  LIMIT most
$$;

CREATE FUNCTION frozen_schema.fits(room integer, used bigint[], key bigint) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $$
  SELECT room IS NULL OR room > cardinality(used) OR room > cardinality(array_positions(used, key))
$$;

CREATE FUNCTION frozen_schema.followed_job(job bigint) RETURNS bigint
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    AS $$
DECLARE
  stored record;
  body   text COLLATE "C";
BEGIN
  SELECT own.kind, own.created_at, own.follows, own.payload INTO stored
  FROM live own
  WHERE own.id = job;
  IF NOT FOUND THEN
    SELECT own.kind, own.created_at, own.follows, own.payload INTO stored
    FROM finished own
    WHERE own.id = job;
  END IF;
  IF stored.follows IS NULL AND (
    stored.created_at < (SELECT step.applied_at FROM migration step WHERE step.version = 46)
    OR stored.kind IN (SELECT rule.follow_up FROM policy rule ORDER BY rule.kind))
  THEN
    body := coalesce(stored.payload, (SELECT large.body FROM payload large WHERE large.job_id = job));
    RETURN substring(left(body, 50) FROM '^[{]"job" : ([0-9]{1,18}), "cancelled" : ');
  END IF;
  RETURN stored.follows;
END
$$;

CREATE FUNCTION frozen_schema.follows_earlier_task(kind text, names text[], dedup_key text, lane text, has_jobs boolean) RETURNS boolean
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
#variable_conflict use_variable
BEGIN
  -- The order of its lane decides instead.
  IF lane IS NOT NULL AND is_ordered_lane(kind, lane) THEN
    RETURN false;
  END IF;

  RETURN EXISTS (
    SELECT
    FROM jobs_with_key(
      CASE WHEN has_jobs THEN names ELSE array_remove(names, kind) END, dedup_key) other
    WHERE is_replaceable(other.id, other.kind, dedup_key, other.lane, other.run_count)
    UNION ALL
    SELECT FROM marked_jobs(names, dedup_key) marked
    WHERE EXISTS (
      SELECT FROM finished ended
      WHERE ended.id = marked.id AND ended.status + 0 > 3
      OFFSET 0));
END
$$;

CREATE FUNCTION frozen_schema.forget_key_notes(most integer, since timestamp with time zone) RETURNS bigint
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
#variable_conflict use_variable
DECLARE
  checked bigint;
BEGIN
  IF NOT session_may_insert(table_name => 'turn') THEN
    RETURN 0;
  END IF;

  WITH locks AS (
    DELETE FROM wanted_lock note
    WHERE note.ctid = ANY (ARRAY(
      SELECT due.ctid
      FROM wanted_lock due
      WHERE due.until >= since AND due.until < now()
      ORDER BY due.until
      LIMIT most
      FOR UPDATE SKIP LOCKED))
    RETURNING 1),

  marks AS (
    DELETE FROM key_mark own
    WHERE own.ctid = ANY (ARRAY(
      SELECT due.ctid
      FROM key_mark due
      WHERE due.at >= since - interval '24 hours' AND due.at < now() - interval '24 hours'
      ORDER BY due.at
      LIMIT most
      FOR UPDATE SKIP LOCKED))
    RETURNING 1),

  -- A mark may lack such a job for as long as it is unfinished.
  late AS MATERIALIZED (
    SELECT due.ctid AS tid,
      EXISTS (SELECT FROM live job WHERE job.id = due.job_id OFFSET 0) AS stays
    FROM late_dedup due
    WHERE due.check_at >= since AND due.check_at < now()
    ORDER BY due.check_at
    LIMIT most
    FOR UPDATE OF due SKIP LOCKED),

  postponed AS (
    UPDATE late_dedup note
    SET check_at = now() + interval '1 day'
    WHERE note.ctid = ANY (ARRAY(SELECT late.tid FROM late WHERE late.stays))),

  gone AS (
    DELETE FROM late_dedup note
    WHERE note.ctid = ANY (ARRAY(SELECT late.tid FROM late WHERE NOT late.stays)))

  SELECT greatest(
    (SELECT count(*) FROM locks), (SELECT count(*) FROM marks), (SELECT count(*) FROM late))
  INTO checked;
  RETURN checked;
END
$$;

CREATE FUNCTION frozen_schema.forget_lane(of_lane text, kinds text[], OUT limits_gone bigint, OUT cooldowns_gone bigint) RETURNS record
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET jit TO 'off'
    AS $$
DECLARE
  -- The kinds under which the lane has rows. Only `turn` has an index that begins with the lane, so
  -- this reads all of the other tables. With the kinds, the deletes can use indexes.
  names CONSTANT text[] := ARRAY(
    SELECT stored.kind
    FROM (
      SELECT own_turn.kind FROM turn own_turn WHERE own_turn.lane = of_lane
      UNION SELECT change.kind FROM lane_change change WHERE change.lane = of_lane
      UNION SELECT rule.kind FROM limits rule WHERE rule.lane = of_lane
      UNION SELECT state.kind FROM lane state WHERE state.lane = of_lane
      UNION SELECT counted.kind FROM rate_state counted WHERE counted.lane = of_lane
      UNION SELECT marker.kind FROM requeue_marker marker WHERE marker.lane = of_lane) stored
    WHERE kinds IS NULL OR stored.kind = ANY (kinds));
  -- The same with all names of renamed kinds.
  all_names CONSTANT text[] := ARRAY(
    SELECT DISTINCT unnest(names_of(own.kind)) FROM unnest(names) own (kind) ORDER BY 1);
BEGIN
  PERFORM pg_advisory_xact_lock(lane_key(own.kind, of_lane)) FROM unnest(all_names) own (kind);

  WITH gone AS (
    DELETE FROM limits rule
    WHERE rule.kind = ANY (all_names) AND rule.lane = of_lane
    RETURNING 1)
  SELECT count(*) INTO limits_gone FROM gone;

  WITH gone AS (
    DELETE FROM lane state
    WHERE state.kind = ANY (all_names) AND state.lane = of_lane
    RETURNING state.cools_until)
  SELECT count(*) INTO cooldowns_gone FROM gone cooldown WHERE cooldown.cools_until > now();

  DELETE FROM rate_state counted WHERE counted.kind = ANY (all_names) AND counted.lane = of_lane;
  DELETE FROM requeue_marker marker WHERE marker.kind = ANY (all_names) AND marker.lane = of_lane;

  -- Claims find a ready job only through its lane's turn or change. So these are deleted only if no
  -- job has come since the erasure; `idle` then has a row. It is all one statement, because one
  -- snapshot that sees the change of a new job also sees the job.
  WITH idle AS MATERIALIZED (
    SELECT
    WHERE NOT EXISTS (
      SELECT
      FROM unnest(coalesce(kinds, kinds_with_pending_jobs(most => NULL))) own (kind),
        unnest('{0,1,2}'::smallint[]) level (priority)
      CROSS JOIN LATERAL (
        SELECT FROM live job
        WHERE job.state = -1
          AND job.kind = own.kind AND job.priority = level.priority AND job.lane = of_lane
        ORDER BY job.created_at
        LIMIT 1) job)),
  turns AS (
    DELETE FROM turn own_turn
    WHERE own_turn.lane = of_lane AND own_turn.kind = ANY (all_names) AND EXISTS (TABLE idle))
  DELETE FROM lane_change change
  WHERE change.kind = ANY (all_names) AND change.lane = of_lane
    -- A walk is a change for many other lanes. It only names the lane at which it goes on.
    AND (NOT change.sweeps OR change.since = 'infinity')
    AND EXISTS (TABLE idle);
END
$$;

CREATE FUNCTION frozen_schema.forget_links(most integer, since timestamp with time zone) RETURNS bigint
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
  checked bigint;
BEGIN
  WITH due AS MATERIALIZED (
    SELECT member.ctid AS tid,
      EXISTS (SELECT FROM live job WHERE job.id = member.job_id OFFSET 0)
      OR EXISTS (SELECT FROM finished job WHERE job.id = member.job_id OFFSET 0)
      OR member.has_open_family AND (
        EXISTS (SELECT FROM live child WHERE child.parent = member.job_id OFFSET 0)
        OR EXISTS (
          SELECT FROM finished child WHERE child.parent = member.job_id OFFSET 0)
      ) AS stays
    FROM chain_link member
    WHERE member.check_at >= since AND member.check_at < now()
    ORDER BY member.check_at
    LIMIT most
    FOR UPDATE OF member SKIP LOCKED),

  postponed AS (
    UPDATE chain_link member
    SET check_at = now() + greatest(3 * (now() - member.stored_at), interval '1 day')
    WHERE member.ctid = ANY (ARRAY(SELECT due.tid FROM due WHERE due.stays))),

  gone AS (
    DELETE FROM chain_link member
    WHERE member.ctid = ANY (ARRAY(SELECT due.tid FROM due WHERE NOT due.stays)))

  SELECT count(*) INTO checked FROM due;
  RETURN checked;
END
$$;

CREATE FUNCTION frozen_schema.gaps_between_starts(kinds text[]) RETURNS double precision[]
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  RETURN ARRAY(
    SELECT (
      SELECT max(greatest(rule.kind_period, 0.000001) / rule.kind_starts)
      FROM limits rule
      WHERE rule.kind = state.kind AND rule.lane = ''
        AND rule.kind_starts > 0
        AND rule.lane_starts IS NULL)
    FROM kind_state state
    WHERE state.needs = 1 AND state.kind = ANY (kinds)
    ORDER BY state.kind);
END
$$;

CREATE FUNCTION frozen_schema.give_keys_lane(job bigint, new_lane text) RETURNS text
    LANGUAGE plpgsql STRICT
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    AS $$
BEGIN
  UPDATE once own
  SET lane = new_lane
  WHERE own.ctid = ANY (ARRAY(
    SELECT unlocked.ctid FROM once unlocked
    WHERE unlocked.job_id = job
    FOR NO KEY UPDATE SKIP LOCKED));
  RETURN new_lane;
END
$$;

CREATE FUNCTION frozen_schema.give_way(job bigint, key_lock bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
  jobs     CONSTANT bigint[] := nullif(current_setting('venturi.held_jobs', true), '');
  keys     CONSTANT bigint[] := nullif(current_setting('venturi.held_keys', true), '');
  deadline timestamptz;
  sleeps   int := 0;
  ignored  text;
BEGIN
  -- A transaction that has the lock already would wait for itself. After so many locks it is an
  -- import, which the others have to wait for anyway.
  IF job = ANY (jobs) OR key_lock = ANY (keys) OR cardinality(jobs || keys) >= 64 THEN
    RETURN;
  ELSIF job IS NULL THEN
    ignored := set_config('venturi.held_keys', (keys || key_lock)::text, true);
  ELSE
    ignored := set_config('venturi.held_jobs', (jobs || job)::text, true);
  END IF;

  -- With an older snapshot, it would not see that the other one has got through.
  WHILE sees_new_commits() AND is_lock_wanted(job, key_lock) LOOP
    -- Others wait for the commit of this transaction. If they gave way to each other, the server
    -- would not see that deadlock.
    EXIT WHEN EXISTS (SELECT FROM unnest(jobs) held (id) WHERE is_lock_wanted(held.id, NULL))
      OR EXISTS (SELECT FROM unnest(keys) held (id) WHERE is_lock_wanted(NULL, held.id));
    -- The wait is a courtesy, so it must not cause a timeout of this session. A statement or a
    -- transaction may give way many times, so it does so only in the first quarter of its time.
    -- PostgreSQL has `transaction_timeout` since 17.
    deadline := coalesce(deadline, least(
      clock_timestamp() + interval '3 s',
      clock_timestamp() + nullif(current_setting('lock_timeout')::interval, '0'),
      statement_timestamp() + nullif(current_setting('statement_timeout')::interval, '0') / 4,
      now() + nullif(current_setting('transaction_timeout', true)::interval, '0') / 4));
    EXIT WHEN clock_timestamp() >= deadline;
    PERFORM pg_sleep(0.005);
    sleeps := sleeps + 1;
    -- Nor may it delay another transaction for long, which may even be the holder of the wanted
    -- lock. This is asked only after each 50 ms, because it reads all locks of the server. So
    -- requests that queue up for a row of the application still leave a gap between them.
    IF sleeps % 10 = 0 THEN
      EXIT WHEN holds_up_others();
    END IF;
  END LOOP;
END
$$;

CREATE FUNCTION frozen_schema.go_on_with_census(INOUT known frozen_schema.mark, OUT has_found boolean) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  -- 32 MB of each table
  first_page CONSTANT bigint := greatest(known.pages_left - 4000, 0);
  entries    record;
  before     nummultirange;
BEGIN
  has_found := false;
  FOR entries IN SELECT * FROM census_pages(first_page, known.pages_left) LOOP
    before      := coalesce(known.older ->> entries.part, '{}');
    has_found   := has_found OR NOT entries.keys <@ (before + known.times);
    known.older := known.older || jsonb_build_object(entries.part, (before + entries.keys)::text);
  END LOOP;
  known.pages_left := nullif(first_page, 0);
END
$$;

CREATE FUNCTION frozen_schema.grant_role(role text, grantee text, wrappers text DEFAULT NULL::text) RETURNS void
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
DECLARE
  roles      CONSTANT text[] := ARRAY['producer', 'worker', 'reader', 'operator', 'caller'];
  own_schema CONSTANT regnamespace := (
    SELECT own.relnamespace FROM pg_class own WHERE own.oid = 'live'::regclass);
  own_name   CONSTANT text := (SELECT own.nspname FROM pg_namespace own WHERE own.oid = own_schema);
  -- After a migration by another role, the newer functions may have another owner than the tables.
  owners     CONSTANT oid[] := ARRAY(
    SELECT own.relowner FROM pg_class own WHERE own.oid = 'live'::regclass
    UNION
    SELECT own.proowner FROM pg_proc own
    WHERE own.oid = 'grant_role(text, text, text)'::regprocedure);
  -- Our functions that run as their owner, without the triggers. The schema may hold such functions
  -- of the application, too, and no role must get those.
  definers   CONSTANT text[] := ARRAY[
    'advance_mark', 'awaits_new_workers', 'bounds_of_counts', 'cleanup_start', 'current_mark',
    'done_with_children', 'earlier_run', 'end_of_erasure_step', 'follows_earlier_task',
    'forget_key_notes', 'has_due_schedules', 'has_wakes', 'is_attended', 'is_followed_in_order',
    'is_lock_wanted', 'jobs_in_waiting_lanes', 'kind_expires', 'kind_replaces', 'missing_key',
    'noted_lanes', 'ready_since', 'renew_key_marks', 'setup_problems', 'stay_home', 'stop_wanting',
    'store_cleanup_position', 'take_id', 'take_notifications', 'take_notifications_at_home', 'tell',
    'times_of_key', 'total_with_children', 'want_lock'];
  -- The one schema that the role gets to use.
  opened     CONSTANT regnamespace := (
    SELECT named.oid FROM pg_namespace named WHERE named.nspname = coalesce(wrappers, own_name));
  command    record;
BEGIN
  IF role IS NULL OR role <> ALL (roles) THEN
    RAISE EXCEPTION 'venturi: % is no kind of role; choose one of %',
      quote_nullable(role), array_to_string(roles, ', ')
      USING ERRCODE = '22023';
  -- This also refuses `public`, which GRANT would take for all roles.
  ELSIF NOT EXISTS (SELECT FROM pg_roles named WHERE named.rolname = grantee) THEN
    RAISE EXCEPTION 'venturi: the database has no role %; make it with CREATE ROLE first',
      quote_nullable(grantee)
      USING ERRCODE = '42704';
  ELSIF role = 'caller' AND wrappers IS NULL THEN
    RAISE EXCEPTION 'venturi: a caller needs `wrappers`, the schema of the functions that it calls'
      USING ERRCODE = '22023';
  ELSIF role <> 'caller' AND wrappers IS NOT NULL THEN
    RAISE EXCEPTION 'venturi: only a caller has `wrappers`; grant % without them', role
      USING ERRCODE = '22023';
  ELSIF wrappers IN (own_name, 'public') OR starts_with(wrappers, 'pg_') THEN
    RAISE EXCEPTION 'venturi: a caller would get all functions of %; %', opened,
      'give the wrappers a schema of their own'
      USING ERRCODE = '22023';
  ELSIF NOT EXISTS (SELECT FROM pg_proc called WHERE called.pronamespace = opened) THEN
    RAISE EXCEPTION 'venturi: there is no schema % with functions; create the wrappers first',
      quote_literal(wrappers)
      USING ERRCODE = '22023';
  END IF;

  -- The lock of `migrate`. PostgreSQL fails a GRANT if another transaction changes the same table.
  PERFORM pg_advisory_xact_lock(hashtextextended('venturi migrate ' || own_name, 0));
  -- Citus would send the types of our functions to its nodes without their schema. This setting
  -- ends with the function.
  PERFORM set_config('search_path', 'pg_catalog, pg_temp', true);

  FOR command IN
    WITH on_tables (name, producer, worker, reader, operator) AS (VALUES
      -- S, I, U and D stand for SELECT, INSERT, UPDATE and DELETE. A caller gets no table.
      --                  producer  worker  reader  operator
      ('chain_link',      'S',      'SIUD', 'S',    'S'),
      ('declaration',     'S',      'SIUD', 'S',    'SIUD'),
      ('finished',        'SIUD',   'SIUD', 'S',    'SIUD'),
      ('form_token',      'SIU',    'SIUD', '',     'SIUD'),
      ('jobs',            'S',      'S',    'S',    'S'),
      ('journal',         'SID',    'SIUD', 'S',    'SID'),
      ('journal_entries', '',       '',     'S',    'S'),
      ('kept_signal_id',  'SIU',    'SIUD', '',     'SIUD'),
      ('kind_state',      'S',      'SIU',  'S',    'SIUD'),
      ('lane',            'S',      'SIUD', 'S',    'SIUD'),
      ('lane_change',     '',       'SIUD', '',     'SIUD'),
      ('limits',          'S',      'SIUD', 'S',    'SIUD'),
      ('live',            'SIUD',   'SIUD', 'S',    'SIUD'),
      ('migration',       'S',      'S',    'S',    'S'),
      ('once',            'SIU',    'SIUD', 'S',    'SIUD'),
      ('outbox',          'I',      'I',    '',     'I'),
      ('output',          'SIUD',   'SIUD', 'S',    'SIUD'),
      ('output_items',    'S',      'S',    'S',    'S'),
      ('payload',         'SIUD',   'SID',  'S',    'SIUD'),
      ('policy',          'S',      'SIUD', 'S',    'SIUD'),
      ('rate_state',      'S',      'SIUD', 'S',    'SIUD'),
      ('relay',           'S',      'S',    '',     'S'),
      ('requeue_marker',  'SIU',    'SIUD', '',     'SIUD'),
      ('run_list',        'S',      'SIUD', 'S',    'SIUD'),
      ('schedule',        '',       'SIU',  'S',    'SIUD'),
      ('throughput',      '',       'SIUD', 'S',    'S'),
      ('turn',            '',       'SIUD', '',     'SD'),
      ('unread_report',   'SIU',    'SIUD', '',     'SIU'),
      ('wake',            'SIUD',   'SIUD', '',     'SIUD'),
      ('wanted_job',      'S',      'SIUD', '',     'S'),
      ('worker',          'S',      'SIUD', 'S',    'SIUD')
    ),
    needed (privilege, class, name, may_grant) AS (
      SELECT 'USAGE', 'SCHEMA', opened::text, may_grant
      FROM has_schema_privilege(opened, 'USAGE WITH GRANT OPTION') may_grant
      -- The owner of the tables need not own the schema. Its owner then has to open it first.
      WHERE may_grant OR NOT has_schema_privilege(grantee::name, opened, 'USAGE')

      UNION ALL
      SELECT privilege, 'TABLE', whole_name,
        has_table_privilege(whole_name, privilege || ' WITH GRANT OPTION')
      FROM on_tables listed,
        format('%s.%I', own_schema, listed.name) whole_name,
        unnest(ARRAY['SELECT', 'INSERT', 'UPDATE', 'DELETE']) privilege
      WHERE strpos(to_jsonb(listed) ->> role, left(privilege, 1)) > 0

      UNION ALL
      SELECT 'USAGE', 'SEQUENCE', whole_name,
        has_sequence_privilege(whole_name, 'USAGE WITH GRANT OPTION')
      FROM format('%s.job_id', own_schema) whole_name
      WHERE role IN ('producer', 'worker', 'operator')

      UNION ALL
      SELECT 'EXECUTE', CASE called.prokind WHEN 'p' THEN 'PROCEDURE' ELSE 'FUNCTION' END,
        called.oid::regprocedure::text,
        has_function_privilege(called.oid, 'EXECUTE WITH GRANT OPTION')
      FROM pg_proc called
      JOIN pg_language written_in ON written_in.oid = called.prolang
      WHERE called.pronamespace = opened
        AND called.prokind IN ('f', 'p')
        AND called.prorettype <> 'trigger'::regtype
        -- Ours are public, unless the database keeps functions from PUBLIC. One that runs as its
        -- caller does nothing that the role could not do with SQL of its own.
        AND (role = 'caller' OR (
          NOT has_function_privilege('public', called.oid, 'EXECUTE')
          AND called.proowner = ANY (owners)
          AND written_in.lanname IN ('sql', 'plpgsql')
          AND (NOT called.prosecdef OR replace(called.proname, '_on_node', '') = ANY (definers))))
    )
    SELECT privilege, class, string_agg(name, ', ' ORDER BY name) AS names,
      min(name) FILTER (WHERE NOT may_grant) AS refused
    FROM needed
    GROUP BY class, privilege
    ORDER BY class, privilege
  LOOP
    -- GRANT would only warn, and leave the role without the privilege.
    IF command.refused IS NOT NULL THEN
      RAISE EXCEPTION 'venturi: the role % may not grant % on the % %; run this as its owner',
        quote_ident(current_user), command.privilege, lower(command.class), command.refused
        USING ERRCODE = '42501';
    END IF;
    EXECUTE format('GRANT %s ON %s %s TO %I',
      command.privilege, command.class, command.names, grantee);
  END LOOP;
END
$$;

CREATE FUNCTION frozen_schema.hand_over(job bigint, next_kind text, next_payload json, is_discarded boolean, next_lane text) RETURNS bigint
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
  is_large  CONSTANT boolean := octet_length(next_payload::text) > 1024;
  schedules CONSTANT text[] := schedules_of(job);
  ending    record;
  successor bigint;
  adopted   bigint;
BEGIN
  IF NOT lock_for_handover(job) THEN
    RETURN NULL;
  END IF;

  SELECT own.run_count, own.priority, own.trace, own.unique_key, own.origins, own.follows,
    coalesce(nullif(own.lane, ''), next_lane) AS lane,
    age_of_successor(own.kind, own.lane, own.created_at, is_of_schedule => schedules <> '{}')
      AS created_at
  INTO STRICT ending
  FROM live own
  WHERE own.id = job;
  IF ending.unique_key IS NOT NULL THEN
    PERFORM refuse_if_replaced(job);
  END IF;

  INSERT INTO live AS new_job (
    state, lane, kind, priority, payload, trace, unique_key, origins, follows, created_at)
  VALUES (
    CASE WHEN ending.lane IS NULL THEN 0 ELSE -1 END,
    ending.lane, next_kind, ending.priority,
    CASE WHEN NOT is_large THEN next_payload END,
    ending.trace, ending.unique_key, ending.origins, ending.follows, ending.created_at)
  RETURNING new_job.id INTO successor;
  PERFORM link_successor(job, successor);
  IF is_large THEN
    INSERT INTO payload (job_id, body) VALUES (successor, next_payload);
  END IF;
  INSERT INTO journal (job_id, run_no, event, note, attachment, part_of)
  VALUES (successor, 0, 13, 'continue_as (predecessor)',
          json_build_object('predecessor', job), 'continue_as');

  PERFORM pass_on_keys(job, successor, next_kind);
  PERFORM pass_on_signals(job, successor);

  -- The successor adopts the children, so that its cancel reaches them.
  UPDATE live child
  SET parent = successor
  WHERE child.parent = job AND child.cancel_requested_at IS NULL;
  GET DIAGNOSTICS adopted = ROW_COUNT;

  -- The successor replaces the job in its schedules, so that it counts as an overlap.
  UPDATE schedule own
  SET earlier_jobs = array_replace(own.earlier_jobs, job, successor),
      last_job = CASE own.last_job WHEN job THEN successor ELSE own.last_job END
  -- Trap: an empty array implies the condition of any partial index, so without the first test the
  -- planner may read such an index whole.
  WHERE schedules <> '{}' AND own.name = ANY (schedules);

  IF is_discarded THEN
    DELETE FROM journal entry WHERE entry.job_id = job;
  ELSE
    INSERT INTO journal (job_id, run_no, event, at, note, attachment, part_of)
    VALUES (job, ending.run_count, 13, clock_timestamp(), 'continue_as (successor)',
            json_build_object('successor', successor, 'children', adopted), 'continue_as')
    ON CONFLICT DO NOTHING;
  END IF;
  RETURN successor;
END
$$;

CREATE FUNCTION frozen_schema.has_begun_work(job bigint, run_count integer) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  IF EXISTS (
    SELECT FROM journal step
    WHERE step.job_id = job
      AND step.event > 12)
  THEN
    RETURN true;
  ELSIF run_count = 0 THEN
    RETURN false;
  END IF;

  -- A wait stores its step only when it is over.
  RETURN (
    SELECT run.waits <> '[]'
    FROM journal run, generate_series(1, (SELECT 1)) in_order
    WHERE run.job_id = job
      AND run.claimed_by IS NOT NULL
    ORDER BY run.run_no DESC
    LIMIT 1) IS TRUE;
END
$$;

CREATE FUNCTION frozen_schema.has_changes(queues frozen_schema.claim_queue[], before txid_snapshot) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
BEGIN
  RETURN EXISTS (
    SELECT
    FROM current_mark() known, unnest(queues) queue, LATERAL (
      SELECT change.xid
      FROM changes_of_queue(known, queue.kind, queue.priority) change
      LIMIT 1) oldest
    WHERE txid_visible_in_snapshot(oldest.xid, before)
      -- A sweep is one change for many lanes. This transaction stores its rest as a new change.
      OR oldest.xid = txid_current_if_assigned());
END
$$;

CREATE FUNCTION frozen_schema.has_completed(worker text, job bigint, run integer) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  PERFORM FROM finished ended, generate_series(1, (SELECT 1)) in_order
  WHERE ended.id BETWEEN job AND job AND ended.run_count = run
    AND ended.claimed_by = worker AND ended.outcome = 3
  ORDER BY ended.id LIMIT 1;
  IF NOT FOUND THEN
    PERFORM FROM journal entry, generate_series(1, (SELECT 1)) in_order
    WHERE entry.job_id = job AND entry.run_no BETWEEN run AND run
      AND entry.claimed_by = worker AND entry.event = 3
    ORDER BY entry.run_no LIMIT 1;
  END IF;
  RETURN FOUND;
END
$$;

CREATE FUNCTION frozen_schema.has_due_schedules() RETURNS boolean
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
BEGIN
  RETURN EXISTS (
    SELECT FROM schedule s
    WHERE num_nonnulls(s.paused_at) = 0
      AND NOT s.is_passed_over
      AND coalesce(s.next_at, '-infinity') <= statement_timestamp());
END
$$;

CREATE FUNCTION frozen_schema.has_few_dead_rows() RETURNS boolean
    LANGUAGE plpgsql
    AS $$
DECLARE
  jobs CONSTANT oid := (
    SELECT own.indrelid FROM pg_index own WHERE own.indexrelid = 'live_pkey'::regclass);
BEGIN
  RETURN pg_stat_get_dead_tuples(jobs) < 50000
    -- A crash resets the counts. Those that can't explain the size of the table are not trusted.
    AND pg_stat_get_tuples_inserted(jobs) + 2000
      > pg_relation_size(jobs) / current_setting('block_size')::int;
END
$$;

CREATE FUNCTION frozen_schema.has_free_slots(names text[]) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  workers text[];
  slots   bigint;
BEGIN
  SELECT array_agg(listed.name), coalesce(sum(listed.slots), 0) INTO workers, slots
  -- The order lets the primary key read the table, because sequential scans are switched off.
  FROM (SELECT listed.* FROM worker listed ORDER BY listed.name) listed
  WHERE listed.kinds && names AND listed.expires_at > now();

  -- The jobs of all kinds take slots.
  RETURN 0.9 * slots > (
    SELECT count(*)
    FROM (
      SELECT
      FROM current_mark() known, runs_within(known) run
      WHERE run.claimed_by = ANY (workers)
      LIMIT slots) run);
END
$$;

CREATE FUNCTION frozen_schema.has_limit_in_all(kinds text[]) RETURNS boolean
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  RETURN EXISTS (
    SELECT FROM limits rule
    WHERE rule.kind = ANY (kinds) AND rule.lane = '' AND rule.in_all > 1);
END
$$;

CREATE FUNCTION frozen_schema.has_lingered_in_shared_lane(kinds text[], size integer, linger double precision, ids bigint[]) RETURNS boolean
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  ids := coalesce(
    ids, jobs_in_waiting_lanes(kinds, most => size, each_most => size, prefix => '/'));
  IF ids IS NULL THEN
    ids := ARRAY(
      SELECT job.id
      FROM unnest(kinds) name (kind)
      CROSS JOIN generate_series(0, 2) level (priority)
      CROSS JOIN LATERAL (
        SELECT job.id
        FROM live job, generate_series(1, (SELECT 1)) in_order
        WHERE job.state = -1
          AND job.kind = name.kind AND job.priority = level.priority
          AND job.lane >= '/' AND job.lane < '0'  -- the lanes that begin with a slash
        ORDER BY job.lane, job.created_at, job.id
        LIMIT size) job);
  END IF;

  RETURN EXISTS (
    SELECT FROM live job
    WHERE job.id = ANY (ids)
      -- With CASE, the turns of a lane are read only for the jobs that pass the cheap checks.
      AND CASE WHEN job.lane ^@ '/' AND lingered_at(job.visible_at, job.losses, linger) <= now()
            THEN job.kind = ANY (blocked_kinds(job.kind, job.lane))
          END);
END
$$;

CREATE FUNCTION frozen_schema.has_origin(origins text[], of_lane text, kinds text[]) RETURNS boolean
    LANGUAGE plpgsql IMMUTABLE
    AS $$
BEGIN
  RETURN EXISTS (
    SELECT FROM generate_subscripts(origins, 1) nth
    WHERE origins[nth][2] = of_lane AND (kinds IS NULL OR origins[nth][1] = ANY (kinds)));
END
$$;

CREATE FUNCTION frozen_schema.has_other_version(joined text[], kept text[]) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
BEGIN
  RETURN
    -- No new name waits to join one of these. Such a name must not have to wait for that worker.
    NOT EXISTS (SELECT FROM unnest(joined) own (name) WHERE NOT declared_names(own.name) <@ joined)
    AND EXISTS (
      SELECT FROM worker other
      WHERE other.expires_at > now()
        AND other.kinds && joined
        -- A worker that also has a name that stays uses the withdrawn name for another kind.
        AND NOT other.kinds && kept);
END
$$;

CREATE FUNCTION frozen_schema.has_room_to_spare(of_kind text, of_lane text, running_since timestamp with time zone, jobs integer) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  RETURN EXISTS (
    SELECT
    FROM rules_of_lane(ARRAY[of_kind], of_lane) rule
    LEFT JOIN limits_of(ARRAY[of_kind], of_lane => '') whole ON true
    CROSS JOIN runs_in_own_lane(
      of_kind, of_lane, running_since, times_to_read('running', running_since)) runs
    WHERE rule.ordered IS NOT TRUE
      AND (rule.rate).starts IS NULL
      AND whole.in_all IS NULL
      AND whole.kind_starts IS NULL
      AND (rule.most IS NULL OR cardinality(runs.claims) + jobs < rule.most));
END
$$;

CREATE FUNCTION frozen_schema.has_signals(job bigint) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  -- Only the index `journal_step` has this order. It leaves out the runs, of which a job may have
  -- very many.
  PERFORM
  FROM journal entry, generate_series(1, (SELECT 1)) in_order
  WHERE entry.job_id = job
    AND entry.event > 12
    AND entry.event + 0 = 14
  ORDER BY entry.note
  LIMIT 1;
  RETURN FOUND;
END
$$;

CREATE FUNCTION frozen_schema.has_wakes(kinds text[]) RETURNS boolean
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
  most_rows CONSTANT int := 1000;
  known     CONSTANT mark := mark_for_counts();
BEGIN
  RETURN EXISTS (
    SELECT
    FROM (
      SELECT noted.job_id, row_number() OVER () AS nth
      FROM xid_ranges(known, 'wake') span
      CROSS JOIN LATERAL (
        SELECT noted.job_id
        FROM wake noted, generate_series(1, (SELECT 1)) in_order
        WHERE noted.xid BETWEEN span.first_xid AND span.last_xid
        ORDER BY noted.xid
        LIMIT most_rows + 1) noted) noted
    WHERE kinds IS NULL
      OR noted.nth > most_rows
      OR (SELECT job.kind FROM live job WHERE job.id = noted.job_id) = ANY (kinds));
END
$$;

CREATE FUNCTION frozen_schema.hash_of_rules(names text[], ordered boolean) RETURNS bigint
    LANGUAGE sql IMMUTABLE
    AS $$
  SELECT CASE
    WHEN ordered OR names[2] IS NOT NULL THEN hash_array_extended(names, (ordered IS TRUE)::int)
  END
$$;

CREATE TABLE frozen_schema.cleanup_position (
    at timestamp with time zone NOT NULL,
    until timestamp with time zone NOT NULL,
    held_xid bigint NOT NULL,
    held_since timestamp with time zone NOT NULL,
    part text NOT NULL COLLATE pg_catalog."C"
)
WITH (vacuum_truncate=off);

CREATE FUNCTION frozen_schema.held_position(parts text[], oldest_kept bigint) RETURNS SETOF frozen_schema.cleanup_position
    LANGUAGE sql STABLE
    AS $$
  SELECT newest.*
  FROM unnest(parts) WITH ORDINALITY given (part, nth)
  CROSS JOIN LATERAL (
    SELECT own.*
    FROM cleanup_position own
    WHERE own.part = given.part COLLATE "C"
    ORDER BY own.at DESC
    LIMIT 1) newest
  WHERE newest.held_xid > oldest_kept
    -- A later one is from another server.
    AND newest.held_xid <= txid_snapshot_xmax(txid_current_snapshot())
    -- Other programs may have deleted much since this one last ran.
    AND (given.nth = cardinality(parts) OR newest.at > now() - interval '10 min')
  ORDER BY given.nth
  LIMIT 1
$$;

CREATE FUNCTION frozen_schema.highest_job(least_id numeric) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
DECLARE
  bound CONSTANT bigint := least(least_id, 9223372036854775807);
BEGIN
  RETURN greatest((SELECT l.id FROM live l WHERE l.id >= bound ORDER BY l.id DESC LIMIT 1),
                  (SELECT f.id FROM finished f WHERE f.id >= bound ORDER BY f.id DESC LIMIT 1));
END
$$;

CREATE FUNCTION frozen_schema.hold_candidate(task frozen_schema.new_task, expected text, skip bigint[], wait boolean, OUT answer text, OUT pending frozen_schema.merge_candidate) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
  -- What a caller expects whose decision does not depend on the candidate, such as 'replace'.
  any_version CONSTANT text := '*';
  held        bigint;
  ignored     boolean;
BEGIN
  -- It looks once more after the lock, because the job may have changed before that.
  LOOP
    pending := find_candidate(task, skip);
    IF expected IS DISTINCT FROM any_version AND expected IS DISTINCT FROM pending.version THEN
      answer := 'changed';
    END IF;
    EXIT WHEN answer IS NOT NULL OR pending.id IS NULL OR pending.id = held;

    -- FOR UPDATE also waits for a signal that is on its way.
    IF wait THEN
      PERFORM give_way(pending.id, key_lock => NULL);
      SELECT job.id INTO held
      FROM live job
      WHERE job.id = pending.id AND job.state + 0 < 2
      FOR UPDATE;
    ELSE
      SELECT job.id INTO held
      FROM live job
      WHERE job.id = pending.id AND job.state + 0 < 2
      FOR UPDATE SKIP LOCKED;
      IF held IS NULL THEN
        answer := 'busy';
        RETURN;
      END IF;
    END IF;
    -- An assignment costs much less than PERFORM.
    ignored := show_hold(held);
  END LOOP;
END
$$;

CREATE FUNCTION frozen_schema.hold_dead_job(job bigint) RETURNS integer
    LANGUAGE plpgsql
    AS $$
BEGIN
  RETURN (
    SELECT dead.run_count
    FROM finished dead
    WHERE dead.id = job
      AND dead.status + 0 = 4
      AND dead.cancel_requested_at IS NULL
    FOR KEY SHARE);
END
$$;

CREATE FUNCTION frozen_schema.hold_joined_names(kind text) RETURNS text[]
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
#variable_conflict use_variable
DECLARE
  own    CONSTANT text[] := hold_names(kind);
  former text;
BEGIN
  SELECT min(parting.kind) INTO former
  FROM declaration declared
  LEFT JOIN LATERAL (
    SELECT state.kind
    FROM kind_state state
    WHERE state.kind = ANY (declared.names) AND state.is_parting
    OFFSET 0) parting ON true
  WHERE declared.kind = kind
    AND EXISTS (
      SELECT FROM worker declarer
      WHERE declarer.name = declared.worker AND declarer.expires_at > now()
      OFFSET 0)
  -- The name waits if each of its live workers declares a parting name, and none of those names is
  -- joined with it.
  HAVING bool_and(coalesce(parting.kind <> ALL (own), false));

  IF former IS NOT NULL THEN
    -- No client retries this error. Its caller may have read the limits under the new name, found
    -- none, and based the new ones on that.
    RAISE invalid_parameter_value USING MESSAGE = format(
      'the name "%s" has not joined "%s" yet; use that name, or try again later', kind, former);
  END IF;
  RETURN own;
END
$$;

CREATE FUNCTION frozen_schema.hold_kind(names text[], limited boolean, since timestamp with time zone, waits boolean, OUT held frozen_schema.held_kind) RETURNS frozen_schema.held_kind
    LANGUAGE plpgsql
    AS $$
#variable_conflict use_variable
DECLARE
  rule     limits;
  capacity record;
  skipped  int := 0;
BEGIN
  held.names := names;
  IF limited THEN
    SELECT * INTO rule FROM limits_of(names, of_lane => '');
  END IF;
  IF coalesce(rule.in_all, rule.kind_starts) IS NULL THEN
    RETURN;
  END IF;

  -- The second schema in the search path is venturi's own.
  held.key := hashtextextended(
    format('venturi limits %s %s', (current_schemas(false))[2], names[1]), 0);
  IF waits THEN
    PERFORM pg_advisory_xact_lock(held.key);
  ELSIF NOT pg_try_advisory_xact_lock(held.key) THEN
    held.permits := 0;
    held.free_at := clock_timestamp() + interval '5 ms';
    RETURN;
  END IF;

  -- Plain claims may have started jobs while the transaction with the kind's first limits was open.
  -- The count sees those jobs only once they are marked.
  IF rule.in_all IS NOT NULL
    AND EXISTS (SELECT FROM kind_state marks WHERE marks.kind = ANY (names) AND marks.unmarked)
  THEN
    -- A locked job can't be marked now, but it uses a permit all the same.
    skipped     := mark_runs(names);
    rule.in_all := rule.in_all - skipped;

    -- Plain claims add nothing to a run list, so the list may lack their jobs.
    PERFORM drop_run_list(name.kind)
    FROM unnest(names) name (kind)
    ORDER BY name.kind COLLATE "C";

    -- If a job or one of these rows is locked, the flag stays, and the next claim tries again.
    UPDATE kind_state marks
    SET unmarked = NULL
    WHERE skipped = 0
      AND marks.kind = ANY (ARRAY(
        SELECT unlocked.kind
        FROM kind_state unlocked
        WHERE unlocked.kind = ANY (names)
        FOR UPDATE SKIP LOCKED));
  END IF;

  -- An assignment costs much less than SELECT INTO.
  capacity := room_under_names(names, rule, since, clock_timestamp());
  held := (
    names, held.key, capacity.permits, capacity.starts, capacity.free_at,
    rate_of(rule.kind_starts, rule.kind_period, rule.kind_burst, rule.kind_windows));
END
$$;

CREATE FUNCTION frozen_schema.hold_names(kind text) RETURNS text[]
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  PERFORM pg_advisory_xact_lock_shared(name_key(kind));
  RETURN names_of(kind);
END
$$;

CREATE FUNCTION frozen_schema.holds_key(job bigint, once_key text, until_ended boolean) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  RETURN EXISTS (
    SELECT FROM live holder
    WHERE holder.id = job
      AND (until_ended OR holder.unique_key = once_key COLLATE "C")
      -- A job that is asked to end would not do the work of a new call.
      AND holder.cancel_requested_at IS NULL
      -- Nor would one whose next run comes after its deadline.
      AND (holder.start_by < CASE holder.state
        WHEN 2 THEN holder.claimed_at
        ELSE greatest(holder.visible_at, clock_timestamp())
      END) IS NOT TRUE);
END
$$;

CREATE FUNCTION frozen_schema.holds_up_others() RETURNS boolean
    LANGUAGE sql
    AS $$
  SELECT EXISTS (
    SELECT FROM pg_lock_status() waiter
    WHERE NOT waiter.granted
      AND pg_backend_pid() = ANY (pg_blocking_pids(waiter.pid)))
$$;

CREATE FUNCTION frozen_schema.horizon_age(OUT transactions bigint, OUT seconds double precision) RETURNS record
    LANGUAGE sql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
  SELECT greatest(max(age(holder.xid)), 0)::bigint,
    greatest(extract(epoch FROM statement_timestamp() - min(holder.began)), 0)::float8
  FROM (
    -- A snapshot counts in its own database. The server does not say which one a standby is for.
    SELECT session.backend_xmin, session.xact_start
    FROM pg_stat_activity session
    WHERE coalesce(session.datname = current_database(), true)
      -- Vacuum ignores the snapshots of other vacuums. Those of autovacuum have no user.
      AND session.usesysid IS NOT NULL
      AND session.pid NOT IN (SELECT cleaner.pid FROM pg_stat_progress_vacuum cleaner)
    UNION ALL
    -- A transaction that has written is part of each later snapshot, in all databases.
    SELECT session.backend_xid, session.xact_start FROM pg_stat_activity session
    UNION ALL
    SELECT waiting.transaction, waiting.prepared FROM pg_prepared_xacts waiting
    UNION ALL
    SELECT slot.xmin, NULL FROM pg_replication_slots slot) holder (xid, began)
  WHERE holder.xid IS NOT NULL
$$;

CREATE FUNCTION frozen_schema.id_range_size() RETURNS bigint
    LANGUAGE sql IMMUTABLE
    AS $$ SELECT 100000000000 $$;

CREATE FUNCTION frozen_schema.incomplete_children(job bigint, children bigint) RETURNS bigint
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  most   CONSTANT int := 1000;
  -- Each estimate looks at the same 200 children, so it falls only when one of them completes.
  stride CONSTANT bigint := greatest(children / 200, 1);
  jobs   bigint;
BEGIN
  -- BETWEEN, unlike =, keeps `parent` in the order, and so selects `live_children`.
  SELECT count(*) INTO jobs
  FROM (
    SELECT
    FROM child_ranges(job) id_range
    CROSS JOIN LATERAL (
      (SELECT child.id
       FROM live child, generate_series(1, (SELECT 1)) in_order
       WHERE child.parent BETWEEN job AND job
         AND child.id BETWEEN id_range.first AND id_range.last
       ORDER BY child.parent DESC, child.id DESC
       LIMIT most)
      UNION ALL
      (SELECT child.id
       FROM finished child, generate_series(1, (SELECT 1)) in_order
       WHERE child.status > 3
         AND child.id BETWEEN id_range.first AND id_range.last
         AND child.parent + 0 = job
       ORDER BY child.id
       LIMIT most)) in_range
    LIMIT most) incomplete;
  IF jobs < most THEN
    RETURN least(jobs, children);
  END IF;

  -- The sample is the IDs that are multiples of `stride`.
  SELECT count(*) INTO jobs
  FROM child_ranges(job) id_range,
    generate_series((id_range.first + stride - 1) / stride * stride, id_range.last, stride)
      sample (id)
  WHERE
    EXISTS (
      SELECT FROM live child
      WHERE child.id = sample.id AND child.parent + 0 = job
      OFFSET 0)
    OR EXISTS (
      SELECT FROM finished child
      WHERE child.id = sample.id
        AND child.status > 3
        AND child.parent + 0 = job
      OFFSET 0);
  RETURN least(greatest(jobs * stride, most), children);
END
$$;

CREATE FUNCTION frozen_schema.insert_job(news text, kind text, priority smallint, payload json, dedup_key text, delay double precision, due timestamp with time zone, trace text, start_within double precision, lane text, OUT id bigint, OUT due_in double precision) RETURNS record
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
#variable_conflict use_variable
DECLARE
  at      CONSTANT timestamptz := clock_timestamp();
  visible CONSTANT timestamptz :=
    greatest(coalesce(due, at + make_interval(secs => greatest(delay, 0))), at);
  large   CONSTANT boolean := octet_length(payload::text) > 1024;
  state   CONSTANT smallint := CASE
    WHEN visible > at THEN 1
    WHEN lane > '' THEN -1
    ELSE 0
  END;
  late    CONSTANT timestamptz := visible + make_interval(secs => start_within);
  -- An assignment costs much less than PERFORM.
  ignored text;
BEGIN
  INSERT INTO live AS job (
    created_at, visible_at, state, lane, kind, priority, dedup_key,
    payload, trace, start_by)
  VALUES (
    at, visible, state, lane, kind, priority, dedup_key,
    CASE WHEN NOT large THEN payload END, coalesce(trace, current_trace()), late)
  RETURNING job.id INTO id;
  IF large THEN
    INSERT INTO payload (job_id, body) VALUES (id, payload);
  END IF;

  due_in := nullif(date_part('epoch', visible - at), 0);
  IF news IS NOT NULL AND due_in IS NULL THEN
    ignored := announce_ids(news || ';0', jobs => ARRAY[id]);
  ELSIF news IS NOT NULL THEN
    ignored := announce_ids(
      format('%s;%s;at=%s',
        news,
        ceil(1000 * extract(epoch FROM visible - at)),
        ceil(1000 * extract(epoch FROM visible))),
      jobs => NULL);
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.insert_jobs(news text, keeps_ids boolean, kinds text[], priorities smallint[], payloads json[], dedup_keys text[], delays double precision[], due_times timestamp with time zone[], traces text[], starts_within double precision[], lanes text[], OUT ids bigint[], OUT due_in double precision[]) RETURNS record
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
DECLARE
  own_trace CONSTANT text := current_trace();
  ready     bigint[];
  soonest   interval;
  first_due timestamptz;
BEGIN
  WITH given AS MATERIALIZED (
    SELECT nextval('job_id') AS id,
      -- In a long transaction of the caller, now() would be its beginning.
      clock_timestamp() AS at,
      octet_length(task.payload::text) > 1024 AS is_large,
      task.*
    FROM unnest(
        kinds, priorities, payloads, dedup_keys, delays, due_times, traces, starts_within, lanes)
      task (kind, priority, payload, dedup_key, delay, due, trace, start_within, lane)),

  -- A payload of more than 1024 bytes goes to a table of its own, which no claim and no settlement
  -- rewrites.
  apart AS (
    INSERT INTO payload (job_id, body)
    SELECT id, given.payload FROM given WHERE is_large),

  stored AS (
    INSERT INTO live (
      id, created_at, visible_at, state, lane, kind, priority, dedup_key, payload, trace, start_by)
    SELECT id, at, visible_at,
      CASE
        WHEN visible_at > at THEN 1
        WHEN lane > '' THEN -1
        ELSE 0
      END,
      lane, kind, priority, dedup_key,
      CASE WHEN NOT is_large THEN payload END,
      coalesce(trace, own_trace),
      visible_at + make_interval(secs => start_within)
    FROM given
    CROSS JOIN LATERAL (
      SELECT greatest(coalesce(due, at + make_interval(secs => greatest(delay, 0))), at)
        AS visible_at) times
    RETURNING id, visible_at, nullif(visible_at - created_at, '0') AS wait)

  SELECT array_agg(id),
    array_agg(date_part('epoch', wait)),
    array_agg(id) FILTER (WHERE wait IS NULL),
    min(wait),
    min(visible_at) FILTER (WHERE wait IS NOT NULL)
  INTO ids, due_in, ready, soonest, first_due
  FROM stored;

  IF keeps_ids THEN
    PERFORM set_config('venturi.new_jobs', array_to_string(ids, ','), false);
  END IF;
  IF news IS NOT NULL AND ready IS NOT NULL THEN
    -- Workers would take an announced job for one of each kind in the notification. So IDs are
    -- only sent if there is one kind.
    PERFORM announce_ids(news || ';0', jobs => CASE WHEN kinds[1] = ALL (kinds) THEN ready END);
  END IF;
  IF news IS NOT NULL AND first_due IS NOT NULL THEN
    PERFORM announce_ids(
      format('%s;%s;at=%s',
        news,
        ceil(1000 * extract(epoch FROM soonest)),
        ceil(1000 * extract(epoch FROM first_due))),
      jobs => NULL);
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.insert_next_jobs(tasks json) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
BEGIN
  PERFORM insert_jobs(
    'v1;' || CASE WHEN min(kind) ~ '[,;]' THEN '*' ELSE min(kind) END, false, array_agg(kind),
    array_agg(priority::smallint), array_agg(payload), array_agg(dedup_key), array_agg(delay),
    array_agg(due_at), array_agg(trace), array_agg(start_within), array_agg(lane))
  FROM (SELECT (given.task).*, given.decision FROM read_next_jobs(tasks) given) task
  HAVING min(kind) = max(kind) AND bool_and(decision = 'independent' AND once_key IS NULL);
  RETURN FOUND;
END
$$;

CREATE FUNCTION frozen_schema.insert_task(task frozen_schema.new_task, at timestamp with time zone, replaces_earlier boolean) RETURNS frozen_schema.stored_task
    LANGUAGE plpgsql
    AS $$
DECLARE
  due      CONSTANT timestamptz := greatest(
    due_time(task, at, job => NULL, keeps => false),
    CASE WHEN replaces_earlier THEN at + interval '1 ms' END);
  is_large CONSTANT boolean := octet_length(task.payload::text) > 1024;
  job      bigint;
BEGIN
  INSERT INTO live (
    created_at, visible_at, state, lane, kind, priority, dedup_key, payload, trace, start_by,
    unique_key, replaces_earlier)
  VALUES (
    at, due,
    CASE
      WHEN due > at THEN 1
      WHEN task.lane IS NOT NULL THEN -1
      ELSE 0
    END,
    task.lane, task.kind, task.priority, task.dedup_key,
    CASE WHEN NOT is_large THEN task.payload END,
    task.trace,
    seconds_after(due, task.start_within),
    CASE WHEN task.until_ended THEN task.once_key END,
    nullif(replaces_earlier, false))
  RETURNING id INTO job;
  IF is_large THEN
    INSERT INTO payload (job_id, body) VALUES (job, task.payload);
  END IF;

  RETURN ('inserted'::text, job, due, true);  -- answer, id, due, wakes
END
$$;

CREATE FUNCTION frozen_schema.is_being_erased(job bigint, run integer, its_note text) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  of_erasure CONSTANT text := 'by erase_lane';
BEGIN
  RETURN its_note IS NOT DISTINCT FROM of_erasure
    OR EXISTS (
      SELECT FROM journal entry
      WHERE entry.job_id = job
        AND entry.run_no + 0 = run
        AND entry.event + 0 = 12
        AND entry.note || '' = of_erasure);  -- `|| ''` hides this from the indexes, too
END
$$;

CREATE FUNCTION frozen_schema.is_declared(kind text) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
#variable_conflict use_variable
BEGIN
  RETURN EXISTS (
    SELECT
    FROM declaration declared
    WHERE declared.kind = kind
      AND EXISTS (
        SELECT FROM worker listed WHERE listed.name = declared.worker OFFSET 0));
END
$$;

CREATE FUNCTION frozen_schema.is_first_in_lane(known frozen_schema.mark, job frozen_schema.named_job, beside bigint[]) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  priorities smallint[] := ('{0,1,2}'::smallint[])[:job.priority + 1];
  since      timestamptz := '-infinity';
BEGIN
  IF bounds_changes(known, ARRAY[job.kind]) THEN
    SELECT array_agg(level.priority), min(change.since) INTO priorities, since
    FROM (SELECT unnest(priorities)) level (priority),
      xid_ranges(known, 'change', job.kind, level.priority) span,
      LATERAL (
        SELECT change.since
        FROM lane_change change
        WHERE change.kind = job.kind AND change.priority = level.priority
          AND change.xid BETWEEN span.first_xid AND span.last_xid
          AND change.lane = job.lane
        OFFSET 0) change;
  END IF;

  -- One scan for each priority. With `= ANY`, the server may read the lanes of the whole kind.
  PERFORM
  FROM (SELECT unnest(priorities)) level (priority)
  CROSS JOIN LATERAL (
    SELECT
    FROM live other
    WHERE other.state = -1
      AND other.kind = job.kind
      AND other.priority = level.priority
      AND other.lane = job.lane
      AND other.created_at >= since
      AND other.id <> ALL (beside)
      -- IS TRUE hides this condition from the indexes.
      AND ((other.priority, other.created_at, other.id)
        < (job.priority, job.created_at, job.id)) IS TRUE
    ORDER BY other.created_at, other.id
    LIMIT 1) other
  LIMIT 1;
  RETURN NOT FOUND;
END
$$;

CREATE FUNCTION frozen_schema.is_followed_in_order(job bigint) RETURNS boolean
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
  own record;
BEGIN
  SELECT stored.kind, stored.lane, stored.created_at, stored.visible_at, stored.run_count INTO own
  FROM live stored
  WHERE stored.id = job;
  IF NOT is_ordered_lane(own.kind, own.lane) THEN
    RETURN false;
  END IF;

  RETURN EXISTS (
    SELECT FROM unnest(names_of(own.kind)) known (name)
    CROSS JOIN LATERAL (
      -- Ready jobs
      SELECT FROM (VALUES (0::smallint), (1::smallint), (2::smallint)) each_of (priority)
      CROSS JOIN LATERAL (
        SELECT FROM live later
        WHERE later.state = -1
          AND later.kind = known.name
          AND later.priority = each_of.priority
          AND later.lane = own.lane
          AND (later.created_at, later.id) > (own.created_at, job)
        OFFSET 0) ready
      UNION ALL
      -- Delayed jobs. One that is due sooner runs first anyway.
      SELECT FROM live later
      WHERE later.kind = known.name
        AND later.lane = own.lane
        AND later.visible_at >=
          CASE own.run_count WHEN 0 THEN own.visible_at ELSE own.created_at END
        AND later.state > 0
        AND later.run_count = 0
        AND later.lane > ''
        AND later.id + 0 > job
      OFFSET 0) later);
END
$$;

CREATE FUNCTION frozen_schema.is_live_worker(claimed_by text) RETURNS boolean
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  RETURN EXISTS (SELECT FROM worker own WHERE own.name = claimed_by COLLATE "C" AND own.expires_at > now());
END
$$;

CREATE FUNCTION frozen_schema.is_loading_dump() RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
  SELECT NOT current_setting('check_function_bodies')::boolean
$$;

CREATE FUNCTION frozen_schema.is_lock_wanted(job bigint, key_lock bigint) RETURNS boolean
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
  at       CONSTANT timestamptz := clock_timestamp();
  run      CONSTANT int := CASE WHEN job IS NOT NULL THEN current_run(job) END;
  own_lock CONSTANT bigint := coalesce(key_lock, row_lock_id(job, NULL));
  run_lock CONSTANT bigint := CASE WHEN run IS NOT NULL THEN row_lock_id(job, run) END;
BEGIN
  -- A handler that completes its job can't commit a note, so complete_jobs takes this lock instead.
  IF run IS NOT NULL AND (
    CASE WHEN pg_try_advisory_lock_shared(run_lock) THEN NOT pg_advisory_unlock_shared(run_lock)
         ELSE true END)
  THEN
    RETURN true;
  END IF;
  RETURN EXISTS (
    SELECT FROM wanted_lock note
    WHERE note.until > at
      AND note.lock_id + 0 IN (own_lock, run_lock)
      AND note.since BETWEEN at - interval '3 s' AND at);
END
$$;

CREATE FUNCTION frozen_schema.is_misplaced() RETURNS boolean
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
DECLARE
  shards CONSTANT text[] := ARRAY(SELECT s.shard_name FROM list_shards() s);
BEGIN
  IF to_regproc('installed_shards') IS NULL THEN
    RETURN shards <> '{}';
  END IF;
  RETURN NOT shards @> installed_shards();
END
$$;

CREATE FUNCTION frozen_schema.is_next_in_order(known frozen_schema.mark, job frozen_schema.named_job, stops boolean, running_since timestamp with time zone, at timestamp with time zone) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  names  CONSTANT text[] := ARRAY[job.kind];
  oldest CONSTANT timestamptz := changed_since(known, names, job.lane);
BEGIN
  -- A delayed job may be due before its transaction commits, as in visit_lanes.
  RETURN (next_in_order(known, names, job.lane, stops, oldest)).id IS NOT DISTINCT FROM job.id
    AND (overdue_in_lane(known, names, job.lane, running_since - interval '10 s', at, most => 1)).id
      IS NULL;
END
$$;

CREATE FUNCTION frozen_schema.is_ordered_lane(kind text, lane text) RETURNS boolean
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
DECLARE
  names CONSTANT text[] := names_of(kind);
BEGIN
  RETURN EXISTS (SELECT FROM rules_of_lane(names, lane) rule WHERE rule.ordered);
END
$$;

CREATE FUNCTION frozen_schema.is_replaceable(job bigint, kind text, dedup_key text, lane text, run_count integer) RETURNS boolean
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  IF starts_with(dedup_key, 'equal:') OR has_begun_work(job, run_count) THEN
    RETURN false;
  ELSIF lane > '' THEN
    RETURN NOT is_ordered_lane(kind, lane);
  END IF;
  RETURN true;
END
$$;

CREATE FUNCTION frozen_schema.is_restored(written_at timestamp with time zone) RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
  SELECT written_at < least(now(), statement_timestamp())
$$;

CREATE FUNCTION frozen_schema.is_same_json(one json, other json) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  -- As values of jsonb, 5.0 and 5 are equal. But only the second is an integer for a handler.
  RETURN one::text = other::text OR one::jsonb::text = other::jsonb::text;
EXCEPTION WHEN data_exception OR feature_not_supported THEN
  -- The type jsonb takes no NUL, no huge number, and no character that the encoding of the database
  -- lacks.
  RETURN false;
END
$$;

CREATE FUNCTION frozen_schema.is_set_aside(job bigint, name text, nth integer) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  RETURN (named_entry(job, signal_note(name, nth) || ' (set aside)', is_signal => false)).id
    IS NOT NULL;
END
$$;

CREATE FUNCTION frozen_schema.is_signal_id_remembered(job bigint, takes_signals boolean, kinds text[], once_key text, id_note text) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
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
      OFFSET 0) earlier
    WHERE earlier.binds_next_job OR NOT takes_signals);
END
$$;

CREATE FUNCTION frozen_schema.is_walk(sweeps boolean, since timestamp with time zone) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $$
  SELECT sweeps AND since IS DISTINCT FROM 'infinity'
$$;

CREATE FUNCTION frozen_schema.is_wanted(job bigint, run_count integer) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  RETURN EXISTS (
    SELECT FROM wanted_job wanted
    WHERE wanted.job_id = job AND wanted.run_no = run_count);
END
$$;

CREATE FUNCTION frozen_schema.is_within_budget(job bigint, carry json) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
DECLARE
  budget CONSTANT bigint := 16000000;
  spent  bigint := coalesce(nullif(current_setting('venturi.fetched', true), ''), '0');
BEGIN
  IF current_setting('venturi.fetched_job', true) = job::text THEN
    RETURN true;
  ELSIF spent >= budget THEN
    RETURN false;
  END IF;

  spent := spent + coalesce(octet_length(carry::text), 0) + coalesce(
    (SELECT octet_length(large.body::text) FROM payload large WHERE large.job_id = job), 0);
  PERFORM set_config('venturi.fetched', spent::text, true),
    set_config('venturi.fetched_job', job::text, true);
  RETURN true;
END
$$;

CREATE FUNCTION frozen_schema.job_changed() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
DECLARE
  -- An assignment costs much less than PERFORM.
  ignored text;
BEGIN
  IF TG_TABLE_SCHEMA <> (current_schemas(false))[2] THEN
    PERFORM refuse_foreign_table();
  END IF;

  IF NEW.state = -1 THEN
    ignored := note_change(NEW.kind, NEW.priority, NEW.lane, since => NEW.created_at);
  END IF;

  IF OLD.state = -1 THEN
    -- A ready job has gone or moved. It may have been the first one of its lane.
    ignored := note_change(OLD.kind, OLD.priority, OLD.lane, since => OLD.created_at);
    -- It may have held up a job under another name, whose workers don't read that change.
    IF (names_of(OLD.kind))[2] IS NOT NULL THEN
      ignored := note_room(OLD.kind, OLD.lane);
    END IF;
  ELSIF OLD.lane > '' AND (OLD.run_count > 0 OR OLD.keeps_place) THEN
    -- The job was running and used a permit, or it was a retry or a postponed job, which holds up
    -- an ordered lane.
    ignored := note_room(OLD.kind, OLD.lane);
  END IF;
  RETURN NULL;
END
$$;

CREATE FUNCTION frozen_schema.job_entries_read() RETURNS bigint
    LANGUAGE sql
    AS $$
  SELECT pg_stat_get_xact_tuples_returned('live_pkey'::regclass)
    + pg_stat_get_xact_tuples_returned('finished_pkey'::regclass)
$$;

CREATE FUNCTION frozen_schema.job_given_up() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    AS $$
DECLARE
  is_cancelled CONSTANT boolean := NEW.status = 5;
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
  END IF;
  SELECT e.id INTO next_job FROM enqueue_keyed(
    next_kind,
    json_build_object('job', NEW.id, 'cancelled', is_cancelled, 'error', NEW.note,
                      'task', coalesce(NEW.payload, (SELECT p.body FROM payload p WHERE p.job_id = NEW.id))),
    NEW.priority, 0, NULL, NULL, 'independent', '*', NULL, NULL, false, true, NEW.trace) e;
  UPDATE live follow_up
  SET follows = NEW.id, origins = with_origin(NEW.origins, NEW.kind, NEW.lane)
  WHERE follow_up.id = next_job;
  RETURN NULL;
END
$$;

CREATE FUNCTION frozen_schema.jobs_in_waiting_lanes(kinds text[], most integer, each_most integer, prefix text DEFAULT ''::text, OUT ids bigint[]) RETURNS bigint[]
    LANGUAGE plpgsql STABLE STRICT SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
  -- A lane may have many changes, and the job of a change may be gone.
  spare   CONSTANT bigint := 500;
  known   mark;
  waiting record;
  oldest  bigint[];
BEGIN
  IF has_few_dead_rows() THEN
    RETURN;
  END IF;

  known := current_mark();
  ids   := '{}';
  FOR waiting IN
    SELECT listed.*
    FROM unnest(kinds) own (kind),
      unnest('{0,1,2}'::smallint[]) level (priority),
      waiting_lanes(known, own.kind, level.priority, least(most + spare, 1000000)::int) listed
  LOOP
    oldest := ARRAY(
      SELECT job.id
      FROM unnest(waiting.lanes) own
      CROSS JOIN LATERAL (
        SELECT job.id
        FROM live job
        WHERE job.state = -1
          AND job.kind = own.kind AND job.priority = own.priority AND job.lane = own.lane
          AND job.created_at >= own.since
        ORDER BY job.created_at, job.id
        LIMIT each_most) job
      WHERE own.lane ^@ prefix
      LIMIT most);
    IF NOT waiting.is_whole AND cardinality(oldest) < most THEN
      ids := NULL;
      RETURN;
    END IF;
    ids := ids || oldest;
  END LOOP;
END
$$;

CREATE FUNCTION frozen_schema.jobs_of_turn(of_kind text, of_priority smallint, of_lane text, since timestamp with time zone, job_ids bigint[], job_ages timestamp with time zone[]) RETURNS TABLE(ids bigint[], ages timestamp with time zone[])
    LANGUAGE sql STABLE
    AS $$
  SELECT coalesce(array_agg(oldest.id), job_ids), coalesce(array_agg(oldest.created_at), job_ages)
  FROM (
    SELECT job.id, job.created_at
    FROM live job
    WHERE job_ids[2] IS NULL
      AND job.state = -1
      AND job.kind = of_kind
      AND job.priority = of_priority
      AND job.lane = of_lane
      AND (job.created_at, job.id) >= (since, job_ids[1])
    ORDER BY job.created_at, job.id
    -- The first list is short, because any claim but serve_round drops it. If serve_round meets the
    -- lane twice in a row, one search serves 11 rounds.
    LIMIT CASE WHEN job_ages IS NULL THEN 2 ELSE 12 END) oldest
$$;

CREATE FUNCTION frozen_schema.jobs_with_key(names text[], of_key text) RETURNS TABLE(id bigint, kind text, lane text, state smallint, run_count integer, visible_at timestamp with time zone, replaces_earlier boolean, priority smallint)
    LANGUAGE sql STABLE
    AS $$
  SELECT job.*
  FROM unnest(names) known (name)
  CROSS JOIN LATERAL key_ranges(known.name, of_key) span
  CROSS JOIN LATERAL (
    SELECT job.id, job.kind, job.lane, job.state, job.run_count, job.visible_at,
      job.replaces_earlier, job.priority
    FROM live job, generate_series(1, (SELECT 1)) in_order
    WHERE job.kind = known.name COLLATE "C" AND job.dedup_key = of_key COLLATE "C"
      AND job.created_at BETWEEN span.first_at AND span.last_at
    ORDER BY job.created_at DESC
    LIMIT (SELECT NULL::int)) job
$$;

CREATE FUNCTION frozen_schema.join_names(all_names text[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
  IF names_of(all_names[1]) = all_names
    OR EXISTS (SELECT FROM kind_state state WHERE state.kind = ANY (all_names) AND state.is_parting)
  THEN
    RETURN;
  END IF;

  PERFORM lock_names(all_names);
  INSERT INTO kind_state (kind, names)
  SELECT unnest(all_names), all_names
  ON CONFLICT (kind) DO UPDATE SET names = all_names;

  -- Claims read the cooldown of a whole kind under each name, so each name gets the latest end.
  UPDATE kind_state state
  SET cools_until = latest.until
  FROM (
    SELECT max(other.cools_until)
    FROM kind_state other
    WHERE other.kind = ANY (all_names)) latest (until)
  WHERE state.kind = ANY (all_names) AND latest.until > coalesce(state.cools_until, now());

  -- Likewise a pause, which a deployment must not end.
  UPDATE kind_state state
  SET paused_at = earliest.at
  FROM (
    SELECT min(other.paused_at)
    FROM kind_state other
    WHERE other.kind = ANY (all_names)) earliest (at)
  WHERE state.kind = ANY (all_names) AND state.paused_at IS NULL AND earliest.at IS NOT NULL;
END
$$;

CREATE FUNCTION frozen_schema.join_turns(queue frozen_schema.claim_queue, held frozen_schema.held_lane[], most integer, at timestamp with time zone) RETURNS frozen_schema.lane_visit[]
    LANGUAGE plpgsql STABLE
    AS $$
#variable_conflict use_variable
BEGIN
  RETURN ARRAY(
    -- With `due => at`, these lanes come after those that this claim has locked.
    SELECT unlocked_visit(
      queue, other.lane, due => at, since => other.since, first_id => other.first_id)
    FROM due_turns(queue.kind, queue.priority, queue.first_turn, at) other
    WHERE NOT other.lane ^@ '/'
      AND other.lane <> ALL (ARRAY(SELECT own.lane FROM unnest(held) own))
      AND cooldown_of(coalesce(queue.names, ARRAY[queue.kind]), other.lane, at) IS NULL
    LIMIT most);
END
$$;

CREATE FUNCTION frozen_schema.keep_former_jobs(names text[], once_key text) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
  UPDATE once call
  SET former_jobs = nullif(ARRAY(
    SELECT first_job(ranked.id)
    FROM (
      SELECT former.id, judged.goes_on,
        row_number() OVER (PARTITION BY judged.goes_on ORDER BY former.id DESC) AS nth
      FROM unnest(array_remove(call.former_jobs, call.job_id) || call.job_id) former (id)
      CROSS JOIN LATERAL chain_goes_on(former.id) judged (goes_on)) ranked
    WHERE ranked.nth <= CASE ranked.goes_on WHEN true THEN 100 WHEN false THEN 5 END), '{}')
  WHERE call.kind = ANY (names COLLATE "C")
    AND call.key = once_key COLLATE "C"
    AND (call.former_jobs IS NOT NULL OR chain_goes_on(call.job_id) IS NOT NULL);
END
$$;

CREATE FUNCTION frozen_schema.keep_job(task frozen_schema.new_task, pending frozen_schema.merge_candidate, at timestamp with time zone) RETURNS frozen_schema.stored_task
    LANGUAGE plpgsql
    AS $$
DECLARE
  due      CONSTANT timestamptz := due_time(task, at, pending.id, keeps => true);
  -- The job may wait for a retry that comes after its deadline, and the task would expire with it.
  deadline CONSTANT timestamptz := deadline_of_task(
    task,
    greatest(due, at, CASE WHEN pending.visible_at > pending.start_by THEN pending.visible_at END));
BEGIN
  IF pending.start_by < coalesce(deadline, 'infinity') THEN
    UPDATE live job
    SET start_by = deadline
    WHERE job.id = pending.id
      -- Each write in one transaction makes the next one slower. So for the tasks of a transaction,
      -- the deadline moves in steps of a second, or of a hundredth of their time.
      AND (age(job.xmin) > 0
        OR (deadline < seconds_after(job.start_by, least(task.start_within / 100, 1))) IS NOT TRUE);
  END IF;

  IF task.debounce_at_most IS NULL OR due <= greatest(pending.visible_at, at) THEN
    RETURN ('kept'::text, pending.id, pending.visible_at, false);  -- answer, id, due, wakes
  END IF;

  UPDATE live job SET visible_at = due, state = 1 WHERE job.id = pending.id;
  RETURN ('kept'::text, pending.id, due, pending.state <> 1);
END
$$;

CREATE FUNCTION frozen_schema.keeps_many_dead_rows(known frozen_schema.mark) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  -- Reading so many takes a tenth of a second.
  many CONSTANT bigint := 200000;
BEGIN
  IF lower_inf(known.xids) OR many > (
    SELECT pg_stat_get_dead_tuples(own.indrelid)
    FROM pg_index own
    WHERE own.indexrelid = 'live_pkey'::regclass)
  THEN
    RETURN false;
  END IF;
  -- The type xid has only the lower 32 bits.
  RETURN (horizon_age()).transactions > age((lower(known.xids)::bigint % 4294967296)::text::xid);
END
$$;

CREATE FUNCTION frozen_schema.kept_names(joined text[]) RETURNS text[]
    LANGUAGE plpgsql
    AS $$
DECLARE
  -- The order of the array only says that the first name is the newest. Among the other names, one
  -- is older than the name that has declared it. So it comes last if that name has workers.
  newest CONSTANT text := (
    SELECT own.name
    FROM unnest(joined) WITH ORDINALITY own (name, nth)
    WHERE is_declared(own.name)
    ORDER BY
      own.nth > 1
        AND is_declared(
          (SELECT state.declared_by FROM kind_state state WHERE state.kind = own.name)),
      own.nth
    LIMIT 1);
  declared CONSTANT text[] := declared_names(newest);
  wanted   CONSTANT text[] := coalesce(wanted_names(newest), joined);
BEGIN
  RETURN ARRAY(
    SELECT own.name
    FROM unnest(joined) own (name)
    WHERE own.name = ANY (wanted)
      -- A name that is not declared together with the newest one may be declared by another kind.
      -- It stays only if it wants the newest name, too, or has no workers (NULL).
      AND (own.name = ANY (declared) OR (newest = ANY (wanted_names(own.name))) IS NOT FALSE));
END
$$;

CREATE FUNCTION frozen_schema.key_entries_read() RETURNS bigint
    LANGUAGE sql
    AS $$
  SELECT pg_stat_get_xact_tuples_returned('live_dedup'::regclass)
$$;

CREATE FUNCTION frozen_schema.key_holders(names text[], once_key text) RETURNS bigint[]
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
BEGIN
  RETURN ARRAY(
    SELECT holder.job_id
    FROM unnest(names) kind (name)
    CROSS JOIN LATERAL (
      SELECT call.job_id
      FROM once call
      WHERE call.kind = kind.name COLLATE "C" AND call.key = once_key COLLATE "C"
      OFFSET 0) holder
    GROUP BY holder.job_id
    ORDER BY EXISTS (SELECT FROM live job WHERE job.id = holder.job_id OFFSET 0) DESC,
      holder.job_id DESC);
END
$$;

CREATE FUNCTION frozen_schema.key_lock_id(key text) RETURNS bigint
    LANGUAGE sql STABLE
    AS $$
  SELECT hashtextextended(format('venturi %s %s', (current_schemas(false))[2], key), 0)
$$;

CREATE FUNCTION frozen_schema.key_of(at timestamp with time zone, id bigint) RETURNS numeric
    LANGUAGE sql STABLE
    AS $$
  SELECT CASE
    WHEN at > '2200-01-01Z' THEN 1e16
    WHEN at > 'epoch' THEN trunc(extract(epoch FROM at) * 1000000) + greatest(id, 0) * 1e-19
    ELSE 0
  END
$$;

CREATE FUNCTION frozen_schema.key_ranges(kind text, dedup_key text) RETURNS TABLE(first_at timestamp with time zone, last_at timestamp with time zone)
    LANGUAGE sql STABLE
    AS $$
  SELECT lower(span.times), upper(span.times)
  FROM (SELECT unnest(times_of_key(kind, dedup_key))) span (times)
$$;

CREATE FUNCTION frozen_schema.keyed_run_ended() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
  read_before CONSTANT bigint := key_entries_read();
BEGIN
  IF kind_replaces(NEW.kind)
    AND is_replaceable(NEW.id, NEW.kind, NEW.dedup_key, NEW.lane, NEW.run_count)
  THEN
    PERFORM replace_job(NEW.id, with_declared_names(ARRAY[NEW.kind]), NEW.dedup_key);
    PERFORM review_key_marks(ARRAY[NEW.kind], NEW.dedup_key, read_before);
  END IF;
  RETURN NULL;
END
$$;

CREATE FUNCTION frozen_schema.keys_for_signal_ids(job bigint) RETURNS TABLE(kind text, key text)
    LANGUAGE plpgsql STABLE ROWS 1
    AS $$
BEGIN
  RETURN QUERY
  SELECT own.kind COLLATE "default", own.key COLLATE "default"
  FROM once own
  WHERE own.job_id = job;

  IF NOT FOUND THEN
    -- BETWEEN, unlike =, keeps `job_id` in the order, and so selects the primary key.
    RETURN QUERY
    SELECT '', member.first_id::text
    FROM chain_link member, generate_series(1, (SELECT 1)) in_order
    WHERE member.job_id BETWEEN job AND job
    ORDER BY member.job_id
    LIMIT 1;
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.kind_expires(kind text) RETURNS double precision
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    AS $$
#variable_conflict use_variable
BEGIN
  RETURN (SELECT own.expires FROM policy own WHERE own.kind = kind COLLATE "C");
END
$$;

CREATE FUNCTION frozen_schema.kind_replaces(kind text) RETURNS boolean
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    AS $$
#variable_conflict use_variable
BEGIN
  RETURN (SELECT own.replaces FROM policy own WHERE own.kind = kind COLLATE "C");
END
$$;

CREATE FUNCTION frozen_schema.kinds_in_lane(lane text) RETURNS text[]
    LANGUAGE plpgsql STABLE
    AS $$
#variable_conflict use_variable
BEGIN
  RETURN ARRAY(
    WITH RECURSIVE sharers (kind) AS (
      (SELECT own.kind FROM turn own WHERE own.lane = lane ORDER BY own.kind DESC LIMIT 1)
      UNION ALL
      SELECT next.kind
      FROM sharers previous,
        LATERAL (
          SELECT own.kind
          FROM turn own
          WHERE own.lane = lane AND own.kind < previous.kind
          ORDER BY own.kind DESC
          LIMIT 1) next)
    SELECT sharer.kind FROM sharers sharer);
END
$$;

CREATE FUNCTION frozen_schema.kinds_of_caller() RETURNS text[]
    LANGUAGE plpgsql
    AS $$
BEGIN
  RETURN ARRAY(SELECT unnest(w.kinds) FROM worker w WHERE w.seen_at = now() ORDER BY w.name);
END
$$;

CREATE FUNCTION frozen_schema.kinds_to_count(known frozen_schema.mark, most integer) RETURNS text[]
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
  others text[] := '{}';
  -- The bounds of a gap, both exclusive.
  low    text COLLATE "C" := '';
  high   text COLLATE "C";
BEGIN
  -- The NULL stands for the gap behind the last kind.
  FOREACH high IN ARRAY ARRAY(SELECT unnest(known.kinds) COLLATE "C" ORDER BY 1) || NULL::text LOOP
    WHILE (cardinality(others) >= most) IS NOT TRUE LOOP
      IF high IS NULL THEN
        low := least(
          (SELECT job.kind FROM live job WHERE job.state = 0 AND job.kind > low
           ORDER BY job.kind, job.priority LIMIT 1),
          (SELECT job.kind FROM live job WHERE job.state = -1 AND job.kind > low
           ORDER BY job.kind, job.priority LIMIT 1),
          (SELECT job.kind FROM live job WHERE job.state = 1 AND job.kind > low
           ORDER BY job.kind, job.visible_at LIMIT 1));
      ELSE
        low := least(
          (SELECT job.kind FROM live job
           WHERE job.state = 0 AND job.kind > low AND job.kind < high
           ORDER BY job.kind, job.priority LIMIT 1),
          (SELECT job.kind FROM live job
           WHERE job.state = -1 AND job.kind > low AND job.kind < high
           ORDER BY job.kind, job.priority LIMIT 1),
          (SELECT job.kind FROM live job
           WHERE job.state = 1 AND job.kind > low AND job.kind < high
           ORDER BY job.kind, job.visible_at LIMIT 1));
      END IF;
      EXIT WHEN low IS NULL;
      others := others || low;
    END LOOP;
    low := high;
  END LOOP;
  RETURN others || known.kinds;
END
$$;

CREATE FUNCTION frozen_schema.kinds_with_pending_jobs(most integer) RETURNS text[]
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  RETURN kinds_to_count(mark_for_counts(), most);
END
$$;

CREATE FUNCTION frozen_schema.kinds_with_rate_or_order(kinds text[]) RETURNS text[]
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  RETURN ARRAY(
    SELECT own.kind
    FROM kind_state own
    WHERE own.kind = ANY (kinds)
      AND EXISTS (
        SELECT FROM limits rule
        WHERE rule.kind = ANY (coalesce(own.names, ARRAY[own.kind]))
          AND (rule.ordered OR rule.lane_starts IS NOT NULL OR rule.kind_starts IS NOT NULL)
        OFFSET 0));
END
$$;

CREATE FUNCTION frozen_schema.kinds_with_work_in_lanes(known frozen_schema.mark, kinds text[]) RETURNS text[]
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $_$
#variable_conflict use_variable
DECLARE
  -- One scan for each. The planner may leave a second ANY out of the bounds of the index.
  priorities CONSTANT smallint[] := '{0,1,2}';
BEGIN
  -- One scan for all kinds needs the same ranges for all.
  IF NOT kinds <@ known.kinds THEN
    known.times := '{(,)}';
    known.xids  := '{(,)}';
  END IF;

  -- Each plain search pays for this. So the mark answers for older entries, without a scan.
  RETURN ARRAY(
    (SELECT older.kind
     FROM jsonb_object_keys(known.older) part,
       substring(part FROM '^(?:change|turn) . (.*)$') older (kind)
     WHERE older.kind = ANY (kinds))
    UNION
    (SELECT change.kind
     FROM xid_ranges(known, 'recent') span, unnest(priorities) level (priority)
     CROSS JOIN LATERAL (
       SELECT change.kind
       FROM lane_change change
       WHERE change.kind = ANY (kinds) AND change.priority = level.priority
         AND change.xid BETWEEN span.first_xid AND span.last_xid
       LIMIT 1) change)
    UNION
    (SELECT own.kind
     FROM time_ranges(known, 'recent') span, unnest(priorities) level (priority)
     CROSS JOIN LATERAL (
       SELECT own.kind
       FROM turn own, generate_series(1, (SELECT 1)) in_order
       WHERE own.kind = ANY (kinds) AND own.priority = level.priority
         AND own.due BETWEEN span.first_at AND span.last_at
       ORDER BY own.kind, own.due
       LIMIT 1) own)
    UNION
    -- A shared lane has more capacity, for which any kind may wait.
    (SELECT own.kind
     FROM xid_ranges(known, 'change') span
     CROSS JOIN LATERAL (
       SELECT change.lane
       FROM lane_change change
       WHERE change.kind = '' AND change.priority = 0
         AND change.xid BETWEEN span.first_xid AND span.last_xid
       OFFSET 0) change
     CROSS JOIN LATERAL turns_in_lane('', change.lane) own
     WHERE own.kind = ANY (kinds) AND own.since IS NOT NULL
     LIMIT 1));
END
$_$;

CREATE FUNCTION frozen_schema.lane_entries_read() RETURNS bigint
    LANGUAGE plpgsql
    AS $$
BEGIN
  RETURN pg_stat_get_xact_tuples_returned('turn_pkey'::regclass)
    + pg_stat_get_xact_tuples_returned('live_lanes'::regclass)
    + pg_stat_get_xact_tuples_returned('live_begun'::regclass)
    + pg_stat_get_xact_tuples_returned('live_shared'::regclass);
END
$$;

CREATE FUNCTION frozen_schema.lane_freed() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    AS $$
BEGIN
  IF TG_TABLE_SCHEMA <> (current_schemas(false))[2] THEN
    PERFORM refuse_foreign_table();
  END IF;

  PERFORM note_room(coalesce(NEW.kind, OLD.kind), coalesce(NEW.lane, OLD.lane));

  -- Workers need a notification only if dead jobs stop the lanes of this kind.
  PERFORM wake_workers(unnest(joined.names))
  FROM names_of(coalesce(NEW.kind, OLD.kind)) joined (names),
    limits_of(joined.names, of_lane => '') rule
  WHERE rule.stops;
  RETURN NULL;
END
$$;

CREATE FUNCTION frozen_schema.lane_key(kind text, lane text) RETURNS bigint
    LANGUAGE sql STABLE
    AS $$
  SELECT hashtextextended(lane, hashtextextended(
    CASE WHEN lane >= '/' COLLATE "C" AND lane < '0' COLLATE "C" THEN '' ELSE kind END,
    'turn'::regclass::oid::bigint))
$$;

CREATE FUNCTION frozen_schema.lanes_with_ready_jobs(of_kind text) RETURNS TABLE(lane text)
    LANGUAGE sql STABLE
    AS $$
  SELECT waiting.lane
  FROM mark_for_counts() known, scan_ready_lanes(known, of_kind, most => 1000) waiting
$$;

CREATE FUNCTION frozen_schema.last_death(names text[], lane text) RETURNS timestamp with time zone
    LANGUAGE plpgsql STABLE STRICT
    AS $$
#variable_conflict use_variable
BEGIN
  RETURN (
    SELECT max(dead.finished_at)
    FROM unnest(names) own (kind)
    CROSS JOIN LATERAL (
      SELECT dead.finished_at
      FROM finished dead, generate_series(1, (SELECT 1)) in_order
      WHERE dead.kind = own.kind
        -- Unlike `=`, BETWEEN keeps the lane in the order, which only `finished_stops` has.
        AND dead.lane BETWEEN lane AND lane
        AND dead.status = 4 AND dead.lane > ''  -- the condition of that index
        AND dead.cancel_requested_at IS NULL
      ORDER BY dead.lane DESC, dead.finished_at DESC
      LIMIT 1) dead);
END
$$;

CREATE FUNCTION frozen_schema.last_run_has_failed(job bigint) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  RETURN (
    SELECT run.event IN (6, 9)
    FROM journal run, generate_series(1, (SELECT 1)) in_order
    WHERE run.job_id = job AND run.claimed_by IS NOT NULL
    ORDER BY run.run_no DESC
    LIMIT 1);
END
$$;

CREATE FUNCTION frozen_schema.late_job() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
DECLARE
  -- An assignment costs much less than PERFORM.
  ignored text;
BEGIN
  IF TG_TABLE_SCHEMA <> (current_schemas(false))[2] THEN
    PERFORM refuse_foreign_table();
  END IF;

  IF NEW.state = 0 THEN
    ignored := note_late_key(
      part_of_index('ready', NEW.kind, NEW.priority), key_of(NEW.created_at, NEW.id));
  ELSIF NEW.state = 1 THEN
    -- No mark will ever pass the end of a wait without a timeout.
    IF NEW.visible_at < 'infinity' THEN
      ignored := note_late_key(
        part_of_index('scheduled', NEW.kind, 0), key_of(NEW.visible_at, NEW.id));
    END IF;
    -- The trigger leaves out such a job only if it is due within seconds, and any worker takes it.
    IF NEW.unreadable_until = NEW.visible_at AND NEW.unreadable_at IS NOT NULL THEN
      ignored := note_late_key(
        part_of_index('unreadable', NEW.kind, 0), key_of(NEW.unreadable_at, 0));
    END IF;
  ELSE
    ignored := note_late_key(part_of_index('running', '', 0), key_of(NEW.claimed_at, NEW.id));
  END IF;
  RETURN NULL;
END
$$;

CREATE FUNCTION frozen_schema.late_turn() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
DECLARE
  -- An assignment costs much less than PERFORM.
  ignored text;
BEGIN
  IF TG_TABLE_SCHEMA <> (current_schemas(false))[2] THEN
    PERFORM refuse_foreign_table();
  END IF;

  IF NEW.due IS NULL THEN
    ignored := note_late_key(part_of_index('blocked', NEW.kind, 0), key_of(NEW.checked_at, 0));
  ELSE
    ignored := note_late_key(part_of_index('turn', NEW.kind, NEW.priority), key_of(NEW.due, 0));
  END IF;
  RETURN NULL;
END
$$;

CREATE FUNCTION frozen_schema.leave_lanes(kinds text[], lanes text[], OUT waiting text[]) RETURNS text[]
    LANGUAGE plpgsql STRICT
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
#variable_conflict use_variable
DECLARE
  -- The server's lock table holds only some thousand locks, for all sessions together.
  most_locks CONSTANT int := 100;
  names      text[];
  lane       text;
  blocked    text[];
BEGIN
  FOR nth IN 1 .. cardinality(lanes) LOOP
    names := names_of(kinds[nth]);
    lane  := lanes[nth];

    IF nth <= most_locks
      AND names[2] IS NULL
      AND lock_lane(names[1], names => NULL, lane => lane)
    THEN
      -- The kind has one name, and the lane is locked. So its turns say for sure if a job waits.
      blocked := blocked_kinds(names[1], lane);
      CONTINUE WHEN blocked IS NULL;
    ELSIF lane ^@ '/' THEN
      -- All kinds share this lane, and without its lock its turns may be outdated. So the worker is
      -- also told to search its own kind. That search takes the change, and wakes whoever waits.
      blocked := names || blocked_kinds(names[1], lane);
    ELSE
      -- Without the lock, assume that a job waits if the lane has a limit. An ordered one has 1.
      blocked := (SELECT names FROM rules_of_lane(names, lane) rule WHERE rule.most IS NOT NULL);
    END IF;

    PERFORM note_room(kinds[nth], lane);
    waiting := waiting || blocked;
  END LOOP;
END
$$;

CREATE FUNCTION frozen_schema.lift_cooldown(of_kind text, of_lane text) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    AS $$
DECLARE
  own CONSTANT text[] := hold_joined_names(of_kind);
BEGIN
  IF of_lane IS NULL THEN
    UPDATE kind_state state
    SET cools_until = NULL
    WHERE state.kind = ANY (own) AND state.cools_until > now();
  ELSE
    UPDATE lane cooldown
    SET cools_until = NULL, next_start = NULL
    WHERE cooldown.kind = ANY (own) AND cooldown.lane = of_lane
      -- coalesce hides the condition from `lane_cooling`, so that the primary key finds the row.
      AND coalesce(cooldown.cools_until, '-infinity') > now();
  END IF;
  RETURN FOUND;
END
$$;

CREATE FUNCTION frozen_schema.limit_silence(lease double precision) RETURNS integer
    LANGUAGE plpgsql STRICT
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
  setting CONSTANT text := 'idle_in_transaction_session_timeout';
  own     CONSTANT text := current_setting(setting);
  own_ms  CONSTANT int := date_part('epoch', own::interval) * 1000;
  most_ms int := least(ceil(lease * 1000), 2147483647);
  -- An assignment costs much less than PERFORM.
  ignored text;
BEGIN
  -- With NULL, set_config goes back to the session's default, and returns it.
  IF own_ms > 0 AND (own_ms <= most_ms OR set_config(setting, NULL, true) <> own) THEN
    most_ms := own_ms;
  END IF;
  ignored := set_config(setting, most_ms::text, true);

  -- A client that freezes during a large reply is not idle, because the server is still sending.
  -- Other systems than Linux would log each time that they lack this setting.
  IF current_setting('tcp_user_timeout')::int NOT BETWEEN 1 AND most_ms
    AND version() LIKE '%linux%'
  THEN
    ignored := set_config('tcp_user_timeout', most_ms::text, true);
  END IF;
  RETURN most_ms;
END
$$;

CREATE FUNCTION frozen_schema.limits_changed() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    AS $$
DECLARE
  -- The kinds that this DELETE has already handled. It handles each kind once, because each further
  -- call of mark_limited would read all deleted rows again.
  marked CONSTANT text[] := nullif(current_setting('venturi.marked', true), '')::text[];
  name   text;
  names  text[];
BEGIN
  IF TG_LEVEL = 'STATEMENT' THEN
    -- The DELETE has ended.
    PERFORM set_config('venturi.marked', '', true);
    RETURN NULL;
  -- 'inherited': move_rules moves a row between the names of one kind, which changes no limit.
  ELSIF current_setting('venturi.declaring', true) = 'inherited'
    OR TG_OP = 'DELETE' AND OLD.kind = ANY (marked)
  THEN
    RETURN NULL;
  ELSIF TG_OP = 'INSERT'
    AND is_loading_dump()
    -- Through JSON, because a row of `kind_state` has no such column.
    AND is_restored((to_jsonb(NEW) ->> 'changed_at')::timestamptz)
  THEN
    -- A dump has the marks, too, and its rows would collide with new ones. An old `changed_at`
    -- alone is not enough to tell, because old limits that are inserted by hand need their marks.
    RETURN NULL;
  ELSIF TG_OP = 'DELETE' THEN
    PERFORM set_config('venturi.marked', array_append(marked, OLD.kind)::text, true);
  END IF;

  FOREACH name IN ARRAY array_remove(ARRAY[OLD.kind, NEW.kind], NULL) LOOP
    -- mark_limited may have waited for a deployment that adds a name, and that has not seen this
    -- row. So repeat it until the names stay the same.
    WHILE names IS DISTINCT FROM names_of(name) LOOP
      names := names_of(name);
      PERFORM mark_limited(names);
    END LOOP;
  END LOOP;
  RETURN NULL;
END
$$;

CREATE TABLE frozen_schema.limits (
    kind text NOT NULL COLLATE pg_catalog."C",
    lane text DEFAULT ''::text NOT NULL COLLATE pg_catalog."C",
    declared boolean DEFAULT false NOT NULL,
    per_lane integer,
    in_all integer,
    lane_starts integer,
    lane_period double precision,
    lane_burst integer DEFAULT 1 NOT NULL,
    kind_starts integer,
    kind_period double precision,
    kind_burst integer DEFAULT 1 NOT NULL,
    ordered boolean DEFAULT false NOT NULL,
    stops boolean DEFAULT false NOT NULL,
    changed_at timestamp with time zone DEFAULT now() NOT NULL,
    lane_windows double precision[],
    kind_windows double precision[],
    unordered boolean DEFAULT false NOT NULL,
    goes_on boolean DEFAULT false NOT NULL,
    stops_since timestamp with time zone DEFAULT now() NOT NULL,
    CONSTRAINT limits_valid CHECK ((((octet_length(kind) >= 1) AND (octet_length(kind) <= 100)) AND (per_lane >= 0) AND (in_all >= 0) AND ((lane_starts IS NULL) = (lane_period IS NULL)) AND ((lane_burst >= 1) AND (lane_burst <= COALESCE(lane_starts, 1))) AND ((kind_starts IS NULL) = (kind_period IS NULL)) AND ((kind_burst >= 1) AND (kind_burst <= COALESCE(kind_starts, 1))) AND (lane_period > (0)::double precision) AND (kind_period > (0)::double precision) AND (ordered OR (NOT stops) OR (NOT declared)) AND ((lane = ''::text) OR ((NOT declared) AND (in_all IS NULL) AND (kind_starts IS NULL) AND (NOT (ordered OR unordered OR stops OR goes_on)))))),
    CONSTRAINT limits_windows CHECK ((declared OR (COALESCE(lane_windows, kind_windows) IS NULL)))
);

CREATE FUNCTION frozen_schema.limits_of(names text[], of_lane text) RETURNS SETOF frozen_schema.limits
    LANGUAGE sql STABLE
    AS $$
  SELECT applied.*
  FROM ruling_row(names, of_lane) rule
  -- Most kinds have no override, and call no function.
  CROSS JOIN LATERAL (
    SELECT rule.* WHERE rule.declared
    UNION ALL
    SELECT * FROM over_declared(rule.kind, of_lane) WHERE NOT rule.declared) applied
$$;

CREATE FUNCTION frozen_schema.limits_of_kind(of_kind text) RETURNS SETOF frozen_schema.limits
    LANGUAGE plpgsql STABLE STRICT
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
DECLARE
  names CONSTANT text[] := names_of(of_kind);
BEGIN
  RETURN QUERY SELECT * FROM limits_of(names, of_lane => '');
END
$$;

CREATE FUNCTION frozen_schema.lingered_at(visible_at timestamp with time zone, losses smallint, linger double precision) RETURNS timestamp with time zone
    LANGUAGE sql STABLE
    AS $$
  SELECT visible_at
    + make_interval(secs => CASE WHEN losses < 2 THEN linger ELSE 0 END)
$$;

CREATE FUNCTION frozen_schema.lingering_in_all_lanes(kinds text[], names text[], size integer, linger double precision, counts_all boolean, at timestamp with time zone, OUT jobs integer, OUT due timestamp with time zone, OUT urgent timestamp with time zone) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  most_changes CONSTANT int := 500;
  -- The limits of a lane are costly to check. After so many checks, lanes are taken to be open.
  checks_left  int := 32;
  known        CONSTANT mark := current_mark();
  is_tidy      CONSTANT boolean := has_few_dead_rows();
  changed      text[];
  -- The summary of one name, priority and lane: without its limits, and as it counts.
  unchecked    record;
  waiting      record;
BEGIN
  -- Step 1: find the lanes with changes. Those of shared lanes have the empty kind.
  SELECT
    array_agg(DISTINCT change.lane),
    CASE WHEN count(*) >= most_changes OR bool_or(change.is_for_many) THEN at END
  INTO changed, due
  FROM (
    SELECT change.lane,
      change.sweeps AND change.lane = '' OR is_walk(change.sweeps, change.since) AS is_for_many
    FROM unnest(kinds || ''::text) own (kind),
      unnest(CASE own.kind WHEN '' THEN '{0}'::smallint[] ELSE '{0,1,2}' END) level (priority),
      changes_of_queue(known, own.kind, level.priority) change
    LIMIT most_changes) change;
  IF due IS NOT NULL THEN
    -- There are too many changes, or a sweep, which stands for many lanes. Only a claim can find
    -- out what they mean, so report a full batch.
    jobs := size;
    RETURN;
  END IF;

  -- Step 2: a lane that waits for its rate or cooldown has its turn in the future. The worker has
  -- to ask again when the first such lane opens.
  SELECT min(future.due) INTO due
  FROM unnest(kinds) own (kind), generate_series(0, 2) level (priority), LATERAL (
    SELECT future.due
    FROM turn future, generate_series(1, (SELECT 1)) in_order
    WHERE future.kind = own.kind AND future.priority = level.priority AND future.due > at
    ORDER BY future.due
    LIMIT 1) future;

  -- Step 3: add up the lanes with a due turn or a change. The empty lane stands for the jobs
  -- without a lane. A UNION would read all these turns before the loop can stop at a full batch.
  jobs    := 0;
  changed := ''::text || array_remove(changed, '');
  FOR unchecked IN
    SELECT own.kind, level.priority, candidate.lane, bound.since, summary.*
    FROM unnest(kinds) own (kind),
      unnest('{0,1,2}'::smallint[]) level (priority),
      LATERAL (
        SELECT unnest(changed) AS lane
        UNION ALL
        (SELECT due_turn.lane
         FROM (SELECT unnest(possible_times(known, 'turn', own.kind, level.priority))) span (times)
         CROSS JOIN LATERAL (
           SELECT due_turn.lane
           FROM turn due_turn, generate_series(1, (SELECT 1)) in_order
           WHERE due_turn.kind = own.kind AND due_turn.priority = level.priority
             AND due_turn.due BETWEEN lower(span.times) AND least(upper(span.times), at)
             AND due_turn.lane <> ALL (changed)
           ORDER BY due_turn.due
           LIMIT size + most_changes) due_turn
         LIMIT size + most_changes)) candidate,
      LATERAL (
        SELECT CASE
          WHEN is_tidy OR candidate.lane = '' THEN '-infinity'
          ELSE ready_since(ARRAY[own.kind], candidate.lane)
        END
        OFFSET 0) bound (since),
      lingering_jobs(
        known, own.kind, level.priority, candidate.lane, bound.since, size, linger) summary
    WHERE summary.jobs > 0
  LOOP
    SELECT unchecked.jobs, unchecked.due, unchecked.urgent INTO waiting;

    -- Spend a check only on a lane that has several jobs, or that would make the batch due now.
    -- A single job that still lingers hardly changes the answer.
    IF unchecked.lane > ''
      AND checks_left > 0
      AND (unchecked.jobs > 1 OR least(unchecked.due, unchecked.urgent) <= at)
    THEN
      checks_left := checks_left - 1;
      waiting     := lingering_in_lane(
        unchecked.kind, unchecked.priority, unchecked.lane, unchecked.since, names, size, linger,
        at);
    END IF;

    jobs   := jobs + waiting.jobs;
    due    := least(due, waiting.due);
    urgent := least(urgent, waiting.urgent);
    EXIT WHEN jobs >= size OR due <= at AND NOT counts_all;
  END LOOP;
END
$$;

CREATE FUNCTION frozen_schema.lingering_in_lane(kind text, priority integer, lane text, since timestamp with time zone, names text[], size integer, linger double precision, at timestamp with time zone, OUT jobs integer, OUT due timestamp with time zone, OUT urgent timestamp with time zone) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  capacity CONSTANT record := room_in_lane(names, lane, at);
  rules    record;
  saved    record;
BEGIN
  -- The lane is blocked. An open lane has NULL as its reason, and goes on below. So does a lane
  -- that waits for its rate, because room_in_lane does not know that batches save up starts.
  IF capacity.reason <> 'rate of lane' THEN
    jobs := 0;
    due  := capacity.free_at;

    -- A shared lane may be full of the jobs of other kinds. Their ends wake this kind only if it
    -- has a turn that waits in the lane, and only a claim stores a turn. So until it has one, the
    -- batch becomes due as if the lane were open.
    IF due IS NULL AND lane ^@ '/' AND (kind = ANY (blocked_kinds(kind, lane))) IS NOT TRUE THEN
      SELECT waiting.due, waiting.urgent INTO due, urgent
      FROM lingering_jobs(NULL, kind, priority, lane, since, size, linger) waiting;
    END IF;
    RETURN;
  END IF;

  -- The lane can add no more jobs to the batch than it may run at once.
  SELECT * INTO rules FROM rules_of_lane(names, lane);
  SELECT * INTO jobs, due, urgent
  FROM lingering_jobs(
    NULL, kind, priority, lane, since, size => least(size, rules.most), linger => linger);

  IF (rules.rate).starts IS NOT NULL THEN
    saved := saved_starts(names, lane, rules.rate, size, linger, at, jobs);
    jobs  := saved.jobs;
    due   := greatest(due, saved.due);
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.lingering_jobs(known frozen_schema.mark, of_kind text, of_priority integer, of_lane text, since timestamp with time zone, size integer, linger double precision) RETURNS TABLE(jobs integer, due timestamp with time zone, urgent timestamp with time zone)
    LANGUAGE sql STABLE
    AS $$
  SELECT
    count(*)::int,
    min(lingered_at(job.visible_at, job.losses, linger)),
    min(urgent_at(job.visible_at, job.start_by))
  FROM first_ready_jobs(known, of_kind, of_priority, of_lane, since, size) job
$$;

CREATE FUNCTION frozen_schema.link_successor(job bigint, successor bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
  first   CONSTANT bigint := first_job(job);
  at      CONSTANT timestamptz := clock_timestamp();
  -- True if a finished child is dead or cancelled, or has children of its own.
  -- BETWEEN, unlike =, keeps `parent` in the order, and so selects `finished_children`.
  is_open CONSTANT boolean := (
    SELECT true
    FROM finished child, generate_series(1, (SELECT 1)) in_order
    WHERE child.parent BETWEEN job AND job
      AND (child.status + 0 > 3
        OR EXISTS (
          SELECT FROM journal entry
          WHERE entry.job_id = child.id AND entry.event = 15
          OFFSET 0))
    ORDER BY child.parent, child.id
    LIMIT 1) IS NOT NULL;
BEGIN
  INSERT INTO chain_link (job_id, first_id, stored_at, check_at, has_open_family)
  VALUES (job, first, at, at + interval '24 h', is_open),
         (successor, first, at, at + interval '24 h', false)
  ON CONFLICT (job_id) DO UPDATE
  SET first_id = first, check_at = excluded.check_at, has_open_family = excluded.has_open_family;
END
$$;

CREATE FUNCTION frozen_schema.list_runs(of_kind text, starting bigint[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
  keeps   boolean := of_kind = ANY (nullif(current_setting('venturi.listed', true), '')::text[]);
  list    record;
  runs    record;
  entries bigint;
  -- An assignment costs much less than PERFORM.
  ignored text;
BEGIN
  IF keeps THEN
    SELECT * INTO list FROM run_list_of(of_kind);
    IF list.job_ids IS NULL THEN
      -- A new list can't begin while another claim holds the lock and starts jobs that it lacks.
      keeps := pg_try_advisory_xact_lock(~lane_key(of_kind, lane => ''));
    ELSE
      ignored := pg_advisory_xact_lock(~lane_key(of_kind, lane => ''));
      -- The old snapshot also keeps the first version of the list, although that is deleted. So
      -- the snapshot has ended when a lookup of that version reads no index entry.
      entries := pg_stat_get_xact_tuples_returned(to_regclass('run_list_pkey'));
      PERFORM
      FROM run_list stored
      WHERE stored.kind = of_kind AND stored.version = list.first_version;
      keeps := pg_stat_get_xact_tuples_returned(to_regclass('run_list_pkey')) > entries;
    END IF;
  END IF;

  IF keeps IS NOT TRUE THEN
    ignored := drop_run_list(of_kind);
    RETURN;
  END IF;

  -- Read both again under the lock, because another claim may have committed since the count.
  SELECT * INTO list FROM run_list_of(of_kind);
  runs := runs_of_kind(of_kind, most_ended => NULL);

  list.version := coalesce(list.version, 0) + 1;
  WITH replaced AS (DELETE FROM run_list stored WHERE stored.ctid = list.tid)
  INSERT INTO run_list (version, first_version, kind, job_ids, job_tids)
  VALUES (
    list.version,
    CASE WHEN list.job_ids IS NULL THEN list.version ELSE list.first_version END,
    of_kind,
    runs.ids || starting,
    runs.tids);  -- the starting jobs get no TID, because the claim is about to move their rows
END
$$;

CREATE FUNCTION frozen_schema.list_shards() RETURNS TABLE(table_name text, shard_name text)
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  IF to_regclass('pg_catalog.pg_dist_shard') IS NULL THEN
    RETURN;
  ELSIF EXISTS (SELECT FROM pg_dist_shard s WHERE s.logicalrelid = to_regclass('live')) THEN
    RETURN QUERY
    SELECT c.relname::text, c.relname || '_' || s.shardid
    FROM pg_dist_shard s JOIN pg_class c ON c.oid = s.logicalrelid JOIN pg_namespace n ON n.oid = c.relnamespace
    WHERE n.nspname = (current_schemas(false))[2];
  END IF;
END
$$;

CREATE TABLE frozen_schema.worker (
    name text NOT NULL COLLATE pg_catalog."C",
    version text NOT NULL,
    kinds text[] NOT NULL COLLATE pg_catalog."C",
    slots integer,
    started_at timestamp with time zone DEFAULT now() NOT NULL,
    seen_at timestamp with time zone DEFAULT now() NOT NULL,
    expires_at timestamp with time zone NOT NULL,
    remove_at timestamp with time zone,
    schedules jsonb
)
WITH (fillfactor='50');

CREATE FUNCTION frozen_schema.listed_workers() RETURNS SETOF frozen_schema.worker
    LANGUAGE plpgsql STABLE ROWS 10
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
DECLARE
  member worker;
BEGIN
  SELECT own.* INTO member FROM worker own ORDER BY own.name DESC LIMIT 1;
  WHILE FOUND LOOP
    RETURN NEXT member;
    SELECT own.* INTO member
    FROM worker own
    WHERE own.name < member.name
    ORDER BY own.name DESC
    LIMIT 1;
  END LOOP;
END
$$;

CREATE FUNCTION frozen_schema.living_keys(index text, kind text, priority integer, older nummultirange, passed nummultirange) RETURNS nummultirange
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  -- Running jobs end in any order, so it reads them all. The other indexes lose their entries at
  -- the front, and the rest of a backlog is not worth reading again and again.
  is_queue    CONSTANT boolean := index <> 'running';
  most_keys   CONSTANT int := CASE WHEN is_queue THEN 16 ELSE 2000 END;
  -- Few statements read the blocked lanes, but each has to read the mark.
  most_ranges CONSTANT int := CASE
    WHEN index = 'blocked' THEN 8 WHEN is_queue THEN 200 ELSE 2000
  END;
  most_found  CONSTANT int := CASE WHEN is_queue THEN 16 END;
  living      nummultirange := '{}';
  found       int := 0;
  span        record;
  keys        numeric[];
BEGIN
  IF older <> '{}' THEN
    older := close_small_gaps(older, index, most_ranges);
  END IF;

  -- The two stay apart. Otherwise a range that begins with many living entries would grow for ever.
  FOR span IN
    SELECT unnest(older) AS keys, false AS is_new UNION ALL SELECT unnest(passed), true
  LOOP
    IF found >= most_found AND NOT span.is_new THEN
      living := living + multirange(span.keys);
      CONTINUE;
    END IF;

    keys := first_keys(index, kind, priority, span.keys, most_keys);
    CONTINUE WHEN keys = '{}';
    found  := found + 1;
    living := living + (SELECT range_agg(numrange(key, key, '[]')) FROM unnest(keys) key);
    IF cardinality(keys) = most_keys THEN
      living := living + multirange(numrange(keys[most_keys], upper(span.keys), '[]'));
    END IF;
  END LOOP;
  RETURN CASE WHEN living = '{}' THEN living ELSE close_small_gaps(living, index, most_ranges) END;
END
$$;

CREATE FUNCTION frozen_schema.lock_for_handover(job bigint) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
DECLARE
  schedules CONSTANT text[] := schedules_of(job);
BEGIN
  -- In each table, the rows that it could lock must be as many as there are.
  RETURN
    (SELECT count(*) FROM once own WHERE own.job_id = job) = (
      SELECT count(*)
      FROM (
        SELECT FROM once own
        WHERE own.job_id = job
        FOR UPDATE SKIP LOCKED) locked)

    AND (
      SELECT count(*)
      FROM live child
      WHERE child.parent = job AND child.cancel_requested_at IS NULL
    ) = (
      SELECT count(*)
      FROM (
        SELECT FROM live child
        WHERE child.parent = job AND child.cancel_requested_at IS NULL
        FOR NO KEY UPDATE SKIP LOCKED) locked)

    -- The test for an empty array is for the planner, as in `hand_over`.
    AND cardinality(schedules) = (
      SELECT count(*)
      FROM (
        SELECT FROM schedule own
        WHERE schedules <> '{}' AND own.name = ANY (schedules)
        FOR NO KEY UPDATE SKIP LOCKED) locked);
END
$$;

CREATE FUNCTION frozen_schema.lock_lane(kind text, names text[], lane text) RETURNS boolean
    LANGUAGE sql
    AS $$
  SELECT CASE
    WHEN names IS NULL THEN pg_try_advisory_xact_lock(lane_key(kind, lane))
    ELSE lock_under_names(names, lane)
  END
$$;

CREATE FUNCTION frozen_schema.lock_named(job frozen_schema.named_job, OUT tid tid) RETURNS tid
    LANGUAGE plpgsql
    AS $$
BEGIN
  SELECT stored.ctid INTO tid
  FROM live stored
  WHERE stored.id = job.id
    AND stored.losses < 2
    AND CASE stored.state
      WHEN 0 THEN job.lane IS NULL
      WHEN -1 THEN (stored.lane, stored.created_at) = (job.lane, job.created_at)
    END
  FOR NO KEY UPDATE SKIP LOCKED;

  -- An enqueue that holds the row is asked to leave it alone next time.
  IF NOT FOUND THEN
    PERFORM lock_or_want(stored.id)
    FROM live stored
    WHERE stored.id = job.id AND may_be_held(stored.id, stored.dedup_key);
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.lock_names(all_names text[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
  PERFORM pg_advisory_xact_lock(name_key(unnest(all_names)));

  -- A change by hand does not call hold_names, but its trigger locks these rows (mark_limited).
  PERFORM
  FROM unnest(all_names) own (kind),
    LATERAL (SELECT FROM kind_state state WHERE state.kind = own.kind FOR NO KEY UPDATE) locked;
END
$$;

CREATE FUNCTION frozen_schema.lock_next_jobs(job bigint, tasks json, wait boolean) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET jit TO 'off'
    AS $$
DECLARE
  keyed record;
  met   record;
BEGIN
  FOR keyed IN
    SELECT given.task, given.formerly
    FROM read_next_jobs(tasks) given
    WHERE (given.task).once_key IS NOT NULL OR (given.task).dedup_key IS NOT NULL
    -- The order that store_keyed asks for, so that two transactions don't wait for each other.
    ORDER BY (given.task).kind, (given.task).once_key, (given.task).dedup_key
  LOOP
    met := meet_keys(
      keyed.task, with_declared_names((keyed.task).kind || keyed.formerly),
      expected => '*', skip => ARRAY[job], wait => wait);
    IF met.answer = 'busy' THEN
      RETURN false;
    END IF;
  END LOOP;
  RETURN true;
END
$$;

CREATE FUNCTION frozen_schema.lock_or_want(job bigint) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
DECLARE
  tried CONSTANT int := coalesce(nullif(current_setting('venturi.tried_jobs', true), '')::int, 0);
BEGIN
  PERFORM set_config('venturi.tried_jobs', (tried + 1)::text, true);
  PERFORM FROM live own
  WHERE own.id = job AND own.state + 0 < 2
  FOR NO KEY UPDATE SKIP LOCKED;
  IF FOUND THEN
    RETURN true;
  END IF;

  INSERT INTO wanted_job (job_id, xid, run_no)
  SELECT own.id, txid_current(), own.run_count
  FROM live own
  WHERE own.id = job
    AND own.state + 0 < 2
    -- A key that is not busy is free at the next try. IS TRUE hides this from the indexes.
    AND (own.visible_at < clock_timestamp() - interval '0.5 s') IS TRUE
    -- One job at a time, or a key would get more and more of them while workers prefer other work.
    AND NOT EXISTS (
      SELECT FROM jobs_with_key(ARRAY[own.kind], own.dedup_key) other
      WHERE other.state < 2
        AND coalesce(other.lane, '') = coalesce(own.lane, '')
        AND other.priority <= own.priority
        AND other.visible_at < clock_timestamp()
        AND is_wanted(other.id, other.run_count)
      OFFSET 0)
  ON CONFLICT DO NOTHING;
  RETURN false;
END
$$;

CREATE FUNCTION frozen_schema.lock_task_keys(keys text[], wait boolean) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
DECLARE
  key     text;
  lock_id bigint;
BEGIN
  -- A queue need not give way, because it holds the keys for only one statement. A transaction does
  -- so before its first lock, so that it holds none of these keys while it waits.
  IF wait THEN
    FOREACH key IN ARRAY keys LOOP
      PERFORM give_way(job => NULL, key_lock => key_lock_id(key));
    END LOOP;
  END IF;

  FOREACH key IN ARRAY keys LOOP
    lock_id := key_lock_id(key);
    IF NOT pg_try_advisory_xact_lock(lock_id) THEN
      IF wait IS NOT TRUE THEN
        PERFORM want_lock(lock_id);
        RETURN false;
      END IF;
      PERFORM pg_advisory_xact_lock(lock_id);
    END IF;
  END LOOP;
  RETURN true;
END
$$;

CREATE FUNCTION frozen_schema.lock_under_names(names text[], lane text) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
BEGIN
  RETURN NOT EXISTS (
    SELECT FROM unnest(names) name (kind)
    WHERE NOT pg_try_advisory_xact_lock(lane_key(name.kind, lane)));
END
$$;

CREATE FUNCTION frozen_schema.look_ahead(claim frozen_schema.claim_request, queues frozen_schema.claim_queue[], room integer[], kinds frozen_schema.held_kind[], taken frozen_schema.claim_offer[], at timestamp with time zone, OUT has_rest boolean, OUT free_at timestamp with time zone) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
  queue claim_queue;
  kind  held_kind;
  jobs  int;
  opens timestamptz;
BEGIN
  has_rest := false;
  FOREACH queue IN ARRAY queues LOOP
    has_rest := has_rest OR queue.first_change IS NOT NULL;

    -- Skip a queue that has no turn, and either no job or one that has come during this claim. That
    -- job will be announced. If it counted here, a steady stream would never let the searches end.
    CONTINUE WHEN queue.first_turn IS NULL
      AND (queue.first_job NOT BETWEEN statement_timestamp() AND clock_timestamp()) IS NOT TRUE;

    -- `(queue_index + 2) / 3` is the index of a queue's kind. Count the jobs that use the same
    -- capacity of the worker: those of all priorities, and of all names that share a cap.
    kind := kinds[(queue.queue_index + 2) / 3];
    jobs := (
      SELECT count(*)
      FROM unnest(taken) offer
      WHERE place_of_room(claim.room, (offer.queue_index + 2) / 3)
        = place_of_room(claim.room, (queue.queue_index + 2) / 3));

    IF least(room[queue.queue_index], kind.permits) <= jobs THEN
      -- The worker or the kind is full, so another claim would get nothing of this queue now.
      free_at := least(free_at, kind.free_at);
    ELSE
      -- When the rate of the whole kind allows a start. NULL: it does now, or there is no rate.
      opens := CASE
        WHEN kind.starts IS NOT NULL THEN
          (room_in_rate(kind.names, lane => '', rate => kind.rate, since => at, at => at)).free_at
      END;
      has_rest := has_rest OR opens IS NULL AND queue.age IS NOT NULL;
      -- A lane waits for both that rate and its turn. Without an age, the turn was not due when the
      -- queues were read. It may be due by now, so it counts even if it is in the past.
      free_at := least(free_at, greatest(opens, CASE
        WHEN queue.age IS NULL OR opens IS NULL AND queue.first_turn > at THEN queue.first_turn
      END));
    END IF;
  END LOOP;
END
$$;

CREATE FUNCTION frozen_schema.lost_key(job bigint, OUT names text[], OUT of_key text) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  -- The transaction of a handler has moved the job already.
  SELECT with_declared_names(ARRAY[own.kind]), own.dedup_key INTO names, of_key
  FROM (
    SELECT running.kind, running.dedup_key FROM live running WHERE running.id = job
    UNION ALL
    SELECT ended.kind, ended.dedup_key FROM finished ended WHERE ended.id = job
    LIMIT 1) own
  WHERE own.dedup_key IS NOT NULL AND kind_replaces(own.kind);

  IF NOT EXISTS (SELECT FROM jobs_with_key(names, of_key) other WHERE other.id > job) THEN
    of_key := NULL;
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.lowest_id(first_at timestamp with time zone, first_id bigint) RETURNS bigint
    LANGUAGE sql IMMUTABLE
    AS $$
  SELECT coalesce(CASE WHEN first_at IS NULL THEN first_id END, -9223372036854775808)
$$;

CREATE FUNCTION frozen_schema.mark_for_counts(OUT known frozen_schema.mark) RETURNS frozen_schema.mark
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  IF has_few_dead_rows() THEN
    known.kinds := '{}';
    known.times := '{(,)}';
    known.xids  := '{(,)}';
    known.older := '{}';
  ELSE
    known := current_mark();
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.mark_limited(names text[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
  name text;
BEGIN
  FOREACH name IN ARRAY names LOOP
    -- Lock first, and check afterwards. Otherwise the end of a cooldown might remove the mark for
    -- limits that another transaction is just storing.
    PERFORM FROM kind_state state WHERE state.kind = name FOR NO KEY UPDATE;

    IF EXISTS (SELECT FROM limits rule WHERE rule.kind = ANY (names))
      OR EXISTS (
        SELECT FROM kind_state state WHERE state.kind = name AND state.cools_until IS NOT NULL)
    THEN
      -- Plain claims may start more jobs until this transaction commits. So `unmarked` asks the
      -- next count to call mark_runs again. A higher `needs` is that of a newer release, and stays.
      INSERT INTO kind_state AS state (kind, needs, unmarked)
      VALUES (name, 1, true)
      ON CONFLICT ON CONSTRAINT kind_state_pkey DO UPDATE
      SET needs = 1, unmarked = true
      WHERE state.needs < 1;
      IF FOUND THEN
        PERFORM mark_runs(ARRAY[name]);
      END IF;
    ELSE
      UPDATE kind_state state
      SET needs = 0
      WHERE state.kind = name AND state.needs = 1;
    END IF;

    PERFORM wake_workers(name);
  END LOOP;
END
$$;

CREATE FUNCTION frozen_schema.mark_newest_tasks(jobs bigint[]) RETURNS void
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  INSERT INTO requeue_marker AS marker (kind, dedup_key, job_id, lane, task_at)
  SELECT DISTINCT ON (job.kind, job.dedup_key)
    job.kind, job.dedup_key, job.id, job.lane, task_time(job.id, job.created_at) AS task_at
  FROM unnest(jobs) given (id)
  CROSS JOIN LATERAL (
    SELECT own.id, own.kind, own.dedup_key, own.lane, own.created_at
    FROM live own
    WHERE own.id = given.id
    UNION ALL
    SELECT own.id, own.kind, own.dedup_key, own.lane, own.created_at
    FROM finished own
    WHERE own.id = given.id
      AND own.status + 0 > 3
    OFFSET 0) job
  WHERE job.dedup_key IS NOT NULL
  -- All callers lock the markers in this order, so that none can deadlock.
  ORDER BY job.kind, job.dedup_key, task_at DESC, job.id DESC
  ON CONFLICT (kind, dedup_key) DO UPDATE
  SET job_id = excluded.job_id, lane = excluded.lane, task_at = excluded.task_at
  WHERE (excluded.task_at, excluded.job_id) > (marker.task_at, marker.job_id);
END
$$;

CREATE FUNCTION frozen_schema.mark_runs(names text[]) RETURNS integer
    LANGUAGE plpgsql
    AS $$
DECLARE
  runs   CONSTANT bigint[] := ARRAY(
    SELECT run.id
    FROM complete_mark() known, runs_within(known) run
    WHERE run.kind = ANY (names) AND run.lane IS NULL);
  marked int;
BEGIN
  UPDATE live job
  SET lane = ''
  WHERE job.id = ANY (ARRAY(
    SELECT run.id
    FROM live run
    -- An empty array implies the condition of any partial index, which the server might read whole.
    WHERE runs <> '{}' AND run.id = ANY (runs)
      AND num_nulls(run.lane) = 1  -- IS NULL, hidden from the indexes
    FOR NO KEY UPDATE SKIP LOCKED));
  GET DIAGNOSTICS marked = ROW_COUNT;

  RETURN cardinality(runs) - marked;
END
$$;

CREATE FUNCTION frozen_schema.marked_jobs(names text[], of_key text) RETURNS TABLE(id bigint)
    LANGUAGE sql STABLE
    AS $$
  SELECT marker.job_id
  FROM unnest(names) known (name)
  CROSS JOIN LATERAL (
    SELECT marker.job_id
    FROM requeue_marker marker
    -- From the end, it mostly finds the row before the versions that an old snapshot keeps.
    -- Unlike `=`, BETWEEN keeps the key in the order.
    WHERE marker.kind = known.name COLLATE "C"
      AND marker.dedup_key BETWEEN (of_key COLLATE "C") AND (of_key COLLATE "C")
    ORDER BY marker.dedup_key DESC
    LIMIT 1) marker
$$;

CREATE FUNCTION frozen_schema.may_be_held(job bigint, dedup_key text) RETURNS boolean
    LANGUAGE sql
    AS $$
  SELECT CASE
    WHEN dedup_key IS NULL OR current_setting('venturi.tried_jobs', true) = '16' THEN false
    ELSE NOT pg_try_advisory_xact_lock_shared(hashtextextended('venturi hold', job % 256))
  END
$$;

CREATE FUNCTION frozen_schema.may_go_on(claim frozen_schema.claim_request, backlog frozen_schema.lane_backlog, survey_lasts double precision, at timestamp with time zone) RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
  SELECT date_part('epoch', at) - backlog.surveyed_at BETWEEN 0 AND survey_lasts
    -- serve_round takes only turns from before that read. Within 3 ms of it, the round is about to
    -- reach the turns that were moved since, and an attempt is not worth its cost.
    AND backlog.first_turn < backlog.surveyed_at - 0.003
    -- The claim may take this priority,
    AND claim.floor <= (backlog.queue_index - 1) % 3
    -- and may fill all its slots with this kind. Each job needs the lock of a lane, so 100 at most.
    AND claim.want <= least(claim.room[(backlog.queue_index + 2) / 3], 100)
$$;

CREATE FUNCTION frozen_schema.meet_keys(task frozen_schema.new_task, names text[], expected text, skip bigint[], wait boolean, OUT answer text, OUT earlier_job bigint, OUT pending frozen_schema.merge_candidate) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
  -- A forgotten transaction with the key must not block requests for ever. A timeout that the
  -- session has set takes precedence.
  longest_wait CONSTANT text := '5s';
  limits_wait  CONSTANT boolean := wait AND current_setting('lock_timeout') = '0';
  -- The keys with their kinds, as key_lock_id takes them. NULL: the task has no such key.
  dedup_lock   CONSTANT text := task.kind || ' ' || task.dedup_key;
  once_locks   text[];
  held         record;
  ignored      text;
BEGIN
  IF NOT sees_new_commits() THEN
    RAISE EXCEPTION
      'venturi: a job with a dedup key or a once key cannot be enqueued in a transaction that is %',
      current_setting('transaction_isolation')
    USING ERRCODE = 'VT001',
      DETAIL = 'Its snapshot does not show what others have enqueued while it waited for the key.',
      HINT = 'Use a transaction that is READ COMMITTED.';
  END IF;

  IF limits_wait THEN
    ignored := set_config('lock_timeout', longest_wait, true);
  END IF;
  IF task.once_key IS NOT NULL THEN
    once_locks := ARRAY(SELECT name || ' once ' || task.once_key FROM unnest(names) name);
  END IF;

  -- The statements after the locks have later snapshots, which show what the last holder has
  -- committed.
  IF NOT lock_task_keys(array_remove(once_locks || dedup_lock, NULL), wait) THEN
    answer := 'busy';
  ELSIF task.once_key IS NOT NULL THEN
    -- One statement, so that key and job are seen on the same side of a handover.
    SELECT call.job_id,
      CASE
        WHEN call.expires_at > clock_timestamp() AND call.is_over IS NULL THEN 'repeated'
        -- A unique job that enqueues a task with its own key hands that key on.
        WHEN call.job_id = ANY (skip) THEN NULL
        WHEN holds_key(call.job_id, task.once_key, task.until_ended) THEN 'repeated'
      END
    INTO earlier_job, answer
    FROM unnest(names) known (name)
    CROSS JOIN LATERAL (
      SELECT call.job_id, call.expires_at, call.is_over
      FROM once call
      -- From the end, it mostly finds the row before the versions that an old snapshot keeps.
      -- Unlike `=`, BETWEEN keeps the key in the order.
      WHERE call.kind = known.name COLLATE "C"
        AND call.key BETWEEN task.once_key AND task.once_key
      ORDER BY call.key DESC
      LIMIT 1) call
    -- A renamed kind may have the key under several names. One that still counts decides.
    ORDER BY 2 NULLS LAST
    LIMIT 1;
    IF answer = 'repeated' THEN
      ignored := check_dropped_task(earlier_job, task.once_key, skip);
    END IF;
  END IF;
  IF answer IS NULL AND task.dedup_key IS NOT NULL THEN
    held    := hold_candidate(task, expected, skip, wait);
    answer  := held.answer;
    pending := held.pending;
  END IF;

  IF wait IS NOT TRUE THEN
    PERFORM review_wanted_keys(once_locks, dedup_lock, expected, answer);
  END IF;

  -- An error resets it as well, because the setting is the transaction's.
  IF limits_wait THEN
    ignored := set_config('lock_timeout', '0', true);
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.merge_task(task frozen_schema.new_task, pending frozen_schema.merge_candidate, decision text, at timestamp with time zone) RETURNS frozen_schema.stored_task
    LANGUAGE plpgsql
    AS $$
#variable_conflict use_variable
DECLARE
  stored CONSTANT stored_task := CASE decision
    WHEN 'keep' THEN keep_job(task, pending, at)
    ELSE rewrite_job(task, pending, is_of_both => decision = 'with', at => at)
  END;
BEGIN
  INSERT INTO journal (job_id, run_no, event, at, note)
  VALUES (pending.id, pending.run_count, 10, at, stored.answer);
  RETURN stored;
END
$$;

CREATE FUNCTION frozen_schema.missing_key(kind text, has_dedup_key boolean, has_once_key boolean) RETURNS text
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    AS $$
#variable_conflict use_variable
BEGIN
  RETURN (
    SELECT CASE
      WHEN own.needs_key AND NOT has_dedup_key THEN 'dedup'
      WHEN own.is_unique AND NOT has_once_key THEN 'unique'
    END
    FROM policy own
    WHERE own.kind = kind COLLATE "C");
END
$$;

CREATE FUNCTION frozen_schema.move_rules(former text, heir text) RETURNS boolean
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_bitmapscan TO 'off'
    AS $$
DECLARE
  -- Only so many, because operators wait for the lock on the names meanwhile.
  most  CONSTANT int := 500;
  moved int := 0;
  rule  record;
  loser text;
BEGIN
  -- This tells the triggers to do nothing. The names are still joined, so the same rules apply.
  PERFORM set_config('venturi.declaring', 'inherited', true);

  -- The limits of operators. Declared limits don't move, because they are derived for each name.
  FOR rule IN
    SELECT own.lane
    FROM limits own
    WHERE own.kind = former AND NOT own.declared
    ORDER BY own.lane
    LIMIT most
  LOOP
    -- If both names have a row for the lane, only the row that applies is kept.
    loser := CASE ruling_name(ARRAY[heir, former], rule.lane) WHEN heir THEN former ELSE heir END;
    DELETE FROM limits own
    WHERE own.kind = loser AND own.lane = rule.lane AND NOT own.declared;
    UPDATE limits own
    SET kind = heir
    WHERE own.kind = former AND own.lane = rule.lane AND NOT own.declared;
    moved := moved + 1;
  END LOOP;

  -- The cooldowns of lanes. A worker may extend one without the lock on the names. FOR UPDATE then
  -- returns the later end.
  FOR rule IN
    SELECT cooldown.lane, cooldown.cools_until
    FROM lane cooldown
    WHERE cooldown.kind = former AND cooldown.cools_until > now()
    ORDER BY cooldown.cools_until
    LIMIT most - moved
    FOR UPDATE
  LOOP
    INSERT INTO lane AS cooldown (kind, lane, cools_until, next_start)
    VALUES (heir, rule.lane, rule.cools_until, rule.cools_until)
    ON CONFLICT (kind, lane) DO UPDATE
    SET cools_until = greatest(cooldown.cools_until, rule.cools_until),
      next_start = greatest(cooldown.next_start, rule.cools_until);
    UPDATE lane cooldown
    SET cools_until = NULL, next_start = NULL
    WHERE cooldown.kind = former AND cooldown.lane = rule.lane;
    moved := moved + 1;
  END LOOP;

  PERFORM set_config('venturi.declaring', '', true);
  RETURN moved < most;
END
$$;

CREATE FUNCTION frozen_schema.name_key(kind text) RETURNS bigint
    LANGUAGE sql STABLE
    AS $$
  SELECT hashtextextended(format('venturi name %L %L', (current_schemas(false))[2], kind), 0)
$$;

CREATE FUNCTION frozen_schema.named_entry(job bigint, wanted text, is_signal boolean, OUT id bigint, OUT value json, OUT at timestamp with time zone, OUT is_pushed boolean) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  -- BETWEEN, unlike =, keeps `note` in the order, and so selects the index `journal_step`.
  SELECT entry.id, entry.attachment, entry.at, entry.part_of IS NOT NULL
  INTO id, value, at, is_pushed
  FROM journal entry, generate_series(1, (SELECT 1)) in_order
  WHERE entry.job_id = job
    AND entry.note BETWEEN wanted AND wanted
    AND entry.event > 12
    AND (entry.event = 14) = is_signal
  ORDER BY entry.note
  LIMIT 1;
END
$$;

CREATE FUNCTION frozen_schema.named_jobs(ids bigint[], kinds text[]) RETURNS SETOF frozen_schema.named_job
    LANGUAGE sql STABLE
    AS $$
  SELECT job.id, job.kind, job.priority,
    CASE WHEN job.state = -1 THEN job.lane END,
    job.created_at, job.visible_at,
    (own.needs = 1) IS TRUE,  -- is_limited
    -- needs_search: only a search knows about suspected poison jobs, former names and the cooldown
    -- of a kind, and that a late job needs no start.
    (job.losses >= 2
      OR own.names IS NOT NULL AND (own.needs = 1 OR job.lane > '')
      OR own.needs = 1 AND (
        own.cools_until > now()
        OR job.start_by < now()
        OR job.state = 0 AND job.lane > '')) IS TRUE
  FROM live job
  LEFT JOIN LATERAL (
    SELECT own.needs, own.paused_at, own.names, own.cools_until
    FROM kind_state own
    WHERE own.kind = job.kind
    OFFSET 0) own ON true
  WHERE job.id = ANY (ids)
    AND job.state + 0 IN (0, -1)
    AND job.priority + 0 BETWEEN 0 AND 2
    -- Unlike `= ANY`, this is no condition for an index.
    AND array_position(kinds, job.kind) > 0
    AND own.paused_at IS NULL
    AND coalesce(own.needs, 0) <= 1
  ORDER BY job.priority, job.created_at, job.id
$$;

CREATE FUNCTION frozen_schema.names_of(kind text) RETURNS text[]
    LANGUAGE plpgsql STABLE
    AS $$
#variable_conflict use_variable
BEGIN
  RETURN coalesce(
    (SELECT state.names FROM kind_state state WHERE state.kind = kind),
    ARRAY[kind]);
END
$$;

CREATE FUNCTION frozen_schema.needs_a_worker(kinds text[], horizon timestamp with time zone) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  most_rows CONSTANT int := 1000;
  recently  CONSTANT timestamptz := statement_timestamp() - interval '1 minute';
BEGIN
  RETURN has_wakes(kinds)
    OR EXISTS (
      SELECT FROM (
        SELECT s.kind, row_number() OVER () AS nth FROM schedule s
        WHERE num_nonnulls(s.paused_at) = 0
          AND coalesce(s.next_at, '-infinity') <= horizon
          -- Workers have run without firing it, so only those of its own kind can help.
          AND (NOT s.is_passed_over OR kinds IS NOT NULL)) s
      WHERE kinds IS NULL OR s.nth > most_rows OR s.kind = ANY (kinds))
    OR EXISTS (
      SELECT FROM throughput t
      WHERE t.minute >= date_trunc('minute', recently) AND t.completed + t.retried + t.dead > 0 AND (kinds IS NULL OR t.kind = ANY (kinds)))
    -- Workers report their throughput some seconds late.
    OR EXISTS (
      SELECT FROM (
        SELECT f.kind FROM finished f WHERE f.status = 3 AND f.finished_at > recently
        ORDER BY f.finished_at DESC LIMIT most_rows) f
      WHERE kinds IS NULL OR f.kind = ANY (kinds));
END
$$;

CREATE FUNCTION frozen_schema.needs_worker_since(of_kind text, oldest timestamp with time zone) RETURNS timestamp with time zone
    LANGUAGE plpgsql STABLE STRICT
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
  -- This bounds the cost. The jobs of further lanes are not seen.
  most_lanes CONSTANT int := 200;
  at         CONSTANT timestamptz := clock_timestamp();
  names      CONSTANT text[] := names_of(of_kind);
  rule       limits;
  has_slots  boolean;
  due        record;
BEGIN
  IF EXISTS (
    SELECT FROM kind_state state
    WHERE state.kind = of_kind AND (state.paused_at IS NOT NULL OR state.cools_until > at))
  THEN
    RETURN NULL;
  ELSIF NOT EXISTS (SELECT FROM limits own WHERE own.kind = ANY (names))
    -- Shared lanes have the empty kind.
    AND NOT EXISTS (SELECT FROM cooling_lanes(names || ''::text, at))
  THEN
    -- Nothing but a lack of workers can hold back a job.
    RETURN oldest;
  END IF;

  -- A limit on the whole kind is to blame if the workers have free slots, or if it is used up.
  SELECT * INTO rule FROM limits_of(names, of_lane => '');
  has_slots := has_free_slots(names);
  IF coalesce(rule.in_all, rule.kind_starts) IS NOT NULL
    AND (
      has_slots
      OR (SELECT least(capacity.permits, capacity.starts) <= 0
          FROM room_under_names(names, rule, since => at, at => at) capacity))
  THEN
    RETURN NULL;
  END IF;

  -- The same for each lane, the longest wait first. The first lane that is not to blame decides.
  FOR due IN
    SELECT waiting.lane, waiting.since
    FROM due_lanes(of_kind, most_lanes) waiting
    ORDER BY waiting.since
  LOOP
    CONTINUE WHEN due.lane > '' AND (
      has_slots
        AND (SELECT num_nonnulls(own.most, own.rate) > 0 FROM rules_of_lane(names, due.lane) own)
      OR (room_in_lane(names, due.lane, at)).reason IS NOT NULL);
    RETURN due.since;
  END LOOP;
  RETURN NULL;
END
$$;

CREATE TABLE frozen_schema.key_mark (
    xid bigint NOT NULL,
    at timestamp with time zone NOT NULL,
    digest bytea NOT NULL,
    times tstzmultirange NOT NULL,
    open_xids bigint[] NOT NULL,
    open_since timestamp with time zone[] NOT NULL
)
WITH (vacuum_truncate=off);

CREATE FUNCTION frozen_schema.newest_key_mark(of_key bytea) RETURNS TABLE(known frozen_schema.key_mark, is_valid boolean)
    LANGUAGE sql STABLE
    AS $$
  -- On Citus, the row has the type of a shard.
  SELECT ROW(own.*)::key_mark,
    (own.xmin::text::bigint - own.xid) & 4294967295 < 1000000 AND own.at <= clock_timestamp()
  FROM key_mark own
  WHERE own.digest = of_key
  ORDER BY own.xid DESC
  LIMIT 1
$$;

CREATE FUNCTION frozen_schema.news_of_kind(kind text, due_in double precision, due timestamp with time zone) RETURNS text
    LANGUAGE sql STABLE
    AS $$
  SELECT format('v1;%s;%s%s',
    CASE WHEN kind COLLATE "C" ~ '[,;]' THEN '*' ELSE kind END,
    ceil(due_in * 1000)::bigint,
    CASE WHEN due_in > 0 THEN format(';at=%s', ceil(extract(epoch FROM due) * 1000)::bigint) END)
$$;

CREATE FUNCTION frozen_schema.next_after_promotion(names text[], lane text, stops boolean, at timestamp with time zone, OUT reason text, OUT created_at timestamp with time zone, OUT id bigint) RETURNS record
    LANGUAGE plpgsql STABLE STRICT
    AS $$
#variable_conflict use_variable
DECLARE
  known  CONSTANT mark := complete_mark();
  is_due boolean;
BEGIN
  SELECT * INTO created_at, id, is_due
  FROM (
    -- The next ready job. Dead jobs are checked below.
    SELECT ready.created_at, ready.id, true
    FROM next_in_order(known, names, lane, stops => false, since => ready_since(names, lane)) ready
    UNION ALL
    -- Retries and postponed jobs (`keeps_place`), which hold up the lane while they are not due.
    SELECT waiting.created_at, waiting.id, waiting.visible_at <= at
    FROM paused_in_lane(known, names, lane) waiting
    UNION ALL
    -- The oldest delayed job that is due.
    SELECT overdue.created_at, overdue.id, true
    FROM overdue_in_lane(known, names, lane, since => '-infinity', at => at) overdue) candidate
  ORDER BY 1, 2
  LIMIT 1;

  IF NOT is_due THEN
    reason := 'earlier job';
  ELSIF stops AND last_death(names, lane) > resumed_at(names, lane) THEN
    -- A job has died since an operator last resumed the lane, and such a death stops it.
    reason := 'dead job';
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.next_batch(kinds text[], size integer, linger double precision, ids bigint[], OUT due timestamp with time zone, OUT has_rate boolean, OUT oldest timestamp with time zone, OUT ready bigint[]) RETURNS record
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
#variable_conflict use_variable
DECLARE
  at        CONSTANT timestamptz := clock_timestamp();
  names     CONSTANT text[] := names_of(kinds[1]);
  rule      limits;
  kind_rate rate;
  -- So many jobs make a full batch.
  enough    int;
  waiting   int;
  urgent    timestamptz;
  -- Some of the waiting jobs are in lanes.
  in_lanes  boolean;
  known     mark;
  -- The jobs to look up. NULL: search all lanes.
  listed    bigint[] := ids;
BEGIN
  -- Step 1: a batch is also full when it has as many jobs as the kind's limits let start at once.
  SELECT * INTO rule FROM limits_of(names, of_lane => '');
  kind_rate := CASE
    WHEN rule.kind_starts IS NOT NULL
      THEN rate_of(rule.kind_starts, rule.kind_period, rule.kind_burst, windows => NULL)
  END;
  has_rate := coalesce(rule.kind_starts, rule.lane_starts) IS NOT NULL;
  enough   := least(
    size,
    rule.in_all,
    CASE WHEN kind_rate.starts IS NOT NULL THEN burst_of_batches(kind_rate, size, linger) END);

  -- Step 2: sum up the ready jobs, as if all their lanes were open.
  IF ids IS NULL THEN
    known  := current_mark();
    listed := jobs_in_waiting_lanes(kinds, most => enough, each_most => enough);
  END IF;
  SELECT
    count(*),
    min(lingered_at(job.visible_at, job.losses, linger)),
    min(urgent_at(job.visible_at, job.start_by)),
    bool_or(job.state = -1),
    min(job.created_at) FILTER (WHERE job.state = 0),
    coalesce(array_agg(job.id), '{}')
  INTO waiting, due, urgent, in_lanes, oldest, ready
  FROM (
    -- Either search each name and priority, without a lane ('') and in all lanes (NULL),
    SELECT job.*
    FROM unnest(kinds) own (kind),
      generate_series(0, 2) level (priority),
      unnest(CASE WHEN listed IS NULL THEN ARRAY['', NULL] ELSE ARRAY[''] END) scope (lane),
      first_ready_jobs(
        known, own.kind, level.priority, scope.lane, since => NULL, size => enough) job
    WHERE ids IS NULL
    UNION ALL
    -- or look up the known jobs. Only the ID may use an index, so array_position replaces `= ANY`.
    SELECT job.id, job.state, job.created_at, job.visible_at, job.start_by, job.losses
    FROM live job
    WHERE job.id = ANY (listed)
      AND job.state + 0 IN (0, -1)
      AND array_position(kinds, job.kind) > 0
      AND job.priority + 0 BETWEEN 0 AND 2) job;

  -- A search that has found a full batch may have left out jobs, so its list is of no use. A list
  -- of more than about two batches is dropped, too, so that it can't grow with a backlog.
  IF ids IS NULL AND waiting >= enough OR waiting / 2 > size THEN
    ready := NULL;
  END IF;

  -- Step 3: leave out the jobs of blocked lanes. That is costly, and can only make the batch later.
  -- So it is done only if the batch would be due now, and if limits or cooldowns may block a lane.
  IF in_lanes
    AND (waiting >= enough OR least(due, urgent) <= at)
    AND (
      EXISTS (
        SELECT FROM kind_state state
        WHERE state.kind = ANY (names) AND state.needs = 1)
      -- Shared lanes have the empty kind.
      OR EXISTS (SELECT FROM cooling_lanes(names || ''::text, at)))
  THEN
    SELECT * INTO waiting, due, urgent
    FROM lingering_in_all_lanes(
      kinds, names,
      size => enough, linger => linger, counts_all => kind_rate.starts IS NOT NULL, at => at);
  END IF;

  -- Step 4: a full batch is due now,
  IF waiting >= enough THEN
    due := at;
  END IF;

  -- but any batch waits until the kind's rate has saved its starts,
  IF waiting > 0 AND kind_rate.starts IS NOT NULL THEN
    due := greatest(
      due,
      (saved_starts(
        names, lane => '', rate => kind_rate, size => size, linger => linger, at => at,
        jobs => least(waiting, enough))).due);
  END IF;

  -- unless one of its jobs becomes urgent before then.
  due := least(due, urgent);
END
$$;

CREATE FUNCTION frozen_schema.next_deadline(kind text, deadline timestamp with time zone, due timestamp with time zone, has_begun boolean) RETURNS timestamp with time zone
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
DECLARE
  expires CONSTANT double precision := kind_expires(kind);
BEGIN
  IF expires IS NOT NULL THEN
    RETURN coalesce(deadline, seconds_after(due, expires));
  END IF;
  RETURN CASE WHEN NOT has_begun THEN deadline END;
END
$$;

CREATE FUNCTION frozen_schema.next_id(sequence regclass) RETURNS numeric
    LANGUAGE plpgsql
    AS $$
DECLARE
  id numeric;
BEGIN
  EXECUTE format('SELECT s.last_value::numeric + s.is_called::int FROM %s s', sequence) INTO id;
  RETURN id;
END
$$;

CREATE FUNCTION frozen_schema.next_in_order(known frozen_schema.mark, names text[], lane text, stops boolean, since timestamp with time zone, OUT reason text, OUT kind text, OUT priority smallint, OUT created_at timestamp with time zone, OUT id bigint) RETURNS record
    LANGUAGE plpgsql STABLE STRICT
    AS $$
#variable_conflict use_variable
DECLARE
  next record;
BEGIN
  IF stops AND last_death(names, lane) > resumed_at(names, lane) THEN
    reason := 'dead job';
    RETURN;
  END IF;

  -- The index has the jobs of each name and priority apart. So take the oldest of their first jobs.
  SELECT job.* INTO next
  FROM (SELECT unnest(names)) own (kind),
    (VALUES (0::smallint), (1::smallint), (2::smallint)) level (priority)
  CROSS JOIN LATERAL (
    SELECT job.kind, job.priority, job.created_at, job.id
    FROM live job
    WHERE job.state = -1
      AND job.kind = own.kind AND job.priority = level.priority AND job.lane = lane
      AND job.created_at >= since
    ORDER BY job.created_at, job.id
    LIMIT 1) job
  ORDER BY job.created_at, job.id
  LIMIT 1;

  -- A retry or a postponed job holds up only the jobs behind it. A ready job may be ahead of it, if
  -- that job was delayed or requeued.
  PERFORM
  FROM paused_in_lane(known, names, lane) waiting
  -- The comparison is NULL if the lane has no ready job.
  WHERE ((waiting.created_at, waiting.id) < (next.created_at, next.id)) IS NOT FALSE
  LIMIT 1;
  IF FOUND THEN
    reason := 'earlier job';
    RETURN;
  END IF;

  kind       := next.kind;
  priority   := next.priority;
  created_at := next.created_at;
  id         := next.id;
END
$$;

CREATE FUNCTION frozen_schema.next_key_mark(kind text, dedup_key text, last frozen_schema.key_mark, own_xid bigint, OUT next frozen_schema.key_mark) RETURNS frozen_schema.key_mark
    LANGUAGE plpgsql STABLE
    AS $$
#variable_conflict use_variable
DECLARE
  -- Each time costs a scan of its own. Behind so many jobs, the ranges stay as they are.
  most_jobs CONSTANT int := 100;
  seen      CONSTANT txid_snapshot := txid_current_snapshot();
  -- A later ID was given out after this transaction began.
  since     CONSTANT timestamptz := now() - interval '0.5 s';
  before    tstzmultirange := '{[-infinity,infinity]}';
  living    timestamptz[];
BEGIN
  IF last.xid IS NOT NULL THEN
    before := times_of_key_mark(last);
  END IF;
  living := ARRAY(
    SELECT job.created_at
    FROM (SELECT unnest(before)) span (times)
    CROSS JOIN LATERAL (
      SELECT job.created_at
      FROM live job, generate_series(1, (SELECT 1)) in_order
      WHERE job.kind = kind COLLATE "C" AND job.dedup_key = dedup_key COLLATE "C"
        AND job.created_at BETWEEN lower(span.times) AND least(upper(span.times), since)
      ORDER BY job.created_at
      LIMIT most_jobs) job
    LIMIT most_jobs);

  next.digest := digest_of_key(kind, dedup_key);
  next.xid    := own_xid;
  next.at     := now();
  next.times  := multirange(tstzrange(since, 'infinity', '[]'))
    + (SELECT coalesce(range_agg(tstzrange(at, at, '[]')), '{}') FROM unnest(living) at);
  IF cardinality(living) = most_jobs THEN
    next.times := next.times + before * multirange(tstzrange(living[most_jobs], 'infinity', '[]'));
  END IF;

  SELECT coalesce(array_agg(open.xid), '{}'),
    coalesce(
      array_agg(coalesce(
        last.open_since[array_position(last.open_xids, open.xid)],
        last.at - interval '0.5 s',
        '-infinity')),
      '{}')
  INTO next.open_xids, next.open_since
  FROM (
    SELECT txid_snapshot_xip(seen)
    UNION ALL
    -- A snapshot lists only the open transactions before the latest one that has ended.
    SELECT generate_series(txid_snapshot_xmax(seen), own_xid - 1)) open (xid)
  WHERE open.xid < own_xid;
END
$$;

CREATE FUNCTION frozen_schema.next_mark(last frozen_schema.mark, kinds text[], rereads boolean, own_xid bigint, OUT next frozen_schema.mark, OUT taken nummultirange, OUT has_found boolean) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
#variable_conflict use_variable
DECLARE
  seen      CONSTANT txid_snapshot := txid_current_snapshot();
  -- A transaction that has begun by now has no later key that is on time. One second is to spare.
  latest    CONSTANT numeric := key_of(now() + interval '11 s', 0);
  known     mark := current_mark();
  -- The mark says nothing of a new kind, nor of what a transaction has written before the first.
  has_gap   CONSTANT boolean := NOT kinds <@ last.kinds OR EXISTS (
    SELECT FROM unnest(last.open_xids) open (xid)
    WHERE open.xid < last.covers_from AND txid_visible_in_snapshot(open.xid, seen));
  counted  record;
BEGIN
  -- A snapshot lists only the open transactions before the latest one that has ended. That is sure
  -- to hold for those before `last`. So all later ones stay recent, with all that they may write.
  next       := last;
  next.xid   := own_xid;
  next.at    := now();
  next.xids  := multirange(numrange(last.xid, NULL));
  next.times := multirange(numrange(on_time_from(last.at), NULL));
  SELECT coalesce(array_agg(open.xid), '{}'), coalesce(array_agg(open.times), '{}')
  INTO next.open_xids, next.open_times
  FROM (
    SELECT xid,
      coalesce(
        last.open_times[array_position(last.open_xids, xid)],
        numrange(lower(last.times), latest, '[]')) AS times
    FROM txid_snapshot_xip(seen) xid
    WHERE xid < last.xid) open;

  has_found := false;
  IF (rereads OR has_gap OR known.pages_left IS NOT NULL) AND has_few_dead_rows() THEN
    has_found        := known.pages_left IS NOT NULL;
    known.times      := '{(,)}';
    known.xids       := '{(,)}';
    known.older      := '{}';
    known.pages_left := NULL;
    -- This is the moment to forget kinds, because it is cheap to find them again.
    known.kinds      := ARRAY(
      SELECT unnest(last.kinds) INTERSECT SELECT unnest(other.kinds) FROM worker other);
  ELSIF has_gap THEN
    known.pages_left := pages_of_census() + 1;
  END IF;
  known.kinds := ARRAY(SELECT DISTINCT unnest(known.kinds || kinds) ORDER BY 1);

  IF known.pages_left IS NOT NULL THEN
    counted  := go_on_with_census(known);
    known     := counted.known;
    has_found := counted.has_found;
  END IF;

  next.kinds      := known.kinds;
  next.pages_left := known.pages_left;
  next.older      := trim_older(known, next.times, next.xids);
  taken           := known.xids;
END
$$;

CREATE FUNCTION frozen_schema.note_change(kind text, priority integer, lane text, since timestamp with time zone, at timestamp with time zone DEFAULT clock_timestamp(), sweeps boolean DEFAULT false) RETURNS void
    LANGUAGE plpgsql
    AS $$
#variable_conflict use_variable
BEGIN
  INSERT INTO lane_change AS change (xid, at, since, priority, sweeps, kind, lane)
  VALUES (txid_current(), at, since, priority, sweeps, kind, lane)
  ON CONFLICT ON CONSTRAINT lane_change_pkey DO UPDATE
  -- An older job lowers the bound. It is rounded down, so that many jobs in descending order leave
  -- few versions of the row.
  SET since = date_trunc('minute', excluded.since)
  WHERE excluded.since < coalesce(change.since, 'infinity');
END
$$;

CREATE FUNCTION frozen_schema.note_late_dedup() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  IF TG_TABLE_SCHEMA <> (current_schemas(false))[2] THEN
    PERFORM refuse_foreign_table();
  END IF;

  INSERT INTO late_dedup (xid, job_id, created_at, check_at, digest)
  VALUES (
    txid_current(), NEW.id, NEW.created_at, clock_timestamp() + interval '10 min',
    digest_of_key(NEW.kind, NEW.dedup_key))
  ON CONFLICT DO NOTHING;
  RETURN NULL;
END
$$;

CREATE FUNCTION frozen_schema.note_late_key(part text, key numeric) RETURNS void
    LANGUAGE plpgsql
    AS $$
#variable_conflict use_variable
DECLARE
  most_single CONSTANT int := 16;
  -- How many keys this transaction has stored, and the last key, range and part.
  last        CONSTANT text[] := string_to_array(current_setting('venturi.late', true), E'\n');
  stored      CONSTANT int := coalesce(last[1]::int, 0);
  keys        numrange;
BEGIN
  IF last[4] = md5(part) AND key <@ last[3]::numrange THEN
    RETURN;
  END IF;

  keys := CASE
    WHEN stored < most_single THEN numrange(key, key, '[]')
    -- The jobs of one import: 10,000 of their IDs.
    WHEN trunc(key) = trunc(last[2]::numeric)
    THEN numrange(trunc(key, 15), trunc(key, 15) + 1e-15, '[]')
    -- The same second.
    ELSE numrange(trunc(key, -6), trunc(key, -6) + 1e6, '[]')
  END;
  INSERT INTO late_key (xid, part, keys) VALUES (txid_current(), part, keys) ON CONFLICT DO NOTHING;
  PERFORM set_config('venturi.late', concat_ws(E'\n', stored + 1, key, keys, md5(part)), true);
END
$$;

CREATE FUNCTION frozen_schema.note_new_rules(kind text, lane text) RETURNS void
    LANGUAGE plpgsql STRICT
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
#variable_conflict use_variable
BEGIN
  PERFORM note_change(name.kind, level.priority, lane, since => 'infinity', sweeps => true)
  FROM unnest(names_of(kind)) name (kind),
    generate_series(0, 2) level (priority);
END
$$;

CREATE FUNCTION frozen_schema.note_room(kind text, lane text) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
  PERFORM note_change(
    unnest(CASE WHEN lane ^@ '/' THEN '{""}' ELSE names_of(kind) END),
    priority => 0, lane => lane, since => NULL);
END
$$;

CREATE FUNCTION frozen_schema.note_rules(kind text, lane text) RETURNS void
    LANGUAGE plpgsql STRICT
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
#variable_conflict use_variable
BEGIN
  PERFORM note_change(name.kind, level.priority, lane, since => '-infinity', sweeps => lane = '')
  FROM unnest(names_of(kind)) name (kind),
    generate_series(0, 2) level (priority);
END
$$;

CREATE FUNCTION frozen_schema.note_wake(job bigint, cancels boolean DEFAULT false, cancelled_by text DEFAULT NULL::text) RETURNS void
    LANGUAGE plpgsql
    AS $$
#variable_conflict use_variable
BEGIN
  INSERT INTO wake (job_id, xid, at, cancels, cancelled_by)
  VALUES (job, txid_current(), clock_timestamp(), cancels, cancelled_by)
  ON CONFLICT DO NOTHING;
END
$$;

CREATE FUNCTION frozen_schema.noted_lanes(known frozen_schema.mark, of_kind text, most integer) RETURNS TABLE(priority smallint, lane text, since timestamp with time zone)
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    AS $$
#variable_conflict use_column
BEGIN
  RETURN QUERY
  WITH changed AS (
    SELECT level.priority, change.lane, min(change.since) AS since
    FROM unnest('{0,1,2}'::smallint[]) level (priority)
    CROSS JOIN xid_ranges(known, 'change', of_kind, level.priority) span
    CROSS JOIN LATERAL (
      SELECT change.lane, change.since
      FROM lane_change change
      WHERE change.kind = of_kind AND change.priority = level.priority
        AND change.xid BETWEEN span.first_xid AND span.last_xid
        AND change.since IS NOT NULL
      ORDER BY change.xid
      OFFSET 0) change
    GROUP BY level.priority, change.lane),
  waiting AS (
    SELECT level.priority, own.lane, own.since
    FROM unnest('{0,1,2}'::smallint[]) level (priority)
    CROSS JOIN time_ranges(known, 'turn', of_kind, level.priority) span
    CROSS JOIN LATERAL (
      SELECT own.lane, own.since
      FROM turn own, generate_series(1, (SELECT 1)) in_order
      WHERE own.kind = of_kind AND own.priority = level.priority
        AND own.due BETWEEN span.first_at AND span.last_at
      ORDER BY own.due
      OFFSET 0) own
    UNION ALL
    SELECT own.*
    FROM time_ranges(known, 'blocked', of_kind) span
    CROSS JOIN LATERAL (
      SELECT own.priority, own.lane, own.since
      FROM turn own, generate_series(1, (SELECT 1)) in_order
      WHERE own.kind = of_kind AND own.due IS NULL AND own.since IS NOT NULL
        AND own.checked_at BETWEEN span.first_at AND span.last_at
      ORDER BY own.checked_at
      OFFSET 0) own)
  SELECT found.priority, found.lane COLLATE "default", min(found.created_at)
  FROM (
    -- The jobs of a turn or a change may have gone since.
    (SELECT noted.priority, noted.lane, oldest.created_at
     FROM changed noted
     CROSS JOIN LATERAL (
       SELECT job.created_at
       FROM scan_lane(of_kind, noted.priority, noted.lane, noted.since) job
       LIMIT 1) oldest
     LIMIT most)
    UNION ALL
    (SELECT noted.priority, noted.lane, oldest.created_at
     FROM waiting noted
     CROSS JOIN LATERAL (
       SELECT job.created_at
       FROM scan_lane(of_kind, noted.priority, noted.lane, noted.since) job
       LIMIT 1) oldest
     LIMIT most)) found
  GROUP BY found.priority, found.lane;
END
$$;

CREATE FUNCTION frozen_schema.noted_successor(job bigint) RETURNS bigint
    LANGUAGE plpgsql STABLE STRICT
    AS $$
DECLARE
  entry CONSTANT record := named_entry(job, 'continue_as (successor)', is_signal => false);
BEGIN
  RETURN substring(entry.value::text FROM '^[{]"successor" : ([0-9]{1,18}),')::bigint;
END
$$;

CREATE FUNCTION frozen_schema.offer_jobs(claim frozen_schema.claim_request, favour frozen_schema.claim_favour, visits frozen_schema.lane_visit[], quotas integer[], crowded timestamp with time zone[], at timestamp with time zone, OUT offers frozen_schema.claim_offer[], OUT missed integer[]) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
  -- For so long after it has become due, a lane waits for a worker that may read its next job.
  reader_wait CONSTANT interval := '2 s';
  known       mark;
BEGIN
  -- Otherwise each queue with older jobs that have no lane would read the mark again.
  IF EXISTS (
    SELECT FROM unnest(visits) visited
    WHERE visited.lane = '' AND visited.since < at - interval '0.5 s')
  THEN
    known := current_mark();
  END IF;

  SELECT
    array_agg(ranked.offer
      ORDER BY urgency(favour, ranked.priority, ranked.age), ranked.age, ranked.behind DESC)
      FILTER (WHERE ranked.is_job),
    array_agg(ranked.visit) FILTER (WHERE NOT ranked.is_job)
  INTO offers, missed
  FROM (
    -- A row for each locked job, and one for each visit that has none.
    SELECT source.priority, source.visit, job.id IS NOT NULL AS is_job,
      -- A job counts as old as the oldest one behind it in its queue. So the sort by age merges the
      -- queues, and keeps the round-robin order within each. `behind` breaks the ties.
      min(least(job.created_at, source.unvisited_age)) OVER rest AS age,
      count(job.id) OVER rest AS behind,
      (
        job.id, job.created_at, source.scope, source.visit, source.queue_index, source.permits,
        source.starts, job.ctid,
        job.losses >= 2,  -- is_suspect
        (job.start_by < at) IS TRUE,        -- is_late
        job.round = source.depth,           -- is_cut: the lane has given all that it was asked for
        -- is_last: the last offer of its queue, or the last one before the unvisited lanes
        1 IN (
          count(job.id) OVER rest,
          count(job.id) FILTER (WHERE source.due <= crowded[-source.queue_index]) OVER rest)
      )::claim_offer AS offer
    FROM (
      -- The visits that have jobs and capacity.
      SELECT visited.*, visited.ordinality::int AS visit,
        -- All names of a renamed kind have one round.
        coalesce(visited.names[1], visited.kind) AS name,
        -- If no visited lane is as old as its queue, the oldest job is in an unvisited lane.
        CASE
          WHEN crowded[visited.queue_index] < min(visited.since) OVER queue
          THEN crowded[visited.queue_index]
        END AS unvisited_age,
        -- How many jobs to ask of the lane. Other lanes may have few, so it is asked for twice its
        -- even share, but not for more than is left if each other lane gives one. With a quota of
        -- 12, that is 8 jobs from each of 3 lanes, and 1 from each of 12 lanes.
        CASE
          WHEN crowded[visited.queue_index] IS NOT NULL THEN 1
          ELSE greatest(
            least(
              quotas[visited.queue_index] - count(*) OVER queue + 1,
              2 * quotas[visited.queue_index] / count(*) OVER queue),
            1)
        END AS depth,
        -- The lane stops at a job that this worker could not read (unreadable.sql).
        CASE
          WHEN visited.scope IS NOT NULL AND visited.due > at - reader_wait
          THEN current_setting('venturi.reader', true)
        END AS reader
      FROM unnest(visits) WITH ORDINALITY visited
      WHERE least(visited.permits, visited.starts) > 0
        AND quotas[visited.queue_index] > 0
        AND visited.since IS NOT NULL
      WINDOW queue AS (PARTITION BY visited.queue_index)) source
    LEFT JOIN LATERAL (
      -- The nth job of a lane belongs to the nth round.
      SELECT locked.*, row_number() OVER so_far AS round,
        bool_or(locked.stops_lane) OVER so_far AS is_left
      FROM (
        -- Only one of the two branches reads anything, because the lane is either empty or not.
        SELECT *
        FROM (
          SELECT ready.ctid, ready.id, ready.created_at, ready.losses, ready.start_by,
            source.reader = ANY (ready.unreadable_by) AND ready.visible_at = ready.unreadable_since
              AS stops_lane
          FROM live ready
          WHERE source.lane > ''
            AND ready.state = -1
            AND ready.kind = source.kind
            AND ready.priority = source.priority
            AND ready.lane = source.lane
            AND (ready.created_at, ready.id)
              >= (source.since, lowest_id(source.first_at, source.first_id))
            -- In an ordered lane, `first_at` and `first_id` allow only the job that is next.
            AND ready.created_at <= coalesce(source.first_at, 'infinity')
            AND (source.first_at IS NULL OR ready.id = source.first_id)
            AND CASE
              WHEN (ready.visible_at = ready.unreadable_since) IS NOT TRUE
                THEN ready.id <> ALL (claim.skip)
              -- It has to stop the lane even while the worker skips it.
              WHEN source.reader = ANY (ready.unreadable_by) THEN true
              ELSE ready.id <> ALL (claim.skip)
                AND NOT would_waste_start(ready.kind, ready.unreadable_by)
            END
            AND (claim.suspect OR ready.losses < 2)
            -- If an enqueue holds the job, note that a claim wants it (enqueue/wanted.sql).
            AND (ready.xmax = 0
              OR NOT may_be_held(ready.id, ready.dedup_key)
              OR lock_or_want(ready.id))
          ORDER BY ready.created_at, ready.id
          LIMIT source.depth
          FOR NO KEY UPDATE SKIP LOCKED) in_lane
        UNION ALL
        SELECT in_none.*
        FROM ready_ranges(known, source.kind, source.priority, source.since) span
        CROSS JOIN LATERAL (
          SELECT * FROM (
          SELECT ready.ctid, ready.id, ready.created_at, ready.losses, ready.start_by,
            false AS stops_lane
          FROM live ready
          WHERE ready.state = 0
            AND ready.kind = source.kind
            AND ready.priority = source.priority
            AND span.first_at < span.last_at AND (ready.created_at, ready.id) >= (span.first_at, span.first_id) AND (ready.created_at, ready.id) <= (span.last_at, span.last_id)
            AND coalesce(ready.lane, '') = ''
            AND ready.id <> ALL (claim.skip)
            AND ((ready.visible_at = ready.unreadable_since) IS NOT TRUE
              OR NOT would_waste_start(ready.kind, ready.unreadable_by))
            AND (claim.suspect OR ready.losses < 2)
            AND (ready.xmax = 0
              OR NOT may_be_held(ready.id, ready.dedup_key)
              OR lock_or_want(ready.id))
          ORDER BY ready.created_at, ready.id
          LIMIT source.depth
          FOR NO KEY UPDATE SKIP LOCKED
          ) several_times UNION ALL SELECT * FROM (
          SELECT ready.ctid, ready.id, ready.created_at, ready.losses, ready.start_by,
            false AS stops_lane
          FROM live ready
          WHERE ready.state = 0
            AND ready.kind = source.kind
            AND ready.priority = source.priority
            AND span.first_at >= span.last_at AND ready.created_at = span.last_at AND ready.id BETWEEN span.first_id AND span.last_id
            AND coalesce(ready.lane, '') = ''
            AND ready.id <> ALL (claim.skip)
            AND ((ready.visible_at = ready.unreadable_since) IS NOT TRUE
              OR NOT would_waste_start(ready.kind, ready.unreadable_by))
            AND (claim.suspect OR ready.losses < 2)
            AND (ready.xmax = 0
              OR NOT may_be_held(ready.id, ready.dedup_key)
              OR lock_or_want(ready.id))
          ORDER BY ready.created_at, ready.id
          LIMIT source.depth
          FOR NO KEY UPDATE SKIP LOCKED
          ) one_time) in_none
        WHERE source.lane = ''
        -- A job past its `start_by` uses no start of a rate, so `spare` lets a claim lock more.
        LIMIT least(source.depth, source.permits, source.starts::bigint + claim.spare)) locked
      WINDOW so_far AS (ROWS UNBOUNDED PRECEDING)
    ) job ON true
    -- A lane that stops at its first job has no row. So it has no miss, and keeps its turn.
    WHERE job.is_left IS NOT TRUE
    -- The round-robin order backwards, so the frame has this job and all that are behind it.
    WINDOW rest AS (
      PARTITION BY source.name, source.priority
      ORDER BY job.round DESC, source.due DESC, job.id DESC
      ROWS UNBOUNDED PRECEDING)) ranked;
END
$$;

CREATE FUNCTION frozen_schema.oldest_kept_xid() RETURNS bigint
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  -- It has all transactions that have written, also the prepared ones.
  own CONSTANT bigint := txid_snapshot_xmin(txid_current_snapshot());
BEGIN
  RETURN own - greatest(0, (
    SELECT max(age(holder.oldest)) - age((own % 4294967296)::text::xid)
    FROM (
      SELECT session.backend_xmin
      FROM pg_stat_get_activity(NULL) session
      -- The sender for a standby has no database.
      WHERE session.datid IS NULL
        OR session.datid = (SELECT oid FROM pg_database WHERE datname = current_database())
      UNION ALL
      SELECT slot.xmin FROM pg_get_replication_slots() slot) holder (oldest)));
END
$$;

CREATE FUNCTION frozen_schema.on_time_from(at timestamp with time zone) RETURNS numeric
    LANGUAGE sql STABLE
    AS $$
  SELECT key_of(at - interval '0.5 s', 0)
$$;

CREATE FUNCTION frozen_schema.only_queue(queues frozen_schema.claim_queue[], OUT sole frozen_schema.claim_queue) RETURNS frozen_schema.claim_queue
    LANGUAGE plpgsql IMMUTABLE
    AS $$
DECLARE
  queue      claim_queue;
  -- The kinds with turns in a queue from which this claim can take no job.
  with_turns text[];
BEGIN
  FOREACH queue IN ARRAY queues LOOP
    IF queue.age IS NULL THEN
      -- None of its jobs may start now.
      with_turns := array_append(
        with_turns, CASE WHEN queue.first_turn IS NOT NULL THEN queue.kind END);
    ELSIF sole.queue_index IS NULL
      -- It has either a first job without a lane or a first turn, but not both.
      AND num_nulls(queue.first_job, queue.first_turn) = 1
      AND queue.names IS NULL
    THEN
      sole := queue;
    ELSE
      sole := NULL;
      RETURN;
    END IF;
  END LOOP;

  -- The priorities of a lane share its capacity, so their turns would have to be updated, too.
  IF sole.kind = ANY (with_turns) THEN
    sole := NULL;
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.open_families(jobs bigint[]) RETURNS bigint[]
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  RETURN ARRAY(
    SELECT earlier.job_id
    FROM unnest(jobs) job (id)
    CROSS JOIN LATERAL first_job(job.id) first (id)
    CROSS JOIN LATERAL (
      -- The condition on `first_id` is the expression of the index `chain_link_open`.
      SELECT member.job_id
      FROM chain_link member
      WHERE first.id <> job.id
        AND member.first_id + 0 = first.id
        AND member.has_open_family
      OFFSET 0) earlier
    WHERE earlier.job_id < job.id);
END
$$;

CREATE FUNCTION frozen_schema.open_queues(claim frozen_schema.claim_request, favour frozen_schema.claim_favour, queues frozen_schema.claim_queue[], reached frozen_schema.claim_cursor, at timestamp with time zone, INOUT quotas integer[], INOUT lanes frozen_schema.held_lane[], OUT kinds frozen_schema.held_kind[], OUT holds_kind boolean, OUT visits frozen_schema.lane_visit[], OUT crowded timestamp with time zone[]) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
  queue  claim_queue;
  kind   held_kind;
  front  held_lane[];
  -- How many queues have got a quota so far.
  opened int := 0;
  quota  int;
  most   int;
BEGIN
  holds_kind := false;
  IF cardinality(queues) > 1 THEN
    queues := rank_queues(favour, queues, reached, at);
  END IF;

  FOREACH queue IN ARRAY queues LOOP
    -- Without an age, the queue has no job that this claim could take.
    CONTINUE WHEN queue.age IS NULL;
    -- One job from each of the opened queues would fill all slots. The worker raises `spare` after
    -- claims that have met only blocked lanes or late jobs.
    IF opened >= claim.want + claim.spare THEN
      quotas[queue.queue_index] := 0;
      CONTINUE;
    END IF;

    -- The three queues of a kind share its lock and its count.
    kind := kinds[(queue.queue_index + 2) / 3];
    IF kind.names IS NULL THEN
      kind := hold_kind(
        coalesce(queue.names, ARRAY[queue.kind]), queue.limited,
        since => queue.age, waits => NOT holds_kind);
      kinds[(queue.queue_index + 2) / 3] := kind;
      holds_kind := holds_kind OR kind.key IS NOT NULL;
    END IF;

    quota := least(
      quotas[queue.queue_index],
      -- The nth queue is asked for the nth part, so that many queues cost little more than one.
      claim.want / (opened + 1) + 1,
      kind.permits,
      -- Jobs past their `start_by` use no start of the rate, so the claim may take `spare` more.
      -- Through sign(), a rate that is used up still gives 0.
      kind.starts + sign(kind.starts) * claim.spare);
    quotas[queue.queue_index] := quota;
    CONTINUE WHEN quota <= 0;
    opened := opened + 1;

    IF queue.first_turn <= at THEN
      -- One lane for each job, but at most 100 in the first queue, 50 in the second, and so on.
      -- The server's lock table holds only some thousand locks, for all sessions together.
      most  := least(quota + claim.spare / opened, 99 / opened + 1);
      front := take_turns(queue, most, at);
      lanes := lanes || front;
      IF cardinality(front) = most THEN
        -- More lanes may be due behind these.
        crowded[queue.queue_index]  := queue.age;
        crowded[-queue.queue_index] := (
          SELECT last.due FROM turn_of(queue.kind, (front[most]).lane, queue.priority) last);
      ELSIF NOT queue.limited THEN
        -- Any other due lanes are held by other claims. Without limits, they need no lock.
        visits := visits || join_turns(queue, front, most - cardinality(front), at);
      END IF;
    END IF;

    -- The jobs without a lane count as one more lane. Its position in the round is the time when
    -- this worker last served it.
    IF queue.first_job IS NOT NULL THEN
      visits := visits || unlocked_visit(
        queue,
        lane => '',
        due => coalesce(to_timestamp(reached.laneless[queue.queue_index]), '-infinity'),
        since => queue.first_job,
        first_id => NULL);
    END IF;
  END LOOP;
END
$$;

CREATE FUNCTION frozen_schema.other_holder(job bigint, kind text, unique_key text) RETURNS bigint
    LANGUAGE plpgsql STABLE STRICT
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
#variable_conflict use_variable
BEGIN
  RETURN (
    SELECT call.job_id
    FROM unnest(with_declared_names(ARRAY[kind])) known (name)
    CROSS JOIN LATERAL (
      SELECT call.*
      FROM once call
      WHERE call.kind = known.name COLLATE "C"
        AND call.key = unique_key COLLATE "C"
      OFFSET 0) call
    WHERE call.job_id <> job
      AND (call.expires_at > clock_timestamp() AND call.is_over IS NULL
        OR holds_key(call.job_id, call.key, until_ended => true))
    LIMIT 1);
END
$$;

CREATE FUNCTION frozen_schema.outbox_key(purpose text) RETURNS bigint
    LANGUAGE sql STABLE
    AS $$
  SELECT hashtextextended(format('venturi outbox %s %s', purpose, (current_schemas(false))[2]), 0)
$$;

CREATE FUNCTION frozen_schema.over_declared(of_kind text, of_lane text) RETURNS frozen_schema.limits
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  stored limits;
  rule   limits;
  -- All its fields stay NULL if the code declares no limits.
  code   limits;
BEGIN
  FOR stored IN SELECT * FROM limits own WHERE own.kind = of_kind AND own.lane = of_lane LOOP
    IF stored.declared THEN
      code := stored;
    ELSE
      rule := stored;
    END IF;
  END LOOP;

  rule.per_lane := coalesce(rule.per_lane, code.per_lane);
  rule.in_all   := coalesce(rule.in_all, code.in_all);
  IF rule.lane_starts IS NULL AND code.lane_starts IS NOT NULL THEN
    rule.lane_starts  := code.lane_starts;
    rule.lane_period  := code.lane_period;
    rule.lane_burst   := code.lane_burst;
    rule.lane_windows := code.lane_windows;
  END IF;
  IF rule.kind_starts IS NULL AND code.kind_starts IS NOT NULL THEN
    rule.kind_starts  := code.kind_starts;
    rule.kind_period  := code.kind_period;
    rule.kind_burst   := code.kind_burst;
    rule.kind_windows := code.kind_windows;
  END IF;

  rule.ordered := rule.ordered OR code.ordered IS TRUE AND NOT rule.unordered;
  rule.stops   := CASE
    WHEN NOT rule.ordered THEN false
    WHEN rule.stops OR rule.goes_on THEN rule.stops
    -- An order that only an operator has set has the default, which is to stop.
    ELSE code.ordered IS NOT TRUE OR code.stops
  END;
  RETURN rule;
END
$$;

CREATE FUNCTION frozen_schema.overdue_in_lane(known frozen_schema.mark, names text[], lane text, since timestamp with time zone, at timestamp with time zone, most integer DEFAULT 1000, OUT created_at timestamp with time zone, OUT id bigint, OUT first_due timestamp with time zone, OUT is_cut boolean) RETURNS record
    LANGUAGE plpgsql STABLE STRICT
    AS $$
#variable_conflict use_variable
BEGIN
  SELECT job.created_at, job.id, min(job.visible_at) OVER (), count(*) OVER () >= most
  INTO created_at, id, first_due, is_cut
  FROM unnest(names) own (kind), LATERAL (
    SELECT job.*
    FROM (SELECT unnest(possible_times(known, 'scheduled', own.kind, 0))) span (times)
    CROSS JOIN LATERAL (
      SELECT job.created_at, job.id, job.visible_at
      FROM live job
      WHERE job.kind = own.kind AND job.lane = lane
        AND job.visible_at
          BETWEEN greatest(lower(span.times), since) AND least(upper(span.times), at)
        -- Not ready, and has never run. This is the condition of the partial index `live_delayed`.
        AND job.state > 0 AND job.run_count = 0 AND job.lane > ''
      ORDER BY job.visible_at, job.id
      LIMIT most) job
    WHERE upper(span.times) >= since
    LIMIT most) job
  ORDER BY job.created_at, job.id
  LIMIT 1;
END
$$;

CREATE FUNCTION frozen_schema.overdue_jobs(known frozen_schema.mark, of_kind text) RETURNS TABLE(id bigint, lane text, run_count integer, created_at timestamp with time zone, visible_at timestamp with time zone)
    LANGUAGE sql STABLE
    AS $$
  SELECT job.*
  FROM time_ranges(known, 'scheduled', of_kind) span
  CROSS JOIN LATERAL (
    SELECT job.id, job.lane, job.run_count, job.created_at, job.visible_at
    FROM live job
    WHERE job.state = 1 AND job.kind = of_kind
      AND (job.visible_at, job.id) >= (span.first_at, span.first_id)
      AND (job.visible_at, job.id) <= (
        least(span.last_at, now()),
        CASE WHEN span.last_at > now() THEN 9223372036854775807 ELSE span.last_id END)
    ORDER BY job.visible_at, job.id
    LIMIT (SELECT NULL::int)) job
$$;

CREATE FUNCTION frozen_schema.pages_of_census() RETURNS bigint
    LANGUAGE sql
    AS $$
  SELECT max(pages_of_table(key))
  FROM unnest(ARRAY['live_pkey', 'turn_pkey', 'lane_change_pkey', 'wake_pkey']::regclass[]) key
$$;

CREATE FUNCTION frozen_schema.pages_of_table(key regclass) RETURNS bigint
    LANGUAGE sql
    AS $$
  SELECT pg_relation_size(own.indrelid) / current_setting('block_size')::int
  FROM pg_index own
  WHERE own.indexrelid = key
$$;

CREATE FUNCTION frozen_schema.part_names(joined text[], kinds_of_worker text[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
  kept text[];
BEGIN
  PERFORM lock_names(joined);
  kept := kept_names(joined);
  IF names_of(joined[1]) <> joined  -- the names have changed before this call got the lock
    OR NOT kept && kinds_of_worker
    OR has_other_version(joined, kept)
  THEN
    RETURN;
  END IF;

  -- If any name has rules left, the next heartbeat continues.
  IF NOT (
    SELECT bool_and(move_rules(former => withdrawn.name, heir => kept[1]))
    FROM unnest(joined) withdrawn (name)
    WHERE withdrawn.name <> ALL (kept))
  THEN
    RETURN;
  END IF;

  -- Part the names. The cooldown of the whole kind needs no move, because each name has it already.
  UPDATE kind_state state
  SET is_parting = false,
    names = CASE WHEN state.kind = ANY (kept) AND cardinality(kept) > 1 THEN kept END,
    cools_until = CASE WHEN state.kind = ANY (kept) THEN state.cools_until END
  WHERE state.kind = ANY (joined);

  -- This joins the new names that have waited, and the withdrawn names that leave together.
  PERFORM apply_declarations(joined);
END
$$;

CREATE FUNCTION frozen_schema.part_of_index(index text, kind text, priority integer) RETURNS text
    LANGUAGE sql IMMUTABLE
    AS $$
  SELECT (index || ' ' || priority::text || ' ' || kind)
$$;

CREATE FUNCTION frozen_schema.pass_on_keys(job bigint, successor bigint, next_kind text) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
  -- If the kind was renamed, each key gets a row under the new name, too. Senders then find the
  -- successor under either name, whichever version of the code they have.
  INSERT INTO once (kind, key, job_id, lane, expires_at, is_over)
  SELECT DISTINCT ON (own.key) next_kind, own.key, job, own.lane, own.expires_at, own.is_over
  FROM once own
  WHERE own.job_id = job
    AND own.kind <> next_kind COLLATE "C"
    AND NOT EXISTS (
      SELECT FROM once taken
      WHERE taken.kind = next_kind COLLATE "C"
        AND taken.key = own.key
        AND holds_key(taken.job_id, own.key, until_ended => true)
      OFFSET 0)
  ON CONFLICT (kind, key) DO UPDATE SET job_id = job;

  PERFORM remember_signal_ids(job, series => NULL, binds_next_job => true);

  UPDATE once own
  SET job_id = successor,
      lane = (SELECT new_job.lane FROM live new_job WHERE new_job.id = successor)
  WHERE own.job_id = job;
END
$$;

CREATE FUNCTION frozen_schema.pass_on_signals(job bigint, successor bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
  UPDATE journal entry
  SET job_id = successor, run_no = 0, note = signal_note(moved.name, moved.nth::int)
  FROM (
    SELECT in_time.tid, unread.name,
      row_number() OVER (PARTITION BY unread.name ORDER BY unread.nth) AS nth
    FROM unread_signals(job) unread
    CROSS JOIN LATERAL (
      SELECT sent.ctid AS tid
      FROM journal sent
      WHERE sent.job_id = job AND sent.id = unread.entry AND sent.claimed_at IS NULL
      OFFSET 0) in_time) moved
  -- Trap: only a plain equality joins by TID. With ANY, the server reads the journals of all jobs.
  WHERE entry.ctid = moved.tid;
END
$$;

CREATE FUNCTION frozen_schema.paused_in_lane(known frozen_schema.mark, names text[], of_lane text) RETURNS TABLE(created_at timestamp with time zone, id bigint, visible_at timestamp with time zone)
    LANGUAGE sql STABLE
    AS $$
  SELECT waiting.*
  FROM (SELECT unnest(names)) own (kind),
    LATERAL (SELECT unnest(possible_times(known, 'scheduled', own.kind, 0))) span (times),
    LATERAL (
      SELECT waiting.created_at, waiting.id, waiting.visible_at
      FROM live waiting
      WHERE waiting.kind = own.kind
        -- This selects the index `live_begun`. The subquery hides the state from `live_scheduled`.
        AND waiting.state > 0
        AND waiting.state = (SELECT 1)
        AND waiting.lane = of_lane
        AND (waiting.run_count > 0 OR waiting.keeps_place)
        AND begun_key(waiting.state, waiting.visible_at, waiting.claimed_at)
          BETWEEN lower(span.times) AND upper(span.times)
      OFFSET 0) waiting
$$;

CREATE FUNCTION frozen_schema.pay_rates(taken frozen_schema.claim_offer[], visits frozen_schema.lane_visit[], kinds frozen_schema.held_kind[], at timestamp with time zone) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
  PERFORM count_starts(
    -- count_starts stores under the first name, so the job's own name goes first.
    (visits[offer.visit]).kind || array_remove(rule.names, (visits[offer.visit]).kind),
    rule.lane, rule.rate, jobs => count(*)::int, since => min(offer.created_at), at => at)
  FROM unnest(taken) offer,
    LATERAL (
      -- The rate of the job's lane,
      SELECT (visits[offer.visit]).names, (visits[offer.visit]).lane, (visits[offer.visit]).rate
      UNION ALL
      -- and that of its whole kind, which has the empty lane. `(queue_index + 2) / 3` is its index.
      SELECT (kinds[(offer.queue_index + 2) / 3]).names, '',
        (kinds[(offer.queue_index + 2) / 3]).rate) rule
  WHERE NOT offer.is_late AND (rule.rate).starts IS NOT NULL
  GROUP BY (visits[offer.visit]).kind, rule.names, rule.lane, rule.rate;
END
$$;

CREATE FUNCTION frozen_schema.pending_rival(kind text, dedup_key text) RETURNS bigint
    LANGUAGE plpgsql STABLE STRICT
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
BEGIN
  RETURN (
    SELECT other.id
    FROM jobs_with_key(with_declared_names(ARRAY[kind]), dedup_key) other
    WHERE CASE other.state
      -- The retry would run concurrently with it, and might end last.
      WHEN 2
        THEN is_replaceable(other.id, other.kind, dedup_key, other.lane, other.run_count)
      ELSE NOT has_begun_work(other.id, other.run_count)
    END
    LIMIT 1);
END
$$;

CREATE FUNCTION frozen_schema.place_of_room(room integer[], nth integer) RETURNS integer
    LANGUAGE sql IMMUTABLE
    AS $$
  SELECT CASE WHEN room[nth] < 0 THEN -room[nth] ELSE nth END
$$;

CREATE FUNCTION frozen_schema.possible_keys(known frozen_schema.mark, recent nummultirange, index text, kind text, priority integer) RETURNS nummultirange
    LANGUAGE sql STABLE
    AS $$
  SELECT
    CASE
      WHEN kind = '' OR kind = ANY (known.kinds)
      THEN coalesce((known.older ->> (index || ' ' || priority::text || ' ' || kind))::nummultirange + recent, recent)
      ELSE '{(,)}'
    END
$$;

CREATE FUNCTION frozen_schema.possible_times(known frozen_schema.mark, index text, kind text, priority integer) RETURNS tstzmultirange
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  -- Each range costs a lookup in each lane. So those that are closer than this are joined.
  least_gap CONSTANT interval := '10 s';
  keys      CONSTANT nummultirange := possible_keys(known, known.times, index, kind, priority);
BEGIN
  -- Usually there is one range, and an expression costs much less than a query.
  IF range_merge(keys) <@ keys THEN
    RETURN multirange(
      tstzrange(coalesce(time_of_key(lower(keys)), '-infinity'), 'infinity', '[]'));
  END IF;

  RETURN (
    SELECT range_agg(tstzrange(lower(joined.times), upper(joined.times) - least_gap, '[]'))
    FROM (
      SELECT unnest(range_agg(tstzrange(span.first_at, span.last_at + least_gap, '[]')))
      FROM time_ranges(known, index, kind, priority) span) joined (times));
END
$$;

CREATE FUNCTION frozen_schema.problem_of_json(what text, given json) RETURNS text
    LANGUAGE plpgsql STABLE STRICT
    AS $_$
DECLARE
  plain  text := given::text;
  parsed jsonb;
BEGIN
  IF octet_length(plain) > 1000000 THEN
    RETURN format('the %s has %s bytes, at most 1000000 are stored', what, octet_length(plain));
  END IF;

  IF strpos(plain, E'\\u') > 0 THEN
    -- Without the escaped backslashes, each backslash begins an escape.
    plain := replace(plain, E'\\\\', '__');
    -- Escapes from D800 to DFFF are halves. A whole character has a low one behind a high one.
    IF regexp_replace(plain COLLATE "C", E'\\\\ud[89ab]..\\\\ud[c-f]..', '_', 'gi')
      ~* E'\\\\ud[89a-f]'
    THEN
      RETURN format(
        E'the %s has half of a character, such as \\ud83d; cut texts only between characters',
        what);
    END IF;
    -- `jsonb` would refuse NUL, and the characters that the database's encoding lacks.
    plain := replace(plain, E'\\u', '_u');
  END IF;

  -- Most values are too short and too simple for the other faults, and need not be parsed.
  IF octet_length(plain) < 256 AND plain COLLATE "C" !~ '[0-9][eE][+]?[0-9]{2}' THEN
    RETURN NULL;
  END IF;
  parsed := plain::jsonb;
  IF parsed @? 'strict $.**{127} ? (@.type() == "array" || @.type() == "object")' THEN
    RETURN format('the %s has more than 127 levels of arrays and objects', what);
  ELSIF parsed @? 'strict $.** ? (@.type() == "number") ? (@.abs() > 1.7976931348623158e308)' THEN
    RETURN format('the %s has a number that is too large for a float', what);
  END IF;
  RETURN NULL;
END
$_$;

CREATE FUNCTION frozen_schema.problem_of_text(what text, given text, most integer) RETURNS text
    LANGUAGE plpgsql STABLE STRICT
    AS $$
BEGIN
  IF octet_length(given) > most THEN
    RETURN format('the %s has %s bytes, at most %s are stored', what, octet_length(given), most);
  ELSIF given COLLATE "C" ~ E'[\\u0001-\\u001f\\u007f-\\u009f]' THEN
    RETURN format('the %s has a control character', what);
  END IF;
  RETURN NULL;
END
$$;

CREATE FUNCTION frozen_schema.propose_jobs(claim frozen_schema.claim_request, start frozen_schema.claim_cursor) RETURNS TABLE(tid tid, id bigint, at timestamp with time zone, more boolean, free_in double precision, limited boolean, served boolean)
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
DECLARE
  choice CONSTANT record :=
    choose_by_turns(claim, favour => NULL, vacated => '{}', reached => start);
BEGIN
  -- The turns have moved past these jobs. If the caller does not claim them, only a change makes
  -- a later claim check their lanes again.
  PERFORM note_change(job.kind, job.priority, job.lane, since => job.created_at)
  FROM live job
  WHERE job.ctid = ANY (choice.tids) AND job.lane > '';

  -- The result has no `wakes`. So announce the turns for which the caller lacks the kind or a slot.
  PERFORM wake_workers(waiting.kind)
  FROM unnest(choice.wakes) waiting (kind)
  WHERE waiting.kind <> ALL (claim.kinds) OR cardinality(choice.tids) >= claim.want;

  RETURN QUERY
  SELECT chosen.tid,
    (SELECT job.id FROM live job WHERE job.ctid = chosen.tid),
    choice.at,
    choice.more OR choice.busy,                            -- more
    CASE WHEN choice.more THEN 0 ELSE choice.free_in END,  -- free_in
    choice.limited,
    choice.served AND choice.tids <> '{}'                  -- served
  FROM unnest(NULL::tid || choice.tids) chosen (tid);
END
$$;

CREATE FUNCTION frozen_schema.push_or_start(kind text, payload json, once_key text, name text, value json, id text DEFAULT NULL::text, priority integer DEFAULT 1, lane text DEFAULT NULL::text, notify boolean DEFAULT true) RETURNS text
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  IF once_key IS NULL THEN
    RAISE EXCEPTION 'venturi: the once key is NULL, but the job is found by it'
      USING ERRCODE = '22023';
  END IF;
  PERFORM check_new_job(payload, lane);
  RETURN (send_or_start(
    ARRAY[kind], once_key, name, value, id, payload, priority, lane,
    trace => NULL, notify => coalesce(notify, true))).answer;
END
$$;

CREATE FUNCTION frozen_schema.push_signal(job bigint, name text, value json, id text DEFAULT NULL::text, notify boolean DEFAULT true) RETURNS text
    LANGUAGE sql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
  SELECT send_signal(
    id => job, kinds => NULL, key => NULL, name => name, value => value,
    is_pushed => true, signal_id => id, notify => notify)
$$;

CREATE FUNCTION frozen_schema.push_signal_key(kind text, once_key text, name text, value json, id text DEFAULT NULL::text, notify boolean DEFAULT true) RETURNS text
    LANGUAGE sql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
  SELECT send_signal(
    id => NULL, kinds => ARRAY[kind], key => once_key, name => name, value => value,
    is_pushed => true, signal_id => id, notify => notify)
$$;

CREATE FUNCTION frozen_schema.rank_queues(favour frozen_schema.claim_favour, queues frozen_schema.claim_queue[], reached frozen_schema.claim_cursor, at timestamp with time zone) RETURNS frozen_schema.claim_queue[]
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  RETURN ARRAY(
    SELECT (
      aged.queue_index, aged.kind, aged.priority, aged.names, aged.limited,
      aged.first_change, aged.first_turn, aged.first_job,
      aged.oldest  -- age
    )::claim_queue
    FROM (
      SELECT queue.*,
        -- The names of a renamed kind have one round. So each gets the oldest age of all those that
        -- have a due turn, and then the earlier turn decides between them.
        least(
          queue.age,
          min(least(queue.age, old_lane.since)) FILTER (WHERE queue.first_turn <= at) OVER kind
        ) AS oldest
      FROM unnest(queues) queue,
        LATERAL (
          -- The lane that find_old_lanes has found counts until the round has passed its turn.
          SELECT CASE
            WHEN queue.first_turn <= to_timestamp(reached.old_turns[queue.queue_index])
            THEN to_timestamp(reached.old_ages[queue.queue_index])
          END) old_lane (since)
      WHERE queue.age IS NOT NULL
      WINDOW kind AS (PARTITION BY queue.priority, coalesce(queue.names[1], queue.kind))) aged
    ORDER BY urgency(favour, aged.priority, aged.oldest), aged.oldest, aged.first_turn);
END
$$;

CREATE FUNCTION frozen_schema.rate_in_claim(kind text, INOUT rate frozen_schema.rate) RETURNS frozen_schema.rate
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  batch CONSTANT json := nullif(current_setting('venturi.lingers', true), '')::json -> kind;
BEGIN
  IF batch IS NOT NULL AND rate.starts IS NOT NULL THEN
    rate.burst := burst_of_batches(
      rate, size => (batch ->> 0)::int, linger => (batch ->> 1)::double precision);
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.rate_of(starts integer, period double precision, burst integer, windows double precision[]) RETURNS frozen_schema.rate
    LANGUAGE sql IMMUTABLE
    AS $$
  SELECT (
    starts, least(greatest(period, 0.000001), 3153600000), burst, coalesce(windows, '{}'))::rate
$$;

CREATE FUNCTION frozen_schema.read_next_jobs(tasks json) RETURNS TABLE(task frozen_schema.new_task, decision text, formerly text[])
    LANGUAGE sql STABLE
    AS $$
  -- The payload comes as a string, or the payload `null` would become NULL.
  SELECT
    (given.kind, given.payload::json, given.priority, given.delay,
      to_timestamp(0) + given.due_at * interval '1 microsecond', given.dedup_key,
      NULL, given.trace, given.start_within, given.once_key, given.once_for, given.lane,
      given.debounce_at_most, given.until_ended)::new_task,
    given.decision,
    given.formerly
  FROM json_to_recordset(tasks) given (
    kind text, payload text, priority int, delay double precision, due_at bigint,
    dedup_key text, trace text, start_within double precision, once_key text,
    once_for double precision, lane text, debounce_at_most double precision, until_ended boolean,
    decision text, formerly text[])
$$;

CREATE FUNCTION frozen_schema.reads_as_ends(event smallint, part_of text, attachment json) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $_$
  SELECT event = 13 AND CASE
    WHEN part_of IS NULL THEN false
    WHEN attachment::text ^@ '{"ends":' THEN true
    ELSE part_of COLLATE "C" ~ ' [(]ends [0-9]+ of [0-9]+, run [0-9]+[)]$'
  END
$_$;

CREATE FUNCTION frozen_schema.ready_ranges(known frozen_schema.mark, kind text, priority integer, since timestamp with time zone) RETURNS TABLE(first_at timestamp with time zone, first_id bigint, last_at timestamp with time zone, last_id bigint)
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  lowest CONSTANT bigint := -9223372036854775808;
BEGIN
  -- No mark has passed such a recent job.
  IF since > clock_timestamp() - interval '0.5 s' THEN
    RETURN QUERY SELECT since, lowest, timestamptz 'infinity', 9223372036854775807;
    RETURN;
  END IF;

  IF known.kinds IS NULL THEN
    known := current_mark();
  END IF;
  RETURN QUERY
  SELECT CASE WHEN is_cut THEN since ELSE span.first_at END,
    CASE WHEN is_cut THEN lowest ELSE span.first_id END,
    span.last_at, span.last_id
  FROM time_ranges(known, 'ready', kind, priority) span,
    -- A range with one time may be read in the primary key, so it must not begin at the lowest ID.
    LATERAL (SELECT span.first_at < since AND since < span.last_at) cut (is_cut)
  WHERE span.last_at >= since;
END
$$;

CREATE FUNCTION frozen_schema.ready_since(names text[], of_lane text) RETURNS timestamp with time zone
    LANGUAGE plpgsql STABLE STRICT SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
BEGIN
  IF has_few_dead_rows() THEN
    RETURN '-infinity';
  END IF;
  RETURN least(
    changed_since(complete_mark(), names, of_lane),
    (SELECT min(latest.since)
     FROM unnest(names) own (kind),
       unnest('{0,1,2}'::smallint[]) level (priority),
       turn_of(own.kind, of_lane, level.priority) latest));
END
$$;

CREATE FUNCTION frozen_schema.recall_future_turns(queues frozen_schema.claim_queue[], at timestamp with time zone, OUT has_moved boolean) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
DECLARE
  future CONSTANT timestamptz := clock_timestamp() + interval '5 s';
  queue  claim_queue;
BEGIN
  has_moved := false;
  FOREACH queue IN ARRAY queues LOOP
    CONTINUE WHEN (queue.first_turn > future) IS NOT TRUE;
    -- Usually the first turn just waits for a slow rate, or for the end of a cooldown.
    CONTINUE WHEN future >= (
      SELECT own.checked_at
      FROM turn own, generate_series(1, (SELECT 1)) in_order
      WHERE own.kind = queue.kind AND own.priority = queue.priority AND own.due >= queue.first_turn
      ORDER BY own.due
      LIMIT 1);

    UPDATE turn stale
    SET due = at, checked_at = at
    WHERE stale.ctid = ANY (ARRAY(
      SELECT front.tid
      FROM (
        SELECT own.ctid AS tid, own.lane, own.checked_at
        FROM turn own, generate_series(1, (SELECT 1)) in_order
        WHERE own.kind = queue.kind
          AND own.priority = queue.priority
          AND own.due >= queue.first_turn
        ORDER BY own.due
        LIMIT 100) front
      -- CASE fixes the order of evaluation, so a lane is only locked if it passes the test.
      WHERE CASE
        WHEN front.checked_at > future THEN lock_lane(queue.kind, queue.names, front.lane)
      END));
    has_moved := has_moved OR FOUND;
  END LOOP;
END
$$;

CREATE FUNCTION frozen_schema.recall_passed_lanes(claim frozen_schema.claim_request) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
  -- A lane that was missed before this has long been due again, and has its turn soon enough.
  recent CONSTANT timestamptz := clock_timestamp() - interval '1 min';
  passed record;
BEGIN
  FOR passed IN
    SELECT waiting.*
    FROM unnest(claim.kinds) WITH ORDINALITY asked (kind, nth),
      LATERAL (
        SELECT *
        FROM (
          SELECT own.ctid AS tid, own.kind, own.lane, own.priority, own.passed_at
          FROM turn own, generate_series(1, (SELECT 1)) in_order
          WHERE own.kind = asked.kind AND own.checked_at > recent AND own.passed_at IS NOT NULL
            AND own.priority + 0 >= claim.floor
          ORDER BY own.checked_at DESC
          LIMIT 500) own
        ORDER BY own.priority, own.passed_at
        -- The claim takes only one such job, but some of these lanes or jobs may be locked.
        LIMIT 4) waiting
    -- A negative value is no capacity, but refers to that of another name. See place_of_room.
    WHERE claim.room[asked.nth] <> 0
  LOOP
    CONTINUE WHEN NOT lock_lane(passed.kind, names_of(passed.kind), passed.lane);

    UPDATE turn own
    SET due = own.passed_at, passed_at = NULL
    WHERE own.ctid = passed.tid;
  END LOOP;
END
$$;

CREATE FUNCTION frozen_schema.recheck_all() RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
  PERFORM mark_limited(names_of(k.kind))
  FROM (SELECT l.kind FROM limits l UNION SELECT s.kind FROM kind_state s WHERE s.cools_until IS NOT NULL ORDER BY 1) k;
  DELETE FROM mark;
  DELETE FROM key_mark;
  PERFORM drop_run_list(l.kind) FROM run_list l ORDER BY l.kind;
  PERFORM note_rules(k.kind, '') FROM (SELECT DISTINCT l.kind FROM live l WHERE l.state = -1) k;
  PERFORM note_wake(l.id) FROM live l WHERE l.state = 1 AND l.run_count > 0;
  PERFORM wake_workers('*');
END
$$;

CREATE FUNCTION frozen_schema.recheck_lanes(kind text) RETURNS void
    LANGUAGE plpgsql STRICT
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  -- That function exists only on Citus.
  IF to_regproc('recheck_from_coordinator') IS NULL THEN
    PERFORM note_rules(kind, lane => '');
  ELSE
    PERFORM recheck_from_coordinator(kind);
  END IF;
  PERFORM wake_workers(unnest(names_of(kind)));
END
$$;

CREATE FUNCTION frozen_schema.refuse_blocked_children(job bigint, kinds text[], lanes text[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
  seen     bigint[] := '{}';
  -- Those of the job and its ancestors that hold up an ordered lane.
  holders  bigint[];
  holder   bigint;
  ancestor record;
BEGIN
  -- `job` moves upwards. Parents that were written by hand may form a cycle.
  WHILE job <> ALL (seen) LOOP
    seen := seen || job;
    SELECT own.kind, own.lane, own.parent INTO ancestor FROM live own WHERE own.id = job;
    EXIT WHEN NOT FOUND;

    IF ancestor.lane > '' AND is_ordered_lane(ancestor.kind, ancestor.lane) THEN
      holders := holders || job;
    END IF;
    IF job = ANY (holders)
      AND EXISTS (
        SELECT FROM unnest(kinds, lanes) child (kind, lane)
        WHERE child.lane = ancestor.lane AND child.kind = ANY (names_of(ancestor.kind)))
    THEN
      RAISE invalid_parameter_value USING MESSAGE = format(
        'a child could never run in the ordered lane "%s" of %s, because it would be behind '
        'job %s, which waits for it; give the child another kind or lane, or use a step',
        ancestor.lane, ancestor.kind, job);
    END IF;
    job := ancestor.parent;
  END LOOP;
  IF holders IS NULL THEN
    RETURN;
  END IF;

  -- Two transfers in opposite directions would each put a child behind the other one. With the
  -- lock, the second of them sees the children of the first.
  PERFORM pg_advisory_xact_lock(key_lock_id('children in ordered lanes'));
  WITH RECURSIVE needed (id, kind, lane) AS (
    SELECT NULL::bigint, child.kind COLLATE "C", child.lane COLLATE "C"
    FROM unnest(kinds, lanes) child (kind, lane)
    UNION
    SELECT next.*
    FROM needed
    CROSS JOIN LATERAL (
      -- A job waits for the one that has begun in its ordered lane,
      (SELECT begun.id, begun.kind, begun.lane
       FROM unnest(names_of(needed.kind)) known (name)
       CROSS JOIN LATERAL (
         SELECT 2::smallint, unnest(possible_times(complete_mark(), 'running', '', 0))
         UNION ALL
         SELECT 1::smallint,
           unnest(possible_times(complete_mark(), 'scheduled', known.name, 0))
         OFFSET 0) span (state, times)
       CROSS JOIN LATERAL (
         SELECT own.id, own.kind, own.lane
         FROM live own
         WHERE own.kind = known.name COLLATE "C"
           AND own.state > 0 AND own.run_count > 0  -- the condition of `live_begun`
           AND own.state = span.state
           AND own.lane = needed.lane
           AND begun_key(own.state, own.visible_at, own.claimed_at)
             BETWEEN lower(span.times) AND upper(span.times)
         OFFSET 0) begun
       WHERE needed.lane > '' AND is_ordered_lane(needed.kind, needed.lane))
      UNION ALL
      -- and for its children.
      (SELECT child.id, child.kind, child.lane
       FROM live child, generate_series(1, (SELECT 1)) in_order
       WHERE child.parent BETWEEN needed.id AND needed.id
       ORDER BY child.parent, child.id
       LIMIT (SELECT NULL::int))) next)
  SELECT needed.id INTO holder FROM needed WHERE needed.id = ANY (holders) LIMIT 1;
  IF FOUND THEN
    RAISE invalid_parameter_value USING MESSAGE = format(
      'a child could never run, because its ordered lane waits for a job in the lane of job %s, '
      'which waits for the child; use a step, or a kind without an order', holder);
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.refuse_foreign_table() RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
  RAISE EXCEPTION 'venturi: this trigger is only for the tables of its own schema' USING ERRCODE = '42501';
END
$$;

CREATE FUNCTION frozen_schema.refuse_if_misplaced() RETURNS void
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  IF is_misplaced() THEN
    RAISE EXCEPTION 'venturi: the functions were made for other shards of Citus, as before a restore; run `migrate`'
      USING ERRCODE = '55000';
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.refuse_if_replaced(job bigint) RETURNS void
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  IF NOT EXISTS (SELECT FROM once own WHERE own.job_id = job)
    AND EXISTS (
      SELECT FROM journal closing
      WHERE closing.job_id = job
        AND closing.event + 0 = 14
        AND closing.attachment IS NULL
        AND closing.part_of IS NOT NULL)
  THEN
    RAISE EXCEPTION
      'venturi: job % has closed a series, and a new job has taken its key; let it complete', job
      USING ERRCODE = '22023';
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.relay_notifications(opens boolean) RETURNS text
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
DECLARE
  taken CONSTANT record := take_notifications(opens);
BEGIN
  PERFORM set_config('synchronous_commit', 'off', true);
  IF taken.renewed OR taken.notifications IS NOT NULL THEN
    PERFORM send_notifications(taken.jobs, taken.notifications, kept => '{}');
    PERFORM pg_notify(
      (current_schemas(false))[2],
      format('v1;*;3153600000000;relay=;commits=%s', taken.commits));
  END IF;

  -- On Citus, a worker that listens on another server has nothing to do with the outbox.
  RETURN CASE taken.state WHEN 'elsewhere' THEN 'over' ELSE coalesce(taken.state, 'open') END;
END
$$;

CREATE FUNCTION frozen_schema.remember_signal_ids(job bigint, series text, binds_next_job boolean) RETURNS void
    LANGUAGE plpgsql
    AS $$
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
    FROM journal entry, generate_series(1, (SELECT 1)) in_order
    WHERE entry.job_id = job
      AND entry.event > 12
      AND entry.event + 0 = 13
      AND entry.part_of = coalesce(series, entry.part_of)
      AND CASE
        WHEN entry.note ^@ (entry.part_of || ' (id "') THEN entry.attachment::text = '{"sent":true}'
      END
    ORDER BY entry.note
    LIMIT (SELECT NULL::int)) sent
  ON CONFLICT (kind, digest) DO UPDATE
  SET expires_at = excluded.expires_at, binds_next_job = excluded.binds_next_job
  WHERE NOT kept.binds_next_job;
END
$$;

CREATE FUNCTION frozen_schema.remove_workers() RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
  gone    record;
  changed text[];
BEGIN
  FOR gone IN
    SELECT member.name, member.kinds, member.schedules <> '{}' AS has_schedules
    FROM worker member
    WHERE member.remove_at <= now()
    ORDER BY member.name
    FOR UPDATE SKIP LOCKED
  LOOP
    DELETE FROM declaration said WHERE said.kind = ANY (gone.kinds) AND said.worker = gone.name;
    DELETE FROM worker member WHERE member.name = gone.name;
    changed := changed || gone.kinds;
    -- Other workers may have waited for this one to replace or retire its schedules.
    IF gone.has_schedules THEN
      PERFORM pg_notify((current_schemas(false))[2], 'v1;*;3153600000000;schedules');
    END IF;
  END LOOP;
  PERFORM apply_declarations(changed);
EXCEPTION WHEN lock_not_available THEN
  RETURN;
END
$$;

CREATE FUNCTION frozen_schema.renew_key_marks(kinds text[], dedup_key text) RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
#variable_conflict use_variable
DECLARE
  shortest_pause CONSTANT interval := '0.25 s';
  name           text;
  newest         record;
  last           key_mark;
  next           key_mark;
BEGIN
  -- With an older snapshot, the lock on the last mark could fail the transaction.
  IF NOT sees_new_commits() OR NOT session_may_insert(table_name => 'live') THEN
    RETURN;
  END IF;

  FOREACH name IN ARRAY with_declared_names(kinds) LOOP
    SELECT * INTO newest FROM newest_key_mark(digest_of_key(name, dedup_key));
    last := CASE WHEN newest.is_valid THEN newest.known END;
    CONTINUE WHEN last.at > now() - shortest_pause OR last.xid >= txid_current();

    next := next_key_mark(name, dedup_key, last, txid_current());
    -- Each mark is right by itself. So it does no harm if two callers store one at the same time.
    DELETE FROM key_mark own
    WHERE own.ctid = (
      SELECT replaced.ctid
      FROM key_mark replaced
      WHERE replaced.digest = next.digest AND replaced.xid = (newest.known).xid
      FOR UPDATE SKIP LOCKED);
    INSERT INTO key_mark SELECT next.* ON CONFLICT DO NOTHING;
  END LOOP;
END
$$;

CREATE FUNCTION frozen_schema.renumber_job(old_id bigint) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
DECLARE
  new_id  CONSTANT bigint := nextval('job_id');
  job     record;
  earlier record;
BEGIN
  SELECT l.created_at, l.payload IS NULL AS is_large INTO job FROM live l WHERE l.id = old_id;
  SELECT f.finished_at, f.payload IS NULL AS is_large INTO earlier FROM finished f WHERE f.id = old_id;
  IF job.is_large THEN
    INSERT INTO payload (job_id, body) SELECT new_id, p.body FROM payload p WHERE p.job_id = old_id;
    DELETE FROM payload p WHERE p.job_id = old_id AND NOT earlier.is_large;
  END IF;
  UPDATE journal e SET job_id = new_id WHERE e.job_id = old_id AND e.at >= job.created_at AND e.at > earlier.finished_at;
  UPDATE chain_link chained SET job_id = new_id
  WHERE chained.job_id = old_id
    AND (named_entry(new_id, 'continue_as (predecessor)', false)).id IS NOT NULL;
  UPDATE live l SET id = new_id WHERE l.id = old_id;
  RETURN new_id;
END
$$;

CREATE FUNCTION frozen_schema.renumber_jobs() RETURNS TABLE(old_id bigint, new_id bigint)
    LANGUAGE plpgsql
    AS $$
#variable_conflict use_column
BEGIN
  RETURN QUERY
  WITH moved AS MATERIALIZED (
    SELECT c.*, renumber_job(c.id) AS new_id
    FROM (SELECT l.id, l.xmin AS writer, l.kind, l.kind = f.kind AS has_same_kind FROM live l JOIN finished f ON f.id = l.id
          ORDER BY l.id OFFSET 0) c),
  keys AS (
    -- Among jobs of one kind, only the transaction that stored a key tells whose it is.
    UPDATE once o SET job_id = m.new_id FROM moved m
    WHERE o.job_id = m.id AND o.kind = m.kind AND (NOT m.has_same_kind OR o.xmin = m.writer))
  SELECT m.id, m.new_id FROM moved m ORDER BY m.id;
END
$$;

CREATE FUNCTION frozen_schema.repair() RETURNS TABLE(old_id bigint, new_id bigint)
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
DECLARE
  entry_ids     CONSTANT regclass := pg_get_serial_sequence('journal', 'id');
  highest_entry CONSTANT bigint := (SELECT max(e.id) FROM journal e);
  -- A key, output or a row of `chain_link` may outlast its job.
  highest       bigint := greatest((SELECT max(o.job_id) FROM once o), (SELECT max(o.job_id) FROM output o),
                                   (SELECT max(chained.job_id) FROM chain_link chained));
BEGIN
  IF current_setting('session_replication_role') = 'replica' THEN
    RAISE EXCEPTION 'venturi: session_replication_role is replica; reset it first' USING ERRCODE = '55000';
  ELSIF current_setting('transaction_isolation') NOT IN ('read committed', 'read uncommitted') THEN
    RAISE EXCEPTION 'venturi: a repair needs a transaction that is READ COMMITTED' USING ERRCODE = 'VT001';
  END IF;
  PERFORM refuse_if_misplaced();
  LOCK live IN EXCLUSIVE MODE;
  IF to_regproc('repair_from_coordinator') IS NOT NULL THEN
    -- citus/passing_on.sql makes these, because on Citus the tables are on another server.
    PERFORM lock_from_coordinator('live', 'EXCLUSIVE');
    highest := greatest(highest, highest_job(0));
    PERFORM skip_ids(greatest(highest, highest_entry), 1);
    RETURN QUERY SELECT * FROM repair_from_coordinator();
    RETURN;
  END IF;
  -- A schema that comes from Citus may have used all of its last range.
  highest := greatest(highest, highest_job(0), (SELECT max(r.first) + id_range_size() FROM id_range r));
  PERFORM setval('job_id', highest) WHERE highest >= next_id('job_id');
  PERFORM setval(entry_ids, highest_entry) WHERE highest_entry >= next_id(entry_ids);
  RETURN QUERY SELECT * FROM renumber_jobs();
  PERFORM recheck_all();
END
$$;

CREATE FUNCTION frozen_schema.replace_future_mark(INOUT known frozen_schema.mark) RETURNS frozen_schema.mark
    LANGUAGE plpgsql
    AS $$
DECLARE
  durability text;
BEGIN
  IF known.at > clock_timestamp() THEN
    -- A crash may lose the commit of a mark, but not that of a claim.
    durability := current_setting('synchronous_commit');
    PERFORM advance_mark(known.kinds, rereads => false, restarts => true);
    PERFORM set_config('synchronous_commit', durability, true);
    known := current_mark();
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.replace_job(job bigint, names text[], of_key text) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
DECLARE
  later CONSTANT bigint := (
    SELECT other.id
    FROM jobs_with_key(names, of_key) other
    WHERE other.replaces_earlier AND other.id > job
    LIMIT 1);
BEGIN
  IF later IS NULL THEN
    RETURN false;
  END IF;
  PERFORM FROM live own
  WHERE own.id = job AND own.state + 0 < 2
  FOR UPDATE SKIP LOCKED;
  IF NOT FOUND THEN
    RETURN false;
  END IF;

  WITH gone AS (
    DELETE FROM live own
    WHERE own.id = job
    RETURNING id, created_at, visible_at, run_count, failure_count, priority, claimed_by, carry,
      is_cancelled_alone, kind, dedup_key, payload, trace, lane, parent, unique_key, origins, follows,
      5 AS status, 5 AS outcome, 0 AS failed,
      'replaced by job ' || later AS note,
      NULL::timestamptz AS claimed_at, NULL::text AS failed_step,
      NULL::json AS new_carry, NULL::json AS attachment)
  -- Stores the jobs that `gone` has taken out of live. Beside their columns it has these:
  --   status, outcome      as in finished
  --   failed int           1 if this end is a failure
  --   new_carry json       NULL: the carry stays
  --   note, attachment     of the last run
  --   failed_step text     the step whose error is in the note
  -- kind, dedup_key, payload, trace, lane, parent, unique_key, origins, follows are the columns that a job takes along as they are, from live to finished and back.
  -- Rows that were written by hand may have more failures than runs, or values that no CHECK lets in. Such a job fails no other,
  -- because of least(), greatest() and coalesce().
  -- It takes statement_timestamp(), because in a long transaction of the caller now() would be its beginning.
  INSERT INTO finished (id, created_at, visible_at, finished_at, run_count, failure_count,
    priority, status, outcome, claimed_by, claimed_at, carry, note, attachment,
    failed_step, is_cancelled_alone, kind, dedup_key, payload, trace, lane, parent, unique_key, origins, follows)
  SELECT id, coalesce(created_at, now()), coalesce(visible_at, now()), statement_timestamp(), greatest(run_count, failed),
    greatest(least(failure_count, run_count - failed), 0) + failed,
    greatest(least(priority, 2), 0), status, outcome, claimed_by, claimed_at, coalesce(new_carry, carry), note, attachment,
    failed_step, is_cancelled_alone, kind, dedup_key, payload, trace, lane, parent, unique_key, origins, follows
  FROM gone
  ON CONFLICT DO NOTHING;
  PERFORM mark_newest_tasks(ARRAY[later]);
  RETURN true;
END
$$;

CREATE FUNCTION frozen_schema.report_unread(job bigint, its_kind text, run integer, its_note text) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
  IF has_signals(job) AND NOT is_being_erased(job, run, its_note) THEN
    INSERT INTO unread_report (kind, job_id, run_no, signals)
    SELECT its_kind, job, run, count(*)
    FROM unread_signals(job)
    HAVING count(*) > 0
    ON CONFLICT (kind, job_id) DO UPDATE SET run_no = excluded.run_no, signals = excluded.signals;
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.reserve_ids(how_many integer) RETURNS bigint[]
    LANGUAGE sql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
  SELECT array_agg(nextval('job_id')) FROM generate_series(1, how_many)
$$;

CREATE FUNCTION frozen_schema.reset_limits(of_kind text, of_lane text) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    AS $$
DECLARE
  own CONSTANT text[] := hold_joined_names(of_kind);
BEGIN
  DELETE FROM limits rule
  WHERE rule.kind = ANY (own) AND rule.lane = of_lane AND NOT rule.declared;
  RETURN FOUND;
END
$$;

CREATE FUNCTION frozen_schema.resume_jobs(ids bigint[], is_patient boolean) RETURNS TABLE(job bigint, answer integer, kind text)
    LANGUAGE plpgsql
    AS $$
#variable_conflict use_column
BEGIN
  RETURN QUERY
  WITH due AS MATERIALIZED (
    SELECT paused.id, paused.run_count
    FROM (SELECT DISTINCT given.id FROM unnest(ids) given (id)) asked
    CROSS JOIN LATERAL (
      SELECT candidate.*
      FROM live candidate
      WHERE candidate.id = asked.id AND candidate.state + 0 = 1
      OFFSET 0) paused
    CROSS JOIN LATERAL (
      -- BETWEEN, unlike =, keeps `run_no` in the order, and so selects the index `journal_run`.
      SELECT entry.waits
      FROM journal entry, generate_series(1, (SELECT 1)) in_order
      WHERE entry.job_id = paused.id
        AND entry.run_no BETWEEN paused.run_count AND paused.run_count
        AND entry.claimed_by IS NOT NULL
      ORDER BY entry.run_no
      LIMIT 1) last_run
    WHERE EXISTS (
      SELECT FROM jsonb_array_elements(last_run.waits) listed (wait)
      WHERE wait_is_over(paused.id, listed.wait))
    ORDER BY paused.id),

  woken AS (
    UPDATE live target
    SET state = CASE WHEN target.lane > '' THEN -1 ELSE 0 END,
        visible_at = now()
    WHERE target.id = ANY (ARRAY(
      SELECT
        CASE
          WHEN is_patient THEN (
            SELECT locked.id
            FROM live locked
            WHERE locked.id = due.id
              AND locked.run_count = due.run_count
              AND locked.state + 0 = 1
            FOR NO KEY UPDATE)
          ELSE (
            SELECT locked.id
            FROM live locked
            WHERE locked.id = due.id
              AND locked.run_count = due.run_count
              AND locked.state + 0 = 1
            FOR NO KEY UPDATE SKIP LOCKED)
        END
      FROM due))
    RETURNING target.id, target.kind)

  SELECT woken.id, 0, woken.kind::text COLLATE "default"
  FROM woken
  UNION ALL
  -- A job that was locked, or has changed meanwhile, gets a new row in `wake`.
  SELECT missed.id, 1, NULL
  FROM (SELECT due.id FROM due EXCEPT SELECT woken.id FROM woken) missed, note_wake(missed.id);
END
$$;

CREATE FUNCTION frozen_schema.resumed_at(names text[], lane text) RETURNS timestamp with time zone
    LANGUAGE plpgsql STABLE
    AS $$
#variable_conflict use_variable
BEGIN
  RETURN (
    SELECT greatest(max(resumed.released_at), stopping_since(names), '-infinity')
    FROM unnest(names) own (kind)
    CROSS JOIN LATERAL (
      SELECT resumed.released_at
      FROM lane resumed
      WHERE resumed.kind = own.kind AND resumed.lane = lane
      OFFSET 0) resumed);
END
$$;

CREATE FUNCTION frozen_schema.retry_at(misses integer, at timestamp with time zone) RETURNS timestamp with time zone
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  wait CONSTANT interval := interval '4 ms' * 4 ^ least(misses, 4);
BEGIN
  RETURN CASE WHEN misses = 0 THEN at ELSE date_bin(wait, at + wait, 'epoch') END;
END
$$;

CREATE FUNCTION frozen_schema.return_start(of_kind text, of_lane text, claimed_at timestamp with time zone) RETURNS boolean
    LANGUAGE plpgsql STRICT
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
DECLARE
  names CONSTANT text[] := names_of(of_kind);
  name  CONSTANT text := CASE WHEN of_lane ^@ '/' THEN '' ELSE of_kind END;
BEGIN
  PERFORM FROM rules_of_lane(names, of_lane) rule WHERE (rule.rate).starts IS NOT NULL;
  IF NOT FOUND OR NOT lock_lane(of_kind, names, of_lane) THEN
    RETURN false;
  END IF;

  UPDATE rate_state latest
  SET debt = latest.debt - 1, starts[1] = latest.starts[1] - 1
  WHERE latest.ctid = (SELECT stored.tid FROM stored_starts(name, of_lane) stored)
    AND latest.times[1] = claimed_at
    AND latest.starts[1] > 0;
  IF NOT FOUND THEN
    RETURN false;
  END IF;

  -- The lane's turn still waits for the next start, and a mere note of capacity would not move it.
  PERFORM note_new_rules(of_kind, of_lane);
  RETURN true;
END
$$;

CREATE FUNCTION frozen_schema.reused_id(depth integer, first_recent bigint) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
BEGIN
  RETURN (
    SELECT min(likely.id)
    FROM (
      (SELECT job.id FROM live job WHERE first_recent IS NULL ORDER BY job.id LIMIT depth)
      UNION ALL
      (SELECT job.id FROM live job
       WHERE first_recent IS NOT NULL AND job.id BETWEEN 1 AND depth
       ORDER BY job.id LIMIT depth)
      UNION ALL
      (SELECT job.id FROM live job WHERE job.id >= first_recent ORDER BY job.id LIMIT depth)
      UNION ALL
      (SELECT ended.id FROM finished ended
       WHERE ended.id >= coalesce(first_recent, -9223372036854775808)
       ORDER BY ended.id DESC LIMIT 20)) likely
    WHERE EXISTS (SELECT FROM finished ended WHERE ended.id = likely.id OFFSET 0)
      AND EXISTS (SELECT FROM live job WHERE job.id = likely.id OFFSET 0));
END
$$;

CREATE FUNCTION frozen_schema.review_key_marks(kinds text[], dedup_key text, read_before bigint) RETURNS void
    LANGUAGE sql
    AS $$
  SELECT CASE
    WHEN key_entries_read() - read_before > 32
    THEN renew_key_marks(kinds, dedup_key)
  END
$$;

CREATE FUNCTION frozen_schema.review_wanted_keys(once_keys text[], dedup_key text, expected text, answer text) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
  IF answer IS NULL OR answer = 'repeated' THEN
    -- Several queues may miss each other all the time, which must not keep transactions out.
    PERFORM stop_wanting(key_lock_id(own.key))
    FROM unnest(array_remove(once_keys || dedup_key, NULL)) own (key);
  ELSIF answer = 'changed' AND expected <> 'look' THEN
    -- Its decision came too late. Short transactions can cause that each time, although the queue
    -- never meets their lock. It gets as long for the next one as among the calls of its own queue.
    PERFORM want_lock(key_lock_id(dedup_key), lasts => '1 s');
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.rewrite_job(task frozen_schema.new_task, pending frozen_schema.merge_candidate, is_of_both boolean, at timestamp with time zone) RETURNS frozen_schema.stored_task
    LANGUAGE plpgsql
    AS $$
DECLARE
  is_large     boolean;
  is_new_work  boolean := false;
  due          timestamptz := due_time(task, at, pending.id, keeps => false);
  deadline     timestamptz;
  failures     int := 0;
  is_scheduled boolean;
BEGIN
  -- SQL may leave out the lane of a task, and the job must not lose its position in the meantime.
  task.lane := coalesce(task.lane, nullif(pending.lane, ''));

  -- The idempotency key depends on the text of the payload and on `created_at`. So the same task
  -- keeps its text. Another one makes the job a microsecond older, so that on, off and on get three
  -- keys.
  IF pending.run_count > 0 THEN
    is_new_work  := NOT is_same_json(task.payload, pending.payload);
    task.payload := CASE WHEN is_new_work THEN task.payload ELSE pending.payload END;
  END IF;
  is_large := octet_length(task.payload::text) > 1024;

  -- A job that still has its work keeps its failures and its urgency.
  IF pending.failure_count > 0 OR pending.priority < task.priority THEN
    IF is_of_both OR is_same_json(task.payload, pending.payload) THEN
      failures      := pending.failure_count;
      task.priority := least(task.priority, pending.priority);
    END IF;
  END IF;
  IF pending.is_deferred OR failures > 0 AND last_run_has_failed(pending.id) THEN
    due := greatest(due, pending.visible_at);
  END IF;
  deadline := deadline_of_task(task, greatest(due, at));
  IF is_of_both AND deadline < coalesce(pending.start_by, 'infinity') THEN
    deadline := pending.start_by;
  END IF;
  -- As in insert_task.
  IF pending.state = 1 THEN
    is_scheduled := (SELECT job.replaces_earlier FROM live job WHERE job.id = pending.id);
  END IF;
  IF is_scheduled THEN
    due := greatest(due, at + interval '1 ms');
  END IF;
  -- A time that a task names belongs to its payload, so the replaced payload takes its time along.
  IF task.debounce_at_most IS NULL AND (is_of_both OR task.due_at IS NULL) THEN
    due := least(due, pending.visible_at);
  END IF;
  is_scheduled := due > at OR is_scheduled IS TRUE;

  UPDATE live job
  SET visible_at = due,
    state = CASE
      WHEN is_scheduled THEN 1
      WHEN task.lane IS NOT NULL THEN -1
      ELSE 0
    END,
    created_at = job.created_at - is_new_work::int * interval '1 microsecond',
    lane = task.lane,
    payload = CASE WHEN NOT is_large THEN task.payload END,
    priority = task.priority,
    carry = CASE WHEN is_of_both THEN coalesce(task.carry, job.carry) END,
    failure_count = failures,
    trace = coalesce(task.trace, job.trace),
    start_by = deadline
  WHERE job.id = pending.id;
  IF is_large THEN
    INSERT INTO payload (job_id, body) VALUES (pending.id, task.payload)
    ON CONFLICT (job_id) DO UPDATE SET body = excluded.body;
  ELSIF pending.is_large THEN
    DELETE FROM payload large WHERE large.job_id = pending.id;
  END IF;

  RETURN (
    CASE WHEN is_of_both THEN 'merged' ELSE 'replaced' END,
    pending.id,
    due,
    -- Whether to wake the workers.
    due < pending.visible_at
      OR task.priority < pending.priority
      OR coalesce(task.lane, '') <> coalesce(pending.lane, '')
      -- Workers claim only after their own promotion, so they must hear of another change of the
      -- state.
      OR (pending.state = 1) <> is_scheduled);
END
$$;

CREATE FUNCTION frozen_schema.room_for_named(job frozen_schema.named_job, is_unblocked boolean) RETURNS frozen_schema.held_kind
    LANGUAGE plpgsql
    AS $$
DECLARE
  held held_kind;
BEGIN
  IF is_unblocked THEN
    RETURN hold_kind(ARRAY[job.kind], limited => true, since => job.created_at, waits => false);
  END IF;

  -- Without such a rule, `permits` stays NULL: any number.
  held.names := ARRAY[job.kind];
  SELECT 0 INTO held.permits
  FROM limits_of(held.names, of_lane => '') rule
  WHERE coalesce(rule.in_all, rule.kind_starts) IS NOT NULL;
  RETURN held;
END
$$;

CREATE FUNCTION frozen_schema.room_in_lane(names text[], lane text, at timestamp with time zone, OUT room integer, OUT reason text, OUT free_at timestamp with time zone, OUT next_at timestamp with time zone, OUT next_id bigint) RETURNS record
    LANGUAGE plpgsql STABLE STRICT
    AS $$
DECLARE
  rules record;
BEGIN
  SELECT * INTO rules FROM rules_of_lane(names, lane);

  free_at := cooldown_of(names, lane, at);
  IF free_at IS NOT NULL THEN
    reason := 'cooldown of lane';
  ELSIF rules.ordered THEN
    SELECT * INTO reason, next_at, next_id
    FROM next_after_promotion(names, lane, rules.stops, at);
  END IF;

  IF reason IS NULL AND rules.most IS NOT NULL THEN
    room := rules.most - (
      SELECT cardinality(runs.claims)
      FROM times_to_read('running', since => '-infinity') times,
        runs_in_lane(names, lane, since => '-infinity', times => times) runs);
    reason := CASE WHEN room <= 0 THEN 'full lane' END;
  END IF;

  IF reason IS NULL AND rules.rate IS NOT NULL THEN
    SELECT least(room, allowed.starts), allowed.opens INTO room, free_at
    FROM room_in_rate(names, lane, rules.rate, since => at, at => at) allowed (starts, opens);
    reason := CASE WHEN room <= 0 THEN 'rate of lane' END;
  END IF;

  room := CASE WHEN reason IS NULL THEN room ELSE 0 END;
END
$$;

CREATE FUNCTION frozen_schema.room_in_rate(names text[], lane text, rate frozen_schema.rate, since timestamp with time zone, at timestamp with time zone, OUT room integer, OUT free_at timestamp with time zone) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  state  CONSTANT record := starts_of(names, lane);
  pace   CONSTANT rate := rate_in_claim(names[1], rate);
  tokens CONSTANT double precision := pace.burst - debt_of(state, pace, since, at);
  -- The unused starts of the fullest window.
  fewest bigint := rate.starts;
  period interval;
  unused bigint;
BEGIN
  -- The count. Pass 0 is for the rate itself, because `windows[0]` is NULL.
  FOR pass IN 0 .. coalesce(array_length(rate.windows, 1), 0) LOOP
    unused := coalesce(rate.windows[pass][1], rate.starts);
    period := make_interval(secs => coalesce(rate.windows[pass][2], rate.period));
    -- The latest bucket comes first. If one uses up the starts, the next start has to wait until
    -- that bucket has left the window.
    FOR nth IN 1 .. coalesce(cardinality(state.times), 0) LOOP
      EXIT WHEN unused <= 0 OR state.times[nth] <= at - period;
      unused  := unused - state.starts[nth];
      free_at := greatest(free_at, CASE WHEN unused <= 0 THEN state.times[nth] + period END);
    END LOOP;
    fewest := least(fewest, unused);
  END LOOP;

  -- The pace: wait for a whole token. The further microsecond covers the rounding of the time.
  IF tokens < 1 THEN
    free_at := greatest(
      free_at, at + make_interval(secs => (1 - tokens) * rate.period / rate.starts + 0.000001));
  END IF;

  -- For a single name, `state` already says if there is a cooldown, which saves a call.
  IF (state.cools_until > at OR names[2] IS NOT NULL)
    AND cooldown_of(names, lane, at) IS NOT NULL
  THEN
    room    := 0;
    free_at := greatest(free_at, cooldown_of(names, lane, at));
  ELSIF tokens IS NOT NULL THEN
    room := greatest(least(fewest, floor(tokens)), 0);
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.room_under_names(names text[], rule frozen_schema.limits, since timestamp with time zone, at timestamp with time zone, OUT permits integer, OUT starts integer, OUT free_at timestamp with time zone) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  name text;
  runs record;
BEGIN
  IF rule.in_all IS NOT NULL THEN
    permits := rule.in_all;
    FOREACH name IN ARRAY names LOOP
      -- Even without an old snapshot, the index returns the ended jobs of the last few claims. So
      -- the threshold for a run list grows with the limit: it is 220 for an `in_all` of 40.
      runs    := runs_of_kind(name, most_ended => 100 + 3 * least(rule.in_all, 1000));
      permits := permits - cardinality(runs.ids);
      IF runs.wants_list THEN
        PERFORM set_config(
          'venturi.listed', array_append(array_remove(listed.names, name), name)::text, true)
        FROM (SELECT nullif(current_setting('venturi.listed', true), '')::text[]) listed (names);
      END IF;
    END LOOP;
  END IF;

  IF rule.kind_starts IS NOT NULL AND coalesce(permits > 0, true) THEN
    SELECT * INTO starts, free_at
    FROM room_in_rate(
      names,
      lane => '',
      rate => rate_of(rule.kind_starts, rule.kind_period, rule.kind_burst, rule.kind_windows),
      since => since,
      at => at);
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.row_holder(row_xmax xid) RETURNS integer
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
  lockers xid[] := ARRAY[row_xmax];
BEGIN
  -- SQL can't tell whether the number stands for one transaction, or for a group of them.
  BEGIN
    lockers := lockers || ARRAY(SELECT member.xid FROM pg_get_multixact_members(row_xmax) member);
  EXCEPTION WHEN OTHERS THEN
    NULL;
  END;
  RETURN (
    SELECT own.pid
    FROM pg_locks own
    WHERE own.transactionid = ANY (lockers)
      AND own.mode = 'ExclusiveLock'
      AND own.pid <> pg_backend_pid()
    ORDER BY own.transactionid = row_xmax DESC
    LIMIT 1);
END
$$;

CREATE FUNCTION frozen_schema.row_lock_id(job bigint, run integer) RETURNS bigint
    LANGUAGE sql STABLE
    AS $$
  SELECT hashtextextended(format('venturi %s row %s %s', (current_schemas(false))[2], job, run), 0)
$$;

CREATE FUNCTION frozen_schema.rules_changed() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET extra_float_digits TO '1'
    AS $$
DECLARE
  -- These columns of `limits` take no lane out of the round, so new values need no check of lanes.
  not_of_lanes CONSTANT text[] :=
    '{in_all,kind_starts,kind_period,kind_burst,kind_windows,changed_at,stops_since}';
BEGIN
  IF TG_TABLE_SCHEMA <> (current_schemas(false))[2] THEN
    PERFORM refuse_foreign_table();
  END IF;

  IF current_setting('venturi.declaring', true) = 'inherited' THEN
    -- move_rules moves a limit between joined names, which makes no difference to claims.
    RETURN NULL;

  ELSIF TG_NAME ^@ 'names_changed' THEN
    -- Only a restore inserts a row that has names and is marked as limited already. Its limits may
    -- be still to come, so mark_limited must not remove the mark.
    IF OLD.names IS DISTINCT FROM NEW.names
      AND NOT (TG_OP = 'INSERT' AND NEW.needs > 0)
    THEN
      PERFORM mark_limited(names_of(coalesce(NEW.kind, OLD.kind))),
        note_new_rules(coalesce(NEW.kind, OLD.kind), lane => '');
    END IF;

  ELSIF NOT NEW.declared
    AND (OLD.kind, OLD.lane) = (NEW.kind, NEW.lane)
    AND EXISTS (
      SELECT FROM kind_state renamed WHERE renamed.kind = NEW.kind AND renamed.names IS NOT NULL)
  THEN
    -- An operator has updated limits of a kind with several names. The latest of these rows takes
    -- precedence, so set its time if the update has not, as when it was made by hand.
    UPDATE limits rule
    SET changed_at = now()
    WHERE rule.kind = NEW.kind
      AND rule.lane = NEW.lane
      AND NOT rule.declared
      AND rule.changed_at = OLD.changed_at
      AND rule.changed_at < now();
    PERFORM note_new_rules(NEW.kind, NEW.lane);

  ELSIF to_jsonb(OLD) - not_of_lanes IS DISTINCT FROM to_jsonb(NEW) - not_of_lanes THEN
    -- An insert has no OLD, and a delete no NEW. The function is STRICT, and ignores their NULLs.
    PERFORM note_new_rules(affected.kind, affected.lane)
    FROM (SELECT OLD.kind, OLD.lane UNION SELECT NEW.kind, NEW.lane) affected (kind, lane);
  END IF;
  RETURN NULL;
END
$$;

CREATE FUNCTION frozen_schema.rules_of_lane(names text[], of_lane text) RETURNS TABLE(most integer, rate frozen_schema.rate, ordered boolean, stops boolean)
    LANGUAGE sql STABLE
    AS $$
  SELECT
    least(coalesce(own.per_lane, whole_kind.per_lane), CASE WHEN whole_kind.ordered THEN 1 END),
    CASE
      -- `windows` are the further rates of workers that disagree, and no code declares one lane.
      WHEN own.lane_starts IS NOT NULL
        THEN rate_of(own.lane_starts, own.lane_period, own.lane_burst, windows => NULL)
      WHEN whole_kind.lane_starts IS NOT NULL
        THEN rate_of(
          whole_kind.lane_starts, whole_kind.lane_period, whole_kind.lane_burst,
          whole_kind.lane_windows)
    END,
    whole_kind.ordered,
    whole_kind.stops
  FROM (SELECT) one
  LEFT JOIN limits_of(names, of_lane => '') whole_kind ON true
  LEFT JOIN ruling_row(names, of_lane) own ON true
  OFFSET 0
$$;

CREATE FUNCTION frozen_schema.ruling_name(names text[], lane text) RETURNS text
    LANGUAGE plpgsql STABLE
    AS $$
#variable_conflict use_variable
BEGIN
  RETURN (
    SELECT own.kind
    FROM unnest(names) WITH ORDINALITY own (kind, nth)
    CROSS JOIN LATERAL (
      SELECT rule.declared, rule.changed_at
      FROM limits rule
      WHERE rule.kind = own.kind AND rule.lane = lane
      OFFSET 0) rule
    ORDER BY
      rule.declared,                                              -- an operator's row first,
      CASE WHEN NOT rule.declared THEN rule.changed_at END DESC,  -- of those the latest,
      own.nth                                                     -- or else the first name's
    LIMIT 1);
END
$$;

CREATE FUNCTION frozen_schema.ruling_row(names text[], of_lane text) RETURNS SETOF frozen_schema.limits
    LANGUAGE sql STABLE
    AS $$
  SELECT rule.*
  FROM limits rule
  WHERE rule.kind = CASE WHEN names[2] IS NULL THEN names[1] ELSE ruling_name(names, of_lane) END
    AND rule.lane = of_lane
  ORDER BY rule.declared  -- an operator's row first
  LIMIT 1
$$;

CREATE FUNCTION frozen_schema.run_list_of(of_kind text) RETURNS TABLE(tid tid, version bigint, first_version bigint, job_ids bigint[], job_tids tid[])
    LANGUAGE sql STABLE
    AS $$
  SELECT list.ctid, list.version, list.first_version, list.job_ids, list.job_tids
  FROM run_list list
  WHERE list.kind = of_kind
  ORDER BY list.version DESC
  LIMIT 1
$$;

CREATE FUNCTION frozen_schema.runnable_jobs(kinds text[], up_to integer, horizon timestamp with time zone) RETURNS integer
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET enable_memoize TO 'off'
    SET jit TO 'off'
    AS $$
#variable_conflict use_variable
DECLARE
  -- An application has some dozens, but any producer can invent kinds.
  most_kinds    CONSTANT int := 1000;
  known         CONSTANT mark := mark_for_counts();
  pending       CONSTANT text[] := coalesce(kinds, kinds_to_count(known, most_kinds));
  all_names     CONSTANT text[] := CASE WHEN kinds IS NOT NULL THEN ARRAY(SELECT unnest(names_of(k.kind)) FROM unnest(kinds) k (kind)) END;
  claimed_kinds text[];
  claimed_lanes text[];
  names         text[];
  claimed       text[];
  capacity      int;
  total         int;
BEGIN
  IF kinds IS NULL AND cardinality(pending) >= most_kinds THEN
    RETURN up_to;
  ELSIF known.pages_left IS NOT NULL THEN
    -- The mark may lack any number of jobs, and only a worker can complete it.
    RETURN up_to;
  END IF;
  SELECT count(*), array_agg(j.kind), array_agg(coalesce(j.lane, '')) INTO total, claimed_kinds, claimed_lanes FROM (
    SELECT run.kind, run.lane
    FROM scan_running(known) run
    WHERE all_names IS NULL OR run.kind = ANY (all_names)
    LIMIT up_to) j;
  FOR names IN SELECT DISTINCT names_of(k.kind) FROM unnest(pending) k (kind) LOOP
    EXIT WHEN total >= up_to;
    claimed  := ARRAY(SELECT c.lane FROM unnest(claimed_kinds, claimed_lanes) c (kind, lane) WHERE c.kind = ANY (names));
    capacity := least(up_to - total, (SELECT l.in_all FROM limits_of(names, '') l) - cardinality(claimed));
    IF capacity > 0 THEN
      total := total + startable_jobs(known, names, claimed, capacity, horizon);
    END IF;
  END LOOP;
  RETURN total;
END
$$;

CREATE FUNCTION frozen_schema.runs_in_lane(names text[], of_lane text, since timestamp with time zone, times tstzmultirange) RETURNS TABLE(claims timestamp with time zone[])
    LANGUAGE sql STABLE
    AS $$
  SELECT CASE
    WHEN of_lane ^@ '/' THEN runs_in_shared_lane(of_lane, since, times)
    WHEN names[2] IS NOT NULL THEN runs_under_names(names, of_lane, since, times)
    ELSE usual.claims
  END
  FROM runs_in_own_lane(names[1], of_lane, since, times) usual
$$;

CREATE FUNCTION frozen_schema.runs_in_own_lane(of_kind text, of_lane text, since timestamp with time zone, times tstzmultirange) RETURNS TABLE(claims timestamp with time zone[])
    LANGUAGE sql STABLE
    AS $$
  SELECT ARRAY(
    SELECT run.claimed_at
    FROM (SELECT unnest(times)) span (times)
    CROSS JOIN LATERAL (
      SELECT run.claimed_at
      FROM live run
      WHERE run.kind = of_kind
        -- `state > ready` and `run_count > 0` select the partial index `live_begun`. The subquery
        -- hides the exact state from the other partial indexes.
        AND run.state > 0
        AND run.state = (SELECT 2::smallint)
        AND run.lane = of_lane
        AND run.run_count > 0
        AND begun_key(run.state, run.visible_at, run.claimed_at)
          BETWEEN greatest(lower(span.times), since) AND upper(span.times)
      ORDER BY begun_key(run.state, run.visible_at, run.claimed_at)
      OFFSET 0) run
    WHERE upper(span.times) >= since)
$$;

CREATE FUNCTION frozen_schema.runs_in_shared_lane(lane text, since timestamp with time zone, times tstzmultirange) RETURNS timestamp with time zone[]
    LANGUAGE plpgsql STABLE
    AS $$
#variable_conflict use_variable
BEGIN
  RETURN ARRAY(
    SELECT run.claimed_at
    FROM (SELECT unnest(times)) span (times)
    CROSS JOIN LATERAL (
      SELECT run.claimed_at
      FROM live run, generate_series(1, (SELECT 1)) in_order
      WHERE run.lane = lane
        AND run.state = 2
        AND run.lane >= '/' AND run.lane < '0'  -- the condition of the partial index `live_shared`
        AND run.claimed_at BETWEEN greatest(lower(span.times), since) AND upper(span.times)
      ORDER BY run.claimed_at
      LIMIT (SELECT NULL::int)) run
    WHERE upper(span.times) >= since);
END
$$;

CREATE FUNCTION frozen_schema.runs_of_kind(of_kind text, most_ended integer, OUT ids bigint[], OUT tids tid[], OUT wants_list boolean) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  begun   CONSTANT regclass := to_regclass('live_begun');
  running CONSTANT regclass := to_regclass('live_running');
  -- The server counts the index entries that a session reads, also those of deleted rows.
  entries CONSTANT bigint := pg_stat_get_xact_tuples_returned(begun);
  known   mark;
  ended   bigint;
BEGIN
  SELECT list.job_ids, list.job_tids INTO ids, tids FROM run_list_of(of_kind) list;

  IF ids IS NULL AND NOT has_few_dead_rows() THEN
    known := complete_mark();
  END IF;

  IF NOT lower_inf(known.times) THEN
    -- `live_begun` may have the entries of a whole night. The running jobs of all kinds are fewer.
    ended := -pg_stat_get_xact_tuples_returned(running);
    SELECT coalesce(array_agg(run.id) FILTER (WHERE own.counts), '{}'),
      array_agg(run.tid) FILTER (WHERE own.counts),
      ended - count(*)
    INTO ids, tids, ended
    FROM runs_within(known) run,
      LATERAL (
        SELECT run.kind = of_kind AND run.lane IS NOT NULL AND run.run_count > 0) own (counts);
    wants_list := ended + pg_stat_get_xact_tuples_returned(running) > most_ended;
  ELSIF ids IS NULL THEN
    SELECT coalesce(array_agg(run.id), '{}'), array_agg(run.ctid) INTO ids, tids
    FROM live run
    WHERE run.kind = of_kind
      -- These select `live_begun`. The subquery hides the state from the other partial indexes.
      AND run.state > 0
      AND run.state = (SELECT 2)
      AND run.lane IS NOT NULL
      AND run.run_count > 0;
    wants_list := pg_stat_get_xact_tuples_returned(begun) - entries - cardinality(ids) > most_ended;
  ELSE
    SELECT coalesce(array_agg(listed.id), '{}'), array_agg(job.ctid) INTO ids, tids
    FROM unnest(ids, tids) listed (id, tid)
    CROSS JOIN LATERAL (
      -- The TID is only a hint, because an update moves the row. It is tried first, because the
      -- primary key has an entry for each renewal of the job's lease.
      SELECT job.ctid, job.state, job.kind, job.lane
      FROM live job
      WHERE job.ctid = listed.tid AND job.id + 0 = listed.id
      UNION ALL
      SELECT job.ctid, job.state, job.kind, job.lane
      FROM live job
      WHERE job.id = listed.id
      LIMIT 1) job
    WHERE job.state = 2 AND job.kind = of_kind AND job.lane IS NOT NULL;
    wants_list := true;
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.runs_under_names(names text[], lane text, since timestamp with time zone, times tstzmultirange) RETURNS timestamp with time zone[]
    LANGUAGE plpgsql STABLE
    AS $$
#variable_conflict use_variable
BEGIN
  RETURN ARRAY(
    SELECT unnest(runs.claims)
    FROM unnest(names) own (kind), runs_in_own_lane(own.kind, lane, since, times) runs
    ORDER BY 1);
END
$$;

CREATE FUNCTION frozen_schema.runs_within(known frozen_schema.mark) RETURNS TABLE(tid tid, id bigint, kind text, lane text, run_count integer, claimed_by text)
    LANGUAGE sql STABLE
    AS $$
  SELECT run.*
  FROM time_ranges(known, 'running') span
  CROSS JOIN LATERAL (
    SELECT run.ctid, run.id, run.kind, run.lane, run.run_count, run.claimed_by
    FROM live run
    WHERE run.state = 2
      AND (coalesce(run.claimed_at, '-infinity'), run.id) >= (span.first_at, span.first_id)
      AND (coalesce(run.claimed_at, '-infinity'), run.id) <= (span.last_at, span.last_id)
    ORDER BY coalesce(run.claimed_at, '-infinity'), run.id
    OFFSET 0) run
$$;

CREATE FUNCTION frozen_schema.saved_starts(names text[], lane text, rate frozen_schema.rate, size integer, linger double precision, at timestamp with time zone, INOUT jobs integer, OUT due timestamp with time zone) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  wanted CONSTANT int := least(jobs, starts_in_linger(rate, size, linger));
  saved  double precision;
BEGIN
  -- The claim will use this burst, too (rate_in_claim).
  rate.burst := burst_of_batches(rate, size, linger);
  saved      := rate.burst - debt_of(starts_of(names, lane), rate, since => at, at => at);
  jobs       := least(jobs, floor(saved));
  due        := at + make_interval(secs => (wanted - saved) * rate.period / rate.starts);
END
$$;

CREATE FUNCTION frozen_schema.scan_lane(of_kind text, of_priority smallint, of_lane text, since timestamp with time zone) RETURNS TABLE(id bigint, created_at timestamp with time zone, visible_at timestamp with time zone)
    LANGUAGE sql STABLE
    AS $$
  SELECT job.id, job.created_at, job.visible_at
  FROM live job
  WHERE job.state = -1
    AND job.kind = of_kind AND job.priority = of_priority AND job.lane = of_lane
    AND job.created_at >= since
  ORDER BY job.created_at, job.id
  OFFSET 0
$$;

CREATE FUNCTION frozen_schema.scan_ready(known frozen_schema.mark, of_kind text, most integer) RETURNS TABLE(id bigint, visible_at timestamp with time zone)
    LANGUAGE sql STABLE
    AS $$
  (SELECT job.id, job.visible_at
   FROM live job
   WHERE of_kind <> ALL (known.kinds) AND job.state = 0 AND job.kind = of_kind
   ORDER BY job.priority, job.created_at
   LIMIT most)
  UNION ALL
  SELECT job.*
  FROM unnest('{0,1,2}'::smallint[]) level (priority)
  CROSS JOIN LATERAL (
    SELECT job.*
    FROM time_ranges(known, 'ready', of_kind, level.priority) span
    CROSS JOIN LATERAL (
      SELECT * FROM (
      SELECT job.id, job.visible_at
      FROM live job
      WHERE job.state = 0 AND job.kind = of_kind AND job.priority = level.priority
        AND span.first_at < span.last_at AND (job.created_at, job.id) >= (span.first_at, span.first_id) AND (job.created_at, job.id) <= (span.last_at, span.last_id)
      ORDER BY job.created_at, job.id
      OFFSET 0
      ) several_times UNION ALL SELECT * FROM (
      SELECT job.id, job.visible_at
      FROM live job
      WHERE job.state = 0 AND job.kind = of_kind AND job.priority = level.priority
        AND span.first_at >= span.last_at AND job.created_at = span.last_at AND job.id BETWEEN span.first_id AND span.last_id
      ORDER BY job.created_at, job.id
      OFFSET 0
      ) one_time) job
    LIMIT most) job
  WHERE of_kind = ANY (known.kinds)
$$;

CREATE FUNCTION frozen_schema.scan_ready_in_lanes(known frozen_schema.mark, of_kind text, most integer) RETURNS TABLE(id bigint, visible_at timestamp with time zone)
    LANGUAGE sql STABLE
    AS $$
  (SELECT job.id, job.visible_at
   FROM live job
   WHERE of_kind <> ALL (known.kinds) AND job.state = -1 AND job.kind = of_kind
   ORDER BY job.priority, job.lane
   OFFSET 0)
  UNION ALL
  SELECT job.id, job.visible_at
  FROM noted_lanes(known, of_kind, most) noted
  CROSS JOIN scan_lane(of_kind, noted.priority, noted.lane, noted.since) job
  WHERE of_kind = ANY (known.kinds)
  LIMIT most
$$;

CREATE FUNCTION frozen_schema.scan_ready_lanes(known frozen_schema.mark, of_kind text, most integer) RETURNS TABLE(priority smallint, lane text, since timestamp with time zone)
    LANGUAGE sql STABLE
    AS $$
  WITH RECURSIVE walk (priority, lane, since) AS (
    SELECT level.priority, '' COLLATE "C", NULL::timestamptz
    FROM unnest('{0,1,2}'::smallint[]) level (priority)
    WHERE of_kind <> ALL (known.kinds)
    UNION ALL
    SELECT previous.priority, next.lane, next.created_at
    FROM walk previous
    CROSS JOIN LATERAL (
      SELECT job.lane, job.created_at
      FROM live job
      WHERE job.state = -1 AND job.kind = of_kind
        AND job.priority = previous.priority AND job.lane > previous.lane
      ORDER BY job.lane, job.created_at
      LIMIT 1) next)
  SELECT found.priority, found.lane, found.since FROM walk found WHERE found.lane > ''
  UNION ALL
  SELECT noted.* FROM noted_lanes(known, of_kind, most) noted WHERE of_kind = ANY (known.kinds)
  LIMIT most
$$;

CREATE FUNCTION frozen_schema.scan_running(known frozen_schema.mark) RETURNS TABLE(id bigint, kind text, lane text)
    LANGUAGE sql STABLE
    AS $$
  SELECT run.*
  FROM time_ranges(known, 'running') span
  CROSS JOIN LATERAL (
    SELECT run.id, run.kind, run.lane
    FROM live run
    WHERE run.state = 2
      AND (coalesce(run.claimed_at, '-infinity'), run.id) >= (span.first_at, span.first_id)
      AND (coalesce(run.claimed_at, '-infinity'), run.id) <= (span.last_at, span.last_id)
    ORDER BY coalesce(run.claimed_at, '-infinity'), run.id
    OFFSET 0) run
$$;

CREATE FUNCTION frozen_schema.scan_scheduled(known frozen_schema.mark, of_kind text, first_due timestamp with time zone, last_due timestamp with time zone) RETURNS TABLE(id bigint, lane text, visible_at timestamp with time zone, claimed_at timestamp with time zone, run_count integer, failure_count integer)
    LANGUAGE sql STABLE
    AS $$
  SELECT job.*
  FROM time_ranges(known, 'scheduled', of_kind) span
  CROSS JOIN LATERAL (
    SELECT job.id, job.lane, job.visible_at, job.claimed_at, job.run_count, job.failure_count
    FROM live job
    -- One condition for each end, because the index may begin at the weaker one of two.
    WHERE job.state = 1 AND job.kind = of_kind
      AND (job.visible_at, job.id) >= (
        greatest(span.first_at, first_due),
        CASE WHEN span.first_at >= first_due THEN span.first_id ELSE -9223372036854775808 END)
      AND (job.visible_at, job.id) <= (
        least(span.last_at, last_due),
        CASE WHEN span.last_at <= last_due THEN span.last_id ELSE 9223372036854775807 END)
    ORDER BY job.visible_at, job.id
    OFFSET 0) job
  WHERE span.first_at <= last_due AND span.last_at >= first_due
$$;

CREATE FUNCTION frozen_schema.schedule_changed() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $_$
DECLARE
  is_changed CONSTANT boolean :=
    (NEW.kind, NEW.payload::text, NEW.priority, NEW.dedup_key, NEW.trace, NEW.start_within, NEW.lane, NEW.missed, NEW.overlap)
    IS DISTINCT FROM
    (OLD.kind, OLD.payload::text, OLD.priority, OLD.dedup_key, OLD.trace, OLD.start_within, OLD.lane, OLD.missed, OLD.overlap);
  has_new_times CONSTANT boolean := (NEW.times, NEW.zone) IS DISTINCT FROM (OLD.times, OLD.zone);
  -- The `paused_at` of a schedule that is paused only because it is retired.
  by_retirement CONSTANT timestamptz := 'epoch';
  changed_at    CONSTANT timestamptz := clock_timestamp();
  news          CONSTANT text := 'v1;*;3153600000000;schedules';
  is_back       boolean;
  refusal       text;
BEGIN
  IF TG_OP = 'INSERT' AND is_restored(NEW.counts_from) THEN
    RETURN NEW;
  END IF;

  -- The row takes over the schedule of another name, with all its times.
  IF OLD.retired_at IS NOT NULL AND NEW.counts_from <> OLD.counts_from THEN
    PERFORM pg_notify(TG_TABLE_SCHEMA, news);
    RETURN NEW;
  END IF;

  IF NEW.lane IS DISTINCT FROM OLD.lane AND NEW.lane ~ '^(/([^/]*/)?)?$' THEN
    RAISE EXCEPTION 'venturi: the lane % has no name; NULL means none',
      quote_literal(left(NEW.lane, 200))
      USING ERRCODE = '22023';
  END IF;

  -- Only a new payload is checked, so that a worker can still move a schedule with an old one.
  IF NEW.payload::text IS DISTINCT FROM OLD.payload::text THEN
    refusal := problem_of_json(what => 'payload', given => NEW.payload);
    IF refusal IS NOT NULL THEN
      RAISE EXCEPTION 'venturi: %', refusal USING ERRCODE = '22023';
    END IF;
  END IF;

  is_back := OLD.retired_at IS NOT NULL AND NEW.retired_at IS NULL;
  IF NEW.retired_at IS NOT NULL THEN
    NEW.paused_at := coalesce(NEW.paused_at, by_retirement);
  ELSIF is_back THEN
    NEW.paused_at := nullif(NEW.paused_at, by_retirement);
  END IF;

  IF TG_OP = 'INSERT'
    OR nullif(NEW.paused_at, by_retirement) IS DISTINCT FROM nullif(OLD.paused_at, by_retirement)
    OR is_changed AND OLD.problem IS NOT NULL AND OLD.next_at = 'infinity'
    OR is_back AND NOT isfinite(OLD.retired_at)
    OR has_new_times AND OLD.next_at > changed_at
  THEN
    NEW.counts_from  := changed_at;
    NEW.next_at      := NULL;
    NEW.problem      := NULL;
    NEW.former_times := NULL;
    PERFORM pg_notify(TG_TABLE_SCHEMA, news);
  ELSIF has_new_times OR is_back AND coalesce(OLD.next_at <= changed_at, true) THEN
    -- After several changes, no worker has seen the times in between. So the first ones count.
    NEW.former_times := coalesce(OLD.former_times, CASE
      WHEN OLD.times ~ '^[[:space:]]*(CRON_)?TZ=' THEN OLD.times
      ELSE format('CRON_TZ=%s %s', OLD.zone, OLD.times) END);
    NEW.former_from := coalesce(OLD.former_from, OLD.counts_from);
    NEW.gap_from    := coalesce(OLD.gap_from, OLD.retired_at);
    NEW.counts_from := changed_at;
    NEW.problem     := NULL;
    PERFORM pg_notify(TG_TABLE_SCHEMA, news);
  ELSIF is_changed OR is_back OR OLD.retired_at IS NULL AND NEW.retired_at IS NOT NULL THEN
    -- A worker may be about to write what it has decided for the old row. Its statement does
    -- nothing if this column has changed.
    NEW.counts_from := NEW.counts_from + interval '1 microsecond';
    NEW.problem     := CASE WHEN NOT is_changed THEN NEW.problem END;
    PERFORM pg_notify(TG_TABLE_SCHEMA, news);
  END IF;

  IF NEW.former_times IS NULL OR NEW.next_at > NEW.counts_from THEN
    NEW.former_times := NULL;
    NEW.former_from  := NULL;
    NEW.gap_from     := NULL;
  END IF;

  -- A worker has fired it.
  IF NEW.next_at > coalesce(OLD.next_at, '-infinity') THEN
    NEW.is_passed_over := false;
  END IF;
  RETURN NEW;
END
$_$;

CREATE FUNCTION frozen_schema.schedules_of(job bigint) RETURNS text[]
    LANGUAGE plpgsql STABLE
    SET enable_bitmapscan TO 'on'
    AS $$
BEGIN
  RETURN ARRAY(
    SELECT own.name
    FROM schedule own
    WHERE (own.earlier_jobs || own.last_job) @> ARRAY[job]);
END
$$;

CREATE FUNCTION frozen_schema.seconds_after(at timestamp with time zone, seconds double precision) RETURNS timestamp with time zone
    LANGUAGE sql STABLE
    AS $$
  SELECT at + make_interval(secs => float8smaller(float8larger(seconds, 0), 3153600000))
$$;

CREATE FUNCTION frozen_schema.sees_new_commits() RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
  SELECT current_setting('transaction_isolation') IN ('read committed', 'read uncommitted')
$$;

CREATE FUNCTION frozen_schema.send_notifications(jobs bigint[], notifications text[], kept bigint[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
  -- Jobs without IDs make all workers search, so the jobs of a few missed time slices keep theirs.
  most_ids CONSTANT int := 128;
BEGIN
  PERFORM pg_notify(
    (current_schemas(false))[2],
    concat(
      entry.notification,
      CASE WHEN count(*) OVER () <= most_ids THEN ';job=' || entry.job END))
  FROM unnest(jobs, notifications) entry (job, notification)
  WHERE (entry.job = ANY (kept)) IS NOT TRUE;
END
$$;

CREATE FUNCTION frozen_schema.send_or_start(kinds text[], key text, name text, value json, signal_id text, payload json, priority integer, lane text, trace text, notify boolean, OUT answer text, OUT job bigint) RETURNS record
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
DECLARE
  kind text;
BEGIN
  PERFORM check_signal(name, value, signal_id);
  trace := coalesce(trace, current_trace());

  IF to_regproc('start_from_coordinator') IS NULL THEN
    SELECT sent.* INTO answer, job, kind
    FROM store_or_start(
      kinds, key, name, value, signal_id, payload, priority, lane, trace, notify) sent;
  ELSE
    -- citus/passing_on.sql creates this function, because on Citus the tables are on another node.
    SELECT sent.* INTO answer, job, kind
    FROM start_from_coordinator(
      kinds, key, name, value, signal_id, payload, priority, lane, trace, notify) sent;
  END IF;

  IF answer = 'sent' AND kind IS NOT NULL AND notify THEN
    PERFORM announce_wake(kind, job);
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.send_signal(id bigint, kinds text[], key text, name text, value json, is_pushed boolean, signal_id text, notify boolean) RETURNS text
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
DECLARE
  sent record;
BEGIN
  IF id IS NULL AND (kinds[1] IS NULL OR key IS NULL) THEN
    RAISE EXCEPTION 'venturi: the job, or its kind or key, is NULL' USING ERRCODE = '22023';
  END IF;
  PERFORM check_signal(name, value, signal_id);

  IF to_regproc('signal_from_coordinator') IS NULL THEN
    SELECT * INTO sent FROM store_signal(id, kinds, key, name, value, is_pushed, signal_id);
  ELSE
    -- citus/passing_on.sql creates this function, because on Citus the tables are on another node.
    SELECT * INTO sent
    FROM signal_from_coordinator(
      id, kinds, key, name, value, is_pushed, signal_id, coalesce(notify, true));
  END IF;

  IF sent.answer = 'sent' AND sent.kind IS NOT NULL AND coalesce(notify, true) THEN
    PERFORM announce_wake(sent.kind, sent.job);
  END IF;
  RETURN sent.answer;
END
$$;

CREATE FUNCTION frozen_schema.serve_laneless(claim frozen_schema.claim_request, queue frozen_schema.claim_queue) RETURNS tid[]
    LANGUAGE plpgsql
    AS $$
DECLARE
  held CONSTANT held_kind :=
    hold_kind(ARRAY[queue.kind], queue.limited, since => queue.age, waits => true);
  ids  bigint[];
  tids tid[];
BEGIN
  IF held.permits < claim.want OR held.starts IS NOT NULL THEN
    RETURN NULL;
  END IF;

  SELECT array_agg(oldest.id), array_agg(oldest.ctid) INTO ids, tids
  FROM (
    SELECT job.*
    FROM ready_ranges(NULL, queue.kind, queue.priority, since => queue.first_job) span
    CROSS JOIN LATERAL (
      SELECT * FROM (
      SELECT job.id, job.ctid, job.losses
      FROM live job
      WHERE job.state = 0
        AND job.kind = queue.kind
        AND job.priority = queue.priority
        AND span.first_at < span.last_at AND (job.created_at, job.id) >= (span.first_at, span.first_id) AND (job.created_at, job.id) <= (span.last_at, span.last_id)
        AND coalesce(job.lane, '') = ''
        AND job.id <> ALL (claim.skip)
        -- Enqueues lock a job to merge tasks into it. Ask them to let it go (enqueue/wanted.sql).
        AND (job.xmax = 0 OR NOT may_be_held(job.id, job.dedup_key) OR lock_or_want(job.id))
      ORDER BY job.created_at, job.id
      LIMIT claim.want
      FOR NO KEY UPDATE SKIP LOCKED
      ) several_times UNION ALL SELECT * FROM (
      SELECT job.id, job.ctid, job.losses
      FROM live job
      WHERE job.state = 0
        AND job.kind = queue.kind
        AND job.priority = queue.priority
        AND span.first_at >= span.last_at AND job.created_at = span.last_at AND job.id BETWEEN span.first_id AND span.last_id
        AND coalesce(job.lane, '') = ''
        AND job.id <> ALL (claim.skip)
        -- Enqueues lock a job to merge tasks into it. Ask them to let it go (enqueue/wanted.sql).
        AND (job.xmax = 0 OR NOT may_be_held(job.id, job.dedup_key) OR lock_or_want(job.id))
      ORDER BY job.created_at, job.id
      LIMIT claim.want
      FOR NO KEY UPDATE SKIP LOCKED
      ) one_time) job
    LIMIT claim.want) oldest
  -- All or nothing. Only the general claim knows when a suspected poison job may start.
  HAVING count(*) = claim.want AND max(oldest.losses) < 2;

  IF ids IS NOT NULL THEN
    PERFORM list_runs(queue.kind, ids);
  END IF;
  RETURN tids;
END
$$;

CREATE FUNCTION frozen_schema.serve_lanes(claim frozen_schema.claim_request, favour frozen_schema.claim_favour, visits frozen_schema.lane_visit[], quotas integer[], crowded timestamp with time zone[], holds_kind boolean, INOUT kinds frozen_schema.held_kind[], INOUT reached frozen_schema.claim_cursor, OUT taken frozen_schema.claim_offer[], OUT ids bigint[], OUT tids tid[], OUT at timestamp with time zone, OUT moved boolean, OUT wakes text[]) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
  offered   record;
  accepted  record;
  stored    record;
  job       claim_offer;
  -- For each taken job: the key of its lane's lock if that is held, and the index of its visit.
  scopes    bigint[] := '{}';
  served    int[];
  has_rates boolean;
BEGIN
  ids   := '{}';
  tids  := '{}';
  moved := false;
  at    := clock_timestamp();
  IF visits[1] IS NULL THEN
    RETURN;
  END IF;

  offered  := offer_jobs(claim, favour, visits, quotas, crowded, at);
  accepted := accept_offers(claim, coalesce(offered.offers, '{}'), holds_kind, kinds);
  kinds    := accepted.kinds;
  taken    := coalesce(accepted.taken, '{}');

  -- A run list has to have each running job of its kind. list_runs may wait for a lock, so all
  -- claims call it in the same order of kinds. `(queue_index + 2) / 3` is the index of a queue's
  -- kind.
  IF taken <> '{}' THEN
    PERFORM list_runs(starting.kind, array_agg(starting.id))
    FROM (
      SELECT claim.kinds[(offer.queue_index + 2) / 3] COLLATE "C", offer.id
      FROM unnest(taken) offer) starting (kind, id)
    GROUP BY starting.kind
    ORDER BY starting.kind;
  END IF;

  -- The time is read after the last lock, so that rates count starts in the order of their times.
  at := clock_timestamp();
  FOREACH job IN ARRAY taken LOOP
    ids       := array_append(ids, job.id);
    tids      := array_append(tids, job.tid);
    scopes    := array_append(scopes, job.scope);
    served    := array_append(served, job.visit);
    has_rates := has_rates
      OR coalesce(job.starts, (kinds[(job.queue_index + 2) / 3]).starts) IS NOT NULL;
    -- The jobs without a lane have no row in `turn`. The cursor has their position in the round.
    IF job.scope IS NULL AND (visits[job.visit]).lane = '' THEN
      reached.laneless[job.queue_index] := date_part('epoch', at);
    END IF;
  END LOOP;
  IF has_rates THEN
    PERFORM pay_rates(taken, visits, kinds, at);
  END IF;

  -- Only the turns of locked lanes move. Their visits come first, so the first visit tells.
  IF (visits[1]).scope IS NOT NULL THEN
    -- If the claim could take no suspect, a lane without an offer may have one, and keeps its turn.
    stored := store_turns(
      visits, ids, scopes, served, offered.missed,
      passed => CASE WHEN NOT claim.suspect THEN offered.missed END, at => at);
    moved  := stored.moved;
    wakes  := stored.wakes;
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.serve_round(claim frozen_schema.claim_request, INOUT backlog frozen_schema.lane_backlog, vacated frozen_schema.held_lane[], jobs integer, at timestamp with time zone, OUT tids tid[]) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
  of_kind        CONSTANT text COLLATE "C" := claim.kinds[(backlog.queue_index + 2) / 3];
  of_priority    CONSTANT smallint := (backlog.queue_index - 1) % 3;
  queues_read_at CONSTANT timestamptz := to_timestamp(backlog.surveyed_at);
  -- The kind's `per_lane`. NULL: it has none.
  most           int;
  turns          tid[];
  locked         tid[];
  served         text[] COLLATE "C";
  last_turn      timestamptz;
  -- No running job of these lanes was claimed before `first_run`, or outside of `run_times`.
  first_run      timestamptz;
  run_times      tstzmultirange;
BEGIN
  -- A vacated lane waits for capacity. Only the general claim brings it back into the round.
  IF vacated <> '{}' AND changes_that_matter(vacated) <> '{}' THEN
    RETURN;
  END IF;

  -- Step 1. A lane that fails any condition drops out of `turns`, and the function then gives up.
  SELECT rule.per_lane, chosen.* INTO most, turns, locked, last_turn, first_run
  -- One row, even if the kind has no limits.
  FROM (SELECT) one
  LEFT JOIN limits_of(ARRAY[of_kind], of_lane => '') rule ON true,
  LATERAL (
    SELECT array_agg(front.tid), array_agg(oldest.ctid), max(front.due), min(front.running_since)
    FROM (
      SELECT *
      FROM (
        SELECT *
        -- The bound is a floating-point number, so it gets a margin of a microsecond.
        FROM due_turns(
          of_kind, of_priority, to_timestamp(backlog.first_turn - 0.000001), queues_read_at)
        OFFSET 0) candidate
      WHERE lock_lane(of_kind, names => NULL, lane => candidate.lane)
      LIMIT jobs) front
    CROSS JOIN LATERAL (
      SELECT job.ctid
      FROM live job
      WHERE job.id = front.first_id
        -- The turn's list is only a hint, so check that the job is still ready in this lane.
        -- IS TRUE hides the condition from other indexes, so the job is read by its ID.
        AND ((job.state, job.kind, job.priority, job.lane, job.created_at)
          = (-1, of_kind, of_priority, front.lane, front.since)) IS TRUE
        AND job.id <> ALL (claim.skip)
        -- Only the general claim knows when a suspected poison job may start,
        AND job.losses < 2
        -- and who may take a job that a worker could not read.
        AND job.unreadable_by IS NULL
      FOR NO KEY UPDATE SKIP LOCKED) oldest
    WHERE rule.ordered IS NOT TRUE
      AND coalesce(rule.in_all, rule.lane_starts, rule.kind_starts) IS NULL
      -- A lane that was checked after the read of all queues may have turns for other priorities.
      -- So may one whose check seems to be later, because the clock was set back.
      AND front.checked_at < queues_read_at
      -- Other kinds count in a shared lane, too.
      AND NOT front.lane ^@ '/'
      -- `mover` is set if another claim has moved the turn since this snapshot, and has started its
      -- job. Trying that job would lock its running version until this transaction ends, and its
      -- worker could not store the result meanwhile.
      AND front.mover = 0
      -- The lane has no limits of its own, and does not cool down. Each NOT EXISTS is evaluated
      -- once, and usually saves the lookup for each lane.
      AND (NOT EXISTS (SELECT FROM limits other WHERE other.kind = of_kind AND other.lane > '')
        OR ruling_name(ARRAY[of_kind], front.lane) IS NULL)
      AND (NOT EXISTS (SELECT FROM cooling_lanes(ARRAY[of_kind], at))
        OR cooldown_of(ARRAY[of_kind], front.lane, at) IS NULL)) chosen
  -- Since the read of all queues, the kind may have been paused, renamed or given a cooldown, or
  -- may need something that this claim does not know.
  WHERE NOT EXISTS (
    SELECT FROM kind_state marks
    WHERE marks.kind = of_kind
      AND (num_nonnulls(marks.paused_at, marks.names) > 0
        OR marks.cools_until > at
        OR marks.needs > 1));
  IF cardinality(turns) IS DISTINCT FROM jobs THEN
    RETURN;
  END IF;

  -- The lanes are locked, so no run can begin in them that this does not see.
  run_times := CASE WHEN most IS NOT NULL THEN times_to_read('running', since => first_run) END;

  -- Step 2. If another claim has stored a turn under newer limits than `most`, that turn has
  -- another TID, and is not updated. migrations/schema/lanes.sql describes the columns.
  WITH moved AS (
    UPDATE turn own
    -- The NULLs say that the kind has one name and no order, and that no position is kept.
    SET checked_at = at, rules_hash = NULL, passed_at = NULL, kept_at = NULL,
      (misses, since, job_ids, job_ages, next_by, running_since, due) = (
        SELECT
          -- misses: 1 if the lane is full already. Its job does not start, and it leaves the round.
          ((cardinality(counted.claims) >= most) IS TRUE)::int,
          -- since: the age of the oldest job that stays
          CASE WHEN cardinality(counted.claims) >= most THEN own.since ELSE counted.ages[2] END,
          -- job_ids, job_ages: the list without its first job. For a full lane that is one too few.
          -- But only the general claim brings it back, and that writes a new list.
          counted.ids[2:],
          counted.ages[2:],
          -- next_by: a new job that is older than the last listed one outdates the list
          counted.ages[cardinality(counted.ages)],
          -- running_since: the next count can begin at the oldest job that runs
          CASE WHEN most IS NULL THEN own.running_since ELSE least(counted.claims[1], at) END,
          -- due: if the lane has another job and a permit for it, it goes to the end of the round.
          -- The microseconds keep the order of the lanes.
          CASE
            WHEN counted.ids[2] IS NOT NULL
              AND (most IS NULL OR cardinality(counted.claims) + 1 < most)
            THEN at - interval '1 us' * (jobs - array_position(turns, own.ctid))
          END
        FROM (
          -- Without a limit, the running jobs are not read.
          SELECT listed.*, CASE WHEN most IS NOT NULL THEN runs.claims END AS claims
          FROM jobs_of_turn(
              of_kind, of_priority, own.lane, own.since, own.job_ids, own.job_ages) listed,
            runs_in_own_lane(of_kind, own.lane, own.running_since, run_times) runs
          OFFSET 0) counted)
    WHERE own.ctid = ANY (turns)
    RETURNING own.lane, own.misses)
  SELECT ARRAY(SELECT updated.lane FROM moved updated WHERE updated.misses = 0) INTO served;

  -- Leave out the jobs whose lanes were full, or whose turns were not updated.
  IF cardinality(served) < jobs THEN
    locked := ARRAY(
      SELECT job.ctid FROM live job WHERE job.ctid = ANY (locked) AND job.lane = ANY (served));
  END IF;

  -- A list of the kind's running jobs (run_lists.sql) would lack these.
  PERFORM drop_run_list(of_kind);
  tids    := locked;
  backlog := (
    backlog.queue_index, backlog.limited, backlog.surveyed_at,
    date_part('epoch', last_turn),  -- first_turn
    date_part('epoch', at));        -- served_at
END
$$;

CREATE FUNCTION frozen_schema.serve_short_round(claim frozen_schema.claim_request, queue frozen_schema.claim_queue, jobs integer, surveyed_at timestamp with time zone, at timestamp with time zone) RETURNS tid[]
    LANGUAGE plpgsql
    AS $$
DECLARE
  names CONSTANT text[] := ARRAY[queue.kind];
  lanes text[] COLLATE "C";
  held  text[] COLLATE "C";
  -- How many lanes are due.
  round int;
  ids   bigint[];
  tids  tid[];
BEGIN
  lanes := ARRAY(
    SELECT own.lane
    FROM due_turns(queue.kind, queue.priority, queue.first_turn, at) own
    LIMIT jobs);
  round := cardinality(lanes);
  IF round NOT BETWEEN 1 AND jobs - 1 THEN
    RETURN NULL;
  END IF;

  -- Without limits there is nothing to count, so it also serves the lanes that other claims hold.
  -- It moves only the turns of those that it has locked.
  held := ARRAY(
    SELECT lane
    FROM unnest(lanes) lane
    WHERE lock_lane(queue.kind, names => NULL, lane => lane));

  SELECT array_agg(oldest.id), array_agg(oldest.ctid) INTO ids, tids
  FROM (
    -- Read the turns again, now that the lanes are locked. The nth lane gets the jobs number nth,
    -- nth + round, nth + 2 * round and so on, up to `jobs`.
    SELECT latest.*, (jobs - nth) / round + 1 AS share
    FROM generate_series(1, round) nth
    CROSS JOIN LATERAL (
      SELECT own.lane, own.due, own.since, own.job_ids[1] AS first_id, own.misses, own.checked_at,
        own.running_since, own.rules_hash
      FROM turn own
      WHERE own.lane = lanes[nth] AND own.kind = queue.kind AND own.priority = queue.priority
      ORDER BY own.checked_at DESC
      LIMIT 1) latest
    OFFSET 0) own
  CROSS JOIN LATERAL (
    SELECT job.ctid, job.id, job.losses, job.unreadable_by
    FROM live job
    WHERE job.state = -1
      AND job.kind = queue.kind
      AND job.priority = queue.priority
      AND job.lane = own.lane
      AND (job.created_at, job.id) >= (own.since, own.first_id)
      AND job.id <> ALL (claim.skip)
      -- If an enqueue holds the job, note that a claim wants it (enqueue/wanted.sql).
      AND (job.xmax = 0 OR NOT may_be_held(job.id, job.dedup_key) OR lock_or_want(job.id))
    ORDER BY job.created_at, job.id
    LIMIT own.share
    FOR NO KEY UPDATE SKIP LOCKED) oldest
  -- The lane is still in the round, and is not backing off. Its turn was stored for a kind with one
  -- name and no order. It is not shared, and does not cool down.
  WHERE own.due IS NOT NULL
    AND own.misses = 0
    AND own.rules_hash IS NULL
    AND NOT own.lane ^@ '/'
    AND (NOT EXISTS (SELECT FROM cooling_lanes(names, at))
      OR cooldown_of(names, own.lane, at) IS NULL)
    AND (NOT queue.limited
      OR own.lane = ANY (held)
        -- A lane that was checked after the read of all queues may have turns for other priorities.
        AND own.checked_at < surveyed_at
        AND has_room_to_spare(queue.kind, own.lane, own.running_since, jobs => own.share::int))
  -- All or nothing. Only the general claim knows when a suspected poison job may start, and who may
  -- take a job that a worker could not read.
  HAVING count(*) = jobs
    AND max(oldest.losses) < 2
    AND count(oldest.unreadable_by) = 0;
  IF ids IS NULL THEN
    RETURN NULL;
  END IF;

  UPDATE turn own
  SET checked_at = at, passed_at = NULL, kept_at = NULL, job_ages = NULL,
    -- The lower bound for counts moves up to the oldest run.
    running_since = CASE
      WHEN queue.limited THEN (
        SELECT least(runs.claims[1], at)
        FROM runs_in_own_lane(
          queue.kind, own.lane, own.running_since,
          times_to_read('running', own.running_since)) runs)
      ELSE own.running_since
    END,
    -- The round goes on where it would after single jobs, so the lanes that had one job more go to
    -- the very end. With 16 jobs, the three lanes are due 0, 2 and 1 microseconds before `at`.
    -- A lane without a further job gets NULLs, and leaves the round.
    (since, next_by, job_ids, due) = (
      SELECT next.created_at, next.created_at, ARRAY[next.id],
        at - interval '1 us' * ((jobs - array_position(lanes, own.lane)) % round)
      FROM live next
      WHERE next.state = -1
        AND next.kind = queue.kind
        AND next.priority = queue.priority
        AND next.lane = own.lane
        AND (next.created_at, next.id) >= (own.since, own.job_ids[1])
        AND next.id <> ALL (ids)
      ORDER BY next.created_at, next.id
      LIMIT 1)
  WHERE own.ctid = ANY (ARRAY(
    SELECT latest.tid FROM unnest(held) lane, turn_of(queue.kind, lane, queue.priority) latest));

  -- A run list would lack these jobs.
  PERFORM drop_run_list(queue.kind);
  RETURN tids;
END
$$;

CREATE FUNCTION frozen_schema.serves_follow_up(job bigint) RETURNS boolean
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    AS $$
DECLARE
  seen     bigint[] := '{}';
  followed bigint;
  elder    bigint;
BEGIN
  -- `job` moves upwards, and is NULL at the top. Rows that were written by hand may form a cycle.
  WHILE job <> ALL (seen) AND followed IS NULL LOOP
    seen := seen || job;
    SELECT own.follows, own.parent INTO followed, elder FROM live own WHERE own.id = job;
    IF NOT FOUND THEN
      SELECT own.follows, own.parent INTO followed, elder FROM finished own WHERE own.id = job;
    END IF;
    job := elder;
  END LOOP;
  RETURN followed IS NOT NULL;
END
$$;

CREATE FUNCTION frozen_schema.session_may_insert(table_name text) RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
  SELECT has_table_privilege(coalesce(nullif(current_setting('role'), 'none')::name, session_user), table_name, 'INSERT')
$$;

CREATE FUNCTION frozen_schema.set_limits(of_kind text, of_lane text, replaces boolean, per_lane integer, in_all integer, lane_starts integer, lane_period double precision, lane_burst integer, kind_starts integer, kind_period double precision, kind_burst integer, ordered boolean, stops boolean) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    AS $$
#variable_conflict use_variable
DECLARE
  names   CONSTANT text[] := hold_joined_names(of_kind);
  earlier limits;
BEGIN
  -- Two calls that name different limits must not undo each other.
  PERFORM pg_advisory_xact_lock(hashtextextended('override ' || of_lane, name_key(names[1])));
  IF NOT replaces THEN
    SELECT * INTO earlier FROM ruling_row(names, of_lane) rule WHERE NOT rule.declared;
  END IF;

  INSERT INTO limits (
    kind, lane, per_lane, in_all, lane_starts, lane_period, lane_burst,
    kind_starts, kind_period, kind_burst, ordered, unordered, stops, goes_on, stops_since)
  SELECT own.kind, of_lane,
    coalesce(per_lane, earlier.per_lane),
    coalesce(in_all, earlier.in_all),
    coalesce(lane_starts, earlier.lane_starts),
    coalesce(lane_period, earlier.lane_period),
    coalesce(lane_burst, earlier.lane_burst, 1),
    coalesce(kind_starts, earlier.kind_starts),
    coalesce(kind_period, earlier.kind_period),
    coalesce(kind_burst, earlier.kind_burst, 1),
    coalesce(ordered, earlier.ordered, false),
    coalesce(NOT ordered, earlier.unordered, false),
    coalesce(stops, earlier.stops, false),
    coalesce(NOT stops, earlier.goes_on, false),
    (SELECT coalesce(stopping_since(names), now()))
  FROM unnest(names) own (kind)
  ON CONFLICT ON CONSTRAINT limits_pkey DO UPDATE
  SET per_lane = excluded.per_lane,
    in_all = excluded.in_all,
    lane_starts = excluded.lane_starts,
    lane_period = excluded.lane_period,
    lane_burst = excluded.lane_burst,
    kind_starts = excluded.kind_starts,
    kind_period = excluded.kind_period,
    kind_burst = excluded.kind_burst,
    ordered = excluded.ordered,
    unordered = excluded.unordered,
    stops = excluded.stops,
    goes_on = excluded.goes_on,
    stops_since = excluded.stops_since,
    changed_at = now();
  RETURN FOUND;
END
$$;

CREATE FUNCTION frozen_schema.set_signal_aside(job bigint, name text, nth integer, by_user text) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
#variable_conflict use_variable
DECLARE
  runs       int;
  is_running boolean;
BEGIN
  -- The job may move between the two tables meanwhile, as it dies or is requeued.
  FOR attempt IN 1..3 LOOP
    SELECT held.run_count, held.state = 2 INTO runs, is_running
    FROM live held
    WHERE held.id = job
    FOR SHARE;
    runs := coalesce(
      runs,
      (SELECT ended.run_count FROM finished ended WHERE ended.id = job FOR KEY SHARE));
    EXIT WHEN runs IS NOT NULL;
  END LOOP;

  IF runs IS NULL
    OR NOT EXISTS (
      SELECT FROM unread_signals(job) unread
      WHERE unread.name = name AND unread.nth = nth)
  THEN
    RETURN false;
  ELSIF is_running THEN
    RETURN NULL;
  END IF;

  INSERT INTO journal (job_id, run_no, event, at, note, attachment, part_of)
  VALUES (
    job, greatest(runs, 0), 13, clock_timestamp(),
    signal_note(name, nth) || ' (set aside)',
    json_build_object(
      'forgotten', json_build_array(name, nth),
      'set_aside', coalesce('by ' || by_user, '')),
    signal_note(name, nth))
  ON CONFLICT DO NOTHING;
  RETURN FOUND;
END
$$;

CREATE FUNCTION frozen_schema.setup_problems(depth integer) RETURNS TABLE(code text, evidence text)
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
  entry_ids    CONSTANT regclass := pg_get_serial_sequence('journal', 'id');
  highest      bigint;
  reused       bigint;
  first_recent bigint;
BEGIN
  IF current_setting('session_replication_role') = 'replica' THEN
    RETURN QUERY VALUES ('replication_role', 'session_replication_role is replica and switches off the triggers');
  END IF;
  IF is_misplaced() THEN
    RETURN QUERY VALUES ('misplaced', 'the functions of the schema don''t fit the shards that Citus has for it');
    RETURN;
  -- In the copy for the node both names mean the same function. So this is a client that has not passed the call on.
  ELSIF to_regprocedure('setup_problems(int)') <> to_regproc('setup_problems_on_node') THEN
    RETURN QUERY VALUES ('misplaced', 'Citus has distributed the schema since this program has connected');
    RETURN;
  END IF;
  RETURN QUERY
  SELECT 'version', format('%s %s', newest.version, newest.compatible_from)
  FROM migration newest
  ORDER BY newest.version DESC
  LIMIT 1;
  -- Each sequence is read after the rows, because others take ids meanwhile.
  highest := highest_job(next_id('job_id'));
  IF highest >= next_id('job_id') THEN
    RETURN QUERY VALUES ('sequence_behind',
      format('the sequence job_id gives %s next, and there are jobs up to id %s', next_id('job_id'), highest));
  END IF;
  -- A LIMIT does not count dead rows, so beside many of them a range of IDs has to end each scan.
  -- It needs no mark, because a worker asks before it stores its first one.
  IF NOT has_few_dead_rows() THEN
    first_recent := next_id('job_id') - greatest(depth, 20);
  END IF;
  highest := (
    SELECT max(newest.id)
    FROM (
      SELECT entry.id
      FROM journal entry
      WHERE entry.job_id >= coalesce(first_recent, -9223372036854775808)
      ORDER BY entry.job_id DESC
      LIMIT depth) newest);
  IF highest >= next_id(entry_ids) THEN
    RETURN QUERY VALUES ('sequence_behind',
      format('the sequence of the journal gives %s next, and there are entries up to id %s', next_id(entry_ids), highest));
  END IF;
  reused := reused_id(depth, first_recent);
  IF reused IS NOT NULL THEN
    RETURN QUERY VALUES ('id_reused', format('an unfinished job has the id %s, which belongs to a finished one', reused));
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.show_hold(job bigint) RETURNS boolean
    LANGUAGE sql
    AS $$
  SELECT pg_try_advisory_xact_lock(hashtextextended('venturi hold', job % 256))
$$;

CREATE FUNCTION frozen_schema.signal(job bigint, name text, value json, notify boolean DEFAULT true) RETURNS text
    LANGUAGE sql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
  SELECT send_signal(
    id => job, kinds => NULL, key => NULL, name => name, value => value,
    is_pushed => false, signal_id => NULL, notify => notify)
$$;

CREATE FUNCTION frozen_schema.signal_id_digest(once_key text, note text) RETURNS bytea
    LANGUAGE sql STABLE
    AS $$
  SELECT sha256(convert_to(once_key || chr(1) || note, 'UTF8'))
$$;

CREATE FUNCTION frozen_schema.signal_id_note(name text, signal_id text) RETURNS text
    LANGUAGE sql STABLE
    AS $$
  SELECT format('%s (id %s)', name, to_json(signal_id))
$$;

CREATE FUNCTION frozen_schema.signal_key(kind text, once_key text, name text, value json, notify boolean DEFAULT true) RETURNS text
    LANGUAGE sql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
  SELECT send_signal(
    id => NULL, kinds => ARRAY[kind], key => once_key, name => name, value => value,
    is_pushed => false, signal_id => NULL, notify => notify)
$$;

CREATE FUNCTION frozen_schema.signal_note(name text, nth integer) RETURNS text
    LANGUAGE sql IMMUTABLE
    AS $$
  SELECT CASE WHEN nth = 1 THEN name ELSE name || ' (signal ' || nth::text || ')' END
$$;

CREATE FUNCTION frozen_schema.signal_waits(job bigint, name text) RETURNS TABLE(timeout timestamp with time zone, is_in_first_of boolean)
    LANGUAGE plpgsql STABLE
    AS $$
#variable_conflict use_variable
DECLARE
  -- How many runs may have failed since the pause. A job that fails more often is dead.
  most_runs CONSTANT int := 50;
BEGIN
  RETURN QUERY
  SELECT pause.at + make_interval(secs => (listed.wait ->> 'seconds')::float8), listed.wait ? 'in'
  FROM (
    SELECT run.at, run.waits
    FROM (
      SELECT entry.run_no, entry.event, entry.at, entry.waits
      FROM journal entry, generate_series(1, (SELECT 1)) in_order
      WHERE entry.job_id = job AND entry.claimed_by IS NOT NULL
      ORDER BY entry.run_no DESC
      LIMIT most_runs) run
    -- A completed job that was requeued has begun again, so its earlier pauses don't apply.
    WHERE run.waits <> '[]' OR run.event = 3
    ORDER BY run.run_no DESC
    LIMIT 1) pause
  CROSS JOIN LATERAL jsonb_array_elements(pause.waits) listed (wait)
  WHERE listed.wait ->> 'for' = 'signal'
    AND listed.wait ->> 'name' = name;
END
$$;

CREATE FUNCTION frozen_schema.start_in_lanes(jobs frozen_schema.named_job[], rates frozen_schema.rate[], tids tid[], at timestamp with time zone) RETURNS void
    LANGUAGE plpgsql
    AS $$
#variable_conflict use_variable
DECLARE
  -- A job's row has the xid of its change, or a slightly higher one after a savepoint.
  xids_back CONSTANT int := 100;
  job       named_job;
  -- An assignment costs much less than PERFORM.
  ignored   text;
BEGIN
  FOR nth IN 1 .. cardinality(jobs) LOOP
    CONTINUE WHEN (rates[nth]).starts IS NULL;
    job     := jobs[nth];
    ignored := count_starts(
      ARRAY[job.kind], job.lane, rates[nth], jobs => 1, since => job.created_at, at => at);
  END LOOP;

  DELETE FROM lane_change taken
  WHERE taken.ctid = ANY (ARRAY(
    SELECT change.ctid
    FROM live run
    CROSS JOIN LATERAL (
      SELECT change.ctid, change.since
      FROM lane_change change
      WHERE change.kind = run.kind AND change.priority = run.priority AND change.lane = run.lane
        AND change.xid >= txid_current() - age(run.xmin) - xids_back
        AND change.xid <= txid_current() - age(run.xmin)
        AND NOT change.sweeps
      OFFSET 0) change
    WHERE run.ctid = ANY (tids)
      AND run.state + 0 = -1
      AND NOT EXISTS (
        SELECT FROM live other
        WHERE other.state = -1
          AND other.kind = run.kind AND other.priority = run.priority AND other.lane = run.lane
          AND other.created_at >= change.since
          AND other.ctid <> ALL (tids)
        OFFSET 0)));
END
$$;

CREATE FUNCTION frozen_schema.startable_jobs(known frozen_schema.mark, names text[], claimed text[], most integer, horizon timestamp with time zone) RETURNS integer
    LANGUAGE plpgsql STABLE
    AS $$
#variable_conflict use_variable
DECLARE
  -- No index has all scheduled jobs by lane, so they are read one by one.
  most_due   CONSTANT bigint := most + 10000::bigint;
  -- A lane without a claim adds at least one job unless it is blocked. This allows for 200 blocked lanes.
  most_lanes CONSTANT int := least(most + 200::bigint + cardinality(claimed), 2147483647);
  open_names CONSTANT text[] := ARRAY(
    SELECT n.kind FROM unnest(names) n (kind)
    WHERE NOT EXISTS (SELECT FROM kind_state s WHERE s.kind = n.kind AND (s.paused_at IS NOT NULL OR s.cools_until > horizon) OFFSET 0));
  plain      int;
  -- The lanes with ready jobs, once for each name and priority.
  ready      record;
  due        text[];
BEGIN
  SELECT count(*) INTO plain
  FROM (
    SELECT FROM unnest(open_names) own (kind), scan_ready(known, own.kind, most) LIMIT most) job;
  IF plain >= most THEN
    RETURN most;
  END IF;

  SELECT count(*) AS total, array_agg(waiting.kind) AS kinds, array_agg(waiting.lane) AS lanes,
    array_agg(waiting.priority) AS priorities, array_agg(waiting.since) AS ages
  INTO ready
  FROM (
    SELECT own.kind, waiting.*
    FROM unnest(open_names) own (kind), scan_ready_lanes(known, own.kind, most_lanes) waiting
    LIMIT most_lanes) waiting;
  due := ARRAY(
    SELECT coalesce(job.lane, '')
    FROM unnest(open_names) own (kind), scan_scheduled(known, own.kind, '-infinity', horizon) job
    LIMIT most_due);
  IF ready.total + cardinality(due) = 0 THEN
    RETURN plain;
  ELSIF ready.total >= most_lanes OR cardinality(due) >= most_due THEN
    RETURN most;
  END IF;

  -- One row for each job that could start, so that the last LIMIT ends all scans.
  RETURN plain + (SELECT count(*) FROM (
    SELECT FROM (
      SELECT seen.lane, count(seen.nth) AS ready, sum(seen.due) AS due, sum(seen.claims) AS claims,
        array_agg(seen.nth) FILTER (WHERE seen.nth IS NOT NULL) AS queues
      FROM (
        SELECT unnest(ready.lanes), generate_series(1, ready.total::int), 0, 0
        UNION ALL
        SELECT unnest(due), NULL, 1, 0
        UNION ALL
        SELECT unnest(claimed), NULL, 0, 1) seen (lane, nth, due, claims)
      GROUP BY seen.lane) busy
    CROSS JOIN capacity_of_lane(names, busy.lane, horizon) capacity
    CROSS JOIN LATERAL (
      -- The jobs that were seen above often fill the lane, and then it is not read again.
      SELECT FROM generate_series(1, busy.ready + busy.due)
      UNION ALL (
        SELECT
        FROM unnest(busy.queues) queue (nth),
          scan_lane(
            ready.kinds[queue.nth], ready.priorities[queue.nth], busy.lane, ready.ages[queue.nth])
        OFFSET busy.ready)
      LIMIT greatest(coalesce(capacity.most - busy.claims, most), 0)) job
    LIMIT most - plain) startable);
END
$$;

CREATE FUNCTION frozen_schema.starts_in_linger(rate frozen_schema.rate, size integer, linger double precision) RETURNS integer
    LANGUAGE sql IMMUTABLE
    AS $$
  SELECT least(size, rate.starts, greatest(floor(linger * rate.starts / rate.period), 1))::int
$$;

CREATE FUNCTION frozen_schema.starts_of(names text[], lane text, OUT state frozen_schema.recent_starts) RETURNS frozen_schema.recent_starts
    LANGUAGE plpgsql STABLE
    AS $$
#variable_conflict use_variable
DECLARE
  name   CONSTANT text := CASE WHEN lane ^@ '/' THEN '' ELSE names[1] END;
  future CONSTANT timestamptz := clock_timestamp() + interval '5 s';
BEGIN
  IF names[2] IS NULL OR lane ^@ '/' THEN
    SELECT stored.times, stored.starts, stored.debt, stored.memory,
      (SELECT cooldown.cools_until
       FROM lane cooldown
       WHERE cooldown.kind = name AND cooldown.lane = lane)
    INTO state.times, state.starts, state.debt, state.memory, state.cools_until
    -- A lane may cool down before it has stored any start.
    FROM (SELECT) one
    LEFT JOIN stored_starts(name, lane) stored ON true;
    WHILE state.times[1] > future LOOP
      state.times  := state.times[2:];
      state.starts := state.starts[2:];
    END LOOP;
  ELSE
    -- Merge the buckets of all names. The name that has started a job last has the current debt.
    SELECT
      array_agg(bucket.last ORDER BY bucket.last DESC, bucket.jobs),
      array_agg(bucket.jobs ORDER BY bucket.last DESC, bucket.jobs),
      (array_agg(stored.debt ORDER BY bucket.last DESC, stored.debt DESC))[1]
    INTO state.times, state.starts, state.debt
    FROM unnest(names) own (kind)
    CROSS JOIN LATERAL stored_starts(own.kind, lane) stored
    CROSS JOIN LATERAL unnest(stored.times, stored.starts) bucket (last, jobs)
    WHERE bucket.last <= future;
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.stop_wanting(lock_id bigint) RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
#variable_conflict use_variable
DECLARE
  at    CONSTANT timestamptz := clock_timestamp();
  notes CONSTANT tid[] := ARRAY(
    SELECT note.ctid
    FROM wanted_lock note
    WHERE note.until > at
      AND note.lock_id = lock_id
    FOR UPDATE SKIP LOCKED);
BEGIN
  IF notes <> '{}' AND session_may_insert('finished') THEN
    DELETE FROM wanted_lock note
    WHERE note.ctid = ANY (notes);
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.stopped_lanes(of_kind text) RETURNS TABLE(lane text, job bigint)
    LANGUAGE plpgsql STABLE STRICT
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
  names CONSTANT text[] := names_of(of_kind);
  since CONSTANT timestamptz := stopping_since(names);
BEGIN
  IF NOT EXISTS (SELECT FROM limits_of(names, of_lane => '') rule WHERE rule.stops) THEN
    RETURN;
  END IF;
  RETURN QUERY
  SELECT latest.lane, latest.id
  FROM (
    SELECT DISTINCT ON (dead.lane) dead.lane, dead.id, dead.finished_at
    FROM finished dead
    WHERE dead.kind = of_kind
      AND dead.status = 4 AND dead.lane > ''  -- the condition of `finished_stops`
      AND dead.finished_at > since
      AND dead.cancel_requested_at IS NULL
    ORDER BY dead.lane DESC, dead.finished_at DESC) latest
  WHERE latest.finished_at > resumed_at(names, latest.lane);
END
$$;

CREATE FUNCTION frozen_schema.stopping_since(names text[]) RETURNS timestamp with time zone
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  RETURN (
    SELECT min(rule.stops_since)
    FROM unnest(names) own (kind)
    CROSS JOIN LATERAL (
      SELECT rule.stops_since
      FROM limits rule
      WHERE rule.kind = own.kind AND rule.lane = ''
        -- An order that an operator sets stops by default.
        AND (rule.stops OR rule.ordered AND NOT rule.declared AND NOT rule.goes_on)
      OFFSET 0) rule);
END
$$;

CREATE FUNCTION frozen_schema.stops_lane(kind text, lane text, finished_at timestamp with time zone) RETURNS boolean
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
#variable_conflict use_variable
DECLARE
  names CONSTANT text[] := names_of(kind);
BEGIN
  RETURN EXISTS (SELECT FROM limits_of(names, of_lane => '') rule WHERE rule.stops)
    AND finished_at > resumed_at(names, lane);
END
$$;

CREATE FUNCTION frozen_schema.store_all_keyed(decisions text[], expected text[], carries json[], skips text[], wait boolean, notify boolean, room bigint, once_keys text[], once_for double precision[], kinds text[], priorities smallint[], payloads json[], dedup_keys text[], delays double precision[], due_times timestamp with time zone[], traces text[], starts_within double precision[], lanes text[], debounce_at_most double precision[], until_ended boolean[], formerly text[], is_chain boolean) RETURNS TABLE(answer text, id bigint, version text, due_in double precision, wakes boolean, found_payload json, found_carry json, found_priority integer, found_created_at timestamp with time zone, found_visible_at timestamp with time zone, found_run_count integer, found_failure_count integer)
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
DECLARE
  only_looks boolean := false;
  bytes      bigint;
  used       bigint := 0;
BEGIN
  FOR nth IN 1 .. cardinality(kinds) LOOP
    SELECT *
    INTO answer, id, version, due_in, wakes, found_payload, found_carry, found_priority,
      found_created_at, found_visible_at, found_run_count, found_failure_count
    FROM store_keyed(
      kinds[nth], payloads[nth], priorities[nth], delays[nth], due_times[nth], dedup_keys[nth],
      decision         => CASE WHEN only_looks THEN 'keep' ELSE decisions[nth] END,
      expected         => CASE WHEN only_looks THEN 'look' ELSE expected[nth] END,
      carry            => carries[nth],
      skip             => skips[nth]::bigint[],
      wait             => wait,
      notify           => notify,
      trace            => traces[nth],
      start_within     => starts_within[nth],
      once_key         => once_keys[nth],
      once_for         => once_for[nth],
      created_at       => NULL,
      lane             => lanes[nth],
      debounce_at_most => debounce_at_most[nth],
      until_ended      => until_ended[nth],
      formerly         => string_to_array(formerly[nth], chr(10)));
    only_looks := only_looks OR is_chain AND answer IN ('changed', 'busy');

    -- A round without a candidate may have stored its job, so its answer always comes.
    bytes := octet_length(found_payload::text) + coalesce(octet_length(found_carry::text), 0);
    IF used > 0 AND used + bytes > room THEN
      answer        := 'busy';
      found_payload := NULL;
      found_carry   := NULL;
    END IF;
    used := used + coalesce(bytes, 0);
    RETURN NEXT;
  END LOOP;
END
$$;

CREATE FUNCTION frozen_schema.store_bound(job frozen_schema.named_job, running_since timestamp with time zone, rules_hash bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
#variable_conflict use_variable
DECLARE
  old record;
BEGIN
  -- In a shared lane, the turn of any kind will do. Each further one would have to be read, too.
  SELECT own.tid, own.kind, own.priority INTO old
  FROM turns_in_lane(job.kind, job.lane) own
  WHERE (own.kind, own.priority) = (job.kind, job.priority)
    OR own.kind <> job.kind AND own.rules_hash IS NULL AND rules_hash IS NULL
  ORDER BY own.running_since DESC
  LIMIT 1;
  DELETE FROM turn own WHERE own.ctid = old.tid;
  INSERT INTO turn (lane, kind, priority, checked_at, running_since, rules_hash, misses)
  VALUES (job.lane, coalesce(old.kind, job.kind), coalesce(old.priority, job.priority),
          clock_timestamp(), running_since, rules_hash, 0);
END
$$;

CREATE FUNCTION frozen_schema.store_children(worker text, job bigint, run integer, name text, kinds text[], priorities smallint[], payloads json[], delays double precision[], due_times timestamp with time zone[], traces text[], starts_within double precision[], lanes text[], began timestamp with time zone, OUT answer smallint, OUT result json, OUT ids bigint[]) RETURNS record
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '25ms'
    AS $$
DECLARE
  held    record;
  new_ids bigint[] := '{}';
BEGIN
  SELECT own.trace, with_origin(own.origins, own.kind, own.lane) AS origins INTO held
  FROM live own
  WHERE own.id = job
    AND own.run_count = run
    AND own.claimed_by = worker
    AND own.state + 0 = 2
    -- The trigger `entry_added` checks this again, under a stronger lock.
    AND own.cancel_requested_at IS NULL
  FOR KEY SHARE;
  IF NOT FOUND THEN
    answer := 2;
    RETURN;
  END IF;

  FOR nth IN 1 .. cardinality(kinds) LOOP
    new_ids[nth] := nextval('job_id');
  END LOOP;
  result := json_build_array(
    coalesce(new_ids[1], 0), coalesce(new_ids[cardinality(kinds)], 0), cardinality(kinds));

  INSERT INTO journal (job_id, run_no, event, note, claimed_at, attachment)
  VALUES (job, run, 15, name, began, result)
  ON CONFLICT DO NOTHING;
  IF NOT FOUND THEN
    SELECT * INTO answer, result FROM earlier_step(job, name, is_signal => false);
    RETURN;
  END IF;

  IF array_remove(lanes, NULL) <> '{}' THEN
    PERFORM refuse_blocked_children(job, kinds, lanes);
  END IF;

  WITH given AS (
    SELECT nth,
      octet_length(payloads[nth]::text) > 1024 AS is_large,
      greatest(
        coalesce(due_times[nth], now() + make_interval(secs => greatest(delays[nth], 0))),
        now()) AS due
    FROM generate_series(1, cardinality(kinds)) nth),

  large_payloads AS (
    INSERT INTO payload (job_id, body)
    SELECT new_ids[nth], payloads[nth]
    FROM given
    WHERE is_large)

  INSERT INTO live (
    id, created_at, visible_at, state, lane, kind, priority, payload, trace, start_by,
    parent, origins)
  SELECT new_ids[nth], now(), due,
    CASE
      WHEN due > now() THEN 1
      WHEN lanes[nth] > '' THEN -1
      ELSE 0
    END,
    lanes[nth], kinds[nth], priorities[nth],
    CASE WHEN NOT is_large THEN payloads[nth] END,
    coalesce(traces[nth], held.trace),
    due + make_interval(secs => starts_within[nth]),
    job, held.origins
  FROM given;

  answer := 0;
  ids    := new_ids;
END
$$;

CREATE FUNCTION frozen_schema.store_cleanup_position(parts text[], until timestamp with time zone) RETURNS timestamp with time zone
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
#variable_conflict use_variable
DECLARE
  -- A snapshot that is younger than so many transactions keeps little.
  few         CONSTANT int := 100;
  next_xid    CONSTANT bigint := txid_snapshot_xmax(txid_current_snapshot());
  oldest_kept CONSTANT bigint := oldest_kept_xid();
  held        cleanup_position;
  part        text;
  newest_at   timestamptz;
BEGIN
  SELECT * INTO held FROM held_position(parts, oldest_kept);
  IF until IS NULL
    OR NOT FOUND AND oldest_kept > next_xid - few
    OR NOT session_may_insert(table_name => 'turn')
  THEN
    RETURN until;
  END IF;

  FOREACH part IN ARRAY parts LOOP
    SELECT own.at INTO newest_at
    FROM cleanup_position own
    WHERE own.part = part COLLATE "C"
    ORDER BY own.at DESC
    LIMIT 1;
    DELETE FROM cleanup_position own
    WHERE own.ctid = ANY (ARRAY(
      SELECT replaced.ctid
      FROM cleanup_position replaced
      -- Two workers may have stored one at the same time.
      WHERE replaced.part = part COLLATE "C" AND replaced.at >= newest_at - interval '1 s'
      FOR UPDATE SKIP LOCKED));
    INSERT INTO cleanup_position (at, until, held_xid, held_since, part)
    VALUES (
      clock_timestamp(), until, coalesce(held.held_xid, next_xid), coalesce(held.held_since, now()),
      part)
    ON CONFLICT DO NOTHING;
  END LOOP;
  RETURN until;
END
$$;

CREATE FUNCTION frozen_schema.store_keyed(kind text, payload json, priority integer, delay double precision, due_at timestamp with time zone, dedup_key text, decision text, expected text, carry json, skip bigint[], wait boolean, notify boolean, trace text, start_within double precision DEFAULT NULL::double precision, once_key text DEFAULT NULL::text, once_for double precision DEFAULT NULL::double precision, created_at timestamp with time zone DEFAULT NULL::timestamp with time zone, lane text DEFAULT NULL::text, debounce_at_most double precision DEFAULT NULL::double precision, until_ended boolean DEFAULT false, formerly text[] DEFAULT NULL::text[], OUT answer text, OUT id bigint, OUT version text, OUT due_in double precision, OUT wakes boolean, OUT found_payload json, OUT found_carry json, OUT found_priority integer, OUT found_created_at timestamp with time zone, OUT found_visible_at timestamp with time zone, OUT found_run_count integer, OUT found_failure_count integer) RETURNS record
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
DECLARE
  task    new_task := (
    kind, payload, priority, delay, due_at, dedup_key, carry,
    nullif(coalesce(trace, current_trace()), ''),
    start_within, once_key, once_for, nullif(lane, ''), debounce_at_most, until_ended);
  names   text[];
  missing text;
  met     record;
  pending merge_candidate;
  stored  stored_task;
  at      timestamptz;
  entries bigint := key_entries_read();
  -- An assignment costs much less than PERFORM.
  ignored text := check_task(task, decision, expected);
BEGIN
  IF once_key IS NOT NULL OR dedup_key IS NOT NULL THEN
    names   := CASE WHEN once_key IS NOT NULL THEN with_declared_names(kind || formerly) END;
    met     := meet_keys(task, names, expected, skip, wait);
    answer  := met.answer;
    pending := met.pending;
    IF answer = 'repeated' THEN
      id     := first_job(met.earlier_job);
      due_in := 0;
      wakes  := false;
    ELSIF answer = 'changed' THEN
      id                  := pending.id;
      version             := pending.version;
      -- Subtracted as numbers, because an infinite time in one row must not fail the other jobs.
      due_in              := extract(epoch FROM pending.visible_at)
                             - extract(epoch FROM clock_timestamp());
      found_payload       := pending.payload;
      found_carry         := pending.carry;
      found_priority      := pending.priority;
      found_created_at    := pending.created_at;
      found_visible_at    := pending.visible_at;
      found_run_count     := pending.run_count;
      found_failure_count := pending.failure_count;
    END IF;
  END IF;
  answer := coalesce(answer, CASE WHEN expected = 'look' THEN 'changed' END);
  IF answer IS NOT NULL THEN
    RETURN;
  END IF;

  -- Not now(), which is when the transaction began.
  at := coalesce(created_at, clock_timestamp());
  IF decision = 'auto' THEN
    missing := missing_key(
      kind, has_dedup_key => dedup_key IS NOT NULL, has_once_key => once_key IS NOT NULL);
    IF missing IS NOT NULL THEN
      RAISE EXCEPTION 'venturi: each task of the kind % has a % key, but this job has none',
        quote_literal(kind), missing
        USING ERRCODE = '22023', HINT = format(
          'Pass %s. To do without it, pass on_duplicate => ''independent''.',
          CASE missing WHEN 'dedup' THEN 'dedup_key' ELSE 'once_key, and until_ended => true' END);
    END IF;
  END IF;

  IF decision = 'coalesce' THEN
    stored := coalesce_task(task, at);
  ELSIF dedup_key IS NULL OR decision = 'independent' THEN
    stored := insert_task(task, at, replaces_earlier => false);
  ELSE
    stored := store_with_key(task, pending, decision, formerly, at);
  END IF;
  IF once_key IS NOT NULL THEN
    ignored := store_once_key(
      task, stored.id, at, used_names => CASE WHEN met.earlier_job IS NOT NULL THEN names END);
  END IF;

  answer := stored.answer;
  id     := stored.id;
  wakes  := stored.wakes;
  due_in := greatest(extract(epoch FROM stored.due) - extract(epoch FROM at), 0);
  -- A caller that does not wait is a queue's own connection, which announces only the new job.
  IF answer = 'inserted' AND pending.state IS NOT NULL AND (notify OR NOT wait) THEN
    ignored := announce_wanted(task);
  END IF;
  IF dedup_key IS NOT NULL THEN
    ignored := review_key_marks(kind || formerly, dedup_key, read_before => entries);
  END IF;
  IF notify AND wakes THEN
    ignored := announce_ids(
      news_of_kind(kind, due_in, stored.due),
      jobs => CASE WHEN answer = 'inserted' AND due_in = 0 THEN ARRAY[id] END);
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.store_next_jobs(job bigint, tasks json, wait boolean) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET jit TO 'off'
    AS $$
DECLARE
  given   record;
  task    new_task;
  outcome record;
  lost    record;
BEGIN
  IF insert_next_jobs(tasks) THEN
    RETURN true;
  END IF;

  lost := lost_key(job);
  FOR given IN SELECT * FROM read_next_jobs(tasks) LOOP
    task := given.task;
    CONTINUE WHEN task.kind = ANY (lost.names) AND task.dedup_key = lost.of_key;

    outcome := store_keyed(
      task.kind, task.payload, task.priority, task.delay, task.due_at, task.dedup_key,
      decision         => given.decision,
      expected         => '*',  -- any candidate, or none
      carry            => NULL,
      skip             => ARRAY[job],
      wait             => wait,
      notify           => true,
      trace            => task.trace,
      start_within     => task.start_within,
      once_key         => task.once_key,
      once_for         => task.once_for,
      created_at       => NULL,
      lane             => task.lane,
      debounce_at_most => task.debounce_at_most,
      until_ended      => task.until_ended,
      formerly         => given.formerly);
    -- A running job with the key has become pending since the locks were taken. The worker treats
    -- this code as any other lock, and sends its results again.
    IF outcome.answer = 'busy' THEN
      RAISE EXCEPTION 'venturi: another transaction has locked the pending % with the key %',
        task.kind, quote_literal(task.dedup_key)
        USING ERRCODE = '55P03';
    END IF;
  END LOOP;
  RETURN true;
END
$$;

CREATE FUNCTION frozen_schema.store_once_key(task frozen_schema.new_task, job bigint, at timestamp with time zone, used_names text[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
  IF used_names IS NOT NULL THEN
    PERFORM keep_former_jobs(used_names, task.once_key);
    PERFORM take_key(used_names, task.once_key, job, task.lane);
  END IF;

  INSERT INTO once (kind, key, job_id, lane, expires_at)
  VALUES (task.kind, task.once_key, job, task.lane, seconds_after(at, task.once_for))
  ON CONFLICT (kind, key) DO UPDATE
  SET job_id = excluded.job_id,
    lane = excluded.lane,
    expires_at = excluded.expires_at,
    is_over = NULL;

  IF task.until_ended THEN
    UPDATE live own SET unique_key = task.once_key WHERE own.id = job AND own.unique_key IS NULL;
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.store_or_start(kinds text[], key text, name text, value json, signal_id text, payload json, priority integer, lane text, trace text, notify boolean, OUT answer text, OUT job bigint, OUT kind text) RETURNS record
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
#variable_conflict use_variable
DECLARE
  names CONSTANT text[] := with_declared_names(kinds);
BEGIN
  -- This only checks the job, and locks its key.
  PERFORM store_keyed(
    kinds[1], payload, priority, delay => 0, due_at => NULL, dedup_key => NULL, decision => 'keep',
    expected => 'look', carry => NULL, skip => NULL, wait => true, notify => false, trace => trace,
    once_key => key, once_for => 0, lane => lane, until_ended => true, formerly => names);

  IF signal_id IS NOT NULL
    AND is_signal_id_remembered(
      job => NULL, takes_signals => false, kinds => names, once_key => key,
      id_note => signal_id_note(name, signal_id))
  THEN
    answer := 'not needed';
    RETURN;
  END IF;

  SELECT sent.* INTO answer, job, kind
  FROM store_signal(
    id => NULL, kinds => names, key => key, name => name, value => value, is_pushed => true,
    signal_id => signal_id) sent;
  IF answer IN ('sent', 'not needed') THEN
    RETURN;
  ELSIF job IS NOT NULL THEN
    -- The job with the key takes no more signals, so it loses the key.
    PERFORM remember_signal_ids(job, series => NULL, binds_next_job => true);
    PERFORM take_key(names, key, job => 0, its_lane => NULL);
  END IF;

  SELECT stored.id, 'started', kinds[1] INTO job, answer, kind
  FROM store_keyed(
    kinds[1], payload, priority, delay => 0, due_at => NULL, dedup_key => NULL, decision => 'keep',
    expected => '*', carry => NULL, skip => NULL, wait => true, notify => notify, trace => trace,
    once_key => key, once_for => 0, lane => lane, until_ended => true, formerly => names) stored;
  PERFORM add_signal(
    job, run => 0, name => name, value => value, is_pushed => true, signal_id => signal_id);
END
$$;

CREATE FUNCTION frozen_schema.store_policy(all_names text[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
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
    AND EXISTS (SELECT FROM worker w WHERE w.name = d.worker OFFSET 0);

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
$$;

CREATE FUNCTION frozen_schema.store_signal(id bigint, kinds text[], key text, name text, value json, is_pushed boolean, signal_id text, OUT answer text, OUT job bigint, OUT kind text) RETURNS record
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
#variable_conflict use_variable
DECLARE
  runs         int;
  is_cancelled boolean;
  last_tried   bigint;
  tries        int;
BEGIN
  kinds := CASE WHEN id IS NULL THEN with_declared_names(kinds) END;

  -- Find and lock the job. Meanwhile, it may move between the two tables as it dies or is requeued,
  -- and it may hand over. So each job is tried up to three times.
  LOOP
    IF id IS NULL THEN
      job := (key_holders(kinds, key))[1];
    ELSE
      job := coalesce(current_job(last_tried), id);
    END IF;
    tries      := CASE WHEN job = last_tried THEN tries + 1 ELSE 1 END;
    last_tried := job;

    IF job IS NOT NULL THEN
      PERFORM give_way(job, key_lock => NULL);
    END IF;
    SELECT held.kind, held.run_count, held.cancel_requested_at IS NOT NULL
    INTO kind, runs, is_cancelled
    FROM live held
    WHERE held.id = job
    FOR KEY SHARE;
    IF FOUND AND EXISTS (SELECT FROM finished ended WHERE ended.id = job) THEN
      -- The signals of the finished job would count for the new one.
      RAISE EXCEPTION
        'venturi: job % has the ID of a finished job; '
        'call the function repair(), and send the signal again', job
        USING ERRCODE = '55000';
    END IF;

    runs := coalesce(runs, hold_dead_job(job));
    EXIT WHEN runs IS NOT NULL OR job IS NULL OR tries = 3;
  END LOOP;

  IF signal_id IS NOT NULL
    AND is_signal_id_remembered(
      job, takes_signals => runs IS NOT NULL AND is_cancelled IS NOT TRUE,
      kinds => kinds, once_key => key, id_note => signal_id_note(name, signal_id))
  THEN
    answer := 'not needed';
  ELSIF is_cancelled THEN
    answer := 'already finished';
  ELSIF runs IS NOT NULL THEN
    answer := add_signal(job, greatest(runs, 0), name, value, is_pushed, signal_id);
  ELSE
    answer := coalesce(
      (SELECT 'already finished' FROM finished ended WHERE ended.id = job),
      'not found');
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.store_step_inside(worker text, job bigint, run integer, name text, result json, began timestamp with time zone, lease double precision, OUT answer smallint, OUT xid bigint, OUT row_xid bigint) RETURNS record
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
  ignored int := limit_silence(lease);
BEGIN
  PERFORM
  FROM live held
  WHERE held.id = job
    AND held.run_count = run
    AND held.claimed_by = worker
    AND held.state + 0 = 2
  FOR KEY SHARE;
  IF NOT FOUND THEN
    answer := 2;
    RETURN;
  END IF;

  xid := txid_current() + xid_offset();
  INSERT INTO journal AS entry (job_id, run_no, event, at, note, attachment, claimed_at)
  VALUES (job, run, 13, statement_timestamp(), name, result, began)
  ON CONFLICT DO NOTHING
  -- xmin has only the lower 32 bits.
  RETURNING xid + ((entry.xmin::text::bigint - xid) & 4294967295) INTO row_xid;
  answer := CASE WHEN FOUND THEN 0 ELSE 3 END;
END
$$;

CREATE FUNCTION frozen_schema.store_steps(worker text, ids bigint[], runs integer[], names text[], results json[], parts_of text[], begun timestamp with time zone[], last_steps text[], are_copies boolean[]) RETURNS TABLE(answer smallint, result json, lease double precision, at timestamp with time zone)
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET plan_cache_mode TO 'force_generic_plan'
    SET lock_timeout TO '25ms'
    AS $$
#variable_conflict use_column
DECLARE
  step record;
BEGIN
  FOR step IN
    WITH asked AS MATERIALIZED (
      SELECT nth, held.id, held.claim_expires_at, held.is_cancelled
      FROM generate_series(1, cardinality(ids)) nth
      LEFT JOIN LATERAL (
        SELECT job.id, job.claim_expires_at,
          -- A row in `wake` stands for a cancel that has met a lock on the job.
          job.cancel_requested_at IS NOT NULL
            OR EXISTS (
              SELECT FROM wake noted
              WHERE noted.job_id = job.id AND noted.cancels
              OFFSET 0) AS is_cancelled
        FROM live job
        WHERE job.id = ids[nth]
          AND job.run_count = runs[nth]
          AND job.claimed_by = worker
          AND job.state + 0 = 2
          -- A failover may have lost the run's last step.
          AND (last_steps[nth] IS NULL
            OR entry_of_step(job.id, last_steps[nth], is_signal => false) IS NOT NULL)
        FOR KEY SHARE) held ON true),

    -- A step without a result is a wait for a signal that has ended without one.
    stored AS (
      INSERT INTO journal (
        job_id, run_no, event, at, note, attachment, part_of, claimed_at, copies_children)
      SELECT id, runs[nth],
        CASE WHEN results[nth] IS NULL THEN 14 ELSE 13 END,
        statement_timestamp(), names[nth], results[nth], parts_of[nth], begun[nth], are_copies[nth]
      FROM asked
      WHERE id IS NOT NULL
      ORDER BY id, names[nth]
      ON CONFLICT DO NOTHING
      RETURNING job_id, note, event = 14 AS is_signal)

    SELECT asked.*,
      EXISTS (
        SELECT FROM stored
        WHERE job_id = asked.id AND note = names[nth] AND is_signal = (results[nth] IS NULL)
        OFFSET 0) AS is_stored
    FROM asked
    ORDER BY nth
  LOOP
    result := NULL;
    IF step.is_stored THEN
      answer := 0;
    ELSIF step.id IS NULL THEN
      answer := 2;
    ELSE
      SELECT * INTO answer, result
      FROM earlier_step(step.id, names[step.nth], is_signal => results[step.nth] IS NULL);
    END IF;

    at    := clock_timestamp();
    lease := CASE
      WHEN NOT step.is_cancelled
        THEN date_part('epoch', step.claim_expires_at) - date_part('epoch', at)
    END;
    RETURN NEXT;
  END LOOP;
END
$$;

CREATE FUNCTION frozen_schema.store_strictest_limits(all_names text[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
  rule  CONSTANT record := strictest_limits(all_names);
  -- Only jobs that die from then on stop their lanes. A kind that stops already keeps its time.
  since CONSTANT timestamptz :=
    coalesce(CASE WHEN rule.stops THEN stopping_since(all_names) END, now());
BEGIN
  IF coalesce(rule.per_lane, rule.in_all, rule.lane_starts, rule.kind_starts) IS NULL
    AND NOT rule.ordered
  THEN
    DELETE FROM limits stored
    WHERE stored.kind = ANY (all_names) AND stored.lane = '' AND stored.declared;
  ELSE
    INSERT INTO limits (
      kind, declared, per_lane, in_all, ordered, stops, stops_since,
      lane_starts, lane_period, lane_burst, lane_windows,
      kind_starts, kind_period, kind_burst, kind_windows)
    SELECT known.name, true, rule.per_lane, rule.in_all, rule.ordered, rule.stops, since,
      rule.lane_starts, rule.lane_period, rule.lane_burst, rule.lane_windows,
      rule.kind_starts, rule.kind_period, rule.kind_burst, rule.kind_windows
    FROM unnest(all_names) known (name)
    -- Each write wakes the workers, so a row that is right is left alone. A condition in ON
    -- CONFLICT would still lock it.
    WHERE NOT EXISTS (
      SELECT FROM limits stored
      WHERE stored.kind = known.name AND stored.lane = '' AND stored.declared
        AND (stored.per_lane, stored.in_all, stored.ordered, stored.stops,
            stored.lane_starts, stored.lane_period, stored.lane_burst, stored.lane_windows,
            stored.kind_starts, stored.kind_period, stored.kind_burst, stored.kind_windows)
          IS NOT DISTINCT FROM (rule.per_lane, rule.in_all, rule.ordered, rule.stops,
            rule.lane_starts, rule.lane_period, rule.lane_burst, rule.lane_windows,
            rule.kind_starts, rule.kind_period, rule.kind_burst, rule.kind_windows)
      OFFSET 0)
    ON CONFLICT (kind, lane, declared) DO UPDATE
    SET per_lane = rule.per_lane, in_all = rule.in_all,
      ordered = rule.ordered, stops = rule.stops, stops_since = since,
      lane_starts = rule.lane_starts, lane_period = rule.lane_period,
      lane_burst = rule.lane_burst, lane_windows = rule.lane_windows,
      kind_starts = rule.kind_starts, kind_period = rule.kind_period,
      kind_burst = rule.kind_burst, kind_windows = rule.kind_windows,
      changed_at = now();
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.store_turns(visits frozen_schema.lane_visit[], ids bigint[], scopes bigint[], served integer[], missed integer[], passed integer[], at timestamp with time zone, OUT moved boolean, OUT wakes text[]) RETURNS record
    LANGUAGE plpgsql
    AS $$
BEGIN
  WITH next_turns AS MATERIALIZED (
    SELECT visit.tid, visit.was_due, visit.kind, visit.lane, visit.priority,
      oldest.id, oldest.created_at AS since,
      least(visit.running_since, at) AS running_since,
      visit.rules_hash,
      -- With the maximum of 9, the search size that visit_lanes derives from it fits an integer.
      CASE
        WHEN visit.ordinality = ANY (missed) THEN least(visit.misses + 1, 9)
        ELSE 0
      END AS misses,
      CASE WHEN visit.ordinality = ANY (passed) THEN visit.due END AS passed_at,
      -- A turn keeps its position if it could have started a job, but another turn of its lane has
      -- used the capacity. Otherwise a less urgent priority would leave the round each time its
      -- lane is full, and never reach the front. It keeps the position until it is served or empty.
      CASE
        WHEN visit.ordinality = ANY (served) OR oldest.id IS NULL THEN NULL
        WHEN visit.scope = ANY (scopes) AND least(visit.permits, visit.starts) > 0 THEN visit.due
        ELSE (SELECT own.kept_at FROM turn own WHERE own.ctid = visit.tid)
      END AS kept_at,
      -- Only a lane that still has a job and a permit is in the round. Its due time comes from
      -- the first of the three cases that applies.
      CASE
        WHEN oldest.created_at IS NOT NULL
          AND visit.permits > cardinality(array_positions(scopes, visit.scope))
        THEN coalesce(
          -- It waits for its rate, or for the end of its cooldown.
          CASE
            WHEN visit.starts IS NOT NULL
            THEN (room_in_rate(visit.names, visit.lane, visit.rate, since => at, at => at)).free_at
          END,
          -- It was served, and goes to the end. The microseconds keep the order of the last jobs.
          at - interval '1 us' * array_position(served, visit.ordinality::int),
          -- It backs off after a miss, or else it stays where it is.
          CASE
            WHEN visit.ordinality = ANY (missed) THEN retry_at(visit.misses, at)
            ELSE visit.due
          END)
      END AS due
    FROM unnest(visits) WITH ORDINALITY visit
    LEFT JOIN LATERAL (
      -- The oldest job that is left. Those of this claim are not marked as claimed yet.
      SELECT job.id, job.created_at
      FROM live job
      WHERE job.state = -1
        AND job.kind = visit.kind
        AND job.priority = visit.priority
        AND job.lane = visit.lane
        AND (job.created_at, job.id) >= (visit.since, lowest_id(visit.first_at, visit.first_id))
        AND job.id <> ALL (ids)
      ORDER BY job.created_at, job.id
      LIMIT 1) oldest ON true
    -- A visit without a scope has no lock.
    WHERE visit.scope IS NOT NULL),
  removed AS (
    DELETE FROM turn own
    WHERE own.ctid = ANY (ARRAY(SELECT next.tid FROM next_turns next))),
  added AS (
    INSERT INTO turn (
      due, since, job_ids, running_since, rules_hash, checked_at, priority, misses, kind, lane,
      passed_at, kept_at)
    SELECT next.due, next.since, ARRAY[next.id], next.running_since, next.rules_hash, at,
      next.priority, next.misses, next.kind, next.lane,
      -- recall_passed_lanes must not bring back a lane that is full or empty.
      CASE WHEN next.due IS NOT NULL THEN next.passed_at END,
      -- A turn that is still at its position has nothing to remember.
      nullif(next.kept_at, next.due)
    FROM next_turns next)
  SELECT bool_or(next.due IS DISTINCT FROM next.was_due),
    array_agg(next.kind) FILTER (WHERE next.due < coalesce(next.was_due, 'infinity'))
  INTO moved, wakes
  FROM next_turns next;
END
$$;

CREATE FUNCTION frozen_schema.store_with_key(task frozen_schema.new_task, pending frozen_schema.merge_candidate, decision text, formerly text[], at timestamp with time zone) RETURNS frozen_schema.stored_task
    LANGUAGE plpgsql
    AS $$
DECLARE
  replaces boolean;
  names    text[];
BEGIN
  -- A task is only merged into a job of its own name, and a later job may have another one.
  IF pending.id IS NOT NULL THEN
    names := CASE
      WHEN formerly <> '{}' THEN with_declared_names(task.kind || formerly)
      ELSE names_of(task.kind)
    END;
    IF cardinality(names) > 1 THEN
      IF EXISTS (
        SELECT FROM jobs_with_key(array_remove(names, task.kind), task.dedup_key) other
        WHERE other.id > pending.id)
        -- The payload of 'with' has the earlier task already.
        AND decision <> 'with'
      THEN
        pending.id := NULL;
      END IF;
    END IF;
  END IF;

  IF decision = 'occurrence' AND pending.id IS NOT NULL THEN
    decision := CASE WHEN is_same_json(task.payload, pending.payload) THEN 'keep' ELSE 'auto' END;
  END IF;
  IF pending.id IS NOT NULL AND decision <> 'auto' THEN
    RETURN merge_task(task, pending, decision, at);
  END IF;

  replaces := kind_replaces(task.kind);
  IF pending.id IS NOT NULL AND replaces IS NULL THEN
    -- Those that still run expect the default of their release, which was to replace.
    replaces := nullif(awaits_new_workers(task.kind), false);
  END IF;
  IF pending.id IS NOT NULL AND replaces THEN
    RETURN merge_task(task, pending, 'replace', at);
  -- Before the first worker of a kind or of its new name, both tasks stay. That worker's promotion
  -- then decides.
  ELSIF replaces OR replaces IS NULL AND (pending.id IS NOT NULL OR formerly <> '{}') THEN
    names := with_declared_names(task.kind || formerly);
    RETURN insert_task(
      task, at,
      replaces_earlier => follows_earlier_task(
        task.kind, names, task.dedup_key, task.lane, has_jobs => pending.state IS NOT NULL));
  END IF;
  RETURN insert_task(task, at, replaces_earlier => false);
END
$$;

CREATE FUNCTION frozen_schema.stored_mark() RETURNS SETOF frozen_schema.mark
    LANGUAGE sql STABLE
    AS $$
  SELECT (newest.own).*
  FROM (SELECT own, own.xid, own.xmin FROM mark own ORDER BY own.xid DESC LIMIT 1) newest
  WHERE newest.xmin::text::bigint = newest.xid % 4294967296
$$;

CREATE FUNCTION frozen_schema.stored_starts(of_kind text, of_lane text) RETURNS TABLE(tid tid, debt double precision, memory double precision, times timestamp with time zone[], starts integer[])
    LANGUAGE sql STABLE
    AS $$
  SELECT latest.ctid, latest.debt, latest.memory, latest.times, latest.starts
  FROM rate_state latest
  WHERE latest.kind = of_kind AND latest.lane = of_lane
  ORDER BY latest.version DESC
  LIMIT 1
$$;

CREATE FUNCTION frozen_schema.strictest_limits(all_names text[]) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
  rule record;
BEGIN
  SELECT fleet.per_lane, fleet.in_all, fleet.ordered, fleet.stops,
    of_lane.starts AS lane_starts, of_lane.period AS lane_period,
    of_lane.burst AS lane_burst, of_lane.windows AS lane_windows,
    of_kind.starts AS kind_starts, of_kind.period AS kind_period,
    of_kind.burst AS kind_burst, of_kind.windows AS kind_windows
  INTO rule
  FROM (
    SELECT min(said.per_lane) AS per_lane, min(said.in_all) AS in_all,
      bool_or(said.ordered) AS ordered, bool_or(said.stops) AS stops,
      array_agg((said.lane_starts, said.lane_period, said.lane_burst, NULL)::rate) AS lane_rates,
      array_agg((said.kind_starts, said.kind_period, said.kind_burst, NULL)::rate) AS kind_rates
    FROM declaration said
    WHERE said.kind = ANY (all_names)
      AND EXISTS (SELECT FROM worker member WHERE member.name = said.worker OFFSET 0)
    ) fleet,
    strictest_rate(fleet.lane_rates) of_lane,
    strictest_rate(fleet.kind_rates) of_kind;
  RETURN rule;
END
$$;

CREATE FUNCTION frozen_schema.strictest_rate(rates frozen_schema.rate[]) RETURNS frozen_schema.rate
    LANGUAGE plpgsql IMMUTABLE
    AS $$
DECLARE
  -- Of two equally slow rates, the one with the shorter period is stricter.
  slowest rate := (
    SELECT given
    FROM unnest(rates) given
    WHERE given.starts IS NOT NULL
    ORDER BY given.starts / given.period, given.period
    LIMIT 1);
BEGIN
  -- The burst is the smallest one, or less if that burst and the pace would exceed another rate.
  -- In the example, the pace adds 1.67 starts in a second. Of the 10, that leaves 8 whole starts,
  -- and the first start belongs to both the pace and the burst.
  SELECT coalesce(
    min(least(
      given.burst,
      -- Otherwise the count of the slowest rate is enough to keep this rate, too.
      CASE WHEN slowest.starts * ceil(ratio.periods) > given.starts
        THEN greatest(floor(given.starts - slowest.starts * ratio.periods), 0) + 1
      END)),
    1)
  INTO slowest.burst
  FROM unnest(rates) given,
    LATERAL (SELECT given.period::numeric / slowest.period::numeric) ratio (periods)
  WHERE given.starts IS NOT NULL;

  -- Each other period becomes a window, the shortest first. rate_of only clamps the period.
  SELECT array_agg(ARRAY[other.starts, other.period] ORDER BY other.period) INTO slowest.windows
  FROM (
    SELECT min(given.starts),
      (rate_of(starts => 1, period => given.period, burst => 1, windows => NULL)).period
    FROM unnest(rates) given
    WHERE given.period <> slowest.period
    GROUP BY 2) other (starts, period);

  RETURN slowest;
END
$$;

CREATE FUNCTION frozen_schema.successor_of(job bigint) RETURNS bigint
    LANGUAGE plpgsql STABLE STRICT
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
  first CONSTANT bigint := first_job(job);
BEGIN
  RETURN coalesce(
    (SELECT member.job_id
     FROM chain_link member, generate_series(1, (SELECT 1)) in_order
     WHERE (member.first_id, member.job_id) > (first, job)
       AND member.first_id <= first
     ORDER BY member.first_id, member.job_id
     LIMIT 1),
    noted_successor(job));
END
$$;

CREATE FUNCTION frozen_schema.superseded_by(job bigint) RETURNS bigint
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
DECLARE
  -- Parents that were written by hand may form a circle.
  seen  bigint[] := '{}';
  ended record;
BEGIN
  WHILE job <> ALL (seen) LOOP
    seen := seen || job;
    SELECT own.kind, own.unique_key, own.parent, own.status INTO ended
    FROM finished own
    WHERE own.id = job;

    IF ended.unique_key IS NOT NULL AND ended.status > 3 THEN
      RETURN nullif(
        coalesce(
          (SELECT call.job_id
           FROM once call
           WHERE call.kind = ended.kind AND call.key = ended.unique_key),
          0),
        job);
    END IF;
    job := ended.parent;
  END LOOP;
  RETURN NULL;
END
$$;

CREATE FUNCTION frozen_schema.survey_queues(claim frozen_schema.claim_request, at timestamp with time zone, OUT queues frozen_schema.claim_queue[], OUT room integer[], OUT limited boolean, OUT in_lanes boolean, OUT has_kin boolean, OUT opens_at timestamp with time zone, OUT known frozen_schema.mark) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
  -- Most queues have only the recent range of the mark, which begins here.
  recent_xid bigint;
  recent_at  timestamptz;
  has_gaps   boolean;
BEGIN
  known      := replace_future_mark(current_mark());
  recent_xid := coalesce(lower(known.xids), 0);
  recent_at  := coalesce(time_of_key(lower(known.times)), '-infinity');
  has_gaps   := NOT range_merge(known.xids) <@ known.xids
    OR NOT range_merge(known.times) <@ known.times;

  SELECT
    coalesce(
      array_agg(head.queue ORDER BY (head.queue).priority, (head.queue).age)
        FILTER (WHERE head.has_any),
      '{}'),
    array_agg(head.capacity),
    bool_or(head.limited),
    bool_or(head.in_lanes) IS TRUE,
    bool_or(head.limited AND NOT head.names <@ claim.kinds),
    min(head.opens_at)
  INTO queues, room, limited, in_lanes, has_kin, opens_at
  FROM (
    SELECT own.capacity, own.limited, own.names,
      num_nonnulls(head_change.xid, head_turn.due, head_job.created_at) > 0 AS has_any,
      head_change.xid IS NOT NULL
        OR own.capacity > 0
          AND (head_turn.due <= at OR own.limited AND head_job.created_at IS NOT NULL)
        AS in_lanes,
      CASE
        WHEN own.cools_until > at THEN own.cools_until
        WHEN head_turn.due > at THEN head_turn.due
      END AS opens_at,
      (
        own.queue_index, own.kind, own.priority, own.names, own.limited,
        head_change.xid, head_turn.due, head_job.created_at,
        -- age: of the first job without a lane, or of the first due lane's job if that is older
        CASE
          WHEN own.capacity > 0
          THEN least(head_job.created_at, CASE WHEN head_turn.due <= at THEN head_turn.since END)
        END
      )::claim_queue AS queue
    FROM (
      -- One row for each queue, in the order of the indexes.
      SELECT 3 * asked.nth::int - 2 + level.priority AS queue_index,
        asked.kind, level.priority, marks.names,
        coalesce(marks.needs = 1, false) AS limited,
        marks.cools_until,
        CASE
          WHEN marks.paused_at IS NOT NULL
            OR marks.cools_until > at
            -- The kind needs something that this claim does not know.
            OR marks.needs > 1
            OR level.priority < claim.floor
          THEN 0
          ELSE least(claim.room[place_of_room(claim.room, asked.nth::int)], claim.want)
        END AS capacity,
        -- The mark says nothing of a kind that it lacks.
        has_gaps OR asked.kind <> ALL (known.kinds) AND asked.kind > '' AND known.xid IS NOT NULL
          AS needs_ranges
      -- The appended empty kind is that of the shared lanes. All its changes have priority 0.
      FROM unnest(claim.kinds || ''::text) WITH ORDINALITY asked (kind, nth)
      LEFT JOIN LATERAL (
        SELECT *
        FROM kind_state stored
        WHERE stored.kind = asked.kind
        OFFSET 0) marks ON true
      CROSS JOIN LATERAL (
        SELECT unnest(CASE asked.kind WHEN '' THEN '{0}'::smallint[] ELSE '{0,1,2}' END)
      ) level (priority)
      OFFSET 0) own
    -- Most parts of the indexes have only the recent range. A plain lookup then costs much less.
    CROSS JOIN LATERAL (
      SELECT own.needs_ranges OR known.older ? part_of_index('change', own.kind, own.priority),
        own.needs_ranges OR known.older ? part_of_index('turn', own.kind, own.priority),
        own.needs_ranges OR known.older ? part_of_index('ready', own.kind, own.priority)
      OFFSET 0) ranged (changes, turns, jobs)
    LEFT JOIN LATERAL (
      SELECT change.xid
      FROM (
        SELECT recent_xid, 9223372036854775807 WHERE NOT ranged.changes
        UNION ALL
        SELECT * FROM xid_ranges(known, 'change', own.kind, own.priority) WHERE ranged.changes
      ) span (first_xid, last_xid)
      CROSS JOIN LATERAL (
        SELECT change.xid
        FROM lane_change change
        WHERE change.kind = own.kind
          AND change.priority = own.priority
          AND change.xid BETWEEN span.first_xid AND span.last_xid
        ORDER BY change.xid
        LIMIT 1) change
      LIMIT 1) head_change ON true
    LEFT JOIN LATERAL (
      SELECT entry.*
      FROM (
        SELECT recent_at, timestamptz 'infinity' WHERE NOT ranged.turns AND own.kind > ''
        UNION ALL
        SELECT span.first_at, span.last_at
        FROM time_ranges(known, 'turn', own.kind, own.priority) span
        WHERE ranged.turns AND own.kind > ''
      ) span (first_at, last_at)
      CROSS JOIN LATERAL (
        SELECT entry.due, entry.since
        FROM turn entry, generate_series(1, (SELECT 1)) in_order
        WHERE entry.kind = own.kind
          AND entry.priority = own.priority
          AND entry.due BETWEEN span.first_at AND span.last_at
        ORDER BY entry.due
        LIMIT 1) entry
      LIMIT 1) head_turn ON true
    LEFT JOIN LATERAL (
      SELECT job.created_at
      FROM (
        SELECT recent_at, -9223372036854775808, timestamptz 'infinity', 9223372036854775807
        WHERE NOT ranged.jobs AND own.kind > ''
        UNION ALL
        SELECT *
        FROM time_ranges(known, 'ready', own.kind, own.priority)
        WHERE ranged.jobs AND own.kind > ''
      ) span (first_at, first_id, last_at, last_id)
      CROSS JOIN LATERAL (
        SELECT * FROM (
        SELECT job.created_at
        FROM live job
        WHERE job.state = 0
          AND job.kind = own.kind
          AND job.priority = own.priority
          AND span.first_at < span.last_at AND (job.created_at, job.id) >= (span.first_at, span.first_id) AND (job.created_at, job.id) <= (span.last_at, span.last_id)
          AND coalesce(job.lane, '') = ''
          AND job.id <> ALL (claim.skip)
          AND (claim.suspect OR job.losses < 2)
        ORDER BY job.created_at, job.id
        LIMIT 1
        ) several_times UNION ALL SELECT * FROM (
        SELECT job.created_at
        FROM live job
        WHERE job.state = 0
          AND job.kind = own.kind
          AND job.priority = own.priority
          AND span.first_at >= span.last_at AND job.created_at = span.last_at AND job.id BETWEEN span.first_id AND span.last_id
          AND coalesce(job.lane, '') = ''
          AND job.id <> ALL (claim.skip)
          AND (claim.suspect OR job.losses < 2)
        ORDER BY job.created_at, job.id
        LIMIT 1
        ) one_time) job
      LIMIT 1) head_job ON true
    OFFSET 0) head;
END
$$;

CREATE FUNCTION frozen_schema.sweep_lanes(sweep frozen_schema.held_lane, most integer) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
  waiting record;
BEGIN
  IF sweep.since = 'infinity' AND sweep.lane > '' THEN
    -- The lane is locked, so whoever takes its other changes will see the new rules.
    PERFORM note_change(sweep.kind, sweep.priority, sweep.lane, own.since, sweep.at)
    FROM turn_of(sweep.kind, sweep.lane, sweep.priority) own
    WHERE own.since IS NOT NULL;
    RETURN;
  ELSIF sweep.since = 'infinity' AND NOT has_few_dead_rows() THEN
    -- The lanes with changes count, too. Another claim may be checking them under the old rules.
    SELECT * INTO waiting
    FROM waiting_lanes(complete_mark(), sweep.kind, sweep.priority, most => 2000);
    IF waiting.is_whole THEN
      PERFORM note_change(own.kind, own.priority, own.lane, own.since, sweep.at)
      FROM unnest(waiting.lanes) own;
      RETURN;
    END IF;
  END IF;

  FOR nth IN 1 .. most LOOP
    SELECT job.lane INTO sweep.lane
    FROM live job
    WHERE job.state = -1
      AND job.kind = sweep.kind
      AND job.priority = sweep.priority
      AND job.lane > sweep.lane
    ORDER BY job.lane, job.created_at, job.id
    LIMIT 1;
    IF NOT FOUND THEN
      RETURN;
    END IF;
    PERFORM note_change(
      sweep.kind, sweep.priority, sweep.lane, since => '-infinity', at => sweep.at);
  END LOOP;

  PERFORM note_change(
    sweep.kind, sweep.priority, sweep.lane, since => NULL, at => sweep.at, sweeps => true);
END
$$;

CREATE FUNCTION frozen_schema.take_all_changes(known frozen_schema.mark, queues frozen_schema.claim_queue[], INOUT lanes frozen_schema.held_lane[], OUT has_taken boolean, OUT wakes text[]) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
  queue   claim_queue;
  changes record;
  most    int;
BEGIN
  has_taken := false;
  FOREACH queue IN ARRAY queues LOOP
    CONTINUE WHEN queue.first_change IS NULL;

    -- A sweep is one change for many lanes. The second pass takes what it has been expanded into.
    FOR pass IN 1 .. 2 LOOP
      -- take_changes locks up to `2 * most` lanes. That is two thirds of what is left of 300 locks:
      -- 200, then 68, then 22. But each queue gets at least 4, so that none starves.
      most      := greatest(100 - cardinality(lanes) / 3, 2);
      changes   := take_changes(known, queue, most);
      lanes     := lanes || changes.lanes;
      has_taken := has_taken OR coalesce(changes.lanes, changes.sweeps) IS NOT NULL;
      EXIT WHEN changes.sweeps IS NULL;
      PERFORM sweep_lanes(
        unnest(changes.sweeps), most => greatest(most / cardinality(changes.sweeps), 1));
    END LOOP;

    -- The empty kind has the changes of shared lanes. Any kind may wait in one that is left.
    IF queue.kind = '' THEN
      wakes := ARRAY(SELECT '*' FROM changes_of_queue(known, '', queue.priority) LIMIT 1);
    END IF;
  END LOOP;

  IF lanes <> '{}' THEN
    lanes := changes_that_matter(lanes);
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.take_changes(known frozen_schema.mark, queue frozen_schema.claim_queue, most integer, OUT lanes frozen_schema.held_lane[], OUT sweeps frozen_schema.held_lane[]) RETURNS record
    LANGUAGE plpgsql
    AS $$
BEGIN
  WITH oldest AS MATERIALIZED (
    SELECT change.*
    FROM xid_ranges(known, 'change', queue.kind, queue.priority) span
    CROSS JOIN LATERAL (
      SELECT change.ctid AS tid, change.lane, change.xid AS sort_key, change.since, change.at
      FROM lane_change change
      WHERE change.kind = queue.kind
        AND change.priority = queue.priority
        AND change.xid BETWEEN greatest(span.first_xid, queue.first_change) AND span.last_xid
      ORDER BY change.xid
      LIMIT 50 * most) change
    LIMIT 50 * most),
  -- Their lanes are locked first. They are too few to use up the locks.
  newest AS (
    SELECT change.*
    FROM (
      SELECT *
      FROM xid_ranges(known, 'change', queue.kind, queue.priority) span
      ORDER BY span.first_xid DESC
      OFFSET 0) span
    CROSS JOIN LATERAL (
      SELECT change.ctid AS tid, change.lane, -1 AS sort_key, change.since, change.at
      FROM lane_change change
      WHERE change.kind = queue.kind
        AND change.priority = queue.priority
        AND change.xid BETWEEN greatest(span.first_xid, queue.first_change) AND span.last_xid
      ORDER BY change.xid DESC
      LIMIT most / 2) change
    -- Only if there are more changes than lanes that may be locked.
    WHERE EXISTS (TABLE oldest OFFSET 2 * most)
    LIMIT most / 2),
  -- The lock is tried outside the subquery, so only in this order, and only up to the limit.
  locked AS (
    SELECT candidate.tids
    FROM (
      SELECT change.lane, array_agg(change.tid) AS tids
      FROM (TABLE oldest UNION ALL TABLE newest) change
      GROUP BY change.lane
      ORDER BY min(change.sort_key), change.lane
      OFFSET 0) candidate
    WHERE lock_lane(queue.kind, queue.names, candidate.lane)
    LIMIT 2 * most),
  taken AS (
    DELETE FROM lane_change change
    WHERE change.ctid = ANY (ARRAY(SELECT unnest(own.tids) FROM locked own))
    RETURNING change.*),
  -- This has a row only if `oldest` has reached its limit. A lane may then have older jobs whose
  -- changes were not read, so its search begins where the reading has stopped. A job is as old as
  -- its transaction, which begins before it stores its change. Hence the margin of a second.
  unread AS (
    SELECT least(change.since, change.at - interval '1 s')
    FROM oldest change
    OFFSET 50 * most - 1)
  SELECT array_agg(merged.held) FILTER (WHERE NOT merged.sweeps),
    array_agg(merged.held) FILTER (WHERE merged.sweeps)
  INTO lanes, sweeps
  FROM (
    SELECT change.sweeps,
      (
        queue.kind, queue.names, change.lane, queue.priority,
        -- since: it stays NULL if the changes only say that the lane may have more capacity
        min(CASE WHEN change.sweeps THEN change.since ELSE least(change.since, (TABLE unread)) END)
          FILTER (WHERE change.since IS NOT NULL),
        min(change.at)
      )::held_lane AS held
    FROM taken change
    GROUP BY change.lane, change.sweeps, is_walk(change.sweeps, change.since)) merged;
END
$$;

CREATE FUNCTION frozen_schema.take_key(names text[], once_key text, job bigint, its_lane text) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
  PERFORM remember_signal_ids(earlier.id, series => NULL, binds_next_job => true)
  FROM unnest(key_holders(names, once_key)) earlier (id)
  -- A completed job has left the IDs of its signals already.
  WHERE EXISTS (
      SELECT FROM finished ended
      WHERE ended.id = earlier.id AND ended.status + 0 > 3
      OFFSET 0)
    OR EXISTS (
      SELECT FROM live ending
      WHERE ending.id = earlier.id AND ending.cancel_requested_at IS NOT NULL
      OFFSET 0);

  UPDATE once call
  SET job_id = job, lane = its_lane, is_over = true
  WHERE call.kind = ANY (names COLLATE "C") AND call.key = once_key COLLATE "C";
END
$$;

CREATE FUNCTION frozen_schema.take_lanes_with_kept_places(claim frozen_schema.claim_request, queues frozen_schema.claim_queue[], at timestamp with time zone) RETURNS frozen_schema.held_lane[]
    LANGUAGE plpgsql
    AS $$
BEGIN
  RETURN ARRAY(
    SELECT (
      urgent.kind, urgent.names, urgent.lane, urgent.priority,
      NULL, NULL  -- since, at: the lane is held for its turn, and not for a change
    )::held_lane
    FROM (
      -- The lanes that a claim without the priority floor would serve next.
      SELECT queue.kind, queue.names, front.lane, queue.priority
      FROM unnest(queues) queue,
        LATERAL (
          SELECT own.lane
          FROM due_turns(queue.kind, queue.priority, queue.first_turn, at) own
          LIMIT claim.want) front
      WHERE queue.priority < claim.floor AND queue.limited
      -- This bounds the lookups and the locks.
      LIMIT 50) urgent
    -- CASE fixes the order of evaluation, so a lane is only locked if it passes the test.
    WHERE CASE
      WHEN EXISTS (
        SELECT
        FROM unnest('{1,2}'::smallint[]) less_urgent (priority),
          LATERAL (
            SELECT own.kept_at
            FROM turn own
            WHERE own.lane = urgent.lane
              AND own.kind = urgent.kind
              AND own.priority = less_urgent.priority
            ORDER BY own.checked_at DESC
            LIMIT 1) latest
        WHERE less_urgent.priority >= claim.floor AND latest.kept_at IS NOT NULL)
      THEN lock_lane(urgent.kind, urgent.names, urgent.lane)
    END);
END
$$;

CREATE FUNCTION frozen_schema.take_notifications(opens boolean, OUT state text, OUT renewed boolean, OUT commits integer, OUT jobs bigint[], OUT notifications text[]) RETURNS record
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET lock_timeout TO '250ms'
    AS $$
#variable_conflict use_variable
DECLARE
  -- The commits that keep it open. src/worker/notify/outbox.rs opens it after as many.
  enough       CONSTANT int := 20;
  opens_for    CONSTANT interval := '1 s';
  -- It is renewed early, so that it stays open if a few workers miss their time slices.
  renews_below CONSTANT interval := '0.75 s';
  latest       record;
  remains      interval;
  is_open      boolean;
  ends         boolean := false;
  seen         txid_snapshot;
BEGIN
  IF NOT session_may_insert(table_name => 'turn') THEN
    RAISE EXCEPTION 'venturi: only the role of a worker may relay notifications'
      USING ERRCODE = '42501';
  ELSIF NOT pg_try_advisory_xact_lock(outbox_key(purpose => 'relay')) THEN
    RETURN;
  END IF;

  SELECT opening.* INTO latest
  FROM relay opening
  ORDER BY opening.open_until DESC
  LIMIT 1;
  IF NOT opens AND latest.is_over IS NOT FALSE THEN
    state := 'over';
    RETURN;
  END IF;

  remains := latest.open_until - clock_timestamp();
  -- A later time is from a clock that was set back, as in announce_ids.
  is_open := latest.is_over IS FALSE AND remains BETWEEN '0' AND '2 s';
  -- A transaction that has stored a row may commit long after the outbox has closed. So the workers
  -- go on until one of them gets the lock that those transactions share.
  IF NOT opens AND NOT is_open THEN
    ends := pg_try_advisory_xact_lock(outbox_key(purpose => 'write'));
  END IF;

  -- The bounds step over deleted rows that an old snapshot keeps.
  seen := txid_current_snapshot();
  WITH taken AS (
    DELETE FROM outbox stored
    WHERE stored.ctid = ANY (ARRAY(
      SELECT entry.ctid FROM outbox entry WHERE entry.xid >= coalesce(latest.next_xid, 0)
      UNION ALL
      SELECT entry.ctid FROM outbox entry WHERE entry.xid = ANY (latest.open_xids)))
    RETURNING stored.*)
  SELECT count(*) FILTER (WHERE taken.nth = 1), array_agg(taken.job), array_agg(taken.news)
  INTO commits, jobs, notifications
  FROM taken;

  renewed := CASE
    WHEN is_open THEN remains < renews_below AND (opens OR latest.commits + commits >= enough)
    ELSE opens
  END;
  IF renewed OR ends THEN
    DELETE FROM relay opening WHERE opening.open_until = latest.open_until;
    INSERT INTO relay (open_until, next_xid, is_over, open_xids)
    VALUES (
      clock_timestamp() + opens_for, txid_snapshot_xmax(seen), ends,
      ARRAY(SELECT txid_snapshot_xip(seen)));
  ELSIF commits > 0 AND latest.commits < enough THEN
    UPDATE relay opening
    SET commits = opening.commits + commits
    WHERE opening.open_until = latest.open_until;
  END IF;

  state := CASE
    WHEN ends THEN 'over'
    WHEN opens OR is_open THEN 'open'
    ELSE 'closing'
  END;
END
$$;

CREATE FUNCTION frozen_schema.take_over_key(job bigint, OUT obstacle bigint, OUT replaced bigint[]) RETURNS record
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
  read_before CONSTANT bigint := key_entries_read();
  own         record;
  names       text[];
  earlier     bigint;
BEGIN
  SELECT stored.kind, stored.dedup_key, stored.lane, stored.run_count INTO own
  FROM live stored
  WHERE stored.id = job;
  IF NOT FOUND THEN
    -- A later job has replaced it in this same statement.
    obstacle := job;
    RETURN;
  ELSIF kind_replaces(own.kind) IS NOT TRUE THEN
    -- Without a declaration, the kind may yet turn out to replace.
    IF NOT EXISTS (SELECT FROM declaration declared WHERE declared.kind = own.kind) THEN
      obstacle := job;
    END IF;
    RETURN;
  END IF;

  names := with_declared_names(ARRAY[own.kind]);
  IF NOT is_wanted(job, own.run_count)
    AND is_replaceable(job, own.kind, own.dedup_key, own.lane, own.run_count)
  THEN
    IF replace_job(job, names, own.dedup_key) THEN
      obstacle := job;
      RETURN;
    END IF;
  END IF;

  obstacle := earlier_run(job, names, own.dedup_key);
  PERFORM review_key_marks(names, own.dedup_key, read_before);
  IF obstacle IS NOT NULL THEN
    RETURN;
  END IF;
  FOR earlier IN
    SELECT other.id
    FROM jobs_with_key(names, own.dedup_key) other
    WHERE CASE WHEN other.id < job
      THEN is_replaceable(other.id, other.kind, own.dedup_key, other.lane, other.run_count)
    END
  LOOP
    -- It may have been claimed since, or an enqueue holds it.
    IF NOT replace_job(earlier, names, own.dedup_key) THEN
      obstacle := earlier;
      RETURN;
    END IF;
    replaced := replaced || earlier;
  END LOOP;

  -- Most keys have no job that could be retried, and need no marker. One that names a
  -- completed or deleted job keeps all older ones back already. If it moved on, an old snapshot
  -- would keep a version for each job of a busy key.
  IF EXISTS (
    SELECT FROM marked_jobs(names, own.dedup_key) marked
    WHERE EXISTS (SELECT FROM live other WHERE other.id = marked.id OFFSET 0)
      OR EXISTS (
        SELECT FROM finished ended
        WHERE ended.id = marked.id AND ended.status + 0 > 3
        OFFSET 0))
  THEN
    PERFORM mark_newest_tasks(ARRAY[job]);
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.take_turns(queue frozen_schema.claim_queue, most integer, at timestamp with time zone) RETURNS frozen_schema.held_lane[]
    LANGUAGE plpgsql
    AS $$
BEGIN
  RETURN ARRAY(
    SELECT (
      queue.kind, queue.names, front.lane, queue.priority,
      NULL, NULL  -- since, at: the lane is held for its turn, and not for a change
    )::held_lane
    -- The lock is tried outside the subquery, so only in this order, and only up to the limit.
    FROM (
      SELECT own.lane
      FROM due_turns(queue.kind, queue.priority, queue.first_turn, at) own
      OFFSET 0) front
    WHERE lock_lane(queue.kind, queue.names, front.lane)
    LIMIT most);
END
$$;

CREATE FUNCTION frozen_schema.take_vacated(kinds text[], lanes text[], most integer, at timestamp with time zone) RETURNS frozen_schema.held_lane[]
    LANGUAGE plpgsql
    AS $$
BEGIN
  RETURN ARRAY(
    SELECT (
      ended.kind,
      NULL,  -- names: the kind has only one
      ended.lane,
      0,     -- priority: any would do, because the claim checks all priorities of a lane
      NULL,  -- since: no job has come
      at)::held_lane
    FROM (
      SELECT unnest(kinds), unnest(lanes), generate_series(1, cardinality(lanes))
    ) ended (kind, lane, nth)
    WHERE CASE
      WHEN ended.nth <= most
        AND NOT EXISTS (
          SELECT FROM kind_state renamed
          WHERE renamed.kind = ANY (kinds) AND renamed.names IS NOT NULL)
        AND lock_lane(ended.kind, names => NULL, lane => ended.lane)
      THEN true
      -- This stores the change and leaves the lane out, because a void result is never NULL.
      ELSE note_room(ended.kind, ended.lane) IS NULL
    END);
END
$$;

CREATE FUNCTION frozen_schema.take_vacated_beside(backlog frozen_schema.lane_backlog, kinds text[], lanes text[]) RETURNS frozen_schema.held_lane[]
    LANGUAGE plpgsql
    AS $$
DECLARE
  of_kind  CONSTANT text COLLATE "C" := kinds[1];
  -- Stays true if the last claim was serve_round, all jobs have one kind, and all lanes get locked.
  is_held  boolean :=
    backlog.served_at IS NOT NULL AND of_kind = ALL (kinds) AND cardinality(lanes) <= 100;
  vacated  text;
  in_round text[];
BEGIN
  -- With fewer lanes than slots, each lane is listed many times. Removing those duplicates costs a
  -- query, so it is only done if the first lane occurs again.
  IF array_position(lanes, lanes[1], 2) IS NOT NULL AND of_kind = ALL (kinds) THEN
    lanes := ARRAY(SELECT DISTINCT unnest(lanes));
  END IF;

  -- Lock before reading the turns. Otherwise another claim, which still counts the ended job, could
  -- fill the lane and take it out of the round, and nothing would bring it back.
  FOREACH vacated IN ARRAY lanes LOOP
    is_held := is_held AND lock_lane(of_kind, names => NULL, lane => vacated);
  END LOOP;

  IF is_held THEN
    -- serve_round has put up to 100 turns a microsecond apart, so all are within 0.1 ms.
    in_round := ARRAY(
      SELECT own.lane
      FROM turn own, generate_series(1, (SELECT 1)) in_order
      WHERE own.kind = of_kind
        AND own.priority = (backlog.queue_index - 1) % 3
        AND NOT own.lane ^@ '/'
        AND own.due BETWEEN to_timestamp(backlog.served_at - 0.0001)
          AND to_timestamp(backlog.served_at)
      ORDER BY own.due);
    IF lanes <@ in_round THEN
      RETURN '{}';
    END IF;
    lanes := ARRAY(
      SELECT ended.lane FROM unnest(lanes) ended (lane) WHERE ended.lane <> ALL (in_round));
  END IF;

  -- `lanes` has only become shorter if all kinds are the same, so any part of `kinds` matches it.
  RETURN take_vacated(kinds[:cardinality(lanes)], lanes, most => 100, at => clock_timestamp());
END
$$;

CREATE FUNCTION frozen_schema.takes_tasks(job bigint, run_count integer) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  RETURN NOT has_begun_work(job, run_count)
    AND NOT EXISTS (
      SELECT FROM wanted_job wanted
      WHERE wanted.job_id = job AND wanted.run_no = run_count);
END
$$;

CREATE FUNCTION frozen_schema.task_time(job bigint, created_at timestamp with time zone) RETURNS timestamp with time zone
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  RETURN greatest(created_at, (
    SELECT max(entry.at)
    FROM journal entry
    WHERE entry.job_id = job
      AND entry.event = 10
      AND entry.note <> 'kept'));
END
$$;

CREATE FUNCTION frozen_schema.time_of_key(key numeric) RETURNS timestamp with time zone
    LANGUAGE sql STABLE
    AS $$
  SELECT CASE
    WHEN key >= 1 AND key < 9e15 THEN timestamptz 'epoch' + trunc(key)::bigint * interval '1 us'
  END
$$;

CREATE FUNCTION frozen_schema.time_ranges(known frozen_schema.mark, index text, kind text DEFAULT ''::text, priority integer DEFAULT 0) RETURNS TABLE(first_at timestamp with time zone, first_id bigint, last_at timestamp with time zone, last_id bigint)
    LANGUAGE sql STABLE
    AS $$
  SELECT
    CASE
      WHEN lower(keys) >= 9e15 THEN timestamptz '2200-01-01Z'
      WHEN lower(keys) >= 1 THEN timestamptz 'epoch' + trunc(lower(keys))::bigint * interval '1 us'
      ELSE '-infinity'
    END,
    coalesce(nullif((lower(keys) % 1 * 1e19)::bigint, 0), -9223372036854775808),
    CASE
      WHEN upper(keys) < 1 THEN timestamptz 'epoch'
      WHEN upper(keys) < 9e15 THEN timestamptz 'epoch' + trunc(upper(keys))::bigint * interval '1 us'
      ELSE 'infinity'
    END,
    CASE
      WHEN upper(keys) >= 1 AND upper(keys) < 9e15
      THEN least(upper(keys) % 1 * 1e19, 9223372036854775807)::bigint
      ELSE 9223372036854775807
    END
  FROM (
    SELECT unnest(
      CASE
        WHEN kind = '' OR kind = ANY (known.kinds)
        THEN coalesce((known.older ->> (index || ' ' || priority::text || ' ' || kind))::nummultirange + recent, recent)
        ELSE '{(,)}'
      END)
    FROM (SELECT known.times) own (recent)) span (keys)
  OFFSET 0
$$;

CREATE FUNCTION frozen_schema.times_of_key(kind text, dedup_key text) RETURNS tstzrange[]
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
DECLARE
  digest CONSTANT bytea := digest_of_key(kind, dedup_key);
  times  tstzmultirange;
BEGIN
  SELECT times_of_key_mark(newest.known) INTO times
  FROM newest_key_mark(digest) newest
  WHERE newest.is_valid;
  IF NOT FOUND THEN
    RETURN '{"[-infinity,infinity]"}';
  END IF;
  RETURN ARRAY(SELECT span FROM unnest(times) span ORDER BY span DESC);
END
$$;

CREATE FUNCTION frozen_schema.times_of_key_mark(known frozen_schema.key_mark) RETURNS tstzmultirange
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  RETURN (
    SELECT range_agg(part.times)
    FROM (
      SELECT unnest(known.times)
      UNION ALL
      SELECT tstzrange(open.since, 'infinity', '[]')
      FROM unnest(known.open_xids, known.open_since) open (xid, since)
      WHERE txid_visible_in_snapshot(open.xid, txid_current_snapshot())
      UNION ALL
      -- One range for each transaction, because an import may have any number of jobs.
      SELECT tstzrange(min(late.created_at), max(late.created_at), '[]')
      FROM (
        SELECT late.xid, late.created_at
        FROM late_dedup late
        WHERE late.digest = known.digest AND late.xid >= known.xid
        UNION ALL
        SELECT late.xid, late.created_at
        FROM late_dedup late
        WHERE late.digest = known.digest AND late.xid = ANY (known.open_xids)) late
      GROUP BY late.xid) part (times));
END
$$;

CREATE FUNCTION frozen_schema.times_to_read(index text, since timestamp with time zone, kind text DEFAULT ''::text, priority integer DEFAULT 0) RETURNS tstzmultirange
    LANGUAGE plpgsql STABLE STRICT
    AS $$
DECLARE
  onwards CONSTANT tstzmultirange := multirange(tstzrange(since, 'infinity', '[]'));
BEGIN
  IF since > clock_timestamp() - interval '10 s' THEN
    RETURN onwards;
  ELSIF has_few_dead_rows() THEN
    RETURN onwards;
  END IF;
  RETURN onwards * possible_times(complete_mark(), index, kind, priority);
END
$$;

CREATE FUNCTION frozen_schema.total_with_children(job bigint, done bigint, total bigint) RETURNS bigint
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
BEGIN
  IF total > 0 THEN
    RETURN total;
  END IF;
  RETURN coalesce(
    (SELECT least(
       coalesce(done, 0) + sum(id_range.children),
       9223372036854775807)  -- the largest bigint
     FROM child_ranges(job) id_range
     HAVING sum(id_range.children) > 0),
    total);
END
$$;

CREATE FUNCTION frozen_schema.trim_older(known frozen_schema.mark, times nummultirange, xids nummultirange) RETURNS jsonb
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  RETURN (
    SELECT coalesce(jsonb_object_agg(part.name, part.keys::text), '{}')
    FROM (
      SELECT named.name,
        living_keys(
          own.index, own.kind, own.priority,
          older => coalesce(known.older ->> named.name, '{}')::nummultirange - next.recent,
          passed => next.before - next.recent) AS keys
      FROM (
        SELECT index, kind, priority
        FROM unnest('{ready,turn,change}'::text[]) index,
          unnest(known.kinds) kind,
          generate_series(0, 2) priority
        UNION ALL
        SELECT index, kind, 0
        FROM unnest('{scheduled,unreadable}'::text[]) index, unnest(known.kinds) kind
        UNION ALL
        SELECT 'blocked', unnest(known.kinds), 0
        UNION ALL
        SELECT unnest('{running,wake,change}'::text[]), '', 0) own
      CROSS JOIN LATERAL (SELECT part_of_index(own.index, own.kind, own.priority)) named (name)
      CROSS JOIN LATERAL (
        SELECT known.xids, xids WHERE own.index IN ('change', 'wake')
        UNION ALL
        SELECT known.times, times WHERE own.index NOT IN ('change', 'wake')) next (before, recent)
      OFFSET 0) part
    WHERE part.keys <> '{}');
END
$$;

CREATE FUNCTION frozen_schema.turn_of(of_kind text, of_lane text, of_priority smallint) RETURNS TABLE(tid tid, due timestamp with time zone, since timestamp with time zone, next_by timestamp with time zone, misses smallint)
    LANGUAGE sql STABLE
    AS $$
  SELECT own.ctid, own.due, own.since, own.next_by, own.misses
  FROM turn own
  WHERE own.lane = of_lane AND own.kind = of_kind AND own.priority = of_priority
  ORDER BY own.checked_at DESC
  LIMIT 1
$$;

CREATE FUNCTION frozen_schema.turns_in_lane(of_kind text, of_lane text) RETURNS TABLE(tid tid, kind text, priority smallint, due timestamp with time zone, since timestamp with time zone, running_since timestamp with time zone, rules_hash bigint)
    LANGUAGE sql STABLE
    AS $$
  SELECT latest.*
  FROM (
    SELECT sharer.kind, unnest('{0,1,2}'::smallint[]) AS priority
    FROM (
      SELECT unnest(CASE WHEN of_lane ^@ '/' THEN kinds_in_lane(of_lane) ELSE ARRAY[of_kind] END)
    ) sharer (kind)) queue
  CROSS JOIN LATERAL (
    SELECT own.ctid, own.kind, own.priority, own.due, own.since, own.running_since, own.rules_hash
    FROM turn own
    WHERE own.lane = of_lane AND own.kind = queue.kind AND own.priority = queue.priority
    ORDER BY own.checked_at DESC
    LIMIT 1) latest
$$;

CREATE FUNCTION frozen_schema.turns_of_lanes(held frozen_schema.held_lane[]) RETURNS TABLE(kind text, names text[], lane text, priority smallint, tid tid, was_due timestamp with time zone, changed_at timestamp with time zone, since timestamp with time zone, running_since timestamp with time zone, misses smallint, rules_hash bigint, passed_at timestamp with time zone, since_id bigint)
    LANGUAGE sql STABLE
    AS $$
  SELECT locked.kind,
    CASE
      WHEN locked.lane ^@ '/' OR locked.is_renamed THEN names_of(locked.kind)
      ELSE ARRAY[locked.kind]
    END,
    locked.lane, change.priority, latest.tid, latest.due,
    -- changed_at: a burst of enqueues or a long transaction delivers old changes. They must not put
    -- the lane at the front, because it has not waited since before its last check.
    CASE WHEN locked.at < latest.checked_at THEN latest.checked_at ELSE locked.at END,
    -- since: any older job has a change of its own, which a later claim takes.
    least(latest.since, change.since),
    coalesce(latest.running_since, '-infinity'),
    -- misses: a job that has come or gone resets the backoff.
    CASE WHEN change.since IS NULL THEN latest.misses ELSE 0::smallint END,
    latest.rules_hash,
    coalesce(latest.passed_at, latest.kept_at),
    -- since_id: in a lane that was full, serve_round has counted a miss, and dropped the first ID.
    CASE
      WHEN latest.misses = 0 AND latest.since < coalesce(change.since, 'infinity')
      THEN latest.job_ids[1]
    END
  FROM (
    -- One row for each lane and name, with the oldest changed job of each priority.
    SELECT hold.name AS kind, hold.lane, min(hold.at) AS at,
      bool_or(hold.names IS NOT NULL) AS is_renamed,
      min(hold.since) FILTER (WHERE hold.priority = 0 AND hold.kind = hold.name) AS high,
      min(hold.since) FILTER (WHERE hold.priority = 1 AND hold.kind = hold.name) AS normal,
      min(hold.since) FILTER (WHERE hold.priority = 2 AND hold.kind = hold.name) AS low
    FROM (
      -- Each held lane, once for each name that shares its capacity.
      SELECT given.*,
        unnest(CASE
          WHEN given.lane ^@ '/' THEN kinds_in_lane(given.lane) || given.kind
          ELSE coalesce(given.names, ARRAY[given.kind])
        END) AS name
      FROM unnest(held) given) hold
    GROUP BY hold.lane, hold.name) locked
  CROSS JOIN LATERAL (
    SELECT unnest('{0,1,2}'::smallint[]), unnest(ARRAY[locked.high, locked.normal, locked.low])
  ) change (priority, since)
  LEFT JOIN LATERAL (
    SELECT own.ctid AS tid, own.*
    FROM turn own
    WHERE own.lane = locked.lane AND own.kind = locked.kind AND own.priority = change.priority
    ORDER BY own.checked_at DESC
    LIMIT 1) latest ON true
  WHERE latest.tid IS NOT NULL OR change.since IS NOT NULL
$$;

CREATE FUNCTION frozen_schema.unjoined_kinds(declared text[], current_names text[]) RETURNS text[]
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  RETURN ARRAY(
    SELECT DISTINCT pair.kind
    FROM unnest(declared, current_names) pair (name, kind)
    WHERE pair.name <> pair.kind AND pair.name <> ALL (names_of(pair.kind)));
END
$$;

CREATE FUNCTION frozen_schema.unless_held_up(rival bigint, kind text, lane text, died_at timestamp with time zone) RETURNS bigint
    LANGUAGE plpgsql STABLE STRICT
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
#variable_conflict use_variable
BEGIN
  PERFORM FROM live other
  WHERE other.id = rival
    AND nullif(other.lane, '') = lane COLLATE "C";
  IF FOUND AND stops_lane(kind, lane, died_at) THEN
    RETURN NULL;
  END IF;
  RETURN rival;
END
$$;

CREATE FUNCTION frozen_schema.unlocked_visit(queue frozen_schema.claim_queue, lane text, due timestamp with time zone, since timestamp with time zone, first_id bigint) RETURNS frozen_schema.lane_visit
    LANGUAGE sql IMMUTABLE
    AS $$
  SELECT (
    NULL,              -- scope: not locked
    NULL,              -- was_due
    due,
    since,
    NULL, NULL,        -- running_since, first_at
    first_id,
    queue.queue_index,
    2147483647,        -- permits: no limit
    NULL,              -- starts: no rate
    NULL,              -- tid
    queue.priority,
    0,                 -- misses
    queue.kind,
    lane,
    CASE WHEN lane > '' THEN queue.names END,
    NULL, NULL         -- rate, rules_hash
  )::lane_visit
$$;

CREATE FUNCTION frozen_schema.unread_signals(job bigint) RETURNS TABLE(entry bigint, name text, nth integer)
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $_$
#variable_conflict use_column
DECLARE
  -- How much of a step's result is read. The name of a signal is at its start, and has at most
  -- 200 bytes.
  longest   CONSTANT int := 1000;
  -- The note of a signal after the first: paid (signal 2)
  numbered  CONSTANT text := '^(.*) [(]signal ([0-9]{1,9})[)]$';
  -- The result of a `first_of` that a signal has won: ["signal","paid"] or ["signal","paid",2]
  won       CONSTANT text := '^[[]"signal",(".*")(?:,([0-9]{1,9}))?[]]$';
  -- The entry of a wait that has taken a signal of the name in `part_of`: {"took":[2,false]}
  took      CONSTANT text := '^[{]"took":[[]([0-9]{1,9}),';
  -- A signal that a requeue or an operator has set aside: {"forgotten":["paid",2]}
  forgotten CONSTANT text := E'^[{]"forgotten" ?: ?[[]("(?:[^"\\\\]|\\\\.)*"), ?([0-9]{1,9})[]]';
BEGIN
  RETURN QUERY
  -- Only the index `journal_step` has this order. It leaves out the runs, of which a job may have
  -- very many.
  WITH entries AS MATERIALIZED (
    SELECT stored.*
    FROM journal stored, generate_series(1, (SELECT 1)) in_order
    WHERE stored.job_id = job AND stored.event > 12
    ORDER BY stored.note
    LIMIT (SELECT NULL::int)),

  signals AS (
    SELECT stored.id,
      stored.part_of IS NOT NULL AS is_pushed,
      -- The first note of a series is its name, even if that name ends like a numbered note.
      CASE WHEN stored.note <> coalesce(stored.part_of, '') THEN parsed.parts END AS parts,
      stored.note
    FROM entries stored, regexp_match(stored.note COLLATE "C", numbered) parsed (parts)
    WHERE stored.event = 14
      AND stored.attachment IS NOT NULL
      AND stored.waits IS NOT NULL),

  steps AS MATERIALIZED (
    SELECT stored.part_of, left(stored.attachment::text, longest) COLLATE "C" AS start
    FROM entries stored
    WHERE stored.event = 13),

  -- What has happened to the nth signal of a name. `quoted` is the name as a JSON string.
  facts (fact, quoted, nth, entry, is_pushed) AS (
    SELECT 'sent', to_json(coalesce(sent.parts[1], sent.note))::text COLLATE "C",
      coalesce(sent.parts[2]::int, 1), sent.id, sent.is_pushed
    FROM signals sent
    UNION ALL
    SELECT 'taken', parsed.parts[1], coalesce(parsed.parts[2]::int, 1), NULL, NULL
    FROM steps step, regexp_match(step.start, won) parsed (parts)
    WHERE step.part_of IS NULL AND parsed.parts IS NOT NULL
    UNION ALL
    SELECT 'taken', to_json(step.part_of)::text, parsed.parts[1]::int, NULL, NULL
    FROM steps step, regexp_match(step.start, took) parsed (parts)
    WHERE step.part_of IS NOT NULL AND parsed.parts IS NOT NULL
    UNION ALL
    SELECT 'forgotten', parsed.parts[1], parsed.parts[2]::int, NULL, NULL
    FROM steps step, regexp_match(step.start, forgotten) parsed (parts)
    WHERE step.part_of IS NOT NULL AND parsed.parts IS NOT NULL),

  judged AS (
    SELECT known.*,
      max(known.nth) FILTER (WHERE known.fact = 'taken')
        OVER (PARTITION BY known.quoted) AS last_taken,
      bool_or(known.fact = 'forgotten')
        OVER (PARTITION BY known.quoted, known.nth) AS is_forgotten
    FROM facts known)

  SELECT unread.entry, (unread.quoted::json #>> '{}') COLLATE "default", unread.nth
  FROM judged unread
  WHERE unread.fact = 'sent'
    AND NOT unread.is_forgotten
    AND (unread.last_taken IS NULL OR unread.is_pushed AND unread.nth > unread.last_taken)
  ORDER BY unread.entry;
END
$_$;

CREATE FUNCTION frozen_schema.unserved_with_changes(most integer) RETURNS text[]
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  known  CONSTANT mark := current_mark();
  served CONSTANT text[] := ARRAY(
    SELECT DISTINCT unnest(listed.kinds)
    FROM (SELECT listed.kinds FROM worker listed ORDER BY listed.name) listed);
  -- It begins with the kinds of the mark whose workers have gone.
  kinds  text[] := ARRAY(
    SELECT own.kind
    FROM unnest(known.kinds) own (kind)
    WHERE own.kind <> ALL (served)
      AND EXISTS (
        SELECT
        FROM unnest('{0,1,2}'::smallint[]) level (priority),
          changes_of_queue(known, own.kind, level.priority)
        OFFSET 0)
    LIMIT most);
  -- The bounds of a gap, both exclusive. So the empty kind of shared lanes is left out.
  low    text COLLATE "C" := '';
  high   text COLLATE "C";
BEGIN
  -- Each of these kinds ends a gap. The NULL stands for the gap behind the last of them.
  FOREACH high IN ARRAY
    ARRAY(SELECT DISTINCT unnest(served || known.kinds) COLLATE "C" ORDER BY 1) || NULL::text
  LOOP
    WHILE cardinality(kinds) < most LOOP
      IF high IS NULL THEN
        SELECT change.kind INTO low
        FROM lane_change change
        WHERE change.kind > low
        ORDER BY change.kind
        LIMIT 1;
      ELSE
        SELECT change.kind INTO low
        FROM lane_change change
        WHERE change.kind > low AND change.kind < high
        ORDER BY change.kind
        LIMIT 1;
      END IF;
      EXIT WHEN NOT FOUND;
      kinds := kinds || low;
    END LOOP;
    low := high;
  END LOOP;
  RETURN kinds;
END
$$;

CREATE FUNCTION frozen_schema.urgency(favour frozen_schema.claim_favour, priority smallint, age timestamp with time zone) RETURNS integer
    LANGUAGE sql IMMUTABLE
    AS $$
  SELECT CASE
    WHEN favour.floor BETWEEN 1 AND priority AND age < favour.passed_at THEN priority - 3
    ELSE priority
  END
$$;

CREATE FUNCTION frozen_schema.urgent_at(visible_at timestamp with time zone, start_by timestamp with time zone) RETURNS timestamp with time zone
    LANGUAGE sql STABLE
    AS $$
  SELECT CASE
    WHEN isfinite(visible_at) AND isfinite(start_by) THEN visible_at + (start_by - visible_at) / 2
  END
$$;

CREATE FUNCTION frozen_schema.visit_lanes(held frozen_schema.held_lane[], kinds text[], at timestamp with time zone) RETURNS frozen_schema.lane_visit[]
    LANGUAGE plpgsql
    AS $$
BEGIN
  RETURN ARRAY(
    WITH own AS MATERIALIZED (
      SELECT merged.*, min(merged.since) OVER (PARTITION BY merged.lane) AS oldest
      FROM turns_of_lanes(held) merged
    ),
    -- Each of these three is only read if a lane needs it.
    marked AS MATERIALIZED (SELECT complete_mark() AS known),
    begun AS MATERIALIZED (SELECT times_to_read('running', since => '-infinity') AS times),
    missing AS MATERIALIZED (
      SELECT name.kind, first.*
      FROM (SELECT DISTINCT own.kind, own.names FROM own) name
      CROSS JOIN LATERAL first_missing_lanes((TABLE marked), name.names) first
    )
    SELECT (
      -- scope
      lane_key(own.names[1], own.lane),
      own.was_due,
      -- due: the position that the turn has kept, or the one that it has, or the time of its change
      least(coalesce(own.passed_at, own.was_due, own.changed_at), at),
      own.since,
      -- running_since: a count moves the bound up to the oldest run. It does not pass an overdue
      -- job, because the search for those begins at the same bound.
      CASE
        WHEN running.claims IS NULL THEN bound.running_since
        ELSE least(running.claims[1], overdue.first_due, at)
      END,
      -- first_at: if an overdue job is or may be ahead, no job matches '-infinity'. So the lane has
      -- a miss and is tried again, as if that job were locked. It can't wait for a change, because
      -- the removal of a delayed job stores none. Jobs that became due after the next ready one
      -- don't count, because a stream of them would hold up the lane for ever.
      CASE
        WHEN (overdue.is_cut OR (overdue.created_at, overdue.id) < (next.created_at, next.id))
          AND overdue.first_due <= (SELECT job.visible_at FROM live job WHERE job.id = next.id)
        THEN '-infinity'
        -- The same for a job whose lane is not known yet.
        WHEN next.id IS NOT NULL AND (
          SELECT missing.created_at <= next.created_at
            OR missing.due_at <= (SELECT job.visible_at FROM live job WHERE job.id = next.id)
          FROM missing
          WHERE missing.kind = own.kind)
        THEN '-infinity'
        ELSE next.created_at
      END,
      -- first_id
      coalesce(next.id, own.since_id),
      -- queue_index: the queues of the nth kind have the indexes 3n - 2 to 3n, by priority
      3 * array_position(kinds, own.kind) - 2 + own.priority,
      -- permits: in an ordered lane, only the turn with the next job has a permit. The largest
      -- integer stands for no limit.
      CASE
        WHEN rule.ordered AND (next.kind = own.kind AND next.priority = own.priority) IS NOT TRUE
        THEN 0
        ELSE coalesce(rule.most - cardinality(running.claims), 2147483647)
      END,
      -- starts: room_in_rate also applies cooldowns. So it is asked without a rate, too, if one may
      -- be stored under another name, or if any lane of the worker's kinds cools down. The appended
      -- empty kind is that of the shared lanes.
      CASE
        WHEN rule.rate IS NOT NULL
          OR own.names[2] IS NOT NULL
          OR EXISTS (SELECT FROM cooling_lanes(kinds || ''::text, at))
        THEN (room_in_rate(own.names, own.lane, rule.rate, own.since, at)).room
      END,
      own.tid, own.priority, own.misses, own.kind, own.lane, own.names, rule.rate, hashed.rules_hash
    )::lane_visit
    FROM own
    CROSS JOIN LATERAL rules_of_lane(own.names, own.lane) rule
    CROSS JOIN LATERAL (SELECT hash_of_rules(own.names, rule.ordered)) hashed (rules_hash)
    -- The stored bound is void if the names or the order of the kind have changed.
    CROSS JOIN LATERAL (
      SELECT CASE
        WHEN own.rules_hash IS DISTINCT FROM hashed.rules_hash THEN '-infinity'
        ELSE own.running_since
      END) bound (running_since)
    -- When the running jobs were claimed. Without a concurrency limit, they are not read.
    CROSS JOIN LATERAL (
      SELECT CASE WHEN rule.most IS NOT NULL THEN runs.claims END AS claims
      FROM (
        SELECT CASE WHEN rule.most IS NOT NULL THEN (TABLE begun) END
        OFFSET 0) counted (times)
      CROSS JOIN LATERAL runs_in_lane(own.names, own.lane, bound.running_since, counted.times) runs
      OFFSET 0) running
    -- The next job of an ordered lane in which none runs. This function and the next are STRICT,
    -- so a NULL skips the call.
    CROSS JOIN LATERAL next_in_order(
      CASE WHEN rule.ordered THEN (TABLE marked) END, own.names, own.lane, rule.stops,
      since => CASE
        WHEN rule.ordered AND running.claims = '{}' AND own.since IS NOT NULL THEN
          -- A change that no claim has taken may stand for an older job.
          CASE
            WHEN own.names <@ kinds
              AND own.lane <> ALL ((SELECT changed_lanes((TABLE marked), kinds))::text[])
            THEN own.oldest
            ELSE least(own.oldest, ready_since(own.names, own.lane))
          END
      END) next
    CROSS JOIN LATERAL overdue_in_lane(
      CASE WHEN rule.ordered THEN (TABLE marked) END, own.names, own.lane,
      -- A job may be due before its transaction commits, so the search begins 10 s earlier.
      since => bound.running_since - interval '10 s',
      at => at,
      -- 1,000 jobs, and four times as many after each miss, as the backoff grows. All the jobs that
      -- were read may be locked, so that no promotion shortens the list.
      most => 1000 << 2 * coalesce(own.misses, 0)) overdue);
END
$$;

CREATE FUNCTION frozen_schema.wait_is_over(job bigint, wait jsonb) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
#variable_conflict use_variable
DECLARE
  is_signal CONSTANT boolean := wait ->> 'for' = 'signal';
  name      CONSTANT text := signal_note(wait ->> 'name', coalesce((wait ->> 'nth')::int, 1));
  child_ids record;
BEGIN
  IF wait ->> 'for' NOT IN ('signal', 'children') THEN
    RETURN false;
  END IF;

  -- Here and below, BETWEEN x AND x keeps a column in the order, which = would not. That selects
  -- the index that has this order.
  SELECT CASE entry.event WHEN 15 THEN (entry.attachment ->> 0)::bigint END AS first,
         CASE entry.event WHEN 15 THEN (entry.attachment ->> 1)::bigint END AS last
  INTO child_ids
  FROM journal entry, generate_series(1, (SELECT 1)) in_order
  WHERE entry.job_id = job
    AND entry.note BETWEEN name AND name
    AND entry.event > 12
    AND (entry.event = 14) = is_signal
  ORDER BY entry.note
  LIMIT 1;
  IF is_signal THEN
    RETURN FOUND;
  ELSIF NOT FOUND THEN
    -- The server has lost the children in a failover, but not the pause after them. The next run
    -- enqueues them again.
    RETURN true;
  END IF;

  -- The wait is over if no child is unfinished. Children mostly end in the order of their IDs, so a
  -- scan from the last one meets none of the entries that an old snapshot keeps of the others.
  PERFORM
  FROM live child, generate_series(1, (SELECT 1)) in_order
  WHERE child.parent BETWEEN job AND job
    AND child.id BETWEEN child_ids.first AND child_ids.last
  ORDER BY child.parent DESC, child.id DESC
  LIMIT 1;
  IF NOT FOUND OR NOT wait ? 'or_dead' THEN
    RETURN NOT FOUND;
  END IF;

  -- With `or_dead`, one dead child is enough. These are the expressions of the index
  -- `finished_dead_children`.
  PERFORM
  FROM finished child, generate_series(1, (SELECT 1)) in_order
  WHERE child.parent + 0 BETWEEN job AND job
    AND child.id BETWEEN child_ids.first AND child_ids.last
    AND child.status + 0 = 4
    AND child.parent + 0 IS NOT NULL
  ORDER BY child.parent + 0, child.id
  LIMIT 1;
  RETURN FOUND;
END
$$;

CREATE FUNCTION frozen_schema.waiting_kinds(claim frozen_schema.claim_request, start text) RETURNS text[]
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  RETURN ARRAY(
    SELECT queue.kind
    FROM survey_queues(claim, clock_timestamp()) heads,
      unnest(heads.queues) queue);
END
$$;

CREATE FUNCTION frozen_schema.waiting_lanes(known frozen_schema.mark, of_kind text, of_priority smallint, most integer, OUT lanes frozen_schema.held_lane[], OUT is_whole boolean) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  WITH covers AS MATERIALIZED (
    SELECT change.lane, change.since, change.sweeps
    FROM changes_of_queue(known, of_kind, of_priority) change
    WHERE change.since < 'infinity' OR is_walk(change.sweeps, change.since)
    UNION ALL
    -- The lanes in the round,
    SELECT own.*, false
    FROM time_ranges(known, 'turn', of_kind, of_priority) span
    CROSS JOIN LATERAL (
      SELECT own.lane, own.since
      FROM turn own, generate_series(1, (SELECT 1)) in_order
      WHERE own.kind = of_kind AND own.priority = of_priority
        AND own.due BETWEEN span.first_at AND span.last_at
      ORDER BY own.due
      OFFSET 0) own
    UNION ALL
    -- and those that wait for capacity.
    SELECT own.*, false
    FROM time_ranges(known, 'blocked', of_kind) span
    CROSS JOIN LATERAL (
      SELECT own.lane, own.since
      FROM turn own, generate_series(1, (SELECT 1)) in_order
      WHERE own.kind = of_kind AND own.priority + 0 = of_priority
        AND own.due IS NULL AND own.since IS NOT NULL
        AND own.checked_at BETWEEN span.first_at AND span.last_at
      ORDER BY own.checked_at
      LIMIT most) own
    LIMIT most)
  SELECT
    ARRAY(
      SELECT (of_kind, NULL, cover.lane, of_priority, min(cover.since), NULL)::held_lane
      FROM covers cover
      WHERE NOT cover.sweeps
      GROUP BY cover.lane
      ORDER BY cover.lane),
    (SELECT count(*) < most AND bool_or(cover.sweeps) IS NOT TRUE FROM covers cover)
  INTO lanes, is_whole;
END
$$;

CREATE FUNCTION frozen_schema.waits_for(job_id bigint, OUT reason text, OUT until timestamp with time zone) RETURNS record
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
#variable_conflict use_variable
DECLARE
  at      CONSTANT timestamptz := clock_timestamp();
  job     live;
  state   record;
  names   text[];
  rule    limits;
  -- The free capacity of its kind and of its lane.
  in_kind record;
  in_lane record;
  lease   timestamptz;
BEGIN
  SELECT * INTO job FROM live asked WHERE asked.id = job_id;
  IF coalesce(job.state, 2) = 2 THEN
    -- It runs, or it is not in `live`.
    RETURN;
  ELSIF job.state = 1 AND job.visible_at > at THEN
    reason := 'due time';
    until  := job.visible_at;
    RETURN;
  ELSIF job.state = 1 AND job.replaces_earlier THEN
    IF kind_replaces(job.kind)
      AND earlier_run(job.id, with_declared_names(ARRAY[job.kind]), job.dedup_key) IS NOT NULL
    THEN
      reason := 'earlier job';
      RETURN;
    END IF;
  END IF;

  SELECT * INTO state FROM kind_state stored WHERE stored.kind = job.kind;
  names := coalesce(state.names, ARRAY[job.kind]);
  -- The limits of the whole kind are stored under the empty lane.
  SELECT * INTO rule FROM limits_of(names, of_lane => '');

  -- The count for `in_all` only sees jobs that a claim under limits has marked with a lane. While
  -- the kind is `unmarked`, jobs from before its first limits may run, too (limited_kinds.sql). So
  -- they are subtracted from the limit here.
  IF rule.in_all IS NOT NULL
    AND EXISTS (SELECT FROM kind_state stored WHERE stored.kind = ANY (names) AND stored.unmarked)
  THEN
    rule.in_all := rule.in_all - (
      SELECT count(*)
      FROM complete_mark() known, runs_within(known) run
      WHERE run.kind = ANY (names) AND run.lane IS NULL);
  END IF;
  in_kind := room_under_names(names, rule, since => at, at => at);

  IF state.paused_at IS NOT NULL THEN
    reason := 'paused kind';
  ELSIF state.needs > 1 THEN
    reason := 'newer worker';
  ELSIF state.cools_until > at THEN
    reason := 'cooldown of kind';
    until  := state.cools_until;
  ELSIF least(in_kind.permits, in_kind.starts) <= 0 THEN
    -- It has no free permit, or its rate allows no start. Only a rate knows when that ends.
    reason := CASE WHEN in_kind.free_at IS NULL THEN 'full kind' ELSE 'rate of kind' END;
    until  := in_kind.free_at;
  ELSIF job.lane > '' THEN
    in_lane := room_in_lane(names, job.lane, at);
    reason  := coalesce(
      in_lane.reason,
      -- An ordered lane may be open, but for another job.
      CASE
        WHEN (in_lane.next_at, in_lane.next_id) < (job.created_at, job.id) THEN 'earlier job'
        WHEN in_lane.next_id IS NOT NULL AND (
          SELECT missing.created_at <= job.created_at OR missing.due_at <= job.visible_at
          FROM first_missing_lanes(complete_mark(), names) missing)
        THEN 'earlier job'
      END);
    until := in_lane.free_at;
  END IF;

  IF reason = 'full kind' THEN
    -- NULL asks for the running jobs of all lanes.
    lease := abandoned_until(counted_runs(names, of_lane => NULL), most => rule.in_all);
  ELSIF reason = 'full lane' THEN
    lease := abandoned_until(
      counted_runs(names, job.lane),
      most => (SELECT own.most FROM rules_of_lane(names, job.lane) own));
  END IF;
  IF lease IS NOT NULL THEN
    reason := 'abandoned job';
    until  := lease;
  END IF;

  reason := coalesce(reason, 'free worker');
END
$$;

CREATE FUNCTION frozen_schema.wake_briefly(ids bigint[], after bigint) RETURNS TABLE(job bigint, answer integer, kind text)
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET lock_timeout TO '25ms'
    AS $$
BEGIN
  RETURN QUERY SELECT * FROM wake_jobs(ids, after, is_patient => false);
END
$$;

CREATE FUNCTION frozen_schema.wake_jobs(ids bigint[], after bigint, is_patient boolean) RETURNS TABLE(job bigint, answer integer, kind text)
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
#variable_conflict use_column
DECLARE
  page   CONSTANT int := 1000;
  known  CONSTANT mark := current_mark();
  oldest CONSTANT bigint := (SELECT min(span.first_xid) FROM xid_ranges(known, 'wake') span);
  swept  record;
  wanted record;
BEGIN
  IF after IS NOT NULL THEN
    -- With the lock, this call deletes each row that it reads. So the next page can begin with the
    -- last transaction of this one, which may have further rows.
    SELECT array_agg(noted.job_id) AS ids, max(noted.xid) - 1 AS after
    INTO swept
    FROM (
      SELECT noted.*
      FROM xid_ranges(known, 'wake') span
      CROSS JOIN LATERAL (
        SELECT noted.job_id, noted.xid
        FROM wake noted, generate_series(1, (SELECT 1)) in_order
        WHERE noted.xid > after AND noted.xid BETWEEN span.first_xid AND span.last_xid
        ORDER BY noted.xid
        LIMIT page
        FOR UPDATE OF noted SKIP LOCKED) noted
      LIMIT page) noted;
    RETURN QUERY
    SELECT swept.after, 3, NULL::text
    WHERE cardinality(swept.ids) = page;
    ids := ARRAY(SELECT DISTINCT unnest(ids || swept.ids));
  END IF;

  -- Delete the rows of these jobs, and carry out the cancels among them.
  FOR wanted IN
    WITH gone AS (
      DELETE FROM wake target
      WHERE target.ctid = ANY (ARRAY(
        SELECT locked.ctid
        FROM unnest(ids) given (id)
        CROSS JOIN LATERAL (
          SELECT noted.ctid
          FROM wake noted
          -- A parent has had a row for each of its children. The bound steps over those, but over
          -- no cancel, which should not wait for a census. No row stays long, so one bound will do.
          WHERE noted.job_id = given.id AND (noted.cancels, noted.xid) >= (false, oldest)
          FOR UPDATE SKIP LOCKED) locked))
      RETURNING target.*)
    SELECT gone.cancelled_by, array_agg(gone.job_id) AS ids
    FROM gone
    WHERE gone.cancels
      -- A requeue undoes the cancel.
      AND NOT EXISTS (
        SELECT FROM journal entry
        WHERE entry.job_id = gone.job_id AND entry.event = 11 AND entry.at > gone.at
        OFFSET 0)
    GROUP BY gone.cancelled_by
  LOOP
    RETURN QUERY
    SELECT reply.*
    FROM cancel_jobs(
      wanted.ids, pending => true, claimed => true, by_user => wanted.cancelled_by,
      are_descendants => true) done
    CROSS JOIN LATERAL (
      SELECT NULL::bigint, 0, done.held_up
      WHERE done.answer = 0 AND done.held_up IS NOT NULL
      UNION ALL
      SELECT done.parent, 1, ''
      WHERE done.parent IS NOT NULL
      UNION ALL
      SELECT done.job,
        CASE done.answer
          WHEN 1 THEN 2
          ELSE 1
        END,
        NULL
      WHERE done.answer IN (
        1, 7, 8)) reply;
  END LOOP;

  RETURN QUERY SELECT * FROM resume_jobs(ids, is_patient);
END
$$;

CREATE FUNCTION frozen_schema.wake_workers(kind text) RETURNS void
    LANGUAGE sql
    AS $$
  SELECT pg_notify(
    -- The channel has the name of the schema, which is second in the caller's `search_path`.
    (current_schemas(false))[2],
    -- Commas and semicolons are the separators of the message, so it can't name a kind with those.
    format('v1;%s;0', CASE WHEN kind COLLATE "C" ~ '[,;]' THEN '*' ELSE kind END))
$$;

CREATE FUNCTION frozen_schema.want_job(job bigint, answer integer DEFAULT 0) RETURNS integer
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
  run CONSTANT int := current_run(job);
BEGIN
  -- Settling and recovery try again after 1.3 seconds at most.
  IF run IS NOT NULL THEN
    PERFORM want_lock(row_lock_id(job, run), lasts => '1.5 s');
    RETURN answer;
  END IF;
  PERFORM want_lock(row_lock_id(job, NULL));
  -- A retry needs the keys, too.
  PERFORM want_lock(key_lock_id(ended.kind || ' ' || own.key))
  FROM finished ended
  CROSS JOIN LATERAL (VALUES ('once ' || ended.unique_key), (ended.dedup_key)) own (key)
  WHERE ended.id = job
    AND own.key IS NOT NULL;
  RETURN answer;
END
$$;

CREATE FUNCTION frozen_schema.want_lock(lock_id bigint, lasts interval DEFAULT '00:00:00.25'::interval) RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
#variable_conflict use_variable
DECLARE
  -- An import may hold any number of rows, and each holder reads all fresh notes.
  most_notes CONSTANT int := 32;
  notes      CONSTANT int := coalesce(nullif(current_setting('venturi.wants', true), '')::int, 0);
  at         CONSTANT timestamptz := clock_timestamp();
  first_miss record;
BEGIN
  IF notes >= most_notes OR NOT session_may_insert('finished') THEN
    RETURN;
  END IF;
  PERFORM set_config('venturi.wants', (notes + 1)::text, true);

  -- Holders give up 3 seconds after the first miss, because one transaction may keep the lock for
  -- an hour. They are asked again when all transactions of that time have ended. One of those may
  -- have nothing to do with the lock, so they are also asked after half a minute.
  SELECT note.since, note.since_xid INTO first_miss
  FROM wanted_lock note
  WHERE note.until > at
    AND note.lock_id = lock_id
    AND note.since BETWEEN at - interval '30 s' AND at
    AND (note.since > at - interval '3 s'
      OR note.since_xid >= txid_snapshot_xmin(txid_current_snapshot()))
  ORDER BY note.since DESC
  LIMIT 1;
  INSERT INTO wanted_lock (until, lock_id, since, since_xid)
  VALUES (at + lasts, lock_id, coalesce(first_miss.since, at),
          coalesce(first_miss.since_xid, txid_current()))
  ON CONFLICT DO NOTHING;
END
$$;

CREATE FUNCTION frozen_schema.want_recipient(id bigint, kinds text[], once_key text) RETURNS bigint
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
DECLARE
  names CONSTANT text[] := CASE WHEN id IS NULL THEN with_declared_names(kinds) END;
  job   CONSTANT bigint := coalesce(current_job(id), (key_holders(names, once_key))[1]);
BEGIN
  PERFORM want_lock(key_lock_id(known.name || ' once ' || once_key))
  FROM unnest(names) known (name);
  IF job IS NOT NULL THEN
    PERFORM want_lock(row_lock_id(job, NULL));
  END IF;
  RETURN job;
END
$$;

CREATE FUNCTION frozen_schema.wanted_names(kind text) RETURNS text[]
    LANGUAGE plpgsql
    AS $$
#variable_conflict use_variable
DECLARE
  declared CONSTANT text[] := declared_names(kind);
  stored   CONSTANT text[] := (SELECT state.names FROM kind_state state WHERE state.kind = kind);
  gone     text[];
BEGIN
  -- The exception needs a current name without workers, and no new name in the declarations.
  IF (stored @> declared AND NOT is_declared(stored[1])) IS NOT TRUE THEN
    RETURN declared;
  END IF;

  -- A former name is gone if the name that had declared it has workers, and those no longer do.
  -- The names that are declared together with it go, too.
  gone := ARRAY(
    SELECT unnest(former.kind || declared_names(former.kind))
    FROM kind_state former
    WHERE former.kind = ANY (stored[2:])
      AND former.declared_by = ANY (stored)
      AND former.kind <> ALL (declared_names(former.declared_by)));

  RETURN CASE
    -- This name is itself among those that leave.
    WHEN declared && gone THEN declared
    ELSE ARRAY(SELECT own.name FROM unnest(stored) own (name) WHERE own.name <> ALL (gone))
  END;
END
$$;

CREATE FUNCTION frozen_schema.was_lost(job bigint) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  RETURN EXISTS (SELECT FROM live own WHERE own.id = job AND own.losses > 0);
END
$$;

CREATE FUNCTION frozen_schema.with_declared_names(kinds text[]) RETURNS text[]
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
BEGIN
  RETURN ARRAY(
    SELECT DISTINCT known.name COLLATE "C"
    FROM unnest(kinds) given (name),
      unnest(names_of(given.name) || given.name) known (name)
    ORDER BY 1);
END
$$;

CREATE FUNCTION frozen_schema.with_origin(origins text[], kind text, lane text) RETURNS text[]
    LANGUAGE plpgsql IMMUTABLE
    AS $$
BEGIN
  IF coalesce(lane, '') = ''
    OR EXISTS (
      SELECT FROM generate_subscripts(origins, 1) nth
      WHERE origins[nth][1] = kind AND origins[nth][2] = lane)
  THEN
    RETURN origins;
  END IF;
  RETURN origins || ARRAY[ARRAY[kind, lane]];
END
$$;

CREATE FUNCTION frozen_schema.would_waste_start(of_kind text, tried text[]) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  RETURN (current_setting('venturi.reader', true) = ANY (tried)) IS TRUE
    AND EXISTS (
      SELECT FROM limits_of(names_of(of_kind), of_lane => '') rule
      WHERE rule.kind_starts IS NOT NULL)
    AND EXISTS (
      SELECT FROM worker other
      WHERE of_kind = ANY (other.kinds) AND other.expires_at > now() AND other.name <> ALL (tried));
END
$$;

CREATE FUNCTION frozen_schema.xid_offset() RETURNS bigint
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  IF to_regclass('pg_catalog.pg_dist_local_group') IS NULL THEN
    RETURN 0;
  END IF;
  RETURN coalesce((SELECT own.groupid::bigint << 48 FROM pg_dist_local_group own), 0);
END
$$;

CREATE FUNCTION frozen_schema.xid_ranges(known frozen_schema.mark, index text, kind text DEFAULT ''::text, priority integer DEFAULT 0) RETURNS TABLE(first_xid bigint, last_xid bigint)
    LANGUAGE sql STABLE
    AS $$
  SELECT coalesce(lower(span.keys)::bigint, 0),
    coalesce(upper(span.keys)::bigint, 9223372036854775807)
  FROM (
    SELECT unnest(
      CASE
        WHEN kind = '' OR kind = ANY (known.kinds)
        THEN coalesce((known.older ->> (index || ' ' || priority::text || ' ' || kind))::nummultirange + recent, recent)
        ELSE '{(,)}'
      END)
    FROM (SELECT known.xids) own (recent)) span (keys)
  OFFSET 0
$$;

CREATE TABLE frozen_schema.chain_link (
    job_id bigint NOT NULL,
    first_id bigint NOT NULL,
    stored_at timestamp with time zone NOT NULL,
    check_at timestamp with time zone NOT NULL,
    has_open_family boolean DEFAULT false NOT NULL
);

CREATE TABLE frozen_schema.declaration (
    kind text NOT NULL COLLATE pg_catalog."C",
    worker text NOT NULL COLLATE pg_catalog."C",
    names text[] NOT NULL COLLATE pg_catalog."C",
    per_lane integer,
    in_all integer,
    lane_starts integer,
    lane_period double precision,
    lane_burst integer DEFAULT 1 NOT NULL,
    kind_starts integer,
    kind_period double precision,
    kind_burst integer DEFAULT 1 NOT NULL,
    ordered boolean DEFAULT false NOT NULL,
    stops boolean DEFAULT false NOT NULL,
    attempts integer,
    delays double precision[],
    least_delay double precision,
    jitter double precision,
    follow_up text,
    on_cancel boolean,
    in_a_row boolean DEFAULT false NOT NULL,
    replaces boolean,
    needs_key boolean,
    is_unique boolean,
    retains boolean,
    expires double precision
);

CREATE TABLE frozen_schema.finished (
    id bigint NOT NULL,
    created_at timestamp with time zone NOT NULL,
    visible_at timestamp with time zone NOT NULL,
    finished_at timestamp with time zone DEFAULT now() NOT NULL,
    run_count integer NOT NULL,
    failure_count integer NOT NULL,
    priority smallint NOT NULL,
    status smallint NOT NULL,
    outcome smallint NOT NULL,
    kind text NOT NULL COLLATE pg_catalog."C",
    claimed_by text COLLATE pg_catalog."C",
    dedup_key text COLLATE pg_catalog."C",
    payload json,
    carry json,
    note text,
    attachment json,
    trace text COLLATE pg_catalog."C",
    lane text COLLATE pg_catalog."C",
    parent bigint,
    unique_key text COLLATE pg_catalog."C",
    claimed_at timestamp with time zone,
    origins text[] COLLATE pg_catalog."C",
    is_cancelled_alone boolean,
    cancel_requested_at timestamp with time zone,
    follows bigint,
    failed_step text,
    CONSTRAINT finished_valid CHECK ((((priority >= 0) AND (priority <= 2)) AND ((status >= 3) AND (status <= 5)) AND ((failure_count >= 0) AND (failure_count <= run_count)) AND ((outcome = status) OR ((outcome = 9) AND (status > 3))) AND ((claimed_by IS NOT NULL) OR (outcome = 5))))
)
WITH (fillfactor='100', autovacuum_vacuum_insert_scale_factor='0.1');

CREATE TABLE frozen_schema.form_token (
    expires_at timestamp with time zone NOT NULL,
    token text NOT NULL COLLATE pg_catalog."C",
    progress text,
    holder bigint,
    held_until timestamp with time zone,
    is_stopping boolean DEFAULT false NOT NULL
);

CREATE TABLE frozen_schema.id_range (
    first bigint NOT NULL,
    drawn bigint NOT NULL,
    begun_at timestamp with time zone DEFAULT now() NOT NULL,
    source text COLLATE pg_catalog."C"
);

CREATE TABLE frozen_schema.live (
    id bigint NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    visible_at timestamp with time zone DEFAULT now() NOT NULL,
    claim_expires_at timestamp with time zone,
    cancel_requested_at timestamp with time zone,
    run_count integer DEFAULT 0 NOT NULL,
    failure_count integer DEFAULT 0 NOT NULL,
    priority smallint DEFAULT 1 NOT NULL,
    state smallint DEFAULT 0 NOT NULL,
    losses smallint DEFAULT 0 NOT NULL,
    kind text NOT NULL COLLATE pg_catalog."C",
    claimed_by text COLLATE pg_catalog."C",
    dedup_key text COLLATE pg_catalog."C",
    payload json,
    carry json,
    trace text DEFAULT frozen_schema.current_trace() COLLATE pg_catalog."C",
    claimed_at timestamp with time zone,
    start_by timestamp with time zone,
    lane text COLLATE pg_catalog."C",
    parent bigint,
    unique_key text COLLATE pg_catalog."C",
    deferred_run integer,
    batch_limit integer,
    origins text[] COLLATE pg_catalog."C",
    is_cancelled_alone boolean,
    keeps_place boolean,
    follows bigint,
    ahead_run integer,
    replaces_earlier boolean,
    has_no_lane boolean,
    unreadable_by text[] COLLATE pg_catalog."C",
    unreadable_since timestamp with time zone,
    unreadable_at timestamp with time zone,
    unreadable_until timestamp with time zone,
    CONSTRAINT live_valid CHECK ((((priority >= 0) AND (priority <= 2)) AND ((state >= '-1'::integer) AND (state <= 2)) AND ((octet_length(kind) >= 1) AND (octet_length(kind) <= 100)) AND ((failure_count >= 0) AND (failure_count <= run_count)) AND ((state >= 0) OR (COALESCE(lane, ''::text) > ''::text)) AND
CASE
    WHEN (state = 2) THEN ((run_count > 0) AND (claimed_by IS NOT NULL) AND (claim_expires_at IS NOT NULL))
    ELSE ((COALESCE(claim_expires_at, cancel_requested_at) IS NULL) AND (claimed_by IS NULL))
END))
)
WITH (autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='5000', autovacuum_vacuum_insert_scale_factor='0', autovacuum_vacuum_insert_threshold='100000', autovacuum_analyze_scale_factor='0', autovacuum_analyze_threshold='50000', autovacuum_vacuum_cost_delay='0', vacuum_index_cleanup='on', vacuum_truncate=off, fillfactor='45', toast.autovacuum_vacuum_scale_factor='0', toast.autovacuum_vacuum_threshold='5000', toast.vacuum_truncate=off);

ALTER TABLE frozen_schema.live ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME frozen_schema.job_id
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE frozen_schema.journal (
    id bigint NOT NULL,
    job_id bigint NOT NULL,
    run_no integer NOT NULL,
    event smallint NOT NULL,
    at timestamp with time zone DEFAULT now() NOT NULL,
    claimed_by text COLLATE pg_catalog."C",
    note text,
    attachment json,
    waits jsonb,
    part_of text,
    claimed_at timestamp with time zone,
    copies_children boolean,
    failed_step text,
    CONSTRAINT journal_valid CHECK ((((event >= 3) AND (event <= 15)) AND (run_no >= 0) AND
CASE
    WHEN (event > 9) THEN (claimed_by IS NULL)
    ELSE ((claimed_by IS NOT NULL) OR (event = 5))
END))
)
WITH (fillfactor='100', autovacuum_vacuum_insert_scale_factor='0.1');

CREATE TABLE frozen_schema.once (
    kind text NOT NULL COLLATE pg_catalog."C",
    key text NOT NULL COLLATE pg_catalog."C",
    job_id bigint NOT NULL,
    expires_at timestamp with time zone NOT NULL,
    is_over boolean,
    lane text COLLATE pg_catalog."C",
    former_jobs bigint[]
);

CREATE TABLE frozen_schema.output (
    job_id bigint NOT NULL,
    last_no bigint NOT NULL,
    at timestamp with time zone DEFAULT now() NOT NULL,
    after_no bigint,
    bytes_so_far bigint,
    done bigint,
    total bigint,
    check_at timestamp with time zone,
    run_no integer NOT NULL,
    after_run integer,
    bytes integer,
    items json,
    steps json,
    kind text COLLATE pg_catalog."C",
    origins text[] COLLATE pg_catalog."C",
    with_children boolean DEFAULT false NOT NULL
)
WITH (fillfactor='90', vacuum_truncate='false');

CREATE TABLE frozen_schema.payload (
    job_id bigint NOT NULL,
    body json NOT NULL
)
WITH (fillfactor='100', autovacuum_vacuum_insert_scale_factor='0.1');

CREATE VIEW frozen_schema.jobs AS
 SELECT job.id,
    job.kind,
    job.priority,
        CASE job.state
            WHEN 2 THEN 'claimed'::text
            ELSE 'pending'::text
        END AS status,
    job.created_at,
    job.visible_at,
    job.claim_expires_at,
    job.cancel_requested_at,
    NULL::timestamp with time zone AS finished_at,
    job.claimed_by,
    job.run_count,
    job.failure_count,
    job.dedup_key,
    COALESCE(job.payload, ( SELECT large.body
           FROM frozen_schema.payload large
          WHERE (large.job_id = job.id))) AS payload,
    job.carry,
    NULL::text AS outcome,
        CASE
            WHEN (job.run_count > 0) THEN ( SELECT entry.note
               FROM frozen_schema.journal entry
              WHERE ((entry.job_id = job.id) AND (entry.claimed_by IS NOT NULL))
              ORDER BY entry.run_no DESC
             LIMIT 1)
            ELSE NULL::text
        END AS note,
    NULL::json AS attachment,
    job.trace,
        CASE job.state
            WHEN 2 THEN job.claimed_at
            ELSE NULL::timestamp with time zone
        END AS claimed_at,
    job.start_by,
    NULLIF(job.lane, ''::text) AS lane,
    COALESCE(
        CASE
            WHEN ((job.state = 1) AND (job.run_count > 0) AND (job.visible_at > statement_timestamp())) THEN ( SELECT NULLIF(NULLIF(((entry.waits -> 0) ->> 'for'::text), 'timeout'::text), 'attempt'::text) AS "nullif"
               FROM frozen_schema.journal entry
              WHERE ((entry.job_id = job.id) AND (entry.claimed_by IS NOT NULL))
              ORDER BY entry.run_no DESC
             LIMIT 1)
            ELSE NULL::text
        END, (frozen_schema.waits_for(job.id)).reason) AS waits_for,
        CASE
            WHEN ((job.state <> 1) OR (job.run_count = 0) OR (( SELECT ((entry.waits = '[]'::jsonb) OR (entry.waits @? '$[*]."seconds"'::jsonpath))
               FROM frozen_schema.journal entry
              WHERE ((entry.job_id = job.id) AND (entry.claimed_by IS NOT NULL))
              ORDER BY entry.run_no DESC
             LIMIT 1) IS NOT FALSE)) THEN (frozen_schema.waits_for(job.id)).until
            ELSE NULL::timestamp with time zone
        END AS waits_until,
        CASE
            WHEN ((job.state = 1) AND (job.run_count > 0) AND (job.visible_at > statement_timestamp())) THEN ( SELECT NULLIF(entry.waits, '[]'::jsonb) AS "nullif"
               FROM frozen_schema.journal entry
              WHERE ((entry.job_id = job.id) AND (entry.claimed_by IS NOT NULL))
              ORDER BY entry.run_no DESC
             LIMIT 1)
            ELSE NULL::jsonb
        END AS waits,
    job.parent,
        CASE
            WHEN (job.run_count > 0) THEN ( SELECT (COALESCE(sum(((entry.attachment ->> 2))::bigint), (0)::numeric))::bigint AS "coalesce"
               FROM frozen_schema.journal entry
              WHERE ((entry.job_id = job.id) AND (entry.event = 15)))
            ELSE (0)::bigint
        END AS children,
    ( SELECT own.key
           FROM frozen_schema.once own,
            generate_series(1, ( SELECT 1)) in_order(in_order)
          WHERE ((own.job_id >= job.id) AND (own.job_id <= job.id))
          ORDER BY own.job_id
         LIMIT 1) AS once_key,
    ( SELECT
                CASE
                    WHEN (((head.done IS NULL) OR head.with_children) AND (job.run_count > 0) AND (EXISTS ( SELECT
                       FROM frozen_schema.journal entry
                      WHERE ((entry.job_id = job.id) AND (entry.event = 15))
                     OFFSET 0))) THEN frozen_schema.done_with_children(job.id, head.done, head.total)
                    ELSE head.done
                END AS done
           FROM (( SELECT) one
             LEFT JOIN LATERAL ( SELECT own.done,
                    own.total,
                    own.with_children
                   FROM frozen_schema.output own,
                    generate_series(1, ( SELECT 1)) in_order(in_order)
                  WHERE ((own.job_id = job.id) AND (own.run_no = 0))
                  ORDER BY own.last_no
                 LIMIT 1) head ON (true))) AS progress_done,
    ( SELECT
                CASE
                    WHEN (((head.done IS NULL) OR head.with_children) AND (job.run_count > 0) AND (EXISTS ( SELECT
                       FROM frozen_schema.journal entry
                      WHERE ((entry.job_id = job.id) AND (entry.event = 15))
                     OFFSET 0))) THEN frozen_schema.total_with_children(job.id, head.done, head.total)
                    ELSE head.total
                END AS total
           FROM (( SELECT) one
             LEFT JOIN LATERAL ( SELECT own.done,
                    own.total,
                    own.with_children
                   FROM frozen_schema.output own,
                    generate_series(1, ( SELECT 1)) in_order(in_order)
                  WHERE ((own.job_id = job.id) AND (own.run_no = 0))
                  ORDER BY own.last_no
                 LIMIT 1) head ON (true))) AS progress_total,
    job.visible_at AS due_at
   FROM frozen_schema.live job
UNION ALL
 SELECT job.id,
    job.kind,
    job.priority,
        CASE job.status
            WHEN 3 THEN 'completed'::text
            WHEN 4 THEN 'dead'::text
            ELSE 'cancelled'::text
        END AS status,
    job.created_at,
    job.visible_at,
    NULL::timestamp with time zone AS claim_expires_at,
    job.cancel_requested_at,
    job.finished_at,
    job.claimed_by,
    job.run_count,
    job.failure_count,
    job.dedup_key,
    COALESCE(job.payload, ( SELECT large.body
           FROM frozen_schema.payload large
          WHERE (large.job_id = job.id))) AS payload,
    job.carry,
        CASE job.outcome
            WHEN 3 THEN 'completed'::text
            WHEN 4 THEN 'dead'::text
            WHEN 5 THEN 'cancelled'::text
            ELSE 'stale-recovered'::text
        END AS outcome,
    job.note,
    job.attachment,
    job.trace,
    NULL::timestamp with time zone AS claimed_at,
    NULL::timestamp with time zone AS start_by,
    NULLIF(job.lane, ''::text) AS lane,
    NULL::text AS waits_for,
    NULL::timestamp with time zone AS waits_until,
    NULL::jsonb AS waits,
    job.parent,
    ( SELECT (COALESCE(sum(((entry.attachment ->> 2))::bigint), (0)::numeric))::bigint AS "coalesce"
           FROM frozen_schema.journal entry
          WHERE ((entry.job_id = job.id) AND (entry.event = 15))) AS children,
    ( SELECT own.key
           FROM frozen_schema.once own,
            generate_series(1, ( SELECT 1)) in_order(in_order)
          WHERE ((own.job_id >= job.id) AND (own.job_id <= job.id))
          ORDER BY own.job_id
         LIMIT 1) AS once_key,
    ( SELECT
                CASE
                    WHEN (((head.done IS NULL) OR head.with_children) AND (EXISTS ( SELECT
                       FROM frozen_schema.journal entry
                      WHERE ((entry.job_id = job.id) AND (entry.event = 15))
                     OFFSET 0))) THEN frozen_schema.done_with_children(job.id, head.done, head.total)
                    ELSE head.done
                END AS done
           FROM (( SELECT) one
             LEFT JOIN LATERAL ( SELECT own.done,
                    own.total,
                    own.with_children
                   FROM frozen_schema.output own,
                    generate_series(1, ( SELECT 1)) in_order(in_order)
                  WHERE ((own.job_id = job.id) AND (own.run_no = 0))
                  ORDER BY own.last_no
                 LIMIT 1) head ON (true))) AS progress_done,
    ( SELECT
                CASE
                    WHEN (((head.done IS NULL) OR head.with_children) AND (EXISTS ( SELECT
                       FROM frozen_schema.journal entry
                      WHERE ((entry.job_id = job.id) AND (entry.event = 15))
                     OFFSET 0))) THEN frozen_schema.total_with_children(job.id, head.done, head.total)
                    ELSE head.total
                END AS total
           FROM (( SELECT) one
             LEFT JOIN LATERAL ( SELECT own.done,
                    own.total,
                    own.with_children
                   FROM frozen_schema.output own,
                    generate_series(1, ( SELECT 1)) in_order(in_order)
                  WHERE ((own.job_id = job.id) AND (own.run_no = 0))
                  ORDER BY own.last_no
                 LIMIT 1) head ON (true))) AS progress_total,
    job.visible_at AS due_at
   FROM frozen_schema.finished job;

CREATE VIEW frozen_schema.journal_entries AS
 SELECT entry.job_id,
    entry.run_no,
    ('{completed,dead,cancelled,retried,paused,released,stale-recovered,merged,requeued,cancel-requested,step,signal,children}'::text[])[(entry.event - 2)] AS event,
    entry.at,
    entry.claimed_by,
    entry.note,
    entry.attachment,
    entry.id
   FROM frozen_schema.journal entry
UNION ALL
 SELECT job.id AS job_id,
    job.run_count AS run_no,
        CASE job.outcome
            WHEN 3 THEN 'completed'::text
            WHEN 4 THEN 'dead'::text
            WHEN 5 THEN 'cancelled'::text
            ELSE 'stale-recovered'::text
        END AS event,
    job.finished_at AS at,
    job.claimed_by,
    job.note,
    job.attachment,
    NULL::bigint AS id
   FROM frozen_schema.finished job;

ALTER TABLE frozen_schema.journal ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME frozen_schema.journal_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE frozen_schema.kept_signal_id (
    expires_at timestamp with time zone NOT NULL,
    binds_next_job boolean NOT NULL,
    kind text NOT NULL COLLATE pg_catalog."C",
    digest bytea NOT NULL
);

CREATE TABLE frozen_schema.kind_state (
    kind text NOT NULL COLLATE pg_catalog."C",
    paused_at timestamp with time zone,
    needs integer DEFAULT 0 NOT NULL,
    names text[] COLLATE pg_catalog."C",
    unmarked boolean,
    cools_until timestamp with time zone,
    is_parting boolean DEFAULT false NOT NULL,
    declared_by text COLLATE pg_catalog."C",
    swept_until timestamp with time zone[]
);

CREATE TABLE frozen_schema.lane (
    kind text NOT NULL COLLATE pg_catalog."C",
    lane text NOT NULL COLLATE pg_catalog."C",
    next_start timestamp with time zone,
    released_at timestamp with time zone,
    cools_until timestamp with time zone
)
WITH (fillfactor='50', autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='1000');

CREATE TABLE frozen_schema.lane_change (
    xid bigint NOT NULL,
    at timestamp with time zone NOT NULL,
    since timestamp with time zone,
    priority smallint NOT NULL,
    sweeps boolean NOT NULL,
    kind text NOT NULL COLLATE pg_catalog."C",
    lane text NOT NULL COLLATE pg_catalog."C"
)
WITH (autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='5000', autovacuum_vacuum_cost_delay='0', vacuum_index_cleanup='on', vacuum_truncate=off);

CREATE TABLE frozen_schema.late_dedup (
    xid bigint NOT NULL,
    job_id bigint NOT NULL,
    created_at timestamp with time zone NOT NULL,
    check_at timestamp with time zone NOT NULL,
    digest bytea NOT NULL
)
WITH (vacuum_truncate=off);

CREATE TABLE frozen_schema.late_key (
    xid bigint NOT NULL,
    part text NOT NULL COLLATE pg_catalog."C",
    keys numrange NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='5000', autovacuum_vacuum_cost_delay='0', vacuum_index_cleanup='on', vacuum_truncate=off);

CREATE TABLE frozen_schema.migration (
    version integer NOT NULL,
    name text NOT NULL,
    applied_at timestamp with time zone DEFAULT now() NOT NULL,
    compatible_from integer NOT NULL,
    CONSTRAINT migration_valid CHECK (((version > 0) AND ((compatible_from >= 1) AND (compatible_from <= version))))
);

CREATE TABLE frozen_schema.outbox (
    xid bigint NOT NULL,
    nth integer NOT NULL,
    job bigint,
    news text NOT NULL
)
WITH (vacuum_truncate='false');

CREATE VIEW frozen_schema.output_items AS
 SELECT chunk.job_id,
    chunk.run_no,
    (
        CASE chunk.after_run
            WHEN chunk.run_no THEN chunk.after_no
            ELSE (0)::bigint
        END + item.nth) AS item_no,
    chunk.at,
    item.step,
    item.value
   FROM frozen_schema.output chunk,
    LATERAL ROWS FROM(json_array_elements(chunk.items), json_array_elements_text(chunk.steps)) WITH ORDINALITY item(value, step, nth);

CREATE TABLE frozen_schema.policy (
    kind text NOT NULL COLLATE pg_catalog."C",
    attempts integer,
    delays double precision[] NOT NULL,
    least_delay double precision NOT NULL,
    jitter double precision NOT NULL,
    follow_up text,
    on_cancel boolean NOT NULL,
    is_in_doubt boolean DEFAULT false NOT NULL,
    in_a_row boolean DEFAULT false NOT NULL,
    replaces boolean,
    needs_key boolean,
    is_unique boolean,
    expires double precision
);

CREATE TABLE frozen_schema.rate_state (
    version bigint NOT NULL,
    updates bigint DEFAULT 0 NOT NULL,
    expires_at timestamp with time zone NOT NULL,
    debt double precision,
    memory double precision,
    kind text NOT NULL COLLATE pg_catalog."C",
    lane text NOT NULL COLLATE pg_catalog."C",
    times timestamp with time zone[],
    starts integer[]
)
WITH (fillfactor='50', autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='1000', vacuum_truncate='false');

CREATE TABLE frozen_schema.relay (
    open_until timestamp with time zone NOT NULL,
    next_xid bigint NOT NULL,
    is_over boolean NOT NULL,
    open_xids bigint[] NOT NULL,
    commits integer DEFAULT 0 NOT NULL
)
WITH (vacuum_truncate='false');

CREATE TABLE frozen_schema.requeue_marker (
    job_id bigint NOT NULL,
    task_at timestamp with time zone NOT NULL,
    kind text NOT NULL COLLATE pg_catalog."C",
    dedup_key text NOT NULL COLLATE pg_catalog."C",
    lane text COLLATE pg_catalog."C"
);

CREATE TABLE frozen_schema.run_list (
    version bigint NOT NULL,
    first_version bigint NOT NULL,
    kind text NOT NULL COLLATE pg_catalog."C",
    job_ids bigint[],
    job_tids tid[]
)
WITH (vacuum_truncate='false');

CREATE TABLE frozen_schema.schedule (
    name text NOT NULL COLLATE pg_catalog."C",
    kind text NOT NULL COLLATE pg_catalog."C",
    payload json DEFAULT 'null'::json NOT NULL,
    priority smallint DEFAULT 1 NOT NULL,
    dedup_key text COLLATE pg_catalog."C",
    trace text COLLATE pg_catalog."C",
    start_within double precision,
    times text NOT NULL,
    zone text DEFAULT 'UTC'::text NOT NULL,
    missed text DEFAULT 'once'::text NOT NULL,
    overlap boolean DEFAULT true NOT NULL,
    paused_at timestamp with time zone,
    counts_from timestamp with time zone DEFAULT now() NOT NULL,
    next_at timestamp with time zone,
    last_at timestamp with time zone,
    last_job bigint,
    problem text,
    revision integer,
    declared text,
    declared_at timestamp with time zone,
    lane text COLLATE pg_catalog."C",
    earlier_jobs bigint[],
    confirmed_at timestamp with time zone,
    declarer_kinds text[] COLLATE pg_catalog."C",
    replaced text,
    is_made_by_hand boolean DEFAULT false NOT NULL,
    retired_at timestamp with time zone,
    is_passed_over boolean DEFAULT false NOT NULL,
    former_times text,
    former_from timestamp with time zone,
    gap_from timestamp with time zone,
    skips_since timestamp with time zone,
    CONSTRAINT schedule_valid CHECK ((((octet_length(name) >= 1) AND (octet_length(name) <= 100)) AND ((octet_length(kind) >= 1) AND (octet_length(kind) <= 100)) AND ((priority >= 0) AND (priority <= 2)) AND COALESCE(((octet_length(dedup_key) >= 1) AND (octet_length(dedup_key) <= 200)), true) AND COALESCE((start_within >= (0)::double precision), true)))
);

CREATE TABLE frozen_schema.throughput (
    minute timestamp with time zone NOT NULL,
    kind text NOT NULL COLLATE pg_catalog."C",
    completed bigint NOT NULL,
    retried bigint NOT NULL,
    dead bigint NOT NULL,
    run_times integer[],
    waits integer[],
    half_hour_run_times integer[],
    half_hour_waits integer[],
    worker_starts timestamp with time zone[]
)
WITH (fillfactor='50', autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='1000');

CREATE TABLE frozen_schema.turn (
    due timestamp with time zone,
    since timestamp with time zone,
    running_since timestamp with time zone NOT NULL,
    checked_at timestamp with time zone NOT NULL,
    priority smallint NOT NULL,
    misses smallint NOT NULL,
    kind text NOT NULL COLLATE pg_catalog."C",
    lane text NOT NULL COLLATE pg_catalog."C",
    next_by timestamp with time zone,
    rules_hash bigint,
    job_ids bigint[],
    job_ages timestamp with time zone[],
    passed_at timestamp with time zone,
    kept_at timestamp with time zone
)
WITH (autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='5000', autovacuum_vacuum_cost_delay='0', vacuum_index_cleanup='on', vacuum_truncate=off);

CREATE TABLE frozen_schema.unread_report (
    job_id bigint NOT NULL,
    signals bigint NOT NULL,
    run_no integer NOT NULL,
    kind text NOT NULL COLLATE pg_catalog."C"
);

CREATE TABLE frozen_schema.wake (
    job_id bigint NOT NULL,
    xid bigint NOT NULL,
    at timestamp with time zone NOT NULL,
    cancels boolean NOT NULL,
    cancelled_by text
)
WITH (autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='5000', autovacuum_vacuum_cost_delay='0', vacuum_index_cleanup='on', vacuum_truncate=off);

CREATE TABLE frozen_schema.wanted_job (
    job_id bigint NOT NULL,
    xid bigint NOT NULL,
    run_no integer NOT NULL
);

CREATE TABLE frozen_schema.wanted_lock (
    until timestamp with time zone NOT NULL,
    lock_id bigint NOT NULL,
    since timestamp with time zone NOT NULL,
    since_xid bigint NOT NULL
);

INSERT INTO frozen_schema.chain_link VALUES (24, 24, '2027-01-10 03:39:27.721125+00', '2027-01-11 03:39:27.721125+00', false);
INSERT INTO frozen_schema.chain_link VALUES (25, 24, '2027-01-10 03:39:27.721125+00', '2027-01-11 03:39:28.567557+00', false);
INSERT INTO frozen_schema.chain_link VALUES (26, 24, '2027-01-10 03:39:28.567557+00', '2027-01-11 03:39:29.521055+00', false);
INSERT INTO frozen_schema.chain_link VALUES (27, 24, '2027-01-10 03:39:29.521055+00', '2027-01-11 03:39:29.521055+00', false);

INSERT INTO frozen_schema.declaration VALUES ('chore', 'vm:20075:1e209e74', '{chore}', NULL, NULL, NULL, NULL, 1, NULL, NULL, 1, false, false, 20, '{0,0,3600}', 3600, 0, NULL, false, false, false, false, false, false, NULL);
INSERT INTO frozen_schema.declaration VALUES ('import', 'vm:20075:c140e940', '{import}', NULL, NULL, NULL, NULL, 1, NULL, NULL, 1, false, false, 20, '{0,0,0.5,1,2,3.5,6,10,16.5,27,44,71.5,116,120}', 0.5, 0.5, NULL, false, false, true, false, false, false, NULL);

INSERT INTO frozen_schema.finished VALUES (5, '2027-01-10 03:39:24.18533+00', '2027-01-10 03:39:24.18533+00', '2027-01-10 03:39:24.189135+00', 0, 0, 1, 5, 5, 'chore', NULL, NULL, '{"name":"cancelled","ballast":""}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (1, '2027-01-10 03:39:24.178995+00', '2027-01-10 03:39:24.178995+00', '2027-01-10 03:39:24.441282+00', 1, 0, 1, 3, 3, 'chore', 'vm:20075:3fd751e0', NULL, NULL, NULL, 'done', '"completed"', NULL, NULL, NULL, NULL, '2027-01-10 03:39:24.412917+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (2, '2027-01-10 03:39:24.179281+00', '2027-01-10 03:39:24.179281+00', '2027-01-10 03:39:24.441282+00', 1, 1, 1, 4, 4, 'chore', 'vm:20075:3fd751e0', NULL, '{"name":"dead","ballast":""}', NULL, 'never', '"dead"', NULL, NULL, NULL, NULL, '2027-01-10 03:39:24.41331+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (10, '2027-01-10 03:39:24.762853+00', '2027-01-10 03:39:24.762853+00', '2027-01-10 03:39:25.21483+00', 1, 0, 1, 3, 3, 'booking', 'vm:20075:3e93c93b', NULL, '{"account":1,"number":0}', NULL, NULL, NULL, NULL, '1', NULL, NULL, '2027-01-10 03:39:25.190467+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (14, '2027-01-10 03:39:25.163507+00', '2027-01-10 03:39:25.163507+00', '2027-01-10 03:39:25.21483+00', 1, 0, 1, 3, 3, 'chore', 'vm:20075:3e93c93b', NULL, '{"name":"completed","ballast":"x"}', NULL, 'done', '"completed"', NULL, '', 8, NULL, '2027-01-10 03:39:25.199559+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (18, '2027-01-10 03:39:25.499316+00', '2027-01-10 03:39:25.499316+00', '2027-01-10 03:39:25.741598+00', 1, 0, 1, 3, 3, 'chore', 'vm:20075:d0941982', NULL, '{"name":"once","ballast":""}', NULL, 'done', '"once"', NULL, NULL, NULL, NULL, '2027-01-10 03:39:25.713723+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (19, '2027-01-10 03:39:25.505183+00', '2027-01-10 03:39:25.505183+00', '2027-01-10 03:39:25.741598+00', 1, 1, 1, 4, 4, 'refund', 'vm:20075:d0941982', NULL, 'null', 'null', 'declined', NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:25.714044+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (21, '2027-01-10 03:39:26.153217+00', '2027-01-10 03:39:26.153217+00', '2027-01-10 03:39:26.498451+00', 1, 0, 1, 3, 3, 'poll', 'vm:20075:975c969c', NULL, 'null', NULL, NULL, NULL, NULL, 'feed', NULL, NULL, '2027-01-10 03:39:26.405177+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (25, '2027-01-10 03:39:27.709339+00', '2027-01-10 03:39:28.056457+00', '2027-01-10 03:39:28.545688+00', 2, 0, 1, 3, 3, 'subscription', 'vm:20075:e9b82cfa', NULL, '{"customer":7,"month":2}', NULL, 'continued as job 26', NULL, NULL, '7', NULL, 'plan', '2027-01-10 03:39:28.406074+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (26, '2027-01-10 03:39:28.53672+00', '2027-01-10 03:39:29.073535+00', '2027-01-10 03:39:29.506017+00', 2, 0, 1, 3, 3, 'subscription', 'vm:20075:a7581b79', NULL, '{"customer":7,"month":3}', NULL, 'continued as job 27', NULL, NULL, '7', NULL, 'plan', '2027-01-10 03:39:29.363946+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (29, '2027-01-10 03:39:30.296106+00', '2027-01-10 03:39:30.296106+00', '2027-01-10 03:39:30.484631+00', 1, 1, 1, 4, 4, 'refresh', 'vm:20075:968c204a', 'equal:3cfa1252a5b35daf11ae8d0574c58c2e', '{"name":"cancelled when dead"}', NULL, 'never', NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:30.464879+00', NULL, NULL, '2027-01-10 03:39:30.671414+00', NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (33, '2027-01-10 03:39:31.223834+00', '2027-01-10 03:39:31.223834+00', '2027-01-10 03:39:31.529285+00', 1, 1, 1, 4, 4, 'entry', 'vm:20075:d33cf591', NULL, '0', NULL, 'no such account', NULL, NULL, 'ledger', NULL, NULL, '2027-01-10 03:39:31.498004+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (36, '2027-01-10 03:39:31.236396+00', '2027-01-10 03:39:31.236396+00', '2027-01-10 03:39:31.529285+00', 1, 0, 1, 3, 3, 'text', 'vm:20075:d33cf591', NULL, '0', NULL, NULL, NULL, NULL, 'phone', NULL, NULL, '2027-01-10 03:39:31.498004+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (39, '2027-01-10 03:39:31.263053+00', '2027-01-10 03:39:31.263053+00', '2027-01-10 03:39:31.55342+00', 1, 1, 1, 4, 4, 'code', 'vm:20075:d33cf591', NULL, '{"name":"expired"}', NULL, 'no signal', NULL, NULL, '', NULL, NULL, '2027-01-10 03:39:31.54024+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (38, '2027-01-10 03:39:31.244164+00', '2027-01-10 03:39:31.605197+00', '2027-01-10 03:39:31.604863+00', 1, 1, 1, 5, 5, 'price', NULL, 'shoe', '100', 'null', 'replaced by job 40', NULL, NULL, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (49, '2027-01-10 03:39:32.130482+00', '2027-01-10 03:39:32.130482+00', '2027-01-10 03:39:32.257996+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '0', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.244829+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (50, '2027-01-10 03:39:32.130745+00', '2027-01-10 03:39:32.130745+00', '2027-01-10 03:39:32.26771+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '1', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.260889+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (51, '2027-01-10 03:39:32.130758+00', '2027-01-10 03:39:32.130758+00', '2027-01-10 03:39:32.271446+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '2', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.268397+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (52, '2027-01-10 03:39:32.130765+00', '2027-01-10 03:39:32.130765+00', '2027-01-10 03:39:32.314297+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '3', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.27253+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (53, '2027-01-10 03:39:32.13077+00', '2027-01-10 03:39:32.13077+00', '2027-01-10 03:39:32.321121+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '4', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.307482+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (54, '2027-01-10 03:39:32.130775+00', '2027-01-10 03:39:32.130775+00', '2027-01-10 03:39:32.333193+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '5', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.317175+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (55, '2027-01-10 03:39:32.13078+00', '2027-01-10 03:39:32.13078+00', '2027-01-10 03:39:32.337684+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '6', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.322315+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (56, '2027-01-10 03:39:32.130785+00', '2027-01-10 03:39:32.130785+00', '2027-01-10 03:39:32.344594+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '7', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.339212+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (57, '2027-01-10 03:39:32.130791+00', '2027-01-10 03:39:32.130791+00', '2027-01-10 03:39:32.353013+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '8', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.349946+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (58, '2027-01-10 03:39:32.130796+00', '2027-01-10 03:39:32.130796+00', '2027-01-10 03:39:32.367357+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '9', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.350649+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (59, '2027-01-10 03:39:32.1308+00', '2027-01-10 03:39:32.1308+00', '2027-01-10 03:39:32.367357+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '10', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.346828+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (60, '2027-01-10 03:39:32.130805+00', '2027-01-10 03:39:32.130805+00', '2027-01-10 03:39:32.378159+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '11', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.354285+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (61, '2027-01-10 03:39:32.13081+00', '2027-01-10 03:39:32.13081+00', '2027-01-10 03:39:32.390275+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '12', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.368673+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (62, '2027-01-10 03:39:32.130814+00', '2027-01-10 03:39:32.130814+00', '2027-01-10 03:39:32.390275+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '13', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.369878+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (63, '2027-01-10 03:39:32.130818+00', '2027-01-10 03:39:32.130818+00', '2027-01-10 03:39:32.390275+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '14', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.370141+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (64, '2027-01-10 03:39:32.130823+00', '2027-01-10 03:39:32.130823+00', '2027-01-10 03:39:32.395484+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '15', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.379309+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (65, '2027-01-10 03:39:32.130827+00', '2027-01-10 03:39:32.130827+00', '2027-01-10 03:39:32.403172+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '16', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.396824+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (66, '2027-01-10 03:39:32.130832+00', '2027-01-10 03:39:32.130832+00', '2027-01-10 03:39:32.411404+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '17', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.405639+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (67, '2027-01-10 03:39:32.130837+00', '2027-01-10 03:39:32.130837+00', '2027-01-10 03:39:32.417322+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '18', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.40749+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (68, '2027-01-10 03:39:32.130842+00', '2027-01-10 03:39:32.130842+00', '2027-01-10 03:39:32.417322+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '19', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.414876+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (69, '2027-01-10 03:39:32.130846+00', '2027-01-10 03:39:32.130846+00', '2027-01-10 03:39:32.436909+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '20', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.415305+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (70, '2027-01-10 03:39:32.130851+00', '2027-01-10 03:39:32.130851+00', '2027-01-10 03:39:32.436909+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '21', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.418819+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (71, '2027-01-10 03:39:32.130855+00', '2027-01-10 03:39:32.130855+00', '2027-01-10 03:39:32.436909+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '22', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.418549+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (72, '2027-01-10 03:39:32.13086+00', '2027-01-10 03:39:32.13086+00', '2027-01-10 03:39:32.451731+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '23', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.418635+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (73, '2027-01-10 03:39:32.130864+00', '2027-01-10 03:39:32.130864+00', '2027-01-10 03:39:32.451731+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '24', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.423266+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (74, '2027-01-10 03:39:32.130869+00', '2027-01-10 03:39:32.130869+00', '2027-01-10 03:39:32.451731+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '25', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.42366+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (75, '2027-01-10 03:39:32.130873+00', '2027-01-10 03:39:32.130873+00', '2027-01-10 03:39:32.49182+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '26', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.438311+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (76, '2027-01-10 03:39:32.130878+00', '2027-01-10 03:39:32.130878+00', '2027-01-10 03:39:32.506732+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '27', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.483148+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (78, '2027-01-10 03:39:32.130886+00', '2027-01-10 03:39:32.130886+00', '2027-01-10 03:39:32.506732+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '29', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.459488+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (77, '2027-01-10 03:39:32.130882+00', '2027-01-10 03:39:32.130882+00', '2027-01-10 03:39:32.537727+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '28', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.507473+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (79, '2027-01-10 03:39:32.130891+00', '2027-01-10 03:39:32.130891+00', '2027-01-10 03:39:32.537727+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '30', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.512426+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (80, '2027-01-10 03:39:32.130895+00', '2027-01-10 03:39:32.130895+00', '2027-01-10 03:39:32.537727+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '31', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.512791+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (81, '2027-01-10 03:39:32.1309+00', '2027-01-10 03:39:32.1309+00', '2027-01-10 03:39:32.537727+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '32', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.507968+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (82, '2027-01-10 03:39:32.130904+00', '2027-01-10 03:39:32.130904+00', '2027-01-10 03:39:32.544413+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '33', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.529313+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (83, '2027-01-10 03:39:32.130909+00', '2027-01-10 03:39:32.130909+00', '2027-01-10 03:39:32.544413+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '34', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.539668+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (84, '2027-01-10 03:39:32.130913+00', '2027-01-10 03:39:32.130913+00', '2027-01-10 03:39:32.558777+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '35', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.540394+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (85, '2027-01-10 03:39:32.130917+00', '2027-01-10 03:39:32.130917+00', '2027-01-10 03:39:32.558777+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '36', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.542342+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (86, '2027-01-10 03:39:32.130921+00', '2027-01-10 03:39:32.130921+00', '2027-01-10 03:39:32.558777+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '37', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.542954+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (87, '2027-01-10 03:39:32.130926+00', '2027-01-10 03:39:32.130926+00', '2027-01-10 03:39:32.558777+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '38', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.546766+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (88, '2027-01-10 03:39:32.13093+00', '2027-01-10 03:39:32.13093+00', '2027-01-10 03:39:32.565043+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '39', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.545432+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (89, '2027-01-10 03:39:32.131001+00', '2027-01-10 03:39:32.131001+00', '2027-01-10 03:39:32.565043+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '40', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.550099+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (90, '2027-01-10 03:39:32.131009+00', '2027-01-10 03:39:32.131009+00', '2027-01-10 03:39:32.565043+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '41', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.550625+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (91, '2027-01-10 03:39:32.131016+00', '2027-01-10 03:39:32.131016+00', '2027-01-10 03:39:32.571066+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '42', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.559718+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (92, '2027-01-10 03:39:32.131022+00', '2027-01-10 03:39:32.131022+00', '2027-01-10 03:39:32.571066+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '43', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.562237+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (93, '2027-01-10 03:39:32.131029+00', '2027-01-10 03:39:32.131029+00', '2027-01-10 03:39:32.571066+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '44', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.563639+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (94, '2027-01-10 03:39:32.131036+00', '2027-01-10 03:39:32.131036+00', '2027-01-10 03:39:32.571066+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '45', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.5641+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (95, '2027-01-10 03:39:32.131042+00', '2027-01-10 03:39:32.131042+00', '2027-01-10 03:39:32.574705+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '46', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.564864+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (96, '2027-01-10 03:39:32.131048+00', '2027-01-10 03:39:32.131048+00', '2027-01-10 03:39:32.574705+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '47', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.567373+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (97, '2027-01-10 03:39:32.131055+00', '2027-01-10 03:39:32.131055+00', '2027-01-10 03:39:32.574705+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '48', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.567667+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (98, '2027-01-10 03:39:32.131061+00', '2027-01-10 03:39:32.131061+00', '2027-01-10 03:39:32.574705+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '49', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.567778+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (99, '2027-01-10 03:39:32.131069+00', '2027-01-10 03:39:32.131069+00', '2027-01-10 03:39:32.574705+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '50', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.567875+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (100, '2027-01-10 03:39:32.131076+00', '2027-01-10 03:39:32.131076+00', '2027-01-10 03:39:32.578503+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '51', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.572271+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (101, '2027-01-10 03:39:32.131089+00', '2027-01-10 03:39:32.131089+00', '2027-01-10 03:39:32.578503+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '52', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.573705+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (102, '2027-01-10 03:39:32.131101+00', '2027-01-10 03:39:32.131101+00', '2027-01-10 03:39:32.578503+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '53', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.573893+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (103, '2027-01-10 03:39:32.131107+00', '2027-01-10 03:39:32.131107+00', '2027-01-10 03:39:32.578503+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '54', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.57516+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (104, '2027-01-10 03:39:32.131112+00', '2027-01-10 03:39:32.131112+00', '2027-01-10 03:39:32.578503+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '55', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.57534+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (105, '2027-01-10 03:39:32.131116+00', '2027-01-10 03:39:32.131116+00', '2027-01-10 03:39:32.585767+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '56', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.575371+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (106, '2027-01-10 03:39:32.131121+00', '2027-01-10 03:39:32.131121+00', '2027-01-10 03:39:32.585767+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '57', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.577139+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (107, '2027-01-10 03:39:32.131126+00', '2027-01-10 03:39:32.131126+00', '2027-01-10 03:39:32.585767+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '58', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.578595+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (108, '2027-01-10 03:39:32.131131+00', '2027-01-10 03:39:32.131131+00', '2027-01-10 03:39:32.585767+00', 1, 0, 1, 3, 3, 'import', 'vm:20075:c140e940', NULL, '59', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-10 03:39:32.578748+00', NULL, NULL, NULL, NULL, NULL);

INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (1, 3, 1, 6, '2027-01-10 03:39:24.474493+00', 'vm:20075:3fd751e0', 'not yet', '"retried"', NULL, NULL, '2027-01-10 03:39:24.449842+00', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (2, 4, 1, 7, '2027-01-10 03:39:24.474493+00', 'vm:20075:3fd751e0', NULL, '"paused"', '[]', NULL, '2027-01-10 03:39:24.450024+00', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (3, 3, 2, 6, '2027-01-10 03:39:24.496407+00', 'vm:20075:3fd751e0', 'not yet', '"retried"', NULL, NULL, '2027-01-10 03:39:24.483987+00', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (4, 3, 3, 6, '2027-01-10 03:39:24.540481+00', 'vm:20075:3fd751e0', 'not yet', '"retried"', NULL, NULL, '2027-01-10 03:39:24.510831+00', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (5, 6, 1, 13, '2027-01-10 03:39:25.06326+00', NULL, 'charge', 'true', NULL, NULL, '2027-01-10 03:39:25.059087+00', false, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (6, 7, 1, 13, '2027-01-10 03:39:25.06326+00', NULL, 'charge', 'true', NULL, NULL, '2027-01-10 03:39:25.059087+00', false, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (7, 6, 1, 7, '2027-01-10 03:39:25.106178+00', 'vm:20075:3e93c93b', 'sleeps: delivery', NULL, '[{"for": "sleep", "name": "delivery", "seconds": 3600.0}]', NULL, '2027-01-10 03:39:25.017373+00', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (8, 7, 1, 7, '2027-01-10 03:39:25.128335+00', 'vm:20075:3e93c93b', 'waits for signal: approval', NULL, '[{"for": "signal", "name": "approval", "seconds": 3600000.0}]', NULL, '2027-01-10 03:39:25.017373+00', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (9, 9, 1, 13, '2027-01-10 03:39:25.142014+00', NULL, 'charge', 'true', NULL, NULL, '2027-01-10 03:39:25.137399+00', false, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (10, 8, 1, 13, '2027-01-10 03:39:25.146219+00', NULL, 'charge', 'true', NULL, NULL, '2027-01-10 03:39:25.141398+00', false, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (11, 8, 1, 15, '2027-01-10 03:39:25.163507+00', NULL, 'parts', '[14, 15, 2]', NULL, NULL, '2027-01-10 03:39:25.147133+00', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (12, 8, 1, 13, '2027-01-10 03:39:25.163507+00', NULL, 'parts (tasks, run 1)', '{"tasks":{"kind":"chore","fields":{"0":15475908683036770246,"11770451180809068250":12489411362760287372,"16881816086873173497":9460765400758981891},"tasks":[13215768815304096848,1655268729072586361]}}', NULL, 'parts', NULL, true, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (13, 9, 1, 7, '2027-01-10 03:39:25.178165+00', 'vm:20075:3e93c93b', 'sleeps: delivery', NULL, '[{"for": "sleep", "name": "delivery", "seconds": 3600.0}]', NULL, '2027-01-10 03:39:25.136443+00', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (14, 8, 1, 7, '2027-01-10 03:39:25.193876+00', 'vm:20075:3e93c93b', 'waits for children: parts', NULL, '[{"for": "children", "name": "parts"}]', NULL, '2027-01-10 03:39:25.119529+00', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (15, 11, 1, 7, '2027-01-10 03:39:25.239792+00', 'vm:20075:3e93c93b', NULL, NULL, '[]', NULL, '2027-01-10 03:39:25.229177+00', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (16, 15, 1, 7, '2027-01-10 03:39:25.239792+00', 'vm:20075:3e93c93b', NULL, '"paused"', '[]', NULL, '2027-01-10 03:39:25.229177+00', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (17, 9, 1, 14, '2027-01-10 03:39:25.431001+00', NULL, 'approval', '"early"', '[]', NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (18, 23, 0, 14, '2027-01-10 03:39:26.816144+00', NULL, 'message', '"one"', '[]', 'message', NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (19, 23, 0, 13, '2027-01-10 03:39:26.816545+00', NULL, 'message (id "1")', '{"sent":true}', NULL, 'message', NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (20, 23, 1, 13, '2027-01-10 03:39:27.097373+00', NULL, 'message 1', '["signal","message"]', NULL, NULL, NULL, false, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (21, 23, 1, 13, '2027-01-10 03:39:27.109139+00', NULL, 'echo 1', 'null', NULL, NULL, '2027-01-10 03:39:27.099281+00', false, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (22, 23, 1, 7, '2027-01-10 03:39:27.116915+00', 'vm:20075:e9448495', 'waits for several things (signal "message", timeout "message 2")', NULL, '[{"in": "message 2", "for": "signal", "nth": 2, "name": "message"}, {"for": "timeout", "name": "message 2", "seconds": 7200000.0}]', NULL, '2027-01-10 03:39:27.043487+00', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (23, 23, 1, 14, '2027-01-10 03:39:27.444528+00', NULL, 'message (signal 2)', '"two"', '[]', 'message', NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (24, 23, 1, 13, '2027-01-10 03:39:27.444746+00', NULL, 'message (id "2")', '{"sent":true}', NULL, 'message', NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (30, 25, 0, 13, '2027-01-10 03:39:27.709339+00', NULL, 'continue_as (predecessor)', '{"predecessor" : 24}', NULL, 'continue_as', NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (32, 25, 1, 13, '2027-01-10 03:39:27.764141+00', NULL, 'bill', 'null', NULL, NULL, '2027-01-10 03:39:27.762948+00', false, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (33, 25, 1, 7, '2027-01-10 03:39:27.771695+00', 'vm:20075:a56ac103', 'waits for several things (signal "paid", timeout "payment")', NULL, '[{"in": "payment", "for": "signal", "name": "paid"}, {"for": "timeout", "name": "payment", "seconds": 7200000.0}]', NULL, '2027-01-10 03:39:27.74419+00', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (34, 25, 1, 14, '2027-01-10 03:39:28.055031+00', NULL, 'paid', '2', '[]', 'paid', NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (35, 25, 1, 13, '2027-01-10 03:39:28.055233+00', NULL, 'paid (id "2")', '{"sent":true}', NULL, 'paid', NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (36, 25, 2, 13, '2027-01-10 03:39:28.482281+00', NULL, 'payment', '["signal","paid"]', NULL, NULL, NULL, false, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (37, 25, 2, 13, '2027-01-10 03:39:28.514253+00', NULL, 'book', 'null', NULL, NULL, '2027-01-10 03:39:28.503673+00', false, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (38, 26, 0, 13, '2027-01-10 03:39:28.53672+00', NULL, 'continue_as (predecessor)', '{"predecessor" : 25}', NULL, 'continue_as', NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (39, 25, 2, 13, '2027-01-10 03:39:28.584409+00', NULL, 'continue_as (successor)', '{"successor" : 26, "children" : 0}', NULL, 'continue_as', NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (40, 26, 1, 13, '2027-01-10 03:39:28.68217+00', NULL, 'bill', 'null', NULL, NULL, '2027-01-10 03:39:28.675854+00', false, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (41, 26, 1, 7, '2027-01-10 03:39:28.712044+00', 'vm:20075:e9b82cfa', 'waits for several things (signal "paid", timeout "payment")', NULL, '[{"in": "payment", "for": "signal", "name": "paid"}, {"for": "timeout", "name": "payment", "seconds": 7200000.0}]', NULL, '2027-01-10 03:39:28.633378+00', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (42, 26, 1, 14, '2027-01-10 03:39:29.067615+00', NULL, 'paid', '3', '[]', 'paid', NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (43, 26, 1, 13, '2027-01-10 03:39:29.067824+00', NULL, 'paid (id "3")', '{"sent":true}', NULL, 'paid', NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (44, 26, 2, 13, '2027-01-10 03:39:29.46501+00', NULL, 'payment', '["signal","paid"]', NULL, NULL, NULL, false, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (45, 26, 2, 13, '2027-01-10 03:39:29.492644+00', NULL, 'book', 'null', NULL, NULL, '2027-01-10 03:39:29.488218+00', false, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (46, 27, 0, 13, '2027-01-10 03:39:29.502037+00', NULL, 'continue_as (predecessor)', '{"predecessor" : 26}', NULL, 'continue_as', NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (47, 26, 2, 13, '2027-01-10 03:39:29.538533+00', NULL, 'continue_as (successor)', '{"successor" : 27, "children" : 0}', NULL, 'continue_as', NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (48, 27, 1, 13, '2027-01-10 03:39:29.565216+00', NULL, 'bill', 'null', NULL, NULL, '2027-01-10 03:39:29.556363+00', false, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (49, 27, 1, 7, '2027-01-10 03:39:29.575179+00', 'vm:20075:a7581b79', 'waits for several things (signal "paid", timeout "payment")', NULL, '[{"in": "payment", "for": "signal", "name": "paid"}, {"for": "timeout", "name": "payment", "seconds": 7200000.0}]', NULL, '2027-01-10 03:39:29.552424+00', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (50, 28, 0, 14, '2027-01-10 03:39:29.82435+00', NULL, 'bid', '1', '[]', 'bid', NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (51, 28, 0, 13, '2027-01-10 03:39:29.824568+00', NULL, 'bid (id "1")', '{"sent":true}', NULL, 'bid', NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (52, 28, 1, 13, '2027-01-10 03:39:30.013168+00', NULL, 'bid 0', '["signal","bid"]', NULL, NULL, NULL, false, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (53, 28, 1, 14, '2027-01-10 03:39:30.035487+00', NULL, 'bid (signal 2)', NULL, NULL, 'bid', NULL, false, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (54, 28, 1, 13, '2027-01-10 03:39:30.073838+00', NULL, 'bid 1', '["timeout","bid 1"]', NULL, NULL, NULL, false, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (55, 28, 1, 7, '2027-01-10 03:39:30.094828+00', 'vm:20075:05f0484e', 'sleeps: objections', NULL, '[{"for": "sleep", "name": "objections", "seconds": 3600.0}]', NULL, '2027-01-10 03:39:29.985718+00', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (56, 29, 1, 12, '2027-01-10 03:39:30.671607+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (57, 32, 1, 13, '2027-01-10 03:39:30.938358+00', NULL, 'reserve', 'true', NULL, NULL, '2027-01-10 03:39:30.932366+00', false, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (58, 32, 1, 6, '2027-01-10 03:39:30.957791+00', 'vm:20075:67b5cbf6', 'the bank is down', NULL, NULL, NULL, '2027-01-10 03:39:30.9234+00', NULL, 'transfer');
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (59, 32, 2, 6, '2027-01-10 03:39:30.976924+00', 'vm:20075:67b5cbf6', 'the bank is down', NULL, NULL, NULL, '2027-01-10 03:39:30.971007+00', NULL, 'transfer');
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (60, 32, 3, 6, '2027-01-10 03:39:30.999035+00', 'vm:20075:67b5cbf6', 'the bank is down', NULL, NULL, NULL, '2027-01-10 03:39:30.987926+00', NULL, 'transfer');
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (61, 38, 1, 6, '2027-01-10 03:39:31.604737+00', 'vm:20075:d33cf591', 'the shop is down', NULL, NULL, NULL, '2027-01-10 03:39:31.54024+00', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (62, 41, 1, 7, '2027-01-10 03:39:31.979781+00', 'vm:20075:1e209e74', NULL, '"claimed"', '[]', NULL, '2027-01-10 03:39:31.960223+00', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (63, 42, 1, 12, '2027-01-10 03:39:32.004392+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (64, 45, 0, 10, '2027-01-10 03:39:32.097279+00', NULL, 'replaced', NULL, NULL, NULL, NULL, NULL, NULL);

INSERT INTO frozen_schema.kept_signal_id VALUES ('2027-02-09 03:39:27.709339+00', true, 'subscription', '\xd723bc0d5e0571e7008e7c87f66c7de24ee5c464f776243d0467fe40e1a150bf');
INSERT INTO frozen_schema.kept_signal_id VALUES ('2027-02-09 03:39:27.709339+00', false, '', '\xa257f7d502a81868b346960d65f1333e52423ab8fe80a629abfd78a31106a116');
INSERT INTO frozen_schema.kept_signal_id VALUES ('2027-02-09 03:39:28.53672+00', true, 'subscription', '\x1f418431d8265606341590a0d2151c0652b4caf7852410435987a792368f1639');
INSERT INTO frozen_schema.kept_signal_id VALUES ('2027-02-09 03:39:28.53672+00', false, '', '\xc8aea94b327a155d56bbba4fb7970a48292064c862b51ac95c8fa19bfa8eb66a');
INSERT INTO frozen_schema.kept_signal_id VALUES ('2027-02-09 03:39:29.502037+00', true, 'subscription', '\xd9f174344228faf4b253335a103700334d3547bf81fd5b5c85a0e135cecb5115');
INSERT INTO frozen_schema.kept_signal_id VALUES ('2027-02-09 03:39:29.502037+00', false, '', '\x36c4be758631396d08df61a67af5cd6632613d6a06151adb3b899dffce740df0');
INSERT INTO frozen_schema.kept_signal_id VALUES ('2027-02-09 03:39:30.035444+00', true, 'auction', '\x6a7fac73f5b856da2abcc4a926c0ded91254ae2def9f4691551fd9057f482984');

INSERT INTO frozen_schema.kind_state VALUES ('booking', NULL, 1, NULL, true, NULL, false, NULL, NULL);
INSERT INTO frozen_schema.kind_state VALUES ('entry', NULL, 1, NULL, true, NULL, false, NULL, NULL);
INSERT INTO frozen_schema.kind_state VALUES ('text', NULL, 1, NULL, true, NULL, false, NULL, NULL);
INSERT INTO frozen_schema.kind_state VALUES ('held', '2027-01-10 03:39:32.11756+00', 0, NULL, NULL, NULL, false, NULL, NULL);

INSERT INTO frozen_schema.lane VALUES ('poll', 'feed', '2027-01-10 04:39:26.47243+00', NULL, '2027-01-10 04:39:26.47243+00');

INSERT INTO frozen_schema.lane_change VALUES (781, '2027-01-10 03:39:25.478861+00', '2027-01-10 03:39:25.478523+00', 1, false, 'booking', '2');
INSERT INTO frozen_schema.lane_change VALUES (802, '2027-01-10 03:39:26.79489+00', '2027-01-10 03:39:26.794552+00', 1, false, 'poll', 'feed');

INSERT INTO frozen_schema.limits VALUES ('booking', '', true, NULL, NULL, NULL, NULL, 1, NULL, NULL, 1, true, true, '2027-01-10 03:39:24.877364+00', NULL, NULL, false, false, '2027-01-10 03:39:24.877364+00');
INSERT INTO frozen_schema.limits VALUES ('entry', '', true, NULL, NULL, NULL, NULL, 1, NULL, NULL, 1, true, true, '2027-01-10 03:39:31.364764+00', NULL, NULL, false, false, '2027-01-10 03:39:31.364764+00');
INSERT INTO frozen_schema.limits VALUES ('text', '', true, NULL, NULL, 1, 3600, 1, NULL, NULL, 1, false, false, '2027-01-10 03:39:31.364764+00', NULL, NULL, false, false, '2027-01-10 03:39:31.364764+00');

INSERT INTO frozen_schema.live VALUES (4, '2027-01-10 03:39:24.179301+00', '2027-01-10 04:39:24.478708+00', NULL, NULL, 1, 0, 1, 1, 0, 'chore', NULL, NULL, '{"name":"paused","ballast":""}', '1', NULL, '2027-01-10 03:39:24.450024+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (3, '2027-01-10 03:39:24.179294+00', '2027-01-10 04:39:24.541097+00', NULL, NULL, 3, 3, 1, 1, 0, 'chore', NULL, NULL, '{"name":"retried","ballast":""}', '3', NULL, '2027-01-10 03:39:24.510831+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (12, '2027-01-10 03:39:24.763191+00', '2027-01-10 03:39:24.763191+00', NULL, NULL, 0, 0, 1, -1, 0, 'booking', NULL, NULL, '{"account":1,"number":2}', NULL, NULL, NULL, NULL, '1', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (13, '2027-01-10 03:39:24.763202+00', '2027-01-10 03:39:24.763202+00', NULL, NULL, 0, 0, 1, -1, 0, 'booking', NULL, NULL, '{"account":1,"number":3}', NULL, NULL, NULL, NULL, '1', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (6, '2027-01-10 03:39:24.744699+00', '2027-01-10 04:39:25.108569+00', NULL, NULL, 1, 0, 1, 1, 0, 'order', NULL, NULL, '"Sleep"', NULL, NULL, '2027-01-10 03:39:25.017373+00', NULL, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (7, '2027-01-10 03:39:24.744871+00', '2027-02-20 19:39:25.129002+00', NULL, NULL, 1, 0, 1, 1, 0, 'order', NULL, NULL, '"Signal"', NULL, NULL, '2027-01-10 03:39:25.017373+00', NULL, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (9, '2027-01-10 03:39:24.751704+00', '2027-01-10 04:39:25.178791+00', NULL, NULL, 1, 0, 1, 1, 0, 'order', NULL, NULL, '"EarlySignal"', NULL, NULL, '2027-01-10 03:39:25.136443+00', NULL, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (8, '2027-01-10 03:39:24.744882+00', '2126-12-17 03:39:25.195021+00', NULL, NULL, 1, 0, 1, 1, 0, 'order', NULL, NULL, '"Children"', NULL, NULL, '2027-01-10 03:39:25.119529+00', NULL, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (11, '2027-01-10 03:39:24.763172+00', '2027-01-10 04:39:25.240258+00', NULL, NULL, 1, 0, 1, 1, 0, 'booking', NULL, NULL, '{"account":1,"number":1}', 'null', NULL, '2027-01-10 03:39:25.229177+00', NULL, '1', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (16, '2027-01-10 03:39:25.478523+00', '2027-01-10 03:39:25.478523+00', NULL, NULL, 0, 0, 1, -1, 0, 'booking', NULL, NULL, '{"account":2,"number":0}', NULL, NULL, NULL, NULL, '2', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (17, '2027-01-10 03:39:25.478791+00', '2027-01-10 03:39:25.478791+00', NULL, NULL, 0, 0, 1, -1, 0, 'booking', NULL, NULL, '{"account":2,"number":1}', NULL, NULL, NULL, NULL, '2', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (22, '2027-01-10 03:39:26.794552+00', '2027-01-10 03:39:26.794552+00', NULL, NULL, 0, 0, 1, -1, 0, 'poll', NULL, NULL, 'null', NULL, NULL, NULL, NULL, 'feed', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (23, '2027-01-10 03:39:26.800904+00', '2027-01-10 03:39:27.454896+00', NULL, NULL, 1, 0, 1, 0, 0, 'chat', NULL, NULL, 'null', NULL, NULL, '2027-01-10 03:39:27.043487+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (15, '2027-01-10 03:39:25.163507+00', '2027-01-10 04:39:25.240278+00', NULL, NULL, 1, 0, 1, 1, 0, 'chore', NULL, NULL, '{"name":"paused","ballast":"x"}', '1', NULL, '2027-01-10 03:39:25.229177+00', NULL, '', 8, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (20, '2027-01-10 03:39:25.7512+00', '2027-01-10 03:39:25.7512+00', NULL, NULL, 0, 0, 1, 0, 0, 'apology', NULL, NULL, '{"job" : 19, "cancelled" : false, "error" : "declined", "task" : null}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 19, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (27, '2027-01-10 03:39:29.502037+00', '2027-04-03 11:39:29.576125+00', NULL, NULL, 1, 0, 1, 1, 0, 'subscription', NULL, NULL, '{"customer":7,"month":4}', NULL, NULL, '2027-01-10 03:39:29.552424+00', NULL, '7', NULL, 'plan', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (28, '2027-01-10 03:39:29.810932+00', '2027-01-10 04:39:30.097331+00', NULL, NULL, 1, 0, 1, 1, 0, 'auction', NULL, NULL, 'null', NULL, NULL, '2027-01-10 03:39:29.985718+00', NULL, NULL, NULL, 'lot', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (30, '2027-01-10 03:39:30.697473+00', '2027-01-10 04:39:30.714519+00', NULL, NULL, 0, 0, 1, 1, 0, 'refresh', NULL, 'equal:1c130f74d0f049ee0e8522beb55cb5ad', '{"name":"postponed"}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, true, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (31, '2027-01-10 03:39:30.730676+00', '2027-01-10 03:39:30.730676+00', NULL, NULL, 0, 0, 1, 0, 0, 'refresh', NULL, 'equal:b99c34fc35998f34998c41e7ce0fc85a', '{"name":"pending"}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (32, '2027-01-10 03:39:30.744788+00', '2027-01-10 04:39:30.999497+00', NULL, NULL, 3, 3, 1, 1, 0, 'payout', NULL, NULL, 'null', 'null', NULL, '2027-01-10 03:39:30.987926+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (34, '2027-01-10 03:39:31.224088+00', '2027-01-10 03:39:31.224088+00', NULL, NULL, 0, 0, 1, -1, 0, 'entry', NULL, NULL, '1', NULL, NULL, NULL, NULL, 'ledger', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (35, '2027-01-10 03:39:31.224105+00', '2027-01-10 03:39:31.224105+00', NULL, NULL, 0, 0, 1, -1, 0, 'entry', NULL, NULL, '2', NULL, NULL, NULL, NULL, 'ledger', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (37, '2027-01-10 03:39:31.236619+00', '2027-01-10 03:39:31.236619+00', NULL, NULL, 0, 0, 1, -1, 0, 'text', NULL, NULL, '1', NULL, NULL, NULL, NULL, 'phone', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (40, '2027-01-10 03:39:31.583425+00', '2027-01-10 04:39:31.583425+00', NULL, NULL, 0, 0, 1, 1, 0, 'price', NULL, 'shoe', '200', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, true, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (41, '2027-01-10 03:39:31.799076+00', '2027-01-10 03:39:31.983731+00', '2027-01-10 04:39:31.997853+00', NULL, 2, 0, 1, 2, 0, 'chore', 'vm:20075:1e209e74', NULL, NULL, '1', NULL, '2027-01-10 03:39:31.997855+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (42, '2027-01-10 03:39:31.809079+00', '2027-01-10 03:39:31.809079+00', '2027-01-10 04:39:31.960425+00', '2027-01-10 03:39:32.004952+00', 1, 0, 1, 2, 0, 'chore', 'vm:20075:1e209e74', NULL, '{"name":"cancelling","ballast":""}', NULL, NULL, '2027-01-10 03:39:31.960426+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (43, '2027-01-10 03:39:32.040148+00', '2027-01-10 03:39:32.040148+00', NULL, NULL, 0, 0, 0, 0, 0, 'chore', NULL, NULL, NULL, NULL, '00-abc', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (44, '2027-01-10 03:39:32.06175+00', '2027-01-10 04:39:32.06175+00', NULL, NULL, 0, 0, 1, 1, 0, 'chore', NULL, NULL, '{"name":"delayed","ballast":""}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (45, '2027-01-10 03:39:32.0833+00', '2027-01-10 03:39:32.0833+00', NULL, NULL, 0, 0, 1, 0, 0, 'chore', NULL, 'key', '{"name":"keyed","ballast":"xx"}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (46, '2027-01-10 03:39:32.103997+00', '2027-01-10 04:39:32.103997+00', NULL, NULL, 0, 0, 1, 1, 0, 'chore', NULL, NULL, '{"name":"unique","ballast":""}', NULL, NULL, NULL, NULL, NULL, NULL, 'unique', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (47, '2027-01-10 03:39:32.108266+00', '2027-01-10 04:39:32.108266+00', NULL, NULL, 0, 0, 1, 1, 0, 'chore', NULL, 'edit', '{"name":"debounced","ballast":""}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (48, '2027-01-10 03:39:32.120627+00', '2027-01-10 03:39:32.120627+00', NULL, NULL, 0, 0, 1, 0, 0, 'held', NULL, NULL, 'null', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (116, '2027-01-10 03:39:32.131185+00', '2027-01-10 03:39:32.131185+00', NULL, NULL, 0, 0, 1, 0, 0, 'import', NULL, NULL, '67', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (117, '2027-01-10 03:39:32.131191+00', '2027-01-10 03:39:32.131191+00', NULL, NULL, 0, 0, 1, 0, 0, 'import', NULL, NULL, '68', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (118, '2027-01-10 03:39:32.131198+00', '2027-01-10 03:39:32.131198+00', NULL, NULL, 0, 0, 1, 0, 0, 'import', NULL, NULL, '69', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (119, '2027-01-10 03:39:32.131205+00', '2027-01-10 03:39:32.131205+00', NULL, NULL, 0, 0, 1, 0, 0, 'import', NULL, NULL, '70', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (120, '2027-01-10 03:39:32.131212+00', '2027-01-10 03:39:32.131212+00', NULL, NULL, 0, 0, 1, 0, 0, 'import', NULL, NULL, '71', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (121, '2027-01-10 03:39:32.131221+00', '2027-01-10 03:39:32.131221+00', NULL, NULL, 0, 0, 1, 0, 0, 'import', NULL, NULL, '72', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (122, '2027-01-10 03:39:32.131227+00', '2027-01-10 03:39:32.131227+00', NULL, NULL, 0, 0, 1, 0, 0, 'import', NULL, NULL, '73', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (123, '2027-01-10 03:39:32.131234+00', '2027-01-10 03:39:32.131234+00', NULL, NULL, 0, 0, 1, 0, 0, 'import', NULL, NULL, '74', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (124, '2027-01-10 03:39:32.13124+00', '2027-01-10 03:39:32.13124+00', NULL, NULL, 0, 0, 1, 0, 0, 'import', NULL, NULL, '75', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (125, '2027-01-10 03:39:32.131248+00', '2027-01-10 03:39:32.131248+00', NULL, NULL, 0, 0, 1, 0, 0, 'import', NULL, NULL, '76', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (126, '2027-01-10 03:39:32.131255+00', '2027-01-10 03:39:32.131255+00', NULL, NULL, 0, 0, 1, 0, 0, 'import', NULL, NULL, '77', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (127, '2027-01-10 03:39:32.131262+00', '2027-01-10 03:39:32.131262+00', NULL, NULL, 0, 0, 1, 0, 0, 'import', NULL, NULL, '78', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (128, '2027-01-10 03:39:32.131272+00', '2027-01-10 03:39:32.131272+00', NULL, NULL, 0, 0, 1, 0, 0, 'import', NULL, NULL, '79', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (109, '2027-01-10 03:39:32.131135+00', '2027-01-10 03:39:32.131135+00', '2027-01-10 04:39:32.575519+00', NULL, 1, 0, 1, 2, 0, 'import', 'vm:20075:c140e940', NULL, '60', NULL, NULL, '2027-01-10 03:39:32.575519+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 1, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (110, '2027-01-10 03:39:32.13114+00', '2027-01-10 03:39:32.13114+00', '2027-01-10 04:39:32.575525+00', NULL, 1, 0, 1, 2, 0, 'import', 'vm:20075:c140e940', NULL, '61', NULL, NULL, '2027-01-10 03:39:32.575525+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 1, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (111, '2027-01-10 03:39:32.131149+00', '2027-01-10 03:39:32.131149+00', '2027-01-10 04:39:32.579281+00', NULL, 1, 0, 1, 2, 0, 'import', 'vm:20075:c140e940', NULL, '62', NULL, NULL, '2027-01-10 03:39:32.579283+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 1, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (112, '2027-01-10 03:39:32.131157+00', '2027-01-10 03:39:32.131157+00', '2027-01-10 04:39:32.579412+00', NULL, 1, 0, 1, 2, 0, 'import', 'vm:20075:c140e940', NULL, '63', NULL, NULL, '2027-01-10 03:39:32.579412+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 1, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (113, '2027-01-10 03:39:32.131164+00', '2027-01-10 03:39:32.131164+00', '2027-01-10 04:39:32.579423+00', NULL, 1, 0, 1, 2, 0, 'import', 'vm:20075:c140e940', NULL, '64', NULL, NULL, '2027-01-10 03:39:32.579423+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 1, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (114, '2027-01-10 03:39:32.131171+00', '2027-01-10 03:39:32.131171+00', '2027-01-10 04:39:32.579431+00', NULL, 1, 0, 1, 2, 0, 'import', 'vm:20075:c140e940', NULL, '65', NULL, NULL, '2027-01-10 03:39:32.579431+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 1, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (115, '2027-01-10 03:39:32.131178+00', '2027-01-10 03:39:32.131178+00', '2027-01-10 04:39:32.579437+00', NULL, 1, 0, 1, 2, 0, 'import', 'vm:20075:c140e940', NULL, '66', NULL, NULL, '2027-01-10 03:39:32.579438+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 1, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (129, '2027-01-10 03:39:32.58864+00', '2027-01-10 03:39:32.58864+00', NULL, NULL, 0, 0, 1, 0, 0, 'chore', NULL, NULL, '{"name":"in the outbox","ballast":""}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);

INSERT INTO frozen_schema.mark VALUES (960, '2027-01-10 03:39:32.161126+00', '{chore,import}', '{[1799552371373232.0000000000000000000,)}', '{[936,)}', '{}', '{}', '{}', NULL, 0);

INSERT INTO frozen_schema.migration VALUES (10, 'add_lanes_and_steps', '2027-01-10 03:39:22.599424+00', 10);
INSERT INTO frozen_schema.migration VALUES (31, 'add_workers_and_turns', '2027-01-10 03:39:22.599424+00', 31);
INSERT INTO frozen_schema.migration VALUES (37, 'add_relay_and_output', '2027-01-10 03:39:22.599424+00', 37);
INSERT INTO frozen_schema.migration VALUES (42, 'erase_lanes', '2027-01-10 03:39:22.599424+00', 42);
INSERT INTO frozen_schema.migration VALUES (46, 'add_chains', '2027-01-10 03:39:22.599424+00', 46);
INSERT INTO frozen_schema.migration VALUES (50, 'fetch_ahead', '2027-01-10 03:39:22.599424+00', 50);
INSERT INTO frozen_schema.migration VALUES (51, 'make_defaults_safe', '2027-01-10 03:39:22.599424+00', 51);

INSERT INTO frozen_schema.once VALUES ('chore', 'call', 18, '2027-01-10 04:39:25.499316+00', NULL, NULL, NULL);
INSERT INTO frozen_schema.once VALUES ('chat', 'chat', 23, '2027-01-10 04:39:26.800904+00', NULL, NULL, NULL);
INSERT INTO frozen_schema.once VALUES ('subscription', 'plan', 27, '2027-01-10 03:39:27.469556+00', NULL, '7', NULL);
INSERT INTO frozen_schema.once VALUES ('auction', 'lot', 28, '2027-01-10 03:39:29.810932+00', NULL, NULL, NULL);
INSERT INTO frozen_schema.once VALUES ('chore', 'unique', 46, '2027-01-10 03:39:32.103997+00', NULL, NULL, NULL);

INSERT INTO frozen_schema.outbox VALUES (998, 1, 129, 'v1;chore;0');

INSERT INTO frozen_schema.output VALUES (23, 1, '2027-01-10 03:39:27.105513+00', 0, 117, NULL, NULL, NULL, 1, 0, 117, '["one"]', '["echo 1"]', NULL, NULL, false);
INSERT INTO frozen_schema.output VALUES (23, 0, '2027-01-10 03:39:27.105513+00', NULL, NULL, 1, 3, '2027-01-10 03:49:27.105513+00', 0, NULL, NULL, NULL, NULL, 'chat', NULL, false);

INSERT INTO frozen_schema.payload VALUES (1, '{"name":"completed","ballast":"xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"}');
INSERT INTO frozen_schema.payload VALUES (41, '{"name":"claimed","ballast":"xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"}');
INSERT INTO frozen_schema.payload VALUES (43, '{"name":"ready","ballast":"xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"}');

INSERT INTO frozen_schema.policy VALUES ('chore', 20, '{0,0,3600}', 3600, 0, NULL, false, false, false, false, false, false, NULL);
INSERT INTO frozen_schema.policy VALUES ('booking', 20, '{0,0,3600}', 3600, 0, NULL, false, false, false, true, false, false, NULL);
INSERT INTO frozen_schema.policy VALUES ('order', 20, '{0,0,3600}', 3600, 0, NULL, false, false, false, true, false, false, NULL);
INSERT INTO frozen_schema.policy VALUES ('refund', 1, '{0,0,3600}', 3600, 0, 'apology', false, false, false, true, false, false, NULL);
INSERT INTO frozen_schema.policy VALUES ('poll', 20, '{0,0,3600}', 3600, 0, NULL, false, false, false, true, false, false, NULL);
INSERT INTO frozen_schema.policy VALUES ('chat', 20, '{0,0,3600}', 3600, 0, NULL, false, false, false, true, false, false, NULL);
INSERT INTO frozen_schema.policy VALUES ('subscription', 3, '{0,0,3600}', 3600, 0, NULL, false, false, true, true, false, false, NULL);
INSERT INTO frozen_schema.policy VALUES ('auction', 20, '{0,0,3600}', 3600, 0, NULL, false, false, false, true, false, false, NULL);
INSERT INTO frozen_schema.policy VALUES ('refresh', 20, '{0,0,3600}', 3600, 0, NULL, false, false, false, true, false, false, NULL);
INSERT INTO frozen_schema.policy VALUES ('held', 20, '{0,0,3600}', 3600, 0, NULL, false, false, false, false, false, false, NULL);
INSERT INTO frozen_schema.policy VALUES ('payout', 20, '{0,0,3600}', 3600, 0, NULL, false, false, false, true, false, false, NULL);
INSERT INTO frozen_schema.policy VALUES ('code', 20, '{0,0,3600}', 3600, 0, NULL, false, false, false, true, false, false, 3600);
INSERT INTO frozen_schema.policy VALUES ('entry', 20, '{0,0,3600}', 3600, 0, NULL, false, false, false, true, false, false, NULL);
INSERT INTO frozen_schema.policy VALUES ('price', 20, '{0,0,3600}', 3600, 0, NULL, false, false, false, true, true, false, NULL);
INSERT INTO frozen_schema.policy VALUES ('text', 20, '{0,0,3600}', 3600, 0, NULL, false, false, false, true, false, false, NULL);
INSERT INTO frozen_schema.policy VALUES ('import', 20, '{0,0,0.5,1,2,3.5,6,10,16.5,27,44,71.5,116,120}', 0.5, 0.5, NULL, false, false, false, true, false, false, NULL);

INSERT INTO frozen_schema.rate_state VALUES (1799552371504415, 0, '2027-01-10 04:40:00+00', 1, 3600, 'text', 'phone', '{"2027-01-10 03:39:31.498004+00"}', '{1}');

INSERT INTO frozen_schema.relay VALUES ('2027-01-10 03:39:33.58509+00', 998, false, '{}', 0);

INSERT INTO frozen_schema.requeue_marker VALUES (29, '2027-01-10 03:39:30.296106+00', 'refresh', 'equal:3cfa1252a5b35daf11ae8d0574c58c2e', NULL);
INSERT INTO frozen_schema.requeue_marker VALUES (40, '2027-01-10 03:39:31.583425+00', 'price', 'shoe', NULL);

INSERT INTO frozen_schema.schedule VALUES ('rare', 'chore', '{"name":"scheduled","ballast":""}', 1, NULL, NULL, NULL, 'every 240h', 'UTC', 'once', true, NULL, '2027-01-10 03:39:24.96986+00', '2027-01-20 03:39:24.96986+00', NULL, NULL, NULL, 1, '["chore","every 240h","UTC","once",true,1,null,null,null,"{\"ballast\":\"\",\"name\":\"scheduled\"}"]', '2027-01-10 03:39:24.96882+00', NULL, '{}', '2027-01-10 03:39:24.96882+00', '{chore,order,booking}', NULL, false, NULL, false, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.schedule VALUES ('leap-day', 'held', 'null', 1, NULL, NULL, NULL, '0 0 29 2 *', 'UTC', 'once', true, '1970-01-01 00:00:00+00', '2027-01-10 03:39:30.859506+00', '2028-02-29 00:00:00+00', NULL, NULL, NULL, 1, '["held","0 0 29 2 *","UTC","once",true,1,null,null,null,"null"]', '2027-01-10 03:39:30.858881+00', NULL, '{}', '2027-01-10 03:39:30.858881+00', '{chore,payout,held}', NULL, false, '2027-01-10 03:39:31.971344+00', false, NULL, NULL, NULL, NULL);

INSERT INTO frozen_schema.throughput VALUES ('2027-01-10 03:35:00+00', 'booking', 0, 0, 0, NULL, NULL, '{0,0,2}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1,1}', '{"2027-01-10 03:39:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-10 03:39:00+00', 'booking', 1, 0, 0, '{0,0,2}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1,1}', NULL, NULL, '{"2027-01-10 03:39:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-10 03:35:00+00', 'order', 0, 0, 0, NULL, NULL, '{0,0,0,0,0,0,0,0,0,0,1,0,0,0,0,0,0,0,0,0,0,1,0,1,1}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,2,0,2}', '{"2027-01-10 03:39:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-10 03:39:00+00', 'order', 0, 0, 0, '{0,0,0,0,0,0,0,0,0,0,1,0,0,0,0,0,0,0,0,0,0,1,0,1,1}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,2,0,2}', NULL, NULL, '{"2027-01-10 03:39:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-10 03:35:00+00', 'chore', 0, 0, 0, NULL, NULL, '{0,0,2,1,0,0,1,0,0,0,1}', '{0,0,0,0,0,0,0,0,0,0,1,0,0,0,0,0,1,0,0,0,0,1,0,0,0,1,0,0,0,0,0,1,2,2}', '{"2027-01-10 03:39:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-10 03:39:00+00', 'chore', 3, 3, 1, '{0,0,2,1,0,0,1,0,0,0,1}', '{0,0,0,0,0,0,0,0,0,0,1,0,0,0,0,0,1,0,0,0,0,1,0,0,0,1,0,0,0,0,0,1,2,2}', NULL, NULL, '{"2027-01-10 03:39:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-10 03:35:00+00', 'refund', 0, 0, 0, NULL, NULL, NULL, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', '{"2027-01-10 03:39:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-10 03:39:00+00', 'refund', 0, 0, 1, NULL, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', NULL, NULL, '{"2027-01-10 03:39:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-10 03:35:00+00', 'poll', 0, 0, 0, NULL, NULL, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', '{"2027-01-10 03:39:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-10 03:39:00+00', 'poll', 1, 0, 0, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', NULL, NULL, '{"2027-01-10 03:39:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-10 03:35:00+00', 'chat', 0, 0, 0, NULL, NULL, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', '{"2027-01-10 03:39:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-10 03:39:00+00', 'chat', 0, 0, 0, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', NULL, NULL, '{"2027-01-10 03:39:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-10 03:35:00+00', 'subscription', 0, 0, 0, NULL, NULL, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1,1,0,0,0,1,0,0,1,0,0,1,1}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1,0,1,0,0,0,1,0,0,0,1,0,1,1}', '{"2027-01-10 03:39:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-10 03:39:00+00', 'subscription', 3, 0, 0, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1,1,0,0,0,1,0,0,1,0,0,1,1}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1,0,1,0,0,0,1,0,0,0,1,0,1,1}', NULL, NULL, '{"2027-01-10 03:39:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-10 03:35:00+00', 'auction', 0, 0, 0, NULL, NULL, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', '{"2027-01-10 03:39:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-10 03:39:00+00', 'auction', 0, 0, 0, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', NULL, NULL, '{"2027-01-10 03:39:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-10 03:35:00+00', 'refresh', 0, 0, 0, NULL, NULL, NULL, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', '{"2027-01-10 03:39:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-10 03:39:00+00', 'refresh', 0, 0, 1, NULL, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', NULL, NULL, '{"2027-01-10 03:39:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-10 03:35:00+00', 'payout', 0, 0, 0, NULL, NULL, NULL, '{0,0,0,0,0,0,0,0,0,0,0,0,0,1,1,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', '{"2027-01-10 03:39:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-10 03:39:00+00', 'payout', 0, 3, 0, NULL, '{0,0,0,0,0,0,0,0,0,0,0,0,0,1,1,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', NULL, NULL, '{"2027-01-10 03:39:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-10 03:35:00+00', 'code', 0, 0, 0, NULL, NULL, NULL, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', '{"2027-01-10 03:39:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-10 03:39:00+00', 'code', 0, 0, 1, NULL, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', NULL, NULL, '{"2027-01-10 03:39:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-10 03:35:00+00', 'entry', 0, 0, 0, NULL, NULL, NULL, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', '{"2027-01-10 03:39:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-10 03:39:00+00', 'entry', 0, 0, 1, NULL, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', NULL, NULL, '{"2027-01-10 03:39:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-10 03:35:00+00', 'price', 0, 0, 0, NULL, NULL, NULL, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', '{"2027-01-10 03:39:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-10 03:39:00+00', 'price', 0, 1, 0, NULL, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', NULL, NULL, '{"2027-01-10 03:39:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-10 03:35:00+00', 'text', 0, 0, 0, NULL, NULL, '{0,0,1}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', '{"2027-01-10 03:39:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-10 03:39:00+00', 'text', 1, 0, 0, '{0,0,1}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', NULL, NULL, '{"2027-01-10 03:39:00+00"}');

INSERT INTO frozen_schema.turn VALUES (NULL, '2027-01-10 03:39:24.763191+00', '2027-01-10 03:39:25.243479+00', '2027-01-10 03:39:25.245698+00', 1, 0, 'booking', '1', NULL, 9120423728266805905, '{12}', NULL, NULL, NULL);
INSERT INTO frozen_schema.turn VALUES (NULL, NULL, '-infinity', '2027-01-10 03:39:26.405177+00', 1, 0, 'poll', 'feed', NULL, NULL, '{NULL}', NULL, NULL, NULL);
INSERT INTO frozen_schema.turn VALUES (NULL, NULL, '-infinity', '2027-01-10 03:39:29.552424+00', 1, 0, 'subscription', '7', NULL, NULL, '{NULL}', NULL, NULL, NULL);
INSERT INTO frozen_schema.turn VALUES ('2027-01-10 04:39:31.498005+00', '2027-01-10 03:39:31.236619+00', '-infinity', '2027-01-10 03:39:31.498004+00', 1, 0, 'text', 'phone', NULL, NULL, '{37}', NULL, NULL, NULL);
INSERT INTO frozen_schema.turn VALUES (NULL, '2027-01-10 03:39:31.224088+00', '2027-01-10 03:39:31.539032+00', '2027-01-10 03:39:31.54024+00', 1, 0, 'entry', 'ledger', NULL, 8476369938514169633, '{34}', NULL, NULL, NULL);

INSERT INTO frozen_schema.worker VALUES ('vm:20075:1e209e74', '0.2.0 (schema 51)', '{chore}', 2, '2027-01-10 03:39:31.912483+00', '2027-01-10 03:39:31.912483+00', '2027-01-10 03:41:01.912483+00', NULL, '{}');
INSERT INTO frozen_schema.worker VALUES ('vm:20075:c140e940', '0.2.0 (schema 51)', '{import}', 1, '2027-01-10 03:39:32.196408+00', '2027-01-10 03:39:32.196408+00', '2027-01-10 03:41:02.196408+00', NULL, '{}');

SELECT pg_catalog.setval('frozen_schema.job_id', 129, true);

SELECT pg_catalog.setval('frozen_schema.journal_id_seq', 64, true);

ALTER TABLE ONLY frozen_schema.chain_link
    ADD CONSTRAINT chain_link_pkey PRIMARY KEY (job_id);

ALTER TABLE ONLY frozen_schema.cleanup_position
    ADD CONSTRAINT cleanup_position_pkey PRIMARY KEY (part, at);

ALTER TABLE ONLY frozen_schema.declaration
    ADD CONSTRAINT declaration_pkey PRIMARY KEY (kind, worker);

ALTER TABLE ONLY frozen_schema.finished
    ADD CONSTRAINT finished_pkey PRIMARY KEY (id);

ALTER TABLE ONLY frozen_schema.form_token
    ADD CONSTRAINT form_token_pkey PRIMARY KEY (token);

ALTER TABLE ONLY frozen_schema.id_range
    ADD CONSTRAINT id_range_pkey PRIMARY KEY (first, drawn, begun_at);

ALTER TABLE ONLY frozen_schema.journal
    ADD CONSTRAINT journal_pkey PRIMARY KEY (job_id, id);

ALTER TABLE ONLY frozen_schema.kept_signal_id
    ADD CONSTRAINT kept_signal_id_pkey PRIMARY KEY (kind, digest);

ALTER TABLE ONLY frozen_schema.key_mark
    ADD CONSTRAINT key_mark_pkey PRIMARY KEY (digest, xid);

ALTER TABLE ONLY frozen_schema.kind_state
    ADD CONSTRAINT kind_state_pkey PRIMARY KEY (kind);

ALTER TABLE ONLY frozen_schema.lane_change
    ADD CONSTRAINT lane_change_pkey PRIMARY KEY (kind, priority, xid, lane, sweeps);

ALTER TABLE ONLY frozen_schema.lane
    ADD CONSTRAINT lane_pkey PRIMARY KEY (kind, lane);

ALTER TABLE ONLY frozen_schema.late_dedup
    ADD CONSTRAINT late_dedup_pkey PRIMARY KEY (digest, xid, job_id, created_at);

ALTER TABLE ONLY frozen_schema.late_key
    ADD CONSTRAINT late_key_pkey PRIMARY KEY (xid, part, keys);

ALTER TABLE ONLY frozen_schema.limits
    ADD CONSTRAINT limits_pkey PRIMARY KEY (kind, lane, declared);

ALTER TABLE ONLY frozen_schema.live
    ADD CONSTRAINT live_pkey PRIMARY KEY (id) WITH (fillfactor='45');

ALTER TABLE ONLY frozen_schema.mark
    ADD CONSTRAINT mark_pkey PRIMARY KEY (xid);

ALTER TABLE ONLY frozen_schema.migration
    ADD CONSTRAINT migration_pkey PRIMARY KEY (version);

ALTER TABLE ONLY frozen_schema.once
    ADD CONSTRAINT once_pkey PRIMARY KEY (kind, key);

ALTER TABLE ONLY frozen_schema.outbox
    ADD CONSTRAINT outbox_pkey PRIMARY KEY (xid, nth);

ALTER TABLE ONLY frozen_schema.output
    ADD CONSTRAINT output_pkey PRIMARY KEY (job_id, run_no, last_no);

ALTER TABLE ONLY frozen_schema.payload
    ADD CONSTRAINT payload_pkey PRIMARY KEY (job_id);

ALTER TABLE ONLY frozen_schema.policy
    ADD CONSTRAINT policy_pkey PRIMARY KEY (kind);

ALTER TABLE ONLY frozen_schema.rate_state
    ADD CONSTRAINT rate_state_pkey PRIMARY KEY (kind, lane, version);

ALTER TABLE ONLY frozen_schema.relay
    ADD CONSTRAINT relay_pkey PRIMARY KEY (open_until);

ALTER TABLE ONLY frozen_schema.requeue_marker
    ADD CONSTRAINT requeue_marker_pkey PRIMARY KEY (kind, dedup_key);

ALTER TABLE ONLY frozen_schema.run_list
    ADD CONSTRAINT run_list_pkey PRIMARY KEY (kind, version);

ALTER TABLE ONLY frozen_schema.schedule
    ADD CONSTRAINT schedule_pkey PRIMARY KEY (name);

ALTER TABLE ONLY frozen_schema.throughput
    ADD CONSTRAINT throughput_pkey PRIMARY KEY (minute, kind);

ALTER TABLE ONLY frozen_schema.turn
    ADD CONSTRAINT turn_pkey PRIMARY KEY (lane, kind, priority, checked_at) WITH (deduplicate_items=off);

ALTER TABLE ONLY frozen_schema.unread_report
    ADD CONSTRAINT unread_report_pkey PRIMARY KEY (kind, job_id);

ALTER TABLE ONLY frozen_schema.wake
    ADD CONSTRAINT wake_pkey PRIMARY KEY (job_id, cancels, xid);

ALTER TABLE ONLY frozen_schema.wanted_job
    ADD CONSTRAINT wanted_job_pkey PRIMARY KEY (job_id, xid);

ALTER TABLE ONLY frozen_schema.wanted_lock
    ADD CONSTRAINT wanted_lock_pkey PRIMARY KEY (until, lock_id);

ALTER TABLE ONLY frozen_schema.worker
    ADD CONSTRAINT worker_pkey PRIMARY KEY (name);

CREATE INDEX chain_link_check ON frozen_schema.chain_link USING btree (check_at);

CREATE INDEX chain_link_open ON frozen_schema.chain_link USING btree (((first_id + 0))) WHERE has_open_family;

CREATE INDEX chain_link_order ON frozen_schema.chain_link USING btree (first_id, job_id);

CREATE INDEX finished_age ON frozen_schema.finished USING btree (status, finished_at);

CREATE INDEX finished_children ON frozen_schema.finished USING btree (parent, id) WHERE (parent IS NOT NULL);

CREATE INDEX finished_dead_children ON frozen_schema.finished USING btree (((parent + 0)), id) WHERE (((status + 0) = 4) AND ((parent + 0) IS NOT NULL));

CREATE INDEX finished_failed ON frozen_schema.finished USING btree (id) INCLUDE (kind, status) WHERE (status > 3);

CREATE INDEX finished_stops ON frozen_schema.finished USING btree (kind, lane, finished_at) WHERE ((status = 4) AND (lane > ''::text));

CREATE INDEX form_token_age ON frozen_schema.form_token USING btree (expires_at);

CREATE UNIQUE INDEX journal_run ON frozen_schema.journal USING btree (job_id, run_no) WHERE (claimed_by IS NOT NULL);

CREATE UNIQUE INDEX journal_step ON frozen_schema.journal USING btree (job_id, note, ((event = 14))) WHERE (event > 12);

CREATE INDEX kept_signal_id_age ON frozen_schema.kept_signal_id USING btree (expires_at);

CREATE INDEX key_mark_age ON frozen_schema.key_mark USING btree (at);

CREATE INDEX lane_age ON frozen_schema.lane USING btree (COALESCE(next_start, released_at, '-infinity'::timestamp with time zone));

CREATE INDEX lane_cooling ON frozen_schema.lane USING btree (kind, cools_until) WHERE (cools_until IS NOT NULL);

CREATE INDEX late_dedup_check ON frozen_schema.late_dedup USING btree (check_at);

CREATE INDEX live_again ON frozen_schema.live USING btree (((failure_count > 0)), id) WHERE (run_count > ((state = 2))::integer);

CREATE INDEX live_begun ON frozen_schema.live USING btree (kind, state, lane, (
CASE
    WHEN (state = 1) THEN visible_at
    ELSE claimed_at
END)) WHERE ((lane IS NOT NULL) AND (state > 0) AND ((run_count > 0) OR keeps_place));

CREATE INDEX live_children ON frozen_schema.live USING btree (parent, id) WHERE (parent IS NOT NULL);

CREATE INDEX live_dedup ON frozen_schema.live USING btree (kind, dedup_key, created_at) WHERE (dedup_key IS NOT NULL);

CREATE INDEX live_delayed ON frozen_schema.live USING btree (kind, lane, visible_at, id) WHERE ((state > 0) AND (run_count = 0) AND (lane > ''::text));

CREATE INDEX live_due_groups ON frozen_schema.live USING btree (kind, priority, visible_at, hashtextextended(COALESCE(lane, ''::text), (0)::bigint), ((id + 0))) WHERE ((state - 1) = 0);

CREATE INDEX live_follow_ups ON frozen_schema.live USING btree (follows) WHERE (follows IS NOT NULL);

CREATE INDEX live_lanes ON frozen_schema.live USING btree (kind, priority, lane, created_at, id) WHERE (state = '-1'::integer);

CREATE INDEX live_ready ON frozen_schema.live USING btree (kind, priority, created_at, id) WHERE (state = 0);

CREATE INDEX live_running ON frozen_schema.live USING btree (COALESCE(claimed_at, '-infinity'::timestamp with time zone), id) WHERE (state = 2);

CREATE INDEX live_scheduled ON frozen_schema.live USING btree (kind, visible_at, id) WHERE (state = 1);

CREATE INDEX live_shared ON frozen_schema.live USING btree (lane, claimed_at) WHERE ((state = 2) AND (lane >= '/'::text) AND (lane < '0'::text));

CREATE INDEX live_unreadable ON frozen_schema.live USING btree (kind, unreadable_at) WHERE (unreadable_until = visible_at);

CREATE INDEX once_age ON frozen_schema.once USING btree (expires_at);

CREATE INDEX once_job ON frozen_schema.once USING btree (job_id);

CREATE INDEX output_bytes ON frozen_schema.output USING btree (((job_id + 0)), bytes_so_far) WHERE (bytes_so_far IS NOT NULL);

CREATE INDEX output_check ON frozen_schema.output USING btree (check_at) WHERE (check_at IS NOT NULL);

CREATE INDEX rate_state_age ON frozen_schema.rate_state USING btree (expires_at);

CREATE INDEX requeue_marker_age ON frozen_schema.requeue_marker USING btree (task_at);

CREATE INDEX requeue_marker_job ON frozen_schema.requeue_marker USING btree (job_id);

CREATE INDEX schedule_declared ON frozen_schema.schedule USING btree (name) WHERE (declared IS NOT NULL);

CREATE INDEX schedule_due ON frozen_schema.schedule USING btree (COALESCE(next_at, '-infinity'::timestamp with time zone)) WHERE (num_nonnulls(paused_at) = 0);

CREATE INDEX schedule_jobs ON frozen_schema.schedule USING gin (((earlier_jobs || last_job))) WITH (fastupdate=off);

CREATE INDEX turn_blocked ON frozen_schema.turn USING btree (kind, checked_at) WHERE ((due IS NULL) AND (since IS NOT NULL));

CREATE INDEX turn_due ON frozen_schema.turn USING btree (kind, priority, due) WITH (deduplicate_items=off) WHERE (due IS NOT NULL);

CREATE INDEX turn_idle ON frozen_schema.turn USING btree (checked_at) WHERE (since IS NULL);

CREATE INDEX turn_passed ON frozen_schema.turn USING btree (kind, checked_at) WHERE (passed_at IS NOT NULL);

CREATE INDEX wake_order ON frozen_schema.wake USING btree (xid);

CREATE TRIGGER child_ended AFTER INSERT ON frozen_schema.finished FOR EACH ROW WHEN ((new.parent IS NOT NULL)) EXECUTE FUNCTION frozen_schema.child_ended();

CREATE TRIGGER cooldown_added AFTER INSERT ON frozen_schema.kind_state FOR EACH ROW WHEN ((new.cools_until IS NOT NULL)) EXECUTE FUNCTION frozen_schema.limits_changed();

CREATE TRIGGER cooldown_changed AFTER UPDATE OF cools_until ON frozen_schema.kind_state FOR EACH ROW WHEN (((num_nulls(old.cools_until, new.cools_until) = 1) OR (new.cools_until < old.cools_until))) EXECUTE FUNCTION frozen_schema.limits_changed();

CREATE TRIGGER cooldown_lifted AFTER DELETE OR UPDATE OF cools_until ON frozen_schema.lane FOR EACH ROW WHEN ((old.cools_until IS NOT NULL)) EXECUTE FUNCTION frozen_schema.cooldown_lifted();

CREATE TRIGGER dead_job_cancelled AFTER UPDATE OF cancel_requested_at ON frozen_schema.finished FOR EACH ROW WHEN (((old.cancel_requested_at IS NULL) AND (new.cancel_requested_at IS NOT NULL) AND (new.lane > ''::text))) EXECUTE FUNCTION frozen_schema.lane_freed();

CREATE TRIGGER dead_job_removed AFTER DELETE ON frozen_schema.finished FOR EACH ROW WHEN (((old.status = 4) AND (old.lane > ''::text))) EXECUTE FUNCTION frozen_schema.lane_freed();

CREATE TRIGGER entry_added BEFORE INSERT ON frozen_schema.journal FOR EACH ROW WHEN (((new.event > 13) OR ((new.event = 7) AND (new.waits IS DISTINCT FROM '[]'::jsonb)))) EXECUTE FUNCTION frozen_schema.entry_added();

CREATE TRIGGER job_added AFTER INSERT ON frozen_schema.live FOR EACH ROW WHEN ((new.state < 0)) EXECUTE FUNCTION frozen_schema.job_changed();

CREATE TRIGGER job_given_up AFTER INSERT ON frozen_schema.finished FOR EACH ROW WHEN ((new.status > 3)) EXECUTE FUNCTION frozen_schema.job_given_up();

CREATE TRIGGER job_moved AFTER UPDATE OF state, lane, kind, priority, created_at ON frozen_schema.live FOR EACH ROW WHEN (((new.state < 2) AND (GREATEST(old.lane, new.lane) > ''::text))) EXECUTE FUNCTION frozen_schema.job_changed();

CREATE TRIGGER job_removed AFTER DELETE ON frozen_schema.live FOR EACH ROW WHEN (((old.lane > ''::text) AND (current_setting('venturi.exchange'::text, true) IS DISTINCT FROM 'on'::text))) EXECUTE FUNCTION frozen_schema.job_changed();

CREATE TRIGGER keyed_run_ended AFTER UPDATE OF failure_count ON frozen_schema.live FOR EACH ROW WHEN (((new.dedup_key IS NOT NULL) AND (old.state = 2) AND (new.state < 2))) EXECUTE FUNCTION frozen_schema.keyed_run_ended();

CREATE TRIGGER lane_resumed AFTER INSERT OR UPDATE OF released_at ON frozen_schema.lane FOR EACH ROW WHEN ((new.released_at IS NOT NULL)) EXECUTE FUNCTION frozen_schema.lane_freed();

CREATE TRIGGER late_dedup_added AFTER INSERT ON frozen_schema.live FOR EACH ROW WHEN (((new.dedup_key IS NOT NULL) AND (new.created_at < (clock_timestamp() - '00:00:00.5'::interval)))) EXECUTE FUNCTION frozen_schema.note_late_dedup();

CREATE TRIGGER late_dedup_moved AFTER UPDATE OF kind, dedup_key, created_at ON frozen_schema.live FOR EACH ROW WHEN (((new.dedup_key IS NOT NULL) AND (((new.kind IS DISTINCT FROM old.kind) OR (new.dedup_key IS DISTINCT FROM old.dedup_key)) OR (new.created_at IS DISTINCT FROM old.created_at)))) EXECUTE FUNCTION frozen_schema.note_late_dedup();

CREATE TRIGGER late_job AFTER INSERT OR UPDATE ON frozen_schema.live FOR EACH ROW WHEN (((new.state >= 0) AND (((
        CASE new.state
            WHEN 0 THEN new.created_at
            WHEN 1 THEN new.visible_at
            ELSE new.claimed_at
        END >= (clock_timestamp() - '00:00:00.5'::interval)) AND (
        CASE new.state
            WHEN 0 THEN new.created_at
            WHEN 1 THEN new.visible_at
            ELSE new.claimed_at
        END <= (now() + '00:00:10'::interval))) IS NOT TRUE))) EXECUTE FUNCTION frozen_schema.late_job();

CREATE TRIGGER late_turn AFTER INSERT OR UPDATE ON frozen_schema.turn FOR EACH ROW WHEN (((COALESCE(new.due,
        CASE
            WHEN (new.since IS NOT NULL) THEN new.checked_at
            ELSE NULL::timestamp with time zone
        END) < (clock_timestamp() - '00:00:00.5'::interval)) OR (COALESCE(new.due,
        CASE
            WHEN (new.since IS NOT NULL) THEN new.checked_at
            ELSE NULL::timestamp with time zone
        END) > (now() + '00:00:10'::interval)))) EXECUTE FUNCTION frozen_schema.late_turn();

CREATE TRIGGER limits_changed AFTER INSERT OR DELETE OR UPDATE ON frozen_schema.limits FOR EACH ROW EXECUTE FUNCTION frozen_schema.limits_changed();

CREATE TRIGGER limits_deleted AFTER DELETE ON frozen_schema.limits FOR EACH STATEMENT EXECUTE FUNCTION frozen_schema.limits_changed();

CREATE TRIGGER names_changed AFTER INSERT OR DELETE OR UPDATE OF names ON frozen_schema.kind_state FOR EACH ROW EXECUTE FUNCTION frozen_schema.rules_changed();

CREATE TRIGGER rules_changed AFTER INSERT OR DELETE OR UPDATE ON frozen_schema.limits FOR EACH ROW EXECUTE FUNCTION frozen_schema.rules_changed();

CREATE TRIGGER schedule_changed BEFORE INSERT OR UPDATE ON frozen_schema.schedule FOR EACH ROW EXECUTE FUNCTION frozen_schema.schedule_changed();

GRANT USAGE ON SCHEMA frozen_schema TO frozen_schema_producer;
GRANT USAGE ON SCHEMA frozen_schema TO frozen_schema_worker;
GRANT USAGE ON SCHEMA frozen_schema TO frozen_schema_reader;
GRANT USAGE ON SCHEMA frozen_schema TO frozen_schema_operator;

REVOKE ALL ON FUNCTION frozen_schema.child_ended() FROM PUBLIC;

REVOKE ALL ON FUNCTION frozen_schema.entry_added() FROM PUBLIC;

REVOKE ALL ON FUNCTION frozen_schema.job_changed() FROM PUBLIC;

REVOKE ALL ON FUNCTION frozen_schema.job_given_up() FROM PUBLIC;

REVOKE ALL ON FUNCTION frozen_schema.lane_freed() FROM PUBLIC;

REVOKE ALL ON FUNCTION frozen_schema.late_job() FROM PUBLIC;

REVOKE ALL ON FUNCTION frozen_schema.late_turn() FROM PUBLIC;

GRANT SELECT ON TABLE frozen_schema.limits TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.limits TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.limits TO frozen_schema_reader;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.limits TO frozen_schema_operator;

GRANT SELECT ON TABLE frozen_schema.worker TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.worker TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.worker TO frozen_schema_reader;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.worker TO frozen_schema_operator;

REVOKE ALL ON FUNCTION frozen_schema.note_late_dedup() FROM PUBLIC;

REVOKE ALL ON FUNCTION frozen_schema.rules_changed() FROM PUBLIC;

GRANT SELECT ON TABLE frozen_schema.chain_link TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.chain_link TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.chain_link TO frozen_schema_reader;
GRANT SELECT ON TABLE frozen_schema.chain_link TO frozen_schema_operator;

GRANT SELECT ON TABLE frozen_schema.declaration TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.declaration TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.declaration TO frozen_schema_reader;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.declaration TO frozen_schema_operator;

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.finished TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.finished TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.finished TO frozen_schema_reader;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.finished TO frozen_schema_operator;

GRANT SELECT,INSERT,UPDATE ON TABLE frozen_schema.form_token TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.form_token TO frozen_schema_worker;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.form_token TO frozen_schema_operator;

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.live TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.live TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.live TO frozen_schema_reader;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.live TO frozen_schema_operator;

GRANT USAGE ON SEQUENCE frozen_schema.job_id TO frozen_schema_producer;
GRANT USAGE ON SEQUENCE frozen_schema.job_id TO frozen_schema_worker;
GRANT USAGE ON SEQUENCE frozen_schema.job_id TO frozen_schema_operator;

GRANT SELECT,INSERT,DELETE ON TABLE frozen_schema.journal TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.journal TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.journal TO frozen_schema_reader;
GRANT SELECT,INSERT,DELETE ON TABLE frozen_schema.journal TO frozen_schema_operator;

GRANT SELECT,INSERT,UPDATE ON TABLE frozen_schema.once TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.once TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.once TO frozen_schema_reader;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.once TO frozen_schema_operator;

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.output TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.output TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.output TO frozen_schema_reader;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.output TO frozen_schema_operator;

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.payload TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE ON TABLE frozen_schema.payload TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.payload TO frozen_schema_reader;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.payload TO frozen_schema_operator;

GRANT SELECT ON TABLE frozen_schema.jobs TO frozen_schema_producer;
GRANT SELECT ON TABLE frozen_schema.jobs TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.jobs TO frozen_schema_reader;
GRANT SELECT ON TABLE frozen_schema.jobs TO frozen_schema_operator;

GRANT SELECT ON TABLE frozen_schema.journal_entries TO frozen_schema_reader;
GRANT SELECT ON TABLE frozen_schema.journal_entries TO frozen_schema_operator;

GRANT SELECT,INSERT,UPDATE ON TABLE frozen_schema.kept_signal_id TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.kept_signal_id TO frozen_schema_worker;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.kept_signal_id TO frozen_schema_operator;

GRANT SELECT ON TABLE frozen_schema.kind_state TO frozen_schema_producer;
GRANT SELECT,INSERT,UPDATE ON TABLE frozen_schema.kind_state TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.kind_state TO frozen_schema_reader;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.kind_state TO frozen_schema_operator;

GRANT SELECT ON TABLE frozen_schema.lane TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.lane TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.lane TO frozen_schema_reader;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.lane TO frozen_schema_operator;

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.lane_change TO frozen_schema_worker;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.lane_change TO frozen_schema_operator;

GRANT SELECT ON TABLE frozen_schema.migration TO frozen_schema_producer;
GRANT SELECT ON TABLE frozen_schema.migration TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.migration TO frozen_schema_reader;
GRANT SELECT ON TABLE frozen_schema.migration TO frozen_schema_operator;

GRANT INSERT ON TABLE frozen_schema.outbox TO frozen_schema_producer;
GRANT INSERT ON TABLE frozen_schema.outbox TO frozen_schema_worker;
GRANT INSERT ON TABLE frozen_schema.outbox TO frozen_schema_operator;

GRANT SELECT ON TABLE frozen_schema.output_items TO frozen_schema_producer;
GRANT SELECT ON TABLE frozen_schema.output_items TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.output_items TO frozen_schema_reader;
GRANT SELECT ON TABLE frozen_schema.output_items TO frozen_schema_operator;

GRANT SELECT ON TABLE frozen_schema.policy TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.policy TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.policy TO frozen_schema_reader;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.policy TO frozen_schema_operator;

GRANT SELECT ON TABLE frozen_schema.rate_state TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.rate_state TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.rate_state TO frozen_schema_reader;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.rate_state TO frozen_schema_operator;

GRANT SELECT ON TABLE frozen_schema.relay TO frozen_schema_producer;
GRANT SELECT ON TABLE frozen_schema.relay TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.relay TO frozen_schema_operator;

GRANT SELECT,INSERT,UPDATE ON TABLE frozen_schema.requeue_marker TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.requeue_marker TO frozen_schema_worker;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.requeue_marker TO frozen_schema_operator;

GRANT SELECT ON TABLE frozen_schema.run_list TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.run_list TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.run_list TO frozen_schema_reader;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.run_list TO frozen_schema_operator;

GRANT SELECT,INSERT,UPDATE ON TABLE frozen_schema.schedule TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.schedule TO frozen_schema_reader;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.schedule TO frozen_schema_operator;

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.throughput TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.throughput TO frozen_schema_reader;
GRANT SELECT ON TABLE frozen_schema.throughput TO frozen_schema_operator;

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.turn TO frozen_schema_worker;
GRANT SELECT,DELETE ON TABLE frozen_schema.turn TO frozen_schema_operator;

GRANT SELECT,INSERT,UPDATE ON TABLE frozen_schema.unread_report TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.unread_report TO frozen_schema_worker;
GRANT SELECT,INSERT,UPDATE ON TABLE frozen_schema.unread_report TO frozen_schema_operator;

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.wake TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.wake TO frozen_schema_worker;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.wake TO frozen_schema_operator;

GRANT SELECT ON TABLE frozen_schema.wanted_job TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.wanted_job TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.wanted_job TO frozen_schema_operator;

