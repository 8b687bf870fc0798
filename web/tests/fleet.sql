-- Eight workers with 20 kinds and 16 slots each. w8 has expired, and w2 has more jobs than slots.
INSERT INTO {schema}.worker (name, version, kinds, slots, expires_at)
SELECT 'w' || n, '0.1.3', ARRAY(SELECT 'kind_' || k FROM generate_series(1, 20) k), 16,
  now() + CASE n WHEN 8 THEN -1 ELSE 1 END * interval '1 h'
FROM generate_series(1, 8) n;
INSERT INTO {schema}.declaration (kind, worker, names, per_lane)
SELECT kind, w.name, ARRAY[kind], 3 FROM {schema}.worker w, unnest(w.kinds) kind;
INSERT INTO {schema}.live (kind, state, run_count, claimed_by, claimed_at, claim_expires_at,
  payload)
SELECT 'kind_1', 2, 1, worker, now() - interval '75 s', now() + interval '1 h', '1'
FROM (VALUES ('w1', 4), ('w2', 240), ('gone', 1)) w (worker, jobs), generate_series(1, jobs);
