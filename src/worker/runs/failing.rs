//! Notices when most runs of a kind fail, as in an outage of an API that its handler calls.
//!
//! Each of these failures is only a retry, and the first job may die a day later. So the worker
//! warns once, and not again before the kind has recovered.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use crate::job::journal::JournalEvent;
use crate::worker::prelude::*;
use crate::worker::queries::settle::Settlement;

/// Runs are counted for at least this time, so that a few failures among many mean nothing.
const PERIOD: Duration = Duration::from_secs(60);

/// Fewer failures are no outage. A rare kind is counted until it has as many, or as many successes.
const LEAST_FAILURES: u64 = 5;

/// So many failures without a success need no whole period.
const FAILURES_AT_ONCE: u64 = 20;

/// A kind has recovered if it has so many successes for each failure. With a simple majority, a
/// kind that fails half of its runs would warn every other minute.
const SUCCESSES_PER_FAILURE: u64 = 4;

/// Only the kinds that have failed lately have an entry.
#[derive(Default)]
pub(crate) struct FailureDetector(BTreeMap<usize, Period>);

struct Period {
    began_at: Instant,
    failed: u64,
    succeeded: u64,
    has_warned: bool,
}

impl Period {
    fn new(began_at: Instant, has_warned: bool) -> Self {
        Self { began_at, failed: 0, succeeded: 0, has_warned }
    }
}

impl Duty for FailureDetector {
    const CONNECTION: ConnectionId = ConnectionId::Watch;

    fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice) {
        let Notice::Stored(result) = notice else { return };
        let (Some(kind), run) = (result.kind, &result.settlement) else { return };
        // The jobs of a batch are one call, for which the first of them stands.
        let is_call = || cx.runs.get(run.id).and_then(|it| it.batch).is_none_or(|first| first == run.id);
        if run.has_any_failure() {
            // A run that uses no attempt has not met an outage: it could not read its job, or its
            // batch is being split.
            if !run.retry.is_spared && is_call() {
                self.0.entry(kind).or_insert_with(|| Period::new(cx.now, false)).failed += 1;
                self.judge(cx, kind, run);
            }
        } else if matches!(run.outcome, JournalEvent::Completed | JournalEvent::Paused)
            && let Some(period) = self.0.get_mut(&kind).filter(|_| is_call())
        {
            period.succeeded += 1;
            self.judge(cx, kind, run);
        }
    }
}

impl FailureDetector {
    fn judge(&mut self, cx: &WorkerContext, kind: usize, last: &Settlement) {
        let Some(period) = self.0.get_mut(&kind) else { return };
        let Period { began_at, failed, succeeded, has_warned } = *period;
        let is_over = cx.since(began_at) >= PERIOD && failed.max(succeeded) >= LEAST_FAILURES;
        let is_obvious = failed >= FAILURES_AT_ONCE && succeeded == 0;
        if has_warned {
            if is_over && succeeded >= failed.saturating_mul(SUCCESSES_PER_FAILURE) {
                self.0.remove(&kind);
            } else if is_over {
                *period = Period::new(cx.now, true);
            }
        } else if is_over && failed <= succeeded {
            self.0.remove(&kind);
        } else if (is_over || is_obvious) && last.has_any_failure() {
            *period = Period::new(cx.now, true);
            let (kind, runs) = (cx.rules.kind_name(kind), failed + succeeded);
            cx.out.observe(Event::RunsFailing { kind, failed, runs, error: last.error() });
        }
    }
}
