-- Written by scripts/release/freeze-release ea58203a. Never edit it.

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
  offer   claim_offer;
  kind    held_kind;
  nth     int;
  own     int;
  room    int[]    := claim.room;
  suspect boolean  := claim.suspect;
  cut     boolean[];
  -- The scopes of lanes and the keys of kinds, once for each job.
  runs    bigint[] := '{}';
  starts  bigint[] := '{}';
BEGIN
  FOREACH offer IN ARRAY offers LOOP
    IF nth IS DISTINCT FROM (offer.place + 2) / 3 THEN
      nth  := (offer.place + 2) / 3;
      own  := place_of_room(claim.room, nth);
      kind := kinds[nth];
      IF kind.names IS NULL THEN
        kind       := hold_kind(names_of(claim.kinds[nth]), true, offer.created_at, NOT holds_kind);
        kinds[nth] := kind;
        holds_kind := holds_kind OR kind.key IS NOT NULL;
      END IF;
    END IF;
    IF room[own] > 0 AND (suspect OR NOT offer.is_suspect) AND fits(offer.places, runs, offer.scope) AND fits(kind.places, runs, kind.key)
        AND (offer.is_late OR fits(offer.starts, starts, offer.scope) AND fits(kind.starts, starts, kind.key)) THEN
      taken := array_prepend(offer, taken);
      EXIT WHEN cardinality(taken) = claim.want;
      room[own] := room[own] - 1;
      suspect   := suspect AND NOT offer.is_suspect;
      runs      := runs || ARRAY[offer.scope, kind.key];
      IF NOT offer.is_late AND coalesce(offer.starts, kind.starts) IS NOT NULL THEN
        starts := starts || ARRAY[offer.scope, kind.key];
      END IF;
      cut[offer.place] := cut[offer.place] OR offer.is_cut;
    END IF;
    IF offer.is_last AND cut[offer.place] THEN
      EXIT WHEN room[own] > 0 AND fits(kind.places, runs, kind.key) AND fits(kind.starts, starts, kind.key);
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
    -- After the count: another sender with this ID is either seen here, or has taken the next number.
    IF signal_id IS NOT NULL AND (named_entry(job, signal_id_note(name, signal_id), false)).id IS NOT NULL THEN
      RETURN 'not needed';
    ELSIF stored > 0 AND (SELECT e.is_pushed AND e.value IS NULL FROM named_entry(job, signal_note(name, stored), true) e) THEN
      RETURN 'already finished';
    END IF;
    answer := CASE WHEN is_pushed OR stored = 0 THEN 'sent' ELSE answer_to_repeated_signal(job, name, value, stored) END;
    IF answer IS NULL THEN
      RETURN 'not needed';
    END IF;
    -- The trigger entry_added stores a timeout in place of a late first value. The next round then stores the value behind it.
    INSERT INTO journal AS e (job_id, run_no, event, at, note, attachment, part_of, waits, claimed_at)
      VALUES (job, run, 14, clock_timestamp(), signal_note(name, stored + 1), value, CASE WHEN is_pushed THEN name END, '[]',
              CASE answer WHEN 'too late' THEN clock_timestamp() END)
      ON CONFLICT (job_id, note, (event = 14)) WHERE event > 12 DO NOTHING RETURNING e.attachment IS NOT NULL INTO is_value;
    EXIT WHEN is_value;
  END LOOP;
  IF signal_id IS NOT NULL THEN
    INSERT INTO journal (job_id, run_no, event, at, note, attachment, part_of)
      VALUES (job, run, 13, clock_timestamp(), signal_id_note(name, signal_id), '{"sent":true}', name);
  END IF;
  RETURN CASE answer WHEN 'sent' THEN 'sent' ELSE 'not needed' END;
END
$$;

CREATE FUNCTION frozen_schema.advance_cursor(INOUT reached frozen_schema.claim_cursor, places integer, queues frozen_schema.claim_queue[], before txid_snapshot, at timestamp with time zone) RETURNS frozen_schema.claim_cursor
    LANGUAGE plpgsql
    AS $$
DECLARE
  open    CONSTANT bigint[] := ARRAY(SELECT txid_snapshot_xip(before) LIMIT 4);
  horizon CONSTANT bigint := least(open[4], txid_snapshot_xmax(before), txid_current_if_assigned());
  -- Most transactions commit within this time.
  recent  CONSTANT double precision := date_part('epoch', at) - 0.05;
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
  reached := (changes, open[:3], turns, jobs, reached.laneless, reached.old_ages, reached.old_turns, reached.unpaid);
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
  named   CONSTANT bigint[] := CASE WHEN cardinality(jobs) <= 16 THEN jobs ELSE '{NULL}' END;
  earlier CONSTANT bigint := coalesce(nullif(current_setting('venturi.announced', true), '')::bigint, 0);
  total   CONSTANT bigint := earlier + cardinality(named);
  counted CONSTANT text := set_config('venturi.announced', total::text, true);
  began   CONSTANT timestamptz := clock_timestamp();
  closes  timestamptz;
BEGIN
  -- The server merges the equal notifications of an import. A text that may be too long must fail here, and not in the relay.
  IF total > 16 OR octet_length(news) > 7000 THEN
    PERFORM pg_notify(channel, news);
    RETURN;
  END IF;
  IF has_table_privilege('outbox', 'INSERT') THEN
    -- A later time is from a clock that was set back.
    SELECT r.open_until INTO closes FROM relay r
    WHERE r.open_until BETWEEN began AND began + interval '2 s' AND NOT r.is_over ORDER BY r.open_until DESC LIMIT 1;
  END IF;
  -- The lock comes before the look at the clock. So a relay that gets the lock after `closes` knows that no row will follow.
  IF closes IS NOT NULL AND pg_try_advisory_xact_lock_shared(outbox_key('write')) THEN
    FOR place IN 1 .. cardinality(named) LOOP
      INSERT INTO outbox
      SELECT txid_current(), earlier + place, named[place], announce_ids.news
      WHERE clock_timestamp() < closes
      ON CONFLICT DO NOTHING;
      EXIT WHEN NOT FOUND;
      IF place = cardinality(named) THEN
        RETURN;
      END IF;
    END LOOP;
  END IF;
  PERFORM pg_notify(channel, concat(news, ';job=' || nullif(array_to_string(named, ','), ''),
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
  SELECT pg_notify((current_schemas(false))[2],
    format('v1;%s;3153600000000;wake=%s', CASE WHEN kind COLLATE "C" ~ '[,;]' THEN '*' ELSE kind END, job))
$$;

CREATE FUNCTION frozen_schema.announce_wanted(task frozen_schema.new_task) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
  IF (SELECT max(wanted.job_id) FROM wanted_job wanted) IS NULL THEN
    RETURN;
  END IF;
  PERFORM announce_ids(news_of_kind(task.kind, 0, NULL), NULL)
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
  last      record := named_entry(job, signal_note(name, stored), true);
  earlier   record;
  waits     record;
  counts    boolean;
BEGIN
  IF last.is_pushed OR (named_entry(job, name || ' (taken)', false)).value -> 'took' ->> 0 IS NOT NULL THEN
    RETURN NULL;
  END IF;
  SELECT bool_or(e.is_pushed OR e.value::text = value::text) AS makes_it_needless, bool_or(e.value IS NULL) AS has_timeout INTO earlier
    FROM generate_series(1, stored) n (nth), named_entry(job, signal_note(name, n.nth), true) e
    WHERE NOT is_set_aside(job, name, n.nth);
  counts := last.value IS NULL OR is_set_aside(job, name, stored)
    OR (named_entry(job, signal_note(name, stored) || ' (unreadable)', false)).id IS NOT NULL;
  IF earlier.makes_it_needless OR NOT counts AND stored >= most_kept THEN
    RETURN NULL;
  END IF;
  SELECT min(w.timeout) AS timeout, bool_or(w.is_in_first_of) AS has_first_of INTO waits FROM signal_waits(job, name) w;
  IF (earlier.has_timeout OR waits.timeout < clock_timestamp()) AND waits.has_first_of IS NOT TRUE THEN
    RETURN 'too late';
  END IF;
  RETURN CASE WHEN counts THEN 'sent' ELSE 'not needed' END;
END
$$;

CREATE FUNCTION frozen_schema.apply_declarations(kinds text[]) RETURNS void
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    AS $$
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
  kinds := ARRAY(
    SELECT DISTINCT declared[1]
    FROM (SELECT unnest(kinds) UNION SELECT unnest(s.names) FROM kind_state s WHERE s.kind = ANY (kinds)) k (kind), declared_names(k.kind) declared
    WHERE declared IS NOT NULL ORDER BY 1);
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
  WHERE own.since IS NOT NULL AND own.due IS NULL;
END
$$;

CREATE FUNCTION frozen_schema.burst_of_batches(rate frozen_schema.rate, size integer, linger double precision) RETURNS integer
    LANGUAGE sql IMMUTABLE
    AS $$
  SELECT greatest(rate.burst, least(rate.starts, starts_in_linger(rate, size, linger) + floor(0.1 * rate.starts / rate.period)))::int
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
      SELECT * FROM cancel_jobs(ids, pending, claimed, by_user, false)
    LOOP
      IF generation = 0 AND answer IN (2, 3) THEN
        latest := current_job(job);
        IF latest <> job THEN
          moved_on := moved_on || latest;
          CONTINUE;
        END IF;
      END IF;
      IF generation = 0 AND are_alone AND answer <= 2 THEN
        cancelled := cancelled || job;
      END IF;
      RETURN NEXT;
    END LOOP;
    ids := moved_on;
  END LOOP;
  UPDATE live l SET is_cancelled_alone = true
  WHERE l.id = ANY (cancelled) AND num_nonnulls(l.parent, l.cancel_requested_at) = 2;
  UPDATE finished f SET is_cancelled_alone = true
  WHERE f.id = ANY (cancelled) AND num_nonnulls(f.parent) = 1
    AND (f.cancel_requested_at IS NOT NULL OR f.status + 0 = 5);
END
$$;

CREATE FUNCTION frozen_schema.cancel_dead_job(job bigint, by_user text) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
DECLARE
  dead record;
BEGIN
  SELECT f.kind, f.run_count INTO dead
  FROM finished f
  WHERE f.id = job AND f.status + 0 = 4 AND f.cancel_requested_at IS NULL
  FOR UPDATE SKIP LOCKED;
  IF NOT FOUND THEN
    PERFORM FROM live l WHERE l.id = job
    UNION ALL
    SELECT FROM finished f WHERE f.id = job AND f.status + 0 = 4 AND f.cancel_requested_at IS NULL;
    RETURN nullif(FOUND, true);
  END IF;
  UPDATE finished f SET cancel_requested_at = clock_timestamp() WHERE f.id = job;
  INSERT INTO journal (job_id, run_no, event, at, note)
  VALUES (job, dead.run_count, 12, clock_timestamp(), 'by ' || by_user);
  PERFORM report_unread(job, dead.kind, dead.run_count, NULL);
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
  -- Each job has one parent, so a circle that was written by hand leads back to one of these.
  roots   bigint[];
  parents bigint[] := '{}';
  -- The parents of `ids`.
  elders  bigint[];
  is_due  boolean := are_descendants;
  -- How many more descendants this call takes. So many take about a second.
  room    int := 20000;
  -- A slow server takes fewer, but at least one part. After the statement's timeout, it would have cancelled none.
  part    CONSTANT int := 100;
  size    int;
  began   timestamptz;
  has_cancelled boolean := false;
  is_recorded   boolean;
BEGIN
  generation := 0;
  <<generations>>
  LOOP
    WHILE ids <> '{}' LOOP
      IF has_cancelled AND clock_timestamp() > began + interval '3 s' THEN
        parents := ARRAY(SELECT DISTINCT unnest(parents || elders));
        EXIT generations;
      END IF;
      size := CASE generation WHEN 0 THEN cardinality(ids) ELSE part END;
      FOR job, answer, held_up, parent IN SELECT * FROM cancel_rows(ids[:size], pending OR is_due, claimed OR is_due, by_user) LOOP
        is_recorded := CASE answer WHEN 2 THEN cancel_dead_job(job, by_user) ELSE false END;
        IF is_recorded IS NULL THEN
          answer := 4;
        END IF;
        IF answer = 4 AND is_due THEN
          answer := 7;
          PERFORM note_wake(job, true, by_user), CASE WHEN NOT are_descendants THEN announce_wake('*', job) END;
        END IF;
        -- A job that has ended or is deleted may have left descendants, too.
        IF answer <= 3 OR is_due THEN
          parents := parents || job;
        END IF;
        -- Running and busy jobs don't count, because the next call meets them again.
        has_cancelled := has_cancelled OR generation > 0 AND (answer = 0 OR is_recorded IS TRUE);
        RETURN NEXT;
      END LOOP;
      ids := ids[size + 1:];
    END LOOP;
    IF generation = 0 THEN
      parents := parents || open_families(parents);
    END IF;
    -- The wait for a table's lock does not count.
    began  := coalesce(began, clock_timestamp());
    roots  := coalesce(roots, parents);
    elders := parents;
    EXIT WHEN room < 0;
    ids := ARRAY(
      SELECT c.id FROM unnest(parents) p (id)
      CROSS JOIN LATERAL (
        (SELECT c.id FROM live c, generate_series(1, (SELECT 1)) in_order
         WHERE c.parent BETWEEN p.id AND p.id ORDER BY c.parent, c.id LIMIT (SELECT NULL::int))
        UNION ALL
        (SELECT c.id FROM finished c, generate_series(1, (SELECT 1)) in_order
         WHERE c.parent + 0 BETWEEN p.id AND p.id AND c.parent + 0 IS NOT NULL
           AND c.status + 0 = 4 AND c.cancel_requested_at IS NULL
         ORDER BY c.parent + 0, c.id LIMIT (SELECT NULL::int))) c
      WHERE c.id NOT IN (SELECT unnest(roots)) LIMIT room + 1);
    room := room - cardinality(ids);
    IF room >= 0 THEN
      -- A child that has ended may have left children.
      parents := ARRAY(
        SELECT c.id FROM unnest(parents) p (id)
        CROSS JOIN LATERAL (
          SELECT c.id FROM finished c, generate_series(1, (SELECT 1)) in_order
          WHERE c.parent BETWEEN p.id AND p.id AND c.run_count > 0 ORDER BY c.parent, c.id LIMIT (SELECT NULL::int)) c
        WHERE c.id NOT IN (SELECT unnest(roots || ids)));
    END IF;
    EXIT WHEN ids = '{}' AND parents = '{}';
    generation := generation + 1;
    is_due     := true;
  END LOOP;
  FOR job, answer, held_up, parent IN
    SELECT p.id, 8, NULL, NULL FROM unnest(parents) p (id)
    WHERE EXISTS (SELECT FROM journal e WHERE e.job_id = p.id AND e.event = 15 OFFSET 0)
  LOOP
    PERFORM note_wake(job, true, by_user), CASE WHEN NOT are_descendants THEN announce_wake('*', job) END;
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
  WITH asked AS MATERIALIZED (SELECT DISTINCT i.id FROM unnest(ids) i (id) ORDER BY i.id),
  gone AS (
    DELETE FROM live j WHERE j.id = ANY (ARRAY(
      SELECT l.id FROM asked a
      CROSS JOIN LATERAL (SELECT l.id FROM live l WHERE l.id = a.id AND pending AND l.state + 0 < 2 FOR UPDATE SKIP LOCKED) l))
    RETURNING j.*),
  stored AS (
    INSERT INTO finished (id, created_at, visible_at, finished_at, run_count, failure_count, priority, status, outcome, claimed_by, carry,
                          note, kind, dedup_key, payload, trace, lane, parent, unique_key, origins)
    SELECT id, coalesce(created_at, now()), coalesce(visible_at, now()), statement_timestamp(), greatest(run_count, 0),
      greatest(least(failure_count, run_count), 0), greatest(least(priority, 2), 0), 5, 5, claimed_by, carry,
      'by ' || by_user, kind, dedup_key, payload, trace, lane, parent, unique_key, origins
    FROM gone
    ON CONFLICT DO NOTHING
    RETURNING id),
  running AS MATERIALIZED (
    SELECT l.id FROM asked a
    CROSS JOIN LATERAL (SELECT l.id FROM live l WHERE l.id = a.id AND claimed AND l.state + 0 = 2 FOR NO KEY UPDATE SKIP LOCKED) l),
  noted AS (
    UPDATE live j SET cancel_requested_at = CASE j.state WHEN 2 THEN clock_timestamp() END
    WHERE j.id = ANY (ARRAY(SELECT r.id FROM running r)) AND j.cancel_requested_at IS NULL
    RETURNING j.id, j.run_count),
  entered AS (
    INSERT INTO journal (job_id, run_no, event, note)
    SELECT g.id, greatest(g.run_count, 0), 5, NULL FROM gone g WHERE g.id NOT IN (SELECT s.id FROM stored s)
    UNION ALL
    SELECT n.id, n.run_count, 12, 'by ' || by_user FROM noted n)
  SELECT g.id, 0,
    CASE WHEN g.lane > '' AND (names_of(g.kind))[2] IS NOT NULL THEN '*'
         WHEN g.lane > '' AND (g.state = -1 OR g.run_count > 0 OR g.keeps_place) THEN g.kind
    END COLLATE "default", g.parent
  FROM gone g
  UNION ALL
  SELECT r.id, 1, NULL, NULL FROM running r
  UNION ALL
  SELECT a.id, coalesce(
    (SELECT CASE WHEN CASE l.state WHEN 2 THEN claimed ELSE pending END THEN 4 ELSE 5 END
     FROM live l WHERE l.id = a.id),
    (SELECT 2 FROM finished f WHERE f.id = a.id), 3), NULL, NULL
  FROM (SELECT a.id FROM asked a EXCEPT SELECT g.id FROM gone g EXCEPT SELECT r.id FROM running r) a;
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

CREATE FUNCTION frozen_schema.changed_lanes(kinds text[], reached frozen_schema.claim_cursor) RETURNS text[]
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  RETURN (
    SELECT coalesce(array_agg(c.lane), '{}') FROM (
      SELECT c.* FROM generate_series(1, 3 * cardinality(kinds)) q (place),
        changes_behind(kinds[(q.place + 2) / 3], ((q.place - 1) % 3)::smallint, reached.changes[q.place], reached.open) c
      LIMIT 500) c
    HAVING count(*) < 500 AND bool_or(c.sweeps) IS NOT TRUE);
END
$$;

CREATE FUNCTION frozen_schema.changes_behind(of_kind text, of_priority smallint, first bigint, open bigint[]) RETURNS TABLE(xid bigint, lane text, sweeps boolean)
    LANGUAGE sql STABLE
    AS $$
  SELECT c.* FROM (SELECT unnest(open || NULL::bigint)) o (xid)
  CROSS JOIN LATERAL (
    SELECT c.xid, c.lane, c.sweeps FROM lane_change c
    WHERE c.kind = of_kind AND c.priority = of_priority
      AND c.xid BETWEEN coalesce(o.xid, first, 0) AND coalesce(o.xid, 9223372036854775807)
    ORDER BY c.xid OFFSET 0) c
  WHERE o.xid IS NULL OR o.xid < first
$$;

CREATE FUNCTION frozen_schema.changes_that_matter(held frozen_schema.held_lane[]) RETURNS frozen_schema.held_lane[]
    LANGUAGE plpgsql
    AS $$
BEGIN
  RETURN ARRAY(
    SELECT h FROM unnest(held) h
    WHERE h.names IS NOT NULL OR h.lane ^@ '/'
      OR h.since IS NOT NULL AND (
        SELECT t.due IS NOT NULL AND greatest(t.since, t.next_by) < h.since AND t.misses = 0
        FROM turn_of(h.kind, h.lane, h.priority) t) IS NOT TRUE
      -- If any priority of a lane is in the round, the others don't wait for room.
      OR h.priority = 0 AND (
        SELECT t.due IS NULL FROM unnest('{1,0,2}'::smallint[]) p (priority), turn_of(h.kind, h.lane, p.priority) t
        WHERE t.since IS NOT NULL LIMIT 1));
END
$$;

CREATE FUNCTION frozen_schema.check_lane(job frozen_schema.named_job, beside bigint[], first_change bigint, at timestamp with time zone, OUT left_as integer, OUT rate frozen_schema.rate, OUT running_since timestamp with time zone, OUT rules_hash bigint, OUT rows_read integer) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  names     CONSTANT text[] := ARRAY[job.kind];
  rule      record;
  own       record;
  claims    timestamptz[] := '{}';
  has_room  boolean;
  is_quiet  boolean := true;
  is_queued boolean := false;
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

  has_room := (rule.cools_until > at) IS NOT TRUE;
  IF has_room AND rule.most IS NOT NULL THEN
    SELECT runs.claims INTO claims FROM runs_in_lane(names, job.lane, running_since) runs;
    has_room  := cardinality(claims) + cardinality(beside) < rule.most;
    rows_read := rows_read + cardinality(claims);
  END IF;
  IF has_room AND rate.starts IS NOT NULL THEN
    has_room := cardinality(beside) < (room_in_rate(names, job.lane, rate, job.created_at, at)).room;
  END IF;

  left_as := CASE
    WHEN NOT has_room AND is_queued THEN 3
    WHEN NOT has_room OR NOT is_quiet THEN 2
    WHEN rule.ordered AND is_next_in_order(job, rule.stops, first_change, running_since, at) THEN NULL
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
    RAISE EXCEPTION 'venturi: the payload has % bytes, at most 1000000 are stored', octet_length(payload::text)
      USING ERRCODE = '22023', HINT = 'Store the data elsewhere and enqueue its name.';
  END IF;
  -- Not in store_keyed, because stored schedules may have such lanes.
  IF lane COLLATE "C" ~ '^(/([^/]*/)?)?$' THEN
    RAISE EXCEPTION 'venturi: the lane % has no name; NULL means none', quote_literal(lane) USING ERRCODE = '22023';
  END IF;
END
$_$;

CREATE FUNCTION frozen_schema.check_signal(name text, value json, signal_id text) RETURNS void
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  problem CONSTANT text := CASE
    WHEN name IS NULL OR name = '' THEN 'the name of the signal is empty'
    WHEN octet_length(name) > 200 THEN format('the name of the signal has %s bytes, at most 200 are stored', octet_length(name))
    WHEN name COLLATE "C" ~ E'[\\u0001-\\u001f\\u007f-\\u009f]' THEN 'the name of the signal has a control character'
    WHEN signal_id = '' THEN 'the ID of the signal is empty; a signal without one has the ID NULL'
    WHEN octet_length(signal_id) > 200 THEN format('the ID of the signal has %s bytes, at most 200 are stored', octet_length(signal_id))
    WHEN signal_id COLLATE "C" ~ E'[\\u0001-\\u001f\\u007f-\\u009f]' THEN 'the ID of the signal has a control character'
    WHEN value IS NULL THEN 'the value is NULL; a signal without data has the value ''null'''
    WHEN octet_length(value::text) > 1000000 THEN format('the value has %s bytes, at most 1000000 are stored', octet_length(value::text)) END;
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
      format('the priority is %s, not 0 (high), 1 (normal) or 2 (low)', coalesce(task.priority::text, '<NULL>'))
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
      format('the decision about a duplicate is %L, not keep, replace, independent or coalesce', decision)
    WHEN decision = 'coalesce' AND task.dedup_key IS NOT NULL THEN
      'a job that coalesces has its payload as its key; leave out dedup_key'
    WHEN decision IS NULL AND expected IS NOT NULL OR decision = 'with' AND coalesce(expected, '*') = '*' THEN
      'the decision and what it is about do not fit together'
    ELSE coalesce(
      problem_of_text('kind', task.kind, 100),
      problem_of_text('dedup key', task.dedup_key, 200),
      problem_of_text('once key', task.once_key, 200),
      problem_of_text('trace context', task.trace, 512),
      problem_of_text('lane', task.lane, 200))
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
  most    CONSTANT int := 20;
  kinds   CONSTANT text[] := unserved_with_changes(most);
  before  CONSTANT txid_snapshot := txid_current_snapshot();
  survey  record;
  queues  claim_queue[];
  changed record;
BEGIN
  IF kinds = '{}' THEN
    RETURN false;
  END IF;
  survey  := survey_queues((kinds, array_fill(0, ARRAY[cardinality(kinds)]), 0, 0, 0, '{}', false), NULL, clock_timestamp());
  -- Each worker takes the changes of shared lanes.
  queues  := ARRAY(SELECT q FROM unnest(survey.queues) q WHERE q.kind > '');
  changed := take_all_changes(queues, survey.room, '{}');
  IF changed.lanes <> '{}' THEN
    PERFORM wake_workers(w.kind)
    FROM store_turns(visit_lanes(changed.lanes, kinds, NULL, clock_timestamp()), '{}', '{}', '{}', NULL, false, clock_timestamp()) s,
      LATERAL (SELECT DISTINCT unnest(s.wakes)) w (kind)
    WHERE w.kind <> ALL (kinds);
  END IF;
  RETURN changed.has_taken AND (cardinality(kinds) = most OR has_changes(queues, before));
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
  SELECT (e.attachment ->> 0)::bigint, (e.attachment ->> 1)::bigint, (e.attachment ->> 2)::bigint
  FROM journal e, generate_series(1, (SELECT 1)) in_order
  WHERE e.job_id = job AND e.event > 12 AND e.event + 0 = 15
  ORDER BY e.note LIMIT (SELECT NULL::int)
$$;

CREATE FUNCTION frozen_schema.choose_by_turns(claim frozen_schema.claim_request, favour frozen_schema.claim_favour, vacated frozen_schema.held_lane[], INOUT reached frozen_schema.claim_cursor, OUT tids tid[], OUT at timestamp with time zone, OUT more boolean, OUT busy boolean, OUT free_in double precision, OUT limited boolean, OUT served boolean, OUT wakes text[], OUT took double precision, OUT backlog frozen_schema.lane_backlog) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
  before  CONSTANT txid_snapshot := txid_current_snapshot();
  settles CONSTANT boolean := txid_current_if_assigned() IS NOT NULL;
  began   timestamptz;
  survey  record;
  changed record;
  round   record;
  opened  record;
  result  record;
  queue   claim_queue;
  visits  lane_visit[];
BEGIN
  IF claim.suspect THEN
    reached := recall_passed_lanes(reached, claim);
  END IF;
  began  := clock_timestamp();
  survey := survey_queues(claim, reached, began);
  took   := date_part('epoch', clock_timestamp() - began);
  IF reached.changes IS NOT NULL OR took > 0.0002 + 0.00005 * cardinality(claim.kinds) THEN
    reached := advance_cursor(reached, cardinality(survey.room), survey.queues, before, began);
  ELSE
    took := NULL;
  END IF;
  changed := take_all_changes(survey.queues, survey.room, vacated);
  limited := survey.limited;
  wakes   := CASE WHEN settles AND survey.has_kin THEN '{*}' ELSE changed.wakes END;
  served  := survey.in_lanes;
  busy    := false;
  more    := false;
  -- Even after a full claim, because the next ones may not go through lanes.
  IF survey.opens_at IS NOT NULL THEN
    free_in := date_part('epoch', survey.opens_at) - date_part('epoch', began);
  END IF;

  IF survey.queues = '{}' AND changed.lanes = '{}' THEN
    tids := '{}';
    at   := began;
    RETURN;
  END IF;

  queue := CASE WHEN changed.lanes = '{}' THEN only_queue(survey.queues) END;
  IF queue.first_job IS NULL AND survey.room[queue.place] > 0 THEN
    at      := clock_timestamp();
    backlog := (queue.place, limited, date_part('epoch', began), date_part('epoch', queue.first_turn), NULL);
    round   := serve_round(claim, backlog, '{}', least(survey.room[queue.place], 100), at);
    tids    := round.tids;
    backlog := CASE WHEN cardinality(tids) = claim.want AND cardinality(survey.queues) = 1 AND queue.first_change IS NULL
                      AND survey.has_kin IS NOT TRUE THEN round.backlog END;
    -- Only a worker that has got this time lets its next claims begin at the cursor.
    took    := coalesce(took, CASE WHEN backlog.place > 0 THEN 0 END);
  ELSIF survey.room[queue.place] = claim.want THEN
    tids := serve_laneless(claim, queue);
    at   := clock_timestamp();
  END IF;
  IF tids IS NOT NULL THEN
    more := cardinality(tids) < claim.want;
    RETURN;
  END IF;

  IF cardinality(survey.queues) > 1 THEN
    reached := find_old_lanes(reached, survey.queues, claim.want, began);
  END IF;
  IF claim.floor > 0 THEN
    changed.lanes := changed.lanes || take_lanes_with_kept_places(claim, survey.queues, began);
  END IF;
  opened  := open_queues(claim, favour, survey.queues, reached, began, survey.room, changed.lanes);
  visits  := CASE WHEN opened.lanes <> '{}' THEN visit_lanes(opened.lanes, claim.kinds, reached, clock_timestamp()) END || opened.visits;
  result  := serve_lanes(claim, favour, visits, opened.quotas, opened.crowded, opened.holds_kind, opened.kinds, reached);

  reached := result.reached;
  tids    := result.tids;
  at      := result.at;
  wakes   := wakes || result.wakes;
  served  := served OR result.moved;
  IF cardinality(tids) < claim.want THEN
    IF cardinality(survey.queues) > 1 THEN
      -- Slots that stay free don't pay for find_old_lanes, except for the first one.
      reached.unpaid := reached.unpaid + 10 * greatest(least(claim.want, 50) - greatest(cardinality(tids), 1), 0);
    END IF;
    more := result.moved OR tids <> '{}' OR changed.has_taken;
    IF more THEN
      claim.skip := claim.skip || result.ids;
      survey     := survey_queues(claim, reached, at);
    END IF;
    SELECT a.has_rest AND more, a.has_rest AND NOT more,
      date_part('epoch', least(a.free_at, survey.opens_at)) - date_part('epoch', clock_timestamp())
    INTO more, busy, free_in
    FROM look_ahead(claim, survey.queues, survey.room, result.kinds, result.taken, at) a;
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

    IF left_as IS NULL AND job.is_limited THEN
      kind    := coalesce(held[nth], room_for_named(job, job.kind = ANY (unblocked)));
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
#variable_conflict use_variable
DECLARE
  backlog CONSTANT lane_backlog := nullif(split_part(start, '/', 3), '')::lane_backlog;
  vacated CONSTANT held_lane[] :=
    CASE WHEN vacated_lanes IS NULL THEN '{}' ELSE take_vacated_beside(backlog, vacated_kinds, vacated_lanes) END;
  known   claim_cursor;
  choice  record;
  seen    claim_row;
  tids    tid[];
  at      timestamptz := clock_timestamp();
BEGIN
  IF bounded AND may_go_on(claim, backlog, survey_lasts, at) THEN
    choice := serve_round(claim, backlog, vacated, claim.want, at);
    tids   := choice.tids;
  END IF;
  IF tids IS NOT NULL THEN
    seen.more    := cardinality(tids) < claim.want;
    seen.busy    := false;
    seen.limited := backlog.limited;
    seen.served  := true;
    seen.reached := split_part(start, '/', 1) || '//' || choice.backlog::text;
  ELSE
    known := split_part(start, '/', 1)::claim_cursor;
    IF NOT bounded THEN
      known := (NULL, NULL, NULL, NULL, known.laneless, known.old_ages, known.old_turns, known.unpaid);
    END IF;
    choice       := choose_by_turns(claim, favour, vacated, known);
    tids         := choice.tids;
    at           := choice.at;
    seen.more    := choice.more;
    seen.busy    := choice.busy;
    seen.free_in := choice.free_in;
    seen.limited := choice.limited;
    seen.served  := choice.served;
    seen.wakes   := choice.wakes;
    seen.took    := choice.took;
    seen.reached := choice.reached::text || coalesce('//' || choice.backlog::text, '');
  END IF;
  seen.run_count := cardinality(tids);
  RETURN NEXT seen;
  IF tids <> '{}' THEN
    RETURN QUERY
    UPDATE live j SET state = 2, claimed_by = worker, claimed_at = at, lane = coalesce(j.lane, ''),
      claim_expires_at = at + make_interval(secs => leases[array_position(claim.kinds, j.kind)]),
      run_count = least(j.run_count, 2147483646) + 1
    WHERE j.ctid = ANY (tids)
    RETURNING j.id, j.run_count, j.kind, j.priority, j.created_at, j.visible_at, j.claimed_at, (j.start_by < j.claimed_at) IS TRUE, j.start_by,
      j.failure_count, j.carry, j.trace, j.lane, j.parent, j.losses > 1, coalesce(j.payload, (SELECT p.body FROM payload p WHERE p.job_id = j.id)),
      NULL::boolean, NULL::boolean, NULL::double precision, NULL::boolean, NULL::boolean, NULL::text[], NULL::double precision, NULL::text;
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
    taken        := take_news(false);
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
      run_count = least(run.run_count, 2147483646) + 1,
      -- An empty lane lets `in_all` count it.
      lane = coalesce(run.lane, CASE WHEN run.id = ANY (choice.counted) THEN '' END)
    WHERE run.ctid = ANY (choice.tids)
    RETURNING run.id, run.run_count, run.kind, run.priority, run.created_at, run.visible_at,
      run.claimed_at, (run.start_by < run.claimed_at) IS TRUE,
      CASE WHEN run.failure_count > 0 THEN run.batch_limit END,
      run.failure_count, run.carry, run.trace, run.lane, run.parent, false,
      coalesce(run.payload, (SELECT large.body FROM payload large WHERE large.job_id = run.id)),
      NULL::int, NULL::boolean, NULL::text;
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
      AND (job.run_count > 0 OR job.visible_at <= due_time(task, clock_timestamp(), NULL, false))
      AND (job.unique_key IS NULL OR task.until_ended IS NOT TRUE)
      -- With a carry, it would skip a part of the work.
      AND coalesce(job.carry::text, 'null') = 'null'
      AND takes_tasks(job.id, job.run_count)
      -- A repair may have changed the payload.
      AND is_same_json(task.payload,
        coalesce(job.payload, (SELECT large.body FROM payload large WHERE large.job_id = job.id)))
    -- The newest, so that the older ones are free for the workers.
    ORDER BY job.created_at DESC
    LIMIT 1
    FOR UPDATE OF job SKIP LOCKED;
  END IF;
  -- A run may have come and stored a step between the snapshot and the lock.
  IF pending.id IS NULL OR NOT takes_tasks(pending.id, NULL) THEN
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
    FOR UPDATE;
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
      RETURNING job.*, 3 AS status, 3 AS outcome, 0 AS failed,
        NULL::json AS new_carry, last_note AS note, attachments[width_bucket(job.id, ids)] AS attachment),
    stored AS (
      -- Stores the jobs that `gone` has taken out of live. Beside their columns it has these:
      --   status, outcome      as in finished
      --   failed int           1 if this end is a failure
      --   new_carry json       NULL: the carry stays
      --   note, attachment     of the last run
      -- kind, dedup_key, payload, trace, lane, parent, unique_key, origins, follows are the columns that a job takes along as they are, from live to finished and back.
      -- Rows that were written by hand may have more failures than runs, or values that no CHECK lets in. Such a job fails no other,
      -- because of least(), greatest() and coalesce().
      -- It takes statement_timestamp(), because in a long transaction of the caller now() would be its beginning.
      INSERT INTO finished (id, created_at, visible_at, finished_at, run_count, failure_count,
        priority, status, outcome, claimed_by, claimed_at, carry, note, attachment, is_cancelled_alone, kind, dedup_key, payload, trace, lane, parent, unique_key, origins, follows)
      SELECT id, coalesce(created_at, now()), coalesce(visible_at, now()), statement_timestamp(), greatest(run_count, failed),
        greatest(least(failure_count, run_count - failed), 0) + failed,
        greatest(least(priority, 2), 0), status, outcome, claimed_by, claimed_at, coalesce(new_carry, carry), note, attachment,
        is_cancelled_alone, kind, dedup_key, payload, trace, lane, parent, unique_key, origins, follows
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
    PERFORM remember_signal_ids(job, NULL, true);
    PERFORM report_unread(job, f.kind, f.run_count, NULL)
    FROM finished f
    WHERE f.id = job AND f.status + 0 = 4 AND f.cancel_requested_at IS NULL;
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
    -- Only the index journal_step has this order. It leaves out the runs, of which a job without signals may have very many.
    SELECT j.id FROM unnest(jobs) j (id) WHERE (
      SELECT true FROM journal e, generate_series(1, (SELECT 1)) in_order
      WHERE e.job_id = j.id AND e.event > 12 AND e.event + 0 = 14 ORDER BY e.note LIMIT 1)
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
  FOR joined IN SELECT DISTINCT s.names FROM kind_state s WHERE s.kind = ANY (kinds) AND s.is_parting ORDER BY 1 LOOP
    BEGIN
      PERFORM part_names(joined, kinds);
    EXCEPTION WHEN lock_not_available THEN
      NULL;
    END;
    EXIT WHEN clock_timestamp() > deadline;
  END LOOP;
  RETURN FOUND AND EXISTS (
    SELECT FROM (SELECT s.names FROM kind_state s WHERE s.kind = ANY (kinds) AND s.is_parting OFFSET 0) s
    WHERE NOT has_other_version(s.names, kept_names(s.names)));
END
$$;

CREATE FUNCTION frozen_schema.cooldown_lifted() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    AS $$
BEGIN
  IF OLD.cools_until <= greatest(NEW.cools_until, clock_timestamp()) OR current_setting('venturi.declaring', true) = 'inherited' THEN
    RETURN NULL;
  ELSIF OLD.kind = '' THEN
    PERFORM note_room(OLD.kind, OLD.lane), wake_workers('*');
  ELSE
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
    SELECT max(s.cools_until) FROM unnest(CASE WHEN lane ^@ '/' THEN '{""}' ELSE names END) n (kind)
    CROSS JOIN LATERAL (SELECT s.cools_until FROM lane s WHERE s.kind = n.kind AND s.lane = lane OFFSET 0) s
    WHERE s.cools_until > at);
END
$$;

CREATE FUNCTION frozen_schema.cooling_lanes(kinds text[], at timestamp with time zone) RETURNS TABLE(kind text)
    LANGUAGE sql STABLE
    AS $$
  SELECT s.kind FROM lane s WHERE s.kind = ANY (kinds) AND s.cools_until > at ORDER BY s.kind, s.cools_until LIMIT 1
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
    SELECT j.kind, array_agg(j.id) AS ids, min(j.created_at) AS since FROM live j WHERE j.id = ANY (ids) GROUP BY j.kind ORDER BY j.kind
  LOOP
    kind    := held[array_position(kinds, jobs.kind)];
    ignored := list_runs(jobs.kind, jobs.ids);
    IF kind.starts IS NOT NULL THEN
      ignored := count_starts(kind.names, '', kind.rate, cardinality(jobs.ids), jobs.since, at);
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
    nth := coalesce((stored + missing) / 2, 2 * stored + 1);
    IF (named_entry(job, signal_note(name, nth), true)).id IS NULL THEN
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
  SELECT s.tid, s.debt, s.memory, s.times, s.starts INTO stored, state.debt, state.memory, state.times, state.starts
  FROM stored_starts(name, lane) s;
  IF names[2] IS NULL THEN
    state.debt := debt_of(state, pace, since, at) + jobs;
  ELSE
    state.debt := debt_of(starts_of(names, lane), pace, since, at) + jobs;
  END IF;
  state.memory := greatest(state.memory, rate.period, rate.windows[array_length(rate.windows, 1)][2]);
  SELECT array_agg(c.last ORDER BY c.last DESC), array_agg(c.jobs ORDER BY c.last DESC) INTO state.times, state.starts
  FROM (
    SELECT max(u.last) AS last, least(sum(u.jobs), 2147483647)::int AS jobs
    FROM unnest(at || state.times, jobs || state.starts) u (last, jobs)
    WHERE u.last >= at - make_interval(secs => state.memory)
    GROUP BY floor(date_part('epoch', u.last) * 50 / least(
      CASE WHEN u.last > at - period THEN rate.period ELSE state.memory END,
      CASE WHEN rate.windows <> '{}' THEN (
        SELECT min(w.period) FROM unnest(rate.windows[:][2:2]) w (period) WHERE u.last > at - make_interval(secs => w.period)) END))) c;

  -- Whole minutes, and a new key only for each eighth update, so that most updates touch no index. A read meets eight row versions at most.
  expires := date_bin('1 min', at + make_interval(secs => state.memory + 60), 'epoch');
  UPDATE rate_state s SET version = s.version + (s.updates % 8 = 7)::int, updates = s.updates + 1, expires_at = expires,
    debt = state.debt, memory = state.memory, times = state.times, starts = state.starts
  WHERE s.ctid = stored;
  IF NOT FOUND THEN
    -- The first version comes from the clock, so that it follows those of a row that retention has deleted.
    INSERT INTO rate_state (version, expires_at, debt, memory, kind, lane, times, starts)
    VALUES (date_part('epoch', clock_timestamp()) * 1000000, expires, state.debt, state.memory, name, lane, state.times, state.starts)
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
  -- Only a chain that the upgrade from schema 42 has not linked takes further rounds.
  LOOP
    first := first_job(later);
    job := coalesce(
      (SELECT link.job_id FROM chain_link link, generate_series(1, (SELECT 1)) in_order
       WHERE link.first_id BETWEEN first AND first
       ORDER BY link.first_id DESC, link.job_id DESC LIMIT 1),
      later);
    later := noted_successor(job);
    EXIT WHEN (later > job) IS NOT TRUE;
  END LOOP;
  RETURN job;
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
  SELECT j.created_at, j.visible_at, j.run_count INTO pending FROM live j WHERE j.id = job;
  IF pending.run_count = 0 THEN
    first := pending.created_at;
  ELSIF pending.run_count > 0 THEN
    SELECT e.at INTO first FROM journal e
    WHERE e.job_id = job AND e.event = 10
      AND e.id > coalesce((SELECT r.id FROM journal r WHERE r.job_id = job AND r.claimed_by IS NOT NULL ORDER BY r.run_no DESC LIMIT 1), 0)
    ORDER BY e.id LIMIT 1;
  END IF;
  RETURN greatest(
    least(at + make_interval(secs => least(quiet, century)), coalesce(first, at) + make_interval(secs => least(at_most, century))),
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
    coalesce(least(state.debt, rate.burst) - date_part('epoch', at - state.times[1]) * rate.starts / rate.period, 0),
    least(0, rate.burst - 1 - date_part('epoch', at - least(at, greatest(since, at - interval '0.1 s'))) * rate.starts / rate.period))
$$;

CREATE FUNCTION frozen_schema.declared_names(kind text) RETURNS text[]
    LANGUAGE plpgsql
    AS $$
#variable_conflict use_variable
BEGIN
  RETURN (
    WITH RECURSIVE reached (name, nth) AS (
      SELECT kind COLLATE "C", 0::bigint
      UNION
      SELECT n.name, n.nth FROM reached r
      CROSS JOIN LATERAL (
        SELECT DISTINCT d.names FROM declaration d
        WHERE d.kind = r.name AND EXISTS (SELECT FROM worker w WHERE w.name = d.worker OFFSET 0)) d
      CROSS JOIN unnest(d.names) WITH ORDINALITY n (name, nth))
    SELECT array_agg(n.name ORDER BY n.nth, n.name)
    FROM (SELECT r.name, max(r.nth) AS nth FROM reached r WHERE r.nth > 0 GROUP BY r.name) n);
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
    CONSTRAINT live_valid CHECK ((((priority >= 0) AND (priority <= 2)) AND ((state >= '-1'::integer) AND (state <= 2)) AND ((octet_length(kind) >= 1) AND (octet_length(kind) <= 100)) AND ((failure_count >= 0) AND (failure_count <= run_count)) AND ((state >= 0) OR (COALESCE(lane, ''::text) > ''::text)) AND
CASE
    WHEN (state = 2) THEN ((run_count > 0) AND (claimed_by IS NOT NULL) AND (claim_expires_at IS NOT NULL))
    ELSE ((COALESCE(claim_expires_at, cancel_requested_at) IS NULL) AND (claimed_by IS NULL))
END))
)
WITH (fillfactor='70', autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='5000', autovacuum_vacuum_insert_scale_factor='0', autovacuum_vacuum_insert_threshold='100000', autovacuum_analyze_scale_factor='0', autovacuum_analyze_threshold='50000', autovacuum_vacuum_cost_delay='0', vacuum_index_cleanup='on', vacuum_truncate=off, toast.autovacuum_vacuum_scale_factor='0', toast.autovacuum_vacuum_threshold='5000', toast.vacuum_truncate=off);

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
  FOR joined IN SELECT DISTINCT names_of(n.kind) FROM unnest(kinds) k (kind), unnest(declared_names(k.kind)) n (kind) ORDER BY 1 LOOP
    CONTINUE WHEN cardinality(joined) = 1;
    parts := kept_names(joined) <> joined;
    CONTINUE WHEN NOT EXISTS (SELECT FROM kind_state s WHERE s.kind = ANY (joined) AND s.is_parting <> parts);
    PERFORM lock_names(joined);
    UPDATE kind_state s SET is_parting = parts WHERE s.kind = ANY (joined);
  END LOOP;
  PERFORM join_names(w.names) FROM unnest(kinds) k (kind), wanted_names(k.kind) w (names) WHERE cardinality(w.names) > 1;
  UPDATE kind_state s SET declared_by = d.name
  FROM unnest(kinds) k (kind), unnest(declared_names(k.kind)) n (kind),
    LATERAL (SELECT min(d.names[1]) FROM declaration d WHERE d.kind = n.kind AND d.names[1] <> d.kind) d (name)
  WHERE s.kind = ANY (ARRAY[n.kind]) AND coalesce(s.declared_by, '') <> d.name;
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
  children CONSTANT bigint := (SELECT sum(r.children) FROM child_ranges(job) r);
  rest     CONSTANT numeric := CASE WHEN total > 0 THEN greatest(total - done, 0) ELSE children END;
BEGIN
  IF coalesce(children, 0) = 0 THEN
    RETURN done;
  END IF;
  RETURN least(coalesce(done, 0) + div(rest * (children - incomplete_children(job, children)), children), 9223372036854775807);
END
$$;

CREATE FUNCTION frozen_schema.drop_run_list(of_kind text) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
  -- An assignment costs much less than PERFORM.
  ignored CONSTANT text := pg_advisory_xact_lock_shared(~lane_key(of_kind, ''));
  listed  CONSTANT tid := (SELECT l.tid FROM run_list_of(of_kind) l WHERE l.job_ids IS NOT NULL);
BEGIN
  IF listed IS NOT NULL THEN
    UPDATE run_list l SET job_ids = NULL, job_tids = NULL WHERE l.ctid = listed;
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.due_lanes(of_kind text, most integer) RETURNS TABLE(lane text, since timestamp with time zone)
    LANGUAGE sql STABLE
    AS $$
  SELECT d.lane COLLATE "default", min(d.since) FROM (
    SELECT '' COLLATE "C", j.visible_at FROM unnest('{0,1,2}'::smallint[]) p (priority) CROSS JOIN LATERAL (
      SELECT j.visible_at FROM live j WHERE j.state = 0 AND j.kind = of_kind AND j.priority = p.priority
      ORDER BY j.created_at LIMIT most) j
    UNION ALL
    SELECT l.lane COLLATE "C", j.visible_at
    FROM (SELECT l.lane FROM lanes_with_ready_jobs(of_kind) l LIMIT most) l, unnest('{0,1,2}'::smallint[]) p (priority)
    CROSS JOIN LATERAL (
      SELECT j.visible_at FROM live j WHERE j.state = -1 AND j.kind = of_kind AND j.priority = p.priority AND j.lane = l.lane
      ORDER BY j.created_at LIMIT 1) j
    UNION ALL
    (SELECT coalesce(j.lane, ''), j.visible_at FROM live j
     WHERE j.state = 1 AND j.kind = of_kind AND j.visible_at <= now() ORDER BY j.visible_at LIMIT most)) d (lane, since)
  GROUP BY d.lane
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
    RAISE EXCEPTION 'venturi: on_duplicate is %, not keep, replace, independent or coalesce', coalesce(quote_literal(on_duplicate), 'NULL')
      USING ERRCODE = '22023';
  END IF;
  IF num_nonnulls(debounce, debounce_at_most) > 0 OR until_ended THEN
    IF until_ended AND once_key IS NULL THEN
      RAISE EXCEPTION 'venturi: until_ended needs a once_key' USING ERRCODE = '22023';
    ELSIF num_nonnulls(debounce, debounce_at_most) = 1 THEN
      RAISE EXCEPTION 'venturi: debounce needs debounce_at_most, and the other way round' USING ERRCODE = '22023';
    ELSIF debounce IS NOT NULL AND dedup_key IS NULL THEN
      RAISE EXCEPTION 'venturi: debounce needs a dedup_key, which says what belongs together' USING ERRCODE = '22023';
    ELSIF debounce IS NOT NULL AND (delay <> 0 OR due_at IS NOT NULL) THEN
      RAISE EXCEPTION 'venturi: debounce sets the due time, so leave out delay and due_at' USING ERRCODE = '22023';
    ELSIF debounce NOT BETWEEN 0 AND debounce_at_most OR debounce_at_most = 'NaN' THEN
      RAISE EXCEPTION 'venturi: debounce is % seconds, but it has to lie between 0 and debounce_at_most, which is %', debounce, debounce_at_most
        USING ERRCODE = '22023';
    END IF;
    delay    := coalesce(debounce, delay);
    once_for := coalesce(once_for, CASE WHEN until_ended THEN 0 END);
  END IF;
  IF to_regproc('enqueue_from_coordinator') IS NOT NULL THEN
    -- citus/passing_on.sql makes it, because on Citus the tables are on another server.
    RETURN enqueue_from_coordinator(kind, payload, priority, delay, dedup_key, on_duplicate, due_at, notify, start_within, once_key,
                                    once_for, lane, debounce_at_most, until_ended);
  END IF;
  RETURN (SELECT e.id FROM store_keyed(kind, payload, priority, delay, due_at, dedup_key, on_duplicate, '*', NULL,
                                       NULL, true, coalesce(notify, true), current_trace(), start_within, once_key,
                                       once_for, NULL, lane, debounce_at_most, until_ended) e);
END
$$;

CREATE FUNCTION frozen_schema.enqueue_keyed(kind text, payload json, priority integer, delay double precision, due_at timestamp with time zone, dedup_key text, decision text, expected text, carry json, skip bigint[], wait boolean, notify boolean, trace text DEFAULT frozen_schema.current_trace(), start_within double precision DEFAULT NULL::double precision, once_key text DEFAULT NULL::text, once_for double precision DEFAULT NULL::double precision, created_at timestamp with time zone DEFAULT NULL::timestamp with time zone, lane text DEFAULT NULL::text, debounce_at_most double precision DEFAULT NULL::double precision, until_ended boolean DEFAULT false, OUT answer text, OUT id bigint, OUT version text, OUT due_in double precision, OUT wakes boolean, OUT found_payload json, OUT found_carry json, OUT found_priority integer, OUT found_created_at timestamp with time zone, OUT found_visible_at timestamp with time zone, OUT found_run_count integer, OUT found_failure_count integer) RETURNS record
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  SELECT stored.*
  INTO answer, id, version, due_in, wakes, found_payload, found_carry, found_priority, found_created_at,
    found_visible_at, found_run_count, found_failure_count
  FROM store_keyed(
    kind, payload, priority, delay, due_at, dedup_key, decision, expected, carry, skip, wait, notify, trace,
    start_within, once_key, once_for, created_at, lane, debounce_at_most, until_ended) stored;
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
  refused CONSTANT text := CASE WHEN NEW.event = 14 THEN substring(NEW.note COLLATE "C" FROM '^(.*) [(]refused, entry [0-9]+[)]$') END;
BEGIN
  IF TG_TABLE_SCHEMA <> (current_schemas(false))[2] THEN
    PERFORM refuse_foreign_table();
  END IF;
  IF is_restored(NEW.at) THEN
    -- A refused signal keeps its time, too.
    IF refused IS NOT NULL AND NOT is_loading_dump() THEN
      PERFORM replace_refused_signal(NEW.job_id, NEW.run_no, refused COLLATE "default", NEW.attachment);
    END IF;
    RETURN NEW;
  ELSIF NEW.event = 7 THEN
    IF NEW.waits IS NULL THEN
      NEW.waits := waits_in_note(NEW.note,
        (SELECT extract(epoch FROM l.visible_at) - extract(epoch FROM NEW.at) FROM live l WHERE l.id = NEW.job_id));
    ELSIF NEW.waits @? '$[*].until' THEN
      -- The pause may have been on its way for long. That must not move a known end.
      NEW.waits := (
        SELECT jsonb_agg(CASE WHEN w.wait ? 'until' THEN w.wait - 'until' || jsonb_build_object('seconds',
          least((w.wait ->> 'until')::numeric - extract(epoch FROM NEW.at), 3153600000)) ELSE w.wait END ORDER BY w.nth)
        FROM jsonb_array_elements(NEW.waits) WITH ORDINALITY w (wait, nth));
    END IF;
    IF NEW.waits @> '[{"for": "signal"}]' OR NEW.waits @> '[{"for": "children"}]' THEN
      PERFORM note_wake(NEW.job_id);
    END IF;
  ELSIF NEW.event = 15 THEN
    -- A cancel that comes later finds the job locked, or sees the children.
    IF (SELECT l.cancel_requested_at FROM live l WHERE l.id = NEW.job_id FOR SHARE) IS NOT NULL THEN
      RETURN NULL;
    END IF;
  ELSIF NEW.attachment IS NOT NULL THEN
    -- The end of the wait is stored in place of a late signal, although no worker has noticed it yet. A pushed one stays
    -- for the next wait.
    IF NEW.part_of IS NULL AND (SELECT min(w.timeout) FROM signal_waits(NEW.job_id, NEW.note) w) < NEW.at THEN
      NEW.attachment := NULL;
    END IF;
    PERFORM note_wake(NEW.job_id);
  ELSIF NEW.part_of IS NOT NULL THEN
    -- A wait closes its series. Senders turn to the next job with its key.
    PERFORM remember_signal_ids(NEW.job_id, NEW.part_of, true);
  END IF;
  RETURN NEW;
END
$_$;

CREATE FUNCTION frozen_schema.entry_of_step(job bigint, name text, is_signal boolean, OUT id bigint) RETURNS bigint
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  SELECT entry.id INTO id
  FROM journal entry, generate_series(1, (SELECT 1)) in_order
  WHERE entry.job_id = job AND entry.note BETWEEN name AND name
    AND entry.event > 12 AND (entry.event = 14) = is_signal
  ORDER BY entry.note LIMIT 1;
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
BEGIN
  PERFORM confirm_policies();
  IF expired <> '{}' THEN
    UPDATE worker u SET remove_at = now() + grace WHERE u.name = ANY (ARRAY(
      SELECT w.name FROM worker w
      WHERE w.name = ANY (expired) AND w.expires_at <= now() AND (w.remove_at IS NULL OR after_outage AND isfinite(w.remove_at))
      FOR UPDATE SKIP LOCKED));
    PERFORM remove_workers();
  END IF;
  IF continue_moves(kinds_of_caller()) THEN
    RETURN 0;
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
  is_outside boolean := false;
  it         record;
BEGIN
  belongs := false;
  -- Parents that were written by hand may form a circle.
  WHILE job <> ALL (seen) LOOP
    seen := seen || job;
    SELECT own.kind, own.lane, own.origins, own.parent, own.follows, false AS has_completed INTO it
    FROM live own
    WHERE own.id = job;
    IF NOT FOUND THEN
      SELECT own.kind, own.lane, own.origins, own.parent, own.follows,
        own.status = 3 AS has_completed
      INTO it
      FROM finished own
      WHERE own.id = job;
    END IF;
    EXIT WHEN NOT FOUND;
    IF it.lane = of_lane AND (kinds IS NULL OR it.kind = ANY (kinds)) OR of_lane = ANY (it.origins) AND has_origin(it.origins, of_lane, kinds) THEN
      belongs    := true;
      is_outside := false;
      needed_by  := NULL;
      job        := it.parent;
    ELSE
      IF NOT is_outside AND NOT it.has_completed THEN
        needed_by := job;
      END IF;
      is_outside := true;
      job        := CASE
        WHEN it.parent IS NOT NULL THEN it.parent
        WHEN it.origins IS NULL AND coalesce(it.lane, '') = ''
          THEN coalesce(it.follows, followed_job(job))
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
    skip := passed_over(task.kind, task.dedup_key, skip, task.debounce_at_most IS NOT NULL, task.until_ended);
  END IF;
  SELECT job.id,
    -- One transaction never puts two versions of a row at the same place.
    format('%s.%s.%s.%s', job.id, job.run_count, job.xmin, job.ctid),
    job.state, job.priority, job.lane,
    coalesce(job.payload, (SELECT large.body FROM payload large WHERE large.job_id = job.id)),
    job.payload IS NULL, job.carry, job.created_at, job.visible_at, job.start_by, job.run_count,
    job.failure_count, job.deferred_run = job.run_count
  INTO pending
  FROM live job
  WHERE job.kind = task.kind
    AND job.dedup_key = task.dedup_key
    AND job.state < 2
    AND job.id <> ALL (coalesce(skip, '{}'))
    AND takes_tasks(job.id, job.run_count)
  ORDER BY job.created_at, job.id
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
      SELECT q.place, q.age, t.* FROM unnest(queues) q, LATERAL (
        SELECT t.since, t.due, count(*) OVER () AS turns FROM (
          SELECT t.since, t.due FROM turn t WHERE t.kind = q.kind AND t.priority = q.priority AND t.due BETWEEN q.first_turn AND at
          ORDER BY t.due LIMIT 500 / cardinality(queues)) t
        ORDER BY t.since, t.due DESC LIMIT 1) t
      WHERE q.age IS NOT NULL
    LOOP
      reached.unpaid := reached.unpaid + oldest.turns;
      IF oldest.since < oldest.age THEN
        reached.old_ages[oldest.place]  := date_part('epoch', oldest.since);
        reached.old_turns[oldest.place] := date_part('epoch', oldest.due);
      END IF;
    END LOOP;
  END IF;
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
BEGIN
  RETURN QUERY
  SELECT step.name,
    CASE
      WHEN step.xid = txid_current_if_assigned() THEN txid_status(step.row_xid) = 'in progress'
      WHEN NOT reads_journal THEN txid_status(step.row_xid) = 'committed'
      ELSE entry_of_step(job, step.name, false) IS NOT NULL
    END IS TRUE,
    CASE
      -- A snapshot may count its own transaction as ended.
      WHEN step.xid IS DISTINCT FROM txid_current_if_assigned()
        AND txid_visible_in_snapshot(step.xid, txid_current_snapshot()) THEN false
      ELSE txid_status(step.row_xid) IS DISTINCT FROM 'aborted'
    END
  FROM unnest(names, xids, row_xids) step (name, xid, row_xid);
END
$$;

CREATE FUNCTION frozen_schema.first_job(job bigint) RETURNS bigint
    LANGUAGE plpgsql STABLE STRICT
    AS $$
BEGIN
  RETURN coalesce(
    (SELECT link.first_id FROM chain_link link, generate_series(1, (SELECT 1)) in_order
     WHERE link.job_id BETWEEN job AND job
     ORDER BY link.job_id LIMIT 1),
    job);
END
$$;

CREATE FUNCTION frozen_schema.first_ready_jobs(of_kind text, of_priority integer, of_lane text, size integer) RETURNS TABLE(id bigint, state smallint, created_at timestamp with time zone, visible_at timestamp with time zone, start_by timestamp with time zone, losses smallint)
    LANGUAGE sql STABLE
    AS $$
  (SELECT j.id, j.state, j.created_at, j.visible_at, j.start_by, j.losses FROM live j, generate_series(1, (SELECT 1)) in_order
   WHERE of_lane = '' AND j.state = 0 AND j.kind = of_kind AND j.priority = of_priority
   ORDER BY j.created_at, j.id LIMIT size)
  UNION ALL
  (SELECT j.id, j.state, j.created_at, j.visible_at, j.start_by, j.losses FROM live j, generate_series(1, (SELECT 1)) in_order
   WHERE of_lane IS NULL AND j.state = -1 AND j.kind = of_kind AND j.priority = of_priority
   ORDER BY j.lane, j.created_at, j.id LIMIT size)
  UNION ALL
  (SELECT j.id, j.state, j.created_at, j.visible_at, j.start_by, j.losses FROM live j, generate_series(1, (SELECT 1)) in_order
   WHERE of_lane > '' AND j.state = -1 AND j.kind = of_kind AND j.priority = of_priority AND j.lane = of_lane
   ORDER BY j.created_at, j.id LIMIT size)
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
  -- No index of these tables but that of `turn` begins with the lane.
  names CONSTANT text[] := ARRAY(
    SELECT n.kind FROM (
      SELECT t.kind FROM turn t WHERE t.lane = of_lane
      UNION SELECT c.kind FROM lane_change c WHERE c.lane = of_lane
      UNION SELECT l.kind FROM limits l WHERE l.lane = of_lane
      UNION SELECT s.kind FROM lane s WHERE s.lane = of_lane
      UNION SELECT r.kind FROM rate_state r WHERE r.lane = of_lane
      UNION SELECT marker.kind FROM requeue_marker marker WHERE marker.lane = of_lane) n
    WHERE kinds IS NULL OR n.kind = ANY (kinds));
  all_names CONSTANT text[] := ARRAY(SELECT DISTINCT unnest(names_of(n.kind)) FROM unnest(names) n (kind) ORDER BY 1);
BEGIN
  PERFORM pg_advisory_xact_lock(lane_key(n.kind, of_lane)) FROM unnest(all_names) n (kind);
  WITH gone AS (DELETE FROM limits l WHERE l.kind = ANY (all_names) AND l.lane = of_lane RETURNING 1)
  SELECT count(*) INTO limits_gone FROM gone;
  WITH gone AS (DELETE FROM lane s WHERE s.kind = ANY (all_names) AND s.lane = of_lane RETURNING s.cools_until)
  SELECT count(*) INTO cooldowns_gone FROM gone g WHERE g.cools_until > now();
  DELETE FROM rate_state r WHERE r.kind = ANY (all_names) AND r.lane = of_lane;
  DELETE FROM requeue_marker marker WHERE marker.kind = ANY (all_names) AND marker.lane = of_lane;
  -- A job that has come since the erasure needs its change or its turn. One statement sees the job if it sees the change.
  WITH idle AS MATERIALIZED (
    SELECT WHERE NOT EXISTS (
      SELECT FROM unnest(coalesce(kinds, kinds_with_pending_jobs(NULL))) k (kind), unnest('{0,1,2}'::smallint[]) p (priority)
      CROSS JOIN LATERAL (
        SELECT FROM live j WHERE j.state = -1 AND j.kind = k.kind AND j.priority = p.priority AND j.lane = of_lane
        ORDER BY j.created_at LIMIT 1) j)),
  turns AS (
    DELETE FROM turn t WHERE t.lane = of_lane AND t.kind = ANY (all_names) AND EXISTS (TABLE idle))
  -- A sweep only names the lane at which it goes on.
  DELETE FROM lane_change c WHERE c.kind = ANY (all_names) AND c.lane = of_lane AND NOT c.sweeps AND EXISTS (TABLE idle);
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
    SELECT link.ctid AS tid,
      EXISTS (SELECT FROM live l WHERE l.id = link.job_id OFFSET 0)
      OR EXISTS (SELECT FROM finished f WHERE f.id = link.job_id OFFSET 0)
      OR link.has_open_family AND (
        EXISTS (SELECT FROM live child WHERE child.parent = link.job_id OFFSET 0)
        OR EXISTS (SELECT FROM finished child WHERE child.parent = link.job_id OFFSET 0)) AS stays
    FROM chain_link link
    WHERE link.check_at < now()
    ORDER BY link.check_at LIMIT most
    FOR UPDATE OF link SKIP LOCKED),
  postponed AS (
    UPDATE chain_link link
    SET check_at = now() + greatest(3 * (now() - link.stored_at), interval '1 day')
    WHERE link.ctid = ANY (ARRAY(SELECT due.tid FROM due WHERE due.stays))),
  gone AS (
    DELETE FROM chain_link link
    WHERE link.ctid = ANY (ARRAY(SELECT due.tid FROM due WHERE NOT due.stays)))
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
      SELECT max(greatest(l.kind_period, 0.000001) / l.kind_starts) FROM limits l
      WHERE l.kind = s.kind AND l.lane = '' AND l.kind_starts > 0 AND l.lane_starts IS NULL)
    FROM kind_state s WHERE s.needs = 1 AND s.kind = ANY (kinds) ORDER BY s.kind);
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
  SELECT l.run_count, l.priority, l.trace, l.unique_key, l.origins,
    coalesce(nullif(l.lane, ''), next_lane) AS lane,
    -- The job of a schedule is as old as the time that it is for.
    CASE WHEN schedules <> '{}' THEN l.created_at ELSE now() END AS created_at
  INTO STRICT ending
  FROM live l WHERE l.id = job;
  IF ending.unique_key IS NOT NULL THEN
    PERFORM refuse_if_replaced(job);
  END IF;
  INSERT INTO live AS j (state, lane, kind, priority, payload, trace, unique_key, origins, created_at)
    VALUES (CASE WHEN ending.lane IS NULL THEN 0 ELSE -1 END, ending.lane, next_kind, ending.priority,
            CASE WHEN NOT is_large THEN next_payload END, ending.trace, ending.unique_key, ending.origins, ending.created_at)
    RETURNING j.id INTO successor;
  PERFORM link_successor(job, successor);
  IF is_large THEN
    INSERT INTO payload (job_id, body) VALUES (successor, next_payload);
  END IF;
  INSERT INTO journal (job_id, run_no, event, note, attachment, part_of)
    VALUES (successor, 0, 13, 'continue_as (predecessor)', json_build_object('predecessor', job), 'continue_as');
  PERFORM pass_on_keys(job, successor, next_kind);
  PERFORM pass_on_signals(job, successor);
  -- So that a cancel of the successor reaches them.
  UPDATE live c SET parent = successor WHERE c.parent = job AND c.cancel_requested_at IS NULL;
  GET DIAGNOSTICS adopted = ROW_COUNT;
  -- So that it counts as an overlap.
  UPDATE schedule s SET earlier_jobs = array_replace(s.earlier_jobs, job, successor), last_job = CASE s.last_job WHEN job THEN successor ELSE s.last_job END
  -- Trap: an empty array implies the condition of any partial index, so the planner may read one whole.
  WHERE schedules <> '{}' AND s.name = ANY (schedules);
  IF is_discarded THEN
    DELETE FROM journal e WHERE e.job_id = job;
  ELSE
    INSERT INTO journal (job_id, run_no, event, at, note, attachment, part_of)
      VALUES (job, ending.run_count, 13, clock_timestamp(), 'continue_as (successor)',
              json_build_object('successor', successor, 'children', adopted), 'continue_as')
      ON CONFLICT DO NOTHING;
  END IF;
  RETURN successor;
END
$$;

CREATE FUNCTION frozen_schema.has_changes(queues frozen_schema.claim_queue[], before txid_snapshot) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
BEGIN
  RETURN EXISTS (
    SELECT FROM unnest(queues) q, LATERAL (
      SELECT c.xid FROM lane_change c WHERE c.kind = q.kind AND c.priority = q.priority AND c.xid >= q.first_change
      ORDER BY c.xid LIMIT 1) c
    -- The rest of a sweep is a change of this transaction.
    WHERE txid_visible_in_snapshot(c.xid, before) OR c.xid = txid_current_if_assigned());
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
  SELECT array_agg(w.name), coalesce(sum(w.slots), 0) INTO workers, slots
  FROM (SELECT w.* FROM worker w ORDER BY w.name) w WHERE w.kinds && names AND w.expires_at > now();
  RETURN 0.9 * slots > (
    SELECT count(*) FROM (
      SELECT FROM live j, generate_series(1, (SELECT 1)) in_order
      WHERE j.state = 2 AND j.claimed_by = ANY (workers) ORDER BY j.claim_expires_at LIMIT slots) j);
END
$$;

CREATE FUNCTION frozen_schema.has_limit_in_all(kinds text[]) RETURNS boolean
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  RETURN EXISTS (SELECT FROM limits l WHERE l.kind = ANY (kinds) AND l.lane = '' AND l.in_all > 1);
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
          AND job.lane >= '/' AND job.lane < '0'
        ORDER BY job.lane, job.created_at, job.id
        LIMIT size) job);
  END IF;
  RETURN EXISTS (
    SELECT FROM live job
    WHERE job.id = ANY (ids)
      AND CASE WHEN job.lane ^@ '/' AND lingered_at(job.visible_at, job.losses, linger) <= now()
            THEN job.kind = ANY (blocked_kinds(job.kind, job.lane))
          END);
END
$$;

CREATE FUNCTION frozen_schema.has_origin(origins text[], of_lane text, kinds text[]) RETURNS boolean
    LANGUAGE plpgsql IMMUTABLE
    AS $$
BEGIN
  RETURN EXISTS (SELECT FROM generate_subscripts(origins, 1) n WHERE origins[n][2] = of_lane AND (kinds IS NULL OR origins[n][1] = ANY (kinds)));
END
$$;

CREATE FUNCTION frozen_schema.has_other_version(joined text[], kept text[]) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
BEGIN
  RETURN NOT EXISTS (SELECT FROM unnest(joined) n (name) WHERE NOT declared_names(n.name) <@ joined)
    AND EXISTS (SELECT FROM worker w WHERE w.expires_at > now() AND w.kinds && joined AND NOT w.kinds && kept);
END
$$;

CREATE FUNCTION frozen_schema.has_signals(job bigint) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  -- Only the index journal_step has this order. It leaves out the runs, of which there may be many.
  PERFORM FROM journal e, generate_series(1, (SELECT 1)) in_order
  WHERE e.job_id = job AND e.event > 12 AND e.event + 0 = 14
  ORDER BY e.note LIMIT 1;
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
      SELECT job.id INTO held FROM live job
      WHERE job.id = pending.id AND job.state + 0 < 2
      FOR UPDATE;
    ELSE
      SELECT job.id INTO held FROM live job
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
    SELECT f.run_count FROM finished f
    WHERE f.id = job AND f.status + 0 = 4 AND f.cancel_requested_at IS NULL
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
  SELECT min(s.kind) INTO former FROM declaration d
  LEFT JOIN LATERAL (SELECT s.kind FROM kind_state s WHERE s.kind = ANY (d.names) AND s.is_parting OFFSET 0) s ON true
  WHERE d.kind = kind AND EXISTS (SELECT FROM worker w WHERE w.name = d.worker AND w.expires_at > now() OFFSET 0)
  HAVING bool_and(coalesce(s.kind <> ALL (own), false));
  IF former IS NOT NULL THEN
    -- The client must not retry by itself, because its values may come from the wrong limits.
    RAISE invalid_parameter_value USING MESSAGE = format('the name "%s" has not joined "%s" yet; use that name, or try again later', kind, former);
  END IF;
  RETURN own;
END
$$;

CREATE FUNCTION frozen_schema.hold_kind(names text[], limited boolean, since timestamp with time zone, waits boolean, OUT held frozen_schema.held_kind) RETURNS frozen_schema.held_kind
    LANGUAGE plpgsql
    AS $$
#variable_conflict use_variable
DECLARE
  rule    limits;
  room    record;
  skipped int := 0;
BEGIN
  held.names := names;
  IF limited THEN
    SELECT * INTO rule FROM limits_of(names, '');
  END IF;
  IF coalesce(rule.in_all, rule.kind_starts) IS NULL THEN
    RETURN;
  END IF;
  held.key := hashtextextended(format('venturi limits %s %s', (current_schemas(false))[2], names[1]), 0);
  IF waits THEN
    PERFORM pg_advisory_xact_lock(held.key);
  ELSIF NOT pg_try_advisory_xact_lock(held.key) THEN
    held.places  := 0;
    held.free_at := clock_timestamp() + interval '5 ms';
    RETURN;
  END IF;
  -- Jobs may have started while the transaction with the first limits was open.
  IF rule.in_all IS NOT NULL AND EXISTS (SELECT FROM kind_state s WHERE s.kind = ANY (names) AND s.unmarked) THEN
    skipped     := mark_runs(names);
    rule.in_all := rule.in_all - skipped;
    -- Plain claims add nothing to a run list.
    PERFORM drop_run_list(n.kind) FROM unnest(names) n (kind) ORDER BY n.kind COLLATE "C";
    UPDATE kind_state s SET unmarked = NULL
    WHERE skipped = 0 AND s.kind = ANY (ARRAY(SELECT k.kind FROM kind_state k WHERE k.kind = ANY (names) FOR UPDATE SKIP LOCKED));
  END IF;
  -- An assignment costs much less than SELECT INTO.
  room := room_under_names(names, rule, since, clock_timestamp());
  held := (names, held.key, room.places, room.starts, room.free_at, rate_of(rule.kind_starts, rule.kind_period, rule.kind_burst, rule.kind_windows));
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
  RETURN EXISTS (SELECT FROM live j WHERE j.id = job AND (until_ended OR j.unique_key = once_key COLLATE "C"));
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
  SELECT count(*) INTO jobs FROM (
    SELECT FROM child_ranges(job) r CROSS JOIN LATERAL (
      (SELECT c.id FROM live c, generate_series(1, (SELECT 1)) in_order
       WHERE c.parent BETWEEN job AND job AND c.id BETWEEN r.first AND r.last ORDER BY c.parent DESC, c.id DESC LIMIT most)
      UNION ALL
      (SELECT c.id FROM finished c, generate_series(1, (SELECT 1)) in_order
       WHERE c.status > 3 AND c.id BETWEEN r.first AND r.last AND c.parent + 0 = job ORDER BY c.id LIMIT most)) c
    LIMIT most) c;
  IF jobs < most THEN
    RETURN least(jobs, children);
  END IF;
  SELECT count(*) INTO jobs
  FROM child_ranges(job) r, generate_series((r.first + stride - 1) / stride * stride, r.last, stride) s (id)
  WHERE EXISTS (SELECT FROM live c WHERE c.id = s.id AND c.parent + 0 = job OFFSET 0)
     OR EXISTS (SELECT FROM finished c WHERE c.id = s.id AND c.status > 3 AND c.parent + 0 = job OFFSET 0);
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
  visible CONSTANT timestamptz := greatest(coalesce(due, at + make_interval(secs => greatest(delay, 0))), at);
  large   CONSTANT boolean := octet_length(payload::text) > 1024;
  state   CONSTANT smallint := CASE WHEN visible > at THEN 1 WHEN lane > '' THEN -1 ELSE 0 END;
  late    CONSTANT timestamptz := visible + make_interval(secs => start_within);
BEGIN
  trace := coalesce(trace, current_trace());
  INSERT INTO live AS j (created_at, visible_at, state, lane, kind, priority, dedup_key, payload, trace, start_by)
    VALUES (at, visible, state, lane, kind, priority, dedup_key, CASE WHEN NOT large THEN payload END, trace, late)
    RETURNING j.id INTO id;
  IF large THEN
    INSERT INTO payload (job_id, body) VALUES (id, payload);
  END IF;
  due_in := nullif(date_part('epoch', visible - at), 0);
  IF news IS NOT NULL AND due_in IS NULL THEN
    PERFORM announce_ids(news || ';0', ARRAY[id]);
  ELSIF news IS NOT NULL THEN
    PERFORM announce_ids(
      format('%s;%s;at=%s', news, ceil(1000 * extract(epoch FROM visible - at)), ceil(1000 * extract(epoch FROM visible))), NULL);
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
    SELECT nextval('job_id') AS id, clock_timestamp() AS at,
      octet_length(task.payload::text) > 1024 AS is_large, task.*
    FROM unnest(kinds, priorities, payloads, dedup_keys, delays, due_times, traces, starts_within, lanes)
      task (kind, priority, payload, dedup_key, delay, due, trace, start_within, lane)),
  apart AS (
    INSERT INTO payload (job_id, body)
    SELECT id, given.payload FROM given WHERE is_large),
  stored AS (
    INSERT INTO live (id, created_at, visible_at, state, lane, kind, priority, dedup_key, payload, trace, start_by)
    SELECT id, at, visible_at,
      CASE WHEN visible_at > at THEN 1
           WHEN lane > '' THEN -1
           ELSE 0 END,
      lane, kind, priority, dedup_key, CASE WHEN NOT is_large THEN payload END,
      coalesce(trace, own_trace), visible_at + make_interval(secs => start_within)
    FROM given
    CROSS JOIN LATERAL (
      SELECT greatest(coalesce(due, at + make_interval(secs => greatest(delay, 0))), at) AS visible_at) times
    RETURNING id, visible_at, nullif(visible_at - created_at, '0') AS wait)
  SELECT array_agg(id), array_agg(date_part('epoch', wait)),
    array_agg(id) FILTER (WHERE wait IS NULL), min(wait), min(visible_at) FILTER (WHERE wait IS NOT NULL)
  INTO ids, due_in, ready, soonest, first_due
  FROM stored;

  IF keeps_ids THEN
    PERFORM set_config('venturi.new_jobs', array_to_string(ids, ','), false);
  END IF;
  IF news IS NOT NULL AND ready IS NOT NULL THEN
    -- Workers take each named job for one of each kind in the news.
    PERFORM announce_ids(news || ';0', CASE WHEN kinds[1] = ALL (kinds) THEN ready END);
  END IF;
  IF news IS NOT NULL AND first_due IS NOT NULL THEN
    PERFORM announce_ids(format('%s;%s;at=%s',
      news, ceil(1000 * extract(epoch FROM soonest)), ceil(1000 * extract(epoch FROM first_due))), NULL);
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.insert_task(task frozen_schema.new_task, at timestamp with time zone) RETURNS frozen_schema.stored_task
    LANGUAGE plpgsql
    AS $$
DECLARE
  due      CONSTANT timestamptz := due_time(task, at, NULL, false);
  is_large CONSTANT boolean := octet_length(task.payload::text) > 1024;
  job      bigint;
BEGIN
  INSERT INTO live (
    created_at, visible_at, state, lane, kind, priority, dedup_key, payload, trace, start_by, unique_key)
  VALUES (
    at, due,
    CASE WHEN due > at THEN 1
         WHEN task.lane IS NOT NULL THEN -1
         ELSE 0 END,
    task.lane, task.kind, task.priority, task.dedup_key, CASE WHEN NOT is_large THEN task.payload END,
    task.trace, seconds_after(due, task.start_within), CASE WHEN task.until_ended THEN task.once_key END)
  RETURNING id INTO job;
  IF is_large THEN
    INSERT INTO payload (job_id, body) VALUES (job, task.payload);
  END IF;
  RETURN ('inserted'::text, job, due, true);
END
$$;

CREATE FUNCTION frozen_schema.is_being_erased(job bigint, run integer, its_note text) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  mark CONSTANT text := 'by erase_lane';
BEGIN
  RETURN its_note IS NOT DISTINCT FROM mark OR EXISTS (
    SELECT FROM journal e WHERE e.job_id = job AND e.run_no + 0 = run AND e.event + 0 = 12 AND e.note || '' = mark);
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
    AND ((other.priority, other.created_at, other.id) < (job.priority, job.created_at, job.id)) IS TRUE
  LIMIT 1;
  RETURN NOT FOUND;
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
    AND (overdue_in_lane(names, job.lane, running_since - interval '10 s', at, most => 1)).id IS NULL;
END
$$;

CREATE FUNCTION frozen_schema.is_once_key(key text) RETURNS boolean
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    RETURN (ascii(key) > 1);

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
  -- The type jsonb takes no NUL, no huge number, and no character that the encoding of the database lacks.
  RETURN false;
END
$$;

CREATE FUNCTION frozen_schema.is_set_aside(job bigint, name text, nth integer) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  RETURN (named_entry(job, signal_note(name, nth) || ' (set aside)', false)).id IS NOT NULL;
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
  RETURN EXISTS (SELECT FROM wanted_job wanted WHERE wanted.job_id = job AND wanted.run_no = run_count);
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
    ignored := note_change(NEW.kind, NEW.priority, NEW.lane, NEW.created_at);
  END IF;
  IF OLD.state = -1 THEN
    ignored := note_change(OLD.kind, OLD.priority, OLD.lane, OLD.created_at);
    -- It may have held up a job under another name, whose workers don't read that change.
    IF (names_of(OLD.kind))[2] IS NOT NULL THEN
      ignored := note_room(OLD.kind, OLD.lane);
    END IF;
  ELSIF OLD.lane > '' AND (OLD.run_count > 0 OR OLD.keeps_place) THEN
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
  SELECT coalesce(array_agg(j.id), job_ids), coalesce(array_agg(j.created_at), job_ages) FROM (
    SELECT j.id, j.created_at FROM live j
    WHERE job_ids[2] IS NULL AND j.state = -1 AND j.kind = of_kind AND j.priority = of_priority AND j.lane = of_lane
      AND (j.created_at, j.id) >= (since, job_ids[1])
    ORDER BY j.created_at, j.id LIMIT CASE WHEN job_ages IS NULL THEN 2 ELSE 12 END) j
$$;

CREATE FUNCTION frozen_schema.join_names(all_names text[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
  IF names_of(all_names[1]) = all_names OR EXISTS (SELECT FROM kind_state s WHERE s.kind = ANY (all_names) AND s.is_parting) THEN
    RETURN;
  END IF;
  PERFORM lock_names(all_names);
  INSERT INTO kind_state (kind, names) SELECT unnest(all_names), all_names ON CONFLICT (kind) DO UPDATE SET names = all_names;
  UPDATE kind_state s SET cools_until = c.until
  FROM (SELECT max(k.cools_until) FROM kind_state k WHERE k.kind = ANY (all_names)) c (until)
  WHERE s.kind = ANY (all_names) AND c.until > coalesce(s.cools_until, now());
END
$$;

CREATE FUNCTION frozen_schema.join_turns(queue frozen_schema.claim_queue, held frozen_schema.held_lane[], most integer, at timestamp with time zone) RETURNS frozen_schema.lane_visit[]
    LANGUAGE plpgsql STABLE
    AS $$
#variable_conflict use_variable
BEGIN
  RETURN ARRAY(
    SELECT unlocked_visit(queue, t.lane, at, t.since) FROM turn t
    WHERE t.kind = queue.kind AND t.priority = queue.priority AND t.due BETWEEN queue.first_turn AND at
      AND NOT t.lane ^@ '/' AND t.lane <> ALL (ARRAY(SELECT h.lane FROM unnest(held) h))
      AND cooldown_of(coalesce(queue.names, ARRAY[queue.kind]), t.lane, at) IS NULL
    ORDER BY t.due LIMIT most);
END
$$;

CREATE FUNCTION frozen_schema.keep_job(task frozen_schema.new_task, pending frozen_schema.merge_candidate, at timestamp with time zone) RETURNS frozen_schema.stored_task
    LANGUAGE plpgsql
    AS $$
DECLARE
  due      CONSTANT timestamptz := due_time(task, at, pending.id, true);
  deadline CONSTANT timestamptz := seconds_after(greatest(due, at), task.start_within);
BEGIN
  IF pending.start_by < coalesce(deadline, 'infinity') THEN
    UPDATE live job SET start_by = deadline WHERE job.id = pending.id;
  END IF;
  IF task.debounce_at_most IS NULL OR due <= greatest(pending.visible_at, at) THEN
    RETURN ('kept'::text, pending.id, pending.visible_at, false);
  END IF;
  UPDATE live job SET visible_at = due, state = 1 WHERE job.id = pending.id;
  RETURN ('kept'::text, pending.id, due, pending.state <> 1);
END
$$;

CREATE FUNCTION frozen_schema.kept_names(joined text[]) RETURNS text[]
    LANGUAGE plpgsql
    AS $$
DECLARE
  -- Only the first name is certainly newer than the others. Among these, a name is older than the one that has declared it.
  newest CONSTANT text := (
    SELECT n.name FROM unnest(joined) WITH ORDINALITY n (name, nth) WHERE declared_names(n.name) IS NOT NULL
    ORDER BY n.nth > 1 AND declared_names((SELECT s.declared_by FROM kind_state s WHERE s.kind = n.name)) IS NOT NULL, n.nth LIMIT 1);
  wanted CONSTANT text[] := coalesce(wanted_names(newest), joined);
BEGIN
  -- The second condition leaves out a name that another kind declares.
  RETURN ARRAY(SELECT n.name FROM unnest(joined) n (name) WHERE n.name = ANY (wanted) AND (newest = ANY (wanted_names(n.name))) IS NOT FALSE);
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
    SELECT o.job_id
    FROM unnest(names) kind (name)
    CROSS JOIN LATERAL (
      SELECT o.job_id FROM once o
      WHERE o.kind = kind.name COLLATE "C" AND o.key = once_key COLLATE "C"
      OFFSET 0) o
    GROUP BY o.job_id
    ORDER BY EXISTS (SELECT FROM live l WHERE l.id = o.job_id OFFSET 0) DESC, o.job_id DESC);
END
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
    RETURN QUERY
    SELECT '', link.first_id::text
    FROM chain_link link, generate_series(1, (SELECT 1)) in_order
    WHERE link.job_id BETWEEN job AND job
    ORDER BY link.job_id LIMIT 1;
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.kinds_in_lane(lane text) RETURNS text[]
    LANGUAGE plpgsql STABLE
    AS $$
#variable_conflict use_variable
BEGIN
  RETURN ARRAY(
    WITH RECURSIVE found (kind) AS (
      (SELECT t.kind FROM turn t WHERE t.lane = lane ORDER BY t.kind DESC LIMIT 1)
      UNION ALL
      SELECT t.kind FROM found f, LATERAL (SELECT t.kind FROM turn t WHERE t.lane = lane AND t.kind < f.kind ORDER BY t.kind DESC LIMIT 1) t)
    SELECT f.kind FROM found f);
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
  PERFORM wake_workers(unnest(n.names)) FROM names_of(coalesce(NEW.kind, OLD.kind)) n (names), limits_of(n.names, '') l WHERE l.stops;
  RETURN NULL;
END
$$;

CREATE FUNCTION frozen_schema.lane_key(kind text, lane text) RETURNS bigint
    LANGUAGE sql STABLE
    AS $$
  SELECT hashtextextended(lane, hashtextextended(
    CASE WHEN lane >= '/' COLLATE "C" AND lane < '0' COLLATE "C" THEN '' ELSE kind END, 'turn'::regclass::oid::bigint))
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
    SELECT max(f.finished_at) FROM unnest(names) n (kind)
    CROSS JOIN LATERAL (
      SELECT f.finished_at FROM finished f, generate_series(1, (SELECT 1)) in_order
      WHERE f.kind = n.kind AND f.lane BETWEEN lane AND lane AND f.status = 4 AND f.lane > ''
        AND f.cancel_requested_at IS NULL
      ORDER BY f.lane DESC, f.finished_at DESC LIMIT 1) f);
END
$$;

CREATE FUNCTION frozen_schema.last_run_has_failed(job bigint) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  RETURN (
    SELECT e.event IN (6, 9) FROM journal e, generate_series(1, (SELECT 1)) in_order
    WHERE e.job_id = job AND e.claimed_by IS NOT NULL ORDER BY e.run_no DESC LIMIT 1);
END
$$;

CREATE FUNCTION frozen_schema.leave_lanes(kinds text[], lanes text[], OUT waiting text[]) RETURNS text[]
    LANGUAGE plpgsql STRICT
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
#variable_conflict use_variable
DECLARE
  -- The server has room for some thousand locks of all sessions.
  most_locks CONSTANT int := 100;
  names      text[];
  lane       text;
  blocked    text[];
BEGIN
  FOR nth IN 1 .. cardinality(lanes) LOOP
    names := names_of(kinds[nth]);
    lane  := lanes[nth];
    IF nth <= most_locks AND names[2] IS NULL AND lock_lane(names[1], NULL, lane) THEN
      blocked := blocked_kinds(names[1], lane);
      CONTINUE WHEN blocked IS NULL;
    ELSIF lane ^@ '/' THEN
      -- The search for these names takes the change, and wakes any other kind that waits by then.
      blocked := names || blocked_kinds(names[1], lane);
    ELSE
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
    UPDATE kind_state s SET cools_until = NULL WHERE s.kind = ANY (own) AND s.cools_until > now();
  ELSE
    -- Only a rate may still need the row.
    UPDATE lane s SET cools_until = NULL, next_start = s.times[1] + make_interval(secs => s.memory)
    WHERE s.kind = ANY (own) AND s.lane = of_lane AND coalesce(s.cools_until, '-infinity') > now();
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
  -- The kinds that this DELETE has marked. Each further mark would read all deleted rows again.
  marked CONSTANT text[] := nullif(current_setting('venturi.marked', true), '')::text[];
  name   text;
  names  text[];
BEGIN
  IF TG_LEVEL = 'STATEMENT' THEN
    PERFORM set_config('venturi.marked', '', true);
    RETURN NULL;
  ELSIF current_setting('venturi.declaring', true) = 'inherited' OR TG_OP = 'DELETE' AND OLD.kind = ANY (marked) THEN
    RETURN NULL;
  ELSIF TG_OP = 'INSERT' AND is_loading_dump() AND is_restored((to_jsonb(NEW) ->> 'changed_at')::timestamptz) THEN
    -- The dump has the marks, too, and its rows would collide with new ones. Old limits that are inserted by hand need theirs.
    RETURN NULL;
  ELSIF TG_OP = 'DELETE' THEN
    PERFORM set_config('venturi.marked', array_append(marked, OLD.kind)::text, true);
  END IF;
  FOREACH name IN ARRAY array_remove(ARRAY[OLD.kind, NEW.kind], NULL) LOOP
    -- The mark may have waited for a deployment that adds a name, and that has not seen this row.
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
  SELECT l.* FROM limits l
  WHERE l.kind = CASE WHEN names[2] IS NULL THEN names[1] ELSE ruling_name(names, of_lane) END AND l.lane = of_lane
  ORDER BY l.declared LIMIT 1
$$;

CREATE FUNCTION frozen_schema.lingered_at(visible_at timestamp with time zone, losses smallint, linger double precision) RETURNS timestamp with time zone
    LANGUAGE sql STABLE
    AS $$
  SELECT visible_at + make_interval(secs => CASE WHEN losses < 2 THEN linger ELSE 0 END)
$$;

CREATE FUNCTION frozen_schema.lingering_in_all_lanes(kinds text[], names text[], size integer, linger double precision, counts_all boolean, at timestamp with time zone, OUT jobs integer, OUT due timestamp with time zone, OUT urgent timestamp with time zone) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  most_changes CONSTANT int := 500;
  -- The rules of a lane are costly to check. Further lanes are taken to be open.
  checks_left  int := 32;
  changed      text[];
  waiting      record;
  queue        record;
BEGIN
  SELECT array_agg(DISTINCT c.lane), CASE WHEN count(*) >= most_changes OR bool_or(c.sweeps) THEN at END INTO changed, due
  FROM (SELECT c.lane, c.sweeps FROM lane_change c WHERE c.kind = ANY (kinds || ''::text) LIMIT most_changes) c;
  IF due IS NOT NULL THEN
    -- Only a claim can find out what these changes mean.
    jobs := size;
    RETURN;
  END IF;
  SELECT min(t.due) INTO due FROM unnest(kinds) k (kind), generate_series(0, 2) p (priority), LATERAL (
    SELECT t.due FROM turn t WHERE t.kind = k.kind AND t.priority = p.priority AND t.due > at ORDER BY t.due LIMIT 1) t;
  jobs := 0;
  FOR queue IN
    SELECT k.kind, p.priority, l.lane, w.* FROM unnest(kinds) k (kind), generate_series(0, 2) p (priority), LATERAL (
      (SELECT t.lane FROM turn t WHERE t.kind = k.kind AND t.priority = p.priority AND t.due <= at ORDER BY t.due LIMIT size + most_changes)
      UNION
      SELECT unnest(changed || ''::text)) l,
      lingering_jobs(k.kind, p.priority, l.lane, size, linger) w
    WHERE w.jobs > 0
  LOOP
    SELECT queue.jobs, queue.due, queue.urgent INTO waiting;
    -- A single young job hardly changes the answer.
    IF queue.lane > '' AND checks_left > 0 AND (queue.jobs > 1 OR least(queue.due, queue.urgent) <= at) THEN
      checks_left := checks_left - 1;
      waiting     := lingering_in_lane(queue.kind, queue.priority, queue.lane, names, size, linger, at);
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
  free  CONSTANT record := room_in_lane(names, lane, at);
  rules record;
  saved record;
BEGIN
  -- room_in_lane does not know that a rate saves starts for batches.
  IF free.reason <> 'rate of lane' THEN
    jobs := 0;
    due  := free.free_at;
    -- The ends of other kinds only wake a job that has a turn, so it needs one claim to store that.
    IF due IS NULL AND lane ^@ '/' AND (kind = ANY (blocked_kinds(kind, lane))) IS NOT TRUE THEN
      SELECT waiting.due, waiting.urgent INTO due, urgent
      FROM lingering_jobs(kind, priority, lane, size, linger) waiting;
    END IF;
    RETURN;
  END IF;
  SELECT * INTO rules FROM rules_of_lane(names, lane);
  SELECT * INTO jobs, due, urgent FROM lingering_jobs(kind, priority, lane, least(size, rules.most), linger);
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
  SELECT count(*)::int, min(lingered_at(j.visible_at, j.losses, linger)), min(urgent_at(j.visible_at, j.start_by))
  FROM first_ready_jobs(of_kind, of_priority, of_lane, size) j
$$;

CREATE FUNCTION frozen_schema.link_successor(job bigint, successor bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
  first   CONSTANT bigint := first_job(job);
  at      CONSTANT timestamptz := clock_timestamp();
  is_open CONSTANT boolean := (
    SELECT true FROM finished child, generate_series(1, (SELECT 1)) in_order
    WHERE child.parent BETWEEN job AND job
      AND (child.status + 0 > 3 OR EXISTS (
        SELECT FROM journal e WHERE e.job_id = child.id AND e.event = 15 OFFSET 0))
    ORDER BY child.parent, child.id LIMIT 1) IS NOT NULL;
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
  ignored text;
BEGIN
  IF keeps THEN
    SELECT * INTO list FROM run_list_of(of_kind);
    IF list.job_ids IS NULL THEN
      keeps := pg_try_advisory_xact_lock(~lane_key(of_kind, ''));
    ELSE
      ignored := pg_advisory_xact_lock(~lane_key(of_kind, ''));
      -- The old snapshot has ended when the index no longer returns the first version of the list.
      entries := pg_stat_get_xact_tuples_returned(to_regclass('run_list_pkey'));
      PERFORM FROM run_list l WHERE l.kind = of_kind AND l.version = list.first_version;
      keeps := pg_stat_get_xact_tuples_returned(to_regclass('run_list_pkey')) > entries;
    END IF;
  END IF;
  IF keeps IS NOT TRUE THEN
    ignored := drop_run_list(of_kind);
    RETURN;
  END IF;
  -- Both are read under the lock, because another claim may have committed since the count.
  SELECT * INTO list FROM run_list_of(of_kind);
  runs         := runs_of_kind(of_kind, NULL);
  list.version := coalesce(list.version, 0) + 1;
  WITH replaced AS (DELETE FROM run_list l WHERE l.ctid = list.tid)
  INSERT INTO run_list (version, first_version, kind, job_ids, job_tids)
  VALUES (list.version, CASE WHEN list.job_ids IS NULL THEN list.version ELSE list.first_version END, of_kind, runs.ids || starting, runs.tids);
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
  RETURN (SELECT count(*) FROM once o WHERE o.job_id = job)
       = (SELECT count(*) FROM (SELECT FROM once o WHERE o.job_id = job FOR UPDATE SKIP LOCKED) locked)
     AND (SELECT count(*) FROM live c WHERE c.parent = job AND c.cancel_requested_at IS NULL)
       = (SELECT count(*) FROM (SELECT FROM live c WHERE c.parent = job AND c.cancel_requested_at IS NULL FOR NO KEY UPDATE SKIP LOCKED) locked)
     AND cardinality(schedules)
       = (SELECT count(*) FROM (
            SELECT FROM schedule s WHERE schedules <> '{}' AND s.name = ANY (schedules) FOR NO KEY UPDATE SKIP LOCKED) locked);
END
$$;

CREATE FUNCTION frozen_schema.lock_lane(kind text, names text[], lane text) RETURNS boolean
    LANGUAGE sql
    AS $$
  SELECT CASE WHEN names IS NULL THEN pg_try_advisory_xact_lock(lane_key(kind, lane)) ELSE lock_under_names(names, lane) END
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
  -- A change by hand calls no hold_names, but its trigger locks these rows.
  PERFORM FROM unnest(all_names) n (kind), LATERAL (SELECT FROM kind_state s WHERE s.kind = n.kind FOR NO KEY UPDATE) s;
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
    -- A key that is not busy is free at the next try.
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
  FOREACH key IN ARRAY keys LOOP
    lock_id := hashtextextended(format('venturi %s %s', (current_schemas(false))[2], key), 0);
    IF NOT pg_try_advisory_xact_lock(lock_id) THEN
      IF wait IS NOT TRUE THEN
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
  RETURN NOT EXISTS (SELECT FROM unnest(names) n (kind) WHERE NOT pg_try_advisory_xact_lock(lane_key(n.kind, lane)));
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
    -- A job that has come during this claim will be announced. Otherwise a steady stream would never let the searches end.
    CONTINUE WHEN queue.first_turn IS NULL AND (queue.first_job NOT BETWEEN statement_timestamp() AND clock_timestamp()) IS NOT TRUE;
    kind := kinds[(queue.place + 2) / 3];
    jobs := (SELECT count(*) FROM unnest(taken) t
             WHERE place_of_room(claim.room, (t.place + 2) / 3) = place_of_room(claim.room, (queue.place + 2) / 3));
    IF least(room[queue.place], kind.places) <= jobs THEN
      free_at := least(free_at, kind.free_at);
    ELSE
      opens    := CASE WHEN kind.starts IS NOT NULL THEN (room_in_rate(kind.names, '', kind.rate, at, at)).free_at END;
      has_rest := has_rest OR opens IS NULL AND queue.age IS NOT NULL;
      -- Without an age, the turn was not due at the survey. It may be by now.
      free_at  := least(free_at, greatest(opens, CASE WHEN queue.age IS NULL OR opens IS NULL AND queue.first_turn > at THEN queue.first_turn END));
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
    WHEN pg_stat_get_xact_tuples_returned(to_regclass('live_dedup')) - entries - pending > 8 THEN lately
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
    -- First the lock, or the end of a cooldown might remove the mark of limits that are being stored.
    PERFORM FROM kind_state s WHERE s.kind = name FOR NO KEY UPDATE;
    IF EXISTS (SELECT FROM limits l WHERE l.kind = ANY (names))
        OR EXISTS (SELECT FROM kind_state s WHERE s.kind = name AND s.cools_until IS NOT NULL) THEN
      INSERT INTO kind_state AS s (kind, needs, unmarked) VALUES (name, 1, true)
        ON CONFLICT ON CONSTRAINT kind_state_pkey DO UPDATE SET needs = 1, unmarked = true WHERE s.needs < 1;
      IF FOUND THEN
        PERFORM mark_runs(ARRAY[name]);
      END IF;
    ELSE
      UPDATE kind_state s SET needs = 0 WHERE s.kind = name AND s.needs = 1;
    END IF;
    PERFORM wake_workers(name);
  END LOOP;
END
$$;

CREATE FUNCTION frozen_schema.mark_runs(names text[]) RETURNS integer
    LANGUAGE plpgsql
    AS $$
DECLARE
  runs   CONSTANT bigint[] := ARRAY(SELECT r.id FROM live r WHERE r.state = 2 AND r.kind = ANY (names) AND r.lane IS NULL);
  marked int;
BEGIN
  UPDATE live j SET lane = '' WHERE j.id = ANY (ARRAY(
    SELECT r.id FROM live r WHERE r.id = ANY (runs) AND num_nulls(r.lane) = 1 FOR NO KEY UPDATE SKIP LOCKED));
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
  SELECT date_part('epoch', at) - backlog.surveyed_at BETWEEN 0 AND survey_lasts AND backlog.first_turn < backlog.surveyed_at - 0.003
    AND claim.floor <= (backlog.place - 1) % 3 AND claim.want <= least(claim.room[(backlog.place + 2) / 3], 100)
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
    RAISE EXCEPTION 'venturi: a job with a dedup key or a once key cannot be enqueued in a transaction that is %',
      current_setting('transaction_isolation') USING ERRCODE = 'VT001',
      DETAIL = 'Its snapshot does not show what others have enqueued while it waited for the key.',
      HINT = 'Use a transaction that is READ COMMITTED.';
  END IF;
  IF limits_wait THEN
    ignored := set_config('lock_timeout', '5s', true);
  END IF;
  IF task.once_key IS NOT NULL THEN
    keys := ARRAY(SELECT name || ' once ' || task.once_key FROM unnest(names) name);
  END IF;

  -- The statements after the locks have later snapshots, which show what the last holder has committed.
  IF NOT lock_task_keys(array_remove(keys || (task.kind || ' ' || task.dedup_key), NULL), wait) THEN
    answer := 'busy';
  ELSIF task.once_key IS NOT NULL THEN
    -- One statement, so that key and job are seen on the same side of a handover.
    SELECT call.job_id,
      CASE WHEN call.expires_at > clock_timestamp() AND call.is_over IS NULL
             OR holds_key(call.job_id, task.once_key, task.until_ended) THEN 'repeated' END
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
    ELSE rewrite_job(task, pending, decision = 'with', at)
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
  -- Operators wait for the lock on the names meanwhile.
  most  CONSTANT int := 500;
  moved int := 0;
  rule  record;
  loser text;
BEGIN
  PERFORM set_config('venturi.declaring', 'inherited', true);
  FOR rule IN SELECT l.lane FROM limits l WHERE l.kind = former AND NOT l.declared ORDER BY l.lane LIMIT most LOOP
    loser := CASE ruling_name(ARRAY[heir, former], rule.lane) WHEN heir THEN former ELSE heir END;
    DELETE FROM limits l WHERE l.kind = loser AND l.lane = rule.lane AND NOT l.declared;
    UPDATE limits l SET kind = heir WHERE l.kind = former AND l.lane = rule.lane AND NOT l.declared;
    moved := moved + 1;
  END LOOP;
  -- A worker extends the cooldown of a lane without the lock on the names. FOR UPDATE returns the later end.
  FOR rule IN
    SELECT s.lane, s.cools_until FROM lane s WHERE s.kind = former AND s.cools_until > now() ORDER BY s.cools_until LIMIT most - moved FOR UPDATE
  LOOP
    INSERT INTO lane AS s (kind, lane, cools_until, next_start) VALUES (heir, rule.lane, rule.cools_until, rule.cools_until)
    ON CONFLICT (kind, lane) DO UPDATE
    SET cools_until = greatest(s.cools_until, rule.cools_until), next_start = greatest(s.next_start, rule.cools_until);
    -- Only a rate may still need the row.
    UPDATE lane s SET cools_until = NULL, next_start = s.times[1] + make_interval(secs => s.memory) WHERE s.kind = former AND s.lane = rule.lane;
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
  SELECT e.id, e.attachment, e.at, e.part_of IS NOT NULL INTO id, value, at, is_pushed
    FROM journal e, generate_series(1, (SELECT 1)) in_order
    WHERE e.job_id = job AND e.note BETWEEN wanted AND wanted AND e.event > 12 AND (e.event = 14) = is_signal
    ORDER BY e.note LIMIT 1;
END
$$;

CREATE FUNCTION frozen_schema.named_jobs(ids bigint[], kinds text[]) RETURNS SETOF frozen_schema.named_job
    LANGUAGE sql STABLE
    AS $$
  SELECT job.id, job.kind, job.priority,
    CASE WHEN job.state = -1 THEN job.lane END,
    job.created_at, job.visible_at,
    (own.needs = 1) IS TRUE,
    -- Only a search knows about suspects, former names and the cooldown of a kind, and that a late
    -- job needs no start.
    (job.losses > 1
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
  RETURN coalesce((SELECT s.names FROM kind_state s WHERE s.kind = kind), ARRAY[kind]);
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
  most_lanes CONSTANT int := 200;
  at         CONSTANT timestamptz := clock_timestamp();
  names      CONSTANT text[] := names_of(of_kind);
  rule       limits;
  is_served  boolean;
  due        record;
BEGIN
  IF EXISTS (SELECT FROM kind_state s WHERE s.kind = of_kind AND (s.paused_at IS NOT NULL OR s.cools_until > at)) THEN
    RETURN NULL;
  ELSIF NOT EXISTS (SELECT FROM limits l WHERE l.kind = ANY (names)) AND NOT EXISTS (SELECT FROM cooling_lanes(names || ''::text, at)) THEN
    RETURN oldest;
  END IF;
  SELECT * INTO rule FROM limits_of(names, '');
  is_served := has_free_slots(names);
  IF coalesce(rule.in_all, rule.kind_starts) IS NOT NULL
     AND (is_served OR (SELECT least(r.places, r.starts) <= 0 FROM room_under_names(names, rule, at, at) r)) THEN
    RETURN NULL;
  END IF;
  FOR due IN SELECT d.lane, d.since FROM due_lanes(of_kind, most_lanes) d ORDER BY d.since LOOP
    CONTINUE WHEN due.lane > '' AND (
      is_served AND (SELECT num_nonnulls(r.most, r.rate) > 0 FROM rules_of_lane(names, due.lane) r)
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
  SELECT * INTO created_at, id, is_due FROM (
    SELECT o.created_at, o.id, true FROM next_in_order(names, lane, false, '-infinity') o
    UNION ALL
    SELECT j.created_at, j.id, j.visible_at <= at FROM live j
    WHERE j.kind = ANY (names) AND j.state > 0 AND j.state = (SELECT 1)
      AND j.lane = lane AND (j.run_count > 0 OR j.keeps_place)
    UNION ALL
    SELECT d.created_at, d.id, true FROM overdue_in_lane(names, lane, '-infinity', at) d) j
  ORDER BY 1, 2 LIMIT 1;
  IF NOT is_due THEN
    reason := 'earlier job';
  ELSIF stops AND last_death(names, lane) > resumed_at(names, lane) THEN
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
  at       CONSTANT timestamptz := clock_timestamp();
  names    CONSTANT text[] := names_of(kinds[1]);
  rule     limits;
  pace     rate;
  enough   int;
  waiting  int;
  urgent   timestamptz;
  in_lanes boolean;
BEGIN
  SELECT * INTO rule FROM limits_of(names, '');
  pace     := CASE WHEN rule.kind_starts IS NOT NULL THEN rate_of(rule.kind_starts, rule.kind_period, rule.kind_burst, NULL) END;
  has_rate := coalesce(rule.kind_starts, rule.lane_starts) IS NOT NULL;
  enough   := least(size, rule.in_all, CASE WHEN pace.starts IS NOT NULL THEN burst_of_batches(pace, size, linger) END);

  SELECT count(*), min(lingered_at(j.visible_at, j.losses, linger)), min(urgent_at(j.visible_at, j.start_by)),
    bool_or(j.state = -1), min(j.created_at) FILTER (WHERE j.state = 0), coalesce(array_agg(j.id), '{}')
  INTO waiting, due, urgent, in_lanes, oldest, ready
  FROM (
    SELECT j.* FROM unnest(kinds) k (kind), generate_series(0, 2) p (priority), unnest('{"",NULL}'::text[]) l (lane),
      first_ready_jobs(k.kind, p.priority, l.lane, enough) j
    WHERE ids IS NULL
    UNION ALL
    SELECT j.id, j.state, j.created_at, j.visible_at, j.start_by, j.losses FROM live j
    WHERE j.id = ANY (ids) AND j.state + 0 IN (0, -1) AND array_position(kinds, j.kind) > 0
      AND j.priority + 0 BETWEEN 0 AND 2) j;
  IF ids IS NULL AND waiting >= enough OR waiting / 2 > size THEN
    ready := NULL;
  END IF;
  -- Lanes can only make the batch later, so they are read when it would be due without them.
  IF in_lanes AND (waiting >= enough OR least(due, urgent) <= at)
      AND (EXISTS (SELECT FROM kind_state s WHERE s.kind = ANY (names) AND s.needs = 1)
           OR EXISTS (SELECT FROM cooling_lanes(names || ''::text, at))) THEN
    SELECT * INTO waiting, due, urgent FROM lingering_in_all_lanes(kinds, names, enough, linger, pace.starts IS NOT NULL, at);
  END IF;

  IF waiting >= enough THEN
    due := at;
  END IF;
  IF waiting > 0 AND pace.starts IS NOT NULL THEN
    due := greatest(due, (saved_starts(names, '', pace, size, linger, at, least(waiting, enough))).due);
  END IF;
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
  SELECT j.* INTO next
  FROM (SELECT unnest(names)) n (kind), (VALUES (0::smallint), (1::smallint), (2::smallint)) p (priority)
  CROSS JOIN LATERAL (
    SELECT j.kind, j.priority, j.created_at, j.id FROM live j
    WHERE j.state = -1 AND j.kind = n.kind AND j.priority = p.priority AND j.lane = lane AND j.created_at >= since
    ORDER BY j.created_at, j.id LIMIT 1) j
  ORDER BY j.created_at, j.id LIMIT 1;
  -- A retry or a postponed job holds up only later jobs. An earlier one may have been delayed or requeued.
  FOREACH name IN ARRAY names LOOP
    PERFORM FROM live j
    WHERE j.kind = name AND j.state > 0 AND j.state = (SELECT 1)
      AND j.lane = lane AND (j.run_count > 0 OR j.keeps_place)
      AND ((j.created_at, j.id) < (next.created_at, next.id)) IS NOT FALSE;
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
  INSERT INTO lane_change AS c (xid, at, since, priority, sweeps, kind, lane) VALUES (txid_current(), at, since, priority, sweeps, kind, lane)
    ON CONFLICT ON CONSTRAINT lane_change_pkey DO UPDATE
    -- Rounded, so that many jobs in descending order leave few versions of the row.
    SET since = date_trunc('minute', excluded.since) WHERE excluded.since < coalesce(c.since, 'infinity');
END
$$;

CREATE FUNCTION frozen_schema.note_room(kind text, lane text) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
  PERFORM note_change(unnest(CASE WHEN lane ^@ '/' THEN '{""}' ELSE names_of(kind) END), 0, lane, NULL);
END
$$;

CREATE FUNCTION frozen_schema.note_rules(kind text, lane text) RETURNS void
    LANGUAGE plpgsql STRICT
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
#variable_conflict use_variable
BEGIN
  PERFORM note_change(n.kind, p.priority, lane, '-infinity', sweeps => lane = '')
  FROM unnest(names_of(kind)) n (kind), generate_series(0, 2) p (priority);
END
$$;

CREATE FUNCTION frozen_schema.note_wake(job bigint, cancels boolean DEFAULT false, cancelled_by text DEFAULT NULL::text) RETURNS void
    LANGUAGE plpgsql
    AS $$
#variable_conflict use_variable
BEGIN
  INSERT INTO wake (job_id, xid, at, cancels, cancelled_by) VALUES (job, txid_current(), clock_timestamp(), cancels, cancelled_by)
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
    (SELECT link.job_id FROM once link WHERE link.kind = '' AND link.key = successor_key(job)));
END
$$;

CREATE FUNCTION frozen_schema.offer_jobs(claim frozen_schema.claim_request, favour frozen_schema.claim_favour, visits frozen_schema.lane_visit[], quotas integer[], crowded timestamp with time zone[], at timestamp with time zone, OUT offers frozen_schema.claim_offer[], OUT missed integer[]) RETURNS record
    LANGUAGE plpgsql
    AS $$
BEGIN
  SELECT array_agg(o.offer ORDER BY urgency(favour, o.priority, o.age), o.age, o.behind DESC) FILTER (WHERE o.is_job),
    array_agg(o.visit) FILTER (WHERE NOT o.is_job)
  INTO offers, missed
  FROM (
    -- A job counts as old as the oldest one behind it, so each queue keeps the order of its turns.
    SELECT v.priority, v.visit, j.id IS NOT NULL AS is_job, min(least(j.created_at, v.unseen)) OVER rest AS age, count(j.id) OVER rest AS behind,
      (j.id, j.created_at, v.scope, v.visit, v.place, v.places, v.starts, j.ctid, j.losses > 1, (j.start_by < at) IS TRUE,
       j.round = v.depth, 1 IN (count(j.id) OVER rest, count(j.id) FILTER (WHERE v.due <= crowded[-v.place]) OVER rest))::claim_offer AS offer
    FROM (
      SELECT v.*, v.ordinality::int AS visit, coalesce(v.names[1], v.kind) AS name,
        CASE WHEN crowded[v.place] < min(v.since) OVER queue THEN crowded[v.place] END AS unseen,
        CASE WHEN crowded[v.place] IS NOT NULL THEN 1 ELSE
        greatest(least(quotas[v.place] - count(*) OVER queue + 1, 2 * quotas[v.place] / count(*) OVER queue), 1) END AS depth
      FROM unnest(visits) WITH ORDINALITY v
      WHERE least(v.places, v.starts) > 0 AND quotas[v.place] > 0 AND v.since IS NOT NULL
      WINDOW queue AS (PARTITION BY v.place)) v
    LEFT JOIN LATERAL (
      SELECT j.*, row_number() OVER (ROWS CURRENT ROW) AS round FROM (
        SELECT * FROM (
          SELECT j.ctid, j.id, j.created_at, j.losses, j.start_by FROM live j
          WHERE v.lane > '' AND j.state = -1 AND j.kind = v.kind AND j.priority = v.priority AND j.lane = v.lane
            AND j.created_at BETWEEN v.since AND coalesce(v.first_at, 'infinity') AND j.id = coalesce(v.first_id, j.id)
            AND j.id <> ALL (claim.skip) AND (claim.suspect OR j.losses < 2)
            AND (j.xmax = 0 OR NOT may_be_held(j.id, j.dedup_key) OR lock_or_want(j.id))
          ORDER BY j.created_at, j.id LIMIT v.depth FOR NO KEY UPDATE SKIP LOCKED) in_lane
        UNION ALL
        SELECT * FROM (
          SELECT j.ctid, j.id, j.created_at, j.losses, j.start_by FROM live j
          WHERE v.lane = '' AND j.state = 0 AND j.kind = v.kind AND j.priority = v.priority AND j.created_at >= v.since
            AND coalesce(j.lane, '') = '' AND j.id <> ALL (claim.skip) AND (claim.suspect OR j.losses < 2)
            AND (j.xmax = 0 OR NOT may_be_held(j.id, j.dedup_key) OR lock_or_want(j.id))
          ORDER BY j.created_at, j.id LIMIT v.depth FOR NO KEY UPDATE SKIP LOCKED) in_none
        LIMIT least(v.depth, v.places, v.starts::bigint + claim.spare)) j) j ON true
    WINDOW rest AS (PARTITION BY v.name, v.priority ORDER BY j.round DESC, v.due DESC, j.id DESC ROWS UNBOUNDED PRECEDING)) o;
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
  with_turns text[];
BEGIN
  FOREACH queue IN ARRAY queues LOOP
    IF queue.age IS NULL THEN
      with_turns := array_append(with_turns, CASE WHEN queue.first_turn IS NOT NULL THEN queue.kind END);
    ELSIF sole.place IS NULL AND num_nulls(queue.first_job, queue.first_turn) = 1 AND queue.names IS NULL THEN
      sole := queue;
    ELSE
      sole := NULL;
      RETURN;
    END IF;
  END LOOP;
  -- The turns of its other priorities would have to be updated, too.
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
      SELECT link.job_id FROM chain_link link
      WHERE first.id <> job.id AND link.first_id + 0 = first.id AND link.has_open_family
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
  opened int := 0;
  quota  int;
  most   int;
BEGIN
  holds_kind := false;
  IF cardinality(queues) > 1 THEN
    queues := rank_queues(favour, queues, reached, at);
  END IF;
  FOREACH queue IN ARRAY queues LOOP
    CONTINUE WHEN queue.age IS NULL;
    IF opened >= claim.want + claim.spare THEN
      quotas[queue.place] := 0;
      CONTINUE;
    END IF;
    kind := kinds[(queue.place + 2) / 3];
    IF kind.names IS NULL THEN
      kind := hold_kind(coalesce(queue.names, ARRAY[queue.kind]), queue.limited, queue.age, NOT holds_kind);
      kinds[(queue.place + 2) / 3] := kind;
      holds_kind := holds_kind OR kind.key IS NOT NULL;
    END IF;
    -- Late jobs need no start, so a claim may take more of them.
    quota := least(quotas[queue.place], claim.want / (opened + 1) + 1, kind.places, kind.starts + sign(kind.starts) * claim.spare);
    quotas[queue.place] := quota;
    CONTINUE WHEN quota <= 0;
    opened := opened + 1;
    IF queue.first_turn <= at THEN
      -- The server has room for some thousand locks of all sessions.
      most  := least(quota + claim.spare / opened, 99 / opened + 1);
      front := take_turns(queue, most, at);
      lanes := lanes || front;
      IF cardinality(front) = most THEN
        crowded[queue.place]  := queue.age;
        crowded[-queue.place] := (SELECT t.due FROM turn_of(queue.kind, (front[most]).lane, queue.priority) t);
      ELSIF NOT queue.limited THEN
        visits := visits || join_turns(queue, front, most - cardinality(front), at);
      END IF;
    END IF;
    IF queue.first_job IS NOT NULL THEN
      visits := visits || unlocked_visit(queue, '', coalesce(to_timestamp(reached.laneless[queue.place]), '-infinity'), queue.first_job);
    END IF;
  END LOOP;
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
  SELECT j.created_at, j.id, min(j.visible_at) OVER (), count(*) OVER () >= most INTO created_at, id, first_due, is_cut
  FROM unnest(names) n (kind), LATERAL (
    SELECT j.created_at, j.id, j.visible_at FROM live j
    WHERE j.kind = n.kind AND j.lane = lane AND j.visible_at BETWEEN since AND at AND j.state > 0 AND j.run_count = 0 AND j.lane > ''
    ORDER BY j.visible_at, j.id LIMIT most) j
  ORDER BY j.created_at, j.id LIMIT 1;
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
  IF names_of(joined[1]) <> joined OR NOT kept && kinds_of_worker OR has_other_version(joined, kept) THEN
    RETURN;
  END IF;
  IF NOT (SELECT bool_and(move_rules(n.name, kept[1])) FROM unnest(joined) n (name) WHERE n.name <> ALL (kept)) THEN
    RETURN;
  END IF;
  -- Each name has the cooldown of the whole kind already.
  UPDATE kind_state s
  SET is_parting = false, names = CASE WHEN s.kind = ANY (kept) AND cardinality(kept) > 1 THEN kept END,
    cools_until = CASE WHEN s.kind = ANY (kept) THEN s.cools_until END
  WHERE s.kind = ANY (joined);
  -- This joins the names that have waited, and those that leave together.
  PERFORM apply_declarations(joined);
END
$$;

CREATE FUNCTION frozen_schema.pass_on_keys(job bigint, successor bigint, next_kind text) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
  -- The kind was renamed. Senders find the successor under either name, whichever version of the code they have.
  INSERT INTO once (kind, key, job_id, lane, expires_at, is_over)
  SELECT DISTINCT ON (o.key) next_kind, o.key, job, o.lane, o.expires_at, o.is_over FROM once o
  WHERE o.job_id = job AND is_once_key(o.key) AND o.kind <> next_kind COLLATE "C"
    AND NOT EXISTS (
      SELECT FROM once taken
      WHERE taken.kind = next_kind COLLATE "C" AND taken.key = o.key AND holds_key(taken.job_id, o.key, true)
      OFFSET 0)
  ON CONFLICT (kind, key) DO UPDATE SET job_id = job;
  PERFORM remember_signal_ids(job, NULL, true);
  UPDATE once o SET job_id = successor, lane = (SELECT l.lane FROM live l WHERE l.id = successor)
  WHERE o.job_id = job AND is_once_key(o.key);
END
$$;

CREATE FUNCTION frozen_schema.pass_on_signals(job bigint, successor bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
  UPDATE journal e SET job_id = successor, run_no = 0, note = signal_note(m.name, m.nth::int)
  FROM (
    SELECT s.tid, u.name, row_number() OVER (PARTITION BY u.name ORDER BY u.nth) AS nth
    FROM unread_signals(job) u
    CROSS JOIN LATERAL (SELECT s.ctid AS tid FROM journal s WHERE s.job_id = job AND s.id = u.entry AND s.claimed_at IS NULL OFFSET 0) s) m
  -- Trap: only a plain equality joins by TID. With ANY, the server reads the journals of all jobs.
  WHERE e.ctid = m.tid;
END
$$;

CREATE FUNCTION frozen_schema.passed_over(kind text, dedup_key text, skip bigint[], debounces boolean, until_ended boolean) RETURNS bigint[]
    LANGUAGE plpgsql STABLE
    AS $$
#variable_conflict use_variable
BEGIN
  RETURN skip || ARRAY(
    SELECT c.id FROM (
      SELECT j.id, u.is_taken, row_number() OVER (PARTITION BY u.is_taken ORDER BY j.id DESC) AS nth
      FROM live j, LATERAL (SELECT until_ended IS TRUE AND j.unique_key IS NOT NULL) u (is_taken)
      WHERE j.kind = (kind COLLATE "C") AND j.dedup_key = (dedup_key COLLATE "C") AND j.state < 2 AND j.id <> ALL (coalesce(skip, '{}'))
        AND takes_tasks(j.id, j.run_count)) c
    WHERE c.is_taken OR debounces AND c.nth > 1);
END
$$;

CREATE FUNCTION frozen_schema.pay_rates(taken frozen_schema.claim_offer[], visits frozen_schema.lane_visit[], kinds frozen_schema.held_kind[], at timestamp with time zone) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
  PERFORM count_starts((visits[t.visit]).kind || array_remove(s.names, (visits[t.visit]).kind), s.lane, s.rate, count(*)::int, min(t.created_at), at)
  FROM unnest(taken) t, LATERAL (
    SELECT (visits[t.visit]).names, (visits[t.visit]).lane, (visits[t.visit]).rate
    UNION ALL
    SELECT (kinds[(t.place + 2) / 3]).names, '', (kinds[(t.place + 2) / 3]).rate) s
  WHERE NOT t.is_late AND (s.rate).starts IS NOT NULL
  GROUP BY (visits[t.visit]).kind, s.names, s.lane, s.rate;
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
  choice CONSTANT record := choose_by_turns(claim, NULL, '{}', start);
BEGIN
  PERFORM note_change(j.kind, j.priority, j.lane, j.created_at) FROM live j WHERE j.ctid = ANY (choice.tids) AND j.lane > '';
  PERFORM wake_workers(w.kind) FROM unnest(choice.wakes) w (kind)
  WHERE w.kind <> ALL (claim.kinds) OR cardinality(choice.tids) >= claim.want;
  RETURN QUERY
  SELECT t.tid, (SELECT j.id FROM live j WHERE j.ctid = t.tid), choice.at, choice.more OR choice.busy,
    CASE WHEN choice.more THEN 0 ELSE choice.free_in END, choice.limited, choice.served AND choice.tids <> '{}'
  FROM unnest(NULL::tid || choice.tids) t (tid);
END
$$;

CREATE FUNCTION frozen_schema.push_or_start(kind text, payload json, once_key text, name text, value json, id text DEFAULT NULL::text, priority integer DEFAULT 1, lane text DEFAULT NULL::text, notify boolean DEFAULT true) RETURNS text
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  IF once_key IS NULL THEN
    RAISE EXCEPTION 'venturi: the once key is NULL, but the job is found by it' USING ERRCODE = '22023';
  END IF;
  PERFORM check_new_job(payload, lane);
  RETURN (send_or_start(ARRAY[kind], once_key, name, value, id, payload, priority, lane,
                        trace => NULL, notify => coalesce(notify, true))).answer;
END
$$;

CREATE FUNCTION frozen_schema.push_signal(job bigint, name text, value json, id text DEFAULT NULL::text, notify boolean DEFAULT true) RETURNS text
    LANGUAGE sql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$ SELECT send_signal(job, NULL, NULL, name, value, true, id, notify) $$;

CREATE FUNCTION frozen_schema.push_signal_key(kind text, once_key text, name text, value json, id text DEFAULT NULL::text, notify boolean DEFAULT true) RETURNS text
    LANGUAGE sql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$ SELECT send_signal(NULL, ARRAY[kind], once_key, name, value, true, id, notify) $$;

CREATE FUNCTION frozen_schema.rank_queues(favour frozen_schema.claim_favour, queues frozen_schema.claim_queue[], reached frozen_schema.claim_cursor, at timestamp with time zone) RETURNS frozen_schema.claim_queue[]
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  RETURN ARRAY(
    SELECT (q.place, q.kind, q.priority, q.names, q.limited, q.first_change, q.first_turn, q.first_job, q.oldest)::claim_queue
    FROM (
      SELECT q.*, least(q.age, min(least(q.age, o.since)) FILTER (WHERE q.first_turn <= at) OVER kind) AS oldest
      FROM unnest(queues) q, LATERAL (
        SELECT CASE WHEN q.first_turn <= to_timestamp(reached.old_turns[q.place]) THEN to_timestamp(reached.old_ages[q.place]) END) o (since)
      WHERE q.age IS NOT NULL
      WINDOW kind AS (PARTITION BY q.priority, coalesce(q.names[1], q.kind))) q
    ORDER BY urgency(favour, q.priority, q.oldest), q.oldest, q.first_turn);
END
$$;

CREATE FUNCTION frozen_schema.rate_in_claim(kind text, INOUT rate frozen_schema.rate) RETURNS frozen_schema.rate
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  batch CONSTANT json := nullif(current_setting('venturi.lingers', true), '')::json -> kind;
BEGIN
  IF batch IS NOT NULL AND rate.starts IS NOT NULL THEN
    rate.burst := burst_of_batches(rate, (batch ->> 0)::int, (batch ->> 1)::double precision);
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.rate_of(starts integer, period double precision, burst integer, windows double precision[]) RETURNS frozen_schema.rate
    LANGUAGE sql IMMUTABLE
    AS $$
  SELECT (starts, least(greatest(period, 0.000001), 3153600000), burst, coalesce(windows, '{}'))::rate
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
    SELECT 3 * k.nth::int - 2 + t.priority AS place, t.* FROM unnest(claim.kinds) WITH ORDINALITY k (kind, nth), LATERAL (
      SELECT t.ctid AS tid, t.kind, t.lane, t.priority, t.passed_at FROM turn t
      WHERE t.kind = k.kind AND t.priority >= claim.floor AND t.passed_at IS NOT NULL ORDER BY t.priority, t.passed_at LIMIT 4) t
    WHERE claim.room[k.nth] <> 0
  LOOP
    CONTINUE WHEN NOT lock_lane(passed.kind, names_of(passed.kind), passed.lane);
    UPDATE turn t SET due = t.passed_at, passed_at = NULL WHERE t.ctid = passed.tid;
    IF reached.turns[passed.place] >= date_part('epoch', passed.passed_at) THEN
      reached.turns[passed.place] := date_part('epoch', passed.passed_at);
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
  IF to_regproc('recheck_from_coordinator') IS NULL THEN
    PERFORM note_rules(kind, '');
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
  IF NOT EXISTS (SELECT FROM once o WHERE o.job_id = job AND is_once_key(o.key)) AND EXISTS (
    SELECT FROM journal e
    WHERE e.job_id = job AND e.event + 0 = 14 AND e.attachment IS NULL AND e.part_of IS NOT NULL)
  THEN
    RAISE EXCEPTION 'venturi: job % has closed a series, and a new job has taken its key; let it complete', job
      USING ERRCODE = '22023';
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.relay_news(sender bigint, extends boolean) RETURNS text
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
DECLARE
  taken CONSTANT record := take_news(extends);
BEGIN
  PERFORM set_config('synchronous_commit', 'off', true);
  IF taken.renewed OR taken.news IS NOT NULL THEN
    PERFORM send_news(taken.jobs, taken.news, '{}');
    PERFORM pg_notify((current_schemas(false))[2], format('v1;*;3153600000000;relay=%s;commits=%s', coalesce(sender, 0), taken.commits));
  END IF;
  RETURN coalesce(taken.state, 'open');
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
  UPDATE chain_link link SET job_id = new_id
  WHERE link.job_id = old_id AND (named_entry(new_id, 'continue_as (predecessor)', false)).id IS NOT NULL;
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
  -- A key, output or a link may outlast its job.
  highest       bigint := greatest((SELECT max(o.job_id) FROM once o), (SELECT max(o.job_id) FROM output o),
                                   (SELECT max(link.job_id) FROM chain_link link));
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
    SELECT its_kind, job, run, count(*) FROM unread_signals(job) HAVING count(*) > 0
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
  DELETE FROM limits l WHERE l.kind = ANY (own) AND l.lane = of_lane AND NOT l.declared;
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
    SELECT l.id, l.run_count
    FROM (SELECT DISTINCT i.id FROM unnest(ids) i (id)) a
    CROSS JOIN LATERAL (SELECT l.* FROM live l WHERE l.id = a.id AND l.state + 0 = 1 OFFSET 0) l
    CROSS JOIN LATERAL (
      SELECT p.waits FROM journal p, generate_series(1, (SELECT 1)) in_order
      WHERE p.job_id = l.id AND p.run_no BETWEEN l.run_count AND l.run_count AND p.claimed_by IS NOT NULL ORDER BY p.run_no LIMIT 1) p
    WHERE EXISTS (SELECT FROM jsonb_array_elements(p.waits) w (wait) WHERE wait_is_over(l.id, w.wait))
    ORDER BY l.id),
  woken AS (
    UPDATE live j SET state = CASE WHEN j.lane > '' THEN -1 ELSE 0 END, visible_at = now()
    WHERE j.id = ANY (ARRAY(
      SELECT CASE WHEN is_patient
        THEN (SELECT l.id FROM live l WHERE l.id = d.id AND l.run_count = d.run_count AND l.state + 0 = 1 FOR NO KEY UPDATE)
        ELSE (SELECT l.id FROM live l WHERE l.id = d.id AND l.run_count = d.run_count AND l.state + 0 = 1
              FOR NO KEY UPDATE SKIP LOCKED) END
      FROM due d))
    RETURNING j.id, j.kind)
  SELECT w.id, 0, w.kind::text COLLATE "default" FROM woken w
  UNION ALL
  SELECT s.id, 1, NULL FROM (SELECT d.id FROM due d EXCEPT SELECT w.id FROM woken w) s, note_wake(s.id);
END
$$;

CREATE FUNCTION frozen_schema.resumed_at(names text[], lane text) RETURNS timestamp with time zone
    LANGUAGE plpgsql STABLE
    AS $$
#variable_conflict use_variable
BEGIN
  RETURN (
    SELECT coalesce(max(s.released_at), '-infinity') FROM unnest(names) n (kind)
    CROSS JOIN LATERAL (SELECT s.released_at FROM lane s WHERE s.kind = n.kind AND s.lane = lane OFFSET 0) s);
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
  due      timestamptz := due_time(task, at, pending.id, false);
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
    state = CASE WHEN due > at THEN 1
                 WHEN task.lane IS NOT NULL THEN -1
                 ELSE 0 END,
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

  RETURN (CASE WHEN is_of_both THEN 'merged' ELSE 'replaced' END, pending.id, due,
    due < pending.visible_at
      OR task.priority < pending.priority
      OR coalesce(task.lane, '') <> coalesce(pending.lane, '')
      -- Workers claim only after their own promotion, so they must hear of another change of the state.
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
  held.names := ARRAY[job.kind];
  SELECT 0 INTO held.places
  FROM limits_of(held.names, '') rule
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
    SELECT * INTO reason, next_at, next_id FROM next_after_promotion(names, lane, rules.stops, at);
  END IF;
  IF reason IS NULL AND rules.most IS NOT NULL THEN
    room   := rules.most - (SELECT cardinality(r.claims) FROM runs_in_lane(names, lane, '-infinity') r);
    reason := CASE WHEN room <= 0 THEN 'full lane' END;
  END IF;
  IF reason IS NULL AND rules.rate IS NOT NULL THEN
    SELECT least(room, r.starts), r.opens INTO room, free_at FROM room_in_rate(names, lane, rules.rate, at, at) r (starts, opens);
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
  paced  CONSTANT double precision := pace.burst - debt_of(state, pace, since, at);
  fewest bigint := rate.starts;
  period interval;
  unused bigint;
BEGIN
  -- The first pass is for the rate itself.
  FOR pass IN 0 .. coalesce(array_length(rate.windows, 1), 0) LOOP
    unused := coalesce(rate.windows[pass][1], rate.starts);
    period := make_interval(secs => coalesce(rate.windows[pass][2], rate.period));
    FOR nth IN 1 .. coalesce(cardinality(state.times), 0) LOOP
      EXIT WHEN unused <= 0 OR state.times[nth] <= at - period;
      unused  := unused - state.starts[nth];
      free_at := greatest(free_at, CASE WHEN unused <= 0 THEN state.times[nth] + period END);
    END LOOP;
    fewest := least(fewest, unused);
  END LOOP;
  IF paced < 1 THEN
    free_at := greatest(free_at, at + make_interval(secs => (1 - paced) * rate.period / rate.starts + 0.000001));
  END IF;
  IF (state.cools_until > at OR names[2] IS NOT NULL) AND cooldown_of(names, lane, at) IS NOT NULL THEN
    room    := 0;
    free_at := greatest(free_at, cooldown_of(names, lane, at));
  ELSIF paced IS NOT NULL THEN
    room := greatest(least(fewest, floor(paced)), 0);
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
      -- Even without an old snapshot, the index returns the ended jobs of the last few claims.
      runs   := runs_of_kind(name, 100 + 3 * least(rule.in_all, 1000));
      places := places - cardinality(runs.ids);
      IF runs.wants_list THEN
        PERFORM set_config('venturi.listed', array_append(array_remove(s.names, name), name)::text, true)
        FROM (SELECT nullif(current_setting('venturi.listed', true), '')::text[]) s (names);
      END IF;
    END LOOP;
  END IF;
  IF rule.kind_starts IS NOT NULL AND coalesce(places > 0, true) THEN
    SELECT * INTO starts, free_at
    FROM room_in_rate(names, '', rate_of(rule.kind_starts, rule.kind_period, rule.kind_burst, rule.kind_windows), since, at);
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.rules_changed() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    AS $$
DECLARE
  of_kind CONSTANT text[] := '{in_all,kind_starts,kind_period,kind_burst,kind_windows,changed_at}';
BEGIN
  IF TG_TABLE_SCHEMA <> (current_schemas(false))[2] THEN
    PERFORM refuse_foreign_table();
  END IF;
  IF current_setting('venturi.declaring', true) = 'inherited' THEN
    RETURN NULL;
  ELSIF TG_NAME ^@ 'names_changed' THEN
    -- Only a restore inserts a row with names that is marked already. Its limits may be still to come, so the mark has to stay.
    IF OLD.names IS DISTINCT FROM NEW.names AND NOT (TG_OP = 'INSERT' AND NEW.needs > 0) THEN
      PERFORM mark_limited(names_of(coalesce(NEW.kind, OLD.kind))), note_rules(coalesce(NEW.kind, OLD.kind), '');
    END IF;
  ELSIF NOT NEW.declared AND (OLD.kind, OLD.lane) = (NEW.kind, NEW.lane)
      AND EXISTS (SELECT FROM kind_state s WHERE s.kind = NEW.kind AND s.names IS NOT NULL) THEN
    -- They now count instead of those of another name, even if the change was made by hand.
    UPDATE limits l SET changed_at = now()
    WHERE l.kind = NEW.kind AND l.lane = NEW.lane AND NOT l.declared AND l.changed_at = OLD.changed_at AND l.changed_at < now();
    PERFORM note_rules(NEW.kind, NEW.lane);
  ELSIF to_jsonb(OLD) - of_kind IS DISTINCT FROM to_jsonb(NEW) - of_kind THEN
    PERFORM note_rules(r.kind, r.lane) FROM (SELECT OLD.kind, OLD.lane UNION SELECT NEW.kind, NEW.lane) r (kind, lane);
  END IF;
  RETURN NULL;
END
$$;

CREATE FUNCTION frozen_schema.rules_of_lane(names text[], of_lane text) RETURNS TABLE(most integer, rate frozen_schema.rate, ordered boolean, stops boolean)
    LANGUAGE sql STABLE
    AS $$
  SELECT least(CASE WHEN o.declared IS NULL THEN k.per_lane ELSE o.per_lane END, CASE WHEN k.ordered THEN 1 END),
    CASE WHEN o.lane_starts IS NOT NULL THEN rate_of(o.lane_starts, o.lane_period, o.lane_burst, NULL)
         WHEN o.declared IS NULL AND k.lane_starts IS NOT NULL THEN rate_of(k.lane_starts, k.lane_period, k.lane_burst, k.lane_windows) END,
    k.ordered, k.stops
  FROM (SELECT) one
  LEFT JOIN limits_of(names, '') k ON true
  LEFT JOIN limits_of(names, of_lane) o ON true
  OFFSET 0
$$;

CREATE FUNCTION frozen_schema.ruling_name(names text[], lane text) RETURNS text
    LANGUAGE plpgsql STABLE
    AS $$
#variable_conflict use_variable
BEGIN
  RETURN (
    SELECT n.kind FROM unnest(names) WITH ORDINALITY n (kind, nth)
    CROSS JOIN LATERAL (SELECT l.declared, l.changed_at FROM limits l WHERE l.kind = n.kind AND l.lane = lane OFFSET 0) l
    ORDER BY l.declared, CASE WHEN NOT l.declared THEN l.changed_at END DESC, n.nth LIMIT 1);
END
$$;

CREATE FUNCTION frozen_schema.run_list_of(of_kind text) RETURNS TABLE(tid tid, version bigint, first_version bigint, job_ids bigint[], job_tids tid[])
    LANGUAGE sql STABLE
    AS $$
  SELECT l.ctid, l.version, l.first_version, l.job_ids, l.job_tids FROM run_list l WHERE l.kind = of_kind ORDER BY l.version DESC LIMIT 1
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
    ELSE r.claims END
  FROM runs_in_own_lane(names[1], of_lane, since) r
$$;

CREATE FUNCTION frozen_schema.runs_in_own_lane(of_kind text, of_lane text, since timestamp with time zone) RETURNS TABLE(claims timestamp with time zone[])
    LANGUAGE sql STABLE
    AS $$
  SELECT ARRAY(
    SELECT j.claimed_at FROM live j
    WHERE j.kind = of_kind AND j.state > 0 AND j.state = (SELECT 2::smallint)
      AND j.lane = of_lane AND j.run_count > 0 AND j.claimed_at >= since
    ORDER BY j.claimed_at)
$$;

CREATE FUNCTION frozen_schema.runs_in_shared_lane(lane text, since timestamp with time zone) RETURNS timestamp with time zone[]
    LANGUAGE plpgsql STABLE
    AS $$
#variable_conflict use_variable
BEGIN
  RETURN ARRAY(
    SELECT j.claimed_at FROM live j, generate_series(1, (SELECT 1)) in_order
    WHERE j.lane = lane AND j.state = 2 AND j.lane >= '/' AND j.lane < '0' AND j.claimed_at >= since
    ORDER BY j.claimed_at LIMIT (SELECT NULL::int));
END
$$;

CREATE FUNCTION frozen_schema.runs_of_kind(of_kind text, most_ended integer, OUT ids bigint[], OUT tids tid[], OUT wants_list boolean) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  begun   CONSTANT regclass := to_regclass('live_begun');
  entries CONSTANT bigint := pg_stat_get_xact_tuples_returned(begun);
BEGIN
  SELECT l.job_ids, l.job_tids INTO ids, tids FROM run_list_of(of_kind) l;
  IF ids IS NULL THEN
    SELECT coalesce(array_agg(j.id), '{}'), array_agg(j.ctid) INTO ids, tids FROM live j
    WHERE j.kind = of_kind AND j.state > 0 AND j.state = (SELECT 2) AND j.lane IS NOT NULL AND j.run_count > 0;
    wants_list := pg_stat_get_xact_tuples_returned(begun) - entries - cardinality(ids) > most_ended;
  ELSE
    -- The TID is only a hint. It comes first, because the primary key has an entry for each renewal of the job's lease.
    SELECT coalesce(array_agg(r.id), '{}'), array_agg(j.ctid) INTO ids, tids
    FROM unnest(ids, tids) r (id, tid) CROSS JOIN LATERAL (
      SELECT j.ctid, j.state, j.kind, j.lane FROM live j WHERE j.ctid = r.tid AND j.id + 0 = r.id
      UNION ALL
      SELECT j.ctid, j.state, j.kind, j.lane FROM live j WHERE j.id = r.id
      LIMIT 1) j
    WHERE j.state = 2 AND j.kind = of_kind AND j.lane IS NOT NULL;
    wants_list := true;
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.runs_under_names(names text[], lane text, since timestamp with time zone) RETURNS timestamp with time zone[]
    LANGUAGE plpgsql STABLE
    AS $$
#variable_conflict use_variable
BEGIN
  RETURN ARRAY(SELECT unnest(r.claims) FROM unnest(names) n (kind), runs_in_own_lane(n.kind, lane, since) r ORDER BY 1);
END
$$;

CREATE FUNCTION frozen_schema.saved_starts(names text[], lane text, rate frozen_schema.rate, size integer, linger double precision, at timestamp with time zone, INOUT jobs integer, OUT due timestamp with time zone) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  wanted CONSTANT int := least(jobs, starts_in_linger(rate, size, linger));
  saved  double precision;
BEGIN
  rate.burst := burst_of_batches(rate, size, linger);
  saved      := rate.burst - debt_of(starts_of(names, lane), rate, at, at);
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
  RETURN ARRAY(SELECT s.name FROM schedule s WHERE (s.earlier_jobs || s.last_job) @> ARRAY[job]);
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
  PERFORM pg_notify((current_schemas(false))[2], concat(n.news, CASE WHEN count(*) OVER () <= 128 THEN ';job=' || n.job END))
  FROM unnest(jobs, news) n (job, news) WHERE (n.job = ANY (kept)) IS NOT TRUE;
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
    FROM store_or_start(kinds, key, name, value, signal_id, payload, priority, lane, trace, notify) sent;
  ELSE
    -- citus/passing_on.sql makes it, because on Citus the tables are on another server.
    SELECT sent.* INTO answer, job, kind
    FROM start_from_coordinator(kinds, key, name, value, signal_id, payload, priority, lane, trace, notify) sent;
  END IF;
  IF answer = 'sent' AND kind IS NOT NULL AND notify THEN
    PERFORM announce_wake(kind, job);
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.send_signal(id bigint, kinds text[], key text, name text, value json, notify boolean) RETURNS text
    LANGUAGE sql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$ SELECT send_signal(id, kinds, key, name, value, false, NULL, notify) $$;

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
    -- citus/passing_on.sql makes it, because on Citus the tables are on another server.
    SELECT * INTO sent
    FROM signal_from_coordinator(id, kinds, key, name, value, is_pushed, signal_id, coalesce(notify, true));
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
  held CONSTANT held_kind := hold_kind(ARRAY[queue.kind], queue.limited, queue.age, true);
  ids  bigint[];
  tids tid[];
BEGIN
  IF held.places < claim.want OR held.starts IS NOT NULL THEN
    RETURN NULL;
  END IF;
  SELECT array_agg(j.id), array_agg(j.ctid) INTO ids, tids FROM (
    SELECT j.id, j.ctid, j.losses FROM live j
    WHERE j.state = 0 AND j.kind = queue.kind AND j.priority = queue.priority AND j.created_at >= queue.first_job
      AND coalesce(j.lane, '') = '' AND j.id <> ALL (claim.skip)
      AND (j.xmax = 0 OR NOT may_be_held(j.id, j.dedup_key) OR lock_or_want(j.id))
    ORDER BY j.created_at, j.id LIMIT claim.want FOR NO KEY UPDATE SKIP LOCKED) j
  HAVING count(*) = claim.want AND max(j.losses) < 2;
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
  IF taken <> '{}' THEN
    PERFORM list_runs(t.kind, array_agg(t.id))
    FROM (SELECT claim.kinds[(t.place + 2) / 3] COLLATE "C", t.id FROM unnest(taken) t) t (kind, id)
    GROUP BY t.kind ORDER BY t.kind;
  END IF;
  -- After the last lock, so that starts are counted in the order of their times.
  at := clock_timestamp();
  FOREACH job IN ARRAY taken LOOP
    ids       := array_append(ids, job.id);
    tids      := array_append(tids, job.tid);
    scopes    := array_append(scopes, job.scope);
    served    := array_append(served, job.visit);
    has_rates := has_rates OR coalesce(job.starts, (kinds[(job.place + 2) / 3]).starts) IS NOT NULL;
    IF job.scope IS NULL AND (visits[job.visit]).lane = '' THEN
      reached.laneless[job.place] := date_part('epoch', at);
    END IF;
  END LOOP;
  IF has_rates THEN
    PERFORM pay_rates(taken, visits, kinds, at);
  END IF;
  -- The visits with locks come first.
  IF (visits[1]).scope IS NOT NULL THEN
    stored := store_turns(visits, ids, scopes, served, offered.missed, NOT claim.suspect, at);
    moved  := stored.moved;
    wakes  := stored.wakes;
    IF reached.turns IS NOT NULL AND stored.earliest IS NOT NULL THEN
      reached.turns := ARRAY(SELECT least(unnest(reached.turns), date_part('epoch', stored.earliest)));
    END IF;
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.serve_round(claim frozen_schema.claim_request, INOUT backlog frozen_schema.lane_backlog, vacated frozen_schema.held_lane[], jobs integer, at timestamp with time zone, OUT tids tid[]) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
  of_kind     CONSTANT text COLLATE "C" := claim.kinds[(backlog.place + 2) / 3];
  of_priority CONSTANT smallint := (backlog.place - 1) % 3;
  surveyed_at CONSTANT timestamptz := to_timestamp(backlog.surveyed_at);
  most        int;
  turns       tid[];
  locked      tid[];
  served      text[] COLLATE "C";
  last_turn   timestamptz;
BEGIN
  IF vacated <> '{}' AND changes_that_matter(vacated) <> '{}' THEN
    RETURN;
  END IF;
  SELECT l.per_lane, r.* INTO most, turns, locked, last_turn
  FROM (SELECT) one LEFT JOIN limits_of(ARRAY[of_kind], '') l ON true, LATERAL (
    SELECT array_agg(t.ctid), array_agg(j.ctid), max(t.due)
    FROM (
      SELECT * FROM (
        SELECT t.ctid, t.xmax, t.lane, t.due, t.since, t.checked_at, t.job_ids[1] AS id FROM turn t
        WHERE t.kind = of_kind AND t.priority = of_priority AND t.due BETWEEN to_timestamp(backlog.first_turn - 0.000001) AND surveyed_at
        ORDER BY t.due OFFSET 0) t
      WHERE lock_lane(of_kind, NULL, t.lane) LIMIT jobs) t
    CROSS JOIN LATERAL (
      SELECT j.ctid FROM live j
      WHERE j.id = t.id AND ((j.state, j.kind, j.priority, j.lane, j.created_at) = (-1, of_kind, of_priority, t.lane, t.since)) IS TRUE
        AND j.id <> ALL (claim.skip) AND j.losses < 2
      FOR NO KEY UPDATE SKIP LOCKED) j
    WHERE l.ordered IS NOT TRUE AND coalesce(l.in_all, l.lane_starts, l.kind_starts) IS NULL
      -- A lane that was checked after the survey may have turns for other priorities. So may one after the clock was set back.
      AND t.checked_at < surveyed_at AND NOT t.lane ^@ '/'
      -- If another claim has just moved the turn, a lock on its job would keep that worker from settling it.
      AND t.xmax = 0
      AND (NOT EXISTS (SELECT FROM limits o WHERE o.kind = of_kind AND o.lane > '') OR ruling_name(ARRAY[of_kind], t.lane) IS NULL)
      AND (NOT EXISTS (SELECT FROM cooling_lanes(ARRAY[of_kind], at)) OR cooldown_of(ARRAY[of_kind], t.lane, at) IS NULL)) r
  WHERE NOT EXISTS (SELECT FROM kind_state s WHERE s.kind = of_kind AND (num_nonnulls(s.paused_at, s.names) > 0 OR s.cools_until > at OR s.needs > 1));
  IF cardinality(turns) IS DISTINCT FROM jobs THEN
    RETURN;
  END IF;

  -- A turn that has seen newer limits has another tid. A lane that is full has a miss, and leaves the round.
  WITH moved AS (
    UPDATE turn t SET checked_at = at, rules_hash = NULL, passed_at = NULL, kept_at = NULL, (misses, since, job_ids, job_ages, next_by, running_since, due) = (
      SELECT ((cardinality(n.claims) >= most) IS TRUE)::int, CASE WHEN cardinality(n.claims) >= most THEN t.since ELSE n.ages[2] END,
        n.ids[2:], n.ages[2:], n.ages[cardinality(n.ages)], CASE WHEN most IS NULL THEN t.running_since ELSE least(n.claims[1], at) END,
        CASE WHEN n.ids[2] IS NOT NULL AND (most IS NULL OR cardinality(n.claims) + 1 < most)
             THEN at - interval '1 us' * (jobs - array_position(turns, t.ctid)) END
      FROM (
        SELECT j.*, CASE WHEN most IS NOT NULL THEN r.claims END AS claims
        FROM jobs_of_turn(of_kind, of_priority, t.lane, t.since, t.job_ids, t.job_ages) j, runs_in_own_lane(of_kind, t.lane, t.running_since) r
        OFFSET 0) n)
    WHERE t.ctid = ANY (turns)
    RETURNING t.lane, t.misses)
  SELECT ARRAY(SELECT m.lane FROM moved m WHERE m.misses = 0) INTO served;
  IF cardinality(served) < jobs THEN
    locked := ARRAY(SELECT j.ctid FROM live j WHERE j.ctid = ANY (locked) AND j.lane = ANY (served));
  END IF;
  PERFORM drop_run_list(of_kind);
  tids    := locked;
  backlog := (backlog.place, backlog.limited, backlog.surveyed_at, date_part('epoch', last_turn), date_part('epoch', at));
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
  FOR look IN 1..3 LOOP
    SELECT l.run_count, l.state = 2 INTO runs, is_running FROM live l WHERE l.id = job FOR SHARE;
    runs := coalesce(runs, (SELECT f.run_count FROM finished f WHERE f.id = job FOR KEY SHARE));
    EXIT WHEN runs IS NOT NULL;
  END LOOP;
  IF runs IS NULL OR NOT EXISTS (SELECT FROM unread_signals(job) u WHERE u.name = name AND u.nth = nth) THEN
    RETURN false;
  ELSIF is_running THEN
    RETURN NULL;
  END IF;
  INSERT INTO journal (job_id, run_no, event, at, note, attachment, part_of)
    VALUES (job, greatest(runs, 0), 13, clock_timestamp(), signal_note(name, nth) || ' (set aside)',
            json_build_object('forgotten', json_build_array(name, nth), 'set_aside', coalesce('by ' || by_user, '')), signal_note(name, nth))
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
    AS $$ SELECT send_signal(job, NULL, NULL, name, value, notify) $$;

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
    AS $$ SELECT send_signal(NULL, ARRAY[kind], once_key, name, value, notify) $$;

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
  -- Runs that failed since the pause. A job that fails more often is dead.
  most_runs CONSTANT int := 50;
BEGIN
  RETURN QUERY
    SELECT p.at + make_interval(secs => (w.wait ->> 'seconds')::float8), w.wait ? 'in'
    FROM (
      SELECT r.at, r.waits
      FROM (SELECT e.run_no, e.event, e.at, e.waits FROM journal e, generate_series(1, (SELECT 1)) in_order
            WHERE e.job_id = job AND e.claimed_by IS NOT NULL ORDER BY e.run_no DESC LIMIT most_runs) r
      -- A completed job that was requeued has begun again.
      WHERE r.waits <> '[]' OR r.event = 3 ORDER BY r.run_no DESC LIMIT 1) p
    CROSS JOIN LATERAL jsonb_array_elements(p.waits) w (wait)
    WHERE w.wait ->> 'for' = 'signal' AND w.wait ->> 'name' = name;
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
    ignored := count_starts(ARRAY[job.kind], job.lane, rates[nth], 1, job.created_at, at);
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
    SELECT s.times, s.starts, s.debt, s.memory, (SELECT c.cools_until FROM lane c WHERE c.kind = name AND c.lane = lane)
    INTO state.times, state.starts, state.debt, state.memory, state.cools_until
    FROM stored_starts(name, lane) s;
  ELSE
    SELECT array_agg(u.last ORDER BY u.last DESC, u.jobs), array_agg(u.jobs ORDER BY u.last DESC, u.jobs),
      (array_agg(s.debt ORDER BY u.last DESC, s.debt DESC))[1]
    INTO state.times, state.starts, state.debt
    FROM unnest(names) n (kind) CROSS JOIN LATERAL stored_starts(n.kind, lane) s
    CROSS JOIN LATERAL unnest(s.times, s.starts) u (last, jobs);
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
  RETURN EXISTS (SELECT FROM limits_of(names, '') l WHERE l.stops) AND finished_at > resumed_at(names, lane);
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
      CASE WHEN only_looks THEN 'keep' ELSE decisions[nth] END,
      CASE WHEN only_looks THEN 'look' ELSE expected[nth] END,
      carries[nth], skips[nth]::bigint[], wait, notify, coalesce(traces[nth], own_trace),
      starts_within[nth], once_keys[nth], once_for[nth], NULL, lanes[nth], debounce_at_most[nth],
      until_ended[nth], string_to_array(formerly[nth], chr(10)));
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
  WHERE own.id = job AND own.run_count = run
    AND own.claimed_by = worker AND own.state + 0 = 2
    -- The trigger entry_added checks this again, under a stronger lock.
    AND own.cancel_requested_at IS NULL
  FOR KEY SHARE;
  IF NOT FOUND THEN
    answer := 2;
    RETURN;
  END IF;

  FOR nth IN 1 .. cardinality(kinds) LOOP
    new_ids[nth] := nextval('job_id');
  END LOOP;
  result := json_build_array(coalesce(new_ids[1], 0), coalesce(new_ids[cardinality(kinds)], 0), cardinality(kinds));
  INSERT INTO journal (job_id, run_no, event, note, claimed_at, attachment)
  VALUES (job, run, 15, name, began, result)
  ON CONFLICT DO NOTHING;
  IF NOT FOUND THEN
    SELECT * INTO answer, result FROM earlier_step(job, name, false);
    RETURN;
  END IF;

  WITH given AS (
    SELECT nth, octet_length(payloads[nth]::text) > 1024 AS is_large,
      greatest(coalesce(due_times[nth], now() + make_interval(secs => greatest(delays[nth], 0))), now()) AS due
    FROM generate_series(1, cardinality(kinds)) nth),
  apart AS (
    INSERT INTO payload (job_id, body)
    SELECT new_ids[nth], payloads[nth] FROM given WHERE is_large)
  INSERT INTO live (id, created_at, visible_at, state, lane, kind, priority, payload, trace, start_by, parent, origins)
  SELECT new_ids[nth], now(), due,
    CASE WHEN due > now() THEN 1
         WHEN lanes[nth] > '' THEN -1
         ELSE 0 END,
    lanes[nth], kinds[nth], priorities[nth], CASE WHEN NOT is_large THEN payloads[nth] END,
    coalesce(traces[nth], held.trace), due + make_interval(secs => starts_within[nth]), job, held.origins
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
  task    new_task := (kind, payload, priority, delay, due_at, dedup_key, carry, nullif(trace, ''),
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
      -- Subtracted as numbers, because an infinite time in one row must not fail the jobs beside it.
      due_in              := extract(epoch FROM pending.visible_at) - extract(epoch FROM clock_timestamp());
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
    ignored := store_once_key(task, stored.id, at, CASE WHEN met.earlier_job IS NOT NULL THEN names END);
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
      CASE WHEN answer = 'inserted' AND due_in = 0 THEN ARRAY[id] END);
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.store_once_key(task frozen_schema.new_task, job bigint, at timestamp with time zone, used_names text[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
  IF used_names IS NOT NULL THEN
    PERFORM take_key(used_names, task.once_key, job, task.lane);
  END IF;
  INSERT INTO once (kind, key, job_id, lane, expires_at)
  VALUES (task.kind, task.once_key, job, task.lane, seconds_after(at, task.once_for))
  ON CONFLICT (kind, key) DO UPDATE
  SET job_id = excluded.job_id, lane = excluded.lane, expires_at = excluded.expires_at, is_over = NULL;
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
  IF signal_id IS NOT NULL AND is_signal_id_remembered(NULL, false, names, key, signal_id_note(name, signal_id)) THEN
    answer := 'not needed';
    RETURN;
  END IF;
  SELECT sent.* INTO answer, job, kind FROM store_signal(NULL, names, key, name, value, true, signal_id) sent;
  IF answer IN ('sent', 'not needed') THEN
    RETURN;
  ELSIF job IS NOT NULL THEN
    PERFORM remember_signal_ids(job, NULL, true);
    PERFORM take_key(names, key, job => 0, its_lane => NULL);
  END IF;
  SELECT stored.id, 'started', kinds[1] INTO job, answer, kind
  FROM store_keyed(
    kinds[1], payload, priority, delay => 0, due_at => NULL, dedup_key => NULL, decision => 'keep',
    expected => '*', carry => NULL, skip => NULL, wait => true, notify => notify, trace => trace,
    once_key => key, once_for => 0, lane => lane, until_ended => true, formerly => names) stored;
  PERFORM add_signal(job, 0, name, value, true, signal_id);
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
  looked       bigint;
  looks        int;
BEGIN
  kinds := CASE WHEN id IS NULL THEN with_declared_names(kinds) END;
  -- Meanwhile, the job may move between the two tables as it dies or is requeued, and it may hand over.
  LOOP
    IF id IS NULL THEN
      job := (key_holders(kinds, key))[1];
    ELSE
      job := coalesce(current_job(looked), id);
    END IF;
    looks  := CASE WHEN job = looked THEN looks + 1 ELSE 1 END;
    looked := job;
    SELECT l.kind, l.run_count, l.cancel_requested_at IS NOT NULL INTO kind, runs, is_cancelled
    FROM live l WHERE l.id = job FOR KEY SHARE;
    IF FOUND AND EXISTS (SELECT FROM finished f WHERE f.id = job) THEN
      -- The signals of the finished job would count for the new one.
      RAISE EXCEPTION 'venturi: job % has the ID of a finished job; call the function repair(), and send the signal again', job
        USING ERRCODE = '55000';
    END IF;
    runs := coalesce(runs, hold_dead_job(job));
    EXIT WHEN runs IS NOT NULL OR job IS NULL OR looks = 3;
  END LOOP;
  IF signal_id IS NOT NULL AND is_signal_id_remembered(
    job, runs IS NOT NULL AND is_cancelled IS NOT TRUE, kinds, key, signal_id_note(name, signal_id)) THEN
    answer := 'not needed';
  ELSIF is_cancelled THEN
    answer := 'already finished';
  ELSIF runs IS NOT NULL THEN
    answer := add_signal(job, greatest(runs, 0), name, value, is_pushed, signal_id);
  ELSE
    answer := coalesce((SELECT 'already finished' FROM finished f WHERE f.id = job), 'not found');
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
  PERFORM FROM live held
  WHERE held.id = job AND held.run_count = run
    AND held.claimed_by = worker AND held.state + 0 = 2
  FOR KEY SHARE;
  IF NOT FOUND THEN
    answer := 2;
    RETURN;
  END IF;
  xid := txid_current();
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
          -- A row in wake stands for a cancel that has met a lock on the job.
          job.cancel_requested_at IS NOT NULL
            OR EXISTS (SELECT FROM wake noted WHERE noted.job_id = job.id AND noted.cancels OFFSET 0) AS is_cancelled
        FROM live job
        WHERE job.id = ids[nth] AND job.run_count = runs[nth]
          AND job.claimed_by = worker AND job.state + 0 = 2
          AND (last_steps[nth] IS NULL OR entry_of_step(job.id, last_steps[nth], false) IS NOT NULL)
        FOR KEY SHARE) held ON true),
    stored AS (
      INSERT INTO journal (
        job_id, run_no, event, at, note, attachment, part_of, claimed_at, copies_children)
      SELECT id, runs[nth], CASE WHEN results[nth] IS NULL THEN 14 ELSE 13 END,
        statement_timestamp(), names[nth], results[nth], parts_of[nth], begun[nth], are_copies[nth]
      FROM asked
      WHERE id IS NOT NULL
      ORDER BY id, names[nth]
      ON CONFLICT DO NOTHING
      RETURNING job_id, note, event = 14 AS is_signal)
    SELECT asked.*, EXISTS (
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
      FROM earlier_step(step.id, names[step.nth], results[step.nth] IS NULL);
    END IF;
    at    := clock_timestamp();
    lease := CASE WHEN NOT step.is_cancelled
                  THEN date_part('epoch', step.claim_expires_at) - date_part('epoch', at) END;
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
  WITH next AS MATERIALIZED (
    SELECT v.tid, v.was_due, v.kind, v.lane, v.priority, j.id, j.created_at AS since, least(v.running_since, at) AS running_since, v.rules_hash,
      CASE WHEN v.ordinality = ANY (missed) THEN least(v.misses + 1, 9) ELSE 0 END AS misses,
      CASE WHEN passes AND v.ordinality = ANY (missed) THEN v.due END AS passed_at,
      CASE WHEN v.ordinality = ANY (served) OR j.id IS NULL THEN NULL
           WHEN v.scope = ANY (scopes) AND least(v.places, v.starts) > 0 THEN v.due
           ELSE (SELECT t.kept_at FROM turn t WHERE t.ctid = v.tid) END AS kept_at,
      CASE WHEN j.created_at IS NOT NULL AND v.places > cardinality(array_positions(scopes, v.scope)) THEN coalesce(
        CASE WHEN v.starts IS NOT NULL THEN (room_in_rate(v.names, v.lane, v.rate, at, at)).free_at END,
        at - interval '1 us' * array_position(served, v.ordinality::int),
        CASE WHEN v.ordinality = ANY (missed) THEN retry_at(v.misses, at) ELSE v.due END) END AS due
    FROM unnest(visits) WITH ORDINALITY v
    LEFT JOIN LATERAL (
      SELECT j.id, j.created_at FROM live j
      WHERE j.state = -1 AND j.kind = v.kind AND j.priority = v.priority AND j.lane = v.lane
        AND j.created_at >= v.since AND j.id <> ALL (ids)
      ORDER BY j.created_at, j.id LIMIT 1) j ON true
    WHERE v.scope IS NOT NULL),
  removed AS (DELETE FROM turn t WHERE t.ctid = ANY (ARRAY(SELECT n.tid FROM next n))),
  added AS (
    INSERT INTO turn (due, since, job_ids, running_since, rules_hash, checked_at, priority, misses, kind, lane, passed_at, kept_at)
    SELECT n.due, n.since, ARRAY[n.id], n.running_since, n.rules_hash, at, n.priority, n.misses, n.kind, n.lane,
      CASE WHEN n.due IS NOT NULL THEN n.passed_at END, nullif(n.kept_at, n.due)
    FROM next n)
  SELECT bool_or(n.due IS DISTINCT FROM n.was_due), min(n.due) FILTER (WHERE n.due < coalesce(n.was_due, 'infinity')),
    array_agg(n.kind) FILTER (WHERE n.due < coalesce(n.was_due, 'infinity'))
  INTO moved, earliest, wakes FROM next n;
END
$$;

CREATE FUNCTION frozen_schema.stored_starts(of_kind text, of_lane text) RETURNS TABLE(tid tid, debt double precision, memory double precision, times timestamp with time zone[], starts integer[])
    LANGUAGE sql STABLE
    AS $$
  (SELECT s.ctid, s.debt, s.memory, s.times, s.starts FROM rate_state s WHERE s.kind = of_kind AND s.lane = of_lane ORDER BY s.version DESC LIMIT 1)
  UNION ALL
  SELECT NULL, s.debt, s.memory, s.times, s.starts FROM lane s WHERE s.kind = of_kind AND s.lane = of_lane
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
  slowest rate := (SELECT r FROM unnest(rates) r WHERE r.starts IS NOT NULL ORDER BY r.starts / r.period, r.period LIMIT 1);
BEGIN
  SELECT coalesce(min(least(r.burst, CASE WHEN slowest.starts * ceil(p.periods) > r.starts
                                          THEN greatest(floor(r.starts - slowest.starts * p.periods), 0) + 1 END)), 1)
  INTO slowest.burst
  FROM unnest(rates) r, LATERAL (SELECT r.period::numeric / slowest.period::numeric) p (periods) WHERE r.starts IS NOT NULL;
  SELECT array_agg(ARRAY[w.starts, w.period] ORDER BY w.period) INTO slowest.windows
  FROM (SELECT min(r.starts), (rate_of(1, r.period, 1, NULL)).period FROM unnest(rates) r WHERE r.period <> slowest.period GROUP BY 2) w (starts, period);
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
    (SELECT link.job_id FROM chain_link link, generate_series(1, (SELECT 1)) in_order
     WHERE (link.first_id, link.job_id) > (first, job) AND link.first_id <= first
     ORDER BY link.first_id, link.job_id LIMIT 1),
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
    SELECT f.kind, f.unique_key, f.parent, f.status INTO ended FROM finished f WHERE f.id = job;
    IF ended.unique_key IS NOT NULL AND ended.status > 3 THEN
      RETURN nullif(
        coalesce((SELECT o.job_id FROM once o WHERE o.kind = ended.kind AND o.key = ended.unique_key), 0), job);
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
  SELECT coalesce(array_agg(q.queue ORDER BY (q.queue).priority, (q.queue).age) FILTER (WHERE q.has_any), '{}'),
    array_agg(q.room), bool_or(q.limited), bool_or(q.in_lanes) IS TRUE, bool_or(q.limited AND NOT q.names <@ claim.kinds), min(q.opens_at)
  INTO queues, room, limited, in_lanes, has_kin, opens_at
  FROM (
    SELECT q.room, q.limited, q.names, num_nonnulls(c.xid, t.due, j.created_at) > 0 AS has_any,
      c.xid IS NOT NULL OR q.room > 0 AND (t.due <= at OR q.limited AND j.created_at IS NOT NULL) AS in_lanes,
      CASE WHEN q.cools_until > at THEN q.cools_until WHEN t.due > at THEN t.due END AS opens_at,
      (q.place, q.kind, q.priority, q.names, q.limited, c.xid, t.due, j.created_at,
       CASE WHEN q.room > 0 THEN least(j.created_at, CASE WHEN t.due <= at THEN t.since END) END)::claim_queue AS queue
    FROM (
      SELECT 3 * k.nth::int - 2 + p.priority AS place, k.kind, p.priority, s.names, coalesce(s.needs = 1, false) AS limited, s.cools_until,
        CASE WHEN s.paused_at IS NOT NULL OR s.cools_until > at OR s.needs > 1 OR p.priority < claim.floor THEN 0
             ELSE least(claim.room[place_of_room(claim.room, k.nth::int)], claim.want) END AS room
      FROM unnest(claim.kinds || ''::text) WITH ORDINALITY k (kind, nth)
      LEFT JOIN LATERAL (SELECT * FROM kind_state s WHERE s.kind = k.kind OFFSET 0) s ON true
      CROSS JOIN LATERAL (SELECT unnest(CASE k.kind WHEN '' THEN '{0}'::smallint[] ELSE '{0,1,2}' END)) p (priority)
      OFFSET 0) q
    LEFT JOIN LATERAL (SELECT c.xid FROM changes_behind(q.kind, q.priority, start.changes[q.place], start.open) c LIMIT 1) c ON true
    LEFT JOIN LATERAL (
      SELECT t.due, t.since FROM turn t
      WHERE q.kind > '' AND t.kind = q.kind AND t.priority = q.priority AND t.due >= coalesce(to_timestamp(start.turns[q.place]), '-infinity')
      ORDER BY t.due LIMIT 1) t ON true
    LEFT JOIN LATERAL (
      SELECT j.created_at FROM live j
      WHERE q.kind > '' AND j.state = 0 AND j.kind = q.kind AND j.priority = q.priority
        AND j.created_at >= coalesce(to_timestamp(start.jobs[q.place]), '-infinity')
        AND coalesce(j.lane, '') = '' AND j.id <> ALL (claim.skip) AND (claim.suspect OR j.losses < 2)
      ORDER BY j.created_at, j.id LIMIT 1) j ON true
    OFFSET 0) q;
END
$$;

CREATE FUNCTION frozen_schema.sweep_lanes(sweep frozen_schema.held_lane, most integer) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
  FOR nth IN 1 .. most LOOP
    SELECT j.lane INTO sweep.lane FROM live j
    WHERE j.state = -1 AND j.kind = sweep.kind AND j.priority = sweep.priority AND j.lane > sweep.lane
    ORDER BY j.lane, j.created_at, j.id LIMIT 1;
    IF NOT FOUND THEN
      RETURN;
    END IF;
    PERFORM note_change(sweep.kind, sweep.priority, sweep.lane, '-infinity', sweep.at);
  END LOOP;
  PERFORM note_change(sweep.kind, sweep.priority, sweep.lane, NULL, sweep.at, true);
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
    -- The second pass takes what a sweep has stored.
    FOR pass IN 1 .. 2 LOOP
      most      := greatest(100 - cardinality(lanes) / 3, 2);
      changes   := take_changes(queue, most);
      lanes     := lanes || changes.lanes;
      has_taken := has_taken OR coalesce(changes.lanes, changes.sweeps) IS NOT NULL;
      EXIT WHEN changes.sweeps IS NULL;
      PERFORM sweep_lanes(unnest(changes.sweeps), greatest(most / cardinality(changes.sweeps), 1));
    END LOOP;
    IF queue.kind = '' THEN
      -- Any kind may wait in a shared lane that this claim did not get.
      wakes := ARRAY(SELECT '*' FROM changes_behind('', queue.priority, queue.first_change, NULL) LIMIT 1);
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
    SELECT c.ctid AS tid, c.lane, c.xid AS place, c.since, c.at FROM lane_change c
    WHERE c.kind = queue.kind AND c.priority = queue.priority AND c.xid >= queue.first_change
    ORDER BY c.xid LIMIT 50 * most),
  newest AS (
    SELECT c.ctid AS tid, c.lane, -1 AS place, c.since, c.at FROM lane_change c
    WHERE c.kind = queue.kind AND c.priority = queue.priority AND c.xid >= queue.first_change AND EXISTS (TABLE oldest OFFSET 2 * most)
    ORDER BY c.xid DESC LIMIT most / 2),
  locked AS (
    SELECT l.tids FROM (
      SELECT c.lane, array_agg(c.tid) AS tids FROM (TABLE oldest UNION ALL TABLE newest) c
      GROUP BY c.lane ORDER BY min(c.place), c.lane OFFSET 0) l
    WHERE lock_lane(queue.kind, queue.names, l.lane) LIMIT 2 * most),
  taken AS (DELETE FROM lane_change c WHERE c.ctid = ANY (ARRAY(SELECT unnest(l.tids) FROM locked l)) RETURNING c.*),
  -- A lane may have older jobs whose changes were not read, so its search begins where the reading has stopped.
  -- A job is as old as its transaction, and that begins before its change.
  unread AS (SELECT least(o.since, o.at - interval '1 s') FROM oldest o OFFSET 50 * most - 1)
  SELECT array_agg(t.held) FILTER (WHERE NOT t.sweeps), array_agg(t.held) FILTER (WHERE t.sweeps) INTO lanes, sweeps
  FROM (
    SELECT t.sweeps, (queue.kind, queue.names, t.lane, queue.priority,
      min(least(t.since, (TABLE unread))) FILTER (WHERE t.since IS NOT NULL), min(t.at))::held_lane AS held
    FROM taken t GROUP BY t.lane, t.sweeps) t;
END
$$;

CREATE FUNCTION frozen_schema.take_key(names text[], once_key text, job bigint, its_lane text) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
  -- A completed job has left the IDs of its signals already.
  PERFORM remember_signal_ids(f.id, NULL, true)
  FROM unnest(key_holders(names, once_key)) earlier (id)
  CROSS JOIN LATERAL (
    SELECT f.id FROM finished f WHERE f.id = earlier.id AND f.status + 0 > 3 OFFSET 0) f;
  UPDATE once o SET job_id = job, lane = its_lane, is_over = true
  WHERE o.kind = ANY (names COLLATE "C") AND o.key = once_key COLLATE "C";
END
$$;

CREATE FUNCTION frozen_schema.take_lanes_with_kept_places(claim frozen_schema.claim_request, queues frozen_schema.claim_queue[], at timestamp with time zone) RETURNS frozen_schema.held_lane[]
    LANGUAGE plpgsql
    AS $$
BEGIN
  RETURN ARRAY(
    SELECT (t.kind, t.names, t.lane, t.priority, NULL, NULL)::held_lane FROM (
      SELECT q.kind, q.names, t.lane, q.priority FROM unnest(queues) q, LATERAL (
        SELECT t.lane FROM turn t WHERE t.kind = q.kind AND t.priority = q.priority AND t.due BETWEEN q.first_turn AND at
        ORDER BY t.due LIMIT claim.want) t
      WHERE q.priority < claim.floor AND q.limited LIMIT 50) t
    WHERE CASE WHEN EXISTS (
      SELECT FROM unnest('{1,2}'::smallint[]) p (priority), LATERAL (
        SELECT k.kept_at FROM turn k WHERE k.lane = t.lane AND k.kind = t.kind AND k.priority = p.priority ORDER BY k.checked_at DESC LIMIT 1) k
      WHERE p.priority >= claim.floor AND k.kept_at IS NOT NULL) THEN lock_lane(t.kind, t.names, t.lane) END);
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
  IF NOT session_may_insert('turn') THEN
    RAISE EXCEPTION 'venturi: only the role of a worker may relay notifications' USING ERRCODE = '42501';
  ELSIF NOT pg_try_advisory_xact_lock(outbox_key('relay')) THEN
    RETURN;
  END IF;
  SELECT r.* INTO latest FROM relay r ORDER BY r.open_until DESC LIMIT 1;
  IF NOT opens AND latest.is_over IS NOT FALSE THEN
    state := 'over';
    RETURN;
  END IF;
  remains := latest.open_until - clock_timestamp();
  is_open := latest.is_over IS FALSE AND remains BETWEEN '0' AND '2 s';
  IF NOT opens AND NOT is_open THEN
    ends := pg_try_advisory_xact_lock(outbox_key('write'));
  END IF;

  -- The bounds step over deleted rows that an old snapshot keeps.
  seen := txid_current_snapshot();
  WITH taken AS (
    DELETE FROM outbox o WHERE o.ctid = ANY (ARRAY(
      SELECT n.ctid FROM outbox n WHERE n.xid >= coalesce(latest.next_xid, 0)
      UNION ALL SELECT n.ctid FROM outbox n WHERE n.xid = ANY (latest.open_xids)))
    RETURNING o.*)
  SELECT count(*) FILTER (WHERE t.nth = 1), array_agg(t.job), array_agg(t.news) INTO commits, jobs, news FROM taken t;

  renewed := CASE WHEN is_open THEN remains < '0.75 s' AND (opens OR latest.commits + commits >= enough) ELSE opens END;
  IF renewed OR ends THEN
    DELETE FROM relay r WHERE r.open_until = latest.open_until;
    INSERT INTO relay VALUES (clock_timestamp() + interval '1 s', txid_snapshot_xmax(seen), ends, ARRAY(SELECT txid_snapshot_xip(seen)));
  ELSIF commits > 0 AND latest.commits < enough THEN
    UPDATE relay r SET commits = r.commits + commits WHERE r.open_until = latest.open_until;
  END IF;
  state := CASE WHEN ends THEN 'over' WHEN opens OR is_open THEN 'open' ELSE 'closing' END;
END
$$;

CREATE FUNCTION frozen_schema.take_turns(queue frozen_schema.claim_queue, most integer, at timestamp with time zone) RETURNS frozen_schema.held_lane[]
    LANGUAGE plpgsql
    AS $$
BEGIN
  RETURN ARRAY(
    SELECT (queue.kind, queue.names, t.lane, queue.priority, NULL, NULL)::held_lane
    FROM (SELECT t.lane FROM turn t WHERE t.kind = queue.kind AND t.priority = queue.priority AND t.due BETWEEN queue.first_turn AND at
          ORDER BY t.due OFFSET 0) t
    WHERE lock_lane(queue.kind, queue.names, t.lane) LIMIT most);
END
$$;

CREATE FUNCTION frozen_schema.take_vacated(kinds text[], lanes text[], most integer, at timestamp with time zone) RETURNS frozen_schema.held_lane[]
    LANGUAGE plpgsql
    AS $$
BEGIN
  RETURN ARRAY(
    SELECT (v.kind, NULL, v.lane, 0, NULL, at)::held_lane
    FROM (SELECT unnest(kinds), unnest(lanes), generate_series(1, cardinality(lanes))) v (kind, lane, nth)
    WHERE CASE WHEN v.nth <= most AND NOT EXISTS (SELECT FROM kind_state s WHERE s.kind = ANY (kinds) AND s.names IS NOT NULL)
                 AND lock_lane(v.kind, NULL, v.lane) THEN true
               ELSE note_room(v.kind, v.lane) IS NULL END);
END
$$;

CREATE FUNCTION frozen_schema.take_vacated_beside(backlog frozen_schema.lane_backlog, kinds text[], lanes text[]) RETURNS frozen_schema.held_lane[]
    LANGUAGE plpgsql
    AS $$
DECLARE
  of_kind  CONSTANT text COLLATE "C" := kinds[1];
  is_held  boolean := backlog.served_at IS NOT NULL AND of_kind = ALL (kinds) AND cardinality(lanes) <= 100;
  vacated  text;
  in_round text[];
BEGIN
  FOREACH vacated IN ARRAY lanes LOOP
    is_held := is_held AND lock_lane(of_kind, NULL, vacated);
  END LOOP;
  IF is_held THEN
    in_round := ARRAY(
      SELECT t.lane FROM turn t
      WHERE t.kind = of_kind AND t.priority = (backlog.place - 1) % 3 AND NOT t.lane ^@ '/'
        AND t.due BETWEEN to_timestamp(backlog.served_at - 0.0001) AND to_timestamp(backlog.served_at)
      ORDER BY t.due);
    IF lanes <@ in_round THEN
      RETURN '{}';
    END IF;
    lanes := ARRAY(SELECT v.lane FROM unnest(lanes) v (lane) WHERE v.lane <> ALL (in_round));
  END IF;
  RETURN take_vacated(kinds[:cardinality(lanes)], lanes, 100, clock_timestamp());
END
$$;

CREATE FUNCTION frozen_schema.takes_tasks(job bigint, run_count integer) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  RETURN NOT EXISTS (SELECT FROM journal step WHERE step.job_id = job AND step.event > 12)
    AND NOT EXISTS (SELECT FROM wanted_job wanted WHERE wanted.job_id = job AND wanted.run_no = run_count);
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
    (SELECT least(coalesce(done, 0) + sum(r.children), 9223372036854775807) FROM child_ranges(job) r HAVING sum(r.children) > 0), total);
END
$$;

CREATE FUNCTION frozen_schema.turn_of(of_kind text, of_lane text, of_priority smallint) RETURNS TABLE(tid tid, due timestamp with time zone, since timestamp with time zone, next_by timestamp with time zone, misses smallint)
    LANGUAGE sql STABLE
    AS $$
  SELECT t.ctid, t.due, t.since, t.next_by, t.misses FROM turn t
  WHERE t.lane = of_lane AND t.kind = of_kind AND t.priority = of_priority ORDER BY t.checked_at DESC LIMIT 1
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
  SELECT l.kind, CASE WHEN l.lane ^@ '/' OR l.is_renamed THEN names_of(l.kind) ELSE ARRAY[l.kind] END, l.lane, p.priority, t.tid, t.due,
    -- A burst of enqueues or a long transaction delivers old changes. But the lane has not waited since before its last check.
    CASE WHEN l.at < t.checked_at THEN t.checked_at ELSE l.at END,
    CASE WHEN t.tid IS NULL THEN '-infinity' ELSE least(t.since, p.since) END, coalesce(t.running_since, '-infinity'),
    CASE WHEN p.since IS NULL THEN t.misses ELSE 0::smallint END, t.rules_hash, coalesce(t.passed_at, t.kept_at)
  FROM (
    SELECT h.name AS kind, h.lane, min(h.at) AS at, bool_or(h.names IS NOT NULL) AS is_renamed,
      min(h.since) FILTER (WHERE h.priority = 0 AND h.kind = h.name) AS high,
      min(h.since) FILTER (WHERE h.priority = 1 AND h.kind = h.name) AS normal,
      min(h.since) FILTER (WHERE h.priority = 2 AND h.kind = h.name) AS low
    FROM (
      SELECT h.*, unnest(CASE WHEN h.lane ^@ '/' THEN kinds_in_lane(h.lane) || h.kind ELSE coalesce(h.names, ARRAY[h.kind]) END) AS name
      FROM unnest(held) h) h
    GROUP BY h.lane, h.name) l
  CROSS JOIN LATERAL (SELECT unnest('{0,1,2}'::smallint[]), unnest(ARRAY[l.high, l.normal, l.low])) p (priority, since)
  LEFT JOIN LATERAL (
    SELECT t.ctid AS tid, t.* FROM turn t WHERE t.lane = l.lane AND t.kind = l.kind AND t.priority = p.priority
    ORDER BY t.checked_at DESC LIMIT 1) t ON true
  WHERE t.tid IS NOT NULL OR p.since IS NOT NULL
$$;

CREATE FUNCTION frozen_schema.unjoined_kinds(declared text[], current_names text[]) RETURNS text[]
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  RETURN ARRAY(SELECT DISTINCT n.kind FROM unnest(declared, current_names) n (name, kind) WHERE n.name <> n.kind AND n.name <> ALL (names_of(n.kind)));
END
$$;

CREATE FUNCTION frozen_schema.unlocked_visit(queue frozen_schema.claim_queue, lane text, due timestamp with time zone, since timestamp with time zone) RETURNS frozen_schema.lane_visit
    LANGUAGE sql IMMUTABLE
    AS $$
  SELECT (NULL, NULL, due, since, NULL, NULL, NULL, queue.place, 2147483647, NULL, NULL, queue.priority, 0, queue.kind, lane,
          CASE WHEN lane > '' THEN queue.names END, NULL, NULL)::lane_visit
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
  -- A receipt has a name of at most 200 bytes at its start.
  longest   CONSTANT int := 1000;
  numbered  CONSTANT text := '^(.*) [(]signal ([0-9]{1,9})[)]$';
  won       CONSTANT text := '^[[]"signal",(".*")(?:,([0-9]{1,9}))?[]]$';
  took      CONSTANT text := '^[{]"took":[[]([0-9]{1,9}),';
  forgotten CONSTANT text := E'^[{]"forgotten" ?: ?[[]("(?:[^"\\\\]|\\\\.)*"), ?([0-9]{1,9})[]]';
BEGIN
  RETURN QUERY
  -- Only the index journal_step has this order. It leaves out the runs, of which a job may have very many.
  WITH entries AS MATERIALIZED (
    SELECT e.* FROM journal e, generate_series(1, (SELECT 1)) in_order
    WHERE e.job_id = job AND e.event > 12 ORDER BY e.note LIMIT (SELECT NULL::int)),
  signals AS (
    SELECT e.id, e.part_of IS NOT NULL AS is_pushed, CASE WHEN e.note <> coalesce(e.part_of, '') THEN m.parts END AS parts, e.note
    FROM entries e, regexp_match(e.note COLLATE "C", numbered) m (parts)
    WHERE e.event = 14 AND e.attachment IS NOT NULL AND e.waits IS NOT NULL),
  steps AS MATERIALIZED (
    SELECT e.part_of, left(e.attachment::text, longest) COLLATE "C" AS start FROM entries e WHERE e.event = 13),
  facts (fact, quoted, nth, entry, is_pushed) AS (
    SELECT 'sent', to_json(coalesce(s.parts[1], s.note))::text COLLATE "C", coalesce(s.parts[2]::int, 1), s.id, s.is_pushed FROM signals s
    UNION ALL
    SELECT 'taken', m.parts[1], coalesce(m.parts[2]::int, 1), NULL, NULL
    FROM steps s, regexp_match(s.start, won) m (parts) WHERE s.part_of IS NULL AND m.parts IS NOT NULL
    UNION ALL
    SELECT 'taken', to_json(s.part_of)::text, m.parts[1]::int, NULL, NULL
    FROM steps s, regexp_match(s.start, took) m (parts) WHERE s.part_of IS NOT NULL AND m.parts IS NOT NULL
    UNION ALL
    SELECT 'forgotten', m.parts[1], m.parts[2]::int, NULL, NULL
    FROM steps s, regexp_match(s.start, forgotten) m (parts) WHERE s.part_of IS NOT NULL AND m.parts IS NOT NULL),
  judged AS (
    SELECT f.*, max(f.nth) FILTER (WHERE f.fact = 'taken') OVER (PARTITION BY f.quoted) AS last_taken,
      bool_or(f.fact = 'forgotten') OVER (PARTITION BY f.quoted, f.nth) AS is_forgotten
    FROM facts f)
  SELECT j.entry, (j.quoted::json #>> '{}') COLLATE "default", j.nth FROM judged j
  WHERE j.fact = 'sent' AND NOT j.is_forgotten AND (j.last_taken IS NULL OR j.is_pushed AND j.nth > j.last_taken)
  ORDER BY j.entry;
END
$_$;

CREATE FUNCTION frozen_schema.unserved_with_changes(most integer) RETURNS text[]
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
  kinds text[] := '{}';
  low   text COLLATE "C" := '';
  high  text COLLATE "C";
BEGIN
  FOREACH high IN ARRAY ARRAY(SELECT DISTINCT unnest(w.kinds) COLLATE "C" FROM (SELECT w.kinds FROM worker w ORDER BY w.name) w ORDER BY 1) || NULL::text LOOP
    WHILE cardinality(kinds) < most LOOP
      IF high IS NULL THEN
        SELECT c.kind INTO low FROM lane_change c WHERE c.kind > low ORDER BY c.kind LIMIT 1;
      ELSE
        SELECT c.kind INTO low FROM lane_change c WHERE c.kind > low AND c.kind < high ORDER BY c.kind LIMIT 1;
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
  SELECT CASE WHEN favour.floor BETWEEN 1 AND priority AND age < favour.passed_at THEN priority - 3 ELSE priority END
$$;

CREATE FUNCTION frozen_schema.urgent_at(visible_at timestamp with time zone, start_by timestamp with time zone) RETURNS timestamp with time zone
    LANGUAGE sql STABLE
    AS $$
  SELECT CASE WHEN isfinite(visible_at) AND isfinite(start_by) THEN visible_at + (start_by - visible_at) / 2 END
$$;

CREATE FUNCTION frozen_schema.visit_lanes(held frozen_schema.held_lane[], kinds text[], reached frozen_schema.claim_cursor, at timestamp with time zone) RETURNS frozen_schema.lane_visit[]
    LANGUAGE plpgsql
    AS $$
BEGIN
  RETURN ARRAY(
    SELECT (lane_key(t.names[1], t.lane), t.was_due, least(coalesce(t.passed_at, t.was_due, t.changed_at), at), t.since,
      CASE WHEN c.claims IS NULL THEN b.running_since ELSE least(c.claims[1], d.first_due, at) END,
      -- Behind an overdue job, the lane offers none. So it is tried again, as if that job were locked. Its removal stores no change.
      -- Those that became due later don't count, because a stream of them would never end.
      CASE WHEN (d.is_cut OR (d.created_at, d.id) < (o.created_at, o.id))
             AND d.first_due <= (SELECT j.visible_at FROM live j WHERE j.id = o.id) THEN '-infinity' ELSE o.created_at END, o.id,
      3 * array_position(kinds, t.kind) - 2 + t.priority,
      CASE WHEN r.ordered AND (o.kind = t.kind AND o.priority = t.priority) IS NOT TRUE THEN 0
           ELSE coalesce(r.most - cardinality(c.claims), 2147483647) END,
      CASE WHEN r.rate IS NOT NULL OR t.names[2] IS NOT NULL OR EXISTS (SELECT FROM cooling_lanes(kinds || ''::text, at))
           THEN (room_in_rate(t.names, t.lane, r.rate, t.since, at)).room END,
      t.tid, t.priority, t.misses, t.kind, t.lane, t.names, r.rate, h.rules_hash)::lane_visit
    FROM (SELECT t.*, min(t.since) OVER (PARTITION BY t.lane) AS oldest FROM turns_of_lanes(held) t) t
    CROSS JOIN LATERAL rules_of_lane(t.names, t.lane) r
    CROSS JOIN LATERAL (SELECT hash_of_rules(t.names, r.ordered)) h (rules_hash)
    CROSS JOIN LATERAL (SELECT CASE WHEN t.rules_hash IS DISTINCT FROM h.rules_hash THEN '-infinity' ELSE t.running_since END) b (running_since)
    CROSS JOIN LATERAL (
      SELECT CASE WHEN r.most IS NOT NULL THEN c.claims END AS claims FROM runs_in_lane(t.names, t.lane, b.running_since) c OFFSET 0) c
    -- A change that is not taken yet may stand for an older job.
    CROSS JOIN LATERAL next_in_order(t.names, t.lane, r.stops, CASE WHEN r.ordered AND c.claims = '{}' AND t.since IS NOT NULL THEN
      CASE WHEN reached.changes IS NOT NULL AND t.names <@ kinds AND t.lane <> ALL ((SELECT changed_lanes(kinds, reached))::text[])
           THEN t.oldest ELSE '-infinity' END END) o
    -- A job may be due before its transaction commits. The search grows with the wait for a retry, because all these jobs may be locked.
    CROSS JOIN LATERAL overdue_in_lane(
      t.names, t.lane, CASE WHEN r.ordered THEN b.running_since - interval '10 s' END, at, 1000 << 2 * coalesce(t.misses, 0)) d);
END
$$;

CREATE FUNCTION frozen_schema.wait_is_over(job bigint, wait jsonb) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
#variable_conflict use_variable
DECLARE
  is_signal CONSTANT boolean := wait ->> 'for' = 'signal';
  name      CONSTANT text := signal_note(wait ->> 'name', coalesce((wait ->> 'nth')::int, 1));
  entry     record;
BEGIN
  IF wait ->> 'for' NOT IN ('signal', 'children') THEN
    RETURN false;
  END IF;
  SELECT CASE e.event WHEN 15 THEN (e.attachment ->> 0)::bigint END AS first,
         CASE e.event WHEN 15 THEN (e.attachment ->> 1)::bigint END AS last
    INTO entry
    FROM journal e, generate_series(1, (SELECT 1)) in_order
    WHERE e.job_id = job AND e.note BETWEEN name AND name AND e.event > 12 AND (e.event = 14) = is_signal
    ORDER BY e.note LIMIT 1;
  IF is_signal THEN
    RETURN FOUND;
  ELSIF NOT FOUND THEN
    -- The server has lost the children in a failover, but not the pause after them. The next run enqueues them again.
    RETURN true;
  END IF;
  PERFORM FROM live c, generate_series(1, (SELECT 1)) in_order
    WHERE c.parent BETWEEN job AND job AND c.id BETWEEN entry.first AND entry.last ORDER BY c.parent, c.id LIMIT 1;
  IF NOT FOUND OR NOT wait ? 'or_dead' THEN
    RETURN NOT FOUND;
  END IF;
  PERFORM FROM finished d, generate_series(1, (SELECT 1)) in_order
    WHERE d.parent + 0 BETWEEN job AND job AND d.id BETWEEN entry.first AND entry.last AND d.status + 0 = 4 AND d.parent + 0 IS NOT NULL
    ORDER BY d.parent + 0, d.id LIMIT 1;
  RETURN FOUND;
END
$$;

CREATE FUNCTION frozen_schema.waiting_kinds(claim frozen_schema.claim_request, start text) RETURNS text[]
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  RETURN ARRAY(SELECT q.kind FROM survey_queues(claim, split_part(start, '/', 1)::claim_cursor, clock_timestamp()) s, unnest(s.queues) q);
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
  at    CONSTANT timestamptz := clock_timestamp();
  job   live;
  state record;
  names text[];
  rule  limits;
  kind  record;
  free  record;
  lease timestamptz;
BEGIN
  SELECT * INTO job FROM live l WHERE l.id = job_id;
  IF coalesce(job.state, 2) = 2 THEN
    RETURN;
  ELSIF job.state = 1 AND job.visible_at > at THEN
    reason := 'due time';
    until  := job.visible_at;
    RETURN;
  END IF;
  SELECT * INTO state FROM kind_state s WHERE s.kind = job.kind;
  names := coalesce(state.names, ARRAY[job.kind]);
  SELECT * INTO rule FROM limits_of(names, '');
  -- As in hold_kind.
  IF rule.in_all IS NOT NULL AND EXISTS (SELECT FROM kind_state s WHERE s.kind = ANY (names) AND s.unmarked) THEN
    rule.in_all := rule.in_all - (SELECT count(*) FROM live r WHERE r.state = 2 AND r.kind = ANY (names) AND r.lane IS NULL);
  END IF;
  kind := room_under_names(names, rule, at, at);
  IF state.paused_at IS NOT NULL THEN
    reason := 'paused kind';
  ELSIF state.needs > 1 THEN
    reason := 'newer worker';
  ELSIF state.cools_until > at THEN
    reason := 'cooldown of kind';
    until  := state.cools_until;
  ELSIF least(kind.places, kind.starts) <= 0 THEN
    reason := CASE WHEN kind.free_at IS NULL THEN 'full kind' ELSE 'rate of kind' END;
    until  := kind.free_at;
  ELSIF job.lane > '' THEN
    free   := room_in_lane(names, job.lane, at);
    reason := coalesce(free.reason, CASE WHEN (free.next_at, free.next_id) < (job.created_at, job.id) THEN 'earlier job' END);
    until  := free.free_at;
  END IF;
  IF reason = 'full kind' THEN
    lease := abandoned_until(counted_runs(names, NULL), rule.in_all);
  ELSIF reason = 'full lane' THEN
    lease := abandoned_until(counted_runs(names, job.lane), (SELECT own.most FROM rules_of_lane(names, job.lane) own));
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
  RETURN QUERY SELECT * FROM wake_jobs(ids, after, false);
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
    swept := ARRAY(SELECT w.job_id FROM wake w, generate_series(1, (SELECT 1)) in_order WHERE w.job_id > after ORDER BY w.job_id LIMIT page);
    RETURN QUERY SELECT swept[page], 3, NULL::text WHERE cardinality(swept) = page;
    ids := ARRAY(SELECT DISTINCT unnest(ids || swept));
  END IF;
  FOR wanted IN
    WITH gone AS (
      DELETE FROM wake w WHERE w.ctid = ANY (ARRAY(
        SELECT h.ctid FROM unnest(ids) i (id) CROSS JOIN LATERAL (SELECT h.ctid FROM wake h WHERE h.job_id = i.id FOR UPDATE SKIP LOCKED) h))
      RETURNING w.*)
    SELECT g.cancelled_by, array_agg(g.job_id) AS ids
    FROM gone g
    -- A requeue undoes the cancel.
    WHERE g.cancels AND NOT EXISTS (SELECT FROM journal e WHERE e.job_id = g.job_id AND e.event = 11 AND e.at > g.at OFFSET 0)
    GROUP BY g.cancelled_by
  LOOP
    RETURN QUERY
    SELECT r.* FROM cancel_jobs(wanted.ids, true, true, wanted.cancelled_by, true) c
    CROSS JOIN LATERAL (
      SELECT NULL::bigint, 0, c.held_up WHERE c.answer = 0 AND c.held_up IS NOT NULL
      UNION ALL SELECT c.parent, 1, '' WHERE c.parent IS NOT NULL
      UNION ALL SELECT c.job, CASE c.answer WHEN 1 THEN 2 ELSE 1 END, NULL
        WHERE c.answer IN (1, 7, 8)) r;
  END LOOP;
  RETURN QUERY SELECT * FROM resume_jobs(ids, is_patient);
END
$$;

CREATE FUNCTION frozen_schema.wake_workers(kind text) RETURNS void
    LANGUAGE sql
    AS $$
  SELECT pg_notify((current_schemas(false))[2], format('v1;%s;0', CASE WHEN kind COLLATE "C" ~ '[,;]' THEN '*' ELSE kind END))
$$;

CREATE FUNCTION frozen_schema.wanted_names(kind text) RETURNS text[]
    LANGUAGE plpgsql
    AS $$
#variable_conflict use_variable
DECLARE
  declared CONSTANT text[] := declared_names(kind);
  stored   CONSTANT text[] := (SELECT s.names FROM kind_state s WHERE s.kind = kind);
  gone     text[];
BEGIN
  IF (stored @> declared AND declared_names(stored[1]) IS NULL) IS NOT TRUE THEN
    RETURN declared;
  END IF;
  gone := ARRAY(
    SELECT unnest(s.kind || declared_names(s.kind)) FROM kind_state s
    WHERE s.kind = ANY (stored[2:]) AND s.declared_by = ANY (stored) AND s.kind <> ALL (declared_names(s.declared_by)));
  RETURN CASE WHEN declared && gone THEN declared ELSE ARRAY(SELECT n.name FROM unnest(stored) n (name) WHERE n.name <> ALL (gone)) END;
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
    FROM unnest(kinds) given (name), unnest(names_of(given.name) || given.name) known (name)
    ORDER BY 1);
END
$$;

CREATE FUNCTION frozen_schema.with_origin(origins text[], kind text, lane text) RETURNS text[]
    LANGUAGE plpgsql IMMUTABLE
    AS $$
BEGIN
  IF coalesce(lane, '') = '' OR EXISTS (SELECT FROM generate_subscripts(origins, 1) n WHERE origins[n][1] = kind AND origins[n][2] = lane) THEN
    RETURN origins;
  END IF;
  RETURN origins || ARRAY[ARRAY[kind, lane]];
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
    lane text COLLATE pg_catalog."C"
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

INSERT INTO frozen_schema.chain_link VALUES (24, 24, '2027-01-04 09:38:06.376063+00', '2027-01-05 09:38:06.376063+00', false);
INSERT INTO frozen_schema.chain_link VALUES (25, 24, '2027-01-04 09:38:06.376063+00', '2027-01-05 09:38:06.483999+00', false);
INSERT INTO frozen_schema.chain_link VALUES (26, 24, '2027-01-04 09:38:06.483999+00', '2027-01-05 09:38:06.588916+00', false);
INSERT INTO frozen_schema.chain_link VALUES (27, 24, '2027-01-04 09:38:06.588916+00', '2027-01-05 09:38:06.588916+00', false);

INSERT INTO frozen_schema.declaration VALUES ('chore', 'vm:21635:8535f6b0', '{chore}', NULL, NULL, NULL, NULL, 1, NULL, NULL, 1, false, false, 20, '{0,0,3600}', 3600, 0, NULL, false, false);

INSERT INTO frozen_schema.finished VALUES (5, '2027-01-04 09:38:05.787365+00', '2027-01-04 09:38:05.787365+00', '2027-01-04 09:38:05.789366+00', 0, 0, 1, 5, 5, 'chore', NULL, NULL, '{"name":"cancelled","ballast":""}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (1, '2027-01-04 09:38:05.784761+00', '2027-01-04 09:38:05.784761+00', '2027-01-04 09:38:05.834403+00', 1, 0, 1, 3, 3, 'chore', 'vm:21635:ebfbd581', NULL, NULL, NULL, 'done', '"completed"', NULL, NULL, NULL, NULL, '2027-01-04 09:38:05.828637+00', NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (2, '2027-01-04 09:38:05.785062+00', '2027-01-04 09:38:05.785062+00', '2027-01-04 09:38:05.842193+00', 1, 1, 1, 4, 4, 'chore', 'vm:21635:ebfbd581', NULL, '{"name":"dead","ballast":""}', NULL, 'never', '"dead"', NULL, NULL, NULL, NULL, '2027-01-04 09:38:05.836495+00', NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (10, '2027-01-04 09:38:05.973271+00', '2027-01-04 09:38:05.973271+00', '2027-01-04 09:38:06.067642+00', 1, 0, 1, 3, 3, 'booking', 'vm:21635:e484d010', NULL, '{"account":1,"number":0}', NULL, NULL, NULL, NULL, '1', NULL, NULL, '2027-01-04 09:38:06.065267+00', NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (14, '2027-01-04 09:38:06.054329+00', '2027-01-04 09:38:06.054329+00', '2027-01-04 09:38:06.07318+00', 1, 0, 1, 3, 3, 'chore', 'vm:21635:e484d010', NULL, '{"name":"completed","ballast":"x"}', NULL, 'done', '"completed"', NULL, '', 8, NULL, '2027-01-04 09:38:06.071143+00', NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (18, '2027-01-04 09:38:06.103807+00', '2027-01-04 09:38:06.103807+00', '2027-01-04 09:38:06.142333+00', 1, 0, 1, 3, 3, 'chore', 'vm:21635:eb3623ee', NULL, '{"name":"once","ballast":""}', NULL, 'done', '"once"', NULL, NULL, NULL, NULL, '2027-01-04 09:38:06.13663+00', NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (19, '2027-01-04 09:38:06.106155+00', '2027-01-04 09:38:06.106155+00', '2027-01-04 09:38:06.150165+00', 1, 1, 1, 4, 4, 'refund', 'vm:21635:eb3623ee', NULL, 'null', 'null', 'declined', NULL, NULL, NULL, NULL, NULL, '2027-01-04 09:38:06.145397+00', NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (21, '2027-01-04 09:38:06.164893+00', '2027-01-04 09:38:06.164893+00', '2027-01-04 09:38:06.219263+00', 1, 0, 1, 3, 3, 'poll', 'vm:21635:e7585613', NULL, 'null', NULL, NULL, NULL, NULL, 'feed', NULL, NULL, '2027-01-04 09:38:06.212655+00', NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (25, '2027-01-04 09:38:06.370932+00', '2027-01-04 09:38:06.412706+00', '2027-01-04 09:38:06.481151+00', 2, 0, 1, 3, 3, 'subscription', 'vm:21635:0cff78e0', NULL, '{"customer":7,"month":2}', NULL, 'continued as job 26', NULL, NULL, '7', NULL, 'plan', '2027-01-04 09:38:06.465308+00', NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (26, '2027-01-04 09:38:06.478913+00', '2027-01-04 09:38:06.518884+00', '2027-01-04 09:38:06.586016+00', 2, 0, 1, 3, 3, 'subscription', 'vm:21635:47f09fd8', NULL, '{"customer":7,"month":3}', NULL, 'continued as job 27', NULL, NULL, '7', NULL, 'plan', '2027-01-04 09:38:06.569996+00', NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (29, '2027-01-04 09:38:06.691796+00', '2027-01-04 09:38:06.691796+00', '2027-01-04 09:38:06.737148+00', 1, 1, 1, 4, 4, 'refresh', 'vm:21635:369e4f08', 'equal:3cfa1252a5b35daf11ae8d0574c58c2e', '{"name":"cancelled when dead"}', NULL, 'never', NULL, NULL, NULL, NULL, NULL, '2027-01-04 09:38:06.728122+00', NULL, NULL, '2027-01-04 09:38:06.752134+00', NULL);

INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (1, 3, 1, 6, '2027-01-04 09:38:05.844456+00', 'vm:21635:ebfbd581', 'not yet', '"retried"', NULL, NULL, '2027-01-04 09:38:05.83779+00', NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (2, 4, 1, 7, '2027-01-04 09:38:05.846272+00', 'vm:21635:ebfbd581', NULL, '"paused"', '[]', NULL, '2027-01-04 09:38:05.843259+00', NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (3, 3, 2, 6, '2027-01-04 09:38:05.847849+00', 'vm:21635:ebfbd581', 'not yet', '"retried"', NULL, NULL, '2027-01-04 09:38:05.845222+00', NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (4, 3, 3, 6, '2027-01-04 09:38:05.850018+00', 'vm:21635:ebfbd581', 'not yet', '"retried"', NULL, NULL, '2027-01-04 09:38:05.848385+00', NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (5, 6, 1, 13, '2027-01-04 09:38:06.040367+00', NULL, 'charge', 'true', NULL, NULL, '2027-01-04 09:38:06.034513+00', false);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (6, 6, 1, 7, '2027-01-04 09:38:06.046208+00', 'vm:21635:e484d010', 'sleeps: delivery', NULL, '[{"for": "sleep", "name": "delivery", "seconds": 3600.0}]', NULL, '2027-01-04 09:38:06.033571+00', NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (7, 7, 1, 13, '2027-01-04 09:38:06.051255+00', NULL, 'charge', 'true', NULL, NULL, '2027-01-04 09:38:06.044015+00', false);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (8, 8, 1, 13, '2027-01-04 09:38:06.052033+00', NULL, 'charge', 'true', NULL, NULL, '2027-01-04 09:38:06.050845+00', false);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (9, 8, 1, 15, '2027-01-04 09:38:06.054329+00', NULL, 'parts', '[14, 15, 2]', NULL, NULL, '2027-01-04 09:38:06.052524+00', NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (10, 7, 1, 7, '2027-01-04 09:38:06.056508+00', 'vm:21635:e484d010', 'waits for signal: approval', NULL, '[{"for": "signal", "name": "approval", "seconds": 3600000.0}]', NULL, '2027-01-04 09:38:06.04314+00', NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (11, 9, 1, 13, '2027-01-04 09:38:06.061964+00', NULL, 'charge', 'true', NULL, NULL, '2027-01-04 09:38:06.058462+00', false);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (12, 8, 1, 7, '2027-01-04 09:38:06.062901+00', 'vm:21635:e484d010', 'waits for children: parts', NULL, '[{"for": "children", "name": "parts"}]', NULL, '2027-01-04 09:38:06.050108+00', NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (13, 9, 1, 7, '2027-01-04 09:38:06.067597+00', 'vm:21635:e484d010', 'sleeps: delivery', NULL, '[{"for": "sleep", "name": "delivery", "seconds": 3600.0}]', NULL, '2027-01-04 09:38:06.057926+00', NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (14, 11, 1, 7, '2027-01-04 09:38:06.073126+00', 'vm:21635:e484d010', NULL, NULL, '[]', NULL, '2027-01-04 09:38:06.071143+00', NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (15, 15, 1, 7, '2027-01-04 09:38:06.077861+00', 'vm:21635:e484d010', NULL, '"paused"', '[]', NULL, '2027-01-04 09:38:06.075426+00', NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (16, 9, 1, 14, '2027-01-04 09:38:06.093762+00', NULL, 'approval', '"early"', '[]', NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (17, 23, 0, 14, '2027-01-04 09:38:06.23634+00', NULL, 'message', '"one"', '[]', 'message', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (18, 23, 0, 13, '2027-01-04 09:38:06.236548+00', NULL, 'message (id "1")', '{"sent":true}', NULL, 'message', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (19, 23, 1, 13, '2027-01-04 09:38:06.275522+00', NULL, 'message 1', '["signal","message"]', NULL, NULL, NULL, false);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (20, 23, 1, 13, '2027-01-04 09:38:06.280634+00', NULL, 'echo 1', 'null', NULL, NULL, '2027-01-04 09:38:06.276632+00', false);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (21, 23, 1, 7, '2027-01-04 09:38:06.285454+00', 'vm:21635:2df1549a', 'waits for several things (signal "message", timeout "message 2")', NULL, '[{"in": "message 2", "for": "signal", "nth": 2, "name": "message"}, {"for": "timeout", "name": "message 2", "seconds": 7200000.0}]', NULL, '2027-01-04 09:38:06.269516+00', NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (22, 23, 1, 14, '2027-01-04 09:38:06.302584+00', NULL, 'message (signal 2)', '"two"', '[]', 'message', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (23, 23, 1, 13, '2027-01-04 09:38:06.302729+00', NULL, 'message (id "2")', '{"sent":true}', NULL, 'message', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (29, 25, 0, 13, '2027-01-04 09:38:06.370932+00', NULL, 'continue_as (predecessor)', '{"predecessor" : 24}', NULL, 'continue_as', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (31, 25, 1, 13, '2027-01-04 09:38:06.388468+00', NULL, 'bill', 'null', NULL, NULL, '2027-01-04 09:38:06.386952+00', false);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (32, 25, 1, 7, '2027-01-04 09:38:06.391263+00', 'vm:21635:45eaa4f0', 'waits for several things (signal "paid", timeout "payment")', NULL, '[{"in": "payment", "for": "signal", "name": "paid"}, {"for": "timeout", "name": "payment", "seconds": 7200000.0}]', NULL, '2027-01-04 09:38:06.386299+00', NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (33, 25, 1, 14, '2027-01-04 09:38:06.411942+00', NULL, 'paid', '2', '[]', 'paid', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (34, 25, 1, 13, '2027-01-04 09:38:06.412083+00', NULL, 'paid (id "2")', '{"sent":true}', NULL, 'paid', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (35, 25, 2, 13, '2027-01-04 09:38:06.472603+00', NULL, 'payment', '["signal","paid"]', NULL, NULL, NULL, false);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (36, 25, 2, 13, '2027-01-04 09:38:06.475752+00', NULL, 'book', 'null', NULL, NULL, '2027-01-04 09:38:06.473792+00', false);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (37, 26, 0, 13, '2027-01-04 09:38:06.478913+00', NULL, 'continue_as (predecessor)', '{"predecessor" : 25}', NULL, 'continue_as', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (38, 25, 2, 13, '2027-01-04 09:38:06.488748+00', NULL, 'continue_as (successor)', '{"successor" : 26, "children" : 0}', NULL, 'continue_as', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (39, 26, 1, 13, '2027-01-04 09:38:06.494786+00', NULL, 'bill', 'null', NULL, NULL, '2027-01-04 09:38:06.493265+00', false);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (40, 26, 1, 7, '2027-01-04 09:38:06.498089+00', 'vm:21635:0cff78e0', 'waits for several things (signal "paid", timeout "payment")', NULL, '[{"in": "payment", "for": "signal", "name": "paid"}, {"for": "timeout", "name": "payment", "seconds": 7200000.0}]', NULL, '2027-01-04 09:38:06.492689+00', NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (41, 26, 1, 14, '2027-01-04 09:38:06.517965+00', NULL, 'paid', '3', '[]', 'paid', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (42, 26, 1, 13, '2027-01-04 09:38:06.518124+00', NULL, 'paid (id "3")', '{"sent":true}', NULL, 'paid', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (43, 26, 2, 13, '2027-01-04 09:38:06.577225+00', NULL, 'payment', '["signal","paid"]', NULL, NULL, NULL, false);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (44, 26, 2, 13, '2027-01-04 09:38:06.580482+00', NULL, 'book', 'null', NULL, NULL, '2027-01-04 09:38:06.578459+00', false);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (45, 27, 0, 13, '2027-01-04 09:38:06.583771+00', NULL, 'continue_as (predecessor)', '{"predecessor" : 26}', NULL, 'continue_as', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (46, 26, 2, 13, '2027-01-04 09:38:06.593687+00', NULL, 'continue_as (successor)', '{"successor" : 27, "children" : 0}', NULL, 'continue_as', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (47, 27, 1, 13, '2027-01-04 09:38:06.599871+00', NULL, 'bill', 'null', NULL, NULL, '2027-01-04 09:38:06.598383+00', false);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (48, 27, 1, 7, '2027-01-04 09:38:06.603198+00', 'vm:21635:47f09fd8', 'waits for several things (signal "paid", timeout "payment")', NULL, '[{"in": "payment", "for": "signal", "name": "paid"}, {"for": "timeout", "name": "payment", "seconds": 7200000.0}]', NULL, '2027-01-04 09:38:06.597774+00', NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (49, 28, 0, 14, '2027-01-04 09:38:06.623752+00', NULL, 'bid', '1', '[]', 'bid', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (50, 28, 0, 13, '2027-01-04 09:38:06.623894+00', NULL, 'bid (id "1")', '{"sent":true}', NULL, 'bid', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (51, 28, 1, 13, '2027-01-04 09:38:06.664149+00', NULL, 'bid 0', '["signal","bid"]', NULL, NULL, NULL, false);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (52, 28, 1, 14, '2027-01-04 09:38:06.668299+00', NULL, 'bid (signal 2)', NULL, NULL, 'bid', NULL, false);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (53, 28, 1, 13, '2027-01-04 09:38:06.672655+00', NULL, 'bid 1', '["timeout","bid 1"]', NULL, NULL, NULL, false);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (54, 28, 1, 7, '2027-01-04 09:38:06.675716+00', 'vm:21635:b1615aad', 'sleeps: objections', NULL, '[{"for": "sleep", "name": "objections", "seconds": 3600.0}]', NULL, '2027-01-04 09:38:06.658025+00', NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (55, 29, 1, 12, '2027-01-04 09:38:06.752262+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (56, 32, 1, 7, '2027-01-04 09:38:06.799364+00', 'vm:21635:8535f6b0', NULL, '"claimed"', '[]', NULL, '2027-01-04 09:38:06.79367+00', NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (57, 33, 1, 12, '2027-01-04 09:38:06.806203+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (58, 36, 0, 10, '2027-01-04 09:38:06.840991+00', NULL, 'replaced', NULL, NULL, NULL, NULL, NULL);

INSERT INTO frozen_schema.kept_signal_id VALUES ('2027-02-03 09:38:06.370932+00', true, 'subscription', '\xd723bc0d5e0571e7008e7c87f66c7de24ee5c464f776243d0467fe40e1a150bf');
INSERT INTO frozen_schema.kept_signal_id VALUES ('2027-02-03 09:38:06.370932+00', false, '', '\xa257f7d502a81868b346960d65f1333e52423ab8fe80a629abfd78a31106a116');
INSERT INTO frozen_schema.kept_signal_id VALUES ('2027-02-03 09:38:06.478913+00', true, 'subscription', '\x1f418431d8265606341590a0d2151c0652b4caf7852410435987a792368f1639');
INSERT INTO frozen_schema.kept_signal_id VALUES ('2027-02-03 09:38:06.478913+00', false, '', '\xc8aea94b327a155d56bbba4fb7970a48292064c862b51ac95c8fa19bfa8eb66a');
INSERT INTO frozen_schema.kept_signal_id VALUES ('2027-02-03 09:38:06.583771+00', true, 'subscription', '\xd9f174344228faf4b253335a103700334d3547bf81fd5b5c85a0e135cecb5115');
INSERT INTO frozen_schema.kept_signal_id VALUES ('2027-02-03 09:38:06.583771+00', false, '', '\x36c4be758631396d08df61a67af5cd6632613d6a06151adb3b899dffce740df0');
INSERT INTO frozen_schema.kept_signal_id VALUES ('2027-02-03 09:38:06.668282+00', true, 'auction', '\x6a7fac73f5b856da2abcc4a926c0ded91254ae2def9f4691551fd9057f482984');

INSERT INTO frozen_schema.kind_state VALUES ('booking', NULL, 1, NULL, true, NULL, false, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.kind_state VALUES ('held', '2027-01-04 09:38:06.847156+00', 0, NULL, NULL, NULL, false, NULL, NULL, NULL, NULL);

INSERT INTO frozen_schema.lane VALUES ('poll', 'feed', '2027-01-04 10:38:06.216727+00', NULL, '2027-01-04 10:38:06.216727+00', NULL, NULL, NULL, NULL);

INSERT INTO frozen_schema.lane_change VALUES (781, '2027-01-04 09:38:06.100522+00', '2027-01-04 09:38:06.100402+00', 1, false, 'booking', '2');
INSERT INTO frozen_schema.lane_change VALUES (799, '2027-01-04 09:38:06.230689+00', '2027-01-04 09:38:06.230552+00', 1, false, 'poll', 'feed');

INSERT INTO frozen_schema.limits VALUES ('booking', '', true, NULL, NULL, NULL, NULL, 1, NULL, NULL, 1, true, false, '2027-01-04 09:38:05.988957+00', NULL, NULL);

INSERT INTO frozen_schema.live VALUES (4, '2027-01-04 09:38:05.785084+00', '2027-01-04 10:38:05.846493+00', NULL, NULL, 1, 0, 1, 1, 0, 'chore', NULL, NULL, '{"name":"paused","ballast":""}', '1', NULL, '2027-01-04 09:38:05.843259+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (3, '2027-01-04 09:38:05.785078+00', '2027-01-04 10:38:05.850206+00', NULL, NULL, 3, 3, 1, 1, 0, 'chore', NULL, NULL, '{"name":"retried","ballast":""}', '3', NULL, '2027-01-04 09:38:05.848385+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (12, '2027-01-04 09:38:05.973424+00', '2027-01-04 09:38:05.973424+00', NULL, NULL, 0, 0, 1, -1, 0, 'booking', NULL, NULL, '{"account":1,"number":2}', NULL, NULL, NULL, NULL, '1', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (13, '2027-01-04 09:38:05.973431+00', '2027-01-04 09:38:05.973431+00', NULL, NULL, 0, 0, 1, -1, 0, 'booking', NULL, NULL, '{"account":1,"number":3}', NULL, NULL, NULL, NULL, '1', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (6, '2027-01-04 09:38:05.968574+00', '2027-01-04 10:38:06.048654+00', NULL, NULL, 1, 0, 1, 1, 0, 'order', NULL, NULL, '"Sleep"', NULL, NULL, '2027-01-04 09:38:06.033571+00', NULL, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (7, '2027-01-04 09:38:05.968667+00', '2027-02-15 01:38:06.056769+00', NULL, NULL, 1, 0, 1, 1, 0, 'order', NULL, NULL, '"Signal"', NULL, NULL, '2027-01-04 09:38:06.04314+00', NULL, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (8, '2027-01-04 09:38:05.968676+00', '2126-12-11 09:38:06.063199+00', NULL, NULL, 1, 0, 1, 1, 0, 'order', NULL, NULL, '"Children"', NULL, NULL, '2027-01-04 09:38:06.050108+00', NULL, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (9, '2027-01-04 09:38:05.972024+00', '2027-01-04 10:38:06.067879+00', NULL, NULL, 1, 0, 1, 1, 0, 'order', NULL, NULL, '"EarlySignal"', NULL, NULL, '2027-01-04 09:38:06.057926+00', NULL, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (11, '2027-01-04 09:38:05.973411+00', '2027-01-04 10:38:06.073411+00', NULL, NULL, 1, 0, 1, 1, 0, 'booking', NULL, NULL, '{"account":1,"number":1}', 'null', NULL, '2027-01-04 09:38:06.071143+00', NULL, '1', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (15, '2027-01-04 09:38:06.054329+00', '2027-01-04 10:38:06.078098+00', NULL, NULL, 1, 0, 1, 1, 0, 'chore', NULL, NULL, '{"name":"paused","ballast":"x"}', '1', NULL, '2027-01-04 09:38:06.075426+00', NULL, '', 8, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (16, '2027-01-04 09:38:06.100402+00', '2027-01-04 09:38:06.100402+00', NULL, NULL, 0, 0, 1, -1, 0, 'booking', NULL, NULL, '{"account":2,"number":0}', NULL, NULL, NULL, NULL, '2', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (17, '2027-01-04 09:38:06.100486+00', '2027-01-04 09:38:06.100486+00', NULL, NULL, 0, 0, 1, -1, 0, 'booking', NULL, NULL, '{"account":2,"number":1}', NULL, NULL, NULL, NULL, '2', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (22, '2027-01-04 09:38:06.230552+00', '2027-01-04 09:38:06.230552+00', NULL, NULL, 0, 0, 1, -1, 0, 'poll', NULL, NULL, 'null', NULL, NULL, NULL, NULL, 'feed', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (23, '2027-01-04 09:38:06.233376+00', '2027-01-04 09:38:06.303407+00', NULL, NULL, 1, 0, 1, 0, 0, 'chat', NULL, NULL, 'null', NULL, NULL, '2027-01-04 09:38:06.269516+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (28, '2027-01-04 09:38:06.621803+00', '2027-01-04 10:38:06.678171+00', NULL, NULL, 1, 0, 1, 1, 0, 'auction', NULL, NULL, 'null', NULL, NULL, '2027-01-04 09:38:06.658025+00', NULL, NULL, NULL, 'lot', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (30, '2027-01-04 09:38:06.754566+00', '2027-01-04 10:38:06.756605+00', NULL, NULL, 0, 0, 1, 1, 0, 'refresh', NULL, 'equal:1c130f74d0f049ee0e8522beb55cb5ad', '{"name":"postponed"}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, true, NULL);
INSERT INTO frozen_schema.live VALUES (31, '2027-01-04 09:38:06.758851+00', '2027-01-04 09:38:06.758851+00', NULL, NULL, 0, 0, 1, 0, 0, 'refresh', NULL, 'equal:b99c34fc35998f34998c41e7ce0fc85a', '{"name":"pending"}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (32, '2027-01-04 09:38:06.760365+00', '2027-01-04 09:38:06.801941+00', '2027-01-04 10:38:06.804964+00', NULL, 2, 0, 1, 2, 0, 'chore', 'vm:21635:8535f6b0', NULL, NULL, '1', NULL, '2027-01-04 09:38:06.804965+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (33, '2027-01-04 09:38:06.761455+00', '2027-01-04 09:38:06.761455+00', '2027-01-04 10:38:06.802314+00', '2027-01-04 09:38:06.806638+00', 1, 0, 1, 2, 0, 'chore', 'vm:21635:8535f6b0', NULL, '{"name":"cancelling","ballast":""}', NULL, NULL, '2027-01-04 09:38:06.802316+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (34, '2027-01-04 09:38:06.833552+00', '2027-01-04 09:38:06.833552+00', NULL, NULL, 0, 0, 0, 0, 0, 'chore', NULL, NULL, NULL, NULL, '00-abc', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (35, '2027-01-04 09:38:06.834948+00', '2027-01-04 10:38:06.834948+00', NULL, NULL, 0, 0, 1, 1, 0, 'chore', NULL, NULL, '{"name":"delayed","ballast":""}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (36, '2027-01-04 09:38:06.837382+00', '2027-01-04 09:38:06.837382+00', NULL, NULL, 0, 0, 1, 0, 0, 'chore', NULL, 'key', '{"name":"keyed","ballast":"xx"}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (37, '2027-01-04 09:38:06.843161+00', '2027-01-04 10:38:06.843161+00', NULL, NULL, 0, 0, 1, 1, 0, 'chore', NULL, NULL, '{"name":"unique","ballast":""}', NULL, NULL, NULL, NULL, NULL, NULL, 'unique', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (38, '2027-01-04 09:38:06.845133+00', '2027-01-04 10:38:06.845133+00', NULL, NULL, 0, 0, 1, 1, 0, 'chore', NULL, 'edit', '{"name":"debounced","ballast":""}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (39, '2027-01-04 09:38:06.848371+00', '2027-01-04 09:38:06.848371+00', NULL, NULL, 0, 0, 1, 0, 0, 'held', NULL, NULL, 'null', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (20, '2027-01-04 09:38:06.152403+00', '2027-01-04 09:38:06.152403+00', NULL, NULL, 0, 0, 1, 0, 0, 'apology', NULL, NULL, '{"job" : 19, "cancelled" : false, "error" : "declined", "task" : null}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 19);
INSERT INTO frozen_schema.live VALUES (27, '2027-01-04 09:38:06.583771+00', '2027-03-28 17:38:06.603442+00', NULL, NULL, 1, 0, 1, 1, 0, 'subscription', NULL, NULL, '{"customer":7,"month":4}', NULL, NULL, '2027-01-04 09:38:06.597774+00', NULL, '7', NULL, 'plan', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (40, '2027-01-04 09:38:06.857183+00', '2027-01-04 09:38:06.857183+00', NULL, NULL, 0, 0, 1, 0, 0, 'chore', NULL, NULL, '{"name":"in the outbox","ballast":""}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);

INSERT INTO frozen_schema.migration VALUES (5, 'create_queue', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (6, 'add_claim_times_and_deadlines', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (7, 'add_schedules', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (8, 'add_lanes', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (9, 'add_throughput', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (10, 'add_steps', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (11, 'repair_lanes_and_plans', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (12, 'repair_schedules', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (13, 'add_workers', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (14, 'add_turns', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (15, 'add_waits', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (16, 'add_policies', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (17, 'add_cooldowns_and_unique_jobs', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (18, 'add_run_times', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (19, 'shorten_searches_in_lanes', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (20, 'share_floods', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (21, 'check_floods_without_slots', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (22, 'explain_due_retries', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (23, 'repair_order_and_rates', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (24, 'repair_bounds_of_turns', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (25, 'list_next_jobs_in_turns', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (26, 'add_favours_and_windows', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (27, 'remember_withdrawn_names', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (28, 'remember_shared_rules', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (29, 'rename_in_steps', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (30, 'repair_rollbacks_and_shares', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (31, 'keep_rejected_times', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (32, 'survive_restores', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (33, 'keep_signals', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (34, 'spare_innocent_jobs', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (35, 'move_rules', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (36, 'add_relay', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (37, 'add_output', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (38, 'keep_late_signals', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (39, 'claim_by_id', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (40, 'continue_workflows', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (41, 'erase_lanes', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (42, 'add_id_ranges', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (43, 'add_chains', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (44, 'claim_lanes_by_id', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (45, 'coalesce_jobs', '2027-01-04 09:38:05.597308+00', 5);
INSERT INTO frozen_schema.migration VALUES (46, 'split_once', '2027-01-04 09:38:05.597308+00', 5);

INSERT INTO frozen_schema.once VALUES ('chore', 'call', 18, '2027-01-04 10:38:06.103807+00', NULL, NULL);
INSERT INTO frozen_schema.once VALUES ('chat', 'chat', 23, '2027-01-04 10:38:06.233376+00', NULL, NULL);
INSERT INTO frozen_schema.once VALUES ('subscription', 'plan', 27, '2027-01-04 09:38:06.305724+00', NULL, '7');
INSERT INTO frozen_schema.once VALUES ('auction', 'lot', 28, '2027-01-04 09:38:06.621803+00', NULL, NULL);
INSERT INTO frozen_schema.once VALUES ('chore', 'unique', 37, '2027-01-04 09:38:06.843161+00', NULL, NULL);

INSERT INTO frozen_schema.outbox VALUES (908, 1, 40, 'v1;chore;0');

INSERT INTO frozen_schema.output VALUES (23, 1, '2027-01-04 09:38:06.27863+00', 0, 117, NULL, NULL, NULL, 1, 0, 117, '["one"]', '["echo 1"]', NULL, NULL, false);
INSERT INTO frozen_schema.output VALUES (23, 0, '2027-01-04 09:38:06.27863+00', NULL, NULL, 1, 3, '2027-01-04 09:48:06.27863+00', 0, NULL, NULL, NULL, NULL, 'chat', NULL, false);

INSERT INTO frozen_schema.payload VALUES (1, '{"name":"completed","ballast":"xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"}');
INSERT INTO frozen_schema.payload VALUES (32, '{"name":"claimed","ballast":"xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"}');
INSERT INTO frozen_schema.payload VALUES (34, '{"name":"ready","ballast":"xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"}');

INSERT INTO frozen_schema.policy VALUES ('chore', 20, '{0,0,3600}', 3600, 0, NULL, false, false, false);
INSERT INTO frozen_schema.policy VALUES ('booking', 20, '{0,0,3600}', 3600, 0, NULL, false, false, false);
INSERT INTO frozen_schema.policy VALUES ('order', 20, '{0,0,3600}', 3600, 0, NULL, false, false, false);
INSERT INTO frozen_schema.policy VALUES ('refund', 1, '{0,0,3600}', 3600, 0, 'apology', false, false, false);
INSERT INTO frozen_schema.policy VALUES ('poll', 20, '{0,0,3600}', 3600, 0, NULL, false, false, false);
INSERT INTO frozen_schema.policy VALUES ('chat', 20, '{0,0,3600}', 3600, 0, NULL, false, false, false);
INSERT INTO frozen_schema.policy VALUES ('subscription', 3, '{0,0,3600}', 3600, 0, NULL, false, false, true);
INSERT INTO frozen_schema.policy VALUES ('auction', 20, '{0,0,3600}', 3600, 0, NULL, false, false, false);
INSERT INTO frozen_schema.policy VALUES ('refresh', 20, '{0,0,3600}', 3600, 0, NULL, false, false, false);

INSERT INTO frozen_schema.relay VALUES ('2027-01-04 09:38:07.856032+00', 908, false, '{}', 0);

INSERT INTO frozen_schema.schedule VALUES ('rare', 'chore', '{"name":"scheduled","ballast":""}', 1, NULL, NULL, NULL, 'every 240h', 'UTC', 'once', true, NULL, '2027-01-04 09:38:06.006331+00', '2027-01-14 09:38:06.006331+00', NULL, NULL, NULL, 1, '["chore","every 240h","UTC","once",true,1,null,null,null,"{\"ballast\":\"\",\"name\":\"scheduled\"}"]', '2027-01-04 09:38:06.004863+00', NULL, NULL, '{}', NULL);

INSERT INTO frozen_schema.throughput VALUES ('2027-01-04 09:30:00+00', 'booking', 0, 0, 0, NULL, NULL, '{2}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,2}', '{"2027-01-04 09:38:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-04 09:38:00+00', 'booking', 1, 0, 0, '{2}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,2}', NULL, NULL, '{"2027-01-04 09:38:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-04 09:30:00+00', 'order', 0, 0, 0, NULL, NULL, '{0,0,0,0,0,0,0,0,0,1,0,2,0,0,1}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,2,2}', '{"2027-01-04 09:38:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-04 09:38:00+00', 'order', 0, 0, 0, '{0,0,0,0,0,0,0,0,0,1,0,2,0,0,1}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,2,2}', NULL, NULL, '{"2027-01-04 09:38:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-04 09:30:00+00', 'chore', 0, 0, 0, NULL, NULL, '{5}', '{2,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1,1,0,0,1,1,2,1}', '{"2027-01-04 09:38:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-04 09:38:00+00', 'chore', 3, 3, 1, '{5}', '{2,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1,1,0,0,1,1,2,1}', NULL, NULL, '{"2027-01-04 09:38:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-04 09:30:00+00', 'refund', 0, 0, 0, NULL, NULL, NULL, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', '{"2027-01-04 09:38:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-04 09:38:00+00', 'refund', 0, 0, 1, NULL, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', NULL, NULL, '{"2027-01-04 09:38:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-04 09:30:00+00', 'poll', 0, 0, 0, NULL, NULL, '{1}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', '{"2027-01-04 09:38:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-04 09:38:00+00', 'poll', 1, 0, 0, '{1}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', NULL, NULL, '{"2027-01-04 09:38:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-04 09:30:00+00', 'chat', 0, 0, 0, NULL, NULL, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', '{"2027-01-04 09:38:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-04 09:38:00+00', 'chat', 0, 0, 0, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', NULL, NULL, '{"2027-01-04 09:38:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-04 09:30:00+00', 'subscription', 0, 0, 0, NULL, NULL, '{0,0,0,0,0,0,0,0,1,2,0,0,0,2,1}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,3,0,0,0,0,0,0,3}', '{"2027-01-04 09:38:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-04 09:38:00+00', 'subscription', 3, 0, 0, '{0,0,0,0,0,0,0,0,1,2,0,0,0,2,1}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,3,0,0,0,0,0,0,3}', NULL, NULL, '{"2027-01-04 09:38:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-04 09:30:00+00', 'auction', 0, 0, 0, NULL, NULL, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', '{"2027-01-04 09:38:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-04 09:38:00+00', 'auction', 0, 0, 0, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', NULL, NULL, '{"2027-01-04 09:38:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-04 09:30:00+00', 'refresh', 0, 0, 0, NULL, NULL, NULL, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', '{"2027-01-04 09:38:00+00"}');
INSERT INTO frozen_schema.throughput VALUES ('2027-01-04 09:38:00+00', 'refresh', 0, 0, 1, NULL, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1}', NULL, NULL, '{"2027-01-04 09:38:00+00"}');

INSERT INTO frozen_schema.turn VALUES (NULL, '2027-01-04 09:38:05.973424+00', '2027-01-04 09:38:06.074888+00', '2027-01-04 09:38:06.075426+00', 1, 0, 'booking', '1', NULL, 9120423728266805905, '{12}', NULL, NULL, NULL);
INSERT INTO frozen_schema.turn VALUES (NULL, NULL, '-infinity', '2027-01-04 09:38:06.212655+00', 1, 0, 'poll', 'feed', NULL, NULL, '{NULL}', NULL, NULL, NULL);
INSERT INTO frozen_schema.turn VALUES (NULL, NULL, '-infinity', '2027-01-04 09:38:06.597774+00', 1, 0, 'subscription', '7', NULL, NULL, '{NULL}', NULL, NULL, NULL);

INSERT INTO frozen_schema.worker VALUES ('vm:21635:8535f6b0', '0.1.2 (schema 46)', '{chore}', 2, '2027-01-04 09:38:06.775113+00', '2027-01-04 09:38:06.775113+00', '2027-01-04 09:39:36.775113+00', NULL);

SELECT pg_catalog.setval('frozen_schema.job_id', 40, true);

SELECT pg_catalog.setval('frozen_schema.journal_id_seq', 58, true);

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
    ADD CONSTRAINT live_pkey PRIMARY KEY (id);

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

GRANT ALL ON FUNCTION frozen_schema.hand_over(job bigint, next_kind text, next_payload json, is_discarded boolean) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.hand_over(job bigint, next_kind text, next_payload json, is_discarded boolean) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.hand_over(job bigint, next_kind text, next_payload json, is_discarded boolean) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.hand_over(job bigint, next_kind text, next_payload json, is_discarded boolean) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.hand_over(job bigint, next_kind text, next_payload json, is_discarded boolean, next_lane text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.hand_over(job bigint, next_kind text, next_payload json, is_discarded boolean, next_lane text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.hand_over(job bigint, next_kind text, next_payload json, is_discarded boolean, next_lane text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.hand_over(job bigint, next_kind text, next_payload json, is_discarded boolean, next_lane text) TO frozen_schema_caller;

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

GRANT ALL ON FUNCTION frozen_schema.is_first_in_lane(job frozen_schema.named_job, beside bigint[], first_change bigint) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.is_first_in_lane(job frozen_schema.named_job, beside bigint[], first_change bigint) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.is_first_in_lane(job frozen_schema.named_job, beside bigint[], first_change bigint) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.is_first_in_lane(job frozen_schema.named_job, beside bigint[], first_change bigint) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.is_live_worker(claimed_by text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.is_live_worker(claimed_by text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.is_live_worker(claimed_by text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.is_live_worker(claimed_by text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.is_loading_dump() TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.is_loading_dump() TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.is_loading_dump() TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.is_loading_dump() TO frozen_schema_caller;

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

GRANT ALL ON FUNCTION frozen_schema.wanted_names(kind text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.wanted_names(kind text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.wanted_names(kind text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.wanted_names(kind text) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.with_declared_names(kinds text[]) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.with_declared_names(kinds text[]) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.with_declared_names(kinds text[]) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.with_declared_names(kinds text[]) TO frozen_schema_caller;

GRANT ALL ON FUNCTION frozen_schema.with_origin(origins text[], kind text, lane text) TO frozen_schema_producer;
GRANT ALL ON FUNCTION frozen_schema.with_origin(origins text[], kind text, lane text) TO frozen_schema_worker;
GRANT ALL ON FUNCTION frozen_schema.with_origin(origins text[], kind text, lane text) TO frozen_schema_reader;
GRANT ALL ON FUNCTION frozen_schema.with_origin(origins text[], kind text, lane text) TO frozen_schema_caller;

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

