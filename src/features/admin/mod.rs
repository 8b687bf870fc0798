//! Administration: listing, counting, cancelling, requeueing and deleting jobs.

pub(crate) mod calls;
pub(crate) mod queries;
