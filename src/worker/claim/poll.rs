//! Decides when to poll, which is the safety net below the notifications.
//!
//! Notifications get lost, and nothing at all is sent when a worker dies and its leases expire. So
//! after each `poll_max` the worker claims all its kinds, whatever it has heard. It also sends a
//! read-only *poll* (`next_work.sql`), which asks when the next delayed job is due, and whether a
//! lease has expired. With a `poll_max` of 30 s, a lost notification thus delays a job by up to
//! about 30 s.
//!
//! A worker that wants to listen but can't, as behind a pooler, polls each second instead.

use std::time::Duration;

use crate::worker::prelude::*;
use crate::worker::queries::next_work::NextWork;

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
    /// The time between two polls has passed, or the lease of another worker may have ended.
    Due,
}

pub(in crate::worker) struct Poll {
    urgency: Urgency,
    interval: Timer,
    /// Runs only while the worker can't listen.
    short_interval: Timer,
    busy_interval: Timer,
}

impl Poll {
    pub(super) fn new(cx: &WorkerContext) -> Self {
        Self {
            urgency: Urgency::WhenIdle,
            interval: Timer::at(cx.after(cx.rules.config.poll_max)),
            short_interval: Timer::default(),
            busy_interval: Timer::default(),
        }
    }

    fn want(&mut self) {
        self.urgency = self.urgency.max(Urgency::WhenIdle);
    }

    pub(super) fn is_wanted(&self) -> bool {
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
        let interval = if self.short_interval.is_set() { INTERVAL_WITHOUT_NOTIFICATIONS } else { Duration::MAX };
        Some(NextWork {
            kinds: cx.rules.names(),
            worker: cx.rules.worker.clone(),
            // The next poll may be late, for example behind a slow claim.
            horizon: 2.0 * interval.min(cx.rules.config.poll_max).as_secs_f64(),
        })
    }

    pub(in crate::worker) fn answered(&mut self, cx: &WorkerContext, reply: Replied<'_, NextWork>) -> Handled {
        self.busy_interval.set(cx.after(BUSY_INTERVAL));
        // A poll that has failed is sent again.
        if reply.is_err() {
            self.want();
        }
        cx.out.notice(Notice::Polled(reply?));
        Ok(())
    }

    pub(super) fn timers(&self) -> [Timer; 2] {
        [self.interval, self.short_interval]
    }

    /// Returns true if the time between two polls has passed.
    pub(super) fn tick(&mut self, cx: &WorkerContext) -> bool {
        let has_passed = self.interval.has_expired(cx.now) || self.short_interval.has_expired(cx.now);
        if has_passed {
            self.urgency = Urgency::Due;
            // Workers that have started together should not all claim at the same moment.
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

    pub(super) fn on_notice(&mut self, notice: &Notice) {
        match notice {
            Notice::PollWanted | Notice::Rescan => self.want(),
            Notice::LeaseMayEnd => self.urgency = Urgency::Due,
            _ => {}
        }
    }
}
