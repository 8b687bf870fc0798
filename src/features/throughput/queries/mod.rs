//! How many runs end in each minute, and how long they take.

use std::time::{Duration, SystemTime};

use super::histogram::Histogram;
use super::timings::{KindTimings, TimedRuns};
use crate::job::stats::Throughput;
use crate::sql::prelude::*;

/// The runs of one kind that a worker has not reported yet.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct EndedRuns {
    pub(crate) kind: &'static str,
    pub(crate) completed: i64,
    pub(crate) retried: i64,
    pub(crate) dead: i64,
    pub(crate) run_times: Histogram,
    pub(crate) waits: Histogram,
    /// The worker has not reported this kind before.
    pub(crate) is_first: bool,
}

#[derive(Clone, Debug)]
pub(crate) struct AddThroughput {
    pub(crate) runs: Vec<EndedRuns>,
    /// The time since the worker has started.
    pub(crate) age: Duration,
}

impl Operation for AddThroughput {
    type Output = ();
    const TEXT: Text = sql!("add_throughput");
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        let runs: Vec<&EndedRuns> = self.runs.iter().collect();
        vec![
            column(&runs, |it| it.kind),
            column(&runs, |it| it.completed),
            column(&runs, |it| it.retried),
            column(&runs, |it| it.dead),
            column(&runs, |it| it.run_times.to_column()),
            column(&runs, |it| it.waits.to_column()),
            column(&runs, |it| it.is_first),
            param(self.age.as_secs_f64()),
        ]
    }

    fn read(&self, _: &[Row]) -> Result<Self::Output, ReadError> {
        Ok(())
    }
}

#[derive(Clone, Debug)]
pub(crate) struct ReadThroughput;

impl Operation for ReadThroughput {
    type Output = Vec<Throughput>;
    const TEXT: Text = sql!("throughput");
    const DOING: &'static str = "reading the throughput";

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| {
            Ok(Throughput {
                kind: get(row, "kind")?,
                minute: get(row, "minute")?,
                completed: count(row, "completed")?,
                retried: count(row, "retried")?,
                dead: count(row, "dead")?,
                paused: count(row, "paused")?,
            })
        })
    }
}

#[derive(Clone, Debug)]
pub(crate) struct ReadDailyThroughput;

impl Operation for ReadDailyThroughput {
    type Output = Vec<Throughput>;
    const TEXT: Text = sql!("daily_throughput");
    const DOING: &'static str = ReadThroughput::DOING;

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        ReadThroughput.read(rows)
    }
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct ReadTimings(pub(crate) Period);

#[derive(Clone, Copy, Debug)]
pub(crate) enum Period {
    Hour,
    Day,
}

impl Operation for ReadTimings {
    type Output = Vec<KindTimings>;
    const TEXT: Text = sql!("timings");
    const DOING: &'static str = "reading the run times";

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(matches!(self.0, Period::Day))]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let mut kinds: Vec<KindTimings> = Vec::new();
        for row in rows {
            let kind: String = get(row, "kind")?;
            if kinds.last().is_none_or(|last| last.kind != kind) {
                kinds.push(KindTimings::new(kind, get(row, "since")?));
            }
            let histogram = |name| get(row, name).map(Histogram::from_column);
            let part = TimedRuns {
                since: get(row, "minute")?,
                run_times: histogram("run_times")?,
                waits: histogram("waits")?,
            };
            if let Some(kind) = kinds.last_mut() {
                kind.add(part, get::<Vec<SystemTime>>(row, "worker_starts")?);
            }
        }
        Ok(kinds)
    }
}
