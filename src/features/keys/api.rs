//! Waiting for a job, and short forms for keys: the methods of both `Queue`s.

use std::time::Duration;

use super::calls;
use crate::error::Error;
use crate::features::admin::outcomes::CancelOutcome;
use crate::features::workflow::recipient::Recipient;
use crate::job::dedup_key::DedupKey;
use crate::job::ended::{Attaches, Ended};
use crate::job::info::JobInfo;
use crate::job::task::Task;

#[cfg(feature = "blocking")]
use crate::driver::block_on;

/// # Waiting for a job, and short forms for keys
#[cfg(feature = "async")]
impl crate::r#async::Queue {
    /// Waits until a job of this task has ended, as [`call`](Self::call) does. Any process can wait.
    ///
    /// With a `timeout` of zero it checks once, which takes a second at most. Wait for a job only after the transaction
    /// that stores it is committed. Until then it is [`Ended::Gone`](crate::Ended::Gone).
    ///
    /// # Errors
    /// As [`call`](Self::call) after the job is stored. [`ErrorKind::Config`](crate::ErrorKind::Config) when the job has another
    /// kind than `T`. A former name of the kind is fine.
    pub async fn wait<T: Attaches>(
        &self,
        job: impl Into<Recipient>,
        timeout: Duration,
    ) -> Result<Ended<T::Attachment>, Error> {
        calls::wait::<T>(&self.handle, job.into(), timeout).await
    }

    /// The job of this task, also under a former name, that was enqueued with this [once key](crate::Submit::once).
    ///
    /// A key finds its job during the key's period, or until the job completes if that is later. If
    /// a later job has taken the key, it finds that one.
    ///
    /// # Errors
    /// As [`job`](Self::job). [`ErrorKind::DedupKey`](crate::ErrorKind::DedupKey) when no job could have such a key.
    pub async fn job_by_key<T: Task>(&self, key: impl Into<DedupKey>) -> Result<Option<JobInfo>, Error> {
        self.current_job(Recipient::key::<T>(key)).await
    }

    /// As [`wait`](Self::wait), for the job with this once key. Without such a job, it returns [`Ended::Gone`] at once.
    ///
    /// # Errors
    /// As [`job_by_key`](Self::job_by_key) and [`wait`](Self::wait).
    pub async fn wait_by_key<T: Attaches>(
        &self,
        key: impl Into<DedupKey>,
        timeout: Duration,
    ) -> Result<Ended<T::Attachment>, Error> {
        self.wait::<T>(Recipient::key::<T>(key), timeout).await
    }

    /// As [`cancel`](Self::cancel), for the job with this once key.
    ///
    /// # Errors
    /// As [`job_by_key`](Self::job_by_key) and [`cancel`](Self::cancel).
    pub async fn cancel_by_key<T: Task>(&self, key: impl Into<DedupKey>) -> Result<CancelOutcome, Error> {
        self.cancel(Recipient::key::<T>(key)).await
    }
}

/// # Waiting for a job, and short forms for keys
#[cfg(feature = "blocking")]
impl crate::blocking::Queue {
    /// Waits until a job of this task has ended, as [`call`](Self::call) does. Any process can wait.
    ///
    /// With a `timeout` of zero it checks once, which takes a second at most. Wait for a job only after the transaction
    /// that stores it is committed. Until then it is [`Ended::Gone`](crate::Ended::Gone).
    ///
    /// # Errors
    /// As [`call`](Self::call) after the job is stored. [`ErrorKind::Config`](crate::ErrorKind::Config) when the job has another
    /// kind than `T`. A former name of the kind is fine.
    pub fn wait<T: Attaches>(
        &self,
        job: impl Into<Recipient>,
        timeout: Duration,
    ) -> Result<Ended<T::Attachment>, Error> {
        block_on(calls::wait::<T>(&self.handle, job.into(), timeout))
    }

    /// The job of this task, also under a former name, that was enqueued with this [once key](crate::Submit::once).
    ///
    /// A key finds its job during the key's period, or until the job completes if that is later. If
    /// a later job has taken the key, it finds that one.
    ///
    /// # Errors
    /// As [`job`](Self::job). [`ErrorKind::DedupKey`](crate::ErrorKind::DedupKey) when no job could have such a key.
    pub fn job_by_key<T: Task>(&self, key: impl Into<DedupKey>) -> Result<Option<JobInfo>, Error> {
        self.current_job(Recipient::key::<T>(key))
    }

    /// As [`wait`](Self::wait), for the job with this once key. Without such a job, it returns [`Ended::Gone`] at once.
    ///
    /// # Errors
    /// As [`job_by_key`](Self::job_by_key) and [`wait`](Self::wait).
    pub fn wait_by_key<T: Attaches>(
        &self,
        key: impl Into<DedupKey>,
        timeout: Duration,
    ) -> Result<Ended<T::Attachment>, Error> {
        self.wait::<T>(Recipient::key::<T>(key), timeout)
    }

    /// As [`cancel`](Self::cancel), for the job with this once key.
    ///
    /// # Errors
    /// As [`job_by_key`](Self::job_by_key) and [`cancel`](Self::cancel).
    pub fn cancel_by_key<T: Task>(&self, key: impl Into<DedupKey>) -> Result<CancelOutcome, Error> {
        self.cancel(Recipient::key::<T>(key))
    }
}
