//! Finding the runs whose jobs were cancelled.

use std::sync::Arc;

use crate::job::id::RunId;
use crate::sql::prelude::*;

/// Which of these runs of this worker were asked to end.
#[derive(Clone, Debug)]
pub(crate) struct Cancellations {
    pub(crate) worker: Arc<str>,
    pub(crate) runs: Vec<RunId>,
}

impl Operation for Cancellations {
    /// The runs that were asked to end.
    type Output = Vec<RunId>;
    const TEXT: Text = sql!("cancellations");

    fn params(&self) -> Vec<Param<'_>> {
        [param(&*self.worker)].into_iter().chain(runs(&self.runs)).collect()
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, run_id)
    }
}
