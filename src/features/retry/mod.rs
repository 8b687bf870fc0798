//! The calls with which an operator lets a job run again.
//!
//! `retry` gives a failed job another try, whatever its status, and never repeats a completed one. The other calls each do one part
//! of that. All of them use two statements: `requeue` for finished jobs, and `run_now` for pending ones.

#[cfg(any(feature = "async", feature = "blocking"))]
mod api;
pub(crate) mod calls;
pub(crate) mod outcomes;
pub(crate) mod queries;
pub(crate) mod workflow;
