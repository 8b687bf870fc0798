-- list_limits: the limits that count, by kind and lane.
-- Rows: the columns of the table.  Locks: none.  Index: limits_pkey.
SELECT DISTINCT ON (l.kind, l.lane) l.* FROM {schema}.limits l ORDER BY l.kind, l.lane, l.declared
