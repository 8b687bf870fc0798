//! Lets every job have its turn.
//!
//! 1. Some claims take only less urgent jobs (`priority_turns.rs`).
//! 2. A kind with a cap is claimed under one of its names at a time. A short claim continues with the next name.
//! 3. A job that pauses without a delay is older than most others. So it yields until another job has run.

use std::collections::BTreeSet;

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
    full_claims: u64,
}

impl NameTurns {
    pub(super) fn new(rules: &Rules) -> Self {
        Self {
            count: rules.kinds.iter().map(KindRule::turns).max().unwrap_or(1),
            short: 0,
            is_outdated: false,
            full_claims: 0,
        }
    }

    /// After a full claim it is random, so that no rhythm of the jobs can favour one name.
    pub(super) fn current(&self) -> usize {
        usize::try_from(mix(self.full_claims) >> 33).unwrap_or(0) + self.short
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

    pub(super) fn full(&mut self) {
        (self.full_claims, self.short) = (self.full_claims.wrapping_add(1), 0);
    }

    /// Returns true if other names are left to ask for.
    pub(super) fn short(&mut self) -> bool {
        self.short = (self.short + 1) % self.count;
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
