-- It is no field of claim_row, because a change of that type would fail the prepared claims of running workers.
CASE WHEN c.failure_count > 0 THEN (SELECT l.batch_limit FROM {schema}.live l WHERE l.id = c.id) END AS batch_limit
