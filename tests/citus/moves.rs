//! A cluster grows while its workers run.

use std::collections::BTreeSet;
use std::thread;

use test_support::wait::until;
use venturi::{Error, ErrorKind, JobFilter, JobId, JobStatus, Recipient, Submit};

use crate::shop::{Chat, HOUR, Mail, Order, Posting, Transfer};
use crate::site::{FRONTS, Front, Site, call, cluster};

/// Repeats a call that has timed out, because the last moment of a move locks the schema.
pub(crate) fn insist<T>(mut call: impl FnMut() -> Result<T, Error>) -> T {
    test_support::wait::eventually("a call gets through", || match call() {
        Err(error) if matches!(error.kind(), ErrorKind::NotEnqueued | ErrorKind::Unavailable) => None,
        answer => Some(answer.unwrap()),
    })
}

/// Starts orders and chats until `is_over`, and then checks that each has happened once and in order.
fn trade(site: &Site, is_over: impl Fn() -> bool) {
    let (queue, _worker) = (site.queue("producer"), site.work());
    insist(|| call!(queue.enqueue(Submit::new(Chat(1)).once_until_ended(1))));
    let mut orders: Vec<JobId> = Vec::new();
    let mut rounds_after_the_end = 0;
    while rounds_after_the_end < 3 {
        rounds_after_the_end += u32::from(is_over());
        let nth = orders.len() as u64 + 1;
        let order = insist(|| call!(queue.enqueue(Order(nth)))).id;
        insist(|| call!(queue.push_signal(Recipient::key::<Chat>(1), "message", &nth, Some(&nth.to_string()))));
        insist(|| call!(queue.signal(order, "paid", &true)));
        if let Some(earlier) = orders.last() {
            insist(|| call!(queue.signal(*earlier, "arrived", &true)));
        }
        site.await_notes("ship", orders.len());
        orders.push(order);
    }
    insist(|| call!(queue.signal(*orders.last().unwrap(), "arrived", &true)));

    assert!(orders.is_sorted(), "{orders:?}");
    let numbers = 1..=orders.len();
    let messages: Vec<_> = numbers.clone().map(|nth| format!("chat 1: {nth}")).collect();
    assert_eq!(site.await_notes("chat", orders.len()), messages);
    for order in &orders {
        site.await_status(*order, JobStatus::Completed);
        let entries = call!(queue.journal(*order, None)).unwrap().entries;
        assert!(entries.is_sorted_by_key(|entry| entry.run_count), "{entries:#?}");
    }
    let effects: BTreeSet<_> = numbers.flat_map(|nth| [format!("charge {nth}"), format!("close {nth}")]).collect();
    assert_eq!(site.effects(), Vec::from_iter(effects).join(", "));
    assert_eq!((site.notes("ship").len(), site.notes("mail").len()), (orders.len(), 2 * orders.len()));
    assert_eq!(site.errors_of_doctor(), [""; 0]);
}

/// Runs `change` while all sites trade.
fn while_trading(sites: &[Site], change: impl FnOnce() + Send) {
    thread::scope(|threads| {
        let change = threads.spawn(|| {
            sites.iter().for_each(|site| drop(site.await_notes("mail", 2)));
            change();
        });
        thread::scope(|traders| {
            for site in sites {
                traders.spawn(|| trade(site, || change.is_finished()));
            }
        });
    });
}

#[test]
fn workflows_go_on_while_a_node_is_added_and_the_rebalancer_fills_and_drains_it() {
    let mut citus = cluster(1);
    let sites = FRONTS.map(|front| Site::new(citus.coordinator(), front));
    let first = citus.nodes()[0].port();
    while_trading(&sites, || {
        let second = citus.add_node().unwrap();
        let coordinator = citus.coordinator();
        let rebalance = |node: u16| {
            coordinator
                .psql(&format!(
                    "SELECT citus_set_node_property('127.0.0.1', nodeport, 'shouldhaveshards', nodeport = {node})
                     FROM pg_dist_node WHERE groupid > 0;
                     SELECT citus_rebalance_start(shard_transfer_mode => 'force_logical');
                     SELECT citus_rebalance_wait();"
                ))
                .unwrap();
            assert!(sites.iter().all(|site| site.node() == node));
        };
        rebalance(second);
        rebalance(first);
    });
}

#[test]
fn workflows_go_on_while_their_node_is_activated_again() {
    let citus = cluster(1);
    let sites = FRONTS.map(|front| Site::new(citus.coordinator(), front));
    while_trading(&sites, || citus.change_node("citus_activate_node", citus.nodes()[0].port()).unwrap());
}

#[test]
fn a_schema_begins_on_a_coordinator_without_nodes_and_moves_to_the_first_one() {
    let mut citus = cluster(0);
    let sites = [Site::new(citus.coordinator(), Front::Futures)];
    assert_eq!(sites[0].node(), citus.coordinator().port());
    while_trading(&sites, || sites[0].move_to(citus.add_node().unwrap()));
}

#[test]
fn no_job_of_an_import_is_lost_or_repeated_while_the_schema_moves() {
    let citus = cluster(2);
    for front in FRONTS {
        let site = Site::new(citus.coordinator(), front);
        let (queue, _worker) = (site.queue("producer"), site.work());
        let other = site.other_node(&citus);
        let mut enqueued = 0;
        thread::scope(|threads| {
            let moving = threads.spawn(|| site.move_to(other));
            while !moving.is_finished() {
                enqueued += insist(|| call!(queue.enqueue_many((enqueued..enqueued + 50).map(Mail)))).len() as u64;
                site.await_notes("mail", usize::try_from(enqueued / 2).unwrap());
            }
        });
        until("all jobs have run", || site.value("SELECT count(*) FROM live") == "0");
        let mails = site.notes("mail");
        assert_eq!((mails.len() as u64, BTreeSet::from_iter(&mails).len() as u64), (enqueued, enqueued));
        assert!(call!(queue.jobs(JobFilter::new().status(JobStatus::Dead))).unwrap().jobs.is_empty());
    }
}

#[test]
fn a_run_with_steps_in_transactions_goes_on_at_a_younger_node_and_at_an_older_one() {
    let citus = cluster(2);
    for (front, [from, to]) in FRONTS.into_iter().zip([[0, 1], [1, 0]]) {
        let site = Site::new(citus.coordinator(), front);
        site.move_to(citus.nodes()[from].port());
        let (queue, _worker) = (site.queue("producer"), site.work());
        let job = call!(queue.enqueue(Transfer)).unwrap().id;
        site.await_notes("debited", 1);
        site.move_in_mode(citus.nodes()[to].port(), "block_writes");
        site.shop.note("moved".to_owned()).unwrap();
        site.await_status(job, JobStatus::Completed);
        assert_eq!(site.effects(), "credit, debit");
    }
}

#[test]
fn a_worker_that_passes_statements_on_finds_its_lanes_at_a_younger_node() {
    let citus = cluster(2);
    let site = Site::new(citus.coordinator(), Front::Threads);
    site.move_to(citus.nodes()[0].port());
    let (queue, _worker) = (site.queue("producer"), site.work_with(HOUR));
    let post = |account| call!(queue.enqueue_many((1..=20).map(|cents| Posting { account, cents }))).unwrap();
    post(1);
    site.await_notes("account 1", 20);
    site.move_in_mode(citus.nodes()[1].port(), "block_writes");
    post(2);
    assert_eq!(site.await_notes("account 2", 20), Vec::from_iter((1..=20).map(|cents| format!("account 2: {cents}"))));
}

#[test]
fn a_move_with_a_lock_timeout_gives_up_beside_an_open_transaction_and_jobs_go_on() {
    let citus = cluster(2);
    let site = Site::new(citus.coordinator(), Front::Threads);
    let (queue, _worker) = (site.queue("producer"), site.through(&crate::site::ports(&citus)).work());
    let mut open = site.session("caller");
    open.batch_execute("BEGIN; SELECT enqueue('mail', '1')").unwrap();
    let (schema, other) = (&site.schema, site.other_node(&citus));
    let moving =
        format!("SET lock_timeout = '1s'; SELECT citus_schema_move('{schema}', '127.0.0.1', {other}, 'block_writes')");
    let refusal = citus.coordinator().psql(&moving).unwrap_err().to_string();
    assert!(refusal.contains("lock timeout"), "{refusal}");
    call!(queue.enqueue(Mail(2))).unwrap();
    assert_eq!(site.await_notes("mail", 1), ["mail 2"]);
    open.batch_execute("COMMIT").unwrap();
    site.move_in_mode(other, "block_writes");
    site.await_notes("mail", 2);
}
