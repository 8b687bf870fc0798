//! Decides how a run ends after a wait or a refused step.
//!
//! A wait ends the run with a pause, and the handler gets an error to return. It may return another one. If that only follows from
//! the wait, as in `let Ok(..) = wait else { .. }`, the pause counts. Any other error fails the run, so that no wait hides it.
//!
//! The handler may also return the error of the wait instead of that of a step beside it. That step fails the run if the handler
//! still has its error at the pause. If the error is gone, it was handled or replaced. Only a later step or wait suggests that it was
//! handled, and nothing says in which branch that one is. So the pause counts then, and a warning names the failure.

use std::sync::Weak;
use std::time::Duration;

use super::{RunSteps, Step};
use crate::handler::cancellation::CancelReason;
use crate::handler::outcome::{Outcome, TaskError};
use crate::job::retry_after::RetryAfter;
use crate::job::wait::{Cause, Wait};
use crate::limits::MAX_DELAY;

#[derive(Default)]
pub(super) struct Ending {
    /// The note of a pause between two steps.
    interruption: Option<String>,
    waits: Vec<Wait>,
    /// The serial number of the first error that a wait has returned.
    first_error: Option<u64>,
    /// The handler has awaited something else since the last of them.
    has_gone_on: bool,
    /// The errors of steps beside others: whether the handler still has one, and its copy.
    failures: Vec<(Weak<()>, TaskError)>,
    /// The first of them that the handler still had at the pause.
    held: Option<TaskError>,
    /// The first of them after which no step or wait has begun.
    unanswered: Option<TaskError>,
    /// Names the last step that has failed.
    last_failure: Option<String>,
    warning: Option<String>,
    /// The times in the errors of steps.
    retry_afters: Vec<RetryAfter>,
}

impl RunSteps {
    /// Notes that the handler begins a step or a wait. Fails if a wait or a refused step has ended the run.
    pub(super) fn go_on(&self) -> Result<(), TaskError> {
        self.state().ending.unanswered = None;
        self.refusal().map_or(Ok(()), |refusal| Err(TaskError::from(refusal)))?;
        if self.pauses() { Err(self.state().ending.error()) } else { Ok(()) }
    }

    pub(crate) fn pauses(&self) -> bool {
        let ending = &self.state().ending;
        ending.interruption.is_some() || !ending.waits.is_empty()
    }

    /// The future of the handler is pending.
    #[cfg(feature = "async")]
    pub(crate) fn handler_is_pending(&self) {
        self.state().ending.has_gone_on = true;
    }

    /// How the run ends, after the handler has returned this.
    pub(crate) fn outcome(&self, returned: Result<Outcome, TaskError>) -> Result<Outcome, TaskError> {
        if let Some(note) = self.state().ending.interruption.clone() {
            return Ok(Outcome::Pause { resume_in: Duration::ZERO, note: Some(note) });
        }
        self.refusal().map_or(Ok(()), |refusal| Err(TaskError::from(refusal)))?;
        let Some(first_error) = self.state().ending.first_error else { return returned };
        let other = returned.err().filter(|error| !error.is_wait());
        let text = other.as_ref().map(ToString::to_string);
        let counts = self.state().ending.counts_any_error();
        if let Some(error) = other.filter(|error| counts || error.is_from_step() || error.serial() < first_error) {
            return Err(error);
        }
        let ending = &mut self.state().ending;
        if let Some(error) = ending.held.take() {
            return Err(error);
        }
        if let Some(error) = ending.unanswered.take() {
            let hint =
                "a step has failed beside a wait, and no step or wait has followed; to ignore its error, use step_with";
            ending.warning = Some(hint.to_owned());
            return Err(error);
        }
        let ignored = text
            .map(|text| format!("the handler turned the error of a wait into another one, which was ignored: {text}"));
        ending.warning =
            ending.last_failure.take().into_iter().chain(ignored).reduce(|all, next| format!("{all}; {next}"));
        ending.waits.sort_by_key(|wait| wait.cause);
        let time = ending.waits.iter().filter_map(Wait::time).min().unwrap_or(MAX_DELAY);
        Ok(Outcome::Pause { resume_in: time, note: Some(note(&ending.waits)) })
    }

    /// The next run repeats each failed step, so the longest of their times counts. A time that the handler has chosen goes first.
    pub(crate) fn retry_after(&self, returned: Option<RetryAfter>) -> Option<RetryAfter> {
        let times = &self.state().ending.retry_afters;
        returned.filter(|time| !times.contains(time)).or_else(|| times.iter().copied().reduce(RetryAfter::longer))
    }

    /// The waits of the pause, and a warning about the handler's result.
    pub(crate) fn take_waits(&self) -> (Box<[Wait]>, Option<String>) {
        let ending = &mut self.state().ending;
        let waits = if ending.interruption.is_some() { Vec::new() } else { ending.waits.clone() };
        (waits.into(), ending.warning.take())
    }
}

impl Step {
    /// Ends the run with a pause for these waits, and for those that are blocked beside them. Returns the error for the handler.
    pub(crate) fn pause_for(&self, waits: Vec<Wait>) -> TaskError {
        self.look_ahead();
        let state = &mut *self.steps.state();
        let ending = &mut state.ending;
        for mut wait in waits.into_iter().chain(state.scheduler.take_blocked().flatten()) {
            // A signal of `first_of` may have timed out in another wait. That would wake the job at once, so it waits for the next one.
            if state.past.signals.has_timed_out(&wait) {
                wait.nth += 1;
            }
            ending.waits.push(wait);
        }
        let held = ending.failures.drain(..).find(|(error, _)| error.strong_count() > 0);
        ending.held = ending.held.take().or(held.map(|(_, copy)| copy));
        ending.error()
    }

    /// Remembers a failure of this step, in case the handler returns the error of a wait instead.
    pub(crate) fn returns<T>(&self, mut result: Result<T, TaskError>) -> Result<T, TaskError> {
        let Some(error) = result.as_mut().err().filter(|error| !error.is_wait()) else { return result };
        // The text of an error is the application's code, so it is made without the lock.
        let copy = error.copy();
        let super::State { ending, scheduler, .. } = &mut *self.steps.state();
        ending.retry_afters.extend(copy.delay());
        ending.last_failure = Some(format!("the job pauses although the step {:?} has failed: {copy}", self.name));
        if scheduler.has_others() {
            // The step around it answers for a nested one.
            ending.unanswered = ending.unanswered.take().or_else(|| (!scheduler.is_nested()).then(|| copy.copy()));
            ending.failures.push((error.watch(), copy));
        }
        result
    }

    /// Adds this to the note of the pause, if the run ends in one.
    pub(crate) fn warn(&self, warning: String) {
        self.steps.state().ending.last_failure.get_or_insert(warning);
    }

    /// True if an error of the work may only say that the run has to end.
    pub(crate) fn has_to_end(&self) -> bool {
        self.steps.0.token.is_cancelled() || self.steps.refusal().is_some()
    }
}

impl Ending {
    /// Neither a shutdown nor a cancel is a failure. The server ends a cancelled job instead of pausing it.
    pub(super) fn interrupt(&mut self, reason: CancelReason, step: &str) {
        if matches!(reason, CancelReason::Shutdown | CancelReason::Requested) {
            self.interruption = Some(format!("{reason} before the step {step:?}"));
        }
    }

    /// True if an error that the handler has made after that of a wait may have another cause.
    fn counts_any_error(&self) -> bool {
        self.has_gone_on || self.held.is_none() && self.unanswered.is_some()
    }

    fn error(&mut self) -> TaskError {
        let error = TaskError::wait();
        self.first_error.get_or_insert(error.serial());
        self.has_gone_on = false;
        error
    }
}

/// Workers of schema 14 and older go by the note of a single wait, so its words must stay.
fn note(waits: &[Wait]) -> String {
    let what = |wait: &Wait| match wait.cause {
        Cause::Sleep => "sleeps",
        Cause::Signal => "waits for signal",
        Cause::Children if wait.or_dead => "waits for children or a dead one",
        Cause::Children => "waits for children",
        Cause::Timeout => "waits for the deadline",
        Cause::Attempt => "waits for the next attempt",
    };
    match waits {
        [wait] => format!("{}: {}", what(wait), wait.name),
        _ => {
            let each: Vec<String> =
                waits.iter().map(|wait| format!("{} {:?}", wait.cause.as_str(), wait.name)).collect();
            format!("waits for several things ({})", each.join(", "))
        }
    }
}
