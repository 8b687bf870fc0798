//! Retries: the methods of both `Queue`s.

use super::calls::requeue::{requeue, requeue_all};
use super::calls::retry::{retry, retry_all};
use super::calls::run_now::{replay, replay_all, run_now, run_now_all};
use super::calls::workflow::requeue_workflow;
use super::outcomes::{RequeueOutcome, RequeuedAll, RetriedAll, RetryOutcome, RunNowAll, RunNowOutcome};
use super::workflow::{RequeueOptions, RequeuedWorkflow};
use crate::error::Error;
use crate::features::keys::calls::with_job;
use crate::features::workflow::recipient::Recipient;
use crate::job::filter::JobFilter;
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
    /// use venturi::admin::RetryOutcome;
    ///
    /// match queue.retry(id).await? {
    ///     RetryOutcome::Ready | RetryOutcome::Requeued { .. } => println!("it runs again"),
    ///     other => println!("nothing was changed: {other:?}"),
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub async fn retry(&self, job: impl Into<Recipient>) -> Result<RetryOutcome, Error> {
        with_job(&self.handle, job.into(), RetryOutcome::NotFound, |id| retry(&self.handle, id)).await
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
        retry_all(&self.handle, filter).await
    }

    /// Returns the same queue for a decision about a job that somebody has seen with this status and this number of runs.
    ///
    /// If the job has changed since, `retry`, `requeue`, `requeue_workflow`, `run_now`, `replay`, `cancel` and `delete` leave it
    /// alone, and fail with [`ErrorKind::Conflict`](crate::ErrorKind::Conflict). Signals and the calls for many jobs don't check.
    /// `retry` fails in the same way for a job that was cancelled while it was dead, because its status does not show that.
    ///
    /// # Example
    /// ```no_run
    /// # async fn example(queue: &venturi::r#async::Queue, shown: venturi::admin::JobInfo) -> Result<(), venturi::Error> {
    /// // A second click does not end the next sleep.
    /// queue.if_still(shown.status, shown.run_count).run_now(shown.id).await?;
    /// # Ok(())
    /// # }
    /// ```
    #[must_use]
    pub fn if_still(&self, status: JobStatus, run_count: u32) -> Self {
        Self { handle: self.handle.if_still(status, run_count) }
    }

    /// Makes a dead, cancelled or completed job pending again, and wakes a worker.
    ///
    /// **A completed job repeats all its effects.** For a job that has failed, prefer [`retry`](Self::retry).
    ///
    /// The job keeps its ID, its age, and so its position in the order. Its runs are counted on,
    /// its failures start from 0. A dead or cancelled job continues from its carry. A completed one
    /// starts from the beginning. Its former end becomes an entry of its journal, followed by an
    /// entry `requeued`.
    ///
    /// In a kind that [replaces](crate::Task::REPLACES), a job stays as it is if a later task has
    /// taken its dedup key, or while another job with that key is unfinished. The result is
    /// [`RequeueOutcome::Conflict`](crate::RequeueOutcome::Conflict) then. The same goes for a [unique job](crate::Submit::once_until_ended) while another one has its key.
    ///
    /// In such a kind, a completed job with a dedup key never comes back, because venturi can't
    /// tell whether a later task has followed. Nor does any job come back after its
    /// [deadline](crate::Task::EXPIRES). To do its work again, enqueue the task again.
    ///
    /// # Errors
    /// As [`cancel`](Self::cancel). [`ErrorKind::Unavailable`](crate::ErrorKind::Unavailable) also when another
    /// session held the dedup key all the time.
    pub async fn requeue(&self, job: impl Into<Recipient>) -> Result<RequeueOutcome, Error> {
        with_job(&self.handle, job.into(), RequeueOutcome::NotFound, |id| requeue(&self.handle, id)).await
    }

    /// Makes all jobs that match pending again, as [`requeue`](Self::requeue) does. Without a status in the filter,
    /// these are the dead ones.
    ///
    /// In a kind that [replaces](crate::Task::REPLACES), only the newest task of a dedup key comes
    /// back, and the others count as conflicts. A dead job that was cancelled stays, too, and so
    /// does a failed unique job whose key another job has taken since. [`requeue`](Self::requeue)
    /// brings these two back.
    ///
    /// The oldest jobs come first, so an ordered lane keeps its order. Children that match come with their parent, even beyond a `limit`.
    ///
    /// It works in batches, and with a `limit` in parts, as [`cancel_all`](Self::cancel_all) does.
    ///
    /// # Errors
    /// As [`cancel_all`](Self::cancel_all).
    pub async fn requeue_all(&self, filter: JobFilter) -> Result<RequeuedAll, Error> {
        requeue_all(&self.handle, filter).await
    }

    /// Makes a job ready that waits for its due time or its next try, and wakes a worker.
    ///
    /// The job keeps its age, and so its position in the order. It also keeps its failures and its
    /// carry. If its kind is paused, it runs when the kind is resumed.
    ///
    /// It also ends the sleep of a workflow. A job that waits for a signal or for children runs, and waits on.
    /// If the job has continued as a new one, the call is for the [current job](Self::current_job) of its chain.
    ///
    /// # Errors
    /// As [`cancel`](Self::cancel).
    pub async fn run_now(&self, job: impl Into<Recipient>) -> Result<RunNowOutcome, Error> {
        with_job(&self.handle, job.into(), RunNowOutcome::NotFound, |id| run_now(&self.handle, id)).await
    }

    /// Makes all jobs that match and wait ready, as [`run_now`](Self::run_now) does. After an outage, prefer
    /// [`retry_all`](Self::retry_all), which also brings back dead jobs, and starts no delayed job early.
    ///
    /// It ends no sleep, and leaves workflows alone that wait for a sleep, a signal or children.
    ///
    /// It works in batches, and with a `limit` in parts, as [`cancel_all`](Self::cancel_all) does.
    ///
    /// # Errors
    /// As [`cancel_all`](Self::cancel_all).
    pub async fn run_now_all(&self, filter: JobFilter) -> Result<RunNowAll, Error> {
        run_now_all(&self.handle, filter).await
    }

    /// As [`requeue`](Self::requeue) for a dead or cancelled job, together with its dead children, or from an earlier step.
    ///
    /// The children are requeued first. If the call fails in between, repeat it.
    ///
    /// # Errors
    /// As [`requeue`](Self::requeue). [`ErrorKind::Config`](crate::ErrorKind::Config) when the job has completed, or has not stored the step.
    /// [`ErrorKind::Conflict`](crate::ErrorKind::Conflict) when a step to forget has children that have not ended.
    pub async fn requeue_workflow(
        &self,
        job: impl Into<Recipient>,
        options: RequeueOptions,
    ) -> Result<RequeuedWorkflow, Error> {
        with_job(&self.handle, job.into(), RequeuedWorkflow::new(RequeueOutcome::NotFound), |id| {
            requeue_workflow(&self.handle, id, options)
        })
        .await
    }

    /// Runs the handler of a waiting workflow again, with the code that is deployed now. Its sleeps, timeouts and backoffs keep their ends.
    ///
    /// Returns `false` if the job has not paused in a wait of a workflow, or is ready already.
    ///
    /// # Errors
    /// As [`cancel`](Self::cancel). [`ErrorKind::Conflict`](crate::ErrorKind::Conflict) when the
    /// job is past its [deadline](crate::Task::EXPIRES).
    pub async fn replay(&self, job: impl Into<Recipient>) -> Result<bool, Error> {
        with_job(&self.handle, job.into(), false, |id| replay(&self.handle, id)).await
    }

    /// As [`replay`](Self::replay), for all jobs that match. Call it after a deployment that removes a wait or renames a signal.
    ///
    /// A job that the new code can't read fails at once, and not only when its wait is over. Each such run counts as a failure.
    ///
    /// It works in batches, and with a `limit` in parts, as [`cancel_all`](Self::cancel_all) does.
    ///
    /// # Errors
    /// As [`cancel_all`](Self::cancel_all).
    pub async fn replay_all(&self, filter: JobFilter) -> Result<RunNowAll, Error> {
        replay_all(&self.handle, filter).await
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
    /// use venturi::admin::RetryOutcome;
    ///
    /// match queue.retry(id)? {
    ///     RetryOutcome::Ready | RetryOutcome::Requeued { .. } => println!("it runs again"),
    ///     other => println!("nothing was changed: {other:?}"),
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub fn retry(&self, job: impl Into<Recipient>) -> Result<RetryOutcome, Error> {
        block_on(with_job(&self.handle, job.into(), RetryOutcome::NotFound, |id| retry(&self.handle, id)))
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
        block_on(retry_all(&self.handle, filter))
    }

    /// Returns the same queue for a decision about a job that somebody has seen with this status and this number of runs.
    ///
    /// If the job has changed since, `retry`, `requeue`, `requeue_workflow`, `run_now`, `replay`, `cancel` and `delete` leave it
    /// alone, and fail with [`ErrorKind::Conflict`](crate::ErrorKind::Conflict). Signals and the calls for many jobs don't check.
    /// `retry` fails in the same way for a job that was cancelled while it was dead, because its status does not show that.
    ///
    /// # Example
    /// ```no_run
    /// # fn example(queue: &venturi::blocking::Queue, shown: venturi::admin::JobInfo) -> Result<(), venturi::Error> {
    /// // A second click does not end the next sleep.
    /// queue.if_still(shown.status, shown.run_count).run_now(shown.id)?;
    /// # Ok(())
    /// # }
    /// ```
    #[must_use]
    pub fn if_still(&self, status: JobStatus, run_count: u32) -> Self {
        Self { handle: self.handle.if_still(status, run_count) }
    }

    /// Makes a dead, cancelled or completed job pending again, and wakes a worker.
    ///
    /// **A completed job repeats all its effects.** For a job that has failed, prefer [`retry`](Self::retry).
    ///
    /// The job keeps its ID, its age, and so its position in the order. Its runs are counted on,
    /// its failures start from 0. A dead or cancelled job continues from its carry. A completed one
    /// starts from the beginning. Its former end becomes an entry of its journal, followed by an
    /// entry `requeued`.
    ///
    /// In a kind that [replaces](crate::Task::REPLACES), a job stays as it is if a later task has
    /// taken its dedup key, or while another job with that key is unfinished. The result is
    /// [`RequeueOutcome::Conflict`](crate::RequeueOutcome::Conflict) then. The same goes for a [unique job](crate::Submit::once_until_ended) while another one has its key.
    ///
    /// In such a kind, a completed job with a dedup key never comes back, because venturi can't
    /// tell whether a later task has followed. Nor does any job come back after its
    /// [deadline](crate::Task::EXPIRES). To do its work again, enqueue the task again.
    ///
    /// # Errors
    /// As [`cancel`](Self::cancel). [`ErrorKind::Unavailable`](crate::ErrorKind::Unavailable) also when another
    /// session held the dedup key all the time.
    pub fn requeue(&self, job: impl Into<Recipient>) -> Result<RequeueOutcome, Error> {
        block_on(with_job(&self.handle, job.into(), RequeueOutcome::NotFound, |id| requeue(&self.handle, id)))
    }

    /// Makes all jobs that match pending again, as [`requeue`](Self::requeue) does. Without a status in the filter,
    /// these are the dead ones.
    ///
    /// In a kind that [replaces](crate::Task::REPLACES), only the newest task of a dedup key comes
    /// back, and the others count as conflicts. A dead job that was cancelled stays, too, and so
    /// does a failed unique job whose key another job has taken since. [`requeue`](Self::requeue)
    /// brings these two back.
    ///
    /// The oldest jobs come first, so an ordered lane keeps its order. Children that match come with their parent, even beyond a `limit`.
    ///
    /// It works in batches, and with a `limit` in parts, as [`cancel_all`](Self::cancel_all) does.
    ///
    /// # Errors
    /// As [`cancel_all`](Self::cancel_all).
    pub fn requeue_all(&self, filter: JobFilter) -> Result<RequeuedAll, Error> {
        block_on(requeue_all(&self.handle, filter))
    }

    /// Makes a job ready that waits for its due time or its next try, and wakes a worker.
    ///
    /// The job keeps its age, and so its position in the order. It also keeps its failures and its
    /// carry. If its kind is paused, it runs when the kind is resumed.
    ///
    /// It also ends the sleep of a workflow. A job that waits for a signal or for children runs, and waits on.
    /// If the job has continued as a new one, the call is for the [current job](Self::current_job) of its chain.
    ///
    /// # Errors
    /// As [`cancel`](Self::cancel).
    pub fn run_now(&self, job: impl Into<Recipient>) -> Result<RunNowOutcome, Error> {
        block_on(with_job(&self.handle, job.into(), RunNowOutcome::NotFound, |id| run_now(&self.handle, id)))
    }

    /// Makes all jobs that match and wait ready, as [`run_now`](Self::run_now) does. After an outage, prefer
    /// [`retry_all`](Self::retry_all), which also brings back dead jobs, and starts no delayed job early.
    ///
    /// It ends no sleep, and leaves workflows alone that wait for a sleep, a signal or children.
    ///
    /// It works in batches, and with a `limit` in parts, as [`cancel_all`](Self::cancel_all) does.
    ///
    /// # Errors
    /// As [`cancel_all`](Self::cancel_all).
    pub fn run_now_all(&self, filter: JobFilter) -> Result<RunNowAll, Error> {
        block_on(run_now_all(&self.handle, filter))
    }

    /// As [`requeue`](Self::requeue) for a dead or cancelled job, together with its dead children, or from an earlier step.
    ///
    /// The children are requeued first. If the call fails in between, repeat it.
    ///
    /// # Errors
    /// As [`requeue`](Self::requeue). [`ErrorKind::Config`](crate::ErrorKind::Config) when the job has completed, or has not stored the step.
    /// [`ErrorKind::Conflict`](crate::ErrorKind::Conflict) when a step to forget has children that have not ended.
    pub fn requeue_workflow(
        &self,
        job: impl Into<Recipient>,
        options: RequeueOptions,
    ) -> Result<RequeuedWorkflow, Error> {
        block_on(with_job(&self.handle, job.into(), RequeuedWorkflow::new(RequeueOutcome::NotFound), |id| {
            requeue_workflow(&self.handle, id, options)
        }))
    }

    /// Runs the handler of a waiting workflow again, with the code that is deployed now. Its sleeps, timeouts and backoffs keep their ends.
    ///
    /// Returns `false` if the job has not paused in a wait of a workflow, or is ready already.
    ///
    /// # Errors
    /// As [`cancel`](Self::cancel). [`ErrorKind::Conflict`](crate::ErrorKind::Conflict) when the
    /// job is past its [deadline](crate::Task::EXPIRES).
    pub fn replay(&self, job: impl Into<Recipient>) -> Result<bool, Error> {
        block_on(with_job(&self.handle, job.into(), false, |id| replay(&self.handle, id)))
    }

    /// As [`replay`](Self::replay), for all jobs that match. Call it after a deployment that removes a wait or renames a signal.
    ///
    /// A job that the new code can't read fails at once, and not only when its wait is over. Each such run counts as a failure.
    ///
    /// It works in batches, and with a `limit` in parts, as [`cancel_all`](Self::cancel_all) does.
    ///
    /// # Errors
    /// As [`cancel_all`](Self::cancel_all).
    pub fn replay_all(&self, filter: JobFilter) -> Result<RunNowAll, Error> {
        block_on(replay_all(&self.handle, filter))
    }
}
