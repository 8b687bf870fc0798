//! Jobs, steps and signals of [venturi] in the transactions of diesel.
//!
//! ```
//! use diesel::{Connection, PgConnection, RunQueryDsl, sql_query};
//! use venturi::blocking::{CompleteIn, Steps};
//! use venturi::{Context, Outcome, TaskError};
//! use venturi_queue_diesel::{Diesel, Enqueue};
//! # #[derive(serde::Serialize, serde::Deserialize)]
//! # struct Ship { order: i64 }
//! # impl venturi::Task for Ship { const KIND: &'static str = "ship"; type Carry = (); }
//!
//! fn order(connection: &mut PgConnection) -> Result<(), Box<dyn std::error::Error>> {
//!     connection.transaction(|tx| {
//!         sql_query("INSERT INTO orders (id) VALUES (7)").execute(tx)?;
//!         tx.enqueue(Ship { order: 7 })?;
//!         Ok(())
//!     })
//! }
//!
//! fn handle(context: &mut Context<()>, connection: &mut PgConnection) -> Result<Outcome, TaskError> {
//!     connection.transaction(|tx| {
//!         context.step_via(&mut Diesel(tx), "reserve", |tx| {
//!             Ok(sql_query("UPDATE stock SET pieces = pieces - 1").execute(&mut **tx)?)
//!         })
//!     })?;
//!
//!     connection.transaction(|tx| {
//!         sql_query("INSERT INTO parcels DEFAULT VALUES").execute(tx)?;
//!         context.complete_via(&mut Diesel(tx))?;
//!         Ok(Outcome::completed())
//!     })
//! }
//! ```
//!
//! # Timeouts
//!
//! A blocking handler continues after its timeout, and keeps its transaction. After `step_via` or
//! `complete_via`, the server rolls that transaction back when it has paused for one lease, and the
//! job is retried. Begin a transaction whose statements may hang with
//! `SET LOCAL statement_timeout = '30s'`.
//!
//! # Without a transaction
//!
//! A connection can enqueue one job or send a signal. `step_via`, `complete_via` and `enqueue_many_with` reject it.
//! A pool does not compile:
//!
//! ```compile_fail,E0308
//! use diesel::r2d2::{ConnectionManager, Pool};
//!
//! fn lend(pool: &mut Pool<ConnectionManager<diesel::PgConnection>>) {
//!     venturi_queue_diesel::Diesel(pool);
//! }
//! ```
//!
//! A connection from the pool does:
//!
//! ```
//! use diesel::r2d2::{ConnectionManager, Pool};
//!
//! fn lend(pool: &mut Pool<ConnectionManager<diesel::PgConnection>>) -> Result<(), Box<dyn std::error::Error>> {
//!     let mut connection = pool.get()?;
//!     venturi_queue_diesel::Diesel(&mut connection);
//!     Ok(())
//! }
//! ```
//!
//! # Behind PgBouncer
//!
//! Each statement of venturi is unnamed, and takes one round trip. So it works in transaction mode, with or without a
//! transaction.
//!
//! If PgBouncer keeps no prepared statements, your own queries need `set_prepared_statement_cache_size(CacheSize::Disabled)` on
//! each connection.

mod enqueue;
mod sqlstate;

use std::fmt;
use std::ops::{Deref, DerefMut};

use diesel::connection::{AnsiTransactionManager, TransactionManager};
use diesel::sql_types::{Nullable, Text};
use diesel::{PgConnection, QueryableByName, RunQueryDsl, sql_query};
use venturi::blocking::Session;
use venturi::session::{ClientError, Rows, Statement};

pub use crate::enqueue::Enqueue;
use crate::sqlstate::with_sqlstate;

/// Lends a connection to venturi, with the transaction that it is in: `Diesel(tx)`.
///
/// It derefs to the connection, so queries take `&mut **tx` in the work of a step.
pub struct Diesel<'a>(pub &'a mut PgConnection);

impl Session for Diesel<'_> {
    fn run_statement(&mut self, statement: &Statement<'_>) -> Result<Rows, ClientError> {
        // diesel never keeps an `sql_query` prepared.
        let query = sql_query(statement.sql()).into_boxed();
        let query = statement.params().into_iter().fold(query, |query, param| query.bind::<Nullable<Text>, _>(param));
        let rows = query.load::<Row>(self.0).map_err(with_sqlstate)?;
        Ok(rows.into_iter().map(|row| row.value).collect())
    }

    fn is_in_transaction(&mut self) -> bool {
        matches!(AnsiTransactionManager::transaction_manager_status_mut(self.0).transaction_depth(), Ok(Some(_)))
    }
}

#[derive(QueryableByName)]
struct Row {
    #[diesel(sql_type = Text)]
    value: String,
}

impl Deref for Diesel<'_> {
    type Target = PgConnection;

    fn deref(&self) -> &PgConnection {
        self.0
    }
}

impl DerefMut for Diesel<'_> {
    fn deref_mut(&mut self) -> &mut PgConnection {
        self.0
    }
}

impl fmt::Debug for Diesel<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Diesel").finish_non_exhaustive()
    }
}

/// The page of the manual, so that its examples are compiled.
#[cfg(doctest)]
#[doc = include_str!("../../../docs/guides/diesel.md")]
struct Guide;
