//! Gives a suspected poison job the whole worker for its last attempt.
//!
//! A crash fails all jobs of a worker, and nothing says which of them has caused it. So a suspect
//! may only die of a crash that it has had alone. When such a job is claimed, the worker stops
//! claiming, lets its other runs end, and then starts the job.
//!
//! One of those runs may crash meanwhile. So the waiting job is marked like one that was fetched
//! ahead, for which recovery counts no failure. `window_checks.rs` sets and removes that mark.

use std::time::{Duration, Instant};

use super::Runs;
use crate::job::claimed::ClaimedJob;
use crate::job::id::RunId;
use crate::time::later;
use crate::worker::Output;
use crate::worker::notice::Notice;
use crate::worker::timer::Timer;

/// The longest wait for the other runs, and then the longest time alone. A run may take days, and
/// must not keep the other slots idle for that long.
const LONGEST: Duration = Duration::from_secs(60);

pub(super) struct Isolation {
    id: RunId,
    /// `None` once its handler has started.
    waiting: Option<Waiting>,
    /// The end of the wait, or of the time alone.
    end: Timer,
}

struct Waiting {
    job: ClaimedJob,
    kind: usize,
    since: Instant,
    is_marked: bool,
}

impl Runs {
    /// True while the worker takes no further job.
    pub(in crate::worker) fn isolates(&self) -> bool {
        self.isolation.is_some()
    }

    /// A kind with one attempt is exempt. After a panic, all jobs of its batch would be such jobs.
    pub(super) fn needs_isolation(&self, job: &ClaimedJob) -> bool {
        job.suspect && {
            let policy = self.rules.policy_of(self.rules.kind_index(&job.kind));
            policy.is_last_attempt(job.failure_count) && !policy.is_last_attempt(0)
        }
    }

    pub(super) fn isolate(&mut self, now: Instant, kind: usize, job: ClaimedJob) {
        self.take_back_open_batches();
        self.close_window();
        let (id, has_batches) = (job.id, self.rules.kind(kind).is_some_and(|rule| rule.batch.is_some()));
        self.insert(now, kind, &job, has_batches.then_some(id));
        let waiting = Some(Waiting { job, kind, since: now, is_marked: false });
        self.isolation = Some(Isolation { id, waiting, end: Timer::at(later(now, LONGEST)) });
        // Without renewals, a wait would use up the lease.
        if !self.rules.config.renew_leases {
            self.start_isolated(now, id);
        }
    }

    /// The job whose wait the server has to store.
    pub(super) fn wait_to_record(&self) -> Option<RunId> {
        let isolation = self.isolation.as_ref()?;
        isolation.waiting.as_ref().is_some_and(|it| !it.is_marked).then_some(isolation.id)
    }

    pub(in crate::worker) fn wait_recorded(&mut self, id: RunId) {
        let waiting = self.isolation.iter_mut().filter(|it| it.id == id).flat_map(|it| &mut it.waiting);
        waiting.for_each(|it| it.is_marked = true);
    }

    /// The job whose wait is over, so that the server has to store its start.
    pub(super) fn isolated_start_to_record(&self, now: Instant) -> Option<RunId> {
        let isolation = self.isolation.as_ref()?;
        let is_over = self.runs.len() == 1 || isolation.end.has_expired(now);
        (is_over && isolation.waiting.as_ref()?.is_marked).then_some(isolation.id)
    }

    /// Does nothing unless this run waits here.
    pub(super) fn start_isolated(&mut self, now: Instant, id: RunId) {
        let Some(isolation) = self.isolation.as_mut().filter(|it| it.id == id) else { return };
        let Some(Waiting { mut job, kind, since, .. }) = isolation.waiting.take() else { return };
        isolation.end.set(later(now, LONGEST));
        self.end_wait(now, since, &mut job);
        if self.get(id).is_some_and(|run| run.batch.is_some()) {
            self.launch(now, kind, vec![(job, now)]);
        } else {
            self.observe_start(kind, &job, Duration::ZERO);
            self.out.output(Output::Start(Box::new(self.start_of(kind, job))));
        }
    }

    /// Returns the job of a run that waits here.
    pub(super) fn leave_isolation(&mut self, id: RunId) -> Option<ClaimedJob> {
        let isolation = self.isolation.take_if(|it| it.id == id && it.waiting.is_some())?;
        isolation.waiting.map(|it| it.job)
    }

    pub(super) fn take_back_isolated(&mut self) {
        if let Some(id) = self.isolation.as_ref().map(|it| it.id) {
            self.take_back(id);
        }
    }

    /// Call it when the result is stored. Until then, a crash would still count against the job.
    pub(super) fn end_isolation_of(&mut self, id: RunId) {
        self.isolation.take_if(|it| it.id == id);
    }

    pub(super) fn end_late_isolation(&mut self, now: Instant) {
        if self.isolation.take_if(|it| it.waiting.is_none() && it.end.has_expired(now)).is_some() {
            self.out.notice(Notice::Claimable);
        }
    }

    pub(super) fn isolation_timer(&self) -> Timer {
        self.isolation.as_ref().map(|it| it.end).unwrap_or_default()
    }
}
