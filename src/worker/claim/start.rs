//! Decides where a claim starts to read while the index is full of deleted rows.
//!
//! Deleted rows stay at the beginning of the index until a vacuum removes them, which an old snapshot prevents. A worker that
//! takes 20,000 jobs a second leaves a million of them in the minute between two vacuums. Each claim steps over all of them
//! (measured: 3 ms per million, 100 ms while a snapshot keeps them).
//!
//! So while that is slow, a claim starts at the first row of the last one. It misses jobs that come back before this row, such
//! as retries. Claims that start at the beginning find them: there is one from time to time, and always one before the worker
//! goes idle.

use std::time::{Duration, Instant, SystemTime};

use crate::job::claimed::ClaimedJob;
use crate::time::{later, seconds};
use crate::worker::context::Context;
use crate::worker::queries::claim::{Bounds, Claim, ClaimReply};

/// A full search that takes longer is slow. Without deleted rows it takes half of this.
const SLOW: Duration = Duration::from_micros(200);

/// The time until the next full search, as a multiple of the last one. So full searches take at most a tenth of the time.
pub(super) const FULL_SEARCH_EVERY: u32 = 10;

/// A job's place in the index, within its kind and priority: its `created_at` and its id.
type IndexKey = (SystemTime, i64);

#[derive(Debug)]
pub(super) struct ClaimStart {
    /// The first job of the last claim, by kind and priority.
    first: Vec<[Option<IndexKey>; 3]>,
    /// Until this time claims start at these jobs. `None` while full searches are quick.
    bounded_until: Option<Instant>,
    /// How long bounded searches took recently. They read each priority by itself, so with many kinds they may be slower than a
    /// full one.
    bounded_took: Duration,
    full_took: Duration,
}

impl ClaimStart {
    pub(super) fn new(kinds: usize) -> Self {
        let (bounded_took, full_took) = (Duration::ZERO, Duration::ZERO);
        Self { first: vec![[None; 3]; kinds], bounded_until: None, bounded_took, full_took }
    }

    /// The next claim starts at the beginning.
    pub(super) fn search_fully(&mut self) {
        self.bounded_until = None;
    }

    /// Where to start for these kinds. `None` means at the beginning.
    pub(super) fn bounds(&self, now: Instant, kinds: impl Iterator<Item = usize>) -> Option<Bounds> {
        if self.bounded_until.is_none_or(|until| until <= now) {
            return None;
        }
        let keys = kinds.flat_map(|kind| self.first.get(kind).copied().unwrap_or_default());
        let (created_at, ids) = keys.map(|key| (key.map(|key| key.0), key.map_or(0, |key| key.1))).unzip();
        Some(Bounds { created_at, ids })
    }

    pub(super) fn claimed(&mut self, cx: &Context, sent: &Claim, reply: &ClaimReply) {
        match reply.looked_for.map(seconds) {
            Some(took) if sent.bounds.is_some() => self.bounded_search_took(took),
            // A claim with a floor has not seen the more urgent jobs.
            Some(took) if sent.floor == 0 && !sent.past_locked => self.full_search_took(cx.now, took),
            _ => {}
        }
        self.remember(reply.jobs.iter().filter_map(|job| Some((cx.rules.kind_index(&job.kind)?, job))));
    }

    fn full_search_took(&mut self, now: Instant, took: Duration) {
        let bounds_help = took > SLOW && took > self.bounded_took;
        self.bounded_until = bounds_help.then(|| later(now, took.saturating_mul(FULL_SEARCH_EVERY)));
        // A slow bounded search is forgotten slowly, so that another one is tried some day.
        self.bounded_took = self.bounded_took / 8 * 7;
        self.full_took = took;
    }

    fn bounded_search_took(&mut self, took: Duration) {
        self.bounded_took = took;
        if took > self.full_took {
            self.search_fully();
        }
    }

    /// Remembers the first job of each kind and priority. The jobs come in the order of the index.
    fn remember<'a>(&mut self, jobs: impl Iterator<Item = (usize, &'a ClaimedJob)>) {
        if self.bounded_until.is_none() {
            return;
        }
        let mut seen = vec![[false; 3]; self.first.len()];
        for (kind, job) in jobs {
            let priority = usize::from(job.priority.code().unsigned_abs());
            let first = self.first.get_mut(kind).and_then(|first| first.get_mut(priority));
            let seen = seen.get_mut(kind).and_then(|seen| seen.get_mut(priority));
            if let (Some(first), Some(seen)) = (first, seen) {
                if !std::mem::replace(seen, true) {
                    *first = Some((job.created_at, job.id.job));
                }
            }
        }
    }
}
