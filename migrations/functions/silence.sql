-- A handler's transaction locks its job from a step or a completion until the commit, and recovery
-- skips locked rows. So a worker that freezes in between would keep its job for ever, and a machine
-- that has vanished for hours. Only the server can end that transaction.

-- Lets the server end this session if its client is silent for `lease` seconds, until the end of
-- the transaction. Returns the limit in milliseconds. A `lease` of NULL changes nothing.
--
-- A shorter limit stays, and so does one that the session has set itself. A longer default does
-- not, because some hosts set a day for the whole server.
CREATE OR REPLACE FUNCTION {schema}.limit_silence(lease double precision) RETURNS int
LANGUAGE plpgsql VOLATILE STRICT
SET search_path = pg_catalog, pg_temp
AS $venturi_limit_silence$
DECLARE
  setting CONSTANT text := 'idle_in_transaction_session_timeout';
  own     CONSTANT text := current_setting(setting);
  own_ms  CONSTANT int := date_part('epoch', own::interval) * 1000;
  most_ms int := least(ceil(lease * 1000), 2147483647);
  -- An assignment costs much less than PERFORM.
  ignored text;
BEGIN
  -- With NULL, set_config goes back to the session's default, and returns it.
  IF own_ms > 0 AND (own_ms <= most_ms OR set_config(setting, NULL, true) <> own) THEN
    most_ms := own_ms;
  END IF;
  ignored := set_config(setting, most_ms::text, true);

  -- A client that freezes during a large reply is not idle, because the server is still sending.
  -- Other systems than Linux would log each time that they lack this setting.
  IF current_setting('tcp_user_timeout')::int NOT BETWEEN 1 AND most_ms
    AND version() LIKE '%linux%'
  THEN
    ignored := set_config('tcp_user_timeout', most_ms::text, true);
  END IF;
  RETURN most_ms;
END
$venturi_limit_silence$;
