-- Workers of schema 10 send no heartbeats. For each of their kinds, a row of `worker` named
-- "schema 10: KIND" stands for them, so that their limits stay declared. Today's workers keep that
-- row while such a worker has running jobs.

-- Stores or renews such a row. Without `held_until`, it lasts as long as a heartbeat does.
CREATE OR REPLACE FUNCTION {schema}.renew_older_worker(who text, kind text, held_until timestamptz)
RETURNS void
LANGUAGE plpgsql
AS $venturi_renew_older_worker$
BEGIN
  INSERT INTO worker (name, version, kinds, expires_at)
  VALUES (who, 'schema 10', ARRAY[kind], coalesce(held_until, now() + interval '90 seconds'))
  ON CONFLICT (name) DO UPDATE
  SET seen_at = now(), expires_at = excluded.expires_at, remove_at = NULL;
END
$venturi_renew_older_worker$;
