-- The names of the schedules in a lane that code would store again.  $1 lane text
-- The rows stand for programs of which no worker runs.
ARRAY(
  SELECT code.name
  FROM asked, (
    (SELECT stored.name, stored.kind, stored.lane
     FROM {schema}.schedule stored
     WHERE stored.declared IS NOT NULL AND stored.retired_at IS NULL AND NOT stored.is_made_by_hand
     ORDER BY stored.name)
    UNION
    SELECT named.key, named.value ->> 'kind', named.value ->> 'lane'
    FROM (SELECT * FROM {schema}.worker listed ORDER BY listed.name) alive,
      jsonb_each(alive.schedules) named
    WHERE coalesce(alive.remove_at > now(), true)) code
  WHERE code.lane = $1::text
    AND (asked.kinds IS NULL OR code.kind = ANY (asked.kinds))
  GROUP BY code.name
  ORDER BY code.name)
