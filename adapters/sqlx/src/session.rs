//! The wrapper. The packages for both versions of sqlx have this file.

use std::ops::{Deref, DerefMut};

use sqlx::{Connection, Executor, PgConnection, Row};
use venturi::r#async::Session;
use venturi::session::{ClientError, Rows, Statement};

use crate::trusted;

/// Lends a transaction or a connection to venturi: `Sqlx(&mut tx)`.
///
/// It derefs to the connection, so `&mut **tx` is an executor in the work of a step.
// It is no `Executor` itself. In sqlx 0.9, the required methods of that trait depend on the application's features.
#[derive(Debug)]
pub struct Sqlx<'a>(pub &'a mut PgConnection);

impl Session for Sqlx<'_> {
    async fn run_statement(&mut self, statement: &Statement<'_>) -> Result<Rows, ClientError> {
        let (sql, params) = (statement.sql(), statement.params());
        let rows = if params.is_empty() {
            // Plain text takes one round trip instead of two.
            self.0.fetch_all(trusted(&sql)).await
        } else {
            let query = sqlx::query(trusted(&sql)).persistent(false);
            self.0.fetch_all(params.into_iter().fold(query, |query, param| query.bind(param))).await
        };
        rows.and_then(|rows| rows.iter().map(|row| row.try_get::<String, _>(0)).collect()).map_err(with_sqlstate)
    }

    fn is_in_transaction(&mut self) -> bool {
        self.0.is_in_transaction()
    }
}

pub(crate) fn with_sqlstate(error: sqlx::Error) -> ClientError {
    let sqlstate = error.as_database_error().and_then(|refusal| refusal.code()).map(String::from);
    ClientError::new(error, sqlstate.as_deref())
}

impl Deref for Sqlx<'_> {
    type Target = PgConnection;

    fn deref(&self) -> &PgConnection {
        self.0
    }
}

impl DerefMut for Sqlx<'_> {
    fn deref_mut(&mut self) -> &mut PgConnection {
        self.0
    }
}
