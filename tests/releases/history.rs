//! An upgrade blocks enqueues, so its duration must not depend on the history.

use postgres::{Client, NoTls};

use super::frozen::Frozen;

/// The rows that the tests add to `finished`, and to `journal`.
const ROWS: i64 = 3_000;

/// Enough for index probes, and for all jobs that are dead or cancelled.
const FEW: i64 = ROWS / 10;

/// One job in 50 is dead or cancelled. Each job was retried or paused once. All releases have these columns.
const HISTORY: &str = "
    INSERT INTO frozen_schema.finished (id, kind, created_at, visible_at, run_count, failure_count, priority, status, outcome, claimed_by)
    SELECT 1000 + n, 'mail', now(), now(), 2, 1, 1, status, status, 'w'
    FROM generate_series(1, {rows}) n, LATERAL (SELECT CASE n % 100 WHEN 0 THEN 4 WHEN 1 THEN 5 ELSE 3 END) s (status);
    INSERT INTO frozen_schema.journal (job_id, run_no, event, claimed_by)
    SELECT 1000 + n, 1, 6 + n % 2, 'w' FROM generate_series(1, {rows}) n;
    ANALYZE frozen_schema.live, frozen_schema.finished, frozen_schema.journal";

/// The counters of a transaction lack what parallel workers read.
const ONE_PROCESS: &str = "SET max_parallel_maintenance_workers = 0; SET max_parallel_workers_per_gather = 0";

/// The rows that this transaction has read from a table and its indexes, also to build an index or check a constraint.
const READ: &str = "SELECT sum(pg_stat_get_xact_tuples_returned(oid))::bigint FROM pg_class
    WHERE oid = $1::text::regclass OR oid IN (SELECT indexrelid FROM pg_index WHERE indrelid = $1::text::regclass)";

#[derive(Debug)]
struct RowsRead {
    finished: i64,
    journal: i64,
}

fn read_by_upgrade(frozen: &mut Frozen, version: i32) -> RowsRead {
    frozen.run(&HISTORY.replace("{rows}", &ROWS.to_string()));
    let script = frozen.database("owner").migration_script_in_transaction(version).expect("a script");
    // A new session, because the counters may include earlier transactions.
    let mut owner = Client::connect(&frozen.url("owner"), NoTls).expect("a connection");
    owner.batch_execute(ONE_PROCESS).expect("settings");
    let mut upgrade = owner.transaction().expect("a transaction");
    upgrade.batch_execute(&script).expect("it migrates");
    let mut read = |table| upgrade.query_one(READ, &[&frozen.named(table)]).expect("a count").get(0);
    RowsRead { finished: read("frozen_schema.finished"), journal: read("frozen_schema.journal") }
}

#[test]
fn the_upgrade_from_schema_31_reads_only_a_few_rows_of_the_history() {
    let read = read_by_upgrade(&mut Frozen::of(31), 31);
    assert!(
        read.finished < FEW && read.journal < FEW,
        "{read:?} of {ROWS}; see \"Add a migration\" in CONTRIBUTING.md"
    );
}

/// These are the costs that UPGRADING.md names. They also show that the measurement notices a scan of each table.
#[test]
fn the_upgrade_from_schema_10_reads_all_finished_jobs_and_that_from_4_also_the_journal() {
    let read = read_by_upgrade(&mut Frozen::of(10), 10);
    assert!(read.finished >= ROWS, "{read:?}");
    let read = read_by_upgrade(&mut Frozen::of(4), 4);
    assert!(read.finished >= ROWS && read.journal >= ROWS, "{read:?}");
}
