//! When an enqueue notifies, and when it is silent.

use test_support::wait::{eventually, until};

use super::notifying::{heard, listener};
use super::*;
use crate::sql::notification::{Notification, parse};

fn watch(db: &mut Db, renewed: &[&'static str]) -> Watched {
    db.ask(WatchBusyKinds { kinds: vec!["a", "b"], renewed: renewed.to_vec(), horizon: 100.0 })
}

/// Acts in a transaction for which the kind "a" is busy.
fn in_silence(db: &mut Db, action: impl Fn(&mut Db)) {
    db.run("BEGIN; DELETE FROM {schema}.busy_kinds");
    db.run("INSERT INTO {schema}.busy_kinds VALUES (clock_timestamp(), '{a}', '{infinity}')");
    action(db);
    db.run("DELETE FROM {schema}.busy_kinds; COMMIT");
}

/// An open transaction with a silent job of the kind "a".
fn silent_transaction(db: &mut Db, begin: &str) -> Client {
    let mut client = session();
    let is_silent =
        "SELECT FROM pg_locks WHERE pid = pg_backend_pid() AND locktype = 'advisory' AND mode = 'ShareLock'";
    until("a transaction is silent", || {
        watch(db, &["a"]);
        client.batch_execute(&db.render(&format!("ROLLBACK; {begin}; SELECT {{schema}}.enqueue('a')"))).unwrap();
        !client.query(is_silent, &[]).unwrap().is_empty()
    });
    client
}

fn about_jobs(db: &mut Db, listener: &mut Client) -> Vec<Notification> {
    heard(db, listener).iter().map(|text| parse(text)).filter(Notification::is_about_jobs).collect()
}

#[test]
fn a_kind_is_listed_until_its_last_silent_transaction_has_ended() {
    test_support::not_on_citus!("the node has the list");
    let mut db = Db::new();
    let mut listener = listener(&db);
    let mut slow = silent_transaction(&mut db, "BEGIN ISOLATION LEVEL SERIALIZABLE");
    assert!(heard(&mut db, &mut listener).iter().all(|text| text == "v1;a;3153600000000;busy"));
    silent_transaction(&mut db, "BEGIN").batch_execute("ROLLBACK").unwrap();
    silent_transaction(&mut db, "BEGIN ISOLATION LEVEL SERIALIZABLE").batch_execute("COMMIT").unwrap();
    assert_eq!(about_jobs(&mut db, &mut listener), []);

    let watched = eventually("the silence ends", || Some(watch(&mut db, &[])).filter(|it| it.busy.is_empty()));
    assert_eq!(watched.closing, ["a"]);
    db.run("SELECT {schema}.enqueue('a')");
    assert_eq!(about_jobs(&mut db, &mut listener).len(), 1);

    slow.batch_execute("COMMIT").unwrap();
    assert!(watch(&mut db, &[]).closing.is_empty());
    assert_eq!(about_jobs(&mut db, &mut listener), []);
    assert_eq!(db.value::<i64>("SELECT count(*) FROM {schema}.outbox"), 0);
}

#[test]
fn only_a_few_jobs_of_busy_kinds_are_silent_however_they_are_stored() {
    test_support::not_on_citus!("the node has the list");
    let mut db = Db::new();
    let mut listener = listener(&db);
    let insert = |db: &mut Db, jobs| {
        _ = ask_inside(&mut db.client, &db.texts, &InsertJobs { notify: true, ..enqueue(jobs) }).unwrap();
    };
    in_silence(&mut db, |db| {
        insert(db, vec![job("a"); 16]);
        insert(db, vec![NewJob { delay: 5.0, ..job("a") }]);
        db.run("SELECT {schema}.enqueue('a', lane => 'x'), {schema}.enqueue('a', dedup_key => 'k')");
    });
    assert_eq!(about_jobs(&mut db, &mut listener), []);

    for (jobs, has_lot) in [(vec![job("a"); 17], false), (vec![job("a"), job("b")], true), (vec![job("a;")], true)] {
        in_silence(&mut db, |db| insert(db, jobs.clone()));
        let lots = Vec::from_iter(about_jobs(&mut db, &mut listener).iter().map(|it| it.lot.is_some()));
        assert_eq!(lots, [has_lot], "{jobs:?}");
    }
}

#[test]
fn the_watch_has_the_due_time_of_a_silent_job() {
    let mut db = Db::new();
    db.enqueue(vec![NewJob { delay: 500.0, ..job("a") }, NewJob { delay: 5.0, ..job("other") }]);
    assert_eq!(watch(&mut db, &[]).next_due, None);
    db.enqueue(vec![NewJob { delay: 50.0, ..job("b") }]);
    assert!(watch(&mut db, &[]).next_due.is_some_and(|wait| (20.0..=50.0).contains(&wait)));
}

#[test]
fn a_list_from_before_the_clock_was_set_back_silences_nothing() {
    test_support::not_on_citus!("the node has the list");
    let mut db = Db::new();
    let mut listener = listener(&db);
    db.run("INSERT INTO {schema}.busy_kinds VALUES (now() + '1 day', '{a}', ARRAY[now() + '1 day 2 s'])");
    db.run("SELECT {schema}.enqueue('a')");
    assert_eq!(about_jobs(&mut db, &mut listener).len(), 1);
    assert_eq!(watch(&mut db, &["b"]).busy, ["b"]);
}

#[test]
fn an_import_sends_one_notification() {
    test_support::not_on_citus!("the coordinator notifies");
    let mut db = Db::new();
    let mut listener = listener(&db);
    db.run("SELECT {schema}.enqueue('a') FROM generate_series(1, 200)");
    assert!(matches!(about_jobs(&mut db, &mut listener)[..], [Notification { is_commit: true, .. }]));
}

#[test]
fn a_worker_has_a_rank_until_it_says_otherwise_or_its_session_ends() {
    test_support::not_on_citus!("the locks are on the coordinator");
    let mut db = Db::new();
    let name = db.schema.as_str().to_owned();
    let sql = db
        .render("INSERT INTO {schema}.worker (name, version, kinds, expires_at) VALUES ($1, '', '{a}', now() + '1 h')");
    db.client.execute(&sql, &[&name]).unwrap();
    let is_ranked = |db: &mut Db| db.ask(ListPeers(ME.into()))[0].has_rank;
    let mut other = session();
    for has_rank in [true, false, true] {
        ask(&mut other, &db.texts, &HoldRank { worker: name.as_str().into(), has_rank, channel: name.clone() });
        assert_eq!(is_ranked(&mut db), has_rank);
    }
    drop(other);
    until("the lock is gone", || !is_ranked(&mut db));
}

#[test]
fn a_follow_up_is_announced_with_a_lot() {
    test_support::not_on_citus!("a node notifies nobody");
    let mut db = Db::new();
    let run = db.claimed_one(ME);
    db.run(
        "INSERT INTO {schema}.policy (kind, follow_up, on_cancel, delays, jitter, least_delay) \
         SELECT kind, 'next', false, ARRAY[1], 0, 0 FROM {schema}.live",
    );
    let mut listener = listener(&db);
    db.settle_one(ME, bare(run, JournalEvent::Dead));
    assert!(matches!(about_jobs(&mut db, &mut listener)[..], [Notification { lot: Some(_), .. }]));
}
