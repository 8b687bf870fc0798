//! What the worker knows about the jobs of each kind. It is only a hint, because each poll searches all kinds.

use std::time::Instant;

use crate::worker::timer::Timer;

/// More named jobs of one kind than this are a backlog.
const MOST_KNOWN_IDS: usize = 256;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum State {
    /// No job can start until there is news, or until a job ends that counts for a limit.
    Idle,
    /// A rate, a lock or a linger holds its jobs back until a known time.
    Blocked,
    /// Only jobs with known IDs may be ready. Until they are due, they are left to the worker whose turn it is.
    KnownIds { are_due: bool },
    /// Only a search can tell which jobs may start.
    Backlog,
}

/// By kind. A claim takes what it is sent for, so news that comes while it is in flight stays for the next one.
pub(super) struct Readiness(Vec<Kind>);

#[derive(Clone, Default)]
struct Kind {
    search: Timer,
    known_ids: Vec<i64>,
    known_ids_due: Timer,
}

impl Readiness {
    pub(super) fn new(kinds: usize, now: Instant) -> Self {
        Self(vec![Kind { search: Timer::at(now), ..Kind::default() }; kinds])
    }

    pub(super) fn state(&self, kind: usize, now: Instant) -> State {
        match self.0.get(kind) {
            Some(it) if it.search.has_expired(now) => State::Backlog,
            Some(it) if !it.known_ids.is_empty() => State::KnownIds { are_due: it.known_ids_due.has_expired(now) },
            Some(it) if it.search.is_set() => State::Blocked,
            _ => State::Idle,
        }
    }

    /// True if this kind is worth a call of its own.
    pub(super) fn is_due(&self, kind: usize, now: Instant) -> bool {
        matches!(self.state(kind, now), State::Backlog | State::KnownIds { are_due: true })
    }

    pub(super) fn timers(&self) -> impl Iterator<Item = Timer> {
        self.0.iter().flat_map(|it| [it.search, it.known_ids_due])
    }

    /// The kind needs a search at this time, unless it needs one before.
    pub(super) fn search_at(&mut self, kind: usize, at: impl Into<Option<Instant>>) {
        if let Some(it) = self.0.get_mut(kind) {
            it.search.set_sooner(at);
        }
    }

    /// This job has to be checked by `due`. Returns false if the kind has too many.
    pub(super) fn add_known_id(&mut self, kind: usize, job: i64, due: Instant) -> bool {
        let Some(it) = self.0.get_mut(kind).filter(|it| it.known_ids.len() < MOST_KNOWN_IDS) else { return false };
        it.known_ids.push(job);
        it.known_ids_due.set_sooner(due);
        true
    }

    /// For a claim by ID.
    pub(super) fn take_known_ids(&mut self, kind: usize) -> Vec<i64> {
        let Some(it) = self.0.get_mut(kind) else { return Vec::new() };
        it.known_ids_due.stop();
        std::mem::take(&mut it.known_ids)
    }

    /// For a search. Returns the named jobs, and when they were due.
    pub(super) fn take_all(&mut self, kind: usize) -> (Vec<i64>, Timer) {
        let taken = self.0.get_mut(kind).map(std::mem::take).unwrap_or_default();
        (taken.known_ids, taken.known_ids_due)
    }
}
