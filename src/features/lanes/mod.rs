//! Lanes, and limits of concurrency and rate.

#[cfg(any(feature = "async", feature = "blocking"))]
mod api;
pub(crate) mod calls;
pub(crate) mod duty;
pub(crate) mod queries;
