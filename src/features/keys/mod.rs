//! A once key as the address of its job.

#[cfg(any(feature = "async", feature = "blocking"))]
pub(crate) mod api;
#[cfg(any(feature = "async", feature = "blocking"))]
pub(crate) mod calls;
pub(crate) mod queries;
