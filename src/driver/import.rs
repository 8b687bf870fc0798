//! Stores any number of raw jobs in one transaction, over a connection of its own.

use std::fmt;

use async_io::block_on;

use crate::connection::batch_size::PORTION;
use crate::connection::database::Database;
use crate::connection::fault::{Fault, OutcomeKnown};
use crate::error::{Error, ErrorKind, Partial};
use crate::job::enqueued::Enqueued;
use crate::queue::in_transaction::{raw_statement, responses};
use crate::queue::raw_job::RawJob;
use crate::queue::transactions::{Borrowed, Client};
use crate::sql::client::{ClientError, Rows, Statement};
use crate::sql::statement::AnyStatement;
use crate::sql::text::Texts;

use super::connection::Connection;

const DOING: &str = "enqueueing";

/// Only for the CLI. An open transaction, which is rolled back if it is dropped.
pub struct ImportTransaction {
    session: Borrowed<Connection>,
    max_payload: usize,
    /// The commit notifies workers.
    notify: bool,
}

impl ImportTransaction {
    pub(super) fn begin(database: &Database, texts: Texts, max_payload: usize, notify: bool) -> Result<Self, Error> {
        let mut client = block_on(Connection::open(database)).map_err(|fault| fault.to_error(DOING))?;
        // A deferred constraint would refuse the commit, and nobody could say for which job.
        let begin = format!("{};SET CONSTRAINTS ALL IMMEDIATE", database.begin(client.route));
        command(&mut client, &begin).map_err(|fault| fault.to_error(DOING))?;
        Ok(Self { session: Borrowed { client, texts }, max_payload, notify })
    }

    /// Adds jobs in their order. The transaction can go on after the server has refused some.
    ///
    /// # Errors
    /// As `enqueue_raw_many`. [`Error::partial`] has the jobs that were added before the failure.
    pub fn add(&mut self, jobs: Vec<RawJob>) -> Result<Vec<Enqueued>, Error> {
        if let Some(check) = RawJob::key_check(&jobs) {
            RawJob::refuse_missing_key(block_on(self.session.try_ask(&check)).map_err(in_words)?)?;
        }
        let mut enqueued = Vec::with_capacity(jobs.len());
        for (request, size) in RawJob::requests(jobs, self.max_payload, PORTION as usize)? {
            match self.store(&raw_statement(request, self.notify)?, size) {
                Ok(stored) => enqueued.extend(stored),
                Err(error) => return Err(error.after(Partial { enqueued, in_doubt: 0 })),
            }
        }
        Ok(enqueued)
    }

    fn store(&mut self, statement: &AnyStatement, size: usize) -> Result<Vec<Enqueued>, Error> {
        let attempt = self.session.attempt_any(&**statement, |rows| Ok(responses(statement.read(rows)?, false)?));
        let mut answers = block_on(attempt).map_err(in_words)?;
        RawJob::stored(answers.pop().ok_or_else(|| Error::defect("enqueueing: there was no answer"))?, size)
    }

    /// Stores all jobs that were added.
    ///
    /// # Errors
    /// After [`ErrorKind::Unknown`], all are stored or none. After any other kind, none is.
    pub fn commit(mut self) -> Result<(), Error> {
        // The server answers the commit of a failed transaction with a rollback, and no error.
        command(&mut self.session.client, "SELECT").map_err(|fault| fault.to_error(DOING))?;
        command(&mut self.session.client, "COMMIT").map_err(|fault| match fault.outcome {
            OutcomeKnown::Unknown => {
                fault.cause_of(Error::new(ErrorKind::Unknown, format!("committing: {}", fault.message)))
            }
            OutcomeKnown::NotDone => fault.to_error("committing"),
        })
    }
}

impl fmt::Debug for ImportTransaction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ImportTransaction").finish_non_exhaustive()
    }
}

impl Client for Connection {
    async fn run(&mut self, statement: &Statement<'_>) -> Result<Rows, ClientError> {
        let (sql, params) = statement.for_postgres();
        Rows::from_postgres(Ok(self.traffic.drive(self.client.query_typed(&sql, &params)).await?))
    }

    fn is_in_transaction(&mut self) -> bool {
        false
    }
}

fn command(Connection { client, traffic, .. }: &mut Connection, sql: &str) -> Result<(), Fault> {
    block_on(traffic.drive(client.batch_execute(sql)))
}

/// The advice for a transaction of the application's would not fit.
fn in_words(error: ClientError) -> Error {
    error.fault.to_error(DOING)
}
