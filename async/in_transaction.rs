//! Completes jobs in a transaction of the application's.

use tokio_postgres::Transaction;

use super::session::{Session, Shared, borrow};
use crate::error::Error;
use crate::features::workflow::calls::in_transaction::complete_batch;
use crate::handler::batch::BatchJob;
use crate::handler::context::Context;
use crate::handler::sealed::Sealed;
use crate::job::task::Task;

/// Completes a job in the transaction that holds its effects, so that both are stored or neither.
///
/// The effects happen exactly once if they are in the same database as the job. Every [`Context`] implements this
/// trait, and so do the jobs of a batch. Bring it into scope to call its methods.
///
/// ```
/// # use venturi::{Context, Outcome, TaskError};
/// # async fn handle(context: &mut Context<()>, client: &mut tokio_postgres::Client) -> Result<Outcome, TaskError> {
/// use venturi::r#async::CompleteIn;
///
/// // In a handler, with a client from the application's pool:
/// let transaction = client.transaction().await?;
/// transaction.execute("UPDATE account SET cents = cents + 500 WHERE id = 7", &[]).await?;
/// context.complete_in(&transaction).await?;
/// transaction.commit().await?;
/// Ok(Outcome::completed())
/// # }
/// ```
/// * If the transaction is rolled back, the job is not completed. Return an error, and it is run again. A handler that
///   returns `Completed` although its transaction was not committed counts as failed, so that a forgotten commit does not
///   lose the effects.
/// * Once the transaction is committed the job is completed, whatever the handler does next. An error, a panic or a timeout
///   after the commit is logged and counted in [`ShutdownReport::overruled`](crate::ShutdownReport::overruled), and the job is
///   not run again.
/// * If the worker dies before the commit, nothing has happened. If it dies after the commit, everything has.
/// * The job's row is locked until the transaction ends, so make this the last statement before the commit. The lease can't be
///   renewed meanwhile. That does no harm, because no other worker can take the job before the transaction ends.
/// * If the transaction then pauses for one lease, the server ends it, so that a frozen worker
///   can't keep the job.
/// * [`checkpoint`](Context::checkpoint) is rejected from here on.
///
/// The transaction's user needs the privileges on venturi's tables that a worker has.
pub trait CompleteIn: Sealed {
    /// Settles the job as completed when `transaction` commits. The job keeps the attachment that is set by now.
    ///
    /// # Errors
    /// Nothing was written. Roll the transaction back.
    ///
    /// * [`ErrorKind::ClaimLost`](crate::ErrorKind::ClaimLost) when the lease expired and the job was taken back, or when a wait or
    ///   a rejected step has ended this run.
    /// * [`ErrorKind::AlreadyCompleted`](crate::ErrorKind::AlreadyCompleted) when this run has completed the job before, in this
    ///   transaction or in an earlier one.
    /// * [`ErrorKind::Conflict`](crate::ErrorKind::Conflict) when another session held the job's row until the session's
    ///   `lock_timeout`, or when the transaction is REPEATABLE READ or SERIALIZABLE and the lease was renewed since its first
    ///   statement. Repeat the whole transaction.
    /// * Other kinds as for any statement of the transaction.
    ///
    /// # Cancellation
    /// If the future is dropped before it is first polled, nothing has happened. If it is dropped later, the
    /// transaction may or may not complete the job when it commits. Drop the transaction too, and both are rolled back.
    #[rustfmt::skip] // The compiler quotes the next line, with its comment, if an argument has the wrong type.
    fn complete_in( // With sqlx, SeaORM or diesel, call `complete_via`.
        &mut self,
        transaction: &Transaction<'_>,
    ) -> impl Future<Output = Result<(), Error>> + Send;

    /// As [`complete_in`](Self::complete_in), in the transaction of any [`Session`].
    ///
    /// # Errors
    /// As [`complete_in`](Self::complete_in). [`ErrorKind::Config`](crate::ErrorKind::Config) when the session is in no transaction.
    /// If the handler then fails, the job is dead, because a retry would repeat its committed effects.
    fn complete_via(&mut self, session: &mut impl Session) -> impl Future<Output = Result<(), Error>> + Send;

    /// As [`complete_via`](Self::complete_via), with a note for the journal. A note of more than
    /// 8 kB is cut. A transaction of rust-postgres is a session, too.
    ///
    /// The note of an [`Outcome`](crate::Outcome) comes too late for a job that has completed.
    ///
    /// # Errors
    /// As [`complete_via`](Self::complete_via).
    fn complete_via_with(
        &mut self,
        session: &mut impl Session,
        note: impl Into<String> + Send,
    ) -> impl Future<Output = Result<(), Error>> + Send;
}

impl<C: Send> CompleteIn for Context<C> {
    async fn complete_in(&mut self, transaction: &Transaction<'_>) -> Result<(), Error> {
        complete(self, "complete_in", &mut Shared(transaction), None).await
    }

    async fn complete_via(&mut self, session: &mut impl Session) -> Result<(), Error> {
        complete(self, "complete_via", session, None).await
    }

    async fn complete_via_with(
        &mut self,
        session: &mut impl Session,
        note: impl Into<String> + Send,
    ) -> Result<(), Error> {
        complete(self, "complete_via_with", session, Some(note.into())).await
    }
}

/// Completes all jobs that have no outcome, with one statement. If one of them is lost, none is completed.
impl<T: Task> CompleteIn for [BatchJob<T>] {
    async fn complete_in(&mut self, transaction: &Transaction<'_>) -> Result<(), Error> {
        complete_all(self, "complete_in", &mut Shared(transaction), None).await
    }

    async fn complete_via(&mut self, session: &mut impl Session) -> Result<(), Error> {
        complete_all(self, "complete_via", session, None).await
    }

    async fn complete_via_with(
        &mut self,
        session: &mut impl Session,
        note: impl Into<String> + Send,
    ) -> Result<(), Error> {
        complete_all(self, "complete_via_with", session, Some(note.into())).await
    }
}

async fn complete<C>(
    context: &mut Context<C>,
    method: &'static str,
    session: &mut impl Session,
    note: Option<String>,
) -> Result<(), Error> {
    let session = borrow(session, context.texts());
    context.complete_over(method, note, session).await
}

async fn complete_all<T: Task>(
    jobs: &mut [BatchJob<T>],
    method: &'static str,
    session: &mut impl Session,
    note: Option<String>,
) -> Result<(), Error> {
    let Some(session) = jobs.first().map(|job| borrow(session, job.context().texts())) else { return Ok(()) };
    complete_batch(jobs, method, note, session).await
}
