//! Acts on the reply to a claim, or on its failure.
//!
//! Each row of a reply has a lease now, so each must become a run or be given back. And the claim
//! has taken its kinds out of `readiness.rs`, so each job that it has left must be noted again.
//! Otherwise that job would wait for the next poll.
//!
//! Say a claim by ID was for jobs 7, 8 and 9. Job 7 is claimed, and starts. The lane of job 8 was
//! locked, so its ID is tried again after 4 ms. Job 9 has older jobs ahead of it in its lane, so
//! its kind gets a search. What a search has left is more involved, and is in `searches.rs`.
//!
//! If the server rejects a claim, a single bad row may be the cause. The next claims are half as
//! large each, as in a binary search. When one for a single job fails, that job is quarantined.

use std::time::{Duration, Instant};

use super::other_workers::announcer::KnownTo;
use super::other_workers::contention::RETRY_LOCKED;
use super::priorities::priority_floor::PriorityFloor;
use super::readiness::State;
use super::{Claimer, Fullness, LastSearch};
use crate::connection::fault::Fault;
use crate::worker::notice::Directive;
use crate::worker::prelude::*;
use crate::worker::queries::claim::{Claim, Purpose};
use crate::worker::queries::claim_reply::{ClaimReply, LeftAs, LeftJob};
use crate::worker::queries::next_ready::NextReady;
use crate::worker::runs::result::RunResult;
use crate::worker::time_slices::LONG_TIME_SLICE;

/// The time until a job is tried again whose lane was locked. That is about one commit.
const RETRY_LANE: Duration = Duration::from_millis(4);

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
        self.boosts.claimed(sent.round.as_ref().and_then(|round| round.boost), &reply);
        self.note_jobs(cx, &reply);

        let scope = self.in_flight.take_if(|_| connection == ConnectionId::Work);
        let exhausted = match &scope {
            Some(_) if sent.by_id.is_some() => self.claimed_by_id(cx, sent_at, &reply),
            Some(scope) => self.searched(cx, scope, sent, &reply),
            None => {
                self.claimed_on_second(cx, sent, got);
                Vec::new()
            }
        };
        // A claim with a priority floor says nothing of the more urgent jobs.
        let may_be_more = sent.priority_floor > 0 || self.last_search.was_full();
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
        if got > 0 && sent.round.is_some() && sent.by_id.is_none() {
            cx.out.notice(Notice::SearchedLanes);
        }
    }

    fn note_jobs(&mut self, cx: &WorkerContext, reply: &ClaimReply) {
        for job in &reply.jobs {
            self.announcer.forget_job(job.id.job);
            // A claim under limits gives the empty lane to a job without one.
            let has_lane = job.lane.as_deref().is_some_and(|lane| !lane.is_empty());
            if let (true, Some(kind)) = (has_lane, cx.rules.kind_index(&job.kind)) {
                self.limits.claimed_in_lane(kind, job);
            }
        }
    }

    /// Such a claim changes the state of no kind. But its jobs count for the quotas.
    fn claimed_on_second(&mut self, cx: &WorkerContext, sent: &Claim, got: usize) {
        if sent.purpose == Purpose::Ahead {
            self.count_fetch(cx, PriorityFloor::None, sent.size(), got);
            return;
        }
        self.priorities.claimed(u32::try_from(got).unwrap_or(u32::MAX), PriorityFloor::None);
        // The backlog may be over, so the work connection goes on alone.
        if got < sent.size() {
            self.last_search = LastSearch::Partial;
        }
    }

    /// Returns the kinds whose open batches can get no more jobs.
    fn claimed_by_id(&mut self, cx: &WorkerContext, sent_at: Instant, reply: &ClaimReply) -> Vec<usize> {
        if let Some(state) = reply.outbox {
            cx.out.notice(Notice::Outbox(state));
        }
        // This worker has lanes or limits, although no search has shown that yet.
        if reply.jobs.iter().any(|job| job.lane.is_some()) {
            self.priorities.shuffle();
        }
        for job in &reply.left {
            self.left_by_id(cx, sent_at, job);
        }
        let kinds = reply.jobs.iter().filter_map(|job| cx.rules.kind_index(&job.kind));
        kinds.filter(|kind| self.readiness.state(*kind, cx.now) != State::Backlog).collect()
    }

    /// Decides how to go on with a ready job that a claim by ID has not taken.
    fn left_by_id(&mut self, cx: &WorkerContext, sent_at: Instant, job: &LeftJob) {
        let Some(kind) = cx.rules.kind_index(&job.kind) else { return };
        match job.reason {
            // Another worker is probably claiming it, but that transaction may roll back.
            LeftAs::Locked => return self.add_known_id(cx, kind, job.id, cx.after(RETRY_LOCKED)),
            // Its lane is blocked, and has a turn that covers it. So it needs no search of its own.
            LeftAs::QueuedInLane => return self.announcer.forget_job(job.id),
            LeftAs::NeedsLanes | LeftAs::LaneLocked => self.use_lanes(kind),
            LeftAs::NeedsSearch => {}
        }
        if job.is_untold {
            self.announcer.keep_job(cx, kind, job.id, KnownTo::ThisWorker);
        }
        let own_slice = cx.ranks.of_kind(kind).in_own_slice(cx, LONG_TIME_SLICE, sent_at);
        if own_slice > cx.now && !self.announcer.has_job(job.id) {
            // It is another worker's job, and that worker may be searching just now.
            self.add_known_id(cx, kind, job.id, own_slice);
        } else if job.reason == LeftAs::LaneLocked {
            // The lock usually ends with the next commit, and another try by ID is cheap.
            self.add_known_id(cx, kind, job.id, cx.after(RETRY_LANE));
        } else {
            self.readiness.search_at(kind, cx.now);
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
        if sent.by_id.as_ref().is_some_and(|by_id| by_id.empties_outbox) {
            cx.out.notice(Notice::SliceFailed);
            // If only the reply is lost, the outbox is empty, and nobody may have heard of the jobs
            // that the claim has left.
            for name in &sent.kinds {
                self.announcer.announce(name);
            }
        }
        self.last_search = match rejection {
            Some(fault) if sent.want == 1 && sent.by_id.is_none() => {
                LastSearch::Rejected(NextReady::of(sent), fault.message.clone())
            }
            _ => LastSearch::Partial,
        };
    }

    /// The query for the job that a rejected claim was for. The error does not name it.
    pub(in crate::worker) fn find_rejected(&self, cx: &WorkerContext) -> Option<NextReady> {
        let LastSearch::Rejected(search, _) = &self.last_search else { return None };
        cx.is_running().then(|| search.clone())
    }

    pub(in crate::worker) fn found_rejected(&mut self, cx: &WorkerContext, reply: Replied<'_, NextReady>) -> Handled {
        // Even if the query has failed, a claim comes next.
        let last_search = std::mem::replace(&mut self.last_search, LastSearch::Partial);
        let jobs = reply?;
        if let (LastSearch::Rejected(_, error), Some(job)) = (last_search, jobs.first()) {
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
