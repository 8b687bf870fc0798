-- relay: send the notifications that transactions have stored in the outbox.
--   $1 opens bool   as in take_notifications
-- Rows: one: outbox text, as relay_notifications returns it.
-- Locks: advisory; never waits for them.  Index: relay_pkey, outbox_pkey.
SELECT {schema}.relay_notifications($1::bool) AS outbox
