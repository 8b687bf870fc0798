//! The application's own query with an enum, under the settings of docs/reference/connections.md.
//!
//! A client looks up such a type with further statements when a connection first meets it.

use super::pooler;
use super::stage::{End, SERVER, Stage, block_on, fresh_database, query, sql_client};
use super::tasks::Order;
use crate::front::wait;
use crate::mood;

#[test]
fn a_query_with_an_enum_shares_a_transaction_with_an_enqueue() {
    let stage = Stage::new();
    for _ in 0..2 {
        stage.transaction(End::Commit, |tx| {
            assert_eq!(block_on(mood::echo(tx, "glad")).unwrap(), "glad");
            wait(stage.queue.enqueue_with(tx, Order::plain())).unwrap();
        });
    }
    assert_eq!(stage.count_jobs(), 2);
}

/// The clients share one connection to the server, so the second one would meet the statements of the first.
#[test]
fn behind_a_pooler_the_first_query_of_each_client_may_have_an_enum() {
    let name = fresh_database();
    let pooler = pooler::start(&name);
    for clients in 1..=2 {
        let stage = Stage::behind(&pooler, &SERVER.url_of(&name));
        stage.transaction(End::Commit, |tx| {
            assert_eq!(block_on(mood::echo_behind_pooler(tx, "glad")).unwrap(), "glad");
            wait(stage.queue.enqueue_with(tx, Order::plain())).unwrap();
        });
        assert_eq!(stage.count_jobs(), clients);
    }
    assert_eq!(query(&mut sql_client(&pooler.url()), "SELECT statement FROM pg_prepared_statements"), [""; 0]);
}
