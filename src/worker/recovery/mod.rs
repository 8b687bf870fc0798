//! Decides when to scan for lost claims, and when to recover them.
//!
//! A claim is lost when its worker stopped renewing the lease. Then any other worker takes the job back.
//! 1. Poll when the next lease of another worker expires. Scan if a poll has seen an expired one.
//! 2. Scan at most once a second.
//! 3. Recover nothing for a while after an outage (`grace.rs`), nor while our own renewals fail.
//! 4. After a failure, recover half as many claims at once. So one bad row doesn't stop the others from being recovered.

pub(crate) mod grace;
pub(crate) mod queries;

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use crate::connection::batch_size::BatchSize;
use crate::connection::fault::{Fault, FaultKind};
use crate::job::info::JobStatus;
use crate::job::lost_claim::{self, ClaimRecovery, PASS};
use crate::time::seconds;
use crate::worker::prelude::*;
use crate::worker::quarantine::Quarantine;
use crate::worker::recovery::queries::{Recover, Recovered, Stale};

use grace::Grace;

/// The shortest time between two scans.
const INTERVAL: Duration = Duration::from_secs(1);

/// The server's clock must be past the end of a lease. A scan at that very instant finds nothing.
const EXPIRY_MARGIN: Duration = Duration::from_millis(10);

const MOST: usize = PASS.unsigned_abs() as usize;

pub(crate) struct Recovery {
    /// There may be lost claims.
    wanted: bool,
    renewals_fail: bool,
    next_expiry: Timer,
    interval: Timer,
    grace: Grace,
    /// They were found, and are not recovered yet.
    found: Vec<ClaimRecovery>,
    /// How many of them one statement recovers.
    size: BatchSize,
    quarantine: Quarantine,
}

impl Duty for Recovery {
    const CONNECTION: ConnectionId = ConnectionId::Work;
    const SCANS: bool = true;
    /// It skips locked rows. A lock on its tables stops the work of all workers, and counts as an outage.
    const LOCK_WAIT: LockWait = LockWait::Long;

    fn next(&mut self, cx: &WorkerContext, _: ConnectionId) -> Option<Call<Self>> {
        if !cx.is_running() || self.grace.holds(cx) {
            // Their workers may renew them meanwhile.
            if !std::mem::take(&mut self.found).is_empty() {
                self.rescan();
            }
            None
        } else if !self.found.is_empty() {
            let (rows, sent_at) = (self.found.drain(..self.found.len().min(self.size.get())).collect(), cx.now);
            let recover = Call::new(Recover { rows }, move |it: &mut Self, cx, sent, reply| {
                let rows = reply.map_err(|fault| it.failed(cx, sent, fault))?;
                // Senders of signals may hold the others. They give way for a moment, in which the next scan has to come.
                if rows.len() < sent.rows.len() {
                    it.rescan();
                }
                rows.into_iter().for_each(|row| recovered(cx, row));
                it.size.answered(sent.rows.len(), cx.since(sent_at));
                Ok(())
            });
            // The other workers only hear of these jobs after the reply.
            Some(recover.delaying_stop())
        } else if self.wanted && !self.renewals_fail && !self.interval.is_running(cx.now) {
            self.wanted = false;
            self.interval.set(cx.after(INTERVAL));
            Some(Call::new(Stale { worker: cx.rules.worker.clone(), most: PASS }, Self::scanned))
        } else {
            None
        }
    }

    fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        let timers = [self.next_expiry, self.interval, self.grace.timer()];
        cx.soonest(self.quarantine.timers().chain(timers)).filter(|_| cx.can_start_jobs())
    }

    fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice) {
        match *notice {
            Notice::RenewalsFail(fail) => self.renewals_fail = fail,
            Notice::Outage(outage) => self.grace.extend(cx, outage),
            Notice::Polled(work) => {
                self.wanted |= work.stale;
                // A claim made after this reply can't expire before the shortest lease has passed.
                let expiry = work.next_expiry.map_or(Duration::MAX, seconds).min(cx.rules.shortest_lease());
                self.next_expiry.set(cx.after(expiry + EXPIRY_MARGIN));
            }
            _ => {}
        }
    }

    fn tick(&mut self, cx: &WorkerContext) {
        if self.next_expiry.take(cx.now) {
            cx.out.notice(Notice::LeaseMayEnd);
        }
        if self.quarantine.release(cx) {
            self.rescan();
        }
    }

    fn may_find_jobs(&self, _: &WorkerContext) -> bool {
        self.wanted || !self.found.is_empty()
    }
}

impl Recovery {
    pub(crate) fn new() -> Self {
        let (next_expiry, interval, grace, found, quarantine) = Default::default();
        let size = BatchSize::of_jobs(MOST);
        Self { wanted: false, renewals_fail: false, next_expiry, interval, grace, found, size, quarantine }
    }

    /// Some were not recovered.
    fn rescan(&mut self) {
        self.wanted = true;
    }

    /// Decides what happens to the jobs whose claims were lost.
    fn scanned(&mut self, cx: &WorkerContext, _: &Stale, reply: Replied<'_, Stale>) -> Handled {
        let (rows, rules) = (reply.inspect_err(|_| self.rescan())?, &cx.rules);
        if rows.len() >= MOST {
            self.rescan();
        }
        let skipped: BTreeSet<i64> = self.quarantine.jobs().collect();
        let first = rows.first().map(|row| row.id.job);
        for row in rows.into_iter().filter(|row| !skipped.contains(&row.id.job)) {
            let kind = rules.kind_index(&row.kind);
            let own = kind.map(|kind| rules.policy_of(Some(kind)));
            // The jobs of a batch come back together.
            let seed = rules.kind(kind).and_then(|rule| rule.batch).and(first);
            self.found.push(lost_claim::decide(row, own, seed));
        }
        if !self.found.is_empty() {
            cx.out.notice(Notice::PollWanted);
        }
        Ok(())
    }

    fn failed(&mut self, cx: &WorkerContext, sent: &Recover, fault: &Fault) -> Resend {
        self.rescan();
        if fault.kind == FaultKind::Statement {
            self.size.failed(sent.rows.len());
            let [only] = &*sent.rows else { return Resend::In(Duration::ZERO) };
            self.quarantine.add(cx, only.id.job, fault.message.clone());
        }
        Resend::WithBackoff
    }
}

fn recovered(cx: &WorkerContext, Recovered { id, kind, status, delay, vacated, parent }: Recovered) {
    if status == JobStatus::Pending {
        cx.announce(&kind, delay);
    }
    if status == JobStatus::Dead && vacated.is_some() {
        cx.out.notice(Notice::RecoveredAsDead(id.job));
    }
    if let Some(kind) = vacated {
        cx.announce(&kind, 0.0);
    }
    parent.into_iter().for_each(|job| cx.out.notice(Notice::MayResume(job)));
    let kind = cx.rules.kind(cx.rules.kind_index(&kind)).map_or(kind.into(), |rule| rule.kind.into());
    cx.out.observe(Event::Recovered { job: id.job_id(), run: id.run_count(), kind, status });
}
