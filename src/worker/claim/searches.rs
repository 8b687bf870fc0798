//! Learns from the reply to a search when each of its kinds is searched again, and from where.

use std::time::{Duration, Instant};

use super::lanes::{FAST_PATH_LASTS, indexes};
use super::limits::has_left_jobs;
use super::priority_quotas::PriorityFloor;
use super::readiness::State;
use super::{Claimer, Last, Scope, Searched};
use crate::job::claimed::ClaimedJob;
use crate::sql::notification::ALL;
use crate::time::{seconds, sooner};
use crate::worker::capacity::Class;
use crate::worker::prelude::*;
use crate::worker::queries::claim::{Claim, Purpose};
use crate::worker::queries::claim_reply::{ClaimReply, LanesReply};

/// How often a lasting backlog lets all kinds be scanned in full. They may have urgent jobs that nobody has announced.
const RESCAN_EVERY: Duration = Duration::from_secs(1);

/// A job that has waited this long is a sign of a backlog. Younger ones may only wait in the outbox for the next beat.
pub(super) const BACKLOG_AGE: Duration = Duration::from_millis(100);

/// The pause after a search that only such jobs have filled. Otherwise they would fill each next one, too, and searches would never end.
const STREAM_PAUSE: Duration = Duration::from_millis(40);

/// What a search means for all its kinds.
#[derive(Clone, Copy)]
struct SearchEnd {
    is_full: bool,
    /// The time until the next search, if this one has left out some priorities or jobs, or may have left locked ones.
    again_in: Option<Duration>,
    /// It may have passed over jobs that it does not report.
    is_inexact: bool,
    took: Option<Duration>,
    /// The jobs that it has left for lack of slots are probably those of the outbox.
    is_stream: bool,
}

/// The jobs of one kind that a search may have left.
#[derive(Clone, Copy)]
struct Rest {
    /// It has stopped before their end.
    is_cut: bool,
    /// When those may start that it has passed over.
    retry_at: Option<Instant>,
}

impl Claimer {
    /// Returns the kinds whose open batches can get no more jobs.
    pub(super) fn searched(
        &mut self,
        cx: &WorkerContext,
        scope: &Scope,
        sent: &Claim,
        reply: &ClaimReply,
    ) -> Vec<usize> {
        if !reply.lane_kinds.is_empty() {
            indexes(cx, &reply.lane_kinds).for_each(|kind| self.use_lanes(kind));
            scope.kinds.iter().for_each(|it| self.expect_jobs_of(cx, it.kind));
            // Their new limits may have a rate.
            self.ahead.end();
            return Vec::new();
        }
        let is_stream = !self.note_backlog(cx, reply) && self.is_outbox_open && scope.class.batch().is_none();
        let (took, locked) = match &reply.lanes {
            Some(seen) => {
                self.lanes.searched(sent, reply, seen);
                (self.searched_lanes(cx, scope, seen, is_stream), None)
            }
            None => (reply.looked_for.map(seconds), self.contention.searched(sent, reply)),
        };
        let is_narrow = !scope.priority_floor.is_none() || scope.yielded;
        let end = SearchEnd {
            is_full: reply.size() >= scope.want,
            again_in: if is_narrow { Some(Duration::ZERO) } else { locked },
            is_inexact: is_narrow
                || took.is_none()
                || sent.passes_busy
                || sent.past_locked
                || scope.class.batch().is_some(),
            took: took.filter(|_| scope.priority_floor.is_none()),
            is_stream,
        };
        self.count_for_quotas(cx, scope, sent, reply);
        self.searched_for_window(cx, scope, reply, matches!(self.last, Last::Full) && !is_stream);
        if end.is_full && !end.is_stream && scope.class == Class::FreeSlots {
            self.search_plain_kinds(cx);
        }
        if !end.is_full {
            self.batch_priority_floor = PriorityFloor::None;
            if scope.priority_floor.is_none() && scope.yielded {
                self.yielding.0.clear();
            }
        }
        let exhausted = scope.kinds.iter().filter(|it| !self.learn_of_kind(cx, it, scope, reply, end));
        let exhausted: Vec<usize> = exhausted.map(|it| it.kind).collect();
        if exhausted.len() < scope.kinds.len() {
            self.rescan.set_sooner(cx.after(RESCAN_EVERY));
        } else if (0..cx.rules.kinds.len()).all(|kind| self.readiness.state(kind, cx.now) != State::Backlog) {
            self.rescan.stop();
        }
        exhausted
    }

    /// Returns true if there are signs of a backlog that no limit explains.
    fn note_backlog(&mut self, cx: &WorkerContext, reply: &ClaimReply) -> bool {
        let old_jobs = reply.jobs.iter().filter(|job| job.waited() >= BACKLOG_AGE);
        let mut kinds = old_jobs.filter_map(|job| cx.rules.kind_index(&job.kind));
        if kinds.any(|kind| !self.limits.of(kind).is_paced(cx, kind)) {
            self.backlog.set(cx.after(BACKLOG_AGE));
        }
        self.backlog.is_running(cx.now)
    }

    /// Returns the time of its survey, unless it has gone on with a backlog instead.
    fn searched_lanes(
        &mut self,
        cx: &WorkerContext,
        scope: &Scope,
        seen: &LanesReply,
        is_stream: bool,
    ) -> Option<Duration> {
        // Without former names, a wake of all kinds is for a shared lane that was locked. The next search will probably get it.
        let tries_again = (seen.busy || seen.more) && !seen.permits.contains(&Some(1));
        let is_deferred = |name: &&String| tries_again && *name == ALL;
        if seen.wakes.iter().any(|name| is_deferred(&name)) {
            self.handover.keep_shared_lane(cx);
        } else if !seen.one_backlog {
            self.handover.forget_shared_lane();
        }
        for name in seen.wakes.iter().filter(|name| !is_deferred(name)) {
            let kind = cx.rules.kind_index(name);
            let is_searched = scope.kinds.iter().any(|it| Some(it.kind) == kind);
            match kind {
                // Under `in_all`, the job may now wait for the end of one that another worker runs.
                Some(kind) if is_searched && is_stream && !self.limits.of(kind).counts() => {
                    self.handover.keep_new_turn(cx, kind)
                }
                _ => self.handover.announce(name),
            }
            if let Some(kind) = kind.filter(|_| !is_searched) {
                self.expect_jobs_of(cx, kind);
            }
        }
        if seen.one_backlog {
            // A claim for a lower priority would come back empty.
            self.priorities.forgive();
        }
        seen.took.map(seconds).or((!seen.one_backlog).then_some(Duration::ZERO))
    }

    /// Sets the next search of a kind and its bounds. Returns true if more of its jobs may start now.
    fn learn_of_kind(
        &mut self,
        cx: &WorkerContext,
        it: &Searched,
        scope: &Scope,
        reply: &ClaimReply,
        end: SearchEnd,
    ) -> bool {
        let kind = it.kind;
        let is_of_kind = |name: &str| cx.rules.names_of(kind).any(|it| it == name);
        let jobs: Vec<&ClaimedJob> = reply.jobs.iter().filter(|job| is_of_kind(&job.kind)).collect();
        let is_at_cap = jobs.len() + reply.malformed.len() >= it.slots;
        if let Some(took) = end.took {
            self.scans.took(kind, it.reach, scope.kinds.len(), took, cx.now);
        }
        if end.is_inexact {
            self.scans.owe(kind);
        }
        let mut rest = Rest { is_cut: is_at_cap || end.is_full, retry_at: end.again_in.map(|wait| cx.after(wait)) };
        if let Some(seen) = &reply.lanes {
            rest = self.rest_in_lanes(cx, kind, &jobs, seen, rest);
            self.scans.set(kind, self.lanes.job_bounds(cx, kind));
        } else {
            let last = if is_at_cap { jobs.last().copied() } else { reply.jobs.last().filter(|_| end.is_full) };
            if reply.saw_more() && !end.is_full {
                self.scans.lower(kind, reply.oldest);
            } else {
                self.scans.advance(kind, reply, scope.priority_floor.code(), &jobs, last);
            }
            if rest.is_cut || reply.saw_more() {
                self.scans.owe(kind);
            }
        }
        let may_be_more = rest.is_cut || end.again_in == Some(Duration::ZERO);
        self.lingering.searched(it, &jobs, may_be_more);
        self.keep_known_ids(cx, it, &jobs, may_be_more);
        // A claim for a batch takes no suspect, so another one has to follow.
        let goes_on = may_be_more || scope.class.batch().is_some();
        self.readiness.search_at(kind, self.next_search(cx, kind, goes_on, rest, end));
        if !may_be_more && rest.retry_at.is_none() {
            self.handover.forget_kind(kind);
        }
        may_be_more
    }

    /// Corrects what the slots alone say about the rest of a kind, by what a claim through lanes has seen.
    fn rest_in_lanes(
        &mut self,
        cx: &WorkerContext,
        kind: usize,
        jobs: &[&ClaimedJob],
        seen: &LanesReply,
        rest: Rest,
    ) -> Rest {
        let free_at = self.limits.searched(cx, kind, jobs, rest.is_cut, seen);
        let limit = self.limits.of(kind);
        // Other kinds have filled all slots, and it had no work in lanes. Without limits, it may still have jobs without a lane.
        let pauses = rest.is_cut && !seen.served && jobs.is_empty() && limit.uses_lanes;
        let is_cut = seen.more || rest.is_cut && !pauses;
        if is_cut || rest.retry_at.is_some() {
            return Rest { is_cut, ..rest };
        }
        let backoff = self.lanes.backoff.filter(|_| has_left_jobs(cx, kind, seen));
        let pause = (pauses && !limit.is_limited).then_some(FAST_PATH_LASTS);
        let wait = backoff.into_iter().chain(pause).min();
        Rest { is_cut, retry_at: sooner(free_at, wait.map(|wait| cx.after(wait).max(limit.refill_at(cx, kind)))) }
    }

    /// `None` means that only news lead to another search of this kind.
    fn next_search(
        &self,
        cx: &WorkerContext,
        kind: usize,
        goes_on: bool,
        rest: Rest,
        end: SearchEnd,
    ) -> Option<Instant> {
        if rest.is_cut && end.is_stream && end.again_in.is_none() {
            Some(cx.after(STREAM_PAUSE))
        } else if goes_on {
            Some(cx.now)
        } else {
            sooner(rest.retry_at, self.scans.owed_at(kind, cx.now).filter(|_| end.again_in.is_none()))
        }
    }

    /// The named jobs that a search has not got may lie before its bounds.
    fn keep_known_ids(&mut self, cx: &WorkerContext, it: &Searched, got: &[&ClaimedJob], may_be_more: bool) {
        let mut missing = it.known_ids.iter().filter(|known| got.iter().all(|job| job.id.job != **known));
        if it.reach.starts().is_some() {
            missing
                .for_each(|job| self.add_known_id(cx, it.kind, *job, it.known_ids_due.after(cx.now).unwrap_or(cx.now)));
        } else if may_be_more && missing.next().is_some() {
            // A full scan that has stopped early has not seen all priorities.
            self.lanes.must_read_all_queues = true;
            self.scans.owe_full(it.kind);
        }
    }

    /// Counts the jobs for the shares of the priorities.
    fn count_for_quotas(&mut self, cx: &WorkerContext, scope: &Scope, sent: &Claim, reply: &ClaimReply) {
        match scope.class {
            Class::Batch(kind) => return self.boosts.batch_claimed(cx, kind, sent, reply),
            Class::Reserved => return,
            Class::FreeSlots => {}
        }
        let got = reply.size();
        let is_full = got >= scope.want;
        let mut rules = reply.jobs.iter().filter_map(|job| cx.rules.kind(cx.rules.kind_index(&job.kind)));
        if is_full && rules.any(|rule| rule.batch.is_some()) {
            self.boosts.batch_begun(cx.rules.config.concurrency);
        } else {
            self.boosts.slots_claimed(scope.priority_floor, is_full);
        }
        if !scope.is_drawn && scope.purpose == Purpose::FreeSlots {
            self.priorities.claimed(u32::try_from(got).unwrap_or(u32::MAX), scope.priority_floor);
        }
        // Jobs were left waiting, so less urgent ones need their turns.
        let others_wait = is_full || got > 0 && reply.lanes.as_ref().is_some_and(|seen| seen.more);
        self.last = if others_wait { Last::Full } else { Last::Partial };
    }
}
