-- What a plain search has seen, so that the worker can plan the next one.
-- A search for 4 jobs returns 1. If it has read 1 candidate, it has found no more. If it has read
-- 6, other transactions hold the rest, and it is worth trying again.

-- The kinds with limits, and those with work in lanes. If there are any, it has taken nothing.
(SELECT found.kinds FROM lane_check found) AS lane_kinds,
-- How many candidates it has read.
(SELECT count(*) FROM candidates) AS looked
