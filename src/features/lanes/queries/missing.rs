//! Jobs that have run without the lane of their task.

use crate::sql::prelude::*;

#[derive(Clone, Debug)]
pub(crate) struct NoteMissingLane {
    pub(crate) kind: &'static str,
    pub(crate) job: i64,
}

impl Operation for NoteMissingLane {
    type Output = ();
    const TEXT: Text = sql!("note_missing_lane");
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(self.kind), param(self.job)]
    }

    fn read(&self, _: &[Row]) -> Result<Self::Output, ReadError> {
        Ok(())
    }
}

#[derive(Clone, Debug)]
pub(crate) struct ListMissingLanes;

impl Operation for ListMissingLanes {
    /// Each kind with one such job.
    type Output = Vec<(String, i64)>;
    const TEXT: Text = sql!("missing_lanes");
    const DOING: &'static str = "diagnosing";

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| Ok((get(row, "kind")?, get(row, "job")?)))
    }
}
