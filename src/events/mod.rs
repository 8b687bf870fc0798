//! Events of workers and queues, for observers, logs, metrics and traces.
#![deny(clippy::disallowed_methods)]

mod event;
pub(crate) mod logging;
#[cfg(any(feature = "metrics-0_24", feature = "metrics-0_25"))]
pub(crate) mod metrics;
pub(crate) mod observer;
#[cfg(feature = "tracing")]
pub(crate) mod traces;
#[cfg(not(feature = "tracing"))]
mod untraced;

#[cfg(feature = "tracing")]
pub(crate) use traces::spans::WorkSpan;
#[cfg(not(feature = "tracing"))]
pub(crate) use untraced::WorkSpan;
