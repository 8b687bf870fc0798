//! Keeps the workers of a kind from all searching at once when its limit allows another start.
//!
//! A claim under a limit in all holds the lock of the kind until it commits. Say 8 workers serve a
//! backlog under a rate of 200 a second. If each searched whenever the rate allows a start, they
//! would send 1,600 claims a second. These would queue for that lock, and 7 of 8 would get nothing.
//!
//! So the workers share the clock, as in time-division multiplexing (`time_slices.rs`). Each one
//! searches at the start of its own slice of 40 ms, and takes the 8 starts that have built up. That
//! makes 25 claims a second. A wide concurrency limit is refilled in the same way.
//!
//! A worker may miss its slice, because it is frozen, killed or at its cap. The others see that by
//! the number of starts that have built up, and *stand in* for it.

use std::time::{Duration, Instant};

use super::limits::{Limit, Waiting};
use crate::time::later;
use crate::worker::prelude::*;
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

/// Runs while this worker does not rely on the time slices of the others.
#[derive(Clone, Copy, Default)]
pub(super) struct StandIn(Timer);

impl StandIn {
    /// A search has got so many jobs of a kind whose rate allows one start in each `gap`.
    pub(in crate::worker::claim) fn searched(&mut self, cx: &WorkerContext, gap: Option<Duration>, jobs: usize) {
        // The jobs tell how long nobody has claimed. The rates of lanes are unknown here, so
        // without a gap one job is enough.
        let unused_for = gap.unwrap_or(Duration::MAX).saturating_mul(u32::try_from(jobs).unwrap_or(u32::MAX));
        // The claims of a worker that stands in prevent long pauses. So it needs a finer test to
        // see that the others are still missing.
        let too_long = if self.0.is_running(cx.now) { RATE_TIME_SLICE * 3 / 2 } else { CATCH_UP };
        if unused_for >= too_long {
            self.0.set(cx.after(STANDS_IN_FOR));
        }
    }
}

impl Limit {
    /// True if each worker tries the waiting jobs of this kind only in its own time slice.
    pub(in crate::worker::claim) fn is_paced(self, cx: &WorkerContext, kind: usize) -> bool {
        self.waiting == Waiting::TheRateInAll || self.wide_permits(cx, kind).is_some()
    }

    /// When to search after the end of a job has freed a permit.
    pub(in crate::worker::claim) fn refill_at(self, cx: &WorkerContext, kind: usize) -> Instant {
        let Some(permits) = self.wide_permits(cx, kind) else { return cx.now };
        // The claim that empties the outbox comes first, because it may ask for the same search.
        let own_slice = later(cx.ranks.of_kind(kind).next_slice(cx, TIME_SLICE, cx.now), TIME_SLICE / 4);
        // Only workers whose jobs end search. One that holds half of the permits can't count on 7
        // others, so it searches every three slices instead of every eight.
        let running = u32::try_from(cx.runs.of_kind(kind)).unwrap_or(u32::MAX).max(1);
        own_slice.min(cx.after(TIME_SLICE * permits / running * 3 / 2))
    }

    /// When to search for a job that may start after `wait`, under a rate with this `gap`.
    pub(super) fn next_try(self, cx: &WorkerContext, kind: usize, wait: Duration, gap: Option<Duration>) -> Instant {
        let rank = cx.ranks.of_kind(kind);
        let free_at = cx.after(wait);
        let is_high_rate = gap.unwrap_or(wait) < TIME_SLICE;
        let own_slice = if is_high_rate {
            // One claim in each slice takes several starts.
            rank.next_slice(cx, RATE_TIME_SLICE, free_at)
        } else {
            // The worker whose slice it is claims on time, and the others follow one by one.
            rank.in_own_slice(cx, TIME_SLICE, free_at)
        };
        if self.stand_in.0.is_running(cx.now) { own_slice.min(later(free_at, STAND_IN_EVERY)) } else { own_slice }
    }

    /// The permits of a concurrency limit that is *wide*: it loses little if a free permit waits
    /// for the next time slice.
    fn wide_permits(self, cx: &WorkerContext, kind: usize) -> Option<u32> {
        let permits = self.permits?;
        let workers = cx.ranks.of_kind(kind).workers();
        let slots = u32::try_from(cx.rules.config.concurrency).unwrap_or(u32::MAX);
        // There are at least two permits for each worker. It also has slots to spare, so it can
        // take the permits that the others have freed.
        let fits = (2..=slots / 2).contains(&(permits / workers));
        // For shorter jobs, the wait for a slice would be a large part of each run.
        let has_long_runs = self.run_time >= 2 * TIME_SLICE;
        (self.waiting == Waiting::TheEndOfAJob && workers > 1 && has_long_runs && fits).then_some(permits)
    }
}
