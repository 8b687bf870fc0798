//! Making finished jobs pending again.

use crate::features::admin::outcomes::RequeueOutcome;
use crate::features::admin::queries::touch::{self, Touch, Touched};
use crate::job::id::JobId;
use crate::sql::prelude::*;

const LOCK_KEYS: Text = sql!("lock_keys");

#[derive(Clone, Debug)]
pub(crate) struct Requeue(pub(crate) Touch);

impl Operation for Requeue {
    type Output = Vec<(i64, Touched<RequeueOutcome>)>;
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
                0 => Touched::Outcome(RequeueOutcome::Requeued, Some(get(row, "kind")?)),
                1 => Touched::Outcome(RequeueOutcome::NotFinished, None),
                2 => Touched::Outcome(RequeueOutcome::NotFound, None),
                3 => Touched::Outcome(RequeueOutcome::Conflict(JobId(get(row, "other")?)), None),
                4 => Touched::Busy,
                5 => Touched::OtherStatus,
                other => return Err(ReadError::new(format!("answer {other} of requeueing"))),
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
