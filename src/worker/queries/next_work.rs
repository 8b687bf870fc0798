//! Looking ahead: a worker asks what there is to do, and when, before it goes to sleep.

use std::sync::Arc;
use std::time::SystemTime;

use crate::sql::prelude::*;

#[derive(Clone, Debug)]
pub(crate) struct NextWork {
    pub(crate) kinds: Vec<&'static str>,
    pub(crate) worker: Arc<str>,
    /// For how many seconds it looks ahead for due jobs.
    pub(crate) horizon: f64,
}

/// What there is to do now, and when there will be more.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct WorkAhead {
    pub(crate) due: bool,
    pub(crate) stale: bool,
    /// The wait of a job may be over, of whatever kind it is.
    pub(crate) wakes: bool,
    /// Seconds from now.
    pub(crate) next_due: Option<f64>,
    /// Seconds from now.
    pub(crate) next_expiry: Option<f64>,
    /// By the server's clock.
    pub(crate) at: SystemTime,
}

impl Operation for NextWork {
    type Output = WorkAhead;
    const TEXT: Text = sql!("next_work");

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&self.kinds), param(&*self.worker), param(seconds(self.horizon))]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let row = only(rows)?;
        Ok(WorkAhead {
            due: get(row, "due")?,
            stale: get(row, "stale")?,
            wakes: get(row, "wakes")?,
            next_due: wait(row, "next_due")?,
            next_expiry: wait(row, "next_expiry")?,
            at: get(row, "at")?,
        })
    }

    fn server_time(ahead: &Self::Output) -> Option<SystemTime> {
        Some(ahead.at)
    }
}

#[cfg(test)]
impl WorkAhead {
    pub(crate) fn is_empty(&self) -> bool {
        !self.due && !self.stale && self.next_due.is_none() && self.next_expiry.is_none()
    }
}
