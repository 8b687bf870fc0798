//! The results of `retry` and `retry_all`.

use crate::job::filter::Cursor;
use crate::job::id::JobId;

/// The result of [`retry`](crate::blocking::Queue::retry).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum RetryOutcome {
    /// The job waited for its next try, and is ready now.
    Ready,
    /// The job was dead or cancelled, and is pending again.
    #[non_exhaustive]
    Requeued {
        /// How many children and further descendants have come back with it.
        children: u64,
    },
    /// The job is ready, running, delayed, sleeping or waiting, or somebody else has just retried it. Nothing was changed.
    NotNeeded,
    /// The job has completed. Nothing was changed.
    AlreadyCompleted,
    /// This other job with the same kind and dedup key is pending, or it has the key of a unique job. Nothing was changed.
    Conflict(JobId),
    /// There is no such job.
    NotFound,
}

/// The result of [`retry_all`](crate::blocking::Queue::retry_all).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct RetriedAll {
    /// Jobs that waited for their next try, and are ready now.
    pub ready: u64,
    /// Jobs that were dead or cancelled, and are pending again.
    pub requeued: u64,
    /// Further jobs that have come back as their descendants.
    pub children: u64,
    /// Jobs that stay as they are, because another one is pending with the same kind and dedup key, or has their unique key.
    pub conflicts: u64,
    /// Jobs whose rows other sessions held. Call again for them.
    pub skipped: u64,
    /// Where to continue, if the filter's [`limit`](crate::JobFilter::limit) has ended the call. Give it to
    /// [`after`](crate::JobFilter::after). `None` means that all jobs are done.
    pub next: Option<Cursor>,
}
