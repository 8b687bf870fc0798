//! Cancelling jobs.

use crate::features::admin::outcomes::CancelOutcome;
use crate::features::admin::queries::touch::{self, Touch, Touched};
use crate::job::info::JobStatus;
use crate::sql::prelude::*;

#[derive(Clone, Debug)]
pub(crate) struct Cancel(pub(crate) Touch);

impl Operation for Cancel {
    type Output = Vec<(i64, Touched<CancelOutcome>)>;
    const TEXT: Text = sql!("cancel");
    const DOING: &'static str = "cancelling";
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        params(&self.0, self.0.patient)
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| {
            let answer = match get::<i16>(row, "answer")? {
                code::cancel::CANCELLED => Touched::Outcome(CancelOutcome::Cancelled, get(row, "held_up")?),
                code::cancel::REQUESTED | code::cancel::BUSY_DESCENDANT => {
                    Touched::Outcome(CancelOutcome::Requested, None)
                }
                code::cancel::ALREADY_FINISHED => Touched::Outcome(CancelOutcome::AlreadyFinished, None),
                code::cancel::NOT_FOUND => Touched::Outcome(CancelOutcome::NotFound, None),
                code::cancel::BUSY => Touched::Busy,
                code::cancel::OTHER_STATUS => Touched::OtherStatus,
                code::cancel::PARENT_MAY_GO_ON => Touched::MayGoOn,
                other => return Err(ReadError::new(format!("answer {other} of cancelling"))),
            };
            Ok((get(row, "job")?, answer))
        })
    }

    fn should_retry(&self, answers: &Self::Output) -> bool {
        self.0.should_retry(answers)
    }

    fn is_batch(&self) -> bool {
        !self.0.patient
    }

    fn announce(&self, answers: &Self::Output, notifications: &mut PendingNotifications) {
        touch::announce(answers, notifications);
        let running = answers.iter().filter(|(_, answer)| *answer == Touched::Outcome(CancelOutcome::Requested, None));
        notifications.cancelled.extend(running.map(|(id, _)| id));
    }
}

fn params(touch: &Touch, are_alone: bool) -> Vec<Param<'_>> {
    let may = |status| param(touch.statuses.contains(&status));
    vec![
        param(&touch.ids),
        may(JobStatus::Pending),
        may(JobStatus::Claimed),
        param(touch.by.as_deref()),
        param(are_alone),
    ]
}

/// Cancels jobs that a filter has chosen.
#[derive(Debug)]
pub(crate) struct CancelBatch {
    pub(crate) cancel: Cancel,
    /// The filter does not match their parents.
    pub(crate) are_alone: bool,
    /// The filter would match each job that their runs enqueue in their lanes.
    pub(crate) takes_all_kinds: bool,
}

impl Operation for CancelBatch {
    type Output = <Cancel as Operation>::Output;
    const TEXT: Text = Cancel::TEXT;
    const DOING: &'static str = Cancel::DOING;
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        params(&self.cancel.0, self.are_alone)
    }

    fn commands(&self) -> Vec<Command<'_>> {
        let mut commands = vec![Command::new(Self::TEXT, self.params())];
        if self.takes_all_kinds {
            commands.push(Command::new(sql!("cancel_all_kinds"), vec![param(&self.cancel.0.ids)]));
        }
        commands
    }

    fn read_all(&self, results: &[Vec<Row>]) -> Result<Self::Output, ReadError> {
        self.read(results.first().ok_or_else(|| ReadError::new("no result"))?)
    }

    fn is_batch(&self) -> bool {
        true
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        self.cancel.read(rows)
    }

    fn announce(&self, answers: &Self::Output, notifications: &mut PendingNotifications) {
        self.cancel.announce(answers, notifications);
    }
}

/// Waits until the next rounds of these cancelled runs are committed or rolled back. It answers
/// only about the jobs for which that is still open.
#[derive(Clone, Debug)]
pub(crate) struct OpenRounds(pub(crate) Touch);

impl Operation for OpenRounds {
    type Output = <Cancel as Operation>::Output;
    const TEXT: Text = sql!("open_rounds");
    const DOING: &'static str = "waiting for the transaction in which a cancelled job has enqueued its next round";
    // Citus has to take the locks where the enqueue has taken them.
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&self.0.ids)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| Ok((get(row, "id")?, Touched::Busy)))
    }

    fn should_retry(&self, answers: &Self::Output) -> bool {
        self.0.should_retry(answers)
    }
}
