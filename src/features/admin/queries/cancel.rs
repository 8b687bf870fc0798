//! Cancelling jobs.

use crate::job::info::JobStatus;
use crate::sql::prelude::*;

/// Jobs to change.
#[derive(Clone, Debug)]
pub(crate) struct Touch {
    pub(crate) ids: Vec<i64>,
    /// Jobs of other statuses stay as they are.
    pub(crate) statuses: Vec<JobStatus>,
    /// The caller wants an answer about one job, so ask again while its row is busy.
    pub(crate) patient: bool,
    /// The user who does it, for the journal.
    pub(crate) by: Option<String>,
}

#[derive(Clone, Debug)]
pub(crate) struct Cancel(pub(crate) Touch);

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum CancelAnswer {
    /// With its kind if it may have held up others of its lane, to notify those who wait for them.
    Cancelled(Option<String>),
    Requested,
    Finished,
    NotThere,
    Busy,
    NotTouched,
    /// It waits for a job that was cancelled.
    MayGoOn,
}

impl Operation for Cancel {
    type Output = Vec<(i64, CancelAnswer)>;
    const TEXT: Text = sql!("cancel");
    const DOING: &'static str = "cancelling";
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        let may = |status| param(self.0.statuses.contains(&status));
        vec![param(&self.0.ids), may(JobStatus::Pending), may(JobStatus::Claimed), param(self.0.by.as_deref())]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| {
            let answer = match get::<i16>(row, "answer")? {
                0 => CancelAnswer::Cancelled(get(row, "held_up")?),
                1 => CancelAnswer::Requested,
                2 => CancelAnswer::Finished,
                3 => CancelAnswer::NotThere,
                4 => CancelAnswer::Busy,
                5 => CancelAnswer::NotTouched,
                6 => CancelAnswer::MayGoOn,
                other => return Err(ReadError::new(format!("answer {other} of cancelling"))),
            };
            Ok((get(row, "job")?, answer))
        })
    }

    fn should_retry(&self, answers: &Self::Output) -> bool {
        self.0.patient && answers.iter().any(|(_, answer)| *answer == CancelAnswer::Busy)
    }

    fn is_batch(&self) -> bool {
        !self.0.patient
    }

    fn announce(&self, answers: &Self::Output, news: &mut News) {
        for (id, answer) in answers {
            match answer {
                CancelAnswer::Requested => _ = news.cancelled.insert(*id),
                CancelAnswer::Cancelled(Some(kind)) => news.add_job(kind, 0.0),
                CancelAnswer::MayGoOn => _ = news.may_go_on.insert(*id),
                _ => {}
            }
        }
    }
}
