-- Safe while workers and queues run. It changes no table.
--
-- A job in a lane can be claimed by its ID: migrations/functions/named/.

-- A ready job that a claim by ID has been told of.
CREATE TYPE {schema}.named_job AS (
  id           bigint,
  kind         text COLLATE "C",
  priority     smallint,
  lane         text COLLATE "C",   -- NULL: it is in none
  created_at   timestamptz,
  visible_at   timestamptz,
  is_limited   boolean,            -- its kind has limits, or cools down
  needs_search boolean);           -- whatever room there is
