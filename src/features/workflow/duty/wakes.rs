//! Wakes jobs that have paused for a signal, or for the ends of their children.
//!
//! A signal may come after the handler has checked for it, and before the pause is stored. So this worker asks for such jobs when it
//! has stored the pause, and also when it has stored the end of a child. A queue does so when it has stored a signal. The later one
//! sees both. If a process dies before it asks, the next sweep of any worker finds the job.

use std::collections::BTreeSet;
use std::mem::take;
use std::time::{Duration, Instant};

use crate::features::workflow::queries::{ForgetChildren, Wake};
use crate::job::backoff::Retry;
use crate::job::info::WaitsFor;
use crate::job::journal::JournalEvent;
use crate::worker::prelude::*;

/// The time between two sweeps for jobs that should have been woken.
const SWEEP_EVERY: Duration = Duration::from_secs(45);
const FIRST_SWEEP: Duration = Duration::from_secs(10);

/// A sweep finds what was missed within so many seconds. A job that was missed for longer checks by itself after an hour.
const LOOK_BACK: f64 = 300.0;

/// The first pause before jobs are tried again, and the longest.
const FIRST_PAUSE: Duration = Duration::from_millis(50);
const MAX_PAUSE: Duration = Duration::from_secs(1);

/// How long a job is tried before the worker may stop. It is then left to the sweeps of others.
const PATIENCE: Duration = Duration::from_secs(2);

pub(crate) struct Wakes {
    /// The jobs to ask for.
    new: BTreeSet<i64>,
    /// Jobs that were locked, or whose statement has failed. They don't hold up new ones.
    again: BTreeSet<i64>,
    pause: Timer,
    retry: Retry,
    patience: Timer,
    sweep: Timer,
    /// Deleted jobs whose children are to be deleted.
    deleted: Vec<i64>,
}

impl Duty for Wakes {
    const LINK: Link = Link::Work;

    fn next(&mut self, cx: &Context, _: Link) -> Option<Call<Self>> {
        let (jobs, look_back) = if !self.new.is_empty() {
            self.patience.set(cx.after(PATIENCE));
            (take(&mut self.new), 0.0)
        } else if self.pause.is_running(cx.now) {
            return None;
        } else if cx.is_running() && self.sweep.has_expired(cx.now) {
            self.sweep.set(cx.after(SWEEP_EVERY));
            (BTreeSet::new(), LOOK_BACK)
        } else if !self.deleted.is_empty() {
            return Some(Call::new(ForgetChildren(take(&mut self.deleted)), Self::forgotten).delaying_stop());
        } else {
            (Some(take(&mut self.again)).filter(|jobs| !jobs.is_empty())?, 0.0)
        };
        Some(Call::new(Wake { jobs: jobs.into_iter().collect(), look_back, waits: false }, Self::woken).delaying_stop())
    }

    fn deadline(&self, cx: &Context) -> Option<Instant> {
        cx.soonest([self.pause, self.sweep])
    }

    fn on_notice(&mut self, cx: &Context, notice: &Notice) {
        let result = match notice {
            Notice::Stored(result) => &result.settlement,
            Notice::MayResume(job) => return self.new.extend([*job]),
            _ => return,
        };
        match (result.outcome, cx.runs.get(result.id)) {
            (JournalEvent::Paused, _) if result.note.as_deref().and_then(WaitsFor::from_note).is_some() => {
                self.new.insert(result.id.job);
            }
            (JournalEvent::Completed, Some(run)) if run.has_children && run.parent.is_none() => {
                self.deleted.extend(cx.rules.config.discard_completed.then_some(result.id.job));
            }
            (JournalEvent::Completed | JournalEvent::Dead | JournalEvent::Cancelled, Some(run)) => {
                self.new.extend(run.parent)
            }
            _ => {}
        }
    }

    fn delays_stop(&self, cx: &Context) -> bool {
        cx.connections.is_up(Self::LINK) && (self.may_find_jobs(cx) || !self.deleted.is_empty())
    }

    fn may_find_jobs(&self, cx: &Context) -> bool {
        !self.new.is_empty() || !self.again.is_empty() && self.patience.is_running(cx.now)
    }
}

impl Wakes {
    pub(crate) fn new(cx: &Context) -> Self {
        let (new, again, pause, patience, deleted) = Default::default();
        let retry = Retry::between(cx.rules.seed, FIRST_PAUSE, MAX_PAUSE);
        Self { new, again, pause, retry, patience, sweep: Timer::at(cx.after(FIRST_SWEEP)), deleted }
    }

    fn woken(&mut self, cx: &Context, sent: &Wake, reply: Replied<'_, Wake>) -> Handled {
        if reply.is_err() && sent.look_back > 0.0 {
            self.sweep.set(cx.after(FIRST_SWEEP));
        }
        for (job, kind) in reply.map_err(|_| self.postpone(cx, &sent.jobs))? {
            if let Some(kind) = kind { cx.announce(&kind, 0.0) } else { _ = self.postpone(cx, &[job]) }
        }
        if self.again.is_empty() {
            self.retry.reset();
        }
        Ok(())
    }

    fn postpone(&mut self, cx: &Context, jobs: &[i64]) -> Resend {
        self.again.extend(jobs);
        let until = self.pause.after(cx.now).unwrap_or_else(|| cx.after(self.retry.next_delay()));
        self.pause.set(until);
        Resend::In(until - cx.now)
    }

    /// After other faults than a lock, they stay until an operator deletes them.
    fn forgotten(&mut self, cx: &Context, sent: &ForgetChildren, reply: Replied<'_, ForgetChildren>) -> Handled {
        if reply.is_err_and(|fault| fault.is_lock_timeout()) && cx.is_running() {
            self.deleted.extend(&sent.0);
        }
        reply.map_err(|_| self.postpone(cx, &[]))
    }
}
