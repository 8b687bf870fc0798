//! Counts the runs that end, and reports them to the server for charts.
//!
//! A report that fails is dropped, because it may have been stored. So no run counts twice, and some may be missing.

use std::time::{Duration, Instant};

use crate::features::throughput::queries::{AddThroughput, EndedRuns};
use crate::job::journal::JournalEvent;
use crate::sql::statement::Statement;
use crate::time::later;

use super::in_flight::Sent;
use super::timers::Timer;
use super::{Engine, Rules};

/// Workers report at multiples of this time by the server's clock. So each minute gets six reports of a busy worker.
const EVERY: Duration = Duration::from_secs(10);

/// The time until the next report, if the server has refused one. Most likely the role lacks a right.
const REFUSED: Duration = Duration::from_secs(60);

/// The runs that have ended since the last report, by kind.
#[derive(Debug)]
pub(super) struct Throughput(Vec<EndedRuns>);

impl Throughput {
    pub(super) fn new(rules: &Rules) -> Self {
        Self(rules.kinds.iter().map(|rule| EndedRuns { kind: rule.kind, ..EndedRuns::default() }).collect())
    }

    fn has_news(&self) -> bool {
        self.0.iter().any(EndedRuns::has_any)
    }

    fn take(&mut self) -> AddThroughput {
        let news = self.0.iter().filter(|it| it.has_any()).copied().collect();
        self.0.iter_mut().for_each(|it| *it = EndedRuns { kind: it.kind, ..EndedRuns::default() });
        AddThroughput(news)
    }
}

impl Engine {
    /// The server has stored the end of a run.
    pub(super) fn count_ended(&mut self, now: Instant, kind: Option<usize>, outcome: JournalEvent) {
        let Some(runs) = kind.and_then(|kind| self.throughput.0.get_mut(kind)) else { return };
        match outcome {
            JournalEvent::Completed => runs.completed += 1,
            JournalEvent::Retried => runs.retried += 1,
            JournalEvent::Dead => runs.dead += 1,
            _ => return,
        }
        if self.timers.get(Timer::Throughput).is_none() {
            self.timers.set(Timer::Throughput, later(now, self.clock.until_multiple_of(EVERY, now)));
        }
    }

    /// A worker that stops reports its last runs at once. A forced one doesn't wait for the others, which may never end.
    pub(super) fn next_throughput(&mut self, now: Instant) -> Option<(Statement, Sent)> {
        let is_ending = self.is_forced() || !self.is_running() && self.runs.is_empty() && self.settling.is_empty();
        let is_last = is_ending && self.throughput.has_news();
        let is_time = self.timers.take(Timer::Throughput, now);
        (is_last || is_time).then(|| (self.throughput.take().into(), Sent::Throughput))
    }

    /// Returns the time until the next report.
    pub(super) fn throughput_refused(&mut self, now: Instant) -> Duration {
        self.timers.set(Timer::Throughput, later(now, REFUSED));
        REFUSED
    }

    /// True while the last runs have to be reported, and can be.
    pub(super) fn reports_throughput(&self) -> bool {
        self.watch.is_up() && (self.throughput.has_news() || matches!(self.watch.purpose(), Some(Sent::Throughput)))
    }
}
