-- The kind of job 12 in dead_import.sql expires, and that job is past its deadline.
INSERT INTO {schema}.policy (kind, delays, least_delay, jitter, on_cancel, expires)
VALUES ('page', '{1}', 1, 0, false, 60);
UPDATE {schema}.finished SET visible_at = now() - interval '1 hour' WHERE id = 12;
