//! Decides when to look for lost claims, and when to recover them.
//!
//! A claim is lost when its worker stopped renewing the lease. Then any other worker takes the job back.
//! 1. Look when the next lease of another worker runs out. The worker asks when that is before it goes idle.
//! 2. Claims look as well, once a second, whether there are any. While an old snapshot keeps deleted rows in the index, each
//!    of these looks steps over them (measured: 1.3 ms for 15,000 rows, beside a claim of 0.2 ms).
//! 3. Look at most once a second, and usually back to the previous look only (`look_back.rs`).
//! 4. Recover nothing for a while after an outage (`outages.rs`), nor while our own renewals fail.
//! 5. After a failure, recover half as many claims at once. So one bad row doesn't stop the others from being recovered.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use crate::connection::batch_size::BatchSize;
use crate::connection::fault::{Fault, FaultKind};
use crate::job::lost_claim::{self, ClaimRecovery, LostClaim, PASS};
use crate::time::{later, seconds};
use crate::worker::queries::next_work::WorkAhead;

use super::Engine;
use super::look_back::LookBack;
use super::timers::{Timer, Timers};

/// The shortest time between two searches.
const INTERVAL: Duration = Duration::from_secs(1);

/// The shortest time between two claims that also look for lost ones.
const CLAIMS_LOOK_EVERY: Duration = Duration::from_secs(1);

/// The server's clock must be past the end of a lease. A search at that very instant finds nothing.
const EXPIRY_MARGIN: Duration = Duration::from_millis(10);

#[derive(Debug)]
pub(super) struct LostClaims {
    /// There may be some.
    wanted: bool,
    look_back: LookBack,
    /// When a claim last looked for lost ones.
    claim_looked_at: Option<Instant>,
    /// They were found, and are not recovered yet.
    found: Vec<ClaimRecovery>,
    /// How many of them one statement recovers.
    size: BatchSize,
}

impl LostClaims {
    pub(super) fn new() -> Self {
        Self {
            wanted: false,
            look_back: LookBack::default(),
            claim_looked_at: None,
            found: Vec::new(),
            size: BatchSize::of_jobs(usize::try_from(PASS).unwrap_or(1)),
        }
    }

    /// True if there are or may be some.
    pub(super) fn is_wanted(&self) -> bool {
        self.wanted || !self.found.is_empty()
    }

    /// We may have missed some, however long ago their leases ran out.
    pub(super) fn search_everything(&mut self) {
        self.look_back.search_everything();
    }

    /// Some were not recovered, so look for them again.
    pub(super) fn search_again(&mut self) {
        self.wanted = true;
        self.look_back.search_everything();
    }

    /// How many seconds the next claim looks back for lost ones. 0 if another claim has just looked.
    pub(super) fn look_back_of_claim(&self, now: Instant) -> f64 {
        match self.claim_looked_at {
            Some(at) if now.saturating_duration_since(at) < CLAIMS_LOOK_EVERY => 0.0,
            _ => self.look_back.since_last(now),
        }
    }

    /// A claim that was sent at this time has found lost ones, or none.
    pub(super) fn claim_looked(&mut self, sent_at: Instant, look_back: f64, found: bool) {
        self.wanted |= found;
        if look_back > 0.0 {
            self.claim_looked_at = Some(sent_at);
            if !found {
                self.look_back.searched(sent_at, look_back);
            }
        }
    }

    /// How many seconds to look back when the worker asks for the next work.
    pub(super) fn look_back_of_next_work(&self, now: Instant) -> f64 {
        self.look_back.next(now)
    }

    pub(super) fn learn_next_work(
        &mut self,
        now: Instant,
        timers: &mut Timers,
        reply: &WorkAhead,
        lease: Option<Duration>,
    ) {
        self.wanted |= reply.stale;
        // A claim made after this reply can't run out before the shortest lease has passed.
        match reply.next_expiry.map(seconds).into_iter().chain(lease).min() {
            Some(expiry) => timers.set(Timer::NextLostClaim, later(now, expiry + EXPIRY_MARGIN)),
            None => timers.stop(Timer::NextLostClaim),
        }
    }

    /// If it is time to search: how many seconds to look back.
    fn start_search(&mut self, now: Instant, timers: &mut Timers) -> Option<f64> {
        let waits = [Timer::RecoveryDelay, Timer::LostClaimsPause].into_iter().any(|it| timers.is_running(it, now));
        if !self.wanted || waits {
            return None;
        }
        self.wanted = false;
        timers.set(Timer::LostClaimsPause, later(now, INTERVAL));
        Some(self.look_back.start(now))
    }

    /// The ones to recover with the next statement.
    pub(super) fn next(&mut self, now: Instant, timers: &Timers) -> Vec<ClaimRecovery> {
        if timers.is_running(Timer::RecoveryDelay, now) && !self.found.is_empty() {
            // Their workers may renew them during the delay.
            self.found.clear();
            self.search_again();
        }
        let size = self.found.len().min(self.size.get());
        self.found.drain(..size).collect()
    }

    /// This many were recovered within this time.
    pub(super) fn recovered(&mut self, claims: usize, time: Duration) {
        self.size.answered(claims, time);
    }
}

impl Engine {
    /// If it is time to look for lost claims: how many seconds to look back.
    pub(super) fn next_search_for_lost_claims(&mut self, now: Instant) -> Option<f64> {
        if self.renewals_fail { None } else { self.lost_claims.start_search(now, &mut self.timers) }
    }

    /// Decides what happens to the jobs whose claims were lost.
    pub(super) fn found_lost_claims(&mut self, now: Instant, rows: Vec<LostClaim>) {
        let resting: BTreeSet<i64> = self.refused_jobs.resting(now).collect();
        let there_may_be_more = rows.len() >= usize::try_from(PASS).unwrap_or(usize::MAX);
        let rows = rows.into_iter().filter(|row| !resting.contains(&row.id.job));
        let found: Vec<ClaimRecovery> = rows.map(|row| self.recovery_of(row)).collect();
        if !found.is_empty() {
            self.claiming.want_next_work();
        }
        self.lost_claims.wanted |= there_may_be_more;
        self.lost_claims.found = found;
    }

    fn recovery_of(&self, row: LostClaim) -> ClaimRecovery {
        let backoff = self.rules.backoff_of(self.kind_index(&row.kind));
        lost_claim::decide(row, backoff, self.rules.config.jitter, self.rules.config.backstop)
    }

    pub(super) fn recovery_failed(&mut self, now: Instant, jobs: &[i64], fault: &Fault) {
        if matches!(fault.kind, FaultKind::Statement) {
            self.lost_claims.size.failed(jobs.len());
            if let [job] = jobs {
                self.refused_job(now, *job, fault.message.clone());
            }
        }
        self.lost_claims.search_again();
    }
}
