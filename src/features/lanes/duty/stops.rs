//! Reports the lanes that dead jobs have stopped.
//!
//! The worker asks the server, because an operator may have overridden the order in its code, and
//! because it also recovers the jobs of kinds that it does not have.

use std::collections::BTreeSet;

use crate::features::lanes::queries::order::{FindStops, StoppedLane};
use crate::job::journal::JournalEvent;
use crate::worker::prelude::*;

/// The jobs of one statement.
const BATCH: usize = 1_000;

#[derive(Default)]
pub(crate) struct Stops {
    /// Jobs that have died, and may be in an ordered lane.
    dead: BTreeSet<i64>,
    /// A stopping worker does not wait for another try. The doctor still finds the lanes.
    has_failed: bool,
}

impl Duty for Stops {
    const CONNECTION: ConnectionId = ConnectionId::Work;

    fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice) {
        match notice {
            Notice::Stored(result) if result.settlement.outcome == JournalEvent::Dead => {
                let id = result.settlement.id;
                // A row that could not be read has no run.
                if cx.runs.get(id).is_none_or(|run| run.has_lane) {
                    self.dead.insert(id.job);
                }
            }
            Notice::RecoveredAsDead(job) => _ = self.dead.insert(*job),
            _ => {}
        }
    }

    fn next(&mut self, _: &WorkerContext, _: ConnectionId) -> Option<Call<Self>> {
        if self.dead.is_empty() {
            return None;
        }
        let find = FindStops(self.dead.iter().copied().take(BATCH).collect());
        Some(Call::new(find, |it: &mut Self, cx, sent, stopped| {
            it.has_failed = stopped.is_err();
            for StoppedLane { job, kind, lane } in stopped? {
                cx.out.observe(Event::LaneStopped { job: job.into(), kind, lane });
            }
            sent.0.iter().for_each(|job| _ = it.dead.remove(job));
            Ok(())
        }))
    }

    fn delays_stop(&self, cx: &WorkerContext) -> bool {
        !self.dead.is_empty() && !self.has_failed && cx.connections.is_up(Self::CONNECTION)
    }
}
