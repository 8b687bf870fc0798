//! Lanes, and limits of concurrency and rate.

pub(crate) mod calls;
pub(crate) mod queries;
