//! Knows which kinds have lanes or limits, and when those that are held back are tried again.
//!
//! A search through lanes costs the server more than a plain one. So it is made only if such a kind may have work.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use super::Searched;
use super::contention::RETRY_LOCKED;
use crate::time::{later, seconds, sooner};
use crate::worker::capacity::Capacity;
use crate::worker::prelude::*;
use crate::worker::queries::claim::{Claim, Round};
use crate::worker::queries::claim_reply::{ClaimReply, LanesReply};
use crate::worker::queries::lane_cursor::{JobBounds, LaneCursor};
use crate::worker::turns::BEAT;

/// The time until lanes are tried again that other transactions had locked. It doubles each time.
const RETRY: Duration = Duration::from_millis(2);

/// A rate makes up for claims that are up to this late (`debt_of` in `rates.sql`).
const CATCH_UP: Duration = Duration::from_millis(100);

/// The beat of the fleet under a high rate. One may be missed without a loss.
const RATE_BEAT: Duration = Duration::from_millis(40);

/// How long a worker delivers a rate by itself, after others have missed their beats. They may be frozen, killed or at their caps.
const STANDS_IN_FOR: Duration = Duration::from_secs(10);

/// How long claims go on with one backlog without a survey of all queues, unless the worker hears of other work.
const SURVEY_LASTS: Duration = Duration::from_millis(100);

/// The same for a worker that hears no notifications.
const SURVEY_LASTS_UNNOTIFIED: Duration = Duration::from_millis(20);

/// The least and the most by which a search is widened.
const MIN_SPARE: i32 = 4;
const MAX_SPARE: i32 = 4_096;

#[derive(Default)]
pub(super) struct Lanes {
    /// The kinds that have limits, or have had jobs in lanes since the last poll.
    pub(super) kinds: BTreeSet<usize>,
    /// The kinds that had limits at their last search, with [`LanesReply::places`].
    limited: BTreeMap<usize, Option<i32>>,
    /// The kinds whose last run has taken several beats.
    slow: BTreeSet<usize>,
    /// The kinds that have had jobs in shared lanes, where other kinds may wait.
    pub(super) sharing: BTreeSet<usize>,
    /// The kinds that a rate or a cooldown has held back at their last search.
    held_back: BTreeSet<usize>,
    /// By kind: the jobs that searches have got since one has last run out of them.
    started: BTreeMap<usize, usize>,
    /// By kind: until when this worker does not rely on the beats of others.
    stands_in: BTreeMap<usize, Timer>,
    /// Since the last search was sent, something has happened that only a survey would see.
    pub(super) needs_survey: bool,
    cursor: LaneCursor,
    /// It grows while searches only meet blocked lanes or late jobs.
    spare: i32,
    backoff: Option<Duration>,
}

impl Lanes {
    /// True if the end of a job of this kind may let another one start.
    pub(super) fn counts(&self, kind: usize) -> bool {
        self.places(kind).is_some() || self.sharing.contains(&kind)
    }

    pub(super) fn is_held_back(&self, kind: usize) -> bool {
        self.held_back.contains(&kind)
    }

    fn places(&self, kind: usize) -> Option<u32> {
        self.limited.get(&kind)?.map(i32::unsigned_abs)
    }

    pub(super) fn run_took(&mut self, kind: usize, took: Duration) {
        _ = if took >= 2 * BEAT { self.slow.insert(kind) } else { self.slow.remove(&kind) };
    }

    /// When to search after the end of a job that [counts](Self::counts). If each worker has several under one limit, the beats of the
    /// fleet keep that limit in use, and workers don't queue for its lock.
    pub(super) fn after_end(&self, cx: &WorkerContext, kind: usize) -> Instant {
        let rank = cx.ranks.of_kind(kind);
        let places = self.places(kind).unwrap_or(0);
        if rank.is_alone() || places < 2 * rank.workers() || !self.slow.contains(&kind) {
            return cx.now;
        }
        // The outbox comes first, because it may ask for the same search.
        let beat = later(rank.next_beat(cx, BEAT, cx.now), BEAT / 4);
        // Only workers with such jobs search, so one that has most of them has to stand in for the others.
        let running = u32::try_from(cx.runs.of_kind(kind)).unwrap_or(u32::MAX).max(1);
        beat.min(cx.after(BEAT * places / running * 3 / 2))
    }

    pub(super) fn are_needed(&self, capacity: &Capacity<'_>, jobs: usize) -> bool {
        capacity.shares_room(jobs) || capacity.indexes().any(|kind| self.kinds.contains(&kind))
    }

    /// Otherwise one job in a lane would send all later searches of its kind through lanes.
    pub(super) fn forget_unlimited(&mut self) {
        self.kinds.retain(|kind| self.limited.contains_key(kind));
    }

    /// Lets this claim go through lanes.
    pub(super) fn apply(&mut self, cx: &WorkerContext, claim: &mut Claim, kinds: &[Searched]) {
        let survey_lasts = if std::mem::take(&mut self.needs_survey) || cx.shutdown.stops_by_itself() {
            Duration::ZERO
        } else if cx.hears_notifications() {
            SURVEY_LASTS
        } else {
            SURVEY_LASTS_UNNOTIFIED
        };
        let mut bounds: Vec<(&str, Option<JobBounds>)> = Vec::new();
        for it in kinds {
            let times = it.reach.starts().map(|starts| starts.map(|start| start.map(|(at, _)| at)));
            bounds.extend(cx.rules.names_of(it.kind).map(|name| (name, times)));
        }
        let mut lingers = Vec::new();
        for rule in &cx.rules.kinds {
            lingers.extend(rule.names().filter_map(|name| Some((name, rule.lingering_batch()?))));
        }
        claim.spare = self.spare;
        claim.round = Some(Round {
            cursor: Some(self.cursor.write(&bounds)),
            bounded: true,
            survey_lasts,
            favour: None,
            lingers,
        });
    }

    pub(super) fn searched(&mut self, cx: &WorkerContext, sent: &Claim, reply: &ClaimReply, seen: &LanesReply) {
        for kind in indexes(cx, &sent.kinds) {
            self.limited.remove(&kind);
        }
        self.limited.extend(indexes(cx, &seen.limited).zip(seen.places.iter().copied()));
        self.kinds.extend(self.limited.keys());
        for job in &reply.jobs {
            let Some(kind) = cx.rules.kind_index(&job.kind) else { continue };
            *self.started.entry(kind).or_default() += 1;
            self.kinds.extend(job.lane.as_deref().is_some_and(|lane| !lane.is_empty()).then_some(kind));
            self.sharing.extend(job.shares_lane().then_some(kind));
        }
        self.cursor.read(&sent.kinds, seen.cursor.as_deref().unwrap_or_default());
        let is_fruitless = reply.jobs.iter().all(|job| job.expired) && (seen.more || seen.busy || reply.size() > 0);
        self.spare = if is_fruitless { (2 * self.spare).clamp(MIN_SPARE, MAX_SPARE) } else { 0 };
        self.backoff = seen.busy.then(|| self.backoff.map_or(RETRY, |last| (2 * last).min(RETRY_LOCKED)));
    }

    /// Where the last search has seen the first jobs of this kind, under any of its names.
    pub(super) fn job_bounds(&self, cx: &WorkerContext, kind: usize) -> JobBounds {
        std::array::from_fn(|priority| {
            cx.rules.names_of(kind).map(|name| *self.cursor.job_bounds(name).get(priority)?).min()?
        })
    }

    /// When to include a kind again that had no work in lanes, while other kinds have filled all slots. Without limits, it may still have
    /// jobs without a lane.
    pub(super) fn rejoins_at(&self, cx: &WorkerContext, kind: usize) -> Option<Instant> {
        (!self.limited.contains_key(&kind)).then(|| cx.after(SURVEY_LASTS))
    }

    /// When to try the jobs of this kind again that the last search has left.
    pub(super) fn retry_at(&mut self, cx: &WorkerContext, kind: usize, seen: &LanesReply) -> Option<Instant> {
        let jobs = self.started.remove(&kind).unwrap_or(0);
        let was_held_back = self.held_back.remove(&kind);
        if seen.waiting.as_ref().is_some_and(|names| indexes(cx, names).all(|it| it != kind)) {
            return None;
        }
        let free_at = seen.free_in.map(seconds).map(|wait| {
            self.held_back.insert(kind);
            if was_held_back {
                self.next_turn(cx, kind, wait, may_have_lost_starts(cx, kind, jobs, seen))
            } else {
                // Other workers may not know of the job yet.
                cx.after(wait)
            }
        });
        sooner(free_at, self.backoff.map(|wait| cx.after(wait)))
    }

    fn next_turn(&mut self, cx: &WorkerContext, kind: usize, wait: Duration, was_late: bool) -> Instant {
        let rank = cx.ranks.of_kind(kind);
        let free_at = cx.after(wait);
        let turn = if wait < BEAT { rank.next_beat(cx, RATE_BEAT, free_at) } else { rank.in_turn(cx, BEAT, free_at) };
        let stands_in = self.stands_in.entry(kind).or_default();
        if was_late {
            stands_in.set(cx.after(STANDS_IN_FOR));
        }
        if stands_in.is_running(cx.now) { turn.min(later(free_at, CATCH_UP * 2 / 3)) } else { turn }
    }
}

/// True if these jobs have used up the rate's `CATCH_UP`. The rates of lanes are unknown here, so there one job is enough.
fn may_have_lost_starts(cx: &WorkerContext, kind: usize, jobs: usize, seen: &LanesReply) -> bool {
    let gap = indexes(cx, &seen.limited).zip(&seen.gaps).find_map(|(of, gap)| gap.filter(|_| of == kind));
    let starts = u32::try_from(jobs).unwrap_or(u32::MAX);
    jobs > 0 && gap.is_none_or(|gap| seconds(gap).saturating_mul(starts) >= CATCH_UP)
}

/// The kinds of this worker that have these names.
pub(super) fn indexes(cx: &WorkerContext, names: &[impl AsRef<str>]) -> impl Iterator<Item = usize> {
    names.iter().filter_map(|name| cx.rules.kind_index(name.as_ref()))
}
