-- current_jobs: the last job of each job's chain. A job outside of a chain is its own.
--   $1 ids bigint[]
-- Rows, in the order of the input: id bigint. The jobs may be gone.
-- Locks: none.  Index: chain_link_pkey, chain_link_order, journal_step, once_pkey.
SELECT {schema}.current_job(job.id) AS id
FROM unnest($1::bigint[]) WITH ORDINALITY job (id, nth)
ORDER BY job.nth
