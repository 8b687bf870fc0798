//! The context of a run: the facts of the job, its carry, and requests to the database.

mod cooldown;
mod idempotency_key;
mod next_jobs;
mod output;
mod successor;

use std::collections::BTreeMap;
use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, SystemTime};

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::connection::database::Database;
use crate::error::{Error, ErrorKind};
use crate::handler::cancellation::{CancellationToken, Cancelled};
use crate::handler::crash::Crasher;
use crate::handler::middleware::{Layers, RunInfo};
use crate::handler::outcome::TaskError;
use crate::handler::output::RunOutput;
use crate::handler::queries::Complete;
use crate::handler::report::{Hold, ReportGuard};
use crate::handler::request::{Answer, HandlerRequest, SendRequest, ask};
use crate::handler::steps::{RunSteps, SharedSteps, Step};
use crate::job::claimed::JobFacts;
use crate::job::crash::Crashes;
use crate::job::id::JobId;
use crate::job::journal::JournalEntry;
use crate::job::next_jobs::NextJobs;
use crate::job::policy::Policy;
use crate::job::stored;
use crate::job::successor::Successor;
use crate::job::task::Priority;
use crate::limits::{MAX_ATTACHMENT, MAX_DELAY, MAX_HISTORY};
use crate::sql::text::Texts;
use crate::sync::Mutex;
use crate::text::{self, Json};
use crate::time::Stopwatch;
use crate::worker::queries::settle::Settled;

#[cfg(any(test, feature = "testing"))]
use crate::connection::database::SchemaName;

pub(crate) use output::encode_result;

pub(crate) const COMPLETING: &str = "completing a job in its handler's transaction";

/// The connection between a run and its worker.
#[derive(Clone)]
pub(crate) struct WorkerHandle {
    /// Tells the run to stop.
    pub(crate) token: CancellationToken,
    pub(crate) send_request: SendRequest,
    /// Sends the report when the run has ended.
    pub(crate) report_guard: ReportGuard,
    pub(crate) info: WorkerInfo,
    pub(crate) stopwatch: Stopwatch,
}

impl WorkerHandle {
    /// Only a crash test has one.
    pub(crate) fn crasher(&self, kind: &'static str) -> Option<Crasher> {
        let crashes = Arc::clone(self.info.0.crashes.as_ref()?);
        Some(Crasher { crashes, kind, report_guard: self.report_guard.clone() })
    }
}

/// The worker's name, layers and policies, and the SQL for its schema. Cheap to clone.
#[derive(Clone, Debug)]
pub(crate) struct WorkerInfo(Arc<WorkerParts>);

/// By kind.
pub(crate) type Policies = BTreeMap<&'static str, Policy>;

/// By kind.
pub(crate) type KindTimes = BTreeMap<&'static str, RunTimes>;

/// The times of a kind's runs.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RunTimes {
    pub(crate) lease: Duration,
    pub(crate) timeout: Option<Duration>,
}

#[derive(Debug)]
struct WorkerParts {
    name: Arc<str>,
    texts: Texts,
    layers: Layers,
    policies: Policies,
    times: KindTimes,
    /// The kinds whose code has an order.
    ordered: Vec<&'static str>,
    crashes: Option<Arc<Crashes>>,
    installed_at: InstalledAt,
}

/// When the schema was first migrated. A worker reads it before its first claim.
pub(crate) type InstalledAt = Arc<OnceLock<SystemTime>>;

impl WorkerInfo {
    pub(crate) fn new(
        name: Arc<str>,
        layers: Layers,
        policies: Policies,
        times: KindTimes,
        ordered: Vec<&'static str>,
        database: &Database,
        installed_at: InstalledAt,
    ) -> Self {
        let (texts, crashes) = (Texts::new(database.schema_name()), database.crashes.clone());
        Self(Arc::new(WorkerParts { name, texts, layers, policies, times, ordered, crashes, installed_at }))
    }

    /// A context without a worker has no schema.
    fn installed_at(&self) -> SystemTime {
        self.0.installed_at.get().copied().unwrap_or(SystemTime::UNIX_EPOCH)
    }

    pub(crate) fn is_ordered(&self, kind: &str) -> bool {
        self.0.ordered.contains(&kind)
    }

    /// For tests that need no database.
    #[cfg(test)]
    pub(crate) fn for_tests() -> Self {
        Self::without_worker(&SchemaName::known("venturi"))
    }

    #[cfg(any(test, feature = "testing"))]
    pub(crate) fn without_worker(schema: &SchemaName) -> Self {
        Self(Arc::new(WorkerParts {
            name: "here".into(),
            texts: Texts::new(schema),
            layers: Layers::default(),
            policies: Policies::new(),
            times: KindTimes::new(),
            ordered: Vec::new(),
            crashes: None,
            installed_at: InstalledAt::default(),
        }))
    }
}

/// One run of a job, as its handler sees it.
///
/// `C` is the carry of the task. The handler may change it. The change is stored when the run ends with a pause or a
/// retryable error. It is lost when the run panics, times out or is released. To store the carry earlier, call
/// [`checkpoint`](Self::checkpoint).
///
/// A carry has at most 16 MB as JSON. If it is larger, or [can't be read back](crate::Task::LOSSY),
/// the job is dead instead of paused or retried.
pub struct Context<C = ()> {
    facts: JobFacts,
    worker: WorkerHandle,
    carry: C,
    has_read_carry: AtomicBool,
    /// The handler has called `carry_mut` since its last checkpoint.
    pub(super) has_changed_carry: AtomicBool,
    /// The kind coalesces, and no carry is stored. Any stored one counts as progress, and keeps the job from taking equal tasks.
    pub(super) omits_default_carry: AtomicBool,
    attachment: Option<Json>,
    /// The method with which the handler has asked to complete the job in its own transaction. We don't know whether that was committed.
    pub(super) completed_by: Option<&'static str>,
    /// Its transaction has completed the job, with the attachment of that moment.
    pub(crate) has_sent_attachment: bool,
    /// The handler has tried to complete the job outside of a transaction. So its effects are committed, and a retry would repeat them.
    pub(crate) must_not_retry: bool,
    /// The handler has called `continue_as`.
    pub(super) successor: Option<Box<Successor>>,
    /// The handler has called `enqueue`.
    pub(super) next_jobs: Option<Box<NextJobs>>,
    /// The run has its report, so nothing more is stored.
    pub(super) has_ended: bool,
    /// The handler is a function that returns the job's result.
    pub(crate) returns_result: bool,
    /// Only a handler that has steps needs this.
    steps: Arc<OnceLock<RunSteps>>,
    /// Only a handler that writes progress or output needs this.
    output: OnceLock<Arc<RunOutput>>,
    /// Where the jobs of a batch note their steps.
    pub(super) steps_of_batch: Option<Arc<Mutex<Vec<RunSteps>>>>,
}

impl<C> Context<C> {
    pub(crate) fn new(facts: JobFacts, worker: WorkerHandle, carry: C) -> Self {
        Self {
            facts,
            worker,
            carry,
            has_read_carry: AtomicBool::new(false),
            has_changed_carry: AtomicBool::new(false),
            omits_default_carry: AtomicBool::new(false),
            attachment: None,
            completed_by: None,
            has_sent_attachment: false,
            must_not_retry: false,
            successor: None,
            next_jobs: None,
            has_ended: false,
            returns_result: false,
            steps: Arc::default(),
            output: OnceLock::new(),
            steps_of_batch: None,
        }
    }

    /// The job ID. For a call to another system, use [`idempotency_key`](Self::idempotency_key).
    #[must_use]
    pub fn job_id(&self) -> JobId {
        self.facts.id.job_id()
    }

    /// The kind of the job.
    #[must_use]
    pub fn kind(&self) -> &'static str {
        self.facts.kind
    }

    /// The priority of the job.
    #[must_use]
    pub fn priority(&self) -> Priority {
        self.facts.priority
    }

    /// The number of this run. The first run has 1.
    ///
    /// Together with [`job_id`](Self::job_id), it identifies this run.
    #[must_use]
    pub fn run_count(&self) -> u32 {
        self.facts.id.run_count()
    }

    /// The number of failures before this run. If only
    /// [failures in a row](crate::Task::attempts_in_a_row) count, a new step or a pause resets it.
    #[must_use]
    pub fn failure_count(&self) -> u32 {
        self.facts.failures()
    }

    /// The number of this attempt, which is one more than [`failure_count`](Self::failure_count). A pause begins no new one.
    #[must_use]
    pub fn attempt(&self) -> u32 {
        self.failure_count().saturating_add(1)
    }

    /// `true` when a failure of this run makes the job dead, because its attempts are used up. In a batch, that is true only of
    /// an error for this job, because a job survives an error that it shares with others.
    ///
    /// A [permanent](TaskError::permanent) error does that in any run. To act on each death, also by a timeout or a crash, give the
    /// task a [follow-up](crate::FollowUp).
    #[must_use]
    pub fn is_last_attempt(&self) -> bool {
        let is_reset = self.may_reset_failures() && self.steps().is_some_and(RunSteps::has_progressed);
        self.policy().is_last_attempt(if is_reset { 0 } else { self.facts.failure_count })
    }

    /// The job's [lane](crate::Lane), as [`JobInfo::lane`](crate::JobInfo) names it.
    #[must_use]
    pub fn lane(&self) -> Option<&str> {
        self.facts.lane.as_deref()
    }

    /// When the job was enqueued, by the database's clock. In an ordered lane, a successor keeps
    /// the time of its first job, because that time is its position.
    #[must_use]
    pub fn created_at(&self) -> SystemTime {
        self.facts.created_at
    }

    /// The time that the job is for. It is the same in each run.
    ///
    /// For the job of a [`Schedule`](crate::Schedule) this is the time of the schedule, however late the job runs. So a
    /// report knows which day it is about, and so do its successors. For any other job it is the time when it was enqueued.
    #[cfg(feature = "schedules")]
    #[cfg_attr(docsrs, doc(cfg(feature = "schedules")))]
    #[must_use]
    pub fn scheduled_for(&self) -> SystemTime {
        self.facts.created_at
    }

    /// When the job became due for this run, by the database's clock.
    #[must_use]
    pub fn due_at(&self) -> SystemTime {
        self.facts.visible_at
    }

    /// The trace context that the job was enqueued with. See [`Submit::trace`](crate::Submit::trace).
    #[must_use]
    pub fn trace(&self) -> Option<&str> {
        self.facts.trace.as_deref()
    }

    /// The carry. The first run finds the default, and each later run finds what was stored last.
    #[must_use]
    pub fn carry(&self) -> &C {
        self.has_read_carry.store(true, Ordering::Relaxed);
        &self.carry
    }

    /// The carry, to change it. The next run finds the change if this run pauses or fails with a retryable error.
    #[must_use]
    pub fn carry_mut(&mut self) -> &mut C {
        *self.has_read_carry.get_mut() = true;
        *self.has_changed_carry.get_mut() = true;
        if let Some(steps) = self.steps() {
            steps.note_carry();
        }
        &mut self.carry
    }

    /// True if the handler has seen a stored carry, and so may have left out stored steps.
    pub(crate) fn may_have_skipped(&self) -> bool {
        self.facts.has_carry && self.has_read_carry.load(Ordering::Relaxed)
    }

    /// Attaches `value` as JSON to the journal entry of this run. The last call wins. Callers who wait for the job get
    /// what its last run has attached. For such a result, prefer [`set_result`](Self::set_result), which checks its type.
    ///
    /// An attachment has at most 64 kB of JSON. A larger one is rejected, because half a JSON text is worthless. The
    /// attachment is lost when the run panics, times out or is released.
    ///
    /// # Errors
    /// [`ErrorKind::Payload`] when the value cannot be encoded as JSON or is too large. The previous attachment then
    /// stays. [`ErrorKind::Conflict`] for another value after `complete_in` or `complete_via`, which have stored the attachment.
    pub fn set_attachment(&mut self, value: &impl Serialize) -> Result<(), Error> {
        let what = "the attachment";
        self.attach(what, "set_attachment", text::to_json(what, value, MAX_ATTACHMENT)?)
    }

    fn attach(&mut self, what: &str, method: &str, attachment: Json) -> Result<(), Error> {
        // A handler that repeats its transaction sets the same value again.
        let is_same = self.attachment.as_ref().is_some_and(|sent| sent.get() == attachment.get());
        if self.has_sent_attachment && self.may_have_completed() && !is_same {
            let completion = self.completed_by.unwrap_or("the completion");
            let what = format!(
                "setting {what}: the handler's transaction has completed the job without it; \
                 call {method} before {completion}"
            );
            return Err(Error::new(ErrorKind::Conflict, what));
        }
        self.attachment = Some(attachment);
        Ok(())
    }

    /// `true` when this run should stop. The [`reason`](CancellationToken::reason) of its
    /// [`token`](Self::token) says why: the worker is shutting down, the claim was lost, a caller
    /// cancelled the job, or the run reached its timeout.
    ///
    /// Check it wherever the handler can stop safely. Return a pause to keep the carry.
    #[must_use]
    pub fn is_cancelled(&self) -> bool {
        self.worker.token.is_cancelled()
    }

    /// The time until this run reaches its [timeout](crate::Task::timeout). Without one, it is 100
    /// years. It is zero once the run [should stop](Self::is_cancelled), as at a shutdown.
    ///
    /// With it, long work can stop by itself and complete, instead of failing at its timeout:
    ///
    /// ```
    /// # use std::time::Duration;
    /// # fn delete_some_old_rows() -> anyhow::Result<u64> { Ok(0) }
    /// fn clean_up(context: &venturi::Context) -> anyhow::Result<()> {
    ///     while context.time_left() > Duration::from_secs(10) && delete_some_old_rows()? > 0 {}
    ///     Ok(()) // the next job of its schedule does the rest
    /// }
    /// ```
    #[must_use]
    #[doc(alias = "deadline", alias = "remaining", alias = "budget")]
    pub fn time_left(&self) -> Duration {
        match self.times().and_then(|times| times.timeout) {
            _ if self.is_cancelled() => Duration::ZERO,
            Some(timeout) => timeout.min(MAX_DELAY).saturating_sub(self.worker.stopwatch.elapsed()),
            None => MAX_DELAY,
        }
    }

    /// Returns a future that completes when this run should stop.
    ///
    /// The future borrows nothing. So you can await it beside work that uses the context.
    pub fn cancelled(&self) -> Cancelled {
        self.worker.token.cancelled()
    }

    /// The token that tells this run to stop. Give it to code that runs beside the handler.
    #[must_use]
    pub fn token(&self) -> CancellationToken {
        self.worker.token.clone()
    }

    /// Reads the newest `most` entries of this job's journal, oldest first. It returns at most 1,000 entries, and at
    /// most 1 MB of notes and attachments.
    ///
    /// This run has no entry yet, because an entry is written when a run ends. The journal is read by this call, not
    /// before the run. So a long journal does not delay other runs.
    ///
    /// # Errors
    /// The result is [`ErrorKind::Unavailable`] when the worker stops before it can ask the database.
    pub fn history(&self, most: u32) -> Answer<Vec<JournalEntry>> {
        let most = most.min(MAX_HISTORY);
        ask(&self.worker.send_request, self.facts.id, |sender| HandlerRequest::History { most, sender })
    }

    /// Keeps the job claimed until the guard is dropped, even if the handler's future has ended.
    ///
    /// Use it for work that outlives the future, such as a closure on a thread pool. Dropping the future does not stop
    /// that work. Without a hold, a shutdown or timeout would put the job back while the work continues.
    ///
    /// ```
    /// # use venturi::{Context, TaskError};
    /// # async fn unblock<T>(f: impl FnOnce() -> T) -> T { f() }
    /// async fn resize(context: &Context<()>) -> Result<(), TaskError> {
    ///     let hold = context.hold();
    ///     unblock(move || {
    ///         let _hold = hold;
    ///         // … work that cannot be interrupted …
    ///     })
    ///     .await;
    ///     Ok(())
    /// }
    /// ```
    #[must_use = "the run is held only as long as the guard lives"]
    pub fn hold(&self) -> Hold {
        self.worker.report_guard.hold()
    }

    fn lease(&self) -> Option<f64> {
        self.times().map(|times| times.lease.as_secs_f64())
    }

    fn times(&self) -> Option<&RunTimes> {
        self.worker.info.0.times.get(self.facts.kind)
    }

    fn policy(&self) -> Policy {
        self.worker.info.0.policies.get(self.facts.kind).copied().unwrap_or_default()
    }

    /// `true` when a new step would reset the failures of the job.
    pub(super) fn may_reset_failures(&self) -> bool {
        self.facts.failure_count > 0 && self.policy().in_a_row
    }

    /// Returns the statement that completes the job in the handler's own transaction.
    ///
    /// From now on, that transaction may hold the lock of the job's row, or may have deleted it.
    pub(crate) fn completion(&mut self, method: &'static str, note: Option<String>) -> Result<Complete, Error> {
        if let Some(refusal) = self.steps().and_then(RunSteps::refusal) {
            return Err(refusal);
        }
        if self.steps().is_some_and(RunSteps::pauses) {
            let what = format!("{COMPLETING}: a wait has ended this run; roll back, and return the error of the wait");
            return Err(Error::new(ErrorKind::ClaimLost, what));
        }
        if self.successor.is_some() {
            let what =
                format!("{COMPLETING}: continue_as completes it already; write with step_in or step_via instead");
            return Err(Error::new(ErrorKind::Config, what));
        }
        if self.returns_result && self.attachment.is_none() {
            // A retry would come here again.
            self.must_not_retry = true;
            let what = format!(
                "{COMPLETING}: {method} stores the result, so the handler would return it too late; \
                 call context.set_result(&task, &value) before {method}"
            );
            return Err(Error::new(ErrorKind::Config, what));
        }
        self.completed_by = Some(method);
        self.has_sent_attachment = false;
        if let Some(steps) = self.steps() {
            steps.begin_completion();
        }
        let (note, attachment) = (note.map(|note| text::note(&note)), self.attachment.clone());
        let (worker, slot_wait) = (Arc::clone(&self.worker.info.0.name), self.facts.slot_wait.as_secs_f64());
        let (lease, next_jobs) = (self.lease(), self.next_jobs.clone());
        Ok(Complete { worker, id: self.facts.id, note, attachment, slot_wait, lease, next_jobs })
    }

    /// `true` when the handler has asked to complete the job in its own transaction.
    pub(crate) fn completes_itself(&self) -> bool {
        self.completed_by.is_some()
    }

    /// As [`completes_itself`](Self::completes_itself), unless a repeated step has shown that this was rolled back.
    fn may_have_completed(&self) -> bool {
        self.completes_itself() && !self.steps().is_some_and(RunSteps::is_completion_rolled_back)
    }

    /// `true` when the result of the run can only be judged after the handler has returned.
    pub(crate) fn ends_later(&self) -> bool {
        self.completes_itself() || self.steps().is_some() || self.worker.info.0.crashes.is_some()
    }

    pub(crate) fn report_guard(&self) -> &ReportGuard {
        &self.worker.report_guard
    }

    /// From now on, this context does not delay the report of its run.
    pub(crate) fn replace_report_guard(&mut self, other: ReportGuard) {
        self.worker.report_guard = other;
    }

    /// Begins a step in the handler's transaction. It may repeat one that has also tried to complete the job.
    pub(crate) fn begin_step_in_transaction(&self, name: &str) -> Result<Step, TaskError> {
        match self.steps().filter(|steps| steps.was_in_transaction(name)) {
            Some(steps) => steps.begin_step(name),
            None => self.steps_for(name)?.begin_step(name),
        }
    }

    /// The steps of this run, for a handler that is about to begin the step or the wait of this name.
    pub(crate) fn steps_for(&self, name: &str) -> Result<&RunSteps, TaskError> {
        if let Some(method) = self.completed_by.filter(|_| self.may_have_completed()) {
            // They would wait for each other, as in `checkpoint`.
            let what = format!(
                "the step {}: the transaction of {method} holds the lock of the job; call {method} after the \
                 last step",
                text::quoted(name)
            );
            return Err(TaskError::permanent(Error::new(ErrorKind::Conflict, what)));
        }
        let steps = || {
            let (facts, token, send_request) =
                (self.facts.clone(), self.token(), Arc::clone(&self.worker.send_request));
            let (worker, crasher, state) = (Arc::clone(&self.worker.info.0.name), self.crasher(), Default::default());
            let policy = self.policy();
            let lease = self.lease();
            let steps =
                RunSteps::new(SharedSteps { facts, policy, worker, lease, send_request, token, crasher, state });
            self.steps_of_batch.iter().for_each(|all| all.lock().push(steps.clone()));
            steps
        };
        Ok(self.steps.get_or_init(steps))
    }

    /// `None` means that the handler has not begun a step or a wait.
    pub(crate) fn steps(&self) -> Option<&RunSteps> {
        self.steps.get()
    }

    /// The same for code that runs while the handler has this context.
    #[cfg(feature = "async")]
    pub(crate) fn shared_steps(&self) -> Arc<OnceLock<RunSteps>> {
        Arc::clone(&self.steps)
    }

    /// The SQL of the worker's schema.
    pub(crate) fn texts(&self) -> &Texts {
        &self.worker.info.0.texts
    }

    /// Only a crash test has one.
    pub(crate) fn crasher(&self) -> Option<Crasher> {
        self.worker.crasher(self.facts.kind)
    }

    pub(crate) fn layers(&self) -> &Layers {
        &self.worker.info.0.layers
    }

    /// Returns the layers and their view of the run. Neither borrows this context, because the handler changes it.
    pub(crate) fn surroundings<'a>(&self, payload: &'a str) -> (RunInfo<'a>, Layers) {
        let info = &self.worker.info.0;
        (RunInfo::new(&self.facts, &info.name, payload, self.token()), info.layers.clone())
    }

    pub(crate) fn take_attachment(&mut self) -> Option<Json> {
        self.attachment.take()
    }
}

impl<C: Serialize + DeserializeOwned> Context<C> {
    /// The carry as it is stored.
    pub(super) fn encoded_carry(&self) -> Result<Json, Error> {
        stored::carry(&self.carry, self.facts.is_lossy)
    }

    /// Stores the carry now. The next run then starts from it, even if this run crashes, panics, times out or loses its
    /// connection.
    ///
    /// The request is sent at once. Wait for the result before you do work that relies on the checkpoint.
    ///
    /// # Errors
    /// The result is [`ErrorKind::Payload`] when the carry has over 16 MB or can't be read back,
    /// [`ErrorKind::ClaimLost`] when this run no longer has the job, and [`ErrorKind::Unavailable`]
    /// when the worker stops first. After `complete_in` it is [`ErrorKind::Conflict`], because that
    /// transaction holds the lock of the job's row. So it is after [`enqueue`](Self::enqueue).
    pub fn checkpoint(&self) -> Answer<()> {
        if let Some(method) = self.completed_by {
            // Refuse it, because the two would wait for each other: the worker for the transaction, and the handler for
            // the worker.
            let what = format!(
                "storing a checkpoint: the transaction of {method} holds the lock of the job; \
                 call checkpoint before {method}"
            );
            return Answer::known(Err(Error::new(ErrorKind::Conflict, what)));
        }
        if self.next_jobs.is_some() {
            let what = "storing a checkpoint: the tasks of context.enqueue are stored only when the job completes, so \
                        the next run would skip them; enqueue them after the last checkpoint, or with a Queue";
            return Answer::known(Err(Error::new(ErrorKind::Conflict, what)));
        }
        let carry = match self.encoded_carry() {
            Ok(carry) => carry,
            Err(error) => return Answer::known(Err(error)),
        };
        self.omits_default_carry.store(false, Ordering::Relaxed);
        let has_changed = self.has_changed_carry.swap(false, Ordering::Relaxed);
        if let Some(steps) = self.steps().filter(|_| has_changed) {
            steps.note_carry();
            steps.store_carried();
        }
        ask(&self.worker.send_request, self.facts.id, |sender| HandlerRequest::Checkpoint { carry, sender })
    }
}

/// Turns the reply to a completion into the handler's result.
pub(crate) fn completed(answer: Settled) -> Result<(), Error> {
    match answer {
        Settled::Accepted => Ok(()),
        Settled::Completed => Err(Error::new(
            ErrorKind::AlreadyCompleted,
            format!(
                "{COMPLETING}: this run has completed it already; roll back, or its \
             effects are stored twice"
            ),
        )),
        _ => Err(Error::new(
            ErrorKind::ClaimLost,
            format!("{COMPLETING}: this run no longer has the job; roll back, and stop the work"),
        )),
    }
}

impl<C> fmt::Debug for Context<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Context").field("facts", &self.facts).finish_non_exhaustive()
    }
}
