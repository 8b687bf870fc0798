-- stop_change: ask the holder of a change to stop.
--   $1 token text
-- Rows: none.  Locks: its row.  Index: form_token_pkey.
UPDATE {schema}.form_token form
SET is_stopping = true
WHERE form.token = $1::text
