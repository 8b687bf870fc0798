-- notify: as notify.sql, on any server of Citus. The workers at the schema's node hear it, too.
SELECT set_config('synchronous_commit', 'off', true), heard.told,
  CASE WHEN heard.told THEN pg_notify($1::text, notification.text) END,
  {schema}.deliver_news(notification.text)
FROM concat($2::text, CASE WHEN $4::bool THEN ';lot=' || txid_current() END) notification (text),
  (SELECT (SELECT bool_and(pg_try_advisory_xact_lock(key)) FROM unnest($3::bigint[]) key) IS NOT TRUE AS told
   OFFSET 0) heard
