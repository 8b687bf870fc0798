-- relay: send the notifications that transactions have stored in the outbox.
--   $1 sender bigint  $2 extends bool   as in relay_news
-- Rows: one: outbox text, as relay_news returns it.
-- Locks: advisory; never waits for them.  Index: relay_pkey, outbox_pkey.
SELECT {schema}.relay_news($1::bigint, $2::bool) AS outbox
