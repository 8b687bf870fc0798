//! Decides when jobs of schedules are stored.
//!
//! There is no leader. Each worker checks for schedules that are due, calculates their next times, and stores job and next time
//! in one statement. It names the times that it has read. So if another worker was first, the statement does nothing.
//!
//! All of this goes over the watch connection, which is free even in a busy worker.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use super::queries::{
    DeclareSchedules, Declared, DueSchedule, DueSchedules, FindDueSchedules, FireSchedules, FiredJob, Firing,
    NewSchedule, ScheduleAnswer,
};
use super::warnings::warnings;
use super::{Overlap, Rule};
use crate::connection::fault::{Fault, FaultKind};
use crate::panic_boundary::guarded;
use crate::time::seconds;
use crate::worker::prelude::*;

/// Schedules of one statement, which takes about 10 ms.
const BATCH: i32 = 100;

/// Jobs that schedules may store together. It takes about 100 ms. More happen only after an outage.
const JOBS: usize = 1_000;

/// How often to check if nothing is due. Changes are notified, so this only matters if a notification was lost.
const CHECK_AT_LEAST: Duration = Duration::from_secs(30);

/// How soon to try again after a failure that may pass, or if another worker may have been first.
const SOON: Duration = Duration::from_secs(1);

/// How long to wait after the server has rejected something.
const REJECTED: Duration = Duration::from_secs(60);

/// How often a worker says that its code still has its schedules. The doctor lists those that no worker has named for a week.
const DECLARE_AGAIN: Duration = Duration::from_secs(86_400);

/// For how long a failover may lose a commit. After that, a schedule that is missing was removed on purpose.
const MAY_BE_LOST: Duration = Duration::from_secs(600);

/// Warnings that a worker remembers, so that it logs each only once. They take about 3 MB.
const WARNINGS: usize = 10_000;

#[derive(Default)]
pub(crate) struct Scheduler {
    /// The schedules in the code of this worker that are not stored yet, by statement.
    unstored: VecDeque<Vec<NewSchedule>>,
    /// Set while a failover may lose this worker's schedules, so each reconnect stores them again. An outage may last longer
    /// than the timer, so it is cleared only by a reply that comes after it has expired.
    in_doubt: Timer,
    /// When the last statement is tried again that has failed for a reason that may pass.
    retry: Timer,
    declare: Timer,
    check: Timer,
    /// Schedules whose jobs will be stored next.
    due: Vec<Arc<[Firing]>>,
    /// Schedules that the next checks leave out, and for how long.
    skipped: Vec<(String, Timer)>,
    /// A change was notified after the last check had begun. It may have repaired what the server rejects.
    has_changed: bool,
    /// The schedules of full batches, until a batch is not full. Locked ones would come back at once, and hide the others.
    passed: Vec<String>,
    /// The schedule and the text of each warning that was logged.
    warned: BTreeSet<(String, String)>,
}

impl Duty for Scheduler {
    const CONNECTION: ConnectionId = ConnectionId::Watch;

    fn next(&mut self, cx: &WorkerContext, _: ConnectionId) -> Option<Call<Self>> {
        if !cx.is_running() {
            None
        } else if self.declare.take(cx.now) {
            let store = !self.unstored.is_empty();
            let schedules = self
                .unstored
                .pop_front()
                .map_or_else(|| Arc::clone(&cx.rules.config.features.schedules.checked), Arc::from);
            Some(Call::new(DeclareSchedules { schedules, store }, Self::declared))
        } else if let Some(due) = self.due.pop() {
            Some(Call::new(FireSchedules(due), Self::fired))
        } else if self.check.take(cx.now) {
            self.has_changed = false;
            self.skipped.retain(|(_, timer)| timer.is_running(cx.now));
            self.check.set(cx.soonest(self.skipped.iter().map(|(_, timer)| *timer)));
            let skip = self.skipped.iter().map(|(name, _)| name).chain(&self.passed).cloned().collect();
            Some(Call::new(FindDueSchedules { most: BATCH, skip }, Self::found))
        } else {
            None
        }
    }

    fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        cx.soonest([self.declare, self.check, self.retry])
    }

    fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice) {
        if matches!(notice, Notice::Connected(ConnectionId::Watch)) && self.in_doubt.is_set() {
            self.unstored = own_schedules(cx);
        }
        if let Notice::Connected(ConnectionId::Watch) | Notice::SchedulesChanged | Notice::Rescan = notice {
            self.check.set(cx.now);
            if let Notice::SchedulesChanged = notice {
                self.skipped.clear();
                self.has_changed = true;
            }
            if !self.unstored.is_empty() {
                self.declare.set(cx.now);
            }
        }
    }

    fn may_find_jobs(&self, cx: &WorkerContext) -> bool {
        self.retry.is_running(cx.now)
            || self.declare.has_expired(cx.now)
            || !self.due.is_empty()
            || !self.check.is_running(cx.now)
    }
}

impl Scheduler {
    pub(crate) fn new(cx: &WorkerContext) -> Self {
        Self { unstored: own_schedules(cx), ..Self::default() }
    }

    fn declared(
        &mut self,
        cx: &WorkerContext,
        sent: &DeclareSchedules,
        reply: Replied<'_, DeclareSchedules>,
    ) -> Handled {
        if reply.is_err() && sent.store {
            self.unstored.extend(halves(&sent.schedules));
        }
        for Declared { schedule, answer } in reply.map_err(|fault| self.retry(cx, |it| &mut it.declare, fault))? {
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
                ScheduleAnswer::NoWorker(kind) => {
                    let problem = format!(
                        "no running worker has a handler for its kind {kind}, so its jobs would wait; register one"
                    );
                    if cx.rules.kind_index(&kind).is_some() || !self.warned.insert((schedule.clone(), problem.clone()))
                    {
                        continue;
                    }
                    problem
                }
            };
            cx.out.observe(Event::ScheduleProblem { schedule, problem });
        }
        if sent.store {
            self.in_doubt.set_sooner(cx.after(MAY_BE_LOST));
        }
        sent.schedules.iter().for_each(|it| self.warn(cx, &it.name, &it.rule));
        self.declare.set(if self.unstored.is_empty() { cx.after(DECLARE_AGAIN) } else { cx.now });
        self.check.set(cx.now);
        Ok(())
    }

    fn found(&mut self, cx: &WorkerContext, _: &FindDueSchedules, reply: Replied<'_, FindDueSchedules>) -> Handled {
        let DueSchedules { due, at, next_in } = reply.map_err(|fault| self.retry(cx, |it| &mut it.check, fault))?;
        self.in_doubt.take(cx.now);
        for (name, rule) in due.iter().filter_map(|it| Some((&it.name, it.rule.as_ref().ok()?))) {
            self.warn(cx, name, rule);
        }
        let has_more = due.len() >= usize::try_from(BATCH).unwrap_or(usize::MAX);
        let firings: Vec<Firing> = due.into_iter().map(|schedule| fire(schedule, at)).collect();
        if has_more {
            self.passed.extend(firings.iter().map(|firing| firing.name.clone()));
        } else if !std::mem::take(&mut self.passed).is_empty() {
            self.check.set_sooner(cx.after(SOON / 2));
        }
        let following = firings.iter().filter_map(|firing| firing.following?.duration_since(at).ok());
        let next_in = following.chain(next_in.map(seconds)).min();
        let next_in = if has_more { Duration::ZERO } else { next_in.unwrap_or(Duration::MAX) };
        // A schedule may have changed since the server checked. Then the timer is set already.
        let wait = next_in.min(cx.rules.config.poll_max.max(CHECK_AT_LEAST));
        self.check.set_sooner(cx.after(wait));
        for firing in &firings {
            if let Some(problem) = firing.problem.clone() {
                cx.out.observe(Event::ScheduleProblem { schedule: firing.name.clone(), problem });
            }
        }
        let jobs: usize = firings.iter().map(|firing| firing.times.len()).sum();
        if jobs > JOBS {
            self.due.extend(firings.into_iter().map(|one| Arc::from([one])));
        } else if !firings.is_empty() {
            self.due.push(firings.into());
        }
        Ok(())
    }

    fn fired(&mut self, cx: &WorkerContext, sent: &FireSchedules, reply: Replied<'_, FireSchedules>) -> Handled {
        let jobs = reply.map_err(|fault| self.not_fired(cx, &sent.0, fault))?;
        let has_job = |name: &str| jobs.iter().any(|job| job.schedule == name);
        if sent.0.iter().any(|firing| !firing.times.is_empty() && !has_job(&firing.name)) {
            self.check.set_sooner(cx.after(SOON));
        }
        for FiredJob { schedule, job, kind } in jobs {
            // The server notifies workers, but this one may not listen.
            if let Some(kind) = cx.rules.kind_index(&kind) {
                cx.out.notice(Notice::Ready(kind));
            }
            cx.out.observe(Event::ScheduleFired { schedule, job, kind });
        }
        Ok(())
    }

    /// A schedule whose job the server rejects must not hold up the others. It shows the problem, but keeps its time, because the
    /// cause may lie outside its row.
    fn not_fired(&mut self, cx: &WorkerContext, sent: &[Firing], fault: &Fault) -> Resend {
        if fault.kind == FaultKind::Statement {
            let [only] = sent else {
                self.due.extend(sent.iter().map(|one| Arc::from([one.clone()])));
                return Resend::In(Duration::ZERO);
            };
            if !self.has_changed {
                self.skipped.push((only.name.clone(), Timer::at(cx.after(REJECTED))));
            }
            let problem = format!("the server rejects its job: {}", fault.message);
            if let Some(first) = only.times.first() {
                let (following, problem) = (Some(*first), Some(problem.clone()));
                self.due.push(Arc::from([Firing { times: Vec::new(), following, problem, ..only.clone() }]));
            }
            cx.out.observe(Event::ScheduleProblem { schedule: only.name.clone(), problem });
        }
        self.retry(cx, |it| &mut it.check, fault)
    }

    fn warn(&mut self, cx: &WorkerContext, name: &str, rule: &Rule) {
        if self.warned.len() > WARNINGS {
            self.warned.clear();
        }
        for problem in warnings(&rule.times, &rule.zone) {
            if self.warned.insert((name.to_owned(), problem.clone())) {
                cx.out.observe(Event::ScheduleProblem { schedule: name.to_owned(), problem });
            }
        }
    }

    /// A long wait after a fault that passes would miss a time, which `Missed::Skip` then drops.
    fn retry(&mut self, cx: &WorkerContext, timer: fn(&mut Self) -> &mut Timer, fault: &Fault) -> Resend {
        let may_pass = matches!(fault.kind, FaultKind::Connection | FaultKind::Transient);
        let wait = if may_pass { SOON } else { REJECTED };
        timer(self).set_sooner(cx.after(wait));
        self.retry.set(may_pass.then(|| cx.after(wait)));
        Resend::In(wait)
    }
}

/// All schedules in the code of this worker, for one statement.
fn own_schedules(cx: &WorkerContext) -> VecDeque<Vec<NewSchedule>> {
    let own = &cx.rules.config.features.schedules.checked;
    (!own.is_empty()).then(|| own.to_vec()).into_iter().collect()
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
        // Several jobs at once would overlap, or be merged.
        let most = if merges || rule.overlap == Overlap::Skip { 1 } else { rule.missed.most() };
        let latest = timetable.latest(first, at, most).into_iter().rev().zip(0..);
        let kept =
            latest.filter(|(time, later)| rule.missed.keeps(at.duration_since(*time).unwrap_or_default(), *later));
        let mut times: Vec<SystemTime> = kept.map(|(time, _)| time).collect();
        times.reverse();
        Ok((times, timetable.following(first, at).ok_or_else(|| "it has no more times".to_owned())))
    };
    // The expression may be anything, and what reads it is not ours.
    let decided = guarded(decide).unwrap_or_else(Err);
    let (times, following) = decided.unwrap_or_else(|problem: String| (Vec::new(), Err(problem)));
    Firing { name, counts_from, next_at, times, following: following.as_ref().ok().copied(), problem: following.err() }
}
