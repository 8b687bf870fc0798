//! A PgBouncer in transaction mode.

use test_support::cluster::{PASSWORD, USER};
use test_support::pooler::PgBouncer;

use super::stage::{SERVER, query, sql_client};

const SETTINGS: &str = "admin_users = anybody
default_pool_size = 1
server_round_robin = 1
ignore_startup_parameters = extra_float_digits";

/// It has one connection to the server.
pub(crate) fn start(database: &str) -> PgBouncer {
    PgBouncer::start(&server(database), SETTINGS).unwrap()
}

/// `None` means that the installed one can't.
pub(crate) fn start_keeping_statements(database: &str) -> Option<PgBouncer> {
    PgBouncer::start_keeping_statements(&server(database), SETTINGS)
}

fn server(database: &str) -> String {
    format!("host=127.0.0.1 port={} dbname={database} user={USER} password={PASSWORD}", SERVER.port())
}

/// Allows a second connection. The two alternate.
pub(crate) fn grow(pooler: &PgBouncer) {
    query(&mut sql_client(&pooler.url().replace("/jobs", "/pgbouncer")), "SET default_pool_size = 2");
}
