//! Throughput: how many runs end in each minute, and how long they take.

#[cfg(any(feature = "async", feature = "blocking"))]
mod api;
pub(super) mod duty;
pub(crate) mod histogram;
pub(crate) mod queries;
pub(crate) mod timings;
