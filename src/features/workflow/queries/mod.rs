//! The statements of workflows.

pub(crate) mod children;
pub(crate) mod claims;
pub(crate) mod signals;
pub(crate) mod steps;
pub(crate) mod wake;
