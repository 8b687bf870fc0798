//! Executes the engines' statements.

use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::io::Cursor;
use std::pin::pin;
use std::sync::Arc;

use futures_util::future::{join_all, join4, try_join_all};
use futures_util::{FutureExt, SinkExt};
use log::Level;
use tokio_postgres::error::{DbError, Severity};
use tokio_postgres::types::Type;
use tokio_postgres::{Client, Error, Row, Statement as Prepared, ToStatement};

use crate::connection::database::Database;
use crate::connection::fault::{Fault, FaultKind, OutcomeKnown};
use crate::connection::pooler::Route;
use crate::panic_boundary::log_safely;
use crate::sql::citus::{IS_DISTRIBUTED, MAY_WORK_HERE, SESSION_ON_CITUS, TEXT_ON_NODE};
use crate::sql::param::typed;
use crate::sql::session::{LONG_LOCK_WAIT, LockWait};
use crate::sql::statement::{AnyStatement, Reply};
use crate::sql::text::{Text, Texts};
use crate::sql::{Command, Encoded, rows};

/// The client of one connection, with the statements that are prepared on it.
pub(super) struct StatementClient {
    client: Client,
    texts: Texts,
    /// There is a pooler, which may give the server's connection to another client after each transaction.
    pooled: bool,
    /// This is the node on which Citus has the schema, and statements use its tables directly.
    is_schema_node: bool,
    begin: &'static str,
    prepared: RefCell<HashMap<Text, Prepared>>,
}

impl StatementClient {
    pub(super) fn new(client: Client, texts: Texts, database: &Database, route: Route, is_schema_node: bool) -> Self {
        let (pooled, begin) = (route.is_pooled(), database.begin(route));
        Self { client, texts, pooled, is_schema_node, begin, prepared: RefCell::default() }
    }

    /// Runs the statement's commands and reads their rows. Several commands share a transaction.
    ///
    /// The caller has to poll the connection meanwhile. If the future is dropped before its end, drop the connection
    /// too, because its state is unknown then.
    ///
    /// `is_sent` becomes `true` when another statement may be sent behind this one. Some are in doubt until they have ended.
    pub(super) async fn execute(
        &self,
        statement: &AnyStatement,
        wait: LockWait,
        is_sent: &Cell<bool>,
    ) -> Result<Reply, Fault> {
        let (commands, writes) = (statement.commands(), statement.writes());
        let rows = if self.pooled {
            self.borrow(&commands, writes, wait).await
        } else {
            self.own(&commands, writes, wait, is_sent).await
        };
        match rows {
            Ok(rows) => Ok(statement.read(&rows.into_iter().map(rows::Row::all).collect::<Vec<_>>())?),
            Err(fault) if self.has_lost_schema_node(&fault).await => Err(Fault::moved()),
            Err(fault) => Err(fault),
        }
    }

    /// After a move, a statement can fail before its guard runs. Its tables are gone, or are being copied back and lack their
    /// grants and indexes. The guard itself may be withdrawn, too.
    async fn has_lost_schema_node(&self, fault: &Fault) -> bool {
        if !self.is_schema_node || !matches!(fault.kind, FaultKind::Fatal(_) | FaultKind::Statement) {
            return false;
        }
        let answer = self.client.query_typed(&self.texts.sql(MAY_WORK_HERE), &[]).await;
        !answer.is_ok_and(|rows| rows.iter().any(|row| matches!(row.try_get(0), Ok(true))))
    }

    /// Without a pooler, statements stay prepared.
    async fn own(
        &self,
        commands: &[Command<'_>],
        writes: bool,
        wait: LockWait,
        is_sent: &Cell<bool>,
    ) -> Result<Vec<Vec<Row>>, Fault> {
        let prepared = try_join_all(commands.iter().map(|command| self.prepare(command.text, writes, wait)));
        let prepared = prepared.await.map_err(Fault::not_sent)?;
        let ready: Vec<_> = prepared.iter().zip(commands).collect();
        match ready.as_slice() {
            [(prepared, command)] if wait == LockWait::Long => {
                // A query is sent as soon as its future is polled.
                is_sent.set(command.data.is_none());
                Ok(vec![self.query(prepared, command).await.map_err(Fault::from_postgres)?])
            }
            // Citus takes locks before the function begins, if it passes the statement on.
            [(prepared, command)]
                if command.text.waits_briefly
                    && (self.is_schema_node || self.texts.is_distributed() == Some(false)) =>
            {
                Ok(vec![self.query(prepared, command).await.map_err(Fault::from_postgres)?])
            }
            ready => {
                let queries = ready.iter().map(|(prepared, command)| self.query(prepared, command));
                self.transaction(wait, commands.last().map(|it| it.text), queries).await
            }
        }
    }

    /// Over a pooler nothing may stay behind after the transaction, so nothing is prepared.
    async fn borrow(&self, commands: &[Command<'_>], writes: bool, wait: LockWait) -> Result<Vec<Vec<Row>>, Fault> {
        if commands.iter().any(|command| command.data.is_some()) {
            return self.borrow_to_copy(commands).await;
        }
        let mut texts = Vec::with_capacity(commands.len());
        for command in commands {
            texts.push(self.sql(command.text, writes).await.map_err(|error| Fault::from_postgres(error).not_sent())?);
        }
        let queries = texts.iter().zip(commands).map(|(sql, command)| self.query_once(sql, command));
        self.transaction(wait, commands.last().map(|it| it.text), queries).await
    }

    async fn query_once(&self, sql: &str, command: &Command<'_>) -> Result<Vec<Row>, Error> {
        self.client.query_typed(sql, &typed(&command.params)).await
    }

    /// The SQL to send for this text. It is another one if Citus has distributed the schema.
    async fn sql(&self, text: Text, writes: bool) -> Result<Arc<str>, Error> {
        if self.texts.is_distributed().is_none() {
            let found = self.client.query_typed(&self.texts.sql(IS_DISTRIBUTED), &[]).await?;
            self.texts.learn_distribution(found.first().map(|row| row.try_get(0)).transpose()?);
        }
        if self.texts.is_distributed() != Some(true) {
            return Ok(self.texts.sql(text));
        }
        if self.is_schema_node {
            return self.sql_on_schema_node(text).await;
        }
        if let Some(warning) = self.texts.warning_of_passing_on() {
            log_safely(Level::Warn, format_args!("{warning}"));
        }
        // Over a pooler, only a transaction makes sure that the statement is closed in the session that has prepared it.
        self.client.batch_execute(if self.pooled { "BEGIN" } else { SESSION_ON_CITUS }).await?;
        let sql = self
            .client
            .prepare(&self.texts.sql(text))
            .await
            .map(|prepared| self.texts.for_node(text, writes, &prepared));
        if self.pooled {
            self.client.batch_execute("ROLLBACK").await?;
        }
        sql
    }

    async fn sql_on_schema_node(&self, text: Text) -> Result<Arc<str>, Error> {
        if let Some(sql) = self.texts.for_any_server(text) {
            return Ok(sql);
        }
        let guarded = self.texts.guarded(text);
        let rows = self.client.query_typed(&self.texts.sql(TEXT_ON_NODE), &[(&guarded, Type::TEXT)]).await?;
        Ok(rows.iter().map(|row| row.try_get::<_, &str>(0)).collect::<Result<String, _>>()?.into())
    }

    /// The client prepares a COPY before it sends the rows, so this takes several round trips.
    async fn borrow_to_copy(&self, commands: &[Command<'_>]) -> Result<Vec<Vec<Row>>, Fault> {
        let not_sent = |error| Fault::from_postgres(error).not_sent();
        self.client.batch_execute(self.begin).await.map_err(not_sent)?;
        let mut copied = Ok(());
        for command in commands {
            let Some(data) = &command.data else { continue };
            copied = copied.and(self.copy(&*self.texts.sql(command.text), data.clone()).await);
        }
        match copied {
            Ok(()) => self.client.batch_execute("COMMIT").await.map_err(unknown)?,
            Err(error) => {
                // It fails only if the connection has ended.
                let _ = self.client.batch_execute("ROLLBACK").await;
                return Err(not_sent(error));
            }
        }
        Ok(vec![Vec::new(); commands.len()])
    }

    /// Preparing a statement locks its tables, too.
    async fn prepare(&self, text: Text, writes: bool, wait: LockWait) -> Result<Prepared, Fault> {
        if let Some(prepared) = self.prepared.borrow().get(&text) {
            return Ok(prepared.clone());
        }
        let sql = self.sql(text, writes).await.map_err(Fault::from_postgres)?;
        let preparing = self.client.prepare(&sql);
        let prepared = match wait {
            LockWait::Long => preparing.await.map_err(Fault::from_postgres)?,
            LockWait::Short | LockWait::Shortest => {
                let mut one = self.transaction(wait, Some(text), [preparing].into_iter()).await?;
                one.pop().ok_or_else(|| Fault::malformed("nothing was prepared"))?
            }
        };
        self.prepared.borrow_mut().insert(text, prepared.clone());
        Ok(prepared)
    }

    async fn query(&self, prepared: &Prepared, command: &Command<'_>) -> Result<Vec<Row>, Error> {
        if let Some(data) = &command.data {
            return self.copy(prepared, data.clone()).await.map(|()| Vec::new());
        }
        let params: Vec<_> = command.params.iter().map(|param| param.as_sql()).collect();
        self.client.query(prepared, &params).await
    }

    /// The connection sends no other statement until the copy is finished, so the order of statements is kept.
    async fn copy(&self, what: &(impl ToStatement + ?Sized), data: Encoded) -> Result<(), Error> {
        let mut sink = pin!(self.client.copy_in(what).await?);
        // Sending fails only if the connection has ended or the server has refused. `finish` has the better error for
        // both.
        let sent = sink.send(Cursor::new(data)).await;
        sink.as_mut().finish().await?;
        sent
    }

    /// Runs `BEGIN`, the commands and `COMMIT` in one round trip.
    ///
    /// Each future sends when it is first polled, and `join` polls them in order. So all are sent before the first
    /// answer.
    ///
    /// The `COMMIT` of a failed transaction rolls back, but the client reports success. So errors of commands count
    /// first.
    async fn transaction<F, T>(
        &self,
        wait: LockWait,
        last: Option<Text>,
        commands: impl Iterator<Item = F>,
    ) -> Result<Vec<T>, Fault>
    where
        F: Future<Output = Result<T, Error>>,
    {
        // Already set when the end is sent, if the client could not even send a command.
        let failed = Cell::new(false);
        let noted = |result: &Result<T, Error>| failed.set(failed.get() || result.is_err());
        let queries = commands.map(|command| command.inspect(noted));
        let short = wait.setting().map(|setting| format!("{};{setting}", self.begin));
        let begin = self.client.batch_execute(short.as_deref().unwrap_or(self.begin));
        let restore = async { if short.is_some() { self.client.batch_execute(LONG_LOCK_WAIT).await } else { Ok(()) } };
        let end = async {
            let end = if failed.get() { "ROLLBACK" } else { "COMMIT" };
            // People see the last statement of an idle connection on the server.
            self.client.batch_execute(&format!("-- {}: its end\n{end}", last.map_or("", |text| text.name))).await
        };
        let (begun, results, restored, ended) = join4(begin, join_all(queries), restore, end).await;
        begun.map_err(unknown)?;
        let rows = results.into_iter().collect::<Result<Vec<_>, Error>>().map_err(Fault::from_postgres)?;
        restored.map_err(unknown)?;
        // Such as the error of a deferred trigger. The server has rolled back, and the connection is fine.
        let is_error = |error: &Error| error.as_db_error().and_then(DbError::parsed_severity) == Some(Severity::Error);
        ended.map_err(|error| if is_error(&error) { Fault::from_postgres(error) } else { unknown(error) })?;
        Ok(rows)
    }
}

/// `BEGIN` or `COMMIT` failed, so the transaction may be committed or not. The engine finds out over a new connection.
fn unknown(error: Error) -> Fault {
    Fault { kind: FaultKind::Connection, outcome: OutcomeKnown::Unknown, ..Fault::from_postgres(error) }
}
