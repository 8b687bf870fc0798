//! Functions and closures as handlers: which arguments they take, and what they may return.
//!
//! Each trait here has a parameter `Form`. It only keeps the implementations from overlapping, and
//! the compiler infers it. The traits are separate, so that an error names the part that is wrong.
//! They are public because they are bounds of public methods, but programs can't name them.
#![allow(unnameable_types, reason = "this seals `HandlerFn`")]

pub(crate) mod arguments;
pub(crate) mod returned;

use crate::error::Error;
use crate::handler::outcome::TaskError;

/// A runner lends the task in an `Option`, which a trait borrows and a function takes.
pub(crate) fn lent<T>(task: Option<T>) -> Result<T, TaskError> {
    task.ok_or_else(|| Error::defect("running a handler: it was called twice for one run").into())
}
