//! Lets a [`TaskError`] pass through `anyhow::Error` or `Box<dyn Error>` without losing its meaning.
//!
//! A handler that returns `anyhow::Result` turns the errors of its steps and waits into anyhow's,
//! and the runner turns that one back. anyhow hands its error over in a box whose outermost layer
//! can't be downcast, but whose sources can. So the original travels as a source:
//!
//! ```text
//! card declined             Wrapped, with the message of the original
//! a retry would not help    Original, which is the TaskError
//! status 402                the sources of that message, if it has any
//! ```

use std::error::Error as StdError;
use std::fmt;

use super::TaskError;
use crate::handler::steps::attempts::FailedForGood;
use crate::text;

#[derive(Debug)]
struct Wrapped(Original);

#[derive(Debug)]
struct Original(TaskError);

/// Lets `?` return a `TaskError` from a function with anyhow's error. It keeps its meaning.
impl From<TaskError> for anyhow::Error {
    fn from(error: TaskError) -> Self {
        Self::new(Wrapped(Original(error)))
    }
}

/// Lets `?` return a `TaskError` from a function with this error. It keeps its meaning.
impl From<TaskError> for Box<dyn StdError> {
    fn from(error: TaskError) -> Self {
        Box::new(Wrapped(Original(error)))
    }
}

impl TaskError {
    /// An error that is permanent, or has a time for its retry, if one of its causes says so.
    pub(super) fn of_any(source: Box<dyn StdError + Send + Sync>) -> Self {
        let meaning = Self::meaning_of(&*source);
        Self { source, ..meaning }
    }

    /// The same for an error that can't leave its thread. Only its message is kept.
    pub(crate) fn of_local(error: &(dyn StdError + 'static)) -> Self {
        Self { source: message(error).into(), ..Self::meaning_of(error) }
    }

    /// The outermost cause that has a meaning decides. The result has no message yet.
    fn meaning_of(error: &(dyn StdError + 'static)) -> Self {
        for cause in text::causes(error) {
            if let Some(Original(original)) = cause.downcast_ref() {
                return Self { source: "".into(), token: original.token.clone(), ..*original };
            }
            // Each replay gets the same `StepFailed`, so a retry would change nothing.
            if cause.is::<FailedForGood>() {
                return Self::permanent("");
            }
        }
        Self::retryable("")
    }
}

/// The error and its sources, without those that only carry a meaning.
pub(super) fn message(error: &(dyn StdError + 'static)) -> String {
    text::joined(text::causes(error).filter(|cause| !cause.is::<Original>()))
}

impl fmt::Display for Wrapped {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self(Original(error)) = self;
        fmt::Display::fmt(&error.source, f)
    }
}

impl StdError for Wrapped {
    fn source(&self) -> Option<&(dyn StdError + 'static)> {
        Some(&self.0)
    }
}

/// Only a program that prints the error itself shows this.
impl fmt::Display for Original {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match &self.0 {
            error if error.is_permanent() => "a retry would not help",
            error if error.is_wait() => "the job waits",
            _ => "a retry may help",
        })
    }
}

impl StdError for Original {
    fn source(&self) -> Option<&(dyn StdError + 'static)> {
        self.0.source.source()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use anyhow::{Context, anyhow};

    use super::*;
    use crate::handler::steps::attempts::StepFailed;

    fn ways(make: impl Fn() -> TaskError) -> [TaskError; 4] {
        let twice = TaskError::from(anyhow::Error::from(make()));
        [
            anyhow::Error::from(make()).into(),
            anyhow!(make()).into(),
            anyhow::Error::from(twice).into(),
            TaskError::of_local(&*Box::<dyn StdError>::from(make())),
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
    fn context_around_a_permanent_error_leaves_it_permanent() {
        let failed: anyhow::Result<()> = Err(TaskError::permanent("declined").into());
        let error = TaskError::from(failed.context("charging").unwrap_err());
        assert!(error.is_permanent());
        assert_eq!(error.to_string(), "charging: declined");
    }

    #[test]
    fn the_handler_can_overrule_a_permanent_cause() {
        let overruled = || TaskError::retryable(anyhow::Error::from(TaskError::permanent("declined")));
        assert!(!ways(overruled).iter().any(TaskError::is_permanent));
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
    fn a_step_that_has_failed_for_good_is_permanent_as_the_outermost_error_of_anyhow() {
        let failed = StepFailed { step: "charge".into(), attempts: 3, error: "down".into() };
        let error = TaskError::from(anyhow::Error::from(failed.clone()));
        assert!(error.is_permanent());
        assert_eq!(error.to_string(), failed.to_string());
    }
}
