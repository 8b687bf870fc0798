//! Administration: the methods of both `Queue`s.

use std::time::Duration;

use crate::error::Error;
use crate::features::admin::outcomes::{
    CancelOutcome, CancelledAll, ChangeOutcome, ChangedAll, DeleteOutcome, DeletedAll,
};
use crate::features::admin::queries::change_pending::PendingChange;
use crate::features::admin::queries::find::ReadJob;
use crate::features::admin::queries::kinds::ListPausedKinds;
use crate::features::keys::{self, calls::with_job};
use crate::features::workflow::recipient::Recipient;
use crate::job::filter::{Cursor, JobFilter, JobPage, JournalPage};
use crate::job::info::JobInfo;
use crate::job::stats::{PausedKind, Stats, WorkerClaims};
use crate::job::task::Priority;
use crate::queue::queries::stats::{CountJobs, ListWorkers};
use crate::queue::runner::Runner;

use super::calls;

#[cfg(feature = "blocking")]
use crate::driver::block_on;

/// # Administration
#[cfg(feature = "async")]
impl crate::r#async::Queue {
    /// Cancels a job. A pending one is cancelled at once. The handler of a running one is asked to end.
    ///
    /// The request to a running job is stored in its row, and its worker is notified. The run's context is
    /// cancelled with [`CancelReason::Requested`](crate::CancelReason::Requested) within a second, at the latest
    /// when its lease is renewed. The job ends as completed if the handler completes it, else as
    /// cancelled, even when it pauses or fails. A handler with steps begins no further step.
    ///
    /// An async handler that has not ended after its worker's `shutdown_timeout` is dropped. For a
    /// batch, that happens only when all its jobs are cancelled. A blocking handler keeps its job
    /// until it returns.
    ///
    /// Name the job by its ID, or by its key: `Recipient::key::<Checkout>(order)`. A key also
    /// cancels the jobs that had it before, if they are unfinished or dead. It stays taken for the
    /// rest of its period. If no job has it as its once key, it cancels all jobs with that
    /// dedup key.
    ///
    /// A cancelled job can't enqueue its next round: an enqueue of its own kind fails with
    /// [`ErrorKind::ClaimLost`](crate::ErrorKind::ClaimLost). If a job that it has enqueued in its
    /// lane brings that kind back, the new job is stored as cancelled.
    ///
    /// All descendants of the job are cancelled, too. If one is locked, that is stored, and a worker cancels it as soon as it can.
    /// If the job has [continued as a new one](crate::Context::continue_as), the call cancels the current job of its chain.
    ///
    /// A dead job stays dead, and the result is [`CancelOutcome::AlreadyFinished`]. But the cancel is recorded in
    /// [`JobInfo::cancel_requested_at`], and only a retry or requeue of that very job brings it back.
    ///
    /// A worker that doesn't listen for notifications checks as often as it polls, at most once a second. A worker
    /// with `renew_leases(false)` that misses the notification doesn't learn of the request. The job still ends as
    /// cancelled.
    ///
    /// # Errors
    /// [`ErrorKind::Unavailable`](crate::ErrorKind::Unavailable) when the server could not be reached in time, or
    /// when another session held the job's row all that time. [`ErrorKind::Database`](crate::ErrorKind::Database)
    /// when the server rejects. Nothing was changed then. [`ErrorKind::Unknown`](crate::ErrorKind::Unknown) when
    /// the connection ended before the reply arrived. Repeating the call is harmless.
    ///
    /// # Example
    /// ```no_run
    /// # async fn example(queue: &venturi::r#async::Queue, id: venturi::JobId) -> Result<(), venturi::Error> {
    /// use venturi::admin::CancelOutcome;
    ///
    /// match queue.cancel(id).await? {
    ///     CancelOutcome::Cancelled => println!("it never runs"),
    ///     CancelOutcome::Requested => println!("its handler has been told"),
    ///     _ => println!("too late"),
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub async fn cancel(&self, job: impl Into<Recipient>) -> Result<CancelOutcome, Error> {
        keys::calls::cancel(&self.handle, job.into()).await
    }

    /// Cancels all jobs that match, pending, running or dead, as [`cancel`](Self::cancel) does. An empty filter matches
    /// all jobs.
    ///
    /// It passes over [follow-ups](crate::FollowUp) and their children, unless the filter names a
    /// kind or a parent. So a second call leaves the refunds that the first one has caused.
    ///
    /// It cancels the jobs that exist when it begins, newest first, and then the successors and
    /// next rounds that those have enqueued meanwhile, if they match. It works in
    /// batches of 500, and each is a transaction. Rows that other sessions hold for over a second are skipped and counted.
    /// The queue's `timeout` bounds each batch, not the call.
    ///
    /// To show the progress, give the filter a [`limit`](JobFilter::limit). The call then ends after that many jobs,
    /// or after a search of about 0.1 seconds, and its result says where the next one continues.
    ///
    /// # Errors
    /// As [`cancel`](Self::cancel). If batches were done before, the message begins with "after" and says how many
    /// jobs they had; repeating the call continues. [`ErrorKind::Config`](crate::ErrorKind::Config) when the filter
    /// is not valid, or has an empty [`note`](JobFilter::note) or [`lane`](JobFilter::lane).
    pub async fn cancel_all(&self, filter: JobFilter) -> Result<CancelledAll, Error> {
        calls::cancel_all(&self.handle, filter).await
    }

    /// Gives a pending job another priority, also if it is delayed, retrying or waits in a workflow.
    ///
    /// The job keeps its ID, its age and its steps, and its children keep their priorities. An ordered lane keeps its order.
    /// If the job has continued as a new one, the call is for the [current job](Self::current_job) of its chain.
    ///
    /// # Errors
    /// As [`cancel`](Self::cancel).
    pub async fn set_priority(&self, job: impl Into<Recipient>, priority: Priority) -> Result<ChangeOutcome, Error> {
        with_job(&self.handle, job.into(), ChangeOutcome::NotFound, |id| {
            calls::change_pending(&self.handle, id, PendingChange::Priority(priority))
        })
        .await
    }

    /// Gives all pending jobs that match this priority, as [`set_priority`](Self::set_priority) does. Jobs that are enqueued later
    /// have their own.
    ///
    /// It works in batches, and with a `limit` in parts, as [`cancel_all`](Self::cancel_all) does. The oldest jobs come first.
    ///
    /// # Errors
    /// As [`cancel_all`](Self::cancel_all). [`ErrorKind::Config`](crate::ErrorKind::Config) also when the filter excludes pending jobs.
    ///
    /// # Example
    /// ```no_run
    /// # async fn example(queue: &venturi::r#async::Queue) -> Result<(), venturi::Error> {
    /// use venturi::Priority;
    /// use venturi::admin::JobFilter;
    ///
    /// queue.set_priority_all(JobFilter::new().lane("acme"), Priority::High).await?; // this customer first
    /// # Ok(())
    /// # }
    /// ```
    pub async fn set_priority_all(&self, filter: JobFilter, priority: Priority) -> Result<ChangedAll, Error> {
        calls::set_priority_all(&self.handle, filter, priority).await
    }

    /// Makes a job that has not begun due after `delay` from now, unless it is due later anyway. [`run_now`](Self::run_now) still starts it, and
    /// a task with its dedup key may bring it forward.
    ///
    /// The job keeps its ID and its age, and its [deadline](crate::Submit::start_within) moves with it. In an ordered lane, a job that
    /// was due keeps its position, so the later ones wait for it. A job that was still delayed has
    /// no position until it is due, and a postponed job loses its position if it is cancelled. If
    /// the job has continued as a new one, the call is for the [current job](Self::current_job) of
    /// its chain.
    ///
    /// # Errors
    /// As [`cancel`](Self::cancel).
    pub async fn postpone(&self, job: impl Into<Recipient>, delay: Duration) -> Result<ChangeOutcome, Error> {
        with_job(&self.handle, job.into(), ChangeOutcome::NotFound, |id| {
            calls::change_pending(&self.handle, id, PendingChange::Postpone(delay))
        })
        .await
    }

    /// Deletes a job that has ended, with its payload and its journal. This can't be undone.
    ///
    /// If a dead job has [stopped its lane](crate::OnDead::Stop), the lane continues. A [once key](crate::Submit::once) of
    /// the job stays, so a repeated call still stores no second job and returns the number of the deleted one.
    ///
    /// # Errors
    /// As [`cancel`](Self::cancel).
    pub async fn delete(&self, job: impl Into<Recipient>) -> Result<DeleteOutcome, Error> {
        with_job(&self.handle, job.into(), DeleteOutcome::NotFound, |id| calls::delete(&self.handle, id)).await
    }

    /// Deletes all jobs that match, as [`delete`](Self::delete) does. The filter must name their statuses, so that a
    /// forgotten one does not delete the whole history. To delete jobs by their age, use [`cleanup`](Self::cleanup).
    ///
    /// It works in batches, and with a `limit` in parts, as [`cancel_all`](Self::cancel_all) does.
    ///
    /// # Errors
    /// As [`cancel_all`](Self::cancel_all). [`ErrorKind::Config`](crate::ErrorKind::Config) also when the filter has no
    /// status, or one of jobs that have not ended.
    pub async fn delete_all(&self, filter: JobFilter) -> Result<DeletedAll, Error> {
        calls::delete_all(&self.handle, filter).await
    }

    /// Returns the same queue for one of your users. The journal names them for each job that they cancel or requeue.
    ///
    /// # Example
    /// ```no_run
    /// # async fn example(queue: &venturi::r#async::Queue, id: venturi::JobId) -> Result<(), venturi::Error> {
    /// queue.as_user("ada").requeue(id).await?; // the note of this entry is `by ada`
    /// # Ok(())
    /// # }
    /// ```
    #[must_use]
    pub fn as_user(&self, name: &str) -> Self {
        Self { handle: self.handle.as_user(name) }
    }

    /// Leaves the jobs of a kind pending until the kind is resumed. Returns `false` if it was paused before.
    ///
    /// No worker claims one from here on. Runs that have begun continue. The pause is stored, so it outlives every
    /// process.
    ///
    /// # Errors
    /// As [`cancel`](Self::cancel). [`ErrorKind::Config`](crate::ErrorKind::Config) when the name is not valid for
    /// a kind.
    pub async fn pause_kind(&self, kind: &str) -> Result<bool, Error> {
        calls::pause_kind(&self.handle, kind).await
    }

    /// Lets workers claim the jobs of a kind again, and wakes them. Returns `false` if the kind was not paused.
    ///
    /// # Errors
    /// As [`pause_kind`](Self::pause_kind).
    pub async fn resume_kind(&self, kind: &str) -> Result<bool, Error> {
        calls::resume_kind(&self.handle, kind).await
    }

    /// The kinds that are paused, by name.
    ///
    /// # Errors
    /// As [`job`](Self::job).
    pub async fn paused_kinds(&self) -> Result<Vec<PausedKind>, Error> {
        self.handle.run(ListPausedKinds).await
    }

    /// One job, whatever its status. `None` means that there is no job with this ID or
    /// [key](Recipient).
    ///
    /// # Errors
    /// [`ErrorKind::Unavailable`](crate::ErrorKind::Unavailable) when the server could not be reached in time,
    /// [`ErrorKind::Database`](crate::ErrorKind::Database) when it rejects.
    ///
    /// # Example
    /// ```no_run
    /// # #[derive(serde::Deserialize)]
    /// # struct Remind { who: String }
    /// # async fn example(queue: &venturi::r#async::Queue, id: venturi::JobId) -> Result<(), venturi::Error> {
    /// if let Some(job) = queue.job(id).await? {
    ///     println!("{:?}, for {}", job.status, job.payload::<Remind>()?.who);
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub async fn job(&self, job: impl Into<Recipient>) -> Result<Option<JobInfo>, Error> {
        with_job(&self.handle, job.into(), None, |id| self.handle.run(ReadJob(id.get()))).await
    }

    /// As [`job`](Self::job), for the last job of the chain if this one has [continued as a new one](crate::Context::continue_as).
    ///
    /// The ID that `enqueue` has returned finds it even if all earlier jobs of the chain are deleted.
    ///
    /// # Errors
    /// As [`job`](Self::job).
    pub async fn current_job(&self, job: impl Into<Recipient>) -> Result<Option<JobInfo>, Error> {
        with_job(&self.handle, job.into(), None, |id| calls::current_job(&self.handle, id)).await
    }

    /// The jobs that match, newest first.
    ///
    /// Give [`JobPage::next`](crate::JobPage::next) to the filter to get the next page. No job is skipped or
    /// repeated, whatever happens between the calls, because jobs are ordered by their IDs. Jobs that are
    /// enqueued later are newer than the first page.
    ///
    /// Dead and cancelled jobs have an index. So have retrying, sleeping and waiting ones. For other filters the server reads jobs from the newest on, which
    /// takes about 0.7 ms per 1,000 jobs. After 40,000 to 160,000 jobs it returns the page as it is, even if it is not full. That comes sooner
    /// with filters that cost more: for dead and cancelled jobs alone, or for the states and errors of unfinished ones.
    ///
    /// # Errors
    /// As [`job`](Self::job). [`ErrorKind::Config`](crate::ErrorKind::Config) when the filter holds a NUL, or a
    /// cursor that is not of a list of jobs.
    ///
    /// # Example
    /// ```no_run
    /// # async fn example(queue: &venturi::r#async::Queue) -> Result<(), venturi::Error> {
    /// use venturi::admin::{JobFilter, JobStatus};
    ///
    /// let mut filter = JobFilter::new().kind("remind").status(JobStatus::Dead);
    /// loop {
    ///     let page = queue.jobs(filter.clone()).await?;
    ///     page.jobs.iter().for_each(|job| println!("{}: {:?}", job.id, job.note));
    ///     let Some(next) = page.next else { break };
    ///     filter = filter.after(next);
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub async fn jobs(&self, filter: JobFilter) -> Result<JobPage, Error> {
        calls::jobs(&self.handle, filter).await
    }

    /// The history of a job, oldest entry first. There is an entry for each run and event. A page has at most
    /// 1,000.
    ///
    /// `after` is `None` for the first page, and the [`JournalPage::next`](crate::JournalPage::next) of the last
    /// page for the next one. A job that doesn't exist has no entries.
    ///
    /// # Errors
    /// As [`job`](Self::job). [`ErrorKind::Config`](crate::ErrorKind::Config) when the cursor is not of this job's
    /// journal.
    pub async fn journal(&self, job: impl Into<Recipient>, after: Option<Cursor>) -> Result<JournalPage, Error> {
        with_job(&self.handle, job.into(), JournalPage::empty(), |id| calls::journal(&self.handle, id, after)).await
    }

    /// How many jobs of each kind there are, all as of one instant.
    ///
    /// It reads everything that is pending, claimed, dead or cancelled, and what ended within the last minute. That
    /// takes about 1 ms per 1,000 jobs. The number of completed jobs does not matter.
    ///
    /// # Errors
    /// As [`job`](Self::job).
    pub async fn stats(&self) -> Result<Stats, Error> {
        self.handle.run(CountJobs).await
    }

    /// As [`stats`](Self::stats), but each count stops at `most`. So it is quick, however many jobs are pending.
    ///
    /// `finished_last_minute` is an estimate if over 5,000 jobs complete in a minute, or if they are discarded. `oldest_ready` may be too short
    /// if there are over 10,000 older jobs.
    ///
    /// # Errors
    /// As [`job`](Self::job).
    pub async fn stats_up_to(&self, most: u32) -> Result<Stats, Error> {
        calls::stats_up_to(&self.handle, most).await
    }

    /// The workers that hold claims, and how long their leases have left. [`live_workers`](Self::live_workers) also lists idle ones.
    ///
    /// # Errors
    /// As [`job`](Self::job).
    pub async fn workers(&self) -> Result<Vec<WorkerClaims>, Error> {
        self.handle.run(ListWorkers).await
    }
}

/// # Administration
#[cfg(feature = "blocking")]
impl crate::blocking::Queue {
    /// Cancels a job. A pending one is cancelled at once. The handler of a running one is asked to end.
    ///
    /// The request to a running job is stored in its row, and its worker is notified. The run's context is
    /// cancelled with [`CancelReason::Requested`](crate::CancelReason::Requested) within a second, at the latest
    /// when its lease is renewed. The job ends as completed if the handler completes it, else as
    /// cancelled, even when it pauses or fails. A handler with steps begins no further step.
    ///
    /// An async handler that has not ended after its worker's `shutdown_timeout` is dropped. For a
    /// batch, that happens only when all its jobs are cancelled. A blocking handler keeps its job
    /// until it returns.
    ///
    /// Name the job by its ID, or by its key: `Recipient::key::<Checkout>(order)`. A key also
    /// cancels the jobs that had it before, if they are unfinished or dead. It stays taken for the
    /// rest of its period. If no job has it as its once key, it cancels all jobs with that
    /// dedup key.
    ///
    /// A cancelled job can't enqueue its next round: an enqueue of its own kind fails with
    /// [`ErrorKind::ClaimLost`](crate::ErrorKind::ClaimLost). If a job that it has enqueued in its
    /// lane brings that kind back, the new job is stored as cancelled.
    ///
    /// All descendants of the job are cancelled, too. If one is locked, that is stored, and a worker cancels it as soon as it can.
    /// If the job has [continued as a new one](crate::Context::continue_as), the call cancels the current job of its chain.
    ///
    /// A dead job stays dead, and the result is [`CancelOutcome::AlreadyFinished`]. But the cancel is recorded in
    /// [`JobInfo::cancel_requested_at`], and only a retry or requeue of that very job brings it back.
    ///
    /// A worker that doesn't listen for notifications checks as often as it polls, at most once a second. A worker
    /// with `renew_leases(false)` that misses the notification doesn't learn of the request. The job still ends as
    /// cancelled.
    ///
    /// # Errors
    /// [`ErrorKind::Unavailable`](crate::ErrorKind::Unavailable) when the server could not be reached in time, or
    /// when another session held the job's row all that time. [`ErrorKind::Database`](crate::ErrorKind::Database)
    /// when the server rejects. Nothing was changed then. [`ErrorKind::Unknown`](crate::ErrorKind::Unknown) when
    /// the connection ended before the reply arrived. Repeating the call is harmless.
    ///
    /// # Example
    /// ```no_run
    /// # fn example(queue: &venturi::blocking::Queue, id: venturi::JobId) -> Result<(), venturi::Error> {
    /// use venturi::admin::CancelOutcome;
    ///
    /// match queue.cancel(id)? {
    ///     CancelOutcome::Cancelled => println!("it never runs"),
    ///     CancelOutcome::Requested => println!("its handler has been told"),
    ///     _ => println!("too late"),
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub fn cancel(&self, job: impl Into<Recipient>) -> Result<CancelOutcome, Error> {
        block_on(keys::calls::cancel(&self.handle, job.into()))
    }

    /// Cancels all jobs that match, pending, running or dead, as [`cancel`](Self::cancel) does. An empty filter matches
    /// all jobs.
    ///
    /// It passes over [follow-ups](crate::FollowUp) and their children, unless the filter names a
    /// kind or a parent. So a second call leaves the refunds that the first one has caused.
    ///
    /// It cancels the jobs that exist when it begins, newest first, and then the successors and
    /// next rounds that those have enqueued meanwhile, if they match. It works in
    /// batches of 500, and each is a transaction. Rows that other sessions hold for over a second are skipped and counted.
    /// The queue's `timeout` bounds each batch, not the call.
    ///
    /// To show the progress, give the filter a [`limit`](JobFilter::limit). The call then ends after that many jobs,
    /// or after a search of about 0.1 seconds, and its result says where the next one continues.
    ///
    /// # Errors
    /// As [`cancel`](Self::cancel). If batches were done before, the message begins with "after" and says how many
    /// jobs they had; repeating the call continues. [`ErrorKind::Config`](crate::ErrorKind::Config) when the filter
    /// is not valid, or has an empty [`note`](JobFilter::note) or [`lane`](JobFilter::lane).
    pub fn cancel_all(&self, filter: JobFilter) -> Result<CancelledAll, Error> {
        block_on(calls::cancel_all(&self.handle, filter))
    }

    /// Gives a pending job another priority, also if it is delayed, retrying or waits in a workflow.
    ///
    /// The job keeps its ID, its age and its steps, and its children keep their priorities. An ordered lane keeps its order.
    /// If the job has continued as a new one, the call is for the [current job](Self::current_job) of its chain.
    ///
    /// # Errors
    /// As [`cancel`](Self::cancel).
    pub fn set_priority(&self, job: impl Into<Recipient>, priority: Priority) -> Result<ChangeOutcome, Error> {
        block_on(with_job(&self.handle, job.into(), ChangeOutcome::NotFound, |id| {
            calls::change_pending(&self.handle, id, PendingChange::Priority(priority))
        }))
    }

    /// Gives all pending jobs that match this priority, as [`set_priority`](Self::set_priority) does. Jobs that are enqueued later
    /// have their own.
    ///
    /// It works in batches, and with a `limit` in parts, as [`cancel_all`](Self::cancel_all) does. The oldest jobs come first.
    ///
    /// # Errors
    /// As [`cancel_all`](Self::cancel_all). [`ErrorKind::Config`](crate::ErrorKind::Config) also when the filter excludes pending jobs.
    ///
    /// # Example
    /// ```no_run
    /// # fn example(queue: &venturi::blocking::Queue) -> Result<(), venturi::Error> {
    /// use venturi::Priority;
    /// use venturi::admin::JobFilter;
    ///
    /// queue.set_priority_all(JobFilter::new().lane("acme"), Priority::High)?; // this customer first
    /// # Ok(())
    /// # }
    /// ```
    pub fn set_priority_all(&self, filter: JobFilter, priority: Priority) -> Result<ChangedAll, Error> {
        block_on(calls::set_priority_all(&self.handle, filter, priority))
    }

    /// Makes a job that has not begun due after `delay` from now, unless it is due later anyway. [`run_now`](Self::run_now) still starts it, and
    /// a task with its dedup key may bring it forward.
    ///
    /// The job keeps its ID and its age, and its [deadline](crate::Submit::start_within) moves with it. In an ordered lane, a job that
    /// was due keeps its position, so the later ones wait for it. A job that was still delayed has
    /// no position until it is due, and a postponed job loses its position if it is cancelled. If
    /// the job has continued as a new one, the call is for the [current job](Self::current_job) of
    /// its chain.
    ///
    /// # Errors
    /// As [`cancel`](Self::cancel).
    pub fn postpone(&self, job: impl Into<Recipient>, delay: Duration) -> Result<ChangeOutcome, Error> {
        block_on(with_job(&self.handle, job.into(), ChangeOutcome::NotFound, |id| {
            calls::change_pending(&self.handle, id, PendingChange::Postpone(delay))
        }))
    }

    /// Deletes a job that has ended, with its payload and its journal. This can't be undone.
    ///
    /// If a dead job has [stopped its lane](crate::OnDead::Stop), the lane continues. A [once key](crate::Submit::once) of
    /// the job stays, so a repeated call still stores no second job and returns the number of the deleted one.
    ///
    /// # Errors
    /// As [`cancel`](Self::cancel).
    pub fn delete(&self, job: impl Into<Recipient>) -> Result<DeleteOutcome, Error> {
        block_on(with_job(&self.handle, job.into(), DeleteOutcome::NotFound, |id| calls::delete(&self.handle, id)))
    }

    /// Deletes all jobs that match, as [`delete`](Self::delete) does. The filter must name their statuses, so that a
    /// forgotten one does not delete the whole history. To delete jobs by their age, use [`cleanup`](Self::cleanup).
    ///
    /// It works in batches, and with a `limit` in parts, as [`cancel_all`](Self::cancel_all) does.
    ///
    /// # Errors
    /// As [`cancel_all`](Self::cancel_all). [`ErrorKind::Config`](crate::ErrorKind::Config) also when the filter has no
    /// status, or one of jobs that have not ended.
    pub fn delete_all(&self, filter: JobFilter) -> Result<DeletedAll, Error> {
        block_on(calls::delete_all(&self.handle, filter))
    }

    /// Returns the same queue for one of your users. The journal names them for each job that they cancel or requeue.
    ///
    /// # Example
    /// ```no_run
    /// # fn example(queue: &venturi::blocking::Queue, id: venturi::JobId) -> Result<(), venturi::Error> {
    /// queue.as_user("ada").requeue(id)?; // the note of this entry is `by ada`
    /// # Ok(())
    /// # }
    /// ```
    #[must_use]
    pub fn as_user(&self, name: &str) -> Self {
        Self { handle: self.handle.as_user(name) }
    }

    /// Leaves the jobs of a kind pending until the kind is resumed. Returns `false` if it was paused before.
    ///
    /// No worker claims one from here on. Runs that have begun continue. The pause is stored, so it outlives every
    /// process.
    ///
    /// # Errors
    /// As [`cancel`](Self::cancel). [`ErrorKind::Config`](crate::ErrorKind::Config) when the name is not valid for
    /// a kind.
    pub fn pause_kind(&self, kind: &str) -> Result<bool, Error> {
        block_on(calls::pause_kind(&self.handle, kind))
    }

    /// Lets workers claim the jobs of a kind again, and wakes them. Returns `false` if the kind was not paused.
    ///
    /// # Errors
    /// As [`pause_kind`](Self::pause_kind).
    pub fn resume_kind(&self, kind: &str) -> Result<bool, Error> {
        block_on(calls::resume_kind(&self.handle, kind))
    }

    /// The kinds that are paused, by name.
    ///
    /// # Errors
    /// As [`job`](Self::job).
    pub fn paused_kinds(&self) -> Result<Vec<PausedKind>, Error> {
        block_on(self.handle.run(ListPausedKinds))
    }

    /// One job, whatever its status. `None` means that there is no job with this ID or
    /// [key](Recipient).
    ///
    /// # Errors
    /// [`ErrorKind::Unavailable`](crate::ErrorKind::Unavailable) when the server could not be reached in time,
    /// [`ErrorKind::Database`](crate::ErrorKind::Database) when it rejects.
    ///
    /// # Example
    /// ```no_run
    /// # #[derive(serde::Deserialize)]
    /// # struct Remind { who: String }
    /// # fn example(queue: &venturi::blocking::Queue, id: venturi::JobId) -> Result<(), venturi::Error> {
    /// if let Some(job) = queue.job(id)? {
    ///     println!("{:?}, for {}", job.status, job.payload::<Remind>()?.who);
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub fn job(&self, job: impl Into<Recipient>) -> Result<Option<JobInfo>, Error> {
        block_on(with_job(&self.handle, job.into(), None, |id| self.handle.run(ReadJob(id.get()))))
    }

    /// As [`job`](Self::job), for the last job of the chain if this one has [continued as a new one](crate::Context::continue_as).
    ///
    /// The ID that `enqueue` has returned finds it even if all earlier jobs of the chain are deleted.
    ///
    /// # Errors
    /// As [`job`](Self::job).
    pub fn current_job(&self, job: impl Into<Recipient>) -> Result<Option<JobInfo>, Error> {
        block_on(with_job(&self.handle, job.into(), None, |id| calls::current_job(&self.handle, id)))
    }

    /// The jobs that match, newest first.
    ///
    /// Give [`JobPage::next`](crate::JobPage::next) to the filter to get the next page. No job is skipped or
    /// repeated, whatever happens between the calls, because jobs are ordered by their IDs. Jobs that are
    /// enqueued later are newer than the first page.
    ///
    /// Dead and cancelled jobs have an index. So have retrying, sleeping and waiting ones. For other filters the server reads jobs from the newest on, which
    /// takes about 0.7 ms per 1,000 jobs. After 40,000 to 160,000 jobs it returns the page as it is, even if it is not full. That comes sooner
    /// with filters that cost more: for dead and cancelled jobs alone, or for the states and errors of unfinished ones.
    ///
    /// # Errors
    /// As [`job`](Self::job). [`ErrorKind::Config`](crate::ErrorKind::Config) when the filter holds a NUL, or a
    /// cursor that is not of a list of jobs.
    ///
    /// # Example
    /// ```no_run
    /// # fn example(queue: &venturi::blocking::Queue) -> Result<(), venturi::Error> {
    /// use venturi::admin::{JobFilter, JobStatus};
    ///
    /// let mut filter = JobFilter::new().kind("remind").status(JobStatus::Dead);
    /// loop {
    ///     let page = queue.jobs(filter.clone())?;
    ///     page.jobs.iter().for_each(|job| println!("{}: {:?}", job.id, job.note));
    ///     let Some(next) = page.next else { break };
    ///     filter = filter.after(next);
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub fn jobs(&self, filter: JobFilter) -> Result<JobPage, Error> {
        block_on(calls::jobs(&self.handle, filter))
    }

    /// The history of a job, oldest entry first. There is an entry for each run and event. A page has at most
    /// 1,000.
    ///
    /// `after` is `None` for the first page, and the [`JournalPage::next`](crate::JournalPage::next) of the last
    /// page for the next one. A job that doesn't exist has no entries.
    ///
    /// # Errors
    /// As [`job`](Self::job). [`ErrorKind::Config`](crate::ErrorKind::Config) when the cursor is not of this job's
    /// journal.
    pub fn journal(&self, job: impl Into<Recipient>, after: Option<Cursor>) -> Result<JournalPage, Error> {
        block_on(with_job(&self.handle, job.into(), JournalPage::empty(), |id| calls::journal(&self.handle, id, after)))
    }

    /// How many jobs of each kind there are, all as of one instant.
    ///
    /// It reads everything that is pending, claimed, dead or cancelled, and what ended within the last minute. That
    /// takes about 1 ms per 1,000 jobs. The number of completed jobs does not matter.
    ///
    /// # Errors
    /// As [`job`](Self::job).
    pub fn stats(&self) -> Result<Stats, Error> {
        block_on(self.handle.run(CountJobs))
    }

    /// As [`stats`](Self::stats), but each count stops at `most`. So it is quick, however many jobs are pending.
    ///
    /// `finished_last_minute` is an estimate if over 5,000 jobs complete in a minute, or if they are discarded. `oldest_ready` may be too short
    /// if there are over 10,000 older jobs.
    ///
    /// # Errors
    /// As [`job`](Self::job).
    pub fn stats_up_to(&self, most: u32) -> Result<Stats, Error> {
        block_on(calls::stats_up_to(&self.handle, most))
    }

    /// The workers that hold claims, and how long their leases have left. [`live_workers`](Self::live_workers) also lists idle ones.
    ///
    /// # Errors
    /// As [`job`](Self::job).
    pub fn workers(&self) -> Result<Vec<WorkerClaims>, Error> {
        block_on(self.handle.run(ListWorkers))
    }
}
