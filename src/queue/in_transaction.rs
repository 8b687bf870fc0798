//! Enqueues over a client of the caller's, in the transaction that the client is in.
//!
//! The front-end sends each statement and returns the reply. Keys are locked in their order, so two calls with many
//! keys can't wait for each other. Two transactions that make several calls can. PostgreSQL then ends one of the waits
//! after a second. The SQL function limits all other waits for a key.

use std::collections::VecDeque;
use std::mem;
use std::sync::Arc;

use crate::connection::batch_size::BatchSize;
use crate::connection::fault::{Fault, FaultKind, OutcomeKnown};
use crate::error::{Error, ErrorKind};
use crate::job::enqueued::Enqueued;
use crate::job::submit::Submit;
use crate::job::task::Task;
use crate::queue::call::{Request, Response};
use crate::queue::keyed::MAX_KEYED;
use crate::queue::queries::InsertJobs;
use crate::queue::queries::keyed::{EnqueueChain, EnqueueKeyed};
use crate::sql::client::ClientError;
use crate::sql::statement::{AnyStatement, Reply};

use super::call::KeyedResponse;
use super::enqueue_tasks::EnqueueTasks;

pub(crate) const DOING: &str = "enqueueing in the caller's transaction";

pub(crate) struct EnqueueInTransaction<'a, T: Task, I> {
    enqueue: EnqueueTasks<'a, T, I>,
    /// `false` means that workers have to poll.
    notify: bool,
    /// Requests that have not been sent.
    requests: VecDeque<Request>,
    /// The answers to the requests that were sent.
    answers: Vec<Result<Response, Error>>,
    /// The last statement with keys was a chain.
    is_chain: bool,
}

impl<'a, T: Task, I> EnqueueInTransaction<'a, T, I>
where
    I: Iterator<Item: Into<Submit<'a, T>>>,
{
    pub(crate) fn new(
        tasks: impl IntoIterator<IntoIter = I, Item = I::Item>,
        max_payload: usize,
        notify: bool,
    ) -> Self {
        let mut enqueue = EnqueueTasks::new(tasks, max_payload, BatchSize::full());
        enqueue.batches.waits_for_keys = true;
        Self { enqueue, notify, requests: VecDeque::new(), answers: Vec::new(), is_chain: false }
    }

    pub(crate) fn with_default_trace(mut self, trace: Option<String>) -> Self {
        self.enqueue.batches.default_trace = trace;
        self
    }

    /// `true` when there is nothing to send, because the call is done or has failed.
    pub(crate) fn is_over(&mut self) -> bool {
        self.refill();
        self.has_failed() || self.requests.is_empty()
    }

    /// The next statement. `None` means that the call is over.
    pub(crate) fn next(&mut self) -> Option<AnyStatement> {
        if self.is_over() {
            return None;
        }
        let mut rows = Vec::new();
        while let Some(Request::Keyed(request)) = self.requests.front().filter(|_| rows.len() < MAX_KEYED) {
            rows.push(Arc::clone(&request.keyed));
            // A chain comes without other keyed requests.
            rows.extend_from_slice(&request.followers);
            self.is_chain = !request.followers.is_empty();
            self.requests.pop_front();
        }
        if !rows.is_empty() {
            let keyed = EnqueueKeyed { rows, wait: true, notify: self.notify };
            return Some(if self.is_chain { EnqueueChain(keyed).into() } else { keyed.into() });
        }
        let Some(Request::Enqueue(jobs)) = self.requests.pop_front() else { return None };
        Some(InsertJobs { calls: vec![jobs], notify: self.notify }.into())
    }

    /// Gets the next requests when all are answered. Calls `merge` for each task that has met a pending job.
    fn refill(&mut self) {
        while self.requests.is_empty() && !self.has_failed() {
            if !self.answers.is_empty() {
                self.enqueue.answered(mem::take(&mut self.answers));
            }
            let Some(requests) = self.enqueue.next_requests() else { return };
            self.requests = requests.into();
        }
    }

    /// Takes the reply to the last statement.
    pub(crate) fn answered(&mut self, reply: Result<Reply, ClientError>) {
        match reply.and_then(|reply| Ok(responses(reply, self.is_chain)?)) {
            Ok(responses) => self.answers.extend(responses.into_iter().map(Ok)),
            Err(error) => self.enqueue.batches.fail(failed(error)),
        }
    }

    /// Whether the caller has to roll back.
    pub(crate) fn has_failed(&self) -> bool {
        self.enqueue.batches.has_failed()
    }

    /// The jobs, in the order of the tasks.
    pub(crate) fn finish(self) -> Result<Vec<Enqueued>, Error> {
        self.enqueue.finish_whole()
    }

    /// The job of a call with one task.
    pub(crate) fn finish_one(self) -> Result<Enqueued, Error> {
        self.enqueue.finish_one()
    }
}

pub(crate) fn failed(error: ClientError) -> Error {
    let fault = &error.fault;
    if !matches!((fault.kind, fault.outcome), (FaultKind::Connection, OutcomeKnown::Unknown)) || fault.code.is_some() {
        return error.into_error(DOING);
    }
    let what = format!(
        "{DOING}: {}; the job is not enqueued if the client was in a transaction, else it may or may not be",
        fault.message
    );
    error.cause_of(Error::new(ErrorKind::Unknown, what))
}

/// The statement for the request of a raw job, which needs no second round.
pub(crate) fn raw_statement(request: Request, notify: bool) -> Result<AnyStatement, Error> {
    match request {
        Request::Enqueue(jobs) => Ok(InsertJobs { calls: vec![jobs], notify }.into()),
        Request::Keyed(it) => Ok(EnqueueKeyed { rows: vec![it.keyed], wait: true, notify }.into()),
        _ => Err(Error::defect("enqueueing: the request stores no job")),
    }
}

/// An insert or a chain serves one request. Any other statement serves one for each row.
pub(crate) fn responses(reply: Reply, is_chain: bool) -> Result<Vec<Response>, Fault> {
    if let Some(ids) = reply.get::<InsertJobs>() {
        return Ok(vec![Response::Enqueued(ids.iter().map(|new| new.id).collect())]);
    }
    let rounds = reply.take::<EnqueueKeyed>()?.into_iter().map(|answer| KeyedResponse::new(answer, None));
    Ok(if is_chain { vec![Response::Chain(rounds.collect())] } else { rounds.map(Response::Keyed).collect() })
}

#[cfg(test)]
mod tests;
