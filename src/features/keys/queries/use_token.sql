-- use_token: remember for a week that the dashboard has got a form.
--   $1 token text
-- Rows: one if this is its first use.  Locks: its row.  Index: once_pkey.
-- The row has no kind and no job, so no once key meets it. Workers delete it as they delete those.
INSERT INTO {schema}.once (kind, key, job_id, expires_at) VALUES ('', chr(1) || $1::text, 0, now() + interval '7 days')
ON CONFLICT DO NOTHING
RETURNING job_id
