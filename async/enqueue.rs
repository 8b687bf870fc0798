//! Enqueues in the application's transaction without a `Queue`.

use tokio_postgres::{Client, Transaction};

use super::session::{Async, Session, Shared};
use crate::error::Error;
use crate::job::enqueued::Enqueued;
use crate::job::submit::Submit;
use crate::job::task::Task;
use crate::queue::by_search_path;
use crate::queue::raw_job::RawJob;

/// Adds `tx.enqueue(task)` to the transactions and clients of tokio-postgres. The prelude has it.
///
/// ```no_run
/// use venturi::r#async::prelude::*;
///
/// # use tokio_postgres::Client;
/// # async fn example(client: &mut Client, receipt: impl Task) -> Result<(), TaskError> {
/// let tx = client.transaction().await?;
/// tx.enqueue(receipt).await?;
/// tx.commit().await?;
/// # Ok(())
/// # }
/// ```
pub trait Enqueue {
    /// Stores a job in this transaction. The job appears, and wakes a worker, when you commit.
    ///
    /// This is [`enqueue_with`], which needs no `Queue`.
    ///
    /// # Errors
    /// As [`enqueue_with`].
    fn enqueue<'a, T: Task>(
        &self,
        task: impl Into<Submit<'a, T>> + Send,
    ) -> impl Future<Output = Result<Enqueued, Error>> + Send;
}

impl Enqueue for Client {
    async fn enqueue<'a, T: Task>(&self, task: impl Into<Submit<'a, T>> + Send) -> Result<Enqueued, Error> {
        enqueue_with(&mut Shared(self), task).await
    }
}

impl Enqueue for Transaction<'_> {
    async fn enqueue<'a, T: Task>(&self, task: impl Into<Submit<'a, T>> + Send) -> Result<Enqueued, Error> {
        enqueue_with(&mut Shared(self), task).await
    }
}

/// As [`Queue::enqueue_with`](super::Queue::enqueue_with), for code that has a connection but no `Queue`.
///
/// The job goes into the first schema on the connection's `search_path` in which venturi is installed, or else into `venturi`. So
/// each test can have its own schema. The first call of a process asks for that schema, and later
/// ones take one round trip.
///
/// The job gets its trace context from the `trace_with` of any queue of this process. The `Metrics`
/// of a queue or a worker of its schema count it. All other settings are the defaults of a queue.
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
