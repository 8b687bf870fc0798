//! Learns from the reply to a search when each of its kinds has to be searched again.
//!
//! A search makes its kinds idle, and no notification comes for the jobs that it leaves. If the
//! worker searches again too late, those jobs stall. If it searches too soon, it spins. So this
//! file works out what may be left of each kind. Say a search has asked for 10 jobs:
//!
//! | it has got | what may be left | the next search |
//! |---|---|---|
//! | 10 | a backlog | as soon as a slot is free |
//! | 4 | nothing | after the next notification |
//! | 4, under a priority floor | more urgent jobs | at once |
//! | 4, and a rate allows the next in 50 ms | jobs behind the rate | in 50 ms |
//! | 4, although it has read more candidates | locked rows | at once |
//! | 4, in a locking read outside a backlog | locked rows | in a second |
//!
//! It also passes the reply on to the parts that learn from it, such as
//! `lanes_and_limits/limits.rs`.

use std::time::{Duration, Instant};

use super::lanes_and_limits::lanes::indexes;
use super::lanes_and_limits::limits::has_left_jobs;
use super::priorities::priority_floor::PriorityFloor;
use super::readiness::State;
use super::{Claimer, Fullness, LastSearch, PrioritiesBy, Scope, Searched};
use crate::job::claimed::ClaimedJob;
use crate::sql::notification::ALL;
use crate::time::sooner;
use crate::worker::capacity::Class;
use crate::worker::prelude::*;
use crate::worker::queries::claim::{Claim, Purpose};
use crate::worker::queries::claim_reply::{ClaimReply, LanesReply};

/// How often a lasting backlog lets all kinds be searched. They may have urgent jobs that
/// nobody has announced.
const RESCAN_EVERY: Duration = Duration::from_secs(1);

/// A job that has waited this long is a sign of a backlog. Younger ones may only wait in the outbox
/// for the next time slice.
pub(super) const BACKLOG_AGE: Duration = Duration::from_millis(100);

/// The pause after a search that only such young jobs have filled.
const OUTBOX_PAUSE: Duration = Duration::from_millis(40);

/// The pause of a kind with lanes that has had no job in a search which other kinds have filled.
const STEP_ASIDE: Duration = Duration::from_millis(100);

/// What a search means for all its kinds.
#[derive(Clone, Copy)]
struct SearchEnd {
    fullness: Fullness,
    surplus: Surplus,
    /// The time until the next search, if this one has left out jobs or may have left locked ones.
    again_in: Option<Duration>,
}

/// What it means if a search finds more jobs than it has slots.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Surplus {
    Backlog,
    /// They are probably new jobs whose notifications wait in the outbox. A claim by ID will get
    /// them within a time slice.
    Outbox,
}

/// The jobs of one kind that a search may have left.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Rest {
    Nothing,
    /// It has stopped before their end, so the next ones may start now.
    Unread,
    /// It has passed over jobs that may start at this time.
    PassedOver(Instant),
}

impl Rest {
    fn passed_over_until(at: Option<Instant>) -> Self {
        at.map_or(Self::Nothing, Self::PassedOver)
    }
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
        // A plain search has found lanes or limits, and has taken nothing.
        if !reply.lane_kinds.is_empty() {
            self.repeat_through_lanes(cx, scope, &reply.lane_kinds);
            return Vec::new();
        }
        let end = self.end_of(cx, scope, sent, reply);
        self.count_for_quotas(cx, scope, reply);
        let leaves_backlog = self.last_search.was_full() && end.surplus == Surplus::Backlog;
        self.searched_for_window(cx, scope, reply, leaves_backlog);

        match end.fullness {
            Fullness::Full if end.surplus == Surplus::Backlog && scope.class == Class::FreeSlots => {
                self.search_plain_kinds(cx);
            }
            Fullness::Full => {}
            Fullness::Partial => {
                // The lower priorities have no more jobs, so any job may fill the open batches.
                self.batch_priority_floor = PriorityFloor::None;
                // No job is left to which the yielding ones could give way.
                if scope.priority_floor.is_none() && scope.skips_yielding {
                    self.yielding.clear();
                }
            }
        }

        let mut exhausted = Vec::new();
        for searched in &scope.kinds {
            let may_be_more = self.learn_of_kind(cx, searched, scope, reply, end);
            if !may_be_more {
                exhausted.push(searched.kind);
            }
        }
        if exhausted.len() < scope.kinds.len() {
            self.rescan.set_sooner(cx.after(RESCAN_EVERY));
        } else if (0..cx.rules.kinds.len()).all(|kind| self.readiness.state(kind, cx.now) != State::Backlog) {
            self.rescan.stop();
        }
        exhausted
    }

    fn repeat_through_lanes(&mut self, cx: &WorkerContext, scope: &Scope, lane_kinds: &[String]) {
        for kind in indexes(cx, lane_kinds) {
            self.use_lanes(kind);
        }
        for searched in &scope.kinds {
            self.expect_jobs_of(cx, searched.kind);
        }
        // Their new limits may have a rate, which forbids fetching ahead.
        self.ahead.end();
    }

    /// Lets `lanes_and_limits/lanes.rs` or `other_workers/contention.rs` learn from the reply, and
    /// sums it up.
    fn end_of(&mut self, cx: &WorkerContext, scope: &Scope, sent: &Claim, reply: &ClaimReply) -> SearchEnd {
        self.note_old_jobs(cx, reply);
        // An open batch has its slot, and takes whatever jobs there are.
        let is_for_batch = scope.class.batch().is_some();
        let has_only_new_jobs = self.is_outbox_open && !self.backlog.is_running(cx.now) && !is_for_batch;
        let surplus = if has_only_new_jobs { Surplus::Outbox } else { Surplus::Backlog };

        let mut again_in = None;
        if let Some(seen) = &reply.lanes {
            self.lanes.searched(reply, seen);
            self.pass_on_wakes(cx, scope, seen, surplus);
        } else {
            again_in = self.contention.searched(sent, reply);
        }

        // It has left out jobs on purpose: those above its priority floor, or those that yield.
        if !scope.priority_floor.is_none() || scope.skips_yielding {
            again_in = Some(Duration::ZERO);
        }
        SearchEnd { fullness: Fullness::of(reply.size(), scope.want), surplus, again_in }
    }

    /// A job that has waited long shows that slots are scarce, unless its limit explains the wait.
    fn note_old_jobs(&mut self, cx: &WorkerContext, reply: &ClaimReply) {
        let old_jobs = reply.jobs.iter().filter(|job| job.waited() >= BACKLOG_AGE);
        let mut kinds = old_jobs.filter_map(|job| cx.rules.kind_index(&job.kind));
        if kinds.any(|kind| !self.limits.of(kind).is_paced(cx, kind)) {
            self.backlog.set(cx.after(BACKLOG_AGE));
        }
    }

    /// Adds the kinds without lanes to the next search of a backlog. So priority and age also count
    /// for jobs that this worker has not heard of.
    fn search_plain_kinds(&mut self, cx: &WorkerContext) {
        for (kind, rule) in cx.rules.kinds.iter().enumerate() {
            // Reserved slots and lingers would cost a call of their own, and lanes a dearer search.
            if rule.reserved == 0 && !self.limits.of(kind).uses_lanes() && !self.lingering.holds(kind) {
                self.readiness.search_at(kind, cx.now);
            }
        }
    }

    /// A search may find lanes whose jobs it does not start. Only this worker knows of them, so it
    /// has to tell the workers of the kinds in `seen.wakes`, at once or a little later.
    fn pass_on_wakes(&mut self, cx: &WorkerContext, scope: &Scope, seen: &LanesReply, surplus: Surplus) {
        // A wake of all kinds is for a shared lane that was locked, or for the other names of a
        // renamed kind, which has one permit. If this worker searches again, it will probably get
        // that lane. A search of all kinds by all workers would lock further lanes, and so cause
        // more wakes, which multiplies the load on the server.
        let tries_again = (seen.busy || seen.more) && !seen.permits.contains(&Some(1));
        let keeps_shared_lane = tries_again && seen.wakes.iter().any(|name| name == ALL);
        if keeps_shared_lane {
            self.announcer.keep_shared_lane(cx);
        } else {
            self.announcer.forget_shared_lane();
        }

        for name in &seen.wakes {
            if keeps_shared_lane && name == ALL {
                continue;
            }
            let Some(kind) = cx.rules.kind_index(name) else {
                self.announcer.announce(name);
                continue;
            };
            if scope.kinds.iter().all(|searched| searched.kind != kind) {
                self.announcer.announce(name);
                self.expect_jobs_of(cx, kind);
            } else if surplus == Surplus::Outbox && !self.limits.of(kind).counts_jobs() {
                // There is no sign of a backlog, so this worker first tries the lane by itself.
                self.announcer.keep_new_turn(cx, kind);
            } else {
                // A backlog needs all workers. And under `in_all`, the job may now wait for the end
                // of one that another worker runs.
                self.announcer.announce(name);
            }
        }
    }

    /// Sets the next search of a kind. Returns true if more of its jobs may start now.
    fn learn_of_kind(
        &mut self,
        cx: &WorkerContext,
        searched: &Searched,
        scope: &Scope,
        reply: &ClaimReply,
        end: SearchEnd,
    ) -> bool {
        let kind = searched.kind;
        let is_of_kind = |job: &&ClaimedJob| cx.rules.names_of(kind).any(|name| name == &*job.kind);
        let jobs: Vec<&ClaimedJob> = reply.jobs.iter().filter(is_of_kind).collect();
        let rest = match &reply.lanes {
            Some(seen) => self.rest_in_lanes(cx, searched, &jobs, reply, seen, end),
            None => rest_without_lanes(cx, searched, &jobs, reply, end),
        };

        let may_be_more = rest == Rest::Unread || end.again_in == Some(Duration::ZERO);
        self.lingering.searched(searched, &jobs, may_be_more);
        let next_search = if rest == Rest::Unread && end.surplus == Surplus::Outbox && end.again_in.is_none() {
            // New jobs keep coming. They would fill each next search, and searches would never end.
            Some(cx.after(OUTBOX_PAUSE))
        } else if may_be_more || scope.class.batch().is_some() {
            // A claim for a batch takes no suspect, so another one has to follow in any case.
            Some(cx.now)
        } else if let Rest::PassedOver(at) = rest {
            Some(at)
        } else {
            // A notification will say when it has jobs again.
            None
        };
        self.readiness.search_at(kind, next_search);
        if !may_be_more && rest == Rest::Nothing {
            self.announcer.forget_kind(kind);
        }
        may_be_more
    }

    /// What a search through lanes has left of a kind.
    fn rest_in_lanes(
        &mut self,
        cx: &WorkerContext,
        searched: &Searched,
        jobs: &[&ClaimedJob],
        reply: &ClaimReply,
        seen: &LanesReply,
        end: SearchEnd,
    ) -> Rest {
        let kind = searched.kind;
        let fullness = if is_at_cap(searched, jobs, reply) { Fullness::Full } else { end.fullness };
        let free_at = self.limits.searched(cx, kind, jobs, fullness, seen);
        let limit = self.limits.of(kind);

        // Other kinds have filled all slots, and this one has no work in lanes. If it stayed in the
        // next searches, their plain backlog would have to go through lanes.
        let steps_aside = fullness == Fullness::Full && !seen.served && jobs.is_empty() && limit.uses_lanes();
        if seen.more || fullness == Fullness::Full && !steps_aside {
            return Rest::Unread;
        }
        if let Some(wait) = end.again_in {
            return Rest::PassedOver(cx.after(wait));
        }

        // Other transactions have held its lanes.
        let backoff = if has_left_jobs(cx, kind, seen) { self.lanes.backoff } else { None };
        // Without limits, `served` says nothing of its jobs without a lane.
        let pause = (steps_aside && !limit.is_limited).then_some(STEP_ASIDE);
        let shortest_wait = backoff.into_iter().chain(pause).min();
        let retry_at = shortest_wait.map(|wait| cx.after(wait).max(limit.refill_at(cx, kind)));
        Rest::passed_over_until(sooner(free_at, retry_at))
    }

    /// Counts the jobs for the shares of the priorities, and notes if slots are scarce.
    fn count_for_quotas(&mut self, cx: &WorkerContext, scope: &Scope, reply: &ClaimReply) {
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
        if scope.priorities_by == PrioritiesBy::Quotas && scope.purpose == Purpose::FreeSlots {
            self.priorities.claimed(u32::try_from(got).unwrap_or(u32::MAX), scope.priority_floor);
        }
        // A claim through lanes may be partial only because it has reached its bound on locks.
        let has_stopped_early = got > 0 && reply.lanes.as_ref().is_some_and(|seen| seen.more);
        self.last_search =
            if fullness == Fullness::Full || has_stopped_early { LastSearch::Full } else { LastSearch::Partial };
    }
}

/// True if the search has got as many jobs of this kind as it may start. Rows that can't be read
/// may be of any kind.
fn is_at_cap(searched: &Searched, jobs: &[&ClaimedJob], reply: &ClaimReply) -> bool {
    jobs.len() + reply.malformed.len() >= searched.slots
}

/// What a plain search has left of a kind.
fn rest_without_lanes(
    cx: &WorkerContext,
    searched: &Searched,
    jobs: &[&ClaimedJob],
    reply: &ClaimReply,
    end: SearchEnd,
) -> Rest {
    if is_at_cap(searched, jobs, reply) || end.fullness == Fullness::Full {
        Rest::Unread
    } else {
        Rest::passed_over_until(end.again_in.map(|wait| cx.after(wait)))
    }
}
