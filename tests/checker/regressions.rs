//! Reduced workloads of faults that are fixed, each with what must hold for it.

pub(super) const WORKLOADS: &[(&str, &str)] = &[];
