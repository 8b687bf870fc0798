//! Making jobs ready before their time.

use crate::features::admin::queries::touch::{self, Touch, Touched};
use crate::features::retry::outcomes::RunNowOutcome;
use crate::job::info::JobStatus;
use crate::sql::prelude::*;

#[derive(Clone, Debug)]
pub(crate) struct RunNow {
    pub(crate) touch: Touch,
    ends: Ends,
    doing: &'static str,
}

/// Which waits end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Ends {
    Nothing,
    /// Delays and backoffs.
    Delays,
    /// Sleeps, too.
    Sleeps,
}

impl RunNow {
    /// Only a call for one job, which is patient, ends a sleep.
    pub(crate) fn new(touch: Touch) -> Self {
        let ends = if touch.patient { Ends::Sleeps } else { Ends::Delays };
        Self { touch, ends, doing: "making jobs ready" }
    }

    /// Lets waiting workflows run their handlers again. Their waits go on.
    pub(crate) fn replay(touch: Touch) -> Self {
        Self { touch, ends: Ends::Nothing, doing: "replaying jobs" }
    }

    /// Ends the backoff of jobs whose last run the caller has seen fail. Their sleeps go on.
    pub(crate) fn end_backoff(touch: Touch) -> Self {
        Self { touch, ends: Ends::Delays, doing: "retrying" }
    }
}

impl Operation for RunNow {
    type Output = Vec<(i64, Touched<RunNowOutcome>)>;
    const TEXT: Text = sql!("run_now");
    const WRITES: bool = true;

    fn doing(&self) -> &'static str {
        self.doing
    }

    fn params(&self) -> Vec<Param<'_>> {
        let may_touch = self.touch.statuses.contains(&JobStatus::Pending);
        vec![
            param(&self.touch.ids),
            param(self.ends == Ends::Sleeps),
            param(self.ends == Ends::Nothing),
            self.touch.runs_param(),
            param(may_touch),
        ]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| {
            let answer = match get::<i16>(row, "answer")? {
                code::run_now::READY => Touched::Outcome(RunNowOutcome::Ready, Some(get(row, "kind")?)),
                code::run_now::ALREADY_READY => Touched::Outcome(RunNowOutcome::AlreadyReady, None),
                code::run_now::RUNNING => Touched::Outcome(RunNowOutcome::Running, None),
                code::run_now::ALREADY_FINISHED => Touched::Outcome(RunNowOutcome::AlreadyFinished, None),
                code::run_now::NOT_FOUND => Touched::Outcome(RunNowOutcome::NotFound, None),
                code::run_now::EXPIRED => Touched::Outcome(RunNowOutcome::Expired, None),
                code::run_now::BUSY => Touched::Busy,
                code::run_now::OTHER_STATUS => Touched::OtherStatus,
                other => return Err(ReadError::new(format!("answer {other} of making jobs ready"))),
            };
            Ok((get(row, "job")?, answer))
        })
    }

    fn should_retry(&self, answers: &Self::Output) -> bool {
        self.touch.should_retry(answers)
    }

    fn is_batch(&self) -> bool {
        !self.touch.patient
    }

    fn announce(&self, answers: &Self::Output, notifications: &mut PendingNotifications) {
        touch::announce(answers, notifications);
    }
}
