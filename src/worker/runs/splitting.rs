//! Decides whether the jobs of a batch that has failed as a whole come back in two halves.
//!
//! The error of a call does not say whether one job has caused it, or an outage. Halving finds a bad job in a few rounds. But in an
//! outage it would end with one call for each job. So a worker halves only a few batches of a kind, until a job of that kind succeeds.
//! On its last attempt, and after a permanent error, a job is always split from the others
//! (`failure.rs`).

use std::collections::BTreeMap;

/// Both halves of a batch fail if each has a bad job. More failures in a row than this suggest an outage.
const SPLITS_WITHOUT_SUCCESS: u32 = 4;

#[derive(Default)]
pub(super) struct Splitting {
    /// By kind: the calls that have failed since its last success.
    failed_calls: BTreeMap<usize, u32>,
}

/// A call of several jobs that has failed as a whole.
#[derive(Clone, Copy, Debug)]
pub(super) struct FailedCall {
    pub(super) jobs: usize,
    pub(super) is_halved: bool,
}

impl FailedCall {
    pub(super) fn half(self) -> usize {
        self.jobs.div_ceil(2)
    }
}

impl Splitting {
    pub(super) fn job_succeeded(&mut self, kind: usize) {
        self.failed_calls.remove(&kind);
    }

    pub(super) fn call_failed(&mut self, kind: usize, jobs: usize) -> FailedCall {
        let failed = self.failed_calls.entry(kind).or_default();
        *failed = failed.saturating_add(1);
        FailedCall { jobs, is_halved: *failed <= SPLITS_WITHOUT_SUCCESS }
    }
}
