//! The SQLSTATE of an error of diesel. The packages for diesel and diesel-async have this file.

use diesel::result::{DatabaseErrorInformation, DatabaseErrorKind, Error};
use venturi::session::ClientError;

/// How the server's English messages begin, for the errors that have a kind of their own in venturi.
const MESSAGES: &[(&str, &str)] = &[
    ("canceling statement due to lock timeout", "55P03"),
    ("canceling statement", "57014"),
    ("current transaction is aborted", "25P02"),
    ("deadlock detected", "40P01"),
    ("function ", "42883"),
    ("out of shared memory", "53200"),
    ("permission denied", "42501"),
    ("relation ", "42P01"),
    ("SAVEPOINT can only be used", "25P01"),
    ("schema ", "3F000"),
    ("venturi: a job with a dedup key or a once key cannot be", "VT001"),
    ("venturi: ", "22023"),
];

pub(crate) fn with_sqlstate(error: Error) -> ClientError {
    let sqlstate = match &error {
        Error::DatabaseError(kind, refusal) => match refusal.sqlstate() {
            Some(told) => Some(told.as_str().to_owned()),
            None => recognise(kind, refusal.message()).map(str::to_owned),
        },
        _ => None,
    };
    ClientError::new(error, sqlstate.as_deref())
}

fn recognise(kind: &DatabaseErrorKind, message: &str) -> Option<&'static str> {
    match kind {
        DatabaseErrorKind::SerializationFailure => Some("40001"),
        DatabaseErrorKind::ReadOnlyTransaction => Some("25006"),
        DatabaseErrorKind::UniqueViolation => Some("23505"),
        DatabaseErrorKind::CheckViolation => Some("23514"),
        _ => MESSAGES.iter().find(|(beginning, _)| message.starts_with(beginning)).map(|(_, sqlstate)| *sqlstate),
    }
}

/// diesel has this method since 2.4, and the compiler then prefers diesel's.
#[allow(dead_code, reason = "only an older diesel needs it")]
trait WithoutSqlState {
    fn sqlstate(&self) -> Option<String> {
        None
    }
}

impl WithoutSqlState for dyn DatabaseErrorInformation + Send + Sync {}
