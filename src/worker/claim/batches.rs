//! Decides how many jobs to claim for an open batch, and how long it waits for them.
//!
//! It starts when a claim has found no more jobs. It never starts while jobs are being claimed for it, because these would have no slot.

use std::time::{Duration, Instant};

use super::Claimer;
use crate::time::later;
use crate::worker::capacity::{Capacity, Class};
use crate::worker::notice::Directive;
use crate::worker::prelude::*;
use crate::worker::runs::batches::OpenBatch;

/// How long a batch waits for the next claim, in case the connection is busy or down.
const TIMEOUT: Duration = Duration::from_millis(100);

/// A batch with a linger waits for a tenth of that, up to this time, because the jobs that it leaves behind would linger again.
const LONGEST_TIMEOUT: Duration = Duration::from_secs(10);

/// Under limits, a claim at most doubles its batch, because jobs that don't fit have used up starts of a rate. It may always ask for
/// this many jobs.
const CAREFUL_CLAIM: usize = 16;

impl Claimer {
    pub(super) fn open_batches<'a>(&self, cx: &'a WorkerContext) -> Vec<Capacity<'a>> {
        let capacities = cx.runs.open_batches().filter(|(kind, _)| self.may_claim(*kind)).map(|(kind, open)| {
            let most = if self.limits.of(kind).uses_lanes { open.len().max(CAREFUL_CLAIM) } else { usize::MAX };
            Capacity::of_batch(cx, kind, open.capacity.min(most).min(cx.shutdown.claims_left()))
        });
        capacities.filter(|capacity| capacity.slots() > 0).collect()
    }

    pub(super) fn start_late_batches(&self, cx: &WorkerContext) {
        // In a test, the size of a batch must not depend on the machine's load.
        if cx.shutdown.stops_by_itself() && cx.shutdown.claims_left() > 0 {
            return;
        }
        for (kind, open) in cx.runs.open_batches() {
            let is_filling = self.in_flight.as_ref().is_some_and(|scope| scope.class == Class::Batch(kind));
            if !is_filling && latest_start(cx, kind, open) <= cx.now {
                cx.out.direct(Directive::StartBatch(kind));
            }
        }
    }
}

pub(super) fn timers(cx: &WorkerContext) -> impl Iterator<Item = Timer> {
    cx.runs.open_batches().map(|(kind, open)| Timer::at(latest_start(cx, kind, open)))
}

fn latest_start(cx: &WorkerContext, kind: usize, open: &OpenBatch) -> Instant {
    let linger = cx.rules.kind(kind).and_then(|rule| rule.batch).map_or(Duration::ZERO, |batch| batch.linger);
    later(open.grown_at, (linger / 10).clamp(TIMEOUT, LONGEST_TIMEOUT))
}
