//! Sending, reading and refusing signals.

use std::sync::Arc;

use tokio_postgres::types::Json as AsJson;

use super::steps::{StepEntry, step_entry};
use crate::job::id::RunId;
use crate::sql::prelude::*;
use crate::text::Json;

#[derive(Clone, Debug)]
pub(crate) struct SendSignal {
    /// `None` means the job with the once key, under one of the kinds.
    pub(crate) job: Option<i64>,
    pub(crate) kinds: Vec<String>,
    pub(crate) key: Option<String>,
    pub(crate) name: String,
    pub(crate) value: Json,
}

/// The result of [`signal`](crate::blocking::Queue::signal).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum SignalOutcome {
    /// The signal is stored. If the job waits for it, the job continues now.
    Sent,
    /// The job has this signal already, or it has stopped waiting. The first one counts.
    NotNeeded,
    /// The job had ended before. Nothing was changed.
    AlreadyFinished,
    /// There is no such job.
    NotFound,
}

impl Operation for SendSignal {
    /// With the job, if there is one.
    type Output = (SignalOutcome, Option<i64>);
    const TEXT: Text = sql!("signal");
    const DOING: &'static str = "sending a signal";
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        let Self { job, kinds, key, name, value } = self;
        vec![param(*job), param(kinds), param(key), param(name), param(AsJson(&**value))]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let row = only(rows)?;
        Ok((outcome(row)?, get(row, "job")?))
    }

    fn announce(&self, (outcome, job): &Self::Output, news: &mut News) {
        news.may_go_on.extend(job.filter(|_| matches!(outcome, SignalOutcome::Sent | SignalOutcome::NotNeeded)));
    }
}

/// The same in a transaction of the application's.
#[derive(Clone, Debug)]
pub(crate) struct SendSignalInside {
    pub(crate) signal: SendSignal,
    pub(crate) notifies: bool,
}

impl Operation for SendSignalInside {
    type Output = SignalOutcome;
    /// Its function passes the signal on to the node by itself, and notifies where workers listen.
    const TEXT: Text = sql!("signal_inside").on_coordinator();
    const DOING: &'static str = SendSignal::DOING;
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        self.signal.params().into_iter().chain([param(self.notifies)]).collect()
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        outcome(only(rows)?)
    }
}

fn outcome(row: &Row) -> Result<SignalOutcome, ReadError> {
    match get(row, "answer")? {
        "sent" => Ok(SignalOutcome::Sent),
        "not needed" => Ok(SignalOutcome::NotNeeded),
        "already finished" => Ok(SignalOutcome::AlreadyFinished),
        "not found" => Ok(SignalOutcome::NotFound),
        other => Err(ReadError::new(format!("answer {other:?} of a signal"))),
    }
}

/// The signals of a job that have these names.
#[derive(Clone, Debug)]
pub(crate) struct ReadSignals {
    pub(crate) job: i64,
    pub(crate) names: Vec<String>,
}

impl Operation for ReadSignals {
    type Output = Vec<StepEntry>;
    const TEXT: Text = sql!("signals");
    const DOING: &'static str = "reading the signals of a job";

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(self.job), param(&self.names)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, step_entry)
    }
}

/// Puts a signal aside whose value the handler can't read.
#[derive(Clone, Debug)]
pub(crate) struct RefuseSignal {
    pub(crate) worker: Arc<str>,
    pub(crate) id: RunId,
    pub(crate) name: Arc<str>,
}

impl Operation for RefuseSignal {
    type Output = ();
    const TEXT: Text = sql!("refuse_signal");
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&*self.worker), param(self.id.job), param(self.id.run), param(&*self.name)]
    }

    fn read(&self, _: &[Row]) -> Result<Self::Output, ReadError> {
        Ok(())
    }
}
