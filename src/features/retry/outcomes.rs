//! The results of the calls that let jobs run again.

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
        /// How many stay dead or cancelled, because their parent has gone on without them or they were cancelled on their own.
        left_behind: u64,
    },
    /// This descendant was cancelled with the job or its siblings, and still runs. Nothing was changed, so call again when it has ended.
    ChildIsEnding(JobId),
    /// The job is ready, running, delayed, sleeping or waiting, or somebody else has just retried it. Nothing was changed.
    NotNeeded,
    /// The job has completed. Nothing was changed.
    AlreadyCompleted,
    /// This other job has taken its dedup key or its unique key. Nothing was changed.
    Conflict(JobId),
    /// The job, or a failed child that it waits for, is past its [deadline](crate::Task::EXPIRES).
    /// Nothing was changed. To do the work after all, enqueue the task again.
    Expired,
    /// There is no such job.
    NotFound,
    /// So many of its descendants had failed, and are pending again. The job still waits for them, or was deleted during the call.
    ChildrenRequeued(u64),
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
    /// Children that stay dead or cancelled: those [of requeued jobs](RetryOutcome::Requeued), and those that have a cancelled ancestor.
    pub left_behind: u64,
    /// Jobs without a parent that stay dead, because they were cancelled.
    pub cancelled: u64,
    /// Parents that stay dead although children of theirs have come back, because they don't match. Retry them, too.
    pub dead_parents: u64,
    /// Jobs that stay as they are, because another one has taken their dedup key or unique key.
    pub conflicts: u64,
    /// Jobs that stay as they are, because they are past their [deadlines](crate::Task::EXPIRES).
    pub expired: u64,
    /// Jobs whose rows other sessions held, or whose cancelled children still run. Call again for them.
    pub skipped: u64,
    /// Where to continue, if the filter's [`limit`](crate::JobFilter::limit) has ended the call. Give it to
    /// [`after`](crate::JobFilter::after). `None` means that all jobs are done.
    pub next: Option<Cursor>,
}

impl RetriedAll {
    /// Returns false if the job needed no retry any more.
    pub(super) fn count(&mut self, outcome: RetryOutcome) -> bool {
        match outcome {
            RetryOutcome::Ready => self.ready += 1,
            RetryOutcome::Requeued { children, .. } => {
                self.requeued += 1;
                self.children += children;
            }
            RetryOutcome::ChildrenRequeued(children) => self.children += children,
            RetryOutcome::ChildIsEnding(_) => self.skipped += 1,
            RetryOutcome::Conflict(_) => self.conflicts += 1,
            RetryOutcome::Expired => self.expired += 1,
            RetryOutcome::NotNeeded | RetryOutcome::AlreadyCompleted | RetryOutcome::NotFound => return false,
        }
        true
    }
}

/// The result of [`requeue`](crate::blocking::Queue::requeue).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum RequeueOutcome {
    /// The job is pending again.
    Requeued,
    /// The job is pending or running. Nothing was changed.
    NotFinished,
    /// This other job has taken its dedup key or its unique key. Nothing was changed.
    ///
    /// The ID is 0 for a completed job with a dedup key in a kind that
    /// [replaces](crate::Task::REPLACES), because any later task may have had that key. To do its
    /// work again, enqueue the task again.
    Conflict(JobId),
    /// The job is past its [deadline](crate::Task::EXPIRES). Nothing was changed.
    Expired,
    /// There is no such job.
    NotFound,
}

/// The result of [`requeue_all`](crate::blocking::Queue::requeue_all).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct RequeuedAll {
    /// Jobs that are pending again.
    pub requeued: u64,
    /// Jobs that stay as they are, because another one has or [may have](RequeueOutcome::Conflict)
    /// taken their key, or is their successor.
    pub conflicts: u64,
    /// Jobs that stay as they are, because they are past their [deadlines](crate::Task::EXPIRES).
    pub expired: u64,
    /// Jobs that stay dead, because they were cancelled.
    pub cancelled: u64,
    /// Jobs whose rows other sessions held. Call again for them.
    pub skipped: u64,
    /// Where to continue, if the filter's [`limit`](crate::JobFilter::limit) has ended the call. Give it to
    /// [`after`](crate::JobFilter::after). `None` means that all jobs are done.
    pub next: Option<Cursor>,
}

/// The result of [`run_now`](crate::blocking::Queue::run_now).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum RunNowOutcome {
    /// The job waited for its due time or its next try, and is ready now.
    Ready,
    /// The job was ready before. Nothing was changed.
    AlreadyReady,
    /// The job is running. Nothing was changed.
    Running,
    /// The job is past its [deadline](crate::Task::EXPIRES). Nothing was changed.
    Expired,
    /// The job had ended before. Requeue it to run it again.
    AlreadyFinished,
    /// There is no such job.
    NotFound,
}

/// The result of [`run_now_all`](crate::blocking::Queue::run_now_all) and [`replay_all`](crate::blocking::Queue::replay_all).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct RunNowAll {
    /// Jobs that waited, and are ready now.
    pub ready: u64,
    /// Jobs that stay as they are, because they are past their [deadlines](crate::Task::EXPIRES).
    pub expired: u64,
    /// Jobs whose rows other sessions held. Call again for them.
    pub skipped: u64,
    /// Where to continue, if the filter's [`limit`](crate::JobFilter::limit) has ended the call. Give it to
    /// [`after`](crate::JobFilter::after). `None` means that all jobs are done.
    pub next: Option<Cursor>,
}
