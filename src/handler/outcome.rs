//! The result of a handler: an outcome or an error.

mod wrapped;

use std::error::Error as StdError;
use std::fmt;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use crate::job::retry_after::RetryAfter;
use crate::limits::MAX_DELAY;

/// The result of a run that did not fail.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(clippy::exhaustive_enums, reason = "handlers build these values")]
pub enum Outcome {
    /// The job is done.
    Completed {
        /// A note for the journal. It is cut at 8 kB.
        note: Option<String>,
    },
    /// The job runs again later, and its carry is stored. A pause is not a failure.
    Pause {
        /// The wait before the next run, at most 100 years. Zero makes the job ready at once, and it keeps its age.
        resume_in: Duration,
        /// A note for the journal. It is cut at 8 kB.
        note: Option<String>,
    },
}

impl Outcome {
    /// The job is done.
    #[must_use]
    pub fn completed() -> Self {
        Self::Completed { note: None }
    }

    /// The job is done. The note goes into the journal.
    #[must_use]
    pub fn completed_with(note: impl Into<String>) -> Self {
        Self::Completed { note: Some(note.into()) }
    }

    /// The job runs again after `resume_in`, with its carry stored.
    #[must_use]
    #[doc(alias = "snooze")]
    pub fn pause_in(resume_in: Duration) -> Self {
        Self::Pause { resume_in, note: None }
    }

    /// The job runs again after `resume_in`, with its carry stored. The note goes into the journal.
    #[must_use]
    pub fn pause_in_with(resume_in: Duration, note: impl Into<String>) -> Self {
        Self::Pause { resume_in, note: Some(note.into()) }
    }
}

/// The error of a failed run.
///
/// `?` and `into()` turn any error, `&str`, `String` or `anyhow::Error` into a retryable `TaskError`. The journal gets
/// the message of the error and of all its sources. A [`StepFailed`](crate::workflow::StepFailed) becomes permanent.
///
/// `?` also turns it into an `anyhow::Error` or a `Box<dyn Error>`. It keeps its meaning there, also under anyhow's
/// `context`. So a handler with these errors can run steps and waits, and fail with `bail!(TaskError::permanent("…"))`.
///
/// Because of the first conversion, this type can't be a [`std::error::Error`] itself. Call [`source`](Self::source) to get
/// the one inside.
///
/// ```
/// use venturi::TaskError;
///
/// fn read(path: &str) -> Result<String, TaskError> {
///     std::fs::read_to_string(path).map_err(TaskError::permanent)
/// }
/// assert!(read("/nowhere").unwrap_err().is_permanent());
/// ```
pub struct TaskError {
    source: Box<dyn StdError + Send + Sync>,
    permanent: bool,
    panicked: bool,
    pub(crate) retry_after: Option<RetryAfter>,
    /// Says which of two errors was made first.
    serial: u64,
    /// The error of a step has it, so that its run can see when it is dropped.
    token: Option<Arc<()>>,
}

/// The message of the error with which a wait ends its run.
const WAIT: &str = "the run ends here, and the job continues later; return this error";

impl TaskError {
    fn new(source: Box<dyn StdError + Send + Sync>, permanent: bool) -> Self {
        static MADE: AtomicU64 = AtomicU64::new(0);
        Self {
            source,
            permanent,
            panicked: false,
            retry_after: None,
            serial: MADE.fetch_add(1, Ordering::Relaxed),
            token: None,
        }
    }

    /// An error that may go away. The job is retried with backoff until it has failed too often.
    pub fn retryable(source: impl Into<Box<dyn StdError + Send + Sync>>) -> Self {
        Self::new(source.into(), false)
    }

    /// An error that no retry can fix. The job becomes dead at once.
    pub fn permanent(source: impl Into<Box<dyn StdError + Send + Sync>>) -> Self {
        Self::new(source.into(), true)
    }

    /// Makes the next attempt come after this time instead of the backoff.
    ///
    /// The failure counts as an attempt, and jitter does not shorten the time. In [`step_with`](crate::blocking::Steps::step_with) it
    /// holds for the step's next attempt. A permanent error stays permanent. The limit is 100 years.
    ///
    /// It delays only this job, and a task with the same dedup key does not end the delay. For a `Retry-After` header, call
    /// [`too_many_requests`](crate::Context::too_many_requests), which also guards against times that are too short or too long.
    ///
    /// ```
    /// # use {std::time::Duration, venturi::TaskError};
    /// let error = TaskError::retryable("the export is not ready").after(Duration::from_secs(30));
    /// assert_eq!(error.retry_after(), Some(Duration::from_secs(30)));
    /// ```
    #[must_use]
    pub fn after(self, time: Duration) -> Self {
        Self { retry_after: Some(RetryAfter { time: time.min(MAX_DELAY), is_minimum: false }), ..self }
    }

    /// The time that was given to [`after`](Self::after), or the cooldown of [`too_many_requests`](crate::Context::too_many_requests).
    #[must_use]
    pub fn retry_after(&self) -> Option<Duration> {
        self.retry_after.map(|after| after.time)
    }

    pub(crate) fn into_permanent(self) -> Self {
        Self { permanent: true, ..self }
    }

    /// A panic, as the layers around the handler see it.
    pub(crate) fn panicked(text: String) -> Self {
        Self { panicked: true, ..Self::retryable(text) }
    }

    /// The handler returns this error, and the worker makes a pause of it.
    pub(crate) fn wait() -> Self {
        Self::retryable(WAIT)
    }

    /// `true` when this is no failure, but the error with which a wait of a workflow ends the run. Return it with `?`.
    ///
    /// It is also `true` for an error that contains the message of such an error.
    #[must_use]
    pub fn is_wait(&self) -> bool {
        self.to_string().contains(WAIT)
    }

    pub(crate) fn serial(&self) -> u64 {
        self.serial
    }

    /// Marks it as the error of a step. The result lives as long as the error.
    pub(crate) fn watch(&mut self) -> Weak<()> {
        Arc::downgrade(self.token.get_or_insert_default())
    }

    pub(crate) fn is_from_step(&self) -> bool {
        self.token.is_some()
    }

    /// An error that ends the job in the same way, with the same message.
    pub(crate) fn copy(&self) -> Self {
        Self {
            retry_after: self.retry_after,
            panicked: self.panicked,
            ..Self::new(self.to_string().into(), self.permanent)
        }
    }

    /// `true` when the job becomes dead without another try.
    #[must_use]
    pub fn is_permanent(&self) -> bool {
        self.permanent
    }

    /// `true` when the handler or a middleware panicked. The worker's panic policy then decides what happens to the
    /// job.
    ///
    /// Only middleware sees such an error. Its text has the message of the panic.
    #[must_use]
    pub fn is_panic(&self) -> bool {
        self.panicked
    }

    /// The error that the handler returned.
    #[must_use]
    pub fn source(&self) -> &(dyn StdError + Send + Sync + 'static) {
        &*self.source
    }
}

impl<E: Into<Box<dyn StdError + Send + Sync>>> From<E> for TaskError {
    fn from(source: E) -> Self {
        Self::of_any(source.into())
    }
}

impl fmt::Debug for TaskError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TaskError").field("source", &self.source).field("permanent", &self.permanent).finish()
    }
}

/// The error and its sources, outermost first.
impl fmt::Display for TaskError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&wrapped::message(&*self.source))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_question_mark_makes_any_error_a_retryable_one() {
        fn fails() -> Result<(), TaskError> {
            Err("no such luck")?;
            Ok(())
        }
        let error = fails().unwrap_err();
        assert!(!error.is_permanent());
        assert_eq!(error.to_string(), "no such luck");
    }

    #[test]
    fn a_permanent_error_keeps_its_source() {
        let io = std::io::Error::other("disk is gone");
        let error = TaskError::permanent(io);
        assert!(error.is_permanent());
        assert_eq!(error.source().to_string(), "disk is gone");
    }
}
