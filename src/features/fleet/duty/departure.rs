//! Removes the row of a worker that stops. It tries once: a row that stays expires by itself.

use std::time::{Duration, Instant};

use super::is_finished;
use crate::features::fleet::queries::Leave;
use crate::worker::prelude::*;

/// How long a shutdown waits for it. An idle worker has to stop within half a second, and closing may take 300 ms.
const TIMEOUT: Duration = Duration::from_millis(150);

#[derive(Default)]
pub(crate) struct Departure {
    has_row: bool,
    is_sent: bool,
    deadline: Timer,
}

impl Duty for Departure {
    const CONNECTION: ConnectionId = ConnectionId::Work;

    fn next(&mut self, cx: &WorkerContext, _: ConnectionId) -> Option<Call<Self>> {
        if !is_finished(cx) {
            return None;
        }
        self.tick(cx);
        (self.has_row && !std::mem::replace(&mut self.is_sent, true)).then(|| {
            Call::new(Leave(cx.rules.worker.clone()), |it: &mut Self, _, _, _| {
                it.has_row = false;
                Ok(())
            })
        })
    }

    fn tick(&mut self, cx: &WorkerContext) {
        if is_finished(cx) {
            self.deadline.set_sooner(cx.after(TIMEOUT));
        }
    }

    fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        cx.soonest([self.deadline])
    }

    fn on_notice(&mut self, _: &WorkerContext, notice: &Notice) {
        self.has_row |= matches!(notice, Notice::Joining);
    }

    fn delays_stop(&self, cx: &WorkerContext) -> bool {
        self.has_row && cx.connections.is_up(Self::CONNECTION) && self.deadline.is_running(cx.now)
    }
}
