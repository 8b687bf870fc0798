//! `tx.enqueue(task)`.

use diesel_async::AsyncPgConnection;
use venturi::r#async::enqueue_with;
use venturi::enqueue::Enqueued;
use venturi::{Error, Submit, Task};

use crate::DieselAsync;

/// Adds `tx.enqueue(task)` to the transactions and connections of diesel-async.
pub trait Enqueue {
    /// Stores a job in this transaction. The job appears, and wakes a worker, when you commit.
    ///
    /// This is [`enqueue_with`], which needs no `Queue`. It uses the first schema of venturi on the connection's
    /// `search_path`, or else `venturi`.
    ///
    /// # Errors
    /// As [`enqueue_with`].
    fn enqueue<'a, T: Task>(
        &mut self,
        task: impl Into<Submit<'a, T>> + Send,
    ) -> impl Future<Output = Result<Enqueued, Error>> + Send;
}

impl Enqueue for AsyncPgConnection {
    async fn enqueue<'a, T: Task>(&mut self, task: impl Into<Submit<'a, T>> + Send) -> Result<Enqueued, Error> {
        enqueue_with(&mut DieselAsync(self), task).await
    }
}
