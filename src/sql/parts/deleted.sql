gone AS (
  DELETE FROM {schema}.finished f WHERE f.id = ANY (ARRAY(SELECT o.id FROM old o)) RETURNING f.id, f.status, f.finished_at),
bodies AS (
  DELETE FROM {schema}.payload p WHERE p.job_id = ANY (ARRAY(SELECT g.id FROM gone g))),
outputs AS (
  DELETE FROM {schema}.output o WHERE o.job_id = ANY (ARRAY(SELECT g.id FROM gone g))),
entries AS (
  DELETE FROM {schema}.journal e WHERE e.job_id = ANY (ARRAY(SELECT g.id FROM gone g)))
