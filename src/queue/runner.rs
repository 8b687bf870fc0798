//! A queue, as the calls of features see it.

use crate::error::Error;
use crate::job::info::JobStatus;
use crate::sql::Operation;
use crate::sql::statement::{AnyStatement, Reply};

/// Runs statements on the connection of a queue. Tests reply without a server.
pub(crate) trait Runner: Sync {
    fn send(&self, statement: AnyStatement) -> impl Future<Output = Result<Reply, Error>> + Send;

    fn run<O: Operation>(&self, operation: O) -> impl Future<Output = Result<O::Output, Error>> + Send {
        async { self.send(operation.into()).await?.take::<O>().map_err(|_| unexpected_answer()) }
    }

    /// The user whom the journal names.
    fn user(&self) -> Option<String>;

    /// The status and the number of runs that a job must still have, for a call that changes one job.
    fn expected(&self) -> Option<(JobStatus, u32)> {
        None
    }
}

/// Jobs that one statement of a bulk operation writes. Their rows stay locked for some 10 ms.
pub(crate) const BATCH: i32 = 500;

/// Batches become this many times smaller when the server cancels one because it took too long.
const SHRINK: i32 = 4;

/// Returns the output of a batch, after `done` jobs of earlier ones. `None` means that it timed out: try again with the new `size`.
pub(crate) fn or_shrink<T>(output: Result<T, Error>, size: &mut i32, done: u64) -> Result<Option<T>, Error> {
    match output {
        Err(error) if *size > 1 && error.is_cancelled() => {
            *size = (*size / SHRINK).max(1);
            Ok(None)
        }
        output => output.map(Some).map_err(|error| partly_done(done, &error)),
    }
}

/// Adds how many jobs were done before the error. If the caller repeats the call, it goes on from there.
pub(crate) fn partly_done(jobs: u64, error: &Error) -> Error {
    Error::new(error.kind(), if jobs == 0 { error.to_string() } else { format!("after {jobs} jobs: {error}") })
}

pub(crate) fn unexpected_answer() -> Error {
    Error::defect("asking the database: the reply does not fit the query")
}

#[cfg(test)]
pub(crate) mod tests;
