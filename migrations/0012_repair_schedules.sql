-- Safe before the new code. Workers of version 11 ignore the new columns.

ALTER TABLE {schema}.schedule ADD COLUMN earlier_jobs bigint[];
ALTER TABLE {schema}.schedule ADD COLUMN resume_at timestamptz;
COMMENT ON COLUMN {schema}.schedule.earlier_jobs IS 'Jobs that may have been unfinished when a job stored by hand became last_job';
COMMENT ON COLUMN {schema}.schedule.resume_at IS
  'The next time of a schedule that an older worker has stopped; -infinity: not calculated; infinity: a newer worker has stopped it';

-- Older workers use schedule_next. The conditions are spelled differently, so that each statement has only one index.
CREATE INDEX schedule_due ON {schema}.schedule (coalesce(resume_at, next_at, '-infinity')) WHERE num_nonnulls(paused_at) = 0;

-- These may have been repaired, or have an expression that is valid now.
UPDATE {schema}.schedule SET counts_from = now(), next_at = NULL, problem = NULL WHERE problem IS NOT NULL;

CREATE OR REPLACE TRIGGER schedule_changed BEFORE INSERT OR UPDATE ON {schema}.schedule
  FOR EACH ROW EXECUTE FUNCTION {schema}.schedule_changed();
