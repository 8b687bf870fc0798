//! The results of admin calls, such as `cancel` and `cleanup`.

use crate::job::filter::Cursor;

/// The result of [`cancel`](crate::blocking::Queue::cancel).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum CancelOutcome {
    /// The job was pending and is cancelled now.
    Cancelled,
    /// The job is running, and its handler is asked to end. The job ends as completed if the handler completes it, else
    /// as cancelled.
    Requested,
    /// The job had ended before. A dead job stays dead, but the cancel is recorded, and no retry of many jobs brings it back.
    AlreadyFinished,
    /// There is no such job.
    NotFound,
}

/// The result of [`set_priority`](crate::blocking::Queue::set_priority) and [`postpone`](crate::blocking::Queue::postpone).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum ChangeOutcome {
    /// The job has the new priority or due time.
    Changed,
    /// The job had that priority before, or was not due any sooner.
    Unchanged,
    /// The job is running. Nothing was changed.
    Running,
    /// The job is pending, but has had a run, so it can't be postponed. Nothing was changed.
    HasBegun,
    /// The job had ended before.
    AlreadyFinished,
    /// There is no such job.
    NotFound,
}

/// The result of [`delete`](crate::blocking::Queue::delete).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum DeleteOutcome {
    /// The job is gone, with its payload and its journal.
    Deleted,
    /// The job is pending or running. Nothing was changed. Cancel it first.
    NotFinished,
    /// There is no such job.
    NotFound,
}

/// The result of [`cancel_all`](crate::blocking::Queue::cancel_all).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct CancelledAll {
    /// Jobs that were pending and are cancelled now.
    pub cancelled: u64,
    /// Running jobs whose handlers are asked to end.
    pub requested: u64,
    /// How many of [`cancelled`](Self::cancelled) did not match, but descend from a job that did.
    pub cancelled_children: u64,
    /// The same for [`requested`](Self::requested).
    pub requested_children: u64,
    /// Dead jobs that matched. They stay dead, and no retry of many jobs brings them back any more.
    pub dead: u64,
    /// The same for dead descendants, which did not match.
    pub dead_children: u64,
    /// Jobs whose rows other sessions held. Call again for them.
    pub skipped: u64,
    /// Where to continue, if the filter's [`limit`](crate::JobFilter::limit) has ended the call. Give it to
    /// [`after`](crate::JobFilter::after). `None` means that all jobs are done.
    pub next: Option<Cursor>,
}

/// The result of [`set_priority_all`](crate::blocking::Queue::set_priority_all).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ChangedAll {
    /// Pending jobs that had another priority before.
    pub changed: u64,
    /// Jobs whose rows other sessions held. Call again for them.
    pub skipped: u64,
    /// Where to continue, if the filter's [`limit`](crate::JobFilter::limit) has ended the call. Give it to
    /// [`after`](crate::JobFilter::after). `None` means that all jobs are done.
    pub next: Option<Cursor>,
}

/// The result of [`delete_all`](crate::blocking::Queue::delete_all).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct DeletedAll {
    /// Jobs that are gone.
    pub deleted: u64,
    /// Jobs whose rows other sessions held. Call again for them.
    pub skipped: u64,
    /// Where to continue, if the filter's [`limit`](crate::JobFilter::limit) has ended the call. Give it to
    /// [`after`](crate::JobFilter::after). `None` means that all jobs are done.
    pub next: Option<Cursor>,
}
