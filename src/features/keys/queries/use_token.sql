-- use_token: remember for a week that the dashboard has got a form.
--   $1 token text
-- Rows: one if this is its first use.  Locks: its row.  Index: form_token_pkey, once_pkey.
INSERT INTO {schema}.form_token (token, expires_at)
SELECT $1::text, now() + interval '7 days'
WHERE NOT {schema}.has_form_token_in_once($1::text)
ON CONFLICT DO NOTHING
RETURNING token
