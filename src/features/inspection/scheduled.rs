//! Why the jobs of a kind are due later.

/// The [scheduled](crate::KindStats::scheduled) jobs of one kind, by their [`PendingState`](crate::PendingState).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ScheduledCounts {
    /// Jobs that were enqueued for later, or paused by their handler.
    pub delayed: u64,
    /// Jobs that have failed, and whose next try is not due yet.
    pub retrying: u64,
    /// Workflows that sleep.
    pub sleeping: u64,
    /// Workflows that wait for a signal or for children.
    pub waiting: u64,
    /// `false` means that the count has reached its limit, or has
    /// [left out later jobs](crate::Stats::lacks_later_jobs). So each number may be too low.
    pub is_exact: bool,
}

/// The counts of a kind without scheduled jobs.
impl Default for ScheduledCounts {
    fn default() -> Self {
        Self { delayed: 0, retrying: 0, sleeping: 0, waiting: 0, is_exact: true }
    }
}
