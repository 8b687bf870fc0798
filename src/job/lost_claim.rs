//! The rule for a claim whose lease has run out. Workers use it, and so do callers who recover jobs by hand.

use std::time::SystemTime;

use crate::job::id::RunId;
use crate::job::policy::Policy;

/// The most claims that one statement recovers. If there are more, it is sent again.
pub(crate) const PASS: i32 = 500;

#[derive(Debug, PartialEq)]
pub(crate) struct LostClaim {
    pub(crate) id: RunId,
    pub(crate) kind: String,
    /// Failures before this one. The lost claim counts as one more.
    pub(crate) failure_count: i32,
    /// The lost run has reset the failures, so the row has more than these.
    pub(crate) resets: bool,
    /// The job was a suspected poison job when it was claimed.
    pub(crate) was_suspect: bool,
    pub(crate) claimed_by: String,
    /// By the server's clock.
    pub(crate) found_at: SystemTime,
    /// As the workers of its kind have stored it.
    pub(crate) policy: Policy,
}

/// The decision about one lost claim.
#[derive(Clone, Debug)]
pub(crate) struct ClaimRecovery {
    pub(crate) id: RunId,
    /// The worker that had the job when the lost claim was found.
    pub(crate) claimed_by: String,
    pub(crate) dead: bool,
    /// As in [`LostClaim`].
    pub(crate) resets: bool,
    /// It has one attempt left, which it must not spend beside the job that may have ended its worker.
    pub(crate) suspect: bool,
    /// Seconds until the next run.
    pub(crate) delay: f64,
}

/// Treats a lost claim as a failed run. A worker that has the kind passes its own policy. Jobs with the same `seed` get the same jitter.
pub(crate) fn decide(row: LostClaim, own: Option<Policy>, seed: Option<i64>) -> ClaimRecovery {
    let policy = own.unwrap_or(row.policy);
    let goes_on = !policy.is_last_attempt(row.failure_count) || is_owed_a_run_alone(&row, policy);
    let delay = goes_on.then(|| policy.delay_after_crash(row.failure_count, seed.unwrap_or(row.id.job)));
    ClaimRecovery {
        id: row.id,
        claimed_by: row.claimed_by,
        dead: delay.is_none(),
        resets: row.resets,
        suspect: policy.is_last_attempt(row.failure_count.saturating_add(1)),
        delay: delay.unwrap_or_default().as_secs_f64(),
    }
}

/// Only a suspect has its worker to itself on its last attempt (`src/worker/runs/isolation.rs`).
/// Any other job may have lost that attempt to a neighbour, so it gets one more run, as a suspect.
/// That is for kinds that count failures in a row. The backstop of `Worker::builder` and a task's
/// `attempts` bound all failures of a job, and users choose one attempt to forbid a second run.
fn is_owed_a_run_alone(row: &LostClaim, policy: Policy) -> bool {
    let has_had_it = policy.is_last_attempt(row.failure_count.saturating_sub(1));
    policy.in_a_row && !row.was_suspect && !has_had_it && !policy.is_last_attempt(0)
}
