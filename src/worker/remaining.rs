//! What a stopping worker has not given back yet.

use super::context::WorkerContext;
use super::runs::run::RowState;
use crate::job::id::JobId;

/// The jobs that would stay claimed if the process ended now.
#[derive(Debug, Default)]
pub(crate) struct Remaining {
    pub(crate) jobs: Vec<RemainingJob>,
    /// A statement has to end before the worker may stop. It may be a claim, whose jobs are not
    /// known yet, or the notification that tells other workers of the released ones.
    pub(crate) awaits_statement: bool,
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
    NotStored,
}

impl Remaining {
    pub(super) fn new(cx: &WorkerContext, awaits_statement: bool) -> Self {
        let mut jobs = Vec::new();
        for (id, run) in cx.runs.iter() {
            let is_blocking = cx.rules.kinds.get(run.kind).is_some_and(|kind| kind.blocking);
            let cause = match run.row {
                RowState::Claimed if is_blocking => Cause::ThreadRuns,
                RowState::Claimed => Cause::FutureRuns,
                RowState::Unsettled => Cause::NotStored,
                RowState::Completed | RowState::Done | RowState::Gone => continue,
            };
            jobs.push(RemainingJob { id: id.job_id(), kind: cx.rules.kind_name(run.kind), cause });
        }
        Self { jobs, awaits_statement }
    }

    /// True if a short wait can't help, because the job of a running thread is never released.
    pub(crate) fn has_only_threads(&self) -> bool {
        !self.awaits_statement && self.jobs.iter().all(|job| job.cause == Cause::ThreadRuns)
    }
}
