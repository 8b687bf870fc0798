//! Recovery of jobs whose leases have expired.

pub(crate) mod queries;
