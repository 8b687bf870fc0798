//! `tx.enqueue(task)`. The packages for both versions of sqlx have this file.

use sqlx::{PgConnection, PgPool};
use venturi::r#async::enqueue_with;
use venturi::enqueue::Enqueued;
use venturi::internal::into_enqueue_error;
use venturi::{Error, Submit, Task};

use crate::Sqlx;
use crate::session::with_sqlstate;

/// Adds `tx.enqueue(task)` to the transactions, connections and pools of sqlx.
pub trait Enqueue {
    /// Stores a job in this transaction. The job appears, and wakes a worker, when you commit. A pool uses a
    /// transaction of its own, and commits it.
    ///
    /// This is [`enqueue_with`], which needs no `Queue`. It uses the first schema of venturi on the connection's
    /// `search_path`, or else `venturi`. Finding that takes a round trip, which `Queue::enqueue_with` saves.
    ///
    /// # Errors
    /// As [`enqueue_with`]. For a pool, [`Unknown`](venturi::ErrorKind::Unknown) means that the job may be stored.
    fn enqueue<'a, T: Task>(
        self,
        task: impl Into<Submit<'a, T>> + Send,
    ) -> impl Future<Output = Result<Enqueued, Error>> + Send;
}

impl Enqueue for &mut PgConnection {
    async fn enqueue<'a, T: Task>(self, task: impl Into<Submit<'a, T>> + Send) -> Result<Enqueued, Error> {
        enqueue_with(&mut Sqlx(self), task).await
    }
}

impl Enqueue for &PgPool {
    async fn enqueue<'a, T: Task>(self, task: impl Into<Submit<'a, T>> + Send) -> Result<Enqueued, Error> {
        // Without a transaction, a pooler might send the parts of one statement to different sessions.
        let mut tx = self.begin().await.map_err(|error| into_enqueue_error(with_sqlstate(error), false))?;
        let enqueued = enqueue_with(&mut Sqlx(&mut tx), task).await?;
        tx.commit().await.map_err(|error| into_enqueue_error(with_sqlstate(error), true))?;
        Ok(enqueued)
    }
}
