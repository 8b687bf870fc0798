//! Making finished jobs pending again.

use tokio_postgres::types::Json as AsJson;

use crate::features::admin::outcomes::RequeueOutcome;
use crate::features::admin::queries::touch::{self, Touch, Touched};
use crate::handler::queries::steps::Forgotten;
use crate::job::id::JobId;
use crate::sql::prelude::*;

const LOCK_KEYS: Text = sql!("lock_keys");

/// Only a call for one job brings back a dead job that was cancelled.
#[derive(Clone, Debug)]
pub(crate) struct Requeue(pub(crate) Touch);

/// Requeues jobs, but none becomes due before the end of a delay in which it was cancelled.
#[derive(Clone, Debug)]
pub(crate) struct BringBack {
    pub(crate) touch: Touch,
    /// The jobs whose cancel the caller has seen. No other cancelled job comes back.
    pub(crate) uncancelled: Vec<i64>,
}

#[derive(Debug)]
pub(crate) struct BroughtBack {
    pub(crate) answers: Answers,
    /// For each answer, the seconds until its job is due.
    due_in: Vec<Option<f64>>,
}

/// Requeues one job, and forgets entries of its journal in the same statement.
#[derive(Clone, Debug)]
pub(crate) struct RequeueFrom {
    pub(crate) touch: Touch,
    pub(crate) forgotten: Vec<Forgotten>,
    /// Only finds out whether the job could come back. A bulk call also remembers the newest job of each dedup key.
    pub(crate) is_dry_run: bool,
}

type Answers = Vec<(i64, Touched<RequeueOutcome>)>;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Mode<'a> {
    DueNow,
    KeepsDelays { uncancelled: &'a [i64] },
    DryRun,
}

fn commands<'a>(touch: &'a Touch, forgotten: &'a [Forgotten], mode: Mode<'_>) -> Vec<Command<'a>> {
    let Touch { ids, statuses, by, .. } = touch;
    let forgotten: Vec<&Forgotten> = forgotten.iter().collect();
    let uncancelled = match mode {
        Mode::KeepsDelays { uncancelled } => uncancelled.to_vec(),
        Mode::DueNow if !touch.patient => Vec::new(),
        Mode::DueNow | Mode::DryRun => ids.clone(),
    };
    let params = vec![
        param(ids),
        codes(statuses),
        param(by.as_deref()),
        touch.runs_param(),
        column(&forgotten, |it| it.entry),
        column(&forgotten, |it| AsJson(&*it.mark)),
        param(!touch.patient),
        param(mode == Mode::DryRun),
        param(matches!(mode, Mode::KeepsDelays { .. })),
        param(uncancelled),
    ];
    vec![Command::new(LOCK_KEYS, vec![param(ids), param(!touch.patient)]), Command::new(Requeue::TEXT, params)]
}

fn answers(rows: &[Row]) -> Result<Answers, ReadError> {
    each(rows, |row| {
        let answer = match get::<i16>(row, "answer")? {
            code::requeue::REQUEUED => Touched::Outcome(RequeueOutcome::Requeued, Some(get(row, "kind")?)),
            code::requeue::NOT_FINISHED => Touched::Outcome(RequeueOutcome::NotFinished, None),
            code::requeue::NOT_FOUND => Touched::Outcome(RequeueOutcome::NotFound, None),
            code::requeue::CONFLICT => Touched::Outcome(RequeueOutcome::Conflict(JobId(get(row, "other")?)), None),
            code::requeue::BUSY => Touched::Busy,
            code::requeue::OTHER_STATUS => Touched::OtherStatus,
            other => return Err(ReadError::new(format!("answer {other} of requeueing"))),
        };
        Ok((get(row, "job")?, answer))
    })
}

impl Operation for Requeue {
    type Output = Answers;
    const TEXT: Text = sql!("requeue");
    const DOING: &'static str = "requeueing";
    const WRITES: bool = true;

    fn commands(&self) -> Vec<Command<'_>> {
        commands(&self.0, &[], Mode::DueNow)
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        answers(rows)
    }

    fn should_retry(&self, answers: &Self::Output) -> bool {
        self.0.should_retry(answers)
    }

    fn is_batch(&self) -> bool {
        !self.0.patient
    }

    fn announce(&self, answers: &Self::Output, news: &mut News) {
        touch::announce(answers, news);
    }
}

impl Operation for BringBack {
    type Output = BroughtBack;
    const TEXT: Text = Requeue::TEXT;
    const DOING: &'static str = Requeue::DOING;
    const WRITES: bool = true;

    fn commands(&self) -> Vec<Command<'_>> {
        commands(&self.touch, &[], Mode::KeepsDelays { uncancelled: &self.uncancelled })
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        Ok(BroughtBack { answers: answers(rows)?, due_in: each(rows, |row| wait(row, "due_in"))? })
    }

    fn should_retry(&self, back: &Self::Output) -> bool {
        self.touch.should_retry(&back.answers)
    }

    fn is_batch(&self) -> bool {
        !self.touch.patient
    }

    fn announce(&self, back: &Self::Output, news: &mut News) {
        for ((_, answer), due_in) in back.answers.iter().zip(&back.due_in) {
            if let Touched::Outcome(_, Some(kind)) = answer {
                news.add_job(kind, due_in.unwrap_or(0.0));
            }
        }
    }
}

impl Operation for RequeueFrom {
    type Output = Answers;
    const TEXT: Text = Requeue::TEXT;
    const DOING: &'static str = Requeue::DOING;
    const WRITES: bool = true;

    fn commands(&self) -> Vec<Command<'_>> {
        commands(&self.touch, &self.forgotten, if self.is_dry_run { Mode::DryRun } else { Mode::DueNow })
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        answers(rows)
    }

    fn should_retry(&self, answers: &Self::Output) -> bool {
        self.touch.should_retry(answers)
    }

    fn announce(&self, answers: &Self::Output, news: &mut News) {
        if !self.is_dry_run {
            touch::announce(answers, news);
        }
    }
}
