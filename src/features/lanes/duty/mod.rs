//! What a worker does for ordered lanes, apart from its claims.

pub(crate) mod no_lanes;
pub(crate) mod stops;
