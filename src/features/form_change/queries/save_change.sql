-- save_change: store the progress of a change, and renew or end its lease.
--   $1 token text
--   $2 holder bigint
--   $3 lease float8    seconds
--   $4 progress text   NULL: it stays
--   $5 is_last bool    the lease ends
-- Rows: one if this was its holder: is_stopping bool.  Locks: its row.  Index: form_token_pkey.
UPDATE {schema}.form_token form
SET progress = coalesce($4::text, form.progress),
  holder = CASE WHEN NOT $5::bool THEN form.holder END,
  held_until = CASE WHEN NOT $5::bool THEN now() + make_interval(secs => $3::float8) END
WHERE form.token = $1::text
  AND form.holder = $2::bigint
RETURNING form.is_stopping
