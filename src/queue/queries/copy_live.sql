-- copy_live: insert many jobs, under ids that were reserved.
-- Rows: none.  Locks: none on other rows.  Index: writes live_*.
-- For 10,000 rows it takes two thirds of the time of an INSERT. With few rows, reserving ids costs what it saves.
COPY {schema}.live ({columns}) FROM STDIN (FORMAT binary)
