//! The report that a worker returns when it stops.

use crate::job::id::JobId;
use crate::worker::drain::Ran;

/// Counts what happened to the jobs of a worker, from its start to its end.
///
/// A worker stops like this when its shutdown token is cancelled:
///
/// ```text
/// RUNNING --cancelled--> DRAINING --all handlers ended--> STOPPED
///                           |
///                           +--shutdown_timeout--> FORCED
///                                |
///                                +-- futures: dropped, then their jobs are released --> STOPPED
///                                |            what has not stopped after abort_grace is left claimed --> STOPPED
///                                |
///                                +-- not started yet: released, and never started
///                                |
///                                +-- started threads: GRACE --they return--> STOPPED
///                                                       |
///                                                       +--handler_grace--> WAITING_FOR_THREAD
///                                                             --they return--> STOPPED
/// ```
///
/// While it drains, it claims nothing, and tells every handler to end. It always waits for a started blocking handler,
/// and never releases its job. GRACE and WAITING_FOR_THREAD differ only in the log. Leases are renewed in every state,
/// until the handler has ended. Without blocking handlers, a worker stops within `shutdown_timeout` and `abort_grace`,
/// whatever the server does.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ShutdownReport {
    /// Runs whose result was stored: completed, paused, retried, dead or cancelled.
    pub settled: u64,
    /// Runs that were given back without a failure, because the worker stopped or their handlers never began.
    pub released: u64,
    /// Jobs that were cancelled instead of started, because they should have started earlier.
    pub expired: u64,
    /// Runs that took longer than their timeout. They were stored as failures, or as cancelled.
    pub timed_out: u64,
    /// Results that were discarded, because they came after the timeout was stored or after the claim was lost.
    pub late: u64,
    /// Settled runs whose handlers completed their jobs with `complete_in` and then ended in another way: with an
    /// error, a panic or a pause, or by a timeout or a shutdown. The job stays completed, and the later result was
    /// discarded.
    pub overruled: u64,
    /// Jobs that this worker may still have claimed. Other workers recover them when their leases expire.
    pub left_claimed: Vec<LeftClaimed>,
    /// The runs of a worker that stopped by itself.
    pub(crate) ran: Vec<Ran>,
}

/// A job that the worker could neither settle nor release.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct LeftClaimed {
    /// The job.
    pub job: JobId,
    /// Its kind.
    pub kind: &'static str,
    /// Why it was left.
    pub reason: LeftReason,
}

/// Why a worker left a job claimed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum LeftReason {
    /// The handler did not stop when it was told to. So its job was not given to another worker.
    NotStopped,
    /// The handler ended, but the server did not confirm its result in time.
    NotStored,
}
