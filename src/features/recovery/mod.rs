//! Recovery of jobs whose leases have expired.

pub(super) mod duty;
pub(crate) mod queries;
