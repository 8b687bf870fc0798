//! The outbox for the notifications of transactions.

use test_support::wait::{eventually, until};

use super::notifying::{heard, listener};
use super::*;
use crate::sql::notification::parse;

fn relay(db: &mut Db, extends: bool) -> OutboxState {
    db.ask(RelayNews { sender: 7, extends })
}

/// An open transaction whose notification is in the outbox. On a busy machine, the outbox may close before it comes.
fn in_outbox(db: &mut Db, begin: &str, kind: &str) -> Client {
    let mut client = session();
    until("a transaction uses the outbox", || {
        relay(db, true);
        client.batch_execute(&db.render(&format!("ROLLBACK; {begin}; SELECT {{schema}}.enqueue('{kind}')"))).unwrap();
        !client.query(&db.render("SELECT FROM {schema}.outbox WHERE xid = txid_current()"), &[]).unwrap().is_empty()
    });
    client
}

/// The kinds that were announced.
fn kinds(db: &mut Db, listener: &mut Client) -> Vec<String> {
    let about_jobs = heard(db, listener).into_iter().filter(|text| parse(text).is_about_jobs());
    about_jobs.map(|text| text.split(';').nth(1).unwrap().to_owned()).collect()
}

#[test]
fn a_transaction_that_rolls_back_or_stays_open_delays_no_other_notification() {
    let mut db = Db::new();
    let mut listener = listener(&db);
    let mut slow = in_outbox(&mut db, "BEGIN ISOLATION LEVEL SERIALIZABLE", "slow");
    in_outbox(&mut db, "BEGIN", "undone").batch_execute("ROLLBACK").unwrap();
    in_outbox(&mut db, "BEGIN ISOLATION LEVEL SERIALIZABLE", "quick").batch_execute("COMMIT").unwrap();
    assert_eq!(kinds(&mut db, &mut listener), [""; 0]);
    relay(&mut db, true);
    assert_eq!(kinds(&mut db, &mut listener), ["quick"]);

    let state = eventually("the outbox closes", || Some(relay(&mut db, false)).filter(|it| *it != OutboxState::Open));
    assert_eq!(state, OutboxState::Closing);
    db.run("SELECT {schema}.enqueue('direct')");
    assert_eq!(kinds(&mut db, &mut listener), ["direct"]);

    // The bounds of the relay now pass the open transaction.
    relay(&mut db, true);
    slow.batch_execute("COMMIT").unwrap();
    until("the relay ends", || relay(&mut db, false) == OutboxState::Over);
    assert_eq!(kinds(&mut db, &mut listener), ["slow"]);
    assert_eq!(db.value::<i64>("SELECT count(*) FROM {schema}.outbox"), 0);
}

#[test]
fn the_relay_of_another_server_or_clock_holds_back_no_notification() {
    let mut db = Db::new();
    let mut listener = listener(&db);
    db.run("INSERT INTO {schema}.relay VALUES (now() + interval '1 day', txid_current() + 1e9, false, '{}')");
    db.run("SELECT {schema}.enqueue('direct')");
    assert_eq!(kinds(&mut db, &mut listener), ["direct"]);
    in_outbox(&mut db, "BEGIN", "relayed").batch_execute("COMMIT").unwrap();
    relay(&mut db, false);
    assert_eq!(kinds(&mut db, &mut listener), ["relayed"]);
}

#[test]
fn an_import_counts_as_one_commit_and_sends_few_notifications() {
    let mut db = Db::new();
    let mut listener = listener(&db);
    db.run("SELECT {schema}.enqueue('a') FROM generate_series(1, 200)");
    let all = heard(&mut db, &mut listener);
    assert_eq!(all.len(), 17);
    assert_eq!(all.iter().map(|text| parse(text).commits).sum::<usize>(), 1);
}
