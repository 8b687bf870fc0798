//! That retention and erasures step over the rows that an old snapshot keeps, and miss none.

use super::*;
use crate::features::erasure::queries::{FindOfLane, Target};

fn hold_snapshot(server: &cluster::Cluster, db: &mut Db) -> Client {
    let forgotten = connect(server, "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1;");
    db.run("SET synchronous_commit = off");
    (0..110).for_each(|_| db.run("SELECT txid_current()"));
    forgotten
}

/// Stores completed jobs and once keys whose time was over so many hours ago.
fn add_old_rows(db: &mut Db, rows: u32, hours: f64) {
    db.run(&format!(
        "WITH ended AS (
           INSERT INTO {{schema}}.finished (id, kind, created_at, visible_at, finished_at, run_count,
             failure_count, priority, status, outcome, claimed_by)
           SELECT nextval('{{schema}}.job_id'), 'a', now(), now(),
             now() - interval '1 hour' * {hours}, 1, 0, 1, 3, 3, 'w'
           FROM generate_series(1, {rows})
           RETURNING id, finished_at)
         INSERT INTO {{schema}}.once (kind, key, job_id, expires_at)
         SELECT 'a', id::text, id, finished_at FROM ended"
    ));
}

/// How many entries of these indexes the statements read. They share a transaction, because the
/// server may reset its counters after each one.
fn entries_read(
    db: &mut Db,
    indexes: [&str; 2],
    statements: impl FnOnce(&mut postgres::Transaction<'_>, &Texts),
) -> i64 {
    let [one, other] = indexes.map(|it| format!("pg_stat_get_xact_tuples_returned('venturi.{it}'::regclass)"));
    let read = format!("SELECT {one} + {other}");
    let mut tx = db.client.transaction().unwrap();
    let before: i64 = tx.query_one(&read, &[]).unwrap().get(0);
    statements(&mut tx, &db.texts);
    let after: i64 = tx.query_one(&read, &[]).unwrap().get(0);
    tx.commit().unwrap();
    after - before
}

/// The first round of a worker. Returns how many entries it has read.
fn round(db: &mut Db, kinds: &[&'static str]) -> i64 {
    let (from, most) = (f64::NEG_INFINITY, 5_000);
    entries_read(db, ["finished_age", "once_age"], |tx, texts| {
        let sweep = Sweep { status: JobStatus::Completed, age: 0.0, from, most, kinds: kinds.into(), resumes: false };
        try_ask(tx, texts, &sweep).unwrap();
        try_ask(tx, texts, &CleanupOnce { from, most }).unwrap();
    })
}

fn rows_left(db: &mut Db) -> usize {
    db.rows("SELECT FROM {schema}.finished UNION ALL SELECT FROM {schema}.once").len()
}

#[test]
fn a_new_worker_goes_on_at_the_stored_position_until_the_snapshot_has_ended() {
    let (server, mut db) = private_server();
    add_old_rows(&mut db, 1_000, 1.0);
    let mut forgotten = hold_snapshot(&server, &mut db);
    assert!(round(&mut db, &["a"]) >= 2_000);
    assert!(round(&mut db, &["a"]) >= 2_000, "a short snapshot changes nothing");
    db.run("UPDATE {schema}.cleanup_position SET held_since = now() - interval '3 min'");

    add_old_rows(&mut db, 1, 2.0);
    for kinds in [&["a"][..], &["a", "new"]] {
        add_old_rows(&mut db, 3, 0.0);
        assert_eq!((round(&mut db, kinds), rows_left(&mut db)), (6, 2));
    }

    // The next snapshot does not hold back the rows behind the position.
    let _next = hold_snapshot(&server, &mut db);
    forgotten.batch_execute("COMMIT").unwrap();
    round(&mut db, &["a"]);
    assert_eq!(rows_left(&mut db), 0);
}

#[test]
fn without_an_old_snapshot_retention_stores_no_position() {
    let (_server, mut db) = private_server();
    add_old_rows(&mut db, 10, 1.0);
    round(&mut db, &["a"]);
    assert_eq!((rows_left(&mut db), db.rows("SELECT FROM {schema}.cleanup_position").len()), (0, 0));
}

#[test]
fn each_step_of_an_erasure_reads_few_of_the_deleted_rows() {
    let (server, mut db) = private_server();
    let _forgotten = hold_snapshot(&server, &mut db);
    db.run(
        "INSERT INTO {schema}.live (kind, lane) SELECT 'a', 'x' FROM generate_series(1, 10000);
         DELETE FROM {schema}.live WHERE id NOT IN (1, 5000)",
    );
    db.ask(CleanupOnce { from: f64::NEG_INFINITY, most: 1 });
    db.run("UPDATE {schema}.cleanup_position SET held_since = now() - interval '3 min'");

    let (mut below, mut jobs) = (Some(i64::MAX), Vec::new());
    while let Some(end) = below {
        let target = Target { lane: "x".into(), kinds: Vec::new() };
        let entries = entries_read(&mut db, ["live_pkey", "finished_pkey"], |tx, texts| {
            let find = FindOfLane { target, ids: 0..end, with_history: true, look: 50, most: 50 };
            let found = try_ask(tx, texts, &find).unwrap();
            jobs.extend(found.jobs.iter().map(|job| job.id));
            below = found.lower_bound;
        });
        assert!(entries < 1_500, "{entries} below {end}");
    }
    assert_eq!(jobs, [5_000, 1]);
}
