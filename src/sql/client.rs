//! Statements, rows and errors, as a database client of the application's sees them.

use std::error::Error as StdError;
use std::fmt;
use std::sync::Arc;

use tokio_postgres::error::SqlState;
use tokio_postgres::types::{ToSql, Type};

use super::param::{Param, param, typed};
use super::rows::Row;
use super::search_path::Guess;
use super::text::{ColumnNames, Text, Texts};
use super::text_form;
use crate::connection::fault::{Fault, ReadError, kind_of};
use crate::error::{Error, ErrorKind};
use crate::text::chain;

/// One SQL statement for a session to run. All its parameters have the type `text`.
///
/// It returns one `text` column that is never NULL, or no rows.
pub struct Statement<'a> {
    form: Form<'a>,
    params: Vec<Param<'a>>,
    call_columns: Option<ColumnNames>,
    may_stay_prepared: bool,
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

    /// `true` if the statement only calls a function, so that one plan is right for all values. The
    /// usual enqueues, signals, steps and completions do.
    ///
    /// Keep no other statement prepared. The server may keep a plan that it has made while the
    /// queue was empty.
    #[must_use]
    pub fn may_stay_prepared(&self) -> bool {
        self.may_stay_prepared
    }

    pub(crate) fn typed(texts: &'a Texts, text: Text, params: Vec<Param<'a>>) -> Self {
        let call_columns = text.call_columns;
        Self { form: Form::Typed(texts, text), params, call_columns, may_stay_prepared: call_columns.is_some() }
    }

    /// The same for a schema that is not known yet. `None` means that the text is no plain call.
    pub(crate) fn guessing(default: &Texts, guess: Guess, text: Text, params: Vec<Param<'a>>) -> Option<Self> {
        let form = Form::Text(default.guessing(text, guess)?);
        Some(Self { form, params, call_columns: text.call_columns, may_stay_prepared: true })
    }

    /// The same for a schema that Citus has put onto a node. All clients get it in the text form.
    pub(crate) fn for_node(texts: &Texts, text: Text, writes: bool, params: &[Param<'_>]) -> Self {
        Self {
            form: Form::Text(texts.text_form_for_node(text, writes, params.len()).into()),
            params: params.iter().map(|it| param(it.text())).collect(),
            call_columns: text.call_columns,
            // Citus decides where to send it when it knows the values.
            may_stay_prepared: false,
        }
    }

    /// It has neither parameters nor rows.
    pub(crate) fn command(sql: &str) -> Self {
        Self { form: Form::Text(sql.into()), params: Vec::new(), call_columns: None, may_stay_prepared: false }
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
            (rows, _) => text_form::rows(&rows.into_values()?, self.call_columns),
        }
    }

    /// The row of a statement that was [`guessing`](Self::guessing), and its schema. `None` means
    /// that the guess was wrong.
    pub(crate) fn read_guess(&self, Rows(rows): Rows) -> Result<Option<(Vec<Row>, String)>, ReadError> {
        let Some(value) = rows.into_values()?.pop() else { return Ok(None) };
        let (row, schema) = value.split_once(' ').ok_or_else(|| ReadError::new("the session has changed a row"))?;
        Ok(Some((text_form::rows(&[row.to_owned()], self.call_columns)?, schema.to_owned())))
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

impl Returned {
    /// For the text form.
    fn into_values(self) -> Result<Vec<String>, ReadError> {
        match self {
            Self::Postgres(rows) => {
                rows.iter().map(|row| row.try_get(0).map_err(|error| ReadError::new(chain(&error)))).collect()
            }
            Self::Text(values) => Ok(values),
        }
    }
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

    /// For an adapter whose pool has given it no connection.
    pub(crate) fn into_pool_error(self) -> Error {
        let what = format!("enqueueing with a connection of the pool: {}; the job is not enqueued", self.fault.message);
        self.cause_of(Error::new(ErrorKind::NotEnqueued, what))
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
