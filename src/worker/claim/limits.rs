//! Knows which kinds have lanes or limits, what their jobs wait for, and when those are tried again.

use std::time::{Duration, Instant};

use super::lanes::indexes;
use super::searches::BACKLOG_AGE;
use crate::job::claimed::ClaimedJob;
use crate::time::{later, seconds};
use crate::worker::prelude::*;
use crate::worker::queries::claim_reply::LanesReply;
use crate::worker::time_slices::TIME_SLICE;

/// A rate makes up for claims that are up to this late (`debt_of` in `rates.sql`).
const CATCH_UP: Duration = Duration::from_millis(100);

/// The beat of the fleet under a high rate. One may be missed without a loss.
const RATE_TIME_SLICE: Duration = Duration::from_millis(40);

/// The beat of a worker that delivers a rate by itself.
const STAND_IN_TIME_SLICE: Duration = Duration::from_millis(70);

/// How long it does so after others have missed their beats. They may be frozen, killed or at their caps.
const STANDS_IN_FOR: Duration = Duration::from_millis(400);

/// By kind.
pub(super) struct KindLimits(Vec<Limit>);

#[derive(Clone, Copy, Default)]
pub(super) struct Limit {
    /// It has limits, or has had jobs in lanes lately.
    pub(super) uses_lanes: bool,
    /// It has had one since the last poll. The next poll then goes through lanes, and takes the changes that are left.
    has_had_lanes: bool,
    /// Jobs queue up in its full lanes. A search then goes with each result, which saves waiting for the server to ask for one.
    has_queued_jobs: bool,
    /// It had limits at its last search.
    pub(super) is_limited: bool,
    /// It has had jobs in shared lanes, where other kinds may wait.
    pub(super) shares_lanes: bool,
    /// As in [`LanesReply::places`].
    permits: Option<u32>,
    waiting: Waiting,
    /// The mean of its latest runs.
    pub(super) run_time: Duration,
    /// Until then, this worker does not rely on the beats of others.
    stands_in: Timer,
}

/// What the jobs that the last search has left may wait for.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Waiting {
    #[default]
    Nothing,
    TheEndOfAJob,
    TheRateInAll,
    /// The rate of a lane, or a cooldown. Other jobs of the kind may only lack slots.
    AnotherTime,
}

impl KindLimits {
    pub(super) fn new(kinds: usize) -> Self {
        Self(vec![Limit::default(); kinds])
    }

    pub(super) fn of(&self, kind: usize) -> Limit {
        self.0.get(kind).copied().unwrap_or_default()
    }

    pub(super) fn use_lanes(&mut self, kind: usize) {
        if let Some(limit) = self.0.get_mut(kind) {
            limit.uses_lanes = true;
        }
    }

    /// Otherwise one job in a lane would send all later searches of its kind through lanes.
    pub(super) fn forget_unlimited(&mut self) {
        for limit in &mut self.0 {
            limit.uses_lanes = std::mem::take(&mut limit.has_had_lanes) || limit.is_limited;
        }
    }

    pub(super) fn claimed_in_lane(&mut self, kind: usize, job: &ClaimedJob) {
        if let Some(limit) = self.0.get_mut(kind) {
            limit.uses_lanes = true;
            limit.has_had_lanes = true;
            limit.shares_lanes |= job.shares_lane();
        }
    }

    /// This holds until a search finds no job that has waited long.
    pub(super) fn expect_queued_jobs(&mut self, kind: usize) {
        if let Some(limit) = self.0.get_mut(kind) {
            limit.has_queued_jobs = true;
        }
    }

    pub(super) fn run_took(&mut self, kind: usize, took: Duration) {
        if let Some(limit) = self.0.get_mut(kind) {
            limit.run_time = limit.run_time - limit.run_time / 8 + took.min(Duration::from_secs(1)) / 8;
        }
    }

    /// A search through lanes has got these jobs of the kind, and `is_cut` if it had no slot for more.
    /// Returns when its rate or its cooldown lets this worker try again.
    pub(super) fn searched(
        &mut self,
        cx: &WorkerContext,
        kind: usize,
        jobs: &[&ClaimedJob],
        is_cut: bool,
        seen: &LanesReply,
    ) -> Option<Instant> {
        let limit = self.0.get_mut(kind)?;
        let nth = indexes(cx, &seen.limited).position(|it| it == kind);
        limit.is_limited = nth.is_some();
        limit.permits = nth.and_then(|nth| *seen.permits.get(nth)?).map(i32::unsigned_abs);
        limit.uses_lanes |= limit.is_limited;
        limit.has_queued_jobs &= jobs.iter().any(|job| job.waited() >= BACKLOG_AGE);

        let gap = nth.and_then(|nth| *seen.gaps.get(nth)?).map(seconds);
        // The jobs tell how long nobody has claimed. The rates of lanes are unknown here, so there one job is enough.
        let unused_for = gap.unwrap_or(Duration::MAX).saturating_mul(u32::try_from(jobs.len()).unwrap_or(u32::MAX));
        let too_long = if limit.stands_in.is_running(cx.now) { RATE_TIME_SLICE * 3 / 2 } else { CATCH_UP };
        if unused_for >= too_long {
            limit.stands_in.set(cx.after(STANDS_IN_FOR));
        }

        let has_left_jobs = has_left_jobs(cx, kind, seen);
        let wait = seen.free_in.filter(|_| has_left_jobs).map(seconds);
        let has_waited = matches!(limit.waiting, Waiting::TheRateInAll | Waiting::AnotherTime);
        limit.waiting = match wait {
            Some(_) if gap.is_some() && !is_cut => Waiting::TheRateInAll,
            Some(_) => Waiting::AnotherTime,
            None if has_left_jobs && seen.served && limit.counts() => Waiting::TheEndOfAJob,
            None => Waiting::Nothing,
        };
        // At first, other workers may not know of the job.
        wait.map(|wait| if has_waited { limit.next_try(cx, kind, wait, gap) } else { cx.after(wait) })
    }
}

impl Limit {
    /// True if running jobs of this kind count for a limit in all, or under several names.
    pub(super) fn counts(self) -> bool {
        self.permits.is_some()
    }

    /// True if a new job of this kind overtakes no other one, as far as this worker knows.
    pub(super) fn is_unblocked(self) -> bool {
        self.is_limited && self.waiting == Waiting::Nothing
    }

    /// True if a job is likely to wait for the end of a running one.
    pub(super) fn may_hold_back(self) -> bool {
        // `places` is 0 under a declared `in_all(0)`, even if an operator has raised that.
        self.has_queued_jobs || self.permits.is_some_and(|permits| permits <= 1 || self.waiting != Waiting::Nothing)
    }

    /// True if workers try the jobs that wait in turns, so that they don't queue for the lock of the kind.
    pub(super) fn is_paced(self, cx: &WorkerContext, kind: usize) -> bool {
        self.waiting == Waiting::TheRateInAll || self.is_wide(cx, kind)
    }

    /// True if each worker has several jobs under the limit, and slots to spare. The beats of the fleet then keep the limit in use.
    fn is_wide(self, cx: &WorkerContext, kind: usize) -> bool {
        let workers = cx.ranks.of_kind(kind).workers();
        let slots = u32::try_from(cx.rules.config.concurrency).unwrap_or(u32::MAX);
        let fits = |permits: u32| (2..=slots / 2).contains(&(permits / workers));
        self.waiting == Waiting::TheEndOfAJob
            && workers > 1
            && self.run_time >= 2 * TIME_SLICE
            && self.permits.is_some_and(fits)
    }

    /// When to search once the limit may have room again.
    pub(super) fn refill_at(self, cx: &WorkerContext, kind: usize) -> Instant {
        let Some(permits) = self.permits.filter(|_| self.is_wide(cx, kind)) else { return cx.now };
        // The outbox comes first, because it may ask for the same search.
        let own_slice = later(cx.ranks.of_kind(kind).next_slice(cx, TIME_SLICE, cx.now), TIME_SLICE / 4);
        // Only workers with such jobs search, so one that has most of them has to stand in for the others.
        let running = u32::try_from(cx.runs.of_kind(kind)).unwrap_or(u32::MAX).max(1);
        own_slice.min(cx.after(TIME_SLICE * permits / running * 3 / 2))
    }

    fn next_try(self, cx: &WorkerContext, kind: usize, wait: Duration, gap: Option<Duration>) -> Instant {
        let rank = cx.ranks.of_kind(kind);
        let free_at = cx.after(wait);
        let is_high = gap.unwrap_or(wait) < TIME_SLICE;
        let own_slice = if is_high {
            rank.next_slice(cx, RATE_TIME_SLICE, free_at)
        } else {
            rank.in_own_slice(cx, TIME_SLICE, free_at)
        };
        if self.stands_in.is_running(cx.now) { own_slice.min(later(free_at, STAND_IN_TIME_SLICE)) } else { own_slice }
    }
}

/// False if the search is known to have left no work in this kind.
pub(super) fn has_left_jobs(cx: &WorkerContext, kind: usize, seen: &LanesReply) -> bool {
    seen.waiting.as_ref().is_none_or(|names| indexes(cx, names).any(|it| it == kind))
}
