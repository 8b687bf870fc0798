//! Jobs, steps and signals of [venturi] in the transactions of SeaORM 2.
//!
//! ```
//! use sea_orm::{ConnectionTrait, DatabaseConnection, TransactionTrait};
//! use venturi::r#async::{CompleteIn, Steps};
//! use venturi::{Context, Outcome, TaskError};
//! use venturi_queue_sea_orm::{Enqueue, SeaOrm};
//! # #[derive(serde::Serialize, serde::Deserialize)]
//! # struct Ship { order: i64 }
//! # impl venturi::Task for Ship { const KIND: &'static str = "ship"; type Carry = (); }
//!
//! async fn order(db: &DatabaseConnection) -> Result<(), Box<dyn std::error::Error>> {
//!     let tx = db.begin().await?;
//!     tx.execute_unprepared("INSERT INTO orders (id) VALUES (7)").await?;
//!     tx.enqueue(Ship { order: 7 }).await?;
//!     Ok(tx.commit().await?)
//! }
//!
//! async fn handle(context: &mut Context<()>, db: &DatabaseConnection) -> Result<Outcome, TaskError> {
//!     let tx = db.begin().await?;
//!     context.step_via(&mut SeaOrm(&tx), "reserve", async |tx| {
//!         tx.execute_unprepared("UPDATE stock SET pieces = pieces - 1").await?;
//!         Ok(())
//!     }).await?;
//!     tx.commit().await?;
//!
//!     let tx = db.begin().await?;
//!     tx.execute_unprepared("INSERT INTO parcels DEFAULT VALUES").await?;
//!     context.complete_via(&mut SeaOrm(&tx)).await?;
//!     tx.commit().await?;
//!     Ok(Outcome::completed())
//! }
//! ```
//!
//! `transaction_async` wraps the error of its closure in a `TransactionError`. In a handler, take the `TaskError` out of it.
//! With `?` alone, a permanent error would be retried.
//!
//! # Timeouts
//!
//! When a run exceeds its timeout, venturi drops its future, the pool of SeaORM rolls the transaction back, and the job is retried.
//! The rollback waits for a statement that is still running. So begin a transaction whose statements may hang with
//! `SET LOCAL statement_timeout = '30s'`.
//!
//! # Without a transaction
//!
//! A `DatabaseConnection` is a pool. It has [`enqueue`](Enqueue::enqueue), but is no session:
//!
//! ```compile_fail,E0308
//! fn lend(pool: &sea_orm::DatabaseConnection) {
//!     venturi_queue_sea_orm::SeaOrm(pool);
//! }
//! ```
//!
//! # Prepared statements
//!
//! SeaORM keeps each statement in the cache of its connection, and so it does with those of venturi. They don't pile up.
//! The server still makes a plan for each of those that read tables, unless `plan_cache_mode` is
//! `force_generic_plan`.
//!
//! If you use that mode, set it before the connection's first call of venturi, for example on the role. If you switch to it later,
//! reconnect or run `DISCARD PLANS`. Otherwise the connection uses earlier plans that look so costly that the JIT compiles each call.
//!
//! # Behind PgBouncer
//!
//! If PgBouncer is in transaction mode and keeps no prepared statements, switch the cache off, and run each query in a transaction.
//! Without the cache, sqlx 0.9.1 fails with "unnamed prepared statement does not exist" when a query returns an enum or another
//! custom type that is new to the connection. So let each connection look up all your types first, here the enum `mood`:
//!
//! ```
//! use sea_orm::sqlx::{Executor, SqlStr};
//! use sea_orm::{ConnectOptions, Database, DatabaseConnection, DbErr};
//!
//! async fn connect_behind_pooler(url: &str) -> Result<DatabaseConnection, DbErr> {
//!     let mut options = ConnectOptions::new(url);
//!     options.map_sqlx_postgres_opts(|connection| connection.statement_cache_capacity(0));
//!     options.map_sqlx_postgres_pool_opts(|pool| {
//!         pool.after_connect(|connection, _| {
//!             Box::pin(async move {
//!                 connection.prepare(SqlStr::from_static("SELECT NULL::mood, NULL::mood[]")).await?;
//!                 Ok(())
//!             })
//!         })
//!     });
//!     Database::connect(options).await
//! }
//! ```
//!
//! The types must exist, so run your migrations over another connection. This hook replaces that of `set_schema_search_path`.

mod enqueue;

use std::ops::Deref;

use sea_orm::{ConnectionTrait, DatabaseTransaction, DbBackend, DbErr, RuntimeErr, Value};
use venturi::r#async::Session;
use venturi::session::{ClientError, Rows, Statement};

pub use crate::enqueue::Enqueue;

/// The database of this connection, for `migrate`, queues and workers. They open connections of their own.
///
/// It has the settings of the pool, as [`venturi_queue_sqlx::database`] describes.
///
/// # Errors
/// As that function.
///
/// # Panics
/// If the connection is not to PostgreSQL.
pub fn database(db: &sea_orm::DatabaseConnection) -> Result<venturi::Database, venturi::Error> {
    venturi_queue_sqlx::database(db.get_postgres_connection_pool())
}

/// Lends a transaction to venturi: `SeaOrm(&tx)`.
///
/// It derefs to the transaction. In the work of a step, pass `tx.0` to the queries of an entity.
#[derive(Debug)]
pub struct SeaOrm<'a>(pub &'a DatabaseTransaction);

impl Session for SeaOrm<'_> {
    async fn run_statement(&mut self, statement: &Statement<'_>) -> Result<Rows, ClientError> {
        let rows = self.0.query_all_raw(without_stale_plan(statement)).await;
        let values = rows.and_then(|rows| rows.iter().map(|row| row.try_get_by_index::<String>(0)).collect());
        values.map_err(with_sqlstate)
    }

    fn is_in_transaction(&mut self) -> bool {
        true
    }
}

/// The planner reads the setting when it estimates the rows. Only in the mode `auto` does it compare costs. With
/// `force_generic_plan` it runs the plan that has this branch, and a high cost would make the JIT compile each call.
const COSTLY_BRANCH: &str = "SELECT '' FROM pg_catalog.generate_series(1, \
    CASE pg_catalog.current_setting('plan_cache_mode') WHEN 'auto' THEN 1000000000000 ELSE 1 END)";

/// SeaORM keeps every statement prepared. After five calls the server may keep a generic plan, made for an empty queue.
///
/// It does so only if that plan looks cheaper than those for given values. So a query that reads
/// tables gets a branch that looks very costly, and that a parameter switches off. A plan for given
/// values does not have this branch.
fn without_stale_plan(statement: &Statement<'_>) -> sea_orm::Statement {
    let mut sql = statement.sql();
    let mut values: Vec<Value> = statement.params().into_iter().map(Value::from).collect();
    if !values.is_empty() && !statement.may_stay_prepared() {
        values.push(false.into());
        sql += &format!("\nUNION ALL {COSTLY_BRANCH} WHERE ${}", values.len());
    }
    sea_orm::Statement::from_sql_and_values(DbBackend::Postgres, sql, values)
}

fn with_sqlstate(error: DbErr) -> ClientError {
    let sqlstate = match &error {
        DbErr::Query(RuntimeErr::SqlxError(cause)) => {
            cause.as_database_error().and_then(|refusal| refusal.code()).map(String::from)
        }
        _ => None,
    };
    ClientError::new(error, sqlstate.as_deref())
}

impl Deref for SeaOrm<'_> {
    type Target = DatabaseTransaction;

    fn deref(&self) -> &DatabaseTransaction {
        self.0
    }
}
