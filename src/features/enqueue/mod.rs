//! Enqueueing jobs, and waiting for their results.

pub(crate) mod queries;
