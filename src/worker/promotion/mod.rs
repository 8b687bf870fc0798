//! Decides when to scan for due jobs.
//!
//! 1. Scan when the next job is due. Notifications and earlier replies tell us when that is. Each
//!    worker has its time slices, so only one of them scans at that very time.
//! 2. While this worker has enough to do, scan at most twice a second. Each scan may notify other workers.
//! 3. If more jobs are due than one scan takes, take some of each priority and lane, too
//!    (`migrations/functions/due_together.sql`).
//! 4. Claim the promoted jobs, or tell the others. Their own scans find nothing, so they make no claim.
//! 5. A job may wait for an earlier run with its dedup key. Scan again when that run ends here, and
//!    each second in case it ends elsewhere.
//! 6. Also take the jobs that other workers could not read, and this one has not tried. Take only
//!    as many as it will start soon, because the claims of those workers have to read past them.
//!    Take the next ones when a slot is free again.

pub(crate) mod queries;

use std::time::{Duration, Instant};

use crate::job::lost_claim::PASS;
use crate::time::seconds;
use crate::worker::claim::rest::RETRY_LOCKED;
use crate::worker::prelude::*;
use crate::worker::promotion::queries::Promote;
use crate::worker::time_slices::LONG_TIME_SLICE;

/// The shortest time between two scans of a busy worker.
const BUSY_INTERVAL: Duration = Duration::from_millis(500);

/// A job that another worker could not read may be committed so long after it was left. A poll
/// finds those that take longer.
const COMMIT_MARGIN: Duration = Duration::from_secs(10);

/// The most jobs of one scan that other workers could not read.
const MAX_UNTRIED: usize = 200;

#[derive(Default)]
pub(crate) struct Promotion {
    /// No job is known to be due.
    is_caught_up: bool,
    next_due: Timer,
    /// A due time that we learned after sending the current query. The reply can't include it.
    due_since_query: Timer,
    /// There may be jobs that are ready already.
    has_backlog: bool,
    interval: Timer,
    /// This worker has tried all jobs that others had left by then. They may be many, and wait for
    /// an hour, so its scans don't read them again.
    tried_until: Option<Instant>,
    /// The last scan has left such jobs.
    has_untried: bool,
    /// The jobs for which due ones wait, as the last scan has found.
    earlier: Vec<i64>,
    /// The jobs that it has claimed from a backlog since its last scan. It never has a free slot
    /// then, and this says how many jobs it starts anyway.
    claimed: usize,
}

impl Duty for Promotion {
    const CONNECTION: ConnectionId = ConnectionId::Work;
    const SCANS: bool = true;

    fn next(&mut self, cx: &WorkerContext, _: ConnectionId) -> Option<Call<Self>> {
        let is_busy = self.has_backlog || !cx.can_start_jobs();
        if self.is_caught_up || !cx.is_running() || is_busy && self.interval.is_running(cx.now) {
            return None;
        }
        self.is_caught_up = true;
        self.due_since_query.stop();
        self.interval.set(cx.after(BUSY_INTERVAL));
        let since_tried = self.tried_until.replace(cx.now).map(|at| cx.now.saturating_duration_since(at));
        let starts_soon = cx.usable_slots().saturating_add(std::mem::take(&mut self.claimed));
        let promote = Promote {
            kinds: cx.rules.names(),
            // Each poll says what is due before the next one.
            horizon: cx.rules.config.poll_max.as_secs_f64(),
            most: PASS,
            most_beside: PASS,
            worker: cx.rules.worker.clone(),
            most_untried: i32::try_from(starts_soon.min(MAX_UNTRIED)).unwrap_or(0),
            untried_within: since_tried.map(|time| (time + COMMIT_MARGIN).as_secs_f64()),
        };
        Some(Call::new(promote, Self::promoted).delaying_stop())
    }

    fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        cx.soonest([self.next_due, self.interval]).filter(|_| cx.can_start_jobs())
    }

    fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice) {
        match *notice {
            Notice::Claimable => self.has_backlog = true,
            Notice::Ready(kind) => self.has_backlog |= !cx.rules.lingers(kind),
            Notice::Claimed { jobs, may_be_more } => {
                self.has_backlog = may_be_more;
                self.claimed = if may_be_more { self.claimed.saturating_add(jobs) } else { 0 };
            }
            Notice::Rescan => self.rescan(),
            Notice::DueAt(at) => {
                let own_slice = in_own_slice(cx, at);
                self.next_due.set_sooner(own_slice);
                self.due_since_query.set_sooner(own_slice);
            }
            Notice::Stored(ref result) if self.has_untried || self.earlier.contains(&result.settlement.id.job) => {
                self.is_caught_up = false;
            }
            Notice::PollSent => self.due_since_query.stop(),
            Notice::Polled(work) => {
                self.learn(cx, work.next_due);
                if work.due {
                    self.rescan();
                }
            }
            _ => {}
        }
    }

    fn tick(&mut self, cx: &WorkerContext) {
        self.due_since_query.take(cx.now);
        self.is_caught_up &= !self.next_due.take(cx.now);
    }

    fn may_find_jobs(&self, _: &WorkerContext) -> bool {
        !self.is_caught_up
    }
}

impl Promotion {
    /// We may have missed some, however long ago they were due.
    fn rescan(&mut self) {
        self.is_caught_up = false;
        self.tried_until = None;
    }

    /// After a lost reply, jobs of any kind may be ready.
    fn failed(&mut self, cx: &WorkerContext) {
        self.rescan();
        if !cx.connections.is_up(Self::CONNECTION) {
            cx.rules.names().iter().for_each(|kind| cx.announce(kind, 0.0));
        }
    }

    fn learn(&mut self, cx: &WorkerContext, next_due: Option<f64>) {
        self.next_due = self.due_since_query;
        if !self.earlier.is_empty() {
            self.next_due.set_sooner(cx.after(RETRY_LOCKED));
        }
        self.next_due.set_sooner(next_due.map(|due| in_own_slice(cx, cx.after(seconds(due)))));
    }

    fn promoted(&mut self, cx: &WorkerContext, _: &Promote, reply: Replied<'_, Promote>) -> Handled {
        let reply = reply.inspect_err(|_| self.failed(cx))?;
        self.earlier = reply.earlier;
        self.learn(cx, reply.next_due);
        if reply.more_due {
            self.next_due.set_sooner(if reply.jobs.is_empty() { cx.after(RETRY_LOCKED) } else { cx.now });
        }
        self.has_untried = reply.more_untried;
        if reply.more_untried {
            self.next_due.set_sooner(cx.after(RETRY_LOCKED));
            self.tried_until = None;
        }
        let (untried, due): (Vec<_>, Vec<_>) = reply.jobs.into_iter().partition(|(job, _)| reply.untried.contains(job));
        cx.made_ready(&due);
        // One by one, because all workers would hear of many, also those that can't read them.
        untried.into_iter().for_each(|job| cx.made_ready(&[job]));
        Ok(())
    }
}

/// When this worker scans for a job that is due at this time, whichever of its kinds the job has.
fn in_own_slice(cx: &WorkerContext, due: Instant) -> Instant {
    let ranks = (0..cx.rules.kinds.len()).map(|kind| cx.ranks.of_kind(kind));
    ranks.map(|rank| rank.in_own_slice(cx, LONG_TIME_SLICE, due.max(cx.now))).min().unwrap_or(due)
}
