//! Enqueues in the application's transaction without a `Queue`.

use super::session::{Async, Session};
use crate::error::Error;
use crate::job::enqueued::Enqueued;
use crate::job::submit::Submit;
use crate::job::task::Task;
use crate::queue::by_search_path;
use crate::queue::raw_job::RawJob;

/// As [`Queue::enqueue_with`](super::Queue::enqueue_with), for code that has a connection but no `Queue`.
///
/// The job goes into the first schema on the connection's `search_path` in which venturi is installed, or else into `venturi`. So
/// each test can have its own schema. Finding it takes one more round trip. The settings are the defaults of a queue.
///
/// ```no_run
/// # async fn example(client: &mut tokio_postgres::Client, receipt: impl venturi::Task) -> Result<(), venturi::TaskError> {
/// let mut transaction = client.transaction().await?;
/// venturi::r#async::enqueue_with(&mut transaction, receipt).await?;
/// transaction.commit().await?;
/// # Ok(())
/// # }
/// ```
///
/// # Errors
/// As that method. [`ErrorKind::SchemaMissing`](crate::ErrorKind::SchemaMissing) when there is no such schema.
pub async fn enqueue_with<'a, T: Task>(
    client: &mut impl Session,
    task: impl Into<Submit<'a, T>>,
) -> Result<Enqueued, Error> {
    by_search_path::enqueue(Async(client), task).await
}

/// As [`enqueue_with`], for a job that is given by name and JSON text.
///
/// # Errors
/// As [`enqueue_with`].
pub async fn enqueue_raw_with(client: &mut impl Session, job: RawJob) -> Result<Enqueued, Error> {
    by_search_path::enqueue_raw(Async(client), job).await
}
