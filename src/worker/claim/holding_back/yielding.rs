//! Lets a job that pauses without a delay give way to the others, as `yield` does for a thread.
//!
//! A long job can work in steps, and pause for no time after each. It is then ready again at once,
//! and keeps its age. Say a worker has one slot, job 1 pauses in this way, and job 2 waits. Claims
//! take the oldest job, so job 1 would get the slot each time, and job 2 would wait for its end.
//!
//! So this worker's claims skip job 1 until another job has ended, or until a claim has found that
//! no other job waits.

use std::collections::BTreeSet;

use crate::job::journal::JournalEvent;
use crate::worker::queries::settle::Settlement;

/// The most jobs that yield. Each claim carries their IDs.
const MAX_YIELDING: usize = 1_000;

/// Jobs that have just paused without a delay.
#[derive(Default)]
pub(in crate::worker::claim) struct Yielding(BTreeSet<i64>);

impl Yielding {
    pub(in crate::worker::claim) fn run_ended(&mut self, result: &Settlement) {
        let yields = result.outcome == JournalEvent::Paused && result.delay <= 0.0;
        // A job that yields does not count as another job. Otherwise two old ones would pass the
        // slot to each other, and keep a third waiting.
        if !yields || self.0.len() >= MAX_YIELDING {
            self.clear();
        }
        if yields {
            self.0.insert(result.id.job);
        }
    }

    pub(in crate::worker::claim) fn jobs(&self) -> impl Iterator<Item = i64> {
        self.0.iter().copied()
    }

    pub(in crate::worker::claim) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(in crate::worker::claim) fn clear(&mut self) {
        self.0.clear();
    }
}
