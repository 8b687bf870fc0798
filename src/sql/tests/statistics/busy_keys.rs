//! That the searches for a dedup key step over its ended jobs, and miss no unfinished one.

use super::*;

const ENQUEUE: &str = "SELECT {schema}.enqueue('a', dedup_key => 'k')";

/// Stores a job with the key, as if it had been created so long ago.
fn insert(id: i64, age: &str) -> String {
    format!(
        "INSERT INTO venturi.live (id, kind, dedup_key, created_at)
         VALUES ({id}, 'a', 'k', clock_timestamp() - interval '{age}')"
    )
}

/// A kind that replaces, whose key has had 3,000 jobs in the last hour. The client keeps them.
fn night() -> (cluster::Cluster, Db, Client) {
    let (server, mut db) = private_server();
    let mut forgotten = connect(&server, "");
    forgotten.batch_execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1").unwrap();
    db.run(
        "SET search_path = {schema};
         INSERT INTO policy (kind, delays, least_delay, jitter, on_cancel, replaces)
         VALUES ('a', '{1}', 0, 0, false, true);
         INSERT INTO live (kind, dedup_key, created_at)
         SELECT 'a', 'k', now() - interval '1 s' * n FROM generate_series(60, 3059) n;
         DELETE FROM live",
    );
    (server, db, forgotten)
}

/// The jobs that a search finds, the newest first.
fn found(db: &mut Db) -> Vec<i64> {
    db.value("SELECT ARRAY(SELECT id FROM jobs_with_key('{a}', 'k'))")
}

/// How many entries of the index a statement reads.
fn entries_read_by(db: &mut Db, sql: &str) -> i64 {
    db.run("BEGIN");
    let before: i64 = db.value("SELECT key_entries_read()");
    db.run(sql);
    let entries = db.value::<i64>("SELECT key_entries_read()") - before;
    db.run("COMMIT");
    entries
}

/// Stores the next mark, as soon as the last one allows it.
fn renew(db: &mut Db) {
    db.run("SELECT pg_sleep(0.3)");
    db.run("SELECT renew_key_marks('{a}', 'k')");
}

#[test]
fn only_the_first_enqueue_reads_the_ended_jobs_behind_an_old_running_one() {
    let (_server, mut db, _forgotten) = night();
    db.run(&insert(-1, "2 hours"));
    db.run("UPDATE live SET state = 2, run_count = 1, claimed_by = 'w', claim_expires_at = 'infinity'");
    assert!(entries_read_by(&mut db, ENQUEUE) > 3_000);

    let job: i64 = db.value("DELETE FROM live WHERE replaces_earlier RETURNING id");
    let next = job + 1;
    for sql in [ENQUEUE, ENQUEUE, &format!("SELECT take_over_key({next})")] {
        let entries = entries_read_by(&mut db, sql);
        assert!((1..32).contains(&entries), "{sql}: {entries}");
    }
    assert_eq!(found(&mut db), [next, -1]);
    assert_eq!(db.value::<i64>(&format!("SELECT obstacle FROM take_over_key({next})")), -1);
}

#[test]
fn a_key_without_ended_jobs_gets_no_mark() {
    let (_server, mut db, _forgotten) = night();
    (0..5).for_each(|_| db.run("SELECT enqueue('a', dedup_key => 'other')"));
    assert!(db.rows("SELECT FROM key_mark").is_empty());
}

#[test]
fn jobs_that_are_written_behind_the_mark_are_found() {
    let (_server, mut db, _forgotten) = night();
    renew(&mut db);
    db.run(&insert(-1, "10 min"));
    db.run("INSERT INTO live (id, kind, dedup_key, created_at) VALUES (-2, 'b', 'k', now() - interval '20 min')");
    db.run("UPDATE live SET kind = 'a' WHERE id = -2");
    assert_eq!(found(&mut db), [-1, -2]);

    renew(&mut db);
    db.run("UPDATE live SET created_at = created_at - interval '1 us'");
    assert_eq!(found(&mut db), [-1, -2]);
    // Until then, the late jobs of one transaction are one range.
    renew(&mut db);
    assert_eq!(found(&mut db), [-1, -2]);
    assert!(entries_read_by(&mut db, "SELECT FROM jobs_with_key('{a}', 'k')") < 32);
}

#[test]
fn jobs_that_are_committed_after_several_marks_are_found() {
    let (server, mut db, _forgotten) = night();
    let mut open = [(-1, "0"), (-2, "30 min")].map(|job| (connect(&server, "BEGIN;"), job));
    for (client, (id, age)) in &mut open {
        client.batch_execute(&insert(*id, age)).unwrap();
        (0..3).for_each(|_| renew(&mut db));
    }
    assert_eq!(found(&mut db), [0; 0]);

    open[1].0.batch_execute("COMMIT").unwrap();
    assert_eq!(found(&mut db), [-2]);
    open[0].0.batch_execute("COMMIT").unwrap();
    assert_eq!(found(&mut db), [-1, -2]);
    renew(&mut db);
    assert_eq!(found(&mut db), [-1, -2]);
    assert!(entries_read_by(&mut db, "SELECT FROM jobs_with_key('{a}', 'k')") < 32);
    assert_eq!(db.rows("SELECT FROM key_mark").len(), 1);
}

#[test]
fn a_mark_has_all_jobs_of_a_backlog() {
    let (_server, mut db, _forgotten) = night();
    db.run(
        "INSERT INTO live (kind, dedup_key, created_at)
         SELECT 'a', 'k', now() - interval '7 s' * n FROM generate_series(1, 250) n",
    );
    for _ in 0..2 {
        renew(&mut db);
        assert_eq!(found(&mut db).len(), 250);
    }
}

#[test]
fn a_mark_counts_behind_a_savepoint_but_not_from_another_server() {
    let (_server, mut db, _forgotten) = night();
    db.run("BEGIN; SAVEPOINT inner_part; SELECT renew_key_marks('{a}', 'k'); COMMIT");
    let search = "SELECT FROM jobs_with_key('{a}', 'k')";
    assert_eq!(entries_read_by(&mut db, search), 0);

    db.run("UPDATE key_mark SET xid = xid + 5000");
    db.run(&insert(-1, "10 min"));
    assert_eq!(found(&mut db), [-1]);
    db.run(ENQUEUE);
    assert!(entries_read_by(&mut db, search) < 32);
}

#[test]
fn retention_keeps_the_note_of_a_late_job_until_that_has_ended() {
    let (_server, mut db, _forgotten) = night();
    renew(&mut db);
    db.run(&insert(-1, "10 min"));
    db.run("UPDATE late_dedup SET check_at = now() - interval '1 s'");
    db.ask(CleanupOnce { from: f64::NEG_INFINITY, most: 5_000 });
    assert_eq!((found(&mut db), db.rows("SELECT FROM late_dedup").len()), (vec![-1], 1));
}
