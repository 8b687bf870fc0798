//! The client behind PgBouncer in transaction mode.

use test_support::pooler::PgBouncer;
use venturi::Database;
use venturi::blocking::postgres::Client;

use super::pooler;
use super::round_trips::count_all_calls;
use super::stage::{SERVER, Stage, block_on, fresh_database, query, sql_client};
use super::tour::tour;
use crate::client::connect_behind_pooler;

impl Stage {
    pub(super) fn behind(pooler: &PgBouncer, url_of_server: &str) -> Self {
        Self::with_connection(url_of_server, block_on(connect_behind_pooler(&pooler.url())))
    }

    fn behind_one_server() -> (Self, PgBouncer) {
        let name = fresh_database();
        let pooler = pooler::start(&name);
        (Self::behind(&pooler, &SERVER.url_of(&name)), pooler)
    }

    /// Each transaction of the client gets another connection to the server than the last one.
    pub(crate) fn behind_two_servers() -> (Self, PgBouncer) {
        // diesel-async prepares and closes statements while it connects, so it needs a single one until its first transaction.
        let (stage, pooler) = Self::behind_one_server();
        stage.add_server(&pooler);
        (stage, pooler)
    }

    fn add_server(&self, pooler: &PgBouncer) {
        let pid = || self.seen_by_client("SELECT pg_backend_pid()");
        pid();
        pooler::grow(pooler);
        for mut client in on_each_server(pooler) {
            query(&mut client, "COMMIT");
        }
        assert!((0..10).any(|_| pid() != pid()), "the pooler always lends the same connection");
    }
}

fn on_each_server(pooler: &PgBouncer) -> [Client; 2] {
    [(); 2].map(|()| {
        let mut client = sql_client(&pooler.url());
        query(&mut client, "BEGIN");
        client
    })
}

#[test]
fn behind_a_pooler_each_call_works_and_leaves_nothing_prepared() {
    let (stage, pooler) = Stage::behind_two_servers();
    tour(&stage);
    for mut client in on_each_server(&pooler) {
        assert_eq!(query(&mut client, "SELECT statement FROM pg_prepared_statements"), [""; 0]);
    }
}

#[test]
fn behind_a_pooler_that_keeps_statements_each_call_takes_one_round_trip() {
    let name = fresh_database();
    let Some(pooler) = pooler::start_keeping_statements(&name) else { return };
    let (stage, wire) = Stage::counting(&SERVER.url_of(&name), pooler.port(), "anybody", "jobs");
    stage.add_server(&pooler);
    stage.prepare_own_query();
    tour(&stage);
    assert_eq!(count_all_calls(&stage, &wire), [1; 6]);
}

/// The worker can't reach the server during a transaction, so a step reads the journal over the client.
#[test]
fn a_worker_and_its_handler_can_share_the_only_connection_of_a_pooler() {
    let (mut stage, pooler) = Stage::behind_one_server();
    stage.database = Database::new(&pooler.url()).unwrap().pooled(true);
    tour(&stage);
}
