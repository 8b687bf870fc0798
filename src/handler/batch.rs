//! One call of a batch handler: decoding its jobs, and making a report for each. Threads and futures share it.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use log::Level;
use serde::Serialize;

use super::context::{Context, WorkerHandle};
use super::crash::CRASHED;
use super::middleware::Layers;
use super::middleware::batches::{BatchInfo, JobErrors};
use super::outcome::{Outcome, TaskError};
use super::report::{ReportGuard, RunEnd, RunReport};
use super::run::{DecodedJob, conclude, prepare};
use crate::handler::steps::RunSteps;
use crate::job::claimed::ClaimedJob;
use crate::job::ended::Attaches;
use crate::job::follow_up::is_payload_of_follow_up;
use crate::job::retry_after::RETRY_LATER;
use crate::job::task::Task;
use crate::panic_boundary::{Contained, guarded, log_safely};
use crate::sync::Mutex;
use crate::text::Json;

const NO_OUTCOME: &str = "the batch handler has returned without an outcome for this job; call `end` for each job";

/// Stands for the text of an error that may be about another customer.
const WITHHELD: &str = "its batch has failed; the worker's log has the error, which may be about a job of another lane";
const PANIC_WITHHELD: &str = "panicked; the worker's log has the message, which may be about a job of another lane";

/// The runs for one call.
pub(crate) type BatchRuns = Vec<(ClaimedJob, WorkerHandle)>;

type JobResult = Result<Outcome, TaskError>;

/// A job in a call of a batch handler.
pub struct BatchJob<T: Task> {
    task: T,
    context: Context<T::Carry>,
    end: End,
    shared: Arc<Shared>,
}

enum End {
    Open,
    /// Its steps or its transaction decide about this result, when the handler has returned.
    Kept(Contained<JobResult>),
    Reported,
}

struct Shared {
    /// The jobs without a report.
    unreported: AtomicUsize,
    /// For the contexts of jobs whose reports are sent.
    no_report: ReportGuard,
    errors: JobErrors,
}

impl<T: Task> BatchJob<T> {
    /// The task of this job.
    #[must_use]
    pub fn task(&self) -> &T {
        &self.task
    }

    /// The context of this job's run.
    #[must_use]
    pub fn context(&self) -> &Context<T::Carry> {
        &self.context
    }

    /// The context, to change the carry or to set an attachment. Do that before you call [`end`](Self::end).
    #[must_use]
    pub fn context_mut(&mut self) -> &mut Context<T::Carry> {
        &mut self.context
    }

    /// Sets the result of this job. Do that before you call [`end`](Self::end).
    ///
    /// # Errors
    /// As [`Context::set_result`]. Pass the error to [`end`](Self::end), because it concerns only this job.
    pub fn set_result(&mut self, result: &T::Attachment) -> Result<(), TaskError>
    where
        T: Attaches<Attachment: Serialize>,
    {
        self.context.set_result(&self.task, result)
    }

    /// Ends this job's run with what a handler of one job would return. Only the first call counts.
    ///
    /// The result may be stored at once, and it stands whatever the handler does later. So complete a job only when its
    /// work is done.
    pub fn end(&mut self, result: Result<Outcome, TaskError>) {
        let mut result = Contained::new(result);
        if self.has_ended() {
            return;
        }
        if let Some(Err(error)) = &result.0 {
            self.note_error(error);
        }
        if self.context.ends_later() {
            self.end = End::Kept(result);
            return;
        }
        let Some(result) = result.0.take() else { return };
        let report = guarded(|| conclude(&mut self.context, result));
        self.context.report_guard().clone().report(report.unwrap_or_else(RunReport::panicked));
        self.end = End::Reported;
        // The last report waits for the handler, so that the worker keeps its slot until then.
        if self.shared.unreported.fetch_sub(1, Ordering::AcqRel) > 1 {
            self.context.replace_report_guard(self.shared.no_report.clone());
        }
    }

    /// Short for `end(Ok(Outcome::completed()))`.
    pub fn complete(&mut self) {
        self.end(Ok(Outcome::completed()));
    }

    /// Handles a 429 for a whole call, as [`Context::too_many_requests`] does for one job. It cools down the lane of each job
    /// without an outcome, and returns the error for the call.
    #[must_use = "return this error, or the jobs do not wait"]
    pub fn too_many_requests(jobs: &[Self], retry_after: Option<&str>) -> TaskError {
        let open = jobs.iter().filter(|job| !job.has_ended());
        let by_lane: BTreeMap<_, _> = open.map(|job| (job.context.lane(), &job.context)).collect();
        let mut error = TaskError::retryable(RETRY_LATER);
        for context in by_lane.into_values() {
            error = context.too_many_requests(retry_after);
        }
        error
    }

    /// `true` after [`end`](Self::end).
    #[must_use]
    pub fn has_ended(&self) -> bool {
        !matches!(self.end, End::Open)
    }

    /// Keeps a copy for middleware. The text of an error is the application's code, which may panic.
    fn note_error(&self, error: &TaskError) {
        let copy = guarded(|| error.copy()).unwrap_or_else(TaskError::panicked);
        if !copy.is_wait() {
            self.shared.errors.lock().push((self.context.job_id(), copy));
        }
    }
}

impl<T: Task> fmt::Debug for BatchJob<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("BatchJob").field("context", &self.context).finish_non_exhaustive()
    }
}

/// The jobs of one call. Dropping them never panics.
pub(crate) struct BatchCall<T: Task> {
    pub(crate) jobs: Vec<BatchJob<T>>,
    is_alone: bool,
    /// The erasure of a lane may delete some of these jobs, and leave others.
    mixes_lanes: bool,
    /// A job has begun a wait. It is set when the handler has returned.
    has_wait: bool,
    /// The steps of the jobs that have begun any.
    pub(crate) steps: Arc<Mutex<Vec<RunSteps>>>,
}

/// The error of a batch handler, if it has one. A panic is an error, too.
pub(crate) struct Returned(Option<TaskError>);

/// A job whose handler has returned.
pub(crate) struct Ending<T: Task> {
    pub(crate) context: Contained<Context<T::Carry>>,
    task: Contained<T>,
    report_guard: ReportGuard,
    has_shared_error: bool,
}

impl<T: Task> BatchCall<T> {
    /// Reports the jobs that can't be decoded, and keeps the others. Their payloads come with the call, for middleware.
    pub(crate) fn new(runs: BatchRuns) -> (Self, Vec<Json>) {
        let mut payloads = Vec::with_capacity(runs.len());
        let mixes_lanes = mixes_lanes(&runs);
        let shared = Arc::new(Shared {
            unreported: AtomicUsize::new(0),
            no_report: ReportGuard::new(drop),
            errors: JobErrors::default(),
        });
        let (mut jobs, steps) = (Vec::with_capacity(runs.len()), Arc::new(Mutex::new(Vec::new())));
        for (job, worker) in runs {
            let report_guard = worker.report_guard.clone();
            match guarded(|| prepare::<T>(&job, worker)).unwrap_or_else(|panic| Err(RunEnd::Panicked(panic))) {
                Ok(DecodedJob { task, mut context }) => {
                    context.steps_of_batch = Some(Arc::clone(&steps));
                    jobs.push(BatchJob { task, context, end: End::Open, shared: Arc::clone(&shared) });
                    payloads.push(job.payload);
                }
                Err(end) => report_guard.report(RunReport::new(end)),
            }
        }
        shared.unreported.store(jobs.len(), Ordering::Release);
        (Self { is_alone: jobs.len() == 1, mixes_lanes, has_wait: false, jobs, steps }, payloads)
    }

    /// The layers and their view of the call. `None` if `has_layers` finds none for this sort of handler.
    pub(crate) fn surroundings<'a>(
        &self,
        payloads: &'a [Json],
        has_layers: fn(&Layers) -> bool,
    ) -> Option<(BatchInfo<'a>, Layers)> {
        let first = self.jobs.first().filter(|job| has_layers(job.context.layers()))?;
        let runs = self.jobs.iter().zip(payloads).map(|(job, payload)| job.context.surroundings(payload.get()).0);
        let batch = BatchInfo { kind: T::KIND, runs: runs.collect(), errors: Arc::clone(&first.shared.errors) };
        Some((batch, first.context.layers().clone()))
    }

    pub(crate) fn handler_returned(&mut self) {
        self.has_wait = self.steps.lock().iter().any(RunSteps::pauses);
    }

    /// The error of the call, as its jobs may store it. Its text may have the data of any job, and
    /// would outlast that job's erasure in the others. So a call of several lanes only logs it.
    pub(crate) fn for_its_jobs(&self, returned: Returned) -> Returned {
        let Some(error) = returned.0.as_ref().filter(|_| self.mixes_lanes && !self.is_alone) else { return returned };
        let text = error.to_string();
        if error.is_wait() {
            return Returned(Some(TaskError::wait()));
        } else if text == RETRY_LATER || text.contains(CRASHED) {
            return returned;
        }
        let (kind, jobs) = (T::KIND, self.jobs.len());
        let first = self.jobs.first().map_or(0, |job| job.context.job_id().get());
        log_safely(Level::Warn, format_args!("the batch of job {first} ({kind}, {jobs} jobs) has failed: {text}"));
        Returned(Some(error.with_text(if error.is_panic() { PANIC_WITHHELD } else { WITHHELD })))
    }

    /// Takes the next job out, with its result. A job without one has its report already.
    pub(crate) fn next(&mut self, returned: &Returned) -> Option<(Ending<T>, Option<JobResult>)> {
        let BatchJob { task, context, end, .. } = self.jobs.pop()?;
        let report_guard = context.report_guard().clone();
        // A job that must not be retried has failed by itself, and so takes no part in a bisection.
        let has_shared_error = matches!((&end, &returned.0), (End::Open, Some(_))) && !context.must_not_retry;
        let result = match (end, &returned.0) {
            (End::Reported, _) => None,
            (End::Kept(mut result), _) => result.0.take(),
            (End::Open, None) if context.completes_itself() => Some(Ok(Outcome::completed())),
            (End::Open, None) => Some(Err(TaskError::retryable(NO_OUTCOME))),
            (End::Open, Some(error)) if error.is_panic() => {
                report_guard.clone().report(RunReport::new(self.end_after_panic(error.to_string(), &context)));
                None
            }
            (End::Open, Some(error)) if error.is_wait() && self.waits_for_another(&context) => {
                report_guard.clone().report(RunReport::new(RunEnd::BatchWaits));
                None
            }
            (End::Open, Some(error)) => Some(Err(error.copy())),
        };
        Some((
            Ending { context: Contained::new(context), task: Contained::new(task), report_guard, has_shared_error },
            result,
        ))
    }

    fn end_after_panic(&self, panic: String, context: &Context<T::Carry>) -> RunEnd {
        match context.crasher() {
            Some(crasher) if panic.contains(CRASHED) => crasher.end(),
            _ if self.is_alone => RunEnd::Panicked(panic),
            _ => RunEnd::BatchPanicked(panic),
        }
    }

    fn waits_for_another(&self, context: &Context<T::Carry>) -> bool {
        self.has_wait && !context.must_not_retry && !context.steps().is_some_and(RunSteps::pauses)
    }
}

/// A child also belongs to the lane of its parent, and a follow-up to that of its dead job. A claim
/// names neither of these lanes, so they count as different.
fn mixes_lanes(runs: &BatchRuns) -> bool {
    let [(first, _), others @ ..] = runs.as_slice() else { return false };
    others.iter().any(|(job, _)| {
        job.lane.as_deref().unwrap_or_default() != first.lane.as_deref().unwrap_or_default()
            || job.parent != first.parent
            || is_payload_of_follow_up(&job.payload)
            || is_payload_of_follow_up(&first.payload)
    })
}

impl<T: Task> Drop for BatchCall<T> {
    fn drop(&mut self) {
        for BatchJob { task, context, .. } in self.jobs.drain(..) {
            drop((Contained::new(context), Contained::new(task)));
        }
    }
}

impl Returned {
    pub(crate) fn new(returned: Result<(), TaskError>) -> Self {
        // Each job gets a copy, which has nothing of the user's that could panic.
        let copy = |error: TaskError| {
            let mut error = Contained::new(error);
            let copy = guarded(|| error.0.as_ref().map(TaskError::copy))?;
            error.end().map(|()| copy)
        };
        let error = returned.err().map_or(Ok(None), copy);
        Self(error.unwrap_or_else(|panic| Some(TaskError::panicked(panic))))
    }
}

impl<T: Task> Ending<T> {
    /// Sets the report. It is sent when the guard is dropped. The outer error is the text of a panic.
    pub(crate) fn report(mut self, result: Option<Result<JobResult, String>>) -> ReportGuard {
        let conclude = |(result, context)| Result::and_then(result, |result| guarded(|| conclude(context, result)));
        if let Some(report) = result.zip(self.context.0.as_mut()).map(conclude) {
            let dropped: Result<(), String> = [self.context.end(), self.task.end()].into_iter().collect();
            let report = report
                .and_then(|report| dropped.map(|()| RunReport { has_shared_error: self.has_shared_error, ..report }));
            self.report_guard.clone().report(report.unwrap_or_else(RunReport::panicked));
        }
        self.report_guard
    }
}
