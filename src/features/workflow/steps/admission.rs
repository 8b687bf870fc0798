//! Decides whether the work of a step may begin, and how the run ends if not.
//!
//! After a timeout, a lost claim or a cancel, none begins. At shutdown none begins either, but those that run must be stored.
//! Otherwise the next run repeats them. So a step within the work of another one still begins. And a refused future
//! waits for the running steps, because its error may make the handler drop them.

use std::time::Duration;

use super::{Step, Steps};
use crate::error::{Error, ErrorKind};
use crate::handler::cancellation::CancelReason;
use crate::handler::outcome::{Outcome, TaskError};
use crate::handler::request::{Answer, AnswerSender, HandlerRequest, Verdict};

/// The result of a check of the claim.
pub(crate) type Checked = Result<Verdict, Error>;

#[derive(Default)]
pub(super) struct Admission {
    /// Why a step was refused. All later ones are refused, too.
    refused: Option<CancelReason>,
    /// The steps that have begun and are not stored yet.
    running: usize,
    /// The steps whose work is being called or polled right now.
    working: usize,
    /// Refused steps that wait until none is running.
    waiting: Vec<AnswerSender<()>>,
}

impl Steps {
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
        self.check(true)
    }

    fn check(&self, in_transaction: bool) -> Answer<Verdict> {
        match self.reason_to_end() {
            Some(reason) => Answer::known(Ok(Verdict::End(reason))),
            None => self.ask(|sender| HandlerRequest::CheckClaim { in_transaction, sender }),
        }
    }

    /// Lets the work begin, or returns the reason to [`refuse`](Self::refuse) it.
    pub(crate) fn admit(&self, checked: Checked) -> Result<Result<Running<'_>, CancelReason>, Error> {
        // The run may have been told to end during the check.
        if let Verdict::End(reason) = self.reason_to_end().map_or(checked, |reason| Ok(Verdict::End(reason)))? {
            return Ok(Err(reason));
        }
        self.steps.state().admission.running += 1;
        Ok(Ok(Running(&self.steps)))
    }

    /// At shutdown, answers when no step is running. The shutdown timeout limits this wait.
    #[cfg(feature = "async")]
    pub(crate) fn let_others_finish(&self, reason: CancelReason) -> Answer<()> {
        let admission = &mut self.steps.state().admission;
        if reason != CancelReason::Shutdown || admission.running == 0 || admission.working > 0 {
            return Answer::known(Ok(()));
        }
        let (sender, answer) = crate::handler::request::answer_channel();
        admission.waiting.push(sender);
        answer
    }

    /// Ends the run, whatever the handler makes of this error.
    pub(crate) fn refuse(&self, reason: CancelReason) -> TaskError {
        let mut state = self.steps.state();
        state.admission.refused.get_or_insert(reason);
        // Neither is a failure. The server ends a cancelled job instead of pausing it.
        if matches!(reason, CancelReason::Shutdown | CancelReason::Requested) {
            let note = format!("{reason} before the step {:?}", self.name);
            state.pause = Some(Outcome::pause_in_with(Duration::ZERO, note));
        }
        refusal(reason).into()
    }

    fn reason_to_end(&self) -> Option<CancelReason> {
        let admission = &self.steps.state().admission;
        let told = self.steps.0.token.reason();
        admission.refused.or(told.filter(|reason| *reason != CancelReason::Shutdown || admission.working == 0))
    }
}

fn refusal(reason: CancelReason) -> Error {
    Error::new(ErrorKind::ClaimLost, format!("{reason}, so this run begins no more steps; return this error"))
}

/// A step that has begun. Drop it when its result is stored.
pub(crate) struct Running<'a>(&'a Steps);

impl Running<'_> {
    /// Calls or polls the work of the step.
    pub(crate) fn work<T>(&self, work: impl FnOnce() -> T) -> T {
        self.0.state().admission.working += 1;
        let _working = Working(self.0);
        work()
    }
}

impl Drop for Running<'_> {
    fn drop(&mut self) {
        let mut state = self.0.state();
        state.admission.running -= 1;
        if state.admission.running == 0 {
            let waiting = std::mem::take(&mut state.admission.waiting);
            // Wakers are the application's code, so they are called without the lock.
            drop(state);
            waiting.into_iter().for_each(|sender| sender.send(Ok(())));
        }
    }
}

struct Working<'a>(&'a Steps);

impl Drop for Working<'_> {
    fn drop(&mut self) {
        self.0.state().admission.working -= 1;
    }
}
