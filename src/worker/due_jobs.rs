//! Decides when to look for due jobs.
//!
//! A job for later is stored as scheduled. When it is due, some worker has to make it ready. This is called promoting.
//! 1. Look when the next job is due. Notifications and earlier replies tell us when that is.
//! 2. While this worker has enough to do, look at most twice a second. Each look may notify other workers.
//! 3. Usually look back only to the previous look (`look_back.rs`).

use std::time::{Duration, Instant};

use crate::time::{later, seconds, sooner};
use crate::worker::queries::next_work::WorkAhead;

use super::Engine;
use super::claiming::TRY_LOCKED_AGAIN;
use super::look_back::LookBack;
use super::timers::{Timer, Timers};

/// The shortest time between two looks of a busy worker.
const BUSY_INTERVAL: Duration = Duration::from_millis(500);

#[derive(Debug)]
pub(super) struct DueJobs {
    /// There may be due jobs.
    wanted: bool,
    look_back: LookBack,
    /// A due time that we learned after sending the current query. The reply can't include it.
    due_since_query: Option<Instant>,
}

impl DueJobs {
    pub(super) fn new() -> Self {
        Self { wanted: true, look_back: LookBack::default(), due_since_query: None }
    }

    pub(super) fn is_wanted(&self) -> bool {
        self.wanted
    }

    pub(super) fn want(&mut self) {
        self.wanted = true;
    }

    /// We may have missed some, however long ago they were due.
    pub(super) fn search_everything(&mut self) {
        self.wanted = true;
        self.look_back.search_everything();
    }

    /// A job will be due at this time.
    pub(super) fn due_at(&mut self, at: Instant, timers: &mut Timers) {
        timers.set_sooner(Timer::NextDueJob, at);
        self.due_since_query = sooner(self.due_since_query, Some(at));
        self.look_back.search_everything();
    }

    pub(super) fn pass_time(&mut self, now: Instant, timers: &mut Timers) {
        self.due_since_query.take_if(|at| *at <= now);
        self.wanted |= timers.take(Timer::NextDueJob, now);
    }

    /// A query is being sent that asks for the next due time.
    pub(super) fn asked(&mut self) {
        self.due_since_query = None;
    }

    /// The reply to such a query: the seconds until the next job is due.
    fn replied(&mut self, now: Instant, timers: &mut Timers, next_due: Option<f64>) {
        let next_due = next_due.map(|due| later(now, seconds(due)));
        match sooner(self.due_since_query, next_due) {
            Some(at) => timers.set(Timer::NextDueJob, at),
            None => timers.stop(Timer::NextDueJob),
        }
    }

    /// If it is time to look: how many seconds to look back.
    fn start_look(&mut self, now: Instant, timers: &mut Timers, is_busy: bool) -> Option<f64> {
        if !self.wanted || is_busy && timers.is_running(Timer::DueJobsPause, now) {
            return None;
        }
        self.wanted = false;
        self.asked();
        timers.set(Timer::DueJobsPause, later(now, BUSY_INTERVAL));
        Some(self.look_back.start(now))
    }

    pub(super) fn learn_next_work(&mut self, now: Instant, timers: &mut Timers, reply: &WorkAhead) {
        self.replied(now, timers, reply.next_due);
        if reply.due {
            self.search_everything();
        }
    }

    fn promoted(&mut self, now: Instant, timers: &mut Timers, promoted: u64, more_due: bool, next_due: Option<f64>) {
        self.replied(now, timers, next_due);
        if more_due {
            self.look_back.search_everything();
            if promoted > 0 {
                self.wanted = true;
            } else {
                timers.set_sooner(Timer::NextDueJob, later(now, TRY_LOCKED_AGAIN));
            }
        }
    }
}

impl Engine {
    /// If it is time to look for due jobs: how many seconds to look back.
    pub(super) fn next_look_for_due_jobs(&mut self, now: Instant) -> Option<f64> {
        let is_busy = self.claiming.is_wanted() || self.free_slots(0) == 0;
        self.due_jobs.start_look(now, &mut self.timers, is_busy)
    }

    pub(super) fn promoted(&mut self, now: Instant, promoted: u64, more_due: bool, next_due: Option<f64>) {
        self.due_jobs.promoted(now, &mut self.timers, promoted, more_due, next_due);
        if promoted > 0 {
            self.claiming.wake();
            self.announce_promoted(promoted);
        }
    }
}
