//! The state in which a page has shown a job. Its forms carry that state, so that they leave a job alone that has changed since.

use std::fmt;

use serde::Deserialize;
use venturi::r#async::Queue;
use venturi::{JobId, JobInfo, JobStatus};

use crate::failure::Failure;
use crate::list::is_cancelled_dead;
use crate::visit::Visit;

pub(crate) const HAS_CHANGED: &str = "has changed since the page was shown, so it was left alone";

const CANCELLED: &str = ".cancelled";

/// As text, `dead.3` is a job that is dead after three runs, and `dead.3.cancelled` one that was cancelled then.
#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(try_from = "String")]
pub(crate) struct Seen {
    pub(crate) status: JobStatus,
    runs: u32,
    is_cancelled_dead: bool,
}

impl Seen {
    pub(crate) fn of(job: &JobInfo) -> Self {
        Self { status: job.status, runs: job.run_count, is_cancelled_dead: is_cancelled_dead(job) }
    }

    /// The state of a job now. Fails if the form has another one. The request of a script has none.
    pub(crate) async fn check(visit: &Visit, id: JobId, seen: Option<Self>) -> Result<Self, Failure> {
        Ok(Self::of(&Self::job(visit, id, seen).await?))
    }

    /// As [`check`](Self::check), but returns the whole job.
    pub(crate) async fn job(visit: &Visit, id: JobId, seen: Option<Self>) -> Result<JobInfo, Failure> {
        let job = visit.queue().job(id).await?.ok_or_else(|| Failure::no_job(id))?;
        if seen.is_some_and(|seen| seen != Self::of(&job)) {
            return Err(Failure::has_changed(id));
        }
        Ok(job)
    }

    /// The queue that changes a job only while it is in this state.
    pub(crate) fn queue(self, visit: &Visit) -> Queue {
        let queue = visit.queue_as_user();
        // With `if_still`, no retry would undo the cancel that the user has seen.
        if self.is_cancelled_dead { queue } else { queue.if_still(self.status, self.runs) }
    }
}

impl fmt::Display for Seen {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}{}", self.status, self.runs, if self.is_cancelled_dead { CANCELLED } else { "" })
    }
}

impl TryFrom<String> for Seen {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let is_cancelled_dead = text.ends_with(CANCELLED);
        let read = |(status, runs): (&str, &str)| {
            Some(Self { status: status.parse().ok()?, runs: runs.parse().ok()?, is_cancelled_dead })
        };
        text.trim_end_matches(CANCELLED)
            .split_once('.')
            .and_then(read)
            .ok_or_else(|| format!("{text:?} is not the state of a job, such as dead.3"))
    }
}
