-- Rate limits of lanes and kinds.
--
-- Two things decide about a start. The pace spreads the starts evenly, apart from a burst. The count of the starts in the last period
-- keeps the limit. Neither stores a value that comes from the rate, so a new rate holds at once.

-- Makes a rate of its columns. The table `limits` takes periods that no time can hold. They count as a microsecond or a century.
CREATE OR REPLACE FUNCTION {schema}.rate_of(starts int, period double precision, burst int, windows double precision[])
RETURNS {schema}.rate
LANGUAGE sql IMMUTABLE
AS $venturi_rate_of$
  SELECT (starts, least(greatest(period, 0.000001), 3153600000), burst, coalesce(windows, '{}'))::rate
$venturi_rate_of$;

-- The slowest of these rates. If two are equal, the shorter period is stricter. Its burst is the smallest one, or less if that and its
-- pace would exceed another rate. The rates with other periods become its windows.
CREATE OR REPLACE FUNCTION {schema}.strictest_rate(rates {schema}.rate[]) RETURNS {schema}.rate
LANGUAGE plpgsql IMMUTABLE
AS $venturi_strictest_rate$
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
$venturi_strictest_rate$;

-- For each of these kinds that has limits, in the order of their names: the seconds between two starts under its rate in all.
-- NULL if it has none, or if its lanes have a rate.
CREATE OR REPLACE FUNCTION {schema}.gaps_between_starts(kinds text[]) RETURNS double precision[]
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_gaps_between_starts$
BEGIN
  RETURN ARRAY(
    SELECT (
      SELECT max(greatest(l.kind_period, 0.000001) / l.kind_starts) FROM limits l
      WHERE l.kind = s.kind AND l.lane = '' AND l.kind_starts > 0 AND l.lane_starts IS NULL)
    FROM kind_state s WHERE s.needs = {needs.limits} AND s.kind = ANY (kinds) ORDER BY s.kind);
END
$venturi_gaps_between_starts$;

-- The starts that one name has stored for a lane. Those from before version 36 are in the table `lane`, and have no TID here.
CREATE OR REPLACE FUNCTION {schema}.stored_starts(of_kind text, of_lane text)
RETURNS TABLE (tid tid, debt double precision, memory double precision, times timestamptz[], starts int[])
LANGUAGE sql STABLE
AS $venturi_stored_starts$
  (SELECT s.ctid, s.debt, s.memory, s.times, s.starts FROM rate_state s WHERE s.kind = of_kind AND s.lane = of_lane ORDER BY s.version DESC LIMIT 1)
  UNION ALL
  SELECT NULL, s.debt, s.memory, s.times, s.starts FROM lane s WHERE s.kind = of_kind AND s.lane = of_lane
  LIMIT 1
$venturi_stored_starts$;

-- The starts of a lane, or of a whole kind if the lane is empty. Each name of the kind counts its own, because names come and go.
-- The one that has started a job last knows the debt.
CREATE OR REPLACE FUNCTION {schema}.starts_of(names text[], lane text, OUT state {schema}.lane)
LANGUAGE plpgsql STABLE
AS $venturi_starts_of$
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
$venturi_starts_of$;

-- By how many starts it is ahead of its pace. Claims always come a little late. So while a job has waited, up to 0.1 s are made up for.
CREATE OR REPLACE FUNCTION {schema}.debt_of(state {schema}.lane, rate {schema}.rate, since timestamptz, at timestamptz)
RETURNS double precision
LANGUAGE sql STABLE
AS $venturi_debt_of$
  SELECT greatest(
    coalesce(least(state.debt, rate.burst) - date_part('epoch', at - state.times[1]) * rate.starts / rate.period, 0),
    least(0, rate.burst - 1 - date_part('epoch', at - least(at, greatest(since, at - interval '0.1 s'))) * rate.starts / rate.period))
$venturi_debt_of$;

-- How many starts a rate gives while a batch of this size lingers.
CREATE OR REPLACE FUNCTION {schema}.starts_in_linger(rate {schema}.rate, size int, linger double precision) RETURNS int
LANGUAGE sql IMMUTABLE
AS $venturi_starts_in_linger$
  SELECT least(size, rate.starts, greatest(floor(linger * rate.starts / rate.period), 1))::int
$venturi_starts_in_linger$;

-- A batch may take these starts at once, and those of the 0.1 s by which its claim may be late.
CREATE OR REPLACE FUNCTION {schema}.burst_of_batches(rate {schema}.rate, size int, linger double precision) RETURNS int
LANGUAGE sql IMMUTABLE
AS $venturi_burst_of_batches$
  SELECT greatest(rate.burst, least(rate.starts, starts_in_linger(rate, size, linger) + floor(0.1 * rate.starts / rate.period)))::int
$venturi_burst_of_batches$;

-- A rate as it applies to this claim. The setting has the size and the linger of each kind that lingers, as in {"mail": [100, 0.5]}.
CREATE OR REPLACE FUNCTION {schema}.rate_in_claim(kind text, INOUT rate {schema}.rate)
LANGUAGE plpgsql STABLE
AS $venturi_rate_in_claim$
DECLARE
  batch CONSTANT json := nullif(current_setting('venturi.lingers', true), '')::json -> kind;
BEGIN
  IF batch IS NOT NULL AND rate.starts IS NOT NULL THEN
    rate.burst := burst_of_batches(rate, (batch ->> 0)::int, (batch ->> 1)::double precision);
  END IF;
END
$venturi_rate_in_claim$;

-- How many jobs may start now, or else when the next one may. `since` is the age of the first of them.
-- A cooldown of the lane leaves no room. Without that and without a rate, both are NULL.
CREATE OR REPLACE FUNCTION {schema}.room_in_rate(
  names text[], lane text, rate {schema}.rate, since timestamptz, at timestamptz, OUT room int, OUT free_at timestamptz)
LANGUAGE plpgsql STABLE
AS $venturi_room_in_rate$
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
$venturi_room_in_rate$;

-- Counts starts under the first name, in 50 slices of the period. A slice counts until its last start is a period old, which costs 2 % of the rate at most.
-- With windows, the shortest period that covers a start decides. The kinds of a shared lane may have different periods, so older starts
-- stay in the slices of the longest one.
CREATE OR REPLACE FUNCTION {schema}.count_starts(names text[], lane text, rate {schema}.rate, jobs int, since timestamptz, at timestamptz)
RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_count_starts$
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
$venturi_count_starts$;
