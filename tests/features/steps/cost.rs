//! The statements that a workflow costs.

use super::flow::{Flow, Op, step};
use super::*;

#[test]
fn a_family_reads_its_children_once_and_stores_steps_without_a_transaction_block() {
    let server = cluster::Cluster::start().expect("a server");
    let database = Database::new(&server.url()).expect("a database");
    venturi::blocking::migrate(&database).expect("a schema");
    let queue = venturi::blocking::Queue::connect(&database).expect("a queue");
    server.set("log_statement", "all").expect("a setting");
    for fixture in fronts().into_iter().map(Fixture::new) {
        let before = server.log().expect("a log").len();
        queue.enqueue(Flow(vec![step("a"), step("b"), Op::Spawn(vec![Flow(Vec::new())])])).expect("enqueued");
        fixture.work_with(database.clone(), fixture.notes);
        assert_eq!(fixture.take_notes(), ["a", "b", "completed"]);

        let log = server.log().expect("a log").split_off(before);
        let blocks = |name: &str| log.matches(&format!(": -- {name}: its end")).count();
        let calls = |name: &str| log.matches(&format!(": -- {name}:")).count() - blocks(name);
        assert_eq!(["store_steps", "store_children", "steps", "children"].map(calls), [3, 1, 1, 1]);
        assert_eq!(blocks("store_steps"), 1, "only to prepare it");
    }
}
