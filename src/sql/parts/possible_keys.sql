CASE
  WHEN kind = '' OR kind = ANY (known.kinds)
  THEN coalesce((known.older ->> {part_of_index})::nummultirange + recent, recent)
  ELSE '{(,)}'
END
