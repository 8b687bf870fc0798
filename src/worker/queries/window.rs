//! The statements about jobs that were fetched ahead, and have not begun.

use std::sync::Arc;

use crate::job::id::RunId;
use crate::sql::prelude::*;

/// Which of these jobs may no longer begin.
#[derive(Clone, Debug)]
pub(crate) struct CheckWindow {
    pub(crate) worker: Arc<str>,
    pub(crate) runs: Vec<RunId>,
    /// All names that the jobs may have.
    pub(crate) kinds: Vec<&'static str>,
}

impl Operation for CheckWindow {
    /// The runs to give back.
    type Output = Vec<RunId>;
    const TEXT: Text = sql!("check_window");

    fn params(&self) -> Vec<Param<'_>> {
        [param(&*self.worker)].into_iter().chain(runs(&self.runs)).chain([param(&self.kinds)]).collect()
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, run_id)
    }
}

/// Stores that these jobs begin now.
#[derive(Clone, Debug)]
pub(crate) struct RecordStarts {
    pub(crate) worker: Arc<str>,
    pub(crate) runs: Vec<RunId>,
}

impl Operation for RecordStarts {
    /// The runs that may begin.
    type Output = Vec<RunId>;
    const TEXT: Text = sql!("record_starts");
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        [param(&*self.worker)].into_iter().chain(runs(&self.runs)).collect()
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, run_id)
    }
}

/// Stores that this job has not begun.
#[derive(Clone, Debug)]
pub(crate) struct RecordWait {
    pub(crate) worker: Arc<str>,
    pub(crate) id: RunId,
}

impl Operation for RecordWait {
    /// False if the claim is lost, or its row is locked.
    type Output = bool;
    const TEXT: Text = sql!("record_wait");
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&*self.worker), param(self.id.job), param(self.id.run)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        Ok(!rows.is_empty())
    }
}
