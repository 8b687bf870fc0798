//! Statements, rows and errors, as a database client of the application's sees them.

use std::error::Error as StdError;
use std::fmt;
use std::sync::Arc;

use tokio_postgres::error::SqlState;
use tokio_postgres::types::{ToSql, Type};

use super::param::{Param, param, typed};
use super::rows::Row;
use super::text::{ColumnNames, Text, Texts};
use super::text_form;
use crate::connection::fault::{Fault, FaultKind, ReadError, kind_of};
use crate::error::{Error, ErrorKind};
use crate::text::chain;

/// One SQL statement for a session to run. All its parameters have the type `text`.
///
/// It returns one `text` column that is never NULL, or no rows.
pub struct Statement<'a> {
    form: Form<'a>,
    params: Vec<Param<'a>>,
    call_columns: Option<ColumnNames>,
}

enum Form<'a> {
    /// rust-postgres gets it with its own types, which saves the conversions.
    Typed(&'a Texts, Text),
    Text(Arc<str>),
}

impl<'a> Statement<'a> {
    /// The SQL. It holds no input but the quoted name of the schema. The one column of its rows is named `value`.
    #[must_use]
    pub fn sql(&self) -> String {
        match &self.form {
            Form::Typed(texts, text) => texts.text_form(*text).to_string(),
            Form::Text(sql) => sql.to_string(),
        }
    }

    /// The values of `$1`, `$2` and so on. `None` means NULL.
    #[must_use]
    pub fn params(&self) -> Vec<Option<String>> {
        self.params.iter().map(|param| param.text()).collect()
    }

    pub(crate) fn typed(texts: &'a Texts, text: Text, params: Vec<Param<'a>>) -> Self {
        Self { form: Form::Typed(texts, text), params, call_columns: text.call_columns }
    }

    /// The same for a schema that Citus has put onto a node. All clients get it in the text form.
    pub(crate) fn for_node(texts: &Texts, text: Text, writes: bool, params: &[Param<'_>]) -> Self {
        Self {
            form: Form::Text(texts.text_form_for_node(text, writes, params.len()).into()),
            params: params.iter().map(|it| param(it.text())).collect(),
            call_columns: text.call_columns,
        }
    }

    /// It has neither parameters nor rows.
    pub(crate) fn command(sql: &str) -> Self {
        Self { form: Form::Text(sql.into()), params: Vec::new(), call_columns: None }
    }

    pub(crate) fn for_postgres(&self) -> (Arc<str>, Vec<(&(dyn ToSql + Sync), Type)>) {
        let sql = match &self.form {
            Form::Typed(texts, text) => texts.sql(*text),
            Form::Text(sql) => Arc::clone(sql),
        };
        (sql, typed(&self.params))
    }

    pub(crate) fn read(&self, Rows(rows): Rows) -> Result<Vec<Row>, ReadError> {
        match (rows, &self.form) {
            (Returned::Postgres(rows), Form::Typed(..)) => Ok(Row::all(rows)),
            (Returned::Postgres(rows), Form::Text(_)) => {
                let values = rows.iter().map(|row| row.try_get(0).map_err(|error| ReadError::new(chain(&error))));
                text_form::rows(&values.collect::<Result<Vec<String>, _>>()?, self.call_columns)
            }
            (Returned::Text(values), _) => text_form::rows(&values, self.call_columns),
        }
    }
}

/// Leaves out the parameters, because they hold payloads.
impl fmt::Debug for Statement<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Statement").field("sql", &self.sql()).finish_non_exhaustive()
    }
}

/// The rows of a [`Statement`]. Collect it from the `String` of each row, in their order.
pub struct Rows(Returned);

enum Returned {
    Postgres(Vec<tokio_postgres::Row>),
    Text(Vec<String>),
}

impl Rows {
    pub(crate) fn from_postgres(
        rows: Result<Vec<tokio_postgres::Row>, tokio_postgres::Error>,
    ) -> Result<Self, ClientError> {
        Ok(Self(Returned::Postgres(rows.map_err(Fault::from_postgres)?)))
    }
}

impl FromIterator<String> for Rows {
    fn from_iter<I: IntoIterator<Item = String>>(values: I) -> Self {
        Self(Returned::Text(values.into_iter().collect()))
    }
}

impl fmt::Debug for Rows {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Rows").finish_non_exhaustive()
    }
}

/// The failure of a [`Statement`]. The caller gets an [`Error`] with the client's error as its source.
pub struct ClientError {
    pub(crate) fault: Box<Fault>,
    source: Option<Box<dyn StdError + Send + Sync>>,
}

impl ClientError {
    /// The SQLSTATE decides the [kind](ErrorKind) of the error, so pass it if the server has sent one. Without one,
    /// the connection counts as lost, and the statement may have taken effect.
    pub fn new(error: impl Into<Box<dyn StdError + Send + Sync>>, sqlstate: Option<&str>) -> Self {
        let source = error.into();
        let said = chain(&*source);
        let fault = match sqlstate.map(SqlState::from_code) {
            Some(code) => {
                let refused = Fault::connection(format!("{said} (SQLSTATE {})", code.code()));
                Fault { kind: kind_of(&code), code: Some(code), ..refused }
            }
            None => Fault::connection(said),
        };
        Self { fault: Box::new(fault), source: Some(source) }
    }

    /// For an adapter that has begun a transaction for one job, or has tried to commit it.
    pub(crate) fn into_enqueue_error(self, is_commit: bool) -> Error {
        // A connection that ends during the commit leaves its result open.
        let (kind, result) = if is_commit && self.fault.kind == FaultKind::Connection {
            (ErrorKind::Unknown, "the job may or may not be enqueued")
        } else {
            (ErrorKind::NotEnqueued, "the job is not enqueued")
        };
        let what = format!("enqueueing with a connection of the pool: {}; {result}", self.fault.message);
        self.cause_of(Error::new(kind, what))
    }

    pub(crate) fn into_error(self, doing: &str) -> Error {
        let error = self.fault.to_callers_error(doing);
        self.cause_of(error)
    }

    pub(crate) fn cause_of(self, error: Error) -> Error {
        match self.source {
            Some(source) => error.with_source(source),
            None => error,
        }
    }
}

impl From<Fault> for ClientError {
    fn from(fault: Fault) -> Self {
        Self { fault: Box::new(fault), source: None }
    }
}

impl From<ReadError> for ClientError {
    fn from(error: ReadError) -> Self {
        Fault::from(error).into()
    }
}

impl fmt::Display for ClientError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.fault.message)
    }
}

/// Leaves out the details of the server's error, because they may quote values.
impl fmt::Debug for ClientError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("ClientError").field(&self.fault.message).finish()
    }
}

impl StdError for ClientError {}
