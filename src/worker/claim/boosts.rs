//! Gives lower priorities their share of limits, caps and reserved slots.
//!
//! While these hold jobs back, slots stay free, and `priority_quotas.rs` has nothing to divide. Then some claims favour the less
//! urgent jobs that were passed over.

use std::collections::BTreeSet;
use std::time::SystemTime;

use super::priority_quotas::PriorityFloor;
use crate::worker::capacity::{Capacity, Class};
use crate::worker::context::WorkerContext;
use crate::worker::queries::claim::{Claim, Favour};
use crate::worker::queries::claim_reply::ClaimReply;

pub(super) struct Boosts {
    /// `None` means strict priority.
    ratio: Option<u64>,
    /// The number of the next draw. A draw decides which priorities a claim favours.
    draws: u64,
    slots_stay_free: bool,
    /// Full claims that have begun batches since the last partial claim.
    batches_begun: usize,
    /// By the server's clock.
    last_start: Option<SystemTime>,
    /// Kinds that had filled their cap or their reserved slots, and have not been claimed since.
    were_full: BTreeSet<usize>,
    /// Kinds whose batches stay short beside limits.
    short_batches: BTreeSet<usize>,
}

impl Boosts {
    /// `phase` is random, so that workers that start only a few jobs keep the shares together.
    pub(super) fn new(ratio: Option<u32>, phase: u64) -> Self {
        let ratio = ratio.filter(|ratio| *ratio >= 2).map(u64::from);
        let draws = ratio.map_or(0, |ratio| phase % (ratio * ratio));
        Self {
            ratio,
            draws,
            slots_stay_free: false,
            batches_begun: 0,
            last_start: None,
            were_full: BTreeSet::new(),
            short_batches: BTreeSet::new(),
        }
    }

    pub(super) fn handler_stopped(&mut self, cx: &WorkerContext, kind: usize) {
        let slots = cx.rules.kind(kind).and_then(|rule| rule.cap.or((rule.reserved > 0).then_some(rule.reserved)));
        if slots.is_some_and(|slots| cx.runs.of_kind(kind) >= slots) {
            self.were_full.insert(kind);
        }
    }

    /// For a claim through lanes. It takes other jobs, too, so the draw stays until a job starts.
    pub(super) fn in_lanes(&self, class: Class) -> Option<Favour> {
        Some(Favour { priority_floor: self.draw(class)?.code(), passed_at: self.last_start? })
    }

    /// For a plain claim. A floor costs a second claim, so there is only one if a kind may have lacked slots.
    pub(super) fn priority_floor(&mut self, capacity: &Capacity<'_>) -> Option<PriorityFloor> {
        let freed = capacity.kinds.iter().filter(|kind| self.were_full.remove(&kind.index));
        let held_back = freed.filter(|kind| kind.rule.cap.is_some() || capacity.class == Class::Reserved).count();
        self.draw(capacity.class).filter(|_| held_back > 0).inspect(|_| self.advance())
    }

    /// A partial claim shows that slots stay free, unless a floor has kept jobs out of it.
    pub(super) fn slots_claimed(&mut self, priority_floor: PriorityFloor, is_full: bool) {
        self.slots_stay_free = !is_full && (self.slots_stay_free || priority_floor.is_none());
        if !is_full {
            self.batches_begun = 0;
        }
    }

    /// A full claim has begun a batch. A limit may leave room for it, but for no further batch. So slots count as scarce only
    /// once such claims have filled each of them twice.
    pub(super) fn batch_begun(&mut self, slots: usize) {
        if self.slots_stay_free {
            self.batches_begun += 1;
            self.slots_stay_free = self.batches_begun <= slots.saturating_mul(2);
        }
    }

    /// A batch takes several claims. So a full one shows that its room is scarce only if it fills the batch.
    pub(super) fn batch_claimed(&mut self, cx: &WorkerContext, kind: usize, sent: &Claim, reply: &ClaimReply) {
        if cx.runs.open_batches().any(|(it, open)| it == kind && open.capacity <= reply.size()) {
            self.short_batches.remove(&kind);
        } else if reply.size() < sent.size()
            && sent.priority_floor == 0
            && reply.lanes.as_ref().is_some_and(|it| !it.limited.is_empty())
        {
            self.short_batches.insert(kind);
        }
    }

    /// True if draws decide about the priorities in the batches of this kind, instead of the turn in which each has begun.
    pub(super) fn fills_batches(&self, kind: usize) -> bool {
        self.short_batches.contains(&kind)
    }

    pub(super) fn claimed(&mut self, favour: Option<Favour>, reply: &ClaimReply) {
        let Some(job) = reply.jobs.first() else { return };
        self.last_start = Some(job.claimed_at);
        if favour.is_some() {
            self.advance();
        }
    }

    fn draw(&self, class: Class) -> Option<PriorityFloor> {
        let has_capacity = self.slots_stay_free || class.batch().is_some_and(|kind| self.fills_batches(kind));
        self.ratio
            .filter(|_| has_capacity || class == Class::Reserved)
            .map(|ratio| PriorityFloor::of_start(self.draws, ratio))
    }

    fn advance(&mut self) {
        self.draws = self.draws.wrapping_add(1);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_of_the_lanes_that_end_their_jobs_alternately_gets_the_promised_shares() {
        for lanes in 1..=32 {
            let mut boosts = Boosts::new(Some(4), 0);
            boosts.slots_claimed(PriorityFloor::None, false);
            let all = std::iter::from_fn(|| boosts.draw(Class::FreeSlots).inspect(|_| boosts.advance()));
            let draws: Vec<PriorityFloor> = all.step_by(lanes).take(1_600).collect();
            for (priority_floor, wanted) in [(PriorityFloor::Normal, 300), (PriorityFloor::Low, 100)] {
                let found = draws.iter().filter(|it| **it == priority_floor).count();
                assert!(found.abs_diff(wanted) <= wanted / 3, "{lanes} lanes: {found} for {priority_floor:?}");
            }
        }
    }

    #[test]
    fn nothing_is_drawn_under_strict_priority_or_while_slots_are_scarce() {
        for (ratio, is_full) in [(None, false), (Some(1), false), (Some(4), true)] {
            let mut boosts = Boosts::new(ratio, 0);
            boosts.slots_claimed(PriorityFloor::None, is_full);
            boosts.slots_claimed(PriorityFloor::Low, false);
            assert_eq!(boosts.draw(Class::FreeSlots), None);
        }
    }
}
