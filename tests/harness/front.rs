//! The calls of a front-end that the tests use. They are the same for both front-ends and all executors.

use std::sync::mpsc::{Receiver, RecvTimeoutError, TryRecvError};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};
use test_support::wait::TIMEOUT;
use venturi::{
    CancelOutcome, CancellationToken, CancelledAll, Cleaned, Cleanup, Cursor, Database, DeleteOutcome, DeletedAll,
    Ended, Enqueued, Error, JobFilter, JobInfo, JobPage, JournalPage, Limits, LimitsInfo, PausedKind,
    PendingMigrations, Priority, RecoveredStale, RequeueOutcome, RequeuedAll, RunNowAll, RunNowOutcome, ShutdownReport,
    Stats, Submit, Task,
};

use super::lab::Lab;
use super::probe::{Kind, Script};

/// The way in which handlers run, for tests that must know it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Handlers {
    /// A started handler cannot be stopped.
    Threads,
    /// A handler is stopped by dropping its future.
    Futures,
}

/// One front-end on one executor.
pub(crate) trait Front: Send + Sync {
    fn handlers(&self) -> Handlers;

    /// The module of this mount, so that a copy of this program can find it again.
    fn mount(&self) -> &'static str;

    fn migrate(&self, database: &Database) -> Result<(), Error>;

    fn pending_migrations(&self, database: &Database) -> Result<PendingMigrations, Error>;

    fn connect(&self, database: &Database) -> Result<Box<dyn Producer>, Error> {
        self.connect_as(database, &QueueSpec::default())
    }

    fn connect_as(&self, database: &Database, spec: &QueueSpec) -> Result<Box<dyn Producer>, Error>;

    /// A queue that has not connected yet.
    fn lazy(&self, database: &Database) -> Box<dyn Producer>;

    /// Builds a worker and runs it beside the caller. `Err` has the error of `build`.
    fn start(&self, spec: &WorkerSpec, database: Database, lab: Arc<Lab>) -> Result<Running, Error>;
}

/// The errors of `migrate`, a queue and a worker, if the database refuses all of them.
pub(crate) fn refusals(front: &dyn Front, database: &Database) -> [Error; 3] {
    let migration = front.migrate(database).expect_err("the migration is refused");
    let queue = front.connect(database).err().expect("the queue is refused");
    let lazy = front.lazy(database).enqueue(super::probe::job("refused")).expect_err("its first call is refused");
    assert_eq!((lazy.kind(), lazy.to_string()), (queue.kind(), queue.to_string()));
    let worker = front.start(&WorkerSpec::default(), database.clone(), Arc::default());
    let worker = worker.expect("building connects to nothing").end_within(TIMEOUT);
    [migration, queue, worker.expect_err("the worker is refused")]
}

/// A front-end's `Queue`.
pub(crate) trait Producer: Send + Sync {
    fn enqueue(&self, job: Job) -> Result<Enqueued, Error>;

    /// Enqueues jobs of one kind.
    fn enqueue_many(&self, kind: Kind, jobs: Vec<Job>) -> Result<Vec<Enqueued>, Error> {
        self.enqueue_from(kind, &mut jobs.into_iter())
    }

    /// Passes the iterator itself to the front-end.
    fn enqueue_from(&self, kind: Kind, jobs: &mut dyn Iterator<Item = Job>) -> Result<Vec<Enqueued>, Error>;

    /// Enqueues a job and waits until it has ended.
    fn call(&self, job: Job, timeout: Duration) -> Result<Ended<Option<String>>, Error>;

    fn wait(&self, id: i64, timeout: Duration) -> Result<Ended<Option<String>>, Error>;

    fn recover_stale(&self) -> Result<RecoveredStale, Error>;

    /// Performs these steps with an own client in this schema. Returns the result of each enqueue.
    fn visit(&self, url: &str, schema: &str, lab: &Lab, steps: Vec<Inside>) -> Vec<Result<Vec<Enqueued>, Error>>;

    fn job(&self, id: i64) -> Result<Option<JobInfo>, Error>;

    fn jobs(&self, filter: JobFilter) -> Result<JobPage, Error>;

    fn journal(&self, id: i64, after: Option<Cursor>) -> Result<JournalPage, Error>;

    fn stats(&self) -> Result<Stats, Error>;

    fn cleanup(&self, criteria: Cleanup) -> Result<Cleaned, Error>;

    fn cancel(&self, id: i64) -> Result<CancelOutcome, Error>;

    fn cancel_all(&self, filter: JobFilter) -> Result<CancelledAll, Error>;

    fn requeue(&self, id: i64) -> Result<RequeueOutcome, Error>;

    fn requeue_all(&self, filter: JobFilter) -> Result<RequeuedAll, Error>;

    fn run_now(&self, id: i64) -> Result<RunNowOutcome, Error>;

    fn run_now_all(&self, filter: JobFilter) -> Result<RunNowAll, Error>;

    fn delete(&self, id: i64) -> Result<DeleteOutcome, Error>;

    fn delete_all(&self, filter: JobFilter) -> Result<DeletedAll, Error>;

    fn pause_kind(&self, kind: &str) -> Result<bool, Error>;

    fn resume_kind(&self, kind: &str) -> Result<bool, Error>;

    fn paused_kinds(&self) -> Result<Vec<PausedKind>, Error>;

    fn set_limits(&self, kind: &str, lane: Option<&str>, limits: Limits) -> Result<(), Error>;

    fn reset_limits(&self, kind: &str, lane: Option<&str>) -> Result<bool, Error>;

    fn limits(&self) -> Result<Vec<LimitsInfo>, Error>;

    fn workers(&self) -> Result<Vec<venturi::WorkerClaims>, Error>;

    fn live_workers(&self) -> Result<Vec<venturi::LiveWorker>, Error>;

    fn doctor(&self) -> Result<Vec<venturi::Finding>, Error>;

    fn enqueue_raw(&self, job: venturi::RawJob) -> Result<Enqueued, Error>;

    fn cleanup_count(&self, criteria: Cleanup) -> Result<Cleaned, Error>;

    /// Runs until `progress` stops it.
    fn cleanup_with(&self, criteria: Cleanup, progress: Progress) -> Result<Cleaned, Error>;
}

pub(crate) type Progress = Box<dyn FnMut(Cleaned) -> std::ops::ControlFlow<()> + Send>;

/// One step of an application with its own client.
#[derive(Clone, Debug)]
#[expect(clippy::large_enum_variant, reason = "a test makes a few of them")]
pub(crate) enum Inside {
    /// `BEGIN`, `COMMIT` and the statements between them.
    Sql(&'static str),
    /// A statement that the server refuses.
    Refused(&'static str),
    Enqueue(Job),
    EnqueueMany(Kind, Vec<Job>),
    /// Opens a gate of the lab.
    Open(&'static str),
    Wait(&'static str),
}

impl Inside {
    /// On a busy machine, the other session may hold its keys for longer than an enqueue waits by default.
    pub(crate) const PATIENT: Self = Self::Sql("SET lock_timeout = '2min'");
}

/// Passes the calls for history and control to a queue. The given macro calls one method.
macro_rules! controlled {
    ($call:ident) => {
        fn job(&self, id: i64) -> Result<Option<venturi::JobInfo>, Error> {
            $call!(self, job(venturi::JobId::from(id)))
        }

        fn jobs(&self, filter: venturi::JobFilter) -> Result<venturi::JobPage, Error> {
            $call!(self, jobs(filter))
        }

        fn journal(&self, id: i64, after: Option<venturi::Cursor>) -> Result<venturi::JournalPage, Error> {
            $call!(self, journal(venturi::JobId::from(id), after))
        }

        fn stats(&self) -> Result<venturi::Stats, Error> {
            $call!(self, stats())
        }

        fn cleanup(&self, criteria: venturi::Cleanup) -> Result<venturi::Cleaned, Error> {
            $call!(self, cleanup(criteria))
        }

        fn cancel(&self, id: i64) -> Result<venturi::CancelOutcome, Error> {
            $call!(self, cancel(venturi::JobId::from(id)))
        }

        fn cancel_all(&self, filter: venturi::JobFilter) -> Result<venturi::CancelledAll, Error> {
            $call!(self, cancel_all(filter))
        }

        fn requeue(&self, id: i64) -> Result<venturi::RequeueOutcome, Error> {
            $call!(self, requeue(venturi::JobId::from(id)))
        }

        fn requeue_all(&self, filter: venturi::JobFilter) -> Result<venturi::RequeuedAll, Error> {
            $call!(self, requeue_all(filter))
        }

        fn run_now(&self, id: i64) -> Result<venturi::RunNowOutcome, Error> {
            $call!(self, run_now(venturi::JobId::from(id)))
        }

        fn run_now_all(&self, filter: venturi::JobFilter) -> Result<venturi::RunNowAll, Error> {
            $call!(self, run_now_all(filter))
        }

        fn delete(&self, id: i64) -> Result<venturi::DeleteOutcome, Error> {
            $call!(self, delete(venturi::JobId::from(id)))
        }

        fn delete_all(&self, filter: venturi::JobFilter) -> Result<venturi::DeletedAll, Error> {
            $call!(self, delete_all(filter))
        }

        fn pause_kind(&self, kind: &str) -> Result<bool, Error> {
            $call!(self, pause_kind(kind))
        }

        fn resume_kind(&self, kind: &str) -> Result<bool, Error> {
            $call!(self, resume_kind(kind))
        }

        fn paused_kinds(&self) -> Result<Vec<venturi::PausedKind>, Error> {
            $call!(self, paused_kinds())
        }

        fn set_limits(&self, kind: &str, lane: Option<&str>, limits: venturi::Limits) -> Result<(), Error> {
            $call!(self, set_limits(kind, lane, limits))
        }

        fn reset_limits(&self, kind: &str, lane: Option<&str>) -> Result<bool, Error> {
            $call!(self, reset_limits(kind, lane))
        }

        fn limits(&self) -> Result<Vec<venturi::LimitsInfo>, Error> {
            $call!(self, limits())
        }

        fn workers(&self) -> Result<Vec<venturi::WorkerClaims>, Error> {
            $call!(self, workers())
        }

        fn live_workers(&self) -> Result<Vec<venturi::LiveWorker>, Error> {
            $call!(self, live_workers())
        }

        fn doctor(&self) -> Result<Vec<venturi::Finding>, Error> {
            $call!(self, doctor())
        }

        fn enqueue_raw(&self, job: venturi::RawJob) -> Result<venturi::Enqueued, Error> {
            $call!(self, enqueue_raw(job))
        }

        fn cleanup_count(&self, criteria: venturi::Cleanup) -> Result<venturi::Cleaned, Error> {
            $call!(self, cleanup_count(criteria))
        }

        fn cleanup_with(
            &self,
            criteria: venturi::Cleanup,
            progress: $crate::harness::front::Progress,
        ) -> Result<venturi::Cleaned, Error> {
            $call!(self, cleanup_with(criteria, progress))
        }
    };
}
pub(crate) use controlled;

/// A job to enqueue.
#[derive(Clone, Debug)]
pub(crate) struct Job {
    pub(crate) kind: Kind,
    pub(crate) script: Script,
    pub(crate) delay: Duration,
    pub(crate) due_at: Option<SystemTime>,
    pub(crate) priority: Option<Priority>,
    pub(crate) trace: Option<&'static str>,
    pub(crate) start_within: Option<Duration>,
    pub(crate) once: Option<(String, Duration)>,
    pub(crate) lane: Option<String>,
}

/// The settings of a queue. `None` keeps the library's default.
#[derive(Clone, Default)]
pub(crate) struct QueueSpec {
    pub(crate) timeout: Option<Duration>,
    pub(crate) max_payload: Option<usize>,
    pub(crate) max_waiting: Option<usize>,
    pub(crate) notify: Option<bool>,
    pub(crate) watch: Option<Duration>,
    /// The lab that hears of the queue's events.
    pub(crate) lab: Option<Arc<Lab>>,
}

/// Sets those values that are not `None`.
macro_rules! set {
    ($builder:ident, $spec:ident: $($knob:ident),*) => {
        $(if let Some(value) = $spec.$knob {
            $builder = $builder.$knob(value);
        })*
    };
}
pub(crate) use set;

/// Sets the values on a queue's builder, whose methods have the same names in both front-ends.
macro_rules! queue_configured {
    ($builder:expr, $spec:expr) => {{
        let spec: &$crate::harness::front::QueueSpec = $spec;
        let mut builder = $builder;
        $crate::harness::front::set!(builder, spec: timeout, max_payload, max_waiting, notify, watch);
        if let Some(lab) = &spec.lab {
            builder = builder.observer(lab.observer($crate::harness::lab::Charge(false)));
        }
        builder
    }};
}
pub(crate) use queue_configured;

impl Job {
    pub(crate) fn of(self, kind: Kind) -> Self {
        Self { kind, ..self }
    }

    pub(crate) fn delayed(self, delay: Duration) -> Self {
        Self { delay, ..self }
    }

    pub(crate) fn due_at(self, due_at: SystemTime) -> Self {
        Self { due_at: Some(due_at), ..self }
    }

    /// Adds everything except the task itself.
    pub(crate) fn dress<'a, T: Task>(&self, task: impl Into<Submit<'a, T>>) -> Submit<'a, T> {
        let submit = task.into().delay(self.delay).trace(self.trace);
        let submit = self.due_at.into_iter().fold(submit, Submit::due_at);
        let submit = self.start_within.into_iter().fold(submit, Submit::start_within);
        let submit = self.once.iter().fold(submit, |submit, (key, period)| submit.once(key.as_str(), *period));
        let submit = self.lane.iter().fold(submit, |submit, lane| submit.lane(lane.as_str()));
        self.priority.into_iter().fold(submit, Submit::priority)
    }

    pub(crate) fn traced(self, context: &'static str) -> Self {
        Self { trace: Some(context), ..self }
    }

    pub(crate) fn start_within(self, time: Duration) -> Self {
        Self { start_within: Some(time), ..self }
    }

    pub(crate) fn once(self, key: &str, period: Duration) -> Self {
        Self { once: Some((key.to_owned(), period)), ..self }
    }

    pub(crate) fn in_lane(self, lane: &str) -> Self {
        Self { lane: Some(lane.to_owned()), ..self }
    }

    pub(crate) fn with_priority(self, priority: Priority) -> Self {
        Self { priority: Some(priority), ..self }
    }
}

/// The settings of a worker. `None` keeps the library's default. They travel to child processes as JSON.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct WorkerSpec {
    pub(crate) kinds: Vec<(Kind, Option<usize>)>,
    /// A kind with this many reserved slots.
    pub(crate) reserved: Option<(Kind, usize)>,
    pub(crate) concurrency: Option<usize>,
    pub(crate) poll_max: Option<Duration>,
    pub(crate) lease: Option<Duration>,
    pub(crate) renew_leases: bool,
    pub(crate) shutdown_timeout: Option<Duration>,
    pub(crate) timeout: Option<Duration>,
    pub(crate) handler_grace: Option<Duration>,
    pub(crate) abort_grace: Option<Duration>,
    pub(crate) priority_ratio: Option<Option<u32>>,
    pub(crate) backoff: Option<(Duration, Duration)>,
    /// JSON has no `NaN`, and no test needs it.
    pub(crate) jitter: f64,
    pub(crate) backstop: Option<Option<u32>>,
    pub(crate) panics_are_final: bool,
    pub(crate) undecodable_is_final: bool,
    pub(crate) claimed_by: Option<String>,
    pub(crate) retain_cancelled: Option<Duration>,
    pub(crate) discard_completed: bool,
    /// If true, each run has two layers.
    pub(crate) surrounded: bool,
    /// If true, state, observer and layers panic when they are dropped.
    pub(crate) charged: bool,
}

impl Default for WorkerSpec {
    /// Four slots, the plain kind, and no jitter, so that tests can check delays.
    fn default() -> Self {
        Self {
            kinds: vec![(Kind::Plain, None)],
            reserved: None,
            concurrency: Some(4),
            poll_max: None,
            lease: None,
            renew_leases: true,
            shutdown_timeout: None,
            timeout: None,
            handler_grace: None,
            abort_grace: None,
            priority_ratio: None,
            backoff: None,
            jitter: 0.0,
            backstop: None,
            panics_are_final: false,
            undecodable_is_final: false,
            claimed_by: None,
            retain_cancelled: None,
            discard_completed: false,
            surrounded: false,
            charged: false,
        }
    }
}

impl WorkerSpec {
    pub(crate) fn of(kinds: &[Kind]) -> Self {
        Self { kinds: kinds.iter().map(|kind| (*kind, None)).collect(), ..Self::default() }
    }

    /// A worker that runs one job at a time.
    pub(crate) fn serial() -> Self {
        Self { concurrency: Some(1), ..Self::default() }
    }

    /// A worker that must be woken. Its polls and leases take longer than any test.
    pub(crate) fn without_polls() -> Self {
        Self { poll_max: Some(Duration::from_secs(3_600)), ..Self::default() }
    }
}

/// Sets the values on a builder, whose methods have the same names in both front-ends.
macro_rules! configured {
    ($builder:expr, $spec:expr) => {{
        let spec: &$crate::harness::front::WorkerSpec = $spec;
        let mut builder = $builder.jitter(spec.jitter).renew_leases(spec.renew_leases).timeout(spec.timeout);
        $crate::harness::front::set!(builder, spec: concurrency, poll_max, lease);
        $crate::harness::front::set!(builder, spec: shutdown_timeout, handler_grace, abort_grace, priority_ratio, backstop);
        $crate::harness::front::set!(builder, spec: retain_cancelled);
        if let Some((base, cap)) = spec.backoff {
            builder = builder.backoff(venturi::Backoff::new(base, cap));
        }
        if spec.panics_are_final {
            builder = builder.panic_policy(venturi::PanicPolicy::Dead);
        }
        if spec.undecodable_is_final {
            builder = builder.decode_policy(venturi::DecodePolicy::Dead);
        }
        if let Some(name) = &spec.claimed_by {
            builder = builder.claimed_by(name.as_str());
        }
        if spec.discard_completed {
            builder = builder.discard_completed();
        }
        builder
    }};
}
pub(crate) use configured;

/// A running worker. Dropping it tells the worker to stop, without waiting.
pub(crate) struct Running {
    shutdown: CancellationToken,
    ends: Mutex<Receiver<Result<ShutdownReport, Error>>>,
}

impl Running {
    /// `ends` receives the result of `run`. If `run` panicked, it is closed without one.
    pub(crate) fn new(shutdown: CancellationToken, ends: Receiver<Result<ShutdownReport, Error>>) -> Self {
        Self { shutdown, ends: Mutex::new(ends) }
    }

    /// Tells the worker to stop.
    pub(crate) fn tell_to_stop(&self) {
        self.shutdown.cancel();
    }

    /// Tells the worker to stop, and returns its report.
    pub(crate) fn stop(&self) -> ShutdownReport {
        self.tell_to_stop();
        self.end_within(TIMEOUT).expect("a worker that is told to stop has nothing to complain of")
    }

    /// Returns the result of `run`, within this time.
    pub(crate) fn end_within(&self, time: Duration) -> Result<ShutdownReport, Error> {
        match self.receiver().recv_timeout(time) {
            Ok(end) => end,
            Err(RecvTimeoutError::Timeout) => panic!("the worker has not ended within {time:?}"),
            Err(RecvTimeoutError::Disconnected) => panic!("the worker's `run` panicked, or ended before"),
        }
    }

    pub(crate) fn has_ended(&self) -> bool {
        !matches!(self.receiver().try_recv(), Err(TryRecvError::Empty))
    }

    /// Waits for the end of the worker, whatever its result is. For the end of a test.
    pub(crate) fn wind_down(&self, time: Duration) {
        self.tell_to_stop();
        drop(self.receiver().recv_timeout(time));
    }

    fn receiver(&self) -> std::sync::MutexGuard<'_, Receiver<Result<ShutdownReport, Error>>> {
        self.ends.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.shutdown.cancel();
    }
}
