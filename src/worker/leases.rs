//! Renews the leases of this worker's claims.
//!
//! A renewal is the only sign of life that other workers see. So it goes on, whatever state the worker is in, until the
//! handler has really stopped. A renewal may miss a claim without it being lost, so then the claims are compared
//! (`own_claims.rs`).

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use crate::connection::link::LinkState;
use crate::handler::cancellation::CancelReason;
use crate::job::id::RunId;
use crate::sql::statement::Statement;
use crate::time::later;
use crate::worker::queries::renew::Renew;

use super::in_flight::Sent;
use super::runs::RowState;
use super::timers::Timer;
use super::{Engine, Link, Output};

/// A lease is renewed when a third of it has passed. So two renewals may fail before it runs out.
const RENEWALS_PER_LEASE: u32 = 3;

/// The shortest time between two renewals, even for a very short lease.
const MIN_INTERVAL: Duration = Duration::from_millis(300);

/// After a statement has kept the watch link busy for this long, the work link renews. Most statements take a millisecond,
/// but some wait for a lock.
const STUCK: Duration = Duration::from_secs(1);

impl Engine {
    /// A run of this kind has started.
    pub(super) fn renew_in_time(&mut self, now: Instant, kind: usize) {
        if let Some(rule) = self.rules.kinds.get(kind).filter(|_| self.rules.config.renew_leases) {
            self.timers.set_sooner(Timer::Renew, later(now, rule.lease / RENEWALS_PER_LEASE));
        }
    }

    /// Renews at once, if there is anything to renew.
    pub(super) fn renew_soon(&mut self, now: Instant) {
        if self.timers.get(Timer::Renew).is_some() {
            self.timers.set(Timer::Renew, now);
        }
    }

    pub(super) fn renewal_interval(&self) -> Duration {
        self.rules.shortest_lease().unwrap_or(self.rules.config.lease) / RENEWALS_PER_LEASE
    }

    /// When the work link may renew because the watch link is still busy.
    pub(super) fn watch_link_is_stuck_at(&self) -> Option<Instant> {
        self.watch.sent_at().map(|sent_at| later(sent_at, STUCK))
    }

    /// The link that renews. It is the watch link, unless that is down or stuck.
    fn renewal_link(&self, now: Instant) -> (Link, &LinkState<Sent>) {
        let is_stuck = self.watch_link_is_stuck_at().is_some_and(|at| at <= now);
        if self.watch.is_up() && !is_stuck { (Link::Watch, &self.watch) } else { (Link::Work, &self.work) }
    }

    /// The renewal to send now over this link.
    pub(super) fn next_renewal(&mut self, now: Instant, link: Link) -> Option<(Statement, Sent)> {
        let (renewal_link, state) = self.renewal_link(now);
        // Only a refused renewal delays the next one. Other refused statements don't.
        let is_free = if self.renewals_fail { state.is_idle() } else { state.is_free() };
        if renewal_link != link || !is_free || !self.timers.take(Timer::Renew, now) {
            return None;
        }
        let leases: Vec<(RunId, Duration)> = self
            .runs
            .iter()
            .filter(|(_, run)| run.is_renewed())
            .filter_map(|(id, run)| Some((id, self.rule(run.kind)?.lease)))
            .collect();
        let Some(shortest) = leases.iter().map(|(_, lease)| *lease).min() else {
            // No claims are left to renew, so no reply could clear this.
            self.renewals_fail = false;
            return None;
        };
        self.timers.set(Timer::Renew, later(now, (shortest / RENEWALS_PER_LEASE).max(MIN_INTERVAL)));
        let ids = leases.iter().map(|(id, _)| *id).collect();
        let rows = leases.into_iter().map(|(id, lease)| (id, lease.as_secs_f64())).collect();
        Some((Renew { worker: self.rules.worker.clone(), rows }.into(), Sent::Renew(ids)))
    }

    /// `renewed` has the claims that were renewed, and whether their jobs were cancelled.
    pub(super) fn renewed(&mut self, now: Instant, asked: &[RunId], renewed: &[(RunId, bool)]) {
        self.renewals_fail = false;
        let renewed: BTreeMap<RunId, bool> = renewed.iter().copied().collect();
        let mut has_missed = false;
        for id in asked {
            let Some(run) = self.runs.get(*id) else { continue };
            match renewed.get(id) {
                Some(true) => self.outbox.push_back(Output::Cancel(*id, CancelReason::Requested)),
                Some(false) => {}
                None => has_missed |= run.row == RowState::Claimed,
            }
        }
        if has_missed {
            self.compare_claims(now);
        }
    }

    /// Tries again soon. Until a renewal succeeds, this worker recovers no claims of others.
    pub(super) fn renewal_failed(&mut self, now: Instant) {
        self.renewals_fail = true;
        self.timers.set_sooner(Timer::Renew, later(now, MIN_INTERVAL));
    }
}
