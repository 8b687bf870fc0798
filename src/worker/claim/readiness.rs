//! What the worker knows about the jobs of each kind.
//!
//! Without it, each claim would have to search all kinds. Say a worker has 20 kinds, has heard of
//! jobs 7 and 8 in one of them, and has left a backlog in another. The first is in the state
//! `KnownIds`, the second in `Backlog`, and the other 18 are `Idle` and cost nothing.
//!
//! The state is derived from two things: a time for the next search, and a list of IDs. It is only
//! a hint. If it is wrong, a job waits until the next poll, which searches all kinds.

use std::time::Instant;

use crate::worker::timer::Timer;

/// More announced jobs of one kind than this are a backlog. Each claim by ID carries all of them.
const MOST_KNOWN_IDS: usize = 256;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum State {
    /// No job can start until a notification comes, or until a job ends that counts for a limit.
    Idle,
    /// A rate, a lock or a linger holds its jobs back until a known time.
    Blocked,
    /// Only jobs with known IDs may be ready. Until they are due, they are left to another worker.
    KnownIds { are_due: bool },
    /// Only a search can tell which jobs may start.
    Backlog,
}

/// By kind. A claim takes the entries of its kinds when it is sent, and not when it is answered. So
/// a notification that comes while it is in flight stays for the next one.
pub(super) struct Readiness(Vec<Kind>);

#[derive(Clone, Default)]
struct Kind {
    search: Timer,
    known_ids: Vec<i64>,
    known_ids_due: Timer,
}

impl Readiness {
    /// A new worker knows nothing, so it searches all kinds.
    pub(super) fn new(kinds: usize, now: Instant) -> Self {
        Self(vec![Kind { search: Timer::at(now), ..Kind::default() }; kinds])
    }

    pub(super) fn state(&self, kind: usize, now: Instant) -> State {
        let Some(kind) = self.0.get(kind) else { return State::Idle };
        if kind.search.has_expired(now) {
            // The search will also find the jobs with known IDs.
            State::Backlog
        } else if !kind.known_ids.is_empty() {
            // Even if the kind is blocked, a new job may be in a lane that is not.
            State::KnownIds { are_due: kind.known_ids_due.has_expired(now) }
        } else if kind.search.is_set() {
            State::Blocked
        } else {
            State::Idle
        }
    }

    /// True if this kind is worth a call of its own.
    pub(super) fn is_due(&self, kind: usize, now: Instant) -> bool {
        matches!(self.state(kind, now), State::Backlog | State::KnownIds { are_due: true })
    }

    pub(super) fn timers(&self) -> impl Iterator<Item = Timer> {
        self.0.iter().flat_map(|kind| [kind.search, kind.known_ids_due])
    }

    /// The kind needs a search at this time, unless it needs one before.
    pub(super) fn search_at(&mut self, kind: usize, at: impl Into<Option<Instant>>) {
        if let Some(kind) = self.0.get_mut(kind) {
            kind.search.set_sooner(at);
        }
    }

    /// This job has to be checked by `due`. Returns false if the kind has too many.
    pub(super) fn add_known_id(&mut self, kind: usize, job: i64, due: Instant) -> bool {
        let Some(kind) = self.0.get_mut(kind) else { return false };
        if kind.known_ids.len() >= MOST_KNOWN_IDS {
            return false;
        }
        kind.known_ids.push(job);
        kind.known_ids_due.set_sooner(due);
        true
    }

    /// For a claim by ID. A search that is planned for later stays.
    pub(super) fn take_known_ids(&mut self, kind: usize) -> Vec<i64> {
        let Some(kind) = self.0.get_mut(kind) else { return Vec::new() };
        kind.known_ids_due.stop();
        std::mem::take(&mut kind.known_ids)
    }

    /// For a search, which makes the kind idle. Returns the known IDs.
    pub(super) fn take_all(&mut self, kind: usize) -> Vec<i64> {
        self.0.get_mut(kind).map(std::mem::take).unwrap_or_default().known_ids
    }
}
