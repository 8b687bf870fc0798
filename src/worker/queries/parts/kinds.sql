-- The kinds that may be claimed now, and when the search through them began.
SELECT u.*, (SELECT clock_timestamp()) AS began
FROM unnest($3::text[], $4::int[]) WITH ORDINALITY u (kind, room, nth)
WHERE u.kind <> ALL (
  {closed_kinds})
