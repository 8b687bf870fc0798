//! Making finished jobs pending again.

use tokio_postgres::types::Json as AsJson;

use super::follow_ups::{self, Withdrawn};
use crate::features::admin::queries::touch::{Touch, Touched};
use crate::features::retry::outcomes::RequeueOutcome;
use crate::handler::queries::steps::Forgotten;
use crate::job::id::JobId;
use crate::sql::prelude::*;

const LOCK_KEYS: Text = sql!("lock_keys");

#[derive(Clone, Debug)]
pub(crate) struct Requeue {
    pub(crate) touch: Touch,
    /// The jobs whose cancel the caller has seen. No other dead job that was cancelled comes back.
    uncancelled: Vec<i64>,
    forgotten: Vec<Forgotten>,
    mode: Mode,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Mode {
    DueNow,
    KeepsDelays,
    DryRun,
}

type Answers = Vec<(i64, Touched<RequeueOutcome>)>;

#[derive(Debug)]
pub(crate) struct Requeued {
    pub(crate) answers: Answers,
    /// For each answer, the seconds until its job is due.
    due_in: Vec<Option<f64>>,
    withdrawn: Vec<Withdrawn>,
}

impl AsRef<[(i64, Touched<RequeueOutcome>)]> for Requeued {
    fn as_ref(&self) -> &[(i64, Touched<RequeueOutcome>)] {
        &self.answers
    }
}

#[cfg(test)]
impl Requeued {
    pub(crate) fn due_now(answers: Answers) -> Self {
        Self { due_in: vec![None; answers.len()], answers, withdrawn: Vec::new() }
    }
}

impl Requeue {
    /// Only a call for one job, which is patient, brings back a dead job that was cancelled.
    pub(crate) fn new(touch: Touch) -> Self {
        let uncancelled = if touch.patient { touch.ids.clone() } else { Vec::new() };
        Self { touch, uncancelled, forgotten: Vec::new(), mode: Mode::DueNow }
    }

    /// For one job. The same statement forgets these entries of its journal.
    pub(crate) fn forgetting(touch: Touch, forgotten: Vec<Forgotten>) -> Self {
        Self { forgotten, ..Self::new(touch) }
    }

    /// No job becomes due before the end of a delay in which it was cancelled. Of all cancelled jobs, only `uncancelled` come back.
    pub(crate) fn keeping_delays(touch: Touch, uncancelled: Vec<i64>) -> Self {
        Self { uncancelled, mode: Mode::KeepsDelays, ..Self::new(touch) }
    }

    /// Only finds out whether the jobs could come back. A bulk call also remembers the newest job of each dedup key.
    pub(crate) fn dry_run(touch: Touch) -> Self {
        Self { uncancelled: touch.ids.clone(), mode: Mode::DryRun, ..Self::new(touch) }
    }
}

impl Operation for Requeue {
    type Output = Requeued;
    const TEXT: Text = sql!("requeue");
    const DOING: &'static str = "requeueing";
    const WRITES: bool = true;

    fn commands(&self) -> Vec<Command<'_>> {
        let Touch { ids, statuses, by, patient, .. } = &self.touch;
        let is_bulk = !patient;
        let forgotten: Vec<&Forgotten> = self.forgotten.iter().collect();
        let params = vec![
            param(ids),
            codes(statuses),
            param(by.as_deref()),
            self.touch.runs_param(),
            column(&forgotten, |it| it.entry),
            column(&forgotten, |it| AsJson(&*it.mark)),
            param(is_bulk),
            param(self.mode == Mode::DryRun),
            param(self.mode == Mode::KeepsDelays),
            param(&self.uncancelled),
        ];
        vec![
            Command::new(LOCK_KEYS, vec![param(ids), param(is_bulk)]),
            follow_ups::lock(),
            Command::new(Self::TEXT, params),
            follow_ups::withdraw(if self.mode == Mode::DryRun { &[] } else { ids }, is_bulk),
        ]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        Ok(Requeued { answers: answers(rows)?, due_in: each(rows, |row| wait(row, "due_in"))?, withdrawn: Vec::new() })
    }

    fn read_all(&self, results: &[Vec<Row>]) -> Result<Self::Output, ReadError> {
        let [.., requeued, withdrawn] = results else {
            return Err(ReadError::new(format!("{} results of requeueing", results.len())));
        };
        let mut done = Requeued { withdrawn: each(withdrawn, Withdrawn::read)?, ..self.read(requeued)? };
        done.withdrawn.iter().for_each(|follow_up| follow_up.correct(&mut done.answers));
        Ok(done)
    }

    fn should_retry(&self, requeued: &Self::Output) -> bool {
        self.touch.should_retry(&requeued.answers)
    }

    fn is_batch(&self) -> bool {
        !self.touch.patient && self.mode != Mode::DryRun
    }

    fn announce(&self, requeued: &Self::Output, notifications: &mut PendingNotifications) {
        if self.mode == Mode::DryRun {
            return;
        }
        requeued.withdrawn.iter().for_each(|follow_up| follow_up.announce(notifications));
        for ((_, answer), due_in) in requeued.answers.iter().zip(&requeued.due_in) {
            if let Touched::Outcome(_, Some(kind)) = answer {
                notifications.add_job(kind, due_in.unwrap_or(0.0));
            }
        }
    }
}

fn answers(rows: &[Row]) -> Result<Answers, ReadError> {
    each(rows, |row| {
        let answer = match get::<i16>(row, "answer")? {
            code::requeue::REQUEUED => Touched::Outcome(RequeueOutcome::Requeued, Some(get(row, "kind")?)),
            code::requeue::NOT_FINISHED => Touched::Outcome(RequeueOutcome::NotFinished, None),
            code::requeue::NOT_FOUND => Touched::Outcome(RequeueOutcome::NotFound, None),
            code::requeue::CONFLICT => Touched::Outcome(RequeueOutcome::Conflict(JobId(get(row, "other")?)), None),
            code::requeue::EXPIRED => Touched::Outcome(RequeueOutcome::Expired, None),
            code::requeue::BUSY => Touched::Busy,
            code::requeue::OTHER_STATUS => Touched::OtherStatus,
            other => return Err(ReadError::new(format!("answer {other} of requeueing"))),
        };
        Ok((get(row, "job")?, answer))
    })
}
