//! Who is told, and when nobody is.

use std::time::{Duration, Instant};

use postgres::fallible_iterator::FallibleIterator;

use super::*;
use crate::sql::interest;

const TIMEOUT: Duration = Duration::from_secs(20);

/// One who listens and is interested in nothing, and so hears what is told for others.
pub(super) fn listener(db: &Db) -> Client {
    let mut listener = session();
    ask(&mut listener, &db.texts, &Listen);
    listener
}

/// Takes the interest of a worker of these kinds.
fn interested(db: &Db, kinds: &[&str]) -> Client {
    let mut session = session();
    let keys = interest::of_worker(db.schema.as_str(), kinds);
    assert!(refused(&mut session, db, keys).is_empty());
    session
}

/// Which of these interests the server refuses.
fn refused(session: &mut Client, db: &Db, keys: Vec<i64>) -> Vec<i64> {
    ask(session, &db.texts, &ShowInterest { keys })
}

/// Sends a notification for these kinds. Returns whether anybody was told.
fn tell(db: &mut Db, kinds: &[&str]) -> bool {
    let notify = notify_of(db, kinds);
    db.ask(notify)
}

fn notify_of(db: &Db, kinds: &[&str]) -> Notify {
    Notify::new(db.schema.as_str(), kinds, Duration::ZERO, &[])
}

/// Everything that was sent until now.
pub(super) fn heard(db: &mut Db, listener: &mut Client) -> Vec<String> {
    let (channel, payload) = (db.schema.as_str().to_owned(), "the end".to_owned());
    assert!(db.ask(Notify { channel: channel.clone(), payload, keys: Vec::new(), has_lot: false }));
    let mut heard = Vec::new();
    loop {
        let next = listener.notifications().timeout_iter(TIMEOUT).next().unwrap().expect("the end comes");
        assert_eq!(next.channel(), channel);
        if next.payload() == "the end" {
            return heard;
        }
        heard.push(next.payload().to_owned());
    }
}

#[test]
fn notifications_of_a_kind_are_sent_if_somebody_is_interested_in_it_and_else_not() {
    let mut db = Db::new();
    let mut listener = listener(&db);
    assert!(!tell(&mut db, &["a"]), "listening alone is no interest");
    let _worker = interested(&db, &["a", "b"]);
    let others: Vec<bool> = [&["c"][..], &["c", "d"], &["A"]].map(|kinds| tell(&mut db, kinds)).into();
    assert_eq!(others, [false; 3]);
    let theirs: Vec<bool> = [&["a"][..], &["b"], &["c", "b"]].map(|kinds| tell(&mut db, kinds)).into();
    assert_eq!(theirs, [true; 3]);
    assert_eq!(heard(&mut db, &mut listener), ["v1;a;0", "v1;b;0", "v1;c,b;0"]);
}

#[test]
fn an_interest_in_more_kinds_than_locks_is_told_of_every_kind() {
    let mut db = Db::new();
    let kinds: Vec<String> = (0..40).map(|nth| format!("kind {nth}")).collect();
    let _worker = interested(&db, &kinds.iter().map(String::as_str).collect::<Vec<_>>());
    assert!(tell(&mut db, &["kind 39"]) && tell(&mut db, &["foreign"]));
    let locks = "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND objsubid = 1 AND mode = 'ShareLock' \
                 AND classid::bigint << 32 | objid::bigint = ";
    let key = interest::of_worker(db.schema.as_str(), &["*"])[0];
    assert_eq!(db.value::<i64>(&format!("{locks} {key}")), 1);
}

#[test]
fn notifications_of_any_kind_and_of_cancellations_are_always_sent() {
    let mut db = Db::new();
    let mut listener = listener(&db);
    assert!(tell(&mut db, &[]) && tell(&mut db, &["a"; 17]));
    let cancelled = Notify::new(db.schema.as_str(), &["a"], Duration::ZERO, &[7]);
    assert!(db.ask(cancelled));
    let (channel, text) = (db.schema.as_str().to_owned(), "by hand".to_owned());
    assert!(db.ask(Notify { channel, payload: text, keys: Vec::new(), has_lot: false }));
    let all = heard(&mut db, &mut listener);
    assert_eq!((all.len(), &*all[0], &*all[2], &*all[3]), (4, "v1;*;0", "v1;a;0;cancel=7", "by hand"));
}

#[test]
fn an_interest_ends_with_its_session_and_no_sooner() {
    let mut db = Db::new();
    let mut listener = listener(&db);
    let (first, mut second) = (interested(&db, &["a"]), interested(&db, &["a"]));
    second.batch_execute("BEGIN; SELECT 1; ROLLBACK").unwrap();
    drop(first);
    assert!(tell(&mut db, &["a"]));
    let pid: i32 = second.query_one("SELECT pg_backend_pid()", &[]).unwrap().get(0);
    db.rows(&format!("SELECT pg_terminate_backend({pid})"));
    let (end, mut told) = (Instant::now() + TIMEOUT, 1);
    while tell(&mut db, &["a"]) {
        told += 1;
        assert!(Instant::now() < end, "the session has ended");
    }
    assert!(!tell(&mut db, &["a"]));
    assert_eq!(heard(&mut db, &mut listener).len(), told);
}

/// As a worker is that puts a job back.
#[test]
fn nobody_is_told_of_what_only_the_teller_is_interested_in() {
    let mut db = Db::new();
    let mut worker = interested(&db, &["a"]);
    let (notification, texts) = (notify_of(&db, &["a"]), db.texts.clone());
    assert!(!ask(&mut worker, &texts, &notification));
    let _other = interested(&db, &["a"]);
    assert!(ask(&mut worker, &texts, &notification));
    assert!(tell(&mut db, &["a"]), "its own interest is still there");
}

#[test]
fn an_interest_of_another_schema_is_none_here() {
    let (mut db, other) = (Db::new(), Db::without_schema());
    let _worker = interested(&other, &["a"]);
    assert!(!tell(&mut db, &["a"]));
}

/// Whoever tries the locks may be stopped before it has committed, as behind a pooler. A worker does not wait for that.
#[test]
fn an_interest_that_is_being_tried_is_refused_at_once_and_can_be_said_again() {
    let mut db = Db::new();
    let (notification, sql) = (notify_of(&db, &["b"]), db.texts.sql(Notify::TEXT).to_owned());
    let mut producer = session();
    let mut open = producer.transaction().unwrap();
    let commands = notification.commands();
    open.query_typed(&sql, &typed(&commands[0].params)).unwrap();
    assert!(tell(&mut db, &["b"]), "two who try at once tell for nothing");
    let mut worker = session();
    let keys = interest::of_worker(db.schema.as_str(), &["a", "b"]);
    // Waiting would be an error.
    worker.batch_execute("SET lock_timeout = '1ms'").unwrap();
    assert_eq!(refused(&mut worker, &db, keys.clone()), keys[1..]);
    open.commit().unwrap();
    assert!(!tell(&mut db, &["b"]), "nobody is interested yet");
    assert!(refused(&mut worker, &db, keys[1..].to_vec()).is_empty());
    assert!(tell(&mut db, &["a"]) && tell(&mut db, &["b"]));
}
