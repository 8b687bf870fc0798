//! Deadlines and the order of waits, as the journal has them.

use std::time::{Duration, SystemTime};

use super::Step;
use super::past::Deadline;
use super::scheduler::Rank;
use crate::job::wait::{Cause, Limit, Wait};
use crate::limits::MAX_DELAY;

/// The time that the handler gives for a wait.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Timing {
    After(Duration),
    At(SystemTime),
}

/// When the time of a wait is over, by the server's clock.
#[derive(Clone, Copy)]
pub(crate) struct End {
    /// `None` means that the time begins with the pause.
    pub(crate) at: Option<SystemTime>,
    pub(crate) limit: Limit,
    pub(crate) is_stored: bool,
}

impl End {
    /// The end, if it was before this run.
    pub(crate) fn passed(self) -> Option<SystemTime> {
        self.at.filter(|_| self.limit == Limit::AfterClaim(Duration::ZERO))
    }

    pub(crate) fn wait(self, cause: Cause, name: &str) -> Wait {
        Wait { until: self.at, ..Wait::new(cause, name, self.limit) }
    }

    /// True if there is no time to wait.
    pub(crate) fn is_now(self) -> bool {
        self.passed().is_some() || self.limit == Limit::AfterPause(Duration::ZERO)
    }
}

impl Step {
    pub(crate) fn claimed_at(&self) -> SystemTime {
        self.steps.0.facts.claimed_at
    }

    /// The end that the first pause has stored counts, whatever the handler says now.
    pub(crate) fn end(&self, cause: Cause, timing: Timing) -> End {
        let stored = self.steps.state().past.deadline(cause, &self.name);
        let at = match (stored, timing) {
            (Some(Deadline::At(at)), _) | (_, Timing::At(at)) => at,
            (Some(Deadline::Since(since)), Timing::After(time)) => {
                since.checked_add(time.min(MAX_DELAY)).unwrap_or(since)
            }
            (None, Timing::After(time)) => {
                return End { at: None, limit: Limit::AfterPause(time.min(MAX_DELAY)), is_stored: false };
            }
        };
        let left = at.duration_since(self.claimed_at()).unwrap_or_default();
        End {
            at: Some(at),
            limit: Limit::AfterClaim(left.min(MAX_DELAY)),
            is_stored: matches!(stored, Some(Deadline::At(_))),
        }
    }

    /// The rank of a wait that is over since this time.
    pub(crate) fn rank_since(&self, since: SystemTime) -> Rank {
        self.steps.state().past.return_position(&self.name).map_or(Rank::OverSince(since), Rank::Replayed)
    }

    pub(crate) fn has_gone_first(&self) -> bool {
        self.steps.state().past.return_position(&self.name).is_some()
    }
}
