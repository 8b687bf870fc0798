-- For workers and queues of schema 31.

-- Stores a signal that is not pushed, for queues of schema 31.
CREATE OR REPLACE FUNCTION {schema}.store_signal(
  id bigint, kinds text[], key text, name text, value json, OUT answer text, OUT job bigint, OUT kind text)
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_store_first_signal$ SELECT * FROM store_signal(id, kinds, key, name, value, false, NULL) $venturi_store_first_signal$;

-- Tells the statement `limits_for` of version 31 that each stored rule applies.
CREATE OR REPLACE FUNCTION {schema}.is_undone_copy(kind text, lane text, changed_at timestamptz, cools_until timestamptz) RETURNS boolean
LANGUAGE sql STABLE
AS $venturi_is_undone_copy$ SELECT false $venturi_is_undone_copy$;

-- Does nothing. A reset or a lift that waits for the upgrade from version 31 goes on with its old body, which calls this.
CREATE OR REPLACE FUNCTION {schema}.mark_undone(of_kind text, of_lane text, is_limit boolean) RETURNS void
LANGUAGE plpgsql
AS $venturi_mark_undone$ BEGIN END $venturi_mark_undone$;

-- Does nothing, and exists for the same reason as mark_undone.
CREATE OR REPLACE FUNCTION {schema}.lock_cooldowns(all_names text[]) RETURNS void
LANGUAGE plpgsql
AS $venturi_lock_cooldowns$ BEGIN END $venturi_lock_cooldowns$;
