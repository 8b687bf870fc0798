//! Jobs, steps and signals of [venturi] in the transactions of sqlx 0.8.
//!
//! ```
//! use sqlx::PgPool;
//! use venturi::r#async::prelude::*;
//! use venturi_queue_sqlx08::{Enqueue, Sqlx};
//! # #[derive(serde::Serialize, serde::Deserialize)]
//! # struct Ship { order: i64 }
//! # impl venturi::Task for Ship { const KIND: &'static str = "ship"; type Carry = (); }
//!
//! async fn order(pool: &PgPool) -> Result<(), Box<dyn std::error::Error>> {
//!     let mut tx = pool.begin().await?;
//!     let order = sqlx::query_scalar("INSERT INTO orders DEFAULT VALUES RETURNING id").fetch_one(&mut *tx).await?;
//!     tx.enqueue(Ship { order }).await?;
//!     Ok(tx.commit().await?)
//! }
//!
//! async fn ship(_: Ship, context: &mut Context, pool: &PgPool) -> Result<(), TaskError> {
//!     let mut tx = pool.begin().await?;
//!     context.step_via(&mut Sqlx(&mut tx), "reserve", async |tx| {
//!         sqlx::query("UPDATE stock SET pieces = pieces - 1").execute(&mut **tx).await?;
//!         Ok(())
//!     }).await?;
//!     tx.commit().await?;
//!
//!     let mut tx = pool.begin().await?;
//!     sqlx::query("INSERT INTO parcels DEFAULT VALUES").execute(&mut *tx).await?;
//!     context.complete_via(&mut Sqlx(&mut tx)).await?;
//!     Ok(tx.commit().await?)
//! }
//!
//! fn worker(pool: PgPool) -> Result<Worker<PgPool>, venturi::Error> {
//!     let database = venturi_queue_sqlx08::database(&pool)?;
//!     Worker::recommended(pool).database(database).register_fn(ship).spawner(tokio::spawn).build()
//! }
//! ```
//!
//! # Timeouts
//!
//! When a run exceeds its timeout, venturi drops its future, the pool of sqlx rolls the transaction back, and the job is retried.
//! The rollback waits for a statement that is still running. So begin a transaction whose statements may hang with
//! `SET LOCAL statement_timeout = '30s'`.
//!
//! # Without a transaction
//!
//! A connection can enqueue one job or send a signal. `step_via`, `complete_via` and `enqueue_many_with` reject it.
//! A pool has [`enqueue`](Enqueue::enqueue), but is no session:
//!
//! ```compile_fail,E0308
//! fn lend(pool: &mut sqlx::PgPool) {
//!     venturi_queue_sqlx08::Sqlx(pool);
//! }
//! ```
//!
//! Prefer `pool.enqueue` or a transaction to a bare connection from `pool.acquire()`. After a
//! request that was dropped during `begin`, sqlx 0.8 lends that connection inside a transaction
//! which nobody commits. That affects your own statements, too, and sqlx 0.9.1 has the fix.
//!
//! # Behind PgBouncer
//!
//! venturi keeps a statement prepared only on a connection on which you have prepared one. A call
//! then takes one round trip.
//!
//! If PgBouncer keeps no prepared statements, each of your queries needs `.persistent(false)`. sqlx
//! then parses and runs a statement in two round trips, which may reach different connections of
//! the server. So **always use a transaction** there. Send and return enums as text there
//! (`$1::mood`, `mood::text`), because sqlx 0.8 keeps the statements prepared with which it looks
//! up a type.

mod database;
mod enqueue;
mod session;

pub use database::database;
pub use enqueue::Enqueue;
pub use session::Sqlx;

/// If a request is dropped during `begin`, this version of sqlx lends its connection again inside
/// that transaction. The next rollback would then undo a statement that seemed to be committed.
const POOL_ENDS_TRANSACTIONS: bool = false;

/// This version of sqlx takes any text as SQL.
fn trusted(sql: &str) -> &str {
    sql
}
