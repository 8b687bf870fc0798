kind, dedup_key, payload, trace, lane, parent, unique_key, origins, follows,
follow_up, first_round, first_cause, causes, cancels_all_kinds
