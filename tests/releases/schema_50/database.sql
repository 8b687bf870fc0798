-- Written by scripts/release/freeze-release 6a9c2382. Never edit it.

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
	place integer,
	places integer,
	starts integer,
	tid tid,
	is_suspect boolean,
	is_late boolean,
	is_cut boolean,
	is_last boolean
);

CREATE TYPE frozen_schema.claim_queue AS (
	place integer,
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
	places integer,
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
	place integer,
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
	place integer,
	places integer,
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
    WHERE run.id = ANY (runs) AND NOT is_live_worker(run.claimed_by)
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
    -- Each kind has three queues, so `(place + 2) / 3` is the index of the kind.
    IF nth IS DISTINCT FROM (offer.place + 2) / 3 THEN
      nth  := (offer.place + 2) / 3;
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
      AND fits(offer.places, runs, offer.scope)
      AND fits(kind.places, runs, kind.key)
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
      cut[offer.place] := cut[offer.place] OR offer.is_cut;
    END IF;

    -- The queue has run out of offers, but perhaps not of jobs. If its kind could start more, stop
    -- here and leave the slots to the next claim, because later offers would overtake those jobs.
    IF offer.is_last AND cut[offer.place] THEN
      EXIT WHEN capacities[own] > 0
        AND fits(kind.places, runs, kind.key)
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

CREATE FUNCTION frozen_schema.advance_cursor(INOUT reached frozen_schema.claim_cursor, places integer, queues frozen_schema.claim_queue[], before txid_snapshot, at timestamp with time zone) RETURNS frozen_schema.claim_cursor
    LANGUAGE plpgsql
    AS $$
DECLARE
  -- The cursor lists the three oldest open transactions, so that a long one, such as an import,
  -- does not hold the bound back. Each costs a lookup in each queue. The bound stops at the fourth.
  open    CONSTANT bigint[] := ARRAY(SELECT txid_snapshot_xip(before) LIMIT 4);
  -- This transaction may store changes, too, and its own snapshot does not list it as open.
  horizon CONSTANT bigint := least(open[4], txid_snapshot_xmax(before), txid_current_if_assigned());
  -- Most transactions commit within 50 ms.
  recent  CONSTANT double precision := date_part('epoch', at) - 0.05;
  -- The bounds of an empty queue.
  changes bigint[]           := array_fill(horizon, ARRAY[places]);
  turns   double precision[] := array_fill(recent, ARRAY[places]);
  jobs    double precision[] := turns;
  queue   claim_queue;
BEGIN
  FOREACH queue IN ARRAY queues LOOP
    changes[queue.place] := least(horizon, queue.first_change);
    turns[queue.place]   := least(recent, date_part('epoch', queue.first_turn));
    jobs[queue.place]    := least(recent, date_part('epoch', queue.first_job));
  END LOOP;

  reached := (
    changes, open[:3], turns, jobs,
    reached.laneless, reached.old_ages, reached.old_turns, reached.unpaid);
END
$$;

CREATE FUNCTION frozen_schema.announce_ids(news text, jobs bigint[]) RETURNS void
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
DECLARE
  channel CONSTANT text := (current_schemas(false))[2];
  ids     CONSTANT bigint[] := CASE WHEN cardinality(jobs) <= 16 THEN jobs ELSE '{NULL}' END;
  earlier CONSTANT bigint :=
    coalesce(nullif(current_setting('venturi.announced', true), '')::bigint, 0);
  total   CONSTANT bigint := earlier + cardinality(ids);
  counted CONSTANT text := set_config('venturi.announced', total::text, true);
  began   CONSTANT timestamptz := clock_timestamp();
  closes  timestamptz;
BEGIN
  -- The server merges the equal notifications of an import. A text that may be too long must fail
  -- here, and not in the relay.
  IF total > 16 OR octet_length(news) > 7000 THEN
    PERFORM pg_notify(channel, news);
    RETURN;
  END IF;

  IF has_table_privilege('outbox', 'INSERT') THEN
    SELECT opening.open_until INTO closes
    FROM relay opening
    -- A later time is from a clock that was set back.
    WHERE opening.open_until BETWEEN began AND began + interval '2 s'
      AND NOT opening.is_over
    ORDER BY opening.open_until DESC
    LIMIT 1;
  END IF;

  -- The lock comes before the look at the clock. So a relay that gets the lock after `closes` knows
  -- that no row will follow.
  IF closes IS NOT NULL AND pg_try_advisory_xact_lock_shared(outbox_key(purpose => 'write')) THEN
    FOR nth_id IN 1 .. cardinality(ids) LOOP
      INSERT INTO outbox
      SELECT txid_current(), earlier + nth_id, ids[nth_id], announce_ids.news
      WHERE clock_timestamp() < closes
      ON CONFLICT DO NOTHING;
      EXIT WHEN NOT FOUND;
      IF nth_id = cardinality(ids) THEN
        RETURN;
      END IF;
    END LOOP;
  END IF;

  PERFORM pg_notify(channel, concat(
    news,
    ';job=' || nullif(array_to_string(ids, ','), ''),
    CASE WHEN earlier = 0 THEN ';commits=1' END));
END
$$;

CREATE FUNCTION frozen_schema.announce_jobs(news text, job bigint) RETURNS void
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  PERFORM announce_ids(news, ARRAY[job]);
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
  IF (SELECT max(wanted.job_id) FROM wanted_job wanted) IS NULL THEN
    RETURN;
  END IF;

  PERFORM announce_ids(news_of_kind(task.kind, due_in => 0, due => NULL), jobs => NULL)
  FROM live job
  WHERE job.kind = task.kind
    AND job.dedup_key = task.dedup_key
    AND job.state < 2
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
  kinds := ARRAY(
    SELECT k.kind FROM (SELECT DISTINCT unnest(kinds)) k (kind)
    WHERE EXISTS (SELECT FROM limits l WHERE l.kind = k.kind AND l.lane = '' AND l.declared OFFSET 0)
       OR EXISTS (SELECT FROM kind_state s WHERE s.kind = k.kind AND s.names IS NOT NULL OFFSET 0)
       OR EXISTS (SELECT FROM policy p WHERE p.kind = k.kind OFFSET 0)
       OR EXISTS (SELECT FROM declaration d WHERE d.kind = k.kind AND (
            d.delays IS NOT NULL OR coalesce(d.per_lane, d.in_all, d.lane_starts, d.kind_starts) IS NOT NULL OR d.ordered OR cardinality(d.names) > 1) OFFSET 0));
  IF kinds = '{}' THEN
    RETURN;
  END IF;
  PERFORM pg_advisory_xact_lock(hashtextextended('venturi declarations ' || (current_schemas(false))[2], 0));

  -- Most kinds have never had another name. To compile and plan the functions that find the names
  -- of a kind would be most of what it costs to start their worker.
  IF NOT EXISTS (SELECT FROM kind_state s WHERE s.kind = ANY (kinds) AND s.names IS NOT NULL)
    AND NOT EXISTS (
      SELECT FROM declaration d WHERE d.kind = ANY (kinds) AND cardinality(d.names) > 1)
  THEN
    FOR single IN
      SELECT ARRAY[d.kind] AS names,
        bool_or(coalesce(d.per_lane, d.in_all, d.lane_starts, d.kind_starts) IS NOT NULL)
          OR bool_or(d.ordered)
          -- Limits that the code no longer has must be deleted.
          OR EXISTS (
            SELECT FROM limits l WHERE l.kind = d.kind AND l.lane = '' AND l.declared OFFSET 0)
          AS has_limits
      FROM declaration d
      WHERE d.kind = ANY (kinds) AND EXISTS (SELECT FROM worker w WHERE w.name = d.worker OFFSET 0)
      GROUP BY d.kind
      ORDER BY d.kind
    LOOP
      IF single.has_limits THEN
        PERFORM store_strictest_limits(single.names);
      END IF;
      PERFORM store_policy(single.names);
    END LOOP;
    RETURN;
  END IF;

  kinds := current_names_of(ARRAY(
    SELECT unnest(kinds)
    UNION
    SELECT unnest(s.names) FROM kind_state s WHERE s.kind = ANY (kinds)));
  PERFORM derive_names(kinds);
  PERFORM store_strictest_limits(g.names)
  FROM (SELECT DISTINCT names_of(n.kind) FROM unnest(kinds) k (kind), unnest(declared_names(k.kind)) n (kind) ORDER BY 1) g (names);
  PERFORM store_policy(wanted_names(k.kind)) FROM unnest(kinds) k (kind);
END
$$;

CREATE FUNCTION frozen_schema.batch_due(kinds text[], size integer, linger double precision, OUT due timestamp with time zone, OUT has_rate boolean) RETURNS record
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  SELECT b.due, b.has_rate INTO due, has_rate FROM next_batch(kinds, size, linger, NULL) b;
END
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
      kind, dedup_key, payload, trace, lane, parent, unique_key, origins)
    SELECT id, coalesce(created_at, now()), coalesce(visible_at, now()), statement_timestamp(),
      greatest(run_count, 0), greatest(least(failure_count, run_count), 0),
      greatest(least(priority, 2), 0), 5, 5,
      claimed_by, carry, 'by ' || by_user,
      kind, dedup_key, payload, trace, lane, parent, unique_key, origins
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

CREATE FUNCTION frozen_schema.changed_lanes(kinds text[], reached frozen_schema.claim_cursor) RETURNS text[]
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  RETURN (
    SELECT coalesce(array_agg(untaken.lane), '{}')
    FROM (
      SELECT change.*
      -- Each kind has three queues in the cursor, one for each priority.
      FROM generate_series(1, 3 * cardinality(kinds)) queue (nth),
        changes_behind(
          of_kind => kinds[(queue.nth + 2) / 3],
          of_priority => ((queue.nth - 1) % 3)::smallint,
          first => reached.changes[queue.nth],
          open => reached.open) change
      LIMIT 500) untaken
    HAVING count(*) < 500 AND bool_or(untaken.sweeps) IS NOT TRUE);
END
$$;

CREATE FUNCTION frozen_schema.changes_behind(of_kind text, of_priority smallint, first bigint, open bigint[]) RETURNS TABLE(xid bigint, lane text, sweeps boolean)
    LANGUAGE sql STABLE
    AS $$
  SELECT in_range.*
  -- One index scan for each open transaction. The appended NULL stands for the scan from `first` up
  -- to the largest bigint.
  FROM (SELECT unnest(open || NULL::bigint)) scan (xid)
  CROSS JOIN LATERAL (
    SELECT change.xid, change.lane, change.sweeps
    FROM lane_change change
    WHERE change.kind = of_kind
      AND change.priority = of_priority
      AND change.xid BETWEEN coalesce(scan.xid, first, 0)
        AND coalesce(scan.xid, 9223372036854775807)
    ORDER BY change.xid
    OFFSET 0) in_range
  -- The last scan covers the open transactions from `first` on.
  WHERE scan.xid IS NULL OR scan.xid < first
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

CREATE FUNCTION frozen_schema.check_lane(job frozen_schema.named_job, beside bigint[], first_change bigint, at timestamp with time zone, OUT left_as integer, OUT rate frozen_schema.rate, OUT running_since timestamp with time zone, OUT rules_hash bigint, OUT rows_read integer) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  names        CONSTANT text[] := ARRAY[job.kind];
  rule         record;
  own          record;
  claims       timestamptz[] := '{}';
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

  has_capacity := (rule.cools_until > at) IS NOT TRUE;
  IF has_capacity AND rule.most IS NOT NULL THEN
    SELECT runs.claims INTO claims FROM runs_in_lane(names, job.lane, running_since) runs;
    has_capacity := cardinality(claims) + cardinality(beside) < rule.most;
    rows_read    := rows_read + cardinality(claims);
  END IF;
  IF has_capacity AND rate.starts IS NOT NULL THEN
    has_capacity :=
      cardinality(beside) < (room_in_rate(names, job.lane, rate, job.created_at, at)).room;
  END IF;

  left_as := CASE
    WHEN NOT has_capacity AND is_queued THEN 3
    WHEN NOT has_capacity OR NOT is_quiet THEN 2
    WHEN rule.ordered AND is_next_in_order(job, rule.stops, first_change, running_since, at)
      THEN NULL
    WHEN rule.ordered OR NOT is_first_in_lane(job, beside, first_change) THEN 2
  END;
  IF rule.most IS NOT NULL THEN
    running_since := least(claims[1], at);
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.check_new_job(payload json, lane text) RETURNS void
    LANGUAGE plpgsql STABLE
    AS $_$
BEGIN
  IF octet_length(payload::text) > 1000000 THEN
    RAISE EXCEPTION 'venturi: the payload has % bytes, at most 1000000 are stored',
      octet_length(payload::text)
      USING ERRCODE = '22023', HINT = 'Store the data elsewhere and enqueue its name.';
  END IF;

  -- Not in store_keyed, because stored schedules may have such lanes.
  IF lane COLLATE "C" ~ '^(/([^/]*/)?)?$' THEN
    RAISE EXCEPTION 'venturi: the lane % has no name; NULL means none', quote_literal(lane)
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
    WHEN octet_length(value::text) > 1000000
      THEN format('the value has %s bytes, at most 1000000 are stored', octet_length(value::text))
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
    WHEN decision NOT IN ('keep', 'replace', 'with', 'independent', 'coalesce') THEN
      format(
        'the decision about a duplicate is %L, not keep, replace, independent or coalesce',
        decision)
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
    start => NULL,
    at => clock_timestamp());

  -- Leave out the changes of shared lanes, which have the empty kind. Each worker takes those.
  queues  := ARRAY(SELECT queue FROM unnest(all_queues.queues) queue WHERE queue.kind > '');
  changed := take_all_changes(queues, quotas => all_queues.room, lanes => '{}');

  -- Store the turns. Through a shared lane or another name, a kind that has workers may get a
  -- turn, too. Those workers have to hear of it.
  IF changed.lanes <> '{}' THEN
    PERFORM wake_workers(woken.kind)
    FROM
      store_turns(
        visit_lanes(changed.lanes, kinds, reached => NULL, at => clock_timestamp()),
        ids => '{}', scopes => '{}', served => '{}', missed => NULL, passes => false,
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
  before  CONSTANT txid_snapshot := txid_current_snapshot();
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
    reached := recall_passed_lanes(reached, claim);
  END IF;

  -- Step 1: read the head of each queue. If that takes more than 0.2 ms plus 0.05 ms for each kind,
  -- deleted rows are probably in the way, and the worker gets a cursor. An existing one moves on.
  began := clock_timestamp();
  heads := survey_queues(claim, start => reached, at => began);
  took  := date_part('epoch', clock_timestamp() - began);
  IF reached.changes IS NOT NULL OR took > 0.0002 + 0.00005 * cardinality(claim.kinds) THEN
    reached := advance_cursor(reached, cardinality(heads.room), heads.queues, before, at => began);
  ELSE
    took := NULL;
  END IF;

  -- Step 2: lock the lanes that have changes.
  changed := take_all_changes(heads.queues, quotas => heads.room, lanes => vacated);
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
  IF queue.first_job IS NULL AND heads.room[queue.place] > 0 THEN
    -- It has no first job without a lane, so all are in lanes.
    -- Each job may need the lock of a lane, hence the maximum.
    at   := clock_timestamp();
    jobs := least(heads.room[queue.place], 100);
    tids := serve_short_round(claim, queue, jobs, surveyed_at => began, at => at);
    IF tids IS NULL THEN
      backlog := (
        queue.place,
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
    -- A reply with a backlog and without a time means that the read of all queues was skipped. This
    -- claim has made that read, so it reports a time in any case.
    took := coalesce(took, CASE WHEN backlog.place > 0 THEN 0 END);
  ELSIF heads.room[queue.place] = claim.want THEN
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
    THEN visit_lanes(opened.lanes, claim.kinds, reached, clock_timestamp())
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
      heads      := survey_queues(claim, start => reached, at => at);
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

CREATE FUNCTION frozen_schema.choose_jobs(kinds text[], room integer[], after text[], floor integer, want integer, skip bigint[], suspect boolean, hints jsonb) RETURNS TABLE(tid tid, is_suspect boolean, at timestamp with time zone, free_in double precision, more boolean, limited boolean, served boolean, reached text[], slow jsonb)
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
DECLARE
  -- The triggers of a settlement in the same statement fire only at its end. So another claim has to follow.
  settles CONSTANT boolean := txid_current_if_assigned() IS NOT NULL;
  start   claim_cursor;
BEGIN
  PERFORM older_worker_claims(kinds);
  -- These workers don't remember when jobs without a lane had their turn.
  IF random() < 0.5 THEN
    start.laneless := array_fill('infinity'::double precision, ARRAY[3 * cardinality(kinds)]);
  END IF;
  -- With `limited`, they claim after each run. Another kind may wait in its lane.
  RETURN QUERY
  SELECT p.tid, false, p.at, CASE WHEN settles THEN 0 ELSE p.free_in END, p.more OR p.served, true, p.served, after, '{}'::jsonb
  FROM propose_jobs((kinds, room, floor, want, 4, skip, suspect), start) p;
END
$$;

CREATE FUNCTION frozen_schema.choose_named(ids bigint[], kinds text[], room integer[], want integer, skip bigint[], unblocked text[], first_changes bigint[], OUT tids tid[], OUT at timestamp with time zone, OUT counted bigint[], OUT kept bigint[], OUT left_jobs frozen_schema.named_job[], OUT reasons integer[]) RETURNS record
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
      WHEN job.lane IS NOT NULL AND first_changes IS NULL THEN 2
      WHEN has_slot AND NOT job.needs_search THEN NULL
      WHEN job.lane IS NOT NULL OR job.is_limited THEN 2
      ELSE 1
    END;

    -- The job has to get past the limits of its kind, the rules of its lane, and the row lock.
    IF left_as IS NULL AND job.is_limited THEN
      kind    := coalesce(
        held[nth], room_for_named(job, is_unblocked => job.kind = ANY (unblocked)));
      left_as := CASE
        WHEN least(kind.places, kind.starts) <= 0
          OR kind.key IS NOT NULL AND job.kind <> ALL (unblocked) THEN 2
      END;
      held[nth] := kind;
    END IF;
    IF left_as IS NULL AND job.lane IS NOT NULL THEN
      lane    := enter_lane(job, in_lanes, first_changes[nth]);
      left_as := lane.left_as;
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
      kind.places := kind.places - 1;
      kind.starts := kind.starts - 1;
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

CREATE FUNCTION frozen_schema.claim_by_turns(worker text, leases double precision[], claim frozen_schema.claim_request, start text, bounded boolean, vacated_kinds text[], vacated_lanes text[], survey_lasts double precision, favour frozen_schema.claim_favour) RETURNS SETOF frozen_schema.claim_row
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  RETURN QUERY
  SELECT *
  FROM claim_by_turns(
    worker, leases, claim, start, bounded, vacated_kinds, vacated_lanes, survey_lasts, favour,
    is_ahead => false);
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
  known   claim_cursor;
  choice  record;
  report  claim_row;
  tids    tid[];
  at      timestamptz := clock_timestamp();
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
    known := split_part(start, '/', 1)::claim_cursor;
    -- After a move or a failover, the cursor may have the higher transaction IDs of another server.
    IF NOT bounded OR txid_snapshot_xmax(txid_current_snapshot()) < ANY (known.changes) THEN
      known := (
        NULL, NULL, NULL, NULL,  -- no bounds for the scans: changes, open, turns, jobs
        -- These only serve fairness between queues and lanes, so they can stay.
        known.laneless, known.old_ages, known.old_turns, known.unpaid);
    END IF;
    choice         := choose_by_turns(claim, favour, vacated, reached => known);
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
      job.start_by, job.failure_count, job.carry, job.trace, job.lane, job.parent,
      job.losses >= 2,        -- suspect
      -- A large payload is in a table of its own.
      coalesce(job.payload, CASE
        WHEN is_ahead THEN payload_within_budget(job.id)
        ELSE (SELECT large.body FROM payload large WHERE large.job_id = job.id)
      END),
      -- The columns that only the first row has, from `more` to `reached`.
      NULL::boolean, NULL::boolean, NULL::double precision, NULL::boolean, NULL::boolean,
      NULL::text[], NULL::double precision, NULL::text;
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.claim_named(worker text, leases double precision[], kinds text[], room integer[], want integer, ids bigint[], skip bigint[], is_beat boolean, unblocked text[]) RETURNS TABLE(id bigint, run_count integer, kind text, priority smallint, created_at timestamp with time zone, visible_at timestamp with time zone, claimed_at timestamp with time zone, too_late boolean, batch_limit integer, failure_count integer, carry json, trace text, lane text, parent bigint, suspect boolean, payload json, left_as integer, is_untold boolean, outbox_state text)
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  RETURN QUERY
  SELECT * FROM claim_named(worker, leases, kinds, room, want, ids, skip, is_beat, unblocked, NULL);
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
    taken        := take_news(opens => false);
    relayed      := taken.jobs;
    outbox_state := coalesce(taken.state, 'open');
  END IF;
  RETURN NEXT;

  choice := choose_named(ids || relayed, kinds, room, want, skip, unblocked, first_changes);
  IF NOT relayed <@ choice.kept THEN
    PERFORM send_news(taken.jobs, taken.news, choice.kept);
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
      CASE WHEN run.failure_count > 0 THEN run.batch_limit END,
      run.failure_count, run.carry, run.trace, run.lane, run.parent,
      false,  -- suspect
      coalesce(run.payload, (SELECT large.body FROM payload large WHERE large.job_id = run.id)),
      NULL::int, NULL::boolean, NULL::text;  -- left_as, is_untold, outbox_state
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.coalesce_task(task frozen_schema.new_task, at timestamp with time zone) RETURNS frozen_schema.stored_task
    LANGUAGE plpgsql
    AS $$
DECLARE
  pending merge_candidate;
  stored  stored_task;
  since   timestamptz;
BEGIN
  task.dedup_key := coalescing_key(task, at);
  -- With an older snapshot, the lock would fail the transaction if the job has started since.
  IF sees_new_commits() THEN
    since := look_back_for_equal(task, at);
    SELECT job.id, job.priority, job.visible_at, job.start_by
    INTO pending.id, pending.priority, pending.visible_at, pending.start_by
    FROM live job
    WHERE job.kind = task.kind
      AND job.dedup_key = task.dedup_key
      AND job.state < 2
      AND job.created_at >= since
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
        coalesce(job.payload, (SELECT large.body FROM payload large WHERE large.job_id = job.id)))
    -- The newest, so that the older ones are free for the workers.
    ORDER BY job.created_at DESC
    LIMIT 1
    FOR UPDATE OF job SKIP LOCKED;
  END IF;

  -- A run may have come and stored a step between the snapshot and the lock.
  IF pending.id IS NULL OR NOT takes_tasks(pending.id, run_count => NULL) THEN
    RETURN insert_task(task, at);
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

CREATE FUNCTION frozen_schema.complete_jobs(worker text, ids bigint[], runs integer[], last_note text, attachments json[], OUT answer smallint) RETURNS smallint
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  answer := complete_jobs(worker, ids, runs, last_note, attachments, slot_wait => 0);
END
$$;

CREATE FUNCTION frozen_schema.complete_jobs(worker text, ids bigint[], runs integer[], last_note text, attachments json[], slot_wait double precision, OUT answer smallint) RETURNS smallint
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
  twin record;
BEGIN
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
  answer := 0;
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
    -- A role that was made by the script for an older release must still complete its jobs.
    IF has_table_privilege('kept_signal_id', 'INSERT') THEN
      PERFORM remember_signal_ids(job, series => NULL, binds_next_job => false);
    END IF;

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
    PERFORM note_rules(OLD.kind, OLD.lane);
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
  state   lane;
  stored  tid;
  expires timestamptz;
BEGIN
  SELECT latest.tid, latest.debt, latest.memory, latest.times, latest.starts
  INTO stored, state.debt, state.memory, state.times, state.starts
  FROM stored_starts(name, lane) latest;

  -- The buckets belong to one name, but the debt to all names together.
  IF names[2] IS NULL THEN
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
  ELSIF of_lane ^@ '/' THEN
    RETURN ARRAY(
      SELECT run.id
      FROM live run, generate_series(1, (SELECT 1)) in_order
      WHERE run.lane = of_lane AND run.state = 2 AND run.lane >= '/' AND run.lane < '0'
      ORDER BY run.claimed_at
      LIMIT (SELECT NULL::int));
  END IF;
  RETURN ARRAY(
    SELECT run.id
    FROM live run
    WHERE run.kind = ANY (names) AND run.lane = of_lane AND run.run_count > 0
      AND run.state > 0 AND run.state = (SELECT 2::smallint));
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

SET default_tablespace = '';

SET default_table_access_method = heap;

CREATE TABLE frozen_schema.lane (
    kind text NOT NULL COLLATE pg_catalog."C",
    lane text NOT NULL COLLATE pg_catalog."C",
    next_start timestamp with time zone,
    released_at timestamp with time zone,
    cools_until timestamp with time zone,
    debt double precision,
    memory double precision,
    times timestamp with time zone[],
    starts integer[]
)
WITH (fillfactor='50', autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='1000');

CREATE FUNCTION frozen_schema.debt_of(state frozen_schema.lane, rate frozen_schema.rate, since timestamp with time zone, at timestamp with time zone) RETURNS double precision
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
    CONSTRAINT live_valid CHECK ((((priority >= 0) AND (priority <= 2)) AND ((state >= '-1'::integer) AND (state <= 2)) AND ((octet_length(kind) >= 1) AND (octet_length(kind) <= 100)) AND ((failure_count >= 0) AND (failure_count <= run_count)) AND ((state >= 0) OR (COALESCE(lane, ''::text) > ''::text)) AND
CASE
    WHEN (state = 2) THEN ((run_count > 0) AND (claimed_by IS NOT NULL) AND (claim_expires_at IS NOT NULL))
    ELSE ((COALESCE(claim_expires_at, cancel_requested_at) IS NULL) AND (claimed_by IS NULL))
END))
)
WITH (autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='5000', autovacuum_vacuum_insert_scale_factor='0', autovacuum_vacuum_insert_threshold='100000', autovacuum_analyze_scale_factor='0', autovacuum_analyze_threshold='50000', autovacuum_vacuum_cost_delay='0', vacuum_index_cleanup='on', vacuum_truncate=off, fillfactor='45', toast.autovacuum_vacuum_scale_factor='0', toast.autovacuum_vacuum_threshold='5000', toast.vacuum_truncate=off);

CREATE FUNCTION frozen_schema.delete_locked(ids bigint[]) RETURNS SETOF frozen_schema.live
    LANGUAGE plpgsql STRICT ROWS 1
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
BEGIN
  RETURN QUERY DELETE FROM live j WHERE j.id = ANY (ids) RETURNING j.*;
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

CREATE FUNCTION frozen_schema.due_lanes(of_kind text, most integer) RETURNS TABLE(lane text, since timestamp with time zone)
    LANGUAGE sql STABLE
    AS $$
  SELECT due.lane COLLATE "default", min(due.since)
  FROM (
    -- Ready jobs without a lane.
    SELECT '' COLLATE "C", job.visible_at
    FROM unnest('{0,1,2}'::smallint[]) level (priority)
    CROSS JOIN LATERAL (
      SELECT job.visible_at
      FROM live job
      WHERE job.state = 0 AND job.kind = of_kind AND job.priority = level.priority
      ORDER BY job.created_at
      LIMIT most) job
    UNION ALL
    -- The first ready job of each lane and priority.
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
    UNION ALL
    -- Jobs that are due, but that no worker has made ready yet.
    (SELECT coalesce(job.lane, ''), job.visible_at
     FROM live job
     WHERE job.state = 1 AND job.kind = of_kind AND job.visible_at <= now()
     ORDER BY job.visible_at
     LIMIT most)) due (lane, since)
  GROUP BY due.lane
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

CREATE FUNCTION frozen_schema.enqueue(kind text, payload json DEFAULT 'null'::json, priority integer DEFAULT 1, delay double precision DEFAULT 0, dedup_key text DEFAULT NULL::text, on_duplicate text DEFAULT 'replace'::text, due_at timestamp with time zone DEFAULT NULL::timestamp with time zone, notify boolean DEFAULT true, start_within double precision DEFAULT NULL::double precision, once_key text DEFAULT NULL::text, once_for double precision DEFAULT NULL::double precision, lane text DEFAULT NULL::text, debounce double precision DEFAULT NULL::double precision, debounce_at_most double precision DEFAULT NULL::double precision, until_ended boolean DEFAULT false) RETURNS bigint
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  PERFORM check_new_job(payload, lane);
  IF on_duplicate IS NULL OR on_duplicate = 'with' THEN
    RAISE EXCEPTION 'venturi: on_duplicate is %, not keep, replace, independent or coalesce',
      coalesce(quote_literal(on_duplicate), 'NULL')
      USING ERRCODE = '22023';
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
      trace            => current_trace(),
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
    notify, trace, start_within, once_key, once_for, created_at, lane, debounce_at_most,
    until_ended) stored;
END
$$;

CREATE FUNCTION frozen_schema.enter_lane(job frozen_schema.named_job, starting frozen_schema.named_job[], first_change bigint, OUT left_as integer, OUT rate frozen_schema.rate) RETURNS record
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
  checked := check_lane(job, beside, first_change, clock_timestamp());
  left_as := checked.left_as;
  rate    := checked.rate;
  IF left_as IS NULL AND lane_entries_read() - entries > checked.rows_read + most_ended THEN
    PERFORM store_bound(job, checked.running_since, checked.rules_hash);
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.entry_added() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $_$
DECLARE
  -- The name of a signal that a worker of schema 31 could not decode. See `replace_refused_signal`.
  refused CONSTANT text := CASE
    WHEN NEW.event = 14
      THEN substring(NEW.note COLLATE "C" FROM '^(.*) [(]refused, entry [0-9]+[)]$')
  END;
BEGIN
  IF TG_TABLE_SCHEMA <> (current_schemas(false))[2] THEN
    PERFORM refuse_foreign_table();
  END IF;

  IF is_restored(NEW.at) THEN
    -- A refused signal keeps its time, so it looks like a restored row, too.
    IF refused IS NOT NULL AND NOT is_loading_dump() THEN
      PERFORM replace_refused_signal(
        NEW.job_id, NEW.run_no, name => refused COLLATE "default", refused => NEW.attachment);
    END IF;
    RETURN NEW;

  ELSIF NEW.event = 7 THEN
    IF NEW.waits IS NULL THEN
      -- An older worker describes its wait in the note.
      NEW.waits := waits_in_note(
        NEW.note,
        seconds => (
          SELECT extract(epoch FROM job.visible_at) - extract(epoch FROM NEW.at)
          FROM live job
          WHERE job.id = NEW.job_id));
    ELSIF NEW.waits @? '$[*].until' THEN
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
  expired CONSTANT text[] := ARRAY(SELECT w.name FROM worker w WHERE w.expires_at <= now() ORDER BY w.name);
  -- This is seldom true, so most workers start and stop without compiling the functions for it.
  has_doubts_or_names CONSTANT boolean := EXISTS (
    SELECT
    FROM worker w, unnest(w.kinds) own (kind)
    WHERE w.seen_at = now()
      AND (EXISTS (SELECT FROM policy p WHERE p.kind = own.kind AND p.is_in_doubt OFFSET 0)
        OR EXISTS (
          SELECT FROM kind_state s WHERE s.kind = own.kind AND s.names IS NOT NULL OFFSET 0)));
BEGIN
  IF has_doubts_or_names THEN
    PERFORM confirm_policies();
  END IF;
  IF expired <> '{}' THEN
    UPDATE worker u SET remove_at = now() + grace WHERE u.name = ANY (ARRAY(
      SELECT w.name FROM worker w
      WHERE w.name = ANY (expired) AND w.expires_at <= now() AND (w.remove_at IS NULL OR after_outage AND isfinite(w.remove_at))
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
  RETURN (SELECT min(extract(epoch FROM greatest(w.remove_at, now()) - now())) FROM worker w WHERE w.name = ANY (expired));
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

CREATE FUNCTION frozen_schema.find_candidate(task frozen_schema.new_task, skip bigint[]) RETURNS frozen_schema.merge_candidate
    LANGUAGE plpgsql
    AS $$
DECLARE
  pending merge_candidate;
BEGIN
  IF task.debounce_at_most IS NOT NULL OR task.until_ended THEN
    skip := passed_over(
      task.kind, task.dedup_key, skip,
      debounces => task.debounce_at_most IS NOT NULL, until_ended => task.until_ended);
  END IF;

  SELECT job.id,
    -- The version. One transaction never gives two versions of a row the same ctid.
    format('%s.%s.%s.%s', job.id, job.run_count, job.xmin, job.ctid),
    job.state, job.priority, job.lane,
    coalesce(job.payload, (SELECT large.body FROM payload large WHERE large.job_id = job.id)),
    job.payload IS NULL,  -- is_large
    job.carry, job.created_at, job.visible_at, job.start_by, job.run_count, job.failure_count,
    job.deferred_run = job.run_count  -- is_deferred
  INTO pending
  FROM live job
  WHERE job.kind = task.kind
    AND job.dedup_key = task.dedup_key
    AND job.state < 2
    AND job.id <> ALL (coalesce(skip, '{}'))
    AND takes_tasks(job.id, job.run_count)
  -- A job that was fetched ahead took no tasks while it waited, so a newer job may have them. If
  -- it came back and took the next one, the task between them would run last.
  ORDER BY CASE WHEN job.ahead_run = job.run_count THEN job.id END DESC NULLS FIRST,
    job.created_at, job.id
  LIMIT 1;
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
      SELECT queue.place, queue.age, best.*
      FROM unnest(queues) queue,
        LATERAL (
          SELECT ahead.since, ahead.due, count(*) OVER () AS turns
          FROM (
            SELECT own.since, own.due
            FROM turn own
            WHERE own.kind = queue.kind
              AND own.priority = queue.priority
              AND own.due BETWEEN queue.first_turn AND at
            ORDER BY own.due
            LIMIT 500 / cardinality(queues)) ahead
          -- Of lanes with the same age, take the last. The age then applies until all are served.
          ORDER BY ahead.since, ahead.due DESC
          LIMIT 1) best
      WHERE queue.age IS NOT NULL
    LOOP
      reached.unpaid := reached.unpaid + oldest.turns;
      IF oldest.since < oldest.age THEN
        reached.old_ages[oldest.place]  := date_part('epoch', oldest.since);
        reached.old_turns[oldest.place] := date_part('epoch', oldest.due);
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

CREATE FUNCTION frozen_schema.first_ready_jobs(of_kind text, of_priority integer, of_lane text, size integer) RETURNS TABLE(id bigint, state smallint, created_at timestamp with time zone, visible_at timestamp with time zone, start_by timestamp with time zone, losses smallint)
    LANGUAGE sql STABLE
    AS $$
  -- Without a lane.
  (SELECT job.id, job.state, job.created_at, job.visible_at, job.start_by, job.losses
   FROM live job, generate_series(1, (SELECT 1)) in_order
   WHERE of_lane = ''
     AND job.state = 0
     AND job.kind = of_kind AND job.priority = of_priority
   ORDER BY job.created_at, job.id
   LIMIT size)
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
   ORDER BY job.created_at, job.id
   LIMIT size)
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
    -- A sweep is a change for many other lanes. It only names the lane at which it goes on.
    AND NOT change.sweeps
    AND EXISTS (TABLE idle);
END
$$;

CREATE FUNCTION frozen_schema.forget_links(most integer) RETURNS bigint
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
    WHERE member.check_at < now()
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

CREATE FUNCTION frozen_schema.gap_of_starts(starts integer, period double precision, burst integer) RETURNS double precision
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    RETURN (ceil((((1000000)::double precision * period) / (((starts - burst) + 1))::double precision)) / (1000000)::double precision);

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

CREATE FUNCTION frozen_schema.give_way(job bigint, key_lock bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
  jobs     CONSTANT bigint[] := nullif(current_setting('venturi.held_jobs', true), '');
  keys     CONSTANT bigint[] := nullif(current_setting('venturi.held_keys', true), '');
  deadline timestamptz;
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
    -- The wait is a courtesy, so it must not cause a timeout of this session.
    deadline := coalesce(deadline, clock_timestamp() + least(
      interval '3 s',
      nullif(current_setting('lock_timeout')::interval, '0'),
      nullif(current_setting('statement_timeout')::interval, '0') / 4));
    EXIT WHEN clock_timestamp() >= deadline;
    PERFORM pg_sleep(0.005);
  END LOOP;
END
$$;

CREATE FUNCTION frozen_schema.hand_over(job bigint, next_kind text, next_payload json, is_discarded boolean) RETURNS bigint
    LANGUAGE sql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
  SELECT hand_over(job, next_kind, next_payload, is_discarded, NULL)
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

  SELECT own.run_count, own.priority, own.trace, own.unique_key, own.origins,
    coalesce(nullif(own.lane, ''), next_lane) AS lane,
    -- The job of a schedule has the time of its occurrence as `created_at`.
    CASE WHEN schedules <> '{}' THEN own.created_at ELSE now() END AS created_at
  INTO STRICT ending
  FROM live own
  WHERE own.id = job;
  IF ending.unique_key IS NOT NULL THEN
    PERFORM refuse_if_replaced(job);
  END IF;

  INSERT INTO live AS new_job (
    state, lane, kind, priority, payload, trace, unique_key, origins, created_at)
  VALUES (
    CASE WHEN ending.lane IS NULL THEN 0 ELSE -1 END,
    ending.lane, next_kind, ending.priority,
    CASE WHEN NOT is_large THEN next_payload END,
    ending.trace, ending.unique_key, ending.origins, ending.created_at)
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
    FROM unnest(queues) queue, LATERAL (
      SELECT change.xid
      FROM lane_change change
      WHERE change.kind = queue.kind AND change.priority = queue.priority
        AND change.xid >= queue.first_change
      ORDER BY change.xid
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
      AND coalesce(s.resume_at, s.next_at, '-infinity') <= statement_timestamp());
END
$$;

CREATE FUNCTION frozen_schema.has_form_token_in_once(token text) RETURNS boolean
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    AS $$
BEGIN
  RETURN EXISTS (
    SELECT FROM once used
    WHERE used.kind = '' AND used.key = chr(1) || token COLLATE "C");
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

  -- The jobs of all kinds take slots. The order is that of the index of the leases.
  RETURN 0.9 * slots > (
    SELECT count(*)
    FROM (
      SELECT
      FROM live run, generate_series(1, (SELECT 1)) in_order
      WHERE run.state = 2 AND run.claimed_by = ANY (workers)
      ORDER BY run.claim_expires_at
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
    CROSS JOIN runs_in_own_lane(of_kind, of_lane, running_since) runs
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
    AS $$
DECLARE
  most_rows CONSTANT int := 1000;
BEGIN
  RETURN EXISTS (
    SELECT FROM (SELECT w.job_id, row_number() OVER () AS nth FROM wake w) w
    WHERE kinds IS NULL OR w.nth > most_rows OR (SELECT j.kind FROM live j WHERE j.id = w.job_id) = ANY (kinds));
END
$$;

CREATE FUNCTION frozen_schema.hash_of_rules(names text[], ordered boolean) RETURNS bigint
    LANGUAGE sql IMMUTABLE
    AS $$
  SELECT CASE
    WHEN ordered OR names[2] IS NOT NULL THEN hash_array_extended(names, (ordered IS TRUE)::int)
  END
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
  held    bigint;
  ignored boolean;
BEGIN
  -- It looks once more after the lock, because the job may have changed before that.
  LOOP
    pending := find_candidate(task, skip);
    IF expected IS DISTINCT FROM '*' AND expected IS DISTINCT FROM pending.version THEN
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
    held.places  := 0;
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
    names, held.key, capacity.places, capacity.starts, capacity.free_at,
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
      AND holder.cancel_requested_at IS NULL);
END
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
BEGIN
  trace := coalesce(trace, current_trace());
  INSERT INTO live AS job (
    created_at, visible_at, state, lane, kind, priority, dedup_key,
    payload, trace, start_by)
  VALUES (
    at, visible, state, lane, kind, priority, dedup_key,
    CASE WHEN NOT large THEN payload END, trace, late)
  RETURNING job.id INTO id;
  IF large THEN
    INSERT INTO payload (job_id, body) VALUES (id, payload);
  END IF;

  due_in := nullif(date_part('epoch', visible - at), 0);
  IF news IS NOT NULL AND due_in IS NULL THEN
    PERFORM announce_ids(news || ';0', jobs => ARRAY[id]);
  ELSIF news IS NOT NULL THEN
    PERFORM announce_ids(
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

CREATE FUNCTION frozen_schema.insert_task(task frozen_schema.new_task, at timestamp with time zone) RETURNS frozen_schema.stored_task
    LANGUAGE plpgsql
    AS $$
DECLARE
  due      CONSTANT timestamptz := due_time(task, at, job => NULL, keeps => false);
  is_large CONSTANT boolean := octet_length(task.payload::text) > 1024;
  job      bigint;
BEGIN
  INSERT INTO live (
    created_at, visible_at, state, lane, kind, priority, dedup_key, payload, trace, start_by,
    unique_key)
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
    CASE WHEN task.until_ended THEN task.once_key END)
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
  mark CONSTANT text := 'by erase_lane';
BEGIN
  RETURN its_note IS NOT DISTINCT FROM mark
    OR EXISTS (
      SELECT FROM journal entry
      WHERE entry.job_id = job
        AND entry.run_no + 0 = run
        AND entry.event + 0 = 12
        AND entry.note || '' = mark);  -- `|| ''` hides this condition from the indexes, too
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

CREATE FUNCTION frozen_schema.is_first_in_lane(job frozen_schema.named_job, beside bigint[], first_change bigint) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  since CONSTANT timestamptz :=
    CASE WHEN first_change IS NULL THEN '-infinity' ELSE job.created_at - interval '1 s' END;
BEGIN
  PERFORM
  FROM live other
  WHERE other.state = -1
    AND other.kind = job.kind
    AND other.priority = ANY (('{0,1,2}'::smallint[])[:job.priority + 1])
    AND other.lane = job.lane
    AND other.created_at >= since
    AND other.id <> ALL (beside)
    -- IS TRUE hides this condition from the indexes.
    AND ((other.priority, other.created_at, other.id)
      < (job.priority, job.created_at, job.id)) IS TRUE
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

CREATE FUNCTION frozen_schema.is_next_in_order(job frozen_schema.named_job, stops boolean, first_change bigint, running_since timestamp with time zone, at timestamp with time zone) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  names  CONSTANT text[] := ARRAY[job.kind];
  oldest timestamptz := '-infinity';
BEGIN
  IF first_change IS NOT NULL THEN
    SELECT coalesce(min(found.since), '-infinity') INTO oldest
    FROM (
      SELECT change.since
      FROM lane_change change
      WHERE change.kind = job.kind AND change.priority = ANY ('{0,1,2}')
        AND change.xid >= first_change AND change.lane = job.lane
      UNION ALL
      SELECT '-infinity'
      FROM lane_change change
      WHERE change.kind = job.kind AND change.priority = ANY ('{0,1,2}')
        AND change.xid >= first_change AND change.sweeps) found;
  END IF;
  -- A delayed job may be due before its transaction commits, as in visit_lanes.
  RETURN (next_in_order(names, job.lane, stops, oldest)).id IS NOT DISTINCT FROM job.id
    AND (overdue_in_lane(names, job.lane, running_since - interval '10 s', at, most => 1)).id
      IS NULL;
END
$$;

CREATE FUNCTION frozen_schema.is_once_key(key text) RETURNS boolean
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    RETURN (ascii(key) > 1);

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

CREATE FUNCTION frozen_schema.is_restored(written_at timestamp with time zone) RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
  SELECT written_at < least(now(), statement_timestamp())
$$;

CREATE FUNCTION frozen_schema.is_same_json(one json, other json) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  RETURN one::text = other::text OR one::jsonb = other::jsonb;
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
      UNION ALL
      SELECT older.binds_next_job
      FROM signal_id_in_once(address.kind, address.key, id_note) older
      OFFSET 0) earlier
    WHERE earlier.binds_next_job OR NOT takes_signals);
END
$$;

CREATE FUNCTION frozen_schema.is_undone_copy(kind text, lane text, changed_at timestamp with time zone, cools_until timestamp with time zone) RETURNS boolean
    LANGUAGE sql STABLE
    AS $$ SELECT false $$;

CREATE FUNCTION frozen_schema.is_wanted(job bigint, run_count integer) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  RETURN EXISTS (
    SELECT FROM wanted_job wanted
    WHERE wanted.job_id = job AND wanted.run_no = run_count);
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
  IF next_kind IS NULL THEN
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
END
$$;

CREATE FUNCTION frozen_schema.join_turns(queue frozen_schema.claim_queue, held frozen_schema.held_lane[], most integer, at timestamp with time zone) RETURNS frozen_schema.lane_visit[]
    LANGUAGE plpgsql STABLE
    AS $$
#variable_conflict use_variable
BEGIN
  RETURN ARRAY(
    -- With `due => at`, these lanes come after those that this claim has locked.
    SELECT unlocked_visit(queue, other.lane, due => at, since => other.since)
    FROM turn other
    WHERE other.kind = queue.kind
      AND other.priority = queue.priority
      AND other.due BETWEEN queue.first_turn AND at
      AND NOT other.lane ^@ '/'
      AND other.lane <> ALL (ARRAY(SELECT own.lane FROM unnest(held) own))
      AND cooldown_of(coalesce(queue.names, ARRAY[queue.kind]), other.lane, at) IS NULL
    ORDER BY other.due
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
  deadline CONSTANT timestamptz := seconds_after(greatest(due, at), task.start_within);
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

CREATE FUNCTION frozen_schema.keys_for_signal_ids(job bigint) RETURNS TABLE(kind text, key text)
    LANGUAGE plpgsql STABLE ROWS 1
    AS $$
BEGIN
  RETURN QUERY
  SELECT own.kind COLLATE "default", own.key COLLATE "default"
  FROM once own
  WHERE own.job_id = job AND is_once_key(own.key);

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

CREATE FUNCTION frozen_schema.kinds_with_pending_jobs(most integer) RETURNS text[]
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  RETURN ARRAY(
    WITH RECURSIVE walk (kind) AS (
      SELECT '' COLLATE "C"
      UNION ALL
      SELECT least(
        (SELECT j.kind FROM live j WHERE j.state = 0 AND j.kind > w.kind ORDER BY j.kind, j.priority LIMIT 1),
        (SELECT j.kind FROM live j WHERE j.state = -1 AND j.kind > w.kind ORDER BY j.kind, j.priority LIMIT 1),
        (SELECT j.kind FROM live j WHERE j.state = 1 AND j.kind > w.kind ORDER BY j.kind, j.visible_at LIMIT 1))
      FROM walk w WHERE w.kind IS NOT NULL)
    SELECT w.kind FROM walk w WHERE w.kind > '' LIMIT most);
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

CREATE FUNCTION frozen_schema.lane_entries_read() RETURNS bigint
    LANGUAGE plpgsql
    AS $$
BEGIN
  RETURN pg_stat_get_xact_tuples_returned('turn_pkey'::regclass)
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
  WITH RECURSIVE walk (priority, lane) AS (
    SELECT p.priority, (
      SELECT j.lane FROM live j WHERE j.state = -1 AND j.kind = of_kind AND j.priority = p.priority
      ORDER BY j.lane, j.created_at LIMIT 1)
    FROM unnest('{0,1,2}'::smallint[]) p (priority)
    UNION ALL
    SELECT w.priority, (
      SELECT j.lane FROM live j WHERE j.state = -1 AND j.kind = of_kind AND j.priority = w.priority AND j.lane > w.lane
      ORDER BY j.lane, j.created_at LIMIT 1)
    FROM walk w WHERE w.lane IS NOT NULL)
  SELECT w.lane FROM walk w WHERE w.lane IS NOT NULL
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
    -- Retention may delete the row at `next_start`. Only a rate may still need it, for the starts
    -- that an older release has stored there.
    UPDATE lane cooldown
    SET cools_until = NULL,
      next_start = cooldown.times[1] + make_interval(secs => cooldown.memory)
    WHERE cooldown.kind = ANY (own) AND cooldown.lane = of_lane
      -- coalesce hides the condition from `lane_cooling`, so that the primary key finds the row.
      AND coalesce(cooldown.cools_until, '-infinity') > now();
  END IF;
  RETURN FOUND;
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
    CONSTRAINT limits_valid CHECK ((((octet_length(kind) >= 1) AND (octet_length(kind) <= 100)) AND (per_lane >= 0) AND (in_all >= 0) AND ((lane_starts IS NULL) = (lane_period IS NULL)) AND ((lane_burst >= 1) AND (lane_burst <= COALESCE(lane_starts, 1))) AND ((kind_starts IS NULL) = (kind_period IS NULL)) AND ((kind_burst >= 1) AND (kind_burst <= COALESCE(kind_starts, 1))) AND (lane_period > (0)::double precision) AND (kind_period > (0)::double precision) AND (ordered OR (NOT stops)) AND ((lane = ''::text) OR ((NOT declared) AND (in_all IS NULL) AND (kind_starts IS NULL) AND (NOT ordered))))),
    CONSTRAINT limits_windows CHECK ((declared OR (COALESCE(lane_windows, kind_windows) IS NULL)))
);

CREATE FUNCTION frozen_schema.limits_of(names text[], of_lane text) RETURNS SETOF frozen_schema.limits
    LANGUAGE sql STABLE
    AS $$
  SELECT rule.*
  FROM limits rule
  WHERE rule.kind = CASE WHEN names[2] IS NULL THEN names[1] ELSE ruling_name(names, of_lane) END
    AND rule.lane = of_lane
  ORDER BY rule.declared  -- an operator's row first
  LIMIT 1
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
  changed      text[];
  -- The summary of one name, priority and lane: without its limits, and as it counts.
  unchecked    record;
  waiting      record;
BEGIN
  -- Step 1: find the lanes with changes. Those of shared lanes have the empty kind.
  SELECT
    array_agg(DISTINCT change.lane),
    CASE WHEN count(*) >= most_changes OR bool_or(change.sweeps) THEN at END
  INTO changed, due
  FROM (
    SELECT change.lane, change.sweeps
    FROM lane_change change
    WHERE change.kind = ANY (kinds || ''::text)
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
    FROM turn future
    WHERE future.kind = own.kind AND future.priority = level.priority AND future.due > at
    ORDER BY future.due
    LIMIT 1) future;

  -- Step 3: add up the lanes with a due turn or a change. The empty lane stands for the jobs
  -- without a lane.
  jobs := 0;
  FOR unchecked IN
    SELECT own.kind, level.priority, candidate.lane, summary.*
    FROM unnest(kinds) own (kind),
      generate_series(0, 2) level (priority),
      LATERAL (
        (SELECT due_turn.lane
         FROM turn due_turn
         WHERE due_turn.kind = own.kind AND due_turn.priority = level.priority
           AND due_turn.due <= at
         ORDER BY due_turn.due
         LIMIT size + most_changes)
        UNION
        SELECT unnest(changed || ''::text)) candidate,
      lingering_jobs(own.kind, level.priority, candidate.lane, size, linger) summary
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
        unchecked.kind, unchecked.priority, unchecked.lane, names, size, linger, at);
    END IF;

    jobs   := jobs + waiting.jobs;
    due    := least(due, waiting.due);
    urgent := least(urgent, waiting.urgent);
    EXIT WHEN jobs >= size OR due <= at AND NOT counts_all;
  END LOOP;
END
$$;

CREATE FUNCTION frozen_schema.lingering_in_lane(kind text, priority integer, lane text, names text[], size integer, linger double precision, at timestamp with time zone, OUT jobs integer, OUT due timestamp with time zone, OUT urgent timestamp with time zone) RETURNS record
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
      FROM lingering_jobs(kind, priority, lane, size, linger) waiting;
    END IF;
    RETURN;
  END IF;

  -- The lane can add no more jobs to the batch than it may run at once.
  SELECT * INTO rules FROM rules_of_lane(names, lane);
  SELECT * INTO jobs, due, urgent
  FROM lingering_jobs(kind, priority, lane, size => least(size, rules.most), linger => linger);

  IF (rules.rate).starts IS NOT NULL THEN
    saved := saved_starts(names, lane, rules.rate, size, linger, at, jobs);
    jobs  := saved.jobs;
    due   := greatest(due, saved.due);
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.lingering_jobs(of_kind text, of_priority integer, of_lane text, size integer, linger double precision) RETURNS TABLE(jobs integer, due timestamp with time zone, urgent timestamp with time zone)
    LANGUAGE sql STABLE
    AS $$
  SELECT
    count(*)::int,
    min(lingered_at(job.visible_at, job.losses, linger)),
    min(urgent_at(job.visible_at, job.start_by))
  FROM first_ready_jobs(of_kind, of_priority, of_lane, size) job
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
  VALUES (job, first, at, at + interval '1 day', is_open),
         (successor, first, at, at + interval '1 day', false)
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

CREATE FUNCTION frozen_schema.lock_cooldowns(all_names text[]) RETURNS void
    LANGUAGE plpgsql
    AS $$ BEGIN END $$;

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
      SELECT FROM live other
      WHERE other.kind = own.kind
        AND other.dedup_key = own.dedup_key
        AND other.state < 2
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
  -- A caller that does not wait is a queue's own connection, which holds them for one statement.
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
    ELSIF wait IS NOT TRUE THEN
      -- Several queues may miss each other all the time, which must not keep transactions out.
      PERFORM stop_wanting(lock_id);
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

    -- `(place + 2) / 3` is the index of a queue's kind. Count the jobs that use the same capacity
    -- of the worker: those of all priorities, and of all names that share a cap.
    kind := kinds[(queue.place + 2) / 3];
    jobs := (
      SELECT count(*)
      FROM unnest(taken) offer
      WHERE place_of_room(claim.room, (offer.place + 2) / 3)
        = place_of_room(claim.room, (queue.place + 2) / 3));

    IF least(room[queue.place], kind.places) <= jobs THEN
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

CREATE FUNCTION frozen_schema.look_back_for_equal(task frozen_schema.new_task, at timestamp with time zone) RETURNS timestamp with time zone
    LANGUAGE plpgsql
    AS $$
DECLARE
  lately  CONSTANT timestamptz := at - interval '2 s';
  entries CONSTANT bigint := pg_stat_get_xact_tuples_returned(to_regclass('live_dedup'));
  pending bigint;
BEGIN
  SELECT count(*) INTO pending
  FROM live job
  WHERE job.kind = task.kind
    AND job.dedup_key = task.dedup_key
    AND job.state < 2
    AND job.created_at >= lately;

  RETURN CASE
    -- The count has read more than 8 entries of jobs that are no longer pending.
    WHEN pg_stat_get_xact_tuples_returned(to_regclass('live_dedup')) - entries - pending > 8
      THEN lately
    ELSE '-infinity'
  END;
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
    FROM live run
    WHERE run.state = 2 AND run.kind = ANY (names) AND run.lane IS NULL);
  marked int;
BEGIN
  UPDATE live job
  SET lane = ''
  WHERE job.id = ANY (ARRAY(
    SELECT run.id
    FROM live run
    WHERE run.id = ANY (runs)
      AND num_nulls(run.lane) = 1  -- IS NULL, hidden from the indexes
    FOR NO KEY UPDATE SKIP LOCKED));
  GET DIAGNOSTICS marked = ROW_COUNT;

  RETURN cardinality(runs) - marked;
END
$$;

CREATE FUNCTION frozen_schema.mark_undone(of_kind text, of_lane text, is_limit boolean) RETURNS void
    LANGUAGE plpgsql
    AS $$ BEGIN END $$;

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
    AND claim.floor <= (backlog.place - 1) % 3
    -- and may fill all its slots with this kind. Each job needs the lock of a lane, so 100 at most.
    AND claim.want <= least(claim.room[(backlog.place + 2) / 3], 100)
$$;

CREATE FUNCTION frozen_schema.meet_keys(task frozen_schema.new_task, names text[], expected text, skip bigint[], wait boolean, OUT answer text, OUT earlier_job bigint, OUT pending frozen_schema.merge_candidate) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
  limits_wait CONSTANT boolean := wait AND current_setting('lock_timeout') = '0';
  keys        text[];
  held        record;
  ignored     text;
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
    ignored := set_config('lock_timeout', '5s', true);
  END IF;
  IF task.once_key IS NOT NULL THEN
    keys := ARRAY(SELECT name || ' once ' || task.once_key FROM unnest(names) name);
  END IF;

  -- The statements after the locks have later snapshots, which show what the last holder has
  -- committed.
  IF NOT lock_task_keys(array_remove(keys || (task.kind || ' ' || task.dedup_key), NULL), wait) THEN
    answer := 'busy';
  ELSIF task.once_key IS NOT NULL THEN
    -- One statement, so that key and job are seen on the same side of a handover.
    SELECT call.job_id,
      CASE
        WHEN call.expires_at > clock_timestamp() AND call.is_over IS NULL
          OR holds_key(call.job_id, task.once_key, task.until_ended) THEN 'repeated'
      END
    INTO earlier_job, answer
    FROM once call
    WHERE call.kind = ANY (names COLLATE "C") AND call.key = task.once_key
    ORDER BY 2 NULLS LAST
    LIMIT 1;
  END IF;
  IF answer IS NULL AND task.dedup_key IS NOT NULL THEN
    held    := hold_candidate(task, expected, skip, wait);
    answer  := held.answer;
    pending := held.pending;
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
    -- Retention may delete the old row at `next_start`. Only a rate may still need it, for the
    -- starts that an older release has stored there.
    UPDATE lane cooldown
    SET cools_until = NULL,
      next_start = cooldown.times[1] + make_interval(secs => cooldown.memory)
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
        WHERE num_nonnulls(s.paused_at) = 0 AND coalesce(s.resume_at, s.next_at, '-infinity') <= horizon) s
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
      OR (SELECT least(capacity.places, capacity.starts) <= 0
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
  is_due boolean;
BEGIN
  SELECT * INTO created_at, id, is_due
  FROM (
    -- The next ready job. Dead jobs are checked below.
    SELECT ready.created_at, ready.id, true
    FROM next_in_order(names, lane, stops => false, since => '-infinity') ready
    UNION ALL
    -- Retries and postponed jobs (`keeps_place`), which hold up the lane while they are not due.
    SELECT waiting.created_at, waiting.id, waiting.visible_at <= at
    FROM live waiting
    WHERE waiting.kind = ANY (names)
      -- Both conditions mean "scheduled". The first lets the planner use the partial index
      -- `live_begun`, which has the lane. The subquery keeps it away from `live_scheduled`.
      AND waiting.state > 0
      AND waiting.state = (SELECT 1)
      AND waiting.lane = lane
      AND (waiting.run_count > 0 OR waiting.keeps_place)
    UNION ALL
    -- The oldest delayed job that is due.
    SELECT overdue.created_at, overdue.id, true
    FROM overdue_in_lane(names, lane, since => '-infinity', at => at) overdue) candidate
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
      unnest('{"",NULL}'::text[]) scope (lane),
      first_ready_jobs(own.kind, level.priority, scope.lane, size => enough) job
    WHERE ids IS NULL
    UNION ALL
    -- or look up the known jobs. Only the ID may use an index, so array_position replaces `= ANY`.
    SELECT job.id, job.state, job.created_at, job.visible_at, job.start_by, job.losses
    FROM live job
    WHERE job.id = ANY (ids)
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

CREATE FUNCTION frozen_schema.next_in_order(names text[], lane text, stops boolean, since timestamp with time zone, OUT reason text, OUT kind text, OUT priority smallint, OUT created_at timestamp with time zone, OUT id bigint) RETURNS record
    LANGUAGE plpgsql STABLE STRICT
    AS $$
#variable_conflict use_variable
DECLARE
  name text;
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
  FOREACH name IN ARRAY names LOOP
    PERFORM
    FROM live waiting
    WHERE waiting.kind = name
      -- This selects the index `live_begun`. The subquery hides the state from `live_scheduled`.
      AND waiting.state > 0
      AND waiting.state = (SELECT 1)
      AND waiting.lane = lane
      AND (waiting.run_count > 0 OR waiting.keeps_place)
      -- The comparison is NULL if the lane has no ready job.
      AND ((waiting.created_at, waiting.id) < (next.created_at, next.id)) IS NOT FALSE;
    IF FOUND THEN
      reason := 'earlier job';
      RETURN;
    END IF;
  END LOOP;

  kind       := next.kind;
  priority   := next.priority;
  created_at := next.created_at;
  id         := next.id;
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

CREATE FUNCTION frozen_schema.noted_successor(job bigint) RETURNS bigint
    LANGUAGE plpgsql STABLE STRICT
    AS $$
DECLARE
  entry CONSTANT record := named_entry(job, 'continue_as (successor)', is_signal => false);
BEGIN
  RETURN coalesce(
    substring(entry.value::text FROM '^[{]"successor" : ([0-9]{1,18}),')::bigint,
    (SELECT noted.job_id FROM once noted WHERE noted.kind = '' AND noted.key = successor_key(job)));
END
$$;

CREATE FUNCTION frozen_schema.offer_jobs(claim frozen_schema.claim_request, favour frozen_schema.claim_favour, visits frozen_schema.lane_visit[], quotas integer[], crowded timestamp with time zone[], at timestamp with time zone, OUT offers frozen_schema.claim_offer[], OUT missed integer[]) RETURNS record
    LANGUAGE plpgsql
    AS $$
BEGIN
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
        job.id, job.created_at, source.scope, source.visit, source.place, source.places,
        source.starts, job.ctid,
        job.losses >= 2,  -- is_suspect
        (job.start_by < at) IS TRUE,        -- is_late
        job.round = source.depth,           -- is_cut: the lane has given all that it was asked for
        -- is_last: the last offer of its queue, or the last one before the unvisited lanes
        1 IN (
          count(job.id) OVER rest,
          count(job.id) FILTER (WHERE source.due <= crowded[-source.place]) OVER rest)
      )::claim_offer AS offer
    FROM (
      -- The visits that have jobs and capacity.
      SELECT visited.*, visited.ordinality::int AS visit,
        -- All names of a renamed kind have one round.
        coalesce(visited.names[1], visited.kind) AS name,
        -- If no visited lane is as old as its queue, the oldest job is in an unvisited lane.
        CASE
          WHEN crowded[visited.place] < min(visited.since) OVER queue THEN crowded[visited.place]
        END AS unvisited_age,
        -- How many jobs to ask of the lane. Other lanes may have few, so it is asked for twice its
        -- even share, but not for more than is left if each other lane gives one. With a quota of
        -- 12, that is 8 jobs from each of 3 lanes, and 1 from each of 12 lanes.
        CASE
          WHEN crowded[visited.place] IS NOT NULL THEN 1
          ELSE greatest(
            least(
              quotas[visited.place] - count(*) OVER queue + 1,
              2 * quotas[visited.place] / count(*) OVER queue),
            1)
        END AS depth
      FROM unnest(visits) WITH ORDINALITY visited
      WHERE least(visited.places, visited.starts) > 0
        AND quotas[visited.place] > 0
        AND visited.since IS NOT NULL
      WINDOW queue AS (PARTITION BY visited.place)) source
    LEFT JOIN LATERAL (
      -- The nth job of a lane belongs to the nth round.
      SELECT locked.*, row_number() OVER (ROWS CURRENT ROW) AS round
      FROM (
        -- Only one of the two branches reads anything, because the lane is either empty or not.
        SELECT *
        FROM (
          SELECT ready.ctid, ready.id, ready.created_at, ready.losses, ready.start_by
          FROM live ready
          WHERE source.lane > ''
            AND ready.state = -1
            AND ready.kind = source.kind
            AND ready.priority = source.priority
            AND ready.lane = source.lane
            -- In an ordered lane, `first_at` and `first_id` allow only the job that is next.
            AND ready.created_at BETWEEN source.since AND coalesce(source.first_at, 'infinity')
            AND ready.id = coalesce(source.first_id, ready.id)
            AND ready.id <> ALL (claim.skip)
            AND (claim.suspect OR ready.losses < 2)
            -- If an enqueue holds the job, note that a claim wants it (enqueue/wanted.sql).
            AND (ready.xmax = 0
              OR NOT may_be_held(ready.id, ready.dedup_key)
              OR lock_or_want(ready.id))
          ORDER BY ready.created_at, ready.id
          LIMIT source.depth
          FOR NO KEY UPDATE SKIP LOCKED) in_lane
        UNION ALL
        SELECT *
        FROM (
          SELECT ready.ctid, ready.id, ready.created_at, ready.losses, ready.start_by
          FROM live ready
          WHERE source.lane = ''
            AND ready.state = 0
            AND ready.kind = source.kind
            AND ready.priority = source.priority
            AND ready.created_at >= source.since
            AND coalesce(ready.lane, '') = ''
            AND ready.id <> ALL (claim.skip)
            AND (claim.suspect OR ready.losses < 2)
            AND (ready.xmax = 0
              OR NOT may_be_held(ready.id, ready.dedup_key)
              OR lock_or_want(ready.id))
          ORDER BY ready.created_at, ready.id
          LIMIT source.depth
          FOR NO KEY UPDATE SKIP LOCKED) in_none
        -- A job past its `start_by` uses no start of a rate, so `spare` lets a claim lock more.
        LIMIT least(source.depth, source.places, source.starts::bigint + claim.spare)) locked
    ) job ON true
    -- The round-robin order backwards, so the frame has this job and all that are behind it.
    WINDOW rest AS (
      PARTITION BY source.name, source.priority
      ORDER BY job.round DESC, source.due DESC, job.id DESC
      ROWS UNBOUNDED PRECEDING)) ranked;
END
$$;

CREATE FUNCTION frozen_schema.older_worker_claims(kinds text[]) RETURNS void
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET lock_timeout TO '1'
    AS $$
#variable_conflict use_variable
BEGIN
  kinds := ARRAY(
    SELECT k.kind FROM unnest(kinds) k (kind)
    WHERE EXISTS (
      SELECT FROM declaration d WHERE d.kind = k.kind AND d.worker = 'schema 10: ' || k.kind
        AND NOT EXISTS (SELECT FROM worker w WHERE w.name = d.worker AND w.seen_at > now() - interval '30 seconds' OFFSET 0)
      OFFSET 0));
  IF kinds <> '{}' THEN
    PERFORM renew_older_worker('schema 10: ' || k.kind, k.kind, NULL) FROM unnest(kinds) k (kind);
    PERFORM apply_declarations(kinds);
    PERFORM expire_workers(false);
  END IF;
EXCEPTION WHEN lock_not_available THEN
  RETURN;
END
$$;

CREATE FUNCTION frozen_schema.older_worker_declared() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  IF current_setting('venturi.declaring', true) = 'older' THEN
    PERFORM set_config('venturi.declaring', '', true);
    PERFORM apply_declarations(ARRAY(SELECT w.kinds[1] FROM worker w WHERE w.slots IS NULL AND w.seen_at = now() ORDER BY w.name));
    PERFORM expire_workers(false);
  END IF;
  RETURN NULL;
END
$$;

CREATE FUNCTION frozen_schema.older_worker_declares() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    AS $$
DECLARE
  of_kind CONSTANT text := coalesce(NEW.kind, OLD.kind);
  who     CONSTANT text := 'schema 10: ' || of_kind;
BEGIN
  IF NOT coalesce(NEW.declared, OLD.declared) OR NEW.lane <> '' OR current_setting('venturi.declaring', true) = 'derived'
      OR is_restored(NEW.changed_at) THEN
    RETURN coalesce(NEW, OLD);
  END IF;
  PERFORM renew_older_worker(who, of_kind, held_until => NULL);
  DELETE FROM declaration d WHERE d.kind = of_kind AND d.worker = who;
  INSERT INTO declaration VALUES (
    of_kind, who, ARRAY[of_kind], NEW.per_lane, NEW.in_all, NEW.lane_starts, NEW.lane_period, coalesce(NEW.lane_burst, 1),
    NEW.kind_starts, NEW.kind_period, coalesce(NEW.kind_burst, 1), NEW.ordered IS TRUE, NEW.stops IS TRUE);
  PERFORM set_config('venturi.declaring', 'older', true);
  RETURN NULL;
END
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
    ELSIF sole.place IS NULL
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
      quotas[queue.place] := 0;
      CONTINUE;
    END IF;

    -- The three queues of a kind share its lock and its count.
    kind := kinds[(queue.place + 2) / 3];
    IF kind.names IS NULL THEN
      kind := hold_kind(
        coalesce(queue.names, ARRAY[queue.kind]), queue.limited,
        since => queue.age, waits => NOT holds_kind);
      kinds[(queue.place + 2) / 3] := kind;
      holds_kind := holds_kind OR kind.key IS NOT NULL;
    END IF;

    quota := least(
      quotas[queue.place],
      -- The nth queue is asked for the nth part, so that many queues cost little more than one.
      claim.want / (opened + 1) + 1,
      kind.places,
      -- Jobs past their `start_by` use no start of the rate, so the claim may take `spare` more.
      -- Through sign(), a rate that is used up still gives 0.
      kind.starts + sign(kind.starts) * claim.spare);
    quotas[queue.place] := quota;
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
        crowded[queue.place]  := queue.age;
        crowded[-queue.place] := (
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
        due => coalesce(to_timestamp(reached.laneless[queue.place]), '-infinity'),
        since => queue.first_job);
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

CREATE FUNCTION frozen_schema.overdue_in_lane(names text[], lane text, since timestamp with time zone, at timestamp with time zone, most integer DEFAULT 1000, OUT created_at timestamp with time zone, OUT id bigint, OUT first_due timestamp with time zone, OUT is_cut boolean) RETURNS record
    LANGUAGE plpgsql STABLE STRICT
    AS $$
#variable_conflict use_variable
BEGIN
  SELECT job.created_at, job.id, min(job.visible_at) OVER (), count(*) OVER () >= most
  INTO created_at, id, first_due, is_cut
  FROM unnest(names) own (kind), LATERAL (
    SELECT job.created_at, job.id, job.visible_at
    FROM live job
    WHERE job.kind = own.kind AND job.lane = lane
      AND job.visible_at BETWEEN since AND at
      -- Not ready, and has never run. This is the condition of the partial index `live_delayed`.
      AND job.state > 0 AND job.run_count = 0 AND job.lane > ''
    ORDER BY job.visible_at, job.id
    LIMIT most) job
  ORDER BY job.created_at, job.id
  LIMIT 1;
END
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
    AND is_once_key(own.key)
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
  WHERE own.job_id = job AND is_once_key(own.key);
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

CREATE FUNCTION frozen_schema.passed_over(kind text, dedup_key text, skip bigint[], debounces boolean, until_ended boolean) RETURNS bigint[]
    LANGUAGE plpgsql STABLE
    AS $$
#variable_conflict use_variable
BEGIN
  RETURN skip || ARRAY(
    SELECT ranked.id
    FROM (
      SELECT job.id, unique_key.is_taken,
        row_number() OVER (PARTITION BY unique_key.is_taken ORDER BY job.id DESC) AS nth
      FROM live job,
        LATERAL (SELECT until_ended IS TRUE AND job.unique_key IS NOT NULL) unique_key (is_taken)
      WHERE job.kind = (kind COLLATE "C")
        AND job.dedup_key = (dedup_key COLLATE "C")
        AND job.state < 2
        AND job.id <> ALL (coalesce(skip, '{}'))
        AND takes_tasks(job.id, job.run_count)) ranked
    WHERE ranked.is_taken OR debounces AND ranked.nth > 1);
END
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
      -- and that of its whole kind, which has the empty lane. `(place + 2) / 3` is its index.
      SELECT (kinds[(offer.place + 2) / 3]).names, '', (kinds[(offer.place + 2) / 3]).rate) rule
  WHERE NOT offer.is_late AND (rule.rate).starts IS NOT NULL
  GROUP BY (visits[offer.visit]).kind, rule.names, rule.lane, rule.rate;
END
$$;

CREATE FUNCTION frozen_schema.payload_within_budget(job bigint, OUT body json) RETURNS json
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
DECLARE
  budget CONSTANT bigint := 16000000;
  spent  CONSTANT bigint := coalesce(nullif(current_setting('venturi.fetched', true), ''), '0');
BEGIN
  IF spent < budget THEN
    SELECT large.body INTO body FROM payload large WHERE large.job_id = job;
    PERFORM set_config(
      'venturi.fetched', (spent + coalesce(octet_length(body::text), 0))::text, true);
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.pending_rival(kind text, dedup_key text) RETURNS bigint
    LANGUAGE plpgsql STABLE STRICT
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
#variable_conflict use_variable
BEGIN
  RETURN (
    SELECT other.id
    FROM live other
    WHERE other.kind = kind COLLATE "C"
      AND other.dedup_key = dedup_key COLLATE "C"
      AND other.state < 2
      AND NOT has_begun_work(other.id, other.run_count)
    ORDER BY other.created_at, other.id
    LIMIT 1);
END
$$;

CREATE FUNCTION frozen_schema.place_of_room(room integer[], nth integer) RETURNS integer
    LANGUAGE sql IMMUTABLE
    AS $$
  SELECT CASE WHEN room[nth] < 0 THEN -room[nth] ELSE nth END
$$;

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
      aged.place, aged.kind, aged.priority, aged.names, aged.limited,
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
            WHEN queue.first_turn <= to_timestamp(reached.old_turns[queue.place])
            THEN to_timestamp(reached.old_ages[queue.place])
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

CREATE FUNCTION frozen_schema.reads_as_ends(event smallint, part_of text, attachment json) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $_$
  SELECT event = 13 AND CASE
    WHEN part_of IS NULL THEN false
    WHEN attachment::text ^@ '{"ends":' THEN true
    ELSE part_of COLLATE "C" ~ ' [(]ends [0-9]+ of [0-9]+, run [0-9]+[)]$'
  END
$_$;

CREATE FUNCTION frozen_schema.recall_passed_lanes(INOUT reached frozen_schema.claim_cursor, claim frozen_schema.claim_request) RETURNS frozen_schema.claim_cursor
    LANGUAGE plpgsql
    AS $$
DECLARE
  passed record;
BEGIN
  FOR passed IN
    -- The queues of the nth kind have the indexes 3n - 2 to 3n, by priority.
    SELECT 3 * asked.nth::int - 2 + waiting.priority AS queue_index, waiting.*
    FROM unnest(claim.kinds) WITH ORDINALITY asked (kind, nth),
      LATERAL (
        SELECT own.ctid AS tid, own.kind, own.lane, own.priority, own.passed_at
        FROM turn own
        WHERE own.kind = asked.kind AND own.priority >= claim.floor AND own.passed_at IS NOT NULL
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
    IF reached.turns[passed.queue_index] >= date_part('epoch', passed.passed_at) THEN
      reached.turns[passed.queue_index] := date_part('epoch', passed.passed_at);
    END IF;
  END LOOP;
END
$$;

CREATE FUNCTION frozen_schema.recheck_all() RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
  PERFORM mark_limited(names_of(k.kind))
  FROM (SELECT l.kind FROM limits l UNION SELECT s.kind FROM kind_state s WHERE s.cools_until IS NOT NULL ORDER BY 1) k;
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
  IF NOT EXISTS (SELECT FROM once own WHERE own.job_id = job AND is_once_key(own.key))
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

CREATE FUNCTION frozen_schema.relay_news(sender bigint, extends boolean) RETURNS text
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
DECLARE
  taken CONSTANT record := take_news(opens => extends);
BEGIN
  PERFORM set_config('synchronous_commit', 'off', true);
  IF taken.renewed OR taken.news IS NOT NULL THEN
    PERFORM send_news(taken.jobs, taken.news, kept => '{}');
    PERFORM pg_notify(
      (current_schemas(false))[2],
      format('v1;*;3153600000000;relay=%s;commits=%s', coalesce(sender, 0), taken.commits));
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
  period CONSTANT interval := '30 days';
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
  FOR gone IN SELECT w.name, w.version, w.kinds FROM worker w WHERE w.remove_at <= now() ORDER BY w.name FOR UPDATE SKIP LOCKED LOOP
    IF gone.version <> 'schema 10' THEN
      DELETE FROM declaration d WHERE d.kind = ANY (gone.kinds) AND d.worker = gone.name;
    -- A worker of version 10 makes no claims while its slots are taken.
    ELSIF EXISTS (SELECT FROM live j WHERE j.state = 2 AND j.claim_expires_at > now() AND j.kind = ANY (gone.kinds)
                    AND NOT EXISTS (SELECT FROM worker w WHERE w.name = j.claimed_by COLLATE "C" OFFSET 0)) THEN
      PERFORM renew_older_worker(gone.name, gone.kinds[1], NULL);
      CONTINUE;
    END IF;
    DELETE FROM worker w WHERE w.name = gone.name;
    changed := changed || gone.kinds;
  END LOOP;
  PERFORM apply_declarations(changed);
EXCEPTION WHEN lock_not_available THEN
  RETURN;
END
$$;

CREATE FUNCTION frozen_schema.renew_older_worker(who text, kind text, held_until timestamp with time zone) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
  INSERT INTO worker (name, version, kinds, expires_at)
  VALUES (who, 'schema 10', ARRAY[kind], coalesce(held_until, now() + interval '90 seconds'))
  ON CONFLICT (name) DO UPDATE
  SET seen_at = now(), expires_at = excluded.expires_at, remove_at = NULL;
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

CREATE FUNCTION frozen_schema.replace_refused_signal(job bigint, run integer, name text, refused json) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
  nth  int := 2;
  next record;
BEGIN
  LOOP
    next := named_entry(job, signal_note(name, nth), true);
    IF next.value IS NULL OR next.is_pushed THEN
      RETURN;
    END IF;
    EXIT WHEN next.value::text <> refused::text AND NOT EXISTS (
      SELECT FROM journal e
      WHERE e.job_id = job AND e.event + 0 = 14 AND e.note ^@ (name || ' (refused, entry ') AND e.attachment::text = next.value::text);
    nth := nth + 1;
  END LOOP;
  INSERT INTO journal (job_id, run_no, event, at, note, attachment) VALUES (job, run, 14, next.at, name, next.value)
    ON CONFLICT DO NOTHING;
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

CREATE FUNCTION frozen_schema.requeue_marker_in_once(of_kind text, dedup_key text) RETURNS TABLE(job_id bigint, task_at timestamp with time zone)
    LANGUAGE plpgsql STABLE STRICT ROWS 1
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    AS $$
BEGIN
  RETURN QUERY
  SELECT marker.job_id, marker.expires_at - interval '17520 hours'
  FROM once marker
  WHERE marker.kind = of_kind COLLATE "C" AND marker.key = chr(1) || dedup_key COLLATE "C";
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
    SELECT coalesce(max(resumed.released_at), '-infinity')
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

CREATE FUNCTION frozen_schema.rewrite_job(task frozen_schema.new_task, pending frozen_schema.merge_candidate, is_of_both boolean, at timestamp with time zone) RETURNS frozen_schema.stored_task
    LANGUAGE plpgsql
    AS $$
DECLARE
  is_large CONSTANT boolean := octet_length(task.payload::text) > 1024;
  due      timestamptz := due_time(task, at, pending.id, keeps => false);
  deadline timestamptz;
  failures int := 0;
BEGIN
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
  deadline := seconds_after(greatest(due, at), task.start_within);
  IF is_of_both AND deadline < coalesce(pending.start_by, 'infinity') THEN
    deadline := pending.start_by;
  END IF;
  IF task.debounce_at_most IS NULL THEN
    due := least(due, pending.visible_at);
  END IF;

  UPDATE live job
  SET visible_at = due,
    state = CASE
      WHEN due > at THEN 1
      WHEN task.lane IS NOT NULL THEN -1
      ELSE 0
    END,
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
      OR (pending.state = 1) <> (due > at));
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

  -- `places` is the number of free permits. Without such a rule it stays NULL: any number.
  held.names := ARRAY[job.kind];
  SELECT 0 INTO held.places
  FROM limits_of(held.names, of_lane => '') rule
  WHERE coalesce(rule.in_all, rule.kind_starts) IS NOT NULL;
  RETURN held;
END
$$;

CREATE FUNCTION frozen_schema.room_in_kind(rule frozen_schema.limits, at timestamp with time zone, OUT room integer, OUT free_at timestamp with time zone) RETURNS record
    LANGUAGE plpgsql
    AS $$
BEGIN
  SELECT least(r.places, r.starts, 2147483647), r.free_at INTO room, free_at FROM room_under_names(names_of(rule.kind), rule, at, at) r;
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
      SELECT cardinality(runs.claims) FROM runs_in_lane(names, lane, since => '-infinity') runs);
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

CREATE FUNCTION frozen_schema.room_in_lanes(rule frozen_schema.limits, has_own boolean, lanes text[], at timestamp with time zone, OUT rooms integer[], OUT reasons text[], OUT free_at timestamp with time zone) RETURNS record
    LANGUAGE plpgsql
    AS $$
BEGIN
  SELECT array_agg(coalesce(r.room, 2147483647) ORDER BY u.nth), array_agg(r.reason ORDER BY u.nth), min(r.free_at)
  INTO rooms, reasons, free_at
  FROM unnest(lanes) WITH ORDINALITY u (lane, nth), room_in_lane(names_of(rule.kind), nullif(u.lane, ''), at) r;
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

CREATE FUNCTION frozen_schema.room_under_names(names text[], rule frozen_schema.limits, since timestamp with time zone, at timestamp with time zone, OUT places integer, OUT starts integer, OUT free_at timestamp with time zone) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  name text;
  runs record;
BEGIN
  IF rule.in_all IS NOT NULL THEN
    places := rule.in_all;
    FOREACH name IN ARRAY names LOOP
      -- Even without an old snapshot, the index returns the ended jobs of the last few claims. So
      -- the threshold for a run list grows with the limit: it is 220 for an `in_all` of 40.
      runs   := runs_of_kind(name, most_ended => 100 + 3 * least(rule.in_all, 1000));
      places := places - cardinality(runs.ids);
      IF runs.wants_list THEN
        PERFORM set_config(
          'venturi.listed', array_append(array_remove(listed.names, name), name)::text, true)
        FROM (SELECT nullif(current_setting('venturi.listed', true), '')::text[]) listed (names);
      END IF;
    END LOOP;
  END IF;

  IF rule.kind_starts IS NOT NULL AND coalesce(places > 0, true) THEN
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
    AS $$
DECLARE
  -- These columns of `limits` take no lane out of the round, so new values need no check of lanes.
  not_of_lanes CONSTANT text[] :=
    '{in_all,kind_starts,kind_period,kind_burst,kind_windows,changed_at}';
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
        note_rules(coalesce(NEW.kind, OLD.kind), lane => '');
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
    PERFORM note_rules(NEW.kind, NEW.lane);

  ELSIF to_jsonb(OLD) - not_of_lanes IS DISTINCT FROM to_jsonb(NEW) - not_of_lanes THEN
    -- An insert has no OLD, and a delete no NEW. note_rules is STRICT, and ignores their NULLs.
    PERFORM note_rules(affected.kind, affected.lane)
    FROM (SELECT OLD.kind, OLD.lane UNION SELECT NEW.kind, NEW.lane) affected (kind, lane);
  END IF;
  RETURN NULL;
END
$$;

CREATE FUNCTION frozen_schema.rules_of_lane(names text[], of_lane text) RETURNS TABLE(most integer, rate frozen_schema.rate, ordered boolean, stops boolean)
    LANGUAGE sql STABLE
    AS $$
  -- `own.declared` is NULL only if the lane has no row. If it has one, a NULL in it lifts a limit.
  SELECT
    least(
      CASE WHEN own.declared IS NULL THEN whole_kind.per_lane ELSE own.per_lane END,
      CASE WHEN whole_kind.ordered THEN 1 END),
    CASE
      -- `windows` are the further rates of workers that disagree, and no code declares one lane.
      WHEN own.lane_starts IS NOT NULL
        THEN rate_of(own.lane_starts, own.lane_period, own.lane_burst, windows => NULL)
      WHEN own.declared IS NULL AND whole_kind.lane_starts IS NOT NULL
        THEN rate_of(
          whole_kind.lane_starts, whole_kind.lane_period, whole_kind.lane_burst,
          whole_kind.lane_windows)
    END,
    whole_kind.ordered,
    whole_kind.stops
  FROM (SELECT) one
  LEFT JOIN limits_of(names, of_lane => '') whole_kind ON true
  LEFT JOIN limits_of(names, of_lane) own ON true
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
  pending       CONSTANT text[] := coalesce(kinds, kinds_with_pending_jobs(most_kinds));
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
  END IF;
  SELECT count(*), array_agg(j.kind), array_agg(coalesce(j.lane, '')) INTO total, claimed_kinds, claimed_lanes FROM (
    SELECT j.kind, j.lane FROM live j WHERE j.state = 2 AND (all_names IS NULL OR j.kind = ANY (all_names))
    ORDER BY j.claim_expires_at LIMIT up_to) j;
  FOR names IN SELECT DISTINCT names_of(k.kind) FROM unnest(pending) k (kind) LOOP
    EXIT WHEN total >= up_to;
    claimed  := ARRAY(SELECT c.lane FROM unnest(claimed_kinds, claimed_lanes) c (kind, lane) WHERE c.kind = ANY (names));
    capacity := least(up_to - total, (SELECT l.in_all FROM limits_of(names, '') l) - cardinality(claimed));
    IF capacity > 0 THEN
      total := total + startable_jobs(names, claimed, capacity, horizon);
    END IF;
  END LOOP;
  RETURN total;
END
$$;

CREATE FUNCTION frozen_schema.runs_in_lane(names text[], of_lane text, since timestamp with time zone) RETURNS TABLE(claims timestamp with time zone[])
    LANGUAGE sql STABLE
    AS $$
  SELECT CASE
    WHEN of_lane ^@ '/' THEN runs_in_shared_lane(of_lane, since)
    WHEN names[2] IS NOT NULL THEN runs_under_names(names, of_lane, since)
    ELSE usual.claims
  END
  FROM runs_in_own_lane(names[1], of_lane, since) usual
$$;

CREATE FUNCTION frozen_schema.runs_in_own_lane(of_kind text, of_lane text, since timestamp with time zone) RETURNS TABLE(claims timestamp with time zone[])
    LANGUAGE sql STABLE
    AS $$
  SELECT ARRAY(
    SELECT run.claimed_at
    FROM live run
    WHERE run.kind = of_kind
      -- `state > ready` and `run_count > 0` select the partial index `live_begun`. The subquery
      -- hides the exact state from the other partial indexes.
      AND run.state > 0
      AND run.state = (SELECT 2::smallint)
      AND run.lane = of_lane
      AND run.run_count > 0
      AND run.claimed_at >= since
    ORDER BY run.claimed_at)
$$;

CREATE FUNCTION frozen_schema.runs_in_shared_lane(lane text, since timestamp with time zone) RETURNS timestamp with time zone[]
    LANGUAGE plpgsql STABLE
    AS $$
#variable_conflict use_variable
BEGIN
  RETURN ARRAY(
    SELECT run.claimed_at
    FROM live run, generate_series(1, (SELECT 1)) in_order
    WHERE run.lane = lane
      AND run.state = 2
      AND run.lane >= '/' AND run.lane < '0'  -- the condition of the partial index `live_shared`
      AND run.claimed_at >= since
    ORDER BY run.claimed_at
    LIMIT (SELECT NULL::int));
END
$$;

CREATE FUNCTION frozen_schema.runs_of_kind(of_kind text, most_ended integer, OUT ids bigint[], OUT tids tid[], OUT wants_list boolean) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  begun   CONSTANT regclass := to_regclass('live_begun');
  -- The server counts the index entries that a session reads, also those of deleted rows.
  entries CONSTANT bigint := pg_stat_get_xact_tuples_returned(begun);
BEGIN
  SELECT list.job_ids, list.job_tids INTO ids, tids FROM run_list_of(of_kind) list;

  IF ids IS NULL THEN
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

CREATE FUNCTION frozen_schema.runs_under_names(names text[], lane text, since timestamp with time zone) RETURNS timestamp with time zone[]
    LANGUAGE plpgsql STABLE
    AS $$
#variable_conflict use_variable
BEGIN
  RETURN ARRAY(
    SELECT unnest(runs.claims)
    FROM unnest(names) own (kind), runs_in_own_lane(own.kind, lane, since) runs
    ORDER BY 1);
END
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

CREATE FUNCTION frozen_schema.schedule_changed() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $_$
DECLARE
  is_changed CONSTANT boolean :=
    (NEW.kind, NEW.payload::text, NEW.priority, NEW.dedup_key, NEW.trace, NEW.start_within, NEW.lane, NEW.missed, NEW.overlap)
    IS DISTINCT FROM
    (OLD.kind, OLD.payload::text, OLD.priority, OLD.dedup_key, OLD.trace, OLD.start_within, OLD.lane, OLD.missed, OLD.overlap);
BEGIN
  IF TG_OP = 'INSERT' AND is_restored(NEW.counts_from) THEN
    RETURN NEW;
  END IF;

  IF NEW.lane IS DISTINCT FROM OLD.lane AND NEW.lane ~ '^(/([^/]*/)?)?$' THEN
    RAISE EXCEPTION 'venturi: the lane % has no name; NULL means none', quote_literal(NEW.lane) USING ERRCODE = '22023';
  END IF;

  IF TG_OP = 'INSERT' OR (NEW.times, NEW.zone, NEW.paused_at) IS DISTINCT FROM (OLD.times, OLD.zone, OLD.paused_at)
    OR is_changed AND OLD.problem IS NOT NULL AND OLD.next_at = 'infinity'
  THEN
    NEW.counts_from := clock_timestamp();
    NEW.next_at     := NULL;
    NEW.problem     := NULL;
    PERFORM pg_notify(TG_TABLE_SCHEMA, 'v1;*;3153600000000;schedules');
  ELSIF is_changed THEN
    -- A worker may be about to store a problem of the old definition. Its statement does nothing if this column has changed.
    NEW.counts_from := NEW.counts_from + interval '1 microsecond';
    NEW.problem     := NULL;
    PERFORM pg_notify(TG_TABLE_SCHEMA, 'v1;*;3153600000000;schedules');
  END IF;

  IF NEW.next_at IS DISTINCT FROM 'infinity' THEN
    NEW.resume_at := NULL;
  ELSIF NEW.resume_at IS NULL AND NEW.problem IS NOT NULL AND NEW.last_at IS NOT DISTINCT FROM OLD.last_at THEN
    -- A worker of schema 10 stops the schedule without a job. A newer one may understand the expression.
    NEW.resume_at := coalesce(OLD.next_at, '-infinity');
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

CREATE FUNCTION frozen_schema.send_news(jobs bigint[], news text[], kept bigint[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
  PERFORM pg_notify(
    (current_schemas(false))[2],
    concat(entry.news, CASE WHEN count(*) OVER () <= 128 THEN ';job=' || entry.job END))
  FROM unnest(jobs, news) entry (job, news)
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

CREATE FUNCTION frozen_schema.send_signal(id bigint, kinds text[], key text, name text, value json, notify boolean) RETURNS text
    LANGUAGE sql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
  SELECT send_signal(
    id, kinds, key, name, value, is_pushed => false, signal_id => NULL, notify => notify)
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
  IF held.places < claim.want OR held.starts IS NOT NULL THEN
    RETURN NULL;
  END IF;

  SELECT array_agg(oldest.id), array_agg(oldest.ctid) INTO ids, tids
  FROM (
    SELECT job.id, job.ctid, job.losses
    FROM live job
    WHERE job.state = 0
      AND job.kind = queue.kind
      AND job.priority = queue.priority
      AND job.created_at >= queue.first_job
      AND coalesce(job.lane, '') = ''
      AND job.id <> ALL (claim.skip)
      -- Enqueues lock a job to merge tasks into it. Ask them to let it go (enqueue/wanted.sql).
      AND (job.xmax = 0 OR NOT may_be_held(job.id, job.dedup_key) OR lock_or_want(job.id))
    ORDER BY job.created_at, job.id
    LIMIT claim.want
    FOR NO KEY UPDATE SKIP LOCKED) oldest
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
  -- claims call it in the same order of kinds. `(place + 2) / 3` is the index of a queue's kind.
  IF taken <> '{}' THEN
    PERFORM list_runs(starting.kind, array_agg(starting.id))
    FROM (
      SELECT claim.kinds[(offer.place + 2) / 3] COLLATE "C", offer.id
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
    has_rates := has_rates OR coalesce(job.starts, (kinds[(job.place + 2) / 3]).starts) IS NOT NULL;
    -- The jobs without a lane have no row in `turn`. The cursor has their position in the round.
    IF job.scope IS NULL AND (visits[job.visit]).lane = '' THEN
      reached.laneless[job.place] := date_part('epoch', at);
    END IF;
  END LOOP;
  IF has_rates THEN
    PERFORM pay_rates(taken, visits, kinds, at);
  END IF;

  -- Only the turns of locked lanes move. Their visits come first, so the first visit tells.
  IF (visits[1]).scope IS NOT NULL THEN
    -- If the claim could take no suspect, a lane without an offer may have one, and keeps its turn.
    stored := store_turns(
      visits, ids, scopes, served, offered.missed, passes => NOT claim.suspect, at => at);
    moved  := stored.moved;
    wakes  := stored.wakes;
    -- A lane may have joined the round before the cursor, where the next claim would miss it.
    IF reached.turns IS NOT NULL AND stored.earliest IS NOT NULL THEN
      reached.turns := ARRAY(
        SELECT least(unnest(reached.turns), date_part('epoch', stored.earliest)));
    END IF;
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.serve_round(claim frozen_schema.claim_request, INOUT backlog frozen_schema.lane_backlog, vacated frozen_schema.held_lane[], jobs integer, at timestamp with time zone, OUT tids tid[]) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
  of_kind        CONSTANT text COLLATE "C" := claim.kinds[(backlog.place + 2) / 3];
  of_priority    CONSTANT smallint := (backlog.place - 1) % 3;
  queues_read_at CONSTANT timestamptz := to_timestamp(backlog.surveyed_at);
  -- The kind's `per_lane`. NULL: it has none.
  most           int;
  turns          tid[];
  locked         tid[];
  served         text[] COLLATE "C";
  last_turn      timestamptz;
BEGIN
  -- A vacated lane waits for capacity. Only the general claim brings it back into the round.
  IF vacated <> '{}' AND changes_that_matter(vacated) <> '{}' THEN
    RETURN;
  END IF;

  -- Step 1. A lane that fails any condition drops out of `turns`, and the function then gives up.
  SELECT rule.per_lane, chosen.* INTO most, turns, locked, last_turn
  -- One row, even if the kind has no limits.
  FROM (SELECT) one
  LEFT JOIN limits_of(ARRAY[of_kind], of_lane => '') rule ON true,
  LATERAL (
    SELECT array_agg(front.ctid), array_agg(oldest.ctid), max(front.due)
    FROM (
      SELECT *
      FROM (
        SELECT own.ctid, own.xmax, own.lane, own.due, own.since, own.checked_at,
          own.job_ids[1] AS id
        FROM turn own
        WHERE own.kind = of_kind
          AND own.priority = of_priority
          -- The bound is a floating-point number, so it gets a margin of a microsecond.
          AND own.due BETWEEN to_timestamp(backlog.first_turn - 0.000001) AND queues_read_at
        ORDER BY own.due
        OFFSET 0) candidate
      WHERE lock_lane(of_kind, names => NULL, lane => candidate.lane)
      LIMIT jobs) front
    CROSS JOIN LATERAL (
      SELECT job.ctid
      FROM live job
      WHERE job.id = front.id
        -- The turn's list is only a hint, so check that the job is still ready in this lane.
        -- IS TRUE hides the condition from other indexes, so the job is read by its ID.
        AND ((job.state, job.kind, job.priority, job.lane, job.created_at)
          = (-1, of_kind, of_priority, front.lane, front.since)) IS TRUE
        AND job.id <> ALL (claim.skip)
        -- Only the general claim knows when a suspected poison job may start.
        AND job.losses < 2
      FOR NO KEY UPDATE SKIP LOCKED) oldest
    WHERE rule.ordered IS NOT TRUE
      AND coalesce(rule.in_all, rule.lane_starts, rule.kind_starts) IS NULL
      -- A lane that was checked after the read of all queues may have turns for other priorities.
      -- So may one whose check seems to be later, because the clock was set back.
      AND front.checked_at < queues_read_at
      -- Other kinds count in a shared lane, too.
      AND NOT front.lane ^@ '/'
      -- `xmax` is set if another claim has moved the turn since this snapshot, and has started its
      -- job. Trying that job would lock its running version until this transaction ends, and its
      -- worker could not store the result meanwhile.
      AND front.xmax = 0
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
            runs_in_own_lane(of_kind, own.lane, own.running_since) runs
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
    backlog.place, backlog.limited, backlog.surveyed_at,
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
    FROM turn own
    WHERE own.kind = queue.kind AND own.priority = queue.priority
      AND own.due BETWEEN queue.first_turn AND at
    ORDER BY own.due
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
    SELECT job.ctid, job.id, job.losses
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
  -- All or nothing. Only the general claim knows when a suspected poison job may start.
  HAVING count(*) = jobs AND max(oldest.losses) < 2;
  IF ids IS NULL THEN
    RETURN NULL;
  END IF;

  UPDATE turn own
  SET checked_at = at, passed_at = NULL, kept_at = NULL, job_ages = NULL,
    -- The lower bound for counts moves up to the oldest run.
    running_since = CASE
      WHEN queue.limited THEN (
        SELECT least(runs.claims[1], at)
        FROM runs_in_own_lane(queue.kind, own.lane, own.running_since) runs)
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

CREATE FUNCTION frozen_schema.session_may_insert(table_name text) RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
  SELECT has_table_privilege(coalesce(nullif(current_setting('role'), 'none')::name, session_user), table_name, 'INSERT')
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
  entry_ids CONSTANT regclass := pg_get_serial_sequence('journal', 'id');
  highest   bigint;
  reused    bigint;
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
  -- Each sequence is read after the rows, because others take ids meanwhile.
  highest := highest_job(next_id('job_id'));
  IF highest >= next_id('job_id') THEN
    RETURN QUERY VALUES ('sequence_behind',
      format('the sequence job_id gives %s next, and there are jobs up to id %s', next_id('job_id'), highest));
  END IF;
  highest := (SELECT max(n.id) FROM (SELECT e.id FROM journal e ORDER BY e.job_id DESC LIMIT depth) n);
  IF highest >= next_id(entry_ids) THEN
    RETURN QUERY VALUES ('sequence_behind',
      format('the sequence of the journal gives %s next, and there are entries up to id %s', next_id(entry_ids), highest));
  END IF;
  -- A sequence that was behind begins with low ids, and has caught up when it has given the highest ones again.
  SELECT min(j.id) INTO reused
  FROM ((SELECT l.id FROM live l ORDER BY l.id LIMIT depth) UNION ALL (SELECT f.id FROM finished f ORDER BY f.id DESC LIMIT 20)) j
  WHERE EXISTS (SELECT FROM finished f WHERE f.id = j.id OFFSET 0) AND EXISTS (SELECT FROM live l WHERE l.id = j.id OFFSET 0);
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
    id => job, kinds => NULL, key => NULL, name => name, value => value, notify => notify)
$$;

CREATE FUNCTION frozen_schema.signal_id_digest(once_key text, note text) RETURNS bytea
    LANGUAGE sql STABLE
    AS $$
  SELECT sha256(convert_to(once_key || chr(1) || note, 'UTF8'))
$$;

CREATE FUNCTION frozen_schema.signal_id_in_once(of_kind text, once_key text, note text) RETURNS TABLE(binds_next_job boolean)
    LANGUAGE sql STABLE
    AS $$
  SELECT kept.is_over IS NULL
  FROM once kept
  WHERE kept.kind = of_kind AND kept.key = signal_id_key(once_key, note)
$$;

CREATE FUNCTION frozen_schema.signal_id_key(once_key text, note text) RETURNS text
    LANGUAGE sql STABLE
    AS $$
  SELECT chr(1) || chr(1) || encode(signal_id_digest(once_key, note), 'base64')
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
    notify => notify)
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

CREATE FUNCTION frozen_schema.startable_jobs(names text[], claimed text[], most integer, horizon timestamp with time zone) RETURNS integer
    LANGUAGE plpgsql STABLE
    AS $$
#variable_conflict use_variable
DECLARE
  -- No index has all scheduled jobs by lane, so they are read one by one.
  most_due   CONSTANT bigint := most + 10000::bigint;
  -- A lane without a claim adds at least one job unless it is blocked. This allows for 200 blocked lanes.
  most_lanes CONSTANT bigint := most + 200::bigint + cardinality(claimed);
  open_names CONSTANT text[] := ARRAY(
    SELECT n.kind FROM unnest(names) n (kind)
    WHERE NOT EXISTS (SELECT FROM kind_state s WHERE s.kind = n.kind AND (s.paused_at IS NOT NULL OR s.cools_until > horizon) OFFSET 0));
  plain      int;
  ready      text[];
  due        text[];
BEGIN
  SELECT count(*) INTO plain FROM unnest(open_names) n (kind) CROSS JOIN LATERAL (
    SELECT FROM live j WHERE j.state = 0 AND j.kind = n.kind ORDER BY j.priority, j.created_at LIMIT most) j;
  IF plain >= most THEN
    RETURN most;
  END IF;
  ready := ARRAY(SELECT l.lane FROM unnest(open_names) n (kind), lanes_with_ready_jobs(n.kind) l LIMIT most_lanes);
  due   := ARRAY(
    SELECT coalesce(j.lane, '') FROM unnest(open_names) n (kind) CROSS JOIN LATERAL (
      SELECT j.lane FROM live j WHERE j.state = 1 AND j.kind = n.kind AND j.visible_at <= horizon
      ORDER BY j.visible_at LIMIT most_due) j);
  IF cardinality(ready) + cardinality(due) = 0 THEN
    RETURN plain;
  ELSIF cardinality(ready) >= most_lanes OR cardinality(due) >= most_due THEN
    RETURN most;
  END IF;
  -- One row for each job that could start, so that the last LIMIT ends all scans.
  RETURN plain + (SELECT count(*) FROM (
    SELECT FROM (
      SELECT e.lane, sum(e.ready) AS ready, sum(e.due) AS due, sum(e.claims) AS claims
      FROM (SELECT unnest(ready), 1, 0, 0 UNION ALL SELECT unnest(due), 0, 1, 0 UNION ALL SELECT unnest(claimed), 0, 0, 1)
        e (lane, ready, due, claims)
      GROUP BY e.lane) l
    CROSS JOIN capacity_of_lane(names, l.lane, horizon) c
    CROSS JOIN LATERAL (
      -- The jobs that were seen above often fill the lane, and then it is not read again.
      SELECT FROM generate_series(1, l.ready + l.due)
      UNION ALL (
        SELECT FROM live j
        WHERE l.ready > 0 AND j.state = -1 AND j.kind = ANY (open_names) AND j.priority = ANY ('{0,1,2}') AND j.lane = l.lane
        OFFSET l.ready)
      LIMIT greatest(coalesce(c.most - l.claims, most), 0)) j
    LIMIT most - plain) s);
END
$$;

CREATE FUNCTION frozen_schema.starts_in_linger(rate frozen_schema.rate, size integer, linger double precision) RETURNS integer
    LANGUAGE sql IMMUTABLE
    AS $$
  SELECT least(size, rate.starts, greatest(floor(linger * rate.starts / rate.period), 1))::int
$$;

CREATE FUNCTION frozen_schema.starts_of(names text[], lane text, OUT state frozen_schema.lane) RETURNS frozen_schema.lane
    LANGUAGE plpgsql STABLE
    AS $$
#variable_conflict use_variable
DECLARE
  name CONSTANT text := CASE WHEN lane ^@ '/' THEN '' ELSE names[1] END;
BEGIN
  IF names[2] IS NULL OR lane ^@ '/' THEN
    SELECT stored.times, stored.starts, stored.debt, stored.memory,
      (SELECT cooldown.cools_until
       FROM lane cooldown
       WHERE cooldown.kind = name AND cooldown.lane = lane)
    INTO state.times, state.starts, state.debt, state.memory, state.cools_until
    FROM stored_starts(name, lane) stored;
  ELSE
    -- Merge the buckets of all names. The name that has started a job last has the current debt.
    SELECT
      array_agg(bucket.last ORDER BY bucket.last DESC, bucket.jobs),
      array_agg(bucket.jobs ORDER BY bucket.last DESC, bucket.jobs),
      (array_agg(stored.debt ORDER BY bucket.last DESC, stored.debt DESC))[1]
    INTO state.times, state.starts, state.debt
    FROM unnest(names) own (kind)
    CROSS JOIN LATERAL stored_starts(own.kind, lane) stored
    CROSS JOIN LATERAL unnest(stored.times, stored.starts) bucket (last, jobs);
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
  own_trace  CONSTANT text := current_trace();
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
      trace            => coalesce(traces[nth], own_trace),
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

CREATE FUNCTION frozen_schema.store_keyed(kind text, payload json, priority integer, delay double precision, due_at timestamp with time zone, dedup_key text, decision text, expected text, carry json, skip bigint[], wait boolean, notify boolean, trace text, start_within double precision DEFAULT NULL::double precision, once_key text DEFAULT NULL::text, once_for double precision DEFAULT NULL::double precision, created_at timestamp with time zone DEFAULT NULL::timestamp with time zone, lane text DEFAULT NULL::text, debounce_at_most double precision DEFAULT NULL::double precision, until_ended boolean DEFAULT false, formerly text[] DEFAULT NULL::text[], OUT answer text, OUT id bigint, OUT version text, OUT due_in double precision, OUT wakes boolean, OUT found_payload json, OUT found_carry json, OUT found_priority integer, OUT found_created_at timestamp with time zone, OUT found_visible_at timestamp with time zone, OUT found_run_count integer, OUT found_failure_count integer) RETURNS record
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
DECLARE
  task    new_task := (
    kind, payload, priority, delay, due_at, dedup_key, carry, nullif(trace, ''),
    start_within, once_key, once_for, nullif(lane, ''), debounce_at_most, until_ended);
  names   text[];
  met     record;
  pending merge_candidate;
  stored  stored_task;
  at      timestamptz;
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
  IF decision = 'coalesce' THEN
    stored := coalesce_task(task, at);
  ELSIF pending.id IS NULL OR decision = 'independent' THEN
    stored := insert_task(task, at);
  ELSE
    stored := merge_task(task, pending, decision, at);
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
  IF answer = 'inserted' AND dedup_key IS NOT NULL AND (notify OR NOT wait) THEN
    ignored := announce_wanted(task);
  END IF;
  IF notify AND wakes THEN
    ignored := announce_ids(
      news_of_kind(kind, due_in, stored.due),
      jobs => CASE WHEN answer = 'inserted' AND due_in = 0 THEN ARRAY[id] END);
  END IF;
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
  r record;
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
  INSERT INTO policy (kind, attempts, delays, least_delay, jitter, follow_up, on_cancel, in_a_row)
  SELECT n.name, r.attempts, r.delays, r.least_delay, r.jitter, r.follow_up, r.on_cancel, r.in_a_row FROM unnest(all_names) n (name)
  WHERE NOT EXISTS (
    SELECT FROM policy p WHERE p.kind = n.name AND NOT p.is_in_doubt
      AND (p.attempts, p.delays, p.least_delay, p.jitter, p.follow_up, p.on_cancel, p.in_a_row)
        IS NOT DISTINCT FROM (r.attempts, r.delays, r.least_delay, r.jitter, r.follow_up, r.on_cancel, r.in_a_row)
    OFFSET 0)
  ON CONFLICT (kind) DO UPDATE
  SET attempts = r.attempts, delays = r.delays, least_delay = r.least_delay, jitter = r.jitter, follow_up = r.follow_up, on_cancel = r.on_cancel,
    in_a_row = r.in_a_row, is_in_doubt = false;
END
$$;

CREATE FUNCTION frozen_schema.store_signal(id bigint, kinds text[], key text, name text, value json, OUT answer text, OUT job bigint, OUT kind text) RETURNS record
    LANGUAGE sql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$ SELECT * FROM store_signal(id, kinds, key, name, value, false, NULL) $$;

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

CREATE FUNCTION frozen_schema.store_step_inside(worker text, job bigint, run integer, name text, result json, began timestamp with time zone, OUT answer smallint, OUT xid bigint, OUT row_xid bigint) RETURNS record
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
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
  r CONSTANT record := strictest_limits(all_names);
BEGIN
  PERFORM set_config('venturi.declaring', 'derived', true);
  IF coalesce(r.per_lane, r.in_all, r.lane_starts, r.kind_starts) IS NULL AND NOT r.ordered THEN
    DELETE FROM limits l WHERE l.kind = ANY (all_names) AND l.lane = '' AND l.declared;
  ELSE
    INSERT INTO limits (kind, declared, per_lane, in_all, lane_starts, lane_period, lane_burst,
                        kind_starts, kind_period, kind_burst, ordered, stops, lane_windows, kind_windows)
    SELECT n.name, true, r.per_lane, r.in_all, r.lane_starts, r.lane_period, r.lane_burst,
           r.kind_starts, r.kind_period, r.kind_burst, r.ordered, r.stops, r.lane_windows, r.kind_windows
    FROM unnest(all_names) n (name)
    WHERE NOT EXISTS (
      SELECT FROM limits l WHERE l.kind = n.name AND l.lane = '' AND l.declared
        AND (l.per_lane, l.in_all, l.lane_starts, l.lane_period, l.lane_burst, l.kind_starts, l.kind_period, l.kind_burst, l.ordered, l.stops)
          IS NOT DISTINCT FROM
            (r.per_lane, r.in_all, r.lane_starts, r.lane_period, r.lane_burst, r.kind_starts, r.kind_period, r.kind_burst, r.ordered, r.stops)
        AND (l.lane_windows, l.kind_windows) IS NOT DISTINCT FROM (r.lane_windows, r.kind_windows)
      OFFSET 0)
    ON CONFLICT (kind, lane, declared) DO UPDATE
    SET per_lane = r.per_lane, in_all = r.in_all, lane_starts = r.lane_starts, lane_period = r.lane_period, lane_burst = r.lane_burst,
        kind_starts = r.kind_starts, kind_period = r.kind_period, kind_burst = r.kind_burst, ordered = r.ordered, stops = r.stops,
        lane_windows = r.lane_windows, kind_windows = r.kind_windows, changed_at = now();
  END IF;
  PERFORM set_config('venturi.declaring', '', true);
END
$$;

CREATE FUNCTION frozen_schema.store_turns(visits frozen_schema.lane_visit[], ids bigint[], scopes bigint[], served integer[], missed integer[], passes boolean, at timestamp with time zone, OUT moved boolean, OUT earliest timestamp with time zone, OUT wakes text[]) RETURNS record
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
      CASE WHEN passes AND visit.ordinality = ANY (missed) THEN visit.due END AS passed_at,
      -- A turn keeps its position if it could have started a job, but another turn of its lane has
      -- used the capacity. Otherwise a less urgent priority would leave the round each time its
      -- lane is full, and never reach the front. It keeps the position until it is served or empty.
      CASE
        WHEN visit.ordinality = ANY (served) OR oldest.id IS NULL THEN NULL
        WHEN visit.scope = ANY (scopes) AND least(visit.places, visit.starts) > 0 THEN visit.due
        ELSE (SELECT own.kept_at FROM turn own WHERE own.ctid = visit.tid)
      END AS kept_at,
      -- Only a lane that still has a job and a permit is in the round. Its due time comes from
      -- the first of the three cases that applies.
      CASE
        WHEN oldest.created_at IS NOT NULL
          AND visit.places > cardinality(array_positions(scopes, visit.scope))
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
        AND job.created_at >= visit.since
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
    min(next.due) FILTER (WHERE next.due < coalesce(next.was_due, 'infinity')),
    array_agg(next.kind) FILTER (WHERE next.due < coalesce(next.was_due, 'infinity'))
  INTO moved, earliest, wakes
  FROM next_turns next;
END
$$;

CREATE FUNCTION frozen_schema.stored_starts(of_kind text, of_lane text) RETURNS TABLE(tid tid, debt double precision, memory double precision, times timestamp with time zone[], starts integer[])
    LANGUAGE sql STABLE
    AS $$
  (SELECT latest.ctid, latest.debt, latest.memory, latest.times, latest.starts
   FROM rate_state latest
   WHERE latest.kind = of_kind AND latest.lane = of_lane
   ORDER BY latest.version DESC
   LIMIT 1)
  UNION ALL
  SELECT NULL, older.debt, older.memory, older.times, older.starts
  FROM lane older
  WHERE older.kind = of_kind AND older.lane = of_lane
  LIMIT 1
$$;

CREATE FUNCTION frozen_schema.strictest_limits(all_names text[]) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
  rule record;
BEGIN
  SELECT d.per_lane, d.in_all, l.starts AS lane_starts, l.period AS lane_period, l.burst AS lane_burst,
         k.starts AS kind_starts, k.period AS kind_period, k.burst AS kind_burst, d.ordered, d.stops,
         l.windows AS lane_windows, k.windows AS kind_windows
    INTO rule
    FROM (
      SELECT min(d.per_lane) AS per_lane, min(d.in_all) AS in_all, bool_or(d.ordered) AS ordered, bool_or(d.stops) AS stops,
             array_agg((d.lane_starts, d.lane_period, d.lane_burst, NULL)::rate) AS lane_rates,
             array_agg((d.kind_starts, d.kind_period, d.kind_burst, NULL)::rate) AS kind_rates
      FROM declaration d
      WHERE d.kind = ANY (all_names) AND EXISTS (SELECT FROM worker w WHERE w.name = d.worker OFFSET 0)) d,
      strictest_rate(d.lane_rates) l, strictest_rate(d.kind_rates) k;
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

CREATE FUNCTION frozen_schema.successor_key(job bigint) RETURNS text
    LANGUAGE sql IMMUTABLE
    AS $$
  SELECT chr(1) || 'after ' || job::text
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

CREATE FUNCTION frozen_schema.survey_queues(claim frozen_schema.claim_request, start frozen_schema.claim_cursor, at timestamp with time zone, OUT queues frozen_schema.claim_queue[], OUT room integer[], OUT limited boolean, OUT in_lanes boolean, OUT has_kin boolean, OUT opens_at timestamp with time zone) RETURNS record
    LANGUAGE plpgsql
    AS $$
BEGIN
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
        END AS capacity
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
    LEFT JOIN LATERAL (
      SELECT change.xid
      FROM changes_behind(
        own.kind, own.priority, start.changes[own.queue_index], start.open) change
      LIMIT 1) head_change ON true
    LEFT JOIN LATERAL (
      SELECT entry.due, entry.since
      FROM turn entry
      WHERE own.kind > ''
        AND entry.kind = own.kind
        AND entry.priority = own.priority
        AND entry.due >= coalesce(to_timestamp(start.turns[own.queue_index]), '-infinity')
      ORDER BY entry.due
      LIMIT 1) head_turn ON true
    LEFT JOIN LATERAL (
      SELECT job.created_at
      FROM live job
      WHERE own.kind > ''
        AND job.state = 0
        AND job.kind = own.kind
        AND job.priority = own.priority
        AND job.created_at >= coalesce(to_timestamp(start.jobs[own.queue_index]), '-infinity')
        AND coalesce(job.lane, '') = ''
        AND job.id <> ALL (claim.skip)
        AND (claim.suspect OR job.losses < 2)
      ORDER BY job.created_at, job.id
      LIMIT 1) head_job ON true
    OFFSET 0) head;
END
$$;

CREATE FUNCTION frozen_schema.sweep_lanes(sweep frozen_schema.held_lane, most integer) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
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

CREATE FUNCTION frozen_schema.take_all_changes(queues frozen_schema.claim_queue[], INOUT quotas integer[], INOUT lanes frozen_schema.held_lane[], OUT has_taken boolean, OUT wakes text[]) RETURNS record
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
      changes   := take_changes(queue, most);
      lanes     := lanes || changes.lanes;
      has_taken := has_taken OR coalesce(changes.lanes, changes.sweeps) IS NOT NULL;
      EXIT WHEN changes.sweeps IS NULL;
      PERFORM sweep_lanes(
        unnest(changes.sweeps), most => greatest(most / cardinality(changes.sweeps), 1));
    END LOOP;

    -- The empty kind has the changes of shared lanes. Any kind may wait in one that is left.
    IF queue.kind = '' THEN
      wakes := ARRAY(
        SELECT '*'
        FROM changes_behind(
          of_kind => '', of_priority => queue.priority, first => queue.first_change, open => NULL)
        LIMIT 1);
    END IF;
  END LOOP;

  IF lanes <> '{}' THEN
    lanes := changes_that_matter(lanes);
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.take_changes(queue frozen_schema.claim_queue, most integer, OUT lanes frozen_schema.held_lane[], OUT sweeps frozen_schema.held_lane[]) RETURNS record
    LANGUAGE plpgsql
    AS $$
BEGIN
  WITH oldest AS MATERIALIZED (
    SELECT change.ctid AS tid, change.lane, change.xid AS sort_key, change.since, change.at
    FROM lane_change change
    WHERE change.kind = queue.kind
      AND change.priority = queue.priority
      AND change.xid >= queue.first_change
    ORDER BY change.xid
    LIMIT 50 * most),
  -- Their lanes are locked first. They are too few to use up the locks.
  newest AS (
    SELECT change.ctid AS tid, change.lane, -1 AS sort_key, change.since, change.at
    FROM lane_change change
    WHERE change.kind = queue.kind
      AND change.priority = queue.priority
      AND change.xid >= queue.first_change
      -- Only if there are more changes than lanes that may be locked.
      AND EXISTS (TABLE oldest OFFSET 2 * most)
    ORDER BY change.xid DESC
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
        min(least(change.since, (TABLE unread))) FILTER (WHERE change.since IS NOT NULL),
        min(change.at)
      )::held_lane AS held
    FROM taken change
    GROUP BY change.lane, change.sweeps) merged;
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
          FROM turn own
          WHERE own.kind = queue.kind
            AND own.priority = queue.priority
            AND own.due BETWEEN queue.first_turn AND at
          ORDER BY own.due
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

CREATE FUNCTION frozen_schema.take_news(opens boolean, OUT state text, OUT renewed boolean, OUT commits integer, OUT jobs bigint[], OUT news text[]) RETURNS record
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET lock_timeout TO '250ms'
    AS $$
#variable_conflict use_variable
DECLARE
  enough  CONSTANT int := 20;
  latest  record;
  remains interval;
  is_open boolean;
  ends    boolean := false;
  seen    txid_snapshot;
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
  is_open := latest.is_over IS FALSE AND remains BETWEEN '0' AND '2 s';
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
  INTO commits, jobs, news
  FROM taken;

  renewed := CASE
    WHEN is_open THEN remains < '0.75 s' AND (opens OR latest.commits + commits >= enough)
    ELSE opens
  END;
  IF renewed OR ends THEN
    DELETE FROM relay opening WHERE opening.open_until = latest.open_until;
    INSERT INTO relay VALUES (
      clock_timestamp() + interval '1 s',      -- open_until
      txid_snapshot_xmax(seen),                -- next_xid
      ends,                                    -- is_over
      ARRAY(SELECT txid_snapshot_xip(seen)));  -- open_xids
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
      FROM turn own
      WHERE own.kind = queue.kind
        AND own.priority = queue.priority
        AND own.due BETWEEN queue.first_turn AND at
      ORDER BY own.due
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
      FROM turn own
      WHERE own.kind = of_kind
        AND own.priority = (backlog.place - 1) % 3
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

CREATE FUNCTION frozen_schema.turns_of_lanes(held frozen_schema.held_lane[]) RETURNS TABLE(kind text, names text[], lane text, priority smallint, tid tid, was_due timestamp with time zone, changed_at timestamp with time zone, since timestamp with time zone, running_since timestamp with time zone, misses smallint, rules_hash bigint, passed_at timestamp with time zone)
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
    -- since: without a turn, nothing is known of the lane's other jobs.
    CASE WHEN latest.tid IS NULL THEN '-infinity' ELSE least(latest.since, change.since) END,
    coalesce(latest.running_since, '-infinity'),
    -- misses: a job that has come or gone resets the backoff.
    CASE WHEN change.since IS NULL THEN latest.misses ELSE 0::smallint END,
    latest.rules_hash,
    coalesce(latest.passed_at, latest.kept_at)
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

CREATE FUNCTION frozen_schema.unlocked_visit(queue frozen_schema.claim_queue, lane text, due timestamp with time zone, since timestamp with time zone) RETURNS frozen_schema.lane_visit
    LANGUAGE sql IMMUTABLE
    AS $$
  SELECT (
    NULL,              -- scope: not locked
    NULL,              -- was_due
    due,
    since,
    NULL, NULL, NULL,  -- running_since, first_at, first_id
    queue.place,
    2147483647,        -- places: no limit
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
  kinds text[] := '{}';
  -- The bounds of a gap, both exclusive. So the empty kind of shared lanes is left out.
  low   text COLLATE "C" := '';
  high  text COLLATE "C";
BEGIN
  -- Each kind that has workers ends a gap. The NULL stands for the gap behind the last of them.
  FOREACH high IN ARRAY
    ARRAY(
      SELECT DISTINCT unnest(listed.kinds) COLLATE "C"
      FROM (SELECT listed.kinds FROM worker listed ORDER BY listed.name) listed
      ORDER BY 1)
    || NULL::text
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

CREATE FUNCTION frozen_schema.visit_lanes(held frozen_schema.held_lane[], kinds text[], reached frozen_schema.claim_cursor, at timestamp with time zone) RETURNS frozen_schema.lane_visit[]
    LANGUAGE plpgsql
    AS $$
BEGIN
  RETURN ARRAY(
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
        ELSE next.created_at
      END,
      -- first_id
      next.id,
      -- place: the queues of the nth kind have the indexes 3n - 2 to 3n, by priority
      3 * array_position(kinds, own.kind) - 2 + own.priority,
      -- places: in an ordered lane, only the turn with the next job has a permit. The largest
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
    FROM (
      SELECT merged.*, min(merged.since) OVER (PARTITION BY merged.lane) AS oldest
      FROM turns_of_lanes(held) merged) own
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
      FROM runs_in_lane(own.names, own.lane, bound.running_since) runs
      OFFSET 0) running
    -- The next job of an ordered lane in which none runs. This function and the next are STRICT,
    -- so a `since` of NULL skips the call.
    CROSS JOIN LATERAL next_in_order(
      own.names, own.lane, rule.stops,
      since => CASE
        WHEN rule.ordered AND running.claims = '{}' AND own.since IS NOT NULL THEN
          -- A change that no claim has taken may stand for an older job. So the search begins at
          -- the oldest job of the turns only if the cursor shows that no name has such a change.
          CASE
            WHEN reached.changes IS NOT NULL
              AND own.names <@ kinds
              AND own.lane <> ALL ((SELECT changed_lanes(kinds, reached))::text[])
            THEN own.oldest
            ELSE '-infinity'
          END
      END) next
    CROSS JOIN LATERAL overdue_in_lane(
      own.names, own.lane,
      -- A job may be due before its transaction commits, so the search begins 10 s earlier.
      since => CASE WHEN rule.ordered THEN bound.running_since - interval '10 s' END,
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

  -- The wait is over if no child is unfinished.
  PERFORM
  FROM live child, generate_series(1, (SELECT 1)) in_order
  WHERE child.parent BETWEEN job AND job
    AND child.id BETWEEN child_ids.first AND child_ids.last
  ORDER BY child.parent, child.id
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
    FROM survey_queues(claim, split_part(start, '/', 1)::claim_cursor, clock_timestamp()) heads,
      unnest(heads.queues) queue);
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
      FROM live run
      WHERE run.state = 2 AND run.kind = ANY (names) AND run.lane IS NULL);
  END IF;
  in_kind := room_under_names(names, rule, since => at, at => at);

  IF state.paused_at IS NOT NULL THEN
    reason := 'paused kind';
  ELSIF state.needs > 1 THEN
    reason := 'newer worker';
  ELSIF state.cools_until > at THEN
    reason := 'cooldown of kind';
    until  := state.cools_until;
  ELSIF least(in_kind.places, in_kind.starts) <= 0 THEN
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

CREATE FUNCTION frozen_schema.waits_in_note(note text, seconds numeric) RETURNS jsonb
    LANGUAGE plpgsql STABLE
    AS $$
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
  swept  bigint[];
  wanted record;
BEGIN
  IF after IS NOT NULL THEN
    swept := ARRAY(
      SELECT noted.job_id
      FROM wake noted, generate_series(1, (SELECT 1)) in_order
      WHERE noted.job_id > after
      ORDER BY noted.job_id
      LIMIT page);
    RETURN QUERY
    SELECT swept[page], 3, NULL::text
    WHERE cardinality(swept) = page;
    ids := ARRAY(SELECT DISTINCT unnest(ids || swept));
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
          WHERE noted.job_id = given.id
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

  -- Only the first note of a minute deletes the old ones, because a dump keeps their index entries.
  IF (SELECT date_trunc('minute', max(note.until)) FROM wanted_lock note)
     < date_trunc('minute', at + lasts)
  THEN
    DELETE FROM wanted_lock note
    WHERE note.ctid = ANY (ARRAY(
      SELECT expired.ctid
      FROM wanted_lock expired
      WHERE expired.until < at
      FOR UPDATE SKIP LOCKED));
  END IF;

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
    in_a_row boolean DEFAULT false NOT NULL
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
    token text NOT NULL COLLATE pg_catalog."C"
);

CREATE TABLE frozen_schema.id_range (
    first bigint NOT NULL,
    drawn bigint NOT NULL,
    begun_at timestamp with time zone DEFAULT now() NOT NULL,
    source text COLLATE pg_catalog."C"
);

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
          WHERE (((own.job_id >= job.id) AND (own.job_id <= job.id)) AND frozen_schema.is_once_key(own.key))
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
                 LIMIT 1) head ON (true))) AS progress_total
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
          WHERE (((own.job_id >= job.id) AND (own.job_id <= job.id)) AND frozen_schema.is_once_key(own.key))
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
                 LIMIT 1) head ON (true))) AS progress_total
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
    laneless_job bigint,
    laneless_at timestamp with time zone,
    next_lane text COLLATE pg_catalog."C"
);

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
    in_a_row boolean DEFAULT false NOT NULL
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
    conflict_at timestamp with time zone,
    lane text COLLATE pg_catalog."C",
    earlier_jobs bigint[],
    resume_at timestamp with time zone,
    CONSTRAINT schedule_valid CHECK ((((octet_length(name) >= 1) AND (octet_length(name) <= 100)) AND ((octet_length(kind) >= 1) AND (octet_length(kind) <= 100)) AND ((priority >= 0) AND (priority <= 2)) AND COALESCE(((octet_length(dedup_key) >= 1) AND (octet_length(dedup_key) <= 200)), true) AND COALESCE((start_within >= (0)::double precision), true)))
);

CREATE TABLE frozen_schema.shared_rule (
    kind text NOT NULL COLLATE pg_catalog."C",
    lane text NOT NULL COLLATE pg_catalog."C",
    changed_at timestamp with time zone NOT NULL,
    cools_until timestamp with time zone NOT NULL,
    is_undone boolean NOT NULL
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

CREATE TABLE frozen_schema.worker (
    name text NOT NULL COLLATE pg_catalog."C",
    version text NOT NULL,
    kinds text[] NOT NULL COLLATE pg_catalog."C",
    slots integer,
    started_at timestamp with time zone DEFAULT now() NOT NULL,
    seen_at timestamp with time zone DEFAULT now() NOT NULL,
    expires_at timestamp with time zone NOT NULL,
    remove_at timestamp with time zone
)
WITH (fillfactor='50');

INSERT INTO frozen_schema.chain_link VALUES (24, 24, '2027-01-05 13:33:56.461294+00', '2027-01-06 13:33:56.461294+00', false);
INSERT INTO frozen_schema.chain_link VALUES (25, 24, '2027-01-05 13:33:56.461294+00', '2027-01-06 13:33:56.756576+00', false);
INSERT INTO frozen_schema.chain_link VALUES (26, 24, '2027-01-05 13:33:56.756576+00', '2027-01-06 13:33:57.022932+00', false);
INSERT INTO frozen_schema.chain_link VALUES (27, 24, '2027-01-05 13:33:57.022932+00', '2027-01-06 13:33:57.022932+00', false);

INSERT INTO frozen_schema.declaration VALUES ('chore', 'vm:8159:9d32dbe3', '{chore}', NULL, NULL, NULL, NULL, 1, NULL, NULL, 1, false, false, 20, '{0,0,3600}', 3600, 0, NULL, false, false);
INSERT INTO frozen_schema.declaration VALUES ('import', 'vm:8159:8546e459', '{import}', NULL, NULL, NULL, NULL, 1, NULL, NULL, 1, false, false, NULL, NULL, NULL, NULL, NULL, NULL, false);

INSERT INTO frozen_schema.finished VALUES (5, '2027-01-05 13:33:55.328852+00', '2027-01-05 13:33:55.328852+00', '2027-01-05 13:33:55.337874+00', 0, 0, 1, 5, 5, 'chore', NULL, NULL, '{"name":"cancelled","ballast":""}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (1, '2027-01-05 13:33:55.316227+00', '2027-01-05 13:33:55.316227+00', '2027-01-05 13:33:55.441216+00', 1, 0, 1, 3, 3, 'chore', 'vm:8159:0d630554', NULL, NULL, NULL, 'done', '"completed"', NULL, NULL, NULL, NULL, '2027-01-05 13:33:55.415216+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (2, '2027-01-05 13:33:55.316522+00', '2027-01-05 13:33:55.316522+00', '2027-01-05 13:33:55.441216+00', 1, 1, 1, 4, 4, 'chore', 'vm:8159:0d630554', NULL, '{"name":"dead","ballast":""}', NULL, 'never', '"dead"', NULL, NULL, NULL, NULL, '2027-01-05 13:33:55.415477+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (10, '2027-01-05 13:33:55.51662+00', '2027-01-05 13:33:55.51662+00', '2027-01-05 13:33:55.731132+00', 1, 0, 1, 3, 3, 'booking', 'vm:8159:67315be7', NULL, '{"account":1,"number":0}', NULL, NULL, NULL, NULL, '1', NULL, NULL, '2027-01-05 13:33:55.720187+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (14, '2027-01-05 13:33:55.695879+00', '2027-01-05 13:33:55.695879+00', '2027-01-05 13:33:55.731132+00', 1, 0, 1, 3, 3, 'chore', 'vm:8159:67315be7', NULL, '{"name":"completed","ballast":"x"}', NULL, 'done', '"completed"', NULL, '', 8, NULL, '2027-01-05 13:33:55.720187+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (18, '2027-01-05 13:33:55.844262+00', '2027-01-05 13:33:55.844262+00', '2027-01-05 13:33:55.931142+00', 1, 0, 1, 3, 3, 'chore', 'vm:8159:d842f5d8', NULL, '{"name":"once","ballast":""}', NULL, 'done', '"once"', NULL, NULL, NULL, NULL, '2027-01-05 13:33:55.916498+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (19, '2027-01-05 13:33:55.853916+00', '2027-01-05 13:33:55.853916+00', '2027-01-05 13:33:55.931142+00', 1, 1, 1, 4, 4, 'refund', 'vm:8159:d842f5d8', NULL, 'null', 'null', 'declined', NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:55.916713+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (21, '2027-01-05 13:33:55.972225+00', '2027-01-05 13:33:55.972225+00', '2027-01-05 13:33:56.111549+00', 1, 0, 1, 3, 3, 'poll', 'vm:8159:d4aa7a53', NULL, 'null', NULL, NULL, NULL, NULL, 'feed', NULL, NULL, '2027-01-05 13:33:56.086382+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (25, '2027-01-05 13:33:56.450468+00', '2027-01-05 13:33:56.560386+00', '2027-01-05 13:33:56.748289+00', 2, 0, 1, 3, 3, 'subscription', 'vm:8159:b89f4726', NULL, '{"customer":7,"month":2}', NULL, 'continued as job 26', NULL, NULL, '7', NULL, 'plan', '2027-01-05 13:33:56.656199+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (26, '2027-01-05 13:33:56.745939+00', '2027-01-05 13:33:56.857756+00', '2027-01-05 13:33:57.014365+00', 2, 0, 1, 3, 3, 'subscription', 'vm:8159:138732e2', NULL, '{"customer":7,"month":3}', NULL, 'continued as job 27', NULL, NULL, '7', NULL, 'plan', '2027-01-05 13:33:56.959894+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (29, '2027-01-05 13:33:57.297893+00', '2027-01-05 13:33:57.297893+00', '2027-01-05 13:33:57.40642+00', 1, 1, 1, 4, 4, 'refresh', 'vm:8159:0904f1ce', 'equal:3cfa1252a5b35daf11ae8d0574c58c2e', '{"name":"cancelled when dead"}', NULL, 'never', NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:57.377178+00', NULL, NULL, '2027-01-05 13:33:57.444601+00', NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (41, '2027-01-05 13:33:57.852319+00', '2027-01-05 13:33:57.852319+00', '2027-01-05 13:33:57.921249+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '0', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:57.911099+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (42, '2027-01-05 13:33:57.852482+00', '2027-01-05 13:33:57.852482+00', '2027-01-05 13:33:57.930292+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '1', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:57.924124+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (43, '2027-01-05 13:33:57.852496+00', '2027-01-05 13:33:57.852496+00', '2027-01-05 13:33:57.937838+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '2', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:57.930835+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (44, '2027-01-05 13:33:57.852507+00', '2027-01-05 13:33:57.852507+00', '2027-01-05 13:33:57.951043+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '3', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:57.938402+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (45, '2027-01-05 13:33:57.852516+00', '2027-01-05 13:33:57.852516+00', '2027-01-05 13:33:57.954118+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '4', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:57.950034+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (47, '2027-01-05 13:33:57.852534+00', '2027-01-05 13:33:57.852534+00', '2027-01-05 13:33:57.961791+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '6', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:57.954601+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (46, '2027-01-05 13:33:57.852525+00', '2027-01-05 13:33:57.852525+00', '2027-01-05 13:33:57.965977+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '5', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:57.960059+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (48, '2027-01-05 13:33:57.852542+00', '2027-01-05 13:33:57.852542+00', '2027-01-05 13:33:57.969754+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '7', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:57.962368+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (49, '2027-01-05 13:33:57.85255+00', '2027-01-05 13:33:57.85255+00', '2027-01-05 13:33:57.969754+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '8', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:57.964037+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (50, '2027-01-05 13:33:57.852558+00', '2027-01-05 13:33:57.852558+00', '2027-01-05 13:33:57.977435+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '9', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:57.966505+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (51, '2027-01-05 13:33:57.852566+00', '2027-01-05 13:33:57.852566+00', '2027-01-05 13:33:57.989351+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '10', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:57.982536+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (52, '2027-01-05 13:33:57.852574+00', '2027-01-05 13:33:57.852574+00', '2027-01-05 13:33:57.992989+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '11', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:57.984171+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (53, '2027-01-05 13:33:57.852582+00', '2027-01-05 13:33:57.852582+00', '2027-01-05 13:33:57.992989+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '12', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:57.989249+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (54, '2027-01-05 13:33:57.85259+00', '2027-01-05 13:33:57.85259+00', '2027-01-05 13:33:57.992989+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '13', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:57.989729+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (55, '2027-01-05 13:33:57.852643+00', '2027-01-05 13:33:57.852643+00', '2027-01-05 13:33:57.9961+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '14', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:57.990023+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (56, '2027-01-05 13:33:57.852652+00', '2027-01-05 13:33:57.852652+00', '2027-01-05 13:33:57.9961+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '15', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:57.990942+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (57, '2027-01-05 13:33:57.85266+00', '2027-01-05 13:33:57.85266+00', '2027-01-05 13:33:58.003555+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '16', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:57.993538+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (58, '2027-01-05 13:33:57.852668+00', '2027-01-05 13:33:57.852668+00', '2027-01-05 13:33:58.003555+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '17', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:57.994695+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (59, '2027-01-05 13:33:57.852676+00', '2027-01-05 13:33:57.852676+00', '2027-01-05 13:33:58.003555+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '18', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:58.000351+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (60, '2027-01-05 13:33:57.852683+00', '2027-01-05 13:33:57.852683+00', '2027-01-05 13:33:58.003555+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '19', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:58.0007+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (61, '2027-01-05 13:33:57.852691+00', '2027-01-05 13:33:57.852691+00', '2027-01-05 13:33:58.008566+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '20', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:57.997244+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (62, '2027-01-05 13:33:57.852698+00', '2027-01-05 13:33:57.852698+00', '2027-01-05 13:33:58.008566+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '21', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:57.999042+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (63, '2027-01-05 13:33:57.852706+00', '2027-01-05 13:33:57.852706+00', '2027-01-05 13:33:58.008566+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '22', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:57.999419+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (64, '2027-01-05 13:33:57.852714+00', '2027-01-05 13:33:57.852714+00', '2027-01-05 13:33:58.012556+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '23', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:58.004461+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (65, '2027-01-05 13:33:57.852722+00', '2027-01-05 13:33:57.852722+00', '2027-01-05 13:33:58.012556+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '24', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:58.006297+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (66, '2027-01-05 13:33:57.852732+00', '2027-01-05 13:33:57.852732+00', '2027-01-05 13:33:58.012556+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '25', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:58.006586+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (67, '2027-01-05 13:33:57.852741+00', '2027-01-05 13:33:57.852741+00', '2027-01-05 13:33:58.012556+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '26', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:58.006825+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (68, '2027-01-05 13:33:57.852748+00', '2027-01-05 13:33:57.852748+00', '2027-01-05 13:33:58.012556+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '27', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:58.007061+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (69, '2027-01-05 13:33:57.852756+00', '2027-01-05 13:33:57.852756+00', '2027-01-05 13:33:58.025167+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '28', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:58.009238+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (70, '2027-01-05 13:33:57.852764+00', '2027-01-05 13:33:57.852764+00', '2027-01-05 13:33:58.025167+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '29', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:58.011247+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (71, '2027-01-05 13:33:57.852772+00', '2027-01-05 13:33:57.852772+00', '2027-01-05 13:33:58.025167+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '30', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:58.019427+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (72, '2027-01-05 13:33:57.852779+00', '2027-01-05 13:33:57.852779+00', '2027-01-05 13:33:58.030178+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '31', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:58.021002+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (73, '2027-01-05 13:33:57.852787+00', '2027-01-05 13:33:57.852787+00', '2027-01-05 13:33:58.030178+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '32', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:58.015623+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (74, '2027-01-05 13:33:57.852795+00', '2027-01-05 13:33:57.852795+00', '2027-01-05 13:33:58.030178+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '33', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:58.015962+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (75, '2027-01-05 13:33:57.852803+00', '2027-01-05 13:33:57.852803+00', '2027-01-05 13:33:58.030178+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '34', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:58.016197+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (76, '2027-01-05 13:33:57.852811+00', '2027-01-05 13:33:57.852811+00', '2027-01-05 13:33:58.030178+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '35', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:58.01643+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (77, '2027-01-05 13:33:57.852819+00', '2027-01-05 13:33:57.852819+00', '2027-01-05 13:33:58.030178+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '36', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:58.016661+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (78, '2027-01-05 13:33:57.852826+00', '2027-01-05 13:33:57.852826+00', '2027-01-05 13:33:58.030178+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '37', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:58.016906+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (79, '2027-01-05 13:33:57.852834+00', '2027-01-05 13:33:57.852834+00', '2027-01-05 13:33:58.030178+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '38', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:58.018245+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (80, '2027-01-05 13:33:57.852841+00', '2027-01-05 13:33:57.852841+00', '2027-01-05 13:33:58.042415+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '39', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:58.025789+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (81, '2027-01-05 13:33:57.852849+00', '2027-01-05 13:33:57.852849+00', '2027-01-05 13:33:58.042415+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '40', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:58.027801+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (82, '2027-01-05 13:33:57.852857+00', '2027-01-05 13:33:57.852857+00', '2027-01-05 13:33:58.042415+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '41', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:58.028137+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (83, '2027-01-05 13:33:57.852865+00', '2027-01-05 13:33:57.852865+00', '2027-01-05 13:33:58.046271+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '42', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:58.030851+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (84, '2027-01-05 13:33:57.852872+00', '2027-01-05 13:33:57.852872+00', '2027-01-05 13:33:58.046271+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '43', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:58.032825+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (85, '2027-01-05 13:33:57.85288+00', '2027-01-05 13:33:57.85288+00', '2027-01-05 13:33:58.046271+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '44', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:58.033191+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (86, '2027-01-05 13:33:57.852887+00', '2027-01-05 13:33:57.852887+00', '2027-01-05 13:33:58.046271+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '45', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:58.033499+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (87, '2027-01-05 13:33:57.852895+00', '2027-01-05 13:33:57.852895+00', '2027-01-05 13:33:58.046271+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '46', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:58.03378+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (88, '2027-01-05 13:33:57.852903+00', '2027-01-05 13:33:57.852903+00', '2027-01-05 13:33:58.046271+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '47', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:58.034059+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (89, '2027-01-05 13:33:57.852911+00', '2027-01-05 13:33:57.852911+00', '2027-01-05 13:33:58.046271+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '48', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:58.034344+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (90, '2027-01-05 13:33:57.852918+00', '2027-01-05 13:33:57.852918+00', '2027-01-05 13:33:58.046271+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '49', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:58.034702+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (91, '2027-01-05 13:33:57.852926+00', '2027-01-05 13:33:57.852926+00', '2027-01-05 13:33:58.05521+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '50', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:58.048509+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (92, '2027-01-05 13:33:57.852934+00', '2027-01-05 13:33:57.852934+00', '2027-01-05 13:33:58.05521+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '51', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:58.048894+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (93, '2027-01-05 13:33:57.852941+00', '2027-01-05 13:33:57.852941+00', '2027-01-05 13:33:58.05521+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '52', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:58.04913+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (94, '2027-01-05 13:33:57.852968+00', '2027-01-05 13:33:57.852968+00', '2027-01-05 13:33:58.05521+00', 1, 0, 1, 3, 3, 'import', 'vm:8159:8546e459', NULL, '53', NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2027-01-05 13:33:58.047017+00', NULL, NULL, NULL, NULL, NULL);

INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (1, 3, 1, 6, '2027-01-05 13:33:55.451368+00', 'vm:8159:0d630554', 'not yet', '"retried"', NULL, NULL, '2027-01-05 13:33:55.444238+00', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (2, 4, 1, 7, '2027-01-05 13:33:55.451368+00', 'vm:8159:0d630554', NULL, '"paused"', '[]', NULL, '2027-01-05 13:33:55.444344+00', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (3, 3, 2, 6, '2027-01-05 13:33:55.460685+00', 'vm:8159:0d630554', 'not yet', '"retried"', NULL, NULL, '2027-01-05 13:33:55.452836+00', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (4, 3, 3, 6, '2027-01-05 13:33:55.470013+00', 'vm:8159:0d630554', 'not yet', '"retried"', NULL, NULL, '2027-01-05 13:33:55.46179+00', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (5, 6, 1, 13, '2027-01-05 13:33:55.645947+00', NULL, 'charge', 'true', NULL, NULL, '2027-01-05 13:33:55.643561+00', false, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (6, 7, 1, 13, '2027-01-05 13:33:55.652002+00', NULL, 'charge', 'true', NULL, NULL, '2027-01-05 13:33:55.643561+00', false, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (7, 6, 1, 7, '2027-01-05 13:33:55.658366+00', 'vm:8159:67315be7', 'sleeps: delivery', NULL, '[{"for": "sleep", "name": "delivery", "seconds": 3600.0}]', NULL, '2027-01-05 13:33:55.630589+00', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (8, 8, 1, 13, '2027-01-05 13:33:55.67952+00', NULL, 'charge', 'true', NULL, NULL, '2027-01-05 13:33:55.669217+00', false, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (9, 7, 1, 7, '2027-01-05 13:33:55.686574+00', 'vm:8159:67315be7', 'waits for signal: approval', NULL, '[{"for": "signal", "name": "approval", "seconds": 3600000.0}]', NULL, '2027-01-05 13:33:55.630589+00', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (10, 8, 1, 15, '2027-01-05 13:33:55.695879+00', NULL, 'parts', '[14, 15, 2]', NULL, NULL, '2027-01-05 13:33:55.680771+00', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (11, 9, 1, 13, '2027-01-05 13:33:55.702625+00', NULL, 'charge', 'true', NULL, NULL, '2027-01-05 13:33:55.690215+00', false, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (12, 8, 1, 7, '2027-01-05 13:33:55.71587+00', 'vm:8159:67315be7', 'waits for children: parts', NULL, '[{"for": "children", "name": "parts"}]', NULL, '2027-01-05 13:33:55.668148+00', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (13, 9, 1, 7, '2027-01-05 13:33:55.71587+00', 'vm:8159:67315be7', 'sleeps: delivery', NULL, '[{"for": "sleep", "name": "delivery", "seconds": 3600.0}]', NULL, '2027-01-05 13:33:55.688943+00', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (14, 11, 1, 7, '2027-01-05 13:33:55.745822+00', 'vm:8159:67315be7', NULL, NULL, '[]', NULL, '2027-01-05 13:33:55.737043+00', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (15, 15, 1, 7, '2027-01-05 13:33:55.745822+00', 'vm:8159:67315be7', NULL, '"paused"', '[]', NULL, '2027-01-05 13:33:55.737043+00', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (16, 9, 1, 14, '2027-01-05 13:33:55.814154+00', NULL, 'approval', '"early"', '[]', NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (17, 23, 0, 14, '2027-01-05 13:33:56.151941+00', NULL, 'message', '"one"', '[]', 'message', NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (18, 23, 0, 13, '2027-01-05 13:33:56.152243+00', NULL, 'message (id "1")', '{"sent":true}', NULL, 'message', NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (19, 23, 1, 13, '2027-01-05 13:33:56.227017+00', NULL, 'message 1', '["signal","message"]', NULL, NULL, NULL, false, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (20, 23, 1, 13, '2027-01-05 13:33:56.237735+00', NULL, 'echo 1', 'null', NULL, NULL, '2027-01-05 13:33:56.228754+00', false, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (21, 23, 1, 7, '2027-01-05 13:33:56.245584+00', 'vm:8159:3d0581d9', 'waits for several things (signal "message", timeout "message 2")', NULL, '[{"in": "message 2", "for": "signal", "nth": 2, "name": "message"}, {"for": "timeout", "name": "message 2", "seconds": 7200000.0}]', NULL, '2027-01-05 13:33:56.209667+00', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (22, 23, 1, 14, '2027-01-05 13:33:56.290348+00', NULL, 'message (signal 2)', '"two"', '[]', 'message', NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (23, 23, 1, 13, '2027-01-05 13:33:56.290536+00', NULL, 'message (id "2")', '{"sent":true}', NULL, 'message', NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (29, 25, 0, 13, '2027-01-05 13:33:56.450468+00', NULL, 'continue_as (predecessor)', '{"predecessor" : 24}', NULL, 'continue_as', NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (31, 25, 1, 13, '2027-01-05 13:33:56.494078+00', NULL, 'bill', 'null', NULL, NULL, '2027-01-05 13:33:56.485981+00', false, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (32, 25, 1, 7, '2027-01-05 13:33:56.504325+00', 'vm:8159:b8ef515b', 'waits for several things (signal "paid", timeout "payment")', NULL, '[{"in": "payment", "for": "signal", "name": "paid"}, {"for": "timeout", "name": "payment", "seconds": 7200000.0}]', NULL, '2027-01-05 13:33:56.485159+00', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (33, 25, 1, 14, '2027-01-05 13:33:56.557817+00', NULL, 'paid', '2', '[]', 'paid', NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (34, 25, 1, 13, '2027-01-05 13:33:56.558028+00', NULL, 'paid (id "2")', '{"sent":true}', NULL, 'paid', NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (35, 25, 2, 13, '2027-01-05 13:33:56.730335+00', NULL, 'payment', '["signal","paid"]', NULL, NULL, NULL, false, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (36, 25, 2, 13, '2027-01-05 13:33:56.738129+00', NULL, 'book', 'null', NULL, NULL, '2027-01-05 13:33:56.735343+00', false, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (37, 26, 0, 13, '2027-01-05 13:33:56.745939+00', NULL, 'continue_as (predecessor)', '{"predecessor" : 25}', NULL, 'continue_as', NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (38, 25, 2, 13, '2027-01-05 13:33:56.76266+00', NULL, 'continue_as (successor)', '{"successor" : 26, "children" : 0}', NULL, 'continue_as', NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (39, 26, 1, 13, '2027-01-05 13:33:56.790851+00', NULL, 'bill', 'null', NULL, NULL, '2027-01-05 13:33:56.780932+00', false, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (40, 26, 1, 7, '2027-01-05 13:33:56.798022+00', 'vm:8159:b89f4726', 'waits for several things (signal "paid", timeout "payment")', NULL, '[{"in": "payment", "for": "signal", "name": "paid"}, {"for": "timeout", "name": "payment", "seconds": 7200000.0}]', NULL, '2027-01-05 13:33:56.780257+00', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (41, 26, 1, 14, '2027-01-05 13:33:56.852046+00', NULL, 'paid', '3', '[]', 'paid', NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (42, 26, 1, 13, '2027-01-05 13:33:56.852235+00', NULL, 'paid (id "3")', '{"sent":true}', NULL, 'paid', NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (43, 26, 2, 13, '2027-01-05 13:33:56.98658+00', NULL, 'payment', '["signal","paid"]', NULL, NULL, NULL, false, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (44, 26, 2, 13, '2027-01-05 13:33:56.997217+00', NULL, 'book', 'null', NULL, NULL, '2027-01-05 13:33:56.992319+00', false, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (45, 27, 0, 13, '2027-01-05 13:33:57.01197+00', NULL, 'continue_as (predecessor)', '{"predecessor" : 26}', NULL, 'continue_as', NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (46, 26, 2, 13, '2027-01-05 13:33:57.028544+00', NULL, 'continue_as (successor)', '{"successor" : 27, "children" : 0}', NULL, 'continue_as', NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (47, 27, 1, 13, '2027-01-05 13:33:57.04588+00', NULL, 'bill', 'null', NULL, NULL, '2027-01-05 13:33:57.040339+00', false, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (48, 27, 1, 7, '2027-01-05 13:33:57.062337+00', 'vm:8159:138732e2', 'waits for several things (signal "paid", timeout "payment")', NULL, '[{"in": "payment", "for": "signal", "name": "paid"}, {"for": "timeout", "name": "payment", "seconds": 7200000.0}]', NULL, '2027-01-05 13:33:57.039645+00', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (49, 28, 0, 14, '2027-01-05 13:33:57.115347+00', NULL, 'bid', '1', '[]', 'bid', NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (50, 28, 0, 13, '2027-01-05 13:33:57.115527+00', NULL, 'bid (id "1")', '{"sent":true}', NULL, 'bid', NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (51, 28, 1, 13, '2027-01-05 13:33:57.197617+00', NULL, 'bid 0', '["signal","bid"]', NULL, NULL, NULL, false, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (52, 28, 1, 14, '2027-01-05 13:33:57.212421+00', NULL, 'bid (signal 2)', NULL, NULL, 'bid', NULL, false, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (53, 28, 1, 13, '2027-01-05 13:33:57.235266+00', NULL, 'bid 1', '["timeout","bid 1"]', NULL, NULL, NULL, false, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (54, 28, 1, 7, '2027-01-05 13:33:57.249185+00', 'vm:8159:d2512bfd', 'sleeps: objections', NULL, '[{"for": "sleep", "name": "objections", "seconds": 3600.0}]', NULL, '2027-01-05 13:33:57.18314+00', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (55, 29, 1, 12, '2027-01-05 13:33:57.44478+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (56, 32, 1, 13, '2027-01-05 13:33:57.554655+00', NULL, 'reserve', 'true', NULL, NULL, '2027-01-05 13:33:57.551884+00', false, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (57, 32, 1, 6, '2027-01-05 13:33:57.57767+00', 'vm:8159:ced11fdf', 'the bank is down', NULL, NULL, NULL, '2027-01-05 13:33:57.548273+00', NULL, 'transfer');
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (58, 32, 2, 6, '2027-01-05 13:33:57.596029+00', 'vm:8159:ced11fdf', 'the bank is down', NULL, NULL, NULL, '2027-01-05 13:33:57.587333+00', NULL, 'transfer');
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (59, 32, 3, 6, '2027-01-05 13:33:57.609297+00', 'vm:8159:ced11fdf', 'the bank is down', NULL, NULL, NULL, '2027-01-05 13:33:57.602627+00', NULL, 'transfer');
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (60, 33, 1, 7, '2027-01-05 13:33:57.739307+00', 'vm:8159:9d32dbe3', NULL, '"claimed"', '[]', NULL, '2027-01-05 13:33:57.725364+00', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (61, 34, 1, 12, '2027-01-05 13:33:57.762243+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (62, 37, 0, 10, '2027-01-05 13:33:57.808095+00', NULL, 'replaced', NULL, NULL, NULL, NULL, NULL, NULL);

INSERT INTO frozen_schema.kept_signal_id VALUES ('2027-02-04 13:33:56.450468+00', true, 'subscription', '\xd723bc0d5e0571e7008e7c87f66c7de24ee5c464f776243d0467fe40e1a150bf');
INSERT INTO frozen_schema.kept_signal_id VALUES ('2027-02-04 13:33:56.450468+00', false, '', '\xa257f7d502a81868b346960d65f1333e52423ab8fe80a629abfd78a31106a116');
INSERT INTO frozen_schema.kept_signal_id VALUES ('2027-02-04 13:33:56.745939+00', true, 'subscription', '\x1f418431d8265606341590a0d2151c0652b4caf7852410435987a792368f1639');
INSERT INTO frozen_schema.kept_signal_id VALUES ('2027-02-04 13:33:56.745939+00', false, '', '\xc8aea94b327a155d56bbba4fb7970a48292064c862b51ac95c8fa19bfa8eb66a');
INSERT INTO frozen_schema.kept_signal_id VALUES ('2027-02-04 13:33:57.01197+00', true, 'subscription', '\xd9f174344228faf4b253335a103700334d3547bf81fd5b5c85a0e135cecb5115');
INSERT INTO frozen_schema.kept_signal_id VALUES ('2027-02-04 13:33:57.01197+00', false, '', '\x36c4be758631396d08df61a67af5cd6632613d6a06151adb3b899dffce740df0');
INSERT INTO frozen_schema.kept_signal_id VALUES ('2027-02-04 13:33:57.212379+00', true, 'auction', '\x6a7fac73f5b856da2abcc4a926c0ded91254ae2def9f4691551fd9057f482984');

INSERT INTO frozen_schema.kind_state VALUES ('booking', NULL, 1, NULL, true, NULL, false, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.kind_state VALUES ('held', '2027-01-05 13:33:57.827508+00', 0, NULL, NULL, NULL, false, NULL, NULL, NULL, NULL);

INSERT INTO frozen_schema.lane VALUES ('poll', 'feed', '2027-01-05 14:33:56.103086+00', NULL, '2027-01-05 14:33:56.103086+00', NULL, NULL, NULL, NULL);

INSERT INTO frozen_schema.lane_change VALUES (776, '2027-01-05 13:33:55.830935+00', '2027-01-05 13:33:55.830709+00', 1, false, 'booking', '2');
INSERT INTO frozen_schema.lane_change VALUES (793, '2027-01-05 13:33:56.141551+00', '2027-01-05 13:33:56.141313+00', 1, false, 'poll', 'feed');

INSERT INTO frozen_schema.limits VALUES ('booking', '', true, NULL, NULL, NULL, NULL, 1, NULL, NULL, 1, true, false, '2027-01-05 13:33:55.556722+00', NULL, NULL);

INSERT INTO frozen_schema.live VALUES (4, '2027-01-05 13:33:55.31655+00', '2027-01-05 14:33:55.452154+00', NULL, NULL, 1, 0, 1, 1, 0, 'chore', NULL, NULL, '{"name":"paused","ballast":""}', '1', NULL, '2027-01-05 13:33:55.444344+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (3, '2027-01-05 13:33:55.316539+00', '2027-01-05 14:33:55.470386+00', NULL, NULL, 3, 3, 1, 1, 0, 'chore', NULL, NULL, '{"name":"retried","ballast":""}', '3', NULL, '2027-01-05 13:33:55.46179+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (12, '2027-01-05 13:33:55.516879+00', '2027-01-05 13:33:55.516879+00', NULL, NULL, 0, 0, 1, -1, 0, 'booking', NULL, NULL, '{"account":1,"number":2}', NULL, NULL, NULL, NULL, '1', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (13, '2027-01-05 13:33:55.51689+00', '2027-01-05 13:33:55.51689+00', NULL, NULL, 0, 0, 1, -1, 0, 'booking', NULL, NULL, '{"account":1,"number":3}', NULL, NULL, NULL, NULL, '1', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (6, '2027-01-05 13:33:55.506231+00', '2027-01-05 14:33:55.665179+00', NULL, NULL, 1, 0, 1, 1, 0, 'order', NULL, NULL, '"Sleep"', NULL, NULL, '2027-01-05 13:33:55.630589+00', NULL, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (7, '2027-01-05 13:33:55.506378+00', '2027-02-16 05:33:55.687081+00', NULL, NULL, 1, 0, 1, 1, 0, 'order', NULL, NULL, '"Signal"', NULL, NULL, '2027-01-05 13:33:55.630589+00', NULL, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (8, '2027-01-05 13:33:55.506391+00', '2126-12-12 13:33:55.716406+00', NULL, NULL, 1, 0, 1, 1, 0, 'order', NULL, NULL, '"Children"', NULL, NULL, '2027-01-05 13:33:55.668148+00', NULL, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (9, '2027-01-05 13:33:55.510225+00', '2027-01-05 14:33:55.716579+00', NULL, NULL, 1, 0, 1, 1, 0, 'order', NULL, NULL, '"EarlySignal"', NULL, NULL, '2027-01-05 13:33:55.688943+00', NULL, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (11, '2027-01-05 13:33:55.516863+00', '2027-01-05 14:33:55.74641+00', NULL, NULL, 1, 0, 1, 1, 0, 'booking', NULL, NULL, '{"account":1,"number":1}', 'null', NULL, '2027-01-05 13:33:55.737043+00', NULL, '1', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (16, '2027-01-05 13:33:55.830709+00', '2027-01-05 13:33:55.830709+00', NULL, NULL, 0, 0, 1, -1, 0, 'booking', NULL, NULL, '{"account":2,"number":0}', NULL, NULL, NULL, NULL, '2', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (17, '2027-01-05 13:33:55.830877+00', '2027-01-05 13:33:55.830877+00', NULL, NULL, 0, 0, 1, -1, 0, 'booking', NULL, NULL, '{"account":2,"number":1}', NULL, NULL, NULL, NULL, '2', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (22, '2027-01-05 13:33:56.141313+00', '2027-01-05 13:33:56.141313+00', NULL, NULL, 0, 0, 1, -1, 0, 'poll', NULL, NULL, 'null', NULL, NULL, NULL, NULL, 'feed', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (23, '2027-01-05 13:33:56.146072+00', '2027-01-05 13:33:56.297809+00', NULL, NULL, 1, 0, 1, 0, 0, 'chat', NULL, NULL, 'null', NULL, NULL, '2027-01-05 13:33:56.209667+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (15, '2027-01-05 13:33:55.695879+00', '2027-01-05 14:33:55.746998+00', NULL, NULL, 1, 0, 1, 1, 0, 'chore', NULL, NULL, '{"name":"paused","ballast":"x"}', '1', NULL, '2027-01-05 13:33:55.737043+00', NULL, '', 8, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (20, '2027-01-05 13:33:55.935919+00', '2027-01-05 13:33:55.935919+00', NULL, NULL, 0, 0, 1, 0, 0, 'apology', NULL, NULL, '{"job" : 19, "cancelled" : false, "error" : "declined", "task" : null}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 19, NULL);
INSERT INTO frozen_schema.live VALUES (27, '2027-01-05 13:33:57.01197+00', '2027-03-29 21:33:57.062832+00', NULL, NULL, 1, 0, 1, 1, 0, 'subscription', NULL, NULL, '{"customer":7,"month":4}', NULL, NULL, '2027-01-05 13:33:57.039645+00', NULL, '7', NULL, 'plan', NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (28, '2027-01-05 13:33:57.104456+00', '2027-01-05 14:33:57.251982+00', NULL, NULL, 1, 0, 1, 1, 0, 'auction', NULL, NULL, 'null', NULL, NULL, '2027-01-05 13:33:57.18314+00', NULL, NULL, NULL, 'lot', NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (30, '2027-01-05 13:33:57.457219+00', '2027-01-05 14:33:57.469102+00', NULL, NULL, 0, 0, 1, 1, 0, 'refresh', NULL, 'equal:1c130f74d0f049ee0e8522beb55cb5ad', '{"name":"postponed"}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, true, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (31, '2027-01-05 13:33:57.473687+00', '2027-01-05 13:33:57.473687+00', NULL, NULL, 0, 0, 1, 0, 0, 'refresh', NULL, 'equal:b99c34fc35998f34998c41e7ce0fc85a', '{"name":"pending"}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (32, '2027-01-05 13:33:57.482598+00', '2027-01-05 14:33:57.60971+00', NULL, NULL, 3, 3, 1, 1, 0, 'payout', NULL, NULL, 'null', 'null', NULL, '2027-01-05 13:33:57.602627+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (33, '2027-01-05 13:33:57.646387+00', '2027-01-05 13:33:57.742177+00', '2027-01-05 14:33:57.75302+00', NULL, 2, 0, 1, 2, 0, 'chore', 'vm:8159:9d32dbe3', NULL, NULL, '1', NULL, '2027-01-05 13:33:57.753022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (34, '2027-01-05 13:33:57.657918+00', '2027-01-05 13:33:57.657918+00', '2027-01-05 14:33:57.725584+00', '2027-01-05 13:33:57.762748+00', 1, 0, 1, 2, 0, 'chore', 'vm:8159:9d32dbe3', NULL, '{"name":"cancelling","ballast":""}', NULL, NULL, '2027-01-05 13:33:57.725585+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (35, '2027-01-05 13:33:57.791323+00', '2027-01-05 13:33:57.791323+00', NULL, NULL, 0, 0, 0, 0, 0, 'chore', NULL, NULL, NULL, NULL, '00-abc', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (36, '2027-01-05 13:33:57.794516+00', '2027-01-05 14:33:57.794516+00', NULL, NULL, 0, 0, 1, 1, 0, 'chore', NULL, NULL, '{"name":"delayed","ballast":""}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (37, '2027-01-05 13:33:57.798888+00', '2027-01-05 13:33:57.798888+00', NULL, NULL, 0, 0, 1, 0, 0, 'chore', NULL, 'key', '{"name":"keyed","ballast":"xx"}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (38, '2027-01-05 13:33:57.81835+00', '2027-01-05 14:33:57.81835+00', NULL, NULL, 0, 0, 1, 1, 0, 'chore', NULL, NULL, '{"name":"unique","ballast":""}', NULL, NULL, NULL, NULL, NULL, NULL, 'unique', NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (39, '2027-01-05 13:33:57.823581+00', '2027-01-05 14:33:57.823581+00', NULL, NULL, 0, 0, 1, 1, 0, 'chore', NULL, 'edit', '{"name":"debounced","ballast":""}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (40, '2027-01-05 13:33:57.833893+00', '2027-01-05 13:33:57.833893+00', NULL, NULL, 0, 0, 1, 0, 0, 'held', NULL, NULL, 'null', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (95, '2027-01-05 13:33:57.852976+00', '2027-01-05 13:33:57.852976+00', '2027-01-05 14:33:58.052407+00', NULL, 1, 0, 1, 2, 0, 'import', 'vm:8159:8546e459', NULL, '54', NULL, NULL, '2027-01-05 13:33:58.052409+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 1);
INSERT INTO frozen_schema.live VALUES (96, '2027-01-05 13:33:57.852984+00', '2027-01-05 13:33:57.852984+00', '2027-01-05 14:33:58.052539+00', NULL, 1, 0, 1, 2, 0, 'import', 'vm:8159:8546e459', NULL, '55', NULL, NULL, '2027-01-05 13:33:58.05254+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 1);
INSERT INTO frozen_schema.live VALUES (102, '2027-01-05 13:33:57.853055+00', '2027-01-05 13:33:57.853055+00', NULL, NULL, 0, 0, 1, 0, 0, 'import', NULL, NULL, '61', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (103, '2027-01-05 13:33:57.853062+00', '2027-01-05 13:33:57.853062+00', NULL, NULL, 0, 0, 1, 0, 0, 'import', NULL, NULL, '62', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (104, '2027-01-05 13:33:57.85307+00', '2027-01-05 13:33:57.85307+00', NULL, NULL, 0, 0, 1, 0, 0, 'import', NULL, NULL, '63', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (105, '2027-01-05 13:33:57.853078+00', '2027-01-05 13:33:57.853078+00', NULL, NULL, 0, 0, 1, 0, 0, 'import', NULL, NULL, '64', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (106, '2027-01-05 13:33:57.853086+00', '2027-01-05 13:33:57.853086+00', NULL, NULL, 0, 0, 1, 0, 0, 'import', NULL, NULL, '65', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (107, '2027-01-05 13:33:57.853094+00', '2027-01-05 13:33:57.853094+00', NULL, NULL, 0, 0, 1, 0, 0, 'import', NULL, NULL, '66', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (108, '2027-01-05 13:33:57.853102+00', '2027-01-05 13:33:57.853102+00', NULL, NULL, 0, 0, 1, 0, 0, 'import', NULL, NULL, '67', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (109, '2027-01-05 13:33:57.853109+00', '2027-01-05 13:33:57.853109+00', NULL, NULL, 0, 0, 1, 0, 0, 'import', NULL, NULL, '68', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (110, '2027-01-05 13:33:57.853117+00', '2027-01-05 13:33:57.853117+00', NULL, NULL, 0, 0, 1, 0, 0, 'import', NULL, NULL, '69', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (111, '2027-01-05 13:33:57.853143+00', '2027-01-05 13:33:57.853143+00', NULL, NULL, 0, 0, 1, 0, 0, 'import', NULL, NULL, '70', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (112, '2027-01-05 13:33:57.853151+00', '2027-01-05 13:33:57.853151+00', NULL, NULL, 0, 0, 1, 0, 0, 'import', NULL, NULL, '71', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (113, '2027-01-05 13:33:57.853159+00', '2027-01-05 13:33:57.853159+00', NULL, NULL, 0, 0, 1, 0, 0, 'import', NULL, NULL, '72', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (114, '2027-01-05 13:33:57.853167+00', '2027-01-05 13:33:57.853167+00', NULL, NULL, 0, 0, 1, 0, 0, 'import', NULL, NULL, '73', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (115, '2027-01-05 13:33:57.853175+00', '2027-01-05 13:33:57.853175+00', NULL, NULL, 0, 0, 1, 0, 0, 'import', NULL, NULL, '74', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (116, '2027-01-05 13:33:57.853183+00', '2027-01-05 13:33:57.853183+00', NULL, NULL, 0, 0, 1, 0, 0, 'import', NULL, NULL, '75', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (117, '2027-01-05 13:33:57.853191+00', '2027-01-05 13:33:57.853191+00', NULL, NULL, 0, 0, 1, 0, 0, 'import', NULL, NULL, '76', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (118, '2027-01-05 13:33:57.853198+00', '2027-01-05 13:33:57.853198+00', NULL, NULL, 0, 0, 1, 0, 0, 'import', NULL, NULL, '77', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (119, '2027-01-05 13:33:57.853206+00', '2027-01-05 13:33:57.853206+00', NULL, NULL, 0, 0, 1, 0, 0, 'import', NULL, NULL, '78', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (120, '2027-01-05 13:33:57.853214+00', '2027-01-05 13:33:57.853214+00', NULL, NULL, 0, 0, 1, 0, 0, 'import', NULL, NULL, '79', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (97, '2027-01-05 13:33:57.852991+00', '2027-01-05 13:33:57.852991+00', '2027-01-05 14:33:58.052555+00', NULL, 1, 0, 1, 2, 0, 'import', 'vm:8159:8546e459', NULL, '56', NULL, NULL, '2027-01-05 13:33:58.052556+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 1);
INSERT INTO frozen_schema.live VALUES (98, '2027-01-05 13:33:57.853022+00', '2027-01-05 13:33:57.853022+00', '2027-01-05 14:33:58.052568+00', NULL, 1, 0, 1, 2, 0, 'import', 'vm:8159:8546e459', NULL, '57', NULL, NULL, '2027-01-05 13:33:58.052568+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 1);
INSERT INTO frozen_schema.live VALUES (99, '2027-01-05 13:33:57.853031+00', '2027-01-05 13:33:57.853031+00', '2027-01-05 14:33:58.052579+00', NULL, 1, 0, 1, 2, 0, 'import', 'vm:8159:8546e459', NULL, '58', NULL, NULL, '2027-01-05 13:33:58.052579+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 1);
INSERT INTO frozen_schema.live VALUES (100, '2027-01-05 13:33:57.853039+00', '2027-01-05 13:33:57.853039+00', '2027-01-05 14:33:58.052589+00', NULL, 1, 0, 1, 2, 0, 'import', 'vm:8159:8546e459', NULL, '59', NULL, NULL, '2027-01-05 13:33:58.052589+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 1);
INSERT INTO frozen_schema.live VALUES (101, '2027-01-05 13:33:57.853047+00', '2027-01-05 13:33:57.853047+00', '2027-01-05 14:33:58.052599+00', NULL, 1, 0, 1, 2, 0, 'import', 'vm:8159:8546e459', NULL, '60', NULL, NULL, '2027-01-05 13:33:58.0526+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 1);
INSERT INTO frozen_schema.live VALUES (121, '2027-01-05 13:33:58.062544+00', '2027-01-05 13:33:58.062544+00', NULL, NULL, 0, 0, 1, 0, 0, 'chore', NULL, NULL, '{"name":"in the outbox","ballast":""}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);

INSERT INTO frozen_schema.migration VALUES (5, 'create_queue', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (6, 'add_claim_times_and_deadlines', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (7, 'add_schedules', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (8, 'add_lanes', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (9, 'add_throughput', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (10, 'add_steps', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (11, 'repair_lanes_and_plans', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (12, 'repair_schedules', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (13, 'add_workers', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (14, 'add_turns', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (15, 'add_waits', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (16, 'add_policies', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (17, 'add_cooldowns_and_unique_jobs', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (18, 'add_run_times', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (19, 'shorten_searches_in_lanes', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (20, 'share_floods', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (21, 'check_floods_without_slots', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (22, 'explain_due_retries', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (23, 'repair_order_and_rates', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (24, 'repair_bounds_of_turns', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (25, 'list_next_jobs_in_turns', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (26, 'add_favours_and_windows', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (27, 'remember_withdrawn_names', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (28, 'remember_shared_rules', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (29, 'rename_in_steps', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (30, 'repair_rollbacks_and_shares', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (31, 'keep_rejected_times', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (32, 'survive_restores', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (33, 'keep_signals', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (34, 'spare_innocent_jobs', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (35, 'move_rules', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (36, 'add_relay', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (37, 'add_output', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (38, 'keep_late_signals', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (39, 'claim_by_id', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (40, 'continue_workflows', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (41, 'erase_lanes', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (42, 'add_id_ranges', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (43, 'add_chains', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (44, 'claim_lanes_by_id', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (45, 'coalesce_jobs', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (46, 'split_once', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (47, 'start_workers_cheaply', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (48, 'agree_on_keys', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (49, 'fetch_ahead', '2027-01-05 13:33:54.644963+00', 5);
INSERT INTO frozen_schema.migration VALUES (50, 'name_failed_steps', '2027-01-05 13:33:54.644963+00', 5);

INSERT INTO frozen_schema.once VALUES ('chore', 'call', 18, '2027-01-05 14:33:55.844262+00', NULL, NULL, NULL);
INSERT INTO frozen_schema.once VALUES ('chat', 'chat', 23, '2027-01-05 14:33:56.146072+00', NULL, NULL, NULL);
INSERT INTO frozen_schema.once VALUES ('subscription', 'plan', 27, '2027-01-05 13:33:56.306315+00', NULL, '7', NULL);
INSERT INTO frozen_schema.once VALUES ('auction', 'lot', 28, '2027-01-05 13:33:57.104456+00', NULL, NULL, NULL);
INSERT INTO frozen_schema.once VALUES ('chore', 'unique', 38, '2027-01-05 13:33:57.81835+00', NULL, NULL, NULL);

INSERT INTO frozen_schema.outbox VALUES (943, 1, 121, 'v1;chore;0');

INSERT INTO frozen_schema.output VALUES (23, 1, '2027-01-05 13:33:56.233645+00', 0, 117, NULL, NULL, NULL, 1, 0, 117, '["one"]', '["echo 1"]', NULL, NULL, false);
INSERT INTO frozen_schema.output VALUES (23, 0, '2027-01-05 13:33:56.233645+00', NULL, NULL, 1, 3, '2027-01-05 13:43:56.233645+00', 0, NULL, NULL, NULL, NULL, 'chat', NULL, false);

INSERT INTO frozen_schema.payload VALUES (1, '{"name":"completed","ballast":"xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"}');
INSERT INTO frozen_schema.payload VALUES (33, '{"name":"claimed","ballast":"xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"}');
INSERT INTO frozen_schema.payload VALUES (35, '{"name":"ready","ballast":"xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"}');

INSERT INTO frozen_schema.policy VALUES ('chore', 20, '{0,0,3600}', 3600, 0, NULL, false, false, false);
INSERT INTO frozen_schema.policy VALUES ('booking', 20, '{0,0,3600}', 3600, 0, NULL, false, false, false);
INSERT INTO frozen_schema.policy VALUES ('order', 20, '{0,0,3600}', 3600, 0, NULL, false, false, false);
INSERT INTO frozen_schema.policy VALUES ('refund', 1, '{0,0,3600}', 3600, 0, 'apology', false, false, false);
INSERT INTO frozen_schema.policy VALUES ('poll', 20, '{0,0,3600}', 3600, 0, NULL, false, false, false);
INSERT INTO frozen_schema.policy VALUES ('chat', 20, '{0,0,3600}', 3600, 0, NULL, false, false, false);
INSERT INTO frozen_schema.policy VALUES ('subscription', 3, '{0,0,3600}', 3600, 0, NULL, false, false, true);
INSERT INTO frozen_schema.policy VALUES ('auction', 20, '{0,0,3600}', 3600, 0, NULL, false, false, false);
INSERT INTO frozen_schema.policy VALUES ('refresh', 20, '{0,0,3600}', 3600, 0, NULL, false, false, false);
INSERT INTO frozen_schema.policy VALUES ('held', 20, '{0,0,3600}', 3600, 0, NULL, false, false, false);
INSERT INTO frozen_schema.policy VALUES ('payout', 20, '{0,0,3600}', 3600, 0, NULL, false, false, false);

INSERT INTO frozen_schema.relay VALUES ('2027-01-05 13:33:59.060921+00', 943, false, '{}', 0);

INSERT INTO frozen_schema.requeue_marker VALUES (29, '2027-01-05 13:33:57.297893+00', 'refresh', 'equal:3cfa1252a5b35daf11ae8d0574c58c2e', NULL);

INSERT INTO frozen_schema.schedule VALUES ('rare', 'chore', '{"name":"scheduled","ballast":""}', 1, NULL, NULL, NULL, 'every 240h', 'UTC', 'once', true, NULL, '2027-01-05 13:33:55.575362+00', '2027-01-15 13:33:55.575362+00', NULL, NULL, NULL, 1, '["chore","every 240h","UTC","once",true,1,null,null,null,"{\"ballast\":\"\",\"name\":\"scheduled\"}"]', '2027-01-05 13:33:55.573745+00', NULL, NULL, '{}', NULL);
INSERT INTO frozen_schema.schedule VALUES ('leap-day', 'held', 'null', 1, NULL, NULL, NULL, '0 0 29 2 *', 'UTC', 'once', true, NULL, '2027-01-05 13:33:57.55114+00', '2028-02-29 00:00:00+00', NULL, NULL, NULL, 1, '["held","0 0 29 2 *","UTC","once",true,1,null,null,null,"null"]', '2027-01-05 13:33:57.54919+00', NULL, NULL, '{}', NULL);

INSERT INTO frozen_schema.throughput VALUES ('2027-01-05 13:30:00+00', 'booking', 0, 0, 0, NULL, NULL, '{0,0,0,0,1,0,0,0,0,0,1}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1,1}', '{"2027-01-05 13:33:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-05 13:33:00+00', 'booking', 1, 0, 0, '{0,0,0,0,1,0,0,0,0,0,1}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1,1}', NULL, NULL, '{"2027-01-05 13:33:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-05 13:30:00+00', 'order', 0, 0, 0, NULL, NULL, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,2,0,0,0,1,0,1}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,2,0,2}', '{"2027-01-05 13:33:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-05 13:33:00+00', 'order', 0, 0, 0, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,2,0,0,0,1,0,1}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,2,0,2}', NULL, NULL, '{"2027-01-05 13:33:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-05 13:30:00+00', 'chore', 0, 0, 0, NULL, NULL, '{2,1,0,0,1,0,0,0,0,0,1}', '{2,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1,0,0,1,0,0,1,0,2,2}', '{"2027-01-05 13:33:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-05 13:33:00+00', 'chore', 3, 3, 1, '{2,1,0,0,1,0,0,0,0,0,1}', '{2,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1,0,0,1,0,0,1,0,2,2}', NULL, NULL, '{"2027-01-05 13:33:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-05 13:30:00+00', 'refund', 0, 0, 0, NULL, NULL, NULL, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', '{"2027-01-05 13:33:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-05 13:33:00+00', 'refund', 0, 0, 1, NULL, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', NULL, NULL, '{"2027-01-05 13:33:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-05 13:30:00+00', 'poll', 0, 0, 0, NULL, NULL, '{0,0,0,0,0,0,1}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', '{"2027-01-05 13:33:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-05 13:33:00+00', 'poll', 1, 0, 0, '{0,0,0,0,0,0,1}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', NULL, NULL, '{"2027-01-05 13:33:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-05 13:30:00+00', 'chat', 0, 0, 0, NULL, NULL, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', '{"2027-01-05 13:33:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-05 13:33:00+00', 'chat', 0, 0, 0, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', NULL, NULL, '{"2027-01-05 13:33:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-05 13:30:00+00', 'subscription', 0, 0, 0, NULL, NULL, '{0,0,0,0,0,0,0,0,0,0,0,0,0,1,0,1,0,0,1,0,2,0,1}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1,2,0,0,0,0,0,3}', '{"2027-01-05 13:33:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-05 13:33:00+00', 'subscription', 3, 0, 0, '{0,0,0,0,0,0,0,0,0,0,0,0,0,1,0,1,0,0,1,0,2,0,1}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1,2,0,0,0,0,0,3}', NULL, NULL, '{"2027-01-05 13:33:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-05 13:30:00+00', 'auction', 0, 0, 0, NULL, NULL, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', '{"2027-01-05 13:33:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-05 13:33:00+00', 'auction', 0, 0, 0, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', NULL, NULL, '{"2027-01-05 13:33:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-05 13:30:00+00', 'refresh', 0, 0, 0, NULL, NULL, NULL, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', '{"2027-01-05 13:33:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-05 13:33:00+00', 'refresh', 0, 0, 1, NULL, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', NULL, NULL, '{"2027-01-05 13:33:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-05 13:30:00+00', 'payout', 0, 0, 0, NULL, NULL, NULL, '{0,0,0,0,0,0,0,0,0,0,0,1,1,0,0,0,0,0,0,0,0,0,0,0,0,1}', '{"2027-01-05 13:33:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-05 13:33:00+00', 'payout', 0, 3, 0, NULL, '{0,0,0,0,0,0,0,0,0,0,0,1,1,0,0,0,0,0,0,0,0,0,0,0,0,1}', NULL, NULL, '{"2027-01-05 13:33:00+00"}');

INSERT INTO frozen_schema.turn VALUES (NULL, '2027-01-05 13:33:55.516879+00', '2027-01-05 13:33:55.754809+00', '2027-01-05 13:33:55.756092+00', 1, 0, 'booking', '1', NULL, 9120423728266805905, '{12}', NULL, NULL, NULL);
INSERT INTO frozen_schema.turn VALUES (NULL, NULL, '-infinity', '2027-01-05 13:33:56.086382+00', 1, 0, 'poll', 'feed', NULL, NULL, '{NULL}', NULL, NULL, NULL);
INSERT INTO frozen_schema.turn VALUES (NULL, NULL, '-infinity', '2027-01-05 13:33:57.039645+00', 1, 0, 'subscription', '7', NULL, NULL, '{NULL}', NULL, NULL, NULL);

INSERT INTO frozen_schema.worker VALUES ('vm:8159:9d32dbe3', '0.1.3 (schema 50)', '{chore}', 2, '2027-01-05 13:33:57.697491+00', '2027-01-05 13:33:57.697491+00', '2027-01-05 13:35:27.697491+00', NULL);
INSERT INTO frozen_schema.worker VALUES ('vm:8159:8546e459', '0.1.3 (schema 50)', '{import}', 1, '2027-01-05 13:33:57.879871+00', '2027-01-05 13:33:57.879871+00', '2027-01-05 13:35:27.879871+00', NULL);

SELECT pg_catalog.setval('frozen_schema.job_id', 121, true);

SELECT pg_catalog.setval('frozen_schema.journal_id_seq', 62, true);

ALTER TABLE ONLY frozen_schema.chain_link
    ADD CONSTRAINT chain_link_pkey PRIMARY KEY (job_id);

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

ALTER TABLE ONLY frozen_schema.kind_state
    ADD CONSTRAINT kind_state_pkey PRIMARY KEY (kind);

ALTER TABLE ONLY frozen_schema.lane_change
    ADD CONSTRAINT lane_change_pkey PRIMARY KEY (kind, priority, xid, lane, sweeps);

ALTER TABLE ONLY frozen_schema.lane
    ADD CONSTRAINT lane_pkey PRIMARY KEY (kind, lane);

ALTER TABLE ONLY frozen_schema.limits
    ADD CONSTRAINT limits_pkey PRIMARY KEY (kind, lane, declared);

ALTER TABLE ONLY frozen_schema.live
    ADD CONSTRAINT live_pkey PRIMARY KEY (id) WITH (fillfactor='45');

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

ALTER TABLE ONLY frozen_schema.shared_rule
    ADD CONSTRAINT shared_rule_pkey PRIMARY KEY (kind, lane, changed_at, cools_until);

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

CREATE INDEX lane_age ON frozen_schema.lane USING btree (COALESCE(next_start, released_at, '-infinity'::timestamp with time zone));

CREATE INDEX lane_cooling ON frozen_schema.lane USING btree (kind, cools_until) WHERE (cools_until IS NOT NULL);

CREATE INDEX live_again ON frozen_schema.live USING btree (((failure_count > 0)), id) WHERE (run_count > ((state = 2))::integer);

CREATE INDEX live_astray ON frozen_schema.live USING btree (id) WHERE ((state = 0) AND (lane > ''::text));

CREATE INDEX live_begun ON frozen_schema.live USING btree (kind, state, lane, claimed_at) WHERE ((lane IS NOT NULL) AND (state > 0) AND ((run_count > 0) OR keeps_place));

CREATE INDEX live_children ON frozen_schema.live USING btree (parent, id) WHERE (parent IS NOT NULL);

CREATE INDEX live_dedup ON frozen_schema.live USING btree (kind, dedup_key, created_at) WHERE ((state < 2) AND (dedup_key IS NOT NULL));

CREATE INDEX live_delayed ON frozen_schema.live USING btree (kind, lane, visible_at, id) WHERE ((state > 0) AND (run_count = 0) AND (lane > ''::text));

CREATE INDEX live_lanes ON frozen_schema.live USING btree (kind, priority, lane, created_at, id) WHERE (state = '-1'::integer);

CREATE INDEX live_lease ON frozen_schema.live USING btree (claim_expires_at) WHERE (state = 2);

CREATE INDEX live_ready ON frozen_schema.live USING btree (kind, priority, created_at, id) WHERE (state = 0);

CREATE INDEX live_scheduled ON frozen_schema.live USING btree (kind, visible_at) WHERE (state = 1);

CREATE INDEX live_shared ON frozen_schema.live USING btree (lane, claimed_at) WHERE ((state = 2) AND (lane >= '/'::text) AND (lane < '0'::text));

CREATE INDEX once_age ON frozen_schema.once USING btree (expires_at);

CREATE INDEX once_job ON frozen_schema.once USING btree (job_id);

CREATE INDEX output_bytes ON frozen_schema.output USING btree (((job_id + 0)), bytes_so_far) WHERE (bytes_so_far IS NOT NULL);

CREATE INDEX output_check ON frozen_schema.output USING btree (check_at) WHERE (check_at IS NOT NULL);

CREATE INDEX rate_state_age ON frozen_schema.rate_state USING btree (expires_at);

CREATE INDEX requeue_marker_age ON frozen_schema.requeue_marker USING btree (task_at);

CREATE INDEX requeue_marker_job ON frozen_schema.requeue_marker USING btree (job_id);

CREATE INDEX schedule_due ON frozen_schema.schedule USING btree (COALESCE(resume_at, next_at, '-infinity'::timestamp with time zone)) WHERE (num_nonnulls(paused_at) = 0);

CREATE INDEX schedule_jobs ON frozen_schema.schedule USING gin (((earlier_jobs || last_job))) WITH (fastupdate=off);

CREATE INDEX turn_due ON frozen_schema.turn USING btree (kind, priority, due) WITH (deduplicate_items=off) WHERE (due IS NOT NULL);

CREATE INDEX turn_idle ON frozen_schema.turn USING btree (checked_at) WHERE (since IS NULL);

CREATE INDEX turn_passed ON frozen_schema.turn USING btree (kind, priority, passed_at) WHERE (passed_at IS NOT NULL);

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

CREATE TRIGGER lane_resumed AFTER INSERT OR UPDATE OF released_at ON frozen_schema.lane FOR EACH ROW WHEN ((new.released_at IS NOT NULL)) EXECUTE FUNCTION frozen_schema.lane_freed();

CREATE TRIGGER limits_changed AFTER INSERT OR DELETE OR UPDATE ON frozen_schema.limits FOR EACH ROW EXECUTE FUNCTION frozen_schema.limits_changed();

CREATE TRIGGER limits_deleted AFTER DELETE ON frozen_schema.limits FOR EACH STATEMENT EXECUTE FUNCTION frozen_schema.limits_changed();

CREATE TRIGGER names_changed AFTER INSERT OR DELETE OR UPDATE OF names ON frozen_schema.kind_state FOR EACH ROW EXECUTE FUNCTION frozen_schema.rules_changed();

CREATE TRIGGER older_worker_declared AFTER INSERT OR DELETE ON frozen_schema.limits FOR EACH STATEMENT EXECUTE FUNCTION frozen_schema.older_worker_declared();

CREATE TRIGGER older_worker_declares BEFORE INSERT OR DELETE ON frozen_schema.limits FOR EACH ROW EXECUTE FUNCTION frozen_schema.older_worker_declares();

CREATE TRIGGER rules_changed AFTER INSERT OR DELETE OR UPDATE ON frozen_schema.limits FOR EACH ROW EXECUTE FUNCTION frozen_schema.rules_changed();

CREATE TRIGGER schedule_changed BEFORE INSERT OR UPDATE ON frozen_schema.schedule FOR EACH ROW EXECUTE FUNCTION frozen_schema.schedule_changed();

GRANT USAGE ON SCHEMA frozen_schema TO frozen_schema_producer;
GRANT USAGE ON SCHEMA frozen_schema TO frozen_schema_worker;
GRANT USAGE ON SCHEMA frozen_schema TO frozen_schema_reader;
GRANT USAGE ON SCHEMA frozen_schema TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.abandoned_until(runs bigint[], most integer) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.abandoned_until(runs bigint[], most integer) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.abandoned_until(runs bigint[], most integer) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.abandoned_until(runs bigint[], most integer) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.accept_offers(claim frozen_schema.claim_request, offers frozen_schema.claim_offer[], holds_kind boolean, INOUT kinds frozen_schema.held_kind[], OUT taken frozen_schema.claim_offer[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.accept_offers(claim frozen_schema.claim_request, offers frozen_schema.claim_offer[], holds_kind boolean, INOUT kinds frozen_schema.held_kind[], OUT taken frozen_schema.claim_offer[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.accept_offers(claim frozen_schema.claim_request, offers frozen_schema.claim_offer[], holds_kind boolean, INOUT kinds frozen_schema.held_kind[], OUT taken frozen_schema.claim_offer[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.accept_offers(claim frozen_schema.claim_request, offers frozen_schema.claim_offer[], holds_kind boolean, INOUT kinds frozen_schema.held_kind[], OUT taken frozen_schema.claim_offer[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.add_histograms(one integer[], other integer[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.add_histograms(one integer[], other integer[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.add_histograms(one integer[], other integer[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.add_histograms(one integer[], other integer[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.add_signal(job bigint, run integer, name text, value json, is_pushed boolean, signal_id text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.add_signal(job bigint, run integer, name text, value json, is_pushed boolean, signal_id text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.add_signal(job bigint, run integer, name text, value json, is_pushed boolean, signal_id text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.add_signal(job bigint, run integer, name text, value json, is_pushed boolean, signal_id text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.advance_cursor(INOUT reached frozen_schema.claim_cursor, places integer, queues frozen_schema.claim_queue[], before txid_snapshot, at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.advance_cursor(INOUT reached frozen_schema.claim_cursor, places integer, queues frozen_schema.claim_queue[], before txid_snapshot, at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.advance_cursor(INOUT reached frozen_schema.claim_cursor, places integer, queues frozen_schema.claim_queue[], before txid_snapshot, at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.advance_cursor(INOUT reached frozen_schema.claim_cursor, places integer, queues frozen_schema.claim_queue[], before txid_snapshot, at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.announce_ids(news text, jobs bigint[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.announce_ids(news text, jobs bigint[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.announce_ids(news text, jobs bigint[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.announce_ids(news text, jobs bigint[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.announce_jobs(news text, job bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.announce_jobs(news text, job bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.announce_jobs(news text, job bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.announce_jobs(news text, job bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.announce_wake(kind text, job bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.announce_wake(kind text, job bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.announce_wake(kind text, job bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.announce_wake(kind text, job bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.announce_wanted(task frozen_schema.new_task) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.announce_wanted(task frozen_schema.new_task) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.announce_wanted(task frozen_schema.new_task) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.announce_wanted(task frozen_schema.new_task) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.answer_to_repeated_signal(job bigint, name text, value json, stored integer) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.answer_to_repeated_signal(job bigint, name text, value json, stored integer) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.answer_to_repeated_signal(job bigint, name text, value json, stored integer) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.answer_to_repeated_signal(job bigint, name text, value json, stored integer) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.apply_declarations(kinds text[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.apply_declarations(kinds text[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.apply_declarations(kinds text[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.apply_declarations(kinds text[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.batch_due(kinds text[], size integer, linger double precision, OUT due timestamp with time zone, OUT has_rate boolean) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.batch_due(kinds text[], size integer, linger double precision, OUT due timestamp with time zone, OUT has_rate boolean) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.batch_due(kinds text[], size integer, linger double precision, OUT due timestamp with time zone, OUT has_rate boolean) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.batch_due(kinds text[], size integer, linger double precision, OUT due timestamp with time zone, OUT has_rate boolean) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.blocked_kinds(kind text, lane text, OUT kinds text[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.blocked_kinds(kind text, lane text, OUT kinds text[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.blocked_kinds(kind text, lane text, OUT kinds text[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.blocked_kinds(kind text, lane text, OUT kinds text[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.burst_of_batches(rate frozen_schema.rate, size integer, linger double precision) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.burst_of_batches(rate frozen_schema.rate, size integer, linger double precision) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.burst_of_batches(rate frozen_schema.rate, size integer, linger double precision) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.burst_of_batches(rate frozen_schema.rate, size integer, linger double precision) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.cancel_chains(ids bigint[], pending boolean, claimed boolean, by_user text, are_alone boolean) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.cancel_chains(ids bigint[], pending boolean, claimed boolean, by_user text, are_alone boolean) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.cancel_chains(ids bigint[], pending boolean, claimed boolean, by_user text, are_alone boolean) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.cancel_chains(ids bigint[], pending boolean, claimed boolean, by_user text, are_alone boolean) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.cancel_dead_job(job bigint, by_user text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.cancel_dead_job(job bigint, by_user text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.cancel_dead_job(job bigint, by_user text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.cancel_dead_job(job bigint, by_user text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.cancel_jobs(ids bigint[], pending boolean, claimed boolean, by_user text, are_descendants boolean) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.cancel_jobs(ids bigint[], pending boolean, claimed boolean, by_user text, are_descendants boolean) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.cancel_jobs(ids bigint[], pending boolean, claimed boolean, by_user text, are_descendants boolean) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.cancel_jobs(ids bigint[], pending boolean, claimed boolean, by_user text, are_descendants boolean) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.cancel_rows(ids bigint[], pending boolean, claimed boolean, by_user text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.cancel_rows(ids bigint[], pending boolean, claimed boolean, by_user text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.cancel_rows(ids bigint[], pending boolean, claimed boolean, by_user text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.cancel_rows(ids bigint[], pending boolean, claimed boolean, by_user text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.capacity_of_lane(names text[], of_lane text, horizon timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.capacity_of_lane(names text[], of_lane text, horizon timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.capacity_of_lane(names text[], of_lane text, horizon timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.capacity_of_lane(names text[], of_lane text, horizon timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.chain_goes_on(job bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.chain_goes_on(job bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.chain_goes_on(job bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.chain_goes_on(job bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.changed_lanes(kinds text[], reached frozen_schema.claim_cursor) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.changed_lanes(kinds text[], reached frozen_schema.claim_cursor) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.changed_lanes(kinds text[], reached frozen_schema.claim_cursor) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.changed_lanes(kinds text[], reached frozen_schema.claim_cursor) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.changes_behind(of_kind text, of_priority smallint, first bigint, open bigint[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.changes_behind(of_kind text, of_priority smallint, first bigint, open bigint[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.changes_behind(of_kind text, of_priority smallint, first bigint, open bigint[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.changes_behind(of_kind text, of_priority smallint, first bigint, open bigint[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.changes_that_matter(held frozen_schema.held_lane[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.changes_that_matter(held frozen_schema.held_lane[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.changes_that_matter(held frozen_schema.held_lane[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.changes_that_matter(held frozen_schema.held_lane[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.check_lane(job frozen_schema.named_job, beside bigint[], first_change bigint, at timestamp with time zone, OUT left_as integer, OUT rate frozen_schema.rate, OUT running_since timestamp with time zone, OUT rules_hash bigint, OUT rows_read integer) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.check_lane(job frozen_schema.named_job, beside bigint[], first_change bigint, at timestamp with time zone, OUT left_as integer, OUT rate frozen_schema.rate, OUT running_since timestamp with time zone, OUT rules_hash bigint, OUT rows_read integer) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.check_lane(job frozen_schema.named_job, beside bigint[], first_change bigint, at timestamp with time zone, OUT left_as integer, OUT rate frozen_schema.rate, OUT running_since timestamp with time zone, OUT rules_hash bigint, OUT rows_read integer) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.check_lane(job frozen_schema.named_job, beside bigint[], first_change bigint, at timestamp with time zone, OUT left_as integer, OUT rate frozen_schema.rate, OUT running_since timestamp with time zone, OUT rules_hash bigint, OUT rows_read integer) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.check_new_job(payload json, lane text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.check_new_job(payload json, lane text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.check_new_job(payload json, lane text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.check_new_job(payload json, lane text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.check_signal(name text, value json, signal_id text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.check_signal(name text, value json, signal_id text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.check_signal(name text, value json, signal_id text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.check_signal(name text, value json, signal_id text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.check_task(task frozen_schema.new_task, decision text, expected text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.check_task(task frozen_schema.new_task, decision text, expected text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.check_task(task frozen_schema.new_task, decision text, expected text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.check_task(task frozen_schema.new_task, decision text, expected text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.check_unserved_lanes() TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.check_unserved_lanes() TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.check_unserved_lanes() TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.check_unserved_lanes() TO frozen_schema_caller;

REVOKE ALL ON FUNCTION frozen_schema.child_ended() FROM PUBLIC;
GRANT ALL ON FUNCTION frozen_schema.child_ended() TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.child_ended() TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.child_ended() TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.child_ended() TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.child_ranges(job bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.child_ranges(job bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.child_ranges(job bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.child_ranges(job bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.choose_by_turns(claim frozen_schema.claim_request, favour frozen_schema.claim_favour, vacated frozen_schema.held_lane[], INOUT reached frozen_schema.claim_cursor, OUT tids tid[], OUT at timestamp with time zone, OUT more boolean, OUT busy boolean, OUT free_in double precision, OUT limited boolean, OUT served boolean, OUT wakes text[], OUT took double precision, OUT backlog frozen_schema.lane_backlog) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.choose_by_turns(claim frozen_schema.claim_request, favour frozen_schema.claim_favour, vacated frozen_schema.held_lane[], INOUT reached frozen_schema.claim_cursor, OUT tids tid[], OUT at timestamp with time zone, OUT more boolean, OUT busy boolean, OUT free_in double precision, OUT limited boolean, OUT served boolean, OUT wakes text[], OUT took double precision, OUT backlog frozen_schema.lane_backlog) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.choose_by_turns(claim frozen_schema.claim_request, favour frozen_schema.claim_favour, vacated frozen_schema.held_lane[], INOUT reached frozen_schema.claim_cursor, OUT tids tid[], OUT at timestamp with time zone, OUT more boolean, OUT busy boolean, OUT free_in double precision, OUT limited boolean, OUT served boolean, OUT wakes text[], OUT took double precision, OUT backlog frozen_schema.lane_backlog) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.choose_by_turns(claim frozen_schema.claim_request, favour frozen_schema.claim_favour, vacated frozen_schema.held_lane[], INOUT reached frozen_schema.claim_cursor, OUT tids tid[], OUT at timestamp with time zone, OUT more boolean, OUT busy boolean, OUT free_in double precision, OUT limited boolean, OUT served boolean, OUT wakes text[], OUT took double precision, OUT backlog frozen_schema.lane_backlog) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.choose_jobs(kinds text[], room integer[], after text[], floor integer, want integer, skip bigint[], suspect boolean, hints jsonb) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.choose_jobs(kinds text[], room integer[], after text[], floor integer, want integer, skip bigint[], suspect boolean, hints jsonb) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.choose_jobs(kinds text[], room integer[], after text[], floor integer, want integer, skip bigint[], suspect boolean, hints jsonb) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.choose_jobs(kinds text[], room integer[], after text[], floor integer, want integer, skip bigint[], suspect boolean, hints jsonb) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.choose_named(ids bigint[], kinds text[], room integer[], want integer, skip bigint[], unblocked text[], first_changes bigint[], OUT tids tid[], OUT at timestamp with time zone, OUT counted bigint[], OUT kept bigint[], OUT left_jobs frozen_schema.named_job[], OUT reasons integer[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.choose_named(ids bigint[], kinds text[], room integer[], want integer, skip bigint[], unblocked text[], first_changes bigint[], OUT tids tid[], OUT at timestamp with time zone, OUT counted bigint[], OUT kept bigint[], OUT left_jobs frozen_schema.named_job[], OUT reasons integer[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.choose_named(ids bigint[], kinds text[], room integer[], want integer, skip bigint[], unblocked text[], first_changes bigint[], OUT tids tid[], OUT at timestamp with time zone, OUT counted bigint[], OUT kept bigint[], OUT left_jobs frozen_schema.named_job[], OUT reasons integer[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.choose_named(ids bigint[], kinds text[], room integer[], want integer, skip bigint[], unblocked text[], first_changes bigint[], OUT tids tid[], OUT at timestamp with time zone, OUT counted bigint[], OUT kept bigint[], OUT left_jobs frozen_schema.named_job[], OUT reasons integer[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.claim_by_turns(worker text, leases double precision[], claim frozen_schema.claim_request, start text, bounded boolean, vacated_kinds text[], vacated_lanes text[], survey_lasts double precision, favour frozen_schema.claim_favour) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.claim_by_turns(worker text, leases double precision[], claim frozen_schema.claim_request, start text, bounded boolean, vacated_kinds text[], vacated_lanes text[], survey_lasts double precision, favour frozen_schema.claim_favour) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.claim_by_turns(worker text, leases double precision[], claim frozen_schema.claim_request, start text, bounded boolean, vacated_kinds text[], vacated_lanes text[], survey_lasts double precision, favour frozen_schema.claim_favour) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.claim_by_turns(worker text, leases double precision[], claim frozen_schema.claim_request, start text, bounded boolean, vacated_kinds text[], vacated_lanes text[], survey_lasts double precision, favour frozen_schema.claim_favour) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.claim_by_turns(worker text, leases double precision[], claim frozen_schema.claim_request, start text, bounded boolean, vacated_kinds text[], vacated_lanes text[], survey_lasts double precision, favour frozen_schema.claim_favour, is_ahead boolean) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.claim_by_turns(worker text, leases double precision[], claim frozen_schema.claim_request, start text, bounded boolean, vacated_kinds text[], vacated_lanes text[], survey_lasts double precision, favour frozen_schema.claim_favour, is_ahead boolean) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.claim_by_turns(worker text, leases double precision[], claim frozen_schema.claim_request, start text, bounded boolean, vacated_kinds text[], vacated_lanes text[], survey_lasts double precision, favour frozen_schema.claim_favour, is_ahead boolean) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.claim_by_turns(worker text, leases double precision[], claim frozen_schema.claim_request, start text, bounded boolean, vacated_kinds text[], vacated_lanes text[], survey_lasts double precision, favour frozen_schema.claim_favour, is_ahead boolean) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.claim_named(worker text, leases double precision[], kinds text[], room integer[], want integer, ids bigint[], skip bigint[], is_beat boolean, unblocked text[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.claim_named(worker text, leases double precision[], kinds text[], room integer[], want integer, ids bigint[], skip bigint[], is_beat boolean, unblocked text[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.claim_named(worker text, leases double precision[], kinds text[], room integer[], want integer, ids bigint[], skip bigint[], is_beat boolean, unblocked text[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.claim_named(worker text, leases double precision[], kinds text[], room integer[], want integer, ids bigint[], skip bigint[], is_beat boolean, unblocked text[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.claim_named(worker text, leases double precision[], kinds text[], room integer[], want integer, ids bigint[], skip bigint[], is_beat boolean, unblocked text[], first_changes bigint[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.claim_named(worker text, leases double precision[], kinds text[], room integer[], want integer, ids bigint[], skip bigint[], is_beat boolean, unblocked text[], first_changes bigint[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.claim_named(worker text, leases double precision[], kinds text[], room integer[], want integer, ids bigint[], skip bigint[], is_beat boolean, unblocked text[], first_changes bigint[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.claim_named(worker text, leases double precision[], kinds text[], room integer[], want integer, ids bigint[], skip bigint[], is_beat boolean, unblocked text[], first_changes bigint[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.coalesce_task(task frozen_schema.new_task, at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.coalesce_task(task frozen_schema.new_task, at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.coalesce_task(task frozen_schema.new_task, at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.coalesce_task(task frozen_schema.new_task, at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.coalescing_key(task frozen_schema.new_task, at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.coalescing_key(task frozen_schema.new_task, at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.coalescing_key(task frozen_schema.new_task, at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.coalescing_key(task frozen_schema.new_task, at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.complete_jobs(worker text, ids bigint[], runs integer[], last_note text, attachments json[], OUT answer smallint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.complete_jobs(worker text, ids bigint[], runs integer[], last_note text, attachments json[], OUT answer smallint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.complete_jobs(worker text, ids bigint[], runs integer[], last_note text, attachments json[], OUT answer smallint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.complete_jobs(worker text, ids bigint[], runs integer[], last_note text, attachments json[], OUT answer smallint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.complete_jobs(worker text, ids bigint[], runs integer[], last_note text, attachments json[], slot_wait double precision, OUT answer smallint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.complete_jobs(worker text, ids bigint[], runs integer[], last_note text, attachments json[], slot_wait double precision, OUT answer smallint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.complete_jobs(worker text, ids bigint[], runs integer[], last_note text, attachments json[], slot_wait double precision, OUT answer smallint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.complete_jobs(worker text, ids bigint[], runs integer[], last_note text, attachments json[], slot_wait double precision, OUT answer smallint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.conclude_failed_job(job bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.conclude_failed_job(job bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.conclude_failed_job(job bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.conclude_failed_job(job bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.conclude_signals(jobs bigint[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.conclude_signals(jobs bigint[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.conclude_signals(jobs bigint[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.conclude_signals(jobs bigint[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.confirm_policies() TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.confirm_policies() TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.confirm_policies() TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.confirm_policies() TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.continue_moves(kinds text[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.continue_moves(kinds text[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.continue_moves(kinds text[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.continue_moves(kinds text[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.cooldown_lifted() TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.cooldown_lifted() TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.cooldown_lifted() TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.cooldown_lifted() TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.cooldown_of(names text[], lane text, at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.cooldown_of(names text[], lane text, at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.cooldown_of(names text[], lane text, at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.cooldown_of(names text[], lane text, at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.cooling_lanes(kinds text[], at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.cooling_lanes(kinds text[], at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.cooling_lanes(kinds text[], at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.cooling_lanes(kinds text[], at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.count_named(ids bigint[], kinds text[], held frozen_schema.held_kind[], OUT at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.count_named(ids bigint[], kinds text[], held frozen_schema.held_kind[], OUT at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.count_named(ids bigint[], kinds text[], held frozen_schema.held_kind[], OUT at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.count_named(ids bigint[], kinds text[], held frozen_schema.held_kind[], OUT at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.count_signals(job bigint, name text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.count_signals(job bigint, name text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.count_signals(job bigint, name text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.count_signals(job bigint, name text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.count_starts(names text[], lane text, rate frozen_schema.rate, jobs integer, since timestamp with time zone, at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.count_starts(names text[], lane text, rate frozen_schema.rate, jobs integer, since timestamp with time zone, at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.count_starts(names text[], lane text, rate frozen_schema.rate, jobs integer, since timestamp with time zone, at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.count_starts(names text[], lane text, rate frozen_schema.rate, jobs integer, since timestamp with time zone, at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.counted_runs(names text[], of_lane text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.counted_runs(names text[], of_lane text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.counted_runs(names text[], of_lane text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.counted_runs(names text[], of_lane text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.current_job(job bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.current_job(job bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.current_job(job bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.current_job(job bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.current_names_of(any_names text[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.current_names_of(any_names text[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.current_names_of(any_names text[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.current_names_of(any_names text[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.current_run(job bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.current_run(job bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.current_run(job bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.current_run(job bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.current_trace() TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.current_trace() TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.current_trace() TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.current_trace() TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.deaths_in_lane(kind text, lane text, OUT last timestamp with time zone, OUT resumed timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.deaths_in_lane(kind text, lane text, OUT last timestamp with time zone, OUT resumed timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.deaths_in_lane(kind text, lane text, OUT last timestamp with time zone, OUT resumed timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.deaths_in_lane(kind text, lane text, OUT last timestamp with time zone, OUT resumed timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.debounced_due(job bigint, keeps boolean, quiet double precision, at_most double precision, at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.debounced_due(job bigint, keeps boolean, quiet double precision, at_most double precision, at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.debounced_due(job bigint, keeps boolean, quiet double precision, at_most double precision, at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.debounced_due(job bigint, keeps boolean, quiet double precision, at_most double precision, at timestamp with time zone) TO frozen_schema_caller;

GRANT SELECT ON TABLE frozen_schema.lane TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.lane TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.lane TO frozen_schema_reader;
GRANT INSERT,DELETE,UPDATE ON TABLE frozen_schema.lane TO frozen_schema_operator;

GRANT ALL ON FUNCTION frozen_schema.debt_of(state frozen_schema.lane, rate frozen_schema.rate, since timestamp with time zone, at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.debt_of(state frozen_schema.lane, rate frozen_schema.rate, since timestamp with time zone, at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.debt_of(state frozen_schema.lane, rate frozen_schema.rate, since timestamp with time zone, at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.debt_of(state frozen_schema.lane, rate frozen_schema.rate, since timestamp with time zone, at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.declared_names(kind text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.declared_names(kind text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.declared_names(kind text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.declared_names(kind text) TO frozen_schema_caller;

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.live TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.live TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.live TO frozen_schema_reader;
GRANT SELECT,INSERT,UPDATE ON TABLE frozen_schema.live TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.delete_locked(ids bigint[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.delete_locked(ids bigint[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.delete_locked(ids bigint[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.delete_locked(ids bigint[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.demand(kinds text[], up_to integer, ahead double precision) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.demand(kinds text[], up_to integer, ahead double precision) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.demand(kinds text[], up_to integer, ahead double precision) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.demand(kinds text[], up_to integer, ahead double precision) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.derive_names(kinds text[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.derive_names(kinds text[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.derive_names(kinds text[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.derive_names(kinds text[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.done_with_children(job bigint, done bigint, total bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.done_with_children(job bigint, done bigint, total bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.done_with_children(job bigint, done bigint, total bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.done_with_children(job bigint, done bigint, total bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.drop_run_list(of_kind text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.drop_run_list(of_kind text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.drop_run_list(of_kind text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.drop_run_list(of_kind text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.due_lanes(of_kind text, most integer) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.due_lanes(of_kind text, most integer) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.due_lanes(of_kind text, most integer) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.due_lanes(of_kind text, most integer) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.due_time(task frozen_schema.new_task, at timestamp with time zone, job bigint, keeps boolean) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.due_time(task frozen_schema.new_task, at timestamp with time zone, job bigint, keeps boolean) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.due_time(task frozen_schema.new_task, at timestamp with time zone, job bigint, keeps boolean) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.due_time(task frozen_schema.new_task, at timestamp with time zone, job bigint, keeps boolean) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.earlier_step(job bigint, name text, is_signal boolean, OUT answer smallint, OUT result json) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.earlier_step(job bigint, name text, is_signal boolean, OUT answer smallint, OUT result json) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.earlier_step(job bigint, name text, is_signal boolean, OUT answer smallint, OUT result json) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.earlier_step(job bigint, name text, is_signal boolean, OUT answer smallint, OUT result json) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.enqueue(kind text, payload json, priority integer, delay double precision, dedup_key text, on_duplicate text, due_at timestamp with time zone, notify boolean, start_within double precision, once_key text, once_for double precision, lane text, debounce double precision, debounce_at_most double precision, until_ended boolean) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.enqueue(kind text, payload json, priority integer, delay double precision, dedup_key text, on_duplicate text, due_at timestamp with time zone, notify boolean, start_within double precision, once_key text, once_for double precision, lane text, debounce double precision, debounce_at_most double precision, until_ended boolean) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.enqueue(kind text, payload json, priority integer, delay double precision, dedup_key text, on_duplicate text, due_at timestamp with time zone, notify boolean, start_within double precision, once_key text, once_for double precision, lane text, debounce double precision, debounce_at_most double precision, until_ended boolean) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.enqueue(kind text, payload json, priority integer, delay double precision, dedup_key text, on_duplicate text, due_at timestamp with time zone, notify boolean, start_within double precision, once_key text, once_for double precision, lane text, debounce double precision, debounce_at_most double precision, until_ended boolean) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.enqueue_keyed(kind text, payload json, priority integer, delay double precision, due_at timestamp with time zone, dedup_key text, decision text, expected text, carry json, skip bigint[], wait boolean, notify boolean, trace text, start_within double precision, once_key text, once_for double precision, created_at timestamp with time zone, lane text, debounce_at_most double precision, until_ended boolean, OUT answer text, OUT id bigint, OUT version text, OUT due_in double precision, OUT wakes boolean, OUT found_payload json, OUT found_carry json, OUT found_priority integer, OUT found_created_at timestamp with time zone, OUT found_visible_at timestamp with time zone, OUT found_run_count integer, OUT found_failure_count integer) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.enqueue_keyed(kind text, payload json, priority integer, delay double precision, due_at timestamp with time zone, dedup_key text, decision text, expected text, carry json, skip bigint[], wait boolean, notify boolean, trace text, start_within double precision, once_key text, once_for double precision, created_at timestamp with time zone, lane text, debounce_at_most double precision, until_ended boolean, OUT answer text, OUT id bigint, OUT version text, OUT due_in double precision, OUT wakes boolean, OUT found_payload json, OUT found_carry json, OUT found_priority integer, OUT found_created_at timestamp with time zone, OUT found_visible_at timestamp with time zone, OUT found_run_count integer, OUT found_failure_count integer) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.enqueue_keyed(kind text, payload json, priority integer, delay double precision, due_at timestamp with time zone, dedup_key text, decision text, expected text, carry json, skip bigint[], wait boolean, notify boolean, trace text, start_within double precision, once_key text, once_for double precision, created_at timestamp with time zone, lane text, debounce_at_most double precision, until_ended boolean, OUT answer text, OUT id bigint, OUT version text, OUT due_in double precision, OUT wakes boolean, OUT found_payload json, OUT found_carry json, OUT found_priority integer, OUT found_created_at timestamp with time zone, OUT found_visible_at timestamp with time zone, OUT found_run_count integer, OUT found_failure_count integer) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.enqueue_keyed(kind text, payload json, priority integer, delay double precision, due_at timestamp with time zone, dedup_key text, decision text, expected text, carry json, skip bigint[], wait boolean, notify boolean, trace text, start_within double precision, once_key text, once_for double precision, created_at timestamp with time zone, lane text, debounce_at_most double precision, until_ended boolean, OUT answer text, OUT id bigint, OUT version text, OUT due_in double precision, OUT wakes boolean, OUT found_payload json, OUT found_carry json, OUT found_priority integer, OUT found_created_at timestamp with time zone, OUT found_visible_at timestamp with time zone, OUT found_run_count integer, OUT found_failure_count integer) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.enter_lane(job frozen_schema.named_job, starting frozen_schema.named_job[], first_change bigint, OUT left_as integer, OUT rate frozen_schema.rate) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.enter_lane(job frozen_schema.named_job, starting frozen_schema.named_job[], first_change bigint, OUT left_as integer, OUT rate frozen_schema.rate) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.enter_lane(job frozen_schema.named_job, starting frozen_schema.named_job[], first_change bigint, OUT left_as integer, OUT rate frozen_schema.rate) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.enter_lane(job frozen_schema.named_job, starting frozen_schema.named_job[], first_change bigint, OUT left_as integer, OUT rate frozen_schema.rate) TO frozen_schema_caller;

REVOKE ALL ON FUNCTION frozen_schema.entry_added() FROM PUBLIC;
GRANT ALL ON FUNCTION frozen_schema.entry_added() TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.entry_added() TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.entry_added() TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.entry_added() TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.entry_of_step(job bigint, name text, is_signal boolean, OUT id bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.entry_of_step(job bigint, name text, is_signal boolean, OUT id bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.entry_of_step(job bigint, name text, is_signal boolean, OUT id bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.entry_of_step(job bigint, name text, is_signal boolean, OUT id bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.estimate_demand(kinds text[], up_to integer, horizon timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.estimate_demand(kinds text[], up_to integer, horizon timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.estimate_demand(kinds text[], up_to integer, horizon timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.estimate_demand(kinds text[], up_to integer, horizon timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.expire_workers(after_outage boolean) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.expire_workers(after_outage boolean) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.expire_workers(after_outage boolean) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.expire_workers(after_outage boolean) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.family_in_lane(job bigint, of_lane text, kinds text[], OUT belongs boolean, OUT needed_by bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.family_in_lane(job bigint, of_lane text, kinds text[], OUT belongs boolean, OUT needed_by bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.family_in_lane(job bigint, of_lane text, kinds text[], OUT belongs boolean, OUT needed_by bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.family_in_lane(job bigint, of_lane text, kinds text[], OUT belongs boolean, OUT needed_by bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.find_candidate(task frozen_schema.new_task, skip bigint[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.find_candidate(task frozen_schema.new_task, skip bigint[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.find_candidate(task frozen_schema.new_task, skip bigint[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.find_candidate(task frozen_schema.new_task, skip bigint[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.find_old_lanes(INOUT reached frozen_schema.claim_cursor, queues frozen_schema.claim_queue[], want integer, at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.find_old_lanes(INOUT reached frozen_schema.claim_cursor, queues frozen_schema.claim_queue[], want integer, at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.find_old_lanes(INOUT reached frozen_schema.claim_cursor, queues frozen_schema.claim_queue[], want integer, at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.find_old_lanes(INOUT reached frozen_schema.claim_cursor, queues frozen_schema.claim_queue[], want integer, at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.find_steps(job bigint, names text[], xids bigint[], row_xids bigint[], reads_journal boolean) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.find_steps(job bigint, names text[], xids bigint[], row_xids bigint[], reads_journal boolean) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.find_steps(job bigint, names text[], xids bigint[], row_xids bigint[], reads_journal boolean) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.find_steps(job bigint, names text[], xids bigint[], row_xids bigint[], reads_journal boolean) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.first_job(job bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.first_job(job bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.first_job(job bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.first_job(job bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.first_ready_jobs(of_kind text, of_priority integer, of_lane text, size integer) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.first_ready_jobs(of_kind text, of_priority integer, of_lane text, size integer) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.first_ready_jobs(of_kind text, of_priority integer, of_lane text, size integer) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.first_ready_jobs(of_kind text, of_priority integer, of_lane text, size integer) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.fits(room integer, used bigint[], key bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.fits(room integer, used bigint[], key bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.fits(room integer, used bigint[], key bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.fits(room integer, used bigint[], key bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.followed_job(job bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.followed_job(job bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.followed_job(job bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.followed_job(job bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.forget_lane(of_lane text, kinds text[], OUT limits_gone bigint, OUT cooldowns_gone bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.forget_lane(of_lane text, kinds text[], OUT limits_gone bigint, OUT cooldowns_gone bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.forget_lane(of_lane text, kinds text[], OUT limits_gone bigint, OUT cooldowns_gone bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.forget_lane(of_lane text, kinds text[], OUT limits_gone bigint, OUT cooldowns_gone bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.forget_links(most integer) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.forget_links(most integer) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.forget_links(most integer) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.forget_links(most integer) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.gap_of_starts(starts integer, period double precision, burst integer) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.gap_of_starts(starts integer, period double precision, burst integer) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.gap_of_starts(starts integer, period double precision, burst integer) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.gap_of_starts(starts integer, period double precision, burst integer) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.gaps_between_starts(kinds text[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.gaps_between_starts(kinds text[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.gaps_between_starts(kinds text[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.gaps_between_starts(kinds text[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.give_way(job bigint, key_lock bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.give_way(job bigint, key_lock bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.give_way(job bigint, key_lock bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.give_way(job bigint, key_lock bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.hand_over(job bigint, next_kind text, next_payload json, is_discarded boolean) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.hand_over(job bigint, next_kind text, next_payload json, is_discarded boolean) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.hand_over(job bigint, next_kind text, next_payload json, is_discarded boolean) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.hand_over(job bigint, next_kind text, next_payload json, is_discarded boolean) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.hand_over(job bigint, next_kind text, next_payload json, is_discarded boolean, next_lane text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.hand_over(job bigint, next_kind text, next_payload json, is_discarded boolean, next_lane text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.hand_over(job bigint, next_kind text, next_payload json, is_discarded boolean, next_lane text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.hand_over(job bigint, next_kind text, next_payload json, is_discarded boolean, next_lane text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.has_begun_work(job bigint, run_count integer) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.has_begun_work(job bigint, run_count integer) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.has_begun_work(job bigint, run_count integer) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.has_begun_work(job bigint, run_count integer) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.has_changes(queues frozen_schema.claim_queue[], before txid_snapshot) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.has_changes(queues frozen_schema.claim_queue[], before txid_snapshot) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.has_changes(queues frozen_schema.claim_queue[], before txid_snapshot) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.has_changes(queues frozen_schema.claim_queue[], before txid_snapshot) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.has_completed(worker text, job bigint, run integer) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.has_completed(worker text, job bigint, run integer) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.has_completed(worker text, job bigint, run integer) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.has_completed(worker text, job bigint, run integer) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.has_due_schedules() TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.has_due_schedules() TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.has_due_schedules() TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.has_due_schedules() TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.has_form_token_in_once(token text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.has_form_token_in_once(token text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.has_form_token_in_once(token text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.has_form_token_in_once(token text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.has_free_slots(names text[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.has_free_slots(names text[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.has_free_slots(names text[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.has_free_slots(names text[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.has_limit_in_all(kinds text[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.has_limit_in_all(kinds text[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.has_limit_in_all(kinds text[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.has_limit_in_all(kinds text[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.has_lingered_in_shared_lane(kinds text[], size integer, linger double precision, ids bigint[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.has_lingered_in_shared_lane(kinds text[], size integer, linger double precision, ids bigint[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.has_lingered_in_shared_lane(kinds text[], size integer, linger double precision, ids bigint[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.has_lingered_in_shared_lane(kinds text[], size integer, linger double precision, ids bigint[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.has_origin(origins text[], of_lane text, kinds text[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.has_origin(origins text[], of_lane text, kinds text[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.has_origin(origins text[], of_lane text, kinds text[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.has_origin(origins text[], of_lane text, kinds text[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.has_other_version(joined text[], kept text[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.has_other_version(joined text[], kept text[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.has_other_version(joined text[], kept text[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.has_other_version(joined text[], kept text[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.has_room_to_spare(of_kind text, of_lane text, running_since timestamp with time zone, jobs integer) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.has_room_to_spare(of_kind text, of_lane text, running_since timestamp with time zone, jobs integer) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.has_room_to_spare(of_kind text, of_lane text, running_since timestamp with time zone, jobs integer) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.has_room_to_spare(of_kind text, of_lane text, running_since timestamp with time zone, jobs integer) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.has_signals(job bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.has_signals(job bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.has_signals(job bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.has_signals(job bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.has_wakes(kinds text[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.has_wakes(kinds text[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.has_wakes(kinds text[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.has_wakes(kinds text[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.hash_of_rules(names text[], ordered boolean) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.hash_of_rules(names text[], ordered boolean) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.hash_of_rules(names text[], ordered boolean) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.hash_of_rules(names text[], ordered boolean) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.highest_job(least_id numeric) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.highest_job(least_id numeric) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.highest_job(least_id numeric) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.highest_job(least_id numeric) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.hold_candidate(task frozen_schema.new_task, expected text, skip bigint[], wait boolean, OUT answer text, OUT pending frozen_schema.merge_candidate) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.hold_candidate(task frozen_schema.new_task, expected text, skip bigint[], wait boolean, OUT answer text, OUT pending frozen_schema.merge_candidate) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.hold_candidate(task frozen_schema.new_task, expected text, skip bigint[], wait boolean, OUT answer text, OUT pending frozen_schema.merge_candidate) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.hold_candidate(task frozen_schema.new_task, expected text, skip bigint[], wait boolean, OUT answer text, OUT pending frozen_schema.merge_candidate) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.hold_dead_job(job bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.hold_dead_job(job bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.hold_dead_job(job bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.hold_dead_job(job bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.hold_joined_names(kind text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.hold_joined_names(kind text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.hold_joined_names(kind text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.hold_joined_names(kind text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.hold_kind(names text[], limited boolean, since timestamp with time zone, waits boolean, OUT held frozen_schema.held_kind) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.hold_kind(names text[], limited boolean, since timestamp with time zone, waits boolean, OUT held frozen_schema.held_kind) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.hold_kind(names text[], limited boolean, since timestamp with time zone, waits boolean, OUT held frozen_schema.held_kind) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.hold_kind(names text[], limited boolean, since timestamp with time zone, waits boolean, OUT held frozen_schema.held_kind) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.hold_names(kind text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.hold_names(kind text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.hold_names(kind text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.hold_names(kind text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.holds_key(job bigint, once_key text, until_ended boolean) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.holds_key(job bigint, once_key text, until_ended boolean) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.holds_key(job bigint, once_key text, until_ended boolean) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.holds_key(job bigint, once_key text, until_ended boolean) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.id_range_size() TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.id_range_size() TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.id_range_size() TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.id_range_size() TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.incomplete_children(job bigint, children bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.incomplete_children(job bigint, children bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.incomplete_children(job bigint, children bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.incomplete_children(job bigint, children bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.insert_job(news text, kind text, priority smallint, payload json, dedup_key text, delay double precision, due timestamp with time zone, trace text, start_within double precision, lane text, OUT id bigint, OUT due_in double precision) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.insert_job(news text, kind text, priority smallint, payload json, dedup_key text, delay double precision, due timestamp with time zone, trace text, start_within double precision, lane text, OUT id bigint, OUT due_in double precision) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.insert_job(news text, kind text, priority smallint, payload json, dedup_key text, delay double precision, due timestamp with time zone, trace text, start_within double precision, lane text, OUT id bigint, OUT due_in double precision) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.insert_job(news text, kind text, priority smallint, payload json, dedup_key text, delay double precision, due timestamp with time zone, trace text, start_within double precision, lane text, OUT id bigint, OUT due_in double precision) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.insert_jobs(news text, keeps_ids boolean, kinds text[], priorities smallint[], payloads json[], dedup_keys text[], delays double precision[], due_times timestamp with time zone[], traces text[], starts_within double precision[], lanes text[], OUT ids bigint[], OUT due_in double precision[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.insert_jobs(news text, keeps_ids boolean, kinds text[], priorities smallint[], payloads json[], dedup_keys text[], delays double precision[], due_times timestamp with time zone[], traces text[], starts_within double precision[], lanes text[], OUT ids bigint[], OUT due_in double precision[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.insert_jobs(news text, keeps_ids boolean, kinds text[], priorities smallint[], payloads json[], dedup_keys text[], delays double precision[], due_times timestamp with time zone[], traces text[], starts_within double precision[], lanes text[], OUT ids bigint[], OUT due_in double precision[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.insert_jobs(news text, keeps_ids boolean, kinds text[], priorities smallint[], payloads json[], dedup_keys text[], delays double precision[], due_times timestamp with time zone[], traces text[], starts_within double precision[], lanes text[], OUT ids bigint[], OUT due_in double precision[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.insert_task(task frozen_schema.new_task, at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.insert_task(task frozen_schema.new_task, at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.insert_task(task frozen_schema.new_task, at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.insert_task(task frozen_schema.new_task, at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.is_being_erased(job bigint, run integer, its_note text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.is_being_erased(job bigint, run integer, its_note text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.is_being_erased(job bigint, run integer, its_note text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.is_being_erased(job bigint, run integer, its_note text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.is_declared(kind text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.is_declared(kind text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.is_declared(kind text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.is_declared(kind text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.is_first_in_lane(job frozen_schema.named_job, beside bigint[], first_change bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.is_first_in_lane(job frozen_schema.named_job, beside bigint[], first_change bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.is_first_in_lane(job frozen_schema.named_job, beside bigint[], first_change bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.is_first_in_lane(job frozen_schema.named_job, beside bigint[], first_change bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.is_followed_in_order(job bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.is_followed_in_order(job bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.is_followed_in_order(job bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.is_followed_in_order(job bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.is_live_worker(claimed_by text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.is_live_worker(claimed_by text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.is_live_worker(claimed_by text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.is_live_worker(claimed_by text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.is_loading_dump() TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.is_loading_dump() TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.is_loading_dump() TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.is_loading_dump() TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.is_lock_wanted(job bigint, key_lock bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.is_lock_wanted(job bigint, key_lock bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.is_lock_wanted(job bigint, key_lock bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.is_lock_wanted(job bigint, key_lock bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.is_misplaced() TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.is_misplaced() TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.is_misplaced() TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.is_misplaced() TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.is_next_in_order(job frozen_schema.named_job, stops boolean, first_change bigint, running_since timestamp with time zone, at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.is_next_in_order(job frozen_schema.named_job, stops boolean, first_change bigint, running_since timestamp with time zone, at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.is_next_in_order(job frozen_schema.named_job, stops boolean, first_change bigint, running_since timestamp with time zone, at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.is_next_in_order(job frozen_schema.named_job, stops boolean, first_change bigint, running_since timestamp with time zone, at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.is_once_key(key text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.is_once_key(key text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.is_once_key(key text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.is_once_key(key text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.is_ordered_lane(kind text, lane text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.is_ordered_lane(kind text, lane text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.is_ordered_lane(kind text, lane text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.is_ordered_lane(kind text, lane text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.is_restored(written_at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.is_restored(written_at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.is_restored(written_at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.is_restored(written_at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.is_same_json(one json, other json) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.is_same_json(one json, other json) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.is_same_json(one json, other json) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.is_same_json(one json, other json) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.is_set_aside(job bigint, name text, nth integer) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.is_set_aside(job bigint, name text, nth integer) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.is_set_aside(job bigint, name text, nth integer) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.is_set_aside(job bigint, name text, nth integer) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.is_signal_id_remembered(job bigint, takes_signals boolean, kinds text[], once_key text, id_note text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.is_signal_id_remembered(job bigint, takes_signals boolean, kinds text[], once_key text, id_note text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.is_signal_id_remembered(job bigint, takes_signals boolean, kinds text[], once_key text, id_note text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.is_signal_id_remembered(job bigint, takes_signals boolean, kinds text[], once_key text, id_note text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.is_undone_copy(kind text, lane text, changed_at timestamp with time zone, cools_until timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.is_undone_copy(kind text, lane text, changed_at timestamp with time zone, cools_until timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.is_undone_copy(kind text, lane text, changed_at timestamp with time zone, cools_until timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.is_undone_copy(kind text, lane text, changed_at timestamp with time zone, cools_until timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.is_wanted(job bigint, run_count integer) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.is_wanted(job bigint, run_count integer) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.is_wanted(job bigint, run_count integer) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.is_wanted(job bigint, run_count integer) TO frozen_schema_caller;

REVOKE ALL ON FUNCTION frozen_schema.job_changed() FROM PUBLIC;
GRANT ALL ON FUNCTION frozen_schema.job_changed() TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.job_changed() TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.job_changed() TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.job_changed() TO frozen_schema_caller;

REVOKE ALL ON FUNCTION frozen_schema.job_given_up() FROM PUBLIC;
GRANT ALL ON FUNCTION frozen_schema.job_given_up() TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.job_given_up() TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.job_given_up() TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.job_given_up() TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.jobs_of_turn(of_kind text, of_priority smallint, of_lane text, since timestamp with time zone, job_ids bigint[], job_ages timestamp with time zone[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.jobs_of_turn(of_kind text, of_priority smallint, of_lane text, since timestamp with time zone, job_ids bigint[], job_ages timestamp with time zone[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.jobs_of_turn(of_kind text, of_priority smallint, of_lane text, since timestamp with time zone, job_ids bigint[], job_ages timestamp with time zone[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.jobs_of_turn(of_kind text, of_priority smallint, of_lane text, since timestamp with time zone, job_ids bigint[], job_ages timestamp with time zone[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.join_names(all_names text[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.join_names(all_names text[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.join_names(all_names text[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.join_names(all_names text[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.join_turns(queue frozen_schema.claim_queue, held frozen_schema.held_lane[], most integer, at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.join_turns(queue frozen_schema.claim_queue, held frozen_schema.held_lane[], most integer, at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.join_turns(queue frozen_schema.claim_queue, held frozen_schema.held_lane[], most integer, at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.join_turns(queue frozen_schema.claim_queue, held frozen_schema.held_lane[], most integer, at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.keep_former_jobs(names text[], once_key text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.keep_former_jobs(names text[], once_key text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.keep_former_jobs(names text[], once_key text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.keep_former_jobs(names text[], once_key text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.keep_job(task frozen_schema.new_task, pending frozen_schema.merge_candidate, at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.keep_job(task frozen_schema.new_task, pending frozen_schema.merge_candidate, at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.keep_job(task frozen_schema.new_task, pending frozen_schema.merge_candidate, at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.keep_job(task frozen_schema.new_task, pending frozen_schema.merge_candidate, at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.kept_names(joined text[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.kept_names(joined text[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.kept_names(joined text[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.kept_names(joined text[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.key_holders(names text[], once_key text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.key_holders(names text[], once_key text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.key_holders(names text[], once_key text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.key_holders(names text[], once_key text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.key_lock_id(key text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.key_lock_id(key text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.key_lock_id(key text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.key_lock_id(key text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.keys_for_signal_ids(job bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.keys_for_signal_ids(job bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.keys_for_signal_ids(job bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.keys_for_signal_ids(job bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.kinds_in_lane(lane text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.kinds_in_lane(lane text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.kinds_in_lane(lane text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.kinds_in_lane(lane text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.kinds_of_caller() TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.kinds_of_caller() TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.kinds_of_caller() TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.kinds_of_caller() TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.kinds_with_pending_jobs(most integer) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.kinds_with_pending_jobs(most integer) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.kinds_with_pending_jobs(most integer) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.kinds_with_pending_jobs(most integer) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.kinds_with_rate_or_order(kinds text[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.kinds_with_rate_or_order(kinds text[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.kinds_with_rate_or_order(kinds text[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.kinds_with_rate_or_order(kinds text[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.lane_entries_read() TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.lane_entries_read() TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.lane_entries_read() TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.lane_entries_read() TO frozen_schema_caller;

REVOKE ALL ON FUNCTION frozen_schema.lane_freed() FROM PUBLIC;
GRANT ALL ON FUNCTION frozen_schema.lane_freed() TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.lane_freed() TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.lane_freed() TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.lane_freed() TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.lane_key(kind text, lane text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.lane_key(kind text, lane text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.lane_key(kind text, lane text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.lane_key(kind text, lane text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.lanes_with_ready_jobs(of_kind text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.lanes_with_ready_jobs(of_kind text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.lanes_with_ready_jobs(of_kind text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.lanes_with_ready_jobs(of_kind text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.last_death(names text[], lane text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.last_death(names text[], lane text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.last_death(names text[], lane text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.last_death(names text[], lane text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.last_run_has_failed(job bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.last_run_has_failed(job bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.last_run_has_failed(job bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.last_run_has_failed(job bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.leave_lanes(kinds text[], lanes text[], OUT waiting text[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.leave_lanes(kinds text[], lanes text[], OUT waiting text[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.leave_lanes(kinds text[], lanes text[], OUT waiting text[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.leave_lanes(kinds text[], lanes text[], OUT waiting text[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.lift_cooldown(of_kind text, of_lane text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.lift_cooldown(of_kind text, of_lane text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.lift_cooldown(of_kind text, of_lane text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.lift_cooldown(of_kind text, of_lane text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.limits_changed() TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.limits_changed() TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.limits_changed() TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.limits_changed() TO frozen_schema_caller;

GRANT SELECT ON TABLE frozen_schema.limits TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.limits TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.limits TO frozen_schema_reader;
GRANT INSERT,DELETE,UPDATE ON TABLE frozen_schema.limits TO frozen_schema_operator;

GRANT ALL ON FUNCTION frozen_schema.limits_of(names text[], of_lane text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.limits_of(names text[], of_lane text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.limits_of(names text[], of_lane text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.limits_of(names text[], of_lane text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.lingered_at(visible_at timestamp with time zone, losses smallint, linger double precision) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.lingered_at(visible_at timestamp with time zone, losses smallint, linger double precision) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.lingered_at(visible_at timestamp with time zone, losses smallint, linger double precision) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.lingered_at(visible_at timestamp with time zone, losses smallint, linger double precision) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.lingering_in_all_lanes(kinds text[], names text[], size integer, linger double precision, counts_all boolean, at timestamp with time zone, OUT jobs integer, OUT due timestamp with time zone, OUT urgent timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.lingering_in_all_lanes(kinds text[], names text[], size integer, linger double precision, counts_all boolean, at timestamp with time zone, OUT jobs integer, OUT due timestamp with time zone, OUT urgent timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.lingering_in_all_lanes(kinds text[], names text[], size integer, linger double precision, counts_all boolean, at timestamp with time zone, OUT jobs integer, OUT due timestamp with time zone, OUT urgent timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.lingering_in_all_lanes(kinds text[], names text[], size integer, linger double precision, counts_all boolean, at timestamp with time zone, OUT jobs integer, OUT due timestamp with time zone, OUT urgent timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.lingering_in_lane(kind text, priority integer, lane text, names text[], size integer, linger double precision, at timestamp with time zone, OUT jobs integer, OUT due timestamp with time zone, OUT urgent timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.lingering_in_lane(kind text, priority integer, lane text, names text[], size integer, linger double precision, at timestamp with time zone, OUT jobs integer, OUT due timestamp with time zone, OUT urgent timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.lingering_in_lane(kind text, priority integer, lane text, names text[], size integer, linger double precision, at timestamp with time zone, OUT jobs integer, OUT due timestamp with time zone, OUT urgent timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.lingering_in_lane(kind text, priority integer, lane text, names text[], size integer, linger double precision, at timestamp with time zone, OUT jobs integer, OUT due timestamp with time zone, OUT urgent timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.lingering_jobs(of_kind text, of_priority integer, of_lane text, size integer, linger double precision) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.lingering_jobs(of_kind text, of_priority integer, of_lane text, size integer, linger double precision) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.lingering_jobs(of_kind text, of_priority integer, of_lane text, size integer, linger double precision) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.lingering_jobs(of_kind text, of_priority integer, of_lane text, size integer, linger double precision) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.link_successor(job bigint, successor bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.link_successor(job bigint, successor bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.link_successor(job bigint, successor bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.link_successor(job bigint, successor bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.list_runs(of_kind text, starting bigint[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.list_runs(of_kind text, starting bigint[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.list_runs(of_kind text, starting bigint[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.list_runs(of_kind text, starting bigint[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.list_shards() TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.list_shards() TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.list_shards() TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.list_shards() TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.lock_cooldowns(all_names text[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.lock_cooldowns(all_names text[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.lock_cooldowns(all_names text[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.lock_cooldowns(all_names text[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.lock_for_handover(job bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.lock_for_handover(job bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.lock_for_handover(job bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.lock_for_handover(job bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.lock_lane(kind text, names text[], lane text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.lock_lane(kind text, names text[], lane text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.lock_lane(kind text, names text[], lane text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.lock_lane(kind text, names text[], lane text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.lock_named(job frozen_schema.named_job, OUT tid tid) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.lock_named(job frozen_schema.named_job, OUT tid tid) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.lock_named(job frozen_schema.named_job, OUT tid tid) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.lock_named(job frozen_schema.named_job, OUT tid tid) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.lock_names(all_names text[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.lock_names(all_names text[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.lock_names(all_names text[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.lock_names(all_names text[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.lock_or_want(job bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.lock_or_want(job bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.lock_or_want(job bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.lock_or_want(job bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.lock_task_keys(keys text[], wait boolean) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.lock_task_keys(keys text[], wait boolean) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.lock_task_keys(keys text[], wait boolean) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.lock_task_keys(keys text[], wait boolean) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.lock_under_names(names text[], lane text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.lock_under_names(names text[], lane text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.lock_under_names(names text[], lane text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.lock_under_names(names text[], lane text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.look_ahead(claim frozen_schema.claim_request, queues frozen_schema.claim_queue[], room integer[], kinds frozen_schema.held_kind[], taken frozen_schema.claim_offer[], at timestamp with time zone, OUT has_rest boolean, OUT free_at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.look_ahead(claim frozen_schema.claim_request, queues frozen_schema.claim_queue[], room integer[], kinds frozen_schema.held_kind[], taken frozen_schema.claim_offer[], at timestamp with time zone, OUT has_rest boolean, OUT free_at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.look_ahead(claim frozen_schema.claim_request, queues frozen_schema.claim_queue[], room integer[], kinds frozen_schema.held_kind[], taken frozen_schema.claim_offer[], at timestamp with time zone, OUT has_rest boolean, OUT free_at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.look_ahead(claim frozen_schema.claim_request, queues frozen_schema.claim_queue[], room integer[], kinds frozen_schema.held_kind[], taken frozen_schema.claim_offer[], at timestamp with time zone, OUT has_rest boolean, OUT free_at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.look_back_for_equal(task frozen_schema.new_task, at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.look_back_for_equal(task frozen_schema.new_task, at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.look_back_for_equal(task frozen_schema.new_task, at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.look_back_for_equal(task frozen_schema.new_task, at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.mark_limited(names text[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.mark_limited(names text[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.mark_limited(names text[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.mark_limited(names text[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.mark_newest_tasks(jobs bigint[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.mark_newest_tasks(jobs bigint[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.mark_newest_tasks(jobs bigint[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.mark_newest_tasks(jobs bigint[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.mark_runs(names text[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.mark_runs(names text[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.mark_runs(names text[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.mark_runs(names text[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.mark_undone(of_kind text, of_lane text, is_limit boolean) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.mark_undone(of_kind text, of_lane text, is_limit boolean) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.mark_undone(of_kind text, of_lane text, is_limit boolean) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.mark_undone(of_kind text, of_lane text, is_limit boolean) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.may_be_held(job bigint, dedup_key text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.may_be_held(job bigint, dedup_key text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.may_be_held(job bigint, dedup_key text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.may_be_held(job bigint, dedup_key text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.may_go_on(claim frozen_schema.claim_request, backlog frozen_schema.lane_backlog, survey_lasts double precision, at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.may_go_on(claim frozen_schema.claim_request, backlog frozen_schema.lane_backlog, survey_lasts double precision, at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.may_go_on(claim frozen_schema.claim_request, backlog frozen_schema.lane_backlog, survey_lasts double precision, at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.may_go_on(claim frozen_schema.claim_request, backlog frozen_schema.lane_backlog, survey_lasts double precision, at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.meet_keys(task frozen_schema.new_task, names text[], expected text, skip bigint[], wait boolean, OUT answer text, OUT earlier_job bigint, OUT pending frozen_schema.merge_candidate) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.meet_keys(task frozen_schema.new_task, names text[], expected text, skip bigint[], wait boolean, OUT answer text, OUT earlier_job bigint, OUT pending frozen_schema.merge_candidate) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.meet_keys(task frozen_schema.new_task, names text[], expected text, skip bigint[], wait boolean, OUT answer text, OUT earlier_job bigint, OUT pending frozen_schema.merge_candidate) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.meet_keys(task frozen_schema.new_task, names text[], expected text, skip bigint[], wait boolean, OUT answer text, OUT earlier_job bigint, OUT pending frozen_schema.merge_candidate) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.merge_task(task frozen_schema.new_task, pending frozen_schema.merge_candidate, decision text, at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.merge_task(task frozen_schema.new_task, pending frozen_schema.merge_candidate, decision text, at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.merge_task(task frozen_schema.new_task, pending frozen_schema.merge_candidate, decision text, at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.merge_task(task frozen_schema.new_task, pending frozen_schema.merge_candidate, decision text, at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.move_rules(former text, heir text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.move_rules(former text, heir text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.move_rules(former text, heir text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.move_rules(former text, heir text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.name_key(kind text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.name_key(kind text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.name_key(kind text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.name_key(kind text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.named_entry(job bigint, wanted text, is_signal boolean, OUT id bigint, OUT value json, OUT at timestamp with time zone, OUT is_pushed boolean) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.named_entry(job bigint, wanted text, is_signal boolean, OUT id bigint, OUT value json, OUT at timestamp with time zone, OUT is_pushed boolean) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.named_entry(job bigint, wanted text, is_signal boolean, OUT id bigint, OUT value json, OUT at timestamp with time zone, OUT is_pushed boolean) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.named_entry(job bigint, wanted text, is_signal boolean, OUT id bigint, OUT value json, OUT at timestamp with time zone, OUT is_pushed boolean) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.named_jobs(ids bigint[], kinds text[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.named_jobs(ids bigint[], kinds text[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.named_jobs(ids bigint[], kinds text[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.named_jobs(ids bigint[], kinds text[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.names_of(kind text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.names_of(kind text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.names_of(kind text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.names_of(kind text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.needs_a_worker(kinds text[], horizon timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.needs_a_worker(kinds text[], horizon timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.needs_a_worker(kinds text[], horizon timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.needs_a_worker(kinds text[], horizon timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.needs_worker_since(of_kind text, oldest timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.needs_worker_since(of_kind text, oldest timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.needs_worker_since(of_kind text, oldest timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.needs_worker_since(of_kind text, oldest timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.news_of_kind(kind text, due_in double precision, due timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.news_of_kind(kind text, due_in double precision, due timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.news_of_kind(kind text, due_in double precision, due timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.news_of_kind(kind text, due_in double precision, due timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.next_after_promotion(names text[], lane text, stops boolean, at timestamp with time zone, OUT reason text, OUT created_at timestamp with time zone, OUT id bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.next_after_promotion(names text[], lane text, stops boolean, at timestamp with time zone, OUT reason text, OUT created_at timestamp with time zone, OUT id bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.next_after_promotion(names text[], lane text, stops boolean, at timestamp with time zone, OUT reason text, OUT created_at timestamp with time zone, OUT id bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.next_after_promotion(names text[], lane text, stops boolean, at timestamp with time zone, OUT reason text, OUT created_at timestamp with time zone, OUT id bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.next_batch(kinds text[], size integer, linger double precision, ids bigint[], OUT due timestamp with time zone, OUT has_rate boolean, OUT oldest timestamp with time zone, OUT ready bigint[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.next_batch(kinds text[], size integer, linger double precision, ids bigint[], OUT due timestamp with time zone, OUT has_rate boolean, OUT oldest timestamp with time zone, OUT ready bigint[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.next_batch(kinds text[], size integer, linger double precision, ids bigint[], OUT due timestamp with time zone, OUT has_rate boolean, OUT oldest timestamp with time zone, OUT ready bigint[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.next_batch(kinds text[], size integer, linger double precision, ids bigint[], OUT due timestamp with time zone, OUT has_rate boolean, OUT oldest timestamp with time zone, OUT ready bigint[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.next_id(sequence regclass) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.next_id(sequence regclass) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.next_id(sequence regclass) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.next_id(sequence regclass) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.next_in_order(names text[], lane text, stops boolean, since timestamp with time zone, OUT reason text, OUT kind text, OUT priority smallint, OUT created_at timestamp with time zone, OUT id bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.next_in_order(names text[], lane text, stops boolean, since timestamp with time zone, OUT reason text, OUT kind text, OUT priority smallint, OUT created_at timestamp with time zone, OUT id bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.next_in_order(names text[], lane text, stops boolean, since timestamp with time zone, OUT reason text, OUT kind text, OUT priority smallint, OUT created_at timestamp with time zone, OUT id bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.next_in_order(names text[], lane text, stops boolean, since timestamp with time zone, OUT reason text, OUT kind text, OUT priority smallint, OUT created_at timestamp with time zone, OUT id bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.note_change(kind text, priority integer, lane text, since timestamp with time zone, at timestamp with time zone, sweeps boolean) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.note_change(kind text, priority integer, lane text, since timestamp with time zone, at timestamp with time zone, sweeps boolean) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.note_change(kind text, priority integer, lane text, since timestamp with time zone, at timestamp with time zone, sweeps boolean) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.note_change(kind text, priority integer, lane text, since timestamp with time zone, at timestamp with time zone, sweeps boolean) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.note_room(kind text, lane text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.note_room(kind text, lane text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.note_room(kind text, lane text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.note_room(kind text, lane text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.note_rules(kind text, lane text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.note_rules(kind text, lane text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.note_rules(kind text, lane text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.note_rules(kind text, lane text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.note_wake(job bigint, cancels boolean, cancelled_by text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.note_wake(job bigint, cancels boolean, cancelled_by text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.note_wake(job bigint, cancels boolean, cancelled_by text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.note_wake(job bigint, cancels boolean, cancelled_by text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.noted_successor(job bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.noted_successor(job bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.noted_successor(job bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.noted_successor(job bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.offer_jobs(claim frozen_schema.claim_request, favour frozen_schema.claim_favour, visits frozen_schema.lane_visit[], quotas integer[], crowded timestamp with time zone[], at timestamp with time zone, OUT offers frozen_schema.claim_offer[], OUT missed integer[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.offer_jobs(claim frozen_schema.claim_request, favour frozen_schema.claim_favour, visits frozen_schema.lane_visit[], quotas integer[], crowded timestamp with time zone[], at timestamp with time zone, OUT offers frozen_schema.claim_offer[], OUT missed integer[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.offer_jobs(claim frozen_schema.claim_request, favour frozen_schema.claim_favour, visits frozen_schema.lane_visit[], quotas integer[], crowded timestamp with time zone[], at timestamp with time zone, OUT offers frozen_schema.claim_offer[], OUT missed integer[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.offer_jobs(claim frozen_schema.claim_request, favour frozen_schema.claim_favour, visits frozen_schema.lane_visit[], quotas integer[], crowded timestamp with time zone[], at timestamp with time zone, OUT offers frozen_schema.claim_offer[], OUT missed integer[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.older_worker_claims(kinds text[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.older_worker_claims(kinds text[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.older_worker_claims(kinds text[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.older_worker_claims(kinds text[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.older_worker_declared() TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.older_worker_declared() TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.older_worker_declared() TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.older_worker_declared() TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.older_worker_declares() TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.older_worker_declares() TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.older_worker_declares() TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.older_worker_declares() TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.only_queue(queues frozen_schema.claim_queue[], OUT sole frozen_schema.claim_queue) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.only_queue(queues frozen_schema.claim_queue[], OUT sole frozen_schema.claim_queue) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.only_queue(queues frozen_schema.claim_queue[], OUT sole frozen_schema.claim_queue) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.only_queue(queues frozen_schema.claim_queue[], OUT sole frozen_schema.claim_queue) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.open_families(jobs bigint[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.open_families(jobs bigint[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.open_families(jobs bigint[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.open_families(jobs bigint[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.open_queues(claim frozen_schema.claim_request, favour frozen_schema.claim_favour, queues frozen_schema.claim_queue[], reached frozen_schema.claim_cursor, at timestamp with time zone, INOUT quotas integer[], INOUT lanes frozen_schema.held_lane[], OUT kinds frozen_schema.held_kind[], OUT holds_kind boolean, OUT visits frozen_schema.lane_visit[], OUT crowded timestamp with time zone[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.open_queues(claim frozen_schema.claim_request, favour frozen_schema.claim_favour, queues frozen_schema.claim_queue[], reached frozen_schema.claim_cursor, at timestamp with time zone, INOUT quotas integer[], INOUT lanes frozen_schema.held_lane[], OUT kinds frozen_schema.held_kind[], OUT holds_kind boolean, OUT visits frozen_schema.lane_visit[], OUT crowded timestamp with time zone[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.open_queues(claim frozen_schema.claim_request, favour frozen_schema.claim_favour, queues frozen_schema.claim_queue[], reached frozen_schema.claim_cursor, at timestamp with time zone, INOUT quotas integer[], INOUT lanes frozen_schema.held_lane[], OUT kinds frozen_schema.held_kind[], OUT holds_kind boolean, OUT visits frozen_schema.lane_visit[], OUT crowded timestamp with time zone[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.open_queues(claim frozen_schema.claim_request, favour frozen_schema.claim_favour, queues frozen_schema.claim_queue[], reached frozen_schema.claim_cursor, at timestamp with time zone, INOUT quotas integer[], INOUT lanes frozen_schema.held_lane[], OUT kinds frozen_schema.held_kind[], OUT holds_kind boolean, OUT visits frozen_schema.lane_visit[], OUT crowded timestamp with time zone[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.other_holder(job bigint, kind text, unique_key text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.other_holder(job bigint, kind text, unique_key text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.other_holder(job bigint, kind text, unique_key text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.other_holder(job bigint, kind text, unique_key text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.outbox_key(purpose text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.outbox_key(purpose text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.outbox_key(purpose text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.outbox_key(purpose text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.overdue_in_lane(names text[], lane text, since timestamp with time zone, at timestamp with time zone, most integer, OUT created_at timestamp with time zone, OUT id bigint, OUT first_due timestamp with time zone, OUT is_cut boolean) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.overdue_in_lane(names text[], lane text, since timestamp with time zone, at timestamp with time zone, most integer, OUT created_at timestamp with time zone, OUT id bigint, OUT first_due timestamp with time zone, OUT is_cut boolean) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.overdue_in_lane(names text[], lane text, since timestamp with time zone, at timestamp with time zone, most integer, OUT created_at timestamp with time zone, OUT id bigint, OUT first_due timestamp with time zone, OUT is_cut boolean) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.overdue_in_lane(names text[], lane text, since timestamp with time zone, at timestamp with time zone, most integer, OUT created_at timestamp with time zone, OUT id bigint, OUT first_due timestamp with time zone, OUT is_cut boolean) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.part_names(joined text[], kinds_of_worker text[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.part_names(joined text[], kinds_of_worker text[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.part_names(joined text[], kinds_of_worker text[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.part_names(joined text[], kinds_of_worker text[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.pass_on_keys(job bigint, successor bigint, next_kind text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.pass_on_keys(job bigint, successor bigint, next_kind text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.pass_on_keys(job bigint, successor bigint, next_kind text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.pass_on_keys(job bigint, successor bigint, next_kind text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.pass_on_signals(job bigint, successor bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.pass_on_signals(job bigint, successor bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.pass_on_signals(job bigint, successor bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.pass_on_signals(job bigint, successor bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.passed_over(kind text, dedup_key text, skip bigint[], debounces boolean, until_ended boolean) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.passed_over(kind text, dedup_key text, skip bigint[], debounces boolean, until_ended boolean) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.passed_over(kind text, dedup_key text, skip bigint[], debounces boolean, until_ended boolean) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.passed_over(kind text, dedup_key text, skip bigint[], debounces boolean, until_ended boolean) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.pay_rates(taken frozen_schema.claim_offer[], visits frozen_schema.lane_visit[], kinds frozen_schema.held_kind[], at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.pay_rates(taken frozen_schema.claim_offer[], visits frozen_schema.lane_visit[], kinds frozen_schema.held_kind[], at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.pay_rates(taken frozen_schema.claim_offer[], visits frozen_schema.lane_visit[], kinds frozen_schema.held_kind[], at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.pay_rates(taken frozen_schema.claim_offer[], visits frozen_schema.lane_visit[], kinds frozen_schema.held_kind[], at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.payload_within_budget(job bigint, OUT body json) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.payload_within_budget(job bigint, OUT body json) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.payload_within_budget(job bigint, OUT body json) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.payload_within_budget(job bigint, OUT body json) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.pending_rival(kind text, dedup_key text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.pending_rival(kind text, dedup_key text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.pending_rival(kind text, dedup_key text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.pending_rival(kind text, dedup_key text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.place_of_room(room integer[], nth integer) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.place_of_room(room integer[], nth integer) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.place_of_room(room integer[], nth integer) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.place_of_room(room integer[], nth integer) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.problem_of_text(what text, given text, most integer) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.problem_of_text(what text, given text, most integer) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.problem_of_text(what text, given text, most integer) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.problem_of_text(what text, given text, most integer) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.propose_jobs(claim frozen_schema.claim_request, start frozen_schema.claim_cursor) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.propose_jobs(claim frozen_schema.claim_request, start frozen_schema.claim_cursor) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.propose_jobs(claim frozen_schema.claim_request, start frozen_schema.claim_cursor) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.propose_jobs(claim frozen_schema.claim_request, start frozen_schema.claim_cursor) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.push_or_start(kind text, payload json, once_key text, name text, value json, id text, priority integer, lane text, notify boolean) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.push_or_start(kind text, payload json, once_key text, name text, value json, id text, priority integer, lane text, notify boolean) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.push_or_start(kind text, payload json, once_key text, name text, value json, id text, priority integer, lane text, notify boolean) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.push_or_start(kind text, payload json, once_key text, name text, value json, id text, priority integer, lane text, notify boolean) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.push_signal(job bigint, name text, value json, id text, notify boolean) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.push_signal(job bigint, name text, value json, id text, notify boolean) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.push_signal(job bigint, name text, value json, id text, notify boolean) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.push_signal(job bigint, name text, value json, id text, notify boolean) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.push_signal_key(kind text, once_key text, name text, value json, id text, notify boolean) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.push_signal_key(kind text, once_key text, name text, value json, id text, notify boolean) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.push_signal_key(kind text, once_key text, name text, value json, id text, notify boolean) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.push_signal_key(kind text, once_key text, name text, value json, id text, notify boolean) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.rank_queues(favour frozen_schema.claim_favour, queues frozen_schema.claim_queue[], reached frozen_schema.claim_cursor, at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.rank_queues(favour frozen_schema.claim_favour, queues frozen_schema.claim_queue[], reached frozen_schema.claim_cursor, at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.rank_queues(favour frozen_schema.claim_favour, queues frozen_schema.claim_queue[], reached frozen_schema.claim_cursor, at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.rank_queues(favour frozen_schema.claim_favour, queues frozen_schema.claim_queue[], reached frozen_schema.claim_cursor, at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.rate_in_claim(kind text, INOUT rate frozen_schema.rate) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.rate_in_claim(kind text, INOUT rate frozen_schema.rate) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.rate_in_claim(kind text, INOUT rate frozen_schema.rate) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.rate_in_claim(kind text, INOUT rate frozen_schema.rate) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.rate_of(starts integer, period double precision, burst integer, windows double precision[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.rate_of(starts integer, period double precision, burst integer, windows double precision[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.rate_of(starts integer, period double precision, burst integer, windows double precision[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.rate_of(starts integer, period double precision, burst integer, windows double precision[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.reads_as_ends(event smallint, part_of text, attachment json) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.reads_as_ends(event smallint, part_of text, attachment json) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.reads_as_ends(event smallint, part_of text, attachment json) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.reads_as_ends(event smallint, part_of text, attachment json) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.recall_passed_lanes(INOUT reached frozen_schema.claim_cursor, claim frozen_schema.claim_request) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.recall_passed_lanes(INOUT reached frozen_schema.claim_cursor, claim frozen_schema.claim_request) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.recall_passed_lanes(INOUT reached frozen_schema.claim_cursor, claim frozen_schema.claim_request) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.recall_passed_lanes(INOUT reached frozen_schema.claim_cursor, claim frozen_schema.claim_request) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.recheck_all() TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.recheck_all() TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.recheck_all() TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.recheck_all() TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.recheck_lanes(kind text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.recheck_lanes(kind text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.recheck_lanes(kind text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.recheck_lanes(kind text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.refuse_foreign_table() TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.refuse_foreign_table() TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.refuse_foreign_table() TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.refuse_foreign_table() TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.refuse_if_misplaced() TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.refuse_if_misplaced() TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.refuse_if_misplaced() TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.refuse_if_misplaced() TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.refuse_if_replaced(job bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.refuse_if_replaced(job bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.refuse_if_replaced(job bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.refuse_if_replaced(job bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.relay_news(sender bigint, extends boolean) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.relay_news(sender bigint, extends boolean) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.relay_news(sender bigint, extends boolean) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.relay_news(sender bigint, extends boolean) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.remember_signal_ids(job bigint, series text, binds_next_job boolean) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.remember_signal_ids(job bigint, series text, binds_next_job boolean) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.remember_signal_ids(job bigint, series text, binds_next_job boolean) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.remember_signal_ids(job bigint, series text, binds_next_job boolean) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.remove_workers() TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.remove_workers() TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.remove_workers() TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.remove_workers() TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.renew_older_worker(who text, kind text, held_until timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.renew_older_worker(who text, kind text, held_until timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.renew_older_worker(who text, kind text, held_until timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.renew_older_worker(who text, kind text, held_until timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.renumber_job(old_id bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.renumber_job(old_id bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.renumber_job(old_id bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.renumber_job(old_id bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.renumber_jobs() TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.renumber_jobs() TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.renumber_jobs() TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.renumber_jobs() TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.repair() TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.repair() TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.repair() TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.repair() TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.replace_refused_signal(job bigint, run integer, name text, refused json) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.replace_refused_signal(job bigint, run integer, name text, refused json) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.replace_refused_signal(job bigint, run integer, name text, refused json) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.replace_refused_signal(job bigint, run integer, name text, refused json) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.report_unread(job bigint, its_kind text, run integer, its_note text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.report_unread(job bigint, its_kind text, run integer, its_note text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.report_unread(job bigint, its_kind text, run integer, its_note text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.report_unread(job bigint, its_kind text, run integer, its_note text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.requeue_marker_in_once(of_kind text, dedup_key text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.requeue_marker_in_once(of_kind text, dedup_key text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.requeue_marker_in_once(of_kind text, dedup_key text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.requeue_marker_in_once(of_kind text, dedup_key text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.reserve_ids(how_many integer) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.reserve_ids(how_many integer) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.reserve_ids(how_many integer) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.reserve_ids(how_many integer) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.reset_limits(of_kind text, of_lane text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.reset_limits(of_kind text, of_lane text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.reset_limits(of_kind text, of_lane text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.reset_limits(of_kind text, of_lane text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.resume_jobs(ids bigint[], is_patient boolean) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.resume_jobs(ids bigint[], is_patient boolean) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.resume_jobs(ids bigint[], is_patient boolean) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.resume_jobs(ids bigint[], is_patient boolean) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.resumed_at(names text[], lane text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.resumed_at(names text[], lane text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.resumed_at(names text[], lane text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.resumed_at(names text[], lane text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.retry_at(misses integer, at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.retry_at(misses integer, at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.retry_at(misses integer, at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.retry_at(misses integer, at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.rewrite_job(task frozen_schema.new_task, pending frozen_schema.merge_candidate, is_of_both boolean, at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.rewrite_job(task frozen_schema.new_task, pending frozen_schema.merge_candidate, is_of_both boolean, at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.rewrite_job(task frozen_schema.new_task, pending frozen_schema.merge_candidate, is_of_both boolean, at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.rewrite_job(task frozen_schema.new_task, pending frozen_schema.merge_candidate, is_of_both boolean, at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.room_for_named(job frozen_schema.named_job, is_unblocked boolean) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.room_for_named(job frozen_schema.named_job, is_unblocked boolean) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.room_for_named(job frozen_schema.named_job, is_unblocked boolean) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.room_for_named(job frozen_schema.named_job, is_unblocked boolean) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.room_in_kind(rule frozen_schema.limits, at timestamp with time zone, OUT room integer, OUT free_at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.room_in_kind(rule frozen_schema.limits, at timestamp with time zone, OUT room integer, OUT free_at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.room_in_kind(rule frozen_schema.limits, at timestamp with time zone, OUT room integer, OUT free_at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.room_in_kind(rule frozen_schema.limits, at timestamp with time zone, OUT room integer, OUT free_at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.room_in_lane(names text[], lane text, at timestamp with time zone, OUT room integer, OUT reason text, OUT free_at timestamp with time zone, OUT next_at timestamp with time zone, OUT next_id bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.room_in_lane(names text[], lane text, at timestamp with time zone, OUT room integer, OUT reason text, OUT free_at timestamp with time zone, OUT next_at timestamp with time zone, OUT next_id bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.room_in_lane(names text[], lane text, at timestamp with time zone, OUT room integer, OUT reason text, OUT free_at timestamp with time zone, OUT next_at timestamp with time zone, OUT next_id bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.room_in_lane(names text[], lane text, at timestamp with time zone, OUT room integer, OUT reason text, OUT free_at timestamp with time zone, OUT next_at timestamp with time zone, OUT next_id bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.room_in_lanes(rule frozen_schema.limits, has_own boolean, lanes text[], at timestamp with time zone, OUT rooms integer[], OUT reasons text[], OUT free_at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.room_in_lanes(rule frozen_schema.limits, has_own boolean, lanes text[], at timestamp with time zone, OUT rooms integer[], OUT reasons text[], OUT free_at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.room_in_lanes(rule frozen_schema.limits, has_own boolean, lanes text[], at timestamp with time zone, OUT rooms integer[], OUT reasons text[], OUT free_at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.room_in_lanes(rule frozen_schema.limits, has_own boolean, lanes text[], at timestamp with time zone, OUT rooms integer[], OUT reasons text[], OUT free_at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.room_in_rate(names text[], lane text, rate frozen_schema.rate, since timestamp with time zone, at timestamp with time zone, OUT room integer, OUT free_at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.room_in_rate(names text[], lane text, rate frozen_schema.rate, since timestamp with time zone, at timestamp with time zone, OUT room integer, OUT free_at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.room_in_rate(names text[], lane text, rate frozen_schema.rate, since timestamp with time zone, at timestamp with time zone, OUT room integer, OUT free_at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.room_in_rate(names text[], lane text, rate frozen_schema.rate, since timestamp with time zone, at timestamp with time zone, OUT room integer, OUT free_at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.room_under_names(names text[], rule frozen_schema.limits, since timestamp with time zone, at timestamp with time zone, OUT places integer, OUT starts integer, OUT free_at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.room_under_names(names text[], rule frozen_schema.limits, since timestamp with time zone, at timestamp with time zone, OUT places integer, OUT starts integer, OUT free_at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.room_under_names(names text[], rule frozen_schema.limits, since timestamp with time zone, at timestamp with time zone, OUT places integer, OUT starts integer, OUT free_at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.room_under_names(names text[], rule frozen_schema.limits, since timestamp with time zone, at timestamp with time zone, OUT places integer, OUT starts integer, OUT free_at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.row_holder(row_xmax xid) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.row_holder(row_xmax xid) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.row_holder(row_xmax xid) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.row_holder(row_xmax xid) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.row_lock_id(job bigint, run integer) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.row_lock_id(job bigint, run integer) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.row_lock_id(job bigint, run integer) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.row_lock_id(job bigint, run integer) TO frozen_schema_caller;

REVOKE ALL ON FUNCTION frozen_schema.rules_changed() FROM PUBLIC;
GRANT ALL ON FUNCTION frozen_schema.rules_changed() TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.rules_changed() TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.rules_changed() TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.rules_changed() TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.rules_of_lane(names text[], of_lane text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.rules_of_lane(names text[], of_lane text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.rules_of_lane(names text[], of_lane text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.rules_of_lane(names text[], of_lane text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.ruling_name(names text[], lane text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.ruling_name(names text[], lane text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.ruling_name(names text[], lane text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.ruling_name(names text[], lane text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.run_list_of(of_kind text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.run_list_of(of_kind text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.run_list_of(of_kind text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.run_list_of(of_kind text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.runnable_jobs(kinds text[], up_to integer, horizon timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.runnable_jobs(kinds text[], up_to integer, horizon timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.runnable_jobs(kinds text[], up_to integer, horizon timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.runnable_jobs(kinds text[], up_to integer, horizon timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.runs_in_lane(names text[], of_lane text, since timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.runs_in_lane(names text[], of_lane text, since timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.runs_in_lane(names text[], of_lane text, since timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.runs_in_lane(names text[], of_lane text, since timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.runs_in_own_lane(of_kind text, of_lane text, since timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.runs_in_own_lane(of_kind text, of_lane text, since timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.runs_in_own_lane(of_kind text, of_lane text, since timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.runs_in_own_lane(of_kind text, of_lane text, since timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.runs_in_shared_lane(lane text, since timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.runs_in_shared_lane(lane text, since timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.runs_in_shared_lane(lane text, since timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.runs_in_shared_lane(lane text, since timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.runs_of_kind(of_kind text, most_ended integer, OUT ids bigint[], OUT tids tid[], OUT wants_list boolean) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.runs_of_kind(of_kind text, most_ended integer, OUT ids bigint[], OUT tids tid[], OUT wants_list boolean) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.runs_of_kind(of_kind text, most_ended integer, OUT ids bigint[], OUT tids tid[], OUT wants_list boolean) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.runs_of_kind(of_kind text, most_ended integer, OUT ids bigint[], OUT tids tid[], OUT wants_list boolean) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.runs_under_names(names text[], lane text, since timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.runs_under_names(names text[], lane text, since timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.runs_under_names(names text[], lane text, since timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.runs_under_names(names text[], lane text, since timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.saved_starts(names text[], lane text, rate frozen_schema.rate, size integer, linger double precision, at timestamp with time zone, INOUT jobs integer, OUT due timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.saved_starts(names text[], lane text, rate frozen_schema.rate, size integer, linger double precision, at timestamp with time zone, INOUT jobs integer, OUT due timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.saved_starts(names text[], lane text, rate frozen_schema.rate, size integer, linger double precision, at timestamp with time zone, INOUT jobs integer, OUT due timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.saved_starts(names text[], lane text, rate frozen_schema.rate, size integer, linger double precision, at timestamp with time zone, INOUT jobs integer, OUT due timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.schedule_changed() TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.schedule_changed() TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.schedule_changed() TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.schedule_changed() TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.schedules_of(job bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.schedules_of(job bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.schedules_of(job bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.schedules_of(job bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.seconds_after(at timestamp with time zone, seconds double precision) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.seconds_after(at timestamp with time zone, seconds double precision) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.seconds_after(at timestamp with time zone, seconds double precision) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.seconds_after(at timestamp with time zone, seconds double precision) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.sees_new_commits() TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.sees_new_commits() TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.sees_new_commits() TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.sees_new_commits() TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.send_news(jobs bigint[], news text[], kept bigint[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.send_news(jobs bigint[], news text[], kept bigint[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.send_news(jobs bigint[], news text[], kept bigint[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.send_news(jobs bigint[], news text[], kept bigint[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.send_or_start(kinds text[], key text, name text, value json, signal_id text, payload json, priority integer, lane text, trace text, notify boolean, OUT answer text, OUT job bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.send_or_start(kinds text[], key text, name text, value json, signal_id text, payload json, priority integer, lane text, trace text, notify boolean, OUT answer text, OUT job bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.send_or_start(kinds text[], key text, name text, value json, signal_id text, payload json, priority integer, lane text, trace text, notify boolean, OUT answer text, OUT job bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.send_or_start(kinds text[], key text, name text, value json, signal_id text, payload json, priority integer, lane text, trace text, notify boolean, OUT answer text, OUT job bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.send_signal(id bigint, kinds text[], key text, name text, value json, notify boolean) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.send_signal(id bigint, kinds text[], key text, name text, value json, notify boolean) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.send_signal(id bigint, kinds text[], key text, name text, value json, notify boolean) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.send_signal(id bigint, kinds text[], key text, name text, value json, notify boolean) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.send_signal(id bigint, kinds text[], key text, name text, value json, is_pushed boolean, signal_id text, notify boolean) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.send_signal(id bigint, kinds text[], key text, name text, value json, is_pushed boolean, signal_id text, notify boolean) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.send_signal(id bigint, kinds text[], key text, name text, value json, is_pushed boolean, signal_id text, notify boolean) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.send_signal(id bigint, kinds text[], key text, name text, value json, is_pushed boolean, signal_id text, notify boolean) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.serve_laneless(claim frozen_schema.claim_request, queue frozen_schema.claim_queue) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.serve_laneless(claim frozen_schema.claim_request, queue frozen_schema.claim_queue) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.serve_laneless(claim frozen_schema.claim_request, queue frozen_schema.claim_queue) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.serve_laneless(claim frozen_schema.claim_request, queue frozen_schema.claim_queue) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.serve_lanes(claim frozen_schema.claim_request, favour frozen_schema.claim_favour, visits frozen_schema.lane_visit[], quotas integer[], crowded timestamp with time zone[], holds_kind boolean, INOUT kinds frozen_schema.held_kind[], INOUT reached frozen_schema.claim_cursor, OUT taken frozen_schema.claim_offer[], OUT ids bigint[], OUT tids tid[], OUT at timestamp with time zone, OUT moved boolean, OUT wakes text[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.serve_lanes(claim frozen_schema.claim_request, favour frozen_schema.claim_favour, visits frozen_schema.lane_visit[], quotas integer[], crowded timestamp with time zone[], holds_kind boolean, INOUT kinds frozen_schema.held_kind[], INOUT reached frozen_schema.claim_cursor, OUT taken frozen_schema.claim_offer[], OUT ids bigint[], OUT tids tid[], OUT at timestamp with time zone, OUT moved boolean, OUT wakes text[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.serve_lanes(claim frozen_schema.claim_request, favour frozen_schema.claim_favour, visits frozen_schema.lane_visit[], quotas integer[], crowded timestamp with time zone[], holds_kind boolean, INOUT kinds frozen_schema.held_kind[], INOUT reached frozen_schema.claim_cursor, OUT taken frozen_schema.claim_offer[], OUT ids bigint[], OUT tids tid[], OUT at timestamp with time zone, OUT moved boolean, OUT wakes text[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.serve_lanes(claim frozen_schema.claim_request, favour frozen_schema.claim_favour, visits frozen_schema.lane_visit[], quotas integer[], crowded timestamp with time zone[], holds_kind boolean, INOUT kinds frozen_schema.held_kind[], INOUT reached frozen_schema.claim_cursor, OUT taken frozen_schema.claim_offer[], OUT ids bigint[], OUT tids tid[], OUT at timestamp with time zone, OUT moved boolean, OUT wakes text[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.serve_round(claim frozen_schema.claim_request, INOUT backlog frozen_schema.lane_backlog, vacated frozen_schema.held_lane[], jobs integer, at timestamp with time zone, OUT tids tid[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.serve_round(claim frozen_schema.claim_request, INOUT backlog frozen_schema.lane_backlog, vacated frozen_schema.held_lane[], jobs integer, at timestamp with time zone, OUT tids tid[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.serve_round(claim frozen_schema.claim_request, INOUT backlog frozen_schema.lane_backlog, vacated frozen_schema.held_lane[], jobs integer, at timestamp with time zone, OUT tids tid[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.serve_round(claim frozen_schema.claim_request, INOUT backlog frozen_schema.lane_backlog, vacated frozen_schema.held_lane[], jobs integer, at timestamp with time zone, OUT tids tid[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.serve_short_round(claim frozen_schema.claim_request, queue frozen_schema.claim_queue, jobs integer, surveyed_at timestamp with time zone, at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.serve_short_round(claim frozen_schema.claim_request, queue frozen_schema.claim_queue, jobs integer, surveyed_at timestamp with time zone, at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.serve_short_round(claim frozen_schema.claim_request, queue frozen_schema.claim_queue, jobs integer, surveyed_at timestamp with time zone, at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.serve_short_round(claim frozen_schema.claim_request, queue frozen_schema.claim_queue, jobs integer, surveyed_at timestamp with time zone, at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.session_may_insert(table_name text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.session_may_insert(table_name text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.session_may_insert(table_name text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.session_may_insert(table_name text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.set_signal_aside(job bigint, name text, nth integer, by_user text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.set_signal_aside(job bigint, name text, nth integer, by_user text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.set_signal_aside(job bigint, name text, nth integer, by_user text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.set_signal_aside(job bigint, name text, nth integer, by_user text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.setup_problems(depth integer) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.setup_problems(depth integer) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.setup_problems(depth integer) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.setup_problems(depth integer) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.show_hold(job bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.show_hold(job bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.show_hold(job bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.show_hold(job bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.signal(job bigint, name text, value json, notify boolean) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.signal(job bigint, name text, value json, notify boolean) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.signal(job bigint, name text, value json, notify boolean) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.signal(job bigint, name text, value json, notify boolean) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.signal_id_digest(once_key text, note text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.signal_id_digest(once_key text, note text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.signal_id_digest(once_key text, note text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.signal_id_digest(once_key text, note text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.signal_id_in_once(of_kind text, once_key text, note text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.signal_id_in_once(of_kind text, once_key text, note text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.signal_id_in_once(of_kind text, once_key text, note text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.signal_id_in_once(of_kind text, once_key text, note text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.signal_id_key(once_key text, note text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.signal_id_key(once_key text, note text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.signal_id_key(once_key text, note text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.signal_id_key(once_key text, note text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.signal_id_note(name text, signal_id text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.signal_id_note(name text, signal_id text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.signal_id_note(name text, signal_id text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.signal_id_note(name text, signal_id text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.signal_key(kind text, once_key text, name text, value json, notify boolean) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.signal_key(kind text, once_key text, name text, value json, notify boolean) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.signal_key(kind text, once_key text, name text, value json, notify boolean) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.signal_key(kind text, once_key text, name text, value json, notify boolean) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.signal_note(name text, nth integer) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.signal_note(name text, nth integer) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.signal_note(name text, nth integer) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.signal_note(name text, nth integer) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.signal_waits(job bigint, name text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.signal_waits(job bigint, name text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.signal_waits(job bigint, name text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.signal_waits(job bigint, name text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.start_in_lanes(jobs frozen_schema.named_job[], rates frozen_schema.rate[], tids tid[], at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.start_in_lanes(jobs frozen_schema.named_job[], rates frozen_schema.rate[], tids tid[], at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.start_in_lanes(jobs frozen_schema.named_job[], rates frozen_schema.rate[], tids tid[], at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.start_in_lanes(jobs frozen_schema.named_job[], rates frozen_schema.rate[], tids tid[], at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.startable_jobs(names text[], claimed text[], most integer, horizon timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.startable_jobs(names text[], claimed text[], most integer, horizon timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.startable_jobs(names text[], claimed text[], most integer, horizon timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.startable_jobs(names text[], claimed text[], most integer, horizon timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.starts_in_linger(rate frozen_schema.rate, size integer, linger double precision) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.starts_in_linger(rate frozen_schema.rate, size integer, linger double precision) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.starts_in_linger(rate frozen_schema.rate, size integer, linger double precision) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.starts_in_linger(rate frozen_schema.rate, size integer, linger double precision) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.starts_of(names text[], lane text, OUT state frozen_schema.lane) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.starts_of(names text[], lane text, OUT state frozen_schema.lane) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.starts_of(names text[], lane text, OUT state frozen_schema.lane) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.starts_of(names text[], lane text, OUT state frozen_schema.lane) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.stop_wanting(lock_id bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.stop_wanting(lock_id bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.stop_wanting(lock_id bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.stop_wanting(lock_id bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.stops_lane(kind text, lane text, finished_at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.stops_lane(kind text, lane text, finished_at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.stops_lane(kind text, lane text, finished_at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.stops_lane(kind text, lane text, finished_at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.store_all_keyed(decisions text[], expected text[], carries json[], skips text[], wait boolean, notify boolean, room bigint, once_keys text[], once_for double precision[], kinds text[], priorities smallint[], payloads json[], dedup_keys text[], delays double precision[], due_times timestamp with time zone[], traces text[], starts_within double precision[], lanes text[], debounce_at_most double precision[], until_ended boolean[], formerly text[], is_chain boolean) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.store_all_keyed(decisions text[], expected text[], carries json[], skips text[], wait boolean, notify boolean, room bigint, once_keys text[], once_for double precision[], kinds text[], priorities smallint[], payloads json[], dedup_keys text[], delays double precision[], due_times timestamp with time zone[], traces text[], starts_within double precision[], lanes text[], debounce_at_most double precision[], until_ended boolean[], formerly text[], is_chain boolean) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.store_all_keyed(decisions text[], expected text[], carries json[], skips text[], wait boolean, notify boolean, room bigint, once_keys text[], once_for double precision[], kinds text[], priorities smallint[], payloads json[], dedup_keys text[], delays double precision[], due_times timestamp with time zone[], traces text[], starts_within double precision[], lanes text[], debounce_at_most double precision[], until_ended boolean[], formerly text[], is_chain boolean) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.store_all_keyed(decisions text[], expected text[], carries json[], skips text[], wait boolean, notify boolean, room bigint, once_keys text[], once_for double precision[], kinds text[], priorities smallint[], payloads json[], dedup_keys text[], delays double precision[], due_times timestamp with time zone[], traces text[], starts_within double precision[], lanes text[], debounce_at_most double precision[], until_ended boolean[], formerly text[], is_chain boolean) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.store_bound(job frozen_schema.named_job, running_since timestamp with time zone, rules_hash bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.store_bound(job frozen_schema.named_job, running_since timestamp with time zone, rules_hash bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.store_bound(job frozen_schema.named_job, running_since timestamp with time zone, rules_hash bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.store_bound(job frozen_schema.named_job, running_since timestamp with time zone, rules_hash bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.store_children(worker text, job bigint, run integer, name text, kinds text[], priorities smallint[], payloads json[], delays double precision[], due_times timestamp with time zone[], traces text[], starts_within double precision[], lanes text[], began timestamp with time zone, OUT answer smallint, OUT result json, OUT ids bigint[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.store_children(worker text, job bigint, run integer, name text, kinds text[], priorities smallint[], payloads json[], delays double precision[], due_times timestamp with time zone[], traces text[], starts_within double precision[], lanes text[], began timestamp with time zone, OUT answer smallint, OUT result json, OUT ids bigint[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.store_children(worker text, job bigint, run integer, name text, kinds text[], priorities smallint[], payloads json[], delays double precision[], due_times timestamp with time zone[], traces text[], starts_within double precision[], lanes text[], began timestamp with time zone, OUT answer smallint, OUT result json, OUT ids bigint[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.store_children(worker text, job bigint, run integer, name text, kinds text[], priorities smallint[], payloads json[], delays double precision[], due_times timestamp with time zone[], traces text[], starts_within double precision[], lanes text[], began timestamp with time zone, OUT answer smallint, OUT result json, OUT ids bigint[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.store_keyed(kind text, payload json, priority integer, delay double precision, due_at timestamp with time zone, dedup_key text, decision text, expected text, carry json, skip bigint[], wait boolean, notify boolean, trace text, start_within double precision, once_key text, once_for double precision, created_at timestamp with time zone, lane text, debounce_at_most double precision, until_ended boolean, formerly text[], OUT answer text, OUT id bigint, OUT version text, OUT due_in double precision, OUT wakes boolean, OUT found_payload json, OUT found_carry json, OUT found_priority integer, OUT found_created_at timestamp with time zone, OUT found_visible_at timestamp with time zone, OUT found_run_count integer, OUT found_failure_count integer) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.store_keyed(kind text, payload json, priority integer, delay double precision, due_at timestamp with time zone, dedup_key text, decision text, expected text, carry json, skip bigint[], wait boolean, notify boolean, trace text, start_within double precision, once_key text, once_for double precision, created_at timestamp with time zone, lane text, debounce_at_most double precision, until_ended boolean, formerly text[], OUT answer text, OUT id bigint, OUT version text, OUT due_in double precision, OUT wakes boolean, OUT found_payload json, OUT found_carry json, OUT found_priority integer, OUT found_created_at timestamp with time zone, OUT found_visible_at timestamp with time zone, OUT found_run_count integer, OUT found_failure_count integer) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.store_keyed(kind text, payload json, priority integer, delay double precision, due_at timestamp with time zone, dedup_key text, decision text, expected text, carry json, skip bigint[], wait boolean, notify boolean, trace text, start_within double precision, once_key text, once_for double precision, created_at timestamp with time zone, lane text, debounce_at_most double precision, until_ended boolean, formerly text[], OUT answer text, OUT id bigint, OUT version text, OUT due_in double precision, OUT wakes boolean, OUT found_payload json, OUT found_carry json, OUT found_priority integer, OUT found_created_at timestamp with time zone, OUT found_visible_at timestamp with time zone, OUT found_run_count integer, OUT found_failure_count integer) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.store_keyed(kind text, payload json, priority integer, delay double precision, due_at timestamp with time zone, dedup_key text, decision text, expected text, carry json, skip bigint[], wait boolean, notify boolean, trace text, start_within double precision, once_key text, once_for double precision, created_at timestamp with time zone, lane text, debounce_at_most double precision, until_ended boolean, formerly text[], OUT answer text, OUT id bigint, OUT version text, OUT due_in double precision, OUT wakes boolean, OUT found_payload json, OUT found_carry json, OUT found_priority integer, OUT found_created_at timestamp with time zone, OUT found_visible_at timestamp with time zone, OUT found_run_count integer, OUT found_failure_count integer) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.store_once_key(task frozen_schema.new_task, job bigint, at timestamp with time zone, used_names text[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.store_once_key(task frozen_schema.new_task, job bigint, at timestamp with time zone, used_names text[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.store_once_key(task frozen_schema.new_task, job bigint, at timestamp with time zone, used_names text[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.store_once_key(task frozen_schema.new_task, job bigint, at timestamp with time zone, used_names text[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.store_or_start(kinds text[], key text, name text, value json, signal_id text, payload json, priority integer, lane text, trace text, notify boolean, OUT answer text, OUT job bigint, OUT kind text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.store_or_start(kinds text[], key text, name text, value json, signal_id text, payload json, priority integer, lane text, trace text, notify boolean, OUT answer text, OUT job bigint, OUT kind text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.store_or_start(kinds text[], key text, name text, value json, signal_id text, payload json, priority integer, lane text, trace text, notify boolean, OUT answer text, OUT job bigint, OUT kind text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.store_or_start(kinds text[], key text, name text, value json, signal_id text, payload json, priority integer, lane text, trace text, notify boolean, OUT answer text, OUT job bigint, OUT kind text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.store_policy(all_names text[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.store_policy(all_names text[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.store_policy(all_names text[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.store_policy(all_names text[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.store_signal(id bigint, kinds text[], key text, name text, value json, OUT answer text, OUT job bigint, OUT kind text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.store_signal(id bigint, kinds text[], key text, name text, value json, OUT answer text, OUT job bigint, OUT kind text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.store_signal(id bigint, kinds text[], key text, name text, value json, OUT answer text, OUT job bigint, OUT kind text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.store_signal(id bigint, kinds text[], key text, name text, value json, OUT answer text, OUT job bigint, OUT kind text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.store_signal(id bigint, kinds text[], key text, name text, value json, is_pushed boolean, signal_id text, OUT answer text, OUT job bigint, OUT kind text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.store_signal(id bigint, kinds text[], key text, name text, value json, is_pushed boolean, signal_id text, OUT answer text, OUT job bigint, OUT kind text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.store_signal(id bigint, kinds text[], key text, name text, value json, is_pushed boolean, signal_id text, OUT answer text, OUT job bigint, OUT kind text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.store_signal(id bigint, kinds text[], key text, name text, value json, is_pushed boolean, signal_id text, OUT answer text, OUT job bigint, OUT kind text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.store_step_inside(worker text, job bigint, run integer, name text, result json, began timestamp with time zone, OUT answer smallint, OUT xid bigint, OUT row_xid bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.store_step_inside(worker text, job bigint, run integer, name text, result json, began timestamp with time zone, OUT answer smallint, OUT xid bigint, OUT row_xid bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.store_step_inside(worker text, job bigint, run integer, name text, result json, began timestamp with time zone, OUT answer smallint, OUT xid bigint, OUT row_xid bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.store_step_inside(worker text, job bigint, run integer, name text, result json, began timestamp with time zone, OUT answer smallint, OUT xid bigint, OUT row_xid bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.store_steps(worker text, ids bigint[], runs integer[], names text[], results json[], parts_of text[], begun timestamp with time zone[], last_steps text[], are_copies boolean[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.store_steps(worker text, ids bigint[], runs integer[], names text[], results json[], parts_of text[], begun timestamp with time zone[], last_steps text[], are_copies boolean[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.store_steps(worker text, ids bigint[], runs integer[], names text[], results json[], parts_of text[], begun timestamp with time zone[], last_steps text[], are_copies boolean[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.store_steps(worker text, ids bigint[], runs integer[], names text[], results json[], parts_of text[], begun timestamp with time zone[], last_steps text[], are_copies boolean[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.store_strictest_limits(all_names text[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.store_strictest_limits(all_names text[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.store_strictest_limits(all_names text[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.store_strictest_limits(all_names text[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.store_turns(visits frozen_schema.lane_visit[], ids bigint[], scopes bigint[], served integer[], missed integer[], passes boolean, at timestamp with time zone, OUT moved boolean, OUT earliest timestamp with time zone, OUT wakes text[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.store_turns(visits frozen_schema.lane_visit[], ids bigint[], scopes bigint[], served integer[], missed integer[], passes boolean, at timestamp with time zone, OUT moved boolean, OUT earliest timestamp with time zone, OUT wakes text[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.store_turns(visits frozen_schema.lane_visit[], ids bigint[], scopes bigint[], served integer[], missed integer[], passes boolean, at timestamp with time zone, OUT moved boolean, OUT earliest timestamp with time zone, OUT wakes text[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.store_turns(visits frozen_schema.lane_visit[], ids bigint[], scopes bigint[], served integer[], missed integer[], passes boolean, at timestamp with time zone, OUT moved boolean, OUT earliest timestamp with time zone, OUT wakes text[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.stored_starts(of_kind text, of_lane text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.stored_starts(of_kind text, of_lane text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.stored_starts(of_kind text, of_lane text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.stored_starts(of_kind text, of_lane text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.strictest_limits(all_names text[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.strictest_limits(all_names text[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.strictest_limits(all_names text[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.strictest_limits(all_names text[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.strictest_rate(rates frozen_schema.rate[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.strictest_rate(rates frozen_schema.rate[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.strictest_rate(rates frozen_schema.rate[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.strictest_rate(rates frozen_schema.rate[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.successor_key(job bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.successor_key(job bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.successor_key(job bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.successor_key(job bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.successor_of(job bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.successor_of(job bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.successor_of(job bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.successor_of(job bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.superseded_by(job bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.superseded_by(job bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.superseded_by(job bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.superseded_by(job bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.survey_queues(claim frozen_schema.claim_request, start frozen_schema.claim_cursor, at timestamp with time zone, OUT queues frozen_schema.claim_queue[], OUT room integer[], OUT limited boolean, OUT in_lanes boolean, OUT has_kin boolean, OUT opens_at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.survey_queues(claim frozen_schema.claim_request, start frozen_schema.claim_cursor, at timestamp with time zone, OUT queues frozen_schema.claim_queue[], OUT room integer[], OUT limited boolean, OUT in_lanes boolean, OUT has_kin boolean, OUT opens_at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.survey_queues(claim frozen_schema.claim_request, start frozen_schema.claim_cursor, at timestamp with time zone, OUT queues frozen_schema.claim_queue[], OUT room integer[], OUT limited boolean, OUT in_lanes boolean, OUT has_kin boolean, OUT opens_at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.survey_queues(claim frozen_schema.claim_request, start frozen_schema.claim_cursor, at timestamp with time zone, OUT queues frozen_schema.claim_queue[], OUT room integer[], OUT limited boolean, OUT in_lanes boolean, OUT has_kin boolean, OUT opens_at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.sweep_lanes(sweep frozen_schema.held_lane, most integer) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.sweep_lanes(sweep frozen_schema.held_lane, most integer) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.sweep_lanes(sweep frozen_schema.held_lane, most integer) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.sweep_lanes(sweep frozen_schema.held_lane, most integer) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.take_all_changes(queues frozen_schema.claim_queue[], INOUT quotas integer[], INOUT lanes frozen_schema.held_lane[], OUT has_taken boolean, OUT wakes text[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.take_all_changes(queues frozen_schema.claim_queue[], INOUT quotas integer[], INOUT lanes frozen_schema.held_lane[], OUT has_taken boolean, OUT wakes text[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.take_all_changes(queues frozen_schema.claim_queue[], INOUT quotas integer[], INOUT lanes frozen_schema.held_lane[], OUT has_taken boolean, OUT wakes text[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.take_all_changes(queues frozen_schema.claim_queue[], INOUT quotas integer[], INOUT lanes frozen_schema.held_lane[], OUT has_taken boolean, OUT wakes text[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.take_changes(queue frozen_schema.claim_queue, most integer, OUT lanes frozen_schema.held_lane[], OUT sweeps frozen_schema.held_lane[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.take_changes(queue frozen_schema.claim_queue, most integer, OUT lanes frozen_schema.held_lane[], OUT sweeps frozen_schema.held_lane[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.take_changes(queue frozen_schema.claim_queue, most integer, OUT lanes frozen_schema.held_lane[], OUT sweeps frozen_schema.held_lane[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.take_changes(queue frozen_schema.claim_queue, most integer, OUT lanes frozen_schema.held_lane[], OUT sweeps frozen_schema.held_lane[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.take_key(names text[], once_key text, job bigint, its_lane text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.take_key(names text[], once_key text, job bigint, its_lane text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.take_key(names text[], once_key text, job bigint, its_lane text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.take_key(names text[], once_key text, job bigint, its_lane text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.take_lanes_with_kept_places(claim frozen_schema.claim_request, queues frozen_schema.claim_queue[], at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.take_lanes_with_kept_places(claim frozen_schema.claim_request, queues frozen_schema.claim_queue[], at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.take_lanes_with_kept_places(claim frozen_schema.claim_request, queues frozen_schema.claim_queue[], at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.take_lanes_with_kept_places(claim frozen_schema.claim_request, queues frozen_schema.claim_queue[], at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.take_news(opens boolean, OUT state text, OUT renewed boolean, OUT commits integer, OUT jobs bigint[], OUT news text[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.take_news(opens boolean, OUT state text, OUT renewed boolean, OUT commits integer, OUT jobs bigint[], OUT news text[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.take_news(opens boolean, OUT state text, OUT renewed boolean, OUT commits integer, OUT jobs bigint[], OUT news text[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.take_news(opens boolean, OUT state text, OUT renewed boolean, OUT commits integer, OUT jobs bigint[], OUT news text[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.take_turns(queue frozen_schema.claim_queue, most integer, at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.take_turns(queue frozen_schema.claim_queue, most integer, at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.take_turns(queue frozen_schema.claim_queue, most integer, at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.take_turns(queue frozen_schema.claim_queue, most integer, at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.take_vacated(kinds text[], lanes text[], most integer, at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.take_vacated(kinds text[], lanes text[], most integer, at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.take_vacated(kinds text[], lanes text[], most integer, at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.take_vacated(kinds text[], lanes text[], most integer, at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.take_vacated_beside(backlog frozen_schema.lane_backlog, kinds text[], lanes text[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.take_vacated_beside(backlog frozen_schema.lane_backlog, kinds text[], lanes text[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.take_vacated_beside(backlog frozen_schema.lane_backlog, kinds text[], lanes text[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.take_vacated_beside(backlog frozen_schema.lane_backlog, kinds text[], lanes text[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.takes_tasks(job bigint, run_count integer) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.takes_tasks(job bigint, run_count integer) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.takes_tasks(job bigint, run_count integer) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.takes_tasks(job bigint, run_count integer) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.task_time(job bigint, created_at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.task_time(job bigint, created_at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.task_time(job bigint, created_at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.task_time(job bigint, created_at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.total_with_children(job bigint, done bigint, total bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.total_with_children(job bigint, done bigint, total bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.total_with_children(job bigint, done bigint, total bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.total_with_children(job bigint, done bigint, total bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.turn_of(of_kind text, of_lane text, of_priority smallint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.turn_of(of_kind text, of_lane text, of_priority smallint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.turn_of(of_kind text, of_lane text, of_priority smallint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.turn_of(of_kind text, of_lane text, of_priority smallint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.turns_in_lane(of_kind text, of_lane text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.turns_in_lane(of_kind text, of_lane text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.turns_in_lane(of_kind text, of_lane text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.turns_in_lane(of_kind text, of_lane text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.turns_of_lanes(held frozen_schema.held_lane[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.turns_of_lanes(held frozen_schema.held_lane[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.turns_of_lanes(held frozen_schema.held_lane[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.turns_of_lanes(held frozen_schema.held_lane[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.unjoined_kinds(declared text[], current_names text[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.unjoined_kinds(declared text[], current_names text[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.unjoined_kinds(declared text[], current_names text[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.unjoined_kinds(declared text[], current_names text[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.unless_held_up(rival bigint, kind text, lane text, died_at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.unless_held_up(rival bigint, kind text, lane text, died_at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.unless_held_up(rival bigint, kind text, lane text, died_at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.unless_held_up(rival bigint, kind text, lane text, died_at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.unlocked_visit(queue frozen_schema.claim_queue, lane text, due timestamp with time zone, since timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.unlocked_visit(queue frozen_schema.claim_queue, lane text, due timestamp with time zone, since timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.unlocked_visit(queue frozen_schema.claim_queue, lane text, due timestamp with time zone, since timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.unlocked_visit(queue frozen_schema.claim_queue, lane text, due timestamp with time zone, since timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.unread_signals(job bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.unread_signals(job bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.unread_signals(job bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.unread_signals(job bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.unserved_with_changes(most integer) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.unserved_with_changes(most integer) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.unserved_with_changes(most integer) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.unserved_with_changes(most integer) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.urgency(favour frozen_schema.claim_favour, priority smallint, age timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.urgency(favour frozen_schema.claim_favour, priority smallint, age timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.urgency(favour frozen_schema.claim_favour, priority smallint, age timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.urgency(favour frozen_schema.claim_favour, priority smallint, age timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.urgent_at(visible_at timestamp with time zone, start_by timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.urgent_at(visible_at timestamp with time zone, start_by timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.urgent_at(visible_at timestamp with time zone, start_by timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.urgent_at(visible_at timestamp with time zone, start_by timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.visit_lanes(held frozen_schema.held_lane[], kinds text[], reached frozen_schema.claim_cursor, at timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.visit_lanes(held frozen_schema.held_lane[], kinds text[], reached frozen_schema.claim_cursor, at timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.visit_lanes(held frozen_schema.held_lane[], kinds text[], reached frozen_schema.claim_cursor, at timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.visit_lanes(held frozen_schema.held_lane[], kinds text[], reached frozen_schema.claim_cursor, at timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.wait_is_over(job bigint, wait jsonb) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.wait_is_over(job bigint, wait jsonb) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.wait_is_over(job bigint, wait jsonb) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.wait_is_over(job bigint, wait jsonb) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.waiting_kinds(claim frozen_schema.claim_request, start text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.waiting_kinds(claim frozen_schema.claim_request, start text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.waiting_kinds(claim frozen_schema.claim_request, start text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.waiting_kinds(claim frozen_schema.claim_request, start text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.waits_for(job_id bigint, OUT reason text, OUT until timestamp with time zone) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.waits_for(job_id bigint, OUT reason text, OUT until timestamp with time zone) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.waits_for(job_id bigint, OUT reason text, OUT until timestamp with time zone) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.waits_for(job_id bigint, OUT reason text, OUT until timestamp with time zone) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.waits_in_note(note text, seconds numeric) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.waits_in_note(note text, seconds numeric) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.waits_in_note(note text, seconds numeric) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.waits_in_note(note text, seconds numeric) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.wake_briefly(ids bigint[], after bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.wake_briefly(ids bigint[], after bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.wake_briefly(ids bigint[], after bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.wake_briefly(ids bigint[], after bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.wake_jobs(ids bigint[], after bigint, is_patient boolean) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.wake_jobs(ids bigint[], after bigint, is_patient boolean) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.wake_jobs(ids bigint[], after bigint, is_patient boolean) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.wake_jobs(ids bigint[], after bigint, is_patient boolean) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.wake_workers(kind text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.wake_workers(kind text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.wake_workers(kind text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.wake_workers(kind text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.want_job(job bigint, answer integer) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.want_job(job bigint, answer integer) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.want_job(job bigint, answer integer) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.want_job(job bigint, answer integer) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.want_lock(lock_id bigint, lasts interval) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.want_lock(lock_id bigint, lasts interval) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.want_lock(lock_id bigint, lasts interval) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.want_lock(lock_id bigint, lasts interval) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.want_recipient(id bigint, kinds text[], once_key text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.want_recipient(id bigint, kinds text[], once_key text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.want_recipient(id bigint, kinds text[], once_key text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.want_recipient(id bigint, kinds text[], once_key text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.wanted_names(kind text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.wanted_names(kind text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.wanted_names(kind text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.wanted_names(kind text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.was_lost(job bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.was_lost(job bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.was_lost(job bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.was_lost(job bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.with_declared_names(kinds text[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.with_declared_names(kinds text[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.with_declared_names(kinds text[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.with_declared_names(kinds text[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.with_origin(origins text[], kind text, lane text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.with_origin(origins text[], kind text, lane text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.with_origin(origins text[], kind text, lane text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.with_origin(origins text[], kind text, lane text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.xid_offset() TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.xid_offset() TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.xid_offset() TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.xid_offset() TO frozen_schema_caller;

GRANT SELECT ON TABLE frozen_schema.chain_link TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.chain_link TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.chain_link TO frozen_schema_reader;
GRANT SELECT ON TABLE frozen_schema.chain_link TO frozen_schema_caller;

GRANT SELECT ON TABLE frozen_schema.declaration TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.declaration TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.declaration TO frozen_schema_reader;
GRANT INSERT,DELETE,UPDATE ON TABLE frozen_schema.declaration TO frozen_schema_operator;

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.finished TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.finished TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.finished TO frozen_schema_reader;

GRANT SELECT(id) ON TABLE frozen_schema.finished TO frozen_schema_caller;

GRANT SELECT(run_count) ON TABLE frozen_schema.finished TO frozen_schema_caller;

GRANT SELECT(status) ON TABLE frozen_schema.finished TO frozen_schema_caller;

GRANT UPDATE(trace) ON TABLE frozen_schema.finished TO frozen_schema_caller;

GRANT SELECT(cancel_requested_at) ON TABLE frozen_schema.finished TO frozen_schema_caller;

GRANT SELECT,INSERT,UPDATE ON TABLE frozen_schema.form_token TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.form_token TO frozen_schema_worker;
GRANT SELECT,DELETE ON TABLE frozen_schema.form_token TO frozen_schema_operator;

GRANT USAGE ON SEQUENCE frozen_schema.job_id TO frozen_schema_producer;
GRANT USAGE ON SEQUENCE frozen_schema.job_id TO frozen_schema_worker;

GRANT SELECT,INSERT,DELETE ON TABLE frozen_schema.journal TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.journal TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.journal TO frozen_schema_reader;
GRANT SELECT,INSERT ON TABLE frozen_schema.journal TO frozen_schema_caller;

GRANT SELECT,INSERT,UPDATE ON TABLE frozen_schema.once TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.once TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.once TO frozen_schema_reader;
GRANT SELECT,DELETE ON TABLE frozen_schema.once TO frozen_schema_operator;
GRANT SELECT,INSERT,UPDATE ON TABLE frozen_schema.once TO frozen_schema_caller;

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.output TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.output TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.output TO frozen_schema_reader;

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.payload TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE ON TABLE frozen_schema.payload TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.payload TO frozen_schema_reader;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.payload TO frozen_schema_caller;

GRANT SELECT ON TABLE frozen_schema.jobs TO frozen_schema_producer;
GRANT SELECT ON TABLE frozen_schema.jobs TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.jobs TO frozen_schema_reader;

GRANT SELECT ON TABLE frozen_schema.journal_entries TO frozen_schema_reader;

GRANT SELECT,INSERT,UPDATE ON TABLE frozen_schema.kept_signal_id TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.kept_signal_id TO frozen_schema_worker;
GRANT SELECT,DELETE ON TABLE frozen_schema.kept_signal_id TO frozen_schema_operator;
GRANT SELECT,INSERT,UPDATE ON TABLE frozen_schema.kept_signal_id TO frozen_schema_caller;

GRANT SELECT ON TABLE frozen_schema.kind_state TO frozen_schema_producer;
GRANT SELECT,INSERT,UPDATE ON TABLE frozen_schema.kind_state TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.kind_state TO frozen_schema_reader;
GRANT INSERT,DELETE,UPDATE ON TABLE frozen_schema.kind_state TO frozen_schema_operator;

GRANT SELECT(kind) ON TABLE frozen_schema.kind_state TO frozen_schema_caller;

GRANT SELECT(names) ON TABLE frozen_schema.kind_state TO frozen_schema_caller;

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.lane_change TO frozen_schema_worker;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.lane_change TO frozen_schema_operator;

GRANT SELECT ON TABLE frozen_schema.migration TO frozen_schema_producer;
GRANT SELECT ON TABLE frozen_schema.migration TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.migration TO frozen_schema_reader;

GRANT INSERT ON TABLE frozen_schema.outbox TO frozen_schema_producer;
GRANT INSERT ON TABLE frozen_schema.outbox TO frozen_schema_worker;
GRANT INSERT ON TABLE frozen_schema.outbox TO frozen_schema_caller;

GRANT SELECT ON TABLE frozen_schema.output_items TO frozen_schema_producer;
GRANT SELECT ON TABLE frozen_schema.output_items TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.output_items TO frozen_schema_reader;

GRANT SELECT ON TABLE frozen_schema.policy TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.policy TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.policy TO frozen_schema_reader;
GRANT INSERT,DELETE,UPDATE ON TABLE frozen_schema.policy TO frozen_schema_operator;

GRANT SELECT ON TABLE frozen_schema.rate_state TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.rate_state TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.rate_state TO frozen_schema_reader;
GRANT INSERT,DELETE,UPDATE ON TABLE frozen_schema.rate_state TO frozen_schema_operator;

GRANT SELECT ON TABLE frozen_schema.relay TO frozen_schema_producer;
GRANT SELECT ON TABLE frozen_schema.relay TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.relay TO frozen_schema_caller;

GRANT SELECT,INSERT,UPDATE ON TABLE frozen_schema.requeue_marker TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.requeue_marker TO frozen_schema_worker;
GRANT SELECT,DELETE ON TABLE frozen_schema.requeue_marker TO frozen_schema_operator;

GRANT SELECT ON TABLE frozen_schema.run_list TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.run_list TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.run_list TO frozen_schema_reader;
GRANT INSERT,DELETE,UPDATE ON TABLE frozen_schema.run_list TO frozen_schema_operator;

GRANT SELECT,INSERT,UPDATE ON TABLE frozen_schema.schedule TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.schedule TO frozen_schema_reader;
GRANT INSERT,DELETE,UPDATE ON TABLE frozen_schema.schedule TO frozen_schema_operator;

GRANT SELECT ON TABLE frozen_schema.shared_rule TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.shared_rule TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.shared_rule TO frozen_schema_reader;
GRANT INSERT,DELETE,UPDATE ON TABLE frozen_schema.shared_rule TO frozen_schema_operator;

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.throughput TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.throughput TO frozen_schema_reader;

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.turn TO frozen_schema_worker;
GRANT SELECT,DELETE ON TABLE frozen_schema.turn TO frozen_schema_operator;

GRANT SELECT,INSERT,UPDATE ON TABLE frozen_schema.unread_report TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.unread_report TO frozen_schema_worker;

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.wake TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.wake TO frozen_schema_worker;

GRANT SELECT ON TABLE frozen_schema.wanted_job TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.wanted_job TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.wanted_job TO frozen_schema_caller;

GRANT SELECT ON TABLE frozen_schema.worker TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.worker TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.worker TO frozen_schema_reader;
GRANT INSERT,DELETE,UPDATE ON TABLE frozen_schema.worker TO frozen_schema_operator;

