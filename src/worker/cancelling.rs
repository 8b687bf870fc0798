//! Finds out which running jobs were cancelled.
//!
//! The job's row says so. A notification only names jobs to look at, and costs nothing if none of them runs here. If it is
//! lost, the next renewal finds out. A worker without notifications looks at all its jobs as often as it polls.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use crate::handler::cancellation::CancelReason;
use crate::job::id::RunId;
use crate::sql::notification::CancelledJobs;
use crate::sql::statement::Statement;
use crate::time::later;
use crate::worker::queries::cancellations::Cancellations;

use super::in_flight::Sent;
use super::runs::{ActiveRun, ActiveRuns, RowState};
use super::timers::Timer;
use super::{Engine, Output};

/// The most jobs that are remembered in case the current claim brings them. The next renewal finds the others.
const MAX_EARLY: usize = 1_000;

/// The shortest time between two looks of a worker without notifications, even if it polls more often.
const MIN_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Debug, Default)]
pub(super) struct Cancelling {
    /// Running jobs to look at.
    named: BTreeSet<i64>,
    /// Jobs that were named while a claim was in flight. They didn't run here yet.
    early: BTreeSet<i64>,
}

/// True if the run can still be cancelled.
fn is_open(run: &ActiveRun) -> bool {
    run.is_running() && run.row == RowState::Claimed
}

impl Cancelling {
    fn name(&mut self, job: i64, runs: &ActiveRuns, claim_in_flight: bool) {
        if runs.has_job(job) {
            self.named.insert(job);
        } else if claim_in_flight && self.early.len() < MAX_EARLY {
            self.early.insert(job);
        }
    }

    /// We may have missed notifications, so look at all jobs.
    pub(super) fn look_at_all(&mut self, runs: &ActiveRuns) {
        self.named.extend(runs.iter().filter(|(_, run)| is_open(run)).map(|(id, _)| id.job));
    }

    /// A claim was answered. Jobs that were named early run here by now, or never will.
    pub(super) fn claimed(&mut self, runs: &ActiveRuns) {
        let early = std::mem::take(&mut self.early);
        self.named.extend(early.into_iter().filter(|job| runs.has_job(*job)));
    }

    /// The runs to look at now.
    fn next(&mut self, runs: &ActiveRuns) -> Vec<RunId> {
        let named = std::mem::take(&mut self.named);
        named.into_iter().flat_map(|job| runs.of_job(job)).filter(|(_, run)| is_open(run)).map(|(id, _)| id).collect()
    }

    /// These runs could not be looked at.
    pub(super) fn failed(&mut self, runs: &[RunId]) {
        self.named.extend(runs.iter().map(|id| id.job));
    }
}

impl Engine {
    pub(super) fn heard_cancelled(&mut self, cancelled: &CancelledJobs) {
        match cancelled {
            CancelledJobs::Any => self.cancelling.look_at_all(&self.runs),
            CancelledJobs::These(jobs) => {
                let claim = self.is_claiming();
                jobs.iter().for_each(|job| self.cancelling.name(*job, &self.runs, claim));
            }
        }
    }

    /// A run has started. No notification will say that it was cancelled if this worker doesn't listen.
    pub(super) fn watch_for_cancellations(&mut self, now: Instant) {
        if !self.rules.listen && self.timers.get(Timer::Cancellations).is_none() {
            let interval = self.rules.config.poll_max.max(MIN_INTERVAL);
            self.timers.set(Timer::Cancellations, later(now, interval));
        }
    }

    /// The query for the jobs that may have been cancelled.
    pub(super) fn next_cancellations(&mut self, now: Instant) -> Option<(Statement, Sent)> {
        if self.timers.take(Timer::Cancellations, now) && !self.runs.is_empty() {
            self.cancelling.look_at_all(&self.runs);
            self.watch_for_cancellations(now);
        }
        let runs = self.cancelling.next(&self.runs);
        if runs.is_empty() {
            return None;
        }
        let worker = self.rules.worker.clone();
        let statement = Cancellations { worker, runs: runs.clone() }.into();
        Some((statement, Sent::Cancellations(runs)))
    }

    pub(super) fn cancel_runs(&mut self, runs: &[RunId]) {
        let running = runs.iter().filter(|id| self.runs.get(**id).is_some_and(ActiveRun::is_running));
        self.outbox.extend(running.map(|id| Output::Cancel(*id, CancelReason::Requested)));
    }
}
