//! Finds out which running jobs were cancelled.
//!
//! The job's row says so. A notification only names jobs to check, and costs nothing if none of them runs here. If it is
//! lost, the next renewal finds out. A worker that can't listen checks all its jobs each second,
//! and one that was told not to listen as often as it polls.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use super::run::{RowState, Run};
use crate::job::id::RunId;
use crate::sql::notification::CancelledJobs;
use crate::worker::notice::Directive;
use crate::worker::prelude::*;
use crate::worker::queries::cancellations::Cancellations;

/// The most jobs that are remembered in case a claim in flight brings them. The next renewal finds the others.
const MAX_EARLY: usize = 1_000;

/// The shortest time between two checks of a worker without notifications, even if it polls more often.
const MIN_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Default)]
pub(crate) struct Cancelling {
    /// Running jobs to check.
    announced: BTreeSet<i64>,
    /// Jobs that didn't run here when their cancellation was announced.
    early: BTreeSet<i64>,
    /// When the last of them was announced.
    early_at: Option<Instant>,
    poll: Timer,
}

impl Duty for Cancelling {
    const CONNECTION: ConnectionId = ConnectionId::Watch;
    const LOCK_WAIT: LockWait = LockWait::Long;

    fn next(&mut self, cx: &WorkerContext, _: ConnectionId) -> Option<Call<Self>> {
        let announced = std::mem::take(&mut self.announced).into_iter().flat_map(|job| cx.runs.of_job(job));
        let runs: Vec<RunId> = announced.filter(|(_, run)| run.row == RowState::Claimed).map(|(id, _)| id).collect();
        (!runs.is_empty()).then(|| Call::new(Cancellations { worker: cx.rules.worker.clone(), runs }, Self::checked))
    }

    fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        cx.soonest([self.poll])
    }

    fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice) {
        match notice {
            Notice::Rescan | Notice::CancelRequested(CancelledJobs::Any) => self.name_all(cx),
            Notice::CancelRequested(CancelledJobs::These(jobs)) => jobs.iter().for_each(|job| self.name(cx, *job)),
            Notice::RunStarted(id, _) => self.announced.extend(self.early.take(&id.job)),
            _ => {}
        }
    }

    fn tick(&mut self, cx: &WorkerContext) {
        // Only a claim that was sent before a cancellation was announced can bring its job.
        let mut sent = [ConnectionId::Work, ConnectionId::Second]
            .into_iter()
            .filter_map(|connection| cx.connections.busy_since(connection));
        if self.early_at.take_if(|announced_at| sent.all(|at| at > *announced_at)).is_some() {
            self.early.clear();
        }
        if self.poll.take(cx.now) {
            self.name_all(cx);
        }
        if !cx.connections.listens() && !cx.runs.is_empty() {
            let chosen = cx.rules.config.poll_max.max(MIN_INTERVAL);
            self.poll.set_sooner(cx.after(if cx.connections.wants_to_listen() { MIN_INTERVAL } else { chosen }));
        }
    }
}

impl Cancelling {
    fn name(&mut self, cx: &WorkerContext, job: i64) {
        if cx.runs.has_job(job) {
            self.announced.insert(job);
        } else if self.early.len() < MAX_EARLY {
            self.early.insert(job);
            self.early_at = Some(cx.now);
        }
    }

    fn name_all(&mut self, cx: &WorkerContext) {
        self.announced.extend(cx.runs.running().map(|(id, _)| id.job));
    }

    fn checked(&mut self, cx: &WorkerContext, sent: &Cancellations, reply: Replied<'_, Cancellations>) -> Handled {
        for id in reply.inspect_err(|_| self.announced.extend(sent.runs.iter().map(|id| id.job)))? {
            if cx.runs.get(id).is_some_and(Run::is_running) {
                cx.out.direct(Directive::Cancel(id));
            }
        }
        Ok(())
    }
}
