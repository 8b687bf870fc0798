//! Notices when all slots are taken and no run ends, because the handlers may hang. Shared slots count, too.

use std::time::{Duration, Instant};

use crate::worker::notice::Stop;
use crate::worker::prelude::*;
use crate::worker::shared_slots::SharedSlots;

/// How long no run ends before this is reported. Runs that are known to take longer get twice their time.
const STALL_TIMEOUT: Duration = Duration::from_secs(60);

#[derive(Default)]
pub(crate) struct StallDetector {
    report: Timer,
    /// The time of the longest run that did not fail.
    longest_run: Duration,
    /// How many runs had ended in the shared slots when the last free one was taken.
    ended_before: u64,
}

impl Duty for StallDetector {
    const CONNECTION: ConnectionId = ConnectionId::Watch;

    fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        cx.soonest([self.report])
    }

    fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice) {
        match notice {
            Notice::Claimed { jobs: 1.., .. } if cx.usable_slots() == 0 => self.wait(cx),
            // The last free slot may have gone to a job from the window, long after its claim.
            Notice::Stored(_) if cx.runs.held() > cx.rules.config.concurrency && cx.usable_slots() == 0 => {
                self.wait(cx);
            }
            Notice::HandlerStopped(run) => {
                self.report.stop();
                if let Stop::Succeeded(ran) = run.how {
                    self.longest_run = self.longest_run.max(ran);
                }
            }
            _ => {}
        }
    }

    fn tick(&mut self, cx: &WorkerContext) {
        if !self.report.take(cx.now) || !cx.is_running() {
            return;
        }
        let config = &cx.rules.config;
        let slots = match config.shared_slots.as_ref().map(SharedSlots::occupancy).filter(|shared| shared.free == 0) {
            // A run whose result is not stored yet has a slot, but does not hang.
            _ if cx.runs.handlers() >= config.concurrency => config.concurrency,
            Some(shared) if shared.ended == self.ended_before => shared.slots,
            Some(_) => return self.wait(cx),
            None => return,
        };
        let Some((id, run)) = cx.runs.running().min_by_key(|(_, run)| run.started_at) else { return };
        let (ran, kind, waited) = (cx.since(run.started_at), cx.rules.kind_name(run.kind), self.timeout());
        cx.out.observe(Event::SlotsTaken { slots, waited, job: id.job_id(), run: id.run_count(), kind, ran });
    }
}

impl StallDetector {
    fn timeout(&self) -> Duration {
        self.longest_run.saturating_mul(2).max(STALL_TIMEOUT)
    }

    fn wait(&mut self, cx: &WorkerContext) {
        self.report.set(cx.after(self.timeout()));
        self.ended_before = cx.rules.config.shared_slots.as_ref().map_or(0, |slots| slots.occupancy().ended);
    }
}
