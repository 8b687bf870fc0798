//! Enqueues jobs and completes them in a transaction of the application's.

use postgres::{GenericClient, Row, Transaction};

use crate::connection::fault::Fault;
use crate::driver::block_on;
use crate::error::Error;
use crate::features::workflow::calls::in_transaction::{Session, check_commits};
use crate::handler::context::{Context, completed};
use crate::job::crash::Moment;
use crate::job::submit::Submit;
use crate::job::task::Task;
use crate::queue::in_transaction::{
    EnqueueInTransaction, RELEASE, ROLL_BACK, SAVEPOINT, is_not_in_transaction, savepoint_failed,
};
use crate::sql::citus::TELL;
use crate::sql::param::typed;
use crate::sql::statement::AnyOperation;
use crate::sql::text::Texts;
use crate::sql::{Command, Operation};

/// Completes a job in the transaction that holds its effects, so that both are stored or neither.
///
/// The effects happen exactly once if they are in the same database as the job. Every [`Context`] implements this
/// trait. Bring it into scope to call its methods.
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
}

impl<C> CompleteIn for Context<C> {
    fn complete_in(&mut self, transaction: &mut Transaction<'_>) -> Result<(), Error> {
        complete(self, transaction, None)
    }

    fn complete_in_with(&mut self, transaction: &mut Transaction<'_>, note: impl Into<String>) -> Result<(), Error> {
        complete(self, transaction, Some(note.into()))
    }
}

fn complete<C>(context: &mut Context<C>, client: &mut Transaction<'_>, note: Option<String>) -> Result<(), Error> {
    let statement = context.completion(note)?;
    if let Some(steps) = context.steps() {
        block_on(check_commits(steps, None, &mut InTransaction(client, context.texts())))?;
    }
    completed(ask(client, context.texts(), &statement))?;
    context.crasher().into_iter().for_each(|crasher| crasher.pass(Moment::BeforeCompletion));
    Ok(())
}

pub(super) struct InTransaction<'a, 't>(pub(super) &'a mut Transaction<'t>, pub(super) &'a Texts);

impl Session for InTransaction<'_, '_> {
    fn ask<O: Operation>(&mut self, statement: &O) -> impl Future<Output = Result<O::Output, Fault>> {
        std::future::ready(ask(self.0, self.1, statement))
    }
}

/// Enqueues in the transaction that the client is in, if it is in one.
pub(crate) fn enqueue<'a, T: Task, I>(
    client: &mut impl GenericClient,
    texts: &Texts,
    tasks: &mut EnqueueInTransaction<'a, T, I>,
) where
    I: Iterator<Item: Into<Submit<'a, T>>>,
{
    while let Some(statement) = tasks.next() {
        let results = query(client, texts, &*statement).map_err(Fault::from_postgres);
        tasks.answered(results.and_then(|results| Ok(statement.read(&results)?)));
    }
}

/// As [`enqueue`], but stores all jobs or none. The caller's transaction can go on after an error.
pub(crate) fn enqueue_whole<'a, T: Task, I>(
    client: &mut impl GenericClient,
    texts: &Texts,
    tasks: &mut EnqueueInTransaction<'a, T, I>,
) -> Result<(), Error>
where
    I: Iterator<Item: Into<Submit<'a, T>>>,
{
    if tasks.is_over() {
        return Ok(());
    }
    let end = match client.batch_execute(SAVEPOINT) {
        Ok(()) => {
            enqueue(client, texts, tasks);
            client.batch_execute(if tasks.has_failed() { ROLL_BACK } else { RELEASE })
        }
        Err(error) if is_not_in_transaction(&error) => {
            let mut inside = client.transaction().map_err(savepoint_failed)?;
            enqueue(&mut inside, texts, tasks);
            if tasks.has_failed() { inside.rollback() } else { inside.commit() }
        }
        Err(error) => return Err(savepoint_failed(error)),
    };
    // If the enqueue has failed, its own error says more than a failed rollback.
    if tasks.has_failed() { Ok(()) } else { end.map_err(savepoint_failed) }
}

pub(crate) fn ask<O: Operation>(
    client: &mut impl GenericClient,
    texts: &Texts,
    statement: &O,
) -> Result<O::Output, Fault> {
    Ok(statement.read_all(&query(client, texts, statement).map_err(Fault::from_postgres)?)?)
}

fn query(
    client: &mut impl GenericClient,
    texts: &Texts,
    statement: &dyn AnyOperation,
) -> Result<Vec<Vec<Row>>, postgres::Error> {
    if texts.is_distributed().is_none() {
        texts.learn_home(client.query_typed(&texts.find_home(), &[])?.first());
    }
    let mut results = Vec::new();
    for Command { text, params, .. } in statement.commands() {
        let sql = match texts.is_distributed() {
            Some(true) => texts.for_node(text, statement.writes(), &client.prepare(&texts.sql(text))?),
            _ => texts.sql(text),
        };
        results.push(client.query_typed(&sql, &typed(&params))?);
    }
    if let Some((channel, news)) = texts.news_of(statement) {
        client.execute(TELL, &[&channel, &news])?;
    }
    Ok(results)
}
