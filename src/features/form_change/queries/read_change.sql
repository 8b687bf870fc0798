-- read_change: the newest change whose token has this beginning.
--   $1 prefix text   tokens have only letters and digits
-- Rows: one at most: token text, progress text, confirmed_at timestamptz, is_held bool,
--   is_stopping bool.
-- Locks: none.  Index: form_token_pkey.
SELECT form.token, form.progress,
  form.expires_at - interval '168 hours' AS confirmed_at,
  (form.held_until > now()) IS TRUE AS is_held,
  form.is_stopping
FROM {schema}.form_token form
WHERE form.token BETWEEN $1::text AND $1::text || '~'
  AND form.progress IS NOT NULL
ORDER BY confirmed_at DESC
LIMIT 1
