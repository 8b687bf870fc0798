//! Handlers: the code that does the work of a job, what it gets, and what it returns.
//!
//! Each front-end exports its own trait as `Handler`. Both are defined here, because neither needs a thread or an
//! executor.
#![deny(clippy::disallowed_methods)]

pub(crate) mod batch;
pub(crate) mod cancellation;
pub(crate) mod context;
pub(crate) mod crash;
pub(crate) mod current;
pub(crate) mod ending;
#[cfg(feature = "driver")]
pub(crate) mod function;
pub(crate) mod middleware;
pub(crate) mod outcome;
pub(crate) mod output;
pub(crate) mod queries;
pub(crate) mod report;
pub(crate) mod request;
pub(crate) mod run;
#[cfg(any(feature = "async", feature = "blocking"))]
pub(crate) mod sealed;
pub(crate) mod steps;

use crate::job::task::Task;
use batch::BatchJob;
use context::Context;
use outcome::{Outcome, TaskError};

/// Does the work of a task on a thread.
///
/// A handler may block. It must be idempotent, because a job runs again after a crash, a lost connection or a timeout.
/// `S` is the state that all handlers of a worker share. You give it to the worker.
///
/// An `Err` counts as a failure. The job is retried with backoff, unless the error is [`TaskError::permanent`]. A panic
/// is caught, and the worker's panic policy applies.
#[cfg(feature = "driver")]
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be run by a blocking worker whose state is `{S}`",
    note = "implement `venturi::blocking::Handler<{S}>` for it, or pass a function to `register_fn`"
)]
pub trait BlockingHandler<S = ()>: Task {
    /// Does the work of one run.
    ///
    /// # Errors
    /// The reason of the failure. `?` turns any error into a retryable one.
    fn handle(&self, context: &mut Context<Self::Carry>, state: &S) -> Result<Outcome, TaskError>;
}

/// Does the work of a task in a future.
///
/// The future runs on the application's executor, so it must not block. It must be idempotent, because a job runs again
/// after a crash, a lost connection or a timeout. `S` is the state that all handlers of a worker share. You give it to
/// the worker.
///
/// An `Err` counts as a failure. The job is retried with backoff, unless the error is [`TaskError::permanent`]. A panic
/// is caught, and the worker's panic policy applies.
///
/// # Cancellation
/// The future is dropped when the run reaches its timeout. At a shutdown, the handler first gets a signal to stop, and
/// the future is dropped after the shutdown timeout. If the future has started work elsewhere, your code must stop
/// that work.
#[cfg(feature = "async")]
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be run by an async worker whose state is `{S}`",
    note = "implement `venturi::r#async::Handler<{S}>` for it, or pass a function to `register_fn`"
)]
pub trait AsyncHandler<S = ()>: Task {
    /// Does the work of one run.
    ///
    /// # Errors
    /// The reason of the failure. `?` turns any error into a retryable one.
    fn handle(
        &self,
        context: &mut Context<Self::Carry>,
        state: &S,
    ) -> impl Future<Output = Result<Outcome, TaskError>> + Send;
}

/// Does the work of many jobs in one call, on a thread. Use it for bulk APIs and bulk inserts.
///
/// ```
/// # use venturi::work::{Batch, BatchJob};
/// # use venturi::{Task, TaskError};
/// # use venturi::blocking::{BatchHandler, Worker};
/// # #[derive(serde::Serialize, serde::Deserialize)]
/// # struct Index { text: String }
/// # impl Task for Index { const KIND: &'static str = "index"; type Carry = (); }
/// # fn index_all(texts: &[&str]) -> std::io::Result<()> { Ok(()) }
/// impl BatchHandler<()> for Index {
///     fn handle_batch(jobs: &mut [BatchJob<Self>], _: &()) -> Result<(), TaskError> {
///         let texts: Vec<&str> = jobs.iter().map(|job| job.task().text.as_str()).collect();
///         index_all(&texts)?;
///         jobs.iter_mut().for_each(BatchJob::complete);
///         Ok(())
///     }
/// }
///
/// let worker = Worker::builder(()).register_batch::<Index>(Batch::up_to(500));
/// ```
#[cfg(feature = "driver")]
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be run in batches by a blocking worker whose state is `{S}`",
    note = "implement `venturi::blocking::BatchHandler<{S}>` for it"
)]
pub trait BlockingBatchHandler<S = ()>: Task {
    /// Does the work of these jobs. There is at least one.
    ///
    /// Give each job its outcome with [`BatchJob::end`](crate::BatchJob::end), or complete them with `complete_in`. A job without an
    /// outcome has failed. After a panic, such jobs run again one by one, and only the job that panics alone counts a failure.
    /// `docs/guides/batches.md` has the details.
    ///
    /// # Errors
    /// The jobs that have no outcome return in smaller batches, at once if the error is permanent.
    /// Only a job that fails alone dies, unless the kind has just one attempt.
    fn handle_batch(jobs: &mut [BatchJob<Self>], state: &S) -> Result<(), TaskError>;
}

/// Does the work of many jobs in one future. Use it for bulk APIs and bulk inserts.
///
/// ```
/// # use venturi::work::{Batch, BatchJob};
/// # use venturi::{Task, TaskError};
/// # use venturi::r#async::{BatchHandler, Worker};
/// # #[derive(serde::Serialize, serde::Deserialize)]
/// # struct Index { text: String }
/// # impl Task for Index { const KIND: &'static str = "index"; type Carry = (); }
/// # async fn index_all(texts: &[&str]) -> std::io::Result<()> { Ok(()) }
/// impl BatchHandler<()> for Index {
///     async fn handle_batch(jobs: &mut [BatchJob<Self>], _: &()) -> Result<(), TaskError> {
///         let texts: Vec<&str> = jobs.iter().map(|job| job.task().text.as_str()).collect();
///         index_all(&texts).await?;
///         jobs.iter_mut().for_each(BatchJob::complete);
///         Ok(())
///     }
/// }
///
/// let worker = Worker::builder(()).register_batch::<Index>(Batch::up_to(500));
/// ```
#[cfg(feature = "async")]
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be run in batches by an async worker whose state is `{S}`",
    note = "implement `venturi::r#async::BatchHandler<{S}>` for it"
)]
pub trait AsyncBatchHandler<S = ()>: Task {
    /// Does the work of these jobs. There is at least one.
    ///
    /// Give each job its outcome with [`BatchJob::end`](crate::BatchJob::end), or complete them with `complete_in`. A job without an
    /// outcome has failed. After a panic, such jobs run again one by one, and only the job that panics alone counts a failure.
    /// `docs/guides/batches.md` has the details.
    ///
    /// # Errors
    /// The jobs that have no outcome return in smaller batches, at once if the error is permanent.
    /// Only a job that fails alone dies, unless the kind has just one attempt.
    fn handle_batch(jobs: &mut [BatchJob<Self>], state: &S) -> impl Future<Output = Result<(), TaskError>> + Send;
}
