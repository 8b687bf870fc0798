//! Wakes jobs that have paused for a signal, or for the ends of their children.
//!
//! A signal may come after the handler has checked for it, and before the pause is stored. So this worker asks for such jobs when it
//! has stored the pause, and also when it has stored the end of a child. A queue does so when it has stored a signal. The later one
//! sees both. If a process dies before it asks, the next sweep of any worker finds the job.
//!
//! One locked row fails the statement for all its jobs. They are then tried again in halves, apart from new ones.

use std::collections::{BTreeSet, VecDeque};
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

/// The first pause after a failure, and the longest. It leaves the connection to other duties.
const FIRST_PAUSE: Duration = Duration::from_millis(100);
const MAX_PAUSE: Duration = Duration::from_secs(1);

/// Beyond this many batches, the cause is hardly a single row. They are joined again.
const MAX_FAILED: usize = 32;

pub(crate) struct Wakes {
    /// The jobs to ask for.
    new: BTreeSet<i64>,
    failed: VecDeque<Vec<i64>>,
    pause: Timer,
    retry: Retry,
    sweep: Timer,
    /// Deleted jobs whose children are to be deleted.
    deleted: Vec<i64>,
}

impl Duty for Wakes {
    const LINK: Link = Link::Work;

    fn next(&mut self, cx: &Context, _: Link) -> Option<Call<Self>> {
        let wake = |jobs, look_back| Call::new(Wake { jobs, look_back }, Self::woken).delaying_stop();
        if self.pause.is_running(cx.now) && cx.is_running() {
            None
        } else if !self.new.is_empty() {
            Some(wake(take(&mut self.new).into_iter().collect(), 0.0))
        } else if !self.deleted.is_empty() {
            Some(Call::new(ForgetChildren(take(&mut self.deleted)), Self::forgotten).delaying_stop())
        } else if cx.is_running() && self.sweep.has_expired(cx.now) {
            self.sweep.set(cx.after(SWEEP_EVERY));
            Some(wake(Vec::new(), LOOK_BACK))
        } else {
            Some(wake(self.failed.pop_front()?, 0.0))
        }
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

    fn may_find_jobs(&self, _: &Context) -> bool {
        !self.new.is_empty() || !self.failed.is_empty()
    }
}

impl Wakes {
    pub(crate) fn new(cx: &Context) -> Self {
        let (new, failed, pause, deleted) = Default::default();
        let retry = Retry::between(cx.rules.seed, FIRST_PAUSE, MAX_PAUSE);
        Self { new, failed, pause, retry, sweep: Timer::at(cx.after(FIRST_SWEEP)), deleted }
    }

    fn woken(&mut self, cx: &Context, sent: &Wake, reply: Replied<'_, Wake>) -> Handled {
        let jobs = reply.map_err(|_| self.postpone(cx, &sent.jobs))?;
        jobs.iter().for_each(|(_, kind)| cx.announce(kind, 0.0));
        if self.failed.is_empty() {
            self.retry.reset();
        }
        Ok(())
    }

    /// A worker that stops leaves them to the sweeps of others.
    fn postpone(&mut self, cx: &Context, jobs: &[i64]) -> Resend {
        if self.failed.len() >= MAX_FAILED {
            let all: BTreeSet<i64> = self.failed.drain(..).flatten().collect();
            self.failed.push_back(all.into_iter().collect());
        }
        if cx.is_running() {
            self.failed.extend(jobs.chunks(jobs.len().div_ceil(2).max(1)).map(<[i64]>::to_vec));
        }
        let wait = self.retry.next_delay();
        self.pause.set(cx.after(wait));
        Resend::In(wait)
    }

    /// After other faults than a lock, they stay until an operator deletes them.
    fn forgotten(&mut self, cx: &Context, sent: &ForgetChildren, reply: Replied<'_, ForgetChildren>) -> Handled {
        if reply.is_err_and(|fault| fault.is_lock_timeout()) && cx.is_running() {
            self.deleted.extend(&sent.0);
        }
        reply.map_err(|_| self.postpone(cx, &[]))
    }
}
