//! The limits of a batch.

use std::time::Duration;

/// A larger claim would take too long.
const MAX_JOBS: usize = 10_000;

/// Longer waits are for delays and schedules.
const MAX_LINGER: Duration = Duration::from_secs(3_600);

const DEFAULT_BYTES: usize = 10_000_000;

/// How a worker gathers the jobs for one call of a batch handler.
///
/// ```
/// # use {std::time::Duration, venturi::work::Batch};
/// let batch = Batch::up_to(500).linger(Duration::from_millis(200)).max_bytes(1_000_000);
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Batch {
    pub(crate) jobs: usize,
    pub(crate) linger: Duration,
    pub(crate) bytes: usize,
}

impl Batch {
    /// At most this many jobs in one call. Range 1 to 10,000. Values outside are clamped.
    #[must_use]
    pub fn up_to(jobs: usize) -> Self {
        Self { jobs: jobs.clamp(1, MAX_JOBS), linger: Duration::ZERO, bytes: DEFAULT_BYTES }
    }

    /// How long a job waits for others while its batch is not full. Default: 0, so a batch has the jobs that are ready.
    ///
    /// The time counts from the job's due time, so a backlog never waits. A job that lingers is still pending. Under a rate, a batch
    /// takes the starts of one linger at once. At most 1 hour. Longer times are clamped.
    #[must_use]
    pub fn linger(self, time: Duration) -> Self {
        Self { linger: time.min(MAX_LINGER), ..self }
    }

    /// The most bytes of all payloads in one call, as JSON. Default: 10 MB. A larger job gets a call of its own.
    #[must_use]
    pub fn max_bytes(self, bytes: usize) -> Self {
        Self { bytes, ..self }
    }
}
