//! Looking ahead: a worker asks what there is to do, and when, before it goes to sleep.

use std::sync::Arc;
use std::time::SystemTime;

use crate::sql::prelude::*;

#[derive(Clone, Debug)]
pub(crate) struct NextWork {
    pub(crate) kinds: Vec<&'static str>,
    pub(crate) worker: Arc<str>,
    /// Seconds.
    pub(crate) look_back: f64,
    /// Seconds until the worker asks again.
    pub(crate) horizon: f64,
    /// Those of the kinds of which more may run.
    pub(crate) open: Vec<&'static str>,
    /// Jobs to leave alone, as in a claim.
    pub(crate) skip: Vec<i64>,
    /// Count suspects as ready.
    pub(crate) suspect: bool,
    /// Find out if claims have to go through lanes.
    pub(crate) finds_lanes: bool,
    pub(crate) finds_wakes: bool,
}

/// What there is to do now, and when there will be more.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct WorkAhead {
    pub(crate) ready: bool,
    pub(crate) due: bool,
    pub(crate) stale: bool,
    /// Some of the kinds have limits or ready jobs in lanes.
    pub(crate) lanes: bool,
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
        vec![
            param(&self.kinds),
            param(&*self.worker),
            param(look_back(self.look_back)),
            param(seconds(self.horizon)),
            param(&self.open),
            param(&self.skip),
            param(self.suspect),
            param(self.finds_lanes),
            param(self.finds_wakes),
        ]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let row = only(rows)?;
        Ok(WorkAhead {
            ready: get(row, "ready")?,
            due: get(row, "due")?,
            stale: get(row, "stale")?,
            lanes: get(row, "lanes")?,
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
        !self.ready && !self.due && !self.stale && self.next_due.is_none() && self.next_expiry.is_none()
    }
}
