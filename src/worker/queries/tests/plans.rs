//! That settlements stay cheap with many results.

use crate::sql::tests::*;

#[test]
fn accepted_results_are_looked_up_in_a_hash_table_not_in_a_list() {
    let mut db = Db::new();
    let mut client = session();
    let sql = db.texts.sql(named("settle"));
    client.batch_execute(&format!("PREPARE explained AS {sql}")).unwrap();
    let explain = &format!("EXPLAIN (COSTS OFF, VERBOSE) EXECUTE explained ({})", ["NULL"; 23].join(", "));
    let plan: Vec<String> = client.query(explain, &[]).unwrap().iter().map(|row| row.get(0)).collect();
    assert!(plan.iter().any(|line| line.to_lowercase().contains("hashed subplan")), "{plan:#?}");
    db.run("SELECT 1");
}
