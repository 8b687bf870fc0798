//! Enqueues jobs and completes them in a transaction of the application's.

use tokio_postgres::{GenericClient, Row, Transaction};

use crate::connection::fault::Fault;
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
#[doc = include_str!("../src/driver/complete_in.md")]
pub trait CompleteIn {
    #[doc = include_str!("../src/driver/complete_in_method.md")]
    ///
    /// # Cancellation
    /// If the future is dropped before it is first polled, nothing has happened. If it is dropped later, the
    /// transaction may or may not complete the job when it commits. Drop the transaction too, and both are rolled back.
    fn complete_in(&mut self, transaction: &Transaction<'_>) -> impl Future<Output = Result<(), Error>> + Send;

    /// As [`complete_in`](Self::complete_in), with a note for the journal. A note of more than 8 kB is cut.
    ///
    /// The note of an [`Outcome`](crate::Outcome) comes too late for a job that is completed already.
    ///
    /// # Errors
    /// As [`complete_in`](Self::complete_in).
    fn complete_in_with(
        &mut self,
        transaction: &Transaction<'_>,
        note: impl Into<String> + Send,
    ) -> impl Future<Output = Result<(), Error>> + Send;
}

impl<C: Send> CompleteIn for Context<C> {
    async fn complete_in(&mut self, transaction: &Transaction<'_>) -> Result<(), Error> {
        complete(self, transaction, None).await
    }

    async fn complete_in_with(
        &mut self,
        transaction: &Transaction<'_>,
        note: impl Into<String> + Send,
    ) -> Result<(), Error> {
        complete(self, transaction, Some(note.into())).await
    }
}

async fn complete<C>(context: &mut Context<C>, client: &Transaction<'_>, note: Option<String>) -> Result<(), Error> {
    let (statement, texts) = (context.completion(note)?, context.texts().clone());
    if let Some(steps) = context.steps().cloned() {
        check_commits(&steps, None, &mut InTransaction(client, &texts)).await?;
    }
    completed(ask(client, &texts, &statement).await)?;
    context.crasher().into_iter().for_each(|crasher| crasher.pass(Moment::BeforeCompletion));
    Ok(())
}

pub(super) struct InTransaction<'a, 't>(pub(super) &'a Transaction<'t>, pub(super) &'a Texts);

impl Session for InTransaction<'_, '_> {
    fn ask<O: Operation>(&mut self, statement: &O) -> impl Future<Output = Result<O::Output, Fault>> {
        ask(self.0, self.1, statement)
    }
}

/// Enqueues in the transaction that the client is in, if it is in one.
pub(crate) async fn enqueue<'a, T: Task, I>(
    client: &(impl GenericClient + Sync),
    texts: &Texts,
    tasks: &mut EnqueueInTransaction<'a, T, I>,
) where
    I: Iterator<Item: Into<Submit<'a, T>>>,
{
    while let Some(statement) = tasks.next() {
        let results = query(client, texts, &*statement).await.map_err(Fault::from_postgres);
        tasks.answered(results.and_then(|results| Ok(statement.read(&results)?)));
    }
}

/// As [`enqueue`], but stores all jobs or none. The caller's transaction can go on after an error.
pub(crate) async fn enqueue_whole<'a, T: Task, I>(
    client: &mut (impl GenericClient + Send + Sync),
    texts: &Texts,
    tasks: &mut EnqueueInTransaction<'a, T, I>,
) -> Result<(), Error>
where
    I: Iterator<Item: Into<Submit<'a, T>>>,
{
    if tasks.is_over() {
        return Ok(());
    }
    let end = match client.batch_execute(SAVEPOINT).await {
        Ok(()) => {
            enqueue(client, texts, tasks).await;
            client.batch_execute(if tasks.has_failed() { ROLL_BACK } else { RELEASE }).await
        }
        Err(error) if is_not_in_transaction(&error) => {
            let inside = client.transaction().await.map_err(savepoint_failed)?;
            enqueue(&inside, texts, tasks).await;
            if tasks.has_failed() { inside.rollback().await } else { inside.commit().await }
        }
        Err(error) => return Err(savepoint_failed(error)),
    };
    // If the enqueue has failed, its own error says more than a failed rollback.
    if tasks.has_failed() { Ok(()) } else { end.map_err(savepoint_failed) }
}

pub(crate) async fn ask<O: Operation>(
    client: &(impl GenericClient + Sync),
    texts: &Texts,
    statement: &O,
) -> Result<O::Output, Fault> {
    Ok(statement.read_all(&query(client, texts, statement).await.map_err(Fault::from_postgres)?)?)
}

async fn query(
    client: &(impl GenericClient + Sync),
    texts: &Texts,
    statement: &dyn AnyOperation,
) -> Result<Vec<Vec<Row>>, tokio_postgres::Error> {
    if texts.is_distributed().is_none() {
        texts.learn_home(client.query_typed(&texts.find_home(), &[]).await?.first());
    }
    let mut results = Vec::new();
    for Command { text, params, .. } in statement.commands() {
        let sql = match texts.is_distributed() {
            Some(true) => texts.for_node(text, statement.writes(), &client.prepare(&texts.sql(text)).await?),
            _ => texts.sql(text),
        };
        results.push(client.query_typed(&sql, &typed(&params)).await?);
    }
    if let Some((channel, news)) = texts.news_of(statement) {
        client.execute(TELL, &[&channel, &news]).await?;
    }
    Ok(results)
}
