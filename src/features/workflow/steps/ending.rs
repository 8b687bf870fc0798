//! Decides how a run ends after a wait or a refused step.
//!
//! A wait ends the run with a pause, and the handler gets an error to return. It may return another one. If that only follows from
//! the wait, as in `let Ok(..) = wait else { .. }`, the pause counts. Any other error fails the run, so that no wait hides it.

use std::time::Duration;

use super::{Step, Steps};
use crate::handler::cancellation::CancelReason;
use crate::handler::outcome::{Outcome, TaskError};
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
    /// The error of a step beside the wait, which the handler has not handled.
    failure: Option<TaskError>,
    /// An error of the handler that the pause replaces.
    ignored: Option<String>,
}

impl Steps {
    /// Fails if a wait or a refused step has ended the run.
    pub(crate) fn check_goes_on(&self) -> Result<(), TaskError> {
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
            return Ok(Outcome::pause_in_with(Duration::ZERO, note));
        }
        self.refusal().map_or(Ok(()), |refusal| Err(TaskError::from(refusal)))?;
        let Some(first_error) = self.state().ending.first_error else { return returned };
        let other = returned.err().filter(|error| !error.is_wait());
        let text = other.as_ref().map(ToString::to_string);
        let has_gone_on = self.state().ending.has_gone_on;
        if let Some(error) = other.filter(|error| has_gone_on || error.is_from_step() || error.serial() < first_error) {
            return Err(error);
        }
        let ending = &mut self.state().ending;
        ending.ignored = text
            .map(|text| format!("the handler turned the error of a wait into another one, which was ignored: {text}"));
        ending.waits.sort_by_key(|wait| wait.cause);
        let time = ending.waits.iter().filter_map(Wait::time).min().unwrap_or(MAX_DELAY);
        ending.failure.take().map_or_else(|| Ok(Outcome::pause_in_with(time, note(&ending.waits))), Err)
    }

    /// The waits of the pause, and a warning about the handler's result.
    pub(crate) fn take_waits(&self) -> (Box<[Wait]>, Option<String>) {
        let ending = &mut self.state().ending;
        let waits = if ending.interruption.is_some() { Vec::new() } else { ending.waits.clone() };
        (waits.into(), ending.ignored.take())
    }
}

impl Step {
    /// Ends the run with a pause for these waits, and for those that are blocked beside them. Returns the error for the handler.
    pub(crate) fn pause_for(&self, waits: Vec<Wait>) -> TaskError {
        let state = &mut *self.steps.state();
        let ending = &mut state.ending;
        ending.waits.extend(waits.into_iter().chain(state.company.take_blocked()));
        ending.failure = ending.failure.take().or_else(|| state.company.unhandled_failure());
        ending.error()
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
            format!("waits for the first of {}", each.join(", "))
        }
    }
}
