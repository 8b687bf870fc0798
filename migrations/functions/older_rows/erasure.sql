-- An erasure finds data by the columns `follows` and `copies_children`. The rows that schema 42
-- and older have stored lack them. So there it has to read the text.
--
-- Trap: the operators of json fail on a NUL anywhere in a value. So both functions read it as text.

-- The job that this one follows, by its payload. NULL means that it is no follow-up.
-- It reads the payload only if the job is older than the column, or if its kind has follow-ups.
-- Workers of schema 42 have run on later schemas, and have lost the column when they ended a job.
CREATE OR REPLACE FUNCTION {schema}.followed_job(job bigint) RETURNS bigint
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
AS $venturi_followed_job$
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
$venturi_followed_job$;

-- True if an entry of the journal is a copy of how children have ended, also after a requeue has
-- set it aside. A signal or the result of a step may have the same text.
CREATE OR REPLACE FUNCTION {schema}.reads_as_ends(event smallint, part_of text, attachment json)
RETURNS boolean
LANGUAGE sql IMMUTABLE
AS $venturi_reads_as_ends$
  SELECT event = {event.step} AND CASE
    WHEN part_of IS NULL THEN false
    WHEN attachment::text ^@ '{"ends":' THEN true
    ELSE part_of COLLATE "C" ~ ' [(]ends [0-9]+ of [0-9]+, run [0-9]+[)]$'
  END
$venturi_reads_as_ends$;
