//! The outbox for the notifications of transactions.

use std::time::Duration;

use test_support::wait::{eventually, until};

use super::notifying::{heard, listener};
use super::*;
use crate::sql::notification::parse;

fn relay(db: &mut Db, opens: bool) -> OutboxState {
    db.ask(RelayNotifications { opens })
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
    test_support::not_on_citus!("there is no outbox");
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
    test_support::not_on_citus!("there is no outbox");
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
    test_support::not_on_citus!("there is no outbox");
    let mut db = Db::new();
    let mut listener = listener(&db);
    db.run("SELECT {schema}.enqueue('a') FROM generate_series(1, 200)");
    let all = heard(&mut db, &mut listener);
    assert_eq!(all.len(), 17);
    assert_eq!(all.iter().map(|text| parse(text).commits).sum::<usize>(), 1);
}

#[test]
fn a_claim_that_empties_the_outbox_notifies_only_of_the_jobs_that_it_has_no_slot_for() {
    test_support::not_on_citus!("there is no outbox");
    let mut db = Db::new();
    db.run("INSERT INTO {schema}.limits (kind, in_all) VALUES ('b', 1)");
    let mut listener = listener(&db);
    for mut open in ["a", "b", "foreign", "a"].map(|kind| in_outbox(&mut db, "BEGIN", kind)) {
        open.batch_execute("COMMIT").unwrap();
    }
    let reply = db.claim(Claim { want: 2, ..by_id(&[], true) });
    assert!(reply.jobs.len() == 1 && reply.outbox.is_some());
    let left = Vec::from_iter(reply.left.iter().map(|job| (&*job.kind, job.reason, job.is_untold)));
    assert_eq!(left, [("b", LeftAs::NeedsLanes, true), ("a", LeftAs::NeedsSearch, false)]);
    let mut told = kinds(&mut db, &mut listener);
    told.sort();
    assert_eq!(told, ["a", "foreign"]);
}

#[test]
fn twenty_commits_keep_the_outbox_open_without_a_notification() {
    test_support::not_on_citus!("there is no outbox");
    let mut db = Db::new();
    let mut listener = listener(&db);
    relay(&mut db, true);
    heard(&mut db, &mut listener);
    for (before, after) in [(18, 19), (19, 0)] {
        until("a claim finds the outbox open", || {
            db.run("INSERT INTO {schema}.outbox SELECT txid_current(), 1, {schema}.enqueue('a', notify => false), 'v1;a;0'");
            db.run(&format!(
                "UPDATE {{schema}}.relay SET open_until = now() + '0.7 s', is_over = false, commits = {before}"
            ));
            db.claim(by_id(&[], true)).outbox == Some(OutboxState::Open)
        });
        assert_eq!(db.value::<i32>("SELECT commits FROM {schema}.relay"), after, "a renewal begins a new count");
    }
    assert_eq!(heard(&mut db, &mut listener), [""; 0]);
}

#[test]
fn a_worker_has_a_rank_until_it_says_otherwise_or_its_session_ends() {
    test_support::not_on_citus!("there is no outbox");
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

/// The jobs that each notification about ready ones names.
fn announced(db: &mut Db, listener: &mut Client) -> Vec<Vec<i64>> {
    let ready =
        heard(db, listener).into_iter().map(|text| parse(&text)).filter(|notification| notification.due_in.is_zero());
    ready.map(|notification| notification.jobs.map(|(_, ids)| ids).unwrap_or_default()).collect()
}

#[test]
fn a_few_jobs_are_announced_by_id_with_their_commit_behind_it_and_through_the_outbox() {
    test_support::not_on_citus!("the coordinator does not know the IDs");
    let mut db = Db::new();
    let mut listener = listener(&db);
    let channel = db.schema.as_str().to_owned();
    let told = |jobs| InsertJobs { notify: true, ..enqueue(jobs) };
    let store = |db: &mut Db, jobs: InsertJobs| Vec::from_iter(db.ask(jobs).iter().map(|it| it.id));

    let ids = store(&mut db, told(vec![job("a"); 16]));
    assert_eq!(announced(&mut db, &mut listener), [ids]);
    for jobs in [vec![job("a"); 17], vec![job("a"), job("b")]] {
        store(&mut db, told(jobs));
        assert_eq!(announced(&mut db, &mut listener), [[0_i64; 0]]);
    }

    let ids = store(&mut db, InsertJobs { keeps_ids: true, ..enqueue(vec![job("a"); 3]) });
    db.ask(Notify { naming: Naming::KeptIds, keys: Vec::new(), ..Notify::new(&channel, &["a"], Duration::ZERO, &[]) });
    assert_eq!(announced(&mut db, &mut listener), [ids]);

    let ids = eventually("a transaction uses the outbox", || {
        relay(&mut db, true);
        let ids = store(&mut db, told(vec![job("a"); 3]));
        announced(&mut db, &mut listener).is_empty().then_some(ids)
    });
    relay(&mut db, false);
    assert_eq!(announced(&mut db, &mut listener).concat(), ids);
}

#[test]
fn a_follow_up_is_announced_by_id() {
    test_support::not_on_citus!("a node notifies nobody");
    let mut db = Db::new();
    let run = db.claimed_one(ME);
    db.run(
        "INSERT INTO {schema}.policy (kind, follow_up, on_cancel, delays, jitter, least_delay) \
         SELECT kind, 'next', false, ARRAY[1], 0, 0 FROM {schema}.live",
    );
    let mut listener = listener(&db);
    db.settle_one(ME, bare(run, JournalEvent::Dead));
    assert_eq!(announced(&mut db, &mut listener), [[db.value::<i64>("SELECT id FROM {schema}.live")]]);
}
