//! Says whose time slice it is, so that workers don't race for the same jobs.
//!
//! The server's clock is divided into equal time slices, which go to the workers in the order of
//! their ranks. A wrong rank costs only time, because locks decide who gets a job.

use std::time::{Duration, Instant};

use super::Rules;
use super::context::WorkerContext;
use super::queries::peers::Peer;
use crate::job::backoff::mix;
use crate::sql::interest::fnv_1a;
use crate::time::later;

/// The slice for work that is always there: busy kinds, and jobs behind a rate.
pub(crate) const TIME_SLICE: Duration = Duration::from_millis(20);

/// The slice for work that another worker has probably done.
pub(crate) const LONG_TIME_SLICE: Duration = Duration::from_millis(100);

/// The position of this worker among some workers.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Rank {
    before: u32,
    others: u32,
}

/// A worker that knows of no others has all time slices.
#[derive(Debug, Default)]
pub(crate) struct Ranks {
    pub(crate) in_fleet: Rank,
    by_kind: Vec<Rank>,
}

impl Ranks {
    pub(super) fn new(rules: &Rules, peers: &[Peer]) -> Self {
        let by_kind = rules.kinds.iter().map(|rule| {
            Rank::among(&rules.worker, peers.iter().filter(|peer| peer.kinds.iter().any(|name| name == rule.kind)))
        });
        Self { in_fleet: Rank::among(&rules.worker, peers.iter()), by_kind: by_kind.collect() }
    }

    pub(crate) fn of_kind(&self, kind: usize) -> Rank {
        self.by_kind.get(kind).copied().unwrap_or_default()
    }
}

impl Rank {
    fn among<'a>(worker: &str, peers: impl Iterator<Item = &'a Peer>) -> Self {
        let mut rank = Self::default();
        for peer in peers {
            rank.before += u32::from(sort_key(&peer.name) < sort_key(worker));
            rank.others += 1;
        }
        rank
    }

    pub(crate) fn workers(self) -> u32 {
        self.others + 1
    }

    pub(crate) fn is_alone(self) -> bool {
        self.others == 0
    }

    /// True if this worker claims the jobs with that lot at once. The hash keeps a regular pattern
    /// of lots from falling to one worker.
    pub(crate) fn owns(self, lot: u64) -> bool {
        mix(lot) % u64::from(self.workers()) == u64::from(self.before)
    }

    /// When the first slice of this worker after `at` begins.
    pub(crate) fn next_slice(self, cx: &WorkerContext, slice: Duration, at: Instant) -> Instant {
        let period = slice * self.workers();
        let shifted = later(at, period - slice * self.before);
        later(at, cx.connections.clock().until_multiple_of(period, shifted))
    }

    /// The next time for something that each worker does once in this period, so that they don't all do it at once.
    pub(crate) fn once_in(self, cx: &WorkerContext, period: Duration) -> Instant {
        let slice = period / self.workers();
        self.next_slice(cx, slice, cx.after(slice)).min(cx.after(period))
    }

    /// As [`in_own_slice`](Self::in_own_slice), for work of several calls. It leaves the second
    /// half of its slice free, so that it ends before the next worker begins.
    pub(crate) fn early_in_own_slice(self, cx: &WorkerContext, slice: Duration, at: Instant) -> Instant {
        let next = self.next_slice(cx, slice, at);
        if self.is_alone() || next > later(at, slice * self.others + slice / 2) { at } else { next }
    }

    /// `at` itself if it lies in a slice of this worker, or else the start of its next slice. So
    /// one worker is on time, and the others follow one by one.
    pub(crate) fn in_own_slice(self, cx: &WorkerContext, slice: Duration, at: Instant) -> Instant {
        let next = self.next_slice(cx, slice, at);
        if next > later(at, slice * self.others) { at } else { next }
    }
}

/// By their names, the workers of one host would be neighbours. If that host hung, a job would wait
/// for all their slices.
fn sort_key(worker: &str) -> (u64, &str) {
    (mix(fnv_1a(worker.as_bytes())), worker)
}
