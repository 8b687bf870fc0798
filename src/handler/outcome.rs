//! The result of a handler: an [`Outcome`], or a [`TaskError`].
//!
//! An error has a message for the journal, and a *meaning* for the worker: retry the job, retry it
//! after a given time, or let it die. The difficulty is that applications have error types of their
//! own, and the meaning has to survive the way through them. Say a handler returns
//! `anyhow::Result`, and calls `context.step("charge", …).context("checkout")?`:
//!
//! 1. The step fails with `TaskError::permanent("declined")`.
//! 2. `context` wraps that in an `anyhow::Error`, which hides its type.
//! 3. The runner makes a `TaskError` of it again. The journal gets "checkout: declined", and the
//!    job must still die at once, or the card would be tried again.
//!
//! Two things here look odd, because Rust has no plainer way to achieve that:
//!
//! * `TaskError` is no standard error itself, but only contains one (`RunError`). `?` needs a
//!   conversion from each standard error, and that would overlap with `From<T> for T`.
//! * `Display` and `Debug` also hand the meaning to a conversion that asks for it, as in step 3.
//!   `meaning.rs` says how, and why a downcast can't do that.

#[cfg(feature = "derive")]
pub(crate) mod marked;
pub(crate) mod meaning;

use std::error::Error as StdError;
use std::fmt;
use std::ops::Deref;
use std::sync::{Arc, Weak};
use std::time::Duration;

use crate::job::retry_after::RetryAfter;
use crate::limits::MAX_DELAY;
use crate::text;

use meaning::Meaning;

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
}

/// The error of a failed run.
///
/// `?` and `into()` turn any error, `&str`, `String` or `anyhow::Error` into a retryable `TaskError`. The journal gets
/// the message of the error and of all its sources. A [`StepFailed`](crate::workflow::StepFailed) becomes permanent.
///
/// `?` also turns it into an `anyhow::Error` or a `Box<dyn Error>`, and it can be a field of your own error, also with
/// `#[from]` of thiserror. So a handler with such an error can run steps and waits, and fail with
/// `bail!(TaskError::permanent("…"))`. It keeps its meaning as a source of another error, and in a
/// wrapper that adds no text, such as `#[error(transparent)]`. In any other field, and as a copy of
/// its text, it has no effect on the job.
///
/// An error type of your own marks its permanent variants with `#[derive(TaskError)]`.
///
/// Because of the first conversion, this type can't be a [`std::error::Error`] itself, and can't become a
/// `Box<dyn Error + Send + Sync>`. Call [`source`](Self::source) to get or downcast the error inside.
///
/// ```
/// use venturi::TaskError;
///
/// fn read(path: &str) -> Result<String, TaskError> {
///     std::fs::read_to_string(path).map_err(TaskError::permanent)
/// }
/// assert!(read("/nowhere").unwrap_err().is_permanent());
/// ```
pub struct TaskError(RunError);

/// A [`TaskError`] as a standard error.
struct RunError {
    source: Box<dyn StdError + Send + Sync>,
    meaning: Meaning,
}

/// The message of the error with which a wait ends its run. `is_wait` looks for it.
const WAIT: &str = "the run ends here, and the job continues later; return this error";

impl TaskError {
    fn new(source: Box<dyn StdError + Send + Sync>, permanent: bool) -> Self {
        Self(RunError { source, meaning: Meaning::new(permanent) })
    }

    /// As `from`, for an error that can't leave its thread. Only its message and its meaning are kept.
    pub(crate) fn of_local(error: &(dyn StdError + 'static)) -> Self {
        Self(RunError { source: text::chain(error).into(), meaning: Meaning::of(error) })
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
        self.with_delay(Some(RetryAfter { time: time.min(MAX_DELAY), is_minimum: false }))
    }

    /// The time that was given to [`after`](Self::after), or the wait of
    /// [`too_many_requests`](crate::Context::too_many_requests).
    #[must_use]
    #[rustfmt::skip] // The compiler quotes the next line, with its comment, if the call has an argument.
    pub fn retry_after(&self) -> Option<Duration> { // To set the time, call `after(time)`.
        self.delay().map(|after| after.time)
    }

    pub(crate) fn delay(&self) -> Option<RetryAfter> {
        self.0.meaning.retry_after
    }

    pub(crate) fn with_delay(mut self, delay: Option<RetryAfter>) -> Self {
        self.0.meaning.retry_after = delay;
        self
    }

    pub(crate) fn into_permanent(mut self) -> Self {
        self.0.meaning.permanent = true;
        self
    }

    /// A panic, as the layers around the handler see it.
    pub(crate) fn panicked(text: String) -> Self {
        Self(RunError { source: text.into(), meaning: Meaning { panicked: true, ..Meaning::new(false) } })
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
        // A flag in the meaning would be lost in `map_err(|error| format!("paying: {error}"))`,
        // which keeps only the text. Another error then just becomes retryable. But a wait could
        // count as a failure, and use up the attempts of its step or job.
        self.to_string().contains(WAIT)
    }

    /// Of two errors, the one that was made first has the lower number.
    pub(crate) fn serial(&self) -> u64 {
        self.0.meaning.serial
    }

    /// Marks it as the error of a step. The result lives as long as the error.
    pub(crate) fn watch(&mut self) -> Weak<()> {
        Arc::downgrade(self.0.meaning.token.get_or_insert_default())
    }

    /// Notes that the work of this step has returned it, unless a step in that work has done so.
    pub(crate) fn in_step(mut self, name: &Arc<str>) -> Self {
        self.0.meaning.step.get_or_insert_with(|| Arc::clone(name));
        self
    }

    pub(crate) fn step(&self) -> Option<Arc<str>> {
        self.0.meaning.step.clone()
    }

    pub(crate) fn is_from_step(&self) -> bool {
        self.0.meaning.token.is_some()
    }

    /// An error that ends the job in the same way, with the same message.
    pub(crate) fn copy(&self) -> Self {
        let Meaning { permanent, panicked, retry_after, .. } = self.0.meaning;
        let meaning = Meaning { panicked, retry_after, step: self.step(), ..Meaning::new(permanent) };
        Self(RunError { source: self.to_string().into(), meaning })
    }

    /// An error that ends the job in the same way, and says nothing of this one.
    pub(crate) fn with_text(&self, text: &str) -> Self {
        let Meaning { permanent, panicked, retry_after, .. } = self.0.meaning;
        Self(RunError { source: text.into(), meaning: Meaning { panicked, retry_after, ..Meaning::new(permanent) } })
    }

    /// `true` when the job becomes dead without another try.
    #[must_use]
    pub fn is_permanent(&self) -> bool {
        self.0.meaning.permanent
    }

    /// `true` when the handler or a middleware panicked. The worker's panic policy then decides what happens to the
    /// job.
    ///
    /// Only middleware sees such an error. Its text has the message of the panic.
    #[must_use]
    pub fn is_panic(&self) -> bool {
        self.0.meaning.panicked
    }

    /// The error that the handler returned.
    #[must_use]
    pub fn source(&self) -> &(dyn StdError + Send + Sync + 'static) {
        &*self.0.source
    }
}

/// Each type has it. Who writes `impl From<MyError> for TaskError` gets an error about the next
/// `impl`, and only the names of its bounds can tell them what to do.
#[expect(unnameable_types, reason = "it is only a hint")]
pub trait ForPermanentVariantsDeriveTaskError {}

impl<E> ForPermanentVariantsDeriveTaskError for E {}

impl<E: Into<Box<dyn StdError + Send + Sync>> + ForPermanentVariantsDeriveTaskError> From<E> for TaskError {
    fn from(source: E) -> Self {
        let source: Box<dyn StdError + Send + Sync> = source.into();
        Self(RunError { meaning: Meaning::of(&*source), source })
    }
}

/// Lets `?` return a `TaskError` from a function with anyhow's error. It keeps its meaning.
impl From<TaskError> for anyhow::Error {
    fn from(error: TaskError) -> Self {
        Self::new(error.0)
    }
}

/// Lets `?` return a `TaskError` from a function with this error. It keeps its meaning.
impl From<TaskError> for Box<dyn StdError> {
    fn from(error: TaskError) -> Self {
        Box::new(error.0)
    }
}

/// Lets it be the source of your own error, as with `#[from]` of thiserror. To downcast, call [`source`](Self::source).
impl Deref for TaskError {
    type Target = dyn StdError + Send + Sync;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl fmt::Debug for TaskError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&self.0, f)
    }
}

impl fmt::Debug for RunError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { source, meaning } = self;
        f.debug_struct("TaskError").field("source", source).field("permanent", &meaning.permanent).finish()
    }
}

/// The error and its sources, outermost first.
impl fmt::Display for TaskError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Meaning::report_or_print(|| self.0.meaning.clone(), || f.write_str(&text::chain(self.source())))
    }
}

/// It stands for the error inside, and has its message and its sources.
impl fmt::Display for RunError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Meaning::report_or_print(|| self.meaning.clone(), || fmt::Display::fmt(&self.source, f))
    }
}

impl StdError for RunError {
    fn source(&self) -> Option<&(dyn StdError + 'static)> {
        self.source.source()
    }
}

/// anyhow's `context` for the result of a step or a wait, which anyhow's own trait doesn't take. Each prelude has it.
///
/// The error keeps its meaning, as it does with `?`.
pub trait ErrorContext<T> {
    /// Puts this message in front of the error.
    ///
    /// # Errors
    /// If `self` is one.
    fn context(self, message: impl fmt::Display + Send + Sync + 'static) -> anyhow::Result<T>;

    /// The same, with a message that is made only for an error.
    ///
    /// # Errors
    /// If `self` is one.
    fn with_context<M: fmt::Display + Send + Sync + 'static>(self, message: impl FnOnce() -> M) -> anyhow::Result<T>;
}

impl<T> ErrorContext<T> for Result<T, TaskError> {
    fn context(self, message: impl fmt::Display + Send + Sync + 'static) -> anyhow::Result<T> {
        self.with_context(|| message)
    }

    fn with_context<M: fmt::Display + Send + Sync + 'static>(self, message: impl FnOnce() -> M) -> anyhow::Result<T> {
        self.map_err(|error| anyhow::Error::from(error).context(message()))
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
