//! Turns what the worker hears into a time for the next claim of each kind.
//!
//! All workers hear the same notifications, so they would race for each job. What a worker does
//! therefore depends on how much a notification says:
//!
//! * "Job 7 is ready." Of 8 workers, the one with the rank `hash(7) % 8` claims it at once, by its
//!   ID. The others only note the ID, and check it with their next call or in their next time slice
//!   of 100 ms. So the job starts soon even if that worker is frozen.
//! * "Kind `mail` has jobs", as after an import. There is work for all, so all search that kind.
//! * Nothing, but notifications may have been lost, as at a reconnect or after `poll_max`. The
//!   worker searches all its kinds.
//!
//! No claim is sent here. The times go into `readiness.rs`, and `plan.rs` acts on them.

use std::time::Instant;

use super::Claimer;
use super::other_workers::announcer::KnownTo;
use super::searches::BACKLOG_AGE;
use crate::sql::notification::Claimant;
use crate::worker::capacity::Capacity;
use crate::worker::kinds::KindRule;
use crate::worker::notify::outbox::CLAIM_WITHIN;
use crate::worker::prelude::*;
use crate::worker::queries::relay::OutboxState;
use crate::worker::time_slices::{LONG_TIME_SLICE, TIME_SLICE};

impl Claimer {
    pub(in crate::worker) fn tick(&mut self, cx: &WorkerContext) {
        let polls = self.poll.tick(cx);
        if polls {
            self.limits.forget_unlimited();
        }
        // The quarantine does not know the kinds of its jobs.
        if self.quarantine.release(cx) || polls {
            self.expect_any_job(cx);
        }
        if !self.announcer.is_empty() {
            self.announce_unstarted_jobs(cx);
        }
        self.leftovers.tick(cx);
        self.start_late_batches(cx);
    }

    fn announce_unstarted_jobs(&mut self, cx: &WorkerContext) {
        let can_claim = self.takes_jobs(cx) && cx.connections.is_up(ConnectionId::Work);
        // The claim in flight may be for these very jobs, so its slots count as free.
        let free = if can_claim { cx.usable_slots().max(self.claiming()) } else { 0 };
        let open: Vec<usize> = Capacity::new(cx, &[], free).indexes().collect();
        let skipped: Vec<i64> = self.skipped(cx).collect();
        self.announcer.tick(cx, &open, &skipped);
    }

    pub(in crate::worker) fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice) {
        self.poll.on_notice(notice);
        self.leftovers.on_notice(cx, notice);
        match *notice {
            Notice::Announced(kind, job, claimant) => self.hear_of_job(cx, kind, job, claimant),
            Notice::MadeReady(kind, job) => {
                self.announcer.keep_job(cx, kind, job, KnownTo::ThisWorker);
                self.add_known_id(cx, kind, job, cx.now);
                // It may not know of all ready jobs, and this one should not overtake them.
                if !cx.hears_notifications() || cx.shutdown.stops_by_itself() {
                    self.expect_any_job(cx);
                }
            }
            Notice::Ready(kind) if cx.hears_notifications() => self.hear_of_kind(cx, kind),
            // Without notifications, any other kind may have a more urgent job.
            Notice::Ready(_) | Notice::Claimable | Notice::Rescan => self.expect_any_job(cx),
            Notice::SliceBegan => self.own_slice.set(cx.after(CLAIM_WITHIN)),
            Notice::Outbox(state) => self.is_outbox_open = state == OutboxState::Open,
            Notice::Declared(kind) => {
                self.undeclared.remove(&kind);
                // That saves the plain search which would only find out about the limits.
                if cx.rules.kind(kind).is_some_and(|rule| !rule.limits.is_none()) {
                    self.use_lanes(kind);
                }
            }
            Notice::Undeclared(kind) if cx.rules.kind(kind).is_some_and(KindRule::needs_declaration) => {
                self.undeclared.insert(kind);
            }
            Notice::Cooling(ref kinds) => {
                let were_cooling = std::mem::replace(&mut self.cooling, kinds.clone());
                // The server knows these cooldowns now. Other lanes of their kinds may go on.
                for kind in were_cooling.difference(kinds) {
                    self.expect_jobs_of(cx, *kind);
                }
            }
            Notice::Stored(ref result) => self.result_stored(cx, result),
            Notice::HandlerStopped(ref run) => self.handler_stopped(cx, run),
            _ => {}
        }
    }

    fn hear_of_job(&mut self, cx: &WorkerContext, kind: usize, job: i64, claimant: Claimant) {
        let rank = cx.ranks.of_kind(kind);
        let is_ours = claimant == Claimant::ByRank && rank.owns(job);
        // The others rely on this worker, so it has to tell them if it can't start the job.
        if is_ours && !rank.is_alone() {
            self.announcer.keep_job(cx, kind, job, KnownTo::AllWorkers);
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

    fn hear_of_kind(&mut self, cx: &WorkerContext, kind: usize) {
        let was_scarce = self.is_scarce(cx);
        self.expect_jobs_of(cx, kind);
        // A backlog begins. Its search would leave out the kinds whose notifications still wait in
        // the outbox, and take all slots from their urgent jobs.
        if self.is_outbox_open && !was_scarce && self.is_scarce(cx) {
            self.outbox_goes_first = true;
        }
    }

    /// This job may be ready, and has to be checked by `due`.
    pub(super) fn add_known_id(&mut self, cx: &WorkerContext, kind: usize, job: i64, due: Instant) {
        let due = self.lingering.next_question(cx, kind).unwrap_or(due);
        let fits = self.readiness.add_known_id(kind, job, due);
        if !fits {
            self.expect_jobs_of(cx, kind);
        }
    }

    /// This kind may have any number of jobs, of any age.
    pub(super) fn expect_jobs_of(&mut self, cx: &WorkerContext, kind: usize) {
        self.lingering.forget_jobs(kind);
        let at = if let Some(question) = self.lingering.next_question(cx, kind) {
            question
        } else if self.limits.of(kind).is_paced(cx, kind) {
            cx.ranks.of_kind(kind).in_own_slice(cx, TIME_SLICE, cx.now)
        } else {
            // The kind neither lingers nor is paced, so its jobs may need all slots.
            self.backlog.set(cx.after(BACKLOG_AGE));
            cx.now
        };
        self.readiness.search_at(kind, at);
    }

    pub(super) fn expect_any_job(&mut self, cx: &WorkerContext) {
        for kind in 0..cx.rules.kinds.len() {
            self.expect_jobs_of(cx, kind);
        }
    }

    pub(super) fn use_lanes(&mut self, kind: usize) {
        self.limits.use_lanes(kind);
        // From now on, a free slot may be of use to only one lane.
        self.priorities.shuffle();
    }
}
