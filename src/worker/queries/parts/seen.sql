-- What a search has seen. The server computes the columns in this order.
--   lane_kinds text[]   the kinds with limits, and one with ready jobs in lanes. If there are any, it has taken nothing
--   looked bigint       candidates read. If it has fewer jobs than that and than it wants, other transactions hold the rest
--   looked_for float8   seconds until the candidates were found
--   oldest timestamptz  the age of the oldest one
--   at timestamptz      it has seen all that was committed by then
--   stale bool          the lease of another worker has run out within the last $8 seconds, so stale.sql will find something
(SELECT l.kinds FROM lanes l) AS lane_kinds,
(SELECT count(*) FROM candidates) AS looked,
(SELECT date_part('epoch', clock_timestamp() - l.began) FROM lanes l) AS looked_for,
(SELECT min(c.created_at) FROM candidates c) AS oldest,
now() AS at,
{stale}
