//! Finds out which claims are this worker's.
//!
//! When a reply is lost, the worker doesn't know what the server did. After a reconnect, the server may have lost its last commits.
//! So the worker asks for all claims that the server has in its name, and compares them with its runs:
//! 1. A claim without a run: the reply to the claim was lost, or the server has lost the run's end. The job is given back.
//! 2. A run without a claim: another worker has recovered the job, or the handler has completed it in its own transaction.
//!
//! Nothing else decides that a claim is lost. No claim and no settlement of this worker is in flight during the comparison.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use crate::connection::state::STATEMENT_DEADLINE;
use crate::job::id::RunId;
use crate::worker::notice::Directive;
use crate::worker::prelude::*;
use crate::worker::queries::own_claims::OwnClaims;
use crate::worker::runs::run::RowState;

/// How long a statement without a reply may still take effect. The network may deliver it as late as it was silent, and then
/// the server takes its time.
const IN_DOUBT: Duration = STATEMENT_DEADLINE.saturating_mul(2);

/// The time between two comparisons while a statement is in doubt.
const INTERVAL: Duration = Duration::from_secs(6);

/// The time between two comparisons behind a pooler, which can replace the server without ending a connection.
const INTERVAL_BEHIND_POOLER: Duration = Duration::from_secs(30);

#[derive(Default)]
pub(crate) struct Reconciler {
    due: Timer,
    /// The worker has had a job, whose claim a server that goes back in time may have again.
    has_claimed: bool,
    /// Until then the server may still carry out a statement. The comparison after it is the last one.
    doubt: Timer,
    /// The reply to a claim was lost, and no comparison has succeeded since.
    may_have_orphans: bool,
}

impl Duty for Reconciler {
    const CONNECTION: ConnectionId = ConnectionId::Work;
    const LOCK_WAIT: LockWait = LockWait::Long;

    fn next(&mut self, cx: &WorkerContext, _: ConnectionId) -> Option<Call<Self>> {
        if !self.due.has_expired(cx.now) {
            return None;
        }
        let waits = cx.connections.busy_since(ConnectionId::Second).is_some();
        cx.out.notice(Notice::ReconcileWaits(waits));
        if waits {
            return None;
        }
        self.doubt.take(cx.now);
        self.due.set(self.doubt.is_set().then(|| cx.after(INTERVAL)));
        self.watch_pooler(cx);
        Some(Call::new(OwnClaims { worker: cx.rules.worker.clone(), runs: claimed(cx).collect() }, Self::compare))
    }

    fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        cx.soonest([self.due])
    }

    fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice) {
        match notice {
            Notice::ReconcileWanted => self.due.set(cx.now),
            Notice::ReplyLost => (self.due, self.doubt) = (Timer::at(cx.now), Timer::at(cx.after(IN_DOUBT))),
            Notice::ClaimInDoubt => self.may_have_orphans = true,
            Notice::Claimed { jobs: 1.., .. } => {
                self.has_claimed = true;
                self.watch_pooler(cx);
            }
            Notice::Connected(ConnectionId::Work) => self.reconnected(cx),
            _ => {}
        }
    }

    fn delays_stop(&self, _: &WorkerContext) -> bool {
        self.may_have_orphans
    }
}

fn claimed(cx: &WorkerContext) -> impl Iterator<Item = RunId> {
    cx.runs.iter().filter(|(_, run)| run.row == RowState::Claimed).map(|(id, _)| id)
}

impl Reconciler {
    fn reconnected(&mut self, cx: &WorkerContext) {
        if self.has_claimed {
            self.due.set(cx.now);
        }
        // A statement that was sent into a silent network may arrive only now.
        if self.doubt.is_set() {
            self.doubt.set(cx.after(IN_DOUBT));
        }
    }

    fn watch_pooler(&mut self, cx: &WorkerContext) {
        if cx.connections.is_pooled(ConnectionId::Work) {
            self.due.set_sooner(cx.after(INTERVAL_BEHIND_POOLER));
        }
    }

    fn compare(&mut self, cx: &WorkerContext, _: &OwnClaims, reply: Replied<'_, OwnClaims>) -> Handled {
        // The server's claims, and the runs that have completed their jobs themselves.
        let completed: BTreeMap<RunId, bool> = reply.inspect_err(|_| self.due.set(cx.now))?.into_iter().collect();
        self.may_have_orphans = false;
        for id in claimed(cx) {
            match completed.get(&id) {
                Some(true) => cx.out.direct(Directive::Row(id, RowState::Completed)),
                Some(false) => {}
                None => cx.out.direct(Directive::ClaimLost(id)),
            }
        }
        for (id, completed) in completed {
            if !completed && cx.runs.get(id).is_none_or(|run| run.row.is_over()) {
                cx.out.direct(Directive::Orphan(id));
            }
        }
        Ok(())
    }
}
