//! Completes jobs in a transaction of the application's.

use postgres::Transaction;

use super::session::{Session, borrow};
use crate::driver::block_on;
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
/// # fn handle(context: &mut Context<()>, client: &mut postgres::Client) -> Result<Outcome, TaskError> {
/// use venturi::blocking::CompleteIn;
///
/// // In a handler, with a client from the application's pool:
/// let mut transaction = client.transaction()?;
/// transaction.execute("UPDATE account SET cents = cents + 500 WHERE id = 7", &[])?;
/// context.complete_in(&mut transaction)?;
/// transaction.commit()?;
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
    #[rustfmt::skip] // The compiler quotes the next line, with its comment, if an argument has the wrong type.
    fn complete_in( // With sqlx, SeaORM or diesel, call `complete_via`.
        &mut self,
        transaction: &mut Transaction<'_>,
    ) -> Result<(), Error>;

    /// As [`complete_in`](Self::complete_in), in the transaction of any [`Session`].
    ///
    /// # Errors
    /// As [`complete_in`](Self::complete_in). [`ErrorKind::Config`](crate::ErrorKind::Config) when the session is in no transaction.
    /// If the handler then fails, the job is dead, because a retry would repeat its committed effects.
    fn complete_via(&mut self, session: &mut impl Session) -> Result<(), Error>;

    /// As [`complete_via`](Self::complete_via), with a note for the journal. A note of more than
    /// 8 kB is cut. A transaction of rust-postgres is a session, too.
    ///
    /// The note of an [`Outcome`](crate::Outcome) comes too late for a job that has completed.
    ///
    /// # Errors
    /// As [`complete_via`](Self::complete_via).
    fn complete_via_with(&mut self, session: &mut impl Session, note: impl Into<String>) -> Result<(), Error>;
}

impl<C> CompleteIn for Context<C> {
    fn complete_in(&mut self, transaction: &mut Transaction<'_>) -> Result<(), Error> {
        complete(self, "complete_in", transaction, None)
    }

    fn complete_via(&mut self, session: &mut impl Session) -> Result<(), Error> {
        complete(self, "complete_via", session, None)
    }

    fn complete_via_with(&mut self, session: &mut impl Session, note: impl Into<String>) -> Result<(), Error> {
        complete(self, "complete_via_with", session, Some(note.into()))
    }
}

/// Completes all jobs that have no outcome, with one statement. If one of them is lost, none is completed.
impl<T: Task> CompleteIn for [BatchJob<T>] {
    fn complete_in(&mut self, transaction: &mut Transaction<'_>) -> Result<(), Error> {
        complete_all(self, "complete_in", transaction, None)
    }

    fn complete_via(&mut self, session: &mut impl Session) -> Result<(), Error> {
        complete_all(self, "complete_via", session, None)
    }

    fn complete_via_with(&mut self, session: &mut impl Session, note: impl Into<String>) -> Result<(), Error> {
        complete_all(self, "complete_via_with", session, Some(note.into()))
    }
}

fn complete<C>(
    context: &mut Context<C>,
    method: &'static str,
    session: &mut impl Session,
    note: Option<String>,
) -> Result<(), Error> {
    let session = borrow(session, context.texts());
    block_on(context.complete_over(method, note, session))
}

fn complete_all<T: Task>(
    jobs: &mut [BatchJob<T>],
    method: &'static str,
    session: &mut impl Session,
    note: Option<String>,
) -> Result<(), Error> {
    let Some(session) = jobs.first().map(|job| borrow(session, job.context().texts())) else { return Ok(()) };
    block_on(complete_batch(jobs, method, note, session))
}
