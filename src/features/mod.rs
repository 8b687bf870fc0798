//! One folder for each feature.
#![deny(clippy::disallowed_methods)]

// First, because rustdoc lists the methods of `Queue` in this order.
pub(crate) mod enqueue;

pub(crate) mod admin;
pub(crate) mod doctor;
pub(crate) mod lanes;
pub(crate) mod promotion;
pub(crate) mod recovery;
pub(crate) mod retention;
pub(crate) mod schedule;
pub(crate) mod throughput;
pub(crate) mod workflow;
