-- Safe before the new code. Only the functions use the columns.

ALTER TABLE {schema}.kind_state ADD COLUMN declared_by text COLLATE "C";
COMMENT ON COLUMN {schema}.kind_state.declared_by IS 'The kind whose workers last had this one as a former name';

UPDATE {schema}.kind_state s SET declared_by = d.name
FROM (SELECT d.kind, min(d.names[1]) FROM {schema}.declaration d WHERE d.names[1] <> d.kind GROUP BY 1) d (kind, name)
WHERE s.kind = d.kind;

ALTER TABLE {schema}.turn ADD COLUMN kept_at timestamptz;
COMMENT ON COLUMN {schema}.turn.kept_at IS 'Its place in the round, while another priority has used up the room of its lane';

-- Step 14 has converted the state of a shared lane with the rate of any kind. If it ran in this transaction, the state is converted again,
-- with the rate of a kind that uses the lane. Unfinished jobs count first.
UPDATE {schema}.lane u SET debt = c.debt, memory = c.memory, times = c.times, starts = c.starts, next_start = c.next_start
FROM (
  WITH rate AS (
    SELECT s.lane, s.debt, s.times[1] AS last, l.kind, l.lane_starts AS starts, l.lane_period AS period,
      l.lane_period / (l.lane_starts - l.lane_burst + 1) AS gap, l.lane_starts / 50 + 1 AS step,
      row_number() OVER (PARTITION BY s.lane ORDER BY l.lane DESC, l.declared, l.lane_period DESC) AS nth,
      l.lane_period = s.memory AND l.lane_starts = (SELECT sum(n) FROM unnest(s.starts) n) AS was_used
    FROM {schema}.lane s CROSS JOIN (SELECT DISTINCT k.kind FROM {schema}.limits k) k
    CROSS JOIN LATERAL (SELECT * FROM {schema}.limits l WHERE l.kind = k.kind AND l.lane IN ('', s.lane) OFFSET 0) l
    WHERE s.kind = '' AND s.next_start = now() + make_interval(secs => s.memory) AND l.lane_period BETWEEN 0.000001 AND 3153600000),
  users AS (
    SELECT j.kind, j.lane, false AS has_ended FROM {schema}.live j WHERE EXISTS (TABLE rate) AND j.lane ^@ '/'
    UNION
    SELECT f.kind, f.lane, true FROM {schema}.finished f WHERE EXISTS (TABLE rate) AND f.lane ^@ '/'),
  old AS (SELECT DISTINCT ON (r.lane) r.lane, r.last + make_interval(secs => r.debt * r.gap) AS next_start FROM rate r WHERE r.was_used ORDER BY r.lane, r.nth),
  own AS (SELECT DISTINCT ON (r.lane) r.* FROM rate r JOIN users j USING (kind, lane) ORDER BY r.lane, j.has_ended, r.nth)
  SELECT r.lane, greatest(date_part('epoch', s.next_start - now()) / r.gap, 1), r.period,
    array_agg(least(s.next_start - make_interval(secs => n * r.gap), now()) ORDER BY n),
    array_agg(least(r.step, r.starts - n + 1)::int ORDER BY n), now() + make_interval(secs => r.period)
  FROM old s JOIN own r USING (lane), generate_series(1, r.starts::bigint, r.step) n
  GROUP BY r.lane, r.gap, r.period, s.next_start) c (lane, debt, memory, times, starts, next_start)
WHERE u.kind = '' AND u.lane = c.lane;
