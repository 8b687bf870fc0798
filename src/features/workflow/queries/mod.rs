//! The steps of a job, and the signals for it.

use std::sync::Arc;
use std::time::SystemTime;

use tokio_postgres::types::Json as AsJson;

use crate::connection::batch_size::PORTION;
use crate::features::admin::queries::find::job_info;
use crate::features::enqueue::queries::columns;
use crate::job::id::RunId;
use crate::job::info::JobInfo;
use crate::job::journal::JournalEvent;
use crate::job::submit::NewJob;
use crate::sql::prelude::*;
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
    pub(crate) event: JournalEvent,
    /// The name of a step or a signal, or the note of a pause.
    pub(crate) name: String,
    /// `None` means that the job has stopped waiting for this signal.
    pub(crate) result: Option<Json>,
    pub(crate) at: SystemTime,
}

impl Operation for ReadSteps {
    type Output = StepsPage;
    const TEXT: Text = sql!("steps");

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(self.job), param(self.after), param(i64::from(PORTION))]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let last = rows.last().filter(|row| get(row, "more").unwrap_or_default());
        Ok(StepsPage { entries: each(rows, step_entry)?, next: last.map(|row| get(row, "entry")).transpose()? })
    }
}

fn step_entry(row: &Row) -> Result<StepEntry, ReadError> {
    let event: i16 = get(row, "event")?;
    Ok(StepEntry {
        event: JournalEvent::from_code(event).ok_or_else(|| ReadError::new(format!("event is {event}")))?,
        name: get(row, "name")?,
        result: json(row, "result")?,
        at: get(row, "at")?,
    })
}

/// Asks whether these runs still have their jobs.
#[derive(Clone, Debug)]
pub(crate) struct CheckClaims {
    pub(crate) worker: Arc<str>,
    pub(crate) runs: Vec<RunId>,
}

/// A run's claim, as the server sees it.
#[derive(Clone, Copy, Debug)]
pub(crate) enum ClaimState {
    /// With the seconds that are left of the lease. They are negative if it has expired.
    Held(f64),
    Cancelled,
    Lost,
}

impl Operation for CheckClaims {
    /// In the order of the request.
    type Output = Vec<ClaimState>;
    const TEXT: Text = sql!("check_claims");
    const DOING: &'static str = "checking the claim before a step";

    fn params(&self) -> Vec<Param<'_>> {
        [param(&*self.worker)].into_iter().chain(runs(&self.runs)).collect()
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| {
            Ok(match (get(row, "lease")?, get(row, "cancelled")?) {
                (None, _) => ClaimState::Lost,
                (Some(_), true) => ClaimState::Cancelled,
                (Some(lease), false) => ClaimState::Held(lease),
            })
        })
    }
}

/// A result to store, or the end of a wait without one.
#[derive(Clone, Debug)]
pub(crate) struct StepResult {
    pub(crate) id: RunId,
    pub(crate) name: Arc<str>,
    pub(crate) result: Option<Json>,
}

#[derive(Clone, Debug)]
pub(crate) struct StoreSteps {
    pub(crate) worker: Arc<str>,
    pub(crate) steps: Vec<StepResult>,
}

/// The answer to one result of a step.
#[derive(Clone, Debug)]
pub(crate) enum StepAnswer {
    Stored,
    /// This was stored before.
    Earlier(Option<Json>),
    /// The job is not this run's any more.
    Lost,
    /// Another transaction has just stored it. Ask again to read it.
    Again,
}

impl Operation for StoreSteps {
    /// In the order of the request.
    type Output = Vec<StepAnswer>;
    const TEXT: Text = sql!("store_steps");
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
        ]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, step_answer)
    }
}

fn step_answer(row: &Row) -> Result<StepAnswer, ReadError> {
    match get::<i16>(row, "answer")? {
        0 => Ok(StepAnswer::Stored),
        1 => Ok(StepAnswer::Earlier(json(row, "result")?)),
        2 => Ok(StepAnswer::Lost),
        3 => Ok(StepAnswer::Again),
        other => Err(ReadError::new(format!("answer {other} of a step"))),
    }
}

#[derive(Clone, Debug)]
pub(crate) struct SendSignal {
    pub(crate) job: i64,
    pub(crate) name: String,
    pub(crate) value: Json,
}

/// The result of [`signal`](crate::blocking::Queue::signal).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum SignalOutcome {
    /// The signal is stored. If the job waits for it, the job goes on now.
    Sent,
    /// The job has this signal already, or it has stopped waiting. The first one counts.
    NotNeeded,
    /// The job had ended before. Nothing was changed.
    AlreadyFinished,
    /// There is no such job.
    NotFound,
}

impl Operation for SendSignal {
    type Output = SignalOutcome;
    const TEXT: Text = sql!("signal");
    const DOING: &'static str = "sending a signal";
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(self.job), param(&self.name), param(AsJson(&*self.value))]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        Ok(match get::<i16>(only(rows)?, "answer")? {
            0 => SignalOutcome::Sent,
            1 => SignalOutcome::NotNeeded,
            2 => SignalOutcome::AlreadyFinished,
            3 => SignalOutcome::NotFound,
            other => return Err(ReadError::new(format!("answer {other} of a signal"))),
        })
    }

    fn announce(&self, answer: &Self::Output, news: &mut News) {
        if let SignalOutcome::Sent | SignalOutcome::NotNeeded = answer {
            news.may_go_on.insert(self.job);
        }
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

/// Makes jobs ready that wait for something that is there.
#[derive(Clone, Debug)]
pub(crate) struct Wake {
    pub(crate) jobs: Vec<i64>,
    /// Also those that were missed within so many seconds.
    pub(crate) look_back: f64,
    /// Wait for locked rows, instead of skipping them.
    pub(crate) waits: bool,
}

impl Operation for Wake {
    /// Jobs that have become ready, with their kinds. Those that were skipped have none.
    type Output = Vec<(i64, Option<String>)>;
    const TEXT: Text = sql!("wake");
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&self.jobs), param(seconds(self.look_back)), param(self.waits)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| Ok((get(row, "job")?, get(row, "kind")?)))
    }
}

/// Enqueues the children of a job.
#[derive(Clone, Debug)]
pub(crate) struct StoreChildren {
    pub(crate) worker: Arc<str>,
    pub(crate) id: RunId,
    pub(crate) name: Arc<str>,
    pub(crate) jobs: Arc<Vec<NewJob>>,
}

impl Operation for StoreChildren {
    /// With the kinds of the new jobs.
    type Output = (StepAnswer, Vec<String>);
    const TEXT: Text = sql!("store_children");
    const DOING: &'static str = "storing children";
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        let step = [param(&*self.worker), param(self.id.job), param(self.id.run), param(&*self.name)];
        step.into_iter().chain(columns(&self.jobs.iter().collect::<Vec<_>>())).collect()
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let row = only(rows)?;
        // The caller needs their ids, also if an earlier attempt has stored them.
        let answer = match step_answer(row)? {
            StepAnswer::Stored => StepAnswer::Earlier(json(row, "result")?),
            other => other,
        };
        Ok((answer, get(row, "kinds")?))
    }
}

/// The children of a job that have ended.
#[derive(Clone, Debug)]
pub(crate) struct ReadChildren {
    pub(crate) parent: i64,
    pub(crate) first: i64,
    pub(crate) last: i64,
    /// The last one of the part before; 0 for the first part.
    pub(crate) after: i64,
    /// If one is dead, the others are to be cancelled.
    pub(crate) or_cancel: bool,
}

/// A part of the children of a job that have ended.
#[derive(Debug, Default)]
pub(crate) struct ChildrenPage {
    /// Some have not ended.
    pub(crate) wait: bool,
    /// One is dead, and some have not ended.
    pub(crate) has_dead: bool,
    /// Those that have not ended, if they are to be cancelled.
    pub(crate) rest: Vec<i64>,
    /// In the order in which they were enqueued.
    pub(crate) jobs: Vec<JobInfo>,
    /// There are more, behind this one.
    pub(crate) next: Option<i64>,
}

impl Operation for ReadChildren {
    type Output = ChildrenPage;
    const TEXT: Text = sql!("children");

    fn params(&self) -> Vec<Param<'_>> {
        let room = i64::from(PORTION);
        let [parent, first, last, after] = [self.parent, self.first, self.last, self.after].map(param);
        vec![parent, first, last, after, param(room), param(self.or_cancel)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let first = rows.first().ok_or_else(|| ReadError::new("no answer about children"))?;
        let mut page = ChildrenPage {
            wait: get(first, "waits")?,
            has_dead: get(first, "dead")?,
            rest: get::<Option<Vec<i64>>>(first, "rest")?.unwrap_or_default(),
            ..ChildrenPage::default()
        };
        for row in rows {
            if get::<Option<i64>>(row, "id")?.is_some() {
                page.jobs.push(job_info(row)?);
            }
        }
        let has_more: bool = get(first, "more")?;
        page.next = page.jobs.last().filter(|_| has_more).map(|job| job.id.get());
        Ok(page)
    }
}

/// Deletes the completed children of jobs that were deleted themselves.
#[derive(Clone, Debug)]
pub(crate) struct ForgetChildren(pub(crate) Vec<i64>);

impl Operation for ForgetChildren {
    type Output = ();
    const TEXT: Text = sql!("forget_children");
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&self.0)]
    }

    fn read(&self, _: &[Row]) -> Result<Self::Output, ReadError> {
        Ok(())
    }
}
