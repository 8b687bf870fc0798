//! Making finished jobs pending again.

use crate::features::admin::queries::cancel::Touch;
use crate::sql::prelude::*;

const LOCK_KEYS: Text = sql!("lock_keys");

#[derive(Clone, Debug)]
pub(crate) struct Requeue(pub(crate) Touch);

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum RequeueAnswer {
    /// With its kind, to notify those who wait for it.
    Requeued(String),
    NotFinished,
    NotThere,
    Conflict(i64),
    Busy,
    NotTouched,
}

impl Operation for Requeue {
    type Output = Vec<(i64, RequeueAnswer)>;
    const TEXT: Text = sql!("requeue");
    const DOING: &'static str = "requeueing";
    const WRITES: bool = true;

    fn commands(&self) -> Vec<Command<'_>> {
        let Touch { ids, statuses, by, .. } = &self.0;
        let locks = Command::new(LOCK_KEYS, vec![param(ids)]);
        vec![locks, Command::new(Self::TEXT, vec![param(ids), codes(statuses), param(by.as_deref())])]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| {
            let answer = match get::<i16>(row, "answer")? {
                0 => RequeueAnswer::Requeued(get(row, "kind")?),
                1 => RequeueAnswer::NotFinished,
                2 => RequeueAnswer::NotThere,
                3 => RequeueAnswer::Conflict(get(row, "other")?),
                4 => RequeueAnswer::Busy,
                5 => RequeueAnswer::NotTouched,
                other => return Err(ReadError::new(format!("answer {other} of requeueing"))),
            };
            Ok((get(row, "job")?, answer))
        })
    }

    fn should_retry(&self, answers: &Self::Output) -> bool {
        self.0.patient && answers.iter().any(|(_, answer)| *answer == RequeueAnswer::Busy)
    }

    fn is_batch(&self) -> bool {
        !self.0.patient
    }

    fn announce(&self, answers: &Self::Output, news: &mut News) {
        for (_, answer) in answers {
            if let RequeueAnswer::Requeued(kind) = answer {
                news.add_job(kind, 0.0);
            }
        }
    }
}
