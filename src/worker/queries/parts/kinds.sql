-- The kinds that may be claimed now.
SELECT u.*
FROM unnest($3::text[], $4::int[]) WITH ORDINALITY u (kind, room, nth)
WHERE u.kind <> ALL (
  {closed_kinds})
