//! Reading and storing the steps of a job.

use std::sync::Arc;
use std::time::SystemTime;

use tokio_postgres::types::Json as AsJson;

use crate::connection::batch_size::PORTION;
use crate::job::id::RunId;
use crate::job::journal::JournalEvent;
use crate::job::wait::Wait;
use crate::sql::param::Stamp;
use crate::sql::prelude::*;
use crate::sql::rows::waits;
use crate::text::Json;

/// A part of the stored steps of a job.
#[derive(Clone, Debug)]
pub(crate) struct ReadSteps {
    pub(crate) job: i64,
    /// The last entry of the part before; 0 for the first part.
    pub(crate) after: i64,
}

/// A part of the stored steps of a job.
#[derive(Debug, Default)]
pub(crate) struct StepsPage {
    /// Oldest first.
    pub(crate) entries: Vec<StepEntry>,
    /// There are more, behind this entry.
    pub(crate) next: Option<i64>,
}

/// A step, a signal or a wait of an earlier run.
#[derive(Clone, Debug)]
pub(crate) struct StepEntry {
    pub(crate) id: i64,
    pub(crate) event: JournalEvent,
    /// The name of a step or a signal.
    pub(crate) name: String,
    /// `None` means that the job has stopped waiting for this signal.
    pub(crate) result: Option<Json>,
    pub(crate) at: SystemTime,
    /// Of a step, an attempt or children: when the work began, if that is known.
    pub(crate) began_at: Option<SystemTime>,
    pub(crate) part_of: Option<String>,
    pub(crate) waits: Vec<Wait>,
    /// A signal of schema 33 or later. Only of those does the journal say whether they were read.
    pub(crate) is_tracked: bool,
}

impl Operation for ReadSteps {
    type Output = StepsPage;
    const TEXT: Text = sql!("steps");
    const DOING: &'static str = "reading the steps of a job";

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(self.job), param(self.after), param(i64::from(PORTION))]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let last = rows.last().filter(|row| get(row, "more").unwrap_or_default());
        Ok(StepsPage { entries: each(rows, step_entry)?, next: last.map(|row| get(row, "entry")).transpose()? })
    }
}

pub(super) fn step_entry(row: &Row) -> Result<StepEntry, ReadError> {
    let event: i16 = get(row, "event")?;
    Ok(StepEntry {
        id: get(row, "entry")?,
        event: JournalEvent::from_code(event).ok_or_else(|| ReadError::new(format!("event is {event}")))?,
        name: get::<Option<String>>(row, "name")?.unwrap_or_default(),
        result: json(row, "result")?,
        at: get(row, "at")?,
        began_at: get(row, "began_at")?,
        part_of: get(row, "part_of")?,
        waits: waits(row, get(row, "at")?)?,
        is_tracked: json(row, "waits")?.is_some(),
    })
}

/// A result to store, or the end of a wait without one.
#[derive(Clone, Debug)]
pub(crate) struct StepResult {
    pub(crate) id: RunId,
    pub(crate) name: Arc<str>,
    pub(crate) result: Option<Json>,
    /// The step that it belongs to, if it is not the handler's.
    pub(crate) part_of: Option<Arc<str>>,
    pub(crate) began_at: Option<SystemTime>,
    /// It is stored only if the server still has this earlier step of its run.
    pub(crate) last_step: Option<Arc<str>>,
    /// Its result says how children have ended, so their erasure deletes it.
    pub(crate) copies_children: bool,
}

#[derive(Clone, Debug)]
pub(crate) struct StoreSteps {
    pub(crate) worker: Arc<str>,
    pub(crate) steps: Vec<StepResult>,
}

/// The transaction that has stored a step.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Writer {
    pub(crate) xid: i64,
    /// Inside a savepoint, the row has the ID of a subtransaction.
    pub(crate) row_xid: i64,
}

/// The answer to one result of a step.
#[derive(Clone, Debug)]
pub(crate) enum StepAnswer {
    Stored,
    /// This was stored before.
    Earlier(Option<Json>),
    /// The job is not this run's any more, or the server has lost its last step.
    Lost,
    /// Another transaction has just stored it. Ask again to read it.
    Again,
}

/// A claim whose job was not cancelled.
#[derive(Clone, Copy, Debug)]
pub(crate) struct HeldClaim {
    /// The seconds that are left.
    pub(crate) lease: f64,
    /// The server's time.
    pub(crate) at: SystemTime,
}

impl Operation for StoreSteps {
    /// In the order of the request. A run that may begin its next step has its claim here.
    type Output = Vec<(StepAnswer, Option<HeldClaim>)>;
    const TEXT: Text = sql!("store_steps").waiting_briefly();
    const DOING: &'static str = "storing a step";
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        let steps: Vec<&StepResult> = self.steps.iter().collect();
        vec![
            param(&*self.worker),
            column(&steps, |step| step.id.job),
            column(&steps, |step| step.id.run),
            column(&steps, |step| &*step.name),
            column(&steps, |step| step.result.as_deref().map(AsJson)),
            column(&steps, |step| step.part_of.as_deref()),
            column(&steps, |step| step.began_at.map(Stamp::from)),
            column(&steps, |step| step.last_step.as_deref()),
            column(&steps, |step| step.copies_children),
        ]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| {
            let at = get(row, "at")?;
            Ok((step_answer(row)?, get::<Option<f64>>(row, "lease")?.map(|lease| HeldClaim { lease, at })))
        })
    }
}

/// Stores a step in a transaction of its handler.
#[derive(Clone, Debug)]
pub(crate) struct StoreStepInside {
    pub(crate) worker: Arc<str>,
    pub(crate) step: StepResult,
    /// As [`Complete::lease`](super::Complete::lease).
    pub(crate) lease: Option<f64>,
}

impl Operation for StoreStepInside {
    /// Otherwise why it was not stored.
    type Output = Result<Writer, StepAnswer>;
    const TEXT: Text = sql!("store_step_inside").plain_call(&["answer", "xid", "row_xid"]);
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        let StepResult { id, name, result, began_at, .. } = &self.step;
        vec![
            param(&*self.worker),
            param(id.job),
            param(id.run),
            param(&**name),
            param(result.as_deref().map(AsJson)),
            param(began_at.map(Stamp::from)),
            param(self.lease),
        ]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let row = only(rows)?;
        Ok(match step_answer(row)? {
            StepAnswer::Stored => Ok(Writer { xid: get(row, "xid")?, row_xid: get(row, "row_xid")? }),
            other => Err(other),
        })
    }
}

pub(super) fn step_answer(row: &Row) -> Result<StepAnswer, ReadError> {
    match get::<i16>(row, "answer")? {
        code::step::STORED => Ok(StepAnswer::Stored),
        code::step::EARLIER => Ok(StepAnswer::Earlier(json(row, "result")?)),
        code::step::LOST => Ok(StepAnswer::Lost),
        code::step::AGAIN => Ok(StepAnswer::Again),
        other => Err(ReadError::new(format!("answer {other} of a step"))),
    }
}

/// Asks for steps that were stored in the handler's transactions.
#[derive(Clone, Debug)]
pub(crate) struct FindSteps {
    pub(crate) job: i64,
    pub(crate) steps: Vec<(Arc<str>, Writer)>,
    /// Look for their rows, which a failover may have lost after the commit. A SERIALIZABLE transaction does so only to complete the job.
    pub(crate) reads_journal: bool,
    /// A worker asks again for a while if one is open. The rollback of a dropped transaction may be on its way.
    pub(crate) is_patient: bool,
}

#[derive(Debug)]
pub(crate) struct FoundStep {
    pub(crate) name: String,
    pub(crate) is_there: bool,
    /// Its transaction has not ended.
    pub(crate) is_open: bool,
}

impl Operation for FindSteps {
    type Output = Vec<FoundStep>;
    const TEXT: Text = sql!("find_steps").plain_call(&["name", "is_there", "is_open"]);
    const DOING: &'static str = "checking that earlier steps were committed";

    fn params(&self) -> Vec<Param<'_>> {
        let steps: Vec<_> = self.steps.iter().collect();
        vec![
            param(self.job),
            column(&steps, |(name, _)| &**name),
            column(&steps, |(_, writer)| writer.xid),
            column(&steps, |(_, writer)| writer.row_xid),
            param(self.reads_journal),
        ]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| {
            Ok(FoundStep { name: get(row, "name")?, is_there: get(row, "is_there")?, is_open: get(row, "is_open")? })
        })
    }

    fn should_retry(&self, found: &Self::Output) -> bool {
        self.is_patient && found.iter().any(|step| step.is_open)
    }
}

/// An entry of the journal that a requeue takes out of the replay.
#[derive(Clone, Debug)]
pub(crate) struct Forgotten {
    pub(crate) entry: i64,
    pub(crate) mark: Json,
}
