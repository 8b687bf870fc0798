-- ends: how jobs have ended, for callers that wait for them.
--   $1 ids bigint[]
--   $2 room bigint  how many bytes of notes and attachments to return, at most. The first job always comes.
-- Rows: id; status smallint (NULL: there is no such job); note text; attachment json;
--   has_room bool (false: the job has ended, but its note and attachment did not fit, so ask again).
--   A job that has not ended has no row.
-- Locks: none.  Index: live_pkey, finished_pkey.
-- A person may have written an id into both tables. Then the job has not ended, because it may still run.
WITH found AS (
  SELECT w.id, w.id AS place, $2::bigint AS room, f.status, f.note, f.attachment,
    coalesce(octet_length(f.note), 0) + coalesce(octet_length(f.attachment::text), 0) AS bytes
  FROM unnest($1::bigint[]) AS w (id)
  LEFT JOIN LATERAL (SELECT f.* FROM {schema}.finished f WHERE f.id = w.id OFFSET 0) f ON true
  WHERE NOT EXISTS (SELECT FROM {schema}.live l WHERE l.id = w.id OFFSET 0)),
{sized}
SELECT s.id, s.status, s.has_room, CASE WHEN s.has_room THEN s.note END AS note,
  CASE WHEN s.has_room THEN s.attachment END AS attachment
FROM sized s
