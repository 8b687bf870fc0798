//! Gives lower priorities their share of the slots, so that their jobs don't wait for ever.
//!
//! A claim takes the most urgent jobs, so a lasting backlog of High jobs would starve all others.
//! With the ratio 4, of 16 slots 12 should go to High, 3 to Normal and 1 to Low. But one claim has
//! one priority floor for all its slots, and three claims instead of one would cost too much.
//!
//! So the worker saves these slots up, as in deficit round-robin. Each claimed slot adds to the
//! *quota* of a lower priority, and a priority gets a whole claim once its quota covers that. With
//! 16 slots in each claim, Normal gains 3 each time, and gets about every fifth claim. Low gains 1,
//! and gets every sixteenth.
//!
//! While all priorities have enough jobs, the shares are `1 − 1/r`, `1/r − 1/r²` and `1/r²`, for
//! any ratio `r` and any size of claims.

use super::priority_floor::PriorityFloor;
use crate::worker::claim::Fullness;

#[derive(Clone, Debug)]
pub(in crate::worker::claim) struct PriorityQuotas {
    /// `None` means strict priority.
    ratio: Option<u64>,
    order: Order,
    /// The number of the last claimed slot. In a fixed order, it is taken modulo r².
    slot: u64,
    /// The slots of the current claim.
    asked: u32,
    /// The most slots that one claim has filled.
    widest: u32,
    /// The slots that Low and Normal should still get. Below zero, they have got too many.
    low: i64,
    normal: i64,
}

/// Which of the claimed slots add to the quotas.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Order {
    /// Every r²th slot is for Low, and the remaining multiples of r are for Normal.
    Fixed,
    /// [`PriorityFloor::of_start`] chooses them, and each claim counts as one slot.
    Shuffled,
}

impl PriorityQuotas {
    /// A ratio below 2 means strict priority. `phase` is random, so that workers that start
    /// together claim low priorities at different times.
    pub(in crate::worker::claim) fn new(ratio: Option<u32>, phase: u64) -> Self {
        let ratio = ratio.filter(|ratio| *ratio >= 2).map(u64::from);
        let slot = ratio.map_or(0, |ratio| phase % (ratio * ratio));
        Self { ratio, order: Order::Fixed, slot, asked: 0, widest: 0, low: 0, normal: 0 }
    }

    /// For a worker with caps, limits or lanes, where a free slot may be of use to only one kind or
    /// lane. A fixed order could give all quotas to the same one. And a kind with a cap of 1 has
    /// the smallest claims, so it would pay the quotas that the large claims of other kinds have
    /// earned.
    pub(in crate::worker::claim) fn shuffle(&mut self) {
        self.order = Order::Shuffled;
        // What was saved in slots now counts in claims.
        self.widest = self.weight(self.widest);
        self.low = self.low.clamp(-2, 2);
        self.normal = self.normal.clamp(-2, 2);
    }

    /// The priority floor of a claim for `free` slots.
    pub(in crate::worker::claim) fn next_claim(&mut self, free: u32, last_claim: Fullness) -> PriorityFloor {
        self.asked = free;
        // After a partial claim, no job was left waiting for a slot. So none is starving.
        if free == 0 || last_claim == Fullness::Partial {
            return PriorityFloor::None;
        }
        self.first_with_quota(self.weight(free).into())
    }

    /// The claim with this priority floor has brought so many jobs.
    pub(in crate::worker::claim) fn claimed(&mut self, jobs: u32, priority_floor: PriorityFloor) {
        // All its slots count as paid, also those that it could not fill. The priority had no more
        // jobs, and another claim for it would find nothing.
        let paid = i64::from(self.weight(self.asked));
        match priority_floor {
            PriorityFloor::None => {}
            PriorityFloor::Normal => self.normal -= paid,
            PriorityFloor::Low => self.low -= paid,
        }
        if let Some(ratio) = self.ratio {
            self.earn(self.weight(jobs), ratio);
        }
    }

    /// The priority floor of the next claim, for a worker that fetches ahead with this fetch size.
    pub(in crate::worker::claim) fn priority_floor_of_fetch(&self, fetch_size: usize) -> PriorityFloor {
        self.first_with_quota(i64::try_from(fetch_size).unwrap_or(i64::MAX))
    }

    /// As [`claimed`](Self::claimed), for such a worker. Its claim may be much smaller than the
    /// fetch size, and has `paid` for so many jobs.
    pub(in crate::worker::claim) fn fetched(
        &mut self,
        priority_floor: PriorityFloor,
        paid: usize,
        got: usize,
        fetch_size: usize,
    ) {
        let count = |jobs: usize| u32::try_from(jobs).unwrap_or(u32::MAX);
        self.asked = count(paid);
        self.widest = count(fetch_size);
        self.claimed(count(got), priority_floor);
    }

    /// True if a lower priority is owed a whole claim. The second connection then waits, because
    /// its claims have no priority floor.
    pub(in crate::worker::claim) fn is_behind(&self) -> bool {
        self.widest > 0 && self.low.max(self.normal) >= i64::from(self.widest)
    }

    /// The lowest priority whose quota covers so many slots.
    fn first_with_quota(&self, slots: i64) -> PriorityFloor {
        if self.low >= slots {
            PriorityFloor::Low
        } else if self.normal >= slots {
            PriorityFloor::Normal
        } else {
            PriorityFloor::None
        }
    }

    fn weight(&self, slots: u32) -> u32 {
        match self.order {
            Order::Fixed => slots,
            Order::Shuffled => slots.min(1),
        }
    }

    /// Adds to the quotas for so many claimed slots.
    fn earn(&mut self, slots: u32, ratio: u64) {
        let start = self.slot;
        let end = start.saturating_add(slots.into());
        let (low, normal) = match self.order {
            Order::Fixed => {
                self.slot = end % (ratio * ratio);
                // The multiples of r² and of r among the slots after `start`, up to `end`.
                let low = end / (ratio * ratio);
                let low_or_normal = end / ratio - start / ratio;
                (low, low_or_normal - low)
            }
            Order::Shuffled if slots == 0 => (0, 0),
            Order::Shuffled => {
                self.slot = end;
                match PriorityFloor::of_start(start, ratio) {
                    PriorityFloor::None => (0, 0),
                    PriorityFloor::Normal => (0, 1),
                    PriorityFloor::Low => (1, 0),
                }
            }
        };
        self.widest = self.widest.max(slots);
        // While claims are partial, no quota is paid, so these numbers would grow for days. Then
        // they would all be paid at once, and High would have to wait. So a quota stops at two
        // claims: one to be served, and one for what it earns while the other priority goes first.
        let most = i64::from(self.widest) * 2;
        self.low = self.low.saturating_add_unsigned(low).min(most);
        self.normal = self.normal.saturating_add_unsigned(normal).min(most);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Claims `total` slots, `free` at a time, from a queue that always has jobs of the priorities in `present`.
    fn saturated(quotas: &mut PriorityQuotas, free: u32, total: u32, present: &[i32]) -> Vec<i32> {
        let (mut claimed, mut last_claim) = (Vec::new(), Fullness::Full);
        while claimed.len() < total as usize {
            let priority_floor = quotas.next_claim(free, last_claim);
            let best = present.iter().copied().find(|tier| *tier >= priority_floor.code());
            let got = if best.is_some() { free } else { 0 };
            last_claim = Fullness::of(got as usize, free as usize);
            quotas.claimed(got, priority_floor);
            claimed.extend(best.into_iter().flat_map(|tier| std::iter::repeat_n(tier, free as usize)));
        }
        claimed
    }

    fn shares(claimed: &[i32]) -> [f64; 3] {
        [0, 1, 2].map(|tier| claimed.iter().filter(|it| **it == tier).count() as f64 * 100.0 / claimed.len() as f64)
    }

    #[test]
    fn a_saturated_queue_is_shared_in_the_promised_parts() {
        for free in [1, 5, 16] {
            for phase in [0, 7, u64::MAX] {
                let mut quotas = PriorityQuotas::new(Some(4), phase);
                let found = shares(&saturated(&mut quotas, free, 1_600, &[0, 1, 2]));
                for (found, wanted) in found.iter().zip([75.0, 18.75, 6.25]) {
                    assert!((found - wanted).abs() <= 2.0, "{free} free, phase {phase}: {found} instead of {wanted}");
                }
            }
        }
    }

    #[test]
    fn one_slot_at_a_time_each_priority_gets_its_quota_within_r_squared_claims() {
        for ratio in [2, 3, 4, 10] {
            let mut quotas = PriorityQuotas::new(Some(ratio), 5);
            let window = (ratio * ratio) as usize;
            let claimed = saturated(&mut quotas, 1, ratio * ratio * 5, &[0, 1, 2]);
            for quota in claimed.windows(window) {
                for tier in 0..3 {
                    assert!(quota.contains(&tier), "ratio {ratio}: {quota:?} lacks {tier}");
                }
            }
        }
    }

    #[test]
    fn each_priority_starts_after_r_squared_claims_however_many_slots_are_free() {
        for ratio in [2, 3, 4, 10] {
            for free in [1, 2, 3, 5, 16, 64] {
                let mut quotas = PriorityQuotas::new(Some(ratio), 5);
                let claimed = saturated(&mut quotas, free, (ratio * ratio + 2) * free, &[0, 1, 2]);
                for tier in 0..3 {
                    assert!(claimed.contains(&tier), "ratio {ratio}, {free} free: {claimed:?} lacks {tier}");
                }
            }
        }
    }

    #[test]
    fn a_slot_that_owes_to_low_does_not_owe_to_normal() {
        let mut quotas = PriorityQuotas::new(Some(4), 0);
        quotas.claimed(16, PriorityFloor::None);
        assert_eq!((quotas.low, quotas.normal), (1, 3));
        quotas.claimed(17, PriorityFloor::None);
        assert_eq!((quotas.low, quotas.normal), (2, 7 - 1));
    }

    #[test]
    fn what_is_owed_does_not_depend_on_how_claims_are_cut() {
        let mut once = PriorityQuotas::new(Some(4), 9);
        let mut singly = PriorityQuotas::new(Some(4), 9);
        once.claimed(64, PriorityFloor::None);
        singly.widest = 64;
        (0..64).for_each(|_| singly.claimed(1, PriorityFloor::None));
        assert_eq!((once.low, once.normal, once.slot), (singly.low, singly.normal, singly.slot));
    }

    #[test]
    fn an_empty_priority_costs_one_claim_in_vain_per_debt() {
        let mut quotas = PriorityQuotas::new(Some(4), 0);
        let mut floored = 0;
        for _ in 0..160 {
            let priority_floor = quotas.next_claim(1, Fullness::Full);
            if !priority_floor.is_none() {
                quotas.claimed(0, priority_floor);
                floored += 1;
            }
            quotas.claimed(1, PriorityFloor::None);
        }
        assert!((35..=40).contains(&floored), "{floored} of 160");
        let only_high = saturated(&mut quotas, 5, 100, &[0]);
        assert!(only_high.iter().all(|tier| *tier == 0));
    }

    #[test]
    fn a_claim_that_failed_pays_nothing() {
        let mut quotas = PriorityQuotas::new(Some(2), 0);
        quotas.claimed(4, PriorityFloor::None);
        assert_eq!(quotas.next_claim(1, Fullness::Full), PriorityFloor::Low);
        assert_eq!(quotas.next_claim(1, Fullness::Full), PriorityFloor::Low);
        quotas.claimed(1, PriorityFloor::Low);
        assert_eq!(quotas.next_claim(1, Fullness::Full), PriorityFloor::Normal);
    }

    #[test]
    fn no_priority_floor_is_used_after_a_partial_claim_or_without_a_free_slot() {
        let mut quotas = PriorityQuotas::new(Some(2), 0);
        quotas.claimed(8, PriorityFloor::None);
        assert_eq!(quotas.next_claim(1, Fullness::Partial), PriorityFloor::None);
        assert_eq!(quotas.next_claim(0, Fullness::Full), PriorityFloor::None);
    }

    #[test]
    fn debts_that_cannot_be_paid_stay_small() {
        let mut quotas = PriorityQuotas::new(Some(2), 0);
        for _ in 0..100_000 {
            assert_eq!(quotas.next_claim(8, Fullness::Partial), PriorityFloor::None);
            quotas.claimed(3, PriorityFloor::None);
        }
        assert!(quotas.low <= 6 && quotas.normal <= 6, "{quotas:?}");
    }

    #[test]
    fn strict_priority_never_uses_a_priority_floor() {
        for ratio in [None, Some(0), Some(1)] {
            let mut quotas = PriorityQuotas::new(ratio, 3);
            let claimed = saturated(&mut quotas, 1, 500, &[0, 1, 2]);
            assert!(claimed.iter().all(|tier| *tier == 0));
        }
    }

    #[test]
    fn the_largest_ratio_and_claim_do_not_overflow() {
        let mut quotas = PriorityQuotas::new(Some(u32::MAX), u64::MAX);
        for _ in 0..4 {
            quotas.claimed(u32::MAX, PriorityFloor::None);
        }
        assert!(quotas.low + quotas.normal <= 5);
    }
}
