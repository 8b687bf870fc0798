//! Keeps a drain going while a job may start.
//!
//! An empty claim does not tell if a limit or a lock has held a job back. So a drain asks the tables before it ends.

use std::time::Duration;

use super::Claimer;
use crate::worker::prelude::*;
use crate::worker::queries::any_startable::AnyStartable;

/// The time between two claims for a job that may start. The end of a lock sends no notification.
const RETRY: Duration = Duration::from_millis(100);

#[derive(Default)]
pub(super) struct Leftovers {
    /// The server has not yet said that there are none. Only in a drain.
    pub(super) are_possible: bool,
    pub(super) retry: Timer,
}

impl Leftovers {
    pub(super) fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice) {
        match notice {
            Notice::Claimable | Notice::Ready(_) | Notice::Announced(..) | Notice::MadeReady(..) => {
                self.are_possible = cx.shutdown.stops_by_itself()
            }
            Notice::Claimed { jobs: 1.., .. } => self.retry.stop(),
            _ => {}
        }
    }

    pub(super) fn tick(&mut self, cx: &WorkerContext) {
        if self.retry.take(cx.now) {
            cx.out.notice(Notice::Claimable);
            cx.out.notice(Notice::PollWanted);
        }
    }
}

impl Claimer {
    /// The query to send now.
    pub(in crate::worker) fn find_leftovers(&self, cx: &WorkerContext) -> Option<AnyStartable> {
        let is_due = self.leftovers.are_possible && !self.leftovers.retry.is_set();
        (is_due && cx.is_running() && cx.runs.is_empty() && self.expects_no_job(cx))
            .then(|| AnyStartable { kinds: cx.rules.names(), skip: self.skipped(cx).collect() })
    }

    pub(in crate::worker) fn found_leftovers(
        &mut self,
        cx: &WorkerContext,
        reply: Replied<'_, AnyStartable>,
    ) -> Handled {
        let found = reply?;
        self.leftovers = Leftovers { are_possible: found, retry: Timer::at(found.then(|| cx.after(RETRY))) };
        Ok(())
    }
}
