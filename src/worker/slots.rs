//! Which kinds have room for more runs, and which jobs this worker must not claim now.

use std::time::Instant;

use crate::worker::kinds::KindRule;
use crate::worker::queries::settle::Settlement;

use super::Engine;
use super::drain::DrainProgress;

/// A kind that has room for more runs.
pub(super) struct OpenKind<'a> {
    pub(super) index: usize,
    pub(super) rule: &'a KindRule,
    /// How many more of it may run.
    pub(super) room: usize,
}

/// The kinds that the next claim is for.
pub(super) struct OpenKinds<'a> {
    pub(super) kinds: Vec<OpenKind<'a>>,
    /// How many of all of them may start.
    pub(super) room: usize,
    /// Only slots are free that are reserved for these kinds.
    pub(super) reserved: bool,
}

impl OpenKind<'_> {
    /// How many rows a claim may read of it. For a kind without a cap, the size of the claim is limit enough.
    pub(super) fn rows(&self) -> i32 {
        if self.rule.cap.is_some() { i32::try_from(self.room).unwrap_or(i32::MAX) } else { i32::MAX }
    }
}

impl Engine {
    /// The number of free slots, once this many results are settled.
    pub(super) fn free_slots(&self, settling: usize) -> usize {
        self.rules.config.concurrency.saturating_sub(self.runs.len().saturating_sub(settling))
    }

    /// The kind that gets a free slot when this result is settled. `None` if its handler still runs.
    pub(super) fn kind_that_ends(&self, settlement: &Settlement) -> Option<usize> {
        self.runs.get(settlement.id).filter(|run| !run.is_running()).map(|run| run.kind)
    }

    /// The kinds that may get some of these free slots, once a run of each kind in `ending` is settled.
    pub(super) fn open_kinds(&self, ending: &[usize], free: usize) -> OpenKinds<'_> {
        let running = |index: usize| {
            let ending = ending.iter().filter(|kind| **kind == index).count();
            self.runs.of_kind(index).saturating_sub(ending)
        };
        let kinds = || self.rules.kinds.iter().enumerate();
        let kept = |index: usize, rule: &KindRule| rule.reserved.saturating_sub(running(index));
        let for_all = free.saturating_sub(kinds().map(|(index, rule)| kept(index, rule)).sum());
        let room = |index: usize, rule: &KindRule| {
            let share = if for_all > 0 { for_all } else { kept(index, rule).min(free) };
            rule.cap.map_or(share, |cap| cap.saturating_sub(running(index)).min(share))
        };
        let open = kinds().map(|(index, rule)| OpenKind { index, rule, room: room(index, rule) });
        let open: Vec<_> = open.filter(|kind| kind.room > 0).collect();
        let room = open.iter().map(|kind| kind.room).fold(0, usize::saturating_add);
        OpenKinds { kinds: open, room: room.min(if for_all > 0 { for_all } else { free }), reserved: for_all == 0 }
    }

    /// The names of the kinds that have room now.
    pub(super) fn open_now(&self) -> Vec<&'static str> {
        self.open_kinds(&[], self.free_slots(0)).kinds.into_iter().flat_map(|kind| kind.rule.names()).collect()
    }

    /// Those of them that the next claim asks for.
    pub(super) fn open_in_turn(&self) -> Vec<&'static str> {
        let turn = self.claiming.turn();
        self.open_kinds(&[], self.free_slots(0))
            .kinds
            .into_iter()
            .flat_map(|kind| kind.rule.names_in_turn(turn))
            .collect()
    }

    /// Jobs that this worker must not claim now.
    pub(super) fn left_alone(&self, now: Instant) -> Vec<i64> {
        let mut skip = self.runs.zombies();
        skip.extend(self.refused_jobs.resting(now));
        skip.extend(self.drain.iter().flat_map(DrainProgress::skip));
        skip
    }
}
