//! Turns notices, the ends of jobs and the time into the states of kinds.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use super::Claimer;
use super::readiness::State;
use super::searches::BACKLOG_AGE;
use crate::job::journal::JournalEvent;
use crate::sql::notification::{ALL, Claimant};
use crate::worker::capacity::Capacity;
use crate::worker::notice::{Stop, Stopped};
use crate::worker::notify::outbox::CLAIM_WITHIN;
use crate::worker::prelude::*;
use crate::worker::queries::relay::OutboxState;
use crate::worker::queries::settle::Settlement;
use crate::worker::runs::result::CountsAs;
use crate::worker::time_slices::{LONG_TIME_SLICE, TIME_SLICE};

/// A result that frees a limit waits for this part of its run at most, so that the limit stays in use.
const WAITING_PART: u32 = 10;

impl Claimer {
    pub(in crate::worker) fn tick(&mut self, cx: &WorkerContext) {
        let polls = self.poll.tick(cx);
        if polls {
            self.limits.forget_unlimited();
        }
        if self.quarantine.release(cx) || polls {
            self.expect_any_job(cx);
        }
        if !self.handover.is_empty() {
            let can_claim = self.takes_jobs(cx) && cx.connections.is_up(ConnectionId::Work);
            let free = if can_claim { cx.usable_slots().max(self.claiming()) } else { 0 };
            self.handover.tick(
                cx,
                &Vec::from_iter(Capacity::new(cx, &[], free).indexes()),
                &Vec::from_iter(self.skipped(cx)),
            );
        }
        self.leftovers.tick(cx);
        self.start_late_batches(cx);
    }

    pub(in crate::worker) fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice) {
        self.poll.on_notice(cx, notice);
        self.leftovers.on_notice(cx, notice);
        match *notice {
            Notice::Announced(kind, job, claimant) => self.hear_of(cx, kind, job, claimant),
            Notice::MadeReady(kind, job) => {
                self.handover.keep_job(cx, kind, job, true);
                self.add_known_id(cx, kind, job, cx.now);
                if !cx.hears_notifications() || cx.shutdown.stops_by_itself() {
                    self.expect_any_job(cx);
                }
            }
            Notice::Ready(kind) if cx.hears_notifications() => {
                let had_backlog = self.is_scarce(cx);
                self.expect_jobs_of(cx, kind);
                self.outbox_goes_first |= self.is_outbox_open && !had_backlog && self.is_scarce(cx);
            }
            Notice::Ready(_) | Notice::Claimable => self.expect_any_job(cx),
            Notice::Rescan => {
                self.scans.end_pause();
                self.expect_any_job(cx);
            }
            Notice::Connected(ConnectionId::Work) => self.lanes.forget_cursor(),
            Notice::SliceBegan => self.own_slice.set(cx.after(CLAIM_WITHIN)),
            Notice::Outbox(state) => self.is_outbox_open = state == OutboxState::Open,
            Notice::Declared(kind) => {
                self.undeclared.remove(&kind);
                if cx.rules.kind(kind).is_some_and(|rule| !rule.limits.is_none()) {
                    self.use_lanes(kind);
                }
            }
            Notice::Cooling(ref kinds) => {
                for kind in std::mem::replace(&mut self.cooling, kinds.clone()).difference(kinds) {
                    self.expect_jobs_of(cx, *kind);
                }
            }
            // An exchange only checks the lanes of the jobs that it completes.
            Notice::Stored(ref result) => {
                self.lanes.must_read_all_queues |=
                    result.counts_as != CountsAs::Settled || result.settlement.outcome != JournalEvent::Completed;
            }
            Notice::HandlerStopped(ref run) => self.handler_stopped(cx, run),
            _ => {}
        }
    }

    pub(in crate::worker) fn run_ended(&mut self, result: &Settlement) {
        self.yielding.run_ended(result);
    }

    /// Results of these kinds are about to be sent. The same exchange claims the jobs that they have held back.
    pub(in crate::worker) fn settling(&mut self, cx: &WorkerContext, kinds: &BTreeSet<usize>) {
        self.results.stop();
        if self.rescan.take(cx.now) {
            self.expect_any_job(cx);
        }
        let sharers = Vec::from_iter(kinds.iter().copied().filter(|kind| self.limits.of(*kind).shares_lanes));
        // Any kind may wait in a shared lane, and a search of one kind alone would keep the room for itself.
        let searches_all = sharers
            .iter()
            .any(|&kind| self.may_free_job(cx, kind) || self.readiness.state(kind, cx.now) == State::Backlog);
        if searches_all {
            self.lingering.compete_for_shared_lanes();
        }
        for kind in 0..cx.rules.kinds.len() {
            let may_be_freed = if kinds.contains(&kind) {
                self.may_free_job(cx, kind)
            } else {
                !sharers.is_empty() && self.may_wait_unseen(kind)
            };
            if searches_all || may_be_freed {
                self.readiness.search_at(kind, self.limits.of(kind).refill_at(cx, kind));
            }
        }
    }

    /// These results are stored. If the same exchange has a claim, its reply comes next.
    pub(in crate::worker) fn settled(&mut self, cx: &WorkerContext, connection: ConnectionId, kinds: &BTreeSet<usize>) {
        if connection == ConnectionId::Second {
            self.settling(cx, kinds);
        }
        for &kind in kinds {
            let is_searched = connection == ConnectionId::Work && self.is_searching(kind);
            let limit = self.limits.of(kind);
            // A worker that stops may be the last one with a former name. Nor does it search a shared lane that was locked.
            if (limit.counts() || limit.shares_lanes) && !is_searched && !cx.is_running() {
                self.handover.announce(ALL);
            } else if !cx.is_running() {
                // Without claims it doesn't learn of new limits, for which the job may have counted.
                cx.rules.names_of(kind).for_each(|name| self.handover.announce(name));
            } else if (limit.is_limited || limit.shares_lanes) && is_searched || self.may_free_job(cx, kind) {
                self.handover.keep_kind(cx, kind);
            }
        }
    }

    /// The server says that jobs with these names have waited in the lanes of the results that it has just stored.
    pub(in crate::worker) fn lanes_freed(&mut self, cx: &WorkerContext, connection: ConnectionId, names: &[String]) {
        for name in names {
            let Some(kind) = cx.rules.kind_index(name) else {
                self.handover.announce(name);
                continue;
            };
            self.use_lanes(kind);
            self.limits.expect_queued_jobs(kind);
            self.lanes.must_read_all_queues = true;
            self.handover.keep_kind(cx, kind);
            // A search in the same exchange has seen the change, unless it has gone on with a backlog. Then another one follows anyway.
            if connection == ConnectionId::Second || !self.is_searching(kind) {
                self.readiness.search_at(kind, self.limits.of(kind).refill_at(cx, kind));
            }
        }
    }

    /// True if the end of a job of this kind is worth a search before the server has replied.
    /// All workers hear of a job that `in_all` holds back.
    fn may_free_job(&self, cx: &WorkerContext, kind: usize) -> bool {
        let limit = self.limits.of(kind);
        let knows_all_jobs = self.readiness.state(kind, cx.now) == State::Idle
            && cx.hears_notifications()
            && !cx.shutdown.stops_by_itself();
        limit.may_hold_back() || limit.counts() && !knows_all_jobs || self.may_wait_unseen(kind)
    }

    /// Jobs that linger in a full lane may have no turn, because no search has seen them. So the server does not know that they wait.
    fn may_wait_unseen(&self, kind: usize) -> bool {
        self.lingering.holds(kind) && self.limits.of(kind).uses_lanes
    }

    fn hear_of(&mut self, cx: &WorkerContext, kind: usize, job: i64, claimant: Claimant) {
        let rank = cx.ranks.of_kind(kind);
        let is_ours = claimant == Claimant::ByRank && rank.owns(job);
        if is_ours && !rank.is_alone() {
            self.handover.keep_job(cx, kind, job, false);
        }
        let due = if is_ours {
            self.stream.heard_of_job(cx)
        } else if claimant == Claimant::All || rank.is_alone() {
            cx.now
        } else {
            rank.next_slice(cx, LONG_TIME_SLICE, cx.now)
        };
        self.add_known_id(cx, kind, job, due);
    }

    fn handler_stopped(&mut self, cx: &WorkerContext, run: &Stopped) {
        self.limits.run_took(run.kind, cx.since(run.started_at));
        let wait = match run.how {
            Stop::Succeeded(ran) if self.is_outbox_open && self.limits.of(run.kind).may_hold_back() => {
                TIME_SLICE.min(ran / WAITING_PART)
            }
            Stop::Succeeded(_) if self.is_outbox_open => TIME_SLICE,
            Stop::Succeeded(_) if !self.limits.of(run.kind).may_hold_back() => self.stream.rest_of_pause(cx),
            _ => Duration::ZERO,
        };
        self.results.set_sooner(cx.after(wait));
        self.boosts.handler_stopped(cx, run.kind);
        self.throttle.handler_stopped(cx, run.how);
        self.sharing.iter_mut().for_each(super::Sharing::handler_stopped);
    }

    pub(super) fn add_known_id(&mut self, cx: &WorkerContext, kind: usize, job: i64, due: Instant) {
        self.lanes.must_read_all_queues = true;
        if !self.readiness.add_known_id(kind, job, self.lingering.next_question(cx, kind).unwrap_or(due)) {
            self.expect_jobs_of(cx, kind);
        }
    }

    /// This kind may have any number of jobs, of any age.
    pub(super) fn expect_jobs_of(&mut self, cx: &WorkerContext, kind: usize) {
        self.lanes.must_read_all_queues = true;
        self.scans.owe_full(kind);
        self.lingering.forget_jobs(kind);
        let own_slice = self
            .limits
            .of(kind)
            .is_paced(cx, kind)
            .then(|| cx.ranks.of_kind(kind).in_own_slice(cx, TIME_SLICE, cx.now));
        let later = self.lingering.next_question(cx, kind).or(own_slice);
        if later.is_none() {
            self.backlog.set(cx.after(BACKLOG_AGE));
        }
        self.readiness.search_at(kind, later.unwrap_or(cx.now));
    }

    pub(super) fn expect_any_job(&mut self, cx: &WorkerContext) {
        (0..cx.rules.kinds.len()).for_each(|kind| self.expect_jobs_of(cx, kind));
    }

    /// Lets priority and age also count for jobs that this worker has not heard of, where that is cheap. Reserved slots would
    /// cost a claim of their own.
    pub(super) fn search_plain_kinds(&mut self, cx: &WorkerContext) {
        for (kind, rule) in cx.rules.kinds.iter().enumerate() {
            if rule.reserved == 0 && !self.limits.of(kind).uses_lanes && !self.lingering.holds(kind) {
                self.readiness.search_at(kind, cx.now);
            }
        }
    }

    pub(super) fn use_lanes(&mut self, kind: usize) {
        self.limits.use_lanes(kind);
        self.priorities.shuffle();
    }
}
