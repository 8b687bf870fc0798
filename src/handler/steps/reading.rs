//! Reads the journal once for each run, however many steps ask for it at the same time.

use std::mem::take;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, Wake, Waker};

use super::Step;
use crate::error::{Error, ErrorKind};
use crate::handler::queries::steps::StepEntry;
use crate::handler::request::{Answer, HandlerRequest};
use crate::sync::Mutex;

#[derive(Default)]
pub(super) struct Reading {
    is_done: bool,
    /// Any step that is polled takes it. The one that has asked may not be polled for now.
    answer: Option<Answer<Vec<StepEntry>>>,
    readers: Arc<Readers>,
}

#[derive(Default)]
struct Readers(Mutex<Vec<Waker>>);

impl Wake for Readers {
    fn wake(self: Arc<Self>) {
        let wakers = take(&mut *self.0.lock());
        wakers.into_iter().for_each(Waker::wake);
    }
}

impl Step {
    /// Ready when the run knows what earlier ones have done.
    pub(crate) fn poll_read(&self, context: &Context<'_>) -> Poll<Result<(), Error>> {
        if self.has_read() {
            return Poll::Ready(Ok(()));
        }
        let waker = context.waker().clone();
        let mut state = self.steps.state();
        let reading = &mut state.reading;
        if reading.is_done {
            return Poll::Ready(Ok(()));
        }
        reading.readers.0.lock().push(waker);
        let all = Waker::from(Arc::clone(&reading.readers));
        let mut all = Context::from_waker(&all);
        let answer = reading.answer.get_or_insert_with(|| self.steps.ask(HandlerRequest::Steps));
        let entries = std::task::ready!(Pin::new(answer).poll(&mut all));
        reading.answer = None;
        Poll::Ready(entries.map(|entries| state.learn(entries)))
    }

    /// For a step whose transaction is open. After an error, it has to read in that transaction.
    pub(crate) fn read_beside_transaction(&self) -> Option<Answer<Vec<StepEntry>>> {
        let instead = || Err(Error::new(ErrorKind::Unavailable, "the pooler has no free connection"));
        (!self.has_read()).then(|| self.beside_transaction(self.steps.ask(HandlerRequest::Steps), instead()))
    }

    pub(crate) fn learn(&self, entries: Vec<StepEntry>) {
        self.steps.state().learn(entries);
    }

    /// Before the first run there are only signals, and a wait asks for its own.
    fn has_read(&self) -> bool {
        self.steps.0.facts.id.run == 1 || self.steps.state().reading.is_done
    }
}

impl super::State {
    fn learn(&mut self, entries: Vec<StepEntry>) {
        if !std::mem::replace(&mut self.reading.is_done, true) {
            entries.into_iter().for_each(|entry| self.past.add(entry));
        }
    }
}
