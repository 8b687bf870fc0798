//! Decides when to poll: are there due jobs, and when will there be some?
//!
//! After each `poll_max`, the worker polls and searches all its kinds, whatever it has heard.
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

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Urgency {
    NotDue,
    WhenIdle,
    /// `poll_max` has passed.
    Due,
}

pub(in crate::worker) struct Poll {
    urgency: Urgency,
    interval: Timer,
    busy_interval: Timer,
    /// How far polls look back while they are slow.
    slow: Option<LookBack>,
    /// How far claims look back.
    leases: LookBack,
    leases_checked: Timer,
}

impl Poll {
    pub(super) fn new(cx: &WorkerContext) -> Self {
        Self {
            urgency: Urgency::WhenIdle,
            interval: Timer::at(cx.after(cx.rules.config.poll_max)),
            busy_interval: Timer::default(),
            slow: None,
            leases: LookBack::default(),
            leases_checked: Timer::default(),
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

    pub(in crate::worker) fn answered(
        &mut self,
        cx: &WorkerContext,
        sent_at: Instant,
        sent: &NextWork,
        reply: Replied<'_, NextWork>,
    ) -> Handled {
        self.busy_interval.set(cx.after(BUSY_INTERVAL));
        cx.out.notice(Notice::Polled(reply.inspect_err(|_| self.want())?));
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

    pub(super) fn timer(&self) -> Timer {
        self.interval
    }

    /// Returns true if `poll_max` has passed.
    pub(super) fn tick(&mut self, cx: &WorkerContext) -> bool {
        let has_passed = self.interval.has_expired(cx.now);
        if has_passed {
            self.urgency = Urgency::Due;
            self.interval.set(cx.ranks.in_fleet.once_in(cx, cx.rules.config.poll_max));
        }
        has_passed
    }

    pub(super) fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice) {
        match notice {
            Notice::PollWanted => self.want(),
            Notice::LeasesScanned => self.leases.searched(cx.now, self.leases.since_last(cx.now)),
            Notice::Rescan => {
                self.want();
                self.slow = None;
            }
            _ => {}
        }
    }

    /// The poll to send now, if there is nothing to claim or if it [is due](Self::is_due).
    pub(in crate::worker) fn start(&mut self, cx: &WorkerContext) -> Option<NextWork> {
        (cx.can_start_jobs() && self.is_wanted() || self.is_due(cx)).then(|| {
            self.urgency = Urgency::NotDue;
            cx.out.notice(Notice::PollSent);
            NextWork {
                kinds: cx.rules.names(),
                worker: cx.rules.worker.clone(),
                look_back: self.slow.as_ref().map_or(UNBOUNDED, |slow| slow.since_last(cx.now)),
                horizon: cx.rules.config.poll_max.as_secs_f64(),
            }
        })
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
