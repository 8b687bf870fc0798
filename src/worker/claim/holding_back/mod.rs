//! Keeps a worker from claiming the same jobs again and again.
//!
//! A job that a worker gives back is ready at once, and keeps its age. Claims take the oldest job,
//! so the next claim would bring that job again, and no other job or worker would get its turn.
//!
//! | file | the job is back because | so the worker |
//! |---|---|---|
//! | `yielding.rs` | it has paused without a delay | skips it until another job has ended |
//! | `throttle.rs` | its thread or future could not be started | pauses all claims |

pub(super) mod throttle;
pub(super) mod yielding;
