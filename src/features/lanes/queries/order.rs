//! What workers write and read for ordered lanes.

use std::sync::Arc;

use crate::job::id::RunId;
use crate::sql::prelude::*;

/// Notes that the tasks of these runs have no lane.
#[derive(Clone, Debug)]
pub(crate) struct MarkNoLane {
    pub(crate) worker: Arc<str>,
    pub(crate) runs: Vec<RunId>,
}

impl Operation for MarkNoLane {
    /// The runs whose jobs have the mark now.
    type Output = Vec<RunId>;
    const TEXT: Text = sql!("mark_no_lane");
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        let runs = Vec::from_iter(&self.runs);
        vec![param(&*self.worker), column(&runs, |id| id.job), column(&runs, |id| id.run)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| Ok(RunId { job: get(row, "id")?, run: get(row, "run_count")? }))
    }
}

/// Finds those of these dead jobs that stop their lanes.
#[derive(Clone, Debug)]
pub(crate) struct FindStops(pub(crate) Vec<i64>);

#[derive(Debug)]
pub(crate) struct StoppedLane {
    pub(crate) job: i64,
    pub(crate) kind: String,
    pub(crate) lane: String,
}

impl Operation for FindStops {
    type Output = Vec<StoppedLane>;
    const TEXT: Text = sql!("find_stops");

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&self.0)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| Ok(StoppedLane { job: get(row, "id")?, kind: get(row, "kind")?, lane: get(row, "lane")? }))
    }
}
