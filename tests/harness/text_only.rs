//! An adapter as users write one. It passes only text, although rust-postgres could do more.

use postgres::types::{ToSql, Type};
use venturi::session::{ClientError, Rows, Statement};
use venturi::{r#async, blocking};

pub(crate) struct TextOnly<'a, C>(pub(crate) &'a mut C);

impl<C: postgres::GenericClient> blocking::Session for TextOnly<'_, C> {
    fn run_statement(&mut self, statement: &Statement<'_>) -> Result<Rows, ClientError> {
        values(self.0.query_typed(&statement.sql(), &typed(&statement.params())))
    }
}

impl<C: tokio_postgres::GenericClient + Send + Sync> r#async::Session for TextOnly<'_, C> {
    async fn run_statement(&mut self, statement: &Statement<'_>) -> Result<Rows, ClientError> {
        values(self.0.query_typed(&statement.sql(), &typed(&statement.params())).await)
    }
}

fn typed(params: &[Option<String>]) -> Vec<(&(dyn ToSql + Sync), Type)> {
    params.iter().map(|param| (param as _, Type::TEXT)).collect()
}

fn values(rows: Result<Vec<postgres::Row>, postgres::Error>) -> Result<Rows, ClientError> {
    rows.and_then(|rows| rows.iter().map(|row| row.try_get::<_, String>("value")).collect()).map_err(|error| {
        let code = error.code().cloned();
        ClientError::new(error, code.as_ref().map(|code| code.code()))
    })
}

/// Evaluates the call with the client itself as `$session`, or with the adapter.
macro_rules! either_way {
    ($is_text:expr, $client:expr, |$session:ident| $call:expr) => {
        if $is_text {
            let $session = &mut $crate::harness::text_only::TextOnly($client);
            $call
        } else {
            let $session = $client;
            $call
        }
    };
}
pub(crate) use either_way;
