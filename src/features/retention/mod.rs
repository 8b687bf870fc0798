//! Retention: deleting old finished jobs and expired once keys.

#[cfg(any(feature = "async", feature = "blocking"))]
mod api;
pub(crate) mod calls;
pub(super) mod duty;
pub(crate) mod queries;
