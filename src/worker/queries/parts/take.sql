-- Claims as many candidates as the worker wants, and of the suspects one at most.
--   $8 look_back float8     seconds: how far behind now() an expired lease may lie to count as stale
{mark_claimed},
  (SELECT count(*) FROM candidates) AS looked,
  (SELECT extract(epoch FROM clock_timestamp() - min(began))::float8 FROM candidates) AS looked_for,
  {stale}
