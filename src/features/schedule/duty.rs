//! Decides when jobs of schedules are stored.
//!
//! There is no leader. Each worker checks for schedules that are due, calculates their next times, and stores job and next time
//! in one statement. It names the times that it has read. So if another worker was first, the statement does nothing.
//!
//! A worker fires the schedules of its code, and those of operators. Without the feature
//! `schedules` it fires none, but still retires those that its program has dropped.
//!
//! All of this goes over the watch connection, which is free even in a busy worker.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use super::following::{CONFIRM_AGAIN, Following};
use super::occurrences::Occurrences;
use super::queries::{
    AnnounceSchedules, ChangeDeclared, DueSchedule, DueSchedules, FindDeclared, FindDueSchedules, FireSchedules,
    FiredJob, Firing,
};
use super::timetable::IS_KNOWN;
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

/// Warnings that a worker remembers, so that it logs each only once. They take about 3 MB.
const WARNINGS: usize = 10_000;

#[derive(Default)]
pub(crate) struct Scheduler {
    following: Following,
    /// The server has rejected a step of the last plan.
    is_step_rejected: bool,
    /// When the last statement is tried again that has failed for a reason that may pass.
    retry: Timer,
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
        } else if let Some(announcement) = self.following.next_announcement(cx) {
            Some(Call::new(announcement, Self::announced))
        } else if let Some(change) = self.following.next_change(cx) {
            Some(Call::new(change, Self::changed))
        } else if let Some(read) = self.following.next_read(cx) {
            Some(Call::new(read, Self::planned))
        } else if let Some(due) = self.due.pop() {
            Some(Call::new(FireSchedules(due), Self::fired))
        } else if self.check.take(cx.now) {
            self.has_changed = false;
            self.skipped.retain(|(_, timer)| timer.is_running(cx.now));
            self.check.set(cx.soonest(self.skipped.iter().map(|(_, timer)| *timer)));
            let skip = self.skipped.iter().map(|(name, _)| name).chain(&self.passed).cloned().collect();
            let (worker, most) = (cx.rules.worker.clone(), if IS_KNOWN { BATCH } else { 0 });
            let served = self.following.served.iter().cloned().collect();
            Some(Call::new(FindDueSchedules { worker, most, skip, served }, Self::found))
        } else {
            None
        }
    }

    fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        cx.soonest([self.following.announce, self.following.read, self.following.backoff, self.check, self.retry])
    }

    fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice) {
        match notice {
            Notice::Connected(ConnectionId::Watch) => self.following.reconnected(cx),
            Notice::Declared(_) if self.following.is_needed() => {
                self.following.joined(cx);
                // If it had lost its row, only a check tells.
                self.check.set(cx.now);
            }
            _ => {}
        }
        if let Notice::Connected(ConnectionId::Watch) | Notice::SchedulesChanged | Notice::Rescan = notice {
            self.check.set(cx.now);
            if let Notice::SchedulesChanged = notice {
                self.following.notified(cx);
                self.skipped.clear();
                self.has_changed = true;
            }
        }
    }

    fn may_find_jobs(&self, cx: &WorkerContext) -> bool {
        self.retry.is_running(cx.now)
            || self.following.has_work(cx)
            || !self.due.is_empty()
            || !self.check.is_running(cx.now)
    }
}

impl Scheduler {
    pub(crate) fn new(cx: &WorkerContext) -> Self {
        Self { following: Following::new(cx), ..Self::default() }
    }

    fn announced(
        &mut self,
        cx: &WorkerContext,
        _: &AnnounceSchedules,
        reply: Replied<'_, AnnounceSchedules>,
    ) -> Handled {
        reply.map_err(|fault| self.retry(cx, |it| &mut it.following.announce, fault))?;
        self.following.read.set(cx.now);
        Ok(())
    }

    fn planned(&mut self, cx: &WorkerContext, _: &FindDeclared, reply: Replied<'_, FindDeclared>) -> Handled {
        // The jobs of schedules don't wait for a statement that fails.
        self.check.set(cx.now);
        let stored = reply.map_err(|fault| self.retry(cx, |it| &mut it.following.read, fault))?;
        let pause = if std::mem::take(&mut self.is_step_rejected) { REJECTED } else { SOON };
        for (schedule, problem) in self.following.found(cx, stored, pause) {
            self.report_once(cx, schedule, problem);
        }
        Ok(())
    }

    fn changed(&mut self, cx: &WorkerContext, sent: &ChangeDeclared, reply: Replied<'_, ChangeDeclared>) -> Handled {
        match reply {
            Ok(done) => self.following.changed(cx, &sent.steps, &done),
            Err(fault) if fault.kind == FaultKind::Statement => {
                self.is_step_rejected = true;
                self.following.failed(cx, &sent.steps);
                return Err(Resend::In(REJECTED));
            }
            Err(fault) if fault.kind == FaultKind::Transient => {
                self.following.failed(cx, &sent.steps);
                return Err(self.retry(cx, |it| &mut it.following.backoff, fault));
            }
            Err(fault) => {
                self.following.interrupted();
                return Err(self.retry(cx, |it| &mut it.following.read, fault));
            }
        }
        Ok(())
    }

    fn found(&mut self, cx: &WorkerContext, _: &FindDueSchedules, reply: Replied<'_, FindDueSchedules>) -> Handled {
        let DueSchedules { due, at, next_in, state } =
            reply.map_err(|fault| self.retry(cx, |it| &mut it.check, fault))?;
        if self.following.checked(cx, state) {
            // What is due may be about to change, so it is checked again afterwards.
            return Ok(());
        }
        if !IS_KNOWN {
            let wait = if self.following.is_needed() { CHECK_AT_LEAST } else { CONFIRM_AGAIN };
            self.check.set_sooner(cx.after(wait.max(cx.rules.config.poll_max)));
            return Ok(());
        }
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
        for problem in warnings(&rule.times, &rule.zone) {
            self.report_once(cx, name.to_owned(), problem);
        }
    }

    fn report_once(&mut self, cx: &WorkerContext, schedule: String, problem: String) {
        if self.warned.len() > WARNINGS {
            self.warned.clear();
        }
        if self.warned.insert((schedule.clone(), problem.clone())) {
            cx.out.observe(Event::ScheduleProblem { schedule, problem });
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

/// Decides which times have a job, and which time is the next one.
fn fire(schedule: DueSchedule, at: SystemTime) -> Firing {
    let DueSchedule { name, rule, merges, timing } = schedule;
    let (counts_from, next_at) = (timing.counts_from, timing.next_at);
    let decide = || {
        let rule = rule?;
        // Several jobs at once would overlap, or be merged.
        let most = if merges || rule.overlap == Overlap::Skip { 1 } else { rule.missed.most() };
        let Occurrences { due, following } = timing.occurrences(&rule, at, most)?;
        Ok((due, following.ok_or_else(|| "it has no more times".to_owned())))
    };
    // The expression may be anything, and what reads it is not ours.
    let decided = guarded(decide).unwrap_or_else(Err);
    let (times, following) = decided.unwrap_or_else(|problem: String| (Vec::new(), Err(problem)));
    Firing { name, counts_from, next_at, times, following: following.as_ref().ok().copied(), problem: following.err() }
}
