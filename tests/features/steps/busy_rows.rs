//! Requests that signal a job or share its key, in transactions that follow each other without a gap.
#![allow(clippy::disallowed_methods, reason = "a test starts threads")]

use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};

use test_support::wait::{for_a_while, until};
use venturi::admin::ChangeOutcome;
use venturi::enqueue::Effect;
use venturi::{Priority, RetryOutcome, Submit};

use super::chains::{call, dies};
use super::flow::{Flow, Op, step};
use super::handovers::{KEY, then};
use super::*;

const TRANSACTION: Duration = Duration::from_millis(100);

const PUSH_OR_START: &str = "SELECT push_or_start('flow', '[]', 'chat-7', 'message', '1')";
const ENQUEUE: &str = "SELECT enqueue('flow', '[]', dedup_key => 'feed', on_duplicate => 'keep')";

/// Each client has a series of its own, so they hold the row at the same time.
const PUSH: &str = "SELECT push_signal_key('flow', 'chat-7', 'of ' || pg_backend_pid(), '1')";

/// Ends the requests, also after a panic.
struct Stop<'a>(&'a AtomicBool);

impl Drop for Stop<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

impl Fixture {
    /// Two clients make this call in one transaction after another. None of their calls may fail.
    fn beside_requests(&self, call: &str, meanwhile: impl FnOnce()) {
        let (is_over, calls) = (&AtomicBool::new(false), &AtomicU32::new(0));
        std::thread::scope(|scope| {
            let _stop = Stop(is_over);
            for nth in 0..2 {
                let mut client = self.session();
                scope.spawn(move || {
                    for_a_while(TRANSACTION * nth / 2, "their commits alternate");
                    client.batch_execute("BEGIN").expect("it begins");
                    while !is_over.load(Ordering::Relaxed) {
                        client.batch_execute(&format!("COMMIT; BEGIN; {call}")).expect("no call fails");
                        calls.fetch_add(1, Ordering::Relaxed);
                        for_a_while(TRANSACTION, "the request works in its transaction");
                    }
                    client.batch_execute("COMMIT").expect("it commits");
                });
            }
            until("the first requests", || calls.load(Ordering::Relaxed) >= 2);
            meanwhile();
        });
    }

    fn retrying_job(&self, task: Submit<'_, Flow>) -> JobId {
        let job = self.queue.enqueue(task).expect("enqueued").id;
        assert_eq!(self.work(), FAILS);
        job
    }
}

fn failing() -> Submit<'static, Flow> {
    Submit::new(Flow(vec![Op::FailIn(vec![1, 2, 3])]))
}

#[test]
fn each_end_of_a_run_is_stored_while_senders_overlap() {
    type Stored = fn(&JobInfo) -> bool;
    let is_completed: Stored = |job| job.status == JobStatus::Completed;
    let ends: [(Op, Stored); 5] = [
        (Op::Nap(DAY), |job| job.status == JobStatus::Pending && job.run_count > 0),
        (step("last"), is_completed),
        (then(&[Op::Nap(DAY)]), is_completed),
        (Op::CompleteIn, is_completed),
        (dies(), |job| job.status == JobStatus::Dead),
    ];
    for (front, call) in test_support::front_ends([(Front::Threads, PUSH), (Front::Futures, PUSH_OR_START)]) {
        for (end, is_stored) in &ends {
            let fixture = Fixture::new(front);
            let job = fixture.start_keyed(std::slice::from_ref(end));
            fixture.beside_requests(call, || fixture.beside_worker(1, || fixture.wait_until(job, is_stored)));
        }
    }
}

#[test]
fn each_change_of_an_operator_reaches_the_job_of_a_busy_dedup_key() {
    both(|fixture| {
        let job = fixture.retrying_job(failing().dedup_key("feed"));
        let wait_a_day = "UPDATE live SET state = 1, visible_at = now() + interval '1 day'";
        fixture.beside_requests(ENQUEUE, || {
            assert_eq!(call!(fixture.set_priority(job, Priority::High)), ChangeOutcome::Changed);
            assert_eq!(call!(fixture.set_priority_all(JobFilter::new(), Priority::Low)).changed, 1);
            assert_eq!(call!(fixture.retry(job)), RetryOutcome::Ready);
            fixture.value(wait_a_day);
            let retried = call!(fixture.retry_all(JobFilter::new()));
            assert_eq!((retried.ready, retried.skipped), (1, 0));
            fixture.value(wait_a_day);
            assert_eq!(call!(fixture.run_now_all(JobFilter::new())).ready, 1);
            assert_eq!(fixture.statuses(), "pending", "the requests have waited, and stored no second job");
            assert_eq!(call!(fixture.cancel(job)), CancelOutcome::Cancelled);
        });
    });
}

#[test]
fn an_operator_reaches_a_dead_chat_while_senders_overlap() {
    for (front, call) in test_support::front_ends([(Front::Threads, PUSH_OR_START), (Front::Futures, PUSH)]) {
        let changes: [fn(&Fixture, JobId) -> bool; 5] = [
            |fixture, job| matches!(call!(fixture.retry(job)), RetryOutcome::Requeued { .. }),
            |fixture, _| call!(fixture.retry_all(JobFilter::new())).requeued == 1,
            |fixture, _| call!(fixture.requeue_all(JobFilter::new())).requeued == 1,
            |fixture, _| call!(fixture.cancel_all(JobFilter::new())).dead == 1,
            |fixture, _| call!(fixture.delete_all(JobFilter::new().status(JobStatus::Dead))).deleted == 1,
        ];
        for (nth, change) in changes.into_iter().enumerate() {
            let fixture = Fixture::new(front);
            let job = fixture.start_keyed(&[dies()]);
            fixture.work();
            fixture.beside_requests(call, || assert!(change(&fixture, job), "change {nth} beside {call}"));
        }
    }
}

#[test]
fn the_calls_of_a_queue_get_the_key_and_the_series_that_transactions_share() {
    both(|fixture| {
        let chat = || Submit::new(Flow(Vec::new())).once_until_ended(KEY);
        fixture.beside_requests(PUSH_OR_START, || {
            assert_eq!(call!(fixture.push_or_start(chat(), "message", &1, None)), SignalOutcome::Sent);
            assert_eq!(fixture.push_by_key(1, "own"), SignalOutcome::Sent);
            assert_eq!(call!(fixture.enqueue(chat())).effect, Effect::Repeated);
        });
        fixture.beside_requests(ENQUEUE, || {
            assert_eq!(
                call!(fixture.enqueue(Submit::new(Flow(Vec::new())).dedup_key("feed"))).effect,
                Effect::Replaced
            );
        });
    });
}

#[test]
fn an_erasure_reaches_a_waiting_or_dead_chat_while_senders_overlap() {
    for (front, end) in [(Front::Threads, Op::Nap(DAY)), (Front::Futures, dies())] {
        let fixture = Fixture::new(front);
        call!(fixture.enqueue(Submit::new(Flow(vec![end.clone()])).once_until_ended(KEY).lane("acme")));
        fixture.work();
        fixture.beside_requests(PUSH, || assert!(call!(fixture.erase_lane("acme")).is_complete()));
        assert_eq!(fixture.value("SELECT count(*) FROM jobs"), "0");
    }
}

/// Notes that somebody has just missed the row of this job, and never gets it.
fn want(fixture: &Fixture, job: &str) {
    fixture.value(&format!(
        "DELETE FROM wanted_lock;
         SELECT want_job({job});
         UPDATE wanted_lock SET until = now() + interval '1 day'"
    ));
}

/// Whether this call sleeps for such a note.
fn gives_way(fixture: &Fixture, client: &mut Client, job: JobId, call: &str) -> bool {
    want(fixture, &job.to_string());
    let process: i32 = client.query_one("SELECT pg_backend_pid()", &[]).expect("a row").get(0);
    let sleeps = format!("SELECT count(*) FROM pg_stat_activity WHERE pid = {process} AND wait_event = 'PgSleep'");
    std::thread::scope(|scope| {
        let request = scope.spawn(|| client.batch_execute(call).expect("no call fails"));
        let mut has_slept = false;
        until("the call's end", || {
            has_slept = has_slept || fixture.value(&sleeps) == "1";
            request.is_finished()
        });
        has_slept
    })
}

#[test]
fn a_sender_gives_way_only_for_a_moment_and_never_to_itself() {
    test_support::not_on_citus!("it watches the session that sleeps");
    let fixture = Fixture::new(Front::Threads);
    let (job, mut client) = (fixture.start_keyed(&[Op::Chat]), fixture.session());
    assert!(gives_way(&fixture, &mut client, job, &format!("BEGIN; {PUSH}")));
    assert!(!gives_way(&fixture, &mut client, job, &format!("{PUSH}; COMMIT")), "it holds the row already");
    client.batch_execute("SET statement_timeout = '2s'").expect("it is set");
    assert!(gives_way(&fixture, &mut client, job, PUSH));
    assert_eq!(
        fixture.queue.push_signal(venturi::Recipient::key::<Flow>(KEY), "own", &1, None).expect("sent"),
        SignalOutcome::Sent
    );
}

/// Two of them would wait for each other, if each holds the job that the other one signals next.
#[test]
fn a_sender_that_holds_a_wanted_job_does_not_give_way_for_another_one() {
    test_support::not_on_citus!("it watches the session that sleeps");
    let fixture = Fixture::new(Front::Threads);
    let ([held, next], mut client) = ([(); 2].map(|()| fixture.start(&[Op::Chat])), fixture.session());
    client.batch_execute(&format!("BEGIN; SELECT push_signal({held}, 'debit', '1')")).expect("it is sent");
    let call = format!("SELECT want_job({held}); SELECT push_signal({next}, 'credit', '1')");
    assert!(!gives_way(&fixture, &mut client, next, &call));
}

#[test]
fn senders_give_way_again_as_soon_as_a_long_transaction_has_ended() {
    test_support::not_on_citus!("it calls functions that are meant for the node");
    // Only a server of its own has no other open transactions.
    let server = cluster::Cluster::start().expect("a server");
    venturi::blocking::migrate(&Database::new(&server.url()).expect("a URL")).expect("tables");
    let [mut long, mut worker] = [(); 2].map(|()| Client::connect(&server.url(), NoTls).expect("a connection"));
    long.batch_execute("BEGIN; SELECT txid_current()").expect("it begins");
    let has_waited = "SELECT venturi.want_job(1);
        UPDATE venturi.wanted_lock SET since = since - interval '4 s', until = until + interval '1 day'";
    worker.batch_execute(has_waited).expect("a note");
    let mut is_wanted = || -> bool {
        worker
            .batch_execute("SELECT venturi.want_lock(lock_id, '1 day') FROM venturi.wanted_lock LIMIT 1")
            .expect("a note");
        worker.query_one("SELECT venturi.is_lock_wanted(1, NULL)", &[]).expect("an answer").get(0)
    };
    assert!(!is_wanted());
    long.batch_execute("COMMIT").expect("it ends");
    assert!(is_wanted());
}

#[test]
fn a_task_that_coalesces_stores_a_second_job_instead_of_waiting() {
    let fixture = Fixture::new(Front::Threads);
    let enqueue = || fixture.value("SELECT enqueue('flow', '[]', on_duplicate => 'coalesce')");
    let first = enqueue();
    assert_eq!(enqueue(), first);
    want(&fixture, &first);
    assert_ne!(enqueue(), first);
}

/// A new worker waits for ten seconds before it recovers a job.
mod slow {
    use super::*;

    #[test]
    fn the_job_of_a_killed_worker_is_recovered_while_senders_overlap() {
        let fixture = Fixture::new(Front::Threads);
        let job = fixture.start_keyed(&[Op::Nap(DAY)]);
        fixture.value(
            "UPDATE live
             SET state = 2, run_count = 1, claimed_by = 'killed', claimed_at = now(), claim_expires_at = now()",
        );
        let worker = venturi::blocking::Worker::builder(fixture.notes).database(fixture.schema.database());
        let worker = worker.register::<Flow>().lease(Duration::from_secs(30)).build().expect("a worker");
        fixture.beside_requests(PUSH, || {
            let _running = crate::features::site::Running::start(|stop| drop(worker.run(stop).expect("it ends")));
            fixture.wait_until(job, |job| job.run_count > 1);
        });
    }
}
