//! Decides how a plain search gets past rows that other transactions have locked.
//!
//! 1. In a backlog, pass over the rows that other workers are claiming. Such a search can't tell if it has left jobs behind, so an
//!    ordinary one follows when it runs out.
//! 2. Other workers may still lock some candidates first, so read more rows than needed, and twice as many after each miss.
//! 3. After a few misses in a row, step over all locked rows, however many there are. Try those again after a second.
//! 4. Two misses lead to no retry: that of a search with a floor, and that of a capped kind in a full claim. So these searches
//!    lock rows as they read them, as often as that is cheap.

use std::time::Duration;

use crate::worker::prelude::*;
use crate::worker::queries::claim::Claim;
use crate::worker::queries::claim_reply::ClaimReply;

/// The least and the most extra rows. Beyond that, it is cheaper to step over all locked rows.
const EXTRA_ROWS: i32 = 4;
const MAX_EXTRA_ROWS: i32 = 256;

/// The misses in a row after which a search steps over all locked rows.
const MAX_MISSES: u32 = 3;

/// The time until locked jobs are tried again. A transaction that rolls back sends no notification.
pub(crate) const RETRY_LOCKED: Duration = Duration::from_secs(1);

/// The time between two locking reads, for each row that they may lock. With many kinds, most locked rows are not claimed.
const PAUSE_PER_LOCK: Duration = Duration::from_micros(100);

#[derive(Default)]
pub(super) struct Contention {
    has_backlog: bool,
    extra_rows: i32,
    misses: u32,
    /// By floor: the pause after a locking read.
    pauses: [Timer; 3],
}

impl Contention {
    pub(super) fn is_none(&self) -> bool {
        self.misses == 0
    }

    pub(super) fn apply(&self, claim: &mut Claim) {
        // A search reads the extra rows of each kind. The longer that takes, the more candidates other workers lock meanwhile.
        let kinds = i32::try_from(claim.kinds.len().max(1)).unwrap_or(i32::MAX);
        let most_for_a_kind = (MAX_EXTRA_ROWS / kinds).max(claim.want);
        claim.spare = self.extra_rows.min(most_for_a_kind).clamp(EXTRA_ROWS, MAX_EXTRA_ROWS);
        claim.passes_busy = self.has_backlog;
        claim.past_locked = self.misses >= MAX_MISSES;
    }

    pub(super) fn needs_locking_read(&mut self, cx: &WorkerContext, claim: &Claim) -> bool {
        let lacks_spare_rows =
            claim.capacities.iter().any(|capacity| *capacity < claim.want.saturating_add(claim.spare));
        let may_miss = claim.round.is_none() && (claim.priority_floor > 0 || claim.passes_busy && lacks_spare_rows);
        let pause =
            usize::try_from(claim.priority_floor).ok().and_then(|priority_floor| self.pauses.get_mut(priority_floor));
        let Some(pause) = pause.filter(|pause| may_miss && !pause.is_running(cx.now)) else { return false };
        let locks = u32::try_from(claim.kinds.len().saturating_mul(claim.size())).unwrap_or(u32::MAX);
        pause.set(cx.after(PAUSE_PER_LOCK.saturating_mul(locks).min(RETRY_LOCKED)));
        true
    }

    /// Returns the time until the next search, if this one is partial and may have left locked jobs.
    pub(super) fn searched(&mut self, sent: &Claim, reply: &ClaimReply) -> Option<Duration> {
        if reply.size() >= sent.size() {
            *self = Self { has_backlog: true, extra_rows: sent.spare - sent.spare / 8, misses: 0, ..*self };
            return None;
        }
        if reply.saw_more() {
            self.extra_rows = 2 * sent.spare;
            self.misses += 1;
            return Some(Duration::ZERO);
        }
        self.misses = 0;
        self.has_backlog &= sent.priority_floor > 0;
        if sent.passes_busy { Some(Duration::ZERO) } else { sent.past_locked.then_some(RETRY_LOCKED) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn extra_rows_after_many_misses(kinds: usize, want: i32) -> i32 {
        let mut contention = Contention::default();
        let mut claim = Claim { kinds: vec!["a"; kinds], capacities: vec![want; kinds], want, ..Claim::default() };
        for _ in 0..10 {
            contention.searched(&claim, &ClaimReply { looked: 1, ..ClaimReply::default() });
            contention.apply(&mut claim);
        }
        claim.spare
    }

    #[test]
    fn the_kinds_of_a_search_share_its_extra_rows_but_each_has_enough_to_pass_an_equal_claim() {
        assert_eq!(extra_rows_after_many_misses(2, 16), 128);
        assert_eq!(extra_rows_after_many_misses(20, 8), 12);
        assert_eq!(extra_rows_after_many_misses(20, 100), 100);
        assert_eq!(extra_rows_after_many_misses(300, 1), EXTRA_ROWS);
    }
}
