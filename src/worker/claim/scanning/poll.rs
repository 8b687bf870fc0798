//! Decides when to poll, which is the safety net below the notifications.
//!
//! Notifications get lost, and nothing at all is sent when a worker dies and its leases expire. So
//! after each `poll_max` the worker searches all its kinds, whatever it has heard. It also sends a
//! read-only *poll* (`next_work.sql`), which asks when the next delayed job is due, and whether a
//! lease has expired. With a `poll_max` of 30 s, a lost notification thus delays a job by up to
//! about 30 s.
//!
//! A worker that wants to listen but can't, as behind a pooler, polls each second instead.
//!
//! A busy worker's claims check for expired leases, too, once a second. While an old snapshot keeps
//! deleted rows in the index, each check steps over them (measured: 1.3 ms for 15,000 rows, beside
//! a claim of 0.2 ms). So most claims only look back to the last check. If polls get slow, most of
//! them do the same (`look_back.rs`).

use std::time::{Duration, Instant};

use super::look_back::{LookBack, SLOW};
use crate::job::lost_claim::UNBOUNDED;
use crate::time::later;
use crate::worker::prelude::*;
use crate::worker::queries::next_work::NextWork;

/// The shortest time between two claims that also check for expired leases.
const CHECK_LEASES_EVERY: Duration = Duration::from_secs(1);

/// The longest time between two polls while the worker can't listen.
const INTERVAL_WITHOUT_NOTIFICATIONS: Duration = Duration::from_secs(1);

/// The shortest time between two polls of a busy worker. Otherwise a very short `poll_max` would
/// leave no time for jobs.
const BUSY_INTERVAL: Duration = Duration::from_millis(50);

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Urgency {
    NotDue,
    /// Another part wants a poll, but claims and results go first.
    WhenIdle,
    /// The time between two polls has passed.
    Due,
}

pub(in crate::worker) struct Poll {
    urgency: Urgency,
    interval: Timer,
    /// Runs only while the worker can't listen.
    short_interval: Timer,
    busy_interval: Timer,
    /// How far polls look back while they are slow. `None`: without a bound.
    slow: Option<LookBack>,
    /// How far claims look back.
    leases: LookBack,
    leases_checked: Timer,
}

impl Poll {
    pub(in crate::worker::claim) fn new(cx: &WorkerContext) -> Self {
        Self {
            urgency: Urgency::WhenIdle,
            interval: Timer::at(cx.after(cx.rules.config.poll_max)),
            short_interval: Timer::default(),
            busy_interval: Timer::default(),
            slow: None,
            leases: LookBack::default(),
            leases_checked: Timer::default(),
        }
    }

    fn want(&mut self) {
        self.urgency = self.urgency.max(Urgency::WhenIdle);
    }

    pub(in crate::worker::claim) fn is_wanted(&self) -> bool {
        self.urgency != Urgency::NotDue
    }

    /// True if even a busy worker has to poll.
    pub(in crate::worker) fn is_due(&self, cx: &WorkerContext) -> bool {
        cx.is_running() && self.urgency == Urgency::Due && !self.busy_interval.is_running(cx.now)
    }

    /// The poll to send now, if there is nothing to claim or if it [is due](Self::is_due).
    pub(in crate::worker) fn start(&mut self, cx: &WorkerContext) -> Option<NextWork> {
        // A full worker could do nothing with the answer, so it only polls when it has to.
        let is_useful = self.is_wanted() && cx.can_start_jobs();
        if !is_useful && !self.is_due(cx) {
            return None;
        }
        self.urgency = Urgency::NotDue;
        cx.out.notice(Notice::PollSent);
        Some(NextWork {
            kinds: cx.rules.names(),
            worker: cx.rules.worker.clone(),
            look_back: self.slow.as_ref().map_or(UNBOUNDED, |slow| slow.since_last(cx.now)),
            horizon: cx.rules.config.poll_max.as_secs_f64(),
        })
    }

    pub(in crate::worker) fn answered(
        &mut self,
        cx: &WorkerContext,
        sent_at: Instant,
        sent: &NextWork,
        reply: Replied<'_, NextWork>,
    ) -> Handled {
        self.busy_interval.set(cx.after(BUSY_INTERVAL));
        // A poll that has failed is sent again.
        if reply.is_err() {
            self.want();
        }
        cx.out.notice(Notice::Polled(reply?));
        // Only a poll without a bound shows how many deleted rows are in the way.
        if sent.look_back >= UNBOUNDED {
            let took = cx.on_server(ConnectionId::Work, sent_at);
            self.slow = (took > SLOW).then(|| LookBack::after_unbounded(sent_at, took));
            // Claims wait longer, so that they leave the next such check to a poll.
            self.leases = LookBack::after_unbounded(sent_at, took.saturating_mul(2));
        } else if let Some(slow) = &mut self.slow {
            slow.searched(sent_at, sent.look_back);
        }
        Ok(())
    }

    pub(in crate::worker::claim) fn timers(&self) -> [Timer; 2] {
        [self.interval, self.short_interval]
    }

    /// Returns true if the time between two polls has passed.
    pub(in crate::worker::claim) fn tick(&mut self, cx: &WorkerContext) -> bool {
        let has_passed = self.interval.has_expired(cx.now) || self.short_interval.has_expired(cx.now);
        if has_passed {
            self.urgency = Urgency::Due;
            // Workers that have started together should not all search at the same moment.
            self.interval.set(cx.ranks.in_fleet.once_in(cx, cx.rules.config.poll_max));
            self.short_interval.stop();
        }
        if cx.hears_notifications() || !cx.connections.wants_to_listen() {
            self.short_interval.stop();
        } else if !self.short_interval.is_set() {
            self.short_interval.set(cx.ranks.in_fleet.once_in(cx, INTERVAL_WITHOUT_NOTIFICATIONS));
        }
        has_passed
    }

    pub(in crate::worker::claim) fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice) {
        match notice {
            Notice::PollWanted => self.want(),
            // Recovery has just checked the leases, so the next claim need not look further back.
            Notice::LeasesScanned => self.leases.searched(cx.now, self.leases.since_last(cx.now)),
            Notice::Rescan => {
                self.want();
                self.slow = None;
            }
            _ => {}
        }
    }

    /// How many seconds the next claim looks back for expired leases. 0 if another claim has just
    /// checked.
    pub(in crate::worker::claim) fn look_back_of_claim(&self, cx: &WorkerContext) -> f64 {
        if self.leases_checked.is_running(cx.now) { 0.0 } else { self.leases.since_last(cx.now) }
    }

    /// A claim has looked back so many seconds, and has `found` an expired lease or not.
    pub(in crate::worker::claim) fn claim_checked(
        &mut self,
        cx: &WorkerContext,
        sent_at: Instant,
        look_back: f64,
        found: bool,
    ) {
        if look_back > 0.0 {
            self.leases_checked.set(later(sent_at, CHECK_LEASES_EVERY));
            if found {
                // The bound stays, so that later checks see this lease until it is recovered.
                cx.out.notice(Notice::LeaseExpired);
            } else {
                self.leases.searched(sent_at, look_back);
            }
        }
    }
}
