//! Turns what the worker hears into a time for the next claim of each kind.
//!
//! All workers hear the same notifications, so they would race for each job. What a worker does
//! therefore depends on what a notification says:
//!
//! * "Kind `mail` has a few jobs, with the lot 7." Of 8 workers, the one with the rank
//!   `hash(7) % 8` claims at once. The others do so in their next time slices of 100 ms. So the job
//!   starts soon even if that worker is frozen.
//! * "Kind `mail` has jobs", as after an import. There is work for all, so all claim.
//! * "Kind `mail` is busy." Its enqueues are silent, so each worker claims in its own time slices.
//! * Nothing, but notifications may have been lost, as at a reconnect or after `poll_max`. The
//!   worker claims all its kinds.
//!
//! No claim is sent here. The times go into `kinds.rs`, and `building.rs` acts on them.

use std::time::Instant;

use super::Claimer;
use super::kinds::next_slice;
use super::other_workers::announcer::KnownTo;
use crate::worker::capacity::Capacity;
use crate::worker::kinds::KindRule;
use crate::worker::prelude::*;
use crate::worker::time_slices::{LONG_TIME_SLICE, TIME_SLICE};

impl Claimer {
    pub(in crate::worker) fn tick(&mut self, cx: &WorkerContext) {
        let polls = self.poll.tick(cx);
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
        let mut open: Vec<usize> = Vec::new();
        if can_claim {
            open.extend(Capacity::new(cx, &[], cx.usable_slots()).indexes());
            // The claim in flight may be for these very jobs.
            open.extend(self.in_flight.iter().flat_map(|scope| &scope.kinds).map(|claimed| claimed.kind));
        }
        self.announcer.tick(cx, &open);
    }

    pub(in crate::worker) fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice) {
        self.poll.on_notice(notice);
        self.leftovers.on_notice(cx, notice);
        match *notice {
            Notice::FewReady { kind, lot } => self.hear_of_few_jobs(cx, kind, lot),
            Notice::MadeReady(kind) => {
                // The earlier jobs may be gone. If this one waits for a limit, the others have to
                // hear of it, because only they may have the runs that end.
                self.kinds.change(kind, |it| it.is_full = false);
                self.keep(kind, KnownTo::ThisWorker, cx.now);
                self.expect_jobs_of(cx, kind);
            }
            Notice::Ready(kind) => self.expect_jobs_of(cx, kind),
            Notice::Claimable | Notice::Rescan => self.expect_any_job(cx),
            Notice::Silence { kind, goes_on } => {
                let has_slice = goes_on || self.kinds.of(kind).is_busy;
                self.kinds.change(kind, |it| it.is_busy = goes_on);
                self.expect_jobs_by(cx, kind, if has_slice { next_slice(cx, kind) } else { cx.now });
            }
            Notice::Declared(kind) => _ = self.undeclared.remove(&kind),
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

    fn hear_of_few_jobs(&mut self, cx: &WorkerContext, kind: usize, lot: u64) {
        let rank = cx.ranks.of_kind(kind);
        if !rank.owns(lot) {
            return self.expect_jobs_by(cx, kind, rank.next_slice(cx, LONG_TIME_SLICE, cx.now));
        }
        // The others rely on this worker, so it has to tell them if it can't start the jobs.
        if !rank.is_alone() {
            self.keep(kind, KnownTo::AllWorkers, cx.now);
        }
        let due = self.stream.heard_of_jobs(cx);
        self.expect_jobs_by(cx, kind, due);
    }

    /// Makes this worker responsible for new jobs of the kind. A busy kind needs nobody for that,
    /// because all workers claim it in their time slices.
    pub(super) fn keep(&mut self, kind: usize, known_to: KnownTo, since: Instant) {
        if !self.kinds.of(kind).is_busy {
            self.announcer.keep(kind, known_to, since);
        }
    }

    /// This kind may have jobs that need a claim by that time, unless they linger or are paced.
    pub(super) fn expect_jobs_by(&mut self, cx: &WorkerContext, kind: usize, by: Instant) {
        let at = match self.lingering.next_question(cx, kind) {
            Some(question) => question,
            None if self.kinds.of(kind).pace.waits_for_rate() => {
                cx.ranks.of_kind(kind).in_own_slice(cx, TIME_SLICE, by)
            }
            None => by,
        };
        self.kinds.change(kind, |it| it.expect_jobs(at));
    }

    pub(super) fn expect_jobs_of(&mut self, cx: &WorkerContext, kind: usize) {
        self.expect_jobs_by(cx, kind, cx.now);
    }

    pub(super) fn expect_any_job(&mut self, cx: &WorkerContext) {
        for kind in 0..cx.rules.kinds.len() {
            self.expect_jobs_of(cx, kind);
        }
    }

    /// A claim or a question for this kind is sent.
    pub(super) fn look_for_jobs(&mut self, cx: &WorkerContext, kind: usize) {
        self.kinds.change(kind, |it| it.forget_jobs());
        if self.kinds.of(kind).is_busy {
            self.expect_jobs_by(cx, kind, next_slice(cx, kind));
        }
    }
}
