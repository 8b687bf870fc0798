//! Renews the leases of this worker's claims.
//!
//! A renewal is the only sign of life that other workers see. So it continues, whatever state the worker is in, until the
//! handler has really stopped. A renewal may miss a claim without it being lost, so then the claims are reconciled.
//!
//! One statement renews all runs but the young ones. A renewal changes the job's row, which fails a completion in a transaction above
//! READ COMMITTED. So a short job must not be renewed just because it runs beside a long one.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use crate::job::id::RunId;
use crate::time::later;
use crate::worker::RENEWALS_PER_LEASE;
use crate::worker::notice::Directive;
use crate::worker::prelude::*;
use crate::worker::queries::renew::Renew;
use crate::worker::runs::run::RowState;

/// The shortest time between two renewals, even for a very short lease.
const MIN_INTERVAL: Duration = Duration::from_millis(300);

/// The longest time until a renewal is sent again that has failed.
const MAX_RETRY: Duration = Duration::from_secs(5);

/// After a statement has kept the watch connection busy for this long, the work connection renews. Most take a millisecond.
const STUCK: Duration = Duration::from_secs(1);

#[derive(Default)]
pub(crate) struct Renewer {
    due: Timer,
    /// The wait after the last renewal, if that has failed.
    retry_in: Duration,
    /// After an outage, or for a run whose lease is in doubt, the next renewal includes the young runs.
    is_urgent: bool,
}

impl Duty for Renewer {
    const CONNECTION: ConnectionId = ConnectionId::Watch;
    const LOCK_WAIT: LockWait = LockWait::Long;

    fn uses(&self, cx: &WorkerContext, connection: ConnectionId) -> bool {
        let can_watch = cx.connections.is_up(ConnectionId::Watch) && !stuck(cx).has_expired(cx.now);
        connection == if can_watch { ConnectionId::Watch } else { ConnectionId::Work }
    }

    fn next(&mut self, cx: &WorkerContext, _: ConnectionId) -> Option<Call<Self>> {
        if !self.due.take(cx.now) {
            return None;
        }
        let is_urgent = std::mem::take(&mut self.is_urgent);
        let mut rows = Vec::new();
        for (id, run) in cx.runs.iter().filter(|(_, run)| run.is_renewed()) {
            let Some(lease) = cx.rules.kind(run.kind).map(|rule| rule.lease) else { continue };
            let interval = lease / RENEWALS_PER_LEASE;
            if is_urgent || cx.since(run.started_at) >= interval / 2 {
                rows.push((id, lease.as_secs_f64()));
                self.due.set_sooner(cx.after(interval.max(MIN_INTERVAL)));
            } else {
                self.due.set_sooner(later(run.started_at, interval).max(cx.after(MIN_INTERVAL)));
            }
        }
        if rows.is_empty() {
            cx.out.notice(Notice::RenewalsFail(false));
            return None;
        }
        Some(Call::new(Renew { worker: cx.rules.worker.clone(), rows }, Self::renewed))
    }

    fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        cx.soonest([self.due, stuck(cx)])
    }

    /// A late renewal may cost the worker its jobs, and there are only a few in each lease.
    fn keeps_its_place(&self, _: &WorkerContext) -> bool {
        true
    }

    fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice) {
        match notice {
            Notice::RunStarted(_, kind) if cx.rules.config.renew_leases => {
                self.due.set_sooner(cx.rules.kind(*kind).map(|rule| cx.after(rule.lease / RENEWALS_PER_LEASE)));
            }
            Notice::Outage(Outage::Began) => {}
            Notice::Outage(_) | Notice::RenewalWanted if self.due.is_set() => {
                self.due.set(cx.now);
                self.is_urgent = true;
            }
            _ => {}
        }
    }
}

fn stuck(cx: &WorkerContext) -> Timer {
    Timer::at(cx.connections.busy_since(ConnectionId::Watch).map(|since| later(since, STUCK)))
}

impl Renewer {
    fn renewed(&mut self, cx: &WorkerContext, sent: &Renew, reply: Replied<'_, Renew>) -> Handled {
        cx.out.notice(Notice::RenewalsFail(reply.is_err()));
        let Ok((renewed, _)) = reply else {
            self.is_urgent = true;
            self.retry_in = (2 * self.retry_in).clamp(MIN_INTERVAL, MAX_RETRY);
            self.due.set_sooner(cx.after(self.retry_in));
            return Err(Resend::In(self.retry_in));
        };
        self.retry_in = Duration::ZERO;
        let cancelled: BTreeMap<RunId, bool> = renewed.into_iter().collect();
        for (id, run) in sent.rows.iter().filter_map(|(id, _)| Some((*id, cx.runs.get(*id)?))) {
            match cancelled.get(&id) {
                Some(true) => cx.out.direct(Directive::Cancel(id)),
                None if run.row == RowState::Claimed => cx.out.notice(Notice::ReconcileWanted),
                _ => {}
            }
        }
        Ok(())
    }
}
