//! Tells the other workers of jobs that this one is responsible for, but does not start.
//!
//! To avoid races, only one worker claims a new job at once, and sometimes only one knows of it. If
//! that worker is full, the job would wait for the next poll while others have free slots.
//!
//! A worker is responsible for
//!
//! * a job that it has taken from the outbox or made ready, or whose ID falls to its rank;
//! * the next job of a kind under a limit, if one of its runs has freed a permit.
//!
//! It *keeps* such a job or kind here, and forgets it when a claim has dealt with it. Otherwise it
//! sends a notification. Say job 7 falls to worker A, whose 16 slots are busy. A announces job 7 to
//! all workers at once, and B claims it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use crate::sql::notification::{ALL, Claimant};
use crate::time::later;
use crate::worker::prelude::*;

/// How long a worker with a free slot keeps a job to itself. A limit may hold the job back, and
/// another worker may free a permit.
const KEEPS_JOB: Duration = Duration::from_millis(100);

/// How long a worker without a free slot keeps a kind. Under a steady load, it is full only for a
/// moment.
const FULL_KEEPS_KIND: Duration = Duration::from_millis(60);

/// How long only this worker knows of a lane that has entered the round-robin. If the lane waits
/// for a rate, others have to learn when to try it, in case this worker dies.
const KEEPS_TURN: Duration = Duration::from_secs(1);

/// The least time between two notifications of kinds, because each lets all their workers search.
const ANNOUNCE_EVERY: Duration = Duration::from_millis(100);

#[derive(Default)]
pub(in crate::worker::claim) struct Announcer {
    jobs: BTreeMap<i64, KeptJob>,
    /// With the time since when they are kept.
    kinds: BTreeMap<usize, Instant>,
    /// For the kept kinds in which a lane has got a turn: when they are announced in any case.
    new_turns: BTreeMap<usize, Timer>,
    /// Until then, it keeps a shared lane in which any kind may wait.
    shared_lane: Timer,
    /// The names that the next notifications carry.
    unsent: BTreeSet<String>,
    /// Runs for `ANNOUNCE_EVERY` after a notification of a kind.
    announced: Timer,
}

struct KeptJob {
    kind: usize,
    until: Timer,
    known_to: KnownTo,
}

/// Who has heard of a job.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::worker::claim) enum KnownTo {
    ThisWorker,
    /// The others check it in their next time slice.
    AllWorkers,
}

impl Announcer {
    pub(in crate::worker::claim) fn keep_job(&mut self, cx: &WorkerContext, kind: usize, job: i64, known_to: KnownTo) {
        self.jobs.insert(job, KeptJob { kind, until: Timer::at(cx.after(KEEPS_JOB)), known_to });
    }

    pub(in crate::worker::claim) fn has_job(&self, job: i64) -> bool {
        self.jobs.contains_key(&job)
    }

    pub(in crate::worker::claim) fn forget_job(&mut self, job: i64) {
        self.jobs.remove(&job);
    }

    pub(in crate::worker::claim) fn keep_kind(&mut self, cx: &WorkerContext, kind: usize) {
        self.kinds.entry(kind).or_insert(cx.now);
    }

    pub(in crate::worker::claim) fn keep_new_turn(&mut self, cx: &WorkerContext, kind: usize) {
        self.keep_kind(cx, kind);
        self.new_turns.entry(kind).or_default().set_sooner(cx.after(KEEPS_TURN));
    }

    pub(in crate::worker::claim) fn forget_kind(&mut self, kind: usize) {
        self.new_turns.remove(&kind);
        self.kinds.remove(&kind);
    }

    pub(in crate::worker::claim) fn keep_shared_lane(&mut self, cx: &WorkerContext) {
        self.shared_lane.set_sooner(cx.after(FULL_KEEPS_KIND));
    }

    pub(in crate::worker::claim) fn forget_shared_lane(&mut self) {
        self.shared_lane.stop();
    }

    /// Lets the workers of this name search, or those of all kinds for [`ALL`].
    pub(in crate::worker::claim) fn announce(&mut self, name: &str) {
        self.unsent.insert(name.to_owned());
    }

    pub(in crate::worker::claim) fn is_empty(&self) -> bool {
        self.jobs.is_empty() && self.kinds.is_empty() && !self.shared_lane.is_set() && self.unsent.is_empty()
    }

    pub(in crate::worker::claim) fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        let jobs = self.jobs.values().map(|job| job.until);
        let kinds = self.kinds.values().map(|since| Timer::at(later(*since, FULL_KEEPS_KIND)));
        let new_turns = self.new_turns.values().copied();
        let next_notification = if self.unsent.is_empty() { Timer::default() } else { self.announced };
        cx.soonest(jobs.chain(kinds).chain(new_turns).chain([self.shared_lane, next_notification]))
    }

    /// `open` are the kinds for which this worker has a slot, and `skipped` the jobs that it must
    /// not claim.
    pub(in crate::worker::claim) fn tick(&mut self, cx: &WorkerContext, open: &[usize], skipped: &[i64]) {
        self.pass_on_jobs(cx, open, skipped);
        self.pass_on_kinds(cx, open);
        if self.shared_lane.has_expired(cx.now) || self.shared_lane.is_set() && !cx.is_running() {
            self.forget_shared_lane();
            self.announce(ALL);
        }
        // A worker that stops can't wait for the end of the pause.
        if !self.announced.is_running(cx.now) || !cx.is_running() {
            for name in std::mem::take(&mut self.unsent) {
                self.announced.set(cx.after(ANNOUNCE_EVERY));
                cx.out.notice(Notice::Announce(Announcement::Ready(name)));
            }
        }
    }

    fn pass_on_jobs(&mut self, cx: &WorkerContext, open: &[usize], skipped: &[i64]) {
        self.jobs.retain(|job, kept| {
            let announce = |claimant: Claimant| {
                let names = cx.rules.names_of(kept.kind).collect();
                cx.out.notice(Notice::Announce(Announcement::Job(names, *job, claimant)));
            };
            let could_start_here = open.contains(&kept.kind) && !skipped.contains(job);
            if !could_start_here {
                // Any other worker could probably start it, so all of them try at once.
                announce(Claimant::All);
                return false;
            }
            if kept.until.is_running(cx.now) {
                return true;
            }
            // It has not started in spite of a free slot, so a limit holds it back. Nobody needs
            // to hurry, but a worker that frees a permit has to know that a job waits.
            if kept.known_to == KnownTo::ThisWorker {
                announce(Claimant::None);
            }
            false
        });
    }

    fn pass_on_kinds(&mut self, cx: &WorkerContext, open: &[usize]) {
        self.kinds.retain(|kind, since| {
            let may_search_soon = cx.is_running() && (open.contains(kind) || cx.since(*since) < FULL_KEEPS_KIND);
            let has_old_turn = self.new_turns.get(kind).is_some_and(|until| !until.is_running(cx.now));
            if may_search_soon && !has_old_turn {
                return true;
            }
            self.new_turns.remove(kind);
            self.unsent.extend(cx.rules.names_of(*kind).map(str::to_owned));
            false
        });
    }
}
