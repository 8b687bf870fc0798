//! The times at which the engine has something to do although nothing happens.

use std::time::Instant;

use super::{Engine, Link};
use crate::connection::fault::Fault;
use crate::connection::link::LinkState;
use crate::time::sooner;

/// A reason to look at the time. Times that belong to one run, result or connection are kept there.
#[derive(Clone, Copy, Debug)]
pub(super) enum Timer {
    // The first ones are about finding jobs. They don't wake a worker without a free slot.
    /// When to ask what there is to do, although we heard of nothing.
    Poll,
    /// When to claim again after runs were thrown away.
    ClaimPause,
    /// When to try jobs again that other transactions had locked.
    LockedJobs,
    /// When to look for jobs that were left to another worker.
    LeftJobs,
    /// When to claim from lane to lane: a rate allows the next start, locks may be gone, or `poll_max` has passed.
    Lanes,
    /// When to try the next job again that the server refused to work on.
    RefusedJob,
    /// When the next scheduled job is due.
    NextDueJob,
    /// When a busy worker may look for due jobs again.
    DueJobsPause,
    /// When the next lease of another worker runs out.
    NextLostClaim,
    /// When to look for lost claims again after the previous search.
    LostClaimsPause,
    /// When to recover lost claims again after an outage.
    RecoveryDelay,

    // The others always wake the worker.
    /// When to renew leases.
    Renew,
    /// When to compare this worker's claims with the server's.
    CompareClaims,
    /// When to check claims again whose steps wait for a renewal.
    CheckClaims,
    /// When to announce our kinds on the watch link.
    Interest,
    /// When to look for cancelled jobs, if this worker hears no notifications.
    Cancellations,
    /// When to delete the next old jobs.
    Cleanup,
    /// When to look for schedules that are due.
    Schedules,
    /// When to say which schedules the code of this worker has.
    DeclareSchedules,
    /// When to renew the limits that the code of this worker has.
    DeclareLimits,
    /// When to report that all slots are taken, unless a run ends before.
    SlotsTaken,
    /// When to look for jobs that should have been woken.
    MissedWakes,
    /// When to report how many runs have ended.
    Throughput,
    /// When to check that the watch link still works.
    Pulse,
}

impl Timer {
    /// The first one that always wakes the worker.
    const ALWAYS: usize = Self::Renew as usize;
    const COUNT: usize = Self::Pulse as usize + 1;
}

/// When each timer runs out. A timer that has run out stays until it is taken, stopped or set again.
#[derive(Debug, Default)]
pub(super) struct Timers([Option<Instant>; Timer::COUNT]);

#[expect(clippy::indexing_slicing, reason = "the table has a place for each timer")]
impl Timers {
    pub(super) fn get(&self, timer: Timer) -> Option<Instant> {
        self.0[timer as usize]
    }

    pub(super) fn set(&mut self, timer: Timer, at: Instant) {
        self.0[timer as usize] = Some(at);
    }

    /// Sets it, unless it runs out before that time.
    pub(super) fn set_sooner(&mut self, timer: Timer, at: Instant) {
        self.0[timer as usize] = sooner(self.get(timer), Some(at));
    }

    pub(super) fn stop(&mut self, timer: Timer) {
        self.0[timer as usize] = None;
    }

    /// True if it is set and has not run out.
    pub(super) fn is_running(&self, timer: Timer, now: Instant) -> bool {
        self.get(timer).is_some_and(|at| at > now)
    }

    /// Stops the timer if it has run out, and returns whether it has.
    pub(super) fn take(&mut self, timer: Timer, now: Instant) -> bool {
        self.0[timer as usize].take_if(|at| *at <= now).is_some()
    }

    /// The times of all timers that wake the worker.
    fn deadlines(&self, has_free_slot: bool) -> impl Iterator<Item = Instant> + use<'_> {
        self.0.iter().skip(if has_free_slot { 0 } else { Timer::ALWAYS }).flatten().copied()
    }
}

impl Engine {
    /// When to come back even if nothing happens.
    pub(super) fn next_deadline(&self) -> Option<Instant> {
        let links = [&self.work, &self.second, &self.watch].into_iter().filter_map(LinkState::deadline);
        self.timers
            .deadlines(self.is_running() && self.free_slots(0) > 0)
            .chain(links)
            .chain(self.watch_link_is_stuck_at())
            .chain(self.patience_with_server_ends_at())
            .chain(self.runs.iter().flat_map(|(_, run)| run.deadlines()))
            .chain(self.settling.deadlines())
            .chain(self.settle_delay.until())
            .chain(self.phase.deadlines())
            // Earlier times have had their effect, or wait for something to happen.
            .filter(|at| *at > self.advanced_to)
            .min()
    }

    /// Does what follows from the time alone.
    pub(super) fn pass_time(&mut self, now: Instant) {
        for link in Link::ALL {
            if self.link(link).is_overdue(now) {
                self.drop_link(now, link, &Fault::deadline());
            }
            self.link(link).pass_time(now);
        }
        self.pass_run_deadlines(now);
        self.claiming.pass_time(now, &mut self.timers, self.rules.config.poll_max);
        if self.first_look.pass_time(now, &mut self.timers) {
            self.claiming.wake();
        }
        self.due_jobs.pass_time(now, &mut self.timers);
        self.timers.take(Timer::RecoveryDelay, now);
        if self.timers.take(Timer::NextLostClaim, now) {
            self.claiming.want_next_work();
        }
        if self.timers.take(Timer::RefusedJob, now) {
            self.claiming.wake();
            self.refused_jobs.set_timer(now, &mut self.timers);
        }
        if self.timers.take(Timer::CheckClaims, now) {
            self.handler_requests.resume_postponed();
        }
        self.report_taken_slots(now);
        self.pass_shutdown_deadlines(now);
    }
}
