//! Administration: the methods of both `Queue`s.

use crate::error::Error;
use crate::features::admin::outcomes::{
    CancelOutcome, CancelledAll, DeleteOutcome, DeletedAll, RequeueOutcome, RequeuedAll, RunNowAll, RunNowOutcome,
};
use crate::features::admin::queries::find::ReadJob;
use crate::features::admin::queries::kinds::ListPausedKinds;
use crate::features::admin::queries::stats::{CountJobs, ListWorkers};
use crate::job::filter::{Cursor, JobFilter, JobPage, JournalPage};
use crate::job::id::JobId;
use crate::job::info::JobInfo;
use crate::job::stats::{PausedKind, Stats, WorkerClaims};
use crate::queue::runner::Runner;

use super::calls;

#[cfg(feature = "blocking")]
use crate::driver::block_on;

/// Administration.
#[cfg(feature = "async")]
impl crate::r#async::Queue {
    #[doc = include_str!("docs/cancel.md")]
    ///
    /// # Example
    /// ```no_run
    /// # async fn example(queue: &venturi::r#async::Queue, id: venturi::JobId) -> Result<(), venturi::Error> {
    /// use venturi::CancelOutcome;
    ///
    /// match queue.cancel(id).await? {
    ///     CancelOutcome::Cancelled => println!("it never runs"),
    ///     CancelOutcome::Requested => println!("its handler has been told"),
    ///     _ => println!("too late"),
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub async fn cancel(&self, id: JobId) -> Result<CancelOutcome, Error> {
        calls::cancel(&self.handle, id).await
    }

    #[doc = include_str!("docs/cancel_all.md")]
    pub async fn cancel_all(&self, filter: JobFilter) -> Result<CancelledAll, Error> {
        calls::cancel_all(&self.handle, filter).await
    }

    #[doc = include_str!("docs/requeue.md")]
    pub async fn requeue(&self, id: JobId) -> Result<RequeueOutcome, Error> {
        calls::requeue(&self.handle, id).await
    }

    #[doc = include_str!("docs/requeue_all.md")]
    pub async fn requeue_all(&self, filter: JobFilter) -> Result<RequeuedAll, Error> {
        calls::requeue_all(&self.handle, filter).await
    }

    #[doc = include_str!("docs/run_now.md")]
    pub async fn run_now(&self, id: JobId) -> Result<RunNowOutcome, Error> {
        calls::run_now(&self.handle, id).await
    }

    #[doc = include_str!("docs/run_now_all.md")]
    pub async fn run_now_all(&self, filter: JobFilter) -> Result<RunNowAll, Error> {
        calls::run_now_all(&self.handle, filter).await
    }

    #[doc = include_str!("docs/delete.md")]
    pub async fn delete(&self, id: JobId) -> Result<DeleteOutcome, Error> {
        calls::delete(&self.handle, id).await
    }

    #[doc = include_str!("docs/delete_all.md")]
    pub async fn delete_all(&self, filter: JobFilter) -> Result<DeletedAll, Error> {
        calls::delete_all(&self.handle, filter).await
    }

    #[doc = include_str!("docs/as_user.md")]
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

    #[doc = include_str!("docs/pause_kind.md")]
    pub async fn pause_kind(&self, kind: &str) -> Result<bool, Error> {
        calls::pause_kind(&self.handle, kind).await
    }

    #[doc = include_str!("docs/resume_kind.md")]
    pub async fn resume_kind(&self, kind: &str) -> Result<bool, Error> {
        calls::resume_kind(&self.handle, kind).await
    }

    #[doc = include_str!("docs/paused_kinds.md")]
    pub async fn paused_kinds(&self) -> Result<Vec<PausedKind>, Error> {
        self.handle.run(ListPausedKinds).await
    }

    #[doc = include_str!("docs/job.md")]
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
    pub async fn job(&self, id: JobId) -> Result<Option<JobInfo>, Error> {
        self.handle.run(ReadJob(id.get())).await
    }

    #[doc = include_str!("docs/jobs.md")]
    ///
    /// # Example
    /// ```no_run
    /// # async fn example(queue: &venturi::r#async::Queue) -> Result<(), venturi::Error> {
    /// use venturi::{JobFilter, JobStatus};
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

    #[doc = include_str!("docs/journal.md")]
    pub async fn journal(&self, id: JobId, after: Option<Cursor>) -> Result<JournalPage, Error> {
        calls::journal(&self.handle, id, after).await
    }

    #[doc = include_str!("docs/stats.md")]
    pub async fn stats(&self) -> Result<Stats, Error> {
        self.handle.run(CountJobs).await
    }

    #[doc = include_str!("docs/stats_up_to.md")]
    pub async fn stats_up_to(&self, most: u32) -> Result<Stats, Error> {
        calls::stats_up_to(&self.handle, most).await
    }

    #[doc = include_str!("docs/workers.md")]
    pub async fn workers(&self) -> Result<Vec<WorkerClaims>, Error> {
        self.handle.run(ListWorkers).await
    }
}

/// Administration.
#[cfg(feature = "blocking")]
impl crate::blocking::Queue {
    #[doc = include_str!("docs/cancel.md")]
    ///
    /// # Example
    /// ```no_run
    /// # fn example(queue: &venturi::blocking::Queue, id: venturi::JobId) -> Result<(), venturi::Error> {
    /// use venturi::CancelOutcome;
    ///
    /// match queue.cancel(id)? {
    ///     CancelOutcome::Cancelled => println!("it never runs"),
    ///     CancelOutcome::Requested => println!("its handler has been told"),
    ///     _ => println!("too late"),
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub fn cancel(&self, id: JobId) -> Result<CancelOutcome, Error> {
        block_on(calls::cancel(&self.handle, id))
    }

    #[doc = include_str!("docs/cancel_all.md")]
    pub fn cancel_all(&self, filter: JobFilter) -> Result<CancelledAll, Error> {
        block_on(calls::cancel_all(&self.handle, filter))
    }

    #[doc = include_str!("docs/requeue.md")]
    pub fn requeue(&self, id: JobId) -> Result<RequeueOutcome, Error> {
        block_on(calls::requeue(&self.handle, id))
    }

    #[doc = include_str!("docs/requeue_all.md")]
    pub fn requeue_all(&self, filter: JobFilter) -> Result<RequeuedAll, Error> {
        block_on(calls::requeue_all(&self.handle, filter))
    }

    #[doc = include_str!("docs/run_now.md")]
    pub fn run_now(&self, id: JobId) -> Result<RunNowOutcome, Error> {
        block_on(calls::run_now(&self.handle, id))
    }

    #[doc = include_str!("docs/run_now_all.md")]
    pub fn run_now_all(&self, filter: JobFilter) -> Result<RunNowAll, Error> {
        block_on(calls::run_now_all(&self.handle, filter))
    }

    #[doc = include_str!("docs/delete.md")]
    pub fn delete(&self, id: JobId) -> Result<DeleteOutcome, Error> {
        block_on(calls::delete(&self.handle, id))
    }

    #[doc = include_str!("docs/delete_all.md")]
    pub fn delete_all(&self, filter: JobFilter) -> Result<DeletedAll, Error> {
        block_on(calls::delete_all(&self.handle, filter))
    }

    #[doc = include_str!("docs/as_user.md")]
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

    #[doc = include_str!("docs/pause_kind.md")]
    pub fn pause_kind(&self, kind: &str) -> Result<bool, Error> {
        block_on(calls::pause_kind(&self.handle, kind))
    }

    #[doc = include_str!("docs/resume_kind.md")]
    pub fn resume_kind(&self, kind: &str) -> Result<bool, Error> {
        block_on(calls::resume_kind(&self.handle, kind))
    }

    #[doc = include_str!("docs/paused_kinds.md")]
    pub fn paused_kinds(&self) -> Result<Vec<PausedKind>, Error> {
        block_on(self.handle.run(ListPausedKinds))
    }

    #[doc = include_str!("docs/job.md")]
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
    pub fn job(&self, id: JobId) -> Result<Option<JobInfo>, Error> {
        block_on(self.handle.run(ReadJob(id.get())))
    }

    #[doc = include_str!("docs/jobs.md")]
    ///
    /// # Example
    /// ```no_run
    /// # fn example(queue: &venturi::blocking::Queue) -> Result<(), venturi::Error> {
    /// use venturi::{JobFilter, JobStatus};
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

    #[doc = include_str!("docs/journal.md")]
    pub fn journal(&self, id: JobId, after: Option<Cursor>) -> Result<JournalPage, Error> {
        block_on(calls::journal(&self.handle, id, after))
    }

    #[doc = include_str!("docs/stats.md")]
    pub fn stats(&self) -> Result<Stats, Error> {
        block_on(self.handle.run(CountJobs))
    }

    #[doc = include_str!("docs/stats_up_to.md")]
    pub fn stats_up_to(&self, most: u32) -> Result<Stats, Error> {
        block_on(calls::stats_up_to(&self.handle, most))
    }

    #[doc = include_str!("docs/workers.md")]
    pub fn workers(&self) -> Result<Vec<WorkerClaims>, Error> {
        block_on(self.handle.run(ListWorkers))
    }
}
