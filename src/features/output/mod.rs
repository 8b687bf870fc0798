//! Progress and live output: storing what handlers write, and following it. `docs/internals/output.md` has the design.

#[cfg(any(feature = "async", feature = "blocking"))]
mod api;
#[cfg(any(feature = "async", feature = "blocking"))]
pub(crate) mod calls;
pub(crate) mod duty;
pub(crate) mod queries;
mod source;
