-- A parent may still read the results of its children, also after a requeue. A dead job stops its lane until an operator decides about it.
AND (f.parent IS NULL OR NOT EXISTS (SELECT 1 FROM {schema}.live p WHERE p.id = f.parent OFFSET 0)
  AND NOT EXISTS (SELECT 1 FROM {schema}.finished p WHERE p.id = f.parent AND p.status + 0 > {status.completed} OFFSET 0))
AND CASE WHEN f.status = {status.dead} AND f.lane > '' AND f.cancel_requested_at IS NULL
  THEN NOT {schema}.stops_lane(f.kind, f.lane, f.finished_at) ELSE true END
