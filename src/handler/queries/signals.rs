//! Sending and reading signals.

use tokio_postgres::types::Json as AsJson;

use super::steps::{StepEntry, step_entry};
use crate::sql::prelude::*;
use crate::sql::statement::AnyStatement;
use crate::text::Json;

#[derive(Clone, Debug)]
pub(crate) struct SendSignal {
    /// `None` means the job with the once key, under one of the kinds.
    pub(crate) job: Option<i64>,
    pub(crate) kinds: Vec<String>,
    pub(crate) key: Option<String>,
    pub(crate) name: String,
    pub(crate) value: Json,
    pub(crate) is_pushed: bool,
    /// The sender's own ID of a pushed one.
    pub(crate) id: Option<String>,
}

/// The result of [`signal`](crate::blocking::Queue::signal).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum SignalOutcome {
    /// The signal is stored. If the job waits for it, the job continues now. A dead job gets it after a requeue.
    Sent,
    /// The job has this signal already, or it has stopped waiting. The first one counts.
    ///
    /// A signal that comes too late is stored all the same. The timeline shows it, and a later wait for its name gets it.
    ///
    /// For a pushed signal, it means that one with the same name and ID was sent before.
    NotNeeded,
    /// The job had completed or was cancelled before, is asked to end, or has closed the series of this name. Nothing was changed.
    AlreadyFinished,
    /// There is no such job.
    NotFound,
    /// No job took the signal, so [`push_or_start`](crate::blocking::Queue::push_or_start) has enqueued one with it.
    Started,
}

impl Operation for SendSignal {
    /// With the job, if there is one.
    type Output = (SignalOutcome, Option<i64>);
    const TEXT: Text = sql!("signal");
    const DOING: &'static str = "sending a signal";
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        let Self { job, kinds, key, name, value, is_pushed, id } = self;
        vec![param(*job), param(kinds), param(key), param(name), param(AsJson(&**value)), param(*is_pushed), param(id)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let row = only(rows)?;
        Ok((outcome(get(row, "answer")?)?, get(row, "job")?))
    }

    fn order_key(&self) -> Option<String> {
        Some(format!("{:?}", (self.job, self.kinds.first(), &self.key, &self.name)))
    }

    fn after_lock_timeout(&self) -> Option<AnyStatement> {
        Some(WantRecipient { job: self.job, kinds: self.kinds.clone(), key: self.key.clone() }.into())
    }

    fn announce(&self, (outcome, job): &Self::Output, notifications: &mut PendingNotifications) {
        notifications
            .may_go_on
            .extend(job.filter(|_| matches!(outcome, SignalOutcome::Sent | SignalOutcome::NotNeeded)));
    }
}

/// Asks the transactions that hold a job or its key to give way.
#[derive(Clone, Debug)]
pub(crate) struct WantRecipient {
    pub(crate) job: Option<i64>,
    pub(crate) kinds: Vec<String>,
    pub(crate) key: Option<String>,
}

impl Operation for WantRecipient {
    type Output = ();
    const TEXT: Text = sql!("want_recipient");
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(self.job), param(&self.kinds), param(&self.key)]
    }

    fn read(&self, _: &[Row]) -> Result<(), ReadError> {
        Ok(())
    }
}

/// A signal in a transaction of the application's.
#[derive(Clone, Debug)]
pub(crate) struct SendSignalInside {
    pub(crate) signal: SendSignal,
    pub(crate) notifies: bool,
}

impl Operation for SendSignalInside {
    type Output = SignalOutcome;
    /// Its function passes the signal on to the node by itself, and notifies where workers listen.
    const TEXT: Text = sql!("signal_inside").on_any_server().plain_call(&["send_signal"]);
    const DOING: &'static str = SendSignal::DOING;
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        self.signal.params().into_iter().chain([param(self.notifies)]).collect()
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        outcome(get(only(rows)?, "send_signal")?)
    }
}

fn outcome(answer: &str) -> Result<SignalOutcome, ReadError> {
    match answer {
        "sent" => Ok(SignalOutcome::Sent),
        "not needed" => Ok(SignalOutcome::NotNeeded),
        "already finished" => Ok(SignalOutcome::AlreadyFinished),
        "started" => Ok(SignalOutcome::Started),
        "not found" => Ok(SignalOutcome::NotFound),
        other => Err(ReadError::new(format!("answer {other:?} of a signal"))),
    }
}

/// The signals of a job that have these notes.
#[derive(Clone, Debug)]
pub(crate) struct ReadSignals {
    pub(crate) job: i64,
    pub(crate) notes: Vec<String>,
}

impl Operation for ReadSignals {
    type Output = Vec<StepEntry>;
    const TEXT: Text = sql!("signals");
    const DOING: &'static str = "reading the signals of a job";

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(self.job), param(&self.notes)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, step_entry)
    }
}
