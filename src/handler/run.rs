//! The first and last step of a run: decoding the job for the handler, and making a report of the handler's result.
//! Threads and futures share them.
//!
//! Both steps call user code, so callers guard them against panics. Some calls in here are guarded again, because a
//! panic must not unwind through other user values.

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;

use crate::error::Error;
use crate::handler::context::{Context, WorkerHandle};
use crate::handler::outcome::{Outcome, TaskError};
use crate::handler::report::{RunEnd, RunReport};
use crate::handler::request::HandlerRequest;
use crate::handler::steps::RunSteps;
use crate::job::claimed::{ClaimedJob, JobFacts};
use crate::job::decode::{DecodeError, decode_job};
use crate::job::task::Task;
use crate::panic_boundary::{Contained, guarded};
use crate::text::encode;

/// The next run need not come to the same calls, and a job that always pauses would never store
/// its tasks.
const PAUSE_AFTER_ENQUEUE: &str = "the handler has paused after context.enqueue, whose tasks are stored only when the \
    job completes; call continue_as instead of the pause, or enqueue them with a Queue";

/// A decoded job.
pub(crate) struct DecodedJob<T: Task> {
    pub(crate) task: T,
    pub(crate) context: Context<T::Carry>,
}

/// Decodes payload and carry.
pub(crate) fn prepare<T: Task>(job: &ClaimedJob, worker: WorkerHandle) -> Result<DecodedJob<T>, RunEnd> {
    let carry = job.carry.as_deref().map(RawValue::get);
    let (task, carry) = decode_job::<T>(job.payload.get(), carry).map_err(|why| {
        if let (DecodeError::Undecodable(text), Some(crasher)) = (&why, worker.crasher(T::KIND)) {
            crasher.note_undecodable(text);
        }
        match why {
            DecodeError::Undecodable(text) => RunEnd::Undecodable(text),
            DecodeError::Panicked(text) => RunEnd::Panicked(text),
        }
    })?;
    if let Some(end) = check_lane(job, &worker, &task) {
        // Both are the user's values, whose `Drop` may panic.
        drop((Contained::new(carry), Contained::new(task)));
        return Err(end);
    }
    let mut context = Context::new(JobFacts::new(job, T::KIND, T::LOSSY), worker, carry);
    *context.omits_default_carry.get_mut() = T::COALESCE && job.carry.is_none();
    Ok(DecodedJob { task, context })
}

/// Ends the run of a job that was stored without the lane of its task, because it would escape the
/// limits and the order of that lane.
fn check_lane<T: Task>(job: &ClaimedJob, worker: &WorkerHandle, task: &T) -> Option<RunEnd> {
    if job.has_lane() {
        return None;
    }
    match guarded(|| task.lane()) {
        Ok(Some(lane)) => Some(match lane.checked(T::KIND) {
            Ok(lane) => RunEnd::LacksLane(lane.into()),
            Err(error) => RunEnd::Failed { message: error.to_string(), permanent: true },
        }),
        Ok(None) => {
            if worker.info.is_ordered(T::KIND) {
                (worker.send_request)(job.id, HandlerRequest::HasNoLane);
            }
            None
        }
        Err(panic) => Some(RunEnd::Panicked(panic)),
    }
}

/// Makes a report of a handler's result.
///
/// The caller keeps the context and drops it in a guarded call, because the `Drop` of the carry may panic.
pub(crate) fn conclude<C: Serialize + DeserializeOwned + Default>(
    context: &mut Context<C>,
    result: Result<Outcome, TaskError>,
) -> RunReport {
    context.has_ended = true;
    let attachment = context.take_attachment();
    let waits = context.steps().is_some_and(RunSteps::pauses);
    let failed_step = result.as_ref().err().and_then(TaskError::step);
    let mut report = RunReport::new(match result {
        Ok(Outcome::Completed { note }) => match context.completed_by {
            // The row is already written, so a note comes too late.
            Some(method) if context.successor.is_none() => RunEnd::CompletedItself(method),
            _ => RunEnd::Completed { note },
        },
        Ok(Outcome::Pause { .. }) if context.next_jobs.is_some() && !waits => {
            RunEnd::Failed { message: PAUSE_AFTER_ENQUEUE.to_owned(), permanent: true }
        }
        Ok(Outcome::Pause { resume_in, note }) => RunEnd::Paused { resume_in, note },
        Err(error) => match failed(with_verdict(error, context)) {
            Ok(failed) => failed,
            Err(panic) => return RunReport::new(RunEnd::Panicked(panic)),
        },
    });
    report.attachment = attachment;
    report.failed_step = failed_step;
    report.successor = context.successor.take();
    report.next_jobs = context.next_jobs.take();
    if let Some(steps) = context.steps() {
        report.has_children = steps.has_children();
        (report.waits, report.degraded) = steps.take_waits();
        report.unreadable = steps.unreadable(&report);
    }
    // A run that waits is repeated from its beginning, so it must find the carry as it was. And
    // with a new carry, the next run might skip the tasks that this one has not stored.
    if stores_carry(&report.end) && !waits && report.next_jobs.is_none() {
        let omits_default = *context.omits_default_carry.get_mut() && !matches!(report.end, RunEnd::Paused { .. });
        match context.encoded_carry() {
            Ok(json) if omits_default && encode(&C::default()).is_ok_and(|default| default.get() == json.get()) => {}
            Ok(json) => report.carry = Some(json),
            Err(error) => report.end = without_carry(&report.end, &error),
        }
    }
    report
}

/// The end of a run whose carry can't be stored. Each further run would begin with the earlier
/// carry, repeat the work and end here again.
fn without_carry(end: &RunEnd, error: &Error) -> RunEnd {
    let message = match end {
        RunEnd::Failed { message, .. } => format!("{error}; the run had failed: {message}"),
        RunEnd::Deferred { message, .. } => format!("{error}; the run had failed: {message}"),
        _ => error.to_string(),
    };
    RunEnd::Failed { message, permanent: true }
}

/// Adds what the run knows about a retry, beyond the error that the handler has returned.
fn with_verdict<C>(mut error: TaskError, context: &Context<C>) -> TaskError {
    if let Some(steps) = context.steps() {
        let delay = steps.retry_after(error.delay());
        error = error.with_delay(delay);
    }
    if context.must_not_retry { error.into_permanent() } else { error }
}

fn failed(error: TaskError) -> Result<RunEnd, String> {
    if error.is_panic() {
        return Err(error.to_string());
    }
    let (permanent, retry_after) = (error.is_permanent(), error.delay());
    let message = guarded(|| error.to_string());
    // If both calls panic, report the first panic.
    let dropped = Contained::new(error).end();
    let message = message?;
    dropped.map(|()| match retry_after {
        Some(after) if !permanent => RunEnd::Deferred { message: message.into(), after },
        _ => RunEnd::Failed { message, permanent },
    })
}

fn stores_carry(end: &RunEnd) -> bool {
    matches!(end, RunEnd::Paused { .. } | RunEnd::Deferred { .. } | RunEnd::Failed { permanent: false, .. })
}

#[cfg(test)]
mod tests {
    use std::fmt;

    use super::*;

    #[derive(Debug)]
    struct PanicsEverywhere;

    impl fmt::Display for PanicsEverywhere {
        fn fmt(&self, _: &mut fmt::Formatter<'_>) -> fmt::Result {
            panic!("speechless")
        }
    }

    impl std::error::Error for PanicsEverywhere {}

    impl Drop for PanicsEverywhere {
        fn drop(&mut self) {
            panic!("dropped");
        }
    }

    #[test]
    fn an_error_that_panics_when_told_and_when_dropped_does_not_end_the_process() {
        assert!(failed(TaskError::retryable(PanicsEverywhere)).unwrap_err().starts_with("panicked: speechless"));
    }
}
