//! The size and the age of the history, without reading it.

use crate::job::info::JobStatus;
use crate::sql::prelude::*;

#[derive(Clone, Debug)]
pub(crate) struct EstimateHistory;

/// The finished jobs of one status.
#[derive(Clone, Copy, Debug)]
pub(crate) struct History {
    pub(crate) status: JobStatus,
    /// The server's estimate.
    pub(crate) jobs: u64,
    /// The highest id of a finished job of any status.
    pub(crate) highest_id: i64,
    /// The id and the age in seconds of one of the oldest jobs that retention could delete.
    pub(crate) old_job: Option<(i64, f64)>,
}

impl Operation for EstimateHistory {
    type Output = Vec<History>;
    const TEXT: Text = sql!("estimate_history");
    const DOING: &'static str = super::DOING;

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, history)
    }
}

fn history(row: &Row) -> Result<History, ReadError> {
    let old_id: Option<i64> = get(row, "old_id")?;
    let old_seconds: Option<f64> = get(row, "old_seconds")?;
    Ok(History {
        status: status(get(row, "status")?)?,
        jobs: count(row, "jobs")?,
        highest_id: get(row, "highest_id")?,
        old_job: old_id.zip(old_seconds),
    })
}

/// Kinds whose finished jobs stay, while workers delete those of others.
#[derive(Clone, Debug)]
pub(crate) struct UncoveredKinds;

impl Operation for UncoveredKinds {
    type Output = Vec<String>;
    const TEXT: Text = sql!("uncovered_kinds");
    const DOING: &'static str = super::DOING;

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| get(row, "kind"))
    }
}
