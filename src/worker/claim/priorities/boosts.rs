//! Gives lower priorities their share when a limit, a cap or reserved slots are the bottleneck.
//!
//! `priority_quotas.rs` divides the worker's slots, and acts only after full claims. Say a worker
//! has 16 slots, and a kind with `in_all(2)` has a backlog in all priorities. Each claim asks for
//! 15 jobs and gets one, so none is full. Each free permit would go to High, and Low would starve.
//!
//! So while slots stay free, a claim makes a *draw*, as in lottery scheduling. With the ratio 4,
//! 12 of 16 draws change nothing, 3 boost Normal and Low, and 1 boosts Low.
//!
//! The claim takes the boosted jobs first, if an earlier claim has passed them over. It also takes
//! any other job.
//!
//! A claim for reserved slots, which is sent when no common slot is free, draws, too.

use std::time::SystemTime;

use super::priority_floor::PriorityFloor;
use crate::worker::capacity::Class;
use crate::worker::claim::Fullness;
use crate::worker::queries::claim::Boost;
use crate::worker::queries::claim_reply::ClaimReply;

pub(in crate::worker::claim) struct Boosts {
    /// `None` means strict priority.
    ratio: Option<u64>,
    /// The number of the next draw.
    draws: u64,
    /// The slots are not the bottleneck, so the quotas have nothing to divide.
    slots_stay_free: bool,
    /// Full claims that have begun batches since the last partial claim.
    batches_begun: usize,
    /// When this worker last claimed a job, by the server's clock. Older jobs were passed over.
    last_start: Option<SystemTime>,
}

impl Boosts {
    /// `phase` is random, so that workers that start only a few jobs keep the shares together.
    pub(in crate::worker::claim) fn new(ratio: Option<u32>, phase: u64) -> Self {
        let ratio = ratio.filter(|ratio| *ratio >= 2).map(u64::from);
        let draws = ratio.map_or(0, |ratio| phase % (ratio * ratio));
        Self { ratio, draws, slots_stay_free: false, batches_begun: 0, last_start: None }
    }

    /// The boost for a claim. That takes other jobs, too, so the draw is not used up until a job
    /// starts.
    pub(in crate::worker::claim) fn next_claim(&self, class: Class) -> Option<Boost> {
        let priority_floor = self.draw(class)?;
        Some(Boost { priority_floor: priority_floor.code(), passed_at: self.last_start? })
    }

    /// Learns from a claim for free slots whether those are the bottleneck.
    pub(in crate::worker::claim) fn slots_claimed(&mut self, priority_floor: PriorityFloor, fullness: Fullness) {
        if fullness == Fullness::Full {
            self.slots_stay_free = false;
            return;
        }
        self.batches_begun = 0;
        // With a priority floor, the claim may only be partial because it has left jobs out.
        if priority_floor.is_none() {
            self.slots_stay_free = true;
        }
    }

    /// A full claim has brought the first jobs of a batch, which is many jobs in one slot.
    ///
    /// That does not show that slots are scarce. Take a worker with 2 slots, and batches of 10
    /// under `in_all(10)`. When a batch ends, the claim for the 2 slots is full, yet only one batch
    /// fits under the limit. So slots count as scarce only after a run of such claims that is
    /// longer than any that just refills them. Otherwise High takes nearly all permits.
    pub(in crate::worker::claim) fn batch_begun(&mut self, slots: usize) {
        if self.slots_stay_free {
            self.batches_begun += 1;
            self.slots_stay_free = self.batches_begun <= slots.saturating_mul(2);
        }
    }

    pub(in crate::worker::claim) fn claimed(&mut self, boost: Option<Boost>, reply: &ClaimReply) {
        let Some(job) = reply.jobs.first() else { return };
        self.last_start = Some(job.claimed_at);
        if boost.is_some() {
            self.advance();
        }
    }

    /// `None` if the quotas are in charge of this claim, or if priorities are strict.
    fn draw(&self, class: Class) -> Option<PriorityFloor> {
        let ratio = self.ratio?;
        // The quotas only divide the common slots.
        let needs_draw = self.slots_stay_free || class == Class::Reserved;
        needs_draw.then(|| PriorityFloor::of_start(self.draws, ratio))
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
            boosts.slots_claimed(PriorityFloor::None, Fullness::Partial);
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
        for (ratio, fullness) in [(None, Fullness::Partial), (Some(1), Fullness::Partial), (Some(4), Fullness::Full)] {
            let mut boosts = Boosts::new(ratio, 0);
            boosts.slots_claimed(PriorityFloor::None, fullness);
            boosts.slots_claimed(PriorityFloor::Low, Fullness::Partial);
            assert_eq!(boosts.draw(Class::FreeSlots), None);
        }
    }
}
