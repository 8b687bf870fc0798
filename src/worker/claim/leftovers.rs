//! Keeps a drain from ending while a job could still start.
//!
//! A *drain* is a worker in an application's test, which stops by itself when no job can start. An
//! empty claim does not prove that, because claims skip locked rows and lanes. Say another
//! transaction holds the last 2 jobs for 50 ms. The claim is empty, and the test would go on with
//! those jobs pending.
//!
//! So before a drain ends, it asks the tables whether a job waits for nothing but a worker
//! (`any_startable.sql`). If so, it claims again after 100 ms. A job that waits for its due time, a
//! rate or a pause does not keep it going.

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
            // There is a new job, so the server's last answer is outdated.
            Notice::Claimable | Notice::Ready(_) | Notice::FewReady { .. } | Notice::MadeReady(_) => {
                self.are_possible = cx.shutdown.stops_by_itself();
            }
            // That may have been the last one, so the next question need not wait.
            Notice::Claimed { jobs: 1.., .. } => self.retry.stop(),
            _ => {}
        }
    }

    pub(super) fn tick(&mut self, cx: &WorkerContext) {
        if self.retry.take(cx.now) {
            // The job may be ready, or may need the poll to be made ready or recovered.
            cx.out.notice(Notice::Claimable);
            cx.out.notice(Notice::PollWanted);
        }
    }
}

impl Claimer {
    /// The query to send now, if only its answer keeps the drain from ending.
    pub(in crate::worker) fn find_leftovers(&self, cx: &WorkerContext) -> Option<AnyStartable> {
        let is_due = self.leftovers.are_possible && !self.leftovers.retry.is_set();
        if !is_due || !cx.is_running() || !cx.runs.is_empty() || !self.expects_no_job(cx) {
            return None;
        }
        Some(AnyStartable { kinds: cx.rules.names(), skip: self.skipped(cx).collect() })
    }

    pub(in crate::worker) fn found_leftovers(
        &mut self,
        cx: &WorkerContext,
        reply: Replied<'_, AnyStartable>,
    ) -> Handled {
        self.leftovers = if reply? {
            Leftovers { are_possible: true, retry: Timer::at(cx.after(RETRY)) }
        } else {
            Leftovers::default()
        };
        Ok(())
    }
}
