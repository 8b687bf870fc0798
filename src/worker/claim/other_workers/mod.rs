//! Lets a worker claim concurrently with others, without a leader.
//!
//! Workers hear the same notifications and read the same index. So they would race for the same
//! jobs, or each would leave a job to another one. `src/worker/time_slices.rs` says whose turn it
//! is. These parts deal with the rest:
//!
//! * `announcer.rs` tells the others of a job that was left to this worker, which can't start it.
//! * `pacing.rs` says when this worker claims a kind whose rate all workers share.
//! * `sharing.rs` takes slots from a pool that it shares with other workers of its program.

pub(super) mod announcer;
pub(super) mod pacing;
pub(super) mod sharing;
