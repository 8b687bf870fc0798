#![allow(clippy::disallowed_methods, reason = "tests wait with a deadline")]

use std::collections::BTreeSet;
use std::panic::panic_any;
use std::sync::Mutex;
use std::thread;
use std::time::{Duration, UNIX_EPOCH};

use serde::{Deserialize, Serialize};
use serde_json::value::to_raw_value;

use super::super::runs::RunHandles;
use super::*;
use crossbeam_channel::{Receiver, unbounded};

use crate::handler::BlockingHandler;
use crate::handler::cancellation::{CancelReason, CancellationToken};
use crate::handler::context::{Context, WorkerInfo};
use crate::handler::outcome::{Outcome, TaskError};
use crate::job::claimed::ClaimedJob;
use crate::job::id::RunId;
use crate::job::task::{Priority, Task};
use crate::threads::gate::Gate;
use crate::worker::{Input, Start};

/// Long enough for everything in these tests.
const TIMEOUT: Duration = Duration::from_secs(20);

#[derive(Default)]
struct Seen {
    /// Jobs in the order in which their handlers started, with the thread.
    started: Mutex<Vec<(i64, String)>>,
    running: AtomicUsize,
    most_running: AtomicUsize,
    /// Cancelled to let waiting handlers go on.
    gate: CancellationToken,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
enum PoolJob {
    Quick,
    /// Waits until the gate opens or the run is cancelled.
    Wait,
    PanicWithBomb,
}

struct PayloadThatPanics;

impl Drop for PayloadThatPanics {
    fn drop(&mut self) {
        panic_any(Self);
    }
}

impl Task for PoolJob {
    const KIND: &'static str = "job";
    type Carry = ();
}

impl BlockingHandler<Arc<Seen>> for PoolJob {
    fn handle(&self, context: &mut Context<()>, seen: &Arc<Seen>) -> Result<Outcome, TaskError> {
        let name = thread::current().name().unwrap_or_default().to_owned();
        seen.started.lock().unwrap().push((context.job_id().get(), name));
        let running = seen.running.fetch_add(1, Ordering::SeqCst) + 1;
        seen.most_running.fetch_max(running, Ordering::SeqCst);
        if matches!(self, Self::Wait) {
            while !context.is_cancelled() && !seen.gate.wait_timeout(Duration::from_millis(1)) {}
        }
        seen.running.fetch_sub(1, Ordering::SeqCst);
        if matches!(self, Self::PanicWithBomb) {
            panic_any(PayloadThatPanics);
        }
        Ok(Outcome::completed())
    }
}

struct Rig {
    pool: Pool<Arc<Seen>>,
    runs: RunHandles,
    seen: Arc<Seen>,
    inputs: Receiver<Input>,
    shutdown: CancellationToken,
}

fn pool(most: usize) -> Rig {
    let runners = vec![Some(BlockingRunner::of_jobs::<PoolJob>())];
    let (seen, shutdown) = (Arc::new(Seen::default()), CancellationToken::new());
    let (reports, inputs) = unbounded();
    let inbox = Inbox::new(move |input| drop(reports.send(input)), WorkerInfo::for_tests());
    let pool = Pool::new(runners, Arc::new(Contained::new(Arc::clone(&seen))), inbox.clone(), most);
    Rig { pool, runs: RunHandles::new(inbox, shutdown.clone()), seen, inputs, shutdown }
}

fn id(job: i64) -> RunId {
    RunId { job, run: 1 }
}

impl Rig {
    fn start(&mut self, job: i64, task: PoolJob) {
        self.start_reported(job, task, false);
    }

    fn start_reported(&mut self, job: i64, task: PoolJob, report_start: bool) {
        let job = ClaimedJob {
            suspect: false,
            has_key: false,
            fills_limit: false,
            expired: false,
            needs_record: false,
            slot_wait: Duration::ZERO,
            batch_limit: None,
            id: id(job),
            kind: PoolJob::KIND.to_owned(),
            priority: Priority::Normal,
            created_at: UNIX_EPOCH,
            visible_at: UNIX_EPOCH,
            claimed_at: UNIX_EPOCH,
            lane: None,
            trace: None,
            failure_count: 0,
            parent: None,
            payload: to_raw_value(&task).unwrap(),
            carry: None,
        };
        let new_run = self.runs.add(Start { id: job.id, kind: 0, job, report_start });
        self.pool.start(new_run);
    }

    fn input(&self) -> Input {
        self.inputs.recv_timeout(TIMEOUT).unwrap()
    }

    /// The next report.
    fn finished(&mut self) -> (i64, RunEnd) {
        match self.input() {
            Input::Finished(id, report) => {
                self.runs.remove(id);
                (id.job, report.end)
            }
            other => panic!("a report was expected, not {other:?}"),
        }
    }

    fn until_running(&self, count: usize) {
        let deadline = Instant::now() + TIMEOUT;
        while self.seen.running.load(Ordering::SeqCst) < count {
            assert!(Instant::now() < deadline, "{count} handlers are running");
            thread::yield_now();
        }
    }

    fn started(&self) -> Vec<i64> {
        self.seen.started.lock().unwrap().iter().map(|(job, _)| *job).collect()
    }

    fn threads(&self) -> BTreeSet<String> {
        self.seen.started.lock().unwrap().iter().map(|(_, name)| name.clone()).collect()
    }
}

const COMPLETED: RunEnd = RunEnd::Completed { note: None };

#[test]
fn there_are_never_more_threads_than_slots() {
    let mut pool = pool(3);
    for round in 0..50 {
        (0..3).for_each(|slot| pool.start(3 * round + slot, PoolJob::Quick));
        (0..3).for_each(|_| assert_eq!(pool.finished().1, COMPLETED));
    }
    assert!(pool.threads().iter().all(|name| name.starts_with("venturi-handler-")), "{:?}", pool.threads());
    assert!(pool.threads().len() <= 3 && pool.seen.most_running.load(Ordering::SeqCst) <= 3);
}

#[test]
fn every_run_starts_at_once_while_there_are_slots() {
    let mut pool = pool(4);
    (0..4).for_each(|job| pool.start(job, PoolJob::Wait));
    pool.until_running(4);
    pool.seen.gate.cancel();
    (0..4).for_each(|_| assert_eq!(pool.finished().1, COMPLETED));
}

#[test]
fn an_idle_thread_is_reused_before_a_new_one_is_started() {
    let mut pool = pool(8);
    for job in 0..20 {
        pool.start(job, PoolJob::Quick);
        pool.finished();
    }
    assert_eq!(pool.threads(), BTreeSet::from(["venturi-handler-1".to_owned()]));
}

#[test]
fn a_thread_survives_a_panic_whose_payload_panics_when_dropped() {
    let mut pool = pool(1);
    pool.start(1, PoolJob::PanicWithBomb);
    assert!(matches!(pool.finished(), (1, RunEnd::Panicked(_))));
    pool.start(2, PoolJob::Quick);
    assert_eq!(pool.finished(), (2, COMPLETED));
    assert_eq!(pool.threads().len(), 1);
}

#[test]
fn a_run_that_was_taken_back_never_starts() {
    let mut pool = pool(1);
    pool.start(1, PoolJob::Wait);
    pool.until_running(1);
    pool.start(2, PoolJob::Quick);
    pool.runs.abort(id(2));
    assert_eq!(pool.finished(), (2, RunEnd::NotStarted));
    pool.seen.gate.cancel();
    assert_eq!(pool.finished(), (1, COMPLETED));
    pool.start(3, PoolJob::Quick);
    assert_eq!(pool.finished(), (3, COMPLETED));
    assert_eq!(pool.started(), [1, 3]);
}

#[test]
fn a_run_that_has_started_cannot_be_taken_back() {
    let mut pool = pool(1);
    pool.start(1, PoolJob::Wait);
    pool.until_running(1);
    pool.runs.abort(id(1));
    pool.seen.gate.cancel();
    assert_eq!(pool.finished(), (1, COMPLETED));
    assert!(pool.inputs.try_recv().is_err(), "it is reported once");
}

#[test]
fn starting_and_taking_back_decide_once_between_threads() {
    for _ in 0..1_000 {
        let gate = Arc::<Gate>::default();
        let other = Arc::clone(&gate);
        let begins = thread::Builder::new().spawn(move || other.begin()).unwrap();
        let taken_back = gate.abort();
        assert_ne!(begins.join().unwrap(), taken_back);
    }
}

#[test]
fn a_start_is_reported_only_when_it_is_asked_for() {
    let mut pool = pool(1);
    pool.start_reported(1, PoolJob::Quick, true);
    assert!(matches!(pool.input(), Input::Started(run) if run == id(1)));
    assert_eq!(pool.finished(), (1, COMPLETED));
}

#[test]
fn one_run_is_cancelled_alone_and_all_with_the_shutdown() {
    let mut pool = pool(2);
    pool.start(1, PoolJob::Wait);
    pool.start(2, PoolJob::Wait);
    pool.until_running(2);
    pool.runs.cancel(id(1), CancelReason::ClaimLost);
    assert_eq!(pool.finished(), (1, COMPLETED));
    pool.shutdown.cancel();
    assert_eq!(pool.finished(), (2, COMPLETED));
}

#[test]
fn handlers_are_told_to_end_when_their_worker_is_gone() {
    let mut pool = pool(1);
    pool.start(1, PoolJob::Wait);
    pool.until_running(1);
    drop((pool.runs, pool.pool));
    assert!(matches!(pool.inputs.recv_timeout(TIMEOUT), Ok(Input::Finished(run, _)) if run == id(1)));
    // The thread held the last sender.
    assert!(pool.inputs.recv_timeout(TIMEOUT).is_err_and(|error| error.is_disconnected()));
}

#[test]
fn ending_waits_for_idle_threads_and_leaves_a_busy_one_behind() {
    let mut idle = pool(2);
    idle.start(1, PoolJob::Quick);
    idle.finished();
    let seen = Arc::downgrade(&idle.seen);
    drop(idle.seen);
    idle.pool.end_by(Instant::now() + TIMEOUT);
    assert!(seen.upgrade().is_none(), "no thread holds the state any more");

    let mut busy = pool(1);
    busy.shutdown = CancellationToken::new();
    busy.start(1, PoolJob::Wait);
    busy.until_running(1);
    // The run is not known any more, so nothing cancels it.
    busy.runs.remove(id(1));
    busy.pool.end_by(Instant::now() + Duration::from_millis(20));
    assert_eq!(busy.seen.running.load(Ordering::SeqCst), 1);
    busy.seen.gate.cancel();
}
