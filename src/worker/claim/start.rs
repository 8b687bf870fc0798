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
//! These step over all locked rows, so that neither a poll nor another search has to follow. If they would stop the worker for long,
//! it makes them in slices (`slices.rs`).

use std::cmp::Ordering;
use std::time::{Duration, Instant, SystemTime};

use super::respite::Respite;
use super::slices::{SearchState, SlicedSearch};
use crate::job::claimed::ClaimedJob;
use crate::time::{later, seconds};
use crate::worker::Link;
use crate::worker::context::WorkerContext;
use crate::worker::queries::claim::{Bounds, Claim, ClaimReply};
use crate::worker::queries::ready_in_slice::{ReadyInSlice, Slice};
use crate::worker::timer::Timer;

/// A full search that takes longer is slow. Without deleted rows it takes half of this.
const SLOW: Duration = Duration::from_micros(200);

/// If two full searches in a row take longer, the next one does not follow a short claim at once.
pub(super) const VERY_SLOW: Duration = Duration::from_millis(2);

/// If two full searches in a row take longer, the next one is made in slices.
const TOO_SLOW: Duration = Duration::from_millis(50);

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
    /// The last claim that got a job has probably seen all jobs that were created before this time.
    committed_until: Option<SystemTime>,
    /// Until this time claims start at these jobs. `None` while full searches are quick.
    bounded_until: Option<Instant>,
    pub(super) respite: Respite,
    /// How long bounded searches took recently. They read each priority by itself, so with many kinds they may be slower than a
    /// full one.
    bounded_took: Duration,
    full_took: Duration,
    /// The full search before the last one. A single slow one may be the fault of a busy machine.
    earlier_took: Duration,
    /// A full search was put off until `bounded_until`, or until the search in slices begins again.
    owes_search: bool,
    /// Full searches begin in slices, if claims are for all kinds.
    is_too_slow: bool,
    /// While there is one, all claims have bounds.
    sliced: Option<SlicedSearch>,
    /// False with lanes, whose jobs slices don't see.
    may_slice: bool,
    /// All searches of a drain are full ones. Otherwise the order of jobs in a test would depend on the machine's load.
    drains: bool,
}

impl ClaimStart {
    pub(super) fn new(kinds: usize, drains: bool) -> Self {
        Self { first: vec![[None; 3]; kinds], may_slice: true, drains, ..Self::default() }
    }

    /// A bounded claim has come back short. Returns `true` if another claim should follow at once.
    pub(super) fn ran_out(&mut self) -> bool {
        if self.has_found() {
            return true;
        }
        self.owes_search = self.is_very_slow() && self.bounded_until.is_some();
        if !self.owes_search {
            self.search_fully();
        }
        !self.owes_search
    }

    fn next_full_search(&self) -> Option<Instant> {
        // A search in slices has a pace of its own.
        let respite = self.respite.end().filter(|_| !self.is_too_slow);
        self.bounded_until.and(self.bounded_until.max(respite))
    }

    /// The time of the full search that was put off, or of its next slice.
    pub(super) fn timer(&self) -> Timer {
        let put_off = Timer::at(self.next_full_search().filter(|_| self.owes_search));
        self.sliced.as_ref().map_or(put_off, SlicedSearch::timer)
    }

    /// Returns `true` if it is time for a claim from the beginning.
    pub(super) fn tick(&mut self, now: Instant) -> bool {
        if self.sliced.as_ref().is_some_and(|search| search.has_waited_too_long(now)) {
            self.follow(now, SearchState::GivesUp);
        }
        self.sliced.is_none() && !self.timer().is_running(now) && std::mem::take(&mut self.owes_search)
    }

    /// True if a poll should leave such a search to the claims.
    pub(super) fn replaces_poll(&self) -> bool {
        self.is_too_slow && (self.sliced.is_some() || self.owes_search)
    }

    fn has_slices_left(&self) -> bool {
        self.sliced.as_ref().is_some_and(|search| search.has_begun() || self.owes_search)
    }

    /// True if a slice has found jobs that are not claimed yet.
    pub(super) fn has_found(&self) -> bool {
        self.sliced.as_ref().is_some_and(SlicedSearch::has_found)
    }

    pub(super) fn slice_is_due(&self, now: Instant) -> bool {
        self.has_slices_left() && self.sliced.as_ref().is_some_and(|search| search.is_due(now))
    }

    pub(super) fn slice(&mut self, cx: &WorkerContext, skip: Vec<i64>) -> Option<ReadyInSlice> {
        let search = self.sliced.as_mut()?;
        self.owes_search &= search.has_begun();
        Some(search.next(cx, skip))
    }

    /// The reply is `None` if the statement has failed.
    pub(super) fn counted(
        &mut self,
        cx: &WorkerContext,
        sent_at: Instant,
        sent: &ReadyInSlice,
        reply: Option<&Slice>,
    ) -> SearchState {
        let counted = self.sliced.as_mut().zip(reply).map(|(search, slice)| search.counted(cx, sent_at, sent, slice));
        self.follow(cx.now, counted.filter(|_| !self.would_overtake(cx)).unwrap_or(SearchState::GivesUp))
    }

    /// True if the last slice has found jobs that claims have not reached yet, because older ones are waiting.
    fn would_overtake(&self, cx: &WorkerContext) -> bool {
        self.sliced.iter().flat_map(SlicedSearch::found).any(|(kind, priority, begins)| {
            let first = cx.rules.kind_index(kind).and_then(|kind| *self.first.get(kind)?.get(priority)?);
            first.is_some_and(|(created_at, _)| created_at < begins)
        })
    }

    fn follow(&mut self, now: Instant, progress: SearchState) -> SearchState {
        match progress {
            SearchState::GoesOn => {}
            SearchState::SawNewJobs => self.owes_search = true,
            SearchState::GivesUp => (self.sliced, self.owes_search) = (None, true),
            SearchState::Ended { took, clear_until } => {
                // Otherwise claims would step over the rows of other workers, until this one gets a job of each kind and priority.
                let key = clear_until.map(|at| (at, i64::MIN));
                self.first.iter_mut().flatten().for_each(|first| *first = key.max(*first));
                self.full_search_took(now, took);
                // The slices had their rests. So if the next search gives up, the claim from the beginning need not wait.
                self.bounded_until = self.bounded_until.map(|_| now);
            }
        }
        progress
    }

    pub(super) fn aim(&self, claim: &mut Claim) {
        self.sliced.iter().for_each(|search| search.aim(claim));
    }

    pub(super) fn use_lanes(&mut self) {
        self.owes_search |= self.sliced.take().is_some();
        (self.may_slice, self.is_too_slow) = (false, false);
    }

    /// True if the claim is one of the few that find the jobs which bounds have hidden.
    pub(super) fn needs_all_kinds(&self, claim: &Claim) -> bool {
        self.has_found() || self.is_very_slow() && claim.bounds.is_none()
    }

    pub(super) fn is_very_slow(&self) -> bool {
        self.full_took.min(self.earlier_took) > VERY_SLOW
    }

    /// The next claim starts at the beginning.
    pub(super) fn search_fully(&mut self) {
        (self.bounded_until, self.sliced) = (None, None);
    }

    /// Where to start for these kinds. `None` means at the beginning.
    pub(super) fn bounds(&self, now: Instant, kinds: impl Iterator<Item = usize>) -> Option<Bounds> {
        if self.sliced.is_none() && self.next_full_search().is_none_or(|until| until <= now) {
            return None;
        }
        let keys = kinds.flat_map(|kind| self.first.get(kind).copied().unwrap_or_default());
        let (created_at, ids) = keys.map(|key| (key.map(|key| key.0), key.map_or(0, |key| key.1))).unzip();
        Some(Bounds { created_at, ids })
    }

    pub(super) fn claimed(
        &mut self,
        cx: &WorkerContext,
        sent_at: Instant,
        sent: &Claim,
        settles: bool,
        reply: &ClaimReply,
    ) {
        if self.drains {
            return;
        }
        if let Some(search) = self.sliced.as_mut().filter(|search| search.has_found()) {
            // This claim started at old jobs. Its time and its first jobs must not steer later claims.
            let progress = search.claimed(cx.now, sent, reply);
            self.follow(cx.now, progress);
            return;
        }
        let is_search = sent.bounds.is_none() && sent.round.is_none();
        let is_very_slow_search = is_search && self.is_very_slow();
        match reply.looked_for.map(seconds).or_else(|| self.guess(cx, sent_at, settles).filter(|_| is_search)) {
            Some(took) if sent.bounds.is_some() => self.bounded_search_took(took),
            // A claim with a floor has not seen the more urgent jobs.
            Some(took) if sent.floor == 0 && (is_very_slow_search || !sent.past_locked) => {
                self.full_search_took(cx.now, took);
                // Slices would find the jobs of the other kinds again and again, for example while a kind is at its cap.
                self.sliced.take_if(|_| sent.kinds.len() < cx.rules.names().len());
            }
            _ => {}
        }
        // It may have missed jobs, or left locked ones. No poll looks for them.
        self.owes_search |= self.sliced.is_some() || self.is_too_slow && !is_search;
        if let Some(job) = reply.jobs.first() {
            self.committed_until = job.claimed_at.checked_sub(cx.since(sent_at).saturating_add(LATE_COMMITS));
        }
        if self.full_took > VERY_SLOW && sent.round.is_none() {
            self.pass_empty_queues(cx, sent, reply);
        }
        let margin = if reply.size() < sent.size() { LATE_COMMITS } else { Duration::ZERO };
        self.remember(reply.jobs.iter().filter_map(|job| Some((cx.rules.kind_index(&job.kind)?, job))), margin);
    }

    /// Lets later claims skip the part of the index in which this one has left no job.
    /// Otherwise each claim would read the deleted rows of the kinds and priorities that get no new jobs.
    fn pass_empty_queues(&mut self, cx: &WorkerContext, sent: &Claim, reply: &ClaimReply) {
        let Some(until) = self.committed_until else { return };
        let last_of_all = reply.jobs.last().filter(|_| reply.size() >= sent.size());
        for (name, room) in sent.kinds.iter().zip(&sent.room) {
            let Ok(most) = usize::try_from(room - 1) else { continue };
            // The job at which the claim has stopped reading this kind.
            let last = reply.jobs.iter().filter(|job| job.kind == *name).nth(most).or(last_of_all);
            let queues = cx.rules.kind_index(name).and_then(|kind| self.first.get_mut(kind));
            for (priority, first) in (0..).zip(queues.into_iter().flatten()) {
                let clear_until = match last.map(|job| (i32::from(job.priority.code()).cmp(&priority), job)) {
                    Some((Ordering::Less, _)) => continue,
                    Some((Ordering::Equal, job)) => job.created_at.min(until),
                    _ => until,
                };
                if priority >= sent.floor && (sent.bounds.is_none() || first.is_none()) {
                    *first = Some((clear_until, i64::MIN));
                }
            }
        }
    }

    /// An empty reply does not say how long the search took. But a worker that others outrun gets no other replies.
    fn guess(&self, cx: &WorkerContext, sent_at: Instant, settles: bool) -> Option<Duration> {
        let on_server = cx.on_server(Link::Work, sent_at);
        if on_server > TOO_SLOW && !settles {
            // It may have waited for a lock instead, so the guess grows step by step.
            Some(on_server.min(self.full_took.max(TOO_SLOW).saturating_mul(2)))
        } else {
            (self.is_very_slow() || self.full_took > TOO_SLOW).then(|| self.full_took.min(on_server))
        }
    }

    fn full_search_took(&mut self, now: Instant, took: Duration) {
        let bounds_help = took > SLOW && took > self.bounded_took;
        self.bounded_until = bounds_help.then(|| later(now, took.saturating_mul(FULL_SEARCH_EVERY)));
        // A slow bounded search is forgotten slowly, so that another one is tried some day.
        self.bounded_took = self.bounded_took / 8 * 7;
        self.earlier_took = std::mem::replace(&mut self.full_took, took);
        self.respite.searched(now, took.min(self.earlier_took));
        self.is_too_slow = bounds_help && self.may_slice && took.min(self.earlier_took) > TOO_SLOW;
        self.sliced = self.is_too_slow.then(|| SlicedSearch::new(took));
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
