//! Transactions of the application let a queue or a worker go first, and come to no harm by it.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
#![allow(clippy::disallowed_methods, reason = "a test has threads, and waits")]

use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::thread;
use std::time::Duration;

use postgres::Client;
use serde::{Deserialize, Serialize};
use test_support::wait::{for_a_while, until};
use venturi::enqueue::{Merge, Pending};
use venturi::{JobId, Submit, Task};

use super::site::{self, ask};

/// Its merge takes so many milliseconds, as if the server were that far away.
#[derive(Serialize, Deserialize)]
struct Feed(u64);

impl Task for Feed {
    const KIND: &'static str = "feed";
    type Carry = ();

    fn merge(&self, _: &Pending<Self>) -> Merge<Self> {
        for_a_while(Duration::from_millis(self.0), "the reply and the next statement are on their way");
        Merge::Replace
    }
}

type Site = site::Site<()>;

/// Ends the requests, also after a panic.
struct Stop<'a>(&'a AtomicBool);

impl Drop for Stop<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

impl Site {
    /// Two clients replace the job of one key, each in one transaction after another.
    fn beside_requests(&self, work: Duration, pause: Duration, meanwhile: impl FnOnce()) {
        let (is_over, calls) = (&AtomicBool::new(false), &AtomicU32::new(0));
        thread::scope(|scope| {
            let _stop = Stop(is_over);
            for mut client in [self.client(), self.client()] {
                scope.spawn(move || {
                    while !is_over.load(Ordering::Relaxed) {
                        let nth = calls.fetch_add(1, Ordering::Relaxed);
                        let call = format!("enqueue('feed', '{nth}', dedup_key => 'k', on_duplicate => 'replace')");
                        client.batch_execute(&format!("BEGIN; SELECT {call}")).unwrap();
                        for_a_while(work, "the request works in its transaction");
                        client.batch_execute("COMMIT").unwrap();
                        for_a_while(pause, "the next request comes");
                    }
                });
            }
            until("the first requests", || calls.load(Ordering::Relaxed) > 3);
            meanwhile();
            let before = calls.load(Ordering::Relaxed);
            until("the requests go on", || calls.load(Ordering::Relaxed) > before + 2);
        });
    }

    /// Jobs whose rows somebody wants. It gets one of them after each `interval`.
    fn wanted_jobs(&self, count: usize, interval: &str) -> Vec<JobId> {
        let jobs = self.queue.enqueue_many((0..count).map(|_| Feed(0))).unwrap();
        self.sql(&format!(
            "SET search_path = pg_catalog, {{schema}};
             SELECT want_lock(row_lock_id(id, NULL), interval '{interval}' * rank() OVER (ORDER BY id)) FROM live"
        ));
        jobs.iter().map(|job| job.id).collect()
    }

    fn sleeps(&self, process: i32) -> bool {
        self.value(&format!(
            "SELECT EXISTS (SELECT FROM pg_stat_activity WHERE pid = {process} AND wait_event = 'PgSleep')"
        ))
    }
}

fn process_of(client: &mut Client) -> i32 {
    client.query_one("SELECT pg_backend_pid()", &[]).unwrap().get(0)
}

#[test]
fn a_distant_queue_gets_a_key_that_transactions_hold_without_a_pause() {
    site::on_both(|site: &Site| {
        site.beside_requests(Duration::from_millis(20), Duration::ZERO, || {
            for _ in 0..5 {
                ask!(site, enqueue(Submit::new(Feed(10)).dedup_key("k"))).unwrap();
            }
        });
    });
}

/// It seldom meets their lock. But each time, one of them has changed the job before it writes.
#[test]
fn a_distant_queue_gets_a_key_that_short_transactions_change_all_the_time() {
    site::on_both(|site: &Site| {
        site.beside_requests(Duration::ZERO, Duration::from_millis(50), || {
            ask!(site, enqueue(Submit::new(Feed(300)).dedup_key("k"))).unwrap();
        });
    });
}

#[test]
fn eight_distant_queues_get_a_key_that_transactions_hold_without_a_pause() {
    let site = Site::of(false);
    site.beside_requests(Duration::from_millis(20), Duration::ZERO, || {
        thread::scope(|scope| {
            for _ in 0..8 {
                let queue = venturi::blocking::Queue::lazy(&site.schema.database());
                scope.spawn(move || {
                    for _ in 0..test_support::size(2, 6) {
                        queue.enqueue(Submit::new(Feed(10)).dedup_key("k")).unwrap();
                    }
                });
            }
        });
    });
}

#[test]
fn a_transaction_stops_giving_way_when_another_one_waits_for_it() {
    test_support::not_on_citus!("the session that sleeps is not the one that has the lock");
    let site = Site::of(false);
    let (mut sender, mut other) = (site.client(), site.client());
    let process = process_of(&mut sender);
    let account = format!("pg_advisory_xact_lock({process})");
    let job = site.wanted_jobs(1, "1 day").remove(0);
    sender.batch_execute(&format!("BEGIN; SELECT {account}")).unwrap();
    thread::scope(|scope| {
        let request = scope.spawn(|| sender.batch_execute(&format!("SELECT signal({job}, 'paid', '1'); COMMIT")));
        until("it gives way", || site.sleeps(process) || request.is_finished());
        other.batch_execute(&format!("SET lock_timeout = '2s'; SELECT {account}")).unwrap();
        request.join().unwrap().unwrap();
    });
}

#[test]
fn a_statement_that_gives_way_for_many_jobs_stays_within_its_timeout() {
    test_support::not_on_citus!("the node does not know the session's timeouts");
    let site = Site::of(false);
    let mut sender = site.client();
    sender.batch_execute("SET statement_timeout = '2s'").unwrap();
    site.wanted_jobs(8, "400 ms");
    sender.batch_execute("SELECT signal(id, 'paid', '1') FROM live ORDER BY id").unwrap();
}

#[test]
fn a_transaction_that_gives_way_stays_within_its_timeout() {
    test_support::not_on_citus!("the node does not know the session's timeouts");
    let site = Site::of(false);
    if site.value::<bool>("SELECT current_setting('transaction_timeout', true) IS NULL") {
        return test_support::skipped("transaction_timeout needs PostgreSQL 17");
    }
    let mut sender = site.client();
    sender.batch_execute("SET transaction_timeout = '2s'").unwrap();
    let jobs = site.wanted_jobs(8, "400 ms");
    sender.batch_execute("BEGIN").unwrap();
    for job in jobs {
        sender.batch_execute(&format!("SELECT signal({job}, 'paid', '1')")).unwrap();
    }
    sender.batch_execute("COMMIT").unwrap();
}
