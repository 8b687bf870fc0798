//! Requests of running handlers, such as to store a carry or the result of a step.
//!
//! The work link sends one request at a time, in the order in which they came, between two exchanges. Only the checks before steps
//! go together, and so do their results, because most handlers that use steps have several.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Instant;

use crate::connection::fault::{Fault, FaultKind};
use crate::error::{Error, ErrorKind};
use crate::events::observer::Event;
use crate::features::admin::queries::cancel::{Cancel, Touch};
use crate::features::workflow::queries::{
    CheckClaims, ChildrenPage, ReadChildren, ReadSteps, RefuseSignal, StepAnswer, StoreChildren, StoreSteps,
};
use crate::handler::queries::{Checkpoint, History};
use crate::handler::request::{HandlerRequest, StoreStep};
use crate::job::id::RunId;
use crate::job::info::JobStatus;
use crate::sql::Operation;
use crate::sql::statement::{Reply, Statement};

use super::Engine;
use super::claim_checks::ClaimCheck;
use super::in_flight::Sent;

/// The most steps that one statement checks or stores, and the bytes after which it takes no more.
const MAX_STEPS: usize = 500;
const MAX_BYTES: usize = 1_000_000;

/// Children for later are announced as due in so many seconds. Workers then look for due jobs, and learn the true time.
const DUE_SOON: f64 = 0.001;

#[derive(Debug, Default)]
pub(super) struct HandlerRequests {
    waiting: VecDeque<(RunId, HandlerRequest)>,
    /// Checks that wait for the renewal of their leases.
    postponed: Vec<ClaimCheck>,
    /// The server has refused several results of steps, so the next one goes alone.
    one_step: bool,
}

impl HandlerRequests {
    pub(super) fn add(&mut self, id: RunId, ask: HandlerRequest) {
        self.waiting.push_back((id, ask));
    }

    pub(super) fn postpone(&mut self, check: ClaimCheck) {
        self.postponed.push(check);
    }

    pub(super) fn resume_postponed(&mut self) {
        self.waiting.extend(self.postponed.drain(..).map(|(id, sender)| (id, HandlerRequest::CheckClaim(sender))));
    }

    /// Drops all requests, which fails them. Otherwise a worker that stops without a server would wait for its handlers, and
    /// they for it.
    pub(super) fn refuse_all(&mut self) {
        self.waiting.clear();
    }

    pub(super) fn next(&mut self, worker: &Arc<str>) -> Option<(Statement, Sent)> {
        let (id, ask) = self.waiting.pop_front()?;
        let worker = Arc::clone(worker);
        let statement = match &ask {
            HandlerRequest::Checkpoint { carry, .. } => Checkpoint { worker, id, carry: carry.clone() }.into(),
            HandlerRequest::History { most, .. } => {
                History { job: id.job, most: i32::try_from(*most).unwrap_or(i32::MAX) }.into()
            }
            HandlerRequest::Steps { after, .. } => ReadSteps { job: id.job, after: *after }.into(),
            HandlerRequest::RefuseSignal { name, .. } => RefuseSignal { worker, id, name: Arc::clone(name) }.into(),
            HandlerRequest::StoreChildren { name, jobs, .. } => {
                StoreChildren { worker, id, name: Arc::clone(name), jobs: Arc::clone(jobs) }.into()
            }
            HandlerRequest::Children { first, last, or_cancel, found, .. } => {
                let after = found.last().map_or(0, |job| job.id.get());
                ReadChildren { parent: id.job, first: *first, last: *last, after, or_cancel: *or_cancel }.into()
            }
            HandlerRequest::Cancel { jobs, .. } => {
                let statuses = vec![JobStatus::Pending, JobStatus::Claimed];
                Cancel(Touch { ids: jobs.clone(), statuses, patient: false, by: None }).into()
            }
            HandlerRequest::CheckClaim(_) => {
                self.waiting.push_front((id, ask));
                let asked = self.next_checks();
                let runs = asked.iter().map(|(id, _)| *id).collect();
                return Some((CheckClaims { worker, runs }.into(), Sent::CheckClaims(asked)));
            }
            HandlerRequest::StoreStep(_) => {
                self.waiting.push_front((id, ask));
                let asked = self.next_steps();
                let steps = asked.iter().map(|it| it.step.clone()).collect();
                return Some((StoreSteps { worker, steps }.into(), Sent::StoreSteps(asked)));
            }
        };
        Some((statement, Sent::HandlerRequest(id, ask)))
    }

    fn next_checks(&mut self) -> Vec<ClaimCheck> {
        let mut checks = Vec::new();
        for (id, ask) in std::mem::take(&mut self.waiting) {
            match ask {
                HandlerRequest::CheckClaim(sender) if checks.len() < MAX_STEPS => checks.push((id, sender)),
                ask => self.add(id, ask),
            }
        }
        checks
    }

    /// The steps that are to be stored, of all runs. One statement takes them.
    fn next_steps(&mut self) -> Vec<StoreStep> {
        let most = if self.one_step { 1 } else { MAX_STEPS };
        let (mut steps, mut bytes, mut others) = (Vec::new(), 0, VecDeque::new());
        for (id, ask) in std::mem::take(&mut self.waiting) {
            match ask {
                HandlerRequest::StoreStep(it) if steps.len() < most && bytes < MAX_BYTES => {
                    bytes += it.step.result.as_ref().map_or(0, |result| result.get().len());
                    steps.push(it);
                }
                ask => others.push_back((id, ask)),
            }
        }
        self.waiting = others;
        steps
    }

    fn succeeded(&mut self, id: RunId, ask: HandlerRequest, reply: Reply) {
        match ask {
            HandlerRequest::Checkpoint { sender, .. } if reply.get::<Checkpoint>() == Some(&true) => {
                sender.send(Ok(()))
            }
            HandlerRequest::Checkpoint { sender, .. } => sender.send(Err(Error::new(
                ErrorKind::ClaimLost,
                "storing a checkpoint: the job is not this run's any more; stop working on it",
            ))),
            HandlerRequest::History { sender, .. } => {
                if let Ok(entries) = reply.take::<History>() {
                    sender.send(Ok(entries))
                }
            }
            HandlerRequest::Steps { mut found, sender, .. } => {
                if let Ok(page) = reply.take::<ReadSteps>() {
                    found.extend(page.entries);
                    match page.next {
                        Some(after) => self.waiting.push_front((id, HandlerRequest::Steps { found, after, sender })),
                        None => sender.send(Ok(found)),
                    }
                }
            }
            HandlerRequest::StoreChildren { name, jobs, sender } => {
                if let Ok((answer, _)) = reply.take::<StoreChildren>() {
                    match answer {
                        StepAnswer::Again => self.add(id, HandlerRequest::StoreChildren { name, jobs, sender }),
                        answer => sender.send(Ok(answer)),
                    }
                }
            }
            HandlerRequest::Children { first, last, or_cancel, mut found, sender } => {
                if let Ok(mut page) = reply.take::<ReadChildren>() {
                    found.append(&mut page.jobs);
                    if page.next.is_some() {
                        let ask = HandlerRequest::Children { first, last, or_cancel, found, sender };
                        self.waiting.push_front((id, ask));
                    } else {
                        sender.send(Ok(ChildrenPage { jobs: found, ..page }));
                    }
                }
            }
            HandlerRequest::Cancel { sender, .. } | HandlerRequest::RefuseSignal { sender, .. } => sender.send(Ok(())),
            ask => debug_assert!(false, "the reply fits the request: {ask:?}"),
        }
    }

    fn steps_stored(&mut self, asked: Vec<StoreStep>, answers: Vec<StepAnswer>) {
        self.one_step = false;
        for (it, answer) in asked.into_iter().zip(answers) {
            match answer {
                StepAnswer::Again => self.add(it.step.id, HandlerRequest::StoreStep(it)),
                answer => it.sender.send(Ok(answer)),
            }
        }
    }

    /// Tries the request again, which does no harm. It fails only if the server refuses its content, or if the shutdown was
    /// forced and there is no time left.
    pub(super) fn failed(&mut self, id: RunId, ask: HandlerRequest, fault: &Fault, is_forced: bool) {
        if !matches!(fault.kind, FaultKind::Statement) && !is_forced {
            return self.waiting.push_front((id, ask));
        }
        match ask {
            HandlerRequest::Checkpoint { sender, .. } => sender.send(Err(fault.to_error("storing a checkpoint"))),
            HandlerRequest::History { sender, .. } => sender.send(Err(fault.to_error("reading a job's history"))),
            HandlerRequest::Steps { sender, .. } => sender.send(Err(fault.to_error("reading the steps of a job"))),
            HandlerRequest::CheckClaim(sender) => sender.send(Err(fault.to_error(CheckClaims::DOING))),
            HandlerRequest::StoreStep(it) => it.sender.send(Err(fault.to_error("storing a step"))),
            HandlerRequest::RefuseSignal { sender, .. } => sender.send(Err(fault.to_error("putting a signal aside"))),
            HandlerRequest::StoreChildren { sender, .. } => sender.send(Err(fault.to_error("storing children"))),
            HandlerRequest::Cancel { sender, .. } => sender.send(Err(fault.to_error("cancelling children"))),
            HandlerRequest::Children { sender, .. } => sender.send(Err(fault.to_error("reading the ends of children"))),
        }
    }

    pub(super) fn checks_failed(&mut self, asked: Vec<ClaimCheck>, fault: &Fault, is_forced: bool) {
        for (id, sender) in asked {
            self.failed(id, HandlerRequest::CheckClaim(sender), fault, is_forced);
        }
    }

    /// The server may refuse only one of several steps, so each is then sent alone.
    pub(super) fn steps_failed(&mut self, asked: Vec<StoreStep>, fault: &Fault, is_forced: bool) {
        let is_single = asked.len() == 1 || is_forced;
        self.one_step = true;
        for it in asked.into_iter().rev() {
            let (id, ask) = (it.step.id, HandlerRequest::StoreStep(it));
            if is_single { self.failed(id, ask, fault, is_forced) } else { self.waiting.push_front((id, ask)) }
        }
    }
}

impl Engine {
    pub(super) fn answer_handler(&mut self, now: Instant, id: RunId, ask: HandlerRequest, reply: Reply) {
        if let Some((_, kinds)) = reply.get::<StoreChildren>() {
            self.announce_children(now, &ask, kinds);
        } else if let Some(answers) = reply.get::<Cancel>() {
            self.announcements.cancelled(answers);
        }
        self.handler_requests.succeeded(id, ask, reply);
    }

    fn announce_children(&mut self, now: Instant, ask: &HandlerRequest, kinds: &[String]) {
        let HandlerRequest::StoreChildren { jobs, .. } = ask else { return };
        let some_are_later = jobs.iter().any(|job| job.delay > 0.0 || job.due_at.is_some());
        for kind in kinds {
            self.announce_pending(now, kind, 0.0);
            if some_are_later {
                self.announce_pending(now, kind, DUE_SOON);
            }
        }
    }

    pub(super) fn answer_steps(&mut self, asked: Vec<StoreStep>, answers: Vec<StepAnswer>) {
        for (StoreStep { step, .. }, answer) in asked.iter().zip(&answers) {
            // A step without a result is the end of a wait.
            if step.result.is_some() && matches!(answer, StepAnswer::Stored) {
                let kind = self.kind_name(self.runs.get(step.id).map(|run| run.kind));
                let (job, run, step) = (step.id.job_id(), step.id.run_count(), step.name.to_string());
                self.observe(Event::StepStored { job, run, kind, step });
            }
        }
        self.handler_requests.steps_stored(asked, answers);
    }
}
