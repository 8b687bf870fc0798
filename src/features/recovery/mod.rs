//! Recovery of jobs whose leases have expired.

#[cfg(any(feature = "async", feature = "blocking"))]
mod api;
pub(super) mod duty;
pub(crate) mod queries;
