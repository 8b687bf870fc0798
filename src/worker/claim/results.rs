//! Decides whether the end of a job is worth a search.
//!
//! A job that a limit has held back gets no notification when it may start. It can start because
//! another job has ended, and only the worker of that job knows. Say a lane has `per_lane(1)`, job
//! 1 runs and job 2 waits. If the end of job 1 caused no search, job 2 would wait for the next
//! poll.
//!
//! But most ends free nothing, and a search after those would be wasted. So a worker searches in
//! two cases:
//!
//! * It expects a waiting job (`lanes_and_limits/limits.rs`). The search then goes into the same
//!   statement as the result, and the next job starts without a further round trip.
//! * The reply to the result says that a job has waited in its lane. The search then follows it.
//!
//! A worker that can't make that search tells the others (`other_workers/announcer.rs`).

use std::collections::BTreeSet;
use std::time::Duration;

use super::Claimer;
use super::readiness::State;
use crate::sql::notification::ALL;
use crate::worker::notice::{Stop, Stopped};
use crate::worker::prelude::*;
use crate::worker::queries::settle::Settlement;
use crate::worker::runs::result::RunResult;
use crate::worker::time_slices::TIME_SLICE;

/// A result that frees a permit waits for a tenth of its run at most, so that the limit stays in
/// use.
const WAITING_PART: u32 = 10;

impl Claimer {
    pub(super) fn handler_stopped(&mut self, cx: &WorkerContext, run: &Stopped) {
        self.limits.run_took(run.kind, cx.since(run.started_at));
        self.results.set_sooner(cx.after(self.delay_of_result(cx, run)));
        self.boosts.handler_stopped(cx, run.kind);
        self.throttle.handler_stopped(cx, run.how);
        if let Some(sharing) = &mut self.sharing {
            sharing.handler_stopped();
        }
    }

    /// How long a result may wait for a claim that is coming anyway. They then share a commit.
    fn delay_of_result(&self, cx: &WorkerContext, run: &Stopped) -> Duration {
        let Stop::Succeeded(ran) = run.how else { return Duration::ZERO };
        let frees_job = self.limits.of(run.kind).may_hold_back();
        match (self.is_outbox_open, frees_job) {
            // The claim that empties the outbox comes at the start of this worker's time slice.
            (true, false) => TIME_SLICE,
            (true, true) => TIME_SLICE.min(ran / WAITING_PART),
            (false, false) => self.stream.rest_of_pause(cx),
            (false, true) => Duration::ZERO,
        }
    }

    pub(in crate::worker) fn run_ended(&mut self, result: &Settlement) {
        self.yielding.run_ended(result);
    }

    /// Results of these kinds are about to be sent. The same exchange claims the jobs that they
    /// have held back.
    pub(in crate::worker) fn settling(&mut self, cx: &WorkerContext, kinds: &BTreeSet<usize>) {
        self.results.stop();
        // The rescan waits for results, because it needs their slots.
        if self.rescan.take(cx.now) {
            self.expect_any_job(cx);
        }

        // Any kind may wait in a shared lane. A search of one kind alone would keep the capacity
        // for itself, and starve the others.
        let mut leaves_shared_lane = false;
        let mut searches_all = false;
        for &kind in kinds {
            if self.limits.of(kind).shares_lanes {
                leaves_shared_lane = true;
                searches_all |= self.may_free_job(cx, kind) || self.readiness.state(kind, cx.now) == State::Backlog;
            }
        }
        if searches_all {
            self.lingering.compete_for_shared_lanes();
        }

        for kind in 0..cx.rules.kinds.len() {
            let may_be_freed = if kinds.contains(&kind) {
                self.may_free_job(cx, kind)
            } else {
                leaves_shared_lane && self.may_wait_unseen(kind)
            };
            if searches_all || may_be_freed {
                self.readiness.search_at(kind, self.limits.of(kind).refill_at(cx, kind));
            }
        }
    }

    /// Results of these kinds are stored. If the same exchange has a claim, its reply comes next.
    pub(in crate::worker) fn settled(&mut self, cx: &WorkerContext, connection: ConnectionId, kinds: &BTreeSet<usize>) {
        // Only the work connection searches for freed jobs, so it can only do so afterwards.
        if connection == ConnectionId::Second {
            self.settling(cx, kinds);
        }
        for &kind in kinds {
            let is_searched = connection == ConnectionId::Work && self.is_searching(kind);
            let limit = self.limits.of(kind);
            if cx.is_running() {
                // The worker stays responsible until a search has shown that no job is left.
                let may_leave_job = is_searched && (limit.is_limited || limit.shares_lanes);
                if may_leave_job || self.may_free_job(cx, kind) {
                    self.announcer.keep_kind(cx, kind);
                }
            } else if (limit.counts_jobs() || limit.shares_lanes) && !is_searched {
                // A worker that stops searches no more. The freed job may have any kind in a shared
                // lane, or a newer name of this kind that the worker does not know.
                self.announcer.announce(ALL);
            } else {
                // Without claims it doesn't learn of new limits, for which the job may have counted.
                for name in cx.rules.names_of(kind) {
                    self.announcer.announce(name);
                }
            }
        }
    }

    pub(super) fn result_stored(&mut self, cx: &WorkerContext, result: &RunResult) {
        // An unreadable job may have given its start back to the rate of its lane.
        if result.settlement.retry.reader_timeout.is_some()
            && let Some(kind) = result.kind.filter(|kind| self.limits.of(*kind).uses_lanes())
        {
            self.expect_jobs_of(cx, kind);
        }
    }

    /// The server says that jobs with these names have waited in the lanes of the results that it
    /// has just stored.
    pub(in crate::worker) fn lanes_freed(&mut self, cx: &WorkerContext, connection: ConnectionId, names: &[String]) {
        for name in names {
            // In a shared lane, that may be a kind which only other workers have.
            let Some(kind) = cx.rules.kind_index(name) else {
                self.announcer.announce(name);
                continue;
            };
            self.use_lanes(kind);
            self.limits.expect_queued_jobs(kind);
            self.announcer.keep_kind(cx, kind);
            // A search in the same exchange has seen the freed lane.
            if connection == ConnectionId::Second || !self.is_searching(kind) {
                self.readiness.search_at(kind, self.limits.of(kind).refill_at(cx, kind));
            }
        }
    }

    /// True if the end of a job of this kind is worth a search before the server has replied.
    fn may_free_job(&self, cx: &WorkerContext, kind: usize) -> bool {
        let limit = self.limits.of(kind);
        // A job that `in_all` holds back is announced to all workers. So one that has heard of
        // none knows that none waits.
        let knows_all_jobs = self.readiness.state(kind, cx.now) == State::Idle
            && cx.hears_notifications()
            && !cx.shutdown.stops_by_itself();
        limit.may_hold_back() || limit.counts_jobs() && !knows_all_jobs || self.may_wait_unseen(kind)
    }

    /// True if the reply to a result might not mention the waiting jobs of this kind. The server
    /// only knows of those that a search has seen, and no search sees a kind while it lingers.
    fn may_wait_unseen(&self, kind: usize) -> bool {
        self.lingering.holds(kind) && self.limits.of(kind).uses_lanes()
    }
}
