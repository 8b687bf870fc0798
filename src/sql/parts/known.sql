-- The mark with which counts step over dead rows: see functions/counts/scans.sql.
known AS MATERIALIZED (SELECT {schema}.mark_for_counts() AS mark)
