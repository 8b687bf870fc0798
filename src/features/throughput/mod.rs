//! Throughput: how many runs end in each minute.

pub(crate) mod queries;
