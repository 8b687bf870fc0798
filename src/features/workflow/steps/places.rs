//! Says whether an earlier run has come further than this one is now. That is the answer of `changed`.
//!
//! A place is a step, a wait or a marker. A replay comes to the stored places again. So if the journal has one that this run has not
//! come to, after the last one that it has come to, then the job has been past this point.
//!
//! Earlier entries don't count. They belong to steps that the code no longer has, or to steps within a stored one.

use std::collections::{BTreeMap, BTreeSet};

/// The places in the journal, each with the number of its last entry.
#[derive(Default)]
pub(super) struct StoredPlaces {
    /// Only entries that were written when the job first came to their place, or was still there.
    last_entry: BTreeMap<String, usize>,
    in_order: BTreeSet<(usize, String)>,
}

/// The places that this run has come to.
#[derive(Default)]
pub(super) struct Visits {
    all: BTreeSet<String>,
    in_order: Vec<String>,
}

impl StoredPlaces {
    pub(super) fn add(&mut self, name: &str, entry: usize) {
        self.last_entry.insert(name.to_owned(), entry);
        self.add_late(name, entry);
    }

    /// For an entry that a replay may have written long after the job passed its place.
    pub(super) fn add_late(&mut self, name: &str, entry: usize) {
        self.in_order.insert((entry, name.to_owned()));
    }

    pub(super) fn has_any_beyond(&self, visits: &Visits) -> bool {
        let here = visits.in_order.iter().rev().find_map(|name| self.last_entry.get(name)).copied().unwrap_or(0);
        self.in_order.range((here, String::new())..).any(|(_, name)| !visits.has(name))
    }
}

impl Visits {
    pub(super) fn add(&mut self, name: &str) {
        if self.all.insert(name.to_owned()) {
            self.in_order.push(name.to_owned());
        }
    }

    /// For a place that may be anywhere in the journal, such as a signal that many waits name.
    pub(super) fn add_unordered(&mut self, name: &str) {
        self.all.insert(name.to_owned());
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.all.contains(name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn has_passed(stored: &[&str], visited: &[&str]) -> bool {
        let mut places = StoredPlaces::default();
        for (entry, name) in stored.iter().enumerate() {
            places.add(name, entry + 1);
        }
        let mut visits = Visits::default();
        for name in visited {
            visits.add(name);
        }
        places.has_any_beyond(&visits)
    }

    #[test]
    fn a_job_has_passed_a_point_if_it_has_stored_a_later_place() {
        assert!(has_passed(&["charge"], &[]));
        assert!(has_passed(&["charge", "approval"], &["charge"]));
        assert!(has_passed(&["charge", "approval", "added"], &["added", "charge"]));
        assert!(!has_passed(&[], &["charge"]));
        assert!(!has_passed(&["charge", "approval"], &["charge", "approval", "new"]));
    }

    #[test]
    fn nested_and_removed_steps_before_the_point_do_not_count() {
        assert!(!has_passed(&["inner", "outer"], &["outer"]));
        assert!(!has_passed(&["charge", "removed", "nap"], &["charge", "nap"]));
    }
}
