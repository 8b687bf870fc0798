-- The `chosen` jobs, after a last look at the signals of those that have not completed.
old AS MATERIALIZED (
  SELECT CASE c.status WHEN {status.completed} THEN c.id ELSE {schema}.conclude_failed_job(c.id) END AS id
  FROM chosen c)
