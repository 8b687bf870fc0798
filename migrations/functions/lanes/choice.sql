-- Which jobs a claim takes. Priority and age decide how many each kind gets. Within a kind and priority, lanes take turns: each gives
-- its oldest job, and a second one only if slots are left. Jobs without a lane are a lane of their own.

-- The priority of a job of this age, for one claim. Those that it favours come before all others.
CREATE OR REPLACE FUNCTION {schema}.urgency(favour {schema}.claim_favour, priority smallint, age timestamptz) RETURNS int
LANGUAGE sql IMMUTABLE
AS $venturi_urgency$
  SELECT CASE WHEN favour.floor BETWEEN 1 AND priority AND age < favour.passed_at THEN priority - 3 ELSE priority END
$venturi_urgency$;

-- Locks the jobs that the visited lanes can give, and returns them in the order in which they should start.
--   quotas   for each queue, how many jobs to offer. Some lanes may have few jobs, so the others offer more than their share
--   crowded  as in open_queues. No lane of such a queue gets a second turn. One that comes after its unseen lanes starts only
--            if none before them can, because these may all be blocked
--   missed   the visits that had room, and offered no job
CREATE OR REPLACE FUNCTION {schema}.offer_jobs(
  claim {schema}.claim_request, favour {schema}.claim_favour, visits {schema}.lane_visit[], quotas int[], crowded timestamptz[],
  at timestamptz, OUT offers {schema}.claim_offer[], OUT missed int[])
LANGUAGE plpgsql VOLATILE
AS $venturi_offer_jobs$
BEGIN
  SELECT array_agg(o.offer ORDER BY urgency(favour, o.priority, o.age), o.age, o.behind DESC) FILTER (WHERE o.is_job),
    array_agg(o.visit) FILTER (WHERE NOT o.is_job)
  INTO offers, missed
  FROM (
    -- A job counts as old as the oldest one behind it, so each queue keeps the order of its turns.
    SELECT v.priority, v.visit, j.id IS NOT NULL AS is_job, min(least(j.created_at, v.unseen)) OVER rest AS age, count(j.id) OVER rest AS behind,
      (j.id, j.created_at, v.scope, v.visit, v.place, v.places, v.starts, j.ctid, j.losses >= {losses.of_suspect}, (j.start_by < at) IS TRUE,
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
          WHERE v.lane > '' AND j.state = {state.ready_in_lane} AND j.kind = v.kind AND j.priority = v.priority AND j.lane = v.lane
            AND j.created_at BETWEEN v.since AND coalesce(v.first_at, 'infinity') AND j.id = coalesce(v.first_id, j.id)
            AND j.id <> ALL (claim.skip) AND (claim.suspect OR j.losses < {losses.of_suspect})
            AND (j.xmax = 0 OR NOT may_be_held(j.id, j.dedup_key) OR lock_or_want(j.id))
          ORDER BY j.created_at, j.id LIMIT v.depth FOR NO KEY UPDATE SKIP LOCKED) in_lane
        UNION ALL
        SELECT * FROM (
          SELECT j.ctid, j.id, j.created_at, j.losses, j.start_by FROM live j
          WHERE v.lane = '' AND j.state = {state.ready} AND j.kind = v.kind AND j.priority = v.priority AND j.created_at >= v.since
            AND coalesce(j.lane, '') = '' AND j.id <> ALL (claim.skip) AND (claim.suspect OR j.losses < {losses.of_suspect})
            AND (j.xmax = 0 OR NOT may_be_held(j.id, j.dedup_key) OR lock_or_want(j.id))
          ORDER BY j.created_at, j.id LIMIT v.depth FOR NO KEY UPDATE SKIP LOCKED) in_none
        LIMIT least(v.depth, v.places, v.starts::bigint + claim.spare)) j) j ON true
    WINDOW rest AS (PARTITION BY v.name, v.priority ORDER BY j.round DESC, v.due DESC, j.id DESC ROWS UNBOUNDED PRECEDING)) o;
END
$venturi_offer_jobs$;

-- Takes offers in their order, as far as the worker, their kinds and their lanes have room. The last one that is taken comes first.
-- It stops where a queue has run out of offers but not of jobs, because less urgent ones would overtake those.
CREATE OR REPLACE FUNCTION {schema}.accept_offers(
  claim {schema}.claim_request, offers {schema}.claim_offer[], holds_kind boolean, INOUT kinds {schema}.held_kind[],
  OUT taken {schema}.claim_offer[])
LANGUAGE plpgsql VOLATILE
AS $venturi_accept_offers$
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
$venturi_accept_offers$;

-- True if `key` occurs fewer than `room` times in `used`. A room of NULL means no limit.
CREATE OR REPLACE FUNCTION {schema}.fits(room int, used bigint[], key bigint) RETURNS boolean
LANGUAGE sql IMMUTABLE
AS $venturi_fits$
  SELECT room IS NULL OR room > cardinality(used) OR room > cardinality(array_positions(used, key))
$venturi_fits$;

-- Counts the starts of these jobs for the rates of their lanes and kinds.
CREATE OR REPLACE FUNCTION {schema}.pay_rates(
  taken {schema}.claim_offer[], visits {schema}.lane_visit[], kinds {schema}.held_kind[], at timestamptz) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_pay_rates$
BEGIN
  PERFORM count_starts((visits[t.visit]).kind || array_remove(s.names, (visits[t.visit]).kind), s.lane, s.rate, count(*)::int, min(t.created_at), at)
  FROM unnest(taken) t, LATERAL (
    SELECT (visits[t.visit]).names, (visits[t.visit]).lane, (visits[t.visit]).rate
    UNION ALL
    SELECT (kinds[(t.place + 2) / 3]).names, '', (kinds[(t.place + 2) / 3]).rate) s
  WHERE NOT t.is_late AND (s.rate).starts IS NOT NULL
  GROUP BY (visits[t.visit]).kind, s.names, s.lane, s.rate;
END
$venturi_pay_rates$;
