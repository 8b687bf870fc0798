//! Deleting finished jobs that an operator has chosen.

use crate::features::admin::queries::cancel::Touch;
use crate::sql::prelude::*;

#[derive(Clone, Debug)]
pub(crate) struct Delete(pub(crate) Touch);

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum DeleteAnswer {
    /// With its kind if it may have stopped its lane, to notify those who wait for it.
    Deleted(Option<String>),
    NotFinished,
    NotThere,
    Busy,
    NotTouched,
}

impl Operation for Delete {
    type Output = Vec<(i64, DeleteAnswer)>;
    const TEXT: Text = sql!("delete");
    const DOING: &'static str = "deleting jobs";
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&self.0.ids), codes(&self.0.statuses)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| {
            let answer = match get::<i16>(row, "answer")? {
                0 => DeleteAnswer::Deleted(get(row, "held_up")?),
                1 => DeleteAnswer::NotFinished,
                2 => DeleteAnswer::NotThere,
                3 => DeleteAnswer::Busy,
                4 => DeleteAnswer::NotTouched,
                other => return Err(ReadError::new(format!("answer {other} of deleting"))),
            };
            Ok((get(row, "job")?, answer))
        })
    }

    fn should_retry(&self, answers: &Self::Output) -> bool {
        self.0.patient && answers.iter().any(|(_, answer)| *answer == DeleteAnswer::Busy)
    }

    fn is_batch(&self) -> bool {
        !self.0.patient
    }

    fn announce(&self, answers: &Self::Output, news: &mut News) {
        for (_, answer) in answers {
            if let DeleteAnswer::Deleted(Some(kind)) = answer {
                news.add_job(kind, 0.0);
            }
        }
    }
}
