//! The check of a claim before a step.

use std::sync::Arc;
use std::time::SystemTime;

use crate::error::{Error, ErrorKind};
use crate::job::id::RunId;
use crate::sql::prelude::*;

/// Asks whether these runs still have their jobs.
#[derive(Clone, Debug)]
pub(crate) struct CheckClaims {
    pub(crate) worker: Arc<str>,
    pub(crate) runs: Vec<RunId>,
    /// The last step that each run has stored. Empty means that the server is not asked for them.
    pub(crate) last_steps: Vec<Option<Arc<str>>>,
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
    /// The run has its job, but the server has lost its last step.
    StepLost,
}

impl Operation for CheckClaims {
    /// In the order of the request.
    type Output = Vec<ClaimState>;
    const TEXT: Text = sql!("check_claims");
    const DOING: &'static str = "checking the claim before a step";

    fn params(&self) -> Vec<Param<'_>> {
        let last_steps: Vec<_> = self.last_steps.iter().collect();
        let last_steps = column(&last_steps, |step| step.as_deref());
        [param(&*self.worker)].into_iter().chain(runs(&self.runs)).chain([last_steps]).collect()
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| {
            Ok(match (get(row, "lease")?, get(row, "cancelled")?) {
                (None, _) => ClaimState::Lost,
                (Some(_), true) => ClaimState::Cancelled,
                (Some(_), false) if get(row, "has_lost_step")? => ClaimState::StepLost,
                (Some(lease), false) => ClaimState::Held { lease, at: get(row, "at")? },
            })
        })
    }
}

/// Later steps would build on a result that the next run does not get.
pub(crate) fn lost_step(name: Option<&str>) -> Error {
    let name = name.unwrap_or_default();
    Error::new(
        ErrorKind::Conflict,
        format!("the server has lost the step {name:?} in a failover; the next run repeats it"),
    )
}
