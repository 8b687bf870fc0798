//! Stores any number of tasks from an iterator, batch by batch.

use std::iter::Fuse;
use std::marker::PhantomData;

use crate::error::{Error, ErrorKind, Partial};
use crate::handler::current::may_be_next_round;
use crate::job::enqueued::Enqueued;
use crate::job::submit::Submit;
use crate::job::task::Task;
use crate::panic_boundary::{Contained, guarded};

use super::call::{Request, Response};
use super::merging::{AnyTask, MOST_ROUNDS, without_type};
use super::task_batch::TaskBatch;
use crate::connection::batch_size::BatchSize;

/// The most tasks of a batch. With ten times as many it is no faster, and takes memory on both sides.
pub(super) const MAX_BATCH: usize = 10_000;

/// Bytes that a row takes in a statement besides its payload. An estimate.
pub(super) const ROW: usize = 96;

/// One call of `enqueue` or `enqueue_many`. Its driver repeats these steps:
///
/// 1. Send all that [`next_requests`](Self::next_requests) returns, at once.
/// 2. Call [`look_ahead`](Self::look_ahead), which prepares the next batch meanwhile. Only one batch is prepared, so
///    that a failure leaves no gap in what is stored.
/// 3. Pass the responses to [`answered`](Self::answered), in the order of the requests.
///
/// When there are no more requests, [`finish`](Self::finish) returns the result.
pub(crate) struct EnqueueTasks<'a, T: Task, I> {
    /// Contained, because an unfinished iterator drops many tasks one after another.
    tasks: Contained<Fuse<I>>,
    task_type: PhantomData<fn() -> T>,
    pub(crate) batches: Batches<'a>,
}

impl<'a, T: Task, I> EnqueueTasks<'a, T, I>
where
    I: Iterator<Item: Into<Submit<'a, T>>>,
{
    pub(crate) fn new(
        tasks: impl IntoIterator<IntoIter = I, Item = I::Item>,
        max_payload: usize,
        batch_size: BatchSize,
    ) -> Self {
        let tasks = Contained::new(tasks.into_iter().fuse());
        Self { tasks, task_type: PhantomData, batches: Batches::new(max_payload, batch_size) }
    }

    /// `None` means that the call is over.
    pub(crate) fn next_requests(&mut self) -> Option<Vec<Request>> {
        self.batches.next_requests(&mut |max_payload| Self::pull(&mut self.tasks, max_payload))
    }

    /// Prepares the next batch, unless there is one already.
    pub(crate) fn look_ahead(&mut self) {
        self.batches.look_ahead(&mut |max_payload| Self::pull(&mut self.tasks, max_payload));
    }

    fn pull(tasks: &mut Contained<Fuse<I>>, max_payload: usize) -> Result<Option<AnyTask<'a>>, Error> {
        match guarded(|| Some(tasks.0.as_mut()?.next()?.into())) {
            Ok(Some(submit)) => Ok(Some(without_type(submit.into_job(max_payload)?))),
            Ok(None) => Ok(None),
            Err(panic) => {
                Err(Error::new(ErrorKind::Payload, format!("the iterator over tasks of the kind {} {panic}", T::KIND)))
            }
        }
    }

    /// Calls `merge` for each task that has met a pending job.
    pub(crate) fn answered(&mut self, answers: impl IntoIterator<Item = Result<Response, Error>>) {
        self.batches.answered(Vec::from_iter(answers));
    }

    /// The jobs, in the order of the tasks. An error says which of them are stored.
    pub(crate) fn finish(self) -> Result<Vec<Enqueued>, Error> {
        self.batches.finish()
    }

    /// As `finish`, for a transaction that is rolled back after an error.
    pub(crate) fn finish_whole(self) -> Result<Vec<Enqueued>, Error> {
        self.batches.finish_whole()
    }

    /// The job of a call with one task.
    pub(crate) fn finish_one(self) -> Result<Enqueued, Error> {
        self.batches.finish_one()
    }
}

/// Returns the next task of the call, whose payload may have so many bytes.
type Pull<'p, 'a> = &'p mut dyn FnMut(usize) -> Result<Option<AnyTask<'a>>, Error>;

/// All of [`EnqueueTasks`] but its iterator. It is not generic, so it is compiled only once.
pub(crate) struct Batches<'a> {
    max_payload: usize,
    batch_size: BatchSize,
    /// Its statements wait for keys, and keep them until the transaction ends.
    pub(super) waits_for_keys: bool,
    /// The trace context of the tasks that have none of their own.
    pub(crate) default_trace: Option<String>,
    /// The task that was too large for the last batch.
    left_over: Option<AnyTask<'a>>,
    /// How many tasks the batches have had so far.
    batched: usize,
    current: Option<TaskBatch<'a>>,
    next: Option<TaskBatch<'a>>,
    stored: Vec<Enqueued>,
    /// Why there is no next batch, and how many more jobs may be stored.
    failure: Option<(Error, usize)>,
}

impl<'a> Batches<'a> {
    fn new(max_payload: usize, batch_size: BatchSize) -> Self {
        Self {
            max_payload,
            batch_size,
            waits_for_keys: false,
            default_trace: None,
            left_over: None,
            batched: 0,
            current: None,
            next: None,
            stored: Vec::new(),
            failure: None,
        }
    }

    fn next_requests(&mut self, pull: Pull<'_, 'a>) -> Option<Vec<Request>> {
        if self.current.is_none() {
            self.look_ahead(pull);
            self.current = self.next.take();
        }
        self.current.as_mut().map(TaskBatch::next_requests)
    }

    fn look_ahead(&mut self, pull: Pull<'_, 'a>) {
        if self.next.is_some() || self.failure.is_some() {
            return;
        }
        match self.pull_batch(pull) {
            Ok(batch) if batch.is_empty() => {}
            Ok(batch) => {
                let first = self.batched;
                self.batched += batch.len();
                let batch = TaskBatch::new(batch, first, self.max_payload);
                self.next = Some(if self.waits_for_keys { batch.lock_keys_first() } else { batch });
            }
            Err(error) => self.failure = Some((error, 0)),
        }
    }

    fn pull_batch(&mut self, pull: Pull<'_, 'a>) -> Result<Vec<AnyTask<'a>>, Error> {
        let mut batch: Vec<AnyTask<'a>> = self.left_over.take().into_iter().collect();
        let (max_bytes, mut bytes) =
            (self.batch_size.get(), batch.iter().map(|(job, _)| job.size() + ROW).sum::<usize>());
        while batch.len() < MAX_BATCH {
            let Some(mut drawn) = pull(self.max_payload)? else { break };
            drawn.0.set_default_trace(self.default_trace.as_deref());
            let size = drawn.0.size() + ROW;
            let follows_rounds = self.batched + batch.len() == MOST_ROUNDS && may_be_next_round(&drawn.0);
            if !batch.is_empty() && (bytes + size > max_bytes || follows_rounds) {
                self.left_over = Some(drawn);
                break;
            }
            bytes += size;
            batch.push(drawn);
        }
        Ok(batch)
    }

    fn answered(&mut self, answers: Vec<Result<Response, Error>>) {
        let Some(current) = &mut self.current else { return };
        current.answered(answers);
        let Some(mut current) = self.current.take_if(|current| current.is_over()) else { return };
        let (mut stored, in_doubt) = current.stored();
        self.stored.append(&mut stored);
        if let Some(error) = current.take_failure() {
            // If the next batch could not be prepared either, this error comes first.
            self.failure = Some((error, in_doubt));
            self.next = None;
        }
    }

    fn finish(self) -> Result<Vec<Enqueued>, Error> {
        match self.failure {
            None => Ok(self.stored),
            Some((error, in_doubt)) => Err(error.after(Partial { enqueued: self.stored, in_doubt })),
        }
    }

    /// Ends the call with this error, in a transaction that is rolled back then.
    pub(super) fn fail(&mut self, error: Error) {
        self.failure = Some((error, 0));
    }

    pub(crate) fn has_failed(&self) -> bool {
        self.failure.is_some()
    }

    fn finish_whole(self) -> Result<Vec<Enqueued>, Error> {
        match self.failure {
            None => Ok(self.stored),
            Some((error, _)) => Err(error),
        }
    }

    fn finish_one(self) -> Result<Enqueued, Error> {
        self.finish_whole()?.pop().ok_or_else(|| Error::defect("enqueueing: there was no task"))
    }
}

#[cfg(test)]
mod tests;
