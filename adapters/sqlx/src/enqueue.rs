//! `tx.enqueue(task)`. The packages for both versions of sqlx have this file.

use sqlx::{Connection, PgConnection, PgPool};
use venturi::r#async::{Session, enqueue_with};
use venturi::enqueue::Enqueued;
use venturi::internal::into_pool_error;
use venturi::session::{ClientError, Rows, Statement};
use venturi::{Error, Submit, Task};

use crate::session::{fetch, stays_prepared, with_sqlstate};
use crate::{POOL_ENDS_TRANSACTIONS, Sqlx};

/// Adds `tx.enqueue(task)` to the transactions, connections and pools of sqlx.
pub trait Enqueue {
    /// Stores a job in this transaction. The job appears, and wakes a worker, when you commit. A
    /// pool commits it at once.
    ///
    /// This is [`enqueue_with`], which needs no `Queue`. It uses the first schema of venturi on the connection's
    /// `search_path`, or else `venturi`.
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
        let mut connection = self.acquire().await.map_err(|error| into_pool_error(with_sqlstate(error)))?;
        enqueue_with(&mut Committing(&mut connection), task).await
    }
}

/// A connection of a pool, which commits each statement.
struct Committing<'a>(&'a mut PgConnection);

impl Session for Committing<'_> {
    async fn run_statement(&mut self, statement: &Statement<'_>) -> Result<Rows, ClientError> {
        commit(self.0, statement).await.map_err(|error| {
            // The session may have ended after the commit. An error without a code says so.
            let code = error.as_database_error().and_then(|refusal| refusal.code());
            let has_ended = code.is_some_and(|code| code.starts_with("57P") || code.starts_with("08"));
            if has_ended { ClientError::new(error, None) } else { with_sqlstate(error) }
        })
    }
}

async fn commit(connection: &mut PgConnection, statement: &Statement<'_>) -> Result<Rows, sqlx::Error> {
    if POOL_ENDS_TRANSACTIONS && stays_prepared(connection, statement) {
        return fetch(connection, statement).await;
    }
    // Without a transaction, a pooler might send the parts of this statement to different sessions.
    // The commit also ends a transaction that the pool has left open.
    let mut tx = connection.begin().await?;
    let rows = fetch(&mut tx, statement).await?;
    tx.commit().await.map(|()| rows)
}
