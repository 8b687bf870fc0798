//! Throughput: how many runs end in each minute.

#[cfg(any(feature = "async", feature = "blocking"))]
mod api;
pub(super) mod duty;
pub(crate) mod queries;
