//! Drops the future of a cancelled job that has not ended within `shutdown_timeout`.
//!
//! A thread can't be dropped, so it keeps its job. The jobs of a batch share one future, which is
//! dropped only when the grace of each job that still runs in it is over.

use std::time::Instant;

use super::Runs;
use super::run::{Abort, AbortReason, Run};
use crate::job::id::RunId;
use crate::time::later;
use crate::worker::Output;
use crate::worker::timer::Timer;

impl Runs {
    /// Each renewal reports a cancel again, so only the first call counts.
    pub(super) fn begin_cancel_grace(&mut self, now: Instant, id: RunId) {
        let Some(run) = self.runs.get_mut(&id).filter(|run| run.is_running() && !run.blocking) else { return };
        run.cancel_grace.get_or_insert(Timer::at(later(now, self.rules.config.shutdown_timeout)));
        self.timed.insert(id);
    }

    pub(super) fn end_cancel_graces(&mut self, now: Instant) {
        let ends_now = |run: &mut Run| run.cancel_grace.as_mut().is_some_and(|grace| grace.take(now));
        let timed = self.timed.iter().copied();
        let ended: Vec<RunId> = timed.filter(|id| self.runs.get_mut(id).is_some_and(|run| ends_now(run))).collect();
        for id in ended {
            if let Some(batch) = self.get(id).and_then(|run| run.batch) {
                self.batches.end_grace(batch);
            }
            self.drop_if_cancelled(id);
        }
    }

    /// Drops the future that this run belongs to, if no other job needs it.
    pub(super) fn drop_if_cancelled(&mut self, id: RunId) {
        let Some(batch) = self.get(id).map(|run| run.batch) else { return };
        let members = || batch.into_iter().flat_map(|batch| self.batches.runs(batch)).chain([id]);
        let running = || members().filter_map(|id| Some((id, self.get(id)?))).filter(|(_, run)| run.is_running());
        if !running().all(|(_, run)| run.is_past_cancel_grace()) {
            return;
        }
        for id in Vec::from_iter(running().map(|(id, _)| id)) {
            // A timeout, a lost claim or the shutdown may have come first.
            let Some(run) = self.runs.get_mut(&id).filter(|run| run.abort.is_none()) else { continue };
            run.abort = Some(Abort { reason: AbortReason::Cancelled, stop_deadline: Timer::default() });
            self.out.output(Output::Abort(id));
        }
    }
}
