//! A durable job queue on PostgreSQL.
//!
//! Your program stores a task as a job. A worker claims the job and calls your handler, on a thread or as a future. If
//! the handler fails or its process dies, the job runs again. So a handler must be safe to repeat.
//!
//! # A first job
//!
//! This program uses tokio, but any executor will do. For handlers on threads, use [`blocking`], which has the same names.
//!
//! ```no_run
//! use serde::{Deserialize, Serialize};
//! use venturi::r#async::prelude::*;
//!
//! #[derive(Serialize, Deserialize, Task)]
//! #[task(kind = "send_email")]
//! struct SendEmail {
//!     to: String,
//! }
//!
//! async fn send_email(email: SendEmail) -> anyhow::Result<()> {
//!     println!("to {}", email.to);
//!     Ok(())
//! }
//!
//! #[tokio::main]
//! async fn main() -> anyhow::Result<()> {
//!     tracing_subscriber::fmt().init(); // shows failures on the terminal
//!     let database = Database::from_env()?; // reads DATABASE_URL, as the worker does
//!     migrate(&database).await?; // creates the tables
//!     Queue::connect(&database).await?.enqueue(SendEmail { to: "ada@example.org".into() }).await?;
//!
//!     let worker = Worker::recommended(()).register_fn(send_email).spawner(tokio::spawn).build()?;
//!     worker.run_until(stop_signal()?).await?;
//!     Ok(())
//! }
//!
//! /// Waits for Ctrl-C, or for the SIGTERM of a deployment.
//! fn stop_signal() -> std::io::Result<impl Future<Output = ()>> {
//!     use tokio::signal;
//!     #[cfg(unix)]
//!     let mut terminate = signal::unix::signal(signal::unix::SignalKind::terminate())?;
//!     #[cfg(windows)]
//!     let mut terminate = signal::windows::ctrl_shutdown()?;
//!     Ok(async move {
//!         tokio::select! { _ = terminate.recv() => {}, _ = signal::ctrl_c() => {} }
//!     })
//! }
//! ```
//!
//! [`register_fn`](blocking::WorkerBuilder::register_fn) says what a handler can take and return. A task can also be its own
//! handler, with the trait [`Handler`](blocking::Handler).
//!
//! # What it can do
//!
//! The [`guide`] shows how to write tasks and handlers. [`async`](mod@async) and [`blocking`] have the queues and the workers.
//!
//! | you want to | start at | guide |
//! |---|---|---|
//! | enqueue in your own transaction, and have an effect exactly once | [`enqueue_with`](blocking::Queue::enqueue_with), [`CompleteIn`](blocking::CompleteIn) | [transactions] |
//! | retry through an outage, and act when a job dies | [`Backoff`], [`FollowUp`] | [retries] |
//! | write **workflows** with steps, sleeps, signals and children | [`Steps`](blocking::Steps), [`workflow`] | [workflows] |
//! | treat customers fairly, keep an order, and obey **limits** | [`Limits`], [`lanes`] | [limits] |
//! | handle many jobs in one call, as **batches** | [`BatchHandler`](blocking::BatchHandler), [`Batch`] | [batches] |
//! | show **progress** and live output | [`Context::progress`], [`progress`] | [progress][progress-guide] |
//! | delay, merge and deduplicate jobs, or wait for their results | [`Submit`], [`enqueue`] | [unique jobs] |
//! | run jobs on a schedule | [`schedule`] | [schedules] |
//! | write **tests** that pass days in a moment, and crash at each step | [`testing`] | [tests] |
//! | find, retry, cancel and erase jobs | [`JobFilter`], [`admin`] | [administration] |
//! | export metrics and traces, and check health | [`monitor`] | [monitoring] |
//!
//! [transactions]: https://docs.rs/crate/venturi-queue/latest/source/docs/guides/transactions.md
//! [retries]: https://docs.rs/crate/venturi-queue/latest/source/docs/guides/retries.md
//! [workflows]: https://docs.rs/crate/venturi-queue/latest/source/docs/guides/workflows.md
//! [limits]: https://docs.rs/crate/venturi-queue/latest/source/docs/guides/lanes.md
//! [batches]: https://docs.rs/crate/venturi-queue/latest/source/docs/guides/batches.md
//! [progress-guide]: https://docs.rs/crate/venturi-queue/latest/source/docs/guides/progress.md
//! [unique jobs]: https://docs.rs/crate/venturi-queue/latest/source/docs/guides/unique-jobs.md
//! [schedules]: https://docs.rs/crate/venturi-queue/latest/source/docs/guides/schedules.md
//! [tests]: https://docs.rs/crate/venturi-queue/latest/source/docs/guides/testing.md
//! [administration]: https://docs.rs/crate/venturi-queue/latest/source/docs/operate/admin.md
//! [monitoring]: https://docs.rs/crate/venturi-queue/latest/source/docs/operate/monitoring.md
//!
//! # The endings of methods
//!
//! | ending | the method takes | examples |
//! |---|---|---|
//! | `_in` | a transaction of `postgres` or `tokio-postgres`, in a handler | `step_in`, `complete_in` |
//! | `_via` | a [`session`] of any client, such as sqlx, SeaORM or diesel, in a handler | `step_via`, `complete_via` |
//! | `_with`, when a `Queue` enqueues or signals | your transaction, of any client | `enqueue_with`, `push_signal_with` |
//! | `_with`, elsewhere | one more argument: a note, attempts or a callback | `complete_via_with`, `step_with`, `cleanup_with` |
//!
//! In `pause_in` and `retry_in`, the ending means a delay.
//!
//! # Features
//!
//! None is on by default.
//!
//! | feature | adds |
//! |---|---|
//! | `blocking` | [`blocking`]: handlers on threads |
//! | `async` | [`async`](mod@async): handlers as futures, on any executor |
//! | `derive` | `#[derive(Task)]` |
//! | `tls-ring` | encrypted connections, from the connection string alone |
//! | `tls` | the same with [a crypto provider of your choice](Database::tls) |
//! | `schedules` | [`schedule`]: jobs at the times of a cron expression or an interval |
//! | `metrics` | [`Metrics`] for the `metrics` facade in versions 0.24 and 0.25; `metrics-0_24` and `metrics-0_25` bring only one |
//! | `tracing` | [`Tracing`] for the `tracing` facade |
//! | `testing` | [`testing`]: test helpers for applications |
#![cfg_attr(docsrs, feature(doc_cfg))]
#![cfg_attr(
    not(feature = "driver"),
    allow(dead_code, unused_imports, reason = "only a front-end uses the core; without one, it only has to compile")
)]
#![cfg_attr(
    not(all(feature = "blocking", feature = "async")),
    allow(rustdoc::broken_intra_doc_links, reason = "a page may link to the front-end that is switched off")
)]

mod connection;
#[cfg(feature = "driver")]
mod driver;
mod duration;
mod error;
mod events;
mod handler;
mod hash;
mod job;
mod limits;
mod panic_boundary;
mod queue;
mod schema;
mod sql;
mod sync;
mod text;
mod time;
mod worker;

#[cfg(feature = "async")]
#[cfg_attr(docsrs, doc(cfg(feature = "async")))]
#[path = "../async/mod.rs"]
pub mod r#async;

#[cfg(feature = "driver")]
mod threads;

#[cfg(feature = "blocking")]
#[cfg_attr(docsrs, doc(cfg(feature = "blocking")))]
#[path = "../blocking/mod.rs"]
pub mod blocking;

// After the front-ends, so that the page of a `Queue` begins with its constructors.
#[cfg(any(feature = "async", feature = "blocking"))]
mod api;
mod features;

#[doc(hidden)]
pub mod internal;

#[cfg(all(feature = "testing", feature = "driver"))]
#[cfg_attr(docsrs, doc(cfg(feature = "testing")))]
pub mod testing;

/// The types for an adapter between venturi and a database client.
///
/// An adapter wraps a connection and implements `Session`, which each front-end has. It only passes text:
///
/// ```
/// # #[cfg(feature = "blocking")] mod example {
/// # struct Connection;
/// # #[derive(Debug)] struct Refusal;
/// # impl std::fmt::Display for Refusal { fn fmt(&self, _: &mut std::fmt::Formatter<'_>) -> std::fmt::Result { Ok(()) } }
/// # impl std::error::Error for Refusal {}
/// # impl Refusal { fn sqlstate(&self) -> Option<String> { None } }
/// # impl Connection { fn strings(&mut self, _: &str, _: &[Option<String>]) -> Result<Vec<String>, Refusal> { Err(Refusal) } }
/// use venturi::blocking::Session;
/// use venturi::session::{ClientError, Rows, Statement};
///
/// struct Adapter<'a>(&'a mut Connection);
///
/// impl Session for Adapter<'_> {
///     fn run_statement(&mut self, statement: &Statement<'_>) -> Result<Rows, ClientError> {
///         match self.0.strings(&statement.sql(), &statement.params()) {
///             Ok(values) => Ok(values.into_iter().collect()),
///             Err(error) => {
///                 let sqlstate = error.sqlstate();
///                 Err(ClientError::new(error, sqlstate.as_deref()))
///             }
///         }
///     }
/// }
/// # }
/// ```
pub mod session {
    pub use crate::sql::client::{ClientError, Rows, Statement};
}

pub use connection::database::Database;
pub use connection::password::Login;
pub use error::{Error, ErrorKind};
pub use handler::cancellation::CancellationToken;
pub use handler::context::Context;
pub use handler::outcome::{Outcome, TaskError};
pub use job::backoff::Backoff;
pub use job::id::JobId;
pub use job::submit::Submit;
pub use job::task::{Priority, Task};

/// Keys, merges and results of new jobs, and other ways to enqueue them.
pub mod enqueue {
    pub use crate::error::Partial;
    pub use crate::job::dedup_key::DedupKey;
    pub use crate::job::ended::{Attaches, Ended};
    pub use crate::job::enqueued::{Effect, Enqueued};
    pub use crate::job::task::{Merge, Pending};
    pub use crate::queue::prepared::Prepared;
    pub use crate::queue::raw_job::{OnDuplicate, RawJob};
    pub use crate::queue::shards::Shards;
}

/// Batches, follow-ups, cancellations and middleware for handlers, and the settings and reports of workers.
pub mod work {
    pub use crate::handler::batch::BatchJob;
    pub use crate::handler::cancellation::{CancelReason, Cancelled};
    pub use crate::handler::middleware::RunInfo;
    pub use crate::handler::middleware::batches::BatchInfo;
    pub use crate::handler::outcome::ErrorContext;
    pub use crate::handler::report::Hold;
    pub use crate::handler::request::Answer;
    pub use crate::job::batch::Batch;
    pub use crate::job::follow_up::{DeadJob, FollowUp};
    pub use crate::worker::settings::{DecodePolicy, PanicPolicy};
    pub use crate::worker::shared_slots::SharedSlots;
    pub use crate::worker::shutdown_report::{LeftClaimed, LeftReason, ShutdownReport};
}

/// Jobs with steps, sleeps, signals and children. The trait `Steps` of each front-end has their methods.
pub mod workflow {
    pub use crate::features::retry::workflow::{RequeueOptions, RequeuedWorkflow};
    pub use crate::features::workflow::recipient::Recipient;
    pub use crate::handler::queries::signals::SignalOutcome;
    pub use crate::handler::steps::attempts::{Attempts, StepFailed};
    pub use crate::handler::steps::first_of::FirstOf;
    pub use crate::handler::steps::unread::UnreadSignal;
}

/// Fair turns for customers, and limits on how many jobs run and start.
pub mod lanes {
    pub use crate::job::lane::Lane;
    pub use crate::job::limits::{Limits, LimitsInfo, OnDead, Rate};
    pub use crate::job::stats::{Cooldown, LaneStats};
}

/// The progress and live output of a running job.
pub mod progress {
    pub use crate::handler::output::OutputWriter;
    pub use crate::job::output::{OutputCursor, OutputItem, Progress, Update};
}

/// Jobs at the times of a cron expression or an interval.
#[cfg(feature = "schedules")]
#[cfg_attr(docsrs, doc(cfg(feature = "schedules")))]
pub mod schedule {
    pub use crate::features::schedule::{Missed, Overlap, Schedule, ScheduleBuilder, ScheduleChange, ScheduleInfo};
}

/// Health checks, counts, times, events, metrics, traces, and the findings of the doctor.
pub mod monitor {
    #[cfg(feature = "driver")]
    pub use crate::driver::health::Health;
    #[cfg(any(feature = "metrics-0_24", feature = "metrics-0_25"))]
    #[cfg_attr(docsrs, doc(cfg(feature = "metrics")))]
    pub use crate::events::metrics::Metrics;
    pub use crate::events::observer::{Event, EventSource, Observed, Observer};
    #[cfg(feature = "tracing")]
    #[cfg_attr(docsrs, doc(cfg(feature = "tracing")))]
    pub use crate::events::traces::Tracing;
    pub use crate::features::doctor::{Finding, Severity};
    pub use crate::features::fleet::info::{DeclaredKind, LiveWorker};
    pub use crate::features::inspection::scheduled::ScheduledCounts;
    pub use crate::features::throughput::histogram::Histogram;
    pub use crate::features::throughput::timings::{KindTimings, TimedRuns};
    pub use crate::job::stats::{KindStats, OldestRun, Stats, Throughput, WorkerClaims};
    pub use crate::worker::status::HealthStatus;
}

/// Finding, inspecting, retrying, cancelling, deleting and erasing jobs, and pending migrations.
pub mod admin {
    pub use crate::features::admin::outcomes::{
        CancelOutcome, CancelledAll, ChangeOutcome, ChangedAll, DeleteOutcome, DeletedAll,
    };
    pub use crate::features::erasure::erased::{Erased, Leftover};
    pub use crate::features::erasure::options::Erasure;
    pub use crate::features::fleet::info::EndedLeases;
    pub use crate::features::inspection::failures::{FailureGroup, Failures};
    pub use crate::features::inspection::search::{Search, SearchPage};
    pub use crate::features::inspection::timeline::{ChildCounts, Span, SpanKind, Timeline};
    pub use crate::features::retention::calls::Cleaned;
    pub use crate::features::retry::outcomes::{
        RequeueOutcome, RequeuedAll, RetriedAll, RetryOutcome, RunNowAll, RunNowOutcome,
    };
    pub use crate::job::filter::{Cleanup, Cursor, JobFilter, JobPage, JournalPage};
    pub use crate::job::info::{JobInfo, JobStatus, WaitsFor};
    pub use crate::job::journal::{JournalEntry, JournalEvent};
    pub use crate::job::pending_state::PendingState;
    pub use crate::job::stats::PausedKind;
    pub use crate::queue::call::RecoveredStale;
    pub use crate::schema::migration::{MigrationStep, PendingMigrations};
}

// Programs may also name the items of these modules without their module.
#[cfg(feature = "schedules")]
#[doc(hidden)]
pub use self::schedule::*;
#[doc(hidden)]
pub use self::{admin::*, enqueue::*, lanes::*, monitor::*, progress::*, work::*, workflow::*};

// Many programs try this path first, and the compiler would not suggest the right one.
#[cfg(feature = "async")]
#[doc(hidden)]
pub use r#async::prelude;

#[cfg(any(test, fuzzing))]
#[doc(hidden)]
#[path = "../tests/fuzzing/mod.rs"]
pub mod fuzzing;

/// Implements the trait [`Task`](trait@Task).
///
/// ```
/// use serde::{Deserialize, Serialize};
/// use venturi::Task;
///
/// #[derive(Serialize, Deserialize, Task)]
/// #[task(kind = "send_email")]
/// struct SendEmail {
///     to: String,
/// }
///
/// #[derive(Serialize, Deserialize, Task)]
/// #[task(kind = "import", carry = u64, lease = "1m", timeout = "2h", formerly = ["load"])]
/// struct Import {
///     path: String,
/// }
/// ```
///
/// | option | sets | default |
/// |---|---|---|
/// | `kind` | [`KIND`](Task::KIND): a literal or a constant | none: you must choose a name |
/// | `carry` | the type [`Carry`](Task::Carry) | `()` |
/// | `result` | the type that the handler returns, by implementing [`Attaches`] | none |
/// | `lease` | [`lease`](Task::lease), such as `"30s"` or `"1h30m"` | the worker's lease |
/// | `timeout` | [`timeout`](Task::timeout), in the same way | the worker's timeout |
/// | `expires` | [`EXPIRES`](Task::EXPIRES), in the same way: no run begins later than this after the job was due | never |
/// | `formerly` | [`FORMERLY`](Task::FORMERLY) | no former names |
/// | `attempts` | [`attempts`](Task::attempts) | the worker's backstop |
/// | `attempts_in_a_row` | [`attempts_in_a_row`](Task::attempts_in_a_row), for workflows and pollers | the worker's |
/// | `backoff` | [`backoff`](Task::backoff): delays that [double](Backoff::exponential), such as `"10s".."1h"`, a list such as `["10s", "1h"]`, one delay, or a [`Backoff`] | the worker's backoff |
/// | `on_dead`, `on_dead_or_cancelled` | [`follow_up`](Task::follow_up): a task such as `struct Alert(DeadJob<Self>)` | none |
/// | `priority` | [`priority`](Task::priority), such as `"high"`, `Priority::High` or `self.priority` | normal |
/// | `coalesce`, without a value | [`COALESCE`](Task::COALESCE): drop a task if an equal job is pending | each task is a job |
/// | `lossy`, without a value | [`LOSSY`](Task::LOSSY) | values must be read back as they were |
/// | `unique` | [`unique_key`](Task::unique_key), such as `self.order`: drop a task until the job with its key has ended | none |
/// | `dedup_key` | [`dedup_key`](Task::dedup_key), such as `self.page`: replace the pending job with this key | none |
/// | `debounce` | [`DEBOUNCE`](Task::DEBOUNCE), with a `dedup_key`: `"5s".."1m"` waits for 5 s of quiet, but a minute at most; `"5s"` waits ten times as long at most | due at once |
/// | `lane` | [`lane`](Task::lane), such as `format!("customer-{}", self.customer)` | none |
/// | `per_lane`, `in_all` | how many jobs run at once, [in each lane](Limits::per_lane) or [in all](Limits::in_all) | no limit |
/// | `rate_per_lane`, `rate_in_all` | how many [start in a period](Limits::rate_per_lane), such as `"10/s"` or `"100/1m burst 10"` | no limit |
/// | `ordered`, without a value | the jobs of each lane run [one at a time, in order](Limits::ordered) | no order |
/// | `limits` | any [`Limits`], to which the five options above add | none |
///
/// For a merge, write the `impl` yourself.
///
/// Each type of a generic task needs a kind of its own, or a worker for `Purge<User>` would run the
/// jobs of `Purge<Post>`. So its kind can't be a literal:
///
/// ```
/// # use serde::{Deserialize, Serialize};
/// # use venturi::Task;
/// trait Table {
///     const PURGE: &'static str;
/// }
///
/// #[derive(Serialize, Deserialize, Task)]
/// #[task(kind = T::PURGE)]
/// struct Purge<T: Table> {
///     id: u64,
///     table: std::marker::PhantomData<T>,
/// }
/// ```
///
/// A mistake is an error of the compiler:
///
/// ```compile_fail
/// # use serde::{Deserialize, Serialize};
/// # use venturi::Task;
/// #[derive(Serialize, Deserialize, Task)]
/// #[task(kind = "send_email", timeout = "soon")] // this is not a duration
/// struct SendEmail {
///     to: String,
/// }
/// ```
#[cfg(feature = "derive")]
#[cfg_attr(docsrs, doc(cfg(feature = "derive")))]
#[doc(inline)]
pub use venturi_queue_derive::Task;

/// Says which variants of your error are permanent, or ask for a delay. It takes the place of
/// `#[derive(Debug)]`.
///
/// ```
/// use std::time::Duration;
/// use venturi::TaskError;
///
/// #[derive(TaskError, thiserror::Error)]
/// enum WebhookError {
///     #[error("the endpoint is gone")]
///     #[task(permanent)]
///     Gone,
///     #[error("the endpoint is busy")]
///     #[task(retry_after = wait)]
///     Busy { wait: Duration },
///     #[error("status {0}")]
///     #[task(permanent = *_0 < 500)]
///     Status(u16),
///     #[error(transparent)]
///     Io(#[from] std::io::Error), // retried with the job's backoff
///     #[error(transparent)]
///     Job(#[from] TaskError), // lets `?` pass on the errors of steps and of `context.enqueue`
/// }
///
/// assert!(TaskError::from(WebhookError::Gone).is_permanent());
/// assert!(TaskError::from(anyhow::Error::from(WebhookError::Status(404)).context("posting")).is_permanent());
/// ```
///
/// | option | as | value |
/// |---|---|---|
/// | `permanent` | [`TaskError::permanent`] | none, or a condition |
/// | `retry_after` | [`TaskError::after`] | a text such as `"30s"`, a `Duration`, or an `Option` of one |
///
/// An expression has references to the variant's fields: by their names, or as `_0`, `_1` and so
/// on. A struct takes the options itself.
///
/// They hold in a handler's result and in a step's, also if the error is wrapped in an
/// `anyhow::Error` or is a source of another error. Of several marks the outermost wins, and
/// `permanent = false` is a mark, too. A variant without a mark that is `#[error(transparent)]` or
/// `#[error("{0}")]` has the mark of the error inside it, so give such a wrapper this derive, too.
///
/// An error in any other field has no effect, and neither has one that is given to anyhow's
/// `context`, which takes only its message. venturi finds the marks by printing the error, so the
/// macro writes `Debug`.
#[cfg(feature = "derive")]
#[cfg_attr(docsrs, doc(cfg(feature = "derive")))]
#[doc(inline)]
pub use venturi_queue_derive::TaskError;

#[cfg(shuttle)]
#[path = "../tests/interleavings/mod.rs"]
mod interleavings;

#[cfg(all(doc, feature = "blocking", feature = "async"))]
mod manual;
#[cfg(all(doc, feature = "blocking", feature = "async"))]
pub use manual::guide;
