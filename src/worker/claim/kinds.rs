//! What the worker knows of each kind. Above all, that is when to claim it next.
//!
//! Without it, each claim would have all kinds. Say a worker has 20 kinds. It has left a backlog in
//! one, which is *due*: worth a call as soon as it has a slot. It has heard of a job in another,
//! which a different worker will probably take. That kind only goes along with the next claim. The
//! other 18 cost nothing.
//!
//! All this is only a hint. If it is wrong, a job waits until the next poll.

use std::time::{Duration, Instant};

use super::other_workers::pacing::Pace;
use crate::worker::prelude::*;
use crate::worker::time_slices::TIME_SLICE;

#[derive(Clone, Copy, Default)]
pub(super) struct Kind {
    due: Timer,
    /// It goes along with any claim, even before it is due.
    may_have_jobs: bool,
    /// Its enqueues are silent, so it is due in each time slice of this worker.
    pub(super) is_busy: bool,
    /// Its jobs wait for the end of a run, as far as its last claim has seen.
    pub(super) is_full: bool,
    /// It has had jobs in shared lanes, where other kinds may wait.
    pub(super) shares_lanes: bool,
    /// The last wait for other transactions that hold its work.
    pub(super) backoff: Option<Duration>,
    pub(super) pace: Pace,
    /// The last claim with its jobs has used starts of a rate.
    pub(super) may_have_rate: bool,
    /// The exponential moving average of its runs.
    pub(super) run_time: Duration,
}

impl Kind {
    pub(super) fn is_due(&self, now: Instant) -> bool {
        self.due.has_expired(now)
    }

    /// True if a claim that is sent now has this kind.
    pub(super) fn takes_part(&self, now: Instant) -> bool {
        self.may_have_jobs || self.is_due(now)
    }

    pub(super) fn timer(&self) -> Timer {
        self.due
    }

    /// It may have jobs now. They need a claim by this time, if any.
    pub(super) fn expect_jobs(&mut self, by: impl Into<Option<Instant>>) {
        self.may_have_jobs = true;
        self.due.set_sooner(by);
    }

    /// Its jobs can't start before this time.
    pub(super) fn retry_at(&mut self, at: Instant) {
        self.due.set_sooner(at);
    }

    /// A claim or a question for it is sent. That happens now and not at the reply, so a
    /// notification that comes meanwhile stays for the next one.
    pub(super) fn forget_jobs(&mut self) {
        self.may_have_jobs = false;
        self.due.stop();
    }

    pub(super) fn run_took(&mut self, took: Duration) {
        // The average only has to tell short runs from long ones. With this bound, it recovers soon
        // from a run of an hour.
        let took = took.min(Duration::from_secs(1));
        self.run_time = self.run_time - self.run_time / 8 + took / 8;
    }
}

/// By the index of each kind.
pub(super) struct Kinds(Vec<Kind>);

impl Kinds {
    /// A new worker knows nothing, so all kinds are due.
    pub(super) fn new(kinds: usize, now: Instant) -> Self {
        Self(vec![Kind { due: Timer::at(now), ..Kind::default() }; kinds])
    }

    pub(super) fn of(&self, kind: usize) -> Kind {
        self.0.get(kind).copied().unwrap_or_default()
    }

    pub(super) fn change(&mut self, kind: usize, change: impl FnOnce(&mut Kind)) {
        self.0.get_mut(kind).map(change);
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &Kind> {
        self.0.iter()
    }
}

/// The start of this worker's next time slice for a busy kind.
pub(super) fn next_slice(cx: &WorkerContext, kind: usize) -> Instant {
    cx.ranks.of_kind(kind).next_slice(cx, TIME_SLICE, cx.now)
}

/// The kinds of this worker that have these names.
pub(super) fn indexes(cx: &WorkerContext, names: &[String]) -> impl Iterator<Item = usize> {
    names.iter().filter_map(|name| cx.rules.kind_index(name))
}
