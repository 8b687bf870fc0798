//! The machinery of statements: texts, parameters, rows and notifications.
//!
//! A statement is a type that implements [`Operation`]. It lives in the `queries/` of its feature, beside its SQL. The head of a
//! `.sql` file says what the statement does.
#![deny(clippy::disallowed_methods)]

pub(crate) mod citus;
pub(crate) mod client;
pub(crate) mod code;
mod hints;
pub(crate) mod interest;
pub(crate) mod job_rows;
pub(crate) mod notification;
pub(crate) mod notify;
pub(crate) mod param;
pub(crate) mod pending_notifications;
pub(crate) mod prelude;
pub(crate) mod rows;
#[cfg(any(test, fuzzing))]
#[path = "tests/samples.rs"]
pub(crate) mod samples;
pub(crate) mod search_path;
pub(crate) mod session;
pub(crate) mod spans;
pub(crate) mod statement;
#[cfg(test)]
pub(crate) mod tests;
pub(crate) mod text;
mod text_form;

use std::fmt::Debug;
use std::sync::Arc;
use std::time::SystemTime;

use crate::connection::fault::ReadError;

use param::Param;
use pending_notifications::PendingNotifications;
use rows::Row;
use text::Text;

/// A statement: the commands to send, and how to read their rows.
pub(crate) trait Operation: Debug + Send + Sync + 'static {
    type Output: Debug + Send + 'static;
    const TEXT: Text;
    /// The operation in words, for the message of an error.
    const DOING: &'static str = "asking the database";
    /// It changes or locks something. So its caller is in doubt when the reply is lost.
    const WRITES: bool = false;

    /// For an operation whose words depend on its use.
    fn doing(&self) -> &'static str {
        Self::DOING
    }

    fn params(&self) -> Vec<Param<'_>> {
        Vec::new()
    }

    /// The commands in order. Several are one transaction.
    fn commands(&self) -> Vec<Command<'_>> {
        vec![Command::new(Self::TEXT, self.params())]
    }

    /// Reads the rows of the last command. Those before it only prepare something.
    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError>;

    /// Reads the rows of all commands.
    fn read_all(&self, results: &[Vec<Row>]) -> Result<Self::Output, ReadError> {
        self.read(results.last().ok_or_else(|| ReadError::new("no result"))?)
    }

    /// The server's time when it executed the statement, if the output has it.
    fn server_time(_: &Self::Output) -> Option<SystemTime> {
        None
    }

    /// True if it is sent again, because another transaction held a row.
    fn should_retry(&self, _: &Self::Output) -> bool {
        false
    }

    /// What a queue sends when this has met a lock, so that its holders give way. It is a statement of its own, because the
    /// timeout has ended this one's transaction.
    fn after_lock_timeout(&self) -> Option<statement::AnyStatement> {
        None
    }

    /// Calls of a queue with the same key are executed in their order, even if one of them has to wait for a lock.
    fn order_key(&self) -> Option<String> {
        None
    }

    /// Adds what workers have to hear after the commit.
    fn announce(&self, _: &Self::Output, _: &mut PendingNotifications) {}

    /// The kinds whose workers the SQL notifies by itself, if it does.
    fn notified_kinds(&self) -> Option<Vec<&str>> {
        None
    }

    /// True if it writes many jobs. After a timeout, its caller tries again with fewer.
    fn is_batch(&self) -> bool {
        false
    }

    #[cfg(test)]
    fn name(&self) -> &'static str {
        Self::TEXT.name
    }
}

/// One text, and what goes with it.
#[derive(Debug)]
pub(crate) struct Command<'a> {
    pub(crate) text: Text,
    pub(crate) params: Vec<Param<'a>>,
    /// The data of a `COPY … FROM STDIN`.
    pub(crate) data: Option<Encoded>,
}

impl<'a> Command<'a> {
    pub(crate) fn new(text: Text, params: Vec<Param<'a>>) -> Self {
        Self { text, params, data: None }
    }
}

/// The data of a COPY, as a buffer that a client can keep.
#[derive(Clone, Debug)]
pub(crate) struct Encoded(pub(crate) Arc<Vec<u8>>);

impl AsRef<[u8]> for Encoded {
    fn as_ref(&self) -> &[u8] {
        &self.0
    }
}
