//! Acts on the reply to a claim, or on its failure.
//!
//! Each row of a reply has a lease now, so each must become a run or be given back. What the claim
//! has left is in `rest.rs`.
//!
//! If the server rejects a claim, a single bad row may be the cause. The next claims are half as
//! large each, as in a binary search. When one for a single job fails, that job is quarantined.

use std::time::Instant;

use super::kinds::indexes;
use super::priorities::priority_floor::PriorityFloor;
use super::{Claimer, Fullness, LastClaim};
use crate::connection::fault::Fault;
use crate::worker::notice::Directive;
use crate::worker::prelude::*;
use crate::worker::queries::claim::{Claim, Purpose};
use crate::worker::queries::claim_reply::ClaimReply;
use crate::worker::queries::next_ready::NextReady;
use crate::worker::runs::result::RunResult;

impl Claimer {
    pub(in crate::worker) fn claimed(
        &mut self,
        cx: &WorkerContext,
        connection: ConnectionId,
        sent_at: Instant,
        sent: &Claim,
        reply: ClaimReply,
    ) {
        let got = reply.size();
        self.ahead.set_growth(connection, 0);
        self.ahead.claim_took(cx.since(sent_at));
        self.size.answered(got, cx.since(sent_at));
        self.boosts.claimed(sent.boost, &reply);
        self.note_jobs(cx, &reply);

        let scope = self.in_flight.take_if(|_| connection == ConnectionId::Work);
        let exhausted = match &scope {
            Some(scope) => self.learn(cx, scope, sent, &reply, sent_at),
            None => {
                self.claimed_on_second(cx, sent, &reply);
                Vec::new()
            }
        };
        // A claim with a priority floor says nothing of the more urgent jobs.
        let may_be_more = sent.priority_floor > 0 || self.last_claim.was_full();
        let fills_batch = scope.is_some_and(|scope| scope.class.batch().is_some());
        if let (Some(sharing), false) = (&mut self.sharing, fills_batch) {
            sharing.claimed(Fullness::of(got, sent.size()), may_be_more);
        }

        if got > 0 {
            cx.out.observe(Event::Claimed { count: got });
        }
        settle_unusable_rows(cx, &reply);
        cx.out.direct(match sent.purpose {
            _ if fills_batch => Directive::Fill(reply.jobs),
            Purpose::Ahead => Directive::AddToWindow(sent_at, reply.jobs),
            Purpose::FreeSlots | Purpose::Probe => Directive::Start(sent_at, reply.jobs),
        });
        // These kinds have no more jobs now, so their open batches need not wait.
        for kind in exhausted {
            cx.out.direct(Directive::StartBatch(kind));
        }
        cx.out.notice(Notice::Claimed { jobs: got, may_be_more });
        if reply.rest.has_moved_turns {
            cx.out.notice(Notice::MovedTurns);
        }
    }

    fn note_jobs(&mut self, cx: &WorkerContext, reply: &ClaimReply) {
        self.draw = self.draw.wrapping_add((reply.size() > 0).into());
        let mut has_met_rules = !reply.rest.full.is_empty() || !reply.rest.timed.is_empty();
        for job in &reply.jobs {
            has_met_rules |= job.has_lane();
            let Some(kind) = cx.rules.kind_index(&job.kind) else { continue };
            self.kinds.change(kind, |it| {
                it.shares_lanes |= job.shares_lane();
                it.may_have_rate = reply.rest.has_used_rates;
            });
            if self.kinds.of(kind).is_busy {
                cx.out.notice(Notice::ClaimedWhileBusy(kind));
            }
        }
        // From now on, a free slot may be of use to only one lane or kind.
        if has_met_rules {
            self.priorities.shuffle();
        }
    }

    /// The kinds of such a claim stay due for the work connection. But its jobs count for the
    /// quotas.
    fn claimed_on_second(&mut self, cx: &WorkerContext, sent: &Claim, reply: &ClaimReply) {
        let got = reply.size();
        self.pass_on_wakes(cx, &reply.rest, None);
        // It may have moved a lane that the work connection has not seen.
        indexes(cx, &reply.rest.ready).for_each(|kind| self.expect_jobs_of(cx, kind));
        if sent.purpose == Purpose::Ahead {
            self.count_fetch(cx, PriorityFloor::None, sent.size(), got);
            return;
        }
        self.priorities.claimed(u32::try_from(got).unwrap_or(u32::MAX), PriorityFloor::None);
        // The backlog may be over, so the work connection goes on alone.
        if got < sent.size() {
            self.last_claim = LastClaim::Partial;
        }
    }

    /// `rejection` is the fault if one of the claimed jobs may have caused it.
    pub(in crate::worker) fn failed(
        &mut self,
        cx: &WorkerContext,
        connection: ConnectionId,
        sent: &Claim,
        rejection: Option<&Fault>,
    ) {
        if connection == ConnectionId::Work {
            self.in_flight = None;
        }
        self.ahead.set_growth(connection, 0);
        self.ahead.end();
        self.size.failed(sent.size());
        // What the worker knew of the jobs has gone with the claim.
        self.expect_any_job(cx);
        self.last_claim = match rejection {
            Some(fault) if sent.want == 1 => LastClaim::Rejected(NextReady::of(sent), fault.message.clone()),
            _ => LastClaim::Partial,
        };
    }

    /// The query for the job that a rejected claim was for. The error does not name it.
    pub(in crate::worker) fn find_rejected(&self, cx: &WorkerContext) -> Option<NextReady> {
        let LastClaim::Rejected(search, _) = &self.last_claim else { return None };
        cx.is_running().then(|| search.clone())
    }

    pub(in crate::worker) fn found_rejected(&mut self, cx: &WorkerContext, reply: Replied<'_, NextReady>) -> Handled {
        // Even if the query has failed, a claim comes next.
        let last_claim = std::mem::replace(&mut self.last_claim, LastClaim::Partial);
        let jobs = reply?;
        if let (LastClaim::Rejected(_, error), Some(job)) = (last_claim, jobs.first()) {
            self.quarantine.add(cx, *job, error);
        }
        Ok(())
    }
}

/// These rows are claimed, but can't become runs. Without a result they would wait for their
/// leases.
fn settle_unusable_rows(cx: &WorkerContext, reply: &ClaimReply) {
    for row in &reply.malformed {
        cx.out.direct(Directive::Settle(RunResult::unreadable(&cx.rules, row)));
    }
    for (id, kind) in &reply.without_payload {
        cx.out.direct(Directive::Settle(RunResult::released(*id, cx.rules.kind_index(kind), "not_started")));
    }
}
