-- begin_change: remember for a week that a form has confirmed a change, and take its lease.
--   $1 token text
--   $2 holder bigint
--   $3 lease float8    seconds
--   $4 progress text
-- Rows: one if the form is new.  Locks: its row.  Index: form_token_pkey.
INSERT INTO {schema}.form_token (token, expires_at, holder, held_until, progress)
VALUES (
  $1::text, now() + interval '168 hours', $2::bigint, now() + make_interval(secs => $3::float8),
  $4::text)
ON CONFLICT DO NOTHING
RETURNING token
