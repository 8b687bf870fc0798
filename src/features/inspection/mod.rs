//! The questions of an operator: what is failing, where is a job, and what has it done so far?

#[cfg(any(feature = "async", feature = "blocking"))]
mod api;
pub(crate) mod calls;
pub(crate) mod child;
pub(crate) mod failures;
pub(crate) mod queries;
pub(crate) mod scheduled;
pub(crate) mod search;
pub(crate) mod timeline;
