//! Finding jobs that a claim has left, although they may start.

use crate::sql::prelude::*;

/// Whether a job of these kinds waits only for a worker.
#[derive(Clone, Debug)]
pub(crate) struct AnyStartable {
    pub(crate) kinds: Vec<&'static str>,
    pub(crate) skip: Vec<i64>,
}

impl Operation for AnyStartable {
    type Output = bool;
    const TEXT: Text = sql!("any_startable");

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&self.kinds), param(&self.skip)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        get(only(rows)?, "found")
    }
}
