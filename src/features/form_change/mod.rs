//! The progress of the dashboard's changes of many jobs, which each of its processes can read.

#[cfg(feature = "async")]
pub(crate) mod api;
#[cfg(any(feature = "async", test))]
pub(crate) mod queries;
