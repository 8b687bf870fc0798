//! Decides how a claim gets past rows that other transactions have locked.
//!
//! 1. In a backlog, pass over the rows that other workers are claiming. Such a claim can't tell if it has left jobs behind. So a
//!    poll follows when it comes back short, and workers without a backlog don't make it.
//! 2. Other workers may still lock some candidates first, so read 4 more than needed.
//! 3. After a short claim, claim again at once with twice the extra rows, three times at most.
//! 4. The next claim steps over all locked rows, however many there are. If some jobs are still locked, try again after a second.
//! 5. Two misses lead to no retry: that of a claim with a floor, and that of a capped kind in a full claim. So these claims
//!    lock rows as they read them, as often as that is cheap.

use std::time::Duration;

use crate::worker::context::WorkerContext;
use crate::worker::queries::claim::Claim;
use crate::worker::timer::Timer;

/// The extra rows of a claim, as long as no claim comes back short.
const EXTRA_ROWS: i32 = 4;

/// The most extra rows. Beyond that, it is cheaper to step over all locked rows.
const MAX_EXTRA_ROWS: i32 = 256;

/// The number of short claims in a row after which a claim steps over all locked rows.
const SHORT_CLAIMS: u32 = 4;

/// The time until locked jobs are tried again. A transaction that rolls back sends no notification.
pub(crate) const RETRY_LOCKED: Duration = Duration::from_secs(1);

/// The time between two locking reads, for each row that they may lock. With many kinds, most locked rows are not claimed.
const REST_PER_LOCK: Duration = Duration::from_micros(100);

#[derive(Default)]
pub(super) struct Contention {
    /// The last claim for all jobs was full.
    has_backlog: bool,
    extra_rows: i32,
    /// Claims in a row that left some jobs to other transactions.
    short_claims: u32,
    retry: Timer,
    /// By floor: the rest after a locking read.
    rests: [Timer; 3],
}

impl Contention {
    pub(super) fn extra_rows(&self) -> i32 {
        self.extra_rows.clamp(EXTRA_ROWS, MAX_EXTRA_ROWS)
    }

    pub(super) fn is_none(&self) -> bool {
        self.short_claims == 0
    }

    pub(super) fn passes_busy_rows(&self) -> bool {
        self.has_backlog || !self.is_none() && !self.steps_over_locks()
    }

    pub(super) fn steps_over_locks(&self) -> bool {
        self.short_claims >= SHORT_CLAIMS
    }

    pub(super) fn needs_locking_read(&mut self, cx: &WorkerContext, claim: &Claim) -> bool {
        let lacks_spare_rows = claim.room.iter().any(|room| *room < claim.want.saturating_add(claim.spare));
        let may_miss = claim.round.is_none() && (claim.floor > 0 || claim.passes_busy && lacks_spare_rows);
        let rest = usize::try_from(claim.floor).ok().and_then(|floor| self.rests.get_mut(floor));
        let Some(rest) = rest.filter(|rest| may_miss && !rest.is_running(cx.now)) else { return false };
        let locks = u32::try_from(claim.kinds.len().saturating_mul(claim.size())).unwrap_or(u32::MAX);
        rest.set(cx.after(REST_PER_LOCK.saturating_mul(locks).min(RETRY_LOCKED)));
        true
    }

    pub(super) fn timer(&self) -> Timer {
        self.retry
    }

    /// Returns true if it is time to try locked jobs again. They may be free by now, so one usual claim comes first.
    pub(super) fn tick(&mut self, cx: &WorkerContext) -> bool {
        let is_time = self.retry.take(cx.now);
        self.short_claims -= u32::from(is_time && self.steps_over_locks());
        is_time
    }

    /// Says whether other transactions hold jobs that the last claim didn't get. Returns true if another claim should follow at once.
    pub(super) fn short(&mut self, cx: &WorkerContext, some_are_locked: bool) -> bool {
        if !some_are_locked {
            self.short_claims = 0;
            return false;
        }
        self.extra_rows = 2 * self.extra_rows();
        if self.steps_over_locks() {
            // A poll must not put it off, because the next poll may come before it.
            self.retry.set_sooner(cx.after(RETRY_LOCKED));
            return false;
        }
        self.short_claims += 1;
        true
    }

    pub(super) fn ran_out(&mut self) {
        self.has_backlog = false;
    }

    pub(super) fn full(&mut self, cx: &WorkerContext, past_locked: bool) {
        self.has_backlog = true;
        self.extra_rows = self.extra_rows() - self.extra_rows() / 8;
        if past_locked { self.retry.set_sooner(cx.after(RETRY_LOCKED)) } else { self.short_claims = 0 }
    }
}
