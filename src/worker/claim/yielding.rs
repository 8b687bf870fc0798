//! A job that pauses without a delay is older than most others. So it yields until another job has run.

use std::collections::BTreeSet;

use crate::job::journal::JournalEvent;
use crate::worker::queries::settle::Settlement;

/// The most jobs that yield. Each claim carries their ids.
const MAX_YIELDING: usize = 1_000;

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
