//! Completes jobs in a transaction of the application's.

use postgres::Transaction;

use super::session::{InTransaction, Session, borrow};
use crate::driver::block_on;
use crate::error::Error;
use crate::features::workflow::calls::in_transaction::complete_batch;
use crate::features::workflow::calls::missing;
use crate::handler::batch::BatchJob;
use crate::handler::context::Context;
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
#[doc = include_str!("../src/driver/complete_in.md")]
pub trait CompleteIn {
    #[doc = include_str!("../src/driver/complete_in_method.md")]
    fn complete_in(&mut self, transaction: &mut Transaction<'_>) -> Result<(), Error>;

    /// As [`complete_in`](Self::complete_in), with a note for the journal. A note of more than 8 kB is cut.
    ///
    /// The note of an [`Outcome`](crate::Outcome) comes too late for a job that is completed already.
    ///
    /// # Errors
    /// As [`complete_in`](Self::complete_in).
    fn complete_in_with(&mut self, transaction: &mut Transaction<'_>, note: impl Into<String>) -> Result<(), Error>;

    #[doc = include_str!("../src/driver/complete_via_method.md")]
    fn complete_via(&mut self, session: &mut impl Session) -> Result<(), Error> {
        _ = session;
        Err(missing("CompleteIn", "complete_via"))
    }

    /// As [`complete_via`](Self::complete_via), with a note as in [`complete_in_with`](Self::complete_in_with).
    ///
    /// # Errors
    /// As [`complete_via`](Self::complete_via).
    fn complete_via_with(&mut self, session: &mut impl Session, note: impl Into<String>) -> Result<(), Error> {
        _ = (session, note);
        Err(missing("CompleteIn", "complete_via_with"))
    }
}

impl<C> CompleteIn for Context<C> {
    fn complete_in(&mut self, transaction: &mut Transaction<'_>) -> Result<(), Error> {
        self.complete_via(&mut InTransaction(transaction))
    }

    fn complete_in_with(&mut self, transaction: &mut Transaction<'_>, note: impl Into<String>) -> Result<(), Error> {
        self.complete_via_with(&mut InTransaction(transaction), note)
    }

    fn complete_via(&mut self, session: &mut impl Session) -> Result<(), Error> {
        let session = borrow(session, self.texts());
        block_on(self.complete_over(None, session))
    }

    fn complete_via_with(&mut self, session: &mut impl Session, note: impl Into<String>) -> Result<(), Error> {
        let session = borrow(session, self.texts());
        block_on(self.complete_over(Some(note.into()), session))
    }
}

/// Completes all jobs that have no outcome, with one statement. If one of them is lost, none is completed.
impl<T: Task> CompleteIn for [BatchJob<T>] {
    fn complete_in(&mut self, transaction: &mut Transaction<'_>) -> Result<(), Error> {
        complete_all(self, &mut InTransaction(transaction), None)
    }

    fn complete_in_with(&mut self, transaction: &mut Transaction<'_>, note: impl Into<String>) -> Result<(), Error> {
        complete_all(self, &mut InTransaction(transaction), Some(note.into()))
    }

    fn complete_via(&mut self, session: &mut impl Session) -> Result<(), Error> {
        complete_all(self, session, None)
    }

    fn complete_via_with(&mut self, session: &mut impl Session, note: impl Into<String>) -> Result<(), Error> {
        complete_all(self, session, Some(note.into()))
    }
}

fn complete_all<T: Task>(
    jobs: &mut [BatchJob<T>],
    session: &mut impl Session,
    note: Option<String>,
) -> Result<(), Error> {
    let Some(session) = jobs.first().map(|job| borrow(session, job.context().texts())) else { return Ok(()) };
    block_on(complete_batch(jobs, note, session))
}
