-- Rate limits of lanes and kinds.
--
-- "100 a minute, burst 10" promises two things: the starts are spread evenly, and no minute has
-- more than 100. So a start has to pass two checks.
--
--   1. The pace is a token bucket. It holds 10 tokens, gains one every 0.6 s, and each start takes
--      one. What is stored is the debt: how many tokens were missing after the last start.
--   2. The count is a sliding window over the starts of the last minute. It is needed because the
--      pace alone would allow 109 starts in a minute: 10 at once, and then 99 more. It keeps no row
--      for each start, but divides the period into 50 buckets, here of 1.2 s.
--
-- Both store only numbers of starts and their times, and no time of the next start that would come
-- from the rate. So a new rate applies at once.
--
-- While workers declare different rates, all of them apply. The slowest sets the pace, and the
-- others are `windows`: pairs of starts and seconds, for which only the count is checked.
--
-- A start that lies more than 5 s in the future was stored while the server's clock was ahead.
-- Waiting for it could take hours. So the checks leave it out, and the next start gives it its own
-- time, from which it counts again.
--
-- An empty `lane` stands for the whole kind. A shared lane, whose name begins with a slash, stores
-- its starts under the empty kind. A claim calls room_in_rate and then count_starts, both under the
-- lock of the lane or the kind.
--
-- README.md explains the terms and the names that all files of this folder use.

-- Makes a rate of its columns in `limits`. That table accepts periods that no timestamp can hold,
-- so they are clamped between a microsecond and a century.
CREATE OR REPLACE FUNCTION {schema}.rate_of(
  starts int, period double precision, burst int, windows double precision[])
RETURNS {schema}.rate
LANGUAGE sql IMMUTABLE
AS $venturi_rate_of$
  SELECT (
    starts, least(greatest(period, 0.000001), 3153600000), burst, coalesce(windows, '{}'))::rate
$venturi_rate_of$;

-- Combines the rates that workers declare into one that obeys them all. For example,
-- "100/m burst 100" and "10/s burst 10" give "100/m burst 9" with a window of 10 starts in 1 s.
CREATE OR REPLACE FUNCTION {schema}.strictest_rate(rates {schema}.rate[]) RETURNS {schema}.rate
LANGUAGE plpgsql IMMUTABLE
AS $venturi_strictest_rate$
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
$venturi_strictest_rate$;

-- The starts that one name has stored for a lane, if any. The table `rate_state` describes the
-- columns.
CREATE OR REPLACE FUNCTION {schema}.stored_starts(of_kind text, of_lane text)
RETURNS TABLE (
  tid tid, debt double precision, memory double precision, times timestamptz[], starts int[])
LANGUAGE sql STABLE
AS $venturi_stored_starts$
  SELECT latest.ctid, latest.debt, latest.memory, latest.times, latest.starts
  FROM rate_state latest
  WHERE latest.kind = of_kind AND latest.lane = of_lane
  ORDER BY latest.version DESC
  LIMIT 1
$venturi_stored_starts$;

-- The recent starts of a lane or a kind, under all its names. Each name stores its own starts,
-- because names come and go.
--   state  it has `memory` and `cools_until` only for a single name or a shared lane
CREATE OR REPLACE FUNCTION {schema}.starts_of(
  names text[], lane text, OUT state {schema}.recent_starts)
LANGUAGE plpgsql STABLE
AS $venturi_starts_of$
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
$venturi_starts_of$;

-- The debt at the time `at`: by how many starts a lane or a kind is ahead of its pace. The pace
-- allows `burst - debt` starts.
--   since  since when the first job has waited
-- The debt may be negative, because claims always come a little late. At 1,000 a second with a
-- burst of 1, a claim every 5 ms would otherwise start only 200 jobs a second. So while a job has
-- waited, the missed starts of the last 0.1 s at most are made up for.
CREATE OR REPLACE FUNCTION {schema}.debt_of(
  state {schema}.recent_starts, rate {schema}.rate, since timestamptz, at timestamptz)
RETURNS double precision
LANGUAGE sql STABLE
AS $venturi_debt_of$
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
$venturi_debt_of$;

-- How many starts a rate gives during one linger (lingering.sql), which is in seconds: 10 at 20 a
-- second and 0.5 s. It is at least 1, but no more than the batch's `size` or a period's starts.
CREATE OR REPLACE FUNCTION {schema}.starts_in_linger(
  rate {schema}.rate, size int, linger double precision) RETURNS int
LANGUAGE sql IMMUTABLE
AS $venturi_starts_in_linger$
  SELECT least(size, rate.starts, greatest(floor(linger * rate.starts / rate.period), 1))::int
$venturi_starts_in_linger$;

-- The burst of a kind whose batches linger. With a burst of 1, its batches would have single jobs.
-- So a batch may take the starts of one linger at once, and those of the 0.1 s by which its claim
-- may be late: 10 + 2 in the example above.
CREATE OR REPLACE FUNCTION {schema}.burst_of_batches(
  rate {schema}.rate, size int, linger double precision) RETURNS int
LANGUAGE sql IMMUTABLE
AS $venturi_burst_of_batches$
  SELECT greatest(
    rate.burst,
    least(
      rate.starts,
      starts_in_linger(rate, size, linger) + floor(0.1 * rate.starts / rate.period)))::int
$venturi_burst_of_batches$;

-- A rate as it applies to a kind whose batches have this size and linger, as in [100, 0.5].
CREATE OR REPLACE FUNCTION {schema}.rate_for_batches(rate {schema}.rate, batch json)
RETURNS {schema}.rate
LANGUAGE sql STABLE
AS $venturi_rate_for_batches$
  SELECT CASE
    WHEN batch IS NULL OR rate.starts IS NULL THEN rate
    ELSE (
      rate.starts, rate.period,
      burst_of_batches(rate, size => (batch ->> 0)::int, linger => (batch ->> 1)::float8),
      rate.windows)::rate
  END
$venturi_rate_for_batches$;

-- Checks the count, the pace and the cooldown of a lane.
--   since    since when the first job has waited, for debt_of
--   room     how many jobs may start now. It is 0 during a cooldown
--   free_at  if none may, when the next one may
-- Without a rate and without a cooldown, both results are NULL.
CREATE OR REPLACE FUNCTION {schema}.room_in_rate(
  names text[], lane text, rate {schema}.rate, since timestamptz, at timestamptz,
  OUT room int, OUT free_at timestamptz)
LANGUAGE plpgsql STABLE
AS $venturi_room_in_rate$
DECLARE
  state  CONSTANT record := starts_of(names, lane);
  tokens CONSTANT double precision := rate.burst - debt_of(state, rate, since, at);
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
$venturi_room_in_rate$;

-- Stores that so many `jobs` start at the time `at`, under the first name of their kind.
-- A bucket has the number of its starts, and the time of the last one. All its starts count until
-- that time is a period old. This errs on the safe side, and costs 1/50 of the rate at most.
CREATE OR REPLACE FUNCTION {schema}.count_starts(
  names text[], lane text, rate {schema}.rate, jobs int, since timestamptz, at timestamptz)
RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_count_starts$
#variable_conflict use_variable
DECLARE
  name    CONSTANT text := CASE WHEN lane ^@ '/' THEN '' ELSE names[1] END;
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
    state.debt  := debt_of(starts_of(names, lane), rate, since, at) + jobs;
  -- The buckets belong to one name, but the debt to all names together.
  ELSIF names[2] IS NULL THEN
    state.debt := debt_of(state, rate, since, at) + jobs;
  ELSE
    state.debt := debt_of(starts_of(names, lane), rate, since, at) + jobs;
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
$venturi_count_starts$;
