//! Workflows: steps, waits, signals and child jobs.
//!
//! The state of a run's steps belongs to its `Context`, and is in `src/handler/steps/`.

#[cfg(any(feature = "async", feature = "blocking"))]
mod api;
pub(crate) mod calls;
pub(super) mod duty;
pub(crate) mod queries;
pub(crate) mod recipient;
