-- notify: as notify.sql, on any server of Citus. The workers at the schema's node hear it, too.
-- The node has numbered the jobs, so this session knows several IDs only if it is at that node.
SELECT set_config('synchronous_commit', 'off', true), heard.told,
  CASE WHEN heard.told THEN pg_notify($1::text, notification.text) END,
  {schema}.deliver_news(notification.text)
FROM concat($2::text, ';job=' || CASE
    WHEN NOT $4::bool THEN NULL
    WHEN NOT $5::bool THEN current_setting('venturi.last_job', true)
    WHEN {schema}.is_home() THEN current_setting('venturi.new_jobs', true) END
  ) notification (text),
  (SELECT (SELECT bool_and(pg_try_advisory_xact_lock(key)) FROM unnest($3::bigint[]) key) IS NOT TRUE AS told
   OFFSET 0) heard
