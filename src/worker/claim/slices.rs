//! Splits a full search that would stop the worker for long. Claims and results go between its slices.
//!
//! A slice counts the ready jobs that were created in a span of time. The slices go from now back to the beginning of the index.
//! If one finds a few jobs, the next claims start at that slice and stop after these jobs, so they are short, too.
//!
//! In all other cases the search gives up, and a claim from the beginning follows: if there are many jobs, or if a claim gets none of
//! them. So backlogs, priorities, caps and locked rows need no rules here.

use std::time::{Duration, Instant, SystemTime};

use super::start::FULL_SEARCH_EVERY;
use crate::time::{later, seconds};
use crate::worker::context::WorkerContext;
use crate::worker::queries::claim::{Claim, ClaimReply};
use crate::worker::queries::ready_in_slice::{ReadyInSlice, Slice};
use crate::worker::timer::Timer;

/// If the deleted rows of a slice cost less, the next slice is four times as wide.
const QUICK: Duration = Duration::from_micros(2_500);

/// A slice is at least this part of all slices before it. So a search through hours ends, too.
const LEAST_PART: u32 = 32;

/// The last slice takes all that is older than this: about 30 years.
const OLDEST: Duration = Duration::from_secs(1_000_000_000);

const MOST_SLICES: u32 = 256;

/// With more jobs than this for each slot, a slice has found a backlog.
const FEW_FOR_EACH_SLOT: usize = 16;

/// How many full searches' time a search waits for free slots, in all. Older slices may have more urgent jobs.
const PATIENCE: u32 = 5;

/// The state of the search after a slice, or after a claim for its jobs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SearchState {
    GoesOn,
    /// The first slice has jobs. Claims with bounds probably get them. If not, they are old enough in a later search.
    SawNewJobs,
    GivesUp,
    Ended {
        /// The time that deleted rows have cost.
        took: Duration,
        /// It has left no ready job that is older than this.
        clear_until: Option<SystemTime>,
    },
}

/// Ready jobs in the last slice.
#[derive(Debug)]
struct Found {
    kind: &'static str,
    priority: usize,
    jobs: i32,
}

#[derive(Debug)]
pub(super) struct SlicedSearch {
    /// Where the first slice began.
    first: Option<SystemTime>,
    /// Where the last slice began.
    reached: Option<SystemTime>,
    /// The span of time that the next slice covers.
    width: Duration,
    covered: Duration,
    slices: u32,
    /// The time of the quickest slice. It stands for the cost without deleted rows.
    quickest: Duration,
    took: Duration,
    rest: Timer,
    /// For each kind, the most urgent ones come first.
    found: Vec<Found>,
    /// Where the slice with these jobs ends.
    found_until: Option<SystemTime>,
    /// How much longer it waits for the claims of jobs that it has found, and until when.
    patience: Duration,
    gives_up: Timer,
}

impl SlicedSearch {
    /// The first slice covers the jobs that have gathered during a full search of this length.
    pub(super) fn new(full_took: Duration) -> Self {
        let width = full_took.saturating_mul(3).max(Duration::from_secs(1));
        let (first, reached, covered, slices, took, rest, found, found_until, gives_up) = Default::default();
        let (quickest, patience) = (Duration::MAX, full_took.saturating_mul(PATIENCE));
        Self { first, reached, width, covered, slices, quickest, took, rest, found, found_until, patience, gives_up }
    }

    pub(super) fn has_waited_too_long(&self, now: Instant) -> bool {
        self.has_found() && self.gives_up.has_expired(now)
    }

    pub(super) fn has_begun(&self) -> bool {
        self.slices > 0
    }

    pub(super) fn has_found(&self) -> bool {
        !self.found.is_empty()
    }

    /// The kinds and priorities in which the last slice has found jobs, with the time at which it begins.
    pub(super) fn found(&self) -> impl Iterator<Item = (&'static str, usize, SystemTime)> {
        self.found.iter().filter_map(|it| Some((it.kind, it.priority, self.reached?)))
    }

    pub(super) fn timer(&self) -> Timer {
        self.rest
    }

    pub(super) fn is_due(&self, now: Instant) -> bool {
        !self.has_found() && !self.rest.is_running(now)
    }

    pub(super) fn next(&mut self, cx: &WorkerContext, skip: Vec<i64>) -> ReadyInSlice {
        self.slices += 1;
        self.covered = self.covered.saturating_add(self.width);
        let is_last = self.slices >= MOST_SLICES || self.covered > OLDEST;
        ReadyInSlice {
            kinds: cx.rules.names(),
            skip,
            suspect: !cx.runs.have_suspect(),
            until: self.reached,
            width: (!is_last).then_some(self.width.as_secs_f64()),
            most: i32::try_from(cx.rules.config.concurrency.min(64) * FEW_FOR_EACH_SLOT).unwrap_or(i32::MAX),
        }
    }

    pub(super) fn counted(
        &mut self,
        cx: &WorkerContext,
        sent_at: Instant,
        sent: &ReadyInSlice,
        slice: &Slice,
    ) -> SearchState {
        self.pace(cx, sent_at, seconds(slice.took));
        (self.first, self.reached) = (self.first.or(slice.begins), slice.begins);
        let places = sent.kinds.iter().flat_map(|kind| (0..3).map(move |priority| (*kind, priority)));
        let counts = places.zip(&slice.jobs).filter(|(_, jobs)| **jobs > 0);
        let found: Vec<_> = counts.map(|((kind, priority), jobs)| Found { kind, priority, jobs: *jobs }).collect();
        let jobs = found.iter().fold(0, |sum: i32, it| sum.saturating_add(it.jobs));
        match (sent.until, slice.begins) {
            (_, None) if jobs == 0 => SearchState::Ended { took: self.took, clear_until: self.first },
            (_, None) => SearchState::GivesUp,
            (None, _) if jobs > 0 => SearchState::SawNewJobs,
            _ if jobs >= sent.most => SearchState::GivesUp,
            _ => {
                (self.found, self.found_until) = (found, sent.until);
                self.gives_up.set(later(cx.now, self.patience));
                SearchState::GoesOn
            }
        }
    }

    /// Sets the time and the width of the next slice.
    fn pace(&mut self, cx: &WorkerContext, sent_at: Instant, took: Duration) {
        // The network may take far longer than the server. Other statements get at least half of the connection's time.
        self.rest.set(cx.after(took.saturating_mul(FULL_SEARCH_EVERY - 1).max(cx.since(sent_at))));
        self.quickest = self.quickest.min(took);
        let of_deleted_rows = took.saturating_sub(self.quickest);
        self.took = self.took.saturating_add(of_deleted_rows);
        self.width = self.width.saturating_mul(if of_deleted_rows < QUICK { 4 } else { 1 });
        self.width = self.width.max(self.covered / LEAST_PART);
    }

    /// Lets the claim start at the jobs that were found. It stops after them, because only deleted rows follow.
    pub(super) fn aim(&self, claim: &mut Claim) {
        let Some(bounds) = &mut claim.bounds else { return };
        let bounds = bounds.created_at.chunks_mut(3).zip(bounds.ids.chunks_mut(3));
        for ((kind, room), (created_at, ids)) in claim.kinds.iter().zip(&mut claim.room).zip(bounds) {
            let Some(found) = self.found.iter().find(|it| it.kind == *kind) else { continue };
            *room = found.jobs.min(*room);
            if let Some((created_at, id)) = created_at.iter_mut().zip(ids).nth(found.priority) {
                (*created_at, *id) = (self.reached, i64::MIN);
            }
        }
    }

    /// The reply to a claim that was aimed.
    pub(super) fn claimed(&mut self, now: Instant, sent: &Claim, reply: &ClaimReply) -> SearchState {
        // A claim for all priorities follows the turn of less urgent jobs.
        let mut progress = if sent.floor > 0 { SearchState::GoesOn } else { SearchState::GivesUp };
        for job in &reply.jobs {
            let aimed = self.found.iter_mut().find(|it| it.kind == job.kind);
            if let Some(found) = aimed.filter(|it| it.priority == usize::from(job.priority.code().unsigned_abs())) {
                // A later job means that other workers have taken the rest.
                found.jobs = if Some(job.created_at) < self.found_until { found.jobs - 1 } else { 0 };
                progress = SearchState::GoesOn;
            }
        }
        self.found.retain(|it| it.jobs > 0);
        self.patience = self.gives_up.after(now).map(|at| at.saturating_duration_since(now)).unwrap_or_default();
        progress
    }
}
