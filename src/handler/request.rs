//! Requests of running handlers to the database, and the answers that they wait for. They go through the worker.

use std::fmt;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context as TaskContext, Poll, Waker};
use std::time::SystemTime;

use crate::error::{Error, ErrorKind};
use crate::handler::cancellation::CancelReason;
use crate::handler::output::RunOutput;
use crate::handler::output::buffer::OutputWrite;
use crate::handler::queries::children::{ChildrenPage, Fingerprints};
use crate::handler::queries::steps::{FindSteps, FoundStep, StepAnswer, StepEntry, StepResult};
use crate::job::cooldown::NewCooldown;
use crate::job::id::RunId;
use crate::job::journal::JournalEntry;
use crate::job::submit::NewJob;
use crate::panic_boundary::guarded;
use crate::sync::{Condvar, Mutex};
use crate::text::Json;

/// A request of a running handler, with the sender for its answer.
#[derive(Debug)]
pub(crate) enum HandlerRequest {
    /// Store this carry now, if the run still has the job.
    Checkpoint { carry: Json, sender: AnswerSender<()> },
    /// Read the newest entries of the job's journal.
    History { most: u32, sender: AnswerSender<Vec<JournalEntry>> },
    /// Hold back a lane or a kind on all workers.
    CoolDown(NewCooldown),
    /// This buffer has new progress or output.
    Output(Arc<RunOutput>),
    /// Store it now. The sender is dropped when that is done, or has taken too long. Behind a pooler, it gets what is left then.
    FlushOutput(AnswerSender<Vec<OutputWrite>>),
    /// Neither the job nor its task has a lane, so the ordered lanes of its kind needn't wait.
    HasNoLane,
    /// Read what the job has behind it.
    Steps(AnswerSender<Vec<StepEntry>>),
    /// Read the signals with these notes.
    Signals { notes: Vec<String>, sender: AnswerSender<Vec<StepEntry>> },
    /// Find out if these steps were committed.
    FindSteps(FindSteps, AnswerSender<Vec<FoundStep>>),
    /// Find out if there is a reason not to begin a step. A run `must_ask` the server if it has written in its own transactions,
    /// because the worker's last reply knows nothing of that.
    CheckClaim { in_transaction: bool, last_step: Option<Arc<str>>, must_ask: bool, sender: AnswerSender<Verdict> },
    /// Store the result of a step.
    StoreStep(StoreStep),
    /// The job has failed before, and this run has stored its first new step.
    Progressed,
    /// Enqueue the children of a step.
    StoreChildren {
        name: Arc<str>,
        jobs: Arc<Vec<NewJob>>,
        fingerprints: Fingerprints,
        began_at: Option<SystemTime>,
        sender: AnswerSender<StepAnswer>,
    },
    /// Read how the children with these ids have ended.
    Children { first: i64, last: i64, rest: bool, sender: AnswerSender<ChildrenPage> },
    /// The handler waits for another request while it has an open transaction.
    InTransaction(Fallback),
    /// Cancel these children.
    Cancel { jobs: Vec<i64>, sender: AnswerSender<()> },
}

/// An answer in case the true one takes too long.
pub(crate) struct Fallback(Box<dyn FnOnce() + Send>);

impl Fallback {
    pub(crate) fn new<T: Send + 'static>(answer: &Answer<T>, instead: Result<T, Error>) -> Self {
        let slot = Arc::clone(&answer.slot);
        Self(Box::new(move || slot.put(instead)))
    }

    pub(crate) fn send(self) {
        (self.0)();
    }
}

impl fmt::Debug for Fallback {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Fallback")
    }
}

/// Says whether a step may begin.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    /// With the server's time.
    Begin(SystemTime),
    /// The server could not be asked. The step may begin, and has to check its claim in its own transaction.
    Unconfirmed,
    End(CancelReason),
}

#[derive(Debug)]
pub(crate) struct StoreStep {
    pub(crate) step: StepResult,
    pub(crate) sender: AnswerSender<StepAnswer>,
}

/// Sends the request of a run to its worker.
pub(crate) type SendRequest = Arc<dyn Fn(RunId, HandlerRequest) + Send + Sync>;

/// Sends a request that is made with the sender of its answer.
pub(crate) fn ask<T>(
    send_request: &SendRequest,
    id: RunId,
    request: impl FnOnce(AnswerSender<T>) -> HandlerRequest,
) -> Answer<T> {
    let (sender, answer) = answer_channel();
    send_request(id, request(sender));
    answer
}

/// The database's reply to a handler's request. The handler can continue until the reply arrives.
///
/// In a blocking handler, call [`wait`](Self::wait). In an async handler, await it.
///
/// # Cancellation
/// The request is already in flight, so dropping this value loses only the reply.
#[must_use = "call `wait` on it on a thread, or await it in a future"]
pub struct Answer<T> {
    slot: Arc<AnswerSlot<T>>,
}

/// The end that sends the answer. If it is dropped without one, the answer is that the worker has stopped.
pub(crate) struct AnswerSender<T> {
    slot: Arc<AnswerSlot<T>>,
}

struct AnswerSlot<T> {
    state: Mutex<AnswerState<T>>,
    arrived: Condvar,
}

// A panic leaves the locked data complete.
impl<T> std::panic::RefUnwindSafe for AnswerSlot<T> {}

struct AnswerState<T> {
    answer: Option<Result<T, Error>>,
    waker: Option<Waker>,
}

/// Creates the two ends of one answer.
pub(crate) fn answer_channel<T>() -> (AnswerSender<T>, Answer<T>) {
    let slot =
        Arc::new(AnswerSlot { state: Mutex::new(AnswerState { answer: None, waker: None }), arrived: Condvar::new() });
    (AnswerSender { slot: Arc::clone(&slot) }, Answer { slot })
}

impl<T> AnswerSender<T> {
    pub(crate) fn send(self, answer: Result<T, Error>) {
        self.slot.put(answer);
    }
}

impl<T> Drop for AnswerSender<T> {
    fn drop(&mut self) {
        self.slot.put(Err(Error::new(ErrorKind::Unavailable, "the worker stopped before it could ask the database")));
    }
}

impl<T> AnswerSlot<T> {
    /// Keeps the first answer, and ignores others.
    fn put(&self, answer: Result<T, Error>) {
        let waker = {
            let mut state = self.state.lock();
            if state.answer.is_none() {
                state.answer = Some(answer);
            }
            state.waker.take()
        };
        self.arrived.notify_all();
        if let Some(waker) = waker {
            // The waker is code of the application's executor. If it panics, the worker must go on.
            let _ = guarded(|| waker.wake());
        }
    }
}

impl<T> Answer<T> {
    /// An answer that is known at once.
    pub(crate) fn known(answer: Result<T, Error>) -> Self {
        let (sender, this) = answer_channel();
        sender.send(answer);
        this
    }

    /// Waits for the reply on this thread. Don't call this in a future, because it would block the executor.
    ///
    /// # Errors
    /// The error of the request.
    pub fn wait(self) -> Result<T, Error> {
        let mut state = self.slot.state.lock();
        loop {
            if let Some(answer) = state.answer.take() {
                return answer;
            }
            self.slot.arrived.wait(&mut state);
        }
    }
}

impl<T> Future for Answer<T> {
    type Output = Result<T, Error>;

    fn poll(self: Pin<&mut Self>, context: &mut TaskContext<'_>) -> Poll<Self::Output> {
        let mut state = self.slot.state.lock();
        match state.answer.take() {
            Some(answer) => Poll::Ready(answer),
            None => {
                state.waker = Some(context.waker().clone());
                Poll::Pending
            }
        }
    }
}

impl<T> fmt::Debug for Answer<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Answer").finish_non_exhaustive()
    }
}

impl<T> fmt::Debug for AnswerSender<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("AnswerSender").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_answer_given_before_anybody_waits_is_kept() {
        let (sender, answer) = answer_channel();
        sender.send(Ok(7));
        assert_eq!(answer.wait().unwrap(), 7);
    }

    #[test]
    fn a_question_nobody_answers_is_answered_with_an_error() {
        let (sender, answer) = answer_channel::<()>();
        drop(sender);
        assert_eq!(answer.wait().unwrap_err().kind(), ErrorKind::Unavailable);
    }

    #[test]
    fn a_future_is_woken_by_its_answer() {
        let (sender, answer) = answer_channel();
        let mut answer = std::pin::pin!(answer);
        let mut context = TaskContext::from_waker(Waker::noop());
        assert!(answer.as_mut().poll(&mut context).is_pending());
        sender.send(Ok(1));
        assert!(matches!(answer.as_mut().poll(&mut context), Poll::Ready(Ok(1))));
    }
}
