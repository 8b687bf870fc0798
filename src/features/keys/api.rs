//! Jobs by their once keys: the methods of both `Queue`s.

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

/// # Jobs by their once keys
#[cfg(feature = "async")]
impl crate::r#async::Queue {
    /// The job of this task, also under a former name, that was enqueued with this [once key](crate::Submit::once).
    ///
    /// A key finds its job during the key's period, or until the job completes if that is later. If
    /// a later job has taken the key, it finds that one.
    ///
    /// # Errors
    /// As [`job`](Self::job). [`ErrorKind::DedupKey`](crate::ErrorKind::DedupKey) when no job could have such a key.
    pub async fn job_by_key<T: Task>(&self, key: impl Into<DedupKey>) -> Result<Option<JobInfo>, Error> {
        calls::job(&self.handle, Recipient::key::<T>(key)).await
    }

    /// As [`job_by_key`](Self::job_by_key), for a program that doesn't have the task type.
    ///
    /// # Errors
    /// As [`job_by_key`](Self::job_by_key).
    pub async fn job_by_raw_key(&self, kind: &str, key: impl Into<DedupKey>) -> Result<Option<JobInfo>, Error> {
        calls::job(&self.handle, Recipient::raw_key(kind, key)).await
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
        calls::wait::<T>(&self.handle, Recipient::key::<T>(key), timeout).await
    }

    /// As [`cancel`](Self::cancel), for the job with this once key. The key stays taken for the rest of its period.
    ///
    /// It also cancels the jobs that had the key before, if they are unfinished or dead.
    ///
    /// # Errors
    /// As [`job_by_key`](Self::job_by_key) and [`cancel`](Self::cancel).
    pub async fn cancel_by_key<T: Task>(&self, key: impl Into<DedupKey>) -> Result<CancelOutcome, Error> {
        calls::cancel(&self.handle, Recipient::key::<T>(key)).await
    }
}

/// # Jobs by their once keys
#[cfg(feature = "blocking")]
impl crate::blocking::Queue {
    /// The job of this task, also under a former name, that was enqueued with this [once key](crate::Submit::once).
    ///
    /// A key finds its job during the key's period, or until the job completes if that is later. If
    /// a later job has taken the key, it finds that one.
    ///
    /// # Errors
    /// As [`job`](Self::job). [`ErrorKind::DedupKey`](crate::ErrorKind::DedupKey) when no job could have such a key.
    pub fn job_by_key<T: Task>(&self, key: impl Into<DedupKey>) -> Result<Option<JobInfo>, Error> {
        block_on(calls::job(&self.handle, Recipient::key::<T>(key)))
    }

    /// As [`job_by_key`](Self::job_by_key), for a program that doesn't have the task type.
    ///
    /// # Errors
    /// As [`job_by_key`](Self::job_by_key).
    pub fn job_by_raw_key(&self, kind: &str, key: impl Into<DedupKey>) -> Result<Option<JobInfo>, Error> {
        block_on(calls::job(&self.handle, Recipient::raw_key(kind, key)))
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
        block_on(calls::wait::<T>(&self.handle, Recipient::key::<T>(key), timeout))
    }

    /// As [`cancel`](Self::cancel), for the job with this once key. The key stays taken for the rest of its period.
    ///
    /// It also cancels the jobs that had the key before, if they are unfinished or dead.
    ///
    /// # Errors
    /// As [`job_by_key`](Self::job_by_key) and [`cancel`](Self::cancel).
    pub fn cancel_by_key<T: Task>(&self, key: impl Into<DedupKey>) -> Result<CancelOutcome, Error> {
        block_on(calls::cancel(&self.handle, Recipient::key::<T>(key)))
    }
}
