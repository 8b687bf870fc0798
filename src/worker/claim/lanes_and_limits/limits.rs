//! Remembers which kinds have lanes or limits, and what their jobs wait for.
//!
//! The server enforces limits, and an operator may change them at any time. The worker learns the
//! current ones from the replies to its searches. It needs that knowledge to avoid useless claims:
//!
//! * A search through lanes costs more than a plain one, so only kinds that need it should get it.
//! * The end of a job is only worth a search if another job waits for its permit.
//! * A job that waits for a rate is only worth a search when the rate allows a start.
//!
//! Say a kind has `in_all(40)`, and 5 of its jobs run. No job waits, so new ones are claimed by ID,
//! and their ends cause no search. Then an import comes, and a search leaves jobs behind the limit.
//! From then on, the end of a job is followed by a search, until one finds that no job waits.
//!
//! `pacing.rs` says when exactly this worker searches such a kind.
//!
//! A job that `in_all` holds back is announced to all workers, so those with running jobs learn
//! that they have to search. The server could only tell them if each end took the lock of the kind.

use std::time::{Duration, Instant};

use super::lanes::indexes;
use super::pacing::StandIn;
use crate::job::claimed::ClaimedJob;
use crate::time::seconds;
use crate::worker::claim::Fullness;
use crate::worker::claim::searches::BACKLOG_AGE;
use crate::worker::prelude::*;
use crate::worker::queries::claim_reply::LanesReply;

/// By kind.
pub(in crate::worker::claim) struct KindLimits(Vec<Limit>);

#[derive(Clone, Copy, Default)]
pub(in crate::worker::claim) struct Limit {
    route: Route,
    /// Jobs queue up in its full lanes. A search then goes with each result, which saves waiting
    /// for the server to ask for one.
    has_queued_jobs: bool,
    /// It had limits at its last search.
    pub(in crate::worker::claim) is_limited: bool,
    /// It has had jobs in shared lanes, where other kinds may wait.
    pub(in crate::worker::claim) shares_lanes: bool,
    /// How many of its jobs may run at once, as in [`LanesReply::permits`].
    pub(in crate::worker::claim) permits: Option<u32>,
    pub(in crate::worker::claim) waiting: Waiting,
    /// The exponential moving average of its runs.
    pub(in crate::worker::claim) run_time: Duration,
    pub(super) stand_in: StandIn,
}

/// How a kind is searched.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Route {
    /// A plain search also finds out if the kind needs lanes, so this is safe for any kind.
    #[default]
    Plain,
    /// Through lanes, until the next poll. A kind with limits stays here.
    Lanes,
    /// It has had a job in a lane since the last poll. So the next poll goes through lanes, too,
    /// and takes the rows of `lane_change` that are left.
    LanesInUse,
}

/// What the jobs that the last search has left may wait for.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(in crate::worker::claim) enum Waiting {
    #[default]
    Nothing,
    /// A permit under `in_all`.
    TheEndOfAJob,
    TheRateInAll,
    /// The rate of a lane, or a cooldown. Other jobs of the kind may only lack slots.
    AnotherTime,
}

impl KindLimits {
    pub(in crate::worker::claim) fn new(kinds: usize) -> Self {
        Self(vec![Limit::default(); kinds])
    }

    pub(in crate::worker::claim) fn of(&self, kind: usize) -> Limit {
        self.0.get(kind).copied().unwrap_or_default()
    }

    pub(in crate::worker::claim) fn use_lanes(&mut self, kind: usize) {
        if let Some(limit) = self.0.get_mut(kind) {
            limit.route = limit.route.max(Route::Lanes);
        }
    }

    /// At each poll. Otherwise one job in a lane would send all later searches of its kind through
    /// lanes.
    pub(in crate::worker::claim) fn forget_unlimited(&mut self) {
        for limit in &mut self.0 {
            let keeps_lanes = limit.route == Route::LanesInUse || limit.is_limited;
            limit.route = if keeps_lanes { Route::Lanes } else { Route::Plain };
        }
    }

    pub(in crate::worker::claim) fn claimed_in_lane(&mut self, kind: usize, job: &ClaimedJob) {
        if let Some(limit) = self.0.get_mut(kind) {
            limit.route = Route::LanesInUse;
            limit.shares_lanes |= job.shares_lane();
        }
    }

    /// This holds until a search finds no job that has waited long.
    pub(in crate::worker::claim) fn expect_queued_jobs(&mut self, kind: usize) {
        if let Some(limit) = self.0.get_mut(kind) {
            limit.has_queued_jobs = true;
        }
    }

    pub(in crate::worker::claim) fn run_took(&mut self, kind: usize, took: Duration) {
        if let Some(limit) = self.0.get_mut(kind) {
            // The users of the average only tell short runs from long ones. With this bound, it
            // recovers soon from a run of an hour.
            let took = took.min(Duration::from_secs(1));
            limit.run_time = limit.run_time - limit.run_time / 8 + took / 8;
        }
    }

    /// A search through lanes has got these jobs of the kind. It was `Full` if it had no slot for
    /// more of them. Returns when a rate or a cooldown lets this worker try again.
    pub(in crate::worker::claim) fn searched(
        &mut self,
        cx: &WorkerContext,
        kind: usize,
        jobs: &[&ClaimedJob],
        fullness: Fullness,
        seen: &LanesReply,
    ) -> Option<Instant> {
        let limit = self.0.get_mut(kind)?;
        // `permits` and `gaps` have an element for each kind in `limited`.
        let nth = indexes(cx, &seen.limited).position(|it| it == kind);
        let gap = nth.and_then(|nth| *seen.gaps.get(nth)?).map(seconds);
        limit.permits = nth.and_then(|nth| *seen.permits.get(nth)?).map(i32::unsigned_abs);
        limit.is_limited = nth.is_some();
        if limit.is_limited {
            limit.route = limit.route.max(Route::Lanes);
        }
        if jobs.iter().all(|job| job.waited() < BACKLOG_AGE) {
            limit.has_queued_jobs = false;
        }
        limit.stand_in.searched(cx, gap, jobs.len());

        let has_left_jobs = has_left_jobs(cx, kind, seen);
        let wait = if has_left_jobs { seen.free_in.map(seconds) } else { None };
        let has_waited = matches!(limit.waiting, Waiting::TheRateInAll | Waiting::AnotherTime);
        limit.waiting = match wait {
            // After a full search, the slots may be the bottleneck instead of the rate.
            Some(_) if gap.is_some() && fullness == Fullness::Partial => Waiting::TheRateInAll,
            Some(_) => Waiting::AnotherTime,
            None if has_left_jobs && seen.served && limit.counts_jobs() => Waiting::TheEndOfAJob,
            None => Waiting::Nothing,
        };

        let wait = wait?;
        // At first, other workers may not know of the job, so this one can't leave it to them.
        Some(if has_waited { limit.next_try(cx, kind, wait, gap) } else { cx.after(wait) })
    }
}

impl Limit {
    /// True if it has limits, or has had jobs in lanes lately.
    pub(in crate::worker::claim) fn uses_lanes(self) -> bool {
        self.route != Route::Plain
    }

    /// True if running jobs of this kind count for a limit in all, or under several names.
    pub(in crate::worker::claim) fn counts_jobs(self) -> bool {
        self.permits.is_some()
    }

    /// True if a new job of this limited kind overtakes no other one, as far as this worker knows.
    /// It may then be claimed by its ID.
    pub(in crate::worker::claim) fn is_unblocked(self) -> bool {
        self.is_limited && self.waiting == Waiting::Nothing
    }

    /// True if a job is likely to wait for the end of a running one.
    pub(in crate::worker::claim) fn may_hold_back(self) -> bool {
        if self.has_queued_jobs {
            return true;
        }
        match self.permits {
            None => false,
            // One running job exhausts the limit. It is 0 under a declared `in_all(0)`, even if an
            // operator has raised that.
            Some(0 | 1) => true,
            Some(_) => self.waiting != Waiting::Nothing,
        }
    }
}

/// False if the search is known to have left no work in this kind.
pub(in crate::worker::claim) fn has_left_jobs(cx: &WorkerContext, kind: usize, seen: &LanesReply) -> bool {
    match &seen.waiting {
        Some(names) => indexes(cx, names).any(|it| it == kind),
        None => true,
    }
}
