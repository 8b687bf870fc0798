//! SeaORM keeps every statement prepared.

use venturi::RawJob;

use crate::suite::stage::{End, Stage, block_on};
use crate::suite::tour::tour;

#[test]
fn prepared_statements_neither_pile_up_nor_keep_a_plan_for_a_table() {
    let stage = Stage::new();
    let prepared = "SELECT name FROM pg_prepared_statements ORDER BY 1";
    tour(&stage);
    let first = stage.seen_by_client(prepared);
    tour(&stage);
    assert_eq!(stage.seen_by_client(prepared), first);

    // Such a job is checked with a query.
    for _ in 0..8 {
        let job = RawJob::new("order", "null").unwrap();
        stage.transaction(End::Commit, |tx| block_on(stage.queue.enqueue_raw_with(tx, job))).unwrap();
    }
    let queries = "SELECT statement FROM pg_prepared_statements
                   WHERE parameter_types <> '{}' AND statement !~ '\\nSELECT encode\\(record_send'";
    assert!(!stage.seen_by_client(&format!("{queries} AND custom_plans > 6")).is_empty());
    assert_eq!(stage.seen_by_client(&format!("{queries} AND generic_plans > 0")), [""; 0]);
}
