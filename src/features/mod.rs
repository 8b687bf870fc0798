//! What plain jobs don't need, with one folder for each feature. The layers below import only [`registry`].
#![deny(clippy::disallowed_methods)]

pub(crate) mod admin;
pub(crate) mod cooldown;
pub(crate) mod doctor;
pub(crate) mod erasure;
pub(crate) mod fleet;
pub(crate) mod form_change;
pub(crate) mod inspection;
pub(crate) mod keys;
pub(crate) mod lanes;
pub(crate) mod output;
pub(crate) mod registry;
pub(crate) mod retention;
pub(crate) mod retry;
pub(crate) mod schedule;
pub(crate) mod throughput;
pub(crate) mod workflow;
