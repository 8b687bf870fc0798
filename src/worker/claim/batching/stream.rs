//! Lets the jobs of a stream of notifications share a claim.
//!
//! A queue that enqueues 1,000 jobs a second over its own connection, one by one, would get a claim
//! and a settlement for each. These cost the server twice as much as the enqueues.
//!
//! So a claim that covers several notifications is followed by a pause of 5 ms. At that rate, the
//! next claim then has 5 jobs, and so on. A claim for a single notification ends the stream, and
//! the next job starts at once. As with adaptive interrupt coalescing, the first job after a quiet
//! time does not wait.

use std::time::{Duration, Instant};

use crate::worker::prelude::*;

/// The least time between two claims in a stream. So a stream lasts while it has 400 notifications
/// a second.
const PAUSE: Duration = Duration::from_millis(5);

#[derive(Default)]
pub(in crate::worker::claim) struct Stream {
    heard: Heard,
    pause: Timer,
}

/// The notifications since the last claim.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Heard {
    #[default]
    Nothing,
    OneAt(Instant),
    Several,
}

impl Stream {
    /// Returns when to claim new jobs that are this worker's to claim.
    pub(in crate::worker::claim) fn heard_of_jobs(&mut self, cx: &WorkerContext) -> Instant {
        self.heard = match self.heard {
            Heard::Nothing => Heard::OneAt(cx.now),
            // The kinds of one notification come at the same instant.
            Heard::OneAt(first) if first >= cx.now => Heard::OneAt(first),
            Heard::OneAt(_) | Heard::Several => Heard::Several,
        };
        self.pause.after(cx.now).unwrap_or(cx.now)
    }

    /// A claim is sent now.
    pub(in crate::worker::claim) fn claims(&mut self, cx: &WorkerContext) {
        if self.heard == Heard::Several {
            self.pause.set(cx.after(PAUSE));
        } else {
            self.pause.stop();
        }
        self.heard = Heard::Nothing;
    }

    pub(in crate::worker::claim) fn pause(&self) -> Timer {
        self.pause
    }
}
