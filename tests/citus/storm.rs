//! A schema moves twenty times and its node restarts, while workers and a queue use its tables directly.
//!
//! With `WITHOUT_GUARD=1`, statements don't check where the schema is. The test then has to fail.

use std::thread;
use std::time::Duration;

use test_support::cluster::Citus;
use test_support::wait::{eventually, for_a_while, until};
use venturi::blocking::Queue;
use venturi::{Error, Submit};

use crate::shop::{HOUR, Mail, Order, Posting};
use crate::site::{FRONTS, Front, Site, cluster, ports};

const MOVES: usize = 20;
const ACCOUNTS: u64 = 3;
const ROUNDS_PER_ORDER: u64 = 10;

/// The mails of requests have numbers from here on, and those of orders lower ones.
const REQUESTS: u64 = 9_000_000;

/// Each call has a key, so it may be repeated if its outcome is unknown.
fn insist<T>(mut call: impl FnMut() -> Result<T, Error>) -> T {
    eventually("a call gets through", || call().ok())
}

/// Stores a row on each node and a job in one transaction through the coordinator. It may fail while a node is down.
fn request(site: &Site, queue: &Queue, session: &mut postgres::Client, nth: u64) -> Result<(), venturi::TaskError> {
    let mut transaction = session.transaction()?;
    transaction.batch_execute(&site.shop.effect(&format!("mail {}", REQUESTS + nth)))?;
    queue.enqueue_with(&mut transaction, Mail(REQUESTS + nth))?;
    Ok(transaction.commit()?)
}

/// Returns the number of its rounds.
fn trade(site: &Site, is_over: impl Fn() -> bool) -> u64 {
    let (queue, mut session) = (Queue::lazy(&site.database("producer")), site.session("producer"));
    let mut nth = 0;
    while !is_over() {
        nth += 1;
        _ = request(site, &queue, &mut session, nth);
        let posting = || Submit::new(Posting { account: nth % ACCOUNTS, cents: nth.try_into().unwrap() });
        insist(|| queue.enqueue(posting().once(nth, HOUR)));
        if nth % ROUNDS_PER_ORDER == 0 {
            let order = insist(|| queue.enqueue(Submit::new(Order(nth)).once(nth, HOUR))).id;
            for signal in ["paid", "arrived"] {
                insist(|| queue.signal(order, signal, &true));
            }
        }
        for_a_while(Duration::from_millis(20), "the load is bounded");
    }
    nth
}

fn shake(site: &Site, citus: &Citus) {
    for nth in 0..MOVES {
        let postings = site.notes("account").len();
        site.await_notes("account", postings + 5);
        site.move_in_mode(site.other_node(citus), if nth % 4 < 2 { "force_logical" } else { "block_writes" });
        if nth == MOVES / 2 {
            let schema_node = site.node();
            citus.nodes().iter().find(|node| node.port() == schema_node).unwrap().restart().unwrap();
            // Citus would do it within a minute.
            site.value("SELECT recover_prepared_transactions()");
        }
    }
}

#[test]
fn nothing_is_lost_or_repeated_in_twenty_moves_and_a_restart() {
    let citus = cluster(2);
    let site = Site::new(citus.coordinator(), Front::Threads).through(&ports(&citus));
    if std::env::var_os("WITHOUT_GUARD").is_some() {
        site.value("CREATE OR REPLACE FUNCTION stay_home() RETURNS int LANGUAGE sql AS $$ SELECT 0 $$");
        let unguarded = format!("SELECT {}.is_home()", site.schema);
        site.value(&format!(
            "CREATE OR REPLACE FUNCTION may_work_here() RETURNS boolean LANGUAGE sql AS '{unguarded}'"
        ));
    }
    let _workers = FRONTS.map(|front| site.on(front).work());
    let rounds = thread::scope(|threads| {
        let shaking = threads.spawn(|| shake(&site, &citus));
        trade(&site, || shaking.is_finished())
    });
    site.value("SELECT recover_prepared_transactions()");
    until("all jobs have ended", || site.value("SELECT count(*) FROM live") == "0");

    for account in 0..ACCOUNTS {
        let postings =
            (1..=rounds).filter(|nth| nth % ACCOUNTS == account).map(|nth| format!("account {account}: {nth}"));
        assert_eq!(site.notes(&format!("account {account}")), Vec::from_iter(postings));
    }
    let orders = Vec::from_iter((1..=rounds).filter(|nth| nth % ROUNDS_PER_ORDER == 0));
    let (mut effects, mails): (Vec<_>, Vec<_>) =
        site.notes("mail").into_iter().partition(|it| it.len() == "mail 9000000".len());
    assert!(effects.len() as u64 > rounds / 2, "{} of {rounds} requests have committed", effects.len());
    let jobs = effects.len() + mails.len() + orders.len() + site.notes("account").len();
    effects.extend(orders.iter().flat_map(|nth| [format!("charge {nth}"), format!("close {nth}")]));
    effects.sort();
    let stored = site.effects();
    let mut stored = Vec::from_iter(stored.split(", "));
    stored.sort_unstable();
    assert_eq!(stored, effects);
    assert_eq!((site.notes("ship").len(), mails.len()), (orders.len(), 2 * orders.len()));
    assert_eq!(site.value("SELECT count(*) FROM finished WHERE status = 3"), jobs.to_string());
    assert_eq!(site.errors_of_doctor(), [""; 0]);
    site.await_connections(&citus, site.node(), 4);
}
