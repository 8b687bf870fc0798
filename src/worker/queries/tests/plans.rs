//! That settlements and claims stay cheap with many results and with many dead rows.

use crate::sql::tests::*;

#[test]
fn accepted_results_are_looked_up_in_a_hash_table_not_in_a_list() {
    let mut db = Db::new();
    let mut client = session();
    let sql = db.texts.sql(named("settle"));
    client.batch_execute(&format!("PREPARE explained AS {sql}")).unwrap();
    let explain = &format!("EXPLAIN (COSTS OFF, VERBOSE) EXECUTE explained ({})", ["NULL"; 22].join(", "));
    let plan: Vec<String> = client.query(explain, &[]).unwrap().iter().map(|row| row.get(0)).collect();
    assert!(plan.iter().any(|line| line.to_lowercase().contains("hashed subplan")), "{plan:#?}");
    db.run("SELECT 1");
}

#[test]
fn a_bounded_claim_does_not_read_what_an_old_snapshot_keeps_in_the_index() {
    let mut db = Db::new();
    let mut old = session();
    old.batch_execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1").unwrap();
    db.run(
        "INSERT INTO {schema}.live (kind, payload, created_at) SELECT 'a', '1', '2020-01-01' FROM generate_series(1, 20000)",
    );
    db.run("DELETE FROM {schema}.live");
    db.run("INSERT INTO {schema}.live (kind, payload, created_at) VALUES ('a', '1', '2020-01-02')");
    for text in ["claim", "claim_locking"] {
        db.client.batch_execute(&format!("PREPARE {text} AS {}", db.texts.sql(named(text)))).unwrap();
    }
    let mut blocks = |text, bounds: &str| {
        // In a transaction that is rolled back, so that the second finds what the first found.
        let explain = format!(
            "EXPLAIN (ANALYZE, BUFFERS, TIMING OFF) EXECUTE {}('w', '{{60}}', '{{a}}', '{{9}}', 0, 1, 4, 1, '{{}}', true, 0, true, {bounds}, true, false)",
            text
        );
        let mut trial = db.client.transaction().unwrap();
        let plan: Vec<String> = trial.query(&explain, &[]).unwrap().iter().map(|row| row.get(0)).collect();
        trial.rollback().unwrap();
        let hits = plan.iter().find_map(|line| line.split_once("shared hit=")).unwrap().1;
        hits.split(' ').next().unwrap().parse::<u64>().unwrap()
    };
    let whole = blocks("claim", "'{}', '{}'");
    let bounded = ["claim", "claim_locking"].map(|text| blocks(text, "'{NULL,2020-01-02,NULL}', '{0,0,0}'"));
    old.batch_execute("COMMIT").unwrap();
    assert!(whole > 300, "the snapshot keeps them: {whole}");
    assert!(bounded.iter().all(|it| *it < 60), "{bounded:?} blocks beside {whole}");
}
