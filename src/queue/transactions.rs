//! The one implementation behind the `Session` of both front-ends. A thread blocks on these futures.

use tokio_postgres::error::SqlState;

use crate::connection::fault::Fault;
use crate::error::{Error, ErrorKind};
use crate::job::enqueued::Enqueued;
use crate::job::submit::Submit;
use crate::job::task::Task;
use crate::queue::call::Request;
use crate::queue::in_transaction::{EnqueueInTransaction, failed, raw_statement, responses};
use crate::queue::queries::missing_key::FindMissingKey;
use crate::queue::raw_job::RawJob;
use crate::sql::citus::{IS_DISTRIBUTED, TELL};
use crate::sql::client::{ClientError, Rows, Statement};
use crate::sql::param::param;
use crate::sql::rows::{Row, get};
use crate::sql::statement::{AnyOperation, AnyStatement, Reply};
use crate::sql::text::Texts;
use crate::sql::{Command, Operation};

/// Plain SQL instead of the client's own savepoint. A `Client` that was told to BEGIN by SQL would begin a second
/// transaction, and commit the caller's work.
const SAVEPOINT: &str = "SAVEPOINT venturi";
const RELEASE: &str = "RELEASE SAVEPOINT venturi";
const ROLL_BACK: &str = "ROLLBACK TO SAVEPOINT venturi";

/// The `Session` of either front-end.
pub(crate) trait Client {
    fn run(&mut self, statement: &Statement<'_>) -> impl Future<Output = Result<Rows, ClientError>>;
    fn is_in_transaction(&mut self) -> bool;
}

/// A client of the application's, with the texts of a schema.
pub(crate) struct Borrowed<C> {
    pub(crate) client: C,
    pub(crate) texts: Texts,
}

impl<C: Client> Borrowed<C> {
    pub(crate) async fn ask<O: Operation>(&mut self, operation: &O, doing: &str) -> Result<O::Output, Error> {
        self.try_ask(operation).await.map_err(|error| error.into_error(doing))
    }

    /// As [`ask`](Self::ask), for a caller that has its own advice for some failures.
    pub(crate) async fn try_ask<O: Operation>(&mut self, operation: &O) -> Result<O::Output, ClientError> {
        Ok(operation.read_all(&self.results(operation).await?)?)
    }

    /// Runs a statement whose failure leaves the transaction as it was.
    pub(crate) async fn attempt<O: Operation>(&mut self, operation: &O) -> Result<O::Output, ClientError> {
        self.attempt_any(operation, |results| Ok(operation.read_all(results)?)).await
    }

    /// As [`attempt`](Self::attempt), for an operation whose type is not known.
    pub(crate) async fn attempt_any<T>(
        &mut self,
        operation: &dyn AnyOperation,
        read: impl FnOnce(&[Vec<Row>]) -> Result<T, ClientError>,
    ) -> Result<T, ClientError> {
        self.command(SAVEPOINT).await?;
        let done = self.results(operation).await.and_then(|results| read(&results));
        if done.is_err() {
            self.command(ROLL_BACK).await?;
        }
        self.command(RELEASE).await.and(done)
    }

    pub(crate) async fn enqueue<'a, T: Task, I>(&mut self, tasks: &mut EnqueueInTransaction<'a, T, I>)
    where
        I: Iterator<Item: Into<Submit<'a, T>>>,
    {
        while let Some(statement) = tasks.next() {
            tasks.answered(self.reply_to(&statement).await);
        }
    }

    pub(super) async fn reply_to(&mut self, statement: &AnyStatement) -> Result<Reply, ClientError> {
        Ok(statement.read(&self.results(&**statement).await?)?)
    }

    pub(crate) async fn enqueue_raw(
        &mut self,
        request: Request,
        check: Option<FindMissingKey>,
        notify: bool,
    ) -> Result<Enqueued, Error> {
        if let Some(check) = check {
            RawJob::refuse_missing_key(self.try_ask(&check).await.map_err(failed)?)?;
        }
        let statement = raw_statement(request, notify)?;
        let reply = self.reply_to(&statement).await;
        let mut answers = reply.and_then(|reply| Ok(responses(reply, false)?)).map_err(failed)?;
        RawJob::stored_one(answers.pop().ok_or_else(|| Error::defect("enqueueing: there was no answer"))?)
    }

    /// Stores all jobs or none, so the transaction can go on after an error. Returns `false` if there is no transaction.
    pub(crate) async fn enqueue_whole<'a, T: Task, I>(
        &mut self,
        tasks: &mut EnqueueInTransaction<'a, T, I>,
    ) -> Result<bool, Error>
    where
        I: Iterator<Item: Into<Submit<'a, T>>>,
    {
        if tasks.is_over() {
            return Ok(true);
        }
        if !self.take_savepoint().await.map_err(failed)? {
            return Ok(false);
        }
        self.enqueue(tasks).await;
        if !tasks.has_failed() {
            self.command(RELEASE).await.map_err(failed)?;
        } else if self.command(ROLL_BACK).await.is_ok() {
            // The enqueue's own error is more useful than that of the rollback or the release.
            _ = self.command(RELEASE).await;
        }
        Ok(true)
    }

    pub(crate) async fn is_in_transaction(&mut self, doing: &str) -> Result<bool, Error> {
        if self.client.is_in_transaction() {
            return Ok(true);
        }
        let is_taken = self.take_savepoint().await.map_err(|error| error.into_error(doing))?;
        if is_taken {
            self.command(RELEASE).await.map_err(|error| error.into_error(doing))?;
        }
        Ok(is_taken)
    }

    async fn take_savepoint(&mut self) -> Result<bool, ClientError> {
        match self.command(SAVEPOINT).await {
            Err(error) if error.fault.code == Some(SqlState::NO_ACTIVE_SQL_TRANSACTION) => Ok(false),
            taken => taken.map(|()| true),
        }
    }

    async fn command(&mut self, sql: &str) -> Result<(), ClientError> {
        self.client.run(&Statement::command(sql)).await.map(drop)
    }

    async fn results(&mut self, operation: &dyn AnyOperation) -> Result<Vec<Vec<Row>>, ClientError> {
        let Self { client, texts } = self;
        texts.schema.check_chosen().map_err(|error| Fault::of_settings(&error))?;
        if texts.is_distributed().is_none() {
            let found = rows(client, Statement::typed(texts, IS_DISTRIBUTED, Vec::new())).await?;
            texts.learn_distribution(found.first().map(|row| get(row, "is_distributed")).transpose()?);
        }
        let mut results = Vec::new();
        for Command { text, params, .. } in operation.commands() {
            let statement = match texts.is_distributed() {
                Some(true) => Statement::for_node(texts, text, operation.writes(), &params),
                _ => Statement::typed(texts, text, params),
            };
            results.push(rows(client, statement).await?);
        }
        if let Some((channel, notification)) = texts.notification_of(operation) {
            rows(client, Statement::typed(texts, TELL, vec![param(channel), param(notification)])).await?;
        }
        Ok(results)
    }
}

pub(super) async fn rows(client: &mut impl Client, statement: Statement<'_>) -> Result<Vec<Row>, ClientError> {
    Ok(statement.read(client.run(&statement).await?)?)
}

pub(crate) fn no_transaction(doing: &str) -> Error {
    Error::new(ErrorKind::Config, format!("{doing}: the session is in no transaction; begin one, and pass it"))
}
