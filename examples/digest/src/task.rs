//! The job. It digests one file and stores the result.

use std::io;
use std::io::ErrorKind::{InvalidInput, IsADirectory, NotADirectory, NotFound, PermissionDenied};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use venturi::{CancellationToken, Context, Outcome, Task, TaskError};

use crate::content;
use crate::front::Front;
use crate::path_text;
use crate::results::Results;

/// After this time, another worker runs the jobs of a killed one. Running workers renew their leases.
pub(crate) const LEASE: Duration = Duration::from_secs(5);
/// A file that cannot be read five times in a row is given up.
pub(crate) const BACKSTOP: u32 = 5;

/// The payload of a job. Size and time are read when it runs, so they are never out of date.
///
/// Its retries come soon, because somebody waits for the program to end.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "digest_file", backoff = "200ms".."2s")]
pub(crate) struct DigestFile {
    /// The path, written by [`path_text`].
    pub(crate) path: String,
}

/// The parts of the run that both kinds of handler need.
pub(crate) struct Run {
    pub(crate) job: i64,
    pub(crate) number: u32,
    pub(crate) front: Front,
    pub(crate) token: CancellationToken,
}

impl Run {
    pub(crate) fn of(context: &Context, front: Front) -> Self {
        Self { job: context.job_id().get(), number: context.run_count(), front, token: context.token() }
    }
}

impl DigestFile {
    /// The work of both handlers. It blocks.
    ///
    /// It is safe to repeat, as every handler must be. A second run writes the same row again.
    pub(crate) fn run(&self, run: &Run, results: &Results) -> Result<Outcome, TaskError> {
        let path = path_text::decode(&self.path);
        let Some(digest) = content::digest(&path, &run.token).map_err(by_cause)? else {
            // The worker stops while we read a large file. The next run starts from the beginning. This is not a
            // failure.
            return Ok(Outcome::pause_in(Duration::ZERO));
        };
        results.store(&self.path, &digest, run)?;
        Ok(Outcome::completed())
    }
}

/// Decides if a retry can help. It can for some errors, such as too many open files.
fn by_cause(error: io::Error) -> TaskError {
    match error.kind() {
        NotFound | PermissionDenied | IsADirectory | NotADirectory | InvalidInput => TaskError::permanent(error),
        _ => TaskError::retryable(error),
    }
}
