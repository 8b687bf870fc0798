//! Learns from the end of a claim whether to claim again, and how.

use std::time::Instant;

use super::demand::Demand;
use super::priority_turns::Floor;
use super::slices::SearchState;
use super::{Claimer, Last, Scope};
use crate::connection::fault::Fault;
use crate::worker::capacity::Class;
use crate::worker::notice::Directive;
use crate::worker::prelude::*;
use crate::worker::queries::claim::{Claim, ClaimReply};
use crate::worker::queries::next_ready::NextReady;
use crate::worker::queries::ready_in_slice::ReadyInSlice;
use crate::worker::runs::result::RunResult;

impl Claimer {
    pub(in crate::worker) fn claimed(
        &mut self,
        cx: &WorkerContext,
        link: Link,
        sent_at: Instant,
        sent: &Claim,
        mut reply: ClaimReply,
    ) {
        if reply.is_declined {
            return self.declined(cx, sent);
        }
        let got = reply.size();
        self.size.answered(got, cx.since(sent_at));
        self.lingering.claimed(cx, sent, &reply);
        self.prospects.learn_lanes(&cx.rules, sent, &reply);
        let scope = self.in_flight.take_if(|_| link == Link::Work);
        let (class, floor) = scope.as_ref().map_or((Class::FreeSlots, Floor::None), |it| (it.class, it.floor));
        let is_drawn = scope.as_ref().is_some_and(|it| it.is_drawn);
        self.favours.claimed(sent.round.as_ref().and_then(|round| round.favour), &reply);
        class.batch().into_iter().for_each(|kind| self.favours.batch_claimed(cx, kind, sent, &reply));
        match scope {
            Some(scope) => self.learn(cx, &scope, sent_at, sent, &mut reply),
            // The work connection finds out why.
            None if got < sent.size() => (self.last, self.plain) = (Last::Short, Demand::Wanted),
            None => self.plain.raise(),
        }
        if reply.has_lanes {
            self.use_lanes();
        }
        // Late and unreadable jobs may have filled the room of their kind. They get no run, whose end would ask for the next job.
        if got < sent.size() && (reply.jobs.iter().any(|job| job.expired) || !reply.malformed.is_empty()) {
            self.wake();
        }
        self.check_announced(sent, &reply);
        let may_be_more = self.plain.is_wanted();
        if class == Class::FreeSlots {
            let is_full = got >= sent.size();
            let mut rules = reply.jobs.iter().filter_map(|job| cx.rules.kind(cx.rules.kind_index(&job.kind)));
            if is_full && rules.any(|rule| rule.batch.is_some()) {
                self.favours.batch_begun(cx.rules.config.concurrency);
            } else {
                self.favours.slots_claimed(floor, is_full);
            }
            if !is_drawn {
                self.priorities.claimed(u32::try_from(got).unwrap_or(u32::MAX), floor);
            }
        }
        if class.batch().is_none() {
            self.sharing.iter_mut().for_each(|sharing| sharing.claimed(got >= sent.size(), may_be_more));
        }
        if got > 0 {
            self.poll.claim_checked(cx, sent_at, sent.look_back, reply.stale);
            cx.out.observe(Event::Claimed { count: got });
        }
        reply.malformed.iter().for_each(|row| cx.out.direct(Directive::Settle(RunResult::unreadable(&cx.rules, row))));
        cx.out.direct(if class.batch().is_some() { Directive::Fill(reply.jobs) } else { Directive::Start(reply.jobs) });
        cx.out.notice(Notice::Claimed { jobs: got, may_be_more });
    }

    /// Asks for the same claim again, with the statement that can choose among the jobs.
    fn declined(&mut self, cx: &WorkerContext, sent: &Claim) {
        self.in_flight = None;
        self.must_choose = true;
        for kind in sent.kinds.iter().filter_map(|name| cx.rules.kind_index(name)) {
            self.expect_jobs_of(kind);
        }
    }

    fn learn(&mut self, cx: &WorkerContext, scope: &Scope, sent_at: Instant, sent: &Claim, reply: &mut ClaimReply) {
        let is_full = reply.size() >= scope.want;
        let mut left_some_out = scope.class != Class::FreeSlots || scope.yielded || !scope.floor.is_none();
        if let Class::Batch(kind) = scope.class {
            let may_be_more = is_full || self.widen(scope, sent) || reply.saw_more();
            self.filling.claimed(cx, Some(kind), may_be_more);
            // A claim for a batch takes no suspect, so its kind may still have jobs.
            self.prospects.ended(true);
        } else if scope.class == Class::Reserved {
            let may_be_more = is_full || self.widen(scope, sent);
            self.reserved.ended(may_be_more);
            self.prospects.ended(true);
            if !self.reserved.is_wanted() {
                // There may be locked jobs or jobs in lanes, which such a claim doesn't see.
                self.poll.want();
            }
        } else if is_full {
            (self.last, self.plain) = (Last::Full, Demand::Wanted);
            self.prospects.ended(true);
            self.prospects.raise_plain_kinds();
            self.filling.claimed(cx, None, true);
            self.contention.full(cx, sent.past_locked);
        } else {
            if scope.floor.is_none() && !reply.saw_more() {
                self.contention.ran_out();
            }
            left_some_out = self.widen(scope, sent);
            let may_be_more = left_some_out || self.explain_short(cx, scope, sent, reply);
            self.plain.ended(may_be_more);
            self.prospects.ended(may_be_more);
            self.filling.claimed(cx, None, may_be_more || reply.saw_more());
            self.last = Last::Short;
        }
        self.start.claimed(cx, sent_at, sent, scope.settles, reply);
        if self.start.has_found() {
            self.claim_again();
        }
        let Some((lanes, seen)) = self.lanes.as_mut().zip(reply.lanes.take()) else { return };
        if left_some_out {
            lanes.demand.raise();
        }
        if seen.one_backlog {
            // A claim for a lower priority would come back empty, and cause a full search.
            self.priorities.forgive();
        }
        let (more, has_new_turns) = (seen.more, !seen.wakes.is_empty());
        lanes.claimed(cx, sent, reply, seen);
        if has_new_turns && (is_full || more) {
            self.claim_again();
        } else if more {
            self.raise_classes();
        }
        if more && reply.size() > 0 && scope.class == Class::FreeSlots {
            // Jobs were left waiting, so less urgent ones need their turns.
            self.last = Last::Full;
        }
    }

    /// Drops one limit of a claim that came back short. Returns `false` if the claim had none.
    fn widen(&mut self, scope: &Scope, sent: &Claim) -> bool {
        if !scope.floor.is_none() {
            // The next claim takes all priorities, because this one was not full.
            self.filling.floor = Floor::None;
        } else if scope.yielded {
            self.yielding.0.clear();
        } else {
            return sent.bounds.is_some() && self.start.ran_out();
        }
        true
    }

    /// Finds out why a claim for all jobs came back short. Returns `true` if another one should follow at once.
    fn explain_short(&mut self, cx: &WorkerContext, scope: &Scope, sent: &Claim, reply: &ClaimReply) -> bool {
        let (got, saw_more) = (reply.size(), reply.saw_more());
        if let Some(lanes) = &reply.lanes {
            if got == 0 && !lanes.busy && !scope.settles {
                // The poll tells if jobs are locked. If the claim has met a lock itself, it is repeated anyway.
                // A claim beside results is usually empty, because it only checks their lanes.
                self.ask_why(cx, scope, got);
            } else if got > 0 {
                // Limits may hold back the rest, and then there is nothing to try again.
                self.note_locked(cx, false);
            }
            return lanes.more;
        }
        if got == 0 && self.start.is_very_slow() {
            // The new jobs may all have lanes, which an empty reply doesn't tell.
            self.poll.hurry_first();
        }
        if got > 0 && (saw_more || !sent.past_locked && !sent.passes_busy) {
            self.note_locked(cx, saw_more);
        } else if sent.bounds.is_none() && !(self.start.is_very_slow() && self.plain.is_wanted()) {
            // An empty reply doesn't tell whether other transactions hold all jobs.
            // A poll is as slow as a full search. So it waits for one during which no new job has come.
            self.ask_why(cx, scope, got);
        }
        false
    }

    /// A claim that has got jobs, or has lost an announced one to another worker, rarely leaves any. While jobs keep coming, a poll
    /// after each such claim would find the next job, and start a new race.
    fn ask_why(&mut self, cx: &WorkerContext, scope: &Scope, got: usize) {
        let poll_can_wait =
            if got > 0 { cx.hears_notifications() } else { scope.answers_news && self.contention.is_none() };
        if poll_can_wait && !cx.shutdown.stops_by_itself() {
            self.poll.want_after_rest(cx);
        } else {
            self.poll.want();
        }
    }

    pub(in crate::worker) fn counted(
        &mut self,
        cx: &WorkerContext,
        sent_at: Instant,
        sent: &ReadyInSlice,
        reply: Replied<'_, ReadyInSlice>,
    ) -> Handled {
        match self.start.counted(cx, sent_at, sent, reply.as_ref().ok()) {
            SearchState::GoesOn if !self.start.has_found() => {}
            // As after a claim from the beginning.
            SearchState::Ended { .. } => self.poll.want(),
            _ => self.claim_again(),
        }
        Ok(reply.map(drop)?)
    }

    /// `rejection` is the fault if one of the claimed jobs has caused it.
    pub(in crate::worker) fn failed(&mut self, link: Link, sent: &Claim, rejection: Option<&Fault>) {
        self.in_flight.take_if(|_| link == Link::Work);
        self.size.failed(sent.size());
        self.wake();
        let rejection = rejection.filter(|_| sent.want == 1);
        self.last = rejection.map_or(Last::Short, |fault| Last::Rejected(NextReady::of(sent), fault.message.clone()));
    }

    /// The query for the job that a rejected claim was for.
    pub(in crate::worker) fn find_rejected(&self, cx: &WorkerContext) -> Option<NextReady> {
        let Last::Rejected(search, _) = &self.last else { return None };
        cx.is_running().then(|| search.clone())
    }

    pub(in crate::worker) fn found_rejected(&mut self, cx: &WorkerContext, reply: Replied<'_, NextReady>) -> Handled {
        if let (Last::Rejected(_, error), Some(job)) = (std::mem::replace(&mut self.last, Last::Short), reply?.first())
        {
            self.quarantine.add(cx, *job, error);
        }
        Ok(())
    }
}
