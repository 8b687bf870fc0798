//! Decides how a plain search gets past the rows that other transactions have locked.
//!
//! A plain search reads its candidates first, and then locks those that it takes. That is cheap
//! with many kinds, but all workers read the same first rows. Say four workers want 10 jobs each,
//! and read 14 rows. The first gets 10, the second 4, and the others none, although thousands of
//! jobs wait. Such a search, which is partial although it has seen more jobs, is a *miss*.
//!
//! The remedies cost more and more, so each is used only when it is needed:
//!
//! 1. In a backlog, pass over the rows that other workers are claiming (`passes_busy`), which
//!    their `xmax` shows without a lock. Such a search can't tell if it has left jobs, so an
//!    ordinary one follows it when it is partial.
//! 2. Read extra rows: twice as many after a miss, and an eighth less after a full claim.
//! 3. After three misses in a row, make a *locking read* (`past_locked`). It locks rows as it reads
//!    them, so it gets past any number of locked ones. But it also locks rows of kinds that it does
//!    not take.
//!
//! Two sorts of search can't wait for step 2, because no retry follows their miss. They begin with
//! a locking read, as often as that is cheap:
//!
//! * A search with a priority floor. Its quota is used up, whether it gets jobs or not.
//! * A search in a backlog in which a kind with a cap reads only a few rows. If those are locked,
//!   other kinds fill the claim, and nobody sees the miss.

use std::time::Duration;

use crate::worker::prelude::*;
use crate::worker::queries::claim::Claim;
use crate::worker::queries::claim_reply::ClaimReply;

/// The least and the most extra rows. Beyond that, a locking read is cheaper.
const EXTRA_ROWS: i32 = 4;
const MAX_EXTRA_ROWS: i32 = 256;

/// The misses in a row after which a search is a locking read.
const MAX_MISSES: u32 = 3;

/// The time until locked jobs are tried again. A transaction that rolls back sends no notification.
pub(crate) const RETRY_LOCKED: Duration = Duration::from_secs(1);

/// The time between two locking reads without a miss, for each row that they may lock.
const PAUSE_PER_LOCK: Duration = Duration::from_micros(100);

#[derive(Default)]
pub(in crate::worker::claim) struct Contention {
    /// A claim was full, and no search of all priorities has reached the end of the jobs since.
    has_backlog: bool,
    extra_rows: i32,
    /// In a row.
    misses: u32,
    /// By priority floor: the pause after a locking read.
    pauses: [Timer; 3],
}

impl Contention {
    pub(in crate::worker::claim) fn has_no_misses(&self) -> bool {
        self.misses == 0
    }

    pub(in crate::worker::claim) fn apply(&self, claim: &mut Claim) {
        // A search reads the extra rows of each kind. The longer that takes, the more candidates
        // other workers lock meanwhile. So the kinds share the maximum. But a kind's share is at
        // least `want`, so that it can grow past another claim of the same size.
        let kinds = i32::try_from(claim.kinds.len().max(1)).unwrap_or(i32::MAX);
        let most_for_a_kind = (MAX_EXTRA_ROWS / kinds).max(claim.want);
        claim.spare = self.extra_rows.min(most_for_a_kind).clamp(EXTRA_ROWS, MAX_EXTRA_ROWS);
        claim.passes_busy = self.has_backlog;
        claim.past_locked = self.misses >= MAX_MISSES;
    }

    /// True if this search should be a locking read, because no retry would follow its miss.
    pub(in crate::worker::claim) fn needs_locking_read(&mut self, cx: &WorkerContext, claim: &Claim) -> bool {
        // A claim through lanes always locks rows as it reads them.
        if claim.round.is_some() {
            return false;
        }
        let rows = claim.want.saturating_add(claim.spare);
        let has_capped_kind = claim.capacities.iter().any(|capacity| *capacity < rows);
        let hides_miss = claim.priority_floor > 0 || claim.passes_busy && has_capped_kind;
        let index = usize::try_from(claim.priority_floor).unwrap_or(usize::MAX);
        let Some(pause) = self.pauses.get_mut(index) else { return false };
        if !hides_miss || pause.is_running(cx.now) {
            return false;
        }
        // With 20 kinds and 16 slots it may lock 320 rows, so the next one follows after 32 ms.
        let locks = u32::try_from(claim.kinds.len().saturating_mul(claim.size())).unwrap_or(u32::MAX);
        pause.set(cx.after(PAUSE_PER_LOCK.saturating_mul(locks).min(RETRY_LOCKED)));
        true
    }

    /// Returns the time until the next search, if this one is partial and may have left locked jobs.
    pub(in crate::worker::claim) fn searched(&mut self, sent: &Claim, reply: &ClaimReply) -> Option<Duration> {
        if reply.size() >= sent.size() {
            self.has_backlog = true;
            self.extra_rows = sent.spare - sent.spare / 8;
            self.misses = 0;
            return None;
        }
        if reply.saw_more() {
            self.extra_rows = 2 * sent.spare;
            self.misses += 1;
            return Some(Duration::ZERO);
        }
        self.misses = 0;
        // With a priority floor, the backlog may be in a priority that the search has left out.
        if sent.priority_floor == 0 {
            self.has_backlog = false;
        }
        if sent.passes_busy {
            // The rows that it has passed over may be free. An ordinary search tries their locks.
            Some(Duration::ZERO)
        } else if sent.past_locked {
            // It does not report the locked rows, so there may be some.
            Some(RETRY_LOCKED)
        } else {
            None
        }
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
