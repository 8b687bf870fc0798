//! Lets every job have its turn.
//!
//! 1. Some claims take only less urgent jobs (`priority_turns.rs`), or favour them (`favours.rs`).
//! 2. A kind with a cap is claimed under one of its names at a time. A short claim continues with the next name.
//! 3. A job that pauses without a delay is older than most others. So it yields until another job has run.

use std::collections::BTreeSet;

use super::priority_turns::Floor;
use crate::job::backoff::mix;
use crate::job::journal::JournalEvent;
use crate::worker::Rules;
use crate::worker::kinds::KindRule;
use crate::worker::queries::settle::Settlement;

/// The most jobs that yield. Each claim carries their ids.
const MAX_YIELDING: usize = 1_000;

/// The turns in which claims ask for all names of all kinds (`KindRule::names_in_turn`).
pub(super) struct NameTurns {
    count: usize,
    /// Turns in a row that came back short.
    short: usize,
    /// There may be a job under a name whose turn is over.
    is_outdated: bool,
    /// A round ends with a full claim, or when all names have had their turn.
    rounds: u64,
    /// A floor that has found no job so far, and for how many names.
    unused: Option<(Floor, usize)>,
}

impl NameTurns {
    pub(super) fn new(rules: &Rules) -> Self {
        Self {
            count: rules.kinds.iter().map(KindRule::turns).max().unwrap_or(1),
            short: 0,
            is_outdated: false,
            rounds: 0,
            unused: None,
        }
    }

    /// Each round begins with a random name, because the first name may fill the cap. No rhythm of the jobs can favour one.
    pub(super) fn current(&self) -> usize {
        usize::try_from(mix(self.rounds) >> 33).unwrap_or(0) + self.short + self.unused.map_or(0, |(_, names)| names)
    }

    /// The floor that the next name gets, too. Otherwise a name without jobs would use up turns of the lower priorities.
    pub(super) fn floor(&self) -> Option<Floor> {
        self.unused.map(|(floor, _)| floor)
    }

    pub(super) fn claimed(&mut self, floor: Floor, jobs: usize) {
        let names = self.unused.map_or(1, |(_, names)| names + 1);
        self.unused = (jobs == 0 && !floor.is_none() && names < self.count).then_some((floor, names));
    }

    pub(super) fn are_several(&self) -> bool {
        self.count > 1
    }

    pub(super) fn wake(&mut self) {
        self.is_outdated = self.are_several();
    }

    pub(super) fn sent(&mut self) {
        self.is_outdated &= self.short > 0;
    }

    pub(super) fn end_round(&mut self) {
        (self.rounds, self.short) = (self.rounds.wrapping_add(1), 0);
    }

    /// Returns true if other names are left to ask for.
    pub(super) fn short(&mut self) -> bool {
        self.short += 1;
        if self.short == self.count {
            self.end_round();
        }
        self.short > 0 || self.is_outdated
    }
}

/// Jobs that have just paused without a delay.
#[derive(Default)]
pub(super) struct Yielding(pub(super) BTreeSet<i64>);

impl Yielding {
    pub(super) fn run_ended(&mut self, result: &Settlement) {
        let yields = result.outcome == JournalEvent::Paused && result.delay <= 0.0;
        if !yields || self.0.len() >= MAX_YIELDING {
            self.0.clear();
        }
        self.0.extend(yields.then_some(result.id.job));
    }
}
