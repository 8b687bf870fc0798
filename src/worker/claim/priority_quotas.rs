//! Decides which priorities the next claim takes, so that jobs of low priority don't wait forever.

use super::priority_floor::PriorityFloor;

/// The limits of the next claim.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Quota {
    pub(crate) priority_floor: PriorityFloor,
    pub(crate) slots: u32,
}

/// Counts how many slots the lower priorities should get.
///
/// One of `r²` claimed slots should go to Low, and `r − 1` of them to Normal. A claim has one floor for all its slots,
/// so these slots are saved until they fill a whole claim. If there are always enough jobs, the shares are `1 − 1/r`,
/// `1/r − 1/r²` and `1/r²`, whatever the number of free slots.
///
/// With many free slots, the first claim for Low would come only after `r²` claims. So the first backlog is claimed in
/// three parts instead of one. The lower priorities get their slots of this backlog in advance, but at least one each.
#[derive(Clone, Debug)]
pub(crate) struct PriorityQuotas {
    /// `None` means strict priority.
    ratio: Option<u64>,
    /// The last claimed slot. Modulo r², unless `is_shuffled`.
    slot: u64,
    is_shuffled: bool,
    /// The slots of the current claim.
    asked: u32,
    /// The most slots that one claim has filled.
    widest: u32,
    /// The slots that Low and Normal should still get. A number below zero was paid in advance.
    low: i64,
    normal: i64,
    ahead: Option<Ahead>,
}

/// The slots to pay in advance.
#[derive(Clone, Copy, Debug, Default)]
struct Ahead {
    low: u32,
    normal: u32,
}

impl PriorityQuotas {
    /// A ratio below 2 means strict priority. `phase` is random, so that workers that start together claim low
    /// priorities at different times.
    pub(crate) fn new(ratio: Option<u32>, phase: u64) -> Self {
        let ratio = ratio.filter(|ratio| *ratio >= 2).map(u64::from);
        let slot = ratio.map_or(0, |ratio| phase % (ratio * ratio));
        Self { ratio, slot, is_shuffled: false, asked: 0, widest: 0, low: 0, normal: 0, ahead: None }
    }

    /// For workers whose free slot may be of use to only one kind or lane. A fixed cycle could give all turns to the same one.
    /// The smallest claims would also pay all saved slots. So from now on, each claim counts as one slot.
    pub(crate) fn shuffle(&mut self) {
        self.is_shuffled = true;
        self.widest = self.weight(self.widest);
        (self.low, self.normal) = (self.low.clamp(-2, 2), self.normal.clamp(-2, 2));
    }

    fn weight(&self, slots: u32) -> u32 {
        if self.is_shuffled { slots.min(1) } else { slots }
    }

    /// Decides the limits of a claim for `free` slots.
    ///
    /// After a partial claim there is no floor, because no job was left waiting for a slot.
    pub(crate) fn quota(&mut self, free: u32, previous_claim_was_full: bool) -> Quota {
        let ahead = self.ahead(free);
        let quota = if free == 0 || !previous_claim_was_full {
            Quota {
                priority_floor: PriorityFloor::None,
                slots: free.saturating_sub(ahead.low + ahead.normal).max(free.min(1)),
            }
        } else if ahead.low > 0 {
            Quota { priority_floor: PriorityFloor::Low, slots: ahead.low.min(free) }
        } else if ahead.normal > 0 {
            Quota { priority_floor: PriorityFloor::Normal, slots: ahead.normal.min(free) }
        } else {
            Quota { priority_floor: self.priority_floor(self.weight(free).into()), slots: free }
        };
        self.asked = quota.slots;
        quota
    }

    fn priority_floor(&self, free: i64) -> PriorityFloor {
        if self.low >= free {
            PriorityFloor::Low
        } else if self.normal >= free {
            PriorityFloor::Normal
        } else {
            PriorityFloor::None
        }
    }

    /// With one free slot at a time nothing is saved, so nothing has to be paid in advance.
    fn ahead(&mut self, free: u32) -> Ahead {
        let Some(ratio) = self.ratio.and_then(|ratio| u32::try_from(ratio).ok()) else { return Ahead::default() };
        *self.ahead.get_or_insert_with(|| match free {
            0 | 1 => Ahead::default(),
            _ => {
                let low = (free / ratio / ratio).max(1);
                Ahead { low, normal: (free / ratio).saturating_sub(low).max(1) }
            }
        })
    }

    /// A claim with this floor has brought `n` jobs.
    ///
    /// All its slots count as paid, also those that it could not fill. The priority had no more jobs, and another claim
    /// for it would find nothing.
    pub(crate) fn claimed(&mut self, n: u32, priority_floor_used: PriorityFloor) {
        let (asked, paid, mut nothing) = (self.asked, self.weight(self.asked), Ahead::default());
        let ahead = self.ahead.as_mut().unwrap_or(&mut nothing);
        match priority_floor_used {
            PriorityFloor::None => {}
            PriorityFloor::Normal => {
                self.normal -= i64::from(paid);
                ahead.normal = ahead.normal.saturating_sub(asked);
            }
            PriorityFloor::Low => {
                self.low -= i64::from(paid);
                ahead.low = ahead.low.saturating_sub(asked);
            }
        }
        if let Some(ratio) = self.ratio {
            self.owe(self.weight(n), ratio);
        }
    }

    /// The floor of the next claim, for a worker that fetches ahead with this fetch size.
    pub(super) fn priority_floor_of_fetch(&self, fetch_size: usize) -> PriorityFloor {
        self.priority_floor(i64::try_from(fetch_size).unwrap_or(i64::MAX))
    }

    /// As [`claimed`](Self::claimed), for such a worker. Its claim may be much smaller than the
    /// fetch size.
    pub(super) fn fetched(&mut self, priority_floor: PriorityFloor, paid: usize, got: usize, fetch_size: usize) {
        let [paid, got, fetch_size] = [paid, got, fetch_size].map(|jobs| u32::try_from(jobs).unwrap_or(u32::MAX));
        (self.asked, self.widest) = (paid, fetch_size);
        self.claimed(got, priority_floor);
    }

    /// Only one priority has jobs, so none is owed a turn.
    pub(crate) fn forgive(&mut self) {
        (self.low, self.normal) = (self.low.min(0), self.normal.min(0));
    }

    /// True if a lower priority should get more slots than a claim has. A further claim for all priorities would come too
    /// early then.
    pub(crate) fn is_behind(&self) -> bool {
        self.widest > 0 && self.low.max(self.normal) >= i64::from(self.widest)
    }

    fn owe(&mut self, n: u32, ratio: u64) {
        let (start, end) = (self.slot, self.slot.saturating_add(n.into()));
        let (low, normal) = if self.is_shuffled {
            self.slot = end;
            let priority_floor = if n > 0 { PriorityFloor::of_start(start, ratio) } else { PriorityFloor::None };
            (u64::from(priority_floor == PriorityFloor::Low), u64::from(priority_floor == PriorityFloor::Normal))
        } else {
            self.slot = end % (ratio * ratio);
            let low = end / (ratio * ratio);
            (low, end / ratio - start / ratio - low)
        };
        self.widest = self.widest.max(n);
        // While claims are partial, no floor is used, so these numbers would grow for days. Then they would all be
        // paid at once, and High would have to wait. A full claim needs no more than its own size. The second one is
        // for slots that are saved while the other priority gets its turn.
        let most = i64::from(self.widest) * 2;
        let add = |debt: i64, more: u64| debt.saturating_add_unsigned(more).min(most);
        (self.low, self.normal) = (add(self.low, low), add(self.normal, normal));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Claims `total` slots, `free` at a time, from a queue that always has jobs of the priorities in `present`.
    fn saturated(quotas: &mut PriorityQuotas, free: u32, total: u32, present: &[i32]) -> Vec<i32> {
        let (mut claimed, mut full, mut left) = (Vec::new(), true, free);
        while claimed.len() < total as usize {
            let Quota { priority_floor, slots } = quotas.quota(left, full);
            let best = present.iter().copied().find(|tier| *tier >= priority_floor.code());
            full = best.is_some();
            let got = if full { slots } else { 0 };
            quotas.claimed(got, priority_floor);
            left = if got == left { free } else { left - got };
            claimed.extend(best.into_iter().flat_map(|tier| std::iter::repeat_n(tier, slots as usize)));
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
    fn at_first_each_priority_starts_within_r_squared_slots_however_many_are_free() {
        for ratio in [2, 3, 4, 10] {
            for free in [1, 2, 3, 5, 16, 64] {
                let mut quotas = PriorityQuotas::new(Some(ratio), 5);
                let claimed = saturated(&mut quotas, free, ratio * ratio + 64, &[0, 1, 2]);
                // All slots of one claim start together.
                let window = (ratio * ratio).max(free) as usize;
                for tier in 0..3 {
                    assert!(claimed[..window].contains(&tier), "ratio {ratio}, {free} free: {claimed:?} lacks {tier}");
                }
            }
        }
    }

    #[test]
    fn only_the_first_backlog_takes_more_exchanges_than_one() {
        let mut quotas = PriorityQuotas::new(Some(4), 0);
        let slots = |quotas: &mut PriorityQuotas, free, full| {
            let quota = quotas.quota(free, full);
            quotas.claimed(quota.slots, quota.priority_floor);
            (quota.priority_floor, quota.slots)
        };
        assert_eq!(slots(&mut quotas, 16, false), (PriorityFloor::None, 12));
        assert_eq!(slots(&mut quotas, 4, true), (PriorityFloor::Low, 1));
        assert_eq!(slots(&mut quotas, 3, true), (PriorityFloor::Normal, 3));
        for _ in 0..100 {
            assert_eq!(slots(&mut quotas, 16, true).1, 16);
        }
    }

    #[test]
    fn quotas_that_are_forgiven_are_not_taken_and_later_ones_are() {
        let mut quotas = PriorityQuotas::new(Some(4), 0);
        saturated(&mut quotas, 16, 16, &[0, 1, 2]);
        for _ in 0..40 {
            quotas.forgive();
            assert_eq!(saturated(&mut quotas, 16, 16, &[0, 1, 2]), [0; 16]);
        }
        assert!(saturated(&mut quotas, 16, 17 * 16, &[0, 1, 2]).contains(&2));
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
            let priority_floor = quotas.quota(1, true).priority_floor;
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
        assert_eq!(quotas.quota(1, true).priority_floor, PriorityFloor::Low);
        assert_eq!(quotas.quota(1, true).priority_floor, PriorityFloor::Low);
        quotas.claimed(1, PriorityFloor::Low);
        assert_eq!(quotas.quota(1, true).priority_floor, PriorityFloor::Normal);
    }

    #[test]
    fn no_priority_floor_is_used_after_a_partial_claim_or_without_a_free_slot() {
        let mut quotas = PriorityQuotas::new(Some(2), 0);
        quotas.claimed(8, PriorityFloor::None);
        assert_eq!(quotas.quota(1, false).priority_floor, PriorityFloor::None);
        assert_eq!(quotas.quota(0, true), Quota { priority_floor: PriorityFloor::None, slots: 0 });
    }

    #[test]
    fn debts_that_cannot_be_paid_stay_small() {
        let mut quotas = PriorityQuotas::new(Some(2), 0);
        for _ in 0..100_000 {
            assert_eq!(quotas.quota(8, false).priority_floor, PriorityFloor::None);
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
