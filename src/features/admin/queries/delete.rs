//! Deleting finished jobs that an operator has chosen.

use crate::features::admin::outcomes::DeleteOutcome;
use crate::features::admin::queries::touch::{self, Touch, Touched};
use crate::sql::prelude::*;

#[derive(Clone, Debug)]
pub(crate) struct Delete(pub(crate) Touch);

impl Operation for Delete {
    type Output = Vec<(i64, Touched<DeleteOutcome>)>;
    const TEXT: Text = sql!("delete");
    const DOING: &'static str = "deleting jobs";
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&self.0.ids), codes(&self.0.statuses)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| {
            let answer = match get::<i16>(row, "answer")? {
                code::delete::DELETED => Touched::Outcome(DeleteOutcome::Deleted, get(row, "held_up")?),
                code::delete::NOT_FINISHED => Touched::Outcome(DeleteOutcome::NotFinished, None),
                code::delete::NOT_FOUND => Touched::Outcome(DeleteOutcome::NotFound, None),
                code::delete::BUSY => Touched::Busy,
                code::delete::OTHER_STATUS => Touched::OtherStatus,
                other => return Err(ReadError::new(format!("answer {other} of deleting"))),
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
    }
}
