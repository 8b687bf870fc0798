-- find: the newest jobs that fit, among the `look` newest rows of each table below an id.
--   $1 statuses smallint[]      0 pending, 2 claimed, 3 completed, 4 dead, 5 cancelled
--   $2 before bigint            only jobs with a smaller id
--   $3 kind text                NULL: any. Its other names fit, too, with the current one or a key
--   $4 dedup_key text           NULL: any or none
--   $5 created_from float8  $6 created_until float8    seconds since 1970, without the end itself; infinite: no bound
--   $7 finished_from float8  $8 finished_until float8  likewise; with a bound only finished jobs fit
--   $9 look int                 how many rows of each table to read, at most
--   $10 most int                how many jobs to return, at most
--   $11 content bool            with payload, carry and attachment
--   $12 max_bytes bigint        how many bytes of these and of notes to return, at most. The first
--                               job always comes.
--   $13 lane text               NULL: any or none
--   $14 note text               a part of the note or the error, in upper or lower case (NULL: any)
--   $15 parent bigint           NULL: any or none
--   $16 states text[]           of pending jobs (empty: any)
--   $17 error text              for LIKE (NULL: any or none)
--   $18 has_run bool            no job fits that has not ended a run
--   $19 preview bool            with the beginning of the payload
--   $20 unchanged_since float8  no job fits that has ended, or has ended a run, since then (NULL: any)
--   $21 key text                a dedup key or a once key (NULL: any or none)
--   $22 from bigint             no job with a smaller id
--   $23 chains bigint[]         also the current jobs of these chains, even if their ids are smaller than `from`
--   $24 may_go_on bool          no job fits that was cancelled, unless it may come back with its parent
--                               Without a kind or a parent, no follow-up or its descendant fits
--   $25 abandoned bool          no job fits whose worker is live. It reads all of live_running
--   $26 may_have_run bool       despite $20, a job fits that has fitted then and has run since. But
--                               none fits that has only become due or was claimed since then
--   $27 rounds_of bigint        only next rounds of jobs below this id, unless they are cancelled.
--                               With a kind, the whole line has had that kind (NULL: any job)
-- Locks: none.  Index: live_pkey, or live_again with has_run; finished_pkey, or finished_failed when no completed jobs are wanted;
--   payload_pkey, journal_run.  With a parent: live_children, finished_children.  With a key: once_pkey, twice for each kind.
-- A person may have written an id into both tables. Then it is listed once, and as live if that fits.
-- The order is that of the ids, because a job keeps its id. So pages neither skip nor repeat a job that moves between tables.
WITH asked (most, content, preview, max_bytes) AS (
  SELECT $10::int, $11::bool, $19::bool, $12::bigint),
{known},
{running},
-- Beside very many dead rows, the primary key would have to step over them. So it looks up these.
few AS MATERIALIZED (
  SELECT CASE
    WHEN $1::smallint[] && '{{status.pending},{status.claimed}}' AND $15::bigint IS NULL
    THEN {schema}.few_unfinished_jobs(with_pending => {status.pending} = ANY ($1::smallint[]))
  END AS ids),
latest AS MATERIALIZED (
  SELECT job.id FROM unnest($23::bigint[]) chain (id), {schema}.current_job(chain.id) job (id)
  WHERE job.id < $2::bigint AND $15::bigint IS NULL),
look AS MATERIALIZED (
  SELECT j.id, j.part, j.scan,
    CASE WHEN (j.status = ANY ($1::smallint[])
        AND (j.kind = coalesce($3::text, j.kind)
             OR j.kind = ANY ((
               SELECT state.names
               FROM {schema}.kind_state state
               WHERE state.kind = $3::text
                 AND (state.names[1] = state.kind OR $21::text IS NOT NULL))::text[]))
        AND ($4::text IS NULL OR j.dedup_key = $4::text) AND ($13::text IS NULL OR j.lane = $13::text)
        AND ($21::text IS NULL OR j.dedup_key = $21::text OR j.id = ANY (ARRAY(
          WITH RECURSIVE with_once (kind) AS (
            (SELECT o.kind FROM {schema}.once o ORDER BY o.kind, o.key LIMIT 1)
            UNION ALL
            SELECT (SELECT o.kind FROM {schema}.once o WHERE o.kind > k.kind ORDER BY o.kind, o.key LIMIT 1)
            FROM with_once k WHERE k.kind IS NOT NULL)
          SELECT o.job_id FROM with_once k
          CROSS JOIN LATERAL (
            SELECT o.job_id FROM {schema}.once o
            WHERE o.kind = k.kind AND o.key = $21::text OFFSET 0) o)))
        AND ($5::float8 = '-Infinity' OR j.created_at >= to_timestamp($5::float8))
        AND ($6::float8 = 'Infinity' OR j.created_at < to_timestamp($6::float8))
        AND ($7::float8 = '-Infinity' OR j.finished_at >= to_timestamp($7::float8))
        AND ($8::float8 = 'Infinity' OR j.finished_at < to_timestamp($8::float8))) IS NOT TRUE THEN false
      WHEN $27::bigint IS NOT NULL AND (j.cancel_requested_at IS NULL
        AND CASE WHEN $3::text IS NULL THEN j.first_cause ELSE j.first_round END < $27::bigint)
        IS NOT TRUE THEN false
      WHEN $25::bool AND {schema}.is_live_worker(j.claimed_by) THEN false
      WHEN $24::bool AND j.part > 1 AND NOT (
        SELECT f.status = {status.dead} AND f.cancel_requested_at IS NULL
          OR f.parent IS NOT NULL AND f.is_cancelled_alone IS NOT TRUE AND coalesce(
            (SELECT p.cancel_requested_at IS NULL FROM {schema}.live p WHERE p.id = f.parent),
            (SELECT p.status = {status.dead} AND p.cancel_requested_at IS NULL
             FROM {schema}.finished p WHERE p.id = f.parent),
            false)
        FROM {schema}.finished f WHERE f.id = j.id) THEN false
      WHEN $24::bool AND $3::text IS NULL AND $15::bigint IS NULL
        AND {schema}.serves_follow_up(j.id) THEN false
      WHEN $20::float8 IS NOT NULL AND to_timestamp($20::float8) <= coalesce(j.finished_at, (
        SELECT e.at FROM {schema}.journal e, generate_series(1, (SELECT 1)) in_order
        WHERE j.run_count > 0 AND e.job_id = j.id AND e.claimed_by IS NOT NULL
        ORDER BY e.run_no DESC LIMIT 1))
        AND NOT CASE
          WHEN NOT $26::bool OR {status.pending} <> ALL ($1::smallint[]) THEN false
          -- Each unfinished job has fitted.
          WHEN $14::text IS NULL AND $17::text IS NULL AND cardinality($16::text[]) = 0 THEN true
          -- Of the states, only retrying outlasts a run. So the last run before must have failed.
          WHEN cardinality($16::text[]) = 0 OR 'retrying' = ANY ($16::text[]) THEN (
            SELECT run.event IN ({event.retried}, {event.stale_recovered})
              OR run.waits @> '[{"for": "attempt"}]'
            FROM {schema}.journal run, generate_series(1, (SELECT 1)) in_order
            WHERE run.job_id = j.id AND run.claimed_by IS NOT NULL
              AND run.at < to_timestamp($20::float8)
            ORDER BY run.run_no DESC
            LIMIT 1) IS TRUE
          ELSE false
        END THEN false
      WHEN $26::bool AND to_timestamp($20::float8) < CASE
        WHEN $16::text[] = ARRAY['ready'] THEN j.visible_at
        WHEN {status.pending} <> ALL ($1::smallint[]) THEN j.claimed_at
      END THEN false
      WHEN $14::text IS NULL AND $17::text IS NULL AND cardinality($16::text[]) = 0 THEN true
      WHEN j.part > 1 THEN ($14::text IS NULL OR strpos(lower(j.note), lower($14::text)) > 0)
        AND ($17::text IS NULL OR coalesce(j.note, '') LIKE $17::text)
      ELSE (
        SELECT ($14::text IS NULL OR strpos(lower(concat_ws(E'\n', r.note, nullif(r.error, r.note))), lower($14::text)) > 0)
          AND ($17::text IS NULL OR r.error LIKE $17::text) AND (cardinality($16::text[]) = 0 OR r.pending_state = ANY ($16::text[]))
        FROM (
          {last_run}
          OFFSET 0) r) END AS fits
  FROM (
    SELECT l.id, 1 AS part, l.scan, CASE l.state WHEN {state.claimed} THEN {status.claimed} ELSE {status.pending} END AS status,
      l.kind, l.dedup_key, l.lane, l.claimed_by, l.claimed_at, l.created_at,
      NULL::timestamptz AS finished_at, NULL::text AS note, l.run_count, l.failure_count,
      l.visible_at, l.first_round, l.first_cause, l.cancel_requested_at
    FROM (
      (SELECT l.*, 0 AS scan FROM {schema}.live l
       WHERE $1::smallint[] && '{{status.pending},{status.claimed}}' AND $15::bigint IS NULL
         AND NOT $18::bool AND NOT $25::bool AND l.id >= $22::bigint AND l.id < $2::bigint
         AND (SELECT few.ids IS NULL FROM few)
       ORDER BY l.id DESC LIMIT $9::int)
      UNION ALL
      (SELECT l.*, 0
       FROM (
         SELECT own.id FROM few, unnest(few.ids) own (id)
         WHERE own.id >= $22::bigint AND own.id < $2::bigint AND ($18::bool OR NOT $25::bool)
         ORDER BY own.id DESC {hint.keep_subquery}) own
       CROSS JOIN LATERAL (
         SELECT l.* FROM {schema}.live l WHERE l.id = own.id {hint.keep_subquery}) l
       WHERE NOT $18::bool OR l.run_count > (l.state = {state.claimed})::int
       ORDER BY own.id DESC LIMIT $9::int)
      UNION ALL
      -- Abandoned jobs are old, so the primary key would find them only behind the backlog.
      (SELECT l.*, 0 FROM running run
       CROSS JOIN LATERAL (
         SELECT l.* FROM {schema}.live l WHERE l.id = run.id {hint.keep_subquery}) l
       WHERE $25::bool AND $15::bigint IS NULL AND NOT $18::bool
         AND run.id >= $22::bigint AND run.id < $2::bigint
       ORDER BY run.id DESC LIMIT $9::int)
      UNION ALL
      SELECT l.*, p.has_failed::int FROM (VALUES (true), (false)) p (has_failed) CROSS JOIN LATERAL (
        SELECT l.*
        {again}
          AND $1::smallint[] && '{{status.pending},{status.claimed}}' AND $15::bigint IS NULL
         AND $18::bool AND l.id >= $22::bigint AND l.id < $2::bigint
         AND (SELECT few.ids IS NULL FROM few)
        ORDER BY l.failure_count > 0 DESC, l.id DESC LIMIT $9::int) l
      UNION ALL
      (SELECT l.*, 0 FROM {schema}.live l, generate_series(1, (SELECT 1)) in_order
       WHERE $15::bigint IS NOT NULL
         AND l.parent BETWEEN $15::bigint AND $15::bigint AND l.id >= $22::bigint AND l.id < $2::bigint
       ORDER BY l.parent DESC, l.id DESC LIMIT $9::int)
      UNION ALL
      SELECT l.*, 0 FROM latest
      CROSS JOIN LATERAL (SELECT l.* FROM {schema}.live l WHERE l.id = latest.id OFFSET 0) l) l
    UNION ALL
    SELECT f.id, 2, 2, f.status, f.kind, f.dedup_key, f.lane, NULL, NULL, f.created_at,
      f.finished_at, f.note, NULL, NULL, NULL,
      f.first_round, f.first_cause, f.cancel_requested_at
    FROM (
      (SELECT f.* FROM {schema}.finished f
       WHERE $1::smallint[] && '{{status.completed}}' AND $15::bigint IS NULL
         AND f.id >= $22::bigint AND f.id < $2::bigint
       ORDER BY f.id DESC LIMIT $9::int)
      UNION ALL
      (SELECT f.* FROM {schema}.finished f, generate_series(1, (SELECT 1)) in_order
       WHERE $1::smallint[] && '{{status.dead},{status.cancelled}}' AND NOT $1::smallint[] && '{{status.completed}}'
         AND $15::bigint IS NULL
         AND f.status > {status.completed} AND f.id >= $22::bigint AND f.id < $2::bigint
       ORDER BY f.id DESC LIMIT $9::int)
      UNION ALL
      (SELECT f.* FROM {schema}.finished f, generate_series(1, (SELECT 1)) in_order
       WHERE $15::bigint IS NOT NULL
         AND f.parent BETWEEN $15::bigint AND $15::bigint AND f.id >= $22::bigint AND f.id < $2::bigint
       ORDER BY f.parent DESC, f.id DESC LIMIT $9::int)
      UNION ALL
      SELECT f.* FROM latest
      CROSS JOIN LATERAL (SELECT f.* FROM {schema}.finished f WHERE f.id = latest.id OFFSET 0) f) f) j),
lower_bound AS MATERIALIZED (
  SELECT max(p.lowest) AS id
  FROM (SELECT min(l.id) AS lowest FROM look l GROUP BY l.scan HAVING count(*) >= $9::int) p),
page AS MATERIALIZED (
  SELECT l.id, min(l.part) AS part FROM look l
  WHERE l.fits AND l.id >= coalesce((SELECT f.id FROM lower_bound f), l.id)
  GROUP BY l.id
  ORDER BY l.id DESC LIMIT $10::int),
{listed}
