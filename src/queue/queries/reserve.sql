-- reserve: take ids for jobs that are about to be copied, because COPY returns none.
--   $1 count int
-- Rows: one: ids bigint[], ascending; at bigint, microseconds since 1970 by the server's clock.
-- Locks: the sequence, for a moment.  Index: none.
-- Ids that stay unused are a gap, which does no harm.
SELECT {schema}.reserve_ids($1::int) AS ids,
       (extract(epoch FROM clock_timestamp()) * 1000000)::bigint AS at
