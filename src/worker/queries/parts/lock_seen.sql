-- "state + 0" as in parts/lock.sql.
SELECT r.ctid FROM {schema}.live r
WHERE r.ctid = ANY ((SELECT s.tids FROM seen s WHERE NOT s.declined)::tid[]) AND r.state + 0 = {state.ready}
FOR NO KEY UPDATE OF r SKIP LOCKED
