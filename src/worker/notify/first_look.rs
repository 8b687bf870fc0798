//! Decides which of several idle workers looks for a single new job.
//!
//! All workers of its kind hear of the job, but only one can have it. So the worker that has found the last one looks first. It
//! tells the others which job it has taken, and whether it has room for more. They wait for a short time, each for another
//! one, and look only if the job has not been taken by then.
//!
//! So no job depends on the first worker. If it is frozen, busy or gone, another one finds the job a moment later, and is
//! the first from then on. If there is no first worker, or it has no more room, all workers look at once. They also do so
//! for several jobs that were enqueued together.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::{Duration, Instant};

use crate::job::backoff::mix;
use crate::sql::notification::{self, Notification, Room};
use crate::sql::notify::Notify;
use crate::worker::prelude::*;

/// The shortest time that a worker leaves a job to the first one, which may have to commit its results and its claim
/// before it can say that it has the job.
const SHORTEST_WAIT: Duration = Duration::from_millis(25);

/// The longest such time.
pub(crate) const LONGEST_WAIT: Duration = Duration::from_millis(45);

/// The time between two messages of a worker that has no others to tell.
const ALONE_FOR: Duration = Duration::from_secs(1);

/// The most jobs that a worker remembers or tells at once.
const MOST: usize = 64;

#[derive(Debug, Default)]
pub(super) struct FirstLook {
    /// The kinds for which another worker looks first.
    others: BTreeSet<usize>,
    /// Jobs that this worker leaves to others for a moment.
    left: BTreeMap<i64, Left>,
    /// The latest jobs that have started here. A job may end before its notification comes.
    started: VecDeque<i64>,
    /// The latest jobs that this worker looks for.
    sought: VecDeque<i64>,
    /// Jobs that this worker has taken, and that others may look for.
    taken: Vec<i64>,
    /// There may be other workers again at this time.
    alone: Timer,
    /// Counts the waits, so that each is another one.
    waits: u64,
}

#[derive(Debug)]
struct Left {
    kind: usize,
    take_over: Timer,
}

impl FirstLook {
    pub(super) fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        cx.soonest(self.left.values().map(|left| left.take_over)).filter(|_| cx.can_start_jobs())
    }

    pub(super) fn tick(&mut self, cx: &WorkerContext) {
        if self.left.values().any(|left| left.take_over.has_expired(cx.now)) {
            self.take_over(cx);
        }
    }

    /// Looks for all jobs that were left to others.
    pub(super) fn take_over(&mut self, cx: &WorkerContext) {
        for (job, left) in std::mem::take(&mut self.left) {
            remember(&mut self.sought, job);
            cx.out.notice(Notice::Ready(left.kind));
        }
    }

    pub(super) fn on_notice(&mut self, notice: &Notice) {
        match notice {
            // Some messages may be missing, so this worker does not wait for others. The server may also use IDs again.
            Notice::Connected(Link::Watch) => {
                self.others.clear();
                self.started.clear();
            }
            Notice::RunStarted(id, _) => {
                if forget(&mut self.sought, id.job) || self.left.remove(&id.job).is_some() {
                    self.tell_taken(id.job);
                } else {
                    remember(&mut self.started, id.job);
                }
            }
            _ => {}
        }
    }

    /// There was no other worker to tell.
    pub(super) fn is_alone(&mut self, cx: &WorkerContext) {
        self.alone.set(cx.after(ALONE_FOR));
    }

    /// Takes in what another worker says, or this one's own message when it comes back. The last one counts.
    pub(super) fn heard(&mut self, cx: &WorkerContext, news: &Notification, is_ours: bool) {
        let Some((room, kinds)) = &news.looks else { return };
        for kind in kinds.iter().filter_map(|kind| cx.rules.kind_index(kind)) {
            _ = if is_ours || *room == Room::Full { self.others.remove(&kind) } else { self.others.insert(kind) };
        }
        self.left.retain(|job, _| !news.taken.contains(job));
    }

    /// Returns true if another worker looks for this new job first.
    pub(super) fn leaves_to_others(&mut self, cx: &WorkerContext, job: i64, kinds: &[String]) -> bool {
        if forget(&mut self.started, job) || cx.runs.has_claim(job) {
            self.tell_taken(job);
            return true;
        }
        // No worker takes a job that lingers, so each has to learn when its batch is due.
        let is_left = |kind: &usize| self.others.contains(kind) && !cx.rules.lingers(*kind) && self.left.len() < MOST;
        let [name] = kinds else { return false };
        let Some(kind) = cx.rules.kind_index(name).filter(is_left) else {
            remember(&mut self.sought, job);
            return false;
        };
        self.waits += 1;
        let spread = u64::try_from((LONGEST_WAIT - SHORTEST_WAIT).as_micros()).unwrap_or(1);
        let more = Duration::from_micros(mix(cx.rules.seed ^ self.waits) % spread);
        self.left.insert(job, Left { kind, take_over: Timer::at(cx.after(SHORTEST_WAIT + more)) });
        true
    }

    /// Tells the others which jobs this worker has taken.
    pub(super) fn next(&mut self, cx: &WorkerContext) -> Option<Notify> {
        let taken = std::mem::take(&mut self.taken);
        if taken.is_empty() || self.alone.is_running(cx.now) {
            return None;
        }
        let room = if cx.is_running() && cx.usable_slots() > 0 { Room::Some } else { Room::Full };
        let kinds = cx.rules.names();
        let payload = notification::encode_taken(&kinds, room, &taken)?;
        Some(Notify { payload, ..Notify::new(&cx.rules.channel, &kinds, Duration::ZERO, &[]) })
    }

    fn tell_taken(&mut self, job: i64) {
        if self.taken.len() < MOST {
            self.taken.push(job);
        }
    }
}

fn remember(latest: &mut VecDeque<i64>, job: i64) {
    if latest.len() >= MOST {
        latest.pop_front();
    }
    latest.push_back(job);
}

/// Returns false if the job was not in the list.
fn forget(latest: &mut VecDeque<i64>, job: i64) -> bool {
    latest.iter().position(|it| *it == job).and_then(|at| latest.remove(at)).is_some()
}
