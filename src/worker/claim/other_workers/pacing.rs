//! Keeps the workers of a kind from all claiming at once when its rate allows another start.
//!
//! A claim under a rate in all holds the lock of the kind until it commits. Say 8 workers serve a
//! backlog under a rate of 200 a second. If each claimed whenever the rate allows a start, they
//! would send 1,600 claims a second, and 7 of 8 would get nothing.
//!
//! So the workers share the clock, as in time-division multiplexing (`time_slices.rs`). Each one
//! claims at the start of its own slice of 40 ms, and takes the 8 starts that have built up. That
//! makes 25 claims a second.
//!
//! A worker may miss its slice, because it is frozen, killed or at its cap. The others see that by
//! the number of starts that have built up, and *stand in* for it.

use std::time::{Duration, Instant};

use crate::time::later;
use crate::worker::prelude::*;
use crate::worker::queries::claim_reply::Timed;
use crate::worker::time_slices::TIME_SLICE;

/// A rate makes up for claims that are up to this late (`debt_of` in `rates.sql`).
const CATCH_UP: Duration = Duration::from_millis(100);

/// The time slice under a high rate. One may be missed without a loss, because two fit into
/// `CATCH_UP`.
const RATE_TIME_SLICE: Duration = Duration::from_millis(40);

/// The time between the claims of a worker that stands in. It is enough to deliver the rate alone.
const STAND_IN_EVERY: Duration = Duration::from_millis(70);

/// How long a worker stands in after others have missed their slices.
const STANDS_IN_FOR: Duration = Duration::from_millis(400);

/// What the last claim of a kind has said of its rates and cooldowns.
#[derive(Clone, Copy, Default)]
pub(in crate::worker::claim) struct Pace {
    is_waiting: bool,
    /// The time between two starts, if the whole kind waits for its rate.
    gap: Option<Duration>,
    /// Runs while this worker does not rely on the time slices of the others.
    stand_in: Timer,
}

impl Pace {
    pub(in crate::worker::claim) fn is_waiting(self) -> bool {
        self.is_waiting
    }

    /// True if even a new job has to wait.
    pub(in crate::worker::claim) fn waits_for_rate(self) -> bool {
        self.gap.is_some()
    }

    /// A claim has got so many jobs of the kind. Returns when to try those that are `timed`.
    pub(in crate::worker::claim) fn claimed(
        &mut self,
        cx: &WorkerContext,
        kind: usize,
        jobs: usize,
        timed: Option<&Timed>,
    ) -> Option<Instant> {
        let was_waiting = std::mem::replace(&mut self.is_waiting, timed.is_some());
        self.gap = timed.and_then(|it| it.gap);
        let wait = timed?.opens_in;
        self.notice_missed_slices(cx, jobs);
        let free_at = cx.after(wait);
        // At first, other workers may not know of the job, so this one can't leave it to them.
        if !was_waiting {
            return Some(free_at);
        }

        let rank = cx.ranks.of_kind(kind);
        let own_slice = if self.gap.unwrap_or(wait) < TIME_SLICE {
            // One claim in each slice takes several starts.
            rank.next_slice(cx, RATE_TIME_SLICE, free_at)
        } else {
            // The worker whose slice it is claims on time, and the others follow one by one.
            rank.in_own_slice(cx, TIME_SLICE, free_at)
        };
        Some(if self.stand_in.is_running(cx.now) { own_slice.min(later(free_at, STAND_IN_EVERY)) } else { own_slice })
    }

    fn notice_missed_slices(&mut self, cx: &WorkerContext, jobs: usize) {
        // The jobs tell how long nobody has claimed. The rates of lanes are unknown here, so
        // without a gap one job is enough.
        let unused_for = self.gap.unwrap_or(Duration::MAX).saturating_mul(u32::try_from(jobs).unwrap_or(u32::MAX));
        // The claims of a worker that stands in prevent long pauses. So it needs a finer test to
        // see that the others are still missing.
        let too_long = if self.stand_in.is_running(cx.now) { RATE_TIME_SLICE * 3 / 2 } else { CATCH_UP };
        if unused_for >= too_long {
            self.stand_in.set(cx.after(STANDS_IN_FOR));
        }
    }
}
