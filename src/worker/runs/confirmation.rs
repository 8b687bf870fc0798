//! A reply that says that a run has its job, and that the job is not cancelled. While it is new, steps begin without a check.
//!
//! Its age counts from the time at which its statement was sent. So a cancel that the statement has not seen was committed after
//! that time. The cancel's caller waits for [`CONFIRMED_FOR`] after the commit, and by then the confirmation has expired.

use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use crate::handler::queries::steps::{HeldClaim, StepResult};
use crate::job::claimed::ClaimedJob;
use crate::limits::CONFIRMED_FOR;
use crate::time::{later, seconds};

#[derive(Clone, Debug)]
pub(crate) struct Confirmation {
    until: Instant,
    answered_at: Instant,
    server_time: SystemTime,
    /// The last step of the run that the server had, so no failover has lost it.
    last_step: Option<Arc<str>>,
}

impl Confirmation {
    /// The claim of a child confirms nothing. A cancel that has met a lock on it is only in the table `wake`, which claims don't read.
    pub(super) fn of_claim(sent_at: Instant, now: Instant, job: &ClaimedJob, lease: Duration) -> Option<Self> {
        job.parent.is_none().then(|| Self::new(sent_at, now, lease, job.claimed_at))
    }

    pub(crate) fn of_step(sent_at: Instant, now: Instant, step: &StepResult, claim: HeldClaim) -> Self {
        let is_of_handler = step.part_of.is_none() && step.result.is_some();
        let last_step = if is_of_handler { Some(Arc::clone(&step.name)) } else { step.last_step.clone() };
        Self { last_step, ..Self::new(sent_at, now, seconds(claim.lease), claim.at) }
    }

    /// If the step after `last_step` may begin now, returns a time that the server's clock has passed.
    pub(crate) fn admits(&self, now: Instant, last_step: Option<&str>) -> Option<SystemTime> {
        let holds = now < self.until && self.last_step.as_deref() == last_step;
        self.server_time.checked_add(now.saturating_duration_since(self.answered_at)).filter(|_| holds)
    }

    fn new(sent_at: Instant, answered_at: Instant, lease: Duration, server_time: SystemTime) -> Self {
        Self { until: later(sent_at, lease.min(CONFIRMED_FOR)), answered_at, server_time, last_step: None }
    }
}
