//! Retries: the methods of both `Queue`s.

use super::calls;
use super::outcomes::{RetriedAll, RetryOutcome};
use crate::error::Error;
use crate::job::filter::JobFilter;
use crate::job::id::JobId;
use crate::job::info::JobStatus;

#[cfg(feature = "blocking")]
use crate::driver::block_on;

/// # Retrying failed jobs
#[cfg(feature = "async")]
impl crate::r#async::Queue {
    /// Gives a failed job another try now. It never restarts a completed job and never ends a sleep, so it is safe to call twice.
    ///
    /// A job that waits for its next try becomes ready, and keeps its failures. A dead or cancelled job comes back as after
    /// [`requeue`](Self::requeue), together with [its dead children](crate::RequeueOptions::dead_children).
    /// If it was cancelled during its delay, it keeps its due time. A job that still waits for its children gets back the dead ones.
    ///
    /// If the job has continued as a new one, the call is for the [current job](Self::current_job) of its chain.
    ///
    /// # Errors
    /// As [`requeue`](Self::requeue). The children come back first, so repeat a call that has failed.
    ///
    /// # Example
    /// ```no_run
    /// # async fn example(queue: &venturi::r#async::Queue, id: venturi::JobId) -> Result<(), venturi::Error> {
    /// use venturi::RetryOutcome;
    ///
    /// match queue.retry(id).await? {
    ///     RetryOutcome::Ready | RetryOutcome::Requeued { .. } => println!("it runs again"),
    ///     other => println!("nothing was changed: {other:?}"),
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub async fn retry(&self, id: JobId) -> Result<RetryOutcome, Error> {
        calls::retry(&self.handle, id).await
    }

    /// Retries all failed jobs that match, as [`retry`](Self::retry) does. Without a status in the filter, these are the retrying and
    /// the dead ones. Their children come back even if they don't match. The descendants of a cancelled job come back only
    /// with it, or if the filter names their parent. A job that was cancelled while it was dead stays dead.
    ///
    /// It treats keys and order as [`requeue_all`](Self::requeue_all) does. It works in batches, and with a `limit` in parts, as
    /// [`cancel_all`](Self::cancel_all) does.
    ///
    /// # Errors
    /// As [`cancel_all`](Self::cancel_all).
    pub async fn retry_all(&self, filter: JobFilter) -> Result<RetriedAll, Error> {
        calls::retry_all(&self.handle, filter).await
    }

    /// Returns the same queue for a decision about a job that somebody has seen with this status and this number of runs.
    ///
    /// If the job has changed since, `retry`, `requeue`, `requeue_workflow`, `run_now`, `replay`, `cancel` and `delete` leave it
    /// alone, and fail with [`ErrorKind::Conflict`](crate::ErrorKind::Conflict). Signals and the calls for many jobs don't check.
    /// `retry` fails in the same way for a job that was cancelled while it was dead, because its status does not show that.
    ///
    /// # Example
    /// ```no_run
    /// # async fn example(queue: &venturi::r#async::Queue, shown: venturi::JobInfo) -> Result<(), venturi::Error> {
    /// // A second click does not end the next sleep.
    /// queue.if_still(shown.status, shown.run_count).run_now(shown.id).await?;
    /// # Ok(())
    /// # }
    /// ```
    #[must_use]
    pub fn if_still(&self, status: JobStatus, run_count: u32) -> Self {
        Self { handle: self.handle.if_still(status, run_count) }
    }
}

/// # Retrying failed jobs
#[cfg(feature = "blocking")]
impl crate::blocking::Queue {
    /// Gives a failed job another try now. It never restarts a completed job and never ends a sleep, so it is safe to call twice.
    ///
    /// A job that waits for its next try becomes ready, and keeps its failures. A dead or cancelled job comes back as after
    /// [`requeue`](Self::requeue), together with [its dead children](crate::RequeueOptions::dead_children).
    /// If it was cancelled during its delay, it keeps its due time. A job that still waits for its children gets back the dead ones.
    ///
    /// If the job has continued as a new one, the call is for the [current job](Self::current_job) of its chain.
    ///
    /// # Errors
    /// As [`requeue`](Self::requeue). The children come back first, so repeat a call that has failed.
    ///
    /// # Example
    /// ```no_run
    /// # fn example(queue: &venturi::blocking::Queue, id: venturi::JobId) -> Result<(), venturi::Error> {
    /// use venturi::RetryOutcome;
    ///
    /// match queue.retry(id)? {
    ///     RetryOutcome::Ready | RetryOutcome::Requeued { .. } => println!("it runs again"),
    ///     other => println!("nothing was changed: {other:?}"),
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub fn retry(&self, id: JobId) -> Result<RetryOutcome, Error> {
        block_on(calls::retry(&self.handle, id))
    }

    /// Retries all failed jobs that match, as [`retry`](Self::retry) does. Without a status in the filter, these are the retrying and
    /// the dead ones. Their children come back even if they don't match. The descendants of a cancelled job come back only
    /// with it, or if the filter names their parent. A job that was cancelled while it was dead stays dead.
    ///
    /// It treats keys and order as [`requeue_all`](Self::requeue_all) does. It works in batches, and with a `limit` in parts, as
    /// [`cancel_all`](Self::cancel_all) does.
    ///
    /// # Errors
    /// As [`cancel_all`](Self::cancel_all).
    pub fn retry_all(&self, filter: JobFilter) -> Result<RetriedAll, Error> {
        block_on(calls::retry_all(&self.handle, filter))
    }

    /// Returns the same queue for a decision about a job that somebody has seen with this status and this number of runs.
    ///
    /// If the job has changed since, `retry`, `requeue`, `requeue_workflow`, `run_now`, `replay`, `cancel` and `delete` leave it
    /// alone, and fail with [`ErrorKind::Conflict`](crate::ErrorKind::Conflict). Signals and the calls for many jobs don't check.
    /// `retry` fails in the same way for a job that was cancelled while it was dead, because its status does not show that.
    ///
    /// # Example
    /// ```no_run
    /// # fn example(queue: &venturi::blocking::Queue, shown: venturi::JobInfo) -> Result<(), venturi::Error> {
    /// // A second click does not end the next sleep.
    /// queue.if_still(shown.status, shown.run_count).run_now(shown.id)?;
    /// # Ok(())
    /// # }
    /// ```
    #[must_use]
    pub fn if_still(&self, status: JobStatus, run_count: u32) -> Self {
        Self { handle: self.handle.if_still(status, run_count) }
    }
}
