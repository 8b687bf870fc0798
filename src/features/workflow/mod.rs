//! Workflows: steps, waits, signals and child jobs.

#[cfg(any(feature = "async", feature = "blocking"))]
mod api;
pub(crate) mod attempts;
pub(crate) mod calls;
pub(super) mod duty;
pub(crate) mod queries;
pub(crate) mod recipient;
pub(crate) mod requeue;
pub(crate) mod steps;
pub(crate) mod unread;
