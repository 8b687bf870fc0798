//! Counts the runs again, to check the totals that are kept while they come and go.

use std::collections::BTreeMap;

use super::Runs;

impl Runs {
    /// The first total that is wrong, in words.
    pub(in crate::worker) fn miscount(&self) -> Option<String> {
        // The runs of a batch share a slot.
        let held: BTreeMap<_, _> = self.iter().map(|(id, run)| (run.batch.unwrap_or(id), run.has_slot)).collect();
        let slots = held.values().filter(|has_slot| **has_slot).count();
        let totals = [
            ("slots as taken", self.slots, slots),
            ("runs without a slot", self.window.without_slot, held.len() - slots),
            ("slots as taken by kinds", self.per_kind.iter().sum(), held.len()),
            ("suspected poison jobs", self.suspects, self.iter().filter(|(_, run)| run.suspect).count()),
        ];
        let (what, kept, counted) = totals.into_iter().find(|(_, kept, counted)| kept != counted)?;
        Some(format!("it counts {kept} {what}, but its runs have {counted}"))
    }

    #[cfg(test)]
    pub(in crate::worker) fn leak_slot(&mut self) {
        self.slots += 1;
    }
}
