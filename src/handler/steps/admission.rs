//! Decides whether the work of a step may begin, and how the run ends if not.
//!
//! After a timeout, a lost claim or a cancel, none begins. At shutdown none begins either, but those that run must be stored.
//! Otherwise the next run repeats them. So a step within the work of another one still begins.
//!
//! A refused future waits for the running steps, because its error may make the handler drop them. But the handler may not poll them
//! meanwhile, as in the body of a loop over a stream. Then they would wait for each other, so at shutdown that step begins.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::task::Waker;
use std::thread::{self, ThreadId};

use super::{RunSteps, Step};
use crate::error::{Error, ErrorKind};
use crate::handler::cancellation::CancelReason;
use crate::handler::outcome::TaskError;
use crate::handler::queries::claims::{CheckClaims, ClaimState};
use crate::handler::request::{Answer, AnswerSender, HandlerRequest, Verdict};

#[derive(Default)]
pub(super) struct Admission {
    /// Why a step was refused. All later ones are refused, too.
    refused: Option<CancelReason>,
    /// The steps that have begun and are not stored yet. A future has its waker here, if it was polled since it was last woken.
    running: BTreeMap<Arc<str>, Option<Waker>>,
    /// Steps that begin in spite of a shutdown.
    exempt: BTreeSet<Arc<str>>,
    /// The steps whose work is being called or polled right now, the innermost last.
    working: Vec<(ThreadId, Arc<str>)>,
    /// Refused steps that wait until none is running.
    waiting: Vec<AnswerSender<()>>,
}

impl Admission {
    /// True while the work of a step is called or polled.
    pub(super) fn is_in_work(&self) -> bool {
        !self.working.is_empty()
    }

    pub(super) fn runs_other_than(&self, step: &str) -> bool {
        self.running.len() > usize::from(self.is_running(step))
    }

    pub(super) fn is_running(&self, step: &str) -> bool {
        self.running.contains_key(step)
    }
}

impl RunSteps {
    /// The innermost step whose work has called this.
    pub(crate) fn step_on_this_thread(&self) -> Option<Arc<str>> {
        let here = thread::current().id();
        self.state().admission.working.iter().rfind(|(thread, _)| *thread == here).map(|(_, name)| Arc::clone(name))
    }

    /// The same, or else the latest step of another thread, whose work may have started this one.
    pub(crate) fn step_at_work(&self) -> Option<Arc<str>> {
        self.step_on_this_thread().or_else(|| self.state().admission.working.last().map(|(_, name)| Arc::clone(name)))
    }

    /// The error of a run in which a step was refused.
    pub(crate) fn refusal(&self) -> Option<Error> {
        self.state().admission.refused.map(refusal)
    }
}

impl Step {
    /// Asks the worker, unless the run knows that it has to end.
    pub(crate) fn check_claim(&self) -> Answer<Verdict> {
        self.check(false)
    }

    /// The same for a step whose transaction is open. No query may run there before its work, which may set the isolation level.
    pub(crate) fn check_claim_beside_transaction(&self) -> Answer<Verdict> {
        self.beside_transaction(self.check(true), Ok(Verdict::Unconfirmed))
    }

    /// The statement that checks the claim in the handler's own transaction.
    pub(crate) fn check_in_transaction(&self) -> CheckClaims {
        CheckClaims { worker: self.worker(), runs: vec![self.steps.0.facts.id], last_steps: Vec::new() }
    }

    pub(crate) fn checked_in_transaction(&self, states: &[ClaimState]) -> Result<(), TaskError> {
        match states.first() {
            // An expired lease does no harm. If the job is recovered meanwhile, the work is rolled back.
            Some(ClaimState::Held { .. }) => Ok(()),
            Some(ClaimState::Cancelled) => Err(self.refuse(CancelReason::Requested)),
            Some(ClaimState::Lost | ClaimState::StepLost) | None => Err(self.refuse(CancelReason::ClaimLost)),
        }
    }

    fn check(&self, in_transaction: bool) -> Answer<Verdict> {
        match self.reason_to_end() {
            Some(reason) => Answer::known(Ok(Verdict::End(reason))),
            None => {
                let last_step = self.steps.state().commits.last_durable();
                // A transaction can't read the journal without conflicts, so only the check finds out that the last step is lost.
                let must_ask = self.steps.state().commits.has_any() || in_transaction && last_step.is_some();
                self.steps.ask(|sender| HandlerRequest::CheckClaim { in_transaction, last_step, must_ask, sender })
            }
        }
    }

    /// Lets the work begin, or returns the reason to [`refuse`](Self::refuse) it.
    pub(crate) fn admit(&self, checked: Result<Verdict, Error>) -> Result<Result<Running<'_>, CancelReason>, Error> {
        // The run may have been told to end during the check.
        let verdict = self.reason_to_end().map_or(checked, |reason| Ok(Verdict::End(reason)))?;
        match verdict {
            Verdict::End(reason) => return Ok(Err(reason)),
            Verdict::Begin(at) => _ = self.began_at.set(at),
            Verdict::Unconfirmed => {}
        }
        self.steps.state().admission.running.insert(Arc::clone(&self.name), None);
        Ok(Ok(Running { steps: &self.steps, name: &self.name, is_confirmed: verdict != Verdict::Unconfirmed }))
    }

    /// Ends the run, whatever the handler makes of this error.
    pub(crate) fn refuse(&self, reason: CancelReason) -> TaskError {
        let mut state = self.steps.state();
        state.admission.refused.get_or_insert(reason);
        state.ending.interrupt(reason, &self.name);
        refusal(reason).into()
    }

    fn reason_to_end(&self) -> Option<CancelReason> {
        let admission = &self.steps.state().admission;
        let told = self.steps.0.token.reason();
        let is_exempt = admission.is_in_work() || admission.exempt.contains(&self.name);
        admission.refused.or(told.filter(|reason| *reason != CancelReason::Shutdown || !is_exempt))
    }

    /// Why a step of this run was refused, if one was.
    pub(crate) fn refused(&self) -> Option<CancelReason> {
        self.steps.state().admission.refused
    }

    /// Wakes the running steps, if this one should wait for them before it is refused.
    pub(crate) fn wake_others(&self, reason: CancelReason) -> bool {
        let mut state = self.steps.state();
        if !matches!(reason, CancelReason::Shutdown | CancelReason::Requested)
            || state.admission.is_in_work()
            || !self.is_future()
        {
            return false;
        }
        let wakers: Vec<Waker> = state.admission.running.values_mut().filter_map(Option::take).collect();
        drop(state);
        wakers.into_iter().for_each(Waker::wake);
        true
    }

    /// Answers when no step is running. `None` if some were not polled since they were woken.
    pub(crate) fn others_finished(&self) -> Option<Answer<()>> {
        let admission = &mut self.steps.state().admission;
        admission.running.values().all(Option::is_some).then(|| {
            let (sender, answer) = crate::handler::request::answer_channel();
            if admission.running.is_empty() {
                sender.send(Ok(()))
            } else {
                admission.waiting.push(sender)
            }
            answer
        })
    }

    /// Lets this step begin in spite of a shutdown. Returns false if that was tried before.
    pub(crate) fn exempt(&self) -> bool {
        self.steps.state().admission.exempt.insert(Arc::clone(&self.name))
    }
}

fn refusal(reason: CancelReason) -> Error {
    Error::new(ErrorKind::ClaimLost, format!("{reason}, so this run begins no more steps; return this error"))
}

/// A step that has begun. Drop it when its result is stored.
pub(crate) struct Running<'a> {
    steps: &'a RunSteps,
    name: &'a Arc<str>,
    /// The server has said that the run has its job.
    pub(crate) is_confirmed: bool,
}

impl Running<'_> {
    pub(crate) fn polled(&self, waker: Waker) {
        let earlier = self.steps.state().admission.running.insert(Arc::clone(self.name), Some(waker));
        drop(earlier);
    }

    /// Calls or polls the work of the step.
    pub(crate) fn work<T>(&self, work: impl FnOnce() -> T) -> T {
        self.steps.state().admission.working.push((thread::current().id(), Arc::clone(self.name)));
        let _working = Working(self);
        work()
    }
}

impl Drop for Running<'_> {
    fn drop(&mut self) {
        let mut state = self.steps.state();
        state.admission.running.remove(self.name);
        if state.admission.running.is_empty() {
            let waiting = std::mem::take(&mut state.admission.waiting);
            // Wakers are the application's code, so they are called without the lock.
            drop(state);
            waiting.into_iter().for_each(|sender| sender.send(Ok(())));
        }
    }
}

struct Working<'a>(&'a Running<'a>);

impl Drop for Working<'_> {
    fn drop(&mut self) {
        self.0.steps.state().admission.working.retain(|(_, name)| name != self.0.name);
    }
}
