//! Stands in for the span of a step when the feature `tracing` is off.

use crate::handler::outcome::TaskError;
use crate::handler::steps::Step;

pub(crate) struct WorkSpan;

impl WorkSpan {
    pub(crate) fn of_step(_step: &Step, _attempt: Option<u32>) -> Self {
        Self
    }

    pub(crate) fn in_scope<T>(&mut self, work: impl FnOnce() -> T) -> T {
        work()
    }

    pub(crate) fn end<T>(&mut self, _result: &Result<T, TaskError>) {}
}
