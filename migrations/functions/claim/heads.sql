-- Step 1 of a claim: which queues have work.
--
-- A queue has up to three heads: its first change, its first turn, and its first job without a
-- lane. Each costs one lookup. All later steps only see the queues that have one.

-- Reads the heads of the queues of these kinds. It locks nothing. The changes of shared lanes have
-- one more queue, whose kind is empty.
-- Returns, with NULL for an empty list:
--   queues            those that have any head
--   with_changes, with_turns, with_jobs   their kinds, by the sort of the head
--   open_kinds, open_ages   the kind of each queue whose job the claim could take, and its age
--   has_due_turns     some turn is due
--   with_other_names  the kinds that share their limits with a name that the worker does not have
CREATE OR REPLACE FUNCTION {schema}.find_heads(
  claim {schema}.claim_terms, kinds text[], known {schema}.mark, at timestamptz,
  OUT queues {schema}.queue_head[], OUT with_changes text[], OUT with_turns text[],
  OUT with_jobs text[], OUT open_kinds text[], OUT open_ages timestamptz[],
  OUT has_due_turns boolean, OUT with_other_names text[])
LANGUAGE plpgsql STABLE
AS $venturi_find_heads$
DECLARE
  -- Most queues have only the recent range of the mark, which begins here.
  recent_xid CONSTANT bigint := coalesce(lower(known.xids), 0);
  recent_at  CONSTANT timestamptz := coalesce(time_of_key(lower(known.times)), '-infinity');
  has_gaps   CONSTANT boolean :=
    NOT range_merge(known.xids) <@ known.xids OR NOT range_merge(known.times) <@ known.times;
  older      CONSTANT jsonb := nullif(known.older, '{}');
  -- A turn that was checked after this was stored while the server's clock was ahead.
  future     CONSTANT timestamptz := at + interval '5 s';
BEGIN
  WITH found AS MATERIALIZED (
    SELECT asked.kind, level.priority, change.xid AS first_change, entry.due AS first_turn,
      CASE WHEN entry.checked_at > future THEN 'infinity' WHEN entry.due <= at THEN at END
        AS due_until,
      entry.since AS turn_age, job.created_at AS first_job
    FROM (
      SELECT given.kind,
        -- The mark says nothing of a kind that it lacks.
        has_gaps OR given.kind <> ALL (known.kinds) AND given.kind > '' AND known.xid IS NOT NULL
          AS needs_ranges
      FROM (SELECT DISTINCT unnest(kinds || ''::text)) given (kind)
      {hint.keep_subquery}) asked
    CROSS JOIN LATERAL (
      -- All changes of shared lanes have priority 0.
      SELECT unnest(CASE asked.kind WHEN '' THEN '{0}'::smallint[] ELSE '{0,1,2}' END)
    ) level (priority)
    -- A plain lookup in the recent range costs much less than asking for the ranges.
    CROSS JOIN LATERAL (
      SELECT
        asked.needs_ranges OR older IS NOT NULL
          AND older ? part_of_index('change', asked.kind, level.priority),
        asked.needs_ranges OR older IS NOT NULL
          AND older ? part_of_index('turn', asked.kind, level.priority),
        asked.needs_ranges OR older IS NOT NULL
          AND older ? part_of_index('ready', asked.kind, level.priority)
      {hint.keep_subquery}) ranged (changes, turns, jobs)
    LEFT JOIN LATERAL (
      SELECT change.xid
      FROM (
        SELECT recent_xid, 9223372036854775807 WHERE NOT ranged.changes
        UNION ALL
        SELECT * FROM xid_ranges(known, 'change', asked.kind, level.priority) WHERE ranged.changes
      ) span (first_xid, last_xid)
      CROSS JOIN LATERAL (
        SELECT change.xid
        FROM lane_change change
        WHERE change.kind = asked.kind
          AND change.priority = level.priority
          AND change.xid BETWEEN span.first_xid AND span.last_xid
        ORDER BY change.xid
        LIMIT 1) change
      LIMIT 1) change ON true
    LEFT JOIN LATERAL (
      SELECT entry.*
      FROM (
        SELECT recent_at, timestamptz 'infinity' WHERE NOT ranged.turns AND asked.kind > ''
        UNION ALL
        SELECT span.first_at, span.last_at
        FROM time_ranges(known, 'turn', asked.kind, level.priority) span
        WHERE ranged.turns AND asked.kind > ''
      ) span (first_at, last_at)
      CROSS JOIN LATERAL (
        SELECT entry.due, entry.since, entry.checked_at
        FROM turn entry, {hint.in_index_order}
        WHERE entry.kind = asked.kind
          AND entry.priority = level.priority
          AND entry.due BETWEEN span.first_at AND span.last_at
        ORDER BY entry.due
        LIMIT 1) entry
      LIMIT 1) entry ON true
    LEFT JOIN LATERAL (
      SELECT job.created_at
      FROM (
        SELECT recent_at, -9223372036854775808, timestamptz 'infinity', 9223372036854775807
        WHERE NOT ranged.jobs AND asked.kind > ''
        UNION ALL
        SELECT *
        FROM time_ranges(known, 'ready', asked.kind, level.priority)
        WHERE ranged.jobs AND asked.kind > ''
      ) span (first_at, first_id, last_at, last_id)
      CROSS JOIN LATERAL (
        {scan_span job}
        SELECT job.created_at
        FROM live job
        WHERE job.state = {state.ready}
          AND job.kind = asked.kind
          AND job.priority = level.priority
          AND {in_span}
          AND coalesce(job.lane, '') = ''
          AND may_take(
            claim, job.id, job.kind, job.losses, job.visible_at, job.unreadable_since,
            job.unreadable_by, job.unreadable_until)
        ORDER BY job.created_at, job.id
        LIMIT 1
        {end_scan}) job
      LIMIT 1) job ON true
    WHERE num_nonnulls(change.xid, entry.due, job.created_at) > 0)
  SELECT
    array_agg((
      head.kind, head.priority, state.names, state.needs > {needs.nothing} IS TRUE, own.is_open,
      head.first_change, head.first_turn, head.due_until, head.turn_age, head.first_job
    )::queue_head),
    array_agg(head.kind) FILTER (WHERE head.first_change IS NOT NULL),
    array_agg(head.kind) FILTER (WHERE head.first_turn IS NOT NULL),
    array_agg(head.kind) FILTER (WHERE head.first_job IS NOT NULL),
    array_agg(head.kind) FILTER (WHERE own.is_open AND own.age IS NOT NULL),
    array_agg(own.age) FILTER (WHERE own.is_open AND own.age IS NOT NULL),
    bool_or(head.due_until IS NOT NULL),
    (SELECT array_agg(renamed.kind)
     FROM kind_state renamed
     WHERE renamed.kind = ANY (kinds)
       AND renamed.needs = {needs.limits}
       AND NOT renamed.names <@ claim.kinds COLLATE "C")
  INTO queues, with_changes, with_turns, with_jobs, open_kinds, open_ages, has_due_turns,
    with_other_names
  FROM found head
  LEFT JOIN LATERAL (
    SELECT * FROM kind_state stored WHERE stored.kind = head.kind {hint.keep_subquery}
  ) state ON true
  CROSS JOIN LATERAL (
    SELECT
      head.priority >= claim.priority_floor
        AND (claim.capacities[array_position(claim.kinds, head.kind)] <> 0) IS TRUE,
      least(head.first_job, CASE WHEN head.due_until IS NOT NULL THEN head.turn_age END)
    {hint.keep_subquery}) own (is_open, age);
END
$venturi_find_heads$;
