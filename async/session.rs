//! The clients of the application's that venturi can use.

use std::any::type_name;
use std::future::ready;

use tokio_postgres::{GenericClient, Transaction};

use crate::connection::fault::Fault;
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
    message = "`{Self}` is not an async `Session` of venturi",
    label = "venturi can't send its statements through this",
    note = "wrap the transaction in its adapter: `&mut Sqlx(&mut tx)`, `&mut SeaOrm(&tx)` or `&mut DieselAsync(tx)`",
    note = "they are in the packages `venturi-queue-sqlx`, `venturi-queue-sea-orm` and `venturi-queue-diesel-async`",
    note = "to enqueue, import the trait `Enqueue` of that package, and call `tx.enqueue(task)`",
    note = "pass a pooled client of tokio-postgres as `&mut *client`, or `&mut **client` with deadpool, and never the pool"
)]
pub trait Session: Send {
    /// Runs the statement in the transaction that the connection is in, if it is in one.
    ///
    /// Keep it prepared only if it [may stay so](Statement::may_stay_prepared).
    ///
    /// # Errors
    /// The client's own error, with the SQLSTATE.
    fn run_statement(&mut self, statement: &Statement<'_>) -> impl Future<Output = Result<Rows, ClientError>> + Send;

    /// Returns `true` if the client knows that it is in a transaction. Otherwise venturi asks the server before it stores a step or
    /// completes a job. That takes two round trips.
    fn is_in_transaction(&mut self) -> bool {
        false
    }

    /// Only the client's own transaction is rolled back when the future is dropped.
    #[doc(hidden)]
    fn begin_with_postgres(
        &mut self,
    ) -> impl Future<Output = Option<Result<Transaction<'_>, tokio_postgres::Error>>> + Send {
        ready(None)
    }
}

#[diagnostic::do_not_recommend]
impl<C: GenericClient + Send + Sync> Session for C {
    async fn run_statement(&mut self, statement: &Statement<'_>) -> Result<Rows, ClientError> {
        run(self, statement).await
    }

    fn is_in_transaction(&mut self) -> bool {
        is_transaction::<C>()
    }

    async fn begin_with_postgres(&mut self) -> Option<Result<Transaction<'_>, tokio_postgres::Error>> {
        Some(self.transaction().await)
    }
}

/// A client or a transaction that is lent by a shared reference.
pub(super) struct Shared<'a, C>(pub(super) &'a C);

impl<C: GenericClient + Sync> Session for Shared<'_, C> {
    async fn run_statement(&mut self, statement: &Statement<'_>) -> Result<Rows, ClientError> {
        run(self.0, statement).await
    }

    fn is_in_transaction(&mut self) -> bool {
        is_transaction::<C>()
    }
}

/// `GenericClient` is sealed, and has no method that tells its two types apart.
fn is_transaction<C: GenericClient>() -> bool {
    type_name::<C>() == type_name::<Transaction<'_>>()
}

async fn run(client: &(impl GenericClient + Sync), statement: &Statement<'_>) -> Result<Rows, ClientError> {
    let (sql, params) = statement.for_postgres();
    Rows::from_postgres(client.query_typed(&sql, &params).await)
}

/// The work of [`step_via`](super::Steps::step_via). Each async closure with one argument implements it.
///
/// It names the closure's future, so that a bound can ask for `Send`.
pub trait StepWork<A, R>: AsyncFnOnce(A) -> R + FnOnce(A) -> <Self as StepWork<A, R>>::Future {
    /// The future that the closure returns.
    type Future: Future<Output = R>;
}

impl<W: AsyncFnOnce(A) -> R + FnOnce(A) -> F, A, R, F: Future<Output = R>> StepWork<A, R> for W {
    type Future = F;
}

pub(crate) struct Async<'a, S>(pub(super) &'a mut S);

impl<S: Session> Client for Async<'_, S> {
    async fn run(&mut self, statement: &Statement<'_>) -> Result<Rows, ClientError> {
        self.0.run_statement(statement).await
    }

    fn is_in_transaction(&mut self) -> bool {
        self.0.is_in_transaction()
    }
}

pub(crate) fn borrow<'a, S: Session>(session: &'a mut S, texts: &Texts) -> Borrowed<Async<'a, S>> {
    Borrowed { client: Async(session), texts: texts.clone() }
}

/// Stores all jobs or none. Outside of a transaction it begins one, if the client can.
pub(crate) async fn enqueue_whole<'a, T: Task, I>(
    session: &mut impl Session,
    texts: &Texts,
    tasks: &mut EnqueueInTransaction<'a, T, I>,
) -> Result<(), Error>
where
    I: Iterator<Item: Into<Submit<'a, T>>>,
{
    if borrow(session, texts).enqueue_whole(tasks).await? {
        return Ok(());
    }
    let in_words = |error| failed(Fault::from_postgres(error).into());
    let mut own = session.begin_with_postgres().await.ok_or_else(|| no_transaction(DOING))?.map_err(in_words)?;
    borrow(&mut own, texts).enqueue(tasks).await;
    if tasks.has_failed() { Ok(()) } else { own.commit().await.map_err(in_words) }
}
