//! The wrapper. The packages for both versions of sqlx have this file.

use std::ops::{Deref, DerefMut};
use std::sync::atomic::{AtomicBool, Ordering};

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
        fetch(self.0, statement).await.map_err(with_sqlstate)
    }

    fn is_in_transaction(&mut self) -> bool {
        self.0.is_in_transaction()
    }
}

pub(crate) async fn fetch(connection: &mut PgConnection, statement: &Statement<'_>) -> Result<Rows, sqlx::Error> {
    let (mut sql, params) = (statement.sql(), statement.params());
    let rows = if params.is_empty() {
        // Plain text takes one round trip instead of two.
        connection.fetch_all(trusted(&sql)).await
    } else {
        let stays = stays_prepared(connection, statement);
        if stays {
            // sqlx finds a cached statement by its text, even for a query that is not persistent.
            // With another text, such a query can't get one that a pooler has lost.
            sql.push('\n');
        }
        let query = sqlx::query(trusted(&sql)).persistent(stays);
        connection.fetch_all(params.into_iter().fold(query, |query, param| query.bind(param))).await
    };
    if rows.as_ref().is_err_and(is_of_lost_statement) {
        LOSES_STATEMENTS.store(true, Ordering::Relaxed);
    }
    rows?.iter().map(|row| row.try_get::<String, _>(0)).collect()
}

/// Set once a pooler has lost or mixed up a prepared statement, although the application had one.
static LOSES_STATEMENTS: AtomicBool = AtomicBool::new(false);

/// Behind a pooler that keeps no prepared statements, the application prepares none. Then venturi
/// doesn't either.
pub(crate) fn stays_prepared(connection: &PgConnection, statement: &Statement<'_>) -> bool {
    statement.may_stay_prepared()
        && connection.cached_statements_size() > 0
        && !LOSES_STATEMENTS.load(Ordering::Relaxed)
}

fn is_of_lost_statement(error: &sqlx::Error) -> bool {
    const DOES_NOT_EXIST: &str = "26000";
    const EXISTS_ALREADY: &str = "42P05";
    matches!(error.as_database_error().and_then(|it| it.code()).as_deref(), Some(DOES_NOT_EXIST | EXISTS_ALREADY))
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
