//! Retention: deleting old finished jobs and expired once keys.

pub(crate) mod calls;
pub(crate) mod queries;
