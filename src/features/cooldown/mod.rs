//! Cooldowns: a handler holds back its lane or its kind on all workers, as after a 429.

#[cfg(any(feature = "async", feature = "blocking"))]
mod api;
pub(super) mod duty;
pub(crate) mod queries;
