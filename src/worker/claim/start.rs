//! Decides where a claim starts to read while the index is full of deleted rows.
//!
//! Deleted rows stay at the beginning of the index until a vacuum removes them, which an old snapshot prevents. A worker that
//! takes 20,000 jobs a second leaves a million of them in the minute between two vacuums. Each claim steps over all of them
//! (measured: 3 ms per million, 100 ms while a snapshot keeps them).
//!
//! So while that is slow, a claim starts at the first row of the last one. It misses jobs that come back before this row, such
//! as retries. Claims that start at the beginning find them: there is one from time to time, and always one after the worker
//! has run out of jobs.
//!
//! A worker that keeps up runs out of jobs all the time. So if full searches are very slow, it makes only the periodic ones.
//! These step over all locked rows, so that neither a poll nor another search has to follow.

use std::time::{Duration, Instant, SystemTime};

use crate::job::claimed::ClaimedJob;
use crate::time::{later, seconds};
use crate::worker::context::Context;
use crate::worker::queries::claim::{Bounds, Claim, ClaimReply};
use crate::worker::timer::Timer;

/// A full search that takes longer is slow. Without deleted rows it takes half of this.
const SLOW: Duration = Duration::from_micros(200);

/// If two full searches in a row take longer, the next one does not follow a short claim at once.
const VERY_SLOW: Duration = Duration::from_millis(2);

/// After a short claim, the next one starts this much earlier. Transactions don't commit in the order of their jobs.
const LATE_COMMITS: Duration = Duration::from_millis(250);

/// The time until the next full search, as a multiple of the last one. So full searches take at most a tenth of the time.
pub(super) const FULL_SEARCH_EVERY: u32 = 10;

/// A job's place in the index, within its kind and priority: its `created_at` and its id.
type IndexKey = (SystemTime, i64);

#[derive(Debug, Default)]
pub(super) struct ClaimStart {
    /// The first job of the last claim, by kind and priority.
    first: Vec<[Option<IndexKey>; 3]>,
    /// Until this time claims start at these jobs. `None` while full searches are quick.
    bounded_until: Option<Instant>,
    /// How long bounded searches took recently. They read each priority by itself, so with many kinds they may be slower than a
    /// full one.
    bounded_took: Duration,
    full_took: Duration,
    /// The full search before the last one. A single slow one may be the fault of a busy machine.
    earlier_took: Duration,
    /// A full search was put off until `bounded_until`.
    owes_search: bool,
    /// False if claims take turns with the names of a kind, because one full search does not cover them all.
    may_put_off: bool,
}

impl ClaimStart {
    pub(super) fn new(kinds: usize, may_put_off: bool) -> Self {
        Self { first: vec![[None; 3]; kinds], may_put_off, ..Self::default() }
    }

    /// A bounded claim has come back short. Returns `true` if a full search should follow at once.
    pub(super) fn ran_out(&mut self) -> bool {
        self.owes_search = self.is_very_slow() && self.bounded_until.is_some();
        if !self.owes_search {
            self.search_fully();
        }
        !self.owes_search
    }

    /// The time of the full search that was put off.
    pub(super) fn timer(&self) -> Timer {
        Timer::at(self.bounded_until.filter(|_| self.owes_search))
    }

    /// Returns `true` if it is time for that search.
    pub(super) fn tick(&mut self, now: Instant) -> bool {
        !self.timer().is_running(now) && std::mem::take(&mut self.owes_search)
    }

    pub(super) fn is_very_slow(&self) -> bool {
        self.may_put_off && self.full_took.min(self.earlier_took) > VERY_SLOW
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

    pub(super) fn claimed(&mut self, cx: &Context, sent_at: Instant, sent: &Claim, reply: &ClaimReply) {
        let is_very_slow_search = self.is_very_slow() && sent.bounds.is_none() && sent.round.is_none();
        // An empty reply does not say how long the search took.
        match reply.looked_for.map(seconds).or(is_very_slow_search.then(|| self.full_took.min(cx.since(sent_at)))) {
            Some(took) if sent.bounds.is_some() => self.bounded_search_took(took),
            // A claim with a floor has not seen the more urgent jobs.
            Some(took) if sent.floor == 0 && (is_very_slow_search || !sent.past_locked) => {
                self.full_search_took(cx.now, took)
            }
            _ => {}
        }
        let margin = if reply.size() < sent.size() { LATE_COMMITS } else { Duration::ZERO };
        self.remember(reply.jobs.iter().filter_map(|job| Some((cx.rules.kind_index(&job.kind)?, job))), margin);
    }

    fn full_search_took(&mut self, now: Instant, took: Duration) {
        let bounds_help = took > SLOW && took > self.bounded_took;
        self.bounded_until = bounds_help.then(|| later(now, took.saturating_mul(FULL_SEARCH_EVERY)));
        // A slow bounded search is forgotten slowly, so that another one is tried some day.
        self.bounded_took = self.bounded_took / 8 * 7;
        self.earlier_took = std::mem::replace(&mut self.full_took, took);
    }

    fn bounded_search_took(&mut self, took: Duration) {
        self.bounded_took = took;
        if took > self.full_took {
            self.search_fully();
        }
    }

    /// Remembers the first job of each kind and priority. The jobs come in the order of the index.
    fn remember<'a>(&mut self, jobs: impl Iterator<Item = (usize, &'a ClaimedJob)>, margin: Duration) {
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
                    *first = job.created_at.checked_sub(margin).map(|at| (at, job.id.job));
                }
            }
        }
    }
}
