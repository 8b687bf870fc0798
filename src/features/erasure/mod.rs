//! Erasure: removing all that the queue has stored for one lane.

#[cfg(any(feature = "async", feature = "blocking"))]
mod api;
#[cfg(any(feature = "async", feature = "blocking"))]
mod calls;
pub(crate) mod erased;
pub(crate) mod options;
mod position;
pub(crate) mod queries;
