//! Workers and queues for threads. Handlers are plain functions that may block.
//!
//! A [`Worker`] claims jobs and runs each on a thread of its own. A [`Queue`] enqueues jobs. [`migrate`] runs the
//! migrations. The [first job](crate#a-first-job-on-threads) shows all three.
//!
//! Call them from any thread. They also work inside an async task, but block it.

mod enqueue;
mod follow;
mod function;
mod in_transaction;
mod queue;
pub(crate) mod session;
mod steps;
mod worker;

crate::driver::migrate::migrate_functions!(threads);

pub use crate::Context;
pub use crate::handler::middleware::batches::BlockingBatchNext as BatchNext;
pub use crate::handler::middleware::{BlockingMiddleware as Middleware, BlockingNext as Next};
pub use crate::handler::{BlockingBatchHandler as BatchHandler, BlockingHandler as Handler};

pub use enqueue::{Enqueue, enqueue_raw_with, enqueue_with};
pub use follow::Follow;
pub use function::HandlerFn;
pub use in_transaction::CompleteIn;
/// The client for jobs in your own transactions, in the version that [`Queue::enqueue_with`] takes.
pub use postgres;
pub use queue::{Queue, QueueBuilder};
pub use session::Session;
pub use steps::Steps;
pub use worker::{Worker, WorkerBuilder};

/// What most programs need: `use venturi::blocking::prelude::*;`.
///
/// anyhow also has a `Context`, which would hide this one. Import that as `use anyhow::Context as _;`.
pub mod prelude {
    #[doc(no_inline)]
    pub use super::{CompleteIn, Enqueue as _, Handler, Queue, Steps, Worker, migrate};
    pub use crate::work::ErrorContext as _;
    #[doc(no_inline)]
    pub use crate::{CancellationToken, Context, Database, JobId, Outcome, Priority, Submit, Task, TaskError};
    #[doc(no_inline)]
    pub use crate::{work::DeadJob, workflow::Recipient};
}
