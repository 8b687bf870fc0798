//! Stores any number of tasks from an iterator, batch by batch.

use std::iter::Fuse;

use crate::error::{Error, ErrorKind, Partial};
use crate::job::enqueued::Enqueued;
use crate::job::submit::{EncodedTask, Submit};
use crate::job::task::Task;
use crate::panic_boundary::{Contained, guarded};

use super::call::{Request, Response};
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
    max_payload: usize,
    batch_size: BatchSize,
    /// Its statements wait for keys, and keep them until the transaction ends.
    pub(super) waits_for_keys: bool,
    /// The trace context of the tasks that have none of their own.
    pub(crate) default_trace: Option<String>,
    /// The task that was too large for the last batch.
    left_over: Option<EncodedTask<'a, T>>,
    current: Option<TaskBatch<'a, T>>,
    next: Option<TaskBatch<'a, T>>,
    stored: Vec<Enqueued>,
    /// Why there is no next batch, and how many more jobs may be stored.
    failure: Option<(Error, usize)>,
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
        let (tasks, stored) = (Contained::new(tasks.into_iter().fuse()), Vec::new());
        Self {
            tasks,
            max_payload,
            batch_size,
            waits_for_keys: false,
            default_trace: None,
            left_over: None,
            current: None,
            next: None,
            stored,
            failure: None,
        }
    }

    /// `None` means that the call is over.
    pub(crate) fn next_requests(&mut self) -> Option<Vec<Request>> {
        if self.current.is_none() {
            self.look_ahead();
            self.current = self.next.take();
        }
        self.current.as_mut().map(TaskBatch::next_requests)
    }

    /// Prepares the next batch, unless there is one already.
    pub(crate) fn look_ahead(&mut self) {
        if self.next.is_some() || self.failure.is_some() {
            return;
        }
        match self.pull_batch() {
            Ok(batch) if batch.is_empty() => {}
            Ok(batch) => {
                let batch = TaskBatch::new(batch, self.max_payload);
                self.next = Some(if self.waits_for_keys { batch.lock_keys_first() } else { batch });
            }
            Err(error) => self.failure = Some((error, 0)),
        }
    }

    fn pull_batch(&mut self) -> Result<Vec<EncodedTask<'a, T>>, Error> {
        let mut batch: Vec<EncodedTask<'a, T>> = self.left_over.take().into_iter().collect();
        let (max_bytes, mut bytes) =
            (self.batch_size.get(), batch.iter().map(|(job, _)| job.size() + ROW).sum::<usize>());
        while batch.len() < MAX_BATCH {
            let Some(drawn) = self.pull()? else { break };
            let size = drawn.0.size() + ROW;
            if !batch.is_empty() && bytes + size > max_bytes {
                self.left_over = Some(drawn);
                break;
            }
            bytes += size;
            batch.push(drawn);
        }
        Ok(batch)
    }

    fn pull(&mut self) -> Result<Option<EncodedTask<'a, T>>, Error> {
        let next = guarded(|| self.tasks.0.as_mut().and_then(Iterator::next).map(Into::into)).map_err(|panic| {
            Error::new(ErrorKind::Payload, format!("the iterator over tasks of the kind {} {panic}", T::KIND))
        })?;
        let Some(submit) = next else { return Ok(None) };
        let (mut job, task) = submit.into_job(self.max_payload)?;
        job.set_default_trace(self.default_trace.as_deref());
        Ok(Some((job, task)))
    }

    /// Calls `merge` for each task that has met a pending job.
    pub(crate) fn answered(&mut self, answers: impl IntoIterator<Item = Result<Response, Error>>) {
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

    /// The jobs, in the order of the tasks. An error says which of them are stored.
    pub(crate) fn finish(self) -> Result<Vec<Enqueued>, Error> {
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

    /// As `finish`, for a transaction that is rolled back after an error.
    pub(crate) fn finish_whole(self) -> Result<Vec<Enqueued>, Error> {
        match self.failure {
            None => Ok(self.stored),
            Some((error, _)) => Err(error),
        }
    }

    /// The job of a call with one task.
    pub(crate) fn finish_one(self) -> Result<Enqueued, Error> {
        self.finish_whole()?.pop().ok_or_else(|| Error::defect("enqueueing: there was no task"))
    }
}

#[cfg(test)]
mod tests;
