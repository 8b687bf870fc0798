//! Test helpers for applications.
//!
//! ```no_run
//! use std::time::Duration;
//! use venturi::blocking::Queue;
//! use venturi::testing::{Expected, TestSchema};
//! use venturi::Submit;
//! # use serde::{Deserialize, Serialize};
//! # #[derive(Serialize, Deserialize, venturi::Task)]
//! # #[task(kind = "remind")]
//! # struct Remind { who: String }
//!
//! let schema = TestSchema::new()?; // in the database that DATABASE_URL names
//! let day = Duration::from_secs(86_400);
//! Queue::connect(&schema.database())?.enqueue(Submit::new(Remind { who: "Ada".into() }).delay(day))?;
//! schema.assert_enqueued(&Expected::<Remind>::new().matching(|it| it.who == "Ada").due_in(day));
//! # Ok::<(), venturi::Error>(())
//! ```
//!
//! * [`context`] lets a unit test call a handler that takes a `Context`.
//! * [`TestSchema`] creates the tables in a schema of the test's own, and drops the schema at the test's end. It can
//!   also let time pass, so that scheduled jobs become due.
//! * `Worker::drain`, `run_next` and `run_one` of both front-ends run jobs and return when they are done.
//! * [`Expected`] says which jobs should have been enqueued.
//! * [`CrashTest`] interrupts jobs at each step and commit, and checks that no effect is repeated or lost.
//!   [`CrashTest::across`] also deploys a new version of the handlers at each of these points.
//!
//! `docs/guides/testing.md` has examples.
//!
//! Apart from `context`, these helpers need a PostgreSQL server. They block the calling thread, also in async tests. A call takes
//! some tens of milliseconds, and a new schema some hundreds.
#![deny(clippy::disallowed_methods)]

mod across;
mod advance;
mod context;
mod crash;
pub(crate) mod drained;
mod expected;
mod reuse;
mod schema;
pub(crate) mod statements;

pub use crate::worker::drain::Ran;
pub use across::{Across, Deployment};
pub use context::context;
pub use crash::{CrashFailure, CrashReport, CrashTest};
pub use drained::Drained;
pub use expected::Expected;
pub use schema::TestSchema;
