//! The check of a claim before a step.

use std::sync::Arc;
use std::time::SystemTime;

use crate::job::id::RunId;
use crate::sql::prelude::*;

/// Asks whether these runs still have their jobs.
#[derive(Clone, Debug)]
pub(crate) struct CheckClaims {
    pub(crate) worker: Arc<str>,
    pub(crate) runs: Vec<RunId>,
}

/// A run's claim, as the server sees it.
#[derive(Clone, Copy, Debug)]
pub(crate) enum ClaimState {
    Held {
        /// The seconds that are left. They are negative if the lease has expired.
        lease: f64,
        /// The server's time.
        at: SystemTime,
    },
    Cancelled,
    Lost,
}

impl Operation for CheckClaims {
    /// In the order of the request.
    type Output = Vec<ClaimState>;
    const TEXT: Text = sql!("check_claims");
    const DOING: &'static str = "checking the claim before a step";

    fn params(&self) -> Vec<Param<'_>> {
        [param(&*self.worker)].into_iter().chain(runs(&self.runs)).collect()
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| {
            Ok(match (get(row, "lease")?, get(row, "cancelled")?) {
                (None, _) => ClaimState::Lost,
                (Some(_), true) => ClaimState::Cancelled,
                (Some(lease), false) => ClaimState::Held { lease, at: get(row, "at")? },
            })
        })
    }
}
