//! Checks the worker's own bookkeeping.
//!
//! A slot that is never freed shows nowhere else: the worker just runs fewer jobs, and in the end none. So a mistake is logged,
//! and the health check asks for a restart. The worker goes on meanwhile, with the slots that it has left.

use std::time::Duration;

use super::exchange::Exchanger;
use super::runs::run::RowState;
use crate::worker::prelude::*;

/// The least time between two checks, because each goes through all runs.
const INTERVAL: Duration = Duration::from_secs(1);

#[derive(Default)]
pub(super) struct Bookkeeping {
    rest: Timer,
    is_broken: bool,
}

impl Bookkeeping {
    pub(super) fn is_broken(&self) -> bool {
        self.is_broken
    }

    /// Call it when all directives are routed.
    pub(super) fn check(&mut self, cx: &WorkerContext, exchanger: &Exchanger) {
        if self.is_broken || self.rest.is_running(cx.now) {
            return;
        }
        self.rest.set(cx.after(INTERVAL));
        if let Some(what) = cx.runs.miscount().or_else(|| missing_result(cx, exchanger)) {
            self.is_broken = true;
            cx.out.observe(Event::Defect { what });
        }
    }
}

fn missing_result(cx: &WorkerContext, exchanger: &Exchanger) -> Option<String> {
    let (id, _) = cx.runs.iter().find(|(id, run)| run.row == RowState::Unsettled && !exchanger.has_result(*id))?;
    Some(format!("job {}, run {}, has a slot until its result is stored, but has no result", id.job, id.run))
}
