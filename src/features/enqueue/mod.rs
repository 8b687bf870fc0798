//! Enqueueing jobs, and waiting for their results.

#[cfg(any(feature = "async", feature = "blocking"))]
mod api;
pub(crate) mod queries;
