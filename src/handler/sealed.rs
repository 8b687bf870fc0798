//! Keeps applications from implementing `Steps` and `CompleteIn`, so that both can get new methods.

use super::batch::BatchJob;
use super::context::Context;
use crate::job::task::Task;

#[expect(unnameable_types, reason = "nobody can implement what they can't name")]
pub trait Sealed {}

impl<C> Sealed for Context<C> {}

impl<T: Task> Sealed for [BatchJob<T>] {}
