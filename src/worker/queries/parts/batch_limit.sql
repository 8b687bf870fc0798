-- The most jobs in the next batch of a claimed job. NULL: any number.
-- One bad job can fail a whole batch of 100. Its jobs then come back in batches of 50, then 25, so
-- that the good ones get through. Only a job that has run before needs the lookup.
-- It is no field of claim_row, because a change of that type would fail the prepared claims of
-- running workers.
CASE WHEN claim.run_count > 1 THEN (
  SELECT job.batch_limit
  FROM {schema}.live job
  WHERE job.id = claim.id)
END AS batch_limit
