//! Finds out what an error means for its job, also inside the application's own errors.
//!
//! A handler that returns `anyhow::Result` turns the errors of its steps into anyhow's, and the
//! runner turns that one back. A permanent error must still be permanent then. Downcasts can't find
//! it: anyhow's box hides its outermost error, and neither `.context(error)` nor
//! `#[error("{0}")] Job(TaskError)` makes it a source.
//!
//! But each such wrapper has the error as its source, or leaves its printing to it. So the
//! conversion prints each cause, and an error with a meaning reports that instead of its text. The
//! report counts only if nothing else was printed, because an error that prints a word of its own
//! is no mere wrapper, and what it holds is only a field. So the printing ends at the first word.
//!
//! A `TaskError` reports in `Display`. A variant of `#[derive(TaskError)]` reports in `Debug`,
//! because its `Display` is thiserror's.
//!
//! The report goes through a thread-local, because `Display` returns no value, and its `Formatter`
//! takes only text. A mark in that text could be forged by any message, and can't carry the token
//! of a step. `Error::provide` is made for this, but is not stable.

use std::cell::Cell;
use std::error::Error as StdError;
use std::fmt::{self, Write};
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use crate::job::retry_after::RetryAfter;
use crate::text;

/// All of a `TaskError` but its message.
#[derive(Clone, Debug)]
pub(crate) struct Meaning {
    pub(super) permanent: bool,
    pub(super) panicked: bool,
    pub(super) retry_after: Option<RetryAfter>,
    /// Says which of two errors was made first.
    pub(super) serial: u64,
    /// The error of a step has it, so that its run can see when it is dropped.
    pub(super) token: Option<Arc<()>>,
    /// The step whose work has returned it. Of nested steps, it is the innermost one.
    pub(crate) step: Option<Arc<str>>,
}

thread_local! {
    /// The meanings that were reported. `None` means that no conversion asks on this thread.
    static REPORTED: Cell<Option<Vec<Meaning>>> = const { Cell::new(None) };
}

impl Meaning {
    pub(crate) fn new(permanent: bool) -> Self {
        static MADE: AtomicU64 = AtomicU64::new(0);
        let serial = MADE.fetch_add(1, Ordering::Relaxed);
        Self { permanent, panicked: false, retry_after: None, serial, token: None, step: None }
    }

    /// The outermost cause that has a meaning decides. Without one, the error is retryable.
    pub(super) fn of(error: &(dyn StdError + 'static)) -> Self {
        text::causes(error).find_map(Self::of_cause).unwrap_or_else(|| Self::new(false))
    }

    fn of_cause(cause: &(dyn StdError + 'static)) -> Option<Self> {
        // The sources of an `io::Error` leave out the error inside it.
        if let Some(inner) = cause.downcast_ref().and_then(io::Error::get_ref) {
            return Self::of_cause(inner);
        }
        // `Debug` goes first, because a marked variant may have the message of a `TaskError` inside
        // it. With `#`, anyhow leaves the printing to its outermost error.
        Self::reported_by(format_args!("{cause:#?}")).or_else(|| Self::reported_by(format_args!("{cause}")))
    }

    /// `None` unless one report is all that comes of the printing.
    fn reported_by(printed: fmt::Arguments<'_>) -> Option<Self> {
        let _outer = Restore(REPORTED.try_with(|reported| reported.replace(Some(Vec::new()))).ok()?);
        let mut output = NoText { was_offered_text: false };
        _ = output.write_fmt(printed);
        let [meaning] = <[Self; 1]>::try_from(REPORTED.take()?).ok()?;
        (!output.was_offered_text).then_some(meaning)
    }

    /// `true` while a conversion prints an error on this thread.
    #[cfg(feature = "derive")]
    pub(super) fn is_asked() -> bool {
        let Some(reported) = REPORTED.try_with(Cell::take).ok().flatten() else { return false };
        REPORTED.set(Some(reported));
        true
    }

    /// The body of `Display` or `Debug` for an error with a meaning. While a conversion asks, it
    /// prints nothing, because the errors inside would report their meanings, too.
    pub(crate) fn report_or_print(meaning: impl FnOnce() -> Self, print: impl FnOnce() -> fmt::Result) -> fmt::Result {
        let Some(mut reported) = REPORTED.try_with(Cell::take).ok().flatten() else { return print() };
        reported.push(meaning());
        REPORTED.set(Some(reported));
        Ok(())
    }
}

/// Puts back what `REPORTED` had before a conversion, because the application's `Display` may
/// panic, or may convert another error.
struct Restore(Option<Vec<Meaning>>);

impl Drop for Restore {
    fn drop(&mut self) {
        REPORTED.set(self.0.take());
    }
}

/// Ends the printing at the first text, so that a large error costs no more than a small one.
struct NoText {
    was_offered_text: bool,
}

impl Write for NoText {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        self.was_offered_text |= !text.is_empty();
        if self.was_offered_text { Err(fmt::Error) } else { Ok(()) }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use anyhow::{Context, anyhow};

    use super::*;
    use crate::handler::outcome::{ErrorContext, TaskError};
    use crate::handler::steps::attempts::StepFailed;

    #[derive(Debug, thiserror::Error)]
    enum Own {
        #[error(transparent)]
        Transparent(#[from] TaskError),
        #[error("{0}")]
        Printed(TaskError),
        #[error("calling")]
        Source(#[source] TaskError),
        #[error(transparent)]
        Other(anyhow::Error),
    }

    fn ways(make: impl Fn() -> TaskError) -> [TaskError; 6] {
        let twice = TaskError::from(anyhow::Error::from(make()));
        [
            anyhow::Error::from(make()).into(),
            anyhow!(make()).into(),
            anyhow::Error::from(twice).into(),
            TaskError::of_local(&*Box::<dyn StdError>::from(make())),
            Own::from(make()).into(),
            Own::Printed(make()).into(),
        ]
    }

    #[test]
    fn an_error_keeps_its_meaning_and_its_message_in_other_errors() {
        let declined = || anyhow!("status 402").context("card declined");
        for error in ways(|| TaskError::permanent(declined())) {
            assert!(error.is_permanent());
            assert_eq!(error.to_string(), "card declined: status 402");
        }
        for error in ways(|| TaskError::retryable("busy").after(Duration::from_secs(9))) {
            assert_eq!((error.is_permanent(), error.retry_after()), (false, Some(Duration::from_secs(9))));
        }
        assert!(ways(TaskError::wait).iter().all(TaskError::is_wait));
    }

    #[test]
    fn a_permanent_error_stays_permanent_below_or_above_another_one() {
        let declined = || TaskError::permanent("declined");
        for (error, message) in [
            (TaskError::from(Err::<(), _>(declined()).context("charging").unwrap_err()), "charging: declined"),
            (Err::<(), _>(declined()).with_context(|| 7).context("a").unwrap_err().into(), "a: 7: declined"),
            (Own::Source(declined()).into(), "calling: declined"),
            (Own::Other(anyhow::Error::from(declined()).context("charging")).into(), "charging: declined"),
            (anyhow!(TaskError::retryable("busy")).context(declined()).into(), "declined: busy"),
            (None::<()>.context(declined()).unwrap_err().into(), "declined"),
            (anyhow!("status 402").context(declined()).into(), "declined: status 402"),
        ] {
            assert_eq!((error.is_permanent(), &*error.to_string()), (true, message));
        }
    }

    #[test]
    fn the_outer_error_overrules_its_cause() {
        let retryable = || TaskError::retryable(anyhow::Error::from(TaskError::permanent("declined")));
        assert!(!ways(retryable).iter().any(TaskError::is_permanent));
        let permanent = || TaskError::permanent(Own::Source(TaskError::retryable("busy")));
        assert!(ways(permanent).iter().all(TaskError::is_permanent));
    }

    #[test]
    fn a_step_that_has_failed_for_good_has_no_meaning_as_a_field() {
        #[derive(Debug, thiserror::Error)]
        #[error("the fallback has timed out, after {0}")]
        struct Fallback(StepFailed);

        let failed = StepFailed { step: "charge".into(), attempts: 3, error: "down".into() };
        assert!(!TaskError::from(Fallback(failed)).is_permanent());
    }

    #[test]
    fn errors_are_printed_as_usual_after_a_search_that_has_panicked() {
        #[derive(Debug, thiserror::Error)]
        #[error("{}", [""][self.0])]
        struct Speechless(usize);

        assert!(crate::panic_boundary::guarded(|| TaskError::from(Speechless(1))).is_err());
        assert_eq!(TaskError::permanent("declined").to_string(), "declined");
    }

    #[test]
    fn the_error_of_a_step_keeps_its_age_and_is_held_as_long_as_its_wrapper() {
        let mut error = TaskError::retryable("down");
        let (held, serial) = (error.watch(), error.serial());
        let wrapped = anyhow::Error::from(error);
        assert_eq!(held.strong_count(), 1);
        let back = TaskError::from(wrapped);
        assert_eq!((back.is_from_step(), back.serial()), (true, serial));
        drop(back);
        assert_eq!(held.strong_count(), 0);
    }

    #[test]
    fn an_error_names_its_innermost_step_in_other_errors_and_in_copies() {
        let nested = || TaskError::retryable("down").in_step(&"inner".into()).in_step(&"outer".into());
        for error in ways(nested) {
            assert_eq!(error.copy().step().as_deref(), Some("inner"));
        }
    }

    #[test]
    fn a_step_that_has_failed_for_good_is_permanent_as_the_outermost_error_of_anyhow() {
        let failed = StepFailed { step: "charge".into(), attempts: 3, error: "down".into() };
        let error = TaskError::from(anyhow::Error::from(failed.clone()));
        assert!(error.is_permanent());
        assert_eq!(error.to_string(), failed.to_string());
    }
}
