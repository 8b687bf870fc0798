//! What a stopping worker has not given back yet.

use super::context::WorkerContext;
use super::exchange::Exchanger;
use super::runs::run::RowState;
use crate::job::id::JobId;

/// The jobs that would stay claimed if the process ended now.
#[derive(Debug, Default)]
pub(crate) struct Remaining {
    pub(crate) jobs: Vec<RemainingJob>,
    /// A statement has to end before the worker may stop. It may be a claim, whose jobs are not
    /// known yet, or the notification that tells other workers of the released ones.
    pub(crate) has_statement: bool,
}

#[derive(Debug)]
pub(crate) struct RemainingJob {
    pub(crate) id: JobId,
    pub(crate) kind: &'static str,
    pub(crate) cause: Cause,
}

/// Why a job is still claimed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Cause {
    ThreadRuns,
    FutureRuns,
    RowLocked,
    NotStored,
}

impl Remaining {
    pub(super) fn new(cx: &WorkerContext, exchanger: &Exchanger, has_statement: bool) -> Self {
        let mut jobs = Vec::new();
        for (id, run) in cx.runs.iter() {
            let is_blocking = cx.rules.kinds.get(run.kind).is_some_and(|kind| kind.blocking);
            let cause = match run.row {
                RowState::Claimed if is_blocking => Cause::ThreadRuns,
                RowState::Claimed => Cause::FutureRuns,
                RowState::Unsettled if exchanger.has_met_lock(id) => Cause::RowLocked,
                RowState::Unsettled => Cause::NotStored,
                RowState::Completed | RowState::Done | RowState::Gone => continue,
            };
            jobs.push(RemainingJob { id: id.job_id(), kind: cx.rules.kind_name(run.kind), cause });
        }
        Self { jobs, has_statement }
    }

    /// True if some jobs wait for a transaction, and all others for their threads.
    pub(crate) fn has_only_locks(&self) -> bool {
        let mut causes = self.jobs.iter().map(|job| job.cause).filter(|cause| *cause != Cause::ThreadRuns).peekable();
        causes.peek().is_some() && causes.all(|cause| cause == Cause::RowLocked)
    }

    /// True if a short wait can't help, because the job of a running thread is never released.
    pub(crate) fn has_only_threads(&self) -> bool {
        !self.has_statement && self.jobs.iter().all(|job| job.cause == Cause::ThreadRuns)
    }
}
