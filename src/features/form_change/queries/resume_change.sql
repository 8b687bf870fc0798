-- resume_change: take the lease of a change on which nobody works.
--   $1 token text
--   $2 holder bigint
--   $3 lease float8    seconds
-- Rows: one if it has the lease now: progress text.  Locks: its row.  Index: form_token_pkey.
UPDATE {schema}.form_token form
SET holder = $2::bigint,
  held_until = now() + make_interval(secs => $3::float8),
  is_stopping = false
WHERE form.token = $1::text
  AND form.progress IS NOT NULL
  AND (form.held_until > now()) IS NOT TRUE
RETURNING form.progress
