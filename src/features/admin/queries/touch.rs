//! The common parts of the statements that change chosen jobs.

use std::collections::BTreeSet;

use crate::job::info::JobStatus;
use crate::sql::prelude::*;

/// Jobs to change.
#[derive(Clone, Debug)]
pub(crate) struct Touch {
    pub(crate) ids: Vec<i64>,
    /// Jobs of other statuses stay as they are.
    pub(crate) statuses: Vec<JobStatus>,
    /// How many runs each job had when the caller saw it. A job that has run since is neither requeued nor made ready.
    /// The jobs behind the end of this list may have any number.
    pub(crate) runs: Vec<u32>,
    /// The caller wants an answer about one job, so ask again while its row is busy.
    pub(crate) patient: bool,
    /// The user who does it, for the journal.
    pub(crate) by: Option<String>,
}

impl Touch {
    pub(crate) fn runs_param(&self) -> Param<'_> {
        param(Vec::from_iter(self.runs.iter().map(|runs| i32::try_from(*runs).unwrap_or(i32::MAX))))
    }

    /// Leaves out all other jobs.
    pub(crate) fn retain(&mut self, jobs: &BTreeSet<i64>) {
        let runs = self.ids.iter().zip(&self.runs).filter(|(id, _)| jobs.contains(id));
        self.runs = runs.map(|(_, runs)| *runs).collect();
        self.ids.retain(|id| jobs.contains(id));
    }

    pub(crate) fn should_retry<T>(&self, answers: &[(i64, Touched<T>)]) -> bool {
        self.patient && answers.iter().any(|(_, answer)| matches!(answer, Touched::Busy))
    }
}

/// The answer about one job.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Touched<T> {
    /// With its kind if it is ready now or may have held up its lane, to notify the workers that wait.
    Outcome(T, Option<String>),
    /// Another session holds its row.
    Busy,
    /// It has none of the statuses, or has run again.
    OtherStatus,
    /// It waits for a job that was cancelled.
    MayGoOn,
}

impl<T> Touched<T> {
    pub(crate) fn map<U>(self, change: impl FnOnce(T) -> U) -> Touched<U> {
        match self {
            Self::Outcome(outcome, kind) => Touched::Outcome(change(outcome), kind),
            Self::Busy => Touched::Busy,
            Self::OtherStatus => Touched::OtherStatus,
            Self::MayGoOn => Touched::MayGoOn,
        }
    }
}

pub(crate) fn announce<T>(answers: &[(i64, Touched<T>)], notifications: &mut PendingNotifications) {
    for (id, answer) in answers {
        match answer {
            Touched::Outcome(_, Some(kind)) => notifications.add_job(kind, 0.0),
            Touched::MayGoOn => _ = notifications.may_go_on.insert(*id),
            _ => {}
        }
    }
}
