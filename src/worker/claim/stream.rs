//! Lets the jobs of a stream of notifications share a claim.
//!
//! A producer that enqueues 1,000 jobs a second, one by one, would get a claim and a settlement for each. These cost the
//! server twice as much as the enqueues. So once two notifications have come before one claim, the next claim waits for
//! a moment. A claim for a single notification ends the stream, and the next job starts at once.

use std::time::{Duration, Instant};

use crate::worker::prelude::*;

/// The least time between two claims in a stream. So a stream lasts while it has 400 notifications a second.
const PAUSE: Duration = Duration::from_millis(5);

#[derive(Default)]
pub(super) struct Stream {
    /// When the first notification since the last claim came.
    first: Option<Instant>,
    has_second: bool,
    pause: Timer,
}

impl Stream {
    /// Returns when to claim a new job that is this worker's to claim.
    pub(super) fn heard_of_job(&mut self, cx: &WorkerContext) -> Instant {
        // The jobs of one notification come at the same instant.
        self.has_second |= *self.first.get_or_insert(cx.now) < cx.now;
        cx.after(self.rest_of_pause(cx))
    }

    pub(super) fn claims_by_id(&mut self, cx: &WorkerContext) {
        *self = Self { pause: Timer::at(self.has_second.then(|| cx.after(PAUSE))), ..Self::default() };
    }

    /// A search takes the named jobs, too.
    pub(super) fn searches(&mut self) {
        (self.first, self.has_second) = (None, false);
    }

    pub(super) fn rest_of_pause(&self, cx: &WorkerContext) -> Duration {
        self.pause.after(cx.now).map_or(Duration::ZERO, |end| end - cx.now)
    }
}
