//! Learns from the reply to a claim when each of its kinds is due again.
//!
//! No notification comes for the jobs that a claim leaves. If the worker claims again too late,
//! they stall. If it claims too soon, it spins. So the server says what is left of each kind:
//!
//! | what is left | the next claim |
//! |---|---|
//! | nothing | after the next notification, or in the next time slice of a busy kind |
//! | jobs that may start | as soon as a slot is free |
//! | jobs that other transactions hold | after 2, 4, 8 ms and so on, up to a second |
//! | jobs behind a rate or a cooldown | when that allows a start (`other_workers/pacing.rs`) |
//! | jobs behind a concurrency limit | with the next result of the kind (`results.rs`) |
//!
//! While a kind is busy, claims overlap, and each sees the work of the others and the jobs that
//! have just come. If workers tried those again, their claims would overlap even more. So they
//! leave them to the next time slice, unless there is a backlog.

use std::time::{Duration, Instant};

use super::kinds::indexes;
use super::other_workers::announcer::Left;
use super::priorities::priority_floor::PriorityFloor;
use super::{Claimed, Claimer, Fullness, LastClaim, Scope};
use crate::job::claimed::ClaimedJob;
use crate::worker::capacity::Class;
use crate::worker::prelude::*;
use crate::worker::queries::claim::{Claim, Purpose};
use crate::worker::queries::claim_reply::{ClaimReply, Rest};

/// The first and the longest time until locked work is tried again. A transaction that rolls back
/// sends no notification.
const FIRST_RETRY: Duration = Duration::from_millis(2);
pub(crate) const RETRY_LOCKED: Duration = Duration::from_secs(1);

/// How often a lasting backlog lets all kinds be claimed. They may have urgent jobs that nobody has
/// announced.
const RESCAN_EVERY: Duration = Duration::from_secs(1);

/// Jobs that have waited this long on average are a sign of a backlog. Younger ones may only have
/// waited for their commits and for the next time slice.
const BACKLOG_AGE: Duration = Duration::from_millis(50);

/// The least and the most by which a claim searches further.
const MIN_SPARE: i32 = 4;
const MAX_SPARE: i32 = 4_096;

impl Claimer {
    /// Returns the kinds whose open batches can get no more jobs.
    pub(super) fn learn(
        &mut self,
        cx: &WorkerContext,
        scope: &Scope,
        sent: &Claim,
        reply: &ClaimReply,
        sent_at: Instant,
    ) -> Vec<usize> {
        let fullness = Fullness::of(reply.size(), scope.want);
        // It has left out jobs on purpose: those above its priority floor, or those that yield.
        let has_left_out = !scope.priority_floor.is_none() || scope.skips_yielding;
        self.notice_backlog(cx, reply, fullness);
        let (mut exhausted, mut has_stopped_early) = (Vec::new(), false);
        for claimed in &scope.kinds {
            let is_of_kind = |job: &&ClaimedJob| cx.rules.names_of(claimed.kind).any(|name| name == job.kind);
            let jobs: Vec<&ClaimedJob> = reply.jobs.iter().filter(is_of_kind).collect();
            let left = self.learn_of_kind(cx, claimed.kind, sent, &reply.rest, jobs.len());
            has_stopped_early |= left == Left::Ready && !is_at_cap(claimed, &jobs, reply);

            let may_be_more = left == Left::Ready || has_left_out;
            self.lingering.claimed(claimed.kind, &jobs, may_be_more);
            // A claim for a batch takes no suspect, so another one has to follow in any case.
            if may_be_more || scope.class.batch().is_some() {
                self.kinds.change(claimed.kind, |it| it.expect_jobs(cx.now));
            }
            if !may_be_more {
                exhausted.push(claimed.kind);
                self.announcer.claimed(cx, claimed.kind, sent_at, left);
            }
        }
        self.pass_on_wakes(cx, &reply.rest, Some(scope));
        self.widen(sent, reply);

        self.count_for_quotas(cx, scope, reply, has_stopped_early);
        self.claimed_for_window(cx, scope, reply, has_stopped_early);
        if self.last_claim.was_full() {
            self.rescan.set_sooner(cx.after(RESCAN_EVERY));
        } else if !has_left_out {
            self.rescan.stop();
        }
        if fullness == Fullness::Partial {
            // The lower priorities have no more jobs, so any job may fill the open batches.
            self.batch_priority_floor = PriorityFloor::None;
            // No job is left to which the yielding ones could give way.
            if scope.priority_floor.is_none() && scope.skips_yielding {
                self.yielding.clear();
            }
        }
        exhausted
    }

    fn notice_backlog(&mut self, cx: &WorkerContext, reply: &ClaimReply, fullness: Fullness) {
        let was_behind = self.is_behind;
        // A claim that has only met the work of others says nothing.
        if !reply.jobs.is_empty() || reply.rest.ready.is_empty() {
            let waited: f64 = reply.jobs.iter().map(|job| job.waited().as_secs_f64()).sum();
            self.is_behind = waited > BACKLOG_AGE.as_secs_f64() * reply.jobs.len() as f64;
        }
        // Other workers would find this backlog only one by one, in their time slices.
        if self.is_behind && !was_behind && fullness == Fullness::Full {
            let busy = indexes(cx, &reply.rest.ready).filter(|kind| self.kinds.of(*kind).is_busy);
            busy.flat_map(|kind| cx.rules.names_of(kind)).for_each(|name| self.announcer.announce(name));
        }
    }

    /// Sets the time for the work of a kind that has to wait. The claim has got so many of its
    /// jobs.
    fn learn_of_kind(&mut self, cx: &WorkerContext, kind: usize, sent: &Claim, rest: &Rest, jobs: usize) -> Left {
        let is_own = |name: &String| cx.rules.names_of(kind).any(|own| own == name);
        let before = self.kinds.of(kind);
        let waits_for_slice = before.is_busy && !self.is_behind;
        // Any kind may wait in a shared lane, whose changes have the empty name.
        let is_ready = !waits_for_slice && rest.ready.iter().any(|name| is_own(name) || name.is_empty());
        let timed = rest.timed.iter().filter(|it| is_own(&it.kind)).min_by_key(|it| it.opens_in);

        self.kinds.change(kind, |it| {
            it.is_full = rest.full.iter().any(is_own);
            it.backoff = (is_ready && rest.are_locked)
                .then(|| it.backoff.map_or(FIRST_RETRY, |last| (2 * last).min(RETRY_LOCKED)));
            if let Some(wait) = it.backoff {
                it.retry_at(cx.after(wait));
            }
            if let Some(at) = it.pace.claimed(cx, kind, jobs, timed) {
                it.retry_at(at);
            }
        });

        let after = self.kinds.of(kind);
        let has_new_wait = after.is_full && !before.is_full || timed.is_some() && !before.pace.is_waiting();
        // The reply does not mention the jobs that this worker must not take.
        let may_have_passed_jobs = !sent.skip.is_empty() || cx.runs.have_suspect();
        if is_ready {
            if rest.are_locked { Left::Locked } else { Left::Ready }
        } else if has_new_wait || may_have_passed_jobs {
            Left::ForOthers
        } else {
            Left::NothingNew
        }
    }

    /// A claim may bring lanes into the round whose jobs it does not start. Only this worker knows
    /// of them, so it has to tell the others. `scope` is that of the work connection.
    pub(super) fn pass_on_wakes(&mut self, cx: &WorkerContext, rest: &Rest, scope: Option<&Scope>) {
        self.announcer.left_shared_lane(cx, rest.ready.iter().any(String::is_empty));
        for name in &rest.wakes {
            let kind = cx.rules.kind_index(name);
            if kind.is_none_or(|kind| !self.kinds.of(kind).is_busy) {
                self.announcer.announce(name);
            }
            if let Some(kind) = kind.filter(|kind| !scope.is_some_and(|scope| scope.has(*kind))) {
                self.expect_jobs_of(cx, kind);
            }
        }
    }

    /// A claim may meet only blocked lanes, or jobs that are past their deadlines. There may be
    /// thousands more of those before the first job that can start, so the next one reads further.
    fn widen(&mut self, sent: &Claim, reply: &ClaimReply) {
        let has_met_work = !reply.rest.ready.is_empty() || reply.size() > 0;
        let starts_nothing = reply.jobs.iter().all(|job| job.expired);
        self.spare = if has_met_work && starts_nothing { (2 * sent.spare).clamp(MIN_SPARE, MAX_SPARE) } else { 0 };
    }

    /// Counts the jobs for the shares of the priorities, and notes if slots are scarce.
    fn count_for_quotas(&mut self, cx: &WorkerContext, scope: &Scope, reply: &ClaimReply, has_stopped_early: bool) {
        // The quotas only divide the common slots.
        if scope.class != Class::FreeSlots {
            return;
        }
        let got = reply.size();
        let fullness = Fullness::of(got, scope.want);
        let mut rules = reply.jobs.iter().filter_map(|job| cx.rules.kind(cx.rules.kind_index(&job.kind)));
        if fullness == Fullness::Full && rules.any(|rule| rule.batch.is_some()) {
            self.boosts.batch_begun(cx.rules.config.concurrency);
        } else {
            self.boosts.slots_claimed(scope.priority_floor, fullness);
        }
        // A worker that fetches ahead counts those claims in `batching/ahead.rs`.
        if !scope.is_boosted && scope.purpose == Purpose::FreeSlots {
            self.priorities.claimed(u32::try_from(got).unwrap_or(u32::MAX), scope.priority_floor);
        }
        // A claim may be partial only because it has reached its bound on locks.
        let is_full = fullness == Fullness::Full || got > 0 && has_stopped_early;
        self.last_claim = if is_full { LastClaim::Full } else { LastClaim::Partial };
    }
}

/// True if the claim has got as many jobs of this kind as it may start. Rows that can't be read may
/// be of any kind.
fn is_at_cap(claimed: &Claimed, jobs: &[&ClaimedJob], reply: &ClaimReply) -> bool {
    jobs.len() + reply.malformed.len() >= claimed.slots
}
