//! Throughput: how many runs end in each minute.

pub(super) mod duty;
pub(crate) mod queries;
