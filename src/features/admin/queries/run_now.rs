//! Making jobs ready before their time.

use crate::features::admin::outcomes::RunNowOutcome;
use crate::features::admin::queries::touch::{self, Touch, Touched};
use crate::job::info::JobStatus;
use crate::sql::prelude::*;

#[derive(Clone, Debug)]
pub(crate) struct RunNow(pub(crate) Touch);

/// Lets waiting workflows run their handlers again. Their waits go on.
#[derive(Clone, Debug)]
pub(crate) struct Replay(pub(crate) Touch);

/// Ends the backoff of jobs whose last run the caller has seen fail. Their sleeps go on.
#[derive(Clone, Debug)]
pub(crate) struct EndBackoff(pub(crate) Touch);

/// Which waits end.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Ends {
    Nothing,
    /// Delays and backoffs.
    Delays,
    /// Sleeps, too.
    Sleeps,
}

fn params(touch: &Touch, ends: Ends) -> Vec<Param<'_>> {
    let may_touch = touch.statuses.contains(&JobStatus::Pending);
    vec![
        param(&touch.ids),
        param(ends == Ends::Sleeps),
        param(ends == Ends::Nothing),
        touch.runs_param(),
        param(may_touch),
    ]
}

type Answers = Vec<(i64, Touched<RunNowOutcome>)>;

fn answers(rows: &[Row]) -> Result<Answers, ReadError> {
    each(rows, |row| {
        let answer = match get::<i16>(row, "answer")? {
            code::run_now::READY => Touched::Outcome(RunNowOutcome::Ready, Some(get(row, "kind")?)),
            code::run_now::ALREADY_READY => Touched::Outcome(RunNowOutcome::AlreadyReady, None),
            code::run_now::RUNNING => Touched::Outcome(RunNowOutcome::Running, None),
            code::run_now::ALREADY_FINISHED => Touched::Outcome(RunNowOutcome::AlreadyFinished, None),
            code::run_now::NOT_FOUND => Touched::Outcome(RunNowOutcome::NotFound, None),
            code::run_now::BUSY => Touched::Busy,
            code::run_now::OTHER_STATUS => Touched::OtherStatus,
            other => return Err(ReadError::new(format!("answer {other} of making jobs ready"))),
        };
        Ok((get(row, "job")?, answer))
    })
}

impl Operation for RunNow {
    type Output = Answers;
    const TEXT: Text = sql!("run_now");
    const DOING: &'static str = "making jobs ready";
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        // Only a call for one job is patient.
        params(&self.0, if self.0.patient { Ends::Sleeps } else { Ends::Delays })
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        answers(rows)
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

impl Operation for Replay {
    type Output = Answers;
    const TEXT: Text = RunNow::TEXT;
    const DOING: &'static str = "replaying jobs";
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        params(&self.0, Ends::Nothing)
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        answers(rows)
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

impl Operation for EndBackoff {
    type Output = Answers;
    const TEXT: Text = RunNow::TEXT;
    const DOING: &'static str = "retrying";
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        params(&self.0, Ends::Delays)
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        answers(rows)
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
