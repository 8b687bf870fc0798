CASE
  WHEN lower(keys) >= 9e15 THEN timestamptz '2200-01-01Z'
  WHEN lower(keys) >= 1 THEN timestamptz 'epoch' + trunc(lower(keys))::bigint * interval '1 us'
  ELSE '-infinity'
END,
coalesce(nullif((lower(keys) % 1 * 1e19)::bigint, 0), -9223372036854775808),
CASE
  WHEN upper(keys) < 1 THEN timestamptz 'epoch'
  WHEN upper(keys) < 9e15 THEN timestamptz 'epoch' + trunc(upper(keys))::bigint * interval '1 us'
  ELSE 'infinity'
END,
CASE
  WHEN upper(keys) >= 1 AND upper(keys) < 9e15
  THEN least(upper(keys) % 1 * 1e19, 9223372036854775807)::bigint
  ELSE 9223372036854775807
END
