kind, dedup_key, payload, trace, lane, parent, unique_key, origins, follows,
first_round, first_cause
