//! Tells the statements of a duty that keep failing from those that have failed once.
//!
//! Each statement counts by itself, because a duty may check for work with success, and then fail
//! each time to do it.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use super::context::WorkerContext;
use super::timer::Timer;

/// A statement that has failed for this long shows in the worker's health.
const LASTING: Duration = Duration::from_secs(60);

/// A statement that is this late for its next try is no longer needed, as when its run has ended.
const FORGOTTEN_AFTER: Duration = Duration::from_secs(60);

/// Short waits for locks fail in ordinary use. They are reported when they have failed this often
/// in a row.
const SILENT_LOCK_TIMEOUTS: u32 = 6;

/// By the name of the statement.
#[derive(Default)]
pub(super) struct FailureStreaks(BTreeMap<&'static str, Streak>);

/// The failures of a statement since its last success.
#[derive(Clone, Copy)]
pub(super) struct Streak {
    since: Instant,
    count: u32,
    pub(super) is_lasting: bool,
    remembered: Timer,
}

impl Streak {
    pub(super) fn exceeds_ordinary_lock_timeouts(self) -> bool {
        self.count > SILENT_LOCK_TIMEOUTS || self.is_lasting
    }
}

impl FailureStreaks {
    pub(super) fn failed(&mut self, cx: &WorkerContext, statement: &'static str, retry_in: Duration) -> Streak {
        let earlier = self.0.get(statement).filter(|streak| streak.remembered.is_running(cx.now));
        let (since, count) = earlier.map_or((cx.now, 0), |streak| (streak.since, streak.count));
        let streak = Streak {
            since,
            count: count.saturating_add(1),
            is_lasting: cx.since(since) >= LASTING,
            remembered: Timer::at(cx.after(retry_in.saturating_add(FORGOTTEN_AFTER))),
        };
        self.0.insert(statement, streak);
        streak
    }

    pub(super) fn succeeded(&mut self, statement: &'static str) {
        self.0.remove(statement);
    }

    /// While a statement has been failing for a minute: when that is forgotten.
    pub(super) fn lasting_until(&self, cx: &WorkerContext) -> Option<Instant> {
        cx.soonest(self.0.values().filter(|streak| streak.is_lasting).map(|streak| streak.remembered))
    }
}
