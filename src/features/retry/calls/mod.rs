//! The calls, for both front-ends.

mod descendants;
pub(crate) mod reach;
pub(crate) mod requeue;
pub(super) mod retry;
pub(crate) mod run_now;
pub(super) mod workflow;
