//! What a handler function may return.

use std::error::Error as StdError;

use crate::handler::outcome::{Outcome, TaskError};

/// Turns the result of a function into that of a handler.
#[diagnostic::on_unimplemented(
    message = "a handler can't return `{Self}`",
    label = "expected `()` or an `Outcome`, alone or in a `Result`",
    note = "the error may be `TaskError`, `anyhow::Error`, `Box<dyn Error>`, a text, or any `Error + Send + Sync`",
    note = "to give a value to the caller, call `context.set_result(&value)`",
    note = "a function that is `async` needs the worker of `venturi::r#async`"
)]
pub trait IntoOutcome<Form> {
    fn into_outcome(self) -> Result<Outcome, TaskError>;
}

/// The result of a function that has not failed.
pub trait Success {
    fn outcome(self) -> Outcome;
}

impl Success for () {
    fn outcome(self) -> Outcome {
        Outcome::completed()
    }
}

impl Success for Outcome {
    fn outcome(self) -> Outcome {
        self
    }
}

/// The function can't fail.
#[derive(Debug)]
pub struct Infallible;

/// It returns a `Result` whose error becomes a [`TaskError`].
#[derive(Debug)]
pub struct Fallible;

/// Its error is a `Box<dyn Error>`, which is not `Send`.
#[derive(Debug)]
pub struct LocalError;

#[diagnostic::do_not_recommend]
impl<T: Success> IntoOutcome<Infallible> for T {
    fn into_outcome(self) -> Result<Outcome, TaskError> {
        Ok(self.outcome())
    }
}

#[diagnostic::do_not_recommend]
impl<T: Success, E: Into<TaskError>> IntoOutcome<Fallible> for Result<T, E> {
    fn into_outcome(self) -> Result<Outcome, TaskError> {
        self.map(T::outcome).map_err(E::into)
    }
}

#[diagnostic::do_not_recommend]
impl<T: Success> IntoOutcome<LocalError> for Result<T, Box<dyn StdError>> {
    fn into_outcome(self) -> Result<Outcome, TaskError> {
        self.map(T::outcome).map_err(|error| TaskError::of_local(&*error))
    }
}
