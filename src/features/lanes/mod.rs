//! Lanes, and limits of concurrency and rate.

#[cfg(any(feature = "async", feature = "blocking"))]
mod api;
pub(crate) mod calls;
pub(super) mod duty;
pub(crate) mod queries;
