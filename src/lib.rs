//! A durable job queue on PostgreSQL.
//!
//! Your program stores a task as a job. A worker claims the job and calls your handler, on a thread or as a future. If
//! the handler fails or its process dies, the job runs again. So a handler must be safe to repeat.
//!
//! # A first job on threads
//!
//! ```no_run
//! use serde::{Deserialize, Serialize};
//! use venturi::blocking::{Handler, Queue, Worker, migrate};
//! use venturi::{CancellationToken, Context, Database, Error, Outcome, Task, TaskError};
//!
//! #[derive(Serialize, Deserialize, Task)]
//! #[task(kind = "send_email")]
//! struct SendEmail {
//!     to: String,
//! }
//!
//! impl Handler<()> for SendEmail {
//!     fn handle(&self, _context: &mut Context<()>, _state: &()) -> Result<Outcome, TaskError> {
//!         println!("to {}", self.to);
//!         Ok(Outcome::completed())
//!     }
//! }
//!
//! fn main() -> Result<(), Error> {
//!     let database = Database::from_env()?; // reads DATABASE_URL
//!     migrate(&database)?; // runs the migrations
//!     Queue::connect(&database)?.enqueue(SendEmail { to: "ada@example.org".into() })?;
//!     let worker = Worker::builder(()).database(database).register::<SendEmail>().build()?;
//!     worker.run(CancellationToken::new()).map(drop) // works until the token is cancelled
//! }
//! ```
//!
//! # A first job in futures
//!
//! Any executor will do. This program uses tokio:
//!
//! ```no_run
//! use serde::{Deserialize, Serialize};
//! use venturi::r#async::{Handler, Queue, Worker, migrate};
//! use venturi::{CancellationToken, Context, Database, Error, Outcome, Task, TaskError};
//!
//! #[derive(Serialize, Deserialize, Task)]
//! #[task(kind = "send_email")]
//! struct SendEmail {
//!     to: String,
//! }
//!
//! impl Handler<()> for SendEmail {
//!     async fn handle(&self, _context: &mut Context<()>, _state: &()) -> Result<Outcome, TaskError> {
//!         println!("to {}", self.to);
//!         Ok(Outcome::completed())
//!     }
//! }
//!
//! #[tokio::main]
//! async fn main() -> Result<(), Error> {
//!     let database = Database::from_env()?; // reads DATABASE_URL
//!     migrate(&database).await?; // runs the migrations
//!     Queue::connect(&database).await?.enqueue(SendEmail { to: "ada@example.org".into() }).await?;
//!     let worker = Worker::builder(()).database(database).register::<SendEmail>().spawner(tokio::spawn).build()?;
//!     worker.run(CancellationToken::new()).await.map(drop) // works until the token is cancelled
//! }
//! ```
//!
//! # Read on
//!
//! * The [`guide`] shows how to write tasks and handlers, and what happens when they fail.
//! * [`Task`] describes work. [`Submit`] gives a job a delay, a priority and more.
//! * [`blocking`] and [`async`](mod@async) have the queues and the workers, with the same names in both.
//!
//! | to | use |
//! |---|---|
//! | connect | [`Database`], [`PendingMigrations`], [`Shards`], [`Error`] |
//! | define tasks | [`Task`], [`Priority`], [`Backoff`], [`FollowUp`], [`DedupKey`], [`Merge`], [`Attaches`] |
//! | enqueue | [`Submit`], [`Enqueued`], [`Ended`], [`RawJob`], [`Schedule`] |
//! | use other database clients | [`session`], [`Prepared`] |
//! | write handlers | [`Context`], [`Outcome`], [`TaskError`], [`CancelReason`], [`RunInfo`] |
//! | run workers | [`CancellationToken`], [`ShutdownReport`], [`SharedSlots`], [`PanicPolicy`], [`DecodePolicy`] |
//! | limit jobs | [`Lane`], [`Limits`], [`Rate`], [`OnDead`] |
//! | manage jobs | [`JobId`], [`JobInfo`], [`JobStatus`], [`JobFilter`], [`JournalEntry`], [`Cleanup`] |
//! | inspect jobs | [`PendingState`], [`Failures`], [`Search`], [`Timeline`] |
//! | monitor | [`Health`], [`Stats`], [`Throughput`], [`Event`], [`Observer`], [`Metrics`], [`Tracing`], [`Finding`] |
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
//! | `schedules` | [`Schedule`]: jobs at the times of a cron expression or an interval |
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
mod error;
mod events;
mod handler;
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
#[cfg(feature = "driver")]
pub use driver::health::Health;
pub use error::{Error, ErrorKind, Partial};
#[cfg(any(feature = "metrics-0_24", feature = "metrics-0_25"))]
#[cfg_attr(docsrs, doc(cfg(feature = "metrics")))]
pub use events::metrics::Metrics;
pub use events::observer::{Event, EventSource, Observed, Observer};
#[cfg(feature = "tracing")]
#[cfg_attr(docsrs, doc(cfg(feature = "tracing")))]
pub use events::traces::Tracing;
pub use features::admin::outcomes::{
    CancelOutcome, CancelledAll, DeleteOutcome, DeletedAll, RequeueOutcome, RequeuedAll, RunNowAll, RunNowOutcome,
};
pub use features::doctor::{Finding, Severity};
pub use features::erasure::erased::{Erased, Leftover};
pub use features::erasure::options::Erasure;
pub use features::fleet::info::{DeclaredKind, LiveWorker};
pub use features::inspection::failures::{FailureGroup, Failures};
pub use features::inspection::scheduled::ScheduledCounts;
pub use features::inspection::search::{Search, SearchPage};
pub use features::inspection::timeline::{ChildCounts, Span, SpanKind, Timeline};
#[cfg(feature = "async")]
#[doc(hidden)]
pub use features::keys::api::use_form_token;
pub use features::retention::calls::Cleaned;
pub use features::retry::outcomes::{RetriedAll, RetryOutcome};
#[cfg(feature = "schedules")]
#[cfg_attr(docsrs, doc(cfg(feature = "schedules")))]
pub use features::schedule::{Missed, Overlap, Schedule, ScheduleBuilder, ScheduleChange, ScheduleInfo};
pub use features::throughput::histogram::Histogram;
pub use features::throughput::timings::{KindTimings, TimedRuns};
pub use features::workflow::recipient::Recipient;
pub use features::workflow::requeue::{RequeueOptions, RequeuedWorkflow};
pub use handler::batch::BatchJob;
pub use handler::cancellation::{CancelReason, CancellationToken, Cancelled};
pub use handler::context::Context;
pub use handler::middleware::RunInfo;
pub use handler::middleware::batches::BatchInfo;
pub use handler::outcome::{Outcome, TaskError};
pub use handler::output::OutputWriter;
pub use handler::queries::signals::SignalOutcome;
pub use handler::report::Hold;
pub use handler::request::Answer;
pub use handler::steps::attempts::{Attempts, StepFailed};
pub use handler::steps::first_of::FirstOf;
pub use handler::steps::unread::UnreadSignal;
pub use job::backoff::Backoff;
pub use job::batch::Batch;
pub use job::dedup_key::DedupKey;
pub use job::ended::{Attaches, Ended};
pub use job::enqueued::{Effect, Enqueued};
pub use job::filter::{Cleanup, Cursor, JobFilter, JobPage, JournalPage};
pub use job::follow_up::{DeadJob, FollowUp};
pub use job::id::JobId;
pub use job::info::{JobInfo, JobStatus, WaitsFor};
pub use job::journal::{JournalEntry, JournalEvent};
pub use job::lane::Lane;
pub use job::limits::{Limits, LimitsInfo, OnDead, Rate};
pub use job::output::{OutputCursor, OutputItem, Progress, Update};
pub use job::pending_state::PendingState;
pub use job::stats::{Cooldown, KindStats, LaneStats, OldestRun, PausedKind, Stats, Throughput, WorkerClaims};
pub use job::submit::Submit;
pub use job::task::{Merge, Pending, Priority, Task};
pub use queue::call::RecoveredStale;
pub use queue::prepared::Prepared;
pub use queue::raw_job::{OnDuplicate, RawJob};
pub use queue::shards::Shards;
pub use schema::migration::{MigrationStep, PendingMigrations};
pub use worker::settings::{DecodePolicy, PanicPolicy};
pub use worker::shared_slots::SharedSlots;
pub use worker::shutdown_report::{LeftClaimed, LeftReason, ShutdownReport};
pub use worker::status::HealthStatus;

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
/// | `kind` | [`KIND`](Task::KIND) | none: you must choose a name |
/// | `carry` | the type [`Carry`](Task::Carry) | `()` |
/// | `result` | the type of the result, by implementing [`Attaches`] | none |
/// | `lease` | [`lease`](Task::lease), as a number with `ms`, `s`, `m`, `h` or `d` | the worker's lease |
/// | `timeout` | [`timeout`](Task::timeout), in the same way | the worker's timeout |
/// | `formerly` | [`FORMERLY`](Task::FORMERLY) | no former names |
/// | `attempts` | [`attempts`](Task::attempts) | the worker's backstop |
/// | `attempts_in_a_row` | [`attempts_in_a_row`](Task::attempts_in_a_row), for workflows and pollers | all failures count |
/// | `backoff` | [`backoff`](Task::backoff): delays that [double](Backoff::exponential), such as `"10s".."1h"`, a list such as `["10s", "1h"]`, one delay, or a [`Backoff`] | the worker's backoff |
/// | `on_dead`, `on_dead_or_cancelled` | [`follow_up`](Task::follow_up): a task such as `struct Alert(DeadJob<Self>)` | none |
/// | `priority` | [`priority`](Task::priority), such as `Priority::High` or `self.priority` | normal |
/// | `dedup_key` | [`dedup_key`](Task::dedup_key), such as `self.page` | none |
/// | `lane`, `limits` | [`lane`](Task::lane) and [`limits`](Task::limits) | none |
///
/// For a merge, write the `impl` yourself.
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

#[cfg(shuttle)]
#[path = "../tests/interleavings/mod.rs"]
mod interleavings;

#[cfg(all(doc, feature = "blocking", feature = "async"))]
mod manual;
#[cfg(all(doc, feature = "blocking", feature = "async"))]
pub use manual::guide;
