-- What the inventory leaves out, and has to be the same in a new schema and in an upgraded one.
-- A dump and its restore drop parentheses of what the server has parsed.
WITH relation AS (
  SELECT * FROM pg_class WHERE relnamespace = 'frozen_schema'::regnamespace)
-- Storage settings
SELECT own.relname, concat(own.reloptions, toast.reloptions)
FROM relation own
LEFT JOIN pg_class toast ON toast.oid = own.reltoastrelid
UNION
-- Views. Those of older releases have other aliases.
SELECT relname, translate(regexp_replace(
  pg_get_viewdef(oid),
  CASE relname WHEN 'jobs' THEN '^$' ELSE E'\\m(entry|job|chunk|item|[jfoi])\\M' END,
  '', 'g'), '()', '')
FROM relation
WHERE relkind = 'v'
UNION
-- Defaults
SELECT relname, attname || pg_get_expr(adbin, adrelid)
FROM relation
JOIN pg_attrdef ON adrelid = relation.oid
JOIN pg_attribute ON attrelid = adrelid AND attnum = adnum
UNION
-- The order of the columns. Schema 4 has another one in `live`.
SELECT relname, string_agg(
  concat_ws(' ', attname, format_type(atttypid, atttypmod), attcollation), ', ' ORDER BY attnum)
FROM relation
JOIN pg_attribute ON attrelid = relation.oid AND attnum > 0 AND NOT attisdropped
WHERE relkind IN ('c', 'r', 'v') AND relname <> 'live'
GROUP BY relname
UNION
SELECT tgname, translate(pg_get_triggerdef(pg_trigger.oid), '()', '')
FROM relation
JOIN pg_trigger ON tgrelid = relation.oid
UNION
-- An upgrade does not check the old rows of a history.
SELECT conname, replace(translate(pg_get_constraintdef(oid), '()', ''), ' NOT VALID', '')
FROM pg_constraint
WHERE connamespace = 'frozen_schema'::regnamespace
UNION
-- The script of an upgrade leaves out the comments.
SELECT proname, concat(
  translate(
    regexp_replace(pg_get_functiondef(oid), E'[ \n]*--[^\n]*', '', 'g'),
    CASE WHEN prosqlbody IS NULL THEN '' ELSE '()' END, ''),
  has_function_privilege('public', oid, 'EXECUTE'))
FROM pg_proc
WHERE pronamespace = 'frozen_schema'::regnamespace
