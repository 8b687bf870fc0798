//! The statements that let a job run again.

mod follow_ups;
pub(crate) mod requeue;
pub(crate) mod run_now;

use crate::job::id::JobId;
use crate::sql::prelude::*;

/// Those of these children that don't come back with their parent.
#[derive(Clone, Debug)]
pub(crate) struct CancelledAlone(pub(crate) Vec<i64>);

impl Operation for CancelledAlone {
    type Output = Vec<JobId>;
    const TEXT: Text = sql!("cancelled_alone");
    const DOING: &'static str = "looking up how children were cancelled";

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&self.0)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| get(row, "id"))
    }
}

/// Those of these ended jobs that are past their deadlines.
#[derive(Clone, Debug)]
pub(crate) struct Expired(pub(crate) Vec<i64>);

impl Operation for Expired {
    type Output = Vec<JobId>;
    const TEXT: Text = sql!("expired");
    const DOING: &'static str = "looking up the deadlines of children";

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&self.0)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| get(row, "id"))
    }
}

/// Those of these jobs that have taken over children from their predecessors.
#[derive(Clone, Debug)]
pub(crate) struct AdoptiveParents(pub(crate) Vec<i64>);

impl Operation for AdoptiveParents {
    type Output = Vec<JobId>;
    const TEXT: Text = sql!("adoptive_parents");
    const DOING: &'static str = "looking for children";

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&self.0)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| get(row, "id"))
    }
}
