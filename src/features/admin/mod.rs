//! Administration: listing, counting, cancelling, changing and deleting jobs.

#[cfg(any(feature = "async", feature = "blocking"))]
mod api;
pub(crate) mod calls;
pub(crate) mod outcomes;
pub(crate) mod queries;
