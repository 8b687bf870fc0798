//! The clients of the application's that venturi can use.

use std::any::type_name;
use std::future::ready;

use postgres::{GenericClient, Transaction};

use crate::connection::fault::Fault;
use crate::driver::block_on;
use crate::error::Error;
use crate::job::submit::Submit;
use crate::job::task::Task;
use crate::queue::in_transaction::{DOING, EnqueueInTransaction, failed};
use crate::queue::transactions::{Borrowed, Client, no_transaction};
use crate::sql::client::{ClientError, Rows, Statement};
use crate::sql::text::Texts;

/// A connection of any database client, over which venturi enqueues, signals, stores steps and completes jobs.
///
/// The clients and transactions of rust-postgres implement it. There are adapters for sqlx, SeaORM, diesel and diesel-async. The module
/// [`session`](crate::session) shows how to write one.
///
/// All statements of a session must go over one connection. So never implement it for a pool.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a blocking `Session` of venturi",
    label = "venturi can't send its statements through this",
    note = "wrap the transaction in its adapter: `&mut Diesel(tx)`",
    note = "it is in the package `venturi-queue-diesel`, whose trait `Enqueue` also has `tx.enqueue(task)`",
    note = "pass a pooled client of postgres as `&mut *client`, and never the pool"
)]
pub trait Session {
    /// Runs the statement in the transaction that the connection is in, if it is in one.
    ///
    /// Keep it prepared only if it [may stay so](Statement::may_stay_prepared).
    ///
    /// # Errors
    /// The client's own error, with the SQLSTATE.
    fn run_statement(&mut self, statement: &Statement<'_>) -> Result<Rows, ClientError>;

    /// Returns `true` if the client knows that it is in a transaction. Otherwise venturi asks the server before it stores a step or
    /// completes a job. That takes two round trips.
    fn is_in_transaction(&mut self) -> bool {
        false
    }

    /// Only the client's own transaction is rolled back when a panic drops it.
    #[doc(hidden)]
    fn begin_with_postgres(&mut self) -> Option<Result<Transaction<'_>, postgres::Error>> {
        None
    }
}

#[diagnostic::do_not_recommend]
impl<C: GenericClient> Session for C {
    fn run_statement(&mut self, statement: &Statement<'_>) -> Result<Rows, ClientError> {
        let (sql, params) = statement.for_postgres();
        Rows::from_postgres(self.query_typed(&sql, &params))
    }

    fn is_in_transaction(&mut self) -> bool {
        // `GenericClient` is sealed, and has no method that tells its two types apart.
        type_name::<C>() == type_name::<Transaction<'_>>()
    }

    fn begin_with_postgres(&mut self) -> Option<Result<Transaction<'_>, postgres::Error>> {
        Some(self.transaction())
    }
}

pub(crate) struct Blocking<'a, S>(pub(super) &'a mut S);

impl<S: Session> Client for Blocking<'_, S> {
    fn run(&mut self, statement: &Statement<'_>) -> impl Future<Output = Result<Rows, ClientError>> {
        ready(self.0.run_statement(statement))
    }

    fn is_in_transaction(&mut self) -> bool {
        self.0.is_in_transaction()
    }
}

pub(crate) fn borrow<'a, S: Session>(session: &'a mut S, texts: &Texts) -> Borrowed<Blocking<'a, S>> {
    Borrowed { client: Blocking(session), texts: texts.clone() }
}

/// Stores all jobs or none. Outside of a transaction it begins one, if the client can.
pub(crate) fn enqueue_whole<'a, T: Task, I>(
    session: &mut impl Session,
    texts: &Texts,
    tasks: &mut EnqueueInTransaction<'a, T, I>,
) -> Result<(), Error>
where
    I: Iterator<Item: Into<Submit<'a, T>>>,
{
    if block_on(borrow(session, texts).enqueue_whole(tasks))? {
        return Ok(());
    }
    let in_words = |error| failed(Fault::from_postgres(error).into());
    let mut own = session.begin_with_postgres().ok_or_else(|| no_transaction(DOING))?.map_err(in_words)?;
    block_on(borrow(&mut own, texts).enqueue(tasks));
    if tasks.has_failed() { Ok(()) } else { own.commit().map_err(in_words) }
}
