-- Deletes the jobs that a worker has completed, with payloads and journals, because the worker keeps none.
done AS (
  DELETE FROM {schema}.live j
  WHERE j.ctid = ANY (
    {claimed_rows})
  RETURNING j.id, j.run_count, j.kind, j.lane, j.payload IS NULL AS apart),
bodies AS (
  DELETE FROM {schema}.payload p WHERE p.job_id = ANY (ARRAY(SELECT d.id FROM done d WHERE d.apart))),
entries AS (
  DELETE FROM {schema}.journal e WHERE e.job_id = ANY (ARRAY(SELECT d.id FROM done d)))
