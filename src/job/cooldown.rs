//! A time in which no job of a lane or a kind starts.

use std::sync::Arc;
use std::time::Duration;

/// The cooldown that a handler has asked for.
#[derive(Clone, Debug)]
pub(crate) struct NewCooldown {
    pub(crate) kind: &'static str,
    /// `None` means the whole kind.
    pub(crate) lane: Option<Arc<str>>,
    pub(crate) time: Duration,
}
