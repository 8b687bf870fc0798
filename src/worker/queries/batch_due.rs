//! Asking when the next batch of a kind with a linger is due.

use std::time::Duration;

use crate::sql::prelude::*;
use crate::time;

#[derive(Clone, Debug, Default)]
pub(crate) struct BatchDue {
    pub(crate) names: Vec<&'static str>,
    /// So many jobs fill a batch.
    pub(crate) size: usize,
    pub(crate) linger: Duration,
}

#[derive(Debug)]
pub(crate) struct NextBatch {
    /// `None` means that no job may start until something changes.
    pub(crate) due_in: Option<Duration>,
    pub(crate) has_rate: bool,
    /// A job that has lingered waits for capacity in a shared lane.
    pub(crate) needs_shared_lane: bool,
}

impl Operation for BatchDue {
    type Output = NextBatch;
    const TEXT: Text = sql!("batch_due");

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&self.names), param(i32::try_from(self.size).unwrap_or(i32::MAX)), param(self.linger.as_secs_f64())]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let row = only(rows)?;
        let due_in: Option<f64> = get(row, "due_in")?;
        Ok(NextBatch {
            due_in: due_in.map(time::seconds),
            has_rate: get(row, "has_rate")?,
            needs_shared_lane: get(row, "needs_shared_lane")?,
        })
    }
}
