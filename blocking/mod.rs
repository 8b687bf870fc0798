//! Workers and queues for threads. Handlers are plain functions that may block.
//!
//! ```no_run
//! use serde::{Deserialize, Serialize};
//! use venturi::blocking::{Handler, Queue, Worker, migrate};
//! use venturi::{CancellationToken, Context, Database, Error, Outcome, Task, TaskError};
//!
//! #[derive(Serialize, Deserialize, Task)]
//! #[task(kind = "greet")]
//! struct Greet {
//!     name: String,
//! }
//!
//! /// What all handlers share, such as pools, clients and settings.
//! struct App {
//!     greeting: String,
//! }
//!
//! impl Handler<App> for Greet {
//!     fn handle(&self, _context: &mut Context<()>, app: &App) -> Result<Outcome, TaskError> {
//!         println!("{}, {}!", app.greeting, self.name);
//!         Ok(Outcome::completed())
//!     }
//! }
//!
//! /// Works until another thread cancels the token.
//! fn serve(database: Database, stop: CancellationToken) -> Result<(), Error> {
//!     migrate(&database)?;
//!     let queue = Queue::connect(&database)?;
//!     queue.enqueue(Greet { name: "Ada".into() })?;
//!     let worker = Worker::builder(App { greeting: "Hello".into() })
//!         .database(database)
//!         .register::<Greet>()
//!         .concurrency(8) // runs up to 8 jobs at once
//!         .build()?;
//!     let report = worker.run(stop)?;
//!     println!("{} runs have ended", report.settled);
//!     Ok(())
//! }
//! # fn main() {}
//! ```
//!
//! A [`Worker`] claims jobs and runs each on a thread of its own. A [`Queue`] enqueues jobs. [`migrate`] makes the tables.
//!
//! Call them from any thread. They also work inside an async task, but block it.

pub(crate) mod in_transaction;
mod queue;
mod steps;
mod worker;

crate::driver::migrate::migrate_functions!(threads);

pub use crate::Context;
pub use crate::handler::BlockingHandler as Handler;
pub use crate::handler::middleware::{BlockingMiddleware as Middleware, BlockingNext as Next};

pub use in_transaction::CompleteIn;
/// The client for jobs in your own transactions, in the version that [`Queue::enqueue_with`] takes.
pub use postgres;
pub use queue::{Queue, QueueBuilder};
pub use steps::Steps;
pub use worker::{Worker, WorkerBuilder};
