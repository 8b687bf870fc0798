//! Talks to the server, for both front-ends. Each worker and each queue has a thread with its sockets and timers.
//!
//! The engines in `src/worker/` and `src/queue/` decide. A loop here tells them what has happened, does what they want,
//! and waits.

mod cancel;
pub(crate) mod connection;
mod connection_driver;
mod credentials;
mod execute;
mod fallback;
#[cfg(feature = "blocking")]
pub(crate) mod grant;
pub(crate) mod health;
mod host;
#[cfg(feature = "blocking")]
pub(crate) mod import;
mod inputs;
pub(crate) mod migrate;
mod pool_mode;
mod process_id;
pub(crate) mod queue;
pub(crate) mod schema_node;
mod search;
pub(crate) mod stopping;
pub(crate) mod thread;
pub(crate) mod worker;

/// Blocks the calling thread until a future of a [`QueueHandle`](queue::QueueHandle) is complete.
#[cfg(feature = "blocking")]
pub(crate) use futures_lite::future::block_on;
