//! Workers and queues as futures, on any executor.
//!
//! A [`Worker`] claims jobs and runs their handlers. They run inside its `run` future, or on an executor if you set a
//! spawner. A [`Queue`] enqueues jobs. [`migrate`] runs the migrations.
//! The [first job](crate#a-first-job-in-futures) shows all three.
//!
//! This module needs no runtime and starts none. Each worker and each queue has a thread of its own that talks to the
//! server. So leases are renewed even while a handler keeps the executor busy.

mod batch_task;
mod enqueue;
mod follow;
mod function;
mod in_transaction;
mod queue;
mod runner;
pub(crate) mod session;
mod spawn;
mod steps;
mod task;
mod worker;

crate::driver::migrate::migrate_functions!(futures);

pub use self::enqueue::{Enqueue, enqueue_raw_with, enqueue_with};
pub use self::follow::Follow;
pub use self::function::HandlerFn;
pub use self::in_transaction::CompleteIn;
pub use self::queue::{Queue, QueueBuilder};
pub use self::session::{Session, StepWork};
pub use self::spawn::BoxFuture;
pub use self::steps::{StepFuture, Steps};
pub use self::worker::{Worker, WorkerBuilder};
pub use crate::Context;
pub use crate::handler::middleware::batches::{AsyncBatchNext as BatchNext, BlockingBatchNext};
pub use crate::handler::middleware::{
    AsyncMiddleware as Middleware, AsyncNext as Next, BlockingMiddleware, BlockingNext,
};
pub use crate::handler::{
    AsyncBatchHandler as BatchHandler, AsyncHandler as Handler, BlockingBatchHandler, BlockingHandler,
};
/// The client for jobs in your own transactions, in the version that [`Queue::enqueue_with`] takes.
pub use tokio_postgres;

/// What most programs need: `use venturi::r#async::prelude::*;`.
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
