-- Safe while workers and queues run. It reads no finished job, and rewrites no page.
--
-- The files in schema/ explain the new columns.

-- Dedup keys

-- Lanes and limits

-- Children and stored values

-- Failures

-- Follow-ups, locks and output
