//! Keeps the fence unique when the server goes back in time.
//!
//! After a failover or a crash, the server may have forgotten a claim, or the whole job. The next claim of that job, or of a new
//! job with its ID, has the same run number again. In the same worker it would have the same fence, so the old run's results,
//! steps and renewals would reach it. No other worker can repeat a fence, because the fence has the worker's name.
//!
//! So a worker claims no job whose ID it has held since before a reconnect, until that run is over and its result is answered.
//! A pooler can replace the server without ending a connection, so behind one this applies to all IDs that the worker holds.

use std::collections::BTreeSet;

use crate::worker::prelude::*;
use crate::worker::settle::Settler;

#[derive(Default)]
pub(crate) struct JobsInDoubt {
    since_reconnect: BTreeSet<i64>,
}

impl JobsInDoubt {
    pub(in crate::worker) fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice, settler: &Settler) {
        match notice {
            Notice::Connected(ConnectionId::Work | ConnectionId::Second) => self.since_reconnect = held(cx, settler),
            // The server has rejected a result, perhaps because the job is ready again. Claims have passed over it.
            Notice::LateResult(id, _) if is_pooled(cx) || self.since_reconnect.contains(&id.job) => {
                cx.out.notice(Notice::Claimable);
            }
            _ => {}
        }
    }

    /// The jobs that the next claim must not take.
    pub(in crate::worker) fn skipped(&mut self, cx: &WorkerContext, settler: &Settler) -> BTreeSet<i64> {
        if is_pooled(cx) {
            return held(cx, settler);
        }
        if !self.since_reconnect.is_empty() {
            self.since_reconnect = &self.since_reconnect & &held(cx, settler);
        }
        self.since_reconnect.clone()
    }
}

fn is_pooled(cx: &WorkerContext) -> bool {
    cx.connections.is_pooled(ConnectionId::Work)
}

/// Hung runs are left out, because their jobs have to use up their attempts. `Runs::admit` gives back a twin of such a run.
fn held(cx: &WorkerContext, settler: &Settler) -> BTreeSet<i64> {
    let runs = cx.runs.iter().filter(|(_, run)| !run.is_hung).map(|(id, _)| id);
    runs.chain(settler.runs()).map(|id| id.job).collect()
}
