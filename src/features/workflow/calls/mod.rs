//! The methods of `Steps` and the sending of signals, for both front-ends. A thread blocks on these futures.

pub(crate) mod changed;
pub(crate) mod children;
pub(crate) mod first_of;
pub(crate) mod in_transaction;
pub(crate) mod line;
pub(crate) mod repairs;
pub(crate) mod signal_waits;
pub(crate) mod signals;
pub(crate) mod steps;
pub(crate) mod waits;

use crate::error::{Error, ErrorKind};
use crate::handler::outcome::TaskError;

/// The result of a method that was added to `Steps`, for an application's own type that implements only the others.
pub(crate) fn unimplemented<T>(method: &str, _arguments: impl Sized) -> Result<T, TaskError> {
    Err(TaskError::permanent(missing("Steps", method)))
}

pub(crate) fn missing(of_trait: &str, method: &str) -> Error {
    let what = format!("this implementation of {of_trait} has no {method}; implement it, or call it on a Context");
    Error::new(ErrorKind::Config, what)
}
