//! Promotion: scheduled jobs become ready when they are due.

pub(crate) mod queries;
