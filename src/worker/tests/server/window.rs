//! The statements about jobs that were fetched ahead.

use crate::job::id::RunId;
use crate::worker::queries::window::{CheckWindow, RecordStarts, RecordWait};

use super::Server;

impl Server {
    /// Each cooldown holds up all jobs here, and new limits or the end of a lease none.
    pub(super) fn check_window(&self, check: &CheckWindow) -> Vec<RunId> {
        let cools_down = self.cooldowns.iter().any(|until| *until > self.now);
        let is_held_up = |id: &RunId| {
            let row = self.live.get(&id.job).filter(|row| row.is_of(id.run, &check.worker));
            row.is_none_or(|row| row.cancel_requested || self.paused_kinds.contains(row.kind) || cools_down)
        };
        check.runs.iter().copied().filter(is_held_up).collect()
    }

    pub(super) fn record_wait(&mut self, RecordWait { worker, id }: &RecordWait) -> bool {
        let row = self.live.get_mut(&id.job).filter(|row| row.is_of(id.run, worker) && !self.locked.contains(&id.job));
        row.map(|row| row.ahead_run = Some(id.run)).is_some()
    }

    pub(super) fn record_starts(&mut self, starts: &RecordStarts) -> Vec<RunId> {
        let mut recorded = Vec::new();
        for id in starts.runs.iter().filter(|id| !self.locked.contains(&id.job)) {
            let Some(row) = self.live.get_mut(&id.job).filter(|row| row.is_of(id.run, &starts.worker)) else {
                continue;
            };
            if !row.cancel_requested && row.start_by.is_none_or(|at| at >= self.now) {
                row.ahead_run = None;
                recorded.push(*id);
            }
        }
        recorded
    }
}
