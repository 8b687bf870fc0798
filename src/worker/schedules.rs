//! Decides when jobs of schedules are stored.
//!
//! There is no leader. Each worker looks for schedules that are due, calculates their next times, and stores job and next time
//! in one statement. It names the times that it has read. So if another worker was first, the statement does nothing.
//!
//! All of this goes over the watch link, because a busy worker has room there.

use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use crate::connection::fault::{Fault, FaultKind};
use crate::events::observer::Event;
use crate::features::schedule::Overlap;
use crate::features::schedule::queries::{
    DeclareSchedules, Declared, DueSchedule, DueSchedules, FindDueSchedules, FireSchedules, FiredJob, Firing,
    ScheduleAnswer,
};
use crate::panic_boundary::guarded;
use crate::sql::statement::Statement;
use crate::time::{later, seconds};

use super::Engine;
use super::in_flight::Sent;
use super::timers::Timer;

/// Schedules of one statement, which takes some 10 ms.
const BATCH: i32 = 100;

/// Jobs that schedules may store together. It takes some 100 ms. More happen only after an outage.
const JOBS: usize = 1_000;

/// How often to look if nothing is due. Changes are notified, so this only matters if a notification was lost.
const LOOK_AT_LEAST: Duration = Duration::from_secs(30);

/// How soon to look again if the server has refused something, or if another worker may have been first.
pub(super) const LOOK_AGAIN: Duration = Duration::from_secs(1);

/// How long to leave a schedule alone whose jobs the server refuses.
pub(super) const REFUSED: Duration = Duration::from_secs(60);

/// How often a worker says that its code still has its schedules. The doctor lists those that no worker has named for a week.
const DECLARE_AGAIN: Duration = Duration::from_secs(86_400);

#[derive(Debug, Default)]
pub(super) struct Schedules {
    /// The schedules in the code of this worker are stored already.
    are_stored: bool,
    /// Schedules whose jobs will be stored next.
    due: Vec<Arc<[Firing]>>,
    /// Schedules whose jobs the server refuses, and until when they are left alone.
    refused: Vec<(String, Instant)>,
}

impl Engine {
    /// The watch link is new, or someone has changed a schedule.
    pub(super) fn look_at_schedules(&mut self, now: Instant) {
        if self.rules.config.fires_schedules {
            self.timers.set(Timer::Schedules, now);
            if !self.schedules.are_stored && !self.rules.config.schedules.is_empty() {
                self.timers.set(Timer::DeclareSchedules, now);
            }
        }
    }

    /// True if this worker has stored all jobs that are due.
    pub(super) fn has_fired_schedules(&self, now: Instant) -> bool {
        !self.rules.config.fires_schedules
            || self.watch.is_idle() && self.schedules.due.is_empty() && self.timers.is_running(Timer::Schedules, now)
    }

    pub(super) fn next_for_schedules(&mut self, now: Instant) -> Option<(Statement, Sent)> {
        if !self.is_running() {
            return None;
        }
        if self.timers.take(Timer::DeclareSchedules, now) {
            let declare = DeclareSchedules {
                schedules: Arc::clone(&self.rules.config.schedules),
                store: !self.schedules.are_stored,
            };
            return Some((declare.into(), Sent::DeclareSchedules));
        }
        if let Some(due) = self.schedules.due.pop() {
            return Some((FireSchedules(Arc::clone(&due)).into(), Sent::FireSchedules(due)));
        }
        if self.timers.take(Timer::Schedules, now) {
            self.schedules.refused.retain(|(_, until)| *until > now);
            let skip = self.schedules.refused.iter().map(|(name, _)| name.clone()).collect();
            return Some((FindDueSchedules { most: BATCH, skip }.into(), Sent::FindDueSchedules));
        }
        None
    }

    pub(super) fn declared_schedules(&mut self, now: Instant, answers: Vec<Declared>) {
        self.schedules.are_stored = true;
        self.timers.set(Timer::DeclareSchedules, later(now, DECLARE_AGAIN));
        for Declared { schedule, answer } in answers {
            let problem = match answer {
                ScheduleAnswer::Replaced => {
                    "this worker has replaced another definition with the same revision; raise `revision` when you \
                     change a schedule, or workers with the old code bring the old one back"
                        .to_owned()
                }
                ScheduleAnswer::OtherKind(kind) => format!(
                    "it exists with the kind {kind}, so that of this worker is not used; choose another name, or raise \
                     `revision` to replace it"
                ),
                ScheduleAnswer::Older => {
                    "a definition with a higher revision is stored, so that of this worker is not used".to_owned()
                }
            };
            self.observe(Event::ScheduleProblem { schedule, problem });
        }
    }

    pub(super) fn found_due_schedules(&mut self, now: Instant, found: DueSchedules) {
        let DueSchedules { due, at, next_in } = found;
        let has_more = due.len() >= usize::try_from(BATCH).unwrap_or(usize::MAX);
        let firings: Vec<Firing> = due.into_iter().map(|schedule| fire(schedule, at)).collect();
        let following = firings.iter().filter_map(|firing| firing.following.as_ref().ok()?.duration_since(at).ok());
        let next_in = following.chain(next_in.map(seconds)).min();
        let next_in = if has_more { Duration::ZERO } else { next_in.unwrap_or(Duration::MAX) };
        // A schedule may have changed since the server looked. Then the timer is set already.
        let wait = next_in.min(self.rules.config.poll_max.max(LOOK_AT_LEAST));
        self.timers.set_sooner(Timer::Schedules, later(now, wait));
        for firing in &firings {
            if let Err(problem) = firing.following.clone() {
                self.observe(Event::ScheduleProblem { schedule: firing.name.clone(), problem });
            }
        }
        let jobs: usize = firings.iter().map(|firing| firing.times.len()).sum();
        if jobs > JOBS {
            self.schedules.due.extend(firings.into_iter().map(|one| Arc::from([one])));
        } else if !firings.is_empty() {
            self.schedules.due.push(firings.into());
        }
    }

    pub(super) fn fired_schedules(&mut self, now: Instant, asked: &[Firing], jobs: Vec<FiredJob>) {
        let has_job = |name: &str| jobs.iter().any(|job| job.schedule == name);
        if asked.iter().any(|firing| !firing.times.is_empty() && !has_job(&firing.name)) {
            self.timers.set_sooner(Timer::Schedules, later(now, LOOK_AGAIN));
        }
        for FiredJob { schedule, job, kind } in jobs {
            // The server notifies workers, but this one may not listen.
            if self.kind_index(&kind).is_some() {
                self.claiming.wake();
            }
            self.observe(Event::ScheduleFired { schedule, job, kind });
        }
    }

    /// Looks again later. A schedule whose job the server refuses must not hold up the others.
    pub(super) fn schedules_failed(&mut self, now: Instant, sent: Sent, fault: &Fault) {
        match sent {
            Sent::DeclareSchedules => self.timers.set(Timer::DeclareSchedules, later(now, REFUSED)),
            Sent::FireSchedules(due) if matches!(fault.kind, FaultKind::Statement) => match &*due {
                [one] => {
                    self.schedules.refused.push((one.name.clone(), later(now, REFUSED)));
                    let problem = format!("the server refuses its job: {}", fault.message);
                    self.observe(Event::ScheduleProblem { schedule: one.name.clone(), problem });
                }
                several => self.schedules.due.extend(several.iter().map(|one| Arc::from([one.clone()]))),
            },
            Sent::FireSchedules(_) if !matches!(fault.kind, FaultKind::Fatal(_)) => {
                self.timers.set_sooner(Timer::Schedules, later(now, LOOK_AGAIN));
            }
            _ => self.timers.set_sooner(Timer::Schedules, later(now, REFUSED)),
        }
    }
}

/// Decides which times have a job, and which time is the next one.
fn fire(schedule: DueSchedule, at: SystemTime) -> Firing {
    let DueSchedule { name, rule, merges, counts_from, next_at } = schedule;
    let decide = || {
        let rule = rule?;
        let timetable = rule.timetable()?;
        let first = next_at.or_else(|| timetable.next(counts_from)).ok_or("it has no more times")?;
        if first > at {
            return Ok((Vec::new(), Ok(first)));
        }
        let (most, oldest) = rule.missed.limits(at.duration_since(first).unwrap_or_default());
        // Several jobs at once would overlap, or be merged.
        let most = if merges || rule.overlap == Overlap::Skip { 1 } else { most };
        let is_recent = |time: &SystemTime| at.duration_since(*time).unwrap_or_default() <= oldest;
        let times = timetable.latest(first, at, most).into_iter().filter(is_recent).collect();
        Ok((times, timetable.following(first, at).ok_or_else(|| "it has no more times".to_owned())))
    };
    // The expression may be anything, and what reads it is not ours.
    let decided = guarded(decide).unwrap_or_else(Err);
    let (times, following) = decided.unwrap_or_else(|problem: String| (Vec::new(), Err(problem)));
    Firing { name, counts_from, next_at, times, following }
}
