//! `tx.enqueue(task)`.

use sea_orm::{DatabaseConnection, DatabaseTransaction};
use venturi::r#async::enqueue_with;
use venturi::enqueue::Enqueued;
use venturi::{Error, Submit, Task};

use crate::SeaOrm;

/// Adds `tx.enqueue(task)` to the transactions and connections of SeaORM.
pub trait Enqueue {
    /// Stores a job in this transaction. The job appears, and wakes a worker, when you commit. A
    /// `DatabaseConnection` commits it at once. It panics unless it is to PostgreSQL.
    ///
    /// This is [`enqueue_with`], which needs no `Queue`. It uses the first schema of venturi on the connection's
    /// `search_path`, or else `venturi`.
    ///
    /// # Errors
    /// As [`enqueue_with`].
    fn enqueue<'a, T: Task>(
        &self,
        task: impl Into<Submit<'a, T>> + Send,
    ) -> impl Future<Output = Result<Enqueued, Error>> + Send;
}

impl Enqueue for DatabaseTransaction {
    async fn enqueue<'a, T: Task>(&self, task: impl Into<Submit<'a, T>> + Send) -> Result<Enqueued, Error> {
        enqueue_with(&mut SeaOrm(self), task).await
    }
}

impl Enqueue for DatabaseConnection {
    async fn enqueue<'a, T: Task>(&self, task: impl Into<Submit<'a, T>> + Send) -> Result<Enqueued, Error> {
        venturi_queue_sqlx::Enqueue::enqueue(self.get_postgres_connection_pool(), task).await
    }
}
