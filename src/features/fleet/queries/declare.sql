-- declare: enter a worker into the table of live workers, with the limits and policies of some of its kinds.
--   $1 worker text  $2 lifetime float8  $3 after_outage bool   as in heartbeat.sql
--   $4 version text  $5 slots int  $6 names text[]   the names of all its kinds
--   $7 kind text[]  $8 current_name text[]   a row for each name that it declares now, the current one of a kind first
--   $9 per_lane int[]  $10 in_all int[]  $11 lane_starts int[]  $12 lane_period float8[]  $13 lane_burst int[]
--   $14 kind_starts int[]  $15 kind_period float8[]  $16 kind_burst int[]  $17 ordered bool[]  $18 stops bool[]
--   $19 attempts int[]  $20 delays text[] (each the text of a float8[]; NULL: the default policy)  $21 least_delay float8[]
--   $22 jitter float8[]  $23 follow_up text[]  $24 on_cancel bool[]  $25 in_a_row bool[]
--   $26 replaces bool[]  $27 needs_key bool[]  $28 retains bool (it has a retention)
--   $29 expires float8[]  $30 is_unique bool[]
-- Rows: one: again_in float8, as in heartbeat.sql; unjoined text[] (the kinds whose names can't join before others have parted).
-- Index: worker_pkey, all of it; declaration_pkey.
-- Locks: the worker's rows, then those of apply_declarations. It waits for them.
WITH joined AS (
  INSERT INTO {schema}.worker (name, version, slots, kinds, expires_at)
  VALUES ($1::text, $4::text, $5::int, $6::text[], now() + make_interval(secs => $2::float8))
  ON CONFLICT (name) DO UPDATE SET seen_at = now(), expires_at = excluded.expires_at, remove_at = NULL
  RETURNING name),
stored AS (
  INSERT INTO {schema}.declaration AS d (kind, worker, names, per_lane, in_all, lane_starts, lane_period, lane_burst,
                                         kind_starts, kind_period, kind_burst, ordered, stops,
                                         attempts, delays, least_delay, jitter, follow_up,
                                         on_cancel, in_a_row, replaces, needs_key, retains,
                                         expires, is_unique)
  SELECT g.kind, j.name,
    array_agg(g.kind) OVER (PARTITION BY g.current_name ORDER BY g.nth ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING),
    g.per_lane, g.in_all, g.lane_starts, g.lane_period, g.lane_burst, g.kind_starts, g.kind_period, g.kind_burst, g.ordered, g.stops,
    g.attempts, g.delays::float8[], g.least_delay, g.jitter, g.follow_up, g.on_cancel, g.in_a_row,
    g.replaces, g.needs_key, $28::bool, g.expires, g.is_unique
  FROM joined j, unnest($7::text[], $8::text[], $9::int[], $10::int[], $11::int[], $12::float8[], $13::int[],
                        $14::int[], $15::float8[], $16::int[], $17::bool[], $18::bool[],
                        $19::int[], $20::text[], $21::float8[], $22::float8[], $23::text[],
                        $24::bool[], $25::bool[], $26::bool[], $27::bool[],
                        $29::float8[], $30::bool[]) WITH ORDINALITY
    g (kind, current_name, per_lane, in_all, lane_starts, lane_period, lane_burst, kind_starts, kind_period, kind_burst, ordered, stops,
       attempts, delays, least_delay, jitter, follow_up, on_cancel, in_a_row, replaces, needs_key,
       expires, is_unique, nth)
  -- The code of a worker never changes. This only returns the row.
  ON CONFLICT (kind, worker) DO UPDATE SET names = excluded.names
  RETURNING d.kind)
SELECT {schema}.expire_workers($3::bool) AS again_in,
  -- Without former names there is nothing to join, and no need to compile the function.
  CASE WHEN $7::text[] = $8::text[] THEN '{}'::text[]
       ELSE {schema}.unjoined_kinds($7::text[], $8::text[])
  END AS unjoined
FROM {schema}.apply_declarations(ARRAY(SELECT s.kind FROM stored s))
