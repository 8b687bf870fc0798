//! Making jobs ready before their time.

use crate::features::admin::queries::cancel::Touch;
use crate::sql::prelude::*;

#[derive(Clone, Debug)]
pub(crate) struct RunNow(pub(crate) Touch);

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum RunNowAnswer {
    /// With its kind, to notify those who wait for it.
    Ready(String),
    WasReady,
    Claimed,
    Finished,
    NotThere,
    Busy,
}

impl Operation for RunNow {
    type Output = Vec<(i64, RunNowAnswer)>;
    const TEXT: Text = sql!("run_now");
    const DOING: &'static str = "making jobs ready";
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&self.0.ids)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| {
            let answer = match get::<i16>(row, "answer")? {
                0 => RunNowAnswer::Ready(get(row, "kind")?),
                1 => RunNowAnswer::WasReady,
                2 => RunNowAnswer::Claimed,
                3 => RunNowAnswer::Finished,
                4 => RunNowAnswer::NotThere,
                5 => RunNowAnswer::Busy,
                other => return Err(ReadError::new(format!("answer {other} of making jobs ready"))),
            };
            Ok((get(row, "job")?, answer))
        })
    }

    fn should_retry(&self, answers: &Self::Output) -> bool {
        self.0.patient && answers.iter().any(|(_, answer)| *answer == RunNowAnswer::Busy)
    }

    fn is_batch(&self) -> bool {
        !self.0.patient
    }

    fn announce(&self, answers: &Self::Output, news: &mut News) {
        for (_, answer) in answers {
            if let RunNowAnswer::Ready(kind) = answer {
                news.add_job(kind, 0.0);
            }
        }
    }
}
