-- The kinds that may be claimed now, each with the worker's capacity for it.
-- The server decides this, so a pause applies even if the worker has not heard of it. Of the kinds
-- (mail, pdf) with the capacities (4, 1), a pause of `mail` leaves one row: (pdf, 1).
SELECT given.*
FROM unnest($3::text[], $4::int[]) given (kind, capacity)
WHERE given.kind <> ALL (
  {closed_kinds})
