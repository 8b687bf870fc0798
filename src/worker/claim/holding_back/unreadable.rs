//! Keeps this worker from taking a job again that it has just failed to read.
//!
//! Another worker makes such a job ready, in order to try it. But under a backlog, any worker's
//! next search may get it first, and seven old workers would mostly beat one new one. So each of
//! them skips the job for a moment, until only those are left that have not failed.
//!
//! It is only a moment, because the job may get a readable payload, and nobody would tell us.

use std::collections::VecDeque;
use std::time::Duration;

use crate::time::later;
use crate::worker::prelude::*;

/// Long enough for the job to go through the other workers.
const SKIP_FOR: Duration = Duration::from_secs(5);

/// Skips that end within this time end together, because each end causes a search.
const TOGETHER: Duration = Duration::from_secs(1);

/// The most jobs that are skipped. Each claim carries their IDs.
const MAX_SKIPPED: usize = 1_000;

/// Each job with the end of its skip, the earliest first.
#[derive(Default)]
pub(in crate::worker::claim) struct UnreadableJobs(VecDeque<(i64, Timer)>);

impl UnreadableJobs {
    pub(in crate::worker::claim) fn add(&mut self, cx: &WorkerContext, job: i64) {
        if self.0.len() >= MAX_SKIPPED {
            self.0.pop_front();
        }
        self.0.push_back((job, Timer::at(cx.after(SKIP_FOR))));
    }

    pub(in crate::worker::claim) fn jobs(&self) -> impl Iterator<Item = i64> {
        self.0.iter().map(|(job, _)| *job)
    }

    pub(in crate::worker::claim) fn timer(&self) -> Timer {
        self.0.front().map(|(_, end)| *end).unwrap_or_default()
    }

    /// Ends the skips whose time is over. Returns true if there were any.
    pub(in crate::worker::claim) fn release(&mut self, cx: &WorkerContext) -> bool {
        let is_over = self.timer().has_expired(cx.now);
        if is_over {
            let soon = later(cx.now, TOGETHER);
            self.0.retain(|(_, end)| end.is_running(soon));
        }
        is_over
    }
}
