kind, dedup_key, payload, trace, lane, parent, unique_key, origins, follows
