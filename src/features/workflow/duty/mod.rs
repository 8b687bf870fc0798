//! The duties for jobs with steps and waits.

pub(crate) mod claim_checks;
pub(crate) mod patience;
pub(crate) mod requests;
pub(crate) mod wakes;
