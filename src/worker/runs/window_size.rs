//! Decides how many jobs a worker holds beyond its slots: as many as its handlers get done in 50 ms.
//!
//! 100 slots with handlers of 10 ms end 10,000 runs a second, so they get a window of 500. The rate is measured, as an
//! exponential moving average. So it also shrinks if long runs block most slots, or if the worker lacks processor time.

use std::time::{Duration, Instant};

use crate::job::claimed::ClaimedJob;

/// The window has the work of this time. That covers a few exchanges with the server.
const HORIZON: Duration = Duration::from_millis(50);

/// After this time, a run counts for 1/e of a new one.
const MEMORY: Duration = Duration::from_millis(100);

/// Longer runs open no window. If they all end together, the jobs behind them would wait too long.
/// It is half of the time after which a window is given back.
pub(in crate::worker) const SLOW_RUN: Duration = Duration::from_millis(125);

/// The bytes of the payloads and carries that may wait. `is_within_budget` stops a claim that has
/// guessed wrong at twice as many.
const MOST_BYTES: usize = 8_000_000;

#[derive(Default)]
pub(super) struct WindowSize {
    /// The runs that have ended, each weighted by its age at `counted_at`.
    ended: f64,
    counted_at: Option<Instant>,
    /// The mean size of the jobs of the last claim.
    job_bytes: usize,
}

impl WindowSize {
    pub(super) fn run_ended(&mut self, now: Instant, ran: Duration) {
        if ran < SLOW_RUN {
            (self.ended, self.counted_at) = (self.ended_by(now) + 1.0, Some(now));
        }
    }

    pub(super) fn claimed(&mut self, jobs: &[ClaimedJob]) {
        let bytes: usize = jobs.iter().map(ClaimedJob::bytes_with_carry).sum();
        self.job_bytes = bytes.checked_div(jobs.len()).unwrap_or(self.job_bytes);
    }

    pub(super) fn close(&mut self) {
        self.ended = 0.0;
    }

    pub(super) fn jobs(&self, now: Instant) -> usize {
        let jobs = self.ended_by(now) * HORIZON.div_duration_f64(MEMORY);
        #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "it rounds a count down")]
        (jobs as usize).min(self.jobs_beside(0))
    }

    /// How many more jobs are likely to fit beside jobs of this size.
    pub(super) fn jobs_beside(&self, bytes: usize) -> usize {
        MOST_BYTES.saturating_sub(bytes) / self.job_bytes.max(1)
    }

    fn ended_by(&self, now: Instant) -> f64 {
        let age = self.counted_at.map_or(Duration::ZERO, |at| now.saturating_duration_since(at));
        self.ended * (-age.div_duration_f64(MEMORY)).exp()
    }
}
