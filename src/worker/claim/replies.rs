//! Turns the reply to a claim into runs, and learns from a claim by ID and from a failure.

use std::time::{Duration, Instant};

use super::contention::RETRY_LOCKED;
use super::priority_quotas::PriorityFloor;
use super::readiness::State;
use super::{Claimer, Last};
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
        let is_full = got >= sent.size();
        self.ahead.set_growth(connection, 0);
        self.size.answered(got, cx.since(sent_at));
        self.poll.claim_checked(cx, sent_at, sent.look_back, reply.stale);
        self.boosts.claimed(sent.round.as_ref().and_then(|round| round.favour), &reply);
        reply.jobs.iter().for_each(|job| self.handover.forget_job(job.id.job));

        for job in reply.jobs.iter().filter(|job| job.lane.as_deref() > Some("")) {
            let Some(kind) = cx.rules.kind_index(&job.kind) else { continue };
            self.limits.claimed_in_lane(kind, job);
        }

        let scope = self.in_flight.take_if(|_| connection == ConnectionId::Work);
        let fills = scope.as_ref().is_some_and(|scope| scope.class.batch().is_some());
        let exhausted = match scope {
            Some(_) if sent.by_id.is_some() => self.claimed_by_id(cx, sent_at, &reply),
            Some(scope) => self.searched(cx, &scope, sent, &reply),
            None if sent.purpose == Purpose::Ahead => {
                self.count_portion(cx, PriorityFloor::None, sent.size(), got);
                Vec::new()
            }
            None => {
                self.priorities.claimed(u32::try_from(got).unwrap_or(u32::MAX), PriorityFloor::None);
                if !is_full {
                    self.last = Last::Partial;
                }
                Vec::new()
            }
        };
        let may_be_more = sent.priority_floor > 0 || matches!(self.last, Last::Full);
        if !fills {
            self.sharing.iter_mut().for_each(|sharing| sharing.claimed(is_full, may_be_more));
        }
        if got > 0 {
            cx.out.observe(Event::Claimed { count: got });
        }
        reply.malformed.iter().for_each(|row| cx.out.direct(Directive::Settle(RunResult::unreadable(&cx.rules, row))));
        for (id, kind) in &reply.without_payload {
            cx.out.direct(Directive::Settle(RunResult::released(*id, cx.rules.kind_index(kind), "not_started")));
        }
        cx.out.direct(match sent.purpose {
            _ if fills => Directive::Fill(reply.jobs),
            Purpose::Ahead => Directive::AddToWindow(sent_at, reply.jobs),
            Purpose::FreeSlots | Purpose::Probe => Directive::Start(sent_at, reply.jobs),
        });
        exhausted.into_iter().for_each(|kind| cx.out.direct(Directive::StartBatch(kind)));
        cx.out.notice(Notice::Claimed { jobs: got, may_be_more });
    }

    /// Returns the kinds whose open batches can get no more jobs.
    fn claimed_by_id(&mut self, cx: &WorkerContext, sent_at: Instant, reply: &ClaimReply) -> Vec<usize> {
        if let Some(state) = reply.outbox {
            cx.out.notice(Notice::Outbox(state));
        }
        if reply.jobs.iter().any(|job| job.lane.is_some()) {
            self.priorities.shuffle();
        }
        reply.left.iter().for_each(|job| self.left_by_id(cx, sent_at, job));
        let kinds = reply.jobs.iter().filter_map(|job| cx.rules.kind_index(&job.kind));
        kinds.filter(|kind| self.readiness.state(*kind, cx.now) != State::Backlog).collect()
    }

    fn left_by_id(&mut self, cx: &WorkerContext, sent_at: Instant, job: &LeftJob) {
        let Some(kind) = cx.rules.kind_index(&job.kind) else { return };
        match job.reason {
            LeftAs::Locked => return self.add_known_id(cx, kind, job.id, cx.after(RETRY_LOCKED)),
            LeftAs::QueuedInLane => return self.handover.forget_job(job.id),
            LeftAs::NeedsLanes | LeftAs::LaneLocked => self.use_lanes(kind),
            LeftAs::NeedsSearch => {}
        }
        if job.is_untold {
            self.handover.keep_job(cx, kind, job.id, true);
        }
        let own_slice = cx.ranks.of_kind(kind).in_own_slice(cx, LONG_TIME_SLICE, sent_at);
        if own_slice > cx.now && !self.handover.has_job(job.id) {
            // It is another worker's job, and that may be searching just now.
            self.add_known_id(cx, kind, job.id, own_slice);
        } else if job.reason == LeftAs::LaneLocked {
            self.add_known_id(cx, kind, job.id, cx.after(RETRY_LANE));
        } else {
            self.lanes.must_read_all_queues = true;
            self.scans.lower(kind, job.created_at);
            self.readiness.search_at(kind, cx.now);
        }
    }

    /// `rejection` is the fault if one of the claimed jobs has caused it.
    pub(in crate::worker) fn failed(
        &mut self,
        cx: &WorkerContext,
        connection: ConnectionId,
        sent: &Claim,
        rejection: Option<&Fault>,
    ) {
        self.in_flight.take_if(|_| connection == ConnectionId::Work);
        self.ahead.set_growth(connection, 0);
        self.ahead.end();
        self.size.failed(sent.size());
        self.expect_any_job(cx);
        if sent.by_id.as_ref().is_some_and(|by_id| by_id.empties_outbox) {
            cx.out.notice(Notice::SliceFailed);
            // If only the reply is lost, so is the news of the jobs that it has left.
            sent.kinds.iter().for_each(|name| self.handover.announce(name));
        }
        let rejection = rejection.filter(|_| sent.want == 1 && sent.by_id.is_none());
        self.last = rejection.map_or(Last::Partial, |fault| Last::Rejected(NextReady::of(sent), fault.message.clone()));
    }

    /// The query for the job that a rejected claim was for.
    pub(in crate::worker) fn find_rejected(&self, cx: &WorkerContext) -> Option<NextReady> {
        let Last::Rejected(search, _) = &self.last else { return None };
        cx.is_running().then(|| search.clone())
    }

    pub(in crate::worker) fn found_rejected(&mut self, cx: &WorkerContext, reply: Replied<'_, NextReady>) -> Handled {
        if let (Last::Rejected(_, error), Some(job)) =
            (std::mem::replace(&mut self.last, Last::Partial), reply?.first())
        {
            self.quarantine.add(cx, *job, error);
        }
        Ok(())
    }
}
