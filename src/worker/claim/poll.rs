//! Decides when to poll: are there jobs, and when will there be some?
//!
//! An empty reply to a claim doesn't tell why. So the worker polls before it goes idle, and again after each `poll_max`.
//!
//! Polls also check for expired leases of other workers, and so do claims, once a second. While an old snapshot keeps deleted rows
//! in the index, each check steps over them (measured: 1.3 ms for 15,000 rows, beside a claim of 0.2 ms). If that takes long,
//! most polls look back only to the last one.

use std::time::{Duration, Instant};

use crate::job::lost_claim::UNBOUNDED;
use crate::time::later;
use crate::worker::look_back::{LookBack, SLOW};
use crate::worker::prelude::*;
use crate::worker::queries::next_work::NextWork;

/// The shortest time between two claims that also check for expired leases.
const CHECK_LEASES_EVERY: Duration = Duration::from_secs(1);

/// The shortest time between two polls of a busy worker. Otherwise a very short `poll_max` would leave no time for jobs.
const BUSY_INTERVAL: Duration = Duration::from_millis(50);

/// The shortest time between two polls that ask why a claim for new jobs was short.
const REST: Duration = Duration::from_millis(500);

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Urgency {
    NotDue,
    WhenIdle,
    /// `poll_max` has passed.
    Due,
}

pub(super) struct Poll {
    urgency: Urgency,
    is_first: bool,
    interval: Timer,
    busy_interval: Timer,
    rest: Timer,
    /// The end of the rest, if a poll waits for it.
    put_off: Timer,
    /// How far polls look back while they are slow.
    slow: Option<LookBack>,
    /// How far claims look back.
    leases: LookBack,
    leases_checked: Timer,
    wakes_checked: Timer,
}

impl Poll {
    pub(super) fn new(cx: &WorkerContext) -> Self {
        let interval = Timer::at(cx.after(cx.rules.config.poll_max));
        let (busy_interval, slow, leases, leases_checked, wakes_checked) = Default::default();
        Self {
            urgency: Urgency::WhenIdle,
            is_first: true,
            interval,
            busy_interval,
            rest: Timer::default(),
            put_off: Timer::default(),
            slow,
            leases,
            leases_checked,
            wakes_checked,
        }
    }

    pub(super) fn want(&mut self) {
        self.urgency = self.urgency.max(Urgency::WhenIdle);
    }

    pub(super) fn want_after_rest(&mut self, cx: &WorkerContext) {
        if self.rest.is_running(cx.now) {
            self.put_off = self.rest;
        } else {
            self.rest.set(cx.after(REST));
            self.want();
        }
    }

    /// The first poll no longer waits for an idle moment.
    pub(super) fn hurry_first(&mut self) {
        if self.is_first {
            self.urgency = Urgency::Due;
        }
    }

    pub(super) fn is_wanted(&self) -> bool {
        self.urgency != Urgency::NotDue
    }

    /// True if even a busy worker has to poll.
    pub(super) fn is_due(&self, cx: &WorkerContext) -> bool {
        self.urgency == Urgency::Due && !self.busy_interval.is_running(cx.now)
    }

    pub(super) fn failed(&mut self, cx: &WorkerContext) {
        self.busy_interval.set(cx.after(BUSY_INTERVAL));
        self.want();
    }

    pub(super) fn answered(&mut self, cx: &WorkerContext, sent_at: Instant, sent: &NextWork) {
        self.is_first = false;
        self.busy_interval.set(cx.after(BUSY_INTERVAL));
        if sent.look_back >= UNBOUNDED {
            let took = cx.on_server(Link::Work, sent_at);
            self.slow = (took > SLOW).then(|| LookBack::after_unbounded(sent_at, took));
            // Claims wait longer, so that they leave the next such check to a poll.
            self.leases = LookBack::after_unbounded(sent_at, took.saturating_mul(2));
        } else if let Some(slow) = &mut self.slow {
            slow.searched(sent_at, sent.look_back);
        }
    }

    pub(super) fn timers(&self) -> [Timer; 2] {
        [self.interval, self.put_off]
    }

    pub(super) fn restart_interval(&mut self, cx: &WorkerContext) {
        self.interval.set(cx.after(cx.rules.config.poll_max));
    }

    /// Returns true if `poll_max` has passed.
    pub(super) fn tick(&mut self, cx: &WorkerContext) -> bool {
        if self.put_off.take(cx.now) {
            self.want_after_rest(cx);
        }
        let has_passed = self.interval.has_expired(cx.now);
        if has_passed {
            self.urgency = Urgency::Due;
            self.restart_interval(cx);
        }
        has_passed
    }

    pub(super) fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice) {
        match notice {
            Notice::PollWanted => {
                self.want();
                self.wakes_checked.stop();
            }
            Notice::LeasesScanned => self.leases.searched(cx.now, self.leases.since_last(cx.now)),
            Notice::Rescan => {
                self.want();
                self.slow = None;
                self.wakes_checked.stop();
            }
            _ => {}
        }
    }

    /// If it is time to poll: how many seconds to look back.
    pub(super) fn start(&mut self, cx: &WorkerContext, is_idle: bool) -> Option<f64> {
        (is_idle && self.is_wanted() || self.is_due(cx)).then(|| {
            self.urgency = Urgency::NotDue;
            cx.out.notice(Notice::PollSent);
            self.slow.as_ref().map_or(UNBOUNDED, |slow| slow.since_last(cx.now))
        })
    }

    /// True if the poll that starts now checks the table `wake`. That steps over deleted rows, too, so few polls do.
    pub(super) fn checks_wakes(&mut self, cx: &WorkerContext) -> bool {
        let is_due = !self.wakes_checked.is_running(cx.now);
        if is_due {
            self.wakes_checked.set(cx.after(CHECK_LEASES_EVERY.min(cx.rules.config.poll_max / 10)));
        }
        is_due
    }

    /// How many seconds the next claim looks back for expired leases. 0 if another claim has just checked.
    pub(super) fn look_back_of_claim(&self, cx: &WorkerContext) -> f64 {
        if self.leases_checked.is_running(cx.now) { 0.0 } else { self.leases.since_last(cx.now) }
    }

    pub(super) fn claim_checked(&mut self, cx: &WorkerContext, sent_at: Instant, look_back: f64, found: bool) {
        if look_back > 0.0 {
            self.leases_checked.set(later(sent_at, CHECK_LEASES_EVERY));
            if found { cx.out.notice(Notice::LeaseExpired) } else { self.leases.searched(sent_at, look_back) }
        }
    }
}
