-- Steps 7 and 8 of a claim: it counts its starts for the rates, and moves the turns of its lanes.
--
-- A lane may have room and ready jobs, of which a claim can take none. That is a *miss*. Say that a
-- transaction locks the only job of a lane for 10 seconds. If the lane stayed at the front of the
-- round, each claim would try it in vain. If it left the round, nothing would bring it back,
-- because the end of a row lock fires no trigger. So its turn backs off. The lane is tried again at
-- once, then within 16, 64 and 256 ms, and from then on every 1,024 ms.

-- Counts the starts of the taken jobs for the rates of their lanes and of their kinds.
CREATE OR REPLACE FUNCTION {schema}.count_in_rates(
  taken {schema}.offer[], visits {schema}.visit[], rooms {schema}.kind_room[], at timestamptz)
RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_count_in_rates$
BEGIN
  PERFORM count_starts(
    -- It stores under the first name, so the job's own name goes first.
    job.kind || array_remove(room.names, job.kind),
    rule.lane, rule.rate, jobs => count(*)::int, since => min(job.created_at), at => at)
  FROM unnest(taken) job
  JOIN unnest(rooms) room ON room.kind = job.kind
  CROSS JOIN LATERAL (
    VALUES (job.lane, (visits[job.visit]).rate), ('', room.rate)) rule (lane, rate)
  WHERE NOT job.is_late AND (rule.rate).starts IS NOT NULL
  GROUP BY job.kind, room.names, rule.lane, rule.rate;
END
$venturi_count_in_rates$;

-- When to try a lane again after a miss. The time is the next multiple of the wait, so that many
-- lanes become due together, and one claim tries them all.
--   misses  how many misses in a row came before this one
CREATE OR REPLACE FUNCTION {schema}.retry_at(misses int, at timestamptz) RETURNS timestamptz
LANGUAGE plpgsql STABLE
AS $venturi_retry_at$
DECLARE
  wait CONSTANT interval := interval '4 ms' * 4 ^ least(misses, 4);
BEGIN
  RETURN CASE WHEN misses = 0 THEN at ELSE date_bin(wait, at + wait, 'epoch') END;
END
$venturi_retry_at$;

-- Stores the next turn of each visited lane that the claim has locked. A turn that would not change
-- stays as it is, and a lane that had no turn and has no job left gets none.
--   taken      the jobs that are claimed now, in their order
--   missed     the indexes of the visits that had a miss
-- Returns
--   has_moved  some turn has another due time now
--   wakes      the kinds of the turns that have joined the round or moved ahead
--   in_round   the kinds of all turns that have a due time
--   blocked    those of the turns whose jobs wait for the end of a run
CREATE OR REPLACE FUNCTION {schema}.move_turns(
  claim {schema}.claim_terms, visits {schema}.visit[], taken {schema}.offer[], missed int[],
  at timestamptz,
  OUT has_moved boolean, OUT wakes text[], OUT in_round text[], OUT blocked text[])
LANGUAGE plpgsql VOLATILE
AS $venturi_move_turns$
DECLARE
  -- For each job its lane and its visit, the last job first.
  scopes bigint[];
  served int[];
  job    offer;
BEGIN
  FOREACH job IN ARRAY coalesce(taken, '{}') LOOP
    CONTINUE WHEN job.visit IS NULL;
    scopes := array_prepend(job.scope, scopes);
    served := array_prepend(job.visit, served);
  END LOOP;

  WITH next AS MATERIALIZED (
    SELECT own.tid, own.kind, own.lane, own.priority, oldest.created_at AS since,
      CASE WHEN oldest.id IS NOT NULL THEN ARRAY[oldest.id] END AS job_ids,
      CASE
        WHEN oldest.id IS NULL OR own.permits <= claimed.in_lane THEN NULL
        -- It waits for its rate, or for the end of its cooldown.
        WHEN own.starts <= 0 THEN own.opens_at
        ELSE coalesce(
          CASE
            WHEN own.starts <= claimed.in_lane
            THEN (room_in_rate(own.names, own.lane, own.rate, since => at, at => at)).free_at
          END,
          -- It goes to the end. The microseconds keep the order of the last jobs.
          at - interval '1 us' * claimed.from_end,
          CASE WHEN claimed.has_missed THEN retry_at(own.misses, at) END,
          own.place)
      END AS due,
      CASE
        WHEN claimed.has_missed AND oldest.id IS NOT NULL THEN least(own.misses + 1, 9)
        ELSE 0
      END AS misses,
      -- Its jobs may be suspects, which a later claim can take.
      CASE WHEN claimed.has_missed AND NOT claim.takes_suspect THEN own.place END AS passed_at,
      -- A turn keeps its position if another turn of its lane has used the room. Otherwise a less
      -- urgent one would leave the round each time its lane is full, and never reach the front.
      CASE
        WHEN claimed.from_end IS NOT NULL OR oldest.id IS NULL THEN NULL
        WHEN claimed.in_lane > 0 AND coalesce(least(own.permits, own.starts) > 0, true)
          THEN own.place
        ELSE old.kept_at
      END AS kept_at,
      old.due AS was_due, old.since AS was_since, old.job_ids AS were_ids, old.misses AS had_misses,
      old.kept_at AS was_kept_at, old.passed_at AS was_passed_at, old.checked_at
    FROM unnest(visits) WITH ORDINALITY own
    CROSS JOIN LATERAL (
      SELECT coalesce(cardinality(array_positions(scopes, own.scope)), 0) AS in_lane,
        array_position(served, own.ordinality::int) AS from_end,
        (own.ordinality = ANY (missed)) IS TRUE AS has_missed
      {hint.keep_subquery}) claimed
    LEFT JOIN LATERAL (
      SELECT ready.id, ready.created_at
      FROM live ready
      WHERE ready.state = {state.ready_in_lane}
        AND ready.kind = own.kind AND ready.priority = own.priority AND ready.lane = own.lane
        AND (ready.created_at, ready.id) >= (own.since, own.since_id)
      ORDER BY ready.created_at, ready.id
      LIMIT 1) oldest ON true
    LEFT JOIN LATERAL (
      SELECT * FROM turn stored WHERE stored.ctid = own.tid {hint.keep_subquery}) old ON true
    WHERE own.is_locked AND (own.tid IS NOT NULL OR oldest.id IS NOT NULL)),
  changed AS MATERIALIZED (
    SELECT *
    FROM next
    WHERE (next.due, next.since, next.job_ids, next.misses, nullif(next.kept_at, next.due))
        IS DISTINCT FROM
        (next.was_due, next.was_since, next.were_ids, next.had_misses, next.was_kept_at)
      OR next.passed_at IS DISTINCT FROM next.was_passed_at
      -- The server's clock was ahead.
      OR next.checked_at > at),
  removed AS (
    DELETE FROM turn own WHERE own.ctid = ANY (ARRAY(SELECT changed.tid FROM changed))),
  -- A lane whose last job has gone keeps a turn for a while. A lookup that finds no turn would read
  -- all versions that an old snapshot keeps.
  added AS (
    INSERT INTO turn (
      kind, lane, priority, due, since, job_ids, misses, checked_at, passed_at, kept_at)
    SELECT own.kind, own.lane, own.priority, own.due, own.since, own.job_ids, own.misses, at,
      CASE WHEN own.due IS NOT NULL THEN own.passed_at END,
      -- A turn that is still at its position has nothing to remember.
      nullif(own.kept_at, own.due)
    FROM changed own)
  SELECT bool_or(next.due IS DISTINCT FROM next.was_due) IS TRUE,
    array_agg(next.kind) FILTER (WHERE next.due < coalesce(next.was_due, 'infinity')),
    array_agg(next.kind) FILTER (WHERE next.due IS NOT NULL),
    array_agg(next.kind) FILTER (WHERE next.due IS NULL AND next.since IS NOT NULL)
  INTO has_moved, wakes, in_round, blocked
  FROM next;
END
$venturi_move_turns$;
