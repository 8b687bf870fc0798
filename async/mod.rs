//! Workers and queues as futures, on any executor.
//!
//! ```no_run
//! use serde::{Deserialize, Serialize};
//! use venturi::r#async::{Handler, Queue, Worker, migrate};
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
//!     async fn handle(&self, _context: &mut Context<()>, app: &App) -> Result<Outcome, TaskError> {
//!         println!("{}, {}!", app.greeting, self.name);
//!         Ok(Outcome::completed())
//!     }
//! }
//!
//! /// Works until something else cancels the token.
//! async fn serve(database: Database, stop: CancellationToken) -> Result<(), Error> {
//!     migrate(&database).await?;
//!     let queue = Queue::connect(&database).await?;
//!     queue.enqueue(Greet { name: "Ada".into() }).await?;
//!     let worker = Worker::builder(App { greeting: "Hello".into() })
//!         .database(database)
//!         .register::<Greet>()
//!         .concurrency(8) // runs up to 8 jobs at once
//!         .spawner(tokio::spawn)
//!         .build()?;
//!     let report = worker.run(stop).await?;
//!     println!("{} runs have ended", report.settled);
//!     Ok(())
//! }
//! # fn main() {}
//! ```
//!
//! A [`Worker`] claims jobs and runs their handlers. They run inside its `run` future, or on an executor if you set a
//! spawner. A [`Queue`] enqueues jobs. [`migrate`] makes the tables.
//!
//! This module needs no runtime and starts none. Each worker and each queue has a thread of its own that talks to the
//! server. So leases are renewed even while a handler keeps the executor busy.

pub(crate) mod in_transaction;
mod queue;
mod runner;
mod spawn;
mod steps;
mod task;
mod worker;

crate::driver::migrate::migrate_functions!(futures);

pub use self::in_transaction::CompleteIn;
pub use self::queue::{Queue, QueueBuilder};
pub use self::spawn::BoxFuture;
#[expect(deprecated, reason = "released programs name it")]
pub use self::spawn::Spawn;
pub use self::steps::Steps;
pub use self::worker::{Worker, WorkerBuilder};
pub use crate::Context;
pub use crate::handler::middleware::{
    AsyncMiddleware as Middleware, AsyncNext as Next, BlockingMiddleware, BlockingNext,
};
pub use crate::handler::{AsyncHandler as Handler, BlockingHandler};
/// The client for jobs in your own transactions, in the version that [`Queue::enqueue_with`] takes.
pub use tokio_postgres;
