//! The error type of this crate: a kind for programs, and a message that says what failed, why, and what to do.
#![deny(clippy::disallowed_methods)]

use std::error::Error as StdError;
use std::fmt;
use std::iter::successors;
use std::sync::Arc;

use tokio_postgres::error::SqlState;

use crate::job::enqueued::Enqueued;
use crate::job::id::JobId;

/// The kind of an error. A program can decide by it what to do.
#[non_exhaustive]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ErrorKind {
    /// A setting is malformed, out of range, or contradicts another one.
    Config,
    /// No server replied in time, or the server rejects work for now. It may be starting, stopping, or out of
    /// connections.
    Unavailable,
    /// The server rejects the user or the password.
    Authentication,
    /// The connection can't be encrypted. The server may have no TLS, or it may reject our certificate. Or its own
    /// certificate is rejected: it has expired, is for another name, or was not signed by a trusted authority.
    Tls,
    /// The user lacks a privilege in the database. `venturi grant` gives a role its privileges.
    Permission,
    /// The server rejects writes, because it is a standby, or it or the database was set to read-only.
    ReadOnly,
    /// The schema or its tables don't exist, or no version is recorded in them.
    SchemaMissing,
    /// The schema is too old for this version. `migrate` updates it, or says why it can't.
    SchemaTooOld,
    /// A later version has changed the schema, and this version can't use it any more.
    SchemaTooNew,
    /// The schema does not match its record of migrations. Some tables, columns or functions are missing, or other
    /// objects have their names. Or its sequences give IDs that are in use. `migrate` does not repair this.
    SchemaDamaged,
    /// The worker has no registered task, so it can't claim any job.
    NoKinds,
    /// The registered tasks name a kind twice, in `KIND` or `FORMERLY`.
    DuplicateKind,
    /// The job was certainly not enqueued, because the server could not take it in time.
    NotEnqueued,
    /// The connection was lost before the reply came. We don't know whether the server did the work, such as enqueueing
    /// a job.
    Unknown,
    /// A call with many jobs failed after some were enqueued, or may have been. [`Error::partial`] says how many. The
    /// [`source`](StdError::source) is the failure.
    Partly,
    /// Nothing was enqueued, because the waiting calls already use all the memory that they may.
    Overloaded,
    /// This run no longer has the job. Its lease expired, and another worker may have taken the job. A step also
    /// returns this when its run has to give the job up: after a timeout or a cancel, or at shutdown.
    /// So does an enqueue of the job's own kind after a cancel.
    ClaimLost,
    /// This run has already completed its job, in the transaction of an earlier `complete_in`.
    AlreadyCompleted,
    /// Another transaction holds a lock that this one needs, or has changed its data. Roll back, and repeat the whole
    /// transaction.
    Conflict,
    /// The call works only in a READ COMMITTED transaction. Yours has another isolation level.
    Isolation,
    /// A payload, carry or attachment can't be encoded as JSON, does not fit the type, or is too large.
    Payload,
    /// A dedup key or a once key is empty, longer than 1,000 bytes, or has a control character.
    /// Or a raw job lacks the [dedup key](crate::Task::HAS_DEDUP_KEY) or the
    /// [unique key](crate::Task::HAS_UNIQUE_KEY) of its task.
    DedupKey,
    /// `Task::merge` panicked, or its result did.
    Merge,
    /// The job was certainly not enqueued. Each time it was tried, another caller held its dedup key or changed the
    /// pending job. Or `Task::merge` took too long.
    Contended,
    /// The database rejected the statement.
    Database,
    /// The application's spawner does not run its futures.
    Spawner,
    /// A bug in venturi.
    Internal,
}

/// The error type of this crate.
///
/// Programs read [`kind`](Self::kind). People read the message, by [`Display`](fmt::Display). It says what failed and
/// why, and often what to do. [`Debug`](fmt::Debug) shows the same message, with its causes.
///
/// When the server rejected a statement, the [`source`](StdError::source) is the `tokio_postgres::Error`, which is the
/// same type as `postgres::Error`. Its `code()` is the SQLSTATE.
///
/// ```
/// use venturi::{Database, ErrorKind};
///
/// let error = Database::new("host=localhost port=many").unwrap_err();
/// assert_eq!(error.kind(), ErrorKind::Config);
/// assert!(!error.is_retryable());
/// ```
pub struct Error {
    // One pointer, so that every `Result` of the crate stays small.
    inner: Box<ErrorParts>,
}

struct ErrorParts {
    kind: ErrorKind,
    message: String,
    source: Option<Source>,
    partial: Option<Partial>,
    job: Option<JobId>,
    has_met_lock: bool,
}

/// The progress of a call that failed while it enqueued many jobs.
///
/// With it, you can continue where the call stopped. Keep the tasks in the same order, and leave out the first
/// `enqueued.len()` tasks. The next `in_doubt` tasks may be stored already, so repeat them only if running them twice
/// is harmless. The rest was not stored.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Partial {
    /// The stored jobs of the first tasks, in the order of the tasks.
    pub enqueued: Vec<Enqueued>,
    /// The number of tasks after them that may or may not be stored. There are two causes. If the connection was lost,
    /// either all of them are stored or none. If some of them have dedup keys, those are stored one by one, apart from
    /// the others.
    pub in_doubt: usize,
}

enum Source {
    Any(Box<dyn StdError + Send + Sync>),
    /// Not in `Any`, because `downcast_ref` could not find the type of an `Arc` in a box.
    Postgres(Arc<tokio_postgres::Error>),
}

impl Error {
    pub(crate) fn new(kind: ErrorKind, message: impl Into<String>) -> Self {
        Self {
            inner: Box::new(ErrorParts {
                kind,
                message: message.into(),
                source: None,
                partial: None,
                job: None,
                has_met_lock: false,
            }),
        }
    }

    /// The error for something that can't happen.
    pub(crate) fn defect(what: &str) -> Self {
        Self::new(ErrorKind::Internal, format!("{what}; this is a defect in venturi, please report it"))
    }

    /// The error of a call that has waited for a lock until its timeout.
    pub(crate) fn locked(message: String) -> Self {
        let mut error = Self::new(ErrorKind::Unavailable, message);
        error.inner.has_met_lock = true;
        error
    }

    /// True if the server responds, but another transaction has held a lock or a key for too long.
    pub(crate) fn has_met_lock(&self) -> bool {
        self.inner.has_met_lock || self.kind() == ErrorKind::Contended
    }

    /// True if a function of the schema has refused its arguments. It would do so again.
    pub(crate) fn is_refusal(&self) -> bool {
        let Some(Source::Postgres(source)) = &self.inner.source else { return false };
        source.code() == Some(&SqlState::INVALID_PARAMETER_VALUE)
    }

    /// True if the call may have taken effect in spite of this error.
    pub(crate) fn is_in_doubt(&self) -> bool {
        matches!(self.kind(), ErrorKind::Unknown | ErrorKind::Internal)
    }

    pub(crate) fn with_source(mut self, source: Box<dyn StdError + Send + Sync>) -> Self {
        self.inner.source = Some(Source::Any(source));
        self
    }

    pub(crate) fn with_postgres(mut self, source: Arc<tokio_postgres::Error>) -> Self {
        self.inner.source = Some(Source::Postgres(source));
        self
    }

    /// Adds the progress of a call that enqueues many jobs.
    pub(crate) fn after(mut self, partial: Partial) -> Self {
        let how_far = match (partial.enqueued.len(), partial.in_doubt) {
            (0, 0) => None,
            (0, some) => Some(format!("some of the first {some} jobs may be enqueued, but none after them")),
            (all, 0) => Some(format!("the first {all} jobs are enqueued, but none after them")),
            (all, some) => Some(format!("the first {all} jobs are enqueued, and some of the next {some} may be")),
        };
        if let Some(how_far) = how_far {
            // The kind may already say that the result is unknown.
            let kind = if partial.enqueued.is_empty() && self.is_in_doubt() { self.kind() } else { ErrorKind::Partly };
            self = Self::new(kind, format!("{how_far}: {self}")).with_source(self.into());
        }
        self.inner.partial = Some(partial);
        self
    }

    /// Names the job that the caller has waited for.
    pub(crate) fn waiting_for(mut self, job: JobId) -> Self {
        self.inner.message = format!("waiting for job {job}: {}", self.inner.message);
        self.inner.job = Some(job);
        self
    }

    /// `true` when the server cancelled the statement, usually because it took too long.
    pub(crate) fn is_cancelled(&self) -> bool {
        let Some(Source::Postgres(source)) = &self.inner.source else { return false };
        source.code() == Some(&SqlState::QUERY_CANCELED)
    }

    /// The progress of a call that enqueues many jobs. `None` means that this was another call.
    #[must_use]
    pub fn partial(&self) -> Option<&Partial> {
        self.inner.partial.as_ref()
    }

    /// The job that a `call` or a `wait` has waited for. The job is stored, and the error changes nothing about it.
    ///
    /// `None` means that the error is of another call, or that the job was not stored.
    #[must_use]
    pub fn job(&self) -> Option<JobId> {
        self.inner.job
    }

    /// The kind of the error.
    #[must_use]
    pub fn kind(&self) -> ErrorKind {
        self.inner.kind
    }

    /// `true` when you can safely repeat the same call, and it may succeed later.
    ///
    /// [`ErrorKind::Unknown`] is not retryable. If the job was enqueued after all, a repeated call creates a second
    /// one, unless it has a [once key](crate::Submit::once).
    #[must_use]
    pub fn is_retryable(&self) -> bool {
        matches!(
            self.inner.kind,
            ErrorKind::Unavailable
                | ErrorKind::ReadOnly
                | ErrorKind::NotEnqueued
                | ErrorKind::Overloaded
                | ErrorKind::Contended
        )
    }
}

/// The message, and the causes that it does not mention. `unwrap` and a `main` that returns the error print this.
impl fmt::Debug for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut text = self.to_string();
        // The message has what the server said. The rest may quote values.
        let causes = successors(self.source(), |cause| (**cause).source());
        for cause in causes.take_while(|cause| !cause.is::<tokio_postgres::Error>()).map(ToString::to_string) {
            if !text.contains(&cause) {
                text = format!("{text}: {cause}");
            }
        }
        f.write_str(&text)
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.inner.message)
    }
}

impl StdError for Error {
    fn source(&self) -> Option<&(dyn StdError + 'static)> {
        match self.inner.source.as_ref()? {
            Source::Any(source) => Some(&**source),
            Source::Postgres(source) => Some(&**source),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::io;
    use std::mem::size_of;

    use super::*;

    #[test]
    fn an_error_is_one_pointer_and_crosses_threads() {
        fn crosses<T: Send + Sync + 'static>() {}
        crosses::<Error>();
        assert_eq!(size_of::<Error>(), size_of::<usize>());
    }

    #[test]
    fn an_error_shows_its_message_and_keeps_its_source() {
        let error = Error::new(ErrorKind::Config, "reading x: no; do y").with_source(io::Error::other("deep").into());
        assert_eq!(error.to_string(), "reading x: no; do y");
        assert_eq!(error.source().unwrap().to_string(), "deep");
        assert!(error.source().unwrap().downcast_ref::<io::Error>().is_some());
    }

    #[test]
    fn the_debug_text_is_the_message_with_the_causes_that_it_lacks() {
        let error = Error::new(ErrorKind::Payload, "not JSON").with_source(io::Error::other("line 1").into());
        assert_eq!(format!("{error:?}"), "not JSON: line 1");
        let error =
            Error::new(ErrorKind::Internal, "no thread: no room").with_source(io::Error::other("no room").into());
        assert_eq!(format!("{error:?}"), "no thread: no room");
        let source = Arc::new("host=".parse::<tokio_postgres::Config>().unwrap_err());
        let refused = Error::new(ErrorKind::Database, "refused").with_postgres(source);
        assert_eq!(format!("{refused:?}"), "refused");
        let partly = refused.after(Partial { enqueued: Vec::new(), in_doubt: 2 });
        assert_eq!(format!("{partly:?}"), partly.to_string());
    }

    #[test]
    fn the_postgres_error_behind_an_error_can_be_reached() {
        let inner = "host=".parse::<tokio_postgres::Config>().unwrap_err();
        let error = Error::new(ErrorKind::Database, "x").with_postgres(Arc::new(inner));
        assert!(error.source().unwrap().downcast_ref::<tokio_postgres::Error>().is_some());
    }

    #[test]
    fn what_may_be_stored_is_never_called_retryable_nor_not_enqueued() {
        let one = Enqueued { id: JobId(1), effect: crate::job::enqueued::Effect::Inserted };
        let failed = |kind, stored, in_doubt| {
            Error::new(kind, "not enqueued").after(Partial { enqueued: vec![one; stored], in_doubt })
        };
        for kind in [ErrorKind::NotEnqueued, ErrorKind::Contended, ErrorKind::Merge, ErrorKind::Overloaded] {
            for (stored, in_doubt, says) in [
                (0, 5, "some of the first 5 jobs may be enqueued, but none after them: "),
                (2, 0, "the first 2 jobs are enqueued, but none after them: "),
                (2, 5, "the first 2 jobs are enqueued, and some of the next 5 may be: "),
            ] {
                let error = failed(kind, stored, in_doubt);
                assert_eq!((error.kind(), error.is_retryable()), (ErrorKind::Partly, false));
                assert!(error.to_string().starts_with(says), "{error}");
                assert_eq!(error.source().unwrap().downcast_ref::<Error>().unwrap().kind(), kind);
            }
            assert_eq!(failed(kind, 0, 0).kind(), kind);
        }
        assert_eq!(failed(ErrorKind::Unknown, 0, 5).kind(), ErrorKind::Unknown);
        assert_eq!(failed(ErrorKind::Unknown, 1, 5).kind(), ErrorKind::Partly);
    }

    #[test]
    fn only_what_surely_did_not_happen_is_retryable() {
        let retryable = |kind| Error::new(kind, "").is_retryable();
        assert!(retryable(ErrorKind::Unavailable));
        assert!(retryable(ErrorKind::NotEnqueued));
        assert!(retryable(ErrorKind::ReadOnly));
        assert!(retryable(ErrorKind::Overloaded));
        assert!(retryable(ErrorKind::Contended));
        assert!(!retryable(ErrorKind::Partly));
        assert!(!retryable(ErrorKind::Unknown));
        assert!(!retryable(ErrorKind::Database));
    }
}
