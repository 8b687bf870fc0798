//! Decides how many jobs to claim for an open batch, and how long the batch waits for them.
//!
//! A claim for free slots brings one job for each slot at most, which may be too few for a batch.
//! The batch is then *open*: it has a slot, but its handler has not been called. Further claims of
//! that kind alone fill it. With `Batch::up_to(100)`, 60 ready jobs and 4 free slots, the first
//! claim brings 4 jobs, which share one slot. The second asks for 96 and gets 56. That was all, so
//! the batch starts with 60.
//!
//! The filling claim may not come, because the connection is busy or down. Then a timeout starts
//! the batch with the jobs that it has, so that they don't wait for ever.

use std::time::{Duration, Instant};

use crate::time::later;
use crate::worker::capacity::{Capacity, Class};
use crate::worker::claim::Claimer;
use crate::worker::notice::Directive;
use crate::worker::prelude::*;
use crate::worker::runs::batches::OpenBatch;

/// How long a batch waits for the next claim.
const TIMEOUT: Duration = Duration::from_millis(100);

/// A batch with a linger waits for a tenth of that, up to this time, because the jobs that it
/// leaves behind would linger again.
const LONGEST_TIMEOUT: Duration = Duration::from_secs(10);

/// Under a rate, a claim may always ask for this many jobs.
const CAREFUL_CLAIM: usize = 16;

impl Claimer {
    /// An open batch whose kind is due, with the number of jobs that a claim may ask for.
    pub(in crate::worker::claim) fn batch_to_fill<'a>(&self, cx: &'a WorkerContext) -> Option<Capacity<'a>> {
        let mut due = cx.runs.open_batches().filter(|(kind, _)| self.kinds.of(*kind).is_due(cx.now));
        due.find_map(|(kind, open)| {
            let mut jobs = open.capacity.min(cx.shutdown.claims_left());
            // Jobs that turn out not to fit are given back, but have used up starts of a rate. So
            // under a rate, a claim at most doubles its batch.
            if self.kinds.of(kind).may_have_rate {
                jobs = jobs.min(open.len().max(CAREFUL_CLAIM));
            }
            (jobs > 0 && self.may_claim(kind)).then(|| Capacity::of_batch(cx, kind, jobs))
        })
    }

    pub(in crate::worker::claim) fn start_late_batches(&self, cx: &WorkerContext) {
        // In a test, the size of a batch must not depend on the machine's load.
        if cx.shutdown.stops_by_itself() && cx.shutdown.claims_left() > 0 {
            return;
        }
        for (kind, open) in cx.runs.open_batches() {
            // If the batch started now, the jobs of that claim would have no slot.
            let is_filling = self.in_flight.as_ref().is_some_and(|scope| scope.class == Class::Batch(kind));
            if !is_filling && latest_start(cx, kind, open) <= cx.now {
                cx.out.direct(Directive::StartBatch(kind));
            }
        }
    }
}

pub(in crate::worker::claim) fn timers(cx: &WorkerContext) -> impl Iterator<Item = Timer> {
    cx.runs.open_batches().map(|(kind, open)| Timer::at(latest_start(cx, kind, open)))
}

fn latest_start(cx: &WorkerContext, kind: usize, open: &OpenBatch) -> Instant {
    let batch = cx.rules.kind(kind).and_then(|rule| rule.batch);
    let linger = batch.map_or(Duration::ZERO, |batch| batch.linger);
    later(open.grown_at, (linger / 10).clamp(TIMEOUT, LONGEST_TIMEOUT))
}
