-- relay: send the notifications that transactions have stored in the outbox.
--   $1 opens bool   as in take_news
-- Rows: one: outbox text, as relay_news returns it.
-- Locks: advisory; never waits for them.  Index: relay_pkey, outbox_pkey.
SELECT {schema}.relay_news(NULL, $1::bool) AS outbox
