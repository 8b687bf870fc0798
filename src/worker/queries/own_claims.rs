//! The claims that the server has for a worker.

use std::sync::Arc;

use crate::job::id::RunId;
use crate::sql::prelude::*;

#[derive(Clone, Debug)]
pub(crate) struct OwnClaims {
    pub(crate) worker: Arc<str>,
    /// The runs that the worker knows.
    pub(crate) runs: Vec<RunId>,
}

impl Operation for OwnClaims {
    /// Says of each run if it has completed its job itself. Then the worker holds it no more.
    type Output = Vec<(RunId, bool)>;
    const TEXT: Text = sql!("own_claims");

    fn params(&self) -> Vec<Param<'_>> {
        [param(&*self.worker)].into_iter().chain(runs(&self.runs)).collect()
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| Ok((run_id(row)?, get(row, "completed")?)))
    }
}
