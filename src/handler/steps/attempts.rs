//! Attempts for one step.

use std::fmt;
use std::time::Duration;

use crate::handler::outcome::meaning::Meaning;
use crate::job::backoff::Backoff;
use crate::job::policy::Policy;

/// How often [`step_with`](crate::blocking::Steps::step_with) tries its work, and how long it waits in between.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[must_use]
pub struct Attempts {
    most: u32,
    /// `None` means that of the job's kind.
    backoff: Option<Backoff>,
    pub(crate) timeout: Option<Duration>,
}

impl Attempts {
    /// The work is tried this often at most, and at least once.
    pub fn at_most(attempts: u32) -> Self {
        Self { most: attempts, backoff: None, timeout: None }
    }

    /// The delays between attempts. Default: the [backoff](crate::Task::backoff) of the job's task,
    /// or else that of its worker.
    pub fn backoff(self, backoff: Backoff) -> Self {
        Self { backoff: Some(backoff), ..self }
    }

    /// Drops the future of an attempt after this time. That is a failed attempt of the step, and no failure of the job. Default: none.
    ///
    /// The work may have had its effect by then, so give it an idempotency key. The timeout of the kind still limits the whole run.
    ///
    /// A thread can't be stopped. So in a blocking handler a late attempt runs to its end, its result counts, and the log gets a warning.
    /// To end a call that hangs there, give the timeout to the client that the step calls.
    pub fn timeout(self, time: Duration) -> Self {
        Self { timeout: Some(time), ..self }
    }

    /// The delay after so many failed attempts. `None` means that none is left.
    pub(crate) fn delay(self, failed: u32, job: i64, of_kind: Policy) -> Option<Duration> {
        (failed < self.most).then(|| self.backoff.unwrap_or(of_kind.backoff).delay(failed, of_kind.jitter, job))
    }
}

/// A step that has used up its [`Attempts`], or has failed with a permanent error. Each replay gets the same one.
///
/// So `?` makes a permanent [`TaskError`](struct@crate::TaskError) of it, which ends the job as
/// dead at once.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct StepFailed {
    /// The name of the step.
    pub step: String,
    /// How many attempts have failed.
    pub attempts: u32,
    /// The last error with its sources, cut at 8 kB.
    pub error: String,
}

impl fmt::Display for StepFailed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Each replay gets the same one, so a retry would change nothing.
        let permanent = || Meaning::new(true);
        Meaning::report_or_print(permanent, || {
            write!(f, "the step {:?} has failed for good in attempt {}: {}", self.step, self.attempts, self.error)
        })
    }
}

impl std::error::Error for StepFailed {}
