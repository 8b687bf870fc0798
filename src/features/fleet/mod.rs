//! The table of live workers, and the limits that they declare.

#[cfg(any(feature = "async", feature = "blocking"))]
mod api;
#[cfg(any(feature = "async", feature = "blocking"))]
mod calls;
pub(super) mod duty;
pub(crate) mod info;
pub(crate) mod queries;
