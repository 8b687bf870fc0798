//! The totals of the runs, such as how many slots are taken.
//!
//! The worker needs them after each event, and may hold thousands of runs, so it can't count each
//! time. But a total that is kept by hand can drift, and a worker that leaks one slot for each rare
//! race runs nothing in the end. So only the methods here change the totals, and each total that
//! follows from others is derived. Once a second, `bookkeeping.rs` also has the runs counted again.
//!
//! The runs of a batch count as one, except as suspects. Say a worker runs 2 jobs and a batch of
//! 50, and 3 jobs wait in its window. It then holds 6, of which 3 have no slot.

use std::collections::{BTreeMap, BTreeSet};

use super::Runs;
use super::run::Run;

pub(super) struct Counts {
    held_per_kind: Vec<usize>,
    /// Those that wait in the window, and those that have left their slots to a job from there.
    without_slot: usize,
    /// Those that have not stopped, with those that wait for their start.
    running: usize,
    suspects: usize,
}

impl Counts {
    pub(super) fn new(kinds: usize) -> Self {
        Self { held_per_kind: vec![0; kinds], without_slot: 0, running: 0, suspects: 0 }
    }

    pub(super) fn held(&self) -> usize {
        self.held_per_kind.iter().sum()
    }

    pub(super) fn of_kind(&self, kind: usize) -> usize {
        self.held_per_kind.get(kind).copied().unwrap_or(0)
    }

    /// The slots that are taken.
    pub(super) fn slots(&self) -> usize {
        self.held().saturating_sub(self.without_slot)
    }

    pub(super) fn without_slot(&self) -> usize {
        self.without_slot
    }

    pub(super) fn running(&self) -> usize {
        self.running
    }

    pub(super) fn suspects(&self) -> usize {
        self.suspects
    }

    /// `is_first` is false for a run that joins others in their batch.
    pub(super) fn add(&mut self, run: &Run, is_first: bool) {
        self.suspects += usize::from(run.suspect);
        if !is_first {
            return;
        }
        if let Some(held) = self.held_per_kind.get_mut(run.kind) {
            *held += 1;
        }
        self.without_slot += usize::from(!run.has_slot);
        self.running += 1;
    }

    /// For a run that waits in the window.
    pub(super) fn take_slot(&mut self, run: &mut Run) {
        self.without_slot -= usize::from(!run.has_slot);
        run.has_slot = true;
    }

    /// For a run whose handler has returned, while jobs wait in the window.
    pub(super) fn leave_slot(&mut self, run: &mut Run) {
        self.without_slot += usize::from(run.has_slot);
        run.has_slot = false;
    }

    /// A run has stopped, or the last run of a batch.
    pub(super) fn stop(&mut self) {
        self.running -= 1;
    }

    /// For a run that has stopped. `is_last` is false if it leaves others in their batch.
    pub(super) fn remove(&mut self, run: &Run, is_last: bool) {
        self.suspects -= usize::from(run.suspect);
        if !is_last {
            return;
        }
        if let Some(held) = self.held_per_kind.get_mut(run.kind) {
            *held -= 1;
        }
        self.without_slot -= usize::from(!run.has_slot);
    }
}

impl Runs {
    /// Counts the runs again. Returns the first total that is wrong, in words.
    pub(in crate::worker) fn miscount(&self) -> Option<String> {
        let held: BTreeMap<_, _> = self.iter().map(|(id, run)| (run.batch.unwrap_or(id), run.has_slot)).collect();
        let running: BTreeSet<_> = self.running().map(|(id, run)| run.batch.unwrap_or(id)).collect();
        let slots = held.values().filter(|has_slot| **has_slot).count();
        let totals = [
            ("slots as taken", self.counts.slots(), slots),
            ("runs without a slot", self.counts.without_slot, held.len() - slots),
            ("runs that have not stopped", self.counts.running, running.len()),
            ("suspected poison jobs", self.counts.suspects, self.iter().filter(|(_, run)| run.suspect).count()),
        ];
        let (what, kept, counted) = totals.into_iter().find(|(_, kept, counted)| kept != counted)?;
        Some(format!("it counts {kept} {what}, but its runs have {counted}"))
    }

    #[cfg(test)]
    pub(in crate::worker) fn leak_slot(&mut self) {
        self.counts.held_per_kind[0] += 1;
    }
}
