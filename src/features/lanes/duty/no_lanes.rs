//! Tells the server which running jobs of an ordered kind have a task without a lane.
//!
//! A job without a lane holds up all ordered lanes of its kind, because it may still get one of
//! them (`migrations/functions/lanes/missing_lanes.sql`). That must not last for a long run.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use crate::features::lanes::queries::order::MarkNoLane;
use crate::handler::request::HandlerRequest;
use crate::job::id::RunId;
use crate::worker::prelude::*;

/// Most runs end within this time, and need no statement. A locked row is tried again after it.
const DELAY: Duration = Duration::from_millis(50);

#[derive(Default)]
pub(crate) struct NoLanes {
    unmarked: BTreeSet<RunId>,
    delay: Timer,
}

impl Duty for NoLanes {
    const CONNECTION: ConnectionId = ConnectionId::Work;

    fn on_request(&mut self, cx: &WorkerContext, id: RunId, request: HandlerRequest) -> Option<HandlerRequest> {
        let HandlerRequest::HasNoLane = request else { return Some(request) };
        if self.unmarked.is_empty() {
            self.delay.set(cx.after(DELAY));
        }
        self.unmarked.insert(id);
        None
    }

    fn next(&mut self, cx: &WorkerContext, _: ConnectionId) -> Option<Call<Self>> {
        if self.delay.is_running(cx.now) {
            return None;
        }
        self.unmarked.retain(|id| cx.runs.get(*id).is_some_and(|run| run.is_running() && run.is_renewed()));
        if self.unmarked.is_empty() {
            return None;
        }
        let mark = MarkNoLane { worker: cx.rules.worker.clone(), runs: self.unmarked.iter().copied().collect() };
        Some(Call::new(mark, |it: &mut Self, cx, _, marked| {
            marked?.iter().for_each(|id| _ = it.unmarked.remove(id));
            it.delay.set(cx.after(DELAY));
            Ok(())
        }))
    }

    fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        cx.soonest([self.delay]).filter(|_| !self.unmarked.is_empty())
    }
}
