//! Wakes jobs whose signal has come or whose children have ended, and finishes cancels that have met a lock.
//!
//! The table `wake` names these jobs. A worker asks for one when it has stored its pause or the end of its child, or when a
//! notification names it. A poll finds the other rows.

use std::collections::BTreeSet;
use std::mem::take;
use std::time::{Duration, Instant};

use crate::handler::queries::children::ForgetChildren;
use crate::handler::queries::wake::Wake;
use crate::job::backoff::Retry;
use crate::job::journal::JournalEvent;
use crate::job::wait::Wait;
use crate::worker::prelude::*;
use crate::worker::requests::announce;

/// The first pause before jobs are tried again, and the longest.
const FIRST_PAUSE: Duration = Duration::from_millis(50);
const MAX_PAUSE: Duration = Duration::from_secs(1);

/// How long a job is tried before the worker may stop. It then tells the others.
const RETRY_TIMEOUT: Duration = Duration::from_secs(2);

pub(crate) struct Wakes {
    /// The jobs to ask for.
    new: BTreeSet<i64>,
    /// Jobs that were locked, or whose statement has failed. They don't hold up new ones.
    again: BTreeSet<i64>,
    pause: Timer,
    retry: Retry,
    deadline: Timer,
    /// The transaction behind which to go through the table.
    sweep: Option<i64>,
    /// Deleted jobs whose children are to be deleted.
    deleted: Vec<i64>,
}

impl Duty for Wakes {
    const CONNECTION: ConnectionId = ConnectionId::Work;
    const SCANS: bool = true;

    fn next(&mut self, cx: &WorkerContext, _: ConnectionId) -> Option<Call<Self>> {
        let (jobs, after) = if !self.new.is_empty() {
            self.deadline.set(cx.after(RETRY_TIMEOUT));
            (take(&mut self.new), None)
        } else if self.pause.is_running(cx.now) {
            return None;
        } else if cx.is_running() && self.sweep.is_some() {
            (take(&mut self.again), self.sweep.take())
        } else if !self.deleted.is_empty() {
            return Some(Call::new(ForgetChildren(take(&mut self.deleted)), Self::forgotten).delaying_stop());
        } else {
            (Some(take(&mut self.again)).filter(|jobs| !jobs.is_empty())?, None)
        };
        Some(Call::new(Wake { jobs: jobs.into_iter().collect(), after, waits: false }, Self::woken).delaying_stop())
    }

    fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        cx.soonest([self.pause])
    }

    fn tick(&mut self, cx: &WorkerContext) {
        let is_leaving = !cx.is_running() && cx.runs.is_empty() && !self.may_find_jobs(cx);
        if is_leaving && (self.sweep.is_some() || !self.again.is_empty()) {
            (self.sweep, self.again) = Default::default();
            cx.out.notice(Notice::Announce(Announcement::Wakes));
        }
    }

    fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice) {
        let result = match notice {
            Notice::Stored(result) => {
                self.new.extend(result.parent.filter(|_| result.settlement.ends_job()));
                &result.settlement
            }
            Notice::Polled(work) if work.wakes => return self.sweep = self.sweep.or(Some(i64::MIN)),
            // Workers that stop would pass it back and forth.
            Notice::WakesLeft if cx.is_running() => return self.sweep = Some(i64::MIN),
            Notice::MayResume(job) => return self.new.extend([*job]),
            _ => return,
        };
        match (result.outcome, cx.runs.get(result.id)) {
            (JournalEvent::Paused, _) if result.waits.iter().any(Wait::needs_wake) => {
                self.new.insert(result.id.job);
            }
            (JournalEvent::Completed, Some(run)) if run.has_children && run.parent.is_none() => {
                self.deleted.extend(cx.rules.config.discard_completed.then_some(result.id.job));
            }
            _ => {}
        }
    }

    fn delays_stop(&self, cx: &WorkerContext) -> bool {
        cx.connections.is_up(Self::CONNECTION) && (self.may_find_jobs(cx) || !self.deleted.is_empty())
    }

    fn may_find_jobs(&self, cx: &WorkerContext) -> bool {
        let sweeps = self.sweep.is_some() && cx.is_running() && !self.pause.is_running(cx.now);
        !self.new.is_empty() || sweeps || !self.again.is_empty() && self.deadline.is_running(cx.now)
    }
}

impl Wakes {
    pub(crate) fn new(cx: &WorkerContext) -> Self {
        let (new, again, pause, deadline, deleted) = Default::default();
        let retry = Retry::between(cx.rules.seed, FIRST_PAUSE, MAX_PAUSE);
        Self { new, again, pause, retry, deadline, sweep: None, deleted }
    }

    fn woken(&mut self, cx: &WorkerContext, sent: &Wake, reply: Replied<'_, Wake>) -> Handled {
        self.sweep = reply.as_ref().map_or(sent.after, |woken| woken.next).into_iter().chain(self.sweep).min();
        let woken = reply.map_err(|_| self.postpone(cx, &sent.jobs))?;
        announce(cx, &woken);
        // A drain finishes a cancel, however long that takes.
        if woken.has_progressed && cx.is_running() {
            self.deadline.set(cx.after(RETRY_TIMEOUT));
        }
        if !woken.again.is_empty() {
            self.postpone(cx, &woken.again);
        }
        if self.again.is_empty() {
            self.retry.reset();
        }
        Ok(())
    }

    fn postpone(&mut self, cx: &WorkerContext, jobs: &[i64]) -> Resend {
        self.again.extend(jobs);
        let until = self.pause.after(cx.now).unwrap_or_else(|| cx.after(self.retry.next_delay()));
        self.pause.set(until);
        Resend::In(until - cx.now)
    }

    /// After other faults than a lock, they stay until an operator deletes them.
    fn forgotten(&mut self, cx: &WorkerContext, sent: &ForgetChildren, reply: Replied<'_, ForgetChildren>) -> Handled {
        if reply.is_err_and(|fault| fault.is_lock_timeout()) && cx.is_running() {
            self.deleted.extend(&sent.0);
        }
        reply.map_err(|_| self.postpone(cx, &[]))
    }
}
