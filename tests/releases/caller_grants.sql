-- What the manuals of releases up to schema 50 grant to a role that calls the functions itself.
-- Such a role keeps working, so an upgrade gives it these privileges.
GRANT USAGE ON SCHEMA venturi TO caller;
GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA venturi TO caller;
GRANT SELECT, INSERT, UPDATE ON venturi.live, venturi.once, venturi.kept_signal_id TO caller;
GRANT SELECT, INSERT, UPDATE, DELETE ON venturi.payload TO caller;
GRANT SELECT, INSERT ON venturi.journal TO caller;
GRANT SELECT ON venturi.chain_link, venturi.relay, venturi.wanted_job TO caller;
GRANT SELECT (kind, names) ON venturi.kind_state TO caller;
GRANT INSERT ON venturi.outbox TO caller;
GRANT SELECT (id, status, run_count, cancel_requested_at), UPDATE (trace)
  ON venturi.finished TO caller;
