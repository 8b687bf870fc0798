//! Says whether an earlier run has come further than this one is now. That is the answer of `changed`.
//!
//! A position is a step or a wait. A replay comes to the stored positions again. So if the journal
//! has one that this run has not come to, after the last one that it has come to, then the job has
//! been past this point. Earlier entries don't count. They belong to steps that the code no longer
//! has, or to steps within a stored one.
//!
//! New code may store a step before positions that the job has passed. Its entry is then the last
//! one, although its position is not. So such a run also stores which position is still ahead.
//!
//! A replay skips the work of a stored step, and repeated work may take another way. So the journal
//! also says which positions are nested, and a run has come past these when the step around them
//! has ended.

use std::collections::{BTreeMap, BTreeSet};
use std::iter::successors;

/// The positions in the journal.
#[derive(Default)]
pub(super) struct StoredPositions {
    /// Oldest first.
    entries: Vec<Position>,
    /// The positions that an earlier run had not come to when it stored a step or paused.
    ahead: BTreeSet<String>,
    /// The positions that the carry may let a run skip. `carried.rs` says which.
    carried: BTreeSet<String>,
    /// For each nested position, the step in whose work it is.
    outer_steps: BTreeMap<String, String>,
}

struct Position {
    name: String,
    /// The number of its entry. The waits of one pause have the same.
    entry: usize,
    /// A replay may have written it long after the job passed this position.
    may_be_late: bool,
}

/// The positions that this run has come to.
pub(super) type Visits = BTreeSet<String>;

impl StoredPositions {
    pub(super) fn add(&mut self, name: &str, entry: usize) {
        self.entries.push(Position { name: name.to_owned(), entry, may_be_late: false });
    }

    pub(super) fn add_late(&mut self, name: &str, entry: usize) {
        self.entries.push(Position { name: name.to_owned(), entry, may_be_late: true });
    }

    /// Returns false if it was known to be ahead.
    pub(super) fn add_ahead(&mut self, name: String) -> bool {
        self.ahead.insert(name)
    }

    pub(super) fn add_carried(&mut self, names: Vec<String>) {
        self.carried.extend(names);
    }

    pub(super) fn is_carried(&self, name: &str) -> bool {
        self.carried.contains(name) || self.around(name).any(|step| self.carried.contains(step))
    }

    pub(super) fn add_nested(&mut self, name: String, outer: String) {
        self.outer_steps.insert(name, outer);
    }

    /// The steps around a position, the innermost first. Changed code may have stored a circle.
    pub(super) fn around(&self, name: &str) -> impl Iterator<Item = &String> {
        successors(self.outer_steps.get(name), |step| self.outer_steps.get(*step)).take(self.outer_steps.len())
    }

    pub(super) fn names(&self) -> impl Iterator<Item = &str> {
        self.entries.iter().map(|position| position.name.as_str())
    }

    /// The furthest position beyond those that the run has come to, with the number of its entry.
    pub(super) fn furthest(&self, is_reached: impl Fn(&str) -> bool) -> Option<(&str, usize)> {
        self.furthest_among(|_| true, is_reached)
    }

    fn furthest_among(
        &self,
        counts: impl Fn(&str) -> bool,
        is_reached: impl Fn(&str) -> bool,
    ) -> Option<(&str, usize)> {
        let mut here = 0;
        for position in self.entries.iter().rev().filter(|position| counts(&position.name)) {
            if position.entry < here {
                break;
            } else if !is_reached(&position.name) {
                return Some((&position.name, position.entry));
            } else if !position.may_be_late {
                here = position.entry;
            }
        }
        None
    }

    pub(super) fn has_any_beyond(&self, counts: impl Fn(&str) -> bool, is_reached: impl Fn(&str) -> bool) -> bool {
        self.furthest_among(&counts, &is_reached).is_some()
            || self.ahead.iter().any(|position| counts(position) && !is_reached(position))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn positions(stored: &[&str]) -> StoredPositions {
        let mut positions = StoredPositions::default();
        for (entry, name) in stored.iter().enumerate() {
            positions.add(name, entry + 1);
        }
        positions
    }

    fn has_passed(positions: &StoredPositions, visited: &[&str]) -> bool {
        positions.has_any_beyond(|_| true, |position| visited.contains(&position))
    }

    #[test]
    fn a_job_has_passed_a_point_if_it_has_stored_a_later_position() {
        assert!(has_passed(&positions(&["charge"]), &[]));
        assert!(has_passed(&positions(&["charge", "approval"]), &["charge"]));
        assert!(!has_passed(&positions(&[]), &["charge"]));
        assert!(!has_passed(&positions(&["charge", "approval"]), &["charge", "approval", "new"]));
    }

    #[test]
    fn nested_and_removed_steps_before_the_point_do_not_count() {
        assert!(!has_passed(&positions(&["fast", "inner", "outer"]), &["outer", "fast"]));
        assert!(!has_passed(&positions(&["charge", "removed", "nap"]), &["charge", "nap"]));
    }

    #[test]
    fn a_step_that_was_added_before_the_point_hides_no_later_position() {
        let mut positions = positions(&["charge", "approval", "added"]);
        positions.add_ahead("approval".to_owned());
        assert!(has_passed(&positions, &["added", "charge"]));
        assert!(!has_passed(&positions, &["added", "charge", "approval"]));
    }
}
