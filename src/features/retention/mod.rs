//! Retention: deleting old finished jobs and expired once keys.

pub(crate) mod calls;
pub(super) mod duty;
pub(crate) mod queries;
