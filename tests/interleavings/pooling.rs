//! Runs on the pool's threads, while a coordinator takes them back, cancels them or ends.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant, UNIX_EPOCH};

use serde_json::value::RawValue;

use super::channel::{Receiver, unbounded};
use super::in_many_orders;
use crate::handler::BlockingHandler;
use crate::handler::cancellation::{CancelReason, CancellationToken};
use crate::handler::context::{Context, WorkerInfo};
use crate::handler::outcome::{Outcome, TaskError};
use crate::handler::report::RunEnd;
use crate::job::claimed::ClaimedJob;
use crate::job::id::RunId;
use crate::job::task::{Priority, Task};
use crate::panic_boundary::Contained;
use crate::threads::inbox::Inbox;
use crate::threads::pool::Pool;
use crate::threads::runner::BlockingRunner;
use crate::threads::runs::RunHandles;
use crate::worker::{Input, Start};

/// The jobs whose handlers have started. The scheduler does not switch threads while this is locked.
type Started = Arc<Mutex<Vec<i64>>>;

#[derive(serde::Serialize, serde::Deserialize)]
struct Short;

impl Task for Short {
    const KIND: &'static str = "short";
    type Carry = ();
}

impl BlockingHandler<Started> for Short {
    fn handle(&self, context: &mut Context<()>, started: &Started) -> Result<Outcome, TaskError> {
        started.lock().unwrap().push(context.job_id().get());
        shuttle::thread::yield_now();
        Ok(Outcome::completed())
    }
}

#[derive(serde::Serialize, serde::Deserialize)]
struct UntilCancelled;

impl Task for UntilCancelled {
    const KIND: &'static str = "until_cancelled";
    type Carry = ();
}

impl BlockingHandler<Started> for UntilCancelled {
    fn handle(&self, context: &mut Context<()>, started: &Started) -> Result<Outcome, TaskError> {
        started.lock().unwrap().push(context.job_id().get());
        shuttle::future::block_on(context.cancelled());
        Ok(Outcome::completed())
    }
}

struct Rig {
    pool: Pool<Started>,
    runs: RunHandles,
    started: Started,
    inputs: Receiver<Input>,
}

fn rig(most: usize) -> Rig {
    let (reports, inputs) = unbounded();
    let started = Started::default();
    let runners = vec![Some(BlockingRunner::of_jobs::<Short>()), Some(BlockingRunner::of_jobs::<UntilCancelled>())];
    let state = Contained::new(Arc::clone(&started));
    let inbox = Inbox::new(move |input| drop(reports.send(input)), WorkerInfo::for_tests());
    let pool = Pool::new(runners, Arc::new(state), inbox.clone(), most);
    Rig { pool, runs: RunHandles::new(inbox, CancellationToken::new()), started, inputs }
}

fn id(job: i64) -> RunId {
    RunId { job, run: 1 }
}

impl Rig {
    fn start(&mut self, job: i64, kind: usize) {
        self.start_reported(job, kind, false);
    }

    fn start_reported(&mut self, job: i64, kind: usize, report_start: bool) {
        let job = ClaimedJob {
            lane: None,
            suspect: false,
            has_key: false,
            fills_limit: false,
            expired: false,
            needs_record: false,
            slot_wait: Duration::ZERO,
            batch_limit: None,
            id: id(job),
            kind: String::new(),
            priority: Priority::Normal,
            created_at: UNIX_EPOCH,
            visible_at: UNIX_EPOCH,
            failure_count: 0,
            parent: None,
            payload: RawValue::from_string("null".to_owned()).unwrap(),
            carry: None,
            claimed_at: UNIX_EPOCH,
            trace: None,
        };
        let new_run = self.runs.add(Start { id: job.id, kind, job, report_start });
        self.pool.start(new_run);
    }

    /// Checks the number of reports, each from another run. No further report may come after the threads have ended.
    fn end(self, reports: usize) -> (BTreeMap<i64, RunEnd>, Vec<i64>) {
        let Self { pool, mut runs, started, inputs } = self;
        let mut ends = BTreeMap::new();
        for _ in 0..reports {
            let Ok(Input::Finished(id, report)) = inputs.recv() else { panic!("a report was expected") };
            runs.remove(id);
            assert_eq!(ends.insert(id.job, report.end), None, "a run is reported once");
        }
        pool.end_by(Instant::now());
        // It has a sender of reports.
        drop(runs);
        assert!(inputs.recv().is_err(), "nothing is reported once more");
        let started = started.lock().unwrap().clone();
        (ends, started)
    }
}

const COMPLETED: RunEnd = RunEnd::Completed { note: None };

#[test]
fn every_run_is_performed_and_reported_once() {
    in_many_orders(|| {
        let mut rig = rig(2);
        (1..=3).for_each(|job| rig.start(job, 0));
        let (ends, mut started) = rig.end(3);
        started.sort_unstable();
        assert_eq!(started, [1, 2, 3]);
        assert!(ends.into_values().all(|end| end == COMPLETED));
    });
}

#[test]
fn a_run_is_performed_or_taken_back_and_never_both() {
    in_many_orders(|| {
        let mut rig = rig(1);
        rig.start(1, 0);
        rig.start(2, 0);
        rig.runs.abort(id(2));
        rig.runs.abort(id(1));
        let (ends, started) = rig.end(2);
        for (job, end) in ends {
            let wanted = if started.contains(&job) { COMPLETED } else { RunEnd::NotStarted };
            assert_eq!(end, wanted, "of job {job}, where {started:?} have started");
        }
    });
}

#[test]
fn a_slot_that_is_free_again_has_a_thread() {
    in_many_orders(|| {
        let mut rig = rig(1);
        rig.start(1, 0);
        let Ok(Input::Finished(first, _)) = rig.inputs.recv() else { panic!() };
        rig.runs.remove(first);
        // The thread that reported may not be back in the pool yet.
        rig.start(2, 0);
        let (ends, started) = rig.end(1);
        assert_eq!((ends.len(), started), (1, vec![1, 2]));
    });
}

#[test]
fn a_handler_hears_that_it_is_to_wind_down() {
    in_many_orders(|| {
        let mut rig = rig(2);
        rig.start(1, 1);
        rig.start(2, 0);
        rig.runs.cancel(id(1), CancelReason::Requested);
        let (ends, _) = rig.end(2);
        assert!(ends.into_values().all(|end| end == COMPLETED));
    });
}

#[test]
fn handlers_wind_down_when_the_coordinator_is_gone() {
    in_many_orders(|| {
        let mut rig = rig(2);
        rig.start(1, 1);
        rig.start(2, 1);
        let Rig { pool, runs, started, inputs } = rig;
        drop((runs, pool));
        let mut reported = 0;
        while let Ok(Input::Finished(..)) = inputs.recv() {
            reported += 1;
        }
        assert_eq!(reported, started.lock().unwrap().len(), "what has started is reported, what has not is dropped");
    });
}

#[test]
fn each_of_several_long_runs_gets_one_of_the_threads_that_sleep() {
    in_many_orders(|| {
        let mut rig = rig(3);
        (1..=3).for_each(|job| rig.start(job, 0));
        for _ in 1..=3 {
            let Ok(Input::Finished(id, _)) = rig.inputs.recv() else { panic!("a report was expected") };
            rig.runs.remove(id);
        }
        (4..=6).for_each(|job| rig.start_reported(job, 1, true));
        for _ in 4..=6 {
            assert!(matches!(rig.inputs.recv(), Ok(Input::Started(_))), "all three run at the same time");
        }
        (4..=6).for_each(|job| rig.runs.cancel(id(job), CancelReason::Shutdown));
        assert_eq!(rig.end(3).0.len(), 3);
    });
}
