//! Announces work that this worker is responsible for, but does not start.
//!
//! It is responsible for a job that it has taken from the outbox or made ready, or that falls to its rank. It is also responsible for
//! the next job under a limit that it has freed.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use crate::sql::notification::{ALL, Claimant};
use crate::time::later;
use crate::worker::prelude::*;

/// How long a worker with a free slot keeps a job to itself. A limit may hold it back, and another worker may free that.
const KEEPS_JOB: Duration = Duration::from_millis(100);

/// How long a worker without a free slot keeps a kind. In a stream of jobs, it is full only for a moment.
const FULL_KEEPS_KIND: Duration = Duration::from_millis(60);

/// How long only this worker knows of a lane that has got a turn. If that waits for a rate, others need its time, in case this one dies.
const KEEPS_TURN: Duration = Duration::from_secs(1);

/// The least time between two notifications of kinds, because each lets all their workers search.
const ANNOUNCE_EVERY: Duration = Duration::from_millis(100);

#[derive(Default)]
pub(super) struct Handover {
    jobs: BTreeMap<i64, Kept>,
    /// With the time since when they are kept.
    kinds: BTreeMap<usize, Instant>,
    /// When those of them are announced in which a lane has got a turn.
    new_turns: BTreeMap<usize, Timer>,
    /// Until then, it keeps a shared lane in which any kind may wait.
    shared_lane: Timer,
    unsent: BTreeSet<String>,
    announced: Timer,
}

struct Kept {
    kind: usize,
    until: Timer,
    is_untold: bool,
}

impl Handover {
    pub(super) fn keep_job(&mut self, cx: &WorkerContext, kind: usize, job: i64, is_untold: bool) {
        self.jobs.insert(job, Kept { kind, until: Timer::at(cx.after(KEEPS_JOB)), is_untold });
    }

    pub(super) fn has_job(&self, job: i64) -> bool {
        self.jobs.contains_key(&job)
    }

    pub(super) fn forget_job(&mut self, job: i64) {
        self.jobs.remove(&job);
    }

    pub(super) fn keep_kind(&mut self, cx: &WorkerContext, kind: usize) {
        self.kinds.entry(kind).or_insert(cx.now);
    }

    pub(super) fn keep_new_turn(&mut self, cx: &WorkerContext, kind: usize) {
        self.keep_kind(cx, kind);
        self.new_turns.entry(kind).or_default().set_sooner(cx.after(KEEPS_TURN));
    }

    pub(super) fn forget_kind(&mut self, kind: usize) {
        self.new_turns.remove(&kind);
        self.kinds.remove(&kind);
    }

    pub(super) fn keep_shared_lane(&mut self, cx: &WorkerContext) {
        self.shared_lane.set_sooner(cx.after(FULL_KEEPS_KIND));
    }

    pub(super) fn forget_shared_lane(&mut self) {
        self.shared_lane.stop();
    }

    pub(super) fn announce(&mut self, name: &str) {
        self.unsent.insert(name.to_owned());
    }

    pub(super) fn is_empty(&self) -> bool {
        self.jobs.is_empty() && self.kinds.is_empty() && !self.shared_lane.is_set() && self.unsent.is_empty()
    }

    pub(super) fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        let kinds = self.kinds.values().map(|since| Timer::at(later(*since, FULL_KEEPS_KIND)));
        let kinds = kinds.chain(self.new_turns.values().copied());
        let kept = self.jobs.values().map(|it| it.until).chain(kinds).chain([self.shared_lane]);
        cx.soonest(kept.chain(self.unsent.first().map(|_| self.announced)))
    }

    /// `open` are the kinds for which this worker has a slot, and `skipped` the jobs that it must not claim.
    pub(super) fn tick(&mut self, cx: &WorkerContext, open: &[usize], skipped: &[i64]) {
        self.jobs.retain(|job, kept| {
            let claimant = match open.contains(&kept.kind) && !skipped.contains(job) {
                true if kept.until.is_running(cx.now) => return true,
                true if !kept.is_untold => return false,
                true => Claimant::None,
                false => Claimant::All,
            };
            cx.out.notice(Notice::Announce(Announcement::Job(cx.rules.names_of(kept.kind).collect(), *job, claimant)));
            false
        });
        self.kinds.retain(|kind, since| {
            let keeps = cx.is_running()
                && (open.contains(kind) || cx.since(*since) < FULL_KEEPS_KIND)
                && self.new_turns.get(kind).is_none_or(|until| until.is_running(cx.now));
            if !keeps {
                self.new_turns.remove(kind);
                self.unsent.extend(cx.rules.names_of(*kind).map(str::to_owned));
            }
            keeps
        });
        if self.shared_lane.has_expired(cx.now) || self.shared_lane.is_set() && !cx.is_running() {
            self.forget_shared_lane();
            self.announce(ALL);
        }
        if !self.announced.is_running(cx.now) || !cx.is_running() {
            for name in std::mem::take(&mut self.unsent) {
                self.announced.set(cx.after(ANNOUNCE_EVERY));
                cx.out.notice(Notice::Announce(Announcement::Ready(name)));
            }
        }
    }
}
