//! The health of a worker, as its probes see it.

use std::fmt;

/// The state of a worker at this moment. [`Health`](crate::Health) reads it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum HealthStatus {
    /// It has not reached the database yet.
    #[default]
    Starting,
    /// It runs jobs, or waits for them.
    Working,
    /// One of its own statements has been failing for a minute, so a part of its work stands still,
    /// such as retries or schedules. Its log names the statement and the error. It goes on with all
    /// other work and keeps trying, so a restart would not help.
    Failing,
    /// It has lost the database, or waits for a repair or a migration that its log names.
    /// It tries again by itself, so a restart would not help.
    Disconnected,
    /// It claims no more jobs, and waits for its handlers.
    Stopping,
    /// For a minute, each slot has had a handler that is past its timeout or has lost its job, or one that can't start beside those.
    /// Shared slots count, too. Or the worker's own thread has hung that long, or it has found a [defect](crate::Event::Defect) in its
    /// bookkeeping that long ago. Restart the process.
    Stuck,
    /// Its `run` has returned.
    Stopped,
}

impl HealthStatus {
    /// For a liveness probe. `false` means that the process should be restarted.
    #[must_use]
    pub fn is_alive(self) -> bool {
        !matches!(self, Self::Stuck | Self::Stopped)
    }

    /// For a readiness probe. `true` means that it can do all its work.
    #[must_use]
    pub fn is_ready(self) -> bool {
        self == Self::Working
    }
}

/// Its name in lower case.
impl fmt::Display for HealthStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&format!("{self:?}").to_lowercase())
    }
}
