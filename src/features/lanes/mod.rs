//! Lanes, and limits of concurrency and rate.

pub(crate) mod calls;
pub(super) mod duty;
pub(crate) mod queries;
