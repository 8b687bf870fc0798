//! How long the runs of each kind have taken, and how long their jobs have waited.

use std::time::SystemTime;

use super::histogram::Histogram;

/// The run times and waits of one kind, in the last hour or day.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct KindTimings {
    /// The kind of the jobs.
    pub kind: String,
    /// The runs of the whole hour or day.
    pub whole: TimedRuns,
    /// Those of each minute or half hour that has any, the oldest first.
    pub parts: Vec<TimedRuns>,
    /// The minutes in which workers have started that went on to run this kind, the oldest first. They show deployments.
    pub worker_starts: Vec<SystemTime>,
}

/// The runs that have ended in a span of time.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct TimedRuns {
    /// The beginning of the span, by the database's clock.
    pub since: SystemTime,
    /// From a handler's start to its end, for the runs that have not failed. Each run of a workflow counts by itself.
    pub run_times: Histogram,
    /// From a job's due time to its claim, for all runs.
    pub waits: Histogram,
}

impl KindTimings {
    pub(super) fn new(kind: String, since: SystemTime) -> Self {
        let whole = TimedRuns { since, run_times: Histogram::default(), waits: Histogram::default() };
        Self { kind, whole, parts: Vec::new(), worker_starts: Vec::new() }
    }

    pub(super) fn add(&mut self, part: TimedRuns, worker_starts: impl IntoIterator<Item = SystemTime>) {
        self.whole.add(&part);
        match self.parts.last_mut() {
            // A half hour comes in several rows.
            Some(last) if last.since == part.since => last.add(&part),
            _ => self.parts.push(part),
        }
        self.worker_starts.extend(worker_starts.into_iter().filter(|start| *start >= self.whole.since));
        self.worker_starts.sort_unstable();
        self.worker_starts.dedup();
    }
}

impl TimedRuns {
    fn add(&mut self, other: &Self) {
        self.run_times.add(&other.run_times);
        self.waits.add(&other.waits);
    }
}
