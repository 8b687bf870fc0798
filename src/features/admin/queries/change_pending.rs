//! Changing the priority or the due time of pending jobs.

use std::time::Duration;

use crate::features::admin::outcomes::ChangeOutcome;
use crate::features::admin::queries::touch::{Touch, Touched};
use crate::job::info::JobStatus;
use crate::job::task::Priority;
use crate::sql::prelude::*;

#[derive(Clone, Debug)]
pub(crate) struct ChangePending {
    pub(crate) touch: Touch,
    pub(crate) change: PendingChange,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum PendingChange {
    Priority(Priority),
    Postpone(Duration),
}

#[derive(Debug)]
pub(crate) struct ChangePendingReply {
    pub(crate) answers: Vec<(i64, Touched<ChangeOutcome>)>,
    /// The kind of each changed job, and the seconds until it is due.
    changed: Vec<(String, f64)>,
}

impl AsRef<[(i64, Touched<ChangeOutcome>)]> for ChangePendingReply {
    fn as_ref(&self) -> &[(i64, Touched<ChangeOutcome>)] {
        &self.answers
    }
}

impl Operation for ChangePending {
    type Output = ChangePendingReply;
    const TEXT: Text = sql!("change_pending");
    const DOING: &'static str = "changing pending jobs";
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        let (priority, delay) = match self.change {
            PendingChange::Priority(priority) => (Some(priority.code()), None),
            PendingChange::Postpone(delay) => (None, Some(seconds(delay.as_secs_f64()))),
        };
        let may_touch = self.touch.statuses.contains(&JobStatus::Pending);
        vec![param(&self.touch.ids), self.touch.runs_param(), param(may_touch), param(priority), param(delay)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let mut reply = ChangePendingReply { answers: Vec::new(), changed: Vec::new() };
        for row in rows {
            reply.answers.push((get(row, "job")?, answer(row)?));
            if let Some(due_in) = get(row, "due_in")? {
                reply.changed.push((get(row, "kind")?, due_in));
            }
        }
        Ok(reply)
    }

    fn should_retry(&self, reply: &Self::Output) -> bool {
        self.touch.should_retry(&reply.answers)
    }

    fn is_batch(&self) -> bool {
        !self.touch.patient
    }

    fn announce(&self, reply: &Self::Output, notifications: &mut PendingNotifications) {
        for (kind, due_in) in &reply.changed {
            notifications.add_job(kind, *due_in);
        }
    }
}

fn answer(row: &Row) -> Result<Touched<ChangeOutcome>, ReadError> {
    let outcome = match get::<i16>(row, "answer")? {
        code::change::CHANGED => ChangeOutcome::Changed,
        code::change::UNCHANGED => ChangeOutcome::Unchanged,
        code::change::RUNNING => ChangeOutcome::Running,
        code::change::HAS_BEGUN => ChangeOutcome::HasBegun,
        code::change::ALREADY_FINISHED => ChangeOutcome::AlreadyFinished,
        code::change::NOT_FOUND => ChangeOutcome::NotFound,
        code::change::BUSY => return Ok(Touched::Busy),
        code::change::OTHER_STATUS => return Ok(Touched::OtherStatus),
        other => return Err(ReadError::new(format!("answer {other} of changing pending jobs"))),
    };
    Ok(Touched::Outcome(outcome, None))
}
