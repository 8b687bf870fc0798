//! Workflows: steps, signals and child jobs.

pub(crate) mod calls;
pub(super) mod duty;
pub(crate) mod queries;
pub(crate) mod steps;
