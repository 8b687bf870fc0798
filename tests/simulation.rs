//! The program of `scripts/simulate`.
//!
//! It compiles the core without the test harness. So only what the simulation calls is optimised, and not all unit tests.
#![allow(unused, unreachable_pub, unnameable_types, reason = "the simulation calls only a part of the core")]

#[path = "../src/connection/mod.rs"]
mod connection;
#[path = "../src/duration.rs"]
mod duration;
#[path = "../src/error.rs"]
mod error;
#[path = "../src/events/mod.rs"]
mod events;
#[path = "../src/features/mod.rs"]
mod features;
#[path = "../src/handler/mod.rs"]
mod handler;
#[path = "../src/hash.rs"]
mod hash;
#[path = "../src/job/mod.rs"]
mod job;
#[path = "../src/limits.rs"]
mod limits;
#[path = "../src/panic_boundary.rs"]
mod panic_boundary;
#[path = "../src/queue/mod.rs"]
mod queue;
#[path = "../src/schema/mod.rs"]
mod schema;
#[path = "../src/sql/mod.rs"]
mod sql;
#[path = "../src/sync.rs"]
mod sync;
#[path = "../src/text/mod.rs"]
mod text;
#[path = "../src/time.rs"]
mod time;
#[path = "../src/worker/mod.rs"]
mod worker;

// The features add methods to the queues of the front-ends.
#[cfg(any(feature = "async", feature = "blocking"))]
#[path = "../src/api/mod.rs"]
mod api;
#[cfg(feature = "async")]
#[path = "../async/mod.rs"]
mod r#async;
#[cfg(feature = "blocking")]
#[path = "../blocking/mod.rs"]
mod blocking;
#[cfg(feature = "driver")]
#[path = "../src/driver/mod.rs"]
mod driver;
#[cfg(all(feature = "testing", feature = "driver"))]
#[path = "../src/testing/mod.rs"]
mod testing;
#[cfg(feature = "driver")]
#[path = "../src/threads/mod.rs"]
mod threads;

// The preludes of the front-ends name these.
pub use connection::database::Database;
pub use handler::cancellation::CancellationToken;
pub use handler::context::Context;
pub use handler::outcome::{Outcome, TaskError};
pub use job::id::JobId;
pub use job::submit::Submit;
pub use job::task::{Priority, Task};
mod work {
    pub use crate::handler::outcome::ErrorContext;
    pub use crate::job::follow_up::DeadJob;
}
mod workflow {
    pub use crate::features::workflow::recipient::Recipient;
}

fn main() {
    worker::tests::simulation::main();
}
