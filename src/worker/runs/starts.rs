//! Makes a run of each job that a claim has brought, or gives the job back.
//!
//! The worker may have changed while the claim was in flight. Say a claim brings job 7, but a
//! shutdown has begun meanwhile. Job 7 has a lease now, so ignoring it would delay it until that
//! expires. Each job therefore either gets a run, or a result that releases or cancels it.

use std::time::{Duration, Instant};

use super::confirmation::Confirmation;
use super::result::RunResult;
use super::run::{RowState, Run};
use super::{Runs, Told};
use crate::events::observer::Event;
use crate::job::claimed::ClaimedJob;
use crate::job::id::RunId;
use crate::time::later;
use crate::worker::notice::{Directive, Notice};
use crate::worker::{Output, Start};

impl Runs {
    /// Starts jobs that were claimed for free slots, by a statement that was sent at that time.
    pub(in crate::worker) fn start(&mut self, now: Instant, sent_at: Instant, mut jobs: Vec<ClaimedJob>) {
        self.window.size.claimed(&jobs);
        // It goes first, so that the other jobs of its claim are given back.
        if let Some(job) = jobs.iter().position(|job| self.needs_isolation(job)).map(|nth| jobs.remove(nth))
            && let Some(kind) = self.admit(now, &job)
        {
            self.isolate(now, kind, job);
        }
        for job in jobs {
            let Some(kind) = self.admit(now, &job) else { continue };
            if let Some(limits) = self.rules.kind(kind).and_then(|rule| rule.batch) {
                self.add_to_batch(now, kind, limits, job);
                continue;
            }
            self.insert(now, kind, &job, None);
            self.confirm(
                job.id,
                self.rules.kind(kind).and_then(|rule| Confirmation::of_claim(sent_at, now, &job, rule.lease)),
            );
            self.observe_start(kind, &job, Duration::ZERO);
            self.out.output(Output::Start(Box::new(self.start_of(kind, job))));
        }
        self.start_full_batches(now);
    }

    /// Returns the kind of a job that may start. Gives it back if it can't run here, and cancels it if it comes too late.
    pub(super) fn admit(&mut self, now: Instant, job: &ClaimedJob) -> Option<usize> {
        let (id, index) = (job.id, self.rules.kind_index(&job.kind));
        let release = |why| RunResult::released(id, index, why);
        let result = match index {
            // An earlier run has this ID. Its writes would pass the fence of this one, or its batch would take this one in.
            _ if self.runs.contains_key(&id) || self.batches.has(id) => {
                if self.get(id).is_some_and(|run| matches!(run.row, RowState::Claimed | RowState::Completed)) {
                    self.claim_lost(now, id);
                }
                release("the server has forgotten an earlier run with this number")
            }
            None => release("claimed a kind that is not registered"),
            // An earlier run that has stopped is over, because the server has given its job away. The reply that says so may still be
            // in flight on the other connection.
            Some(_) if self.of_job(id.job).any(|(_, run)| run.is_running() && !run.is_hung) => {
                // Most likely the earlier run's claim was lost, or the reply that its result was stored.
                self.runs.iter_mut().filter(|(it, _)| it.job == id.job).for_each(|(_, run)| run.superseded = true);
                self.out.notice(Notice::ReconcileWanted);
                release("an earlier run has not stopped")
            }
            Some(kind) if job.expired => RunResult::expired(id, kind, job.parent),
            // Only the server knows whether a later task has renewed its deadline, or whether it
            // still needs one (enqueue/expiry.sql). The next claim tells.
            Some(kind) if self.rules.policy_of(Some(kind)).expires.is_some_and(|most| job.waited() > most) => {
                release("it may have expired")
            }
            Some(_) if self.told != Told::Nothing => release("claimed while shutting down"),
            Some(_) if self.isolates() => release("a suspected poison job has the worker to itself"),
            Some(kind) => return Some(kind),
        };
        self.out.direct(Directive::Settle(result));
        None
    }

    pub(super) fn insert(&mut self, now: Instant, kind: usize, job: &ClaimedJob, batch: Option<RunId>) {
        self.add_run(job.id, Run::new(now, kind, self.rules.is_blocking(kind), job, batch));
    }

    pub(super) fn add_run(&mut self, id: RunId, run: Run) {
        let kind = run.kind;
        let is_first = run.batch.is_none_or(|batch| self.batches.join(batch, id));
        self.counts.add(&run, is_first);
        let twin = self.runs.insert(id, Box::new(run));
        debug_assert!(twin.is_none(), "a run is claimed once");
        self.out.notice(Notice::RunStarted(id, kind));
    }

    /// The run of this job has waited in the worker `since` then, and counts from now.
    pub(super) fn end_wait(&mut self, now: Instant, since: Instant, job: &mut ClaimedJob) {
        job.slot_wait = now.saturating_duration_since(since);
        // The handler reads the server's time as this, plus the time since its start.
        job.claimed_at = job.claimed_at.checked_add(job.slot_wait).unwrap_or(job.claimed_at);
        if let Some(run) = self.runs.get_mut(&job.id) {
            (run.started_at, run.waited, run.slot_wait) = (now, job.waited(), job.slot_wait);
        }
    }

    pub(super) fn start_of(&self, kind: usize, job: ClaimedJob) -> Start {
        Start { id: job.id, kind, job, report_start: self.rules.timeout_of(kind).is_some() }
    }

    pub(super) fn observe_start(&self, kind: usize, job: &ClaimedJob, since_claim: Duration) {
        let (kind, waited) = (self.rules.kind_name(kind), job.waited().saturating_add(since_claim));
        self.out.observe(Event::Started { job: job.id.job_id(), run: job.id.run_count(), kind, waited });
    }

    /// Its timeout counts from now, for all runs of a batch. After a forced shutdown there is none.
    pub(in crate::worker) fn handler_started(&mut self, now: Instant, id: RunId) {
        let Some(run) = self.runs.get(&id).filter(|_| self.told != Told::Abort) else { return };
        let timeout = self.rules.timeout_of(run.kind).map(|timeout| later(now, timeout));
        for id in run.batch.into_iter().flat_map(|batch| self.batches.runs(batch)).chain([id]) {
            self.runs.get_mut(&id).into_iter().for_each(|run| run.timeout.set(timeout));
            self.timed.insert(id);
        }
    }
}
