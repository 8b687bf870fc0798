//! What a handler function may return.

use std::error::Error as StdError;
use std::marker::PhantomData;

use serde::Serialize;

use crate::handler::context::{Context, encode_result};
use crate::handler::outcome::{Outcome, TaskError};
use crate::job::ended::ReturnsResult;
use crate::text::Json;

/// Turns what a function for the task `T` has returned into the result of a handler.
#[diagnostic::on_unimplemented(
    message = "a handler of `{T}` can't return `{Self}`",
    label = "expected `()`, an `Outcome` or the task's result, alone or in a `Result`",
    note = "the error may be `TaskError`, `anyhow::Error`, `Box<dyn Error>`, a text, or any `Error + Send + Sync`",
    note = "to return a value, name its type in `#[task(result = MyType)]`, and derive `Serialize` and `Deserialize` for it",
    note = "a function that is `async` needs the worker of `venturi::r#async`"
)]
pub trait IntoOutcome<T, Form> {
    /// True if it has the job's result.
    const HAS_RESULT: bool;

    fn into_outcome(self) -> Result<Succeeded, TaskError>;
}

/// What a function that has not failed has returned. It borrows nothing from the context.
#[derive(Debug)]
pub struct Succeeded {
    outcome: Outcome,
    result: Option<Json>,
}

impl Succeeded {
    pub(crate) fn store_in<C>(self, context: &mut Context<C>) -> Result<Outcome, TaskError> {
        if let Some(result) = self.result {
            context.attach_result(result)?;
        }
        Ok(self.outcome)
    }
}

/// The value of a function that has not failed.
pub trait Success<T, Form> {
    const IS_RESULT: bool = false;

    fn succeeded(self) -> Result<Succeeded, TaskError>;
}

/// The value only says how the run ends.
#[derive(Debug)]
pub struct NoResult;

/// It is the job's result.
#[derive(Debug)]
pub struct WithResult;

impl<T> Success<T, NoResult> for () {
    fn succeeded(self) -> Result<Succeeded, TaskError> {
        Ok(Succeeded { outcome: Outcome::completed(), result: None })
    }
}

impl<T> Success<T, NoResult> for Outcome {
    fn succeeded(self) -> Result<Succeeded, TaskError> {
        Ok(Succeeded { outcome: self, result: None })
    }
}

impl<T: ReturnsResult<Attachment = R>, R: Serialize> Success<T, WithResult> for R {
    const IS_RESULT: bool = true;

    fn succeeded(self) -> Result<Succeeded, TaskError> {
        Ok(Succeeded { outcome: Outcome::completed(), result: Some(encode_result::<T>(&self)?) })
    }
}

/// The function can't fail.
#[derive(Debug)]
pub struct Infallible<Value>(PhantomData<Value>);

/// It returns a `Result` whose error becomes a [`TaskError`].
#[derive(Debug)]
pub struct Fallible<Value>(PhantomData<Value>);

/// Its error is a `Box<dyn Error>`, which is not `Send`.
#[derive(Debug)]
pub struct LocalError<Value>(PhantomData<Value>);

#[diagnostic::do_not_recommend]
impl<T, R: Success<T, Value>, Value> IntoOutcome<T, Infallible<Value>> for R {
    const HAS_RESULT: bool = R::IS_RESULT;

    fn into_outcome(self) -> Result<Succeeded, TaskError> {
        self.succeeded()
    }
}

#[diagnostic::do_not_recommend]
impl<T, R: Success<T, Value>, Value, E: Into<TaskError>> IntoOutcome<T, Fallible<Value>> for Result<R, E> {
    const HAS_RESULT: bool = R::IS_RESULT;

    fn into_outcome(self) -> Result<Succeeded, TaskError> {
        self.map_err(E::into)?.succeeded()
    }
}

#[diagnostic::do_not_recommend]
impl<T, R: Success<T, Value>, Value> IntoOutcome<T, LocalError<Value>> for Result<R, Box<dyn StdError>> {
    const HAS_RESULT: bool = R::IS_RESULT;

    fn into_outcome(self) -> Result<Succeeded, TaskError> {
        self.map_err(|error| TaskError::of_local(&*error))?.succeeded()
    }
}
