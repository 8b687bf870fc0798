//! Jobs, steps and signals of [venturi] in the transactions of diesel-async.
//!
//! ```
//! use diesel::sql_query;
//! use diesel_async::pooled_connection::bb8::Pool;
//! use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
//! use venturi::r#async::{CompleteIn, Steps};
//! use venturi::{Context, Outcome, TaskError};
//! use venturi_queue_diesel_async::{DieselAsync, Enqueue};
//! # #[derive(serde::Serialize, serde::Deserialize)]
//! # struct Ship { order: i64 }
//! # impl venturi::Task for Ship { const KIND: &'static str = "ship"; type Carry = (); }
//!
//! async fn order(connection: &mut AsyncPgConnection) -> Result<(), Box<dyn std::error::Error + Send + Sync>> {
//!     connection.transaction(async |tx| {
//!         sql_query("INSERT INTO orders (id) VALUES (7)").execute(tx).await?;
//!         tx.enqueue(Ship { order: 7 }).await?;
//!         Ok(())
//!     }).await
//! }
//!
//! async fn handle(context: &mut Context<()>, pool: &Pool<AsyncPgConnection>) -> Result<Outcome, TaskError> {
//!     let mut connection = pool.get().await?;
//!     connection.transaction(async |tx| {
//!         context.step_via(&mut DieselAsync(tx), "reserve", async |tx| {
//!             Ok(sql_query("UPDATE stock SET pieces = pieces - 1").execute(&mut **tx).await?)
//!         }).await
//!     }).await?;
//!
//!     connection.transaction(async |tx| {
//!         sql_query("INSERT INTO parcels DEFAULT VALUES").execute(tx).await?;
//!         context.complete_via(&mut DieselAsync(tx)).await?;
//!         Ok(Outcome::completed())
//!     }).await
//! }
//! ```
//!
//! # Timeouts
//!
//! When a run exceeds its timeout, venturi drops its future, but diesel-async leaves the
//! transaction open. bb8 closes such a connection at once, which rolls it back. With deadpool, the
//! server does so one lease after `step_via` or `complete_via`. The job is then retried.
//!
//! With any pool, the rollback waits for a statement that is still running. So begin a transaction
//! whose statements may hang with `SET LOCAL statement_timeout = '30s'`.
//!
//! # Without a transaction
//!
//! A connection can enqueue one job or send a signal. `step_via`, `complete_via` and `enqueue_many_with` reject it.
//! A pool does not compile:
//!
//! ```compile_fail,E0308
//! use diesel_async::pooled_connection::bb8::Pool;
//!
//! fn lend(pool: &mut Pool<diesel_async::AsyncPgConnection>) {
//!     venturi_queue_diesel_async::DieselAsync(pool);
//! }
//! ```
//!
//! A connection from the pool does:
//!
//! ```
//! use diesel_async::pooled_connection::bb8::Pool;
//!
//! async fn lend(pool: &mut Pool<diesel_async::AsyncPgConnection>) -> Result<(), Box<dyn std::error::Error>> {
//!     let mut connection = pool.get().await?;
//!     venturi_queue_diesel_async::DieselAsync(&mut connection);
//!     Ok(())
//! }
//! ```
//!
//! # Behind PgBouncer
//!
//! The usual statements of venturi stay in the cache of their connection, so a call takes one round
//! trip. Without the cache, diesel-async prepares each statement under a name, runs it, and closes
//! it. In transaction mode that works inside a transaction. Outside of one, PgBouncer has to keep
//! prepared statements, which it can since version 1.21. That also holds for the two statements
//! with which diesel-async sets up each connection.
//!
//! If PgBouncer keeps no prepared statements, your own queries need `set_prepared_statement_cache_size(CacheSize::Disabled)` on
//! each connection. Send and return enums as text there (`$1::mood`, `mood::text`), because the statements that look up a type
//! stay prepared even without the cache.

mod enqueue;
mod query;
mod sqlstate;

use std::fmt;
use std::ops::{Deref, DerefMut};

use diesel::pg::Pg;
use diesel_async::{AnsiTransactionManager, AsyncConnectionCore, AsyncPgConnection, TransactionManager};
use venturi::r#async::Session;
use venturi::session::{ClientError, Rows, Statement};

pub use crate::enqueue::Enqueue;
use crate::query::TextQuery;
use crate::sqlstate::with_sqlstate;

/// Lends a connection to venturi, with the transaction that it is in: `DieselAsync(tx)`.
///
/// It derefs to the connection, so queries take `&mut **tx` in the work of a step.
pub struct DieselAsync<'a>(pub &'a mut AsyncPgConnection);

impl Session for DieselAsync<'_> {
    async fn run_statement(&mut self, statement: &Statement<'_>) -> Result<Rows, ClientError> {
        run(self.0, statement).await
    }

    fn is_in_transaction(&mut self) -> bool {
        matches!(AnsiTransactionManager::transaction_manager_status_mut(self.0).transaction_depth(), Ok(Some(_)))
    }
}

/// Lends a shared reference, so that enqueues and signals can be joined with other queries on one connection.
///
/// ```
/// use venturi::r#async::enqueue_with;
/// use venturi_queue_diesel_async::DieselAsyncRef;
///
/// async fn enqueue(connection: &diesel_async::AsyncPgConnection, task: impl venturi::Task) -> Result<(), venturi::Error> {
///     enqueue_with(&mut DieselAsyncRef::new(connection), task).await.map(drop)
/// }
/// ```
///
/// `enqueue_many_with`, steps and completions refuse it, because the rollback to a savepoint would undo the joined queries, too.
pub struct DieselAsyncRef<'a>(&'a AsyncPgConnection);

impl<'a> DieselAsyncRef<'a> {
    /// Lends this connection, with the transaction that it is in.
    #[must_use]
    pub fn new(connection: &'a AsyncPgConnection) -> Self {
        Self(connection)
    }
}

impl Session for DieselAsyncRef<'_> {
    async fn run_statement(&mut self, statement: &Statement<'_>) -> Result<Rows, ClientError> {
        const NOT_SUPPORTED: &str = "0A000";
        if statement.sql().starts_with("SAVEPOINT") {
            let advice = "this call needs the connection for itself; pass `DieselAsync` instead of `DieselAsyncRef`";
            return Err(ClientError::new(advice, Some(NOT_SUPPORTED)));
        }
        run(&mut self.0, statement).await
    }
}

async fn run(
    connection: &mut impl AsyncConnectionCore<Backend = Pg>,
    statement: &Statement<'_>,
) -> Result<Rows, ClientError> {
    TextQuery::new(statement).values(connection).await.map(Rows::from_iter).map_err(with_sqlstate)
}

impl Deref for DieselAsync<'_> {
    type Target = AsyncPgConnection;

    fn deref(&self) -> &AsyncPgConnection {
        self.0
    }
}

impl DerefMut for DieselAsync<'_> {
    fn deref_mut(&mut self) -> &mut AsyncPgConnection {
        self.0
    }
}

impl fmt::Debug for DieselAsync<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("DieselAsync").finish_non_exhaustive()
    }
}

impl fmt::Debug for DieselAsyncRef<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("DieselAsyncRef").finish_non_exhaustive()
    }
}
