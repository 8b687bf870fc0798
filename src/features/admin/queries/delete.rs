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
                0 => Touched::Outcome(DeleteOutcome::Deleted, get(row, "held_up")?),
                1 => Touched::Outcome(DeleteOutcome::NotFinished, None),
                2 => Touched::Outcome(DeleteOutcome::NotFound, None),
                3 => Touched::Busy,
                4 => Touched::OtherStatus,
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

    fn announce(&self, answers: &Self::Output, news: &mut News) {
        touch::announce(answers, news);
    }
}
