-- read_output: the progress of jobs, and their items behind the cursors of their readers.
--   $1 ids bigint[]  $2 runs int[]  $3 numbers bigint[]   one of each for a reader
--   $4 most bigint  rows of items for each reader   $5 room bigint  bytes for all. The first row always comes.
-- Rows: reader bigint (from 1), and the columns of the table output. Each reader's are in order, and begin with the job's head row.
--   has_room bool (false: its items did not fit, so ask again).
-- Locks: none.  Index: output_pkey.
WITH found AS (
  SELECT r.reader, o.*, ARRAY[r.reader, o.run_no, o.last_no] AS place, $5::bigint AS room
  FROM unnest($1::bigint[], $2::int[], $3::bigint[]) WITH ORDINALITY r (id, run, number, reader)
  CROSS JOIN LATERAL (
    (SELECT o.* FROM {schema}.output o WHERE o.job_id = r.id AND o.run_no = 0 AND o.last_no = 0)
    UNION ALL
    -- With job_id outside of the comparison of rows, the scan would begin at the first row of the run.
    (SELECT o.* FROM {schema}.output o WHERE (o.job_id, o.run_no, o.last_no) > (r.id, r.run, r.number) AND o.job_id <= r.id
     ORDER BY o.job_id, o.run_no, o.last_no LIMIT $4::bigint)) o),
{sized}
SELECT s.reader, s.job_id, s.run_no, s.last_no, s.after_run, s.after_no, s.at, s.done AS progress_done, s.total AS progress_total, s.has_room,
  CASE WHEN s.has_room THEN s.items END AS items, CASE WHEN s.has_room THEN s.steps END AS steps
FROM sized s
ORDER BY s.place
