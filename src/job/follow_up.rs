//! A job that is stored when another one dies.

use std::fmt;
use std::marker::PhantomData;

use serde::{Deserialize, Serialize};

use crate::error::{Error, ErrorKind};
use crate::job::id::JobId;
use crate::job::task::Task;
use crate::limits::MAX_PAYLOAD;
use crate::text::{self, Json};

/// Names the task that follows when a job dies: see [`Task::follow_up`].
///
/// The database stores it in the transaction that ends the job, whatever the cause is. It has the job's priority and trace context.
/// It has no dedup key, because the database can't run Rust code, and gets its lane from a worker.
/// A retry of the job cancels its follow-up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[must_use]
pub struct FollowUp {
    pub(crate) kind: &'static str,
    pub(crate) on_cancel: bool,
    /// Its task can be decoded from a [`DeadJob`].
    pub(crate) fits: bool,
}

impl FollowUp {
    /// A job of the kind `F` follows each dead job. Its payload is a [`DeadJob`], so declare it as `struct F(DeadJob<YourTask>)`.
    /// A worker's `build` rejects a task that can't be decoded from that.
    pub fn on_dead<F: Task>() -> Self {
        let sample = r#"{"job": 1, "cancelled": false, "error": null, "task": null}"#;
        Self { kind: F::KIND, on_cancel: false, fits: serde_json::from_str::<F>(sample).is_ok() }
    }

    /// It also follows each cancelled job, even one that has never started.
    pub fn or_cancelled(self) -> Self {
        Self { on_cancel: true, ..self }
    }
}

/// True for a payload that the function `job_given_up` has made. Serde writes no such spaces.
pub(crate) fn is_payload_of_follow_up(payload: &Json) -> bool {
    payload.get().starts_with(r#"{"job" : "#)
}

/// The payload of a [`FollowUp`]: a job of the task `T` that is dead or cancelled.
///
/// It is a copy, so it outlasts the job's row.
#[derive(Serialize, Deserialize)]
#[serde(bound = "")]
pub struct DeadJob<T> {
    job: JobId,
    cancelled: bool,
    error: Option<String>,
    /// It stays JSON, because the job may have died of a payload that can't be decoded.
    task: Json,
    #[serde(skip)]
    of: PhantomData<fn() -> T>,
}

impl<T: Task> DeadJob<T> {
    /// Makes one for a test of the follow-up's handler.
    ///
    /// # Errors
    /// [`ErrorKind::Payload`] when the task can't be written as JSON of at most 1 MB.
    pub fn new(job: JobId, task: &T, error: impl Into<String>) -> Result<Self, Error> {
        let task = text::to_json(&format!("the payload of {}", T::KIND), task, MAX_PAYLOAD)?;
        Ok(Self { job, cancelled: false, error: Some(error.into()), task, of: PhantomData })
    }

    /// Decodes the job's task.
    ///
    /// # Errors
    /// [`ErrorKind::Payload`] when the payload does not fit `T`. The job may have died of that.
    pub fn task(&self) -> Result<T, Error> {
        super::decode::from_json(self.payload()).map_err(|cause| {
            let what = format!("the payload of job {} does not fit {}", self.job, T::KIND);
            Error::new(ErrorKind::Payload, what).with_source(super::decode::without_value(cause).into())
        })
    }
}

impl<T> DeadJob<T> {
    /// The job that has ended. Its [journal](crate::blocking::Queue::journal) has its steps, until it is deleted.
    #[must_use]
    pub fn id(&self) -> JobId {
        self.job
    }

    /// The job's task as JSON.
    #[must_use]
    pub fn payload(&self) -> &str {
        self.task.get()
    }

    /// The last error, or the note of the cancellation.
    #[must_use]
    pub fn error(&self) -> Option<&str> {
        self.error.as_deref()
    }

    /// `true` when the job was cancelled. That takes [`FollowUp::or_cancelled`].
    #[must_use]
    pub fn was_cancelled(&self) -> bool {
        self.cancelled
    }
}

impl<T> Clone for DeadJob<T> {
    fn clone(&self) -> Self {
        Self { error: self.error.clone(), task: self.task.clone(), ..*self }
    }
}

impl<T> fmt::Debug for DeadJob<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { job, cancelled, error, .. } = self;
        f.debug_struct("DeadJob")
            .field("id", job)
            .field("cancelled", cancelled)
            .field("error", error)
            .finish_non_exhaustive()
    }
}
