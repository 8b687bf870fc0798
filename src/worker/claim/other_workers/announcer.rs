//! Tells the other workers of jobs that this one is responsible for, but does not start.
//!
//! To avoid races, only one worker claims a new job at once, and sometimes only one knows of it. If
//! that worker is full, the job would wait for the next poll while others have free slots.
//!
//! A worker is responsible for
//!
//! * a job that it has made ready, or whose lot falls to its rank;
//! * the next job of a kind under a limit, if one of its runs has freed a permit.
//!
//! It *keeps* the kind of such a job here, and forgets it when a claim has left nothing new.
//! Otherwise it sends a notification. Say a job of `mail` falls to worker A, whose 16 slots are
//! taken. A announces `mail` to all workers at once, and B claims the job.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use crate::sql::notification::ALL;
use crate::time::later;
use crate::worker::prelude::*;

/// How long a worker with a free slot keeps a job to itself, as while the job lingers or is locked.
const KEEPS_FOR: Duration = Duration::from_millis(100);

/// The least time between two notifications, because each lets all workers of its kinds claim.
const ANNOUNCE_EVERY: Duration = Duration::from_millis(100);

#[derive(Default)]
pub(in crate::worker::claim) struct Announcer {
    kinds: BTreeMap<usize, Kept>,
    /// Until then, it keeps a shared lane in which any kind may wait.
    shared_lane: Timer,
    /// The names that the next notifications carry.
    unsent: BTreeSet<String>,
    /// Runs for `ANNOUNCE_EVERY` after a notification.
    announced: Timer,
}

struct Kept {
    /// When it has become responsible for the first and for the last of its jobs.
    first: Instant,
    last: Instant,
    known_to: KnownTo,
}

/// Who has heard of a job.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::worker::claim) enum KnownTo {
    ThisWorker,
    /// The others claim it in their next time slices.
    AllWorkers,
}

/// What a claim has left of a kind.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::worker::claim) enum Left {
    Ready,
    Locked,
    /// Jobs that this worker must not take, or the first ones that wait for a limit. Another worker
    /// may free their permit, or may outlive this one.
    ForOthers,
    NothingNew,
}

impl Announcer {
    pub(in crate::worker::claim) fn keep(&mut self, kind: usize, known_to: KnownTo, at: Instant) {
        let kept = self.kinds.entry(kind).or_insert(Kept { first: at, last: at, known_to });
        kept.last = kept.last.max(at);
        kept.known_to = kept.known_to.min(known_to);
    }

    /// Learns what a claim or a question, sent at `sent_at`, has left of the kind.
    pub(in crate::worker::claim) fn claimed(&mut self, cx: &WorkerContext, kind: usize, sent_at: Instant, left: Left) {
        let Some(kept) = self.kinds.get_mut(&kind) else { return };
        if matches!(left, Left::Ready | Left::Locked) {
            return;
        }
        if left == Left::ForOthers && kept.known_to == KnownTo::ThisWorker {
            self.unsent.extend(cx.rules.names_of(kind).map(str::to_owned));
        }
        // The claim has not seen the jobs that have come meanwhile.
        kept.first = kept.last;
        if kept.last <= sent_at {
            self.kinds.remove(&kind);
        }
    }

    /// A claim has left the changes of a shared lane, or not. The next one will probably get it. If
    /// all workers claimed all kinds at once, they would lock further lanes, and leave more.
    pub(in crate::worker::claim) fn left_shared_lane(&mut self, cx: &WorkerContext, has_left: bool) {
        if has_left { self.shared_lane.set_sooner(cx.after(KEEPS_FOR)) } else { self.shared_lane.stop() }
    }

    /// Lets the workers of this name claim, or those of all kinds for [`ALL`].
    pub(in crate::worker::claim) fn announce(&mut self, name: &str) {
        self.unsent.insert(name.to_owned());
    }

    pub(in crate::worker::claim) fn is_empty(&self) -> bool {
        self.kinds.is_empty() && !self.shared_lane.is_set() && self.unsent.is_empty()
    }

    pub(in crate::worker::claim) fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        let kinds = self.kinds.values().map(|kept| Timer::at(later(kept.first, KEEPS_FOR)));
        let next_notification = if self.unsent.is_empty() { Timer::default() } else { self.announced };
        cx.soonest(kinds.chain([self.shared_lane, next_notification]))
    }

    /// `open` are the kinds for which this worker has a slot.
    pub(in crate::worker::claim) fn tick(&mut self, cx: &WorkerContext, open: &[usize]) {
        self.kinds.retain(|kind, kept| {
            let has_slot = open.contains(kind);
            if has_slot && cx.since(kept.first) < KEEPS_FOR {
                return true;
            }
            // If it had a slot, other workers could not start the job either.
            if !has_slot || kept.known_to == KnownTo::ThisWorker {
                self.unsent.extend(cx.rules.names_of(*kind).map(str::to_owned));
            }
            false
        });
        if self.shared_lane.has_expired(cx.now) || self.shared_lane.is_set() && !cx.is_running() {
            self.shared_lane.stop();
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
}
