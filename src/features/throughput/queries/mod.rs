//! How many runs end in each minute.

use crate::job::stats::Throughput;
use crate::sql::prelude::*;

/// The runs of one kind that a worker has not reported yet.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct EndedRuns {
    pub(crate) kind: &'static str,
    pub(crate) completed: i64,
    pub(crate) retried: i64,
    pub(crate) dead: i64,
}

#[derive(Clone, Debug)]
pub(crate) struct AddThroughput(pub(crate) Vec<EndedRuns>);

impl Operation for AddThroughput {
    type Output = ();
    const TEXT: Text = sql!("add_throughput");
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        let runs: Vec<&EndedRuns> = self.0.iter().collect();
        vec![
            column(&runs, |it| it.kind),
            column(&runs, |it| it.completed),
            column(&runs, |it| it.retried),
            column(&runs, |it| it.dead),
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
