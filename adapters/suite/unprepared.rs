//! For clients that can run a statement without keeping it.

use crate::suite::stage::Stage;
use crate::suite::tour::tour;

#[test]
fn only_calls_of_a_function_stay_prepared() {
    let stage = Stage::new();
    stage.prepare_own_query();
    tour(&stage);
    let others = "SELECT statement FROM pg_prepared_statements
                  WHERE statement ^@ '-- ' AND statement !~ '\\nSELECT encode\\(record_send'";
    assert_eq!(stage.seen_by_client(others), [""; 0]);
}
