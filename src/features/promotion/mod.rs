//! Promotion: scheduled jobs become ready when they are due.

pub(super) mod duty;
pub(crate) mod queries;
