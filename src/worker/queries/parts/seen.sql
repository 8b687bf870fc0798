-- What a plain search has seen, so that the worker can plan the next one.
-- A search for 4 jobs returns 1. If it has read 1 candidate, it has found no more. If it has read
-- 6, other transactions hold the rest, and it is worth trying again.
-- The server computes the columns in this order.

-- The kinds with limits, and one with ready jobs in lanes. If there are any, it has taken nothing.
(SELECT found.kinds FROM lane_check found) AS lane_kinds,
-- How many candidates it has read.
(SELECT count(*) FROM candidates) AS looked,
-- The seconds until they were found. A slow scan makes the worker use bounds (parts/head.sql).
(SELECT date_part('epoch', clock_timestamp() - found.began) FROM lane_check found) AS looked_for,
(SELECT min(candidate.created_at) FROM candidates candidate) AS oldest,
-- It has seen all that was committed by then.
now() AS at,
{stale}
