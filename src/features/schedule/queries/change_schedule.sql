-- change_schedule: replace some parts of a schedule. The others stay as they are once the row is locked.
--   $1 name text  $2 kind text (NULL: any)
--   $3 times text  $4 zone text  $5 missed text  $6 overlap bool  $7 payload json  $8 priority smallint   (NULL: it stays)
--   $9 lane text  $10 dedup_key text  $11 start_within float8
--   $12 has_lane bool  $13 has_dedup_key bool  $14 has_start_within bool   whether each of these three is replaced
--   $15 short_form text   the times as they were given. A row with this text and the zone $16 text (NULL: any) keeps both.
-- If the stored times name a zone, new times keep it, and a new zone replaces it.
-- With a kind and times, the schedule is the operator's from now on, as in set_schedule.sql.
-- Rows: one if there is such a schedule: name
-- Locks: the row.  Index: schedule_pkey.
UPDATE {schema}.schedule s
SET times = CASE WHEN (btrim(s.times), s.zone) = ($15::text, coalesce($16::text, s.zone)) THEN s.times
                 WHEN $4::text IS NULL THEN coalesce($3::text, s.times)
                 ELSE coalesce($3::text, regexp_replace(s.times, '^ *(CRON_)?TZ=[^[:space:]]+[[:space:]]+', '')) END,
    zone = CASE WHEN (btrim(s.times), s.zone) = ($15::text, coalesce($16::text, s.zone)) THEN s.zone
                WHEN $3::text IS NULL THEN coalesce($4::text, s.zone)
                ELSE coalesce($4::text, substring(s.times, '^ *(?:CRON_)?TZ=([^[:space:]]+)'), s.zone) END,
    missed = coalesce($5::text, s.missed), overlap = coalesce($6::bool, s.overlap),
    payload = coalesce($7::json, s.payload), priority = coalesce($8::smallint, s.priority),
    lane = CASE WHEN $12::bool THEN $9::text ELSE s.lane END,
    dedup_key = CASE WHEN $13::bool THEN $10::text ELSE s.dedup_key END,
    start_within = CASE WHEN $14::bool THEN $11::float8 ELSE s.start_within END,
    is_made_by_hand = s.is_made_by_hand OR num_nulls($2::text, $3::text) = 0,
    counts_from = s.counts_from + CASE
      WHEN s.declared IS NOT NULL AND NOT s.is_made_by_hand AND num_nulls($2::text, $3::text) = 0
      THEN interval '1 microsecond'
      ELSE '0' END
WHERE s.name = $1::text AND s.retired_at IS NULL AND s.kind = coalesce($2::text, s.kind)
RETURNING s.name
