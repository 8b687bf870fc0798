//! The retry of an operator, which gives a failed job another try and never repeats a completed one.

#[cfg(any(feature = "async", feature = "blocking"))]
mod api;
mod calls;
pub(crate) mod outcomes;
