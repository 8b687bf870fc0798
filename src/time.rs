//! Calculations with times that cannot overflow.
#![deny(clippy::disallowed_methods)]

use std::time::{Duration, Instant};

use crate::limits::MAX_DELAY;

/// Returns the earlier time. `None` means that there is no such time.
pub(crate) fn sooner(a: Option<Instant>, b: Option<Instant>) -> Option<Instant> {
    match (a, b) {
        (Some(a), Some(b)) => Some(a.min(b)),
        (a, b) => a.or(b),
    }
}

/// Returns `now + wait`. If that can't be represented, it returns a time about a century later.
pub(crate) fn later(now: Instant, wait: Duration) -> Instant {
    now.checked_add(wait).or_else(|| now.checked_add(MAX_DELAY)).unwrap_or(now)
}

/// Turns seconds from the server into a duration. Negative values become zero, and the longest duration is a century.
pub(crate) fn seconds(value: f64) -> Duration {
    Duration::try_from_secs_f64(value.max(0.0)).unwrap_or(MAX_DELAY).min(MAX_DELAY)
}

/// Measures time for code that must not read the clock itself.
#[derive(Clone, Copy)]
pub(crate) struct Stopwatch {
    clock: fn() -> Instant,
    started_at: Instant,
}

impl Stopwatch {
    pub(crate) fn start(clock: fn() -> Instant) -> Self {
        Self { clock, started_at: clock() }
    }

    pub(crate) fn elapsed(self) -> Duration {
        (self.clock)().saturating_duration_since(self.started_at)
    }
}
